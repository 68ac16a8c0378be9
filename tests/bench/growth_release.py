#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Lists, filters and `check` of growth.py at both sizes, beside the previous release.

The companies have only what both releases can store. The figures go to
build/bench/growth_release.json, from which docs/plot.py draws.
"""

import argparse
import contextlib
import json
import os
import statistics
import sys
from pathlib import Path
from typing import ClassVar

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import accounts
import regression
from cases import expect
from growth import Result, is_met
from growth_api import READS
from growth_company import LIMITS, Company
from history_search import settle
from nodes import SETTINGS
from server import ROOT

CALLS = ("Check_Run", "User_List", "User_List, by last login", "Session_List", "Room_List, by name")
FILTER = "SCIM filter by family name"


class Directory(Company):
    settings: ClassVar = {**SETTINGS, **LIMITS}

    def fill(self) -> None:
        self.fill_directory()

    def open(self) -> None:
        for name in accounts.names(len(self.count("session"))):
            self.leave_session(name)
        self.provision()

    def ask(self) -> None:
        for name in CALLS:
            with self.timed(name):
                self.call(name.partition(",")[0], **READS[name])
        with self.timed(FILTER):
            expect(self.scim.find("Users", 'name.familyName eq "Hire12x"'), "no result")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--users", type=int, default=2000, help="of the smaller company")
    parser.add_argument("--rounds", type=int, default=9)
    parser.add_argument("--list", action="store_true")
    regression.add_options(parser)
    options = parser.parse_args()
    if options.list:
        print("growth_release")
        return 0
    builds = {
        "current": Path(os.environ.get("PRESENCED_BUILD", ROOT / "build/release")),
        "baseline": regression.previous_build(options),
    }
    companies = {}
    with contextlib.ExitStack() as stack:
        for side, build in builds.items():
            os.environ["PRESENCED_BUILD"] = str(build)
            for size, factor in (("small", 1), ("large", 10)):
                companies[f"{side}_{size}"] = Directory(stack, options.users * factor, None)
        for company in companies.values():
            settle(company.node)
        for company in list(companies.values()) * options.rounds:
            company.ask()
    failures = {side: c.failures for side, c in companies.items() if c.failures}
    if failures:
        print(f"not ok 1 - {failures}")
        return 1
    figures = {
        side: {name: statistics.median(costs) for name, costs in company.costs.items()}
        for side, company in companies.items()
    }
    (ROOT / "build/bench").mkdir(parents=True, exist_ok=True)
    (ROOT / "build/bench/growth_release.json").write_text(json.dumps(figures, indent=1))
    missed = 0
    for number, name in enumerate((*CALLS, FILTER), 1):
        small, large, small_before, large_before = (each[name] for each in figures.values())
        is_ok = is_met(Result(name, small, large, ""))
        missed += not is_ok
        print(
            f"{'ok' if is_ok else 'not ok'} {number} - {name}: {small:.1f} and {large:.1f} ms;"
            f" {small_before:.1f} and {large_before:.1f} ms in {regression.PREVIOUS}"
        )
    return 1 if missed else 0


if __name__ == "__main__":
    sys.exit(main())
