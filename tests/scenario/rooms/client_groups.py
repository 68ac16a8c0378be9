#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A group that a current client creates lasts, has an archive, and shows its picture.

The forms were written from the clients' sources; the clients themselves do not run here.
"""

import base64
import contextlib
import functools
import hashlib
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from occupant import MUC, administrate, create, enter, entered, form, hear, new_room, say
from peering.peers import peer, wait_drained
from people import bodies
from server import DOMAIN, Server
from wire import CLIENT, show, signed_in

PRIVATE = {"membersonly": 1, "publicroom": 0, "whois": "anyone"}
MONAL = PRIVATE | {
    "persistentroom": 1, "enablelogging": 0, "changesubject": 0, "allowinvites": 0,
    "moderatedroom": 0,
}  # fmt: skip
FORMS = {
    "Gajim 2.5.0": {
        "allowinvites": "true", "allowpm": "anyone", "changesubject": "true",
        "enablelogging": "false", "membersonly": "true", "moderatedroom": "false",
        "passwordprotectedroom": "false", "persistentroom": "true", "publicroom": "false",
        "whois": "anyone", "enablearchiving": "true", "roomname": "Team",
    },
    "Monal of October 2024": MONAL,
    "Monal, with the other fields of the server's form": MONAL | {"enablearchiving": 1},
    "Siskin 7.4.0": PRIVATE | {"roomname": "Team"},
    "Snikket for Android 2.19.5, a fork of Conversations": {
        "persistentroom": "true", "membersonly": "true", "publicroom": "false", "whois": "anyone",
        "changesubject": "false", "allowinvites": "false", "enablearchiving": "true",
        "enablelogging": "false",
    },
    "Dino 0.5, for a group call": {
        "allowinvites": 1, "persistentroom": 1, "membersonly": 1, "whois": "anyone",
    },
}  # fmt: skip
to_close = contextlib.ExitStack()


@functools.cache
def clusters():
    east = to_close.enter_context(contextlib.closing(Server(name="east"))).start()
    west = to_close.enter_context(contextlib.closing(Server(name="west", pki=east.pki))).start()
    east.add_users("alice", "bob")
    west.add_users("grace")
    peer(east, west)
    return east, west


def set_picture(wire, room, picture):
    photo = f"<TYPE>image/png</TYPE><BINVAL>{base64.b64encode(picture).decode()}</BINVAL>"
    answer = wire.ask(f"<vCard xmlns='vcard-temp'><PHOTO>{photo}</PHOTO></vCard>", "set", room)
    expect(answer.get("type") == "result", show(answer))


def expect_picture(wire, room, picture):
    """The phones fetch a picture only after the room's own presence has announced its hash."""
    presence = wire.until(lambda e: e.tag == CLIENT + "presence" and e.get("from") == room)
    announced = presence.findtext("{vcard-temp:x:update}x/{vcard-temp:x:update}photo")
    expect(announced == hashlib.sha1(picture).hexdigest(), show(presence))
    card = wire.ask("<vCard xmlns='vcard-temp'/>", to=room)
    expect(base64.b64decode(card.findtext(".//{vcard-temp}BINVAL")) == picture, show(card))


@case
def each_clients_group_outlasts_its_creator_with_messages_and_picture():
    east, west = clusters()
    for client, options in FORMS.items():
        print(f"# {client}")
        alice = signed_in(east, "alice")
        room = create(alice, **options)
        set_picture(alice, room, client.encode())
        administrate(
            alice, room, *(f"affiliation='member' jid='{n}@{DOMAIN}'" for n in ("bob", "grace"))
        )
        say(alice, room, "for the absent")
        hear(alice, room, "for the absent")
        alice.leave()
        wait_drained(east)
        for node, name in ((east, "bob"), (west, "grace")):
            wire = signed_in(node, name)
            expect(bodies(entered(wire, room, name).history) == ["for the absent"], client, name)
            wire.leave()
            wire = signed_in(node, name)
            wire.send(f"<presence to='{room}/{name}'><x xmlns='{MUC}'/></presence>")
            expect_picture(wire, room, client.encode())
            wire.leave()


@case
def a_room_without_a_form_opens_at_its_owners_first_message():
    """Dino 0.5 creates a room by joining it."""
    east = clusters()[0]
    alice, bob, room = signed_in(east, "alice"), signed_in(east, "bob"), new_room()
    entered(alice, room, "Alice")
    expect(enter(bob, room, "Bob").error == "item-not-found")
    say(alice, room, "for the absent")
    hear(alice, room, "for the absent")
    wait_for("an open room", lambda: "locked" not in east.ctl("room", "show", room).stdout)
    alice.leave()
    expect(bodies(entered(bob, room, "Bob").history) == ["for the absent"])


@case
def a_form_just_before_the_first_message_holds():
    east = clusters()[0]
    alice, bob, room = signed_in(east, "alice"), signed_in(east, "bob"), new_room()
    entered(alice, room, "Alice")
    fields = form({"FORM_TYPE": f"{MUC}#roomconfig", "muc#roomconfig_membersonly": 1})
    alice.send(
        f"<iq type='set' id='form' to='{room}'><query xmlns='{MUC}#owner'>{fields}</query></iq>"
        f"<message type='groupchat' to='{room}'><body>private</body></message>"
    )
    hear(alice, room, "private")
    expect(enter(bob, room, "Bob").error == "registration-required")


@case
def occupants_learn_of_a_new_picture():
    east, west = clusters()
    alice, bob, grace = signed_in(east, "alice"), signed_in(east, "bob"), signed_in(west, "grace")
    room = create(alice, persistentroom=1)
    wait_drained(east)
    entered(bob, room, "Bob")
    entered(grace, room, "Grace")
    for picture in (b"first", b"second"):
        set_picture(alice, room, picture)
        for wire in (bob, grace):
            expect_picture(wire, room, picture)


@case
def a_wrong_history_hint_does_not_cost_the_join():
    alice, bob = (signed_in(clusters()[0], name) for name in ("alice", "bob"))
    room = create(alice, persistentroom=1)
    say(alice, room, "earlier")
    hear(alice, room, "earlier")
    for hint, wanted in (
        ("since='2020-01-03T03:20:00.123456'", ["earlier"]),  # aioxmpp omits the zone
        ("since='2120-01-03T03:20:00'", []),
        ("since='yesterday' maxstanzas='-1'", ["earlier"]),
    ):
        expect(bodies(entered(bob, room, "Bob", f"<history {hint}/>").history) == wanted, hint)
        bob.send(f"<presence to='{room}/Bob' type='unavailable'/>")
        bob.until(lambda e: e.get("type") == "unavailable")


if __name__ == "__main__":
    sys.exit(cases.main(to_close.close))
