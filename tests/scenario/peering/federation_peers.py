#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Two peer clusters federate as one. DNS leads the partner to hq, and Grace's home is eu."""

import contextlib
import functools
import pathlib
import sys
from types import SimpleNamespace

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
import occupant
from cases import case, expect, wait_for
from peering import federated_cases
from peering.federated import LIMIT_S, Client, Presenced, Prosody, certify, dns_of, records
from peering.federated_cases import WANTS_TUNE, hear, word
from peering.peers import RelayedServer, link, peer, subscribe, wait_drained, wait_state
from people import answer_to, chat, condition
from server import DOMAIN, Cluster
from telephony.provisioning import ctl_json, findings
from wire import CLIENT, show

PING = "<ping xmlns='urn:xmpp:ping'/>"
shared_stack = contextlib.ExitStack()


class Node(Presenced, RelayedServer):
    pass


class Headquarters(Cluster):
    def fresh(self, name=None, **options):
        pki = self.nodes[0].pki if self.nodes else None
        self.nodes.append(Node(name=f"hq{len(self.nodes) or ''}", pki=pki, **options))
        return self.nodes[-1]


def wait_check(node, state):
    def has_state():
        rows = ctl_json(node, "check", "federation")["findings"]
        return [row["state"] for row in rows if row["id"] == "federation.peers"] == [state]

    wait_for(f"federation.peers {state} at {node.name}", has_state, LIMIT_S)


def company(stack, kind=Presenced, count=1, domain=DOMAIN, is_by_dialback=False):
    """With several nodes in hq, the partner dials a follower."""

    def owned(server):
        return stack.enter_context(contextlib.closing(server))

    cluster = owned(Headquarters(count))
    hq = cluster.followers()[0] if count > 1 else cluster.nodes[0]
    eu = owned(Node(domain, name="eu", pki=hq.pki)).start()
    if kind is Prosody:
        other = owned(Prosody("other.test", hq.pki, not is_by_dialback))
    else:
        other = owned(Presenced("other.test", name="other", pki=hq.pki))
    zones = [records(hq), records(other)]
    if domain != DOMAIN:
        certify(hq.pki, hq.name, DOMAIN, domain, address=hq.address)
        zones.append(records(SimpleNamespace(address=hq.address, domain=domain)))
    dns = dns_of(stack, *zones)
    hq.add_users("alice")
    eu.add_users("grace", "heidi", "ivan")
    for node in (hq, eu):
        node.set("federation.dialback", str(is_by_dialback).lower())
        node.federate(dns)
    peer(hq, eu)
    if kind is Prosody:
        other.authority = other.pki / "ca.pem"
        other.start(dns.server, ("bob", "dave"), requires_certificates=not is_by_dialback)
    else:
        other.start().add_users("bob", "dave")
        other.federate(dns)
    if domain == DOMAIN:
        wait_check(hq, "PASS")
    return hq, eu, other


@functools.cache
def shared():
    return company(shared_stack)


def reach_everything(hq, eu, other):
    grace, bob = Client(eu, "grace", features=WANTS_TUNE), Client(other, "bob", features=WANTS_TUNE)
    federated_cases.see_and_chat(grace, bob)
    federated_cases.publish_and_notify(grace, bob)
    federated_cases.publish_and_notify(bob, grace)
    ours = federated_cases.share_room(grace, bob)
    theirs = federated_cases.share_room(bob, grace)
    alice = Client(hq, "alice")
    for room in (ours, theirs):
        occupant.entered(alice, room, "Alice")
        occupant.say(alice, room, text := word())
        for listener in (alice, grace, bob):
            hear(listener, room, "Alice", text)
    federated_cases.see_open_avatar(alice, f"{ours}/Alice", bob)
    federated_cases.see_open_avatar(bob, f"{ours}/Guest", alice)
    federated_cases.log_out(grace, bob, theirs)
    for client in (alice, bob):
        client.leave()
    eu.wait_drained()
    for node in (hq, eu):
        expect("refused an item" not in node.log.read_text(), node.tail())


@case
def the_partner_reaches_the_other_cluster():
    reach_everything(*shared())


@case
def the_homes_record_and_policy_apply():
    hq, eu, other = shared()
    eu.ctl("archive", "keep", "hold", "heidi")
    alice, heidi, dave = Client(hq, "alice"), Client(eu, "heidi"), Client(other, "dave")
    for hint in ("", "<no-store xmlns='urn:xmpp:hints'/>"):
        chat(dave, heidi.jid, f"<body>{(text := word())}</body>{hint}")
        heidi.expect_body(dave.jid, text)
        for node, count in ((eu, 1), (hq, 0)):
            found = ctl_json(node, "compliance", "search", text).get("messages", [])
            expect(len(found) == count, node.name, found)
    for name, value, error in (
        ("deny", other.domain, "policy-violation"),
        ("with_peers", "false", "service-unavailable"),
    ):
        eu.set(f"federation.{name}", value)
        wait_check(hq, "WARN")
        expect("eu shares" in findings(hq, "federation")["federation.peers"])
        expect(condition(answer_to(dave, dave.message(heidi.bare, "no"))) == error, name)
        dave.message(alice.bare, text := word())
        alice.expect_body(dave.jid, text)
        eu.set(f"federation.{name}", "--default")
        wait_check(hq, "PASS")


def expect_unreachable(answer):
    expect(condition(answer) == "remote-server-timeout", show(answer))
    expect(answer.find(CLIENT + "error").get("type") == "wait", show(answer))
    expect("home cluster eu is unreachable" in show(answer), show(answer))


@case
def stanzas_wait_for_an_unreachable_home():
    hq, eu, other = shared()
    ivan, dave = Client(eu, "ivan"), Client(other, "dave")
    subscribe(ivan, dave, is_federated=True)
    room = federated_cases.open_room(ivan)
    wait_drained(eu)
    hq.set("peering.outage_after", "6s")
    link(hq, eu).cut()
    wait_state(hq, "eu", "down")
    texts = [word() for _ in range(20)]
    for text in texts:
        dave.message(ivan.bare, text)
    dave.send("<presence><status>changed meanwhile</status></presence>")
    expect_unreachable(dave.ask(PING, to=ivan.jid))
    dave.send(f"<presence to='{room}/Dave' id='join'><x xmlns='{occupant.MUC}'/></presence>")
    expect_unreachable(answer_to(dave, "join"))
    link(hq, eu).heal()
    ivan.until(lambda e: e.findtext(CLIENT + "status") == "changed meanwhile")
    came = [e.findtext(CLIENT + "body") for e in ivan.passed]
    expect([text for text in came if text] == texts, came)


@case
def a_queued_message_bounces_if_the_home_refuses_it():
    hq, eu, other = shared()
    hq.ctl("user", "add", "heidi", "--im-enabled=false")
    dave, alice = Client(other, "dave"), Client(hq, "alice")
    for name, value, former, user in (
        ("deny", other.domain, "--default", "heidi"),
        ("enabled", "false", "true", "ivan"),
    ):
        link(hq, eu).cut()
        sent = dave.message(f"{user}@{DOMAIN}", "too late")
        dave.message(alice.bare, text := word())
        alice.expect_body(dave.jid, text)
        eu.set(f"federation.{name}", value)
        link(hq, eu).heal()
        expect(condition(answer_to(dave, sent)) == "service-unavailable", name)
        wait_check(hq, "WARN")
        eu.set(f"federation.{name}", former)
        wait_check(hq, "PASS")


@case
def prosody_dials_a_follower():
    with contextlib.ExitStack() as stack:
        reach_everything(*company(stack, Prosody, count=3))


@case
def prosody_verifies_the_homes_dialback_key_at_the_other_cluster():
    with contextlib.ExitStack() as stack:
        reach_everything(*company(stack, Prosody, is_by_dialback=True))


@case
def prosody_reaches_a_peers_own_domain():
    with contextlib.ExitStack() as stack:
        _, eu, other = company(stack, Prosody, domain="eu.test")
        grace, bob = Client(eu, "grace"), Client(other, "bob")
        federated_cases.see_and_chat(grace, bob)
        federated_cases.share_room(grace, bob)
        federated_cases.share_room(bob, grace)


if __name__ == "__main__":
    sys.exit(cases.main(shared_stack.close))
