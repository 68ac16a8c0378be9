#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Federation of a three-node cluster with Debian's Prosody and ejabberd, across a node kill."""

import contextlib
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
import federated_cases
import occupant
from cases import case, expect
from federated import Client, Ejabberd, Presenced, Prosody, dns_of, records
from federated_cases import WANTS_TUNE, hear, word
from people import presence_of
from server import PASSWORD, Cluster
from wire import CLIENT


class FederatedCluster(Cluster):
    def fresh(self, name=None, **options):
        pki = self.nodes[0].pki if self.nodes else None
        self.nodes.append(Presenced(name=name or f"n{len(self.nodes) + 1}", pki=pki, **options))
        return self.nodes[-1]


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
        leader.add_users("alice", "carol")
        leader.federate(dns)
        for node in cluster.nodes:
            node.wait_ports()
        other.start(dns.server, {"bob": PASSWORD.format("bob")})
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
    for text in texts[:100]:
        alice.message(bob.bare, text)
    alice.ask("<ping xmlns='urn:xmpp:ping'/>")
    cluster.leader().kill()
    for text in texts[100:]:
        alice.message(bob.bare, text)
    bob.wait_message(texts[-1])
    came = [e.findtext(CLIENT + "body") for e in bob.passed]
    expect(
        [text for text in dict.fromkeys(came) if text in texts] == texts[:-1], "lost or reordered"
    )
    bob.message(alice.bare, text := word())
    alice.expect_body(bob.jid, text)
    alice.send(f"<presence><status>{text}</status></presence>")
    bob.until(lambda e: e.findtext(CLIENT + "status") == text)
    for room, owner, guest in rooms:
        for speaker, nick in ((owner, "Owner"), (guest, "Guest")):
            occupant.say(speaker, room, text := word())
            for listener in (owner, guest):
                hear(listener, room, nick, text)


def everything_with(kind):
    with federation(kind) as (cluster, other):
        alice = Client(cluster.followers()[0], "alice", features=WANTS_TUNE)
        bob = Client(other, "bob", features=WANTS_TUNE)
        federated_cases.see_and_chat(alice, bob)
        federated_cases.publish_and_notify(alice, bob)
        federated_cases.publish_and_notify(bob, alice)
        ours = federated_cases.share_room(alice, bob)
        theirs = federated_cases.share_room(bob, alice)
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
