#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Shared rooms after restores and outages, entries without an answer, and the time of sending.
Also their entries in the conversation list, their record, and the erasure of shared files."""

import datetime
import functools
import pathlib
import sys
import time
import uuid

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
import occupant
from cases import case, expect, wait_for
from events import event, wish
from messages import inbox, uploads
from occupant import codes, entered, hear, say, told
from peering.peers import (LIMIT_S, RelayedServer, back_up, link, peer, peers_of, restore_in_place,
                           wait_drained, wait_state)
from people import bodies, condition, fence
from server import PASSWORD, old_default
from telephony.provisioning import ctl_json
from wire import CLIENT, MAM, show, signed_in

DELAY = "{urn:xmpp:delay}delay"
FORWARDED = "{urn:xmpp:forward:0}forwarded"
nodes = []


@functools.cache
def pair():
    for name in ("east", "west"):
        nodes.append(RelayedServer(name=name, pki=nodes[0].pki if nodes else None))
        nodes[-1].start().ctl("setting", "set", "peering.outage_after", "30s")
    peer(*nodes)
    return nodes


def heal():
    """Both directions work and are idle, and the settings are as at the start."""
    east, west = pair()
    for node, other in ((east, west), (west, east)):
        for name in ("peering.queue_max", "peering.expiry"):
            node.ctl("setting", "set", name, "--default")
        node.ctl("setting", "set", "peering.outage_after", "30s")
        link(node, other).heal()
    for node, other in ((east, west), (west, east)):
        wait_state(node, other.name, "up")
        wait_drained(node)


def new_client(node):
    name = f"{node.name}{uuid.uuid4().hex[:6]}"
    node.ctl("user", "add", name, "--password-stdin", stdin=PASSWORD.format(name))
    wait_drained(node)
    return signed_in(node, name, "desk")


def again(node, wire):
    return signed_in(node, wire.jid.partition("@")[0], "desk")


def bare_of(wire):
    return wire.jid.partition("/")[0]


def shared_room():
    """Alice of east and Grace of west are in a persistent room of east."""
    heal()
    east, west = pair()
    alice, grace = new_client(east), new_client(west)
    room = occupant.create(alice, "Alice", persistentroom=1)
    wait_drained(east)
    entered(grace, room, "Grace")
    told(alice, room, "Grace")
    return alice, grace, room


def self_ping(wire, room, name):
    return condition(wire.ask("<ping xmlns='urn:xmpp:ping'/>", to=f"{room}/{name}"))


def until_out(wire, room, name):
    """The status codes with which the occupant is removed, and the messages before that."""
    came = []

    def is_out(element):
        came.append(element)
        return (
            element.get("from") == f"{room}/{name}"
            and element.get("type") == "unavailable"
        )

    return codes(wire.until(is_out, LIMIT_S)), [e for e in came if bodies([e])]


def stamp_of(element):
    delay = element.find(DELAY)
    expect(delay is not None, "no delay in", show(element))
    return datetime.datetime.fromisoformat(delay.get("stamp")).timestamp()


def archived(wire, room=None, after=None):
    """[(body, time)] of a room's archive or the user's own."""
    rows = []
    while True:
        number, results = uuid.uuid4().hex, []
        wire.send(
            f"<iq type='set' id='{number}' to='{room or bare_of(wire)}'>"
            "<query xmlns='urn:xmpp:mam:2'><set xmlns='http://jabber.org/protocol/rsm'>"
            f"<max>50</max>{f'<after>{after}</after>' if after else ''}</set></query></iq>"
        )
        while (answer := wire.next(LIMIT_S)).get("id") != number:
            results += answer.findall(MAM + "result")
        expect(answer.get("type") == "result", show(answer))
        for result in results:
            after, forwarded = result.get("id"), result.find(FORWARDED)
            body = forwarded.findtext(f"{CLIENT}message/{CLIENT}body")
            rows += [(body, stamp_of(forwarded))] if body else []
        if answer.find(MAM + "fin").get("complete") == "true":
            return rows


def id_of(message):
    return message.find("{urn:xmpp:sid:0}stanza-id").get("id")


def cut_and_wait(source, target):
    source.ctl("setting", "set", "peering.outage_after", "3s")
    link(source, target).cut()
    wait_state(source, target.name, "down")


def restore(node, backup):
    """The restored cluster waits for the peer to miss the original, which this shortens."""
    pair()[0].ctl("setting", "set", "peering.outage_after", "3s")
    restore_in_place(node, backup)
    wait_state(node, "east", "up")


@case
def users_enter_a_room_after_their_cluster_was_restored():
    heal()
    east, west = pair()
    alice, grace, heidi = new_client(east), new_client(west), new_client(west)
    room, other = (occupant.create(alice, "Alice", persistentroom=1) for _ in range(2))
    wait_drained(east)
    backup = back_up(west)
    for each in (room, other):
        entered(grace, each, "Grace")
    say(alice, room, "before")
    hear(grace, room, "before")
    restore(west, backup)
    heal()
    heidi = again(west, heidi)
    welcome = entered(heidi, room, "Heidi")
    expect((list(welcome.others), bodies(welcome.history)) == (["Alice"], ["before"]))
    wait_for(
        "Grace's ended session to leave the room that nobody enters",
        lambda: occupant.listed(alice, other, "role='participant'") == [],
        LIMIT_S,
    )
    expect(occupant.listed(alice, room, "role='participant'") == [heidi.jid])
    say(alice, room, "after")
    hear(heidi, room, "after")


@case
def occupants_are_told_when_the_rooms_cluster_was_restored():
    heal()
    east, west = pair()
    alice, grace = new_client(east), new_client(west)
    older = occupant.create(grace, "Grace", persistentroom=1)
    backup = back_up(west)
    newer = occupant.create(grace, "Grace", persistentroom=1)
    wait_drained(west)
    for room in (older, newer):
        entered(alice, room, "Alice")
    restore(west, backup)
    told_of = {}
    while len(told_of) < 2:
        out = alice.until(
            lambda e: e.get("type") == "unavailable" and 110 in codes(e), LIMIT_S
        )
        told_of[out.get("from")] = codes(out)
    expect(told_of == {f"{room}/Alice": [110, 333] for room in (older, newer)}, told_of)
    expect(self_ping(alice, older, "Alice") == "not-acceptable")
    heal()
    entered(alice, older, "Alice")
    say(alice, older, "back")
    hear(alice, older, "back")


@case
def an_occupant_whose_messages_expired_is_told_and_finds_them():
    alice, grace, room = shared_room()
    east, west = pair()
    say(alice, room, "seen")
    last = id_of(hear(grace, room, "seen")[0])
    for node, other in ((east, west), (west, east)):
        node.ctl("setting", "set", "peering.expiry", "1s")
        node.ctl("setting", "set", "peering.outage_after", "3s")
        link(node, other).cut()
    for node, other in ((east, west), (west, east)):
        wait_state(node, other.name, "down")
    say(alice, room, "expired")
    alice.send(
        f"<message to='{room}' type='groupchat'><subject>Plans</subject></message>"
    )
    for wire, number in (
        (alice, alice.message(f"{room}/Grace", "private")),
        (grace, say(grace, room, "never arrives")),
    ):
        bounce = wire.until(lambda e, n=number: e.get("id") == n, LIMIT_S)
        expect(condition(bounce) == "remote-server-timeout", show(bounce))
    expect(self_ping(grace, room, "Grace") == "remote-server-timeout")
    east.ctl("setting", "set", "peering.expiry", "--default")
    say(alice, room, "waited")
    hear(alice, room, "waited")
    heal()
    status, messages = until_out(grace, room, "Grace")
    expect((status, bodies(messages)) == ([110, 333], []), status, bodies(messages))
    welcome = entered(grace, room, "Grace")
    expect(
        welcome.subject == "Plans"
        and bodies(welcome.history)[:2] == ["seen", "expired"]
    )
    missed = [body for body, _ in archived(grace, room, last)]
    expect(missed == ["expired", "waited"], missed)


@case
def an_occupant_whose_messages_did_not_fit_the_queue_is_told_and_finds_them():
    alice, grace, room = shared_room()
    east, west = pair()
    quiet = occupant.create(alice, "Alice")
    wait_drained(east)
    entered(grace, quiet, "Grace")
    say(alice, room, "seen")
    last = id_of(hear(grace, room, "seen")[0])
    east.ctl("setting", "set", "peering.queue_max", "100")
    cut_and_wait(east, west)
    for number in range(130):
        say(alice, room, number)
    hear(alice, room, "129")
    expect(peers_of(east)["west"]["queueDepth"] < 130)
    heal()
    status, messages = until_out(grace, room, "Grace")
    expect(status == [110, 333], status)
    entered(grace, room, "Grace")
    missed = archived(grace, room, id_of(messages[-1]) if messages else last)
    expect(
        bodies(messages) + [body for body, _ in missed] == [str(n) for n in range(130)]
    )
    expect(self_ping(grace, quiet, "Grace") == "iq result")


@case
def a_ban_and_a_destroyed_room_get_through_a_full_queue():
    alice, grace, room = shared_room()
    east, west = pair()
    doomed = occupant.create(alice, "Alice")
    wait_drained(east)
    entered(grace, doomed, "Grace")
    east.ctl("setting", "set", "peering.queue_max", "10")
    cut_and_wait(east, west)
    for number in range(25):
        alice.send(f"<presence to='{room}/Alice'><status>{number}</status></presence>")
    occupant.administrate(alice, room, f"jid='{bare_of(grace)}' affiliation='outcast'")
    alice.ask(f"<query xmlns='{occupant.MUC}#owner'><destroy/></query>", "set", doomed)
    heal()
    expect(until_out(grace, room, "Grace")[0] == [110, 301])
    out = told(grace, doomed, "Grace", "unavailable", LIMIT_S)
    expect(out.find(f"{occupant.USER}x/{occupant.USER}destroy") is not None, show(out))
    expect(self_ping(grace, room, "Grace") == "not-acceptable")
    expect(occupant.enter(grace, room, "Grace").error == "forbidden")


@case
def an_entry_gets_one_answer_and_leaves_no_ghost():
    heal()
    east, west = pair()
    alice, grace, heidi = new_client(east), new_client(west), new_client(west)
    room = occupant.create(alice, "Alice")
    wait_drained(east)
    expect(occupant.enter(heidi, room, "Alice").error == "conflict")
    link(east, west).cut()
    grace.send(f"<presence to='{room}/Grace'><x xmlns='{occupant.MUC}'/></presence>")
    told(alice, room, "Grace")
    west.ctl("setting", "set", "peering.outage_after", "3s")
    expect(
        condition(told(grace, room, "Grace", "error", LIMIT_S))
        == "remote-server-timeout"
    )
    heal()
    told(alice, room, "Grace", "unavailable", LIMIT_S)
    for wire in (grace, heidi):
        late = [
            show(e) for e in fence(alice, wire, LIMIT_S) if room in e.get("from", "")
        ]
        expect(not late, late)
    expect(list(entered(grace, room, "Grace").others) == ["Alice"])


@case
@old_default(pair, "roster.auto_accept")
def what_waited_for_the_link_shows_its_time_of_sending():
    alice, grace, room = shared_room()
    east, west = pair()
    other = occupant.create(alice, "Alice")
    for node, target in ((east, west), (west, east)):
        link(node, target).cut()
    began = time.time()
    alice.message(bare_of(grace), "chat")
    alice.send(f"<presence to='{bare_of(grace)}' type='subscribe'/>")
    invitation = f"<x xmlns='{occupant.MUC}#user'><invite to='{bare_of(grace)}'/></x>"
    alice.send(f"<message to='{other}'>{invitation}</message>")
    say(alice, room, "from the host")
    hear(alice, room, "from the host")
    say(grace, room, "to the host")
    fence(grace, grace)
    ended = time.time()
    time.sleep(2.5)
    heal()
    for is_wanted in (
        lambda e: bodies([e]) == ["chat"],
        lambda e: e.get("type") == "subscribe",
        lambda e: e.get("from") == other,
        lambda e: bodies([e]) == ["from the host"],
        lambda e: bodies([e]) == ["to the host"],
    ):
        stanza = grace.until(is_wanted, LIMIT_S)
        expect(began - 1 <= stamp_of(stanza) <= ended + 1, began, ended, show(stanza))
    expect(stamp_of(hear(alice, room, "to the host")[0]) == stamp_of(stanza))
    expect(archived(grace, room)[-1] == ("to the host", stamp_of(stanza)))
    expect(dict(archived(grace))["chat"] == dict(archived(alice))["chat"])


@case
def a_peers_occupant_gets_statuses_and_private_messages():
    """A status from before the first remote join was not in the log."""
    heal()
    east, west = pair()
    alice, grace = new_client(east), new_client(west)
    room = occupant.create(alice, "Alice")
    for text in ("before", "after"):
        alice.send(f"<presence to='{room}/Alice'><status>{text}</status></presence>")
        alice.until(lambda e, text=text: e.findtext(CLIENT + "status") == text)
        if text == "before":
            wait_drained(east)
            grace.send(
                f"<presence to='{room}/Grace'><x xmlns='{occupant.MUC}'/></presence>"
            )
        grace.until(lambda e, text=text: e.findtext(CLIENT + "status") == text, LIMIT_S)
    grace.message(f"{room}/Alice", "question")
    alice.wait_message("question", LIMIT_S)
    alice.message(f"{room}/Grace", "answer")
    grace.wait_message("answer", LIMIT_S)
    for wire in (alice, grace):
        texts = [text for text, _ in archived(wire)]
        expect(texts == ["question", "answer"], texts)


def private_room(owner, member):
    room = occupant.create(owner, "Alice", roomname="Falcon", persistentroom=1, membersonly=1)
    occupant.administrate(owner, room, f"affiliation='member' jid='{bare_of(member)}'")
    return room


@case
def a_peers_room_is_listed_and_counted_without_a_join():
    heal()
    east, west = pair()
    alice, grace = new_client(east), new_client(west)
    wish(grace, inbox.ROOMS)
    for _ in range(2):  # the server may ask for the capabilities before the first answer
        expect(inbox.entries(grace) == [])
    room = private_room(alice, grace)
    event(grace, inbox.ROOMS, room)
    say(alice, room, mention := f"@{grace.jid.partition('@')[0]}, please read this")
    first = hear(alice, room, mention)[0].find("{urn:xmpp:sid:0}stanza-id").get("id")
    for number in range(69):
        say(alice, room, f"line {number}")
    hear(alice, room, "line 68")
    [found] = inbox.entries(grace)
    wanted = {"name": "Falcon", "unread": "70", "mentions": "1", "affiliation": "member"}
    expect(wanted.items() <= found.items(), found)
    expect(show(found["last"]) == show(inbox.entry(alice, room)["last"]), show(found["last"]))
    inbox.read_up_to(grace, room, first)
    for found in (inbox.entry(grace, room), *inbox.entries(grace)):
        expect(found["unread"] == "69" and "mentions" not in found, found)
    inbox.set_options(grace, room, f"hidden='{found['id']}'")
    expect(inbox.entries(grace) == [] and inbox.entry(grace, room)["hidden"] == "true")
    east.ctl("room", "remove", room, "--yes")
    event(grace, inbox.ROOMS, room)
    expect(inbox.entry(grace, room) == {})


@case
def the_list_names_a_host_that_does_not_answer():
    alice, grace, bookmarked = shared_room()
    east, west = pair()
    inbox.bookmark(grace, bookmarked)
    room = private_room(alice, grace)
    wait_drained(east)
    link(west, east).cut()
    found, answer = inbox.ask(grace)
    expect([one["jid"] for one in found] == [bookmarked], found)
    expect(answer.find(f".//{{{inbox.NS}}}unreachable").get("cluster") == "east", show(answer))
    heal()
    wait_for("both rooms", lambda: set(inbox.unread(grace)) == {room, bookmarked}, LIMIT_S)


@case
def status_170_follows_the_hosts_setting_and_hold():
    alice, grace, room = shared_room()
    east, _ = pair()

    def is_logged():
        return 170 in codes(entered(grace, room, "Grace").me)

    expect(is_logged())
    east.ctl("setting", "set", "archive.enabled", "false")
    try:
        wait_for("no status 170", lambda: not is_logged(), LIMIT_S)
    finally:
        east.ctl("setting", "set", "archive.enabled", "--default")
    expect(occupant.configure(alice, room, enablearchiving=0).get("type") == "result")
    expect(not is_logged())
    east.ctl("archive", "keep", "hold", room)
    expect(is_logged())


@case
def a_message_to_a_peers_room_is_recorded_without_its_echo():
    alice, grace, room = shared_room()
    east, west = pair()
    west.ctl("archive", "keep", "hold", bare_of(grace))

    def found():
        return ctl_json(west, "compliance", "search", "--room", room).get("messages", [])

    link(east, west).cut()
    say(grace, room, "on the record")
    hear(alice, room, "on the record")
    recorded = found()
    expect([one["text"] for one in recorded] == ["on the record"], recorded)
    link(east, west).heal()
    hear(grace, room, "on the record", LIMIT_S)
    expect(found() == recorded, found())


def left_at_the_peer(room, name):
    """The texts that a new occupant gets as history, and those that an auditor finds."""
    east, west = pair()
    wait_drained(east)
    history = bodies(entered(new_client(west), room, name).history)
    search = ("compliance", "search", "--room", room)
    found = [one for w in ("secret", "kept") for one in ctl_json(west, *search, w)["messages"]]
    return " ".join(history), " ".join(one["text"] for one in found)


def posted(wire, room, text):
    say(wire, room, text)
    return id_of(hear(wire, room, text)[0])


@case
def a_moderated_message_is_gone_at_the_peer():
    alice, grace, room = shared_room()
    old = posted(alice, room, "old-secret")
    for n in range(210):  # more than the mirror looks at
        say(alice, room, f"filler{n}")
    posted(alice, room, "kept")
    new = posted(alice, room, "new-secret")
    hear(grace, room, "new-secret", LIMIT_S)
    for name, number in (("new-secret", new), ("old-secret", old)):
        expect(name in left_at_the_peer(room, f"Before {name}")[1])
        occupant.moderate(alice, room, number)
        for texts in left_at_the_peer(room, f"After {name}"):
            expect(name not in texts and "kept" in texts, texts)


@case
def a_purge_reaches_a_peer_that_was_down():
    east, west = pair()
    for options in ((), ("--erase",)):
        alice, grace, room = shared_room()
        posted(alice, room, "early-secret")
        hear(grace, room, "early-secret")
        cut_and_wait(east, west)
        posted(alice, room, "queued-secret")
        east.ctl("archive", "purge", room, "--yes", *options)
        posted(alice, room, "kept")
        heal()
        hear(grace, room, "kept", LIMIT_S)
        for texts in left_at_the_peer(room, "Late"):
            expect("secret" not in texts and "kept" in texts, options, texts)


@case
def an_erasure_reaches_fetched_copies_and_a_former_home():
    heal()
    east, west = pair()
    leaver, mover, other = new_client(east), new_client(west), new_client(east)
    owners = ((east, leaver), (west, mover), (east, other))
    *erased, kept = urls = [uploads.upload(node, wire, b"text") for node, wire in owners]
    for node in (east, west):
        uploads.expect_downloads(node, dict.fromkeys(urls, b"text"))
    mover.leave()
    west.ctl("user", "move", bare_of(mover), "east")
    link(east, west).cut()
    for wire in (leaver, mover):
        east.ctl("user", "remove", bare_of(wire), "--erase", "--yes")
    link(east, west).heal()
    copies = [uploads.stored(node, url) for node in (east, west) for url in erased]
    wait_for("deleted files", lambda: not any(path.exists() for path in copies), LIMIT_S)
    for node in (east, west):
        expect([uploads.transfer(node, "GET", url)[0] for url in erased] == [404, 404], node.name)
        uploads.expect_downloads(node, {kept: b"text"})


if __name__ == "__main__":
    sys.exit(cases.main())
