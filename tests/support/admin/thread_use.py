# SPDX-License-Identifier: Apache-2.0
"""What the threads of a node have used so far, by their names (proc(5))."""

import contextlib
import re
from collections import Counter
from pathlib import Path

from server import Server


def wakeups(node: Server) -> Counter[str]:
    """How often each has gone to sleep of its own accord."""
    counts: Counter[str] = Counter()
    for task in Path(f"/proc/{node.process.pid}/task").iterdir():
        with contextlib.suppress(OSError):  # it has ended
            fields = dict(re.findall(r"^(\w+):\s*(.*)$", (task / "status").read_text(), re.M))
            counts[fields["Name"]] += int(fields["voluntary_ctxt_switches"])
    return counts
