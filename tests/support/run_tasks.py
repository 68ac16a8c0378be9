# SPDX-License-Identifier: Apache-2.0
"""The tasks of tests/times.txt: what CI runs besides scripts."""

import functools
import json
import re
import sys
import zlib
from collections.abc import Callable, Iterable, Iterator, Sequence
from pathlib import Path
from typing import NamedTuple

import run_fuzz
import run_lists
import run_sim
from run_commands import CORES, HUGE_PAGES, LOGS, build, ctest, run, starts_threads
from run_report import ROOT, Result

TIDY_WITH_TOOLS = ("shell", "format", "spelling", "faults", "systemd", "python", "console")
TIDY_OF_OBJECTS = ("names", "cycles")  # need an object for each module, so no unity build
TIDY_IN_CI = TIDY_WITH_TOOLS + TIDY_OF_OBJECTS
LINT_LIMIT_S = 3600
LINTED = ("base", "proto", "replication", "cluster", "admin", "node", "tests")
ANALYZER_SHARES = 4
CORE_FOLDERS = ("node/im", "replication/apply")
SLOW_CORE_UNITS = ("apply_move", "apply_compare", "apply_room_row")  # they fill large stores


class Task(NamedTuple):
    run: Callable[[], Iterable[Result]]
    # What can use the processor time that waiting scripts leave: a build, or the whole task.
    prepare: Callable[[], object] = tuple
    is_background: bool = False


def unit_programs(names: Sequence[str]) -> list[str]:
    return [f"test_{name}" for name in names] or ["unit_tests"]


def units(preset: str, names: Sequence[str]) -> Iterator[Result]:
    return ctest(preset, "unit", names, unit_programs(names))


def core_units() -> list[str]:
    return [name for folder in CORE_FOLDERS for name in run_lists.units(folder)
            if name not in SLOW_CORE_UNITS]


def other_units() -> list[str]:
    return sorted(set(run_lists.units()) - set(core_units()))


def sanitized_units(names: Callable[[], list[str]]) -> Task:
    return Task(lambda: units("asan", names()), lambda: build("asan", unit_programs(names())))


def threaded_units(names: Sequence[str] = ()) -> Iterator[Result]:
    if failure := build("tsan", unit_programs(names)):
        yield failure
    elif threaded := [name for name in names or run_lists.units() if starts_threads(name)]:
        yield from ctest("tsan", "unit", threaded, unit_programs(names))


def clang_tidy(name: str, command: Callable[[], list[str]]) -> Iterator[Result]:
    if failure := build("dev", ["protos"]):  # the generated headers
        yield failure
        return
    log = LOGS / f"{name}.log"
    log.unlink(missing_ok=True)
    code = run(command(), log, LINT_LIMIT_S, HUGE_PAGES)
    yield Result(f"tidy.{name}", "failed" if code else "passed", "", log, "./tests/run tidy lint")


def lint() -> Iterator[Result]:
    """clang-tidy on the C files that differ from the last release."""
    return clang_tidy("lint",
                      lambda: [sys.executable, "-B", "tests/support/lint_units.py", "build/dev"])


def analyze(shares: Iterable[int] = range(1, ANALYZER_SHARES + 1)) -> Iterator[Result]:
    """clang-tidy with its path analyzer. A file's path decides its share."""
    def command(share: int) -> list[str]:
        compiled = json.loads((ROOT / "build/dev/compile_commands.json").read_text())
        paths = sorted({Path(entry["file"]).relative_to(ROOT) for entry in compiled
                        if any(Path(entry["file"]).is_relative_to(ROOT / top) for top in LINTED)})
        return ["run-clang-tidy-22", "-quiet", "-p", "build/dev", "-j", str(CORES),
                *(re.escape(str(ROOT / path)) + "$" for path in paths
                  if zlib.crc32(bytes(path)) % ANALYZER_SHARES + 1 == share)]

    for share in shares:
        yield from clang_tidy(f"analyzer{share}", functools.partial(command, share))


def simulation(kind: str) -> Task:
    return Task(lambda: run_sim.simulate([run_sim.mutant_run(kind),
                                          *run_sim.seed_runs(kind, run_sim.ALL)]))


TASKS = {
    "tidy.lint": Task(lint, is_background=True),
    "tidy.tools": Task(lambda: ctest("asan", "tidy", TIDY_IN_CI, ["presenced"]),
                       lambda: build("asan", ["presenced"])),
    **{f"tidy.analyzer{share}": Task(functools.partial(analyze, [share]), is_background=True)
       for share in range(1, ANALYZER_SHARES + 1)},
    "unit.asan_core": sanitized_units(core_units),
    "unit.asan_others": sanitized_units(other_units),
    "unit.tsan": Task(threaded_units, lambda: build("tsan", unit_programs([]))),
    "sim.model": Task(lambda: run_sim.model([], "--long")),
    "sim.units": Task(lambda: (result for preset in ("dev", "asan")
                               for result in run_sim.every_ctest(preset))),
    **{f"sim.{kind}": simulation(kind) for kind in run_sim.SEED_COUNTS},
    "fuzz.all": Task(run_fuzz.short_runs,
                     lambda: build("fuzz", [f"fuzz_{name}" for name in run_lists.fuzzers()])),
}
