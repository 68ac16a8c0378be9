# SPDX-License-Identifier: Apache-2.0
"""What two users of federated domains must be able to do, whichever servers they have."""

import uuid

import events
import occupant
from cases import expect
from peering.peers import subscribe
from people import chat, condition, presence_of, roster, state
from wire import CLIENT, show

TUNE = "http://jabber.org/protocol/tune"
MOOD = "http://jabber.org/protocol/mood"
PUBSUB = "http://jabber.org/protocol/pubsub"
GIF = "R0lGODlhAQABAAAAACwAAAAAAQABAAACAkwBADs="
WANTS_TUNE = (f"{TUNE}+notify",)


def word():
    return uuid.uuid4().hex


def see_and_chat(one, other):
    subscribe(one, other, is_federated=True)
    for sender, receiver in ((one, other), (other, one)):
        expect(roster(sender)[receiver.bare].get("subscription") == "both")
        text = word()
        sender.send(f"<presence><status>{text}</status>{sender.caps()}</presence>")
        receiver.until(lambda e, text=text: e.findtext(CLIENT + "status") == text)
        chat(sender, receiver.jid, state())
        sender.message(receiver.bare, f"&lt;{text}&amp;")
        receiver.expect_body(sender.jid, f"<{text}&")
        receiver.until(lambda e: any(child.tag.endswith("}composing") for child in e))
        pong = sender.ask("<ping xmlns='urn:xmpp:ping'/>", to=receiver.domain)
        expect(pong.get("type") == "result", show(pong))
        number = sender.message(f"nobody@{receiver.domain}", text)
        bounce = sender.until(lambda e, number=number: e.get("id") == number)
        expect(condition(bounce) == "service-unavailable", show(bounce))


def publish_and_notify(publisher, contact):
    """The contact asked for tunes, and is subscribed to the publisher."""
    title = word()
    item = f"<item id='now'><tune xmlns='{TUNE}'><title>{title}</title></tune></item>"
    done = publisher.ask(
        f"<pubsub xmlns='{PUBSUB}'><publish node='{TUNE}'>{item}</publish></pubsub>", "set"
    )
    expect(done.get("type") == "result", show(done))
    # The other server may have to ask for the contact's capabilities first.
    event = contact.until(lambda e: e.findtext(f".//{{{TUNE}}}title") == title)
    expect(event.get("from") == publisher.bare, show(event))
    items = contact.ask(
        f"<pubsub xmlns='{PUBSUB}'><items node='{TUNE}'/></pubsub>", to=publisher.bare
    )
    expect(items.findtext(f".//{{{TUNE}}}title") == title, show(items))


def items_of(wire, node):
    """The IDs of the node's items that the client has passed over."""
    path = f"{events.EVENT}event/{events.EVENT}items[@node='{node}']/{events.EVENT}item"
    return [item.get("id") for e in wire.passed for item in e.iterfind(path)]


def wait_item(wire, number):
    return wire.until(lambda e: e.find(f".//{events.EVENT}item[@id='{number}']") is not None)


def notify_by_interest(publisher, contact):
    """The publisher is our user. The contact asked for tunes only, and has no subscription yet."""
    for node in (MOOD, TUNE):
        events.publish(publisher, node, last := word())
    subscribe(publisher, contact, is_federated=True)
    expect(wait_item(contact, last).get("to") == contact.jid)
    for node in (MOOD, TUNE):
        events.publish(publisher, node, last := word())
    wait_item(contact, last)
    expect(not items_of(contact, MOOD), items_of(contact, MOOD))


def notify_without_presence(publisher, reader):
    """The publisher is our user, and the two are not contacts."""
    node = f"urn:{word()}"
    events.publish(publisher, node, "first", "open")
    for verb, state_after in (("subscribe", "subscribed"), ("unsubscribe", "none")):
        answer = reader.ask(
            f"<pubsub xmlns='{PUBSUB}'><{verb} node='{node}' jid='{reader.bare}'/></pubsub>",
            "set",
            publisher.bare,
        )
        expect(f'subscription="{state_after}"' in show(answer), show(answer))
        events.publish(publisher, node, verb, "open")
        if verb == "subscribe":
            wait_item(reader, verb)
    events.publish(publisher, MOOD, last := word())
    reader.send(f"<presence to='{publisher.bare}' type='subscribe'/>")
    publisher.until(lambda e: e.get("type") == "subscribe" and e.get("from") == reader.bare)
    publisher.send(f"<presence to='{reader.bare}' type='subscribed'/>")
    wait_item(reader, last)
    events.publish(publisher, MOOD, last := word())
    wait_item(reader, last)
    expect(items_of(reader, node) == ["unsubscribe"], "not only as the last item")


def open_room(owner):
    room = f"r{word()[:8]}@conference.{owner.domain}"
    occupant.entered(owner, room, "Owner")
    expect(occupant.configure(owner, room, whois="moderators").get("type") == "result")
    return room


def hear(listener, room, nick, text):
    listener.until(
        lambda e: e.get("from") == f"{room}/{nick}" and e.findtext(CLIENT + "body") == text
    )


def see_open_avatar(owner, address, reader):
    """The occupant's account answers for the vCard; the test's client would not."""
    photo = f"<PHOTO><TYPE>image/gif</TYPE><BINVAL>{GIF}</BINVAL></PHOTO>"
    done = owner.ask(f"<vCard xmlns='vcard-temp'>{photo}</vCard>", "set")
    expect(done.get("type") == "result", show(done))
    field = "<field var='pubsub#access_model'><value>open</value></field>"
    owner.ask(  # not every server converts the photo
        f"<pubsub xmlns='{PUBSUB}#owner'><configure node='urn:xmpp:avatar:data'>"
        f"<x xmlns='jabber:x:data' type='submit'>{field}</x></configure></pubsub>",
        "set",
    )
    answer = reader.ask("<vCard xmlns='vcard-temp'/>", to=address)
    expect(answer.findtext(".//{vcard-temp}BINVAL") == GIF, show(answer))


def share_room(owner, guest):
    """The room is on the owner's server."""
    room, earlier = open_room(owner), word()
    occupant.say(owner, room, earlier)
    hear(owner, room, "Owner", earlier)
    owner.send(f"<message to='{room}' type='groupchat'><subject>Plans</subject></message>")
    owner.until(lambda e: e.findtext(CLIENT + "subject") == "Plans")
    owner.send(
        f"<message to='{room}'><x xmlns='{occupant.MUC}#user'><invite to='{guest.bare}'/></x>"
        "</message>"
    )
    guest.until(lambda e: e.get("from") == room and e.find(f".//{occupant.USER}invite") is not None)
    expect(occupant.enter(guest, room, "Owner").error == "conflict")
    welcome = occupant.entered(guest, room, "Guest")
    expect("Owner" in welcome.others and welcome.subject == "Plans", vars(welcome))
    expect([m.findtext(CLIENT + "body") for m in welcome.history] == [earlier], vars(welcome))
    expect(not occupant.item(welcome.others["Owner"]).get("jid"), "a real JID is shown")
    expect(occupant.item(occupant.told(owner, room, "Guest")).get("jid") == guest.jid)
    for speaker, nick in ((owner, "Owner"), (guest, "Guest")):
        text = word()
        occupant.say(speaker, room, text)
        for listener in (owner, guest):
            hear(listener, room, nick, text)
    for shown, nick, reader in ((owner, "Owner", guest), (guest, "Guest", owner)):
        see_open_avatar(shown, f"{room}/{nick}", reader)
    text = word()
    guest.message(f"{room}/Owner", text)
    hear(owner, room, "Guest", text)
    owner.message(f"{room}/Guest", text)
    hear(guest, room, "Owner", text)
    guest.send(f"<presence to='{room}/Visitor'/>")
    expect(303 in occupant.codes(occupant.told(guest, room, "Guest", "unavailable")))
    occupant.told(owner, room, "Visitor")
    expect(occupant.administrate(owner, room, "nick='Visitor' role='none'").get("type") == "result")
    expect(307 in occupant.codes(occupant.told(guest, room, "Visitor", "unavailable")))
    guest.passed.clear()
    occupant.entered(guest, room, "Guest")
    return room


def write_in_passing(owner, visitor):
    """A script joins, writes and logs out without waiting. The room is on the owner's server."""
    room, text = open_room(owner), word()
    visitor.send(f"<presence to='{room}/Script'><x xmlns='{occupant.MUC}'/></presence>")
    occupant.say(visitor, room, text)
    visitor.leave()
    hear(owner, room, "Script", text)
    occupant.told(owner, room, "Script", "unavailable")


def ban_and_admit_a_domain(owner, guest):
    """The room is ours."""

    def affiliate(jid, affiliation):
        answer = occupant.administrate(owner, room, f"jid='{jid}' affiliation='{affiliation}'")
        return condition(answer)

    room = open_room(owner)
    occupant.entered(guest, room, "Guest")
    expect(affiliate(guest.domain, "outcast") == "iq result")
    expect(301 in occupant.codes(occupant.told(guest, room, "Guest", "unavailable")))
    guest.passed.clear()
    expect(occupant.enter(guest, room, "Guest").error == "forbidden")
    archive = guest.ask("<query xmlns='urn:xmpp:mam:2'/>", "set", room)
    expect(condition(archive) == "forbidden", show(archive))
    expect(affiliate(guest.domain, "admin") == "not-acceptable")
    occupant.configure(owner, room, membersonly=1)
    expect(affiliate(guest.domain, "member") == "iq result")
    guest.passed.clear()
    expect(occupant.item(occupant.entered(guest, room, "Guest").me)["affiliation"] == "member")
    expect(affiliate(guest.domain, "none") == "iq result")
    expect(321 in occupant.codes(occupant.told(guest, room, "Guest", "unavailable")))


def log_out(leaver, contact, room):
    """The leaver is Guest in the contact's room."""
    contact.passed.clear()
    leaver.leave()
    presence_of(contact, leaver.jid, "unavailable")
    occupant.told(contact, room, "Guest", "unavailable")
