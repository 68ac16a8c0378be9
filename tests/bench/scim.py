#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The time to provision users and a group of them all by SCIM, at two sizes.

One client sends one request at a time, as Entra ID does: it looks for each user, creates the
user, and then adds the users to the group one by one. Each size gets a new node.
"""

import argparse
import contextlib
import statistics
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import machine
from server import DOMAIN, Server
from users.scim_client import Scim, members

SIZE_FACTOR, TIME_FACTOR_MAX = 10, 12


def provision_seconds(count: int) -> float:
    with contextlib.closing(Server()) as node:
        scim = Scim.added(node.start(), "entra")
        machine.wait_quiet()
        began, cpu_before = time.monotonic(), node.cpu_seconds()
        ids = []
        for n in range(count):
            name = f"user{n}@{DOMAIN}"
            assert not scim.find("Users", f'userName eq "{name}"')
            ids.append(scim.add_user(name, externalId=f"user{n}",
                                     name={"givenName": "Zoe", "familyName": f"Lee{n}"},
                                     emails=[{"type": "work", "value": name, "primary": True}]))
        users_s = time.monotonic() - began
        group = scim.add_group("Everybody")
        for user in ids:
            scim.patch(f"Groups/{group}", ("Add", "members", members(user)))
        assert scim.members_of(group) == set(ids)
        seconds = time.monotonic() - began
        print(f"# {count} users: {users_s:.1f} s, their group: {seconds - users_s:.1f} s, "
              f"the node's CPU: {node.cpu_seconds() - cpu_before:.1f} s", flush=True)
        return seconds


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--users", type=int, default=10000, help="the larger size")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--list", action="store_true")
    arguments = parser.parse_args()
    if arguments.list:
        print("scim")
        return 0
    sizes = (arguments.users // SIZE_FACTOR, arguments.users)
    rounds = [[provision_seconds(size) for size in sizes] for _ in range(arguments.rounds)]
    small, large = (statistics.median(times) for times in zip(*rounds, strict=True))
    is_slow = large > TIME_FACTOR_MAX * small
    print(f"{'not ok' if is_slow else 'ok'} 1 - {sizes[1]} users and their group take {large:.1f} "
          f"s, {large / small:.1f} times as long as {sizes[0]}, at most {TIME_FACTOR_MAX}\n1..1")
    return int(is_slow)


if __name__ == "__main__":
    sys.exit(main())
