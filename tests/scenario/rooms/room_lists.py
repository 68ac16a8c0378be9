#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Lists that a node answers from indexes and summaries follow every change, and a restart."""

import contextlib
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
import guests
import occupant
from cases import case, expect
from messages import uploads
from occupant import SERVICE
from release.upgrade_site import admin_call
from server import DOMAIN, Server
from telephony.provisioning import ctl_json
from wire import Wire, signed_in

SEARCH = "urn:xmpp:channel-search:0:search"


def new_node() -> contextlib.closing[Server]:
    node = Server(settings=guests.SETTINGS).start()
    node.add_users("alice", "bob")
    return contextlib.closing(node)


def restart(node: Server) -> None:
    node.stop()
    node.start()


def paged(node: Server, kind: str, key: str, query: str = "") -> list[str]:
    """Local parts, from pages of one item."""
    found: list[str] = []
    page = {"nextPageToken": ""}
    while not found or page["nextPageToken"]:
        path = f"/v1/{kind}?{query}&pageSize=1&pageToken={page['nextPageToken']}"
        answer = admin_call(node, path)
        expect(answer.ok, answer.text)
        if not (page := answer.json())[kind]:
            break
        found += [one[key].partition("@")[0] for one in answer.json()[kind]]
    expect(int(page.get("total", len(found))) == len(found), query, page, found)
    return found


def expect_rooms(node: Server, query: str, names: str) -> None:
    expect((found := paged(node, "rooms", "room", query)) == names.split(), query, found)


def expect_found(wire: Wire, words: str, names: str) -> None:
    """Without words, service discovery must agree."""
    fields = {"q": words} if words else {"all": "1"}
    form = occupant.form({"FORM_TYPE": f"{SEARCH}-params", **fields})
    result = wire.ask(f"<search xmlns='{SEARCH}'>{form}</search>", "set", SERVICE)[0]
    found = [one.get("address") for one in result.iter(f"{{{SEARCH}}}item")]
    expect(found == [f"{name}@{SERVICE}" for name in names.split()], words, found)
    if not words:
        items = wire.ask("<query xmlns='http://jabber.org/protocol/disco#items'/>", to=SERVICE)
        expect([one.get("jid") for one in items[0]] == found)


@case
def a_users_rooms_come_from_every_kind_of_relation():
    with new_node() as node:
        node.ctl("team", "join", "crew", "bob")
        for room in ("banned", "domain", "none", "own", "visited"):
            node.ctl("room", "add", room, "bob" if room == "own" else "alice")
        node.ctl("room", "add", "team", "alice", "--team", "crew")
        node.ctl("room", "affiliate", "banned", "bob", "outcast")
        item = f"<item jid='{DOMAIN}' affiliation='member'/>"
        request = f"<query xmlns='{occupant.MUC}#admin'>{item}</query>"
        signed_in(node, "alice").ask(request, "set", f"domain@{SERVICE}")
        bob = signed_in(node, "bob")
        occupant.entered(bob, f"visited@{SERVICE}", "Bob")
        expect_rooms(node, "user=bob", "banned domain own team visited")
        expect_rooms(node, "user=bob&search=N", "banned domain own")
        expect_rooms(node, "user=bob&team=CREW", "team")
        expect_rooms(node, "team=crew", "team")
        node.ctl("user", "rename", "bob", f"rob@{DOMAIN}")
        expect_rooms(node, "user=rob", "banned domain own team")
        node.ctl("team", "leave", "crew", "rob")
        node.ctl("room", "remove", "own", "--yes")
        expect_rooms(node, "user=rob", "banned domain")


@case
def room_lists_and_searches_follow_changes():
    with new_node() as node:
        node.ctl("team", "join", "crew", "bob")
        for room, name in (("a", "Café Nord"), ("b", "Harbor"), ("c", "Nordic")):
            node.ctl("room", "add", room, "alice", "--name", name)
        bob = signed_in(node, "bob")
        expect_rooms(node, "search=NORD", "a c")
        expect_rooms(node, "search=conference", "")
        expect_rooms(node, "search=b@conference", "b")
        expect_found(bob, "nord cafe", "a")
        expect_found(bob, "", "a b c")

        node.ctl("room", "update", "b", "--name", "Nord Harbor")
        node.ctl("room", "update", "a", "--listed=false")
        node.ctl("room", "remove", "c", "--yes")
        node.ctl("room", "add", "d", "alice", "--name", "Nord", "--listed=false", "--team", "crew")
        for is_restarted in (False, True):
            if is_restarted:
                restart(node)
                bob = signed_in(node, "bob")
            expect_rooms(node, "", "a b d")
            expect_rooms(node, "search=nord", "a b d")
            expect_found(bob, "nord", "b d")
            expect_found(bob, "", "b d")
        node.ctl("team", "leave", "crew", "bob")
        expect_found(bob, "", "b")


@case
def guest_lists_follow_changes():
    with new_node() as node:
        for room in ("a", "b"):
            node.ctl("room", "add", room, "alice", "--members-only")

        def admit(room: str) -> str:
            return guests.admit(node, room, "alice", "Kim").address.partition("@")[0]

        def expect_guests(query: str, *names: str) -> None:
            expect((found := paged(node, "guests", "guest", query)) == sorted(names), query, found)

        first, second = admit("a"), admit("a")
        expect_guests("room=a", first, second)
        third = admit("b")
        node.ctl("user", "remove", second, "--yes")
        node.ctl("room", "remove", "b", "--yes")
        node.ctl("user", "rename", "alice", f"alicia@{DOMAIN}")
        for _ in range(2):
            expect_guests("", first)
            expect_guests("withEnded=true", first, third)
            expect_guests("withEnded=true&sponsor=alicia", first, third)
            expect_guests("withEnded=true&room=b", third)
            expect_guests("room=b")
            expect(int(ctl_json(node, "user", "count")["guests"]) == 2)
            restart(node)


@case
def lists_of_files_and_sessions_follow_changes():
    with new_node() as node:

        def upload(wire: Wire) -> str:
            return uploads.upload(node, wire, b"plan").split("/")[-2]

        def files(*options: str) -> list[str]:
            return [one["id"] for one in ctl_json(node, "file", "list", *options)["files"]]

        alice = signed_in(node, "alice")
        first = upload(alice)
        expect(files() == [first] and paged(node, "sessions", "user") == ["alice"])
        bob = signed_in(node, "bob")
        second, third = upload(bob), upload(alice)
        expect(paged(node, "sessions", "user") == ["alice", "bob"])
        node.ctl("user", "rename", "alice", f"alicia@{DOMAIN}")
        expect(paged(node, "sessions", "user") == ["bob"])
        node.ctl("file", "remove", second, "--yes")
        for _ in range(2):
            expect(files() == [third, second, first] and files("--removed") == [second])
            expect(files("--user", "alicia") == [third, first])
            restart(node)


if __name__ == "__main__":
    sys.exit(cases.main())
