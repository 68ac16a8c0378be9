# SPDX-License-Identifier: Apache-2.0
"""The first level: what `tests/run` runs without arguments, all in the release build."""

import re
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import run_lists
import run_sim
import run_slices
from run_commands import CORES, LOGS, build, ctest
from run_report import Result, benchmark, needs_ci, report_part
from run_schedule import run_scripts
from run_tasks import TIDY_IN_CI

PROGRESS_S = 20
PROGRAMS = ("presenced", "presencectl", "unit_tests", "interop_gsasl", "sim_lives", "sim_services")


def build_programs() -> Iterator[Result]:
    print("building build/release and the tests; the log is build/tests/build.release.log",
          flush=True)
    is_over = threading.Event()

    def show_progress() -> None:
        while not is_over.wait(PROGRESS_S):
            log = (LOGS / "build.release.log").read_text(errors="replace")
            for done, total in re.findall(r"(?m)^\[(\d+)/(\d+)\]", log)[-1:]:
                print(f"  {done} of {total}", flush=True)

    threading.Thread(target=show_progress, daemon=True).start()
    failure = build("release", PROGRAMS)
    is_over.set()
    yield failure or Result("build.release", "passed")


def unit() -> Iterator[Result]:
    yield from ctest("release", "unit", [], PROGRAMS)
    yield needs_ci("unit.asan", "unit")


def tidy() -> Iterator[Result]:
    yield from ctest("release", "tidy", [], PROGRAMS, without=TIDY_IN_CI)
    yield from (needs_ci(f"tidy.{name}", f"tidy {name}") for name in (*TIDY_IN_CI, "lint"))


def sim() -> Iterator[Result]:
    with ThreadPoolExecutor(CORES) as pool:
        yield from pool.map(run_sim.simulate_one, run_sim.FIXED_SEEDS.values())
    yield from (needs_ci(f"sim.{name}", f"sim {name}") for name in run_sim.names())


def scripts() -> Iterator[Result]:
    """What tests/quick.txt names. Every other script, or its rest, counts as one skipped test."""
    yield from ctest("release", "interop", [], PROGRAMS)
    jobs = run_slices.first_level_jobs(run_slices.read())
    for _, results in run_scripts(jobs):
        yield from results
    whole = {job.script for job in jobs if not job.cases and not job.omitted}
    for script in run_lists.scripts(*run_lists.SCRIPT_PARTS):
        if script not in whole:
            part = run_lists.part_of(script)
            yield needs_ci(f"{part}.{script.stem}", f"{part} {script.stem}")


def others() -> Iterator[Result]:
    yield needs_ci("sanitized", "sanitized")
    yield from (needs_ci(f"fuzz.{name}", f"fuzz {name}") for name in run_lists.fuzzers())
    yield from (benchmark(script.stem) for script in run_lists.scripts("bench"))


def first_level() -> list[Result]:
    results = report_part("build", build_programs())
    if results[0].state == "passed":
        for part in (unit, tidy, sim, scripts, others):
            results += report_part(part.__name__, part())
    return results
