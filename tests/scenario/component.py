#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""External components (XEP-0114) in a cluster of three: users at any node reach one that is
connected to any, and it reaches them; who is none, or lies, is turned away."""
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect, wait_for
from clusterwork import close
from messages.component_wire import BARE, GATEWAY, NS, SECRET, Component, component, configured
from server import DOMAIN
from wire import CLIENT, show, signed_in


@case
def is_a_secret():
    nodes = configured()
    for words in (("setting", "list", "-o", "json"), ("setting", "get", f"component.{GATEWAY}")):
        said = nodes[0].ctl(*words).stdout
        expect("hidden" in said and SECRET not in said, said)
    done = nodes[0].ctl("setting", "set", f"component.{GATEWAY}", SECRET, may_fail=True)
    expect(done.returncode != 0, "a secret on the command line")
    for ours in (DOMAIN, f"conference.{DOMAIN}", f"upload.{DOMAIN}"):
        done = nodes[0].ctl("setting", "set", f"component.{ours}", "--password-stdin",
                            stdin=SECRET + "\n", may_fail=True)
        expect(done.returncode != 0, "a component for", ours)
    for node in nodes:
        expect(SECRET not in node.log.read_text(errors="replace"), "it is in the log of", node.name)


@case
def talks_both_ways_from_any_node():
    nodes = configured()
    gateway = component(nodes[1])
    for node in nodes:
        alice = signed_in(node, "alice")
        items = alice.ask("<query xmlns='http://jabber.org/protocol/disco#items'/>", to=DOMAIN)
        expect(GATEWAY in show(items), show(items))
        alice.message(f"bob@{GATEWAY}", f"from {node.name}")
        gateway.until(f"from {node.name}", f"from='{alice.jid}'", f"to='bob@{GATEWAY}'")
        gateway.send(f"<message from='bob@{GATEWAY}' to='{alice.jid}' type='chat'>"
                     f"<body>to {node.name}</body></message>")
        alice.wait_message(f"to {node.name}")
        gateway.send(f"<iq from='{GATEWAY}' to='{alice.jid}' id='7' type='get'>"
                     "<query xmlns='jabber:iq:version'/></iq>")
        asked = alice.until(lambda e: e.tag == CLIENT + "iq" and e.get("id") == "7")
        alice.send(f"<iq to='{asked.get('from')}' id='7' type='result'/>")
        gateway.until("id='7'", "type='result'")
        alice.send(f"<presence to='bob@{GATEWAY}'/>")
        gateway.until("<presence", f"from='{alice.jid}'")
        gateway.send(f"<presence from='bob@{GATEWAY}/x' to='{alice.jid}'><show>away</show></presence>")
        alice.until(lambda e: e.tag == CLIENT + "presence" and e.get("from") == f"bob@{GATEWAY}/x")
        alice.leave()
        gateway.until("unavailable", f"from='{alice.jid}'")
    gateway.socket.close()


CONTACT = f"dora@{GATEWAY}"


def pushes(client, state):
    """Waits until the client's roster says so of the contact."""
    def says(element):
        item = element.find(".//{jabber:iq:roster}item")
        return item is not None and item.get("jid") == CONTACT and (
            item.get("subscription") + " " + item.get("ask", "")).strip() == state
    return client.until(says)


def sees(client, kind=None):
    client.until(lambda e: e.tag == CLIENT + "presence" and e.get("type") == kind
                 and e.get("from") == f"{CONTACT}/phone")


def befriended(node, gateway):
    """Alice and somebody behind the gateway see each other; she is at that node."""
    alice = signed_in(node, "alice")
    alice.ask("<query xmlns='jabber:iq:roster'/>")
    alice.send(f"<presence to='{CONTACT}' type='subscribe'/>")
    pushes(alice, "none subscribe")
    gateway.until("type='subscribe'", f"from='{BARE}'", f"to='{CONTACT}'")
    gateway.send(f"<presence from='{CONTACT}' to='{BARE}' type='subscribed'/>"
                 f"<presence from='{CONTACT}/phone' to='{BARE}'/>")
    pushes(alice, "to")
    sees(alice)
    gateway.send(f"<presence from='{CONTACT}' to='{BARE}' type='subscribe'/>")
    alice.until(lambda e: e.get("type") == "subscribe" and e.get("from") == CONTACT)
    alice.send(f"<presence to='{CONTACT}' type='subscribed'/>")
    pushes(alice, "both")
    gateway.until("type='subscribed'", f"from='{alice.jid}'")
    return alice


def parted(client, gateway):
    """As if they had never met."""
    client.ask(f"<query xmlns='jabber:iq:roster'><item jid='{CONTACT}' subscription='remove'/></query>",
               kind="set")
    gateway.until("type='unsubscribe'", "type='unsubscribed'", f"from='{BARE}'", f"to='{CONTACT}'")
    client.leave()
    gateway.socket.close()


@case
def has_contacts_like_others():
    """Each sign-in at any node is told by itself, and asks; the archive has what was said."""
    nodes = configured()
    gateway = component(nodes[1])
    alice = befriended(nodes[0], gateway)
    phone = signed_in(nodes[2], "alice")
    gateway.until(f"from='{phone.jid}'", f"to='{CONTACT}'", "type='probe'")
    gateway.send(f"<presence from='{CONTACT}/phone' to='{phone.jid}'><show>away</show></presence>")
    sees(phone)
    phone.message(CONTACT, "is this kept?")
    gateway.until("is this kept?")
    gateway.send(f"<message from='{CONTACT}/phone' to='{BARE}' type='chat'><body>it is</body></message>")
    phone.wait_message("it is")
    said = [message.findtext(CLIENT + "body") for _, message in phone.archive(CONTACT)]
    expect(said == ["is this kept?", "it is"], said)
    jid = phone.jid
    phone.leave()
    gateway.until(f"from='{jid}'", "type='unavailable'")
    parted(alice, gateway)


@case
def comes_back_and_is_told():
    """While it is away its contacts are, too; back at another node it hears who is there."""
    nodes = configured()
    gateway = component(nodes[1])
    alice = befriended(nodes[0], gateway)
    gateway.socket.close()
    sees(alice, "unavailable")
    alice.message(CONTACT, "anybody?")
    alice.until(lambda e: e.tag == CLIENT + "message" and "remote-server-timeout" in show(e))
    gateway = component(nodes[2])
    gateway.until(f"from='{alice.jid}'", f"to='{CONTACT}'", "type='probe'")
    parted(alice, gateway)


@case
def accounts_answer_it():
    """Its contacts learn what the user's contacts do, and strangers nothing."""
    nodes = configured()
    gateway = component(nodes[1])
    alice = befriended(nodes[0], gateway)
    alice.ask("<vCard xmlns='vcard-temp'><FN>Alice</FN></vCard>", kind="set")
    alice.ask("<pubsub xmlns='http://jabber.org/protocol/pubsub'><publish node='mood'><item id='1'>"
              "<mood xmlns='urn:test'/></item></publish></pubsub>", kind="set")
    mood = "<pubsub xmlns='http://jabber.org/protocol/pubsub'><items node='mood'/></pubsub>"
    wait_for("the mood at the gateway's node", lambda: "urn:test" in gateway.ask(f"{CONTACT}/phone", mood))
    for payload, answer in (
            ("<vCard xmlns='vcard-temp'/>", "<FN>Alice</FN>"),
            (mood, "urn:test"),
            ("<query xmlns='http://jabber.org/protocol/disco#info'/>", "type='registered'"),
            ("<query xmlns='jabber:iq:last'/>", "seconds='0'"), ("<ping xmlns='urn:xmpp:ping'/>", "")):
        for sender, wanted in ((f"{CONTACT}/phone", ("type='result'", answer)),
                               (f"stranger@{GATEWAY}", ("type='error'", "service-unavailable"))):
            said = gateway.ask(sender, payload)
            expect(all(word in said for word in wanted), said)
    parted(alice, gateway)


@case
def keeps_messages_for_who_is_away():
    nodes = configured()
    gateway = component(nodes[2])
    gateway.send(f"<message from='bob@{GATEWAY}' to='carol@{DOMAIN}' type='chat' id='a'>"
                 "<body>while you were away</body></message>"
                 f"<message from='bob@{GATEWAY}' to='nobody@{DOMAIN}' type='chat' id='b'>"
                 "<body>hello?</body></message>")
    gateway.until("type='error'", "id='b'", "service-unavailable")
    carol = signed_in(nodes[0], "carol", has_presence=False)
    carol.send("<presence/>")
    carol.wait_message("while you were away")
    carol.leave()
    gateway.socket.close()


@case
def one_that_is_away():
    nodes = configured()
    alice = signed_in(nodes[0], "alice")

    def told():
        return show(alice.ask("<ping xmlns='urn:xmpp:ping'/>", to=GATEWAY))
    wait_for("its absence", lambda: "remote-server-timeout" in told())
    answer = show(alice.ask("<ping xmlns='urn:xmpp:ping'/>", to="never.test"))
    expect("remote-server-not-found" in answer, answer)
    alice.leave()


@case
def a_newer_connection_replaces():
    nodes = configured()
    first, second = component(nodes[0]), component(nodes[0])
    first.until("<conflict", "</stream:stream>")
    second.send(f"<iq from='{GATEWAY}' to='{DOMAIN}' id='1' type='get'><ping xmlns='urn:xmpp:ping'/></iq>")
    second.until("type='result'", "id='1'")
    second.socket.close()


@case
def liars_are_turned_away():
    node = configured()[0]
    component(node).socket.close()
    for options, condition in (
            ({"secret": "wrong secret"}, "not-authorized"), ({"domain": "other.test"}, "host-unknown"),
            ({"domain": DOMAIN}, "host-unknown"), ({"namespace": "jabber:client"}, "invalid-namespace")):
        liar = Component(node, **options)
        liar.until(condition, "</stream:stream>")
    for stanza, condition in (
            (f"<message from='{BARE}' to='{BARE}'><body>me?</body></message>", "invalid-from"),
            (f"<message from='x@sub.{GATEWAY}' to='{BARE}'/>", "invalid-from"),
            (f"<message to='{BARE}'/>", "improper-addressing"),
            ("<nonsense/>", "unsupported-stanza-type"), ("<a></b>", "not-well-formed"),
            (f"<message xmlns:p='{'n' * 1000}'>" + "<p:i/>" * 2000, "policy-violation"),
            ("<message>" + "x" * 300_000, "policy-violation")):
        liar = component(node)
        liar.send(stanza)
        liar.until(condition, "</stream:stream>")


@case
def s1_restricted_xml():
    """The door without TLS is no other door (docs/reference/protocol/hostile.md)."""
    node = configured()[0]
    component(node).socket.close()
    for text in ("<!DOCTYPE a [<!ENTITY b 'c'>]>", "<!-- hello -->", "<?php echo 1 ?>"):
        liar = Component(node, opening=text)
        liar.until("restricted-xml", "</stream:stream>")
    for text in ("<!-- hello -->", "<message>&undefined;</message>"):
        liar = component(node)
        liar.send(text)
        liar.until("<stream:error>", "</stream:stream>")


@case
def s2_before_the_proof():
    """Ten thousand bytes are not worth much memory."""
    liar = Component(configured()[0], opening=f"<stream:stream xmlns='{NS}' to='{GATEWAY}' xmlns:stream="
                     "'http://etherx.jabber.org/streams'><handshake>" + "<a/>" * 200)
    liar.until("policy-violation", "</stream:stream>")


@case
def s3_dribble():
    """Byte by byte: answered with the last one."""
    gateway = component(configured()[0])
    text = f"<iq from='{GATEWAY}' to='{DOMAIN}' id='1' type='get'><ping xmlns='urn:xmpp:ping'/></iq>"
    for byte in text:
        gateway.send(byte)
    gateway.until("type='result'", "id='1'")
    gateway.socket.close()


@case
def a_secret_that_is_gone_ends_it():
    nodes = configured()
    gateway = component(nodes[1])
    nodes[0].ctl("setting", "set", f"component.{GATEWAY}", "--default")
    gateway.until("not-authorized", "</stream:stream>")


@case
def slixmpp_is_a_component():
    import asyncio
    import slixmpp
    node = configured()[0]
    component(node).socket.close()

    async def run():
        made = slixmpp.ComponentXMPP(GATEWAY, SECRET, node.address, 5275)
        started = asyncio.get_event_loop().create_future()
        heard = asyncio.get_event_loop().create_future()
        made.add_event_handler("session_start", lambda _: started.done() or started.set_result(1))
        made.add_event_handler("message", lambda m: heard.done() or heard.set_result(m["body"]))
        made.connect()
        await asyncio.wait_for(started, 20)
        alice = await asyncio.get_event_loop().run_in_executor(None, signed_in, node, "alice")
        alice.message(f"echo@{GATEWAY}", "to a library")
        expect(await asyncio.wait_for(heard, 20) == "to a library", "something else")
        made.send_message(mto=alice.jid, mfrom=f"echo@{GATEWAY}", mbody="from a library")
        await asyncio.get_event_loop().run_in_executor(None, alice.wait_message, "from a library")
        await asyncio.get_event_loop().run_in_executor(None, alice.leave)
        await made.disconnect()

    asyncio.new_event_loop().run_until_complete(run())


@case
def its_node_dies():
    """Last. It is connected to two: who was at the dead one's is served by the other."""
    nodes = configured()
    component(nodes[1])
    second = component(nodes[2])
    alice = signed_in(nodes[0], "alice")
    nodes[1].kill()

    def arrives():
        alice.message(f"bob@{GATEWAY}", "still there?")
        second.socket.settimeout(1)
        try:
            return second.until("still there?")
        except TimeoutError:
            return None
    wait_for("the other connection", arrives)
    alice.leave()


if __name__ == "__main__":
    sys.exit(cases.main(close))
