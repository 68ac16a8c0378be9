# SPDX-License-Identifier: Apache-2.0
"""Estimates how long a slice takes, checks tests/times.txt, and refreshes that file from a run.

A job stays in its slice until the slice is too long, so a refresh moves few jobs.
"""

import collections
from collections.abc import Iterator, Mapping

import run_lists
import run_slices
from run_needs import SETUP_S
from run_report import Result, Time
from run_schedule import share_of
from run_slices import FIXED, Entry, Job
from run_tasks import TASKS

# With the fixed part, that is 30 minutes. The rest of run_plan.CI_LIMIT_S is for the changes.
SLICE_LIMIT_S = 14 * 60
CORES, SCRIPTS_AT_ONCE = 2, 3


def estimate(jobs: list[Job], setup_s: Mapping[str, int] = SETUP_S) -> float:
    """The seconds that these jobs add to the fixed part."""
    scripts = [job for job in jobs if job.script]
    return (sum(setup_s[need] for need in set().union(*(job.needs for job in jobs)))
            + sum(job.time.seconds for job in jobs if not job.script)
            + max([sum(job.time.cpu_s for job in scripts) / CORES,
                   sum(job.time.seconds * share_of(job, SCRIPTS_AT_ONCE)
                       for job in scripts) / SCRIPTS_AT_ONCE,
                   *(job.time.seconds for job in scripts)]))


def by_slice(entries: list[Entry]) -> dict[int, list[Job]]:
    slices = collections.defaultdict(list)
    for job in run_slices.jobs(entries):
        if job.slice != FIXED:
            slices[job.slice].append(job)
    return dict(sorted(slices.items()))


def rebalance(entries: list[Entry]) -> None:
    """Moves jobs out of each slice that is too long: each into the slice that it lengthens least,
    or into a new one. A job that is too long by itself stays."""
    slices = by_slice(entries)
    for jobs in list(slices.values()):
        while len(jobs) > 1 and estimate(jobs) > SLICE_LIMIT_S:
            rest = {job.name: estimate([j for j in jobs if j is not job]) for job in jobs}
            enough = [job for job in jobs if rest[job.name] <= SLICE_LIMIT_S]
            job = (min(enough, key=lambda j: j.time.seconds) if enough
                   else min(jobs, key=lambda j: rest[j.name]))
            jobs.remove(job)
            added = {number: estimate([*others, job]) - estimate(others)
                     for number, others in slices.items()
                     if others is not jobs and estimate([*others, job]) <= SLICE_LIMIT_S}
            target = min(added, key=added.__getitem__, default=max(slices) + 1)
            slices.setdefault(target, []).append(job)
            for entry in job.entries:
                entry.slice = target


def refreshed(listed: list[Entry], results: list[Result]) -> list[Entry]:
    """With the times of the lines whose tests have run, and have all passed."""
    entries = run_slices.with_unlisted(listed)
    for entry in entries:
        own = [result for result in results if result.entry == entry.name]
        states = {result.state for result in own}
        if "passed" in states and states <= {"passed", "skipped"}:
            entry.time = Time(max(1, round(sum(result.time.seconds for result in own))),
                              round(sum(result.time.cpu_s for result in own)))
    rebalance(entries)
    return entries


def name_faults(entries: list[Entry]) -> Iterator[str]:
    paths = run_slices.script_paths()
    cases = {path: run_lists.cases_of(path) for path in run_lists.scripts(*run_lists.SCRIPT_PARTS)}
    short = {name for path in cases for name in (path.stem, *(f"{path.stem}.{case}"
                                                              for case in cases[path]))}
    known = {*TASKS, *paths, *(f"{run_lists.job_name(path)}.{case}"
                               for path in cases for case in cases[path])}
    lines = collections.Counter(entry.name for entry in entries)
    stems = collections.Counter(path.stem for path in cases)
    yield from (f"{n} scripts have the name {stem}" for stem, n in stems.items() if n > 1)
    for file in ("quick.txt", "not_sanitized.txt"):
        yield from (f"{file}: no test {name}" for name in run_lists.rows(file).keys() - short)
    yield from (f"times.txt: no test {name}" for name in lines.keys() - known)
    yield from (f"times.txt: no line for {name}" for name in TASKS.keys() - lines.keys())
    yield from (f"times.txt: {name} has {n} lines" for name, n in lines.items() if n > 1)
    yield from (f"times.txt: {entry.name} has the unknown need {need}"
                for entry in entries for need in entry.needs if need not in SETUP_S)
    yield from (f"times.txt: slice {number} is empty"
                for number in set(range(1, run_slices.count(entries))) - {e.slice for e in entries})


def faults(entries: list[Entry]) -> list[str]:
    """Empty if each task and each case runs exactly once: in the fixed part or in one slice."""
    if found := sorted(name_faults(entries)):
        return found
    cases = {path: run_lists.cases_of(path) for path in run_lists.scripts(*run_lists.SCRIPT_PARTS)}
    runs = collections.Counter(
        (job.script, case)
        for job in run_slices.first_level_jobs(entries) + run_slices.jobs(entries)
        if job.script and job.part != "sanitized"
        for case in job.cases or cases[job.script] if case not in job.omitted)
    return [f"{path.stem}.{case} runs {runs[path, case]} times"
            for path in cases for case in cases[path] if runs[path, case] != 1]


def print_slices(entries: list[Entry]) -> None:
    for number, jobs in by_slice(entries).items():
        needs = sorted(set().union(*(job.needs for job in jobs)))
        print(f"slice {number}/{run_slices.count(entries)}: {estimate(jobs) / 60:.0f} minutes; "
              f"needs {' '.join(needs)}\n  {' '.join(job.name for job in jobs)}")
