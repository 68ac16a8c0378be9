# SPDX-License-Identifier: Apache-2.0
"""The programs of the last release, built once from the repository's history."""
import subprocess

from cases import Skip, expect
from server import ROOT

RELEASED = "a33fadf"


def released_build(is_optimized=False):
    """Returns the folder with presenced and presencectl. Optimized means the release preset."""
    folder = ROOT / "build" / f"released-{RELEASED}"
    programs, preset = ("release", ["--preset", "release"]) if is_optimized else ("bin", [])
    if not (folder / programs / "done").exists():
        archive = subprocess.run(["git", "archive", RELEASED], cwd=ROOT, capture_output=True,
                                 check=False)
        if archive.returncode:
            raise Skip(f"needs a clone with commit {RELEASED}: git fetch --unshallow")
        folder.mkdir(parents=True, exist_ok=True)
        subprocess.run(["tar", "-xC", folder], input=archive.stdout, check=True)
        for command in (["cmake", *preset, "-GNinja", "-B", programs, "-DBUILD_TESTING=OFF"],
                        ["cmake", "--build", programs, "--target", "presenced", "presencectl"]):
            done = subprocess.run(command, cwd=folder, text=True, capture_output=True, check=False)
            expect(done.returncode == 0, done.stdout[-2000:], done.stderr[-2000:])
        (folder / programs / "done").touch()
    return folder / programs
