#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The time from a presence change to its callback, for one large subscription on three nodes.

The change is made at one node and the subscription is served by another. The clock starts before
the request that sets the presence. A second subscription to the same contacts has an endpoint
that never answers.

PRESENCED_BENCH_CONTACTS (5000) and PRESENCED_BENCH_CHANGES (1000) set the size.
"""

import contextlib
import os
import pathlib
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect
from login import tokens
from server import DOMAIN, Cluster
from sip import pws
from telephony.provisioning import add_app_user

CONTACTS = int(os.environ.get("PRESENCED_BENCH_CONTACTS", "5000"))
CHANGES = int(os.environ.get("PRESENCED_BENCH_CHANGES", "1000"))
TARGET_MS = 100


def provision(cluster, names):
    node = cluster.nodes[0]
    path = node.folder / "users.csv"
    path.write_text(
        "USER ID,LAST NAME,HOME CLUSTER,ENABLE USER FOR UNIFIED CM IM AND PRESENCE\n"
        + "".join(f"{name},{name},t,t\n" for name in names)
    )
    node.ctl("bulk", "insert", path)
    add_app_user(node, "app", "presence-api")
    node.ctl("setting", "set", "roster.auto_accept", "true")
    node.ctl("setting", "set", "pws.callback_networks", pws.CALLBACK_ADDRESS)
    node.ctl("setting", "set", "pws.request_rate", "100000")
    tokens.wait_for_keys(node)
    cluster.wait_well()


@case
def a_change_reaches_the_callback():
    names = [f"user{n}" for n in range(CONTACTS)]
    addresses = [f"{name}@{DOMAIN}" for name in names]
    with contextlib.closing(Cluster(3)) as cluster, pws.Endpoint() as alive, pws.Endpoint() as dead:
        provision(cluster, ["watcher", *names])
        app = pws.application(cluster.nodes[0], "app")
        keys = [pws.key_of(app.ask("PUT", f"/users/{name}/session").text) for name in names]
        watcher, publisher = app.login("watcher"), pws.Session(cluster.nodes[0], "")
        watcher.node = cluster.nodes[1]
        dead.may_answer.clear()
        watcher.subscribe(app.register(dead.url), addresses)
        began = time.monotonic()
        number = watcher.subscribe(app.register(alive.url), addresses)
        alive.follow(number, watcher.fetch, dict.fromkeys(addresses, "AVAILABLE"))
        print(
            f"# subscribing to and fetching {CONTACTS} contacts: "
            f"{(time.monotonic() - began) * 1000:.0f} ms"
        )
        delays = []
        for change in range(CHANGES):
            index, value = change % CONTACTS, ("AWAY", "AVAILABLE")[change // CONTACTS % 2]
            publisher.name, publisher.key = names[index], keys[index]
            began = time.monotonic()
            publisher.set(value)
            delays.append((alive.next()["time"] - began) * 1000)
            expect(watcher.fetch(number) == {addresses[index]: value}, "change", change)
        delays.sort()
        p99 = delays[len(delays) * 99 // 100]
        print(
            f"# {CHANGES} changes to the callback: p50 {delays[len(delays) // 2]:.1f} ms, "
            f"p99 {p99:.1f} ms, max {delays[-1]:.1f} ms"
        )
        expect(p99 <= TARGET_MS, f"p99 is above {TARGET_MS} ms")


if __name__ == "__main__":
    sys.exit(cases.main())
