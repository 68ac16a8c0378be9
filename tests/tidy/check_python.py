#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""ruff on all Python files, and mypy on those outside tests/, except python_unchecked.txt."""
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
TOOLS = Path(sys.executable).parent


def main():
    unchecked = (ROOT / "tests/tidy/python_unchecked.txt").read_text().splitlines()
    found = [p.relative_to(ROOT).as_posix() for top in ("admin", "deploy", "docs", "tests")
             for p in sorted((ROOT / top).rglob("*.py")) if "node_modules" not in p.parts]
    files = [name for name in found if name not in unchecked]
    commands = (
        ["ruff", "check", "--no-cache", "--output-format=concise",
         "--config", "tests/tidy/ruff.toml", *files],
        ["mypy", "--strict", "--cache-dir", "build/tests/mypy",
         *(name for name in files if not name.startswith("tests/"))])
    return max(subprocess.run([TOOLS / tool, *arguments], cwd=ROOT, check=False).returncode
               for tool, *arguments in commands)


if __name__ == "__main__":
    sys.exit(main())
