#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Three nodes with default settings poll every calendar once, against an emulation of Microsoft
Graph that enforces the documented limits and answers after 200 ms. Half the users are in a meeting.

PRESENCED_BENCH_USERS=N measures another number of users.
"""

import contextlib
import os
import pathlib
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect, wait_for
from server import Cluster
from sip.calendars import Graph
from telephony.provisioning import ctl_json

USERS = int(os.environ.get("PRESENCED_BENCH_USERS", "75000"))
POLL_S = 300  # the default interval, which one round must fit into


def report(graph, seconds):
    rounds = Graph.MAILBOX_LIMIT[1] // POLL_S
    print(f"# {USERS} calendars in {seconds:.1f} s, {len(graph.request_times)} requests")
    for what, peak, limit in (
        ("in 10 s", graph.peaks["application"], Graph.APPLICATION_LIMIT[0]),
        ("to one mailbox in 10 min", graph.peaks["mailbox"] * rounds, Graph.MAILBOX_LIMIT[0]),
        ("to one mailbox at once", graph.peaks["concurrent"], Graph.CONCURRENT_MAX),
    ):
        print(f"# requests {what}: {peak} of {limit}")
        expect(peak <= limit, what)


@case
def polling_stays_inside_the_limits_of_graph():
    with (
        contextlib.closing(Cluster(3)) as cluster,
        contextlib.closing(Graph(cluster.nodes[0], latency_s=0.2)) as graph,
    ):
        node = cluster.nodes[0]
        rows = "".join(f"u{n},u{n}@mail.example,t\n" for n in range(USERS))
        (node.folder / "users.csv").write_text("USER ID,MAIL ID,CALENDAR PRESENCE\n" + rows)
        node.ctl("bulk", "insert", node.folder / "users.csv")
        for n in range(USERS):
            start = time.time() + (-600 if n % 2 else 3600)
            graph.events[f"u{n}@mail.example"] = [
                (start + hour * 3600, start + hour * 3600 + 1800, "busy") for hour in range(4)
            ]
        cluster.wait_well()
        cpu_s, begun = sum(n.cpu_seconds() for n in cluster.nodes), time.monotonic()
        graph.add_to(node, "m365")
        wait_for("poll of every calendar", lambda: len(graph.polls) == USERS, POLL_S)
        seconds = time.monotonic() - begun
        wanted = {"current": USERS, "inMeeting": USERS // 2}.items()
        wait_for(
            "result for every calendar",
            lambda: ctl_json(node, "calendar", "status")["servers"][0].items() >= wanted,
            60,
        )
        report(graph, seconds)
        print(f"# CPU of all nodes: {sum(n.cpu_seconds() for n in cluster.nodes) - cpu_s:.1f} s")
        expect(not graph.violations, graph.violations[:3])
        expect(max(graph.polls.values()) == 1, "a calendar was polled twice")


if __name__ == "__main__":
    sys.exit(cases.main())
