# SPDX-License-Identifier: Apache-2.0
"""The command line of tests/run, which describes it and installs Python first."""

import argparse
import ast
import os
import re
import signal
import sys
from typing import NoReturn

import run_ci
import run_commands
import run_lists
import run_parts
import run_slices
import run_times
from run_commands import LOGS, cmake_options
from run_first import first_level
from run_parts import PARTS, names_of
from run_report import (
    OTHER_SLICE,
    Result,
    has_failed,
    read_junit,
    report_end,
    report_part,
    write_junit,
)
from run_slices import FIXED, Job

REPORT, FIRST_REPORT = LOGS / "junit.xml", LOGS / "first_level.xml"
SWITCHES = ("list", "slices", "refresh-times", "fast", "ci", "all", "release")


def refuse(why: str) -> NoReturn:
    print(f"tests/run: {why}", file=sys.stderr)
    sys.exit(2)


def print_list() -> None:
    """The names in each part; for a script also the first sentence of its description."""
    for part in PARTS:
        if part not in (*run_lists.SCRIPT_PARTS, "bench"):
            names = "the scripts of scenario and interop" if part == "sanitized" else ""
            print(f"{part}\n  {names or ' '.join(names_of(part))}")
            continue
        print(part + "".join(f"\n  {n}" for n in run_lists.interop_programs() if part == "interop"))
        for script in run_lists.scripts(part):
            text = (ast.get_docstring(ast.parse(script.read_text())) or "").split("\n\n")[0]
            print(f"  {script.stem:24} " + re.split(r"(?<=\.) ", " ".join(text.split()))[0])


def chosen_parts(words: list[str]) -> list[tuple[str, list[str]]]:
    chosen: list[tuple[str, list[str]]] = []
    for word in words:
        if word in PARTS and (not chosen or word not in names_of(chosen[-1][0])):
            chosen.append((word, []))
        elif chosen and word.partition(".")[0] in names_of(chosen[-1][0]):
            chosen[-1][1].append(word)
        else:
            refuse(f"no part or test {word!r}; ./tests/run --list names them")
    return chosen


def chosen_slice(text: str) -> int:
    count = run_slices.count(run_slices.read())
    known = {"fixed": FIXED} | {name: number for number in range(1, count + 1)
                                for name in (str(number), f"{number}/{count}")}
    if text not in known:
        refuse(f"no slice {text}; there are 1/{count} to {count}/{count}, and `fixed`")
    return known[text]


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser("tests/run", add_help=False, allow_abbrev=False)
    for name in SWITCHES:
        parser.add_argument(f"--{name}", action="store_true")
    parser.add_argument("--continue", dest="continues", action="store_true")
    parser.add_argument("--slice", type=chosen_slice)
    parser.add_argument("words", nargs="*")
    options = parser.parse_intermixed_args()
    options.parts = chosen_parts(options.words)
    if options.fast:
        options.parts = [(part, names) for part, names in options.parts or [(p, []) for p in PARTS]
                         if part in ("unit", "tidy")]
    if (options.words or options.fast) and (options.release or options.slice is not None):
        refuse("--release and --slice go without a part")
    if options.continues and not options.release and (
            not options.ci or options.all or options.parts or not FIRST_REPORT.exists()):
        refuse("--continue goes with --release, or with --ci right after ./tests/run")
    options.is_strict = options.ci or options.all or options.release or options.slice is not None
    return options


def run_named(options: argparse.Namespace) -> list[Result]:
    depth = run_parts.FAST if options.fast else run_parts.ALL if options.all else run_parts.USUAL
    results = []
    for part, names in options.parts:
        outcomes = PARTS[part](names, depth)
        results += report_part(part, map(run_lists.refuse_skip, outcomes) if options.is_strict
                               else outcomes)
    return results


def run_first_level() -> list[Result]:
    FIRST_REPORT.unlink(missing_ok=True)
    results = first_level()
    write_junit(results, FIRST_REPORT)
    return results


def title(number: int) -> str:
    return "fixed" if number == FIXED else f"slice {number}"


def run_with_one_slice(options: argparse.Namespace, jobs: list[Job]) -> list[Result]:
    """With --ci, the fixed part and the slice run together, so that they share the idle time."""
    numbers, results = {options.slice}, []
    if options.ci:
        first = read_junit(FIRST_REPORT) if options.continues else run_first_level()
        FIRST_REPORT.unlink()
        results = report_part("first", run_ci.strict_first_level(first))
        numbers.add(FIXED)
    print(f"running {' and '.join(map(title, sorted(numbers)))}", flush=True)
    results += report_part(title(options.slice),
                           run_ci.run_jobs([job for job in jobs if job.slice in numbers]))
    return results + [
        Result(job.name, "skipped", f"{OTHER_SLICE}: ./tests/run --slice {job.slice or 'fixed'}")
        for job in jobs if job.slice not in numbers]


def run_every_slice(options: argparse.Namespace, jobs: list[Job]) -> list[Result]:
    """--release skips the jobs that have passed, and with --slice it runs only that one."""
    folder = LOGS / ("release" if options.release else "all")
    progress = run_ci.Progress(folder, run_ci.tree_name() + ("" if options.release else
                                                             f"-{os.getpid()}"), options.continues)
    numbers = sorted({job.slice for job in jobs}) if options.slice is None else [options.slice]
    jobs = [run_ci.FIRST_LEVEL, *jobs]
    results = [result for job in jobs for result in progress.results(job)]
    if FIXED in numbers and not progress.has(run_ci.FIRST_LEVEL):
        first = report_part("first", run_ci.strict_first_level(first_level()))
        progress.add(run_ci.FIRST_LEVEL, first)
        results += first
    for number in numbers:
        if pending := [job for job in jobs[1:] if job.slice == number and not progress.has(job)]:
            results += report_part(title(number), run_ci.run_jobs(pending, progress))
    if left := sorted({job.slice for job in jobs if not progress.has(job)}):
        print(f"not passed yet: {', '.join(map(title, left))}")
    if len(progress.trees) > 1:
        print(f"the results are from several commits: {' '.join(progress.trees)}")
    return results


def run_tests(options: argparse.Namespace) -> list[Result]:
    is_everything = (options.all or options.release) and not options.words and not options.fast
    has_jobs = options.is_strict and not options.words and not options.fast
    jobs = run_slices.jobs(run_slices.read()) if has_jobs else []
    if has_jobs and not is_everything and options.slice is None:
        options.slice = run_slices.slice_of_head(run_slices.count(run_slices.read()))
    if options.is_strict or os.environ.get("PRESENCED_WERROR"):
        cmake_options["release"].append("-DCMAKE_COMPILE_WARNING_AS_ERROR=ON")
    has_store_tests = options.all or any(
        job.name == "sim.units" and options.slice in (None, job.slice) for job in jobs)
    for preset in ("dev", "asan"):
        cmake_options[preset].append(
            f"-DPRESENCED_SIM_STORE_TESTS={'ON' if has_store_tests else 'OFF'}")
    if is_everything:
        return run_every_slice(options, jobs)
    if has_jobs:
        return run_with_one_slice(options, jobs)
    return run_named(options) if options.words or options.fast else run_first_level()


def interrupt(*_: object) -> NoReturn:
    run_commands.interrupt()
    raise KeyboardInterrupt


def main() -> int:
    options = parse()
    if options.list:
        print_list()
    elif options.slices:
        run_times.print_slices(run_slices.read())
    elif options.refresh_times:
        if not REPORT.exists():
            refuse("--refresh-times reads build/tests/junit.xml: run a slice first")
        run_slices.write(run_times.refreshed(run_slices.read(), read_junit(REPORT)))
    else:
        LOGS.mkdir(parents=True, exist_ok=True)
        for number in (signal.SIGINT, signal.SIGTERM):
            signal.signal(number, interrupt)
        results = run_tests(options)
        write_junit(results, REPORT)
        report_end(results)
        return 1 if has_failed(results) or not results else 0
    return 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit(130)
