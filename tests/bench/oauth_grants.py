#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The CPU time of an OAuth code grant with an LDAP bind, beside the last release in one run.

It is the grant step of deployment.py: a telephony node that has synced its users from slapd over
TLS. The two builds take turns, and no user logs in twice, so no password is cached.
"""

import argparse
import contextlib
import os
import statistics
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import regression
import web_logins
from accounts import DOMAIN, PASSWORD, names
from admin.jobs import add_directory, document, ended
from login import tokens
from server import ROOT
from telephony.provisioning import Telephony
from users.slapd import Slapd, person


def prepare(node: Telephony, slapd: Slapd, users: int) -> None:
    node.start()
    node.ctl("template", "add", "staff", "--home-cluster", "--im-enabled=false")
    add_directory(node, "corp", slapd, "--template", "staff")
    ended(document(node, "ldap", "sync", "corp"), created=users)
    node.ctl("ldapauth", "update", "--enabled")
    node.ctl("setting", "set", "auth.trusted_networks", "127.0.0.0/8")
    tokens.enable(node)


def cpu_ms(node: Telephony, first: int, count: int) -> float:
    """Of one grant."""
    before = node.cpu_seconds()
    web_logins.for_each_user([node], count, lambda web, n: web_logins.grant(web, first + n))
    return float(node.cpu_seconds() - before) * 1000 / count


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--grants", type=int, default=3000, help="in each round")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--build", type=Path, default=ROOT / "build/release")
    regression.add_options(parser)
    parser.add_argument("--list", action="store_true")
    arguments = parser.parse_args()
    if arguments.list:
        print("oauth_grants")
        return 0
    release = regression.PREVIOUS
    builds = {release: regression.previous_build(arguments), "current": arguments.build}
    users = arguments.grants * arguments.rounds
    figures: dict[str, list[float]] = {side: [] for side in builds}
    with contextlib.ExitStack() as stack:
        people = (person(name, f"{name}@{DOMAIN}", userPassword=PASSWORD) for name in names(users))
        slapd = stack.enter_context(contextlib.closing(Slapd(people))).start()
        nodes = {}
        for side, build in builds.items():
            os.environ["PRESENCED_BUILD"] = str(build)
            nodes[side] = stack.enter_context(contextlib.closing(Telephony()))
            prepare(nodes[side], slapd, users)
        for first in range(0, users, arguments.grants):
            for side, node in nodes.items():
                figures[side].append(cpu_ms(node, first, arguments.grants))
    for side, values in figures.items():
        rounds = ", ".join(f"{value:.2f}" for value in values)
        print(f"# {side}: {statistics.median(values):.2f} ms of CPU a grant (median of {rounds})")
    ratio = statistics.median(figures["current"]) / statistics.median(figures[release])
    limit = regression.TOLERANCE
    result = "ok" if ratio <= limit else "not ok"
    print(f"{result} 1 - a grant costs {ratio:.2f} of {release}'s CPU, at most {limit}\n1..1")
    return int(ratio > limit)


if __name__ == "__main__":
    sys.exit(main())
