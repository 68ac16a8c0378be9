# SPDX-License-Identifier: Apache-2.0
"""Programs that Debian lacks. deploy/conda installs them from conda-forge into build/conda."""

import subprocess
from pathlib import Path

from cases import expect
from server import ROOT


def program(package: str, version: str, path: str) -> Path:
    folder = ROOT / f"build/conda/{package}-{version}"
    command = [ROOT / "deploy/conda", folder, f"{package}={version}"]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    expect(done.returncode == 0, *command, done.stdout[-2000:], done.stderr[-2000:])
    return folder / path
