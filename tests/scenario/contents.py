#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What the server passes on without a thought of its own: for each extension, that it comes out
as it went in, is in both archives, is copied to the other devices of both, and waits for who is
away, or is none of that."""
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect
from events import PUBSUB, event, publish, wish
from people import (STATE, arriving, bare, befriend, chat, close, fence, line, online, people, server,
                    sync, with_settings)
from wire import CLIENT, signed_in

SID = "{urn:xmpp:sid:0}stanza-id"
DELAY = "{urn:xmpp:delay}delay"
COPY = "{urn:xmpp:forward:0}forwarded/" + CLIENT + "message"
DISPLAYED = "urn:xmpp:mds:displayed:0"


def parts(message):
    """The payloads that the sender wrote, comparable."""
    def told(n):
        return (n.tag, sorted(n.attrib.items()), n.text or "", [told(c) for c in n])
    return [told(n) for n in message if n.tag not in (SID, DELAY)]


def one_of(elements, number):
    """The message of that id, itself or as a copy; None: it did not come."""
    found = [m for e in elements for m in ([e] + e.findall(f"*/{COPY}"))
             if m.tag == CLIENT + "message" and m.get("id") == number]
    expect(len(found) <= 1, number, "came", len(found), "times")
    return found[0] if found else None


def goes(payload, is_kept=True, is_queued=False):
    """Sends the payload from one of two devices to one of two others, and to somebody away."""
    a, b, c = people("alice", "bob", "carol")
    desk, phone, tablet, watch = (online(n, r) for n, r in (
        (a, "desk"), (a, "phone"), (b, "tablet"), (b, "watch")))
    for wire in (desk, phone, tablet, watch):
        wire.ask("<enable xmlns='urn:xmpp:carbons:2'/>", "set")
    number = chat(desk, tablet.jid, payload)
    came = one_of(fence(desk, tablet), number)
    expect(came is not None, "it did not arrive")
    for wire in (phone, watch):
        copied = one_of(fence(tablet, wire), number)
        expect(copied is not None and parts(copied) == parts(came), wire.jid, "has no copy")
    for wire in (desk, tablet):
        rows = {m.get("id"): (i, m) for i, m in wire.archive()}
        expect((number in rows) == is_kept, wire.jid, "archive:", list(rows))
        expect(not is_kept or parts(rows[number][1]) == parts(came), "changed in the archive")
        expect([i.get("id") for i in came.iter(SID)] == ([rows[number][0]] if is_kept else []),
               "ids")
    waiting = chat(desk, bare(c), payload)
    sync(desk)
    late = one_of(sync(arriving(c)), waiting)
    expect((late is not None) == (is_kept or is_queued), "waits:", late is not None)
    return came


@case
def xep_0085_chat_states():
    """Alone they are of the moment; with a body they are kept with it."""
    goes(f"<paused xmlns='{STATE}'/>", is_kept=False)
    goes(line("done") + f"<active xmlns='{STATE}'/>")


@case
def xep_0184_receipts():
    goes(line("read this") + "<request xmlns='urn:xmpp:receipts'/>")
    receipt = "<received xmlns='urn:xmpp:receipts' id='x1'/><store xmlns='urn:xmpp:hints'/>"
    goes(receipt, is_kept=False, is_queued=True)
    with_settings({"archive.receipts": "true"}, lambda: goes(receipt))


@case
def xep_0308_corrections():
    goes(line("corrected") + "<replace id='x1' xmlns='urn:xmpp:message-correct:0'/>")


@case
def xep_0333_markers():
    goes(line("mark this") + "<markable xmlns='urn:xmpp:chat-markers:0'/>")
    goes("<displayed xmlns='urn:xmpp:chat-markers:0' id='x1'/>", is_kept=False, is_queued=True)


@case
def xep_0424_retractions():
    goes("<retract id='x1' xmlns='urn:xmpp:message-retract:1'/>"
         "<fallback xmlns='urn:xmpp:fallback:0' for='urn:xmpp:message-retract:1'/>"
         "<body>/me took a message back</body>")
    goes("<retract id='x1' xmlns='urn:xmpp:message-retract:1'/>")


@case
def xep_0444_reactions():
    goes("<reactions id='x1' xmlns='urn:xmpp:reactions:0'><reaction>\U0001F44B</reaction>"
         "</reactions>")
    goes("<reactions id='x1' xmlns='urn:xmpp:reactions:0'/>")


@case
def xep_0461_replies():
    goes("<body>&gt; what?\nthat</body>"
         "<reply to='bob@elsewhere.example/x' id='x1' xmlns='urn:xmpp:reply:0'/>"
         "<fallback xmlns='urn:xmpp:fallback:0' for='urn:xmpp:reply:0'>"
         "<body start='0' end='8'/></fallback>")


@case
def xep_0490_displayed_synchronization():
    """What one device has shown the others learn, at once and when they come; contacts do not."""
    a, b = people("alice", "bob")
    befriend(a, b)
    desk = online(a, "desk")
    phone = signed_in(server(), a, "phone", has_presence=False)
    friend = signed_in(server(), b, has_presence=False)
    for wire in (phone, friend):
        wish(wire, DISPLAYED)
    for last in ("one", "two"):
        publish(desk, DISPLAYED, bare(b), "whitelist",
                f"<displayed xmlns='{DISPLAYED}'><stanza-id xmlns='urn:xmpp:sid:0' by='{bare(a)}' "
                f"id='{last}'/></displayed>",
                persist_items="true", max_items="max", send_last_published_item="never")
        seen, _ = event(phone, DISPLAYED, bare(b))
        expect([i.get("id") for i in seen.iter(SID)] == [last], "another one")
    expect(not [e for e in fence(desk, friend) if DISPLAYED in str(e.attrib) + "".join(
        n.get("node") or "" for n in e.iter())], "a contact was told")
    late = online(a, "late")
    answer = late.ask(f"<pubsub xmlns='{PUBSUB}'><items node='{DISPLAYED}'/></pubsub>")
    expect([i.get("id") for i in answer.iter(SID)] == ["two"], "not there for a new device")


if __name__ == "__main__":
    sys.exit(cases.main(close))
