#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The CPU time of an XMPP login of a user with ten device passwords or none, beside the previous
release.

The kinds of login take turns. SCRAM tries the verifiers in order, so the tenth device
password costs the most.
"""

import argparse
import contextlib
import os
import statistics
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import regression
from directory import LOGINS, login_cpu_us, scram
from login import devices, tokens
from server import PASSWORD, ROOT, Server
from webwire import WebWire
from wire import signed_in

USERS, LIMIT = 50, 1.05


def plain(wire, name, password):
    return tokens.authenticate(wire, *devices.plain(name, password))


def add_users(node):
    """Returns the passwords of each kind of login, by user."""
    without, having = ([f"{prefix}{n}" for n in range(USERS)] for prefix in ("none", "ten"))
    node.add_users(*without, *having)
    node.ctl("setting", "set", "auth.device_passwords", 10)
    tenth = {}
    for name in having:
        web = signed_in(node, name, kind=WebWire)
        tenth[name] = [devices.make(web, f"device {n}") for n in range(10)][-1]["password"]
        web.leave()
    return {"none": {name: PASSWORD.format(name) for name in without},
            "ten, own password": {name: PASSWORD.format(name) for name in having},
            "ten, the tenth": tenth}


def cpu_us(mechanism, node, passwords):
    return login_cpu_us(node, lambda wire, name: mechanism(wire, name, passwords[name]),
                        list(passwords) * (LOGINS // USERS))


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=9, help=f"of {LOGINS} logins each")
    parser.add_argument("--build", type=Path, default=ROOT / "build/release")
    regression.add_options(parser)
    parser.add_argument("--list", action="store_true")
    arguments = parser.parse_args()
    if arguments.list:
        print("device_logins")
        return 0
    results, release = [], regression.PREVIOUS
    with contextlib.ExitStack() as stack:
        os.environ["PRESENCED_BUILD"] = str(regression.previous_build(arguments))
        old = stack.enter_context(contextlib.closing(Server())).start()
        os.environ["PRESENCED_BUILD"] = str(arguments.build)
        node = stack.enter_context(contextlib.closing(Server())).start()
        kinds = {kind: (node, passwords) for kind, passwords in add_users(node).items()}
        kinds[release] = (old, kinds["none"][1])
        old.add_users(*kinds[release][1])
        for mechanism in (scram, plain):
            figures = {kind: [] for kind in kinds}
            for kind in list(kinds) * arguments.rounds:
                figures[kind].append(cpu_us(mechanism, *kinds[kind]))
            then = statistics.median(figures.pop(release))
            for kind, values in figures.items():
                ratio = statistics.median(values) / then
                results.append(ratio <= LIMIT)
                print(f"{'ok' if results[-1] else 'not ok'} {len(results)} - {mechanism.__name__}, "
                      f"{kind}: {ratio:.2f} of {release}'s {then:.0f} us, at most {LIMIT}",
                      flush=True)
    print(f"1..{len(results)}")
    return int(not all(results))


if __name__ == "__main__":
    sys.exit(main())
