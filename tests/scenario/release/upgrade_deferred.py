#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""With defer_upgrade, all nodes run the new programs and can still go back."""
import contextlib
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from clusterwork import USAGE, says
from messages.archive_query import query, texts
from people import bare
from release.released import PREVIOUS, released_build
from server import Cluster
from wire import signed_in

DEFER = "defer_upgrade: true\n"


def try_go_back_and_finish(count):
    sent = []

    def restart(nodes, build, extra=""):
        for node in nodes:
            node.stop()
            node.build = build
            node.write_config(extra)
            node.start()
            cluster.wait_well()
            sent.append(f"m{len(sent)}")
            alice = signed_in(node, "alice")
            alice.enable()
            alice.message(bare("bob"), sent[-1])
            alice.wait_acknowledged(1)
            expect(texts(query(alice)) == sent)
            alice.leave()

    with contextlib.closing(Cluster(0)) as cluster:
        nodes = [cluster.fresh() for _ in range(count)]
        first, new, old = nodes[0], nodes[0].build, released_build(PREVIOUS)
        for node in nodes:
            node.build = old
        first.start().add_users("alice", "bob")
        for node in nodes[1:]:
            node.join(first)
        cluster.wait_well()

        restart(nodes, new, DEFER)
        if count > 1:
            nodes.append(cluster.add(extra=DEFER))
            cluster.wait_well()
        note = "deferred by "
        wait_for("note", lambda: [each for each in cluster.status()["notes"] if note in each["text"]
                                  and all(node.name in each["text"] for node in nodes)])
        expect(note in first.ctl("check", "node", may_fail=True).stdout)
        level = cluster.status()["commandLevel"]

        restart(nodes, old)
        restart(nodes, new, DEFER)
        restart(nodes[1:], new)
        expect(cluster.status()["isUpgradeDeferred"] and cluster.status()["commandLevel"] == level)
        restart([first], new)
        restart([first], new, DEFER)  # too late
        status = cluster.status()
        expect(not status.get("isUpgradeDeferred") and status["commandLevel"] == level + 1, status)
        expect(not any("Raft log is lost" in node.log.read_text() for node in nodes))


@case
def on_a_single_node():
    try_go_back_and_finish(1)


@case
def on_three_nodes_and_a_new_one():
    try_go_back_and_finish(3)


@case
def removing_the_last_deferring_node_warns():
    with contextlib.closing(Cluster(0)) as cluster:
        first = cluster.fresh()
        new, first.build = first.build, released_build(PREVIOUS)
        first.start().stop()
        first.build = new
        first.write_config(DEFER)
        first.start()
        second = cluster.add()
        cluster.wait_well()
        expect("upgrade" not in second.ctl("node", "remove", "n2", may_fail=True).stderr)
        says(second.ctl("node", "remove", "n1", may_fail=True), USAGE, "finishes the upgrade")
        first.process.allow(3)
        says(second.ctl("node", "remove", "n1", "--yes"), 0, "has finished the upgrade")


if __name__ == "__main__":
    sys.exit(cases.main())
