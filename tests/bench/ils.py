#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The cost of UDS clusterUser for a user of another cluster, against one of the same cluster.

Two hubs and their spokes share the users evenly, and one spoke is asked. h2load sends one request
at a time over one connection; the two kinds of lookup alternate in rounds.

PRESENCED_BENCH_CLUSTERS (10), PRESENCED_BENCH_USERS (75000, in all) and PRESENCED_BENCH_LOOKUPS
(4000 in each round) set the sizes.
"""

import contextlib
import os
import pathlib
import random
import statistics
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect, wait_for
from telephony.ils_site import (add_user, clusters, home_of, join, name_cluster, wait_home,
                                wait_up_to_date)
from telephony.provisioning import Telephony, uds_url

CLUSTERS = int(os.environ.get("PRESENCED_BENCH_CLUSTERS", "10"))
USERS = int(os.environ.get("PRESENCED_BENCH_USERS", "75000"))
LOOKUPS = int(os.environ.get("PRESENCED_BENCH_LOOKUPS", "4000"))
ROUNDS = 5
EACH = USERS // CLUSTERS


def insert_users(node):
    path = node.folder / "users.csv"
    rows = (f"{node.name}.user{n},Last{n},{node.name}.user{n}@example.com,t\n" for n in range(EACH))
    path.write_text("USER ID,LAST NAME,MAIL ID,HOME CLUSTER\n" + "".join(rows))
    node.ctl("bulk", "insert", path)


def lookups(asked, homes, chance):
    """The latencies of one round in us, and the node's processor time in s."""
    pairs = [(home := chance.choice(homes), f"{home.name}.user{chance.randrange(EACH)}")
             for _ in range(LOOKUPS)]  # fmt: skip
    for home, user in pairs[:20]:
        expect(home_of(asked, username=user)[0] == home.address, user)
    urls, log = asked.folder / "urls", asked.folder / "h2load.log"
    urls.write_text("".join(uds_url(asked, f"clusterUser?username={u}\n") for _, u in pairs))
    log.unlink(missing_ok=True)
    before = asked.cpu_seconds()
    command = ["h2load", "--h1", "-n", str(LOOKUPS), "-i", urls, f"--log-file={log}"]
    subprocess.run(command, check=True, capture_output=True, timeout=120)
    rows = [line.split("\t") for line in log.read_text().splitlines()]
    expect(len(rows) == LOOKUPS and all(row[1] == "200" for row in rows), rows[-3:])
    return [int(row[2]) for row in rows], asked.cpu_seconds() - before


def form_network(stack):
    nodes = []
    for n in range(CLUSTERS):
        node = Telephony(f"t{n}", pki=nodes[0].pki if nodes else None)
        nodes.append(name_cluster(stack.enter_context(contextlib.closing(node)).start()))
        node.ctl("setting", "set", "auth.trusted_networks", "127.0.0.0/8")
        insert_users(node)
    began = time.monotonic()
    join(nodes[0], "hub")
    join(nodes[1], "hub", nodes[0])
    for n, node in enumerate(nodes[2:]):
        join(node, "spoke", nodes[n % 2])
    wait_up_to_date(*nodes, limit_s=120)
    wait_for(
        "all users",
        lambda: sum(c.get("userCount", 0) for c in clusters(nodes[-1]).values()) == EACH * CLUSTERS,
    )
    print(f"# {CLUSTERS} clusters, {USERS} users: up to date in {time.monotonic() - began:.1f} s")
    return nodes


@case
def a_remote_lookup_costs_at_most_twice_a_local_one():
    with contextlib.ExitStack() as stack:
        *others, asked = form_network(stack)
        add_user(others[-1], "newcomer")
        began = time.monotonic()
        wait_home(asked, others[-1], username="newcomer")
        print(f"# a new user is found in the farthest cluster in {time.monotonic() - began:.2f} s")

        chance = random.Random(1)
        rounds = {"local": [], "remote": []}
        for _ in range(ROUNDS):
            rounds["local"].append(lookups(asked, [asked], chance))
            rounds["remote"].append(lookups(asked, others, chance))
        medians = {}
        for kind, results in rounds.items():
            latencies = [us for some, _ in results for us in some]
            cpu_us = sum(seconds for _, seconds in results) * 1e6 / len(latencies)
            medians[kind] = statistics.median(latencies)
            p99 = statistics.quantiles(latencies, n=100)[98]
            print(f"# {kind}: median {medians[kind]:.0f} us, p99 {p99:.0f} us, CPU {cpu_us:.0f} us")
        ratio = medians["remote"] / medians["local"]
        print(f"# remote / local: {ratio:.2f}")
        expect(ratio <= 2, ratio)


if __name__ == "__main__":
    sys.exit(cases.main())
