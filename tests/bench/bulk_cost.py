# SPDX-License-Identifier: Apache-2.0
"""What a bulk operation on users with 100 contacts costs three nodes, beside the previous
release. Only this tree counts rows and reads."""

import argparse
import contextlib
import os
import statistics
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import regression
from server import ROOT, Cluster
from sip.sip_site import metric

GROUP = 101  # everybody has 100 contacts
SETTLE_MAX_S, IDLE_S = 60, 0.1
SERIES = {
    "rows": ("store_written_rows_total",),
    "reads": ('store_reads_total{kind="get"}', 'store_reads_total{kind="seek"}'),
}
Figures = dict[str, float]
Check = tuple[str, float, float]  # the name, the value and its limit


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--build", type=Path, default=ROOT / "build/release")
    regression.add_options(parser)
    parser.add_argument("--list", action="store_true")


@contextlib.contextmanager
def cluster_of(build: Path, count: int) -> Iterator[Any]:
    os.environ["PRESENCED_BUILD"] = str(build)
    with contextlib.closing(Cluster(count)) as cluster:
        cluster.wait_well()
        yield cluster


def cpu_s_when_idle(cluster: Any) -> float:
    """The search index and the compactions follow an operation, and belong to its cost."""
    used = float(sum(node.cpu_seconds() for node in cluster.nodes))
    for _ in range(SETTLE_MAX_S):
        time.sleep(1)
        before, used = used, sum(node.cpu_seconds() for node in cluster.nodes)
        if used - before < IDLE_S:
            break
    return used


def measure(cluster: Any, users: int, operation: Callable[[], object], counts: bool) -> Figures:
    """For each user: the time, the CPU of all nodes, and the counts of an average node."""

    def totals() -> Figures:
        figures = {"cpu_ms": 1000 * cpu_s_when_idle(cluster)}
        for name, series in SERIES.items() if counts else ():
            total = sum(metric(node, each) for node in cluster.nodes for each in series)
            figures[name] = total / len(cluster.nodes)
        return figures

    before, begun = totals(), time.monotonic()
    operation()
    elapsed_ms = 1000 * (time.monotonic() - begun)
    cost = {name: total - before[name] for name, total in totals().items()}
    return {name: total / users for name, total in (cost | {"elapsed_ms": elapsed_ms}).items()}


def medians(
    arguments: argparse.Namespace, one_round: Callable[[Path, bool], Figures]
) -> tuple[Figures, Figures]:
    """Those of the previous release and of this tree, which take turns. one_round() gets the
    build, and whether it is this tree's."""
    builds = {regression.PREVIOUS: regression.previous_build(arguments), "current": arguments.build}
    rounds: dict[str, list[Figures]] = {side: [] for side in builds}
    for side in list(builds) * arguments.rounds:
        rounds[side].append(one_round(builds[side], side == "current"))
        figures = ", ".join(f"{name} {value:.2f}" for name, value in rounds[side][-1].items())
        print(f"# {side}: {figures}; load average {os.getloadavg()[0]:.1f}", flush=True)
    then, now = (
        {name: statistics.median(figures[name] for figures in each) for name in each[0]}
        for each in rounds.values()
    )
    return then, now


def report(checks: list[Check]) -> int:
    """Returns the exit code."""
    for number, (name, value, limit) in enumerate(checks, 1):
        verdict = "ok" if value <= limit else "not ok"
        print(f"{verdict} {number} - {name}: {value:.2f}, at most {limit}")
    print(f"1..{len(checks)}")
    return int(any(value > limit for _, value, limit in checks))
