#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Messages in and between two sites of two nodes, with a witness at a third, for this build and the
previous release. Delays are in round trips. The figures go to build/bench/distance.json."""

import argparse
import json
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from failover.distant_chat import Pairs, current_term, distant_cluster
from release.released import PREVIOUS, released_build
from server import ROOT

TARGETS = {"leader's site": 1.2, "other site": 2.2, "from leader's": 2.7, "to leader's": 2.7}
LOADS = {"quiet": 2, "busy": 60}  # messages a second
PAIRS = 15  # on each route


def measure(build: Path | None, options: argparse.Namespace) -> dict[str, float]:
    figures = {}
    names = ("a1", "b1", "w", "a2", "b2")
    with distant_cluster(names, options.round_trip_ms, options.loss_percent, build) as cluster:
        a1, b1, _, a2, b2 = cluster.nodes
        routes = zip(TARGETS, ((a2, a1), (b1, b2), (a2, b2), (b2, a2)), strict=True)
        pairs = Pairs(cluster, dict(routes), PAIRS)
        term = current_term(cluster)
        for load, rate in LOADS.items():
            cpu_s = sum(node.cpu_seconds() for node in cluster.nodes)
            for route, delays in pairs.measure(rate, options.seconds).items():
                for percent in (50, 99):
                    delay_ms = 1000 * delays[len(delays) * percent // 100]
                    figures[f"{load} {route} p{percent}"] = delay_ms / options.round_trip_ms
            cpu_s = sum(node.cpu_seconds() for node in cluster.nodes) - cpu_s
            figures[f"{load} CPU ms a second"] = 1000 * cpu_s / options.seconds
        figures["elections"] = current_term(cluster) - term
    return {name: round(value, 2) for name, value in figures.items()}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--round-trip-ms", type=int, default=80)
    parser.add_argument("--loss-percent", type=float, default=0)
    parser.add_argument("--seconds", type=int, default=20, help="of each load")
    parser.add_argument("--baseline", type=Path, help="a folder with the release's programs")
    parser.add_argument("--sides", default="current,baseline")
    parser.add_argument("--list", action="store_true")
    options = parser.parse_args()
    if options.list:
        print("distance")
        return 0
    results = {}
    for side in options.sides.split(","):
        build = None if side == "current" else options.baseline or released_build(PREVIOUS, True)
        results[side] = measure(build, options)
    print(f"# a round trip of {options.round_trip_ms} ms, {options.loss_percent} % loss")
    print(f"# {'':26}", *(f"{side:>10}" for side in results))
    for name in sorted(next(iter(results.values()))):
        print(f"# {name:26}", *(f"{figures[name]:>10}" for figures in results.values()))
    (ROOT / "build/bench").mkdir(parents=True, exist_ok=True)
    (ROOT / "build/bench/distance.json").write_text(json.dumps(results, indent=2) + "\n")
    limits = {f"{load} {route} p50": TARGETS[route] for load in LOADS for route in TARGETS}
    limits = limits if "current" in results else {}
    missed = [name for name, limit in limits.items() if results["current"][name] > limit]
    print(f"1..{len(limits)}")
    for number, (name, limit) in enumerate(limits.items(), 1):
        print(f"{'not ok' if name in missed else 'ok'} {number} - {name} <= {limit} round trips")
    return 1 if missed else 0


if __name__ == "__main__":
    sys.exit(main())
