#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""slixmpp's rooms (its plugin xep_0045): what it waits for has to come, in the order it expects."""
import pathlib
import sys
import uuid

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
from slixmpp import JID
from slixmpp.exceptions import IqError, PresenceError

import cases
from cases import case, expect
from server import DOMAIN
from slixperson import LIMIT_S, Client, close, server

Client.PLUGINS += ("xep_0045", "xep_0249")
EVENTS = ("groupchat_message", "groupchat_subject", "groupchat_presence", "groupchat_invite",
          "groupchat_config_status", "groupchat_direct_invite")


async def person(name):
    client = Client(name)
    for event in EVENTS:
        client.add_event_handler(event, lambda data, event=event: client.note(event, data))
    return await client.enter()


def rooms(client):
    return client["xep_0045"]


async def enter(client, room, **wishes):
    """Own presence, subject, occupants, history."""
    return await rooms(client).join_muc_wait(room, client.boundjid.user, timeout=LIMIT_S, **wishes)


async def create(client):
    room = JID(f"s{uuid.uuid4().hex[:8]}@conference.{DOMAIN}")
    await enter(client, room)
    form = await rooms(client).get_room_config(room)
    await rooms(client).set_room_config(room, form)  # as it came
    return room


@case
async def conversation():
    """Made, configured by the very form that came, entered, talked in, and left."""
    alice, bob = await person("alice"), await person("bob")
    room = await create(alice)
    await rooms_subject(alice, room, "Tea")
    alice.send_message(mto=room, mbody="first", mtype="groupchat")
    await alice.wait("groupchat_message", lambda m: m["body"] == "first")
    me, subject, others, history = await enter(bob, room, maxstanzas=10)
    expect(me["from"].resource == "bob" and subject["subject"] == "Tea", me, subject)
    expect([o["from"].resource for o in others][:1] == ["alice"], others)
    expect([m["body"] for m in history] == ["first"], history)
    bob.send_message(mto=room, mbody="hello", mtype="groupchat")
    message = await alice.wait("groupchat_message", lambda m: m["body"] == "hello")
    expect(message["mucnick"] == "bob", message)
    rooms(bob).leave_muc(room, "bob")
    await alice.wait("groupchat_presence", lambda p: p["type"] == "unavailable"
                     and p["from"].resource == "bob")
    for client in (alice, bob):
        await client.leave()


async def rooms_subject(client, room, text):
    rooms(client).set_subject(room, text)
    await client.wait("groupchat_subject", lambda m: m["subject"] == text)


@case
async def power():
    """Affiliations, roles and their lists; a kick, a ban, and the end of the room."""
    alice, bob = await person("alice"), await person("bob")
    room = await create(alice)
    await enter(bob, room)
    await rooms(alice).set_affiliation(room, "member", jid=JID(bob.boundjid.bare))
    members = await rooms(alice).get_affiliation_list(room, "member")
    expect(members == [bob.boundjid.bare], members)
    try:
        await rooms(bob).set_role(room, "alice", "none")
        raise AssertionError("a member may kick the owner")
    except IqError as fault:
        expect(fault.condition in ("forbidden", "not-allowed"), fault.condition)
    await rooms(alice).set_role(room, "bob", "none", reason="noise")
    gone = await bob.wait("groupchat_presence", lambda p: p["type"] == "unavailable")
    expect(307 in gone["muc"]["status_codes"], gone)
    await rooms(alice).set_affiliation(room, "outcast", jid=JID(bob.boundjid.bare))
    try:
        await enter(bob, room)
        raise AssertionError("an outcast may enter")
    except PresenceError as fault:
        expect(fault.condition == "forbidden", fault.condition)
    await rooms(alice).destroy(room, reason="over")
    gone = await alice.wait("groupchat_presence", lambda p: p["type"] == "unavailable"
                            and p["from"].resource == "alice")
    expect(gone["muc"]["destroy"]["reason"] == "over", gone)
    for client in (alice, bob):
        await client.leave()


@case
async def invited():
    """By the room, and from one to the other (XEP-0249)."""
    alice, bob = await person("alice"), await person("bob")
    room = await create(alice)
    rooms(alice).invite(room, JID(bob.boundjid.bare), reason="tea")
    message = await bob.wait("groupchat_invite")
    expect(message["from"] == room and message["muc"]["invite"]["reason"] == "tea", message)
    alice["xep_0249"].send_invitation(JID(bob.boundjid.bare), room, reason="cake")
    message = await bob.wait("groupchat_direct_invite",
                             lambda m: m["groupchat_invite"]["reason"] == "cake")
    expect(message["groupchat_invite"]["jid"] == room, message)
    for client in (alice, bob):
        await client.leave()


@case
async def messages_and_a_subject_from_the_server():
    alice = await person("alice")
    room = await create(alice)
    server().ctl("message", "send", "disk <full>", "--user", "alice")
    message = await alice.wait("message", lambda m: m["body"] == "disk <full>")
    expect(message["from"] == DOMAIN and message["type"] == "chat", message)
    server().ctl("message", "send", "disk <fine>", "--room", room)
    message = await alice.wait("groupchat_message", lambda m: m["body"] == "disk <fine>")
    expect(message["mucnick"] == DOMAIN, message)
    server().ctl("room", "update", room, "--subject", "Incident")
    await alice.wait("groupchat_subject", lambda m: m["subject"] == "Incident")
    await alice.leave()


if __name__ == "__main__":
    sys.exit(cases.main(close))
