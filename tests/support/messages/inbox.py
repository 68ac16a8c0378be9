# SPDX-License-Identifier: Apache-2.0
"""The conversation list (XEP-0430) and read positions (XEP-0490) on a bare client."""

import uuid

from cases import expect
from events import publish, until
from wire import CLIENT, MAM, show

NS = "urn:presenced:inbox:0"
ROOMS = "urn:presenced:inbox:rooms"
POSITIONS = "urn:xmpp:mds:displayed:0"
INBOX = "{urn:xmpp:inbox:1}"
RSM = "http://jabber.org/protocol/rsm"
PRIVATE = {"persist_items": "true", "max_items": "max", "send_last_published_item": "never"}


def ask(wire, inner="", attributes=""):
    """The entries, each a dict with its attributes and its last message; and the answer."""
    number, found = uuid.uuid4().hex, []
    request = f"<inbox xmlns='{INBOX[1:-1]}' {attributes}>{inner}</inbox>"
    wire.send(f"<iq type='get' id='{number}'>{request}</iq>")

    def take(element):
        entry = element.find(INBOX + "entry")
        if entry is not None:
            last = element.find(f"{MAM}result/*/{CLIENT}message")
            body = None if last is None else last.findtext(CLIENT + "body")
            found.append({**entry.attrib, **entry[0].attrib, "last": last, "body": body})
        return element.tag == CLIENT + "iq" and element.get("id") == number

    return found, until(wire, take)


def entries(wire, attributes=""):
    found, answer = ask(wire, attributes=attributes)
    expect(answer.get("type") == "result", show(answer))
    return found


def entry(wire, jid):
    """One conversation; empty if the list does not have it."""
    found, answer = ask(wire, f"<only xmlns='{NS}' jid='{jid}'/>")
    expect(answer.get("type") == "result", show(answer))
    return found[0] if found else {}


def unread(wire):
    return {one["jid"]: int(one["unread"]) for one in entries(wire)}


def displayed(number, by, extra=""):
    stanza_id = f"<stanza-id xmlns='urn:xmpp:sid:0' by='{by}' id='{number}'/>"
    return f"<displayed xmlns='{POSITIONS}'>{stanza_id}{extra}</displayed>"


def read_up_to(wire, jid, number, extra=""):
    by = jid if "@conference." in jid else wire.jid.partition("/")[0]
    publish(wire, POSITIONS, jid, "whitelist", displayed(number, by, extra), **PRIVATE)


def set_options(wire, jid, attributes):
    publish(wire, NS, jid, "whitelist", f"<conversation xmlns='{NS}' {attributes}/>", **PRIVATE)


def bookmark(wire, room, inner=""):
    node = "urn:xmpp:bookmarks:1"
    payload = f"<conference xmlns='{node}' name='Bookmark'>{inner}</conference>"
    publish(wire, node, room, "whitelist", payload, **PRIVATE)
