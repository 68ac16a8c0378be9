# SPDX-License-Identifier: Apache-2.0
"""The clients' operations of the random walk. Each takes the site and a random.Random."""

import functools
from xml.sax.saxutils import quoteattr

from cases import expect
from faults import walk_values as values
from faults.walk_site import Client, Refused, pick
from server import DOMAIN
from wire import SM, Ended

PROTOCOL = "http://jabber.org/protocol"
CLIENTS_MAX = 12
ENVELOPE_MAX = 6000  # bytes around an extension: the JIDs, and the stanza's other children


def by_client(operation):
    """Passes a random client as the third argument."""

    @functools.wraps(operation)
    def run(site, rng):
        operation(site, rng, pick(rng, site.clients))

    return run


def extension(rng, client):
    """Mostly small; otherwise near a limit on stanzas, log entries or a peer's queue."""
    sizes = (*[300] * 6, 2000, 16 << 10, 256 << 10, 900 << 10, 1000 << 10, client.stanza_max)
    return values.extension(rng, min(rng.choice(sizes), client.stanza_max - ENVELOPE_MAX))


def recipient(site, rng):
    """Mostly a user who is online."""
    return rng.choice([pick(rng, site.users), *[client.user for client in site.clients]]).jid


def login(site, rng):
    if len(site.clients) >= CLIENTS_MAX:
        site.drop(site.clients[0])
    user = pick(rng, site.users)
    client = Client(site, site.node(rng, user.is_at_peer), user)
    client.bind(values.xml_text(rng).replace("\u3000", "xxx"))
    client.enable()
    site.clients.append(client)
    client.iq("get", "<query xmlns='jabber:iq:roster'/>")
    if rng.random() < 0.5:
        client.iq("set", "<enable xmlns='urn:xmpp:carbons:2'/>")
    client.stanza("presence")


@by_client
def logout(site, rng, client):
    client.leave()
    site.drop(client)


@by_client
def resume(site, rng, client):
    site.drop(client)
    successor = Client(site, site.node(rng, client.user.is_at_peer), client.user)
    answer = successor.resume(client.sm_id, client.received)
    if answer.tag != SM + "resumed":
        successor.cut()
        raise Refused("resumption failed")
    successor.jid, successor.sm_id, successor.rooms = client.jid, client.sm_id, client.rooms
    successor.sent = int(answer.get("h"))
    site.clients.append(successor)


@by_client
def presence(site, rng, client):
    content = f"<priority>{rng.choice((0, 0, 0, -128, 127))}</priority>"
    content += f"<status>{values.xml_text(rng, 256)}</status>"
    client.stanza("presence", "", content + extension(rng, client))


@by_client
def directed_presence(site, rng, client):
    kind = rng.choice(("", "", "type='unavailable'"))
    client.stanza("presence", f"to='{recipient(site, rng)}' {kind}", extension(rng, client))


@by_client
def subscription(site, rng, client):
    kind = rng.choice(("subscribe", "subscribed") * 3 + ("unsubscribe", "unsubscribed"))
    attributes = f"to='{recipient(site, rng)}' type='{kind}'"
    client.stanza("presence", attributes, extension(rng, client))


@by_client
def roster_set(site, rng, client):
    item = f"<item jid='{recipient(site, rng)}' name={values.xml_attribute(rng)}>"
    item += f"<group>{values.xml_text(rng)}</group></item>"
    client.iq("set", f"<query xmlns='jabber:iq:roster'>{item}</query>")


@by_client
def roster_remove(site, rng, client):
    contact = pick(rng, list(client.iq("get", "<query xmlns='jabber:iq:roster'/>")[0])).get("jid")
    item = f"<item jid='{contact}' subscription='remove'/>"
    client.iq("set", f"<query xmlns='jabber:iq:roster'>{item}</query>")


@by_client
def block(site, rng, client):
    item = f"<item jid='{recipient(site, rng)}'/>"
    client.iq("set", f"<block xmlns='urn:xmpp:blocking'>{item}</block>")
    if rng.random() < 0.7:
        client.iq("set", "<unblock xmlns='urn:xmpp:blocking'/>")


@by_client
def message(site, rng, client):
    kind = rng.choice(("chat", "chat", "normal", "headline"))
    hint = rng.choice(("", "", "<no-store xmlns='urn:xmpp:hints'/>"))
    content = f"<body>{values.xml_text(rng, 256)}</body>{hint}{extension(rng, client)}"
    client.stanza("message", f"to='{recipient(site, rng)}' type='{kind}'", content)


@by_client
def oversized(site, rng, client):
    """A short stanza that exceeds the limit when it is written."""
    namespace = "urn:example:" + "n" * 1000
    items = "<p:i/>" * (values.WRITTEN_MAX // len(namespace))
    try:
        name = rng.choice(("presence", "message"))
        client.stanza(name, f"xmlns:p='{namespace}' to='{recipient(site, rng)}'", items)
    except Ended as end:
        if end.args != ("policy-violation",):
            raise
        site.drop(client)
        return
    expect(False, "an oversized stanza was accepted")


@by_client
def pep_publish(site, rng, client):
    node = rng.choice((f"'{PROTOCOL}/tune'", values.xml_attribute(rng)))
    item = f"<item id={values.xml_attribute(rng, 256)}>{extension(rng, client)}</item>"
    publish = f"<publish node={node}>{item}</publish>"
    client.iq("set", f"<pubsub xmlns='{PROTOCOL}/pubsub'>{publish}</pubsub>")


@by_client
def pep_read(site, rng, client):
    owner = rng.choice((client.user.jid, recipient(site, rng)))
    nodes = client.iq("get", f"<query xmlns='{PROTOCOL}/disco#items'/>", owner)[0]
    node = quoteattr(pick(rng, [n for n in nodes if n.get("node")]).get("node"))
    client.iq("get", f"<pubsub xmlns='{PROTOCOL}/pubsub'><items node={node}/></pubsub>", owner)


@by_client
def vcard(site, rng, client):
    content = f"<FN>{values.xml_text(rng)}</FN>{extension(rng, client)}"
    client.iq("set", f"<vCard xmlns='vcard-temp'>{content}</vCard>")
    client.iq("get", "<vCard xmlns='vcard-temp'/>")


@by_client
def archive_query(site, rng, client):
    last = rng.choice(("", "<before/>"))
    page = f"<set xmlns='{PROTOCOL}/rsm'><max>{rng.choice((0, 1, 1000))}</max>{last}</set>"
    archive = rng.choice([None, *client.rooms[:1]])
    client.iq("set", f"<query xmlns='urn:xmpp:mam:2'>{page}</query>", archive)


@by_client
def room_join(site, rng, client):
    """Enters one of the administrator's rooms, or creates an instant room."""
    created = f"{values.name(rng, f'w{next(site.numbers)}')}@conference.{DOMAIN}"
    room = rng.choice([created, *site.rooms[:2] * 2])
    nick = values.name(rng, f"w{next(site.numbers)}")
    content = f"<x xmlns='{PROTOCOL}/muc'/>{extension(rng, client)}"
    client.stanza("presence", f"to='{room}/{nick}'", content)
    if room == created:
        form = "<x xmlns='jabber:x:data' type='submit'/>"
        client.iq("set", f"<query xmlns='{PROTOCOL}/muc#owner'>{form}</query>", room)
    client.rooms.append(room)


def by_occupant(operation):
    """Like by_client(), with one of the client's rooms as the fourth argument."""

    @functools.wraps(operation)
    def run(site, rng):
        client = pick(rng, [client for client in site.clients if client.rooms])
        operation(site, rng, client, rng.choice(client.rooms))

    return run


@by_occupant
def room_message(site, rng, client, room):
    name = rng.choice(("body", "body", "body", "subject"))
    content = f"<{name}>{values.xml_text(rng, 256)}</{name}>{extension(rng, client)}"
    client.stanza("message", f"to='{room}' type='groupchat'", content)


@by_occupant
def room_invite(site, rng, client, room):
    invite = f"<invite to='{recipient(site, rng)}'><reason>{values.xml_text(rng)}</reason></invite>"
    client.stanza("message", f"to='{room}'", f"<x xmlns='{PROTOCOL}/muc#user'>{invite}</x>")


@by_occupant
def room_leave(site, rng, client, room):
    client.rooms.remove(room)
    client.stanza("presence", f"to='{room}/nick' type='unavailable'", extension(rng, client))


WEIGHTS = {
    login: 9,
    message: 12,
    presence: 6,
    subscription: 6,
    room_join: 5,
    room_message: 5,
    **dict.fromkeys((resume, directed_presence, roster_set, pep_publish), 3),
    **dict.fromkeys((pep_read, archive_query), 2),
    **dict.fromkeys((logout, roster_remove, block, oversized, vcard, room_invite, room_leave), 1),
}
