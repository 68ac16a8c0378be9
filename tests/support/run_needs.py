# SPDX-License-Identifier: Apache-2.0
"""What tests need before they run: sets of deploy/packages, builds, and earlier releases."""

import subprocess
import sys
from collections.abc import Iterator

from release import released
from run_commands import BUILD_LIMIT_S, LOGS, build, run
from run_report import ROOT, Result

# The seconds that each need adds to CI's fixed part, on two cores.
PACKAGE_SETS = {"quick": 0, "test": 0, "interop": 40, "migration": 40, "sso": 20, "icap": 20,
                "samba": 30,
                "java": 60, "bots": 20, "shells": 10, "desktop": 90, "release": 30, "roots": 40,
                "containers": 70, "kubernetes": 90, "bench": 90}
PRESETS = {"asan": 10, "tsan": 150}
RELEASES = released.RELEASES
SETUP_S = PACKAGE_SETS | PRESETS | {version: 0 if commit == released.PREVIOUS else 70
                                    for version, commit in RELEASES.items()}
# The same without the fixed part, which has these two builds anyway.
ALONE_SETUP_S = SETUP_S | {"asan": 200} | dict.fromkeys(RELEASES, 70)
OTHERS = ("presenced_tomorrow", "presenced_later", "presenced_libc", "failing_sync", "prober",
          "passing_time", "judge")  # programs that scenarios want beside ours
installed: set[str] = set()


def install(needs: set[str]) -> Iterator[Result]:
    """Yields a failure, or nothing. Not in a session of its own, because sudo may ask."""
    command = ["./deploy/packages", *sorted(needs & PACKAGE_SETS.keys() - installed)]
    sys.stdout.flush()
    if command[1:] and subprocess.run(command, cwd=ROOT, stdout=sys.stderr, check=False).returncode:
        yield Result("build.packages", "failed", again=" ".join(command))
    else:
        installed.update(command[1:])


def build_release(version: str) -> Result | None:
    log = LOGS / f"build.{version}.log"
    log.unlink(missing_ok=True)
    code = f"from release import released; released.released_build({RELEASES[version]!r})"
    failed = run([sys.executable, "-B", "-c", code], log, BUILD_LIMIT_S,
                 {"PYTHONPATH": str(ROOT / "tests/support")})
    return Result(f"build.{version}", "failed", log=log) if failed else None


def build_for_scripts(needs: set[str]) -> Iterator[Result]:
    """Yields the failures. The builds come first, so that no script's time limit includes one."""
    for preset in ("release", *sorted(needs & PRESETS.keys())):
        programs = ("presenced", "presencectl", "xmpp_load", *(OTHERS if preset != "tsan" else ()))
        yield from filter(None, [build(preset, programs)])
    yield from filter(None, map(build_release, sorted(needs & RELEASES.keys())))
