#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The CPU time of one idle node and of three, beside the previous release. The figures go to
build/bench/idle.json."""

import argparse
import contextlib
import json
import os
import statistics
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import regression
from admin.thread_use import cpu_s, wakeups
from release.released import PREVIOUS
from server import ROOT, Cluster

TARGETS = {1: 0.6, 3: 0.75}  # by the number of nodes
SETTLE_S = 25  # the first background checks, and the release of memory


def used(cluster: Cluster) -> tuple[float, int]:
    return (sum(cpu_s(node) for node in cluster.nodes),
            sum(wakeups(node).total() for node in cluster.nodes))


def measure(builds: dict[str, Path], count: int, seconds: float) -> dict[str, dict[str, float]]:
    """The builds run at the same time, so the machine's speed is the same for both."""
    with contextlib.ExitStack() as stack:
        clusters = {}
        for name, build in builds.items():
            os.environ["PRESENCED_BUILD"] = str(build)
            clusters[name] = stack.enter_context(contextlib.closing(Cluster(count)))
        time.sleep(SETTLE_S)
        before = {name: used(cluster) for name, cluster in clusters.items()}
        time.sleep(seconds)
        after = {name: used(cluster) for name, cluster in clusters.items()}
    return {name: {"cpu_percent": 100 * (after[name][0] - before[name][0]) / seconds,
                   "wakeups": (after[name][1] - before[name][1]) / seconds} for name in builds}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=float, default=60, help="the checks repeat after 60")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--list", action="store_true")
    regression.add_options(parser)
    options = parser.parse_args()
    if options.list:
        print("idle")
        return 0
    builds = {"now": Path(os.environ.get("PRESENCED_BUILD", ROOT / "build/release")),
              PREVIOUS: regression.previous_build(options)}
    rounds = {count: [measure(builds, count, options.seconds) for _ in range(options.rounds)]
              for count in TARGETS}
    print("#", json.dumps(rounds))
    (ROOT / "build/bench").mkdir(parents=True, exist_ok=True)
    (ROOT / "build/bench/idle.json").write_text(json.dumps(rounds) + "\n")
    print(f"1..{len(TARGETS)}")
    missed = 0
    for number, (count, limit) in enumerate(TARGETS.items(), 1):
        ratio = statistics.median(run["now"]["cpu_percent"] / run[PREVIOUS]["cpu_percent"]
                                  for run in rounds[count])
        missed += ratio > limit
        print(f"{'not ok' if ratio > limit else 'ok'} {number} - idle CPU against {PREVIOUS}, "
              f"nodes: {count}: {ratio:.2f} <= {limit}")
    return 1 if missed else 0


if __name__ == "__main__":
    sys.exit(main())
