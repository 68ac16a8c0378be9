# SPDX-License-Identifier: Apache-2.0
"""What a client sees of its account, as plain values that compare across servers."""
from people import ROSTER, presences, roster, sync
from wire import CLIENT, MAM, signed_in

BOOKMARKS = "urn:xmpp:bookmarks:1"
PUBSUB = "http://jabber.org/protocol/pubsub"
DELAY = "{urn:xmpp:delay}delay"


def contacts(wire):
    return {jid: (item.get("name"), item.get("subscription", "none"), item.get("ask"),
                  sorted(group.text for group in item.iter(ROSTER + "group")))
            for jid, item in roster(wire).items()}


def texts(element):
    """The elements with text, as sorted (local name, text)."""
    return sorted((e.tag.rpartition("}")[2], e.text) for e in element.iter()
                  if e.text and e.text.strip())


def vcard(wire, owner=None):
    return texts(wire.ask("<vCard xmlns='vcard-temp'/>", to=owner))


def private(wire, name, namespace):
    answer = wire.ask(f"<query xmlns='jabber:iq:private'><{name} xmlns='{namespace}'/></query>")
    return answer.find(f"*/{{{namespace}}}{name}")


def legacy_bookmarks(wire):
    return {room.get("jid"): (room.get("name"), room.get("autojoin") in ("1", "true"), texts(room))
            for room in private(wire, "storage", "storage:bookmarks")}


def items(wire, node, owner=None):
    """Empty if access is denied."""
    answer = wire.ask(f"<pubsub xmlns='{PUBSUB}'><items node='{node}'/></pubsub>", to=owner)
    return {item.get("id"): texts(item) for item in answer.iter(f"{{{PUBSUB}}}item")}


def blocked(wire):
    answer = wire.ask("<blocklist xmlns='urn:xmpp:blocking'/>")
    return sorted(item.get("jid") for item in answer.iter("{urn:xmpp:blocking}item"))


def after_presence(wire):
    """What initial presence brings. A message to itself comes after the offline messages."""
    wire.send("<presence/>")
    came = sync(wire)
    wire.send(f"<message to='{wire.jid}' type='headline' id='end'/>")
    while (element := wire.next()).get("id") != "end":
        came.append(element)
    return came + sync(wire)


def requests(wire):
    return sorted({p.get("from") for p in presences(after_presence(wire), kind="subscribe")})


def offline(server, name, count=2):
    """The first offline messages: (text, the time of each delay element to the second)."""
    wire = signed_in(server, name, has_presence=False, is_direct=False)
    wire.send("<presence/>")
    messages = [wire.until(lambda e: e.find(CLIENT + "body") is not None) for _ in range(count)]
    wire.leave()
    return [(m.findtext(CLIENT + "body"), [d.get("stamp")[:19] for d in m.iter(DELAY)])
            for m in messages]


def archive(wire, **filters):
    """(time to the second, sender, text) of the first page."""
    fields = "".join(f"<field var='{name}'><value>{value}</value></field>"
                     for name, value in {"FORM_TYPE": "urn:xmpp:mam:2", **filters}.items())
    wire.send("<iq type='set' id='archive'><query xmlns='urn:xmpp:mam:2'>"
              f"<x xmlns='jabber:x:data' type='submit'>{fields}</x></query></iq>")
    rows = []
    while (element := wire.next()).get("id") != "archive":
        for forwarded in element.iterfind(f"{MAM}result/*"):
            message = forwarded.find(CLIENT + "message")
            rows.append((forwarded.find(DELAY).get("stamp")[:19], message.get("from"),
                         message.findtext(CLIENT + "body")))
    return rows
