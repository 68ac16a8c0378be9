# SPDX-License-Identifier: Apache-2.0
"""The command line of tests/run, which describes it and installs Python first."""

import argparse
import ast
import os
import re
import signal
import subprocess
import sys
from pathlib import Path
from typing import NoReturn

import run_areas
import run_changed
import run_ci
import run_commands
import run_lists
import run_parts
import run_plan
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
SWITCHES = ("list", "slices", "refresh-times", "fast", "ci", "all", "release", "plan")


def refuse(why: str) -> NoReturn:
    print(f"tests/run: {why}", file=sys.stderr)
    sys.exit(2)


def print_scripts(title: str, scripts: list[Path]) -> None:
    """Each with the first sentence of its description."""
    print(title)
    for script in scripts:
        text = (ast.get_docstring(ast.parse(script.read_text())) or "").split("\n\n")[0]
        print(f"  {run_lists.part_of(script):8} {script.stem:24} "
              + re.split(r"(?<=\.) ", " ".join(text.split()))[0])


def print_list() -> None:
    """The scripts by area, and the names in the other parts."""
    for area, scripts in run_areas.read().scripts.items():
        if area != run_areas.ALL:
            print_scripts(f"area {area}", sorted(scripts, key=run_lists.part_of, reverse=True))
    print(f"interop programs\n  {' '.join(run_lists.interop_programs())}")
    print("sanitized\n  the scripts of scenario and interop")
    for part in ("unit", "sim", "tidy", "fuzz"):
        print(f"{part}\n  {' '.join(names_of(part))}")
    print_scripts("bench", run_lists.scripts("bench"))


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
    parser.add_argument("--changed", nargs="?", const="")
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
    is_other = options.words or options.fast or options.all or options.release or (
        options.slice is not None and not options.ci)
    if options.changed is not None and is_other:
        refuse("--changed goes alone, or with --ci")
    if options.plan and (is_other or (options.changed is None and not options.ci)):
        refuse("--plan goes with --changed or --ci")
    options.is_strict = options.ci or options.all or options.release or options.slice is not None
    if options.ci and options.slice is None and not is_other:
        options.slice = run_slices.slice_of_head(run_slices.count(run_slices.read()))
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


def chosen_change(options: argparse.Namespace) -> run_changed.Change:
    try:
        if options.changed:
            return run_changed.since(options.changed)
        return (not options.ci and run_changed.since("HEAD")) or run_changed.recent()
    except subprocess.CalledProcessError:
        refuse(f"git cannot compare this tree with {options.changed or 'HEAD'}")


def ci_plan(options: argparse.Namespace) -> run_plan.Plan:
    return run_plan.for_ci(run_slices.jobs(run_slices.read()), options.slice,
                           chosen_change(options))


def run_for_change(options: argparse.Namespace) -> list[Result]:
    rounds = run_plan.rounds(run_slices.read(), chosen_change(options))
    print(f"the change can break {sum(map(len, rounds))} jobs of about "
          f"{sum(run_plan.rounds_s(rounds)) / 60:.0f} minutes; the likeliest run first", flush=True)
    results: list[Result] = []
    for number, jobs in enumerate(rounds, 1):
        results += report_part(f"round {number}", run_ci.run_jobs(jobs))
        if any(result.name.startswith("build.") for result in results):
            break
    return results or [Result("changed", "skipped", "no script tests these files")]


def skipped_jobs(jobs: list[Job], chosen: list[Job]) -> list[Result]:
    keys = {(job.name, job.slice) for job in chosen}
    return [
        Result(job.name, "skipped", f"{OTHER_SLICE}: ./tests/run --slice {job.slice or 'fixed'}")
        for job in jobs if (job.name, job.slice) not in keys]


def run_one_slice(number: int, jobs: list[Job]) -> list[Result]:
    chosen = [job for job in jobs if job.slice == number]
    print(f"running {title(number)}", flush=True)
    return report_part(title(number), run_ci.run_jobs(chosen)) + skipped_jobs(jobs, chosen)


def run_as_ci(options: argparse.Namespace, jobs: list[Job]) -> list[Result]:
    """The jobs after the first level are in one queue, so that they share the idle time."""
    plan = ci_plan(options)
    first = read_junit(FIRST_REPORT) if options.continues else run_first_level()
    FIRST_REPORT.unlink()
    results = report_part("first", run_ci.strict_first_level(first))
    run_plan.print_ci(plan, options.slice)
    results += report_part("ci", run_ci.run_jobs(plan.jobs))
    run_plan.print_left_out(plan)
    return results + skipped_jobs(jobs, plan.jobs)


def print_plan(options: argparse.Namespace) -> None:
    if options.ci:
        plan = ci_plan(options)
        run_plan.print_ci(plan, options.slice)
        run_plan.print_left_out(plan)
    else:
        run_plan.print_rounds(run_plan.rounds(run_slices.read(), chosen_change(options)))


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
        return run_as_ci(options, jobs) if options.ci else run_one_slice(options.slice, jobs)
    if options.changed is not None:
        return run_for_change(options)
    return run_named(options) if options.words or options.fast else run_first_level()


def interrupt(*_: object) -> NoReturn:
    run_commands.interrupt()
    raise KeyboardInterrupt


def main() -> int:
    options = parse()
    if options.list:
        print_list()
    elif options.plan:
        print_plan(options)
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
    except BrokenPipeError:  # as in `--list | head`
        sys.stdout = None
        sys.exit(141)
