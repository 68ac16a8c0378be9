# SPDX-License-Identifier: Apache-2.0
"""Programs that Debian lacks. micromamba installs them from conda-forge into build/tests."""

import fcntl
import shutil
import subprocess
from pathlib import Path

from cases import Unsupported, expect
from server import ROOT


def program(package: str, version: str, path: str) -> Path:
    folder = ROOT / f"build/tests/{package}-{version}"
    folder.parent.mkdir(parents=True, exist_ok=True)
    with open(f"{folder}.lock", "wb") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (folder / path).exists():
            if not shutil.which("micromamba"):
                raise Unsupported(
                    f"needs {package} {version}: install micromamba, which gets it from "
                    f"conda-forge, or supply {folder / path}"
                )
            command = ["micromamba", "create", "-y", "-p", str(folder), "--override-channels"]
            command += ["-c", "conda-forge", f"{package}={version}"]
            done = subprocess.run(command, capture_output=True, text=True, check=False)
            expect(done.returncode == 0, *command, done.stdout[-2000:], done.stderr[-2000:])
    return folder / path
