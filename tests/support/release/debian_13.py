# SPDX-License-Identifier: Apache-2.0
"""A Debian 13 system in a folder, for its newer desktop clients.

PRESENCED_DEBIAN_13 names one that is already made.
"""

import contextlib
import os
import shutil
import subprocess
import tempfile
from collections.abc import Iterator

from cases import Skip
from server import ROOT

DESKTOP = ("dbus-x11", "fonts-dejavu-core", "adwaita-icon-theme", "librsvg2-common")


@contextlib.contextmanager
def desktop(*packages: str) -> Iterator[str]:
    if os.geteuid() or not shutil.which("mmdebstrap"):
        raise Skip("as root, install mmdebstrap: ./deploy/packages roots")
    if root := os.environ.get("PRESENCED_DEBIAN_13"):
        yield root
        return
    with tempfile.TemporaryDirectory(dir="/var/tmp") as root:
        os.chmod(root, 0o755)
        included = f"--include={','.join([*DESKTOP, *packages])}"
        command = [str(ROOT / "deploy/debian/bootstrap"), "trixie", root, included]
        subprocess.run(command, check=True, capture_output=True)
        yield root
