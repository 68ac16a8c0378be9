#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The server's CPU time for every operation, in a company and in one of ten times its size.

Each operation has a result of the same size in both. The list of operations comes from the
product's own tables, and one that is neither timed nor in an UNTIMED list fails the benchmark.
"""

import argparse
import collections
import contextlib
import json
import pathlib
import statistics
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import growth_api
import growth_services
import growth_xmpp
from growth_company import Company
from history_search import settle
from server import ROOT

PARTS = {"api": growth_api, "xmpp": growth_xmpp, "services": growth_services}
GROWTH_MAX, SMALL_MS = 2, 10
Result = collections.namedtuple("Result", "name small_ms large_ms unit")


def results(small: Company, large: Company) -> list[Result]:
    """The worst first. An operation that reads everything has its cost for one item."""
    found = [
        Result(name, *(statistics.median(c.costs[name]) for c in (small, large)), small.units[name])
        for name in small.costs.keys() & large.costs.keys()
    ]
    return sorted(found, key=lambda r: (is_met(r), r.large_ms < 1, -r.large_ms / r.small_ms))


def is_met(result: Result) -> bool:
    is_small = not result.unit and result.large_ms < SMALL_MS
    return is_small or result.large_ms <= GROWTH_MAX * result.small_ms


def left_out(company: Company, parts: list[str]) -> list[str]:
    timed = {name.partition(",")[0] for name in company.costs.keys() | company.failures.keys()}
    return sorted(
        name
        for part in parts
        for name in PARTS[part].operations(company) - timed - PARTS[part].UNTIMED.keys()
    )


def report(small: Company, large: Company, parts: list[str]) -> bool:
    found = results(small, large)
    print(f"# CPU time with {small.size:,} and {large.size:,} users, and their ratio")
    for number, r in enumerate(found, 1):
        factor, unit = (1000, f"µs for each {r.unit}") if r.unit else (1, "ms")
        print(
            f"{'ok' if is_met(r) else 'not ok'} {number} - {r.name}: {r.small_ms * factor:.2f} and"
            f" {r.large_ms * factor:.2f} {unit}, {r.large_ms / r.small_ms:.1f}"
        )
    faults = [
        f"{name} has failed: {why}" for name, why in (small.failures | large.failures).items()
    ]
    faults += [f"{name} is not timed" for name in left_out(small, parts)]
    for number, fault in enumerate(faults, len(found) + 1):
        print(f"not ok {number} - {fault}")
    for part in parts:
        for name, why in PARTS[part].UNTIMED.items():
            print(f"# not timed: {name}: {why}")
    figures = {"sizes": [small.size, large.size], "results": [r._asdict() for r in found]}
    (ROOT / "build/bench").mkdir(parents=True, exist_ok=True)
    (ROOT / "build/bench/growth.json").write_text(json.dumps(figures, indent=1))
    return not faults and all(map(is_met, found))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("parts", nargs="*", choices=PARTS, help="default: all")
    parser.add_argument("--users", type=int, default=2000, help="of the smaller company")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument(
        "--keep", type=pathlib.Path, help="keeps the filled stores for the next run"
    )
    parser.add_argument("--list", action="store_true")
    arguments = parser.parse_args()
    if arguments.list:
        print("growth")
        return 0
    parts = arguments.parts or list(PARTS)
    with contextlib.ExitStack() as stack:
        companies = [Company(stack, arguments.users * n, arguments.keep) for n in (1, 10)]
        for company in companies:
            settle(company.node)
        for part in parts:
            for _ in range(arguments.rounds):
                for company in companies:
                    company.round += 1
                    PARTS[part].run(company)
        return 0 if report(companies[0], companies[1], parts) else 1


if __name__ == "__main__":
    sys.exit(main())
