#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The sessions of a pair resume after a clean stop, and no count goes back after a takeover."""

import contextlib
import pathlib
import signal
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from clusterwork import close, clusters
from occupant import entered, new_room
from server import Cluster
from wire import CLIENT, SM, SM_NS, Wire, show, signed_in

LIMIT_S = 90


def new_pair():
    made = Cluster(2)
    made.nodes[0].add_users("alice", "bob")
    made.nodes[0].ctl("cluster", "wait", "--timeout", str(LIMIT_S))
    return made


def pair():
    if not clusters:
        clusters.append(new_pair())
    return clusters[0]


def stop(node):
    expect(node.stop() == 0, node.tail())


def start(node):
    node.start().ctl("cluster", "wait", "--timeout", str(LIMIT_S))


def managed(node, user):
    """A resumable session, whose server has acknowledged one stanza."""
    wire = signed_in(node, user)
    wire.enable()
    wire.send("<presence><show>away</show></presence>")
    wire.wait_acknowledged(1)
    return wire


def resume(node, former):
    """One attempt, as stock clients make."""
    wire = Wire(node)
    wire.login(former.jid.partition("@")[0])
    wire.jid, wire.sm_id = former.jid, former.sm_id
    return wire, wire.resume(former.sm_id, former.received)


def resumed(node, former, h):
    wire, answer = resume(node, former)
    expect(answer.tag == SM + "resumed" and answer.get("h") == str(h), show(answer))
    return wire


def expect_refusal_without_count(node, former):
    wire, answer = resume(node, former)
    expect("item-not-found" in show(answer) and answer.get("h") is None, show(answer))
    wire.cut()


def expect_bodies(wire, *bodies):
    for body in bodies:
        message = wire.until(lambda e: e.find(CLIENT + "body") is not None, LIMIT_S)
        expect(message.findtext(CLIENT + "body") == body, body, show(message))


def wait_no_quorum(node):
    wait_for(
        "loss of the quorum",
        lambda: "no quorum" in node.ctl("cluster", "status", may_fail=True).stderr,
        LIMIT_S,
    )


@case
def a_session_resumes_on_the_only_voter():
    made, room = pair(), new_room()
    made.nodes[0].ctl("room", "add", room, "alice")
    for stopping in (made.leader, lambda: made.followers()[0]):
        owner = stopping()
        partner = made.nodes[made.nodes[0] is owner]
        alice, bob = managed(owner, "alice"), signed_in(partner, "bob")
        entered(bob, room, "bob")
        entered(alice, room, "alice")
        alice.wait_acknowledged(2)
        stop(owner)
        bob.message(alice.jid, "chat")
        bob.send(f"<message to='{room}' type='groupchat'><body>room</body></message>")
        expect_bodies(bob, "room")
        alice = resumed(partner, alice, 2)
        bob.message(alice.jid, "last")
        expect_bodies(alice, "chat", "room", "last")
        alice.send(f"<message to='{room}' type='groupchat'><body>still here</body></message>")
        expect_bodies(bob, "still here")
        alice.wait_acknowledged(3)
        alice.send(f"<a xmlns='{SM_NS}' h='{alice.received}'/>")
        for wire in (alice, bob):
            wire.leave()
        start(owner)


@case
def sleeping_clients_resume_after_both_nodes_were_rebooted():
    """A node has noticed the loss of one client's connection, and not of the other's."""
    first, second = pair().nodes
    sleepers = [managed(node, "alice") for node in (first, first, second, second)]
    for wire in sleepers[::2]:
        wire.cut()
    stop(first)
    start(first)
    stop(second)
    bob = signed_in(first, "bob")
    for former in sleepers:
        bob.message(former.jid, f"for {former.jid}")
    woken = [resumed(first, former, 1) for former in sleepers[1:]]
    start(second)
    woken.append(resumed(second, sleepers[0], 1))
    for wire in woken:
        bob.message(wire.jid, "last")
        expect_bodies(wire, f"for {wire.jid}", "last")
        wire.send(f"<a xmlns='{SM_NS}' h='{wire.received}'/>")
        wire.leave()
    bob.leave()


@case
def the_only_voter_refuses_an_ended_session_without_a_count():
    owner, partner = pair().nodes
    alice = managed(owner, "alice")
    signed_in(owner, "alice", alice.jid.partition("/")[2]).leave()
    stop(owner)
    expect_refusal_without_count(partner, alice)
    start(owner)


@case
def a_takeover_refuses_the_sessions_of_a_crashed_node():
    with contextlib.closing(new_pair()) as made:
        owner, survivor = made.nodes
        alice = managed(owner, "alice")
        survivor.process.send_signal(signal.SIGSTOP)
        try:
            wait_no_quorum(owner)
            alice.message(alice.jid, "acknowledged by one node")
            alice.wait_acknowledged(2)
            owner.kill()
        finally:
            survivor.process.send_signal(signal.SIGCONT)
        wait_no_quorum(survivor)
        wait_for(
            "the takeover",
            lambda: not survivor.ctl("node", "takeover", "n1", "--yes", may_fail=True).returncode,
            LIMIT_S,
        )
        signed_in(survivor, "bob").leave()
        for _ in range(2):  # the first refusal ends the session
            expect_refusal_without_count(survivor, alice)


if __name__ == "__main__":
    sys.exit(cases.main(close))
