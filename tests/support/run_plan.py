# SPDX-License-Identifier: Apache-2.0
"""What `--ci` and `--changed` run, and in which order. Only tests/times.txt gives the times."""

import dataclasses
import textwrap
from collections.abc import Callable
from typing import NamedTuple

import run_changed
import run_slices
from run_changed import Change
from run_needs import ALONE_SETUP_S, SETUP_S
from run_slices import FIXED, Entry, Job
from run_times import estimate

# .ci/run must end within 45 minutes on two idle cores, with its builds. The rest is the margin.
CI_LIMIT_S = 38 * 60
FIRST_LEVEL_S = 390


class Plan(NamedTuple):
    fixed: list[Job]
    changed: list[Job]
    slice: list[Job]
    left_out: list[Job]  # the change can break them, but they do not fit

    @property
    def jobs(self) -> list[Job]:
        last = max((job.turn for job in self.changed), default=0) + 1
        return [*self.fixed, *self.changed,
                *(dataclasses.replace(job, turn=last) for job in self.slice)]

    @property
    def seconds(self) -> float:
        """The slice's longest script starts after all others, so the two estimates add up."""
        first = self.fixed + self.changed
        installed = {need: 0 for job in first for need in job.needs}
        return FIRST_LEVEL_S + estimate(first) + estimate(self.slice, SETUP_S | installed)


def split(jobs: list[Job], fits: Callable[[list[Job]], bool]) -> tuple[list[Job], list[Job]]:
    """Takes each job in turn if it still fits. Returns those, and the others."""
    taken: list[Job] = []
    others: list[Job] = []
    for job in jobs:
        (taken if fits([*taken, job]) else others).append(job)
    return taken, others


def for_ci(jobs: list[Job], number: int, change: Change) -> Plan:
    plan = Plan([job for job in jobs if job.slice == FIXED], [],
                [job for job in jobs if job.slice == number != FIXED], [])
    installed = {need: 0 for job in plan.jobs for need in job.needs}
    changed, left_out = split(
        [job for job in run_changed.ranked(change, jobs, SETUP_S | installed)
         if job.slice not in (FIXED, number)],
        lambda taken: plan._replace(changed=taken).seconds <= CI_LIMIT_S)
    return plan._replace(changed=changed, left_out=left_out)


def rounds(entries: list[Entry], change: Change) -> list[list[Job]]:
    """For --changed. A job with a new need begins a round, so no likelier job waits for that."""
    jobs = run_slices.first_level_jobs(entries) + run_slices.jobs(entries)
    found: list[list[Job]] = []
    installed = {need for need, seconds in ALONE_SETUP_S.items() if not seconds}
    for job in run_changed.ranked(change, jobs, ALONE_SETUP_S):
        if not found or job.needs - installed:
            found.append([])
        installed |= job.needs
        found[-1].append(job)
    return found


def rounds_s(found: list[list[Job]]) -> list[float]:
    setup_s, seconds = dict(ALONE_SETUP_S), []
    for jobs in found:
        seconds.append(estimate(jobs, setup_s))
        setup_s |= {need: 0 for job in jobs for need in job.needs}
    return seconds


def print_jobs(title: str, jobs: list[Job]) -> None:
    """In the names of tests/times.txt."""
    print(f"{title}: {len(jobs)} jobs")
    for job in jobs:
        names = [entry.name for entry in job.entries] or [
            f"{job.name}.{case}" for case in job.cases] or [job.name]
        print(f"  {' '.join(names)}")


def print_left_out(plan: Plan) -> None:
    if plan.left_out:
        print(f"left out for lack of time, the likeliest first ({len(plan.left_out)} jobs; "
              "./tests/run --changed runs them):")
        names = dict.fromkeys(job.name for job in plan.left_out)
        print(textwrap.fill(" ".join(names), 100, initial_indent="  ", subsequent_indent="  "))


def print_ci(plan: Plan, number: int) -> None:
    print_jobs("the fixed part", plan.fixed)
    print_jobs("for the changes", plan.changed)
    print_jobs(f"slice {number}", plan.slice)
    needs = sorted({need for job in plan.jobs for need in job.needs})
    print(f"{plan.seconds / 60:.0f} minutes with the first level; needs {' '.join(needs)}",
          flush=True)


def print_rounds(found: list[list[Job]]) -> None:
    for number, (jobs, seconds) in enumerate(zip(found, rounds_s(found), strict=True), 1):
        print_jobs(f"round {number}, {seconds / 60:.0f} minutes", jobs)
