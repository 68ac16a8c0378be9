#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""SIP clients that refuse messages, send CPIM or HTML, or are behind NAT."""

import functools
import json
import pathlib
import re
import socket
import struct
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from server import DOMAIN, Server
from sip.agent import Agent, pidf
from sip.sip_site import metric, records, setting, sip_users
from wire import CLIENT, show, signed_in

CPIM = {"Content-Type": "message/cpim"}
RECEIPTS, MARKERS = "urn:xmpp:receipts", "urn:xmpp:chat-markers:0"
ASKS = f"<request xmlns='{RECEIPTS}'/><markable xmlns='{MARKERS}'/>"
SENT_AT = "2026-01-02T03:04:05Z"


@functools.cache
def node():
    return Server().start()


def pair():
    """A registered SIP client, and an XMPP client of a contact with that contact's name."""
    user, other = sip_users(node(), "sip", "xmpp")
    node().ctl("user", "link", user, other)
    agent = Agent(node(), user)
    agent.register()
    return agent, signed_in(node(), other), other


def chat(wire, agent, stanza_id, payload):
    wire.send(
        f"<message type='chat' id='{stanza_id}' to='{agent.user}@{DOMAIN}'>{payload}</message>"
    )


def cpim(content, content_type="text/plain", wanted=""):
    return (
        f"From: <sip:a@b>\r\nDateTime: {SENT_AT}\r\nNS: n <urn:ietf:params:imdn>\r\n"
        f"n.Message-ID: m1\r\nn.Disposition-Notification: {wanted}\r\n\r\n"
        f"Content-Type: {content_type}\r\n\r\n{content}"
    )


def answer_id(wire, tag):
    return wire.until(lambda e: e.find(tag) is not None).find(tag).get("id")


def texts_until(wire, last):
    """The bodies that the client reads up to this one. It must read no error."""
    texts = []
    while last not in texts:
        element = wire.next()
        expect(element.get("type") != "error", show(element))
        texts += [body.text for body in element.iter(CLIENT + "body")]
    return texts


def check_refusals(statuses):
    """Each client treats one message with its status, and must still get the next. The refused
    one waits for the user's other client."""
    pairs = [pair() for _ in statuses]
    for (agent, wire, _), status in zip(pairs, statuses, strict=True):
        agent.status_for = lambda request, status=status: status if request.body == "no" else 200
        chat(wire, agent, "refused", "<body>no</body>")
        chat(wire, agent, "second", "<body>next</body>")

    def all_got_the_next():
        for agent, _, _ in pairs:
            agent.poll(0.05)
        return all(any(r.body == "next" for r in agent.requests) for agent, _, _ in pairs)

    wait_for("the next message", all_got_the_next, 90)
    for agent, wire, other in pairs:
        own = signed_in(node(), agent.user, has_presence=False)
        own.send("<presence/>")
        own.wait_message("no")
        own.message(f"{other}@{DOMAIN}", "got it")
        expect(texts_until(wire, "got it") == ["got it"])


@case
def a_refused_message_waits_for_another_client():
    check_refusals((415, 486, 500, 404))


@case
def an_ignored_message_waits_for_another_client():
    check_refusals((None,))


@case
def a_refusing_phone_does_not_empty_the_inbox():
    user, other = sip_users(node(), "sip", "xmpp")
    wire, texts = signed_in(node(), other), [f"text {n}" for n in range(5)]
    phones = [Agent(node(), user) for _ in range(2)]
    for text in texts:
        wire.message(f"{user}@{DOMAIN}", text)
    for phone, status in zip(phones, (403, 603), strict=True):
        phone.status_for = lambda request, status=status: status
        phone.register()
        phone.receive("MESSAGE", lambda request: request.body == texts[-1])
    own = signed_in(node(), user, has_presence=False)
    own.send("<presence/>")
    expect(texts_until(own, texts[-1]) == texts)
    wire.message(f"{user}@{DOMAIN}", "to all")
    for phone in phones:
        phone.receive("MESSAGE", lambda request: request.body == "to all")
    expect(texts_until(own, "to all") == ["to all"])
    own.message(f"{other}@{DOMAIN}", "got it")
    expect(texts_until(wire, "got it") == ["got it"])


@case
def a_client_that_was_busy_gets_its_messages_later():
    agent, wire, _ = pair()
    agent.status_for = lambda request: 603 if request.body == "first" else 486
    for text in ("first", "second", "third"):
        chat(wire, agent, text, f"<body>{text}</body>")
    agent.receive("MESSAGE", lambda request: request.body == "second")
    agent.status_for = lambda request: 200
    agent.register()
    for text in ("first", "second", "third"):
        agent.receive("MESSAGE", lambda request, text=text: request.body == text)


@case
def notifications_cross_both_ways():
    agent, wire, other = pair()
    chat(wire, agent, "plain", f"<body>one</body>{ASKS}")
    expect(agent.receive("MESSAGE").body == "one", "CPIM for a client that never used it")
    expect(answer_id(wire, f"{{{RECEIPTS}}}received") == "plain")

    agent.message(other, cpim("<b>a</b> &amp; b", "text/html", "positive-delivery, display"), CPIM)
    got = wire.wait_message("a & b")
    expect(RECEIPTS in show(got) and MARKERS in show(got), show(got))
    kinds = (
        ("received", RECEIPTS, "delivery", "delivered"),
        ("displayed", MARKERS, "display", "displayed"),
    )
    for name, space, _, status in kinds:
        chat(wire, agent, name, f"<{name} xmlns='{space}' id='{got.get('id')}'/>")
        body = agent.receive("MESSAGE").body
        expect(f"<{status}/>" in body and ">m1<" in body and f">{SENT_AT}<" in body, body)

    chat(wire, agent, "a b/é", f"<body>two</body>{ASKS}")
    body = agent.receive("MESSAGE").body
    expect(body.endswith("\r\n\r\ntwo") and "negative-delivery, display" in body, body)
    message_id = re.findall(r"Message-ID: (\S+)", body)[0]
    for name, space, kind, status in kinds:
        imdn = (
            f"<imdn xmlns='urn:ietf:params:xml:ns:imdn'><message-id>{message_id}</message-id>"
            f"<{kind}-notification><status><{status}/></status></{kind}-notification></imdn>"
        )
        agent.message(other, cpim(imdn, "message/imdn+xml"), CPIM, 200)
        expect(answer_id(wire, f"{{{space}}}{name}") == "a b/é")

    agent.status_for = lambda request: 415 if request["Content-Type"] == "message/cpim" else 200
    chat(wire, agent, "third", f"<body>three</body>{ASKS}")
    agent.receive("MESSAGE", lambda request: request.body == "three")
    agent.message(other, "From: <sip:a@b>\r\n", CPIM, 400)
    agent.message(other, cpim("x", "image/png"), CPIM, 415)


@case
def a_client_behind_nat_gets_keepalives():
    agent = Agent(node(), sip_users(node(), "nat")[0])
    compose = agent.compose
    own = f"{agent.address}:{agent.port}".encode()
    agent.compose = lambda *args: compose(*args).replace(own + b";rport", b"192.0.2.1:5060")
    with setting(node(), "sip.keepalive_interval", "1s"):
        agent.register()  # the response goes to the source port, without rport
        agent.receive("OPTIONS")
        agent.receive("OPTIONS")
        watch = Agent(node(), agent.user).subscribe(agent.user)
        watch.until(lambda notify: ">open<" in notify.body)
        agent.close()
        watch.until(lambda notify: ">closed<" in notify.body)
        expect(metric(node(), "sip_keepalive_failures_total") > 0)
        Agent(node(), agent.user).register(0, {"Contact": "*"})
        wait_for("their end", lambda: metric(node(), "sip_keepalive_flows") == 0)


@case
def rich_presence_reaches_a_sip_watcher():
    agent, _, other = pair()
    watch = Agent(node(), other).subscribe(agent.user)
    etag = agent.publish(pidf(agent.user, activity="vacation"))["SIP-ETag"]
    watch.until(lambda notify: "<rpid:vacation/>" in notify.body)
    large = f"<r:class>{'x' * 8192}</r:class></dm:person>"
    document = pidf(agent.user, activity="lunch").replace("</dm:person>", large)
    etag = agent.publish(document, etag)["SIP-ETag"]
    expect("xxx" not in watch.until(lambda notify: "<rpid:away/>" in notify.body).body)
    agent.publish(pidf(agent.user, "closed", note="Back on Monday"), etag)
    expect(">closed<" in watch.until(lambda notify: "Back on Monday" in notify.body).body)


@case
def lists_are_paged():
    for user in sip_users(node(), "paged", "pages"):
        agent = Agent(node(), user)
        for _ in range(1001):
            agent.subscribe(user, "dialog").next()
    listed = json.loads(node().ctl("sip", "subscriptions", "-o", "json").stdout)
    users = [row["user"] for row in listed["records"]]
    expect(len(users) == int(listed["total"]) > 2000 and users == sorted(users), listed["total"])
    for _ in range(3):
        agent.publish(pidf(user))
    expect(len(records(node(), "publications", user)) == 3)


@case
def a_user_of_a_second_domain_registers_at_the_address():
    node().ctl("domain", "add", "second.test")
    node().ctl("user", "add", "carol", "--entry", "--address", "carol@second.test")
    node().ctl("user", "update", "carol", "--sip-password-stdin", stdin="secret")
    agent = Agent(node(), f"carol@{node().address}", password="secret")
    agent.username = "carol"
    agent.register()


@case
def stun_tells_the_source():
    cookie, transaction = 0x2112A442, b"twelve bytes"
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as udp:
        udp.settimeout(30)
        udp.connect((node().address, 5060))
        udp.send(struct.pack("!HHI12s", 1, 0, cookie, transaction))
        host, port = udp.getsockname()
        address = int.from_bytes(socket.inet_aton(host), "big") ^ cookie
        fields = (0x101, 12, cookie, transaction, 0x20, 8, 1, port ^ 0x2112, address)
        expect(struct.unpack("!HHI12sHHHHI", udp.recv(100)) == fields)


@case
def odd_names_and_charsets_are_accepted():
    agent, wire, other = pair()
    agent.message(other, "é", {"Content-Type": "text/plain;charset=utf8"}, 200)
    wire.wait_message("é")
    latin1 = agent.compose("OPTIONS", other).replace(b"From: <", b'From: "J\xf6rg" <')
    expect(agent.exchange(latin1).status == 200)


if __name__ == "__main__":
    sys.exit(cases.main(lambda: node().close()))
