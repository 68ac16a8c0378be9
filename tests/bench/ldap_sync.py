#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The cost of LDAP syncs, beside the previous release. The builds take turns.

groups    One node syncs 75,000 new users in 2,000 groups, and then again without a change. Each
          user is in one group, and neighbours share it. That needs the fewest log entries, so the
          sync's own work and its audit records weigh most.
contacts  On three nodes, the first sync names existing accounts that have 100 contacts each.
"""

import argparse
import contextlib
import functools
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import bulk_cost
from accounts import DOMAIN, names
from admin.jobs import add_directory, document, ended
from bulk_cost import GROUP, Check, Figures
from cases import expect
from directory import employee
from nodes import import_with_rosters
from regression import PREVIOUS, TOLERANCE
from users.slapd import GROUPS, Slapd, group, person

ROWS_MAX, CPU_FACTOR = 25, 0.4


def sync(node: object, **counts: int) -> None:
    ended(document(node, "ldap", "sync", "corp"), **counts)


def with_groups(arguments: argparse.Namespace) -> list[Check]:
    users, groups = arguments.users, arguments.groups
    entries = [employee(n) for n in range(users)]
    for n in range(groups):
        members = range(n * users // groups, (n + 1) * users // groups)
        entries.append(group(f"Group {n}", *(f"user{member}" for member in members)))

    def one_round(build: Path, _is_current: bool) -> Figures:
        with bulk_cost.cluster_of(build, 1) as cluster:
            node, costs = cluster.nodes[0], {}
            options = ("--sync-groups", "--shared-contact-groups", "--group-search-base", GROUPS)
            add_directory(node, "corp", slapd, *options)
            for name, count in (("first", "created"), ("unchanged", "unchanged")):
                operation = functools.partial(sync, node, **{count: users})
                costs[name] = bulk_cost.measure(cluster, users, operation, False)["cpu_ms"]
            teams = document(node, "team", "list")["teams"]
            expect((len(teams), sum(team["users"] for team in teams)) == (groups, users))
            return costs

    with contextlib.closing(Slapd(entries)) as slapd:
        slapd.start()
        then, now = bulk_cost.medians(arguments, one_round)
    return [
        (f"CPU of the {name} sync against {PREVIOUS}", now[name] / then[name], TOLERANCE)
        for name in now
    ]


def with_contacts(arguments: argparse.Namespace) -> list[Check]:
    users = arguments.accounts

    def one_round(build: Path, is_current: bool) -> Figures:
        with bulk_cost.cluster_of(build, 3) as cluster:
            node = cluster.leader()
            import_with_rosters(node, users, GROUP)
            add_directory(node, "corp", slapd)
            return bulk_cost.measure(cluster, users, lambda: sync(node, updated=users), is_current)

    entries = [person(name, f"{name}@{DOMAIN}") for name in names(users)]
    with contextlib.closing(Slapd(entries)) as slapd:
        slapd.start()
        then, now = bulk_cost.medians(arguments, one_round)
    return [
        ("rows for each user and node, with contacts", now["rows"], ROWS_MAX),
        (f"CPU with contacts against {PREVIOUS}", now["cpu_ms"] / then["cpu_ms"], CPU_FACTOR),
    ]


STAGES = {"groups": with_groups, "contacts": with_contacts}


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("stages", nargs="*", metavar="STAGE", help="default: both")
    parser.add_argument("--users", type=int, default=75000, help="of the stage `groups`")
    parser.add_argument("--groups", type=int, default=2000)
    parser.add_argument("--accounts", type=int, default=50 * GROUP, help="of the stage `contacts`")
    bulk_cost.add_options(parser)
    arguments = parser.parse_args()
    if arguments.list:
        print(*STAGES, sep="\n")
        return 0
    stages = [STAGES[name] for name in arguments.stages or STAGES]
    return bulk_cost.report([check for stage in stages for check in stage(arguments)])


if __name__ == "__main__":
    sys.exit(main())
