#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The CPU time of LDAP syncs of 75,000 users in 2,000 groups, beside the previous release.

Each user is in one group, and neighbours share it. That needs the fewest log entries, so the
sync's own work and its audit records weigh most. The builds take turns on one node each.
"""

import argparse
import contextlib
import os
import statistics
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import regression
from cases import expect
from directory import cpu_us, employee
from jobs import add_directory, document, ended
from server import ROOT, Server
from slapd import GROUPS, Slapd, group

SYNCS = ("first", "unchanged")
SETTLE_MAX_S, IDLE_US = 60, 100_000


def cpu_us_when_idle(node: Server) -> float:
    """The search index and the compactions follow a sync, and belong to its cost."""
    used = cpu_us(node)
    for _ in range(SETTLE_MAX_S):
        time.sleep(1)
        before, used = used, cpu_us(node)
        if used - before < IDLE_US:
            break
    return used


def sync_cpu_s(build: Path, slapd: Slapd, users: int, groups: int) -> list[float]:
    """For each of SYNCS."""
    os.environ["PRESENCED_BUILD"] = str(build)
    with contextlib.closing(Server()) as node:
        node.start()
        options = ("--sync-groups", "--shared-contact-groups", "--group-search-base", GROUPS)
        add_directory(node, "corp", slapd, *options)
        costs = []
        for count in ("created", "unchanged"):
            before = cpu_us(node)
            ended(document(node, "ldap", "sync", "corp"), **{count: users})
            costs.append((cpu_us_when_idle(node) - before) / 1e6)
        teams = document(node, "team", "list")["teams"]
        expect((len(teams), sum(team["users"] for team in teams)) == (groups, users))
        return costs


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--users", type=int, default=75000)
    parser.add_argument("--groups", type=int, default=2000)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--build", type=Path, default=ROOT / "build/release")
    regression.add_options(parser)
    parser.add_argument("--list", action="store_true")
    arguments = parser.parse_args()
    if arguments.list:
        print("ldap_sync")
        return 0
    release, users, groups = regression.PREVIOUS, arguments.users, arguments.groups
    builds = {release: regression.previous_build(arguments), "current": arguments.build}
    entries = [employee(n) for n in range(users)]
    for n in range(groups):
        members = range(n * users // groups, (n + 1) * users // groups)
        entries.append(group(f"Group {n}", *(f"user{member}" for member in members)))
    rounds: dict[str, list[list[float]]] = {side: [] for side in builds}
    with contextlib.closing(Slapd(entries)) as slapd:
        slapd.start()
        for side in list(builds) * arguments.rounds:
            rounds[side].append(sync_cpu_s(builds[side], slapd, users, groups))
            print(f"# {side}, s of CPU:", *(f"{s:.2f}" for s in rounds[side][-1]), flush=True)
    failed = False
    for number, name in enumerate(SYNCS):
        then, now = (statistics.median(each[number] for each in rounds[side]) for side in builds)
        is_over = now > regression.TOLERANCE * then
        failed |= is_over
        print(
            f"{'not ok' if is_over else 'ok'} {number + 1} - the {name} sync costs {now:.2f} s, "
            f"{now / then:.2f} times that of {release}, at most {regression.TOLERANCE}"
        )
    print(f"1..{len(SYNCS)}")
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
