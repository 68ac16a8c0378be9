#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Users search their own archives and their rooms' (XEP-0431), and retract messages (XEP-0424)."""

import pathlib
import sys
import unicodedata

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect
from messages.archive_query import FROM, WORDS, query, texts
from occupant import create, entered, hear, say
from people import bare, chat, close, condition, line, online, people, server
from server import old_default
from wire import CLIENT, show

RETRACT = "urn:xmpp:message-retract:1"


def talk(sender, receiver, text, inner=""):
    number = chat(sender, receiver.jid.partition("/")[0], line(text) + inner)
    receiver.wait_message(text)
    return number


def retraction(number):
    return f"<retract xmlns='{RETRACT}' id='{number}'/>"


def tombstones(wire, to=None):
    """The IDs of the retractions that the archive's tombstones name."""
    found = [message.find(f"{{{RETRACT}}}retracted") for message in query(wire, to).messages]
    return [each.get("id") for each in found if each is not None]


@case
def own_archive_by_words_and_sender():
    names = people("alice", "bob", "carol")
    alice, bob, carol = map(online, names)
    said = ["Budget for Q3", "내일 예산회의를 합니다", "the budget &amp; more", "budget?", "tea"]
    for sender, receiver, text in zip(
        (alice, bob, bob, carol, alice), (bob, alice, alice, alice, carol), said, strict=True
    ):
        chat(sender, receiver.jid, line(text))
        receiver.wait_message(text.replace("&amp;", "&"))
    said[2] = "the budget & more"
    for fields, wanted in (
        ({WORDS: "BUDGET"}, (0, 2, 3)),
        ({WORDS: "q3 budget"}, (0,)),
        ({WORDS: '"budget q3"'}, ()),
        ({WORDS: "&amp;"}, (2,)),
        ({WORDS: "body"}, ()),
        ({WORDS: unicodedata.normalize("NFD", "회의")}, (1,)),
        ({WORDS: "budget", "with": bare(names[1])}, (0, 2)),
        ({WORDS: "budget", FROM: bare(names[1])}, (2,)),
        ({FROM: bare(names[0])}, (0, 4)),
    ):
        page = query(alice, fields=fields)
        expect(texts(page) == [said[i] for i in wanted] and page.is_complete, fields, texts(page))
    last = query(alice, fields={WORDS: "budget"}, paging="<max>2</max><before/>")
    expect(texts(last) == said[2:4] and not last.is_complete, texts(last))
    rest = query(alice, fields={WORDS: "budget"}, paging=f"<before>{last.first}</before>")
    expect(texts(rest) == said[:1] and rest.is_complete, texts(rest))
    expect(condition(query(alice, fields={WORDS: "a " * 17}).reply) == "policy-violation")
    expect(texts(query(carol, fields={WORDS: "budget"})) == [said[3]])

    server().ctl("user", "rename", names[1], f"new-{names[1]}")
    expect(texts(query(alice, fields={FROM: bare(f"new-{names[1]}")})) == said[1:3])


@case
@old_default(server, "rooms.default_non_anonymous")
def a_room_by_words_and_sender():
    names = people("owner", "guest", "outsider")
    owner, guest, outsider = map(online, names)
    room = create(owner, "Owner")
    entered(guest, room, "Guest")
    for wire, text in ((owner, "plan one"), (guest, "plan two"), (guest, "other")):
        say(wire, room, text)
        hear(wire, room, text)
    for fields, wanted in (
        ({WORDS: "plan"}, ["plan one", "plan two"]),
        ({WORDS: "plan", "with": f"{room}/Owner"}, ["plan one"]),
        ({"with": bare(names[1])}, ["plan two", "other"]),
    ):
        expect(texts(query(guest, room, fields)) == wanted, fields)
    by_owner = {FROM: bare(names[0])}
    expect(condition(query(guest, room, by_owner).reply) == "forbidden")
    server().ctl("room", "update", room, "--non-anonymous", "--members-only")
    expect(texts(query(owner, room, {FROM: bare(names[1])})) == ["plan two", "other"])
    expect(condition(query(outsider, room, {WORDS: "plan"}).reply) == "forbidden")


@case
def a_retraction_leaves_a_tombstone():
    alice, bob = map(online, people("alice", "bob"))
    first = talk(alice, bob, "secret one")
    talk(alice, bob, "secret two", f"<replace xmlns='urn:xmpp:message-correct:0' id='{first}'/>")
    talk(bob, alice, "not the author", retraction(first))
    expect(not tombstones(bob))
    number = talk(alice, bob, "retracted", retraction(first))
    for wire in (alice, bob):
        expect(tombstones(wire) == [number, number], tombstones(wire))
        messages = query(wire).messages
        expect(len(messages) == 4 and "secret" not in "".join(map(show, messages)))
        expect(not query(wire, fields={WORDS: "secret"}).messages)


@case
def a_hold_keeps_what_was_sent_before_it():
    names = people("alice", "bob")
    alice, bob = map(online, names)
    first = talk(alice, bob, "evidence")
    server().ctl("archive", "keep", "hold", names[1])
    number = talk(alice, bob, "retracted", retraction(first))
    expect(tombstones(bob) == [number] and not query(bob, fields={WORDS: "evidence"}).messages)
    expect("evidence" in server().ctl("compliance", "search", "--user", names[1]).stdout)


@case
def an_occupant_retracts_only_own_messages():
    owner, guest, late = map(online, people("owner", "guest", "late"))
    room = create(owner, "Owner")
    entered(guest, room, "Guest")
    say(guest, room, "secret")
    stanza_id = hear(owner, room, "secret")[0].find("{urn:xmpp:sid:0}stanza-id").get("id")
    say(owner, room, "not the author", retraction(stanza_id))
    hear(guest, room, "not the author")
    expect(not tombstones(guest, room))
    number = say(guest, room, "retracted", retraction(stanza_id))
    hear(owner, room, "retracted")
    expect(tombstones(owner, room) == [number], tombstones(owner, room))
    expect(query(owner, room).messages[0].find(CLIENT + "body") is None)
    expect("secret" not in str(entered(late, room, "Late").history))


if __name__ == "__main__":
    sys.exit(cases.main(close))
