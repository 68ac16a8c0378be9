#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The CPU time of a guest's login and of its room list, in a company and in a tenth of it.

The company has a room for each 20 users. The two nodes are measured in turn.
"""

import argparse
import contextlib
import os
import statistics
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import guests
import occupant
from cases import expect
from directory_search import cpu_us, insert
from messages import inbox
from server import ROOT, Server
from web.guest_link import PASSWORD, accept
from wire import Wire, signed_in

GROWTH_MAX, ROUNDS, USERS_PER_ROOM, ROOMS_PER_OWNER = 1.2, 9, 20, 50
LOGINS, LISTS = 20, 100  # in a round
ITEMS = "http://jabber.org/protocol/disco#items"


class Company:
    def __init__(self, node: Server, user_count: int) -> None:
        self.node, self.room = node, occupant.new_room()
        insert(node, 0, user_count)
        for number in range(max(user_count // USERS_PER_ROOM // ROOMS_PER_OWNER, 1)):
            node.add_users(f"owner{number}")
            owner = signed_in(node, f"owner{number}")
            for _ in range(ROOMS_PER_OWNER):
                occupant.create(owner, persistentroom="1")
            owner.leave()
        node.ctl("room", "add", self.room, "owner0", "--members-only")
        self.name = accept(node, guests.invite(node, self.room, "owner0"), "Kim").partition("@")[0]

    def log_in(self) -> Wire:
        wire = Wire(self.node, is_direct=True)
        wire.login(self.name, PASSWORD)
        wire.bind()
        wire.send("<presence/>")
        wire.ask("<query xmlns='jabber:iq:roster'/>")
        occupant.entered(wire, self.room, "Kim (guest)")
        return wire

    def login_us(self) -> float:
        before = cpu_us(self.node)
        for _ in range(LOGINS):
            self.log_in().leave()
        return (cpu_us(self.node) - before) / LOGINS

    def list_us(self) -> float:
        wire = self.log_in()
        before = cpu_us(self.node)
        for _ in range(LISTS):
            listed = wire.ask(f"<query xmlns='{ITEMS}'/>", to=occupant.SERVICE)
            expect([item.get("jid") for item in listed.iter(f"{{{ITEMS}}}item")] == [self.room])
            expect(len(inbox.ask(wire)[0]) == 1)
        cost = (cpu_us(self.node) - before) / LISTS
        wire.leave()
        return cost


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("name", nargs="?", choices=["guest_logins"])
    parser.add_argument("--users", type=int, default=20000)
    parser.add_argument("--build", type=Path, default=ROOT / "build/release")
    parser.add_argument("--list", action="store_true")
    options = parser.parse_args()
    if options.list:
        print("guest_logins")
        return 0
    os.environ["PRESENCED_BUILD"] = str(options.build)
    settings = {**guests.SETTINGS, "xmpp.rate": "1GiB", "xmpp.burst": "1GiB"}
    ratios = []
    with contextlib.ExitStack() as stack:
        companies = [
            Company(stack.enter_context(contextlib.closing(Server(settings=settings))).start(), n)
            for n in (options.users // 10, options.users)
        ]
        for what, measure in (("login", Company.login_us), ("room list", Company.list_us)):
            rounds = [[measure(company) for company in companies] for _ in range(ROUNDS)]
            small, large = map(statistics.median, zip(*rounds, strict=True))
            ratios.append(large / small)
            print(
                f"{'not ok' if ratios[-1] > GROWTH_MAX else 'ok'} {len(ratios)} - a guest's {what} "
                f"takes {small:.0f} us, and {large:.0f} us with ten times the users and rooms: "
                f"{ratios[-1]:.2f} times as much, at most {GROWTH_MAX}"
            )
    print(f"1..{len(ratios)}")
    return int(max(ratios) > GROWTH_MAX)


if __name__ == "__main__":
    sys.exit(main())
