#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""ruff on all Python files, and mypy on those outside tests/, except python_unchecked.txt.

Both tools are installed from PyPI into build/tests/python-tools at the first run.
"""
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
TOOLS = ("ruff==0.17.8", "mypy==2.5.0")
VENV = ROOT / "build/tests/python-tools"


def install():
    stamp = VENV / "installed"
    if stamp.exists() and stamp.read_text() == " ".join(TOOLS):
        return
    # With the system's packages, so that mypy sees the types of what the sources import.
    subprocess.run([sys.executable, "-m", "venv", "--system-site-packages", VENV], check=True)
    subprocess.run([VENV / "bin/python", "-m", "pip", "install", "--quiet", *TOOLS], check=True)
    stamp.write_text(" ".join(TOOLS))


def main():
    install()
    unchecked = (ROOT / "tests/tidy/python_unchecked.txt").read_text().splitlines()
    found = [p.relative_to(ROOT).as_posix() for top in ("admin", "deploy", "docs", "tests")
             for p in sorted((ROOT / top).rglob("*.py")) if "node_modules" not in p.parts]
    files = [name for name in found if name not in unchecked]
    commands = (
        ["ruff", "check", "--no-cache", "--output-format=concise",
         "--config", "tests/tidy/ruff.toml", *files],
        ["mypy", "--strict", "--cache-dir", VENV / "cache",
         *(name for name in files if not name.startswith("tests/"))])
    return max(subprocess.run([VENV / "bin" / tool, *arguments], cwd=ROOT, check=False).returncode
               for tool, *arguments in commands)


if __name__ == "__main__":
    sys.exit(main())
