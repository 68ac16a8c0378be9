#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Messages and subscription requests between SIP and XMPP users."""

import contextlib
import functools
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from failover.outage import losing_quorum
from server import DOMAIN, PASSWORD, Cluster, old_default
from sip.agent import Agent, set_password
from wire import CLIENT, Wire, show, signed_in

COMPOSING = "{http://jabber.org/protocol/chatstates}composing"
IS_COMPOSING = "application/im-iscomposing+xml"
clusters, numbers = [], iter(range(100))


@functools.cache
def nodes():
    clusters.append(Cluster(3))
    clusters[0].nodes[0].add_users(*(f"{kind}{n}" for kind in "sx" for n in range(11)))
    return clusters[0].nodes


def pair():
    """A SIP user on one node, and an XMPP user who is signed in on another."""
    number = next(numbers)
    set_password(nodes()[0], f"s{number}")
    clusters[0].wait_well()
    return Agent(nodes()[0], f"s{number}"), signed_in(nodes()[1], f"x{number}"), f"x{number}"


def jid(agent):
    return f"{agent.user}@{DOMAIN}"


def text_of(request):
    return request.body if isinstance(request.body, str) else request.body.decode()


def register_and_wait(agent, wire):
    """The 200 precedes the start of delivery. Until then a message counts as delayed: it gets a
    Date."""
    agent.register()

    def arrives_without_delay():
        wire.message(jid(agent), "ready?")
        return not agent.receive("MESSAGE")["Date"]

    wait_for("a message without a Date", arrives_without_delay)


@case
def a_former_address_forwards():
    agent = pair()[0]
    nodes()[0].add_users("maiden")
    nodes()[0].ctl("user", "rename", "maiden", "married")
    agent.message(f"maiden@{DOMAIN}", "congratulations")
    wire = Wire(nodes()[0], True)
    wire.login("married", PASSWORD.format("maiden"))
    wire.bind()
    wire.send("<presence/>")
    expect(wire.wait_message("congratulations").get("to") == f"married@{DOMAIN}")


@case
def text_crosses_both_ways_and_is_archived():
    agent, wire, other = pair()
    agent.register()
    text = "</body> & 안녕"
    agent.message(
        other, text, {"Subject": "Lunch", "Content-Language": "ko", "Call-ID": "a@b"}, 200
    )
    got = wire.wait_message(text)
    expect(
        got.get("from") == jid(agent)
        and got.findtext(CLIENT + "subject") == "Lunch"
        and got.get("{http://www.w3.org/XML/1998/namespace}lang") == "ko",
        show(got),
    )
    wire.message(
        jid(agent), "yes", extra="<thread>a@b</thread><subject>A&#13;&#10;Via: x</subject>"
    )
    reply = agent.receive("MESSAGE")
    expect(
        text_of(reply) == "yes"
        and reply["Call-ID"] == "a@b"
        and f"<sip:{other}@" in reply["From"]
        and len(reply.all("Via")) == 1
        and not reply["Date"],
        reply,
    )
    wait_for("archive with both on the sender's node", lambda: len(wire.archive(jid(agent))) == 2)


@case
def typing_crosses_both_ways():
    agent, wire, other = pair()
    agent.register()
    wire.message(jid(agent), "first")
    agent.receive("MESSAGE")
    agent.message(
        other,
        "<isComposing xmlns='urn:ietf:params:xml:ns:im-iscomposing'><state>active"
        "</state></isComposing>",
        {"Content-Type": IS_COMPOSING},
        200,
    )
    wire.until(lambda e: e.find(COMPOSING) is not None)

    def sent_and_received():
        """A chat state is dropped until the sender's node has heard of the registration."""
        state = f"<composing xmlns='{COMPOSING[1:-10]}'/>"
        wire.send(f"<message type='chat' to='{jid(agent)}'>{state}</message>")
        with contextlib.suppress(AssertionError):
            return agent.receive("MESSAGE", limit_s=1)

    typing = wait_for("typing", sent_and_received, 60)
    expect(typing["Content-Type"] == IS_COMPOSING and ">active<" in text_of(typing), typing)


@case
def offline_messages_wait_for_a_client_that_takes_them():
    agent, wire, other = pair()
    wire.message(jid(agent), "one")
    wire.message(jid(agent), "two")
    with Agent(nodes()[0], agent.user) as phone:
        phone.status_for = lambda request: 405
        phone.register()
        phone.receive("MESSAGE")
    agent.register()
    first, second = agent.receive("MESSAGE"), agent.receive("MESSAGE")
    expect([text_of(first), text_of(second)] == ["one", "two"] and first["Date"], first, second)
    wire.leave()
    agent.message(other, "from a stranger, who learns nothing", status=200)
    nodes()[0].ctl("user", "link", agent.user, other)
    cases.wait_for("202", lambda: agent.message(other, "later").status == 202)
    wire = signed_in(nodes()[2], other, has_presence=False)
    wire.send("<presence/>")
    wire.wait_message("later")


def invite(wire, agent, name, extra=""):
    wire.send(f"<message to='{jid(agent)}' id='{name}'>"
              f"<x xmlns='jabber:x:conference' jid='room@conference.{DOMAIN}'/>{extra}"
              "<no-permanent-store xmlns='urn:xmpp:hints'/></message>")


def expect_offline_messages(node, user, *names):
    """On the SIP client's node, which knows at once what that client has confirmed."""
    client = signed_in(node, user, has_presence=False)
    client.send("<presence/>")
    for name in names:
        client.until(lambda element, name=name: element.get("id") == name)


@case
def an_unarchived_message_without_text_waits_for_an_xmpp_client():
    agent, wire, _ = pair()
    register_and_wait(agent, wire)
    invite(wire, agent, "alone")
    invite(wire, agent, "with a state", "<active xmlns='http://jabber.org/protocol/chatstates'/>")
    wire.message(jid(agent), "after it")
    agent.receive("MESSAGE", lambda request: text_of(request) == "after it")
    expect_offline_messages(nodes()[0], agent.user, "alone", "with a state")


@case
def a_message_is_refused_after_three_closed_connections():
    """Also behind a message that waits for an XMPP client."""
    idle, wire, _ = pair()
    invite(wire, idle, "first")
    wire.message(jid(idle), "too much")
    wire.message(jid(idle), "after it")
    with Agent(nodes()[0], idle.user, "tcp") as phone:
        phone.status_for = lambda request: None if text_of(request) == "too much" else 200
        texts = []
        for _ in range(4):
            phone.move(nodes()[0])
            phone.register(headers={"Contact": "<sip:ua@192.168.1.10:5060>"})  # behind NAT
            texts.append(text_of(phone.receive("MESSAGE")))
            if texts[-1] == "too much":
                phone.disconnect()
                wait_for("the failed request", lambda: "online on" not in nodes()[0].ctl(
                    "user", "show", phone.user).stdout)
    expect(texts == ["too much"] * 3 + ["after it"], texts)


@case
def a_message_from_the_admin_api_arrives():
    agent, wire, _ = pair()
    agent.register()
    nodes()[0].ctl("message", "send", "disk <full>", "--user", agent.user)
    expect(text_of(agent.receive("MESSAGE")) == "disk <full>")
    wire.leave()


@case
def refusals_reach_the_sender():
    agent, wire, other = pair()
    agent.message("nobody", "x", status=404)
    agent.message("sip:a@elsewhere.test", "x", status=404)
    agent.message(other, "", status=400)
    agent.message(other, "x", {"Content-Type": "image/png"}, 415)
    agent.message(other, "x", {"Content-Type": "text/plain;charset=koi8-r"}, 415)
    nodes()[0].ctl("user", "update", other, "--not-moved")
    refusal = agent.message(other, "x", status=480)
    expect("not-moved" in str(refusal.headers), refusal.headers)
    nodes()[0].ctl("user", "update", other, "--not-moved", "false")
    wire.ask(f"<block xmlns='urn:xmpp:blocking'><item jid='{jid(agent)}'/></block>", "set")
    agent.message(other, "x", status=480)


@case
@old_default(nodes, "roster.auto_accept")
def the_sip_client_answers_a_subscription_request():
    nodes()[0].ctl("setting", "set", "sip.forward_subscription_requests", "true")
    for status, answer in ((200, "subscribed"), (603, "unsubscribed")):
        agent, wire, _ = pair()
        agent.status_for = lambda request: None
        wire.send(f"<presence type='subscribe' to='{jid(agent)}'/>")
        agent.register()
        asked = agent.receive("SUBSCRIBE")
        agent.answer(asked, status, {"Expires": 600, "Contact": agent.contact})
        if status == 200:
            agent.request(
                "NOTIFY",
                asked["Contact"].strip("<>"),
                {
                    "From": asked["To"] + ";tag=ua",
                    "To": asked["From"],
                    "Call-ID": asked["Call-ID"],
                    "Event": "presence",
                    "Subscription-State": "active;expires=600",
                    "Contact": agent.contact,
                },
                status=200,
            )
        wire.until(lambda e, answer=answer: e.get("type") == answer)


@case
def another_node_delivers_after_a_failure():
    agent, wire, _ = pair()
    agent.register()
    nodes()[0].kill()
    wire.message(jid(agent), "still there")
    expect(text_of(agent.receive("MESSAGE", limit_s=60)) == "still there", "another text")


@case
def a_spooled_message_without_text_waits_for_an_xmpp_client():
    clusters.append(cluster := Cluster(3))
    survivor, *others = cluster.nodes
    survivor.add_users("sam", "xenia")
    set_password(survivor, "sam")
    cluster.wait_well()
    agent, wire = Agent(survivor, "sam"), signed_in(survivor, "xenia")
    register_and_wait(agent, wire)
    with losing_quorum(survivor):
        for node in others:
            node.kill()
    invite(wire, agent, "spooled")
    wire.message(jid(agent), "after it")
    agent.receive("MESSAGE", lambda request: text_of(request) == "after it")
    others[0].spawn()
    wait_for("the replayed spool", lambda: any(
        "after it" in show(one) for _, one in wire.archive(jid(agent))), 60)
    expect_offline_messages(survivor, "sam", "spooled")


if __name__ == "__main__":
    sys.exit(cases.main(lambda: [cluster.close() for cluster in clusters]))
