#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Lists and findings that a node answers from its memory follow each change, and a restart."""

import contextlib
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect
from server import DOMAIN, Server, free_address
from telephony.provisioning import Axl, Telephony, add_app_user, ctl_json, findings
from wire import signed_in


def restart(node):
    node.stop()
    node.start()


def short(addresses):
    return [address.partition("@")[0] for address in addresses]


def note(node, user):
    wire = signed_in(node, user)
    wire.message(wire.jid, "memo")
    wire.wait_message("memo")
    wire.leave()


@case
def retentions_and_purges_are_listed():
    def expect_listed(retentions, purged):
        archives = ctl_json(node, "archive", "list").get("archives", [])
        hidden = ctl_json(node, "deleted", "list")["expired"]
        expect(short(a["name"] for a in archives) == retentions.split(), archives)
        expect(short(hidden.get("purged", [])) == purged.split(), hidden)
        expect(int(hidden.get("messages", 0)) == len(purged.split()), hidden)

    with contextlib.closing(Server()) as node:
        node.start().add_users("ann", "bob", "cy", "dan")
        node.ctl("team", "join", "Plain", "ann", "bob", "cy", "dan")
        node.ctl("team", "join", "Retail")
        node.ctl("archive", "keep", 30, "@Retail")
        node.ctl("room", "add", "desk", "ann")
        for user in ("bob", "cy"):
            note(node, user)
        expect_listed("Retail", "")
        node.ctl("archive", "keep", 90, "ann", f"desk@conference.{DOMAIN}")
        node.ctl("team", "join", "Retail", "bob")  # his older message is kept forever
        node.ctl("archive", "purge", "cy", "--yes")
        expect_listed("Retail ann bob desk", "cy")
        node.ctl("user", "rename", "ann", "zoe")
        node.ctl("user", "rename", "cy", "abe")
        node.ctl("user", "remove", "bob", "--yes")
        expect_listed("Retail desk zoe", "abe")
        node.ctl("deleted", "restore", "user", "bob")
        expect_listed("Retail bob desk zoe", "abe")
        restart(node)
        expect_listed("Retail bob desk zoe", "abe")
        node.ctl("deleted", "restore", "archive", "abe")
        node.ctl("archive", "keep", "standard", "zoe", "--yes")
        expect_listed("Retail bob desk", "")


@case
def users_without_a_line_are_named():
    def expect_named(text):
        seen = findings(node, "phone").get("phone.lines", "")
        expect(text in seen.replace(" with publish_phone_presence but without a line", ""), seen)
        expect(bool(text) == bool(seen), seen)

    with contextlib.closing(Telephony()) as node:
        node.start()
        node.ctl("trunk", "add", "central", "--destination", free_address(), "--publish")
        expect_named("")
        for n in range(7):
            node.ctl("user", "add", "--entry", f"u{n}", "--publish-phone-presence")
        expect_named("7 users: u0, u1, u2, u3, u4, ...")
        node.ctl("line", "add", "100", "--user", "u0", "--user", "u1")
        node.ctl("user", "disable", "u2")
        node.ctl("user", "remove", "u3", "--yes")
        node.ctl("user", "update", "u4", "--publish-phone-presence", "false")
        node.ctl("user", "rename", "u1", "a1")
        expect_named("2 users: u5, u6")
        restart(node)
        expect_named("2 users: u5, u6")
        node.ctl("line", "remove", "100", "--yes")
        expect_named("4 users")


@case
def users_who_need_plain_are_counted():
    with contextlib.closing(Server()) as node:
        node.start().add_users("ann", "bob", "cy")
        node.ctl("setting", "set", "auth.plain", "false")
        expect("auth.plain" not in findings(node, "auth"))
        node.ctl("setting", "set", "auth.scram_mechanisms", "none", "--yes")
        expect(f"3, such as ann@{DOMAIN}" in findings(node, "auth")["auth.plain"])
        node.ctl("user", "disable", "ann")
        node.ctl("user", "rename", "bob", "zoe")
        expect(f"2, such as cy@{DOMAIN}" in findings(node, "auth")["auth.plain"])


@case
def open_rooms_of_teams_are_named():
    def named():
        checked = ctl_json(node, "check", "rooms")["findings"]
        text = "".join(f["seen"] for f in checked if f["id"] == "rooms.open_team_rooms")
        return short(text.partition(":")[2].split())

    with contextlib.closing(Server()) as node:
        node.start().add_users("ann")
        node.ctl("team", "join", "Retail", "ann")
        expect(named() == [])
        for room in ("desk", "floor", "hall"):
            node.ctl("room", "add", room, "ann", "--team", "Retail")
            node.ctl("room", "update", room, "--members-only", "false")
        expect(named() == ["desk", "floor", "hall"], named())
        node.ctl("room", "update", "desk", "--members-only")
        node.ctl("room", "remove", "hall", "--yes")
        expect(named() == ["floor"], named())
        restart(node)
        expect(named() == ["floor"], named())


@case
def a_long_axl_list_has_each_user_once():
    def listed(criteria, **page):
        found = axl.listUser(searchCriteria=criteria, returnedTags={"userid": ""}, **page)
        return [record.findtext("userid") for record in found]

    names = [f"u{n:04}" for n in range(2400)]
    with contextlib.closing(Server()) as node:
        node.start()
        rows = "".join(f"{name},{name},D{n % 2}\n" for n, name in enumerate(names))
        (node.folder / "users.csv").write_text("USER ID,LAST NAME,DEPARTMENT\n" + rows)
        node.ctl("bulk", "insert", node.folder / "users.csv")
        add_app_user(node, "axl", "axl")
        axl = Axl(node)
        expect(listed({"userid": "%"}) == listed({"lastName": "U%"}) == names)
        for criteria in ({"userid": "%"}, {"userid": "u%"}, {}):
            expect(listed(criteria, skip=245, first=300) == names[245:545], criteria)
            expect(listed(criteria, skip=2150) == names[2150:], criteria)
            expect(listed(criteria, skip=2400) == [], criteria)
        expect(listed({"department": "D1"}, skip=1190) == names[1::2][1190:])
        expect(listed({"userid": "%9"}, skip=3, first=200) == names[9::10][3:203])


if __name__ == "__main__":
    sys.exit(cases.main())
