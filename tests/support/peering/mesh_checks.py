# SPDX-License-Identifier: Apache-2.0
"""What must hold in peering_walk once the links are back and quiet."""

import itertools
import time

from cases import expect
from peering.peers import peers_of
from telephony.provisioning import ctl_json, findings

LIMIT_S = 30


def eventually(site, check):
    """Stanzas may still be on their way from a node to its clients."""
    deadline = time.monotonic() + LIMIT_S
    while True:
        site.read_all()
        try:
            return check(site)
        except AssertionError:
            if time.monotonic() > deadline:
                raise
            time.sleep(0.2)


def by_address(site):
    return {person.accounts[0][1]: person for person in site.present()}


def directories_agree(site):
    for person in site.people:
        expect(person.accounts or person.may_be_gone, person, "is in no cluster")
    for node, other in itertools.permutations(site.nodes, 2):
        row = peers_of(node)[other.name]
        users = sum(person.accounts[0][0] is other for person in site.present())
        rooms = site.room_counts[other]
        expect(
            (row["userCount"], row["roomCount"]) == (users, rooms),
            node.name,
            users,
            rooms,
            row,
        )
    for node in site.nodes:
        problems = findings(node, "peers")
        expect(problems.keys() <= {"peers.loss"}, node.name, problems)


def subscriptions_agree(site):
    """Returns the pairs (watcher, owner)."""
    people, watched, granted = by_address(site), set(), set()
    for address, person in people.items():
        for row in ctl_json(person.accounts[0][0], "user", "roster", address)["contacts"]:
            contact = people.get(row["contact"])
            if contact and row["subscription"] in ("to", "both"):
                watched.add((person, contact))
            if contact and row["subscription"] in ("from", "both"):
                granted.add((contact, person))
    expect(watched == granted, "only one side has", watched - granted, granted - watched)
    for watcher, owner in granted:
        asked = any((watcher, address) in site.requests for address in owner.addresses)
        expect(asked and (watcher, owner) not in site.revoked, watcher, "watches", owner)
    for watcher in people.values():
        shown = watcher.client.available - {watcher.client.wire.jid}
        wanted = {owner.client.wire.jid for one, owner in granted if one is watcher}
        expect(shown == wanted, watcher, "sees", shown, "and not", wanted)
    return granted


def rooms_agree(site):
    """Returns the pairs (member, room)."""
    people, pairs = by_address(site), set()
    for room, home in site.homes.items():
        shown = ctl_json(home, "room", "show", room)
        members = {people.get(m["user"]) for m in shown["members"] if m["affiliation"] == "member"}
        members.discard(None)
        expect(members <= site.members[room], room, "admits", members - site.members[room])
        pairs |= {(person, room) for person in members}
        inside = {occupant["address"]: occupant["nick"] for occupant in shown["inside"]}
        visitors = [person for person in people.values() if room in person.client.visits]
        believed = {person.client.wire.jid: str(person) for person in visitors}
        expect(inside == believed, room, "has", inside, "but the clients say", believed)
        for person in visitors:
            visit = person.client.visits[room]
            expect(visit.is_in, person, "has no answer from", room)
            expect(person in members or person is site.chair(room), person, "is in", room)
            expect(
                visit.nicks == set(inside.values()),
                person,
                "sees",
                visit.nicks,
                "in",
                room,
            )
            expect(
                visit.subject == shown["options"]["subject"],
                person,
                visit.subject,
                room,
            )
    for person in people.values():
        expect(
            person.client.visits.keys() <= site.homes.keys(),
            person,
            person.client.visits,
        )
    return pairs


def occupants_have_missed_nothing(site):
    for room in site.homes:
        texts = site.chair(room).client.archive(room)
        for text in texts:
            site.messages[text].is_settled = True
        for person in site.present():
            visit = person.client.visits.get(room)
            answer = person.client.ask("<ping xmlns='urn:xmpp:ping'/>", f"{room}/{person}")
            expect((answer == "result") == bool(visit), person, "pings", room, answer)
            seen = [text for text in visit.texts if text in texts] if visit else []
            if seen:
                expect(
                    seen == texts[texts.index(seen[0]) :],
                    person,
                    "got",
                    seen,
                    "of",
                    texts,
                )
                expect(person.client.archive(room) == texts, person, "reads less of", room)


def reported_losses(site):
    return [loss for node in site.nodes for r in peers_of(node).values() for loss in r["losses"]]


def no_message_is_lost(site):
    for person in site.present():
        texts = person.client.archive(person.accounts[0][1])
        for text in texts:
            if site.messages[text].sender.person is not person:
                site.got_message(person, text)
    for text, message in site.messages.items():
        if message.is_settled:
            continue
        if message.room:  # its error goes to a session
            is_excused = not message.sender.is_online or message.room not in site.homes
        else:  # its error goes to an account
            is_excused = any(p.may_be_gone for p in (*message.readers, message.sender.person))
        expect(is_excused or message.lost_by, text, "of step", message.step, "is lost")
        is_noticeable = len(site.restored) == 1 and not site.has_removed_peer
        if not is_excused and is_noticeable and message.sender.node not in message.lost_by:
            expect(reported_losses(site), "the loss of", text, "is not reported")


def check_all(site):
    eventually(site, directories_agree)
    pairs = eventually(site, subscriptions_agree) | eventually(site, rooms_agree)
    kept = {pair for pair in site.lasting if all(getattr(x, "accounts", x) for x in pair)}
    expect(kept <= pairs, "these have ended without a cause:", kept - pairs)
    eventually(site, occupants_have_missed_nothing)
    eventually(site, no_message_is_lost)
    for message in site.messages.values():
        message.is_settled = True
    site.lasting, site.restored, site.has_removed_peer = pairs, [], False
