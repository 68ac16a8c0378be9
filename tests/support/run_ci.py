# SPDX-License-Identifier: Apache-2.0
"""Runs the jobs of the fixed part and of slices, and remembers the progress of --release."""

import hashlib
import shutil
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path

import run_lists
import run_needs
from run_commands import CORES, background, this_thread
from run_report import (
    NEEDS_CI,
    ROOT,
    Result,
    Time,
    has_failed,
    job_ended,
    read_junit,
    write_junit,
)
from run_schedule import Outcome, run_scripts
from run_slices import FIXED, Job
from run_tasks import TASKS

FIRST_LEVEL = Job("first_level", FIXED, [], set())


class Progress:
    """The results of the jobs that have passed, one file each, and the trees that they ran on."""

    def __init__(self, folder: Path, tree: str, keeps_other_trees: bool) -> None:
        self.folder, listed = folder, folder / "trees"
        self.trees = listed.read_text().split() if listed.exists() else []
        if self.trees != [tree] and not keeps_other_trees:
            shutil.rmtree(folder, ignore_errors=True)
            self.trees = []
        self.trees = [*dict.fromkeys([*self.trees, tree])]
        folder.mkdir(parents=True, exist_ok=True)
        listed.write_text("\n".join(self.trees))

    def path(self, job: Job) -> Path:
        return self.folder / f"{job.slice}.{job.name}.xml"

    def has(self, job: Job) -> bool:
        return self.path(job).exists()

    def results(self, job: Job) -> list[Result]:
        return read_junit(self.path(job)) if self.has(job) else []

    def add(self, job: Job, results: list[Result]) -> None:
        if not has_failed(results):
            write_junit(results, self.path(job))


def tree_name(root: Path = ROOT) -> str:
    """The commit, and a hash of the changes and new files that are not committed."""
    commit = subprocess.check_output(["git", "rev-parse", "--short", "HEAD"], cwd=root, text=True)
    changes = subprocess.check_output(["git", "diff", "HEAD"], cwd=root)
    new = subprocess.check_output(["git", "ls-files", "-z", "--others", "--exclude-standard"],
                                  cwd=root, text=True)
    changes += b"".join(name.encode() + (root / name).read_bytes()
                        for name in new.split("\0") if (root / name).is_file())
    return commit.strip() + (f"+{hashlib.sha256(changes).hexdigest()[:8]}" if changes else "")


def strict_first_level(results: list[Result]) -> list[Result]:
    """Without what it leaves to the jobs, which count that themselves."""
    return [run_lists.refuse_skip(r) for r in results if not r.why.startswith(NEEDS_CI)]


def prepare(job: Job) -> tuple[list[Result], float]:
    """A task's work in the background: its results, if it has ended, and its processor time."""
    task, this_thread.cpu_s = TASKS[job.name], 0
    task.prepare()
    return list(task.run()) if task.is_background else [], this_thread.cpu_s


def finish(job: Job, results: list[Result], background_cpu_s: float) -> list[Result]:
    """Adds one result with the task's time. In the background, that is its share of all cores."""
    begun = time.monotonic()
    if not TASKS[job.name].is_background:
        results = list(TASKS[job.name].run())
    seconds = time.monotonic() - begun + background_cpu_s / CORES
    job_ended(job.name, results, seconds)
    if has_failed(results):
        return results
    return [*results, Result(f"task.{job.name}", "passed", time=Time(seconds, seconds * CORES),
                             entry=job.name)]


def outcomes(jobs: list[Job]) -> Iterator[Outcome]:
    """The scripts come first, so that the tasks can prepare while the scripts wait."""
    tasks = [(job, background.submit(prepare, job)) for job in jobs if not job.script]

    def finish_tasks() -> Iterator[Outcome]:
        for job, prepared in [(job, future.result()) for job, future in tasks]:
            yield job, finish(job, *prepared)

    return run_scripts([job for job in jobs if job.script], finish_tasks)


def run_jobs(jobs: list[Job], progress: Progress | None = None) -> Iterator[Result]:
    """Installs and builds only what these jobs need."""
    needs = set().union(*(job.needs for job in jobs))
    failures = list(run_needs.install(needs))
    if not failures and any(job.script for job in jobs):
        failures = list(run_needs.build_for_scripts(needs))
    yield from failures
    for job, results in outcomes([] if failures else jobs):
        results = [run_lists.refuse_skip(result) for result in results]
        if progress:
            progress.add(job, results)
        yield from results
