#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""One node of a pair has full service: after its partner's clean stop, or by a takeover."""
import contextlib
import pathlib
import signal
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from clusterwork import DEGRADED, OK, REFUSED, USAGE, Writer, close, clusters, says
from failover.pairs import (LIMIT_S, archive, node_id, recover, set_up, status, take_over,
                            wait_diverged, wait_rejoined, wait_whole)
from faults.disk_faults import copy_data, damage_log, set_back
from release.upgrade_site import admin_call
from server import DOMAIN, Cluster
from telephony.provisioning import findings
from wire import signed_in

UNUSABLE = 3  # exit status of presenced
ONE_COPY = "new data has one copy"


def pair():
    if clusters:
        return wait_whole(clusters[0])
    clusters.append(Cluster(2))
    return set_up(clusters[0])


def expect_room(nodes, name):
    for node in nodes:
        says(node.ctl("room", "list", "--consistent"), OK, name)


@case
def a_clean_stop_hands_over_the_vote():
    made, count = pair(), 100
    for role in ("leader", "follower"):
        leader = made.leader()
        other = made.nodes[made.nodes[0] is leader]
        stopping, staying = (leader, other) if role == "leader" else (other, leader)
        writer = Writer(staying, "alice", count, padding=f" {role}")
        expect(stopping.stop() == 0, stopping.tail())
        writer.finish()
        staying.ctl("room", "add", role, "alice")
        wait_for("note", lambda node=staying: ONE_COPY in status(node).stdout, LIMIT_S)
        expect(ONE_COPY in findings(staying, "raft")["raft.copies"])
        expect("not automatic" not in staying.ctl("check", "raft", may_fail=True).stdout)
        wait_whole(made)
        expect_room(made.nodes, role)
        expect("raft.copies" not in findings(staying, "raft"))
        expect([text for text in archive(stopping, "carol") if text.endswith(role)] ==
               [f"alice {n} {role}" for n in range(1, count + 1)])


@case
def either_node_may_start_first():
    made = pair()
    for (first, last), has_vote in ((made.nodes, False), (made.nodes[::-1], True)):
        expect(first.stop() == 0, first.tail())
        last.ctl("room", "add", f"only-{last.name}", "alice")
        wait_for("refusal", lambda node=last, name=first.name: "nothing was changed" in node.ctl(
            "node", "takeover", name, "--yes", may_fail=True).stderr, LIMIT_S)
        expect(last.stop() == 0, last.tail())
        expect("WHAT IS LOST" in recover(first).stderr)
        expect("WHAT IS LOST" not in recover(last).stderr)
        if has_vote:
            last.start()
            wait_for("wait", lambda node=last: "refuses changes until" in
                     status(node).stderr, LIMIT_S)
        else:
            says(take_over(first.start(), last), REFUSED, "handed over", "--recover-lost-majority")
            says(status(first), DEGRADED, f"start {last.name}, which has the only vote")
        expect_room(wait_whole(made).nodes, f"only-{last.name}")


@case
def both_nodes_stop_at_once():
    made = pair()
    made.nodes[0].ctl("room", "add", "before", "alice")
    for node in made.nodes:
        node.begin_stop()
    expect([node.stop() for node in made.nodes] == [0, 0])
    expect_room(wait_whole(made).nodes, "before")


@case
def the_survivor_takes_over_and_its_partner_joins_again():
    made = pair()
    survivor, partner = made.nodes
    for name, why in (("n2", "is running"), ("n1", "is this node"), ("n3", "no node")):
        done = survivor.ctl("node", "takeover", name, "--yes", may_fail=True)
        expect(done.returncode != OK and why in done.stderr, done.stderr)
    survivor.flush()
    survivor.kill()
    wait_for("loss of the quorum", lambda: "no quorum" in status(partner).stderr, LIMIT_S)
    alice = signed_in(partner, "alice")
    alice.enable()
    alice.message(f"bob@{DOMAIN}", "only in the spool")
    alice.wait_acknowledged(1)
    partner.kill()

    bob = signed_in(survivor.start(), "bob")
    says(survivor.ctl("node", "takeover", "n2", may_fail=True), USAGE, "--yes")
    says(take_over(survivor, partner), OK, "full service")
    survivor.ctl("room", "add", "taken", "alice")
    says(status(survivor), DEGRADED, ONE_COPY, "joins again by itself")
    wait_for("audit record", lambda: "took over from the node n2" in survivor.ctl("audit").stdout)
    for body, code in (({}, 400), ({"isOff": True}, 200)):  # the call can be repeated
        answer = admin_call(survivor, "/v1/nodes/n2:takeOver", body)
        expect(answer.status_code == code, answer.text)

    former_id = node_id(partner)
    partner.spawn()
    wait_rejoined(made, partner, former_id)
    bob.wait_message("only in the spool", LIMIT_S)
    bob.leave()
    expect_room(made.nodes, "taken")


@case
def a_partner_with_a_lost_log_or_disk_keeps_its_place():
    made = pair()
    partner, survivor = made.nodes
    Writer(partner, "alice", 300).finish()
    former_id = node_id(partner)
    partner.kill()
    damage_log(partner)
    partner.spawn()
    partner.process.expect_end(UNUSABLE, LIMIT_S)
    expect("node takeover" in partner.tail(), partner.tail())
    says(take_over(survivor, partner), OK)
    partner.spawn()
    wait_rejoined(made, partner, former_id)

    former_id = node_id(partner)
    partner.kill()
    says(take_over(survivor, partner), OK)
    partner.forget_all()
    wait_rejoined(made, partner.join(survivor), former_id)


@case
def a_partner_that_only_hung_joins_again():
    made = pair()
    partner, survivor = made.leader(), made.followers()[0]
    former_id = node_id(partner)
    partner.process.send_signal(signal.SIGSTOP)
    try:
        says(take_over(survivor, partner), OK)
        survivor.ctl("room", "add", "hung", "alice")
    finally:
        partner.process.send_signal(signal.SIGCONT)
    wait_rejoined(made, partner, former_id)
    expect_room(made.nodes, "hung")


@case
def both_nodes_take_over():
    with contextlib.closing(Cluster(2)) as made:
        n1, n2 = set_up(made).nodes
        n2.kill()
        says(take_over(n1, n2), OK)
        n1.ctl("room", "add", "first", "alice")
        n1.kill()
        says(take_over(n2.start(), n1), OK)
        n2.ctl("room", "add", "second", "alice")
        n1.start()
        wait_diverged(made.nodes)
        expect_room([n1], "first")
        expect_room([n2], "second")

        former_id = node_id(n2)
        Writer(n2, "alice", 300).finish()
        n2.kill()
        damage_log(n2)  # it must not replace its data with n1's
        n2.spawn()
        n2.process.expect_end(UNUSABLE, LIMIT_S)
        expect("no other node has a copy" in n2.tail(), n2.tail())
        expect(node_id(n2) == former_id and list(n2.folder.glob("data/statedb*")))

        n2.forget_all()
        wait_rejoined(made, n2.join(n1), former_id)
        expect_room(made.nodes, "first")


@case
def a_survivor_that_was_set_back_overwrites_nothing():
    with contextlib.closing(Cluster(2)) as made:
        n1, n2 = set_up(made).nodes
        copy = copy_data(n1)
        Writer(n1, "alice", 50).finish()
        n1.kill()
        n2.stop()
        set_back(n1, copy)
        says(take_over(n1.start(), n2), OK)
        n2.start()
        wait_diverged(made.nodes)
        expect(len(archive(n2, "carol")) == 50)


@case
def a_recovery_does_not_stop_a_node_that_has_taken_over():
    with contextlib.closing(Cluster(2)) as made:
        n1, n2 = set_up(made).nodes
        n2.kill()
        says(take_over(n1, n2), OK)
        says(recover(n2, "--confirm", DOMAIN), OK)
        n2.start()
        wait_diverged([n1])
        wait_for("finding", lambda: "n1" in findings(n2, "node").get("node.removed", ""), LIMIT_S)


if __name__ == "__main__":
    sys.exit(cases.main(close))
