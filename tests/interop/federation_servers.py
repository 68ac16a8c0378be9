#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Federation of a three-node cluster with Debian's Prosody and ejabberd, across a node kill."""

import contextlib
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
import occupant
from cases import case, expect
from peering import federated_cases
from peering.federated import (LIMIT_S, Client, Ejabberd, FederatedCluster, Prosody,
                               dns_of, records)
from peering.federated_cases import WANTS_TUNE, hear, word
from people import presence_of
from server import PASSWORD
from sip import remote_watchers
from wire import CLIENT, SM, Wire, show


@contextlib.contextmanager
def federation(kind, count=3, is_trusted=True, is_direct=False):
    with contextlib.ExitStack() as stack:
        cluster = FederatedCluster(count)
        stack.callback(cluster.close)
        other = kind("other.test", cluster.nodes[0].pki, is_trusted)
        stack.callback(other.close)
        leader = cluster.leader()
        zones = [
            records(n, is_direct, 10 if n is leader else 20, kind is Ejabberd)
            for n in cluster.nodes
        ]
        dns = dns_of(stack, *zones, records(other, is_direct))
        leader.add_users("alice", "carol", "erin")
        leader.federate(dns)
        for node in cluster.nodes:
            node.wait_ports()
        other.start(dns.server, {name: PASSWORD.format(name) for name in ("bob", "dave")})
        try:
            yield cluster, other
        except BaseException:
            print(
                "\n".join(
                    f"# {line}" for line in (other.folder / "log").read_text().splitlines()[-40:]
                )
            )
            print(leader.tail().replace("\n", "\n# "))
            raise


def survive_the_leader(cluster, alice, bob, rooms):
    """The leader has the streams of both directions."""
    texts = [word() for _ in range(200)]
    theirs = rooms[-1][0]
    for text in texts[:100]:
        alice.message(bob.bare, text)
        occupant.say(alice, theirs, f"room {text}")
    alice.ask("<ping xmlns='urn:xmpp:ping'/>")
    cluster.leader().kill()
    for text in texts[100:]:
        alice.message(bob.bare, text)
        occupant.say(alice, theirs, f"room {text}")
    for sent in (texts, [f"room {text}" for text in texts]):
        bob.wait_message(sent[-1])
        came = dict.fromkeys(e.findtext(CLIENT + "body") for e in bob.passed)
        expect([text for text in came if text in sent] == sent[:-1], "lost or reordered")
    bob.message(alice.bare, text := word())
    alice.expect_body(bob.jid, text)
    alice.send(f"<presence><status>{text}</status></presence>")
    bob.until(lambda e: e.findtext(CLIENT + "status") == text)
    for room, owner, guest in rooms:
        for speaker, nick in ((owner, "Owner"), (guest, "Guest")):
            occupant.say(speaker, room, text := word())
            for listener in (owner, guest):
                hear(listener, room, nick, text)


def resume_in_their_room(cluster, owner, visitor):
    """Erin is cut off, and resumes on each node in turn with less than the server has sent."""
    erin = Client(cluster.nodes[0], "erin")
    erin.enable()
    room = federated_cases.open_room(owner)
    occupant.entered(erin, room, "Erin")
    sm_id, received = erin.sm_id, erin.received
    for node in (*cluster.nodes[1:], cluster.nodes[0]):
        texts = [word() for _ in range(5)]
        occupant.say(owner, room, texts[0])
        erin.socket.recv(1)  # it was written to the stream, but is lost with it
        erin.cut()
        occupant.entered(visitor, room, "Visitor")
        for text in texts[1:]:
            occupant.say(owner, room, text)
        hear(visitor, room, "Owner", texts[-1])
        visitor.send(f"<presence to='{room}/Visitor' type='unavailable'/>")
        for wire in (visitor, owner):
            occupant.told(wire, room, "Visitor", "unavailable")
        visitor.passed.clear()
        erin = Wire(node, limit_s=LIMIT_S)
        erin.login("erin")
        answer = erin.resume(sm_id, received)
        expect(answer.tag == SM + "resumed", show(answer))
        came = []

        def is_last(element, came=came):
            if element.get("from", "").startswith(room):
                came.append(element.findtext(CLIENT + "body") or element.get("type", "available"))
            return came[-1:] == ["unavailable"]

        erin.until(is_last, LIMIT_S)
        expect(came == [texts[0], "available", *texts[1:], "unavailable"], node.name, came)
        received = erin.received
    erin.leave()
    occupant.told(owner, room, "Erin", "unavailable")


def everything_with(kind):
    with federation(kind) as (cluster, other):
        alice = Client(cluster.followers()[0], "alice", features=WANTS_TUNE)
        watched = Client(other, "bob", "watched")
        remote_watchers.watch_a_remote_user(cluster.followers()[0], watched)
        watched.leave()
        bob = Client(other, "bob", features=WANTS_TUNE)
        federated_cases.see_and_chat(alice, bob)
        federated_cases.publish_and_notify(alice, bob)
        federated_cases.publish_and_notify(bob, alice)
        ours = federated_cases.share_room(alice, bob)
        theirs = federated_cases.share_room(bob, alice)
        dave = Client(other, "dave", features=WANTS_TUNE)
        federated_cases.notify_by_interest(Client(cluster.followers()[1], "carol"), dave)
        federated_cases.ban_and_admit_a_domain(alice, dave)
        resume_in_their_room(cluster, bob, dave)
        for node in (cluster.leader(), cluster.followers()[0]):
            federated_cases.write_in_passing(dave, Client(node, "erin"))
        federated_cases.notify_without_presence(Client(cluster.nodes[0], "erin"), dave)
        stream = cluster.leader().wait_stream(other.domain, "up")
        expect(stream["authentication"] == "certificate", stream)
        survive_the_leader(cluster, alice, bob, ((ours, alice, bob), (theirs, bob, alice)))
        federated_cases.log_out(alice, bob, theirs)
        again = Client(cluster.living()[0], "alice")
        presence_of(again, bob.jid)
        presence_of(bob, again.jid)


@case
def prosody():
    everything_with(Prosody)


@case
def ejabberd():
    everything_with(Ejabberd)


@case
def direct_tls_with_prosody():
    with federation(Prosody, 1, is_direct=True) as (cluster, other):
        federated_cases.see_and_chat(Client(cluster.nodes[0], "alice"), Client(other, "bob"))


@case
def dialback_with_both():
    for kind in (Prosody, Ejabberd):
        with federation(kind, 1, is_trusted=False) as (cluster, other):
            node = cluster.nodes[0]
            node.set("federation.dialback", "true")
            federated_cases.see_and_chat(Client(node, "alice"), Client(other, "bob"))
            expect(node.wait_stream(other.domain, "up")["authentication"] == "dialback")


if __name__ == "__main__":
    sys.exit(cases.main())
