# SPDX-License-Identifier: Apache-2.0
"""The settings of a cluster that is installed by the manual, read from setup_values.h.

They are the values of `setup --secure --recommended`. The password rules are left out, because
the tests' passwords contain the user's name.
"""

import re
import sys
from pathlib import Path

HEADER = Path(__file__).resolve().parents[2] / "proto/rpc/setup_values.h"
VALUES: dict[str, str] = dict(
    re.findall(r'\.setting = "(?!password\.)([\w.]+)",\s*"(\w+)"', HEADER.read_text())
)


def values_for(build: Path) -> dict[str, str]:
    """What a new cluster of these programs gets. Earlier releases keep their defaults. So do the
    upgrade tests and the benchmarks, which compare this release with earlier ones."""
    script = Path(sys.argv[0]).resolve()
    is_compared = script.parent.name == "bench" or script.stem.startswith("upgrade")
    return {} if is_compared or build.parent.name.startswith("released-") else VALUES
