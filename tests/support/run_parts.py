# SPDX-License-Identifier: Apache-2.0
"""The parts of the test suite, as `tests/run PART [NAME...]` runs them.

A part is a function below that yields Result objects. Units and style checks are ctest's;
scenarios and interop are scripts that speak TAP (`ok 1 - name`); fuzzers are libFuzzer
programs. Logs are kept in build/tests/. The depth is FAST, USUAL, or ALL for --all.
"""
import subprocess
import sys

import run_fuzz
import run_lists
import run_needs
import run_sim
import run_slices
import run_tasks
from run_commands import ROOT, build, ctest, tap
from run_lists import fuzzers, interop_programs, scripts
from run_report import needs_all
from run_schedule import run_script, side_by_side
from run_slices import FIXED, Job

FAST, USUAL, ALL = range(3)
NAMED_LIMIT_S = 3 * 3600


def part_unit(names, depth):
    """Unit tests under the sanitizers: for memory and undefined behaviour, with --all those
    with threads for races. In a hurry, or by name, also as built for development."""
    if depth == FAST or names:
        yield from run_tasks.units("dev", names)
    if depth == FAST:
        return
    yield from run_tasks.units("asan", names)
    if names or depth == ALL:
        yield from run_tasks.threaded_units(names)
    else:
        yield needs_all("unit.tsan", "the unit tests with threads, under ThreadSanitizer")


def part_sim(names, depth):
    return run_sim.chosen(names, depth == ALL)


def part_tidy(names, depth):
    """Style as tests; clang-tidy (lint) is the slow one."""
    if names != ["lint"]:
        yield from ctest("dev", "tidy", [n for n in names if n != "lint"], ["presenced"])
    if depth != FAST and (not names or "lint" in names):
        yield from run_tasks.analyze() if names or depth == ALL else run_tasks.lint()
    if depth == USUAL and not names:
        yield needs_all("tidy.analyzer", "clang-tidy's path analyzer")


def script_jobs(part, names):
    """NAME is SCRIPT or SCRIPT.CASE."""
    entries = run_slices.read()
    known = run_lists.sanitizable() if part == "sanitized" else scripts(part)
    chosen = run_lists.chosen_cases(names or [script.stem for script in known])
    for script in (s for s in known if s.stem in chosen):
        job = Job(f"{part}.{script.stem}", FIXED, [], set(), script, chosen[script.stem])
        if part == "sanitized" and not job.cases:
            job.omitted = run_slices.not_sanitized(entries, script)
        cases = [case for case in run_lists.cases_of(script) if case not in job.omitted
                 and case.startswith(tuple(job.cases) or "")]
        job.needs = run_slices.needs_of(entries, part, script, cases)
        yield job


def part_scripts(part, names):
    """Scripts with real nodes. One that is named without a case runs in its long form."""
    jobs = list(script_jobs(part, names))
    needs = set().union(*(job.needs for job in jobs))
    failures = list(run_needs.install(needs)) or list(run_needs.build_for_scripts(needs))
    yield from failures

    def run_one(job):
        is_long = names and not job.cases and part != "sanitized"
        return run_script(job, ["--long"] if is_long else [], NAMED_LIMIT_S)

    for _, results in side_by_side([] if failures else jobs, run_one):
        yield from results


def part_interop(names, depth):
    """Clients nobody here wrote."""
    programs = [n for n in names if n in interop_programs()]
    if programs or not names:
        yield from ctest("release", "interop", programs, [f"interop_{p}" for p in interop_programs()])
    if len(programs) < len(names) or not names:
        yield from part_scripts("interop", [n for n in names if n not in programs])


def part_bench(names, depth):
    """What the release build can do, beside its peers; its report is in build/bench."""
    programs = ("presenced", "presencectl", "xmpp_load")
    failure = build("release", (*programs, "sync_bench", "presenced_libc", "passing_time"))
    if not failure and (not names or "load" in names):
        failure = build("asan", programs)
    if failure:
        yield failure
        return
    for script in scripts("bench"):
        if not names or script.stem in names:
            yield from tap("bench", script, [], NAMED_LIMIT_S, [], "./tests/run bench")


def names_of(part):
    if part == "unit":
        return run_lists.units()
    if part == "sim":
        return run_sim.names()
    if part == "tidy":
        listed = subprocess.run([sys.executable, "-B", ROOT / "tests/tidy/check_source.py",
                                 "--list"], capture_output=True, text=True, check=True)
        return ["layers", "names", "cycles", "cycles_faults", "faults", "systemd", "python", "console",
                *listed.stdout.split(), "lint"]
    if part == "fuzz":
        return fuzzers()
    if part == "sanitized":
        return [s.stem for s in run_lists.sanitizable()]
    if part == "interop":
        return interop_programs() + [s.stem for s in scripts(part)]
    return [s.stem for s in scripts(part)]


PARTS = {"scenario": lambda names, depth: part_scripts("scenario", names), "interop": part_interop,
         "sanitized": lambda names, depth: part_scripts("sanitized", names),
         "unit": part_unit, "sim": part_sim, "tidy": part_tidy,
         "fuzz": lambda names, depth: run_fuzz.long_runs(names), "bench": part_bench}
