#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Compiles small call graphs and expects check_cycles.py to accept or refuse each."""
import subprocess
import sys
import tempfile
from pathlib import Path

CHECK = Path(__file__).with_name("check_cycles.py")
LIMITS = "node/im 3 a reason\n* 2 the rest\n"
# Each module calls the next one, and the expected output.
CASES = [
    ("a chain", ["node/xmpp/a", "node/im/b", "base/util/c"], ""),
    ("at the limit", ["node/im/a", "node/im/core/b", "node/im/c", "node/im/a"], ""),
    ("over the limit", ["node/sip/a", "node/sip/b", "node/sip/c", "node/sip/a"],
     "node/sip: 3 modules in a call cycle, at most 2: a b c"),
    ("folders alone", ["cluster/services/ldap/a", "cluster/services/jobs/b",
                       "cluster/services/ldap/c"],
     "folders in a call cycle: cluster/services/jobs cluster/services/ldap"),
]


def check(root: Path, chain: list[str]) -> "subprocess.CompletedProcess[str]":
    callees = dict(zip(chain, chain[1:], strict=False))
    objects = []
    for module in set(chain):
        callee = Path(callees.get(module, "outside")).name
        objects.append(root / "layer.dir" / f"{module}.c.o")
        objects[-1].parent.mkdir(parents=True, exist_ok=True)
        source = f"void {callee}(void); void {Path(module).name}(void) {{ {callee}(); }}"
        subprocess.run(["cc", "-xc", "-c", "-o", objects[-1], "-"], input=source, text=True,
                       check=True)
    (root / "limits").write_text(LIMITS)
    return subprocess.run([sys.executable, "-B", CHECK, root / "limits", *objects],
                          capture_output=True, text=True, check=False)


def main() -> int:
    faults = []
    for name, chain, expected in CASES:
        with tempfile.TemporaryDirectory() as root:
            done = check(Path(root), chain)
        if (done.returncode, done.stdout.strip()) != (int(bool(expected)), expected):
            faults.append(f"{name}: exit status {done.returncode}: {done.stdout}{done.stderr}")
    print("\n".join(faults))
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
