# SPDX-License-Identifier: Apache-2.0
"""Runs scripts side by side, and repeats one that has only timed out."""

import dataclasses
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from concurrent.futures import FIRST_COMPLETED, Future, ThreadPoolExecutor, wait

from run_commands import CORES, tap
from run_report import ROOT, Result, has_failed, job_ended
from run_slices import Job

SCRIPT_LIMIT_S = 900  # at least
WAITING_SHARE = 3 / 8  # so that eight such scripts run on two cores
Outcome = tuple[Job, list[Result]]


def share_of(job: Job, capacity: int) -> float:
    """How much of the machine a script takes. An ordinary one takes 1."""
    seconds, cpu_s = job.time
    if cpu_s > 1.2 * seconds:  # it compiles
        return capacity
    return WAITING_SHARE if cpu_s < seconds / 10 else 1


def run_script(job: Job, arguments: Sequence[str] = (), limit_s: float = 0) -> list[Result]:
    assert job.script
    is_sanitized, begun = job.part == "sanitized", time.monotonic()
    limit_s = limit_s or max(SCRIPT_LIMIT_S * (1 + is_sanitized), 5 * job.time.seconds)
    results = list(tap(job.part, job.script, job.cases, limit_s, arguments,
                       f"./tests/run {job.part}", job.omitted,
                       {"PRESENCED_BUILD": str(ROOT / "build/asan")} if is_sanitized else {}))
    names = [entry.name for entry in job.entries]
    for result in results if names else ():
        # The end of a script counts for its first line.
        result.entry = next(n for n in (result.name, job.name, names[0]) if n in names)
    job_ended(job.name, results, time.monotonic() - begun)
    return results


def side_by_side(jobs: list[Job],
                 run: Callable[[Job], list[Result]] = run_script) -> Iterator[Outcome]:
    """Yields each script as it ends. Within a turn, the longest start first."""
    capacity = CORES + 1
    waiting = sorted(jobs, key=lambda job: (job.turn, -job.time.seconds))
    running: dict[Future[list[Result]], Job] = {}
    with ThreadPoolExecutor(len(jobs) or 1) as pool:
        while waiting or running:
            while waiting and sum(share_of(job, capacity)
                                  for job in [*running.values(), waiting[0]]) <= capacity:
                running[pool.submit(run, waiting[0])] = waiting[0]
                del waiting[0]
            for future in wait(running, return_when=FIRST_COMPLETED).done:
                yield running.pop(future), future.result()


def has_only_timed_out(results: list[Result]) -> bool:
    return has_failed(results) and all(r.is_timeout for r in results if r.state == "failed")


def repeat(job: Job, first: list[Result]) -> list[Result]:
    """Runs the script again. If it passes, its time-outs are flaky, with the first log."""
    timeouts = [result for result in first if result.state == "failed"]
    assert timeouts[0].log
    log = timeouts[0].log.replace(timeouts[0].log.with_suffix(".first.log"))
    print(f"  {job.name} timed out, and runs again alone", flush=True)
    second = run_script(job)
    names = {result.name for result in timeouts}
    is_skipped = any(r.state == "skipped" and r.name in names for r in second)
    state = "failed" if has_failed(second) or is_skipped else "flaky"
    return ([r for r in second if r.state == "failed" or r.name not in names]
            + [dataclasses.replace(result, state=state, log=log) for result in timeouts
               if not any(r.name == result.name and r.state == "failed" for r in second)])


def run_scripts(jobs: list[Job],
                before_repeating: Callable[[], Iterable[Outcome]] = tuple) -> Iterator[Outcome]:
    """before_repeating() yields the outcomes of other jobs, which then leave the machine idle."""
    timed_out = []
    for job, results in side_by_side(jobs):
        if has_only_timed_out(results):
            timed_out.append((job, results))
        else:
            yield job, results
    yield from before_repeating()
    for job, results in timed_out:
        yield job, repeat(job, results)
