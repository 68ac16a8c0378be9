# SPDX-License-Identifier: Apache-2.0
"""What the threads of a node have used so far."""

import contextlib
import ctypes
import re
import time
from collections import Counter
from pathlib import Path

from server import Server


def cpu_s(node: Server) -> float:
    """Of all threads. Exact, unlike the ticks in /proc, and with those that have ended."""
    clock = ctypes.c_int()
    if ctypes.CDLL(None).clock_getcpuclockid(node.process.pid, ctypes.byref(clock)):
        raise ProcessLookupError(node.name)
    return time.clock_gettime(clock.value)


def wakeups(node: Server) -> Counter[str]:
    """How often they have gone to sleep of their own accord, by their names (proc(5))."""
    counts: Counter[str] = Counter()
    for task in Path(f"/proc/{node.process.pid}/task").iterdir():
        with contextlib.suppress(OSError):  # it has ended
            fields = dict(re.findall(r"^(\w+):\s*(.*)$", (task / "status").read_text(), re.M))
            counts[fields["Name"]] += int(fields["voluntary_ctxt_switches"])
    return counts
