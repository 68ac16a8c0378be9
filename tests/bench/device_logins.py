#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The CPU time of an XMPP login of a user with ten device passwords, beside one with none.

The kinds of login take turns on one node. SCRAM tries the verifiers in order, so the tenth device
password costs the most.
"""

import argparse
import contextlib
import os
import statistics
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import devices
import tokens
from directory import LOGINS, login_cpu_us, scram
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


def cpu_us(node, mechanism, passwords):
    return login_cpu_us(node, lambda wire, name: mechanism(wire, name, passwords[name]),
                        list(passwords) * (LOGINS // USERS))


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=9, help=f"of {LOGINS} logins each")
    parser.add_argument("--build", type=Path, default=ROOT / "build/release")
    parser.add_argument("--list", action="store_true")
    arguments = parser.parse_args()
    if arguments.list:
        print("device_logins")
        return 0
    os.environ["PRESENCED_BUILD"] = str(arguments.build)
    results = []
    with contextlib.closing(Server()) as node:
        kinds = add_users(node.start())
        for mechanism in (scram, plain):
            figures = {kind: [] for kind in kinds}
            for kind in list(kinds) * arguments.rounds:
                figures[kind].append(cpu_us(node, mechanism, kinds[kind]))
            none = statistics.median(figures.pop("none"))
            for kind, values in figures.items():
                ratio = statistics.median(values) / none
                results.append(ratio <= LIMIT)
                print(f"{'ok' if results[-1] else 'not ok'} {len(results)} - {mechanism.__name__}, "
                      f"{kind}: {ratio:.2f} of {none:.0f} us, at most {LIMIT}", flush=True)
    print(f"1..{len(results)}")
    return int(not all(results))


if __name__ == "__main__":
    sys.exit(main())
