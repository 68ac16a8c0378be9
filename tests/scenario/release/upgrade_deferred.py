#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""With defer_upgrade, all nodes run the new programs and can still go back."""
import contextlib
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from admin.jobs import document
from cases import case, expect, wait_for
from clusterwork import REFUSED, USAGE, says
from messages.archive_query import query, texts
from people import bare
from release.released import LOWER_LEVEL, RELEASE_0_4_0, RELEASE_0_5_0, released_build
from server import Cluster
from telephony.provisioning import findings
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
        first, new, old = nodes[0], nodes[0].build, released_build(LOWER_LEVEL)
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
def a_trial_of_0_5_0_is_upgraded_to_the_same_state():
    """At level 3, release 0.5.0 creates a team with other writes than 0.4.0."""
    def restart(node, build, extra=""):
        node.stop()
        node.build = build
        node.write_config(extra)
        node.start()
        cluster.wait_well()

    with contextlib.closing(Cluster(0)) as cluster:
        nodes = [cluster.fresh() for _ in range(3)]
        first, new = nodes[0], nodes[0].build
        for node in nodes:
            node.build = released_build(RELEASE_0_4_0)
        first.start().add_users("alice")
        for node in nodes[1:]:
            node.join(first)
        for node in nodes:
            restart(node, released_build(RELEASE_0_5_0), DEFER)
        for node in nodes:
            restart(node, new)
            node.ctl("team", "join", f"after {node.name}", "alice")
        wait_for("reports of the same entry", lambda: len(
            {row["appliedIndex"] for node in nodes for row in node.status()["nodes"]}) == 1)
        cluster.wait_well()  # the nodes have compared their states' hashes


def begin_trial(cluster, release):
    """Returns the only node, which defers the upgrade."""
    node = cluster.fresh()
    new, node.build = node.build, released_build(release)
    node.start().stop()
    node.build = new
    node.write_config(DEFER)
    return node.start()


@case
def removing_the_last_deferring_node_warns():
    with contextlib.closing(Cluster(0)) as cluster:
        first = begin_trial(cluster, RELEASE_0_5_0)
        (first.folder / "users.csv").write_text("USER ID\nann")
        job = document(first, "bulk", "insert", first.folder / "users.csv")
        says(first.ctl("job", "undo", job["name"], "--yes", may_fail=True), REFUSED, "upgrade")
        second = cluster.add()
        cluster.wait_well()
        expect("upgrade" not in second.ctl("node", "remove", "n2", may_fail=True).stderr)
        says(second.ctl("node", "remove", "n1", may_fail=True), USAGE, "finishes the upgrade")
        first.process.allow(3)
        says(second.ctl("node", "remove", "n1", "--yes"), 0, "has finished the upgrade")


@case
def settings_without_effect_say_so():
    with contextlib.closing(Cluster(0)) as cluster:
        node = begin_trial(cluster, RELEASE_0_4_0)
        words = "has no effect until the upgrade is finished on n1"
        says(node.ctl("setting", "get", "deletion.grace_days"), 0, "has its former default, 0")
        expect(not node.ctl("setting", "set", "deletion.grace_days", "0", "--yes").stderr)
        says(node.ctl("setting", "set", "deletion.grace_days", "7"), 0, "warning", words)
        expect(words in node.ctl("check", "recommended", may_fail=True).stdout)
        says(node.ctl("setting", "set", "upload.private", "true", may_fail=True), REFUSED,
             "needs the new version")
        expect("recommended.inactive" in findings(node, "recommended"))
        says(node.ctl("deleted", "list"), 0, "final in this cluster until the upgrade")
        says(node.ctl("deleted", "restore", "user", "ann", may_fail=True), REFUSED, words)
        node.stop()
        node.write_config()
        node.start()
        wait_for("the upgrade", lambda: not findings(node, "recommended"))
        expect(not node.ctl("setting", "get", "deletion.grace_days").stderr)


if __name__ == "__main__":
    sys.exit(cases.main())
