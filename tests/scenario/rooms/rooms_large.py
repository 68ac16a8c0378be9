#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Large rooms on one node: limited presence broadcast, limits by people, the history, private
messages, and rooms without an archive."""

import json
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
import people
from cases import case, expect
from occupant import (
    DATA,
    MUC,
    USER,
    administrate,
    codes,
    configure,
    create,
    enter,
    entered,
    hear,
    nick,
    say,
    told,
)
from people import bare, online, server, state
from sip.sip_site import setting
from wire import CLIENT, show

MARKER = "<displayed xmlns='urn:xmpp:chat-markers:0' id='x'/>"


def clients(count):
    return [online(name) for name in people.people(*"abcdef"[:count])]


def events(wire, speaker, room):
    """What the room has sent up to a message from the speaker, as (nick, type or id)."""
    number, came = say(speaker, room, "fence"), []
    wire.until(lambda e: came.append(e) or e.get("id") == number)
    return [
        (nick(e), e.get("id") or e.get("type"))
        for e in came[:-1]
        if nick(e) and e.findtext(CLIENT + "body") != "fence"
    ]


def send_states(wire, room):
    for number, payload in (("state", state()), ("marker", MARKER)):
        wire.send(f"<message to='{room}' type='groupchat' id='{number}'>{payload}</message>")


def options_of(room):
    return json.loads(server().ctl("room", "show", room, "-o", "json").stdout)["options"]


@case
def presence_is_broadcast_by_role():
    owner, one, two = clients(3)
    room = create(owner, presencebroadcast="moderator")
    form = owner.ask(f"<query xmlns='{MUC}#owner'/>", to=room)
    field = form.find(f".//{DATA}field[@var='muc#roomconfig_presencebroadcast']")
    expect([v.text for v in field.findall(DATA + "value")] == ["moderator"], show(field))
    for wire, name in ((one, "One"), (two, "Two")):
        expect(list(entered(wire, room, name).others) == ["Owner"])
    for wire, count in ((owner, 3), (one, 1)):
        items = wire.ask("<query xmlns='http://jabber.org/protocol/disco#items'/>", to=room)
        expect(len(items[0]) == count, show(items))
    one.send(f"<presence to='{room}/One'><show>away</show></presence>")
    expect(110 in codes(told(one, room, "One")))
    send_states(one, room)
    expect(events(two, one, room) == [] and events(owner, one, room) == [])
    administrate(owner, room, "nick='One' role='moderator'")
    expect(told(two, room, "One").findtext(CLIENT + "show") == "away")
    administrate(owner, room, "nick='One' role='participant'")
    expect(events(two, owner, room) == [("One", "unavailable")])
    server().ctl("room", "update", room, "--presence-broadcast", "moderator,participant")
    expect(options_of(room)["presenceBroadcast"] == "moderator,participant")
    expect(sorted(events(two, owner, room)) == [("One", None), ("Two", None)])
    done = server().ctl("room", "update", room, "--presence-broadcast", "x", may_fail=True)
    expect(done.returncode and "moderator, participant" in done.stderr, done.stderr)


@case
def a_new_room_shows_only_moderators_while_it_is_large():
    owner, one, two, three = clients(4)
    older = create(owner)
    with setting(server(), "rooms.default_large_above", "3"):
        room = create(owner)
    expect([options_of(r)["largeAbove"] for r in (older, room)] == [200, 3])
    entered(one, room, "One")
    entered(two, room, "Two")
    device = online(one.jid.partition("@")[0], "second")
    expect(sorted(entered(device, room, "One").others) == ["Owner", "Two"])
    send_states(one, room)
    came = events(two, one, room)
    expect(came[-2:] == [("One", "state"), ("One", "marker")], came)
    expect(list(entered(three, room, "Three").others) == ["Owner"])
    send_states(one, room)
    expect(set(events(two, one, room)) == {("One", "unavailable"), ("Two", None)})
    three.send(f"<presence to='{room}/Three' type='unavailable'/>")
    told(three, room, "Three", "unavailable")
    expect(set(events(two, owner, room)) == {("One", None), ("Two", None)})
    configure(owner, room, presencebroadcast=["moderator", "participant", "visitor"])
    expect(sorted(entered(three, room, "Three").others) == ["One", "Owner", "Two"])


@case
def limits_count_people():
    owner, one, two = clients(3)
    room = create(owner, maxusers="2")
    entered(one, room, "One")
    device = online(one.jid.partition("@")[0], "second")
    entered(device, room, "Phone")
    for wire, name in ((one, "One"), (device, "Phone")):
        expect(enter(two, room, "Two").error == "service-unavailable")
        wire.leave()
        told(owner, room, name, "unavailable")
    entered(two, room, "Two")


@case
def the_history_has_messages_with_content():
    owner, guest = clients(2)
    room = create(owner)
    say(owner, room, "text")
    for number in range(55):
        owner.send(
            f"<message to='{room}' type='groupchat' id='r{number}'><reactions id='1' "
            "xmlns='urn:xmpp:reactions:0'><reaction>+</reaction></reactions></message>"
        )
    say(owner, room, "more")
    hear(owner, room, "more")
    history = entered(guest, room, "Guest").history
    expect(people.bodies(history) == ["text", "more"], *map(show, history))


@case
def a_private_message_is_archived_and_outlasts_the_session_and_the_room():
    sender_name, name = people.people("sender", "recipient")
    sender, recipient = online(sender_name), online(name, "phone", acks="resume")
    room = create(sender, "Sender")
    entered(recipient, room, "Recipient")
    recipient.cut()
    sender.message(f"{room}/Recipient", "once", extra="<no-store xmlns='urn:xmpp:hints'/>")
    sender.message(f"{room}/Recipient", "psst")
    events(sender, sender, room)
    server().ctl("session", "end", name, "--yes")
    told(sender, room, "Recipient", "unavailable")
    server().ctl("room", "remove", room, "--yes")
    again = people.arriving(name)
    waiting = again.until(lambda e: people.bodies([e]))
    expect(people.bodies([waiting]) == ["psst"], show(waiting))
    ((number, received),) = again.archive()
    ((_, sent),) = sender.archive(with_jid=f"{room}/Recipient")
    expect(waiting.find("{urn:xmpp:sid:0}stanza-id").get("id") == number, show(waiting))
    for message in (waiting, received):
        expect(message.get("from") == f"{room}/Sender", show(message))
        expect(sender_name not in show(message), show(message))
    expect(sent.get("to") == f"{room}/Recipient" and name not in show(sent), show(sent))
    expect(all(m.find(USER + "x") is not None for m in (waiting, received, sent)))
    expect(not again.archive(with_jid=bare(sender_name)), "the archive names the sender")
    server().ctl("user", "remove", sender_name, "--erase", "--yes")
    cases.wait_for("its erasure", lambda: not again.archive())


@case
def rooms_do_not_claim_to_be_logged_without_an_archive():
    (owner,) = clients(1)
    room = create(owner)

    def claims():
        info = owner.ask("<query xmlns='http://jabber.org/protocol/disco#info'/>", to=room)
        features = [f.get("var") for f in info.iter()]
        return 170 in codes(entered(owner, room, "Owner").me), "urn:xmpp:mam:2" in features

    expect(claims() == (True, True))
    with setting(server(), "archive.enabled", "false"):
        expect(claims() == (False, False))


if __name__ == "__main__":
    sys.exit(cases.main(people.close))
