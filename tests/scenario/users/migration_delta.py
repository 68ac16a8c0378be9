#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Later runs of `migrate cisco`, the forms of dumps, and users who have not moved yet."""

import contextlib
import csv
import functools
import io
import itertools
import json
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
import occupant
from admin.jobs import add_directory, contacts, document, user
from cases import case, expect
from people import bare
from release.stored_case import stored_by
from server import DOMAIN, Server
from users import cisco_database as cisco, client_view
from users.slapd import Slapd, person
from wire import CLIENT, show, signed_in

ALICE, BOB, CAROL = map(bare, ("alice", "bob", "carol"))
stack, numbers = contextlib.ExitStack(), itertools.count()


@functools.cache
def node():
    started = stack.enter_context(contextlib.closing(Server())).start()
    started.add_users("alice", "bob", "carol", "dave")
    return started


def old(name):
    return f"{name}@{cisco.ROOM_SERVICE}"


def migrate(*options, at=None, is_dated=True, **tables):
    """Each table is its rows, or the content of its file."""
    at = at or node()
    folder = at.folder / f"dump{next(numbers)}"
    folder.mkdir()
    for name, rows in tables.items():
        text = rows if isinstance(rows, str | bytes) else "".join(map(cisco.copy_text, rows))
        (folder / f"{name}.csv").write_bytes(text if isinstance(text, bytes) else text.encode())
    date = cisco.as_of_now() if is_dated else ()
    return document(at, "migrate", "cisco", folder, *date, *options)


def counted(report, column="imported"):
    return {kind: row[column] for kind, row in report["counts"].items() if row[column]}


def expect_notes(report, *texts):
    for text in texts:
        expect(any(text in note["reason"] for note in report["notes"]), text, report)


def room(name, at=None):
    """Its options, and its affiliations by local part."""
    shown = document(at or node(), "room", "show", name, "--consistent")
    return shown["options"], {m["user"].split("@")[0]: m["affiliation"] for m in shown["members"]}


def tables_of(name, subject, members, **options):
    return {
        "tc_rooms": [cisco.room_row(old(name), ALICE, subject, **options)],
        "tc_users": [cisco.member_row(old(name), bare(n), kind) for n, kind in members.items()],
    }


SPRING = {"alice": "owner", "bob": "member", "carol": "admin"}
AUTUMN = {"alice": "owner", "bob": "outcast", "dave": "member"}


@case
def a_ban_at_the_source_arrives_and_an_older_dump_does_not_lift_it():
    first = tables_of("hr", "Spring", SPRING, membersonly=0)
    second = tables_of("hr", "Autumn", AUTUMN, membersonly=1)
    migrate("--as-of", "2020-03-01", **first)
    bob, address = signed_in(node(), "bob"), f"hr@conference.{DOMAIN}"
    occupant.entered(bob, address, "Bob")
    occupant.say(bob, address, "in use")
    occupant.hear(bob, address, "in use")
    planned = migrate("--dry-run", **second)
    expect(room("hr")[1] == SPRING, "the dry run changed the room")
    report = migrate("--as-of", "2020-10-01T12:00:00+09:00", **second)
    expect(counted(report) == counted(planned) == {"rooms": 1, "room members": 3}, report, planned)
    expect(301 in occupant.codes(occupant.told(bob, address, "Bob", "unavailable")))
    bob.leave()
    (dump := node().folder / "tc_users.csv").write_text(cisco.copy_text(first["tc_users"][0]))
    undated = node().ctl("migrate", "cisco", dump, may_fail=True)
    expect(undated.returncode == 2 and "--as-of" in undated.stderr, undated.stderr)
    options, members = wanted = room("hr")
    expect(options["membersOnly"] and (options["subject"], members) == ("Autumn", AUTUMN), wanted)
    expect_notes(migrate("--as-of", "2020-09-30", **first), "a newer dump")
    migrate(tc_rooms=second["tc_rooms"])
    migrate(tc_rooms=f"room_jid,type,config\n{old('hr')},persistent,{second['tc_rooms'][0][4]}\n")
    migrate(**tables_of("other", "", SPRING))
    damaged = migrate(tc_users=cisco.copy_text(second["tc_users"][0]) + "cut\toff")
    expect_notes(damaged, "nobody is removed")
    expect(len(damaged["refused"]) == 1 and room("hr") == wanted, damaged, room("hr"))
    both = [cisco.member_row(old("hr"), f"{BOB}/phone", "member"), *second["tc_users"]]
    expect_notes(migrate(tc_users=both), "another row bans")
    expect(room("hr") == wanted, room("hr"))
    for when, text in (("2999-01-01", "in the future"), ("yesterday", "is not like")):
        expect(text in migrate("--as-of", when, **first)["error"]["message"], when)


@case
def what_was_changed_here_stays_and_is_reported():
    migrate(**tables_of("ops", "Spring", SPRING, roomname="Ops", membersonly=0))
    node().ctl("room", "update", "ops", "--name", "Ours", "--subject", "Ours")
    for name, affiliation in (("bob", "admin"), ("carol", "owner"), ("dave", "outcast")):
        node().ctl("room", "affiliate", "ops", bare(name), affiliation)
    alice = signed_in(node(), "alice", has_presence=False)
    alice.ask(
        "<query xmlns='jabber:iq:private'><storage xmlns='storage:bookmarks'/></query>", "set"
    )
    later = tables_of("ops", "Autumn", AUTUMN, roomname="Operations", membersonly=1)
    for _ in range(2):
        texts = ("roomname", "the subject", "is banned at", "was changed here", CAROL, "bookmark")
        expect_notes(migrate(**later), *texts)
        options, members = room("ops")
        expect(options["name"] == options["subject"] == "Ours" and options["membersOnly"], options)
        expect(members == SPRING | {"bob": "admin", "carol": "owner", "dave": "outcast"}, members)
    expect(not client_view.legacy_bookmarks(alice), "a deleted bookmark is back")
    alice.leave()
    node().ctl("room", "remove", "ops", "--yes")
    node().ctl("room", "add", "ops", "bob")  # replaces the tombstone
    report = migrate(**later)
    expect_notes(report, "then removed here")
    expect(not counted(report), report)


@case
def short_option_names_are_read_and_unknown_ones_open_nothing():
    def row(name, **changes):
        fields = {"persistent": 1, "open-membership": 1, "members-only": 0, "anonymous": 0,
                  "invite-role": "participant", "password": 0, "secret": "",
                  "subject-acl": "moderator", "moderated-room": 0} | changes  # fmt: skip
        return (old(name), ALICE, "", "persistent", occupant.form(fields), "", 0, 0)

    report = migrate(
        tc_rooms=[
            row("lobby"),
            row("vault", password=1, secret="sesame", anonymous=1, **{"moderated-room": 1}),
            row("odd", **{"members-only": "perhaps", "moderated-room": "perhaps"}),
        ]
    )
    expect_notes(report, "open-membership", "members-only", "moderated-room")
    for name, wanted in (
        ("lobby", {"listed", "nonAnonymous"}),
        ("vault", {"listed", "moderated"}),
        ("odd", {"membersOnly", "moderated", "nonAnonymous"}),
    ):
        found = {option for option, value in room(name)[0].items() if value is True}
        expect(found == wanted | {"persistent", "archived", "allowInvites"}, name, found)
    node().ctl("room", "affiliate", "vault", BOB, "member")
    expect_notes(migrate(tc_rooms=[cisco.room_row(old("vault"), ALICE, "")]), "roomsecret differs")
    bob, vault = signed_in(node(), "bob"), f"vault@conference.{DOMAIN}"
    expect(occupant.enter(bob, vault, "Bob").error is not None, "no password is needed")
    occupant.entered(bob, vault, "Bob", "<password>sesame</password>")
    bob.leave()


def saved(rows, separator, end):
    if separator is None:
        return "".join(map(cisco.copy_text, rows)).replace("\n", end)
    out = io.StringIO()
    csv.writer(out, delimiter=separator, lineterminator=end, quoting=csv.QUOTE_ALL).writerows(rows)
    return out.getvalue()


@case
def every_form_of_a_dump_gives_the_same_result():
    text, when = 'caf\u00e9; "a,b" \\ |\ttab\nline', "2020-03-01 10:00:00"
    tables = tables_of("forms", "\u00e9t\u00e9", SPRING, roomname="Caf\u00e9", membersonly=1)
    tables["tc_msgarchive"] = [cisco.room_message_row(1, when, old("forms"), BOB, text)]
    tables["jm"] = [cisco.chat_row(when, (ALICE, CAROL), text, "f1")]
    wanted = counted(migrate(**tables))
    forms = zip(
        itertools.product((None, ",", ";", "|", "\t"), ("\n", "\r\n", "\r")),
        itertools.cycle(
            ("utf-8", "utf-8-sig", "utf-16", "utf-16-be", "cp1252", "utf-16-le", "utf-8")
        ),
        itertools.cycle(itertools.product((True, False), (13, 12))),
        strict=False,
    )
    for form in forms:
        (separator, end), encoding, (has_header, columns) = form
        files = {}
        for name, rows in tables.items():
            width = columns if name == "tc_msgarchive" else None
            lines = [row[:width] for row in [cisco.columns(name)] * has_header + rows]
            files[name] = saved(lines, separator, end).encode(encoding)
        named = {"cp1252": "CP1252", "utf-16-be": "UTF-16BE", "utf-16-le": "UTF-16LE"}.get(encoding)
        report = migrate(*["--encoding", named] * bool(named), **files)
        expect("counts" in report and counted(report, "present") == wanted, form, report)
    rows = [cisco.chat_row(when, (ALICE, CAROL), "\U0001f600" * 30_000, f"w{n}") for n in range(4)]
    migrate(jm=rows)
    for shift in ("", "\n"):  # one of them splits a surrogate pair between two reads
        report = migrate(jm=(shift + saved(rows, None, "\n")).encode("utf-16"))
        expect(counted(report, "present") == {"messages": 4}, report)


@case
def the_settings_of_users_from_ldap_follow_the_source():
    with contextlib.closing(Slapd([person(name) for name in ("ann", "ben", "cy")])) as slapd:
        slapd.start()
        node().ctl("template", "add", "staff", "--home-cluster", "--im-enabled")
        add_directory(node(), "corp", slapd, "--template", "staff")
        node().ctl("ldap", "sync", "corp")
        node().ctl("user", "update", "cy", "--calendar-presence")
        head = "USER ID,LAST NAME,IM ENABLED,CALENDAR PRESENCE\n"
        first = head + "ann,Other,f,f\nben,Other,t,t\ncy,Other,t,f\n"
        report = migrate("--as-of", "2020-01-01", "--not-moved", enduser=first)
        expect_notes(report, "left so: calendar_presence")
        node().ctl("ldap", "sync", "corp")

    def settings():
        entries = [user(node(), name) for name in ("ann", "ben", "cy")]
        expect(all(e["notMoved"] and e["lastName"] != "Other" for e in entries), entries)
        return [(entry["imEnabled"], entry["calendarPresence"]) for entry in entries]

    expect(settings() == [(False, False), (True, True), (True, True)], settings())
    migrate(enduser=head + "ann,Other,t,\nben,Other,f,\n")
    expect_notes(migrate("--as-of", "2020-01-01", enduser=first), "a newer dump")
    expect(settings() == [(True, False), (False, True), (True, True)], settings())


@case
def contacts_follow_the_source_unless_they_were_changed_here():
    def lists(nickname, *groups):
        rows = itertools.product(("p", "q", "r"), groups)
        return "".join(f"bob,{DOMAIN},{c},{DOMAIN},{nickname},{group}\n" for c, group in rows)

    node().add_users("p", "q", "r")
    migrate(contacts=lists("Old", "Team"))
    bob = signed_in(node(), "bob", has_presence=False)
    for name, change in (("q", "name='Mine'"), ("r", "subscription='remove'")):
        bob.ask(
            f"<query xmlns='jabber:iq:roster'><item jid='{bare(name)}' {change}/></query>", "set"
        )
    bob.leave()
    report = migrate(contacts=lists("New", "Team", "More"))
    expect_notes(report, "group was changed", "nickname was changed", "was deleted here")
    expect_notes(migrate("--as-of", "2020-01-01", contacts=lists("Old", "Past")), "a newer dump")
    wanted = {"p": ("to", "New", ["More", "Team"]), "q": ("to", "Mine", ["More"])}
    expect(contacts(node(), "bob") == wanted, contacts(node(), "bob"))


@case
def what_was_deleted_at_the_source_stays_and_is_reported():
    many = [f"c{n}" for n in range(450)]  # more than two pages of the node's answer

    def tables(users, rooms, rows):
        return {
            "enduser": "USER ID,LAST NAME\n" + "".join(f"{name},Name\n" for name in users),
            "tc_rooms": [row for name in rooms for row in tables_of(name, "", {})["tc_rooms"]],
            "contacts": "".join(f"{u},{DOMAIN},{c},{DOMAIN},,{group}\n" for u, c, group in rows),
        }

    def absent(*options, **files):
        path = at.folder / f"report{next(numbers)}"
        migrate("--report", path, *options, at=at, **files)
        lines = map(json.loads, path.read_text().splitlines())
        return sorted(line["item"] for line in lines if "only an earlier" in line["reason"])

    with contextlib.closing(Server()) as at:
        at.start().add_users("local")
        at.ctl("room", "add", f"own@{occupant.SERVICE}", "local")
        kept = [("ann", "ben", "Team"), ("ben", "ann", ""), ("ann", "cy", "New")]
        gone = [("ann", "cy", "Old"), ("cy", "ann", "Team"), *(("ben", c, "Team") for c in many)]
        first = tables(["ann", "ben", "cy"], ["ops", "closed"], kept + gone)
        later = tables(["ann", "ben"], ["ops"], kept)
        expect(absent("--as-of", "2020-01-01", **first) == [])
        own = at.folder / "own.csv"
        own.write_text(f"ann,{DOMAIN},local,{DOMAIN},,Mine\nann,{DOMAIN},ben,{DOMAIN},,Mine\n")
        at.ctl("bulk", "import-contacts", own)
        before = contacts(at, "ben")
        ann, ben, cy = map(bare, ("ann", "ben", "cy"))
        wanted = [cy, f"closed@{occupant.SERVICE}", f"{cy} of {ann} in Old", f"{ann} of {cy}"]
        wanted += [f"{bare(name)} of {ben}" for name in many]
        for _ in range(2):
            found = absent(**later)
            expect(found == sorted(wanted), set(found) ^ set(wanted))
        expect(contacts(at, "ben") == before and user(at, "cy") and room("closed", at))
        expect(absent(enduser=later["enduser"]) == [cy])
        expect(absent("--as-of", "2020-01-01", **later) == [], "an older dump lacks newer items")
        expect(absent(contacts="", tc_rooms="") == [], "an empty file lacks everything")
        at.ctl("user", "rename", "cy", "cyril")
        expect(absent(**first) == [])


@case
def a_message_to_a_user_who_has_not_moved_bounces():
    alice, export = signed_in(node(), "alice"), "USER ID,LAST NAME\numa,U\nvic,V\n"

    def bounces(name):
        alice.message(bare(name), "hello")
        alice.message(bare("nobody"), "fence")
        error = alice.until(lambda e: e.tag == CLIENT + "message" and e.get("type") == "error")
        if error.get("from") == bare("nobody"):
            return False
        expect("has not moved" in show(error) and "service-unavailable" in show(error), show(error))
        alice.until(lambda e: e.get("from") == bare("nobody"))
        return True

    migrate("--not-moved", enduser=export)
    node().ctl("user", "rename", "vic", "victor")
    expect(bounces("uma") and bounces("victor") and not bounces("carol"))
    expect("not moved yet" in node().ctl("user", "show", "uma").stdout)
    refused = node().ctl("message", "send", "--user", "uma", "hello", may_fail=True)
    expect("has not moved" in refused.stdout + refused.stderr, refused)
    node().ctl("bulk", "update", "--where", f"address=*@{DOMAIN}", "--not-moved", "false")
    migrate("--not-moved", enduser=export)
    expect(not bounces("uma") and not bounces("victor"))
    (node().folder / "back.csv").write_text("USER ID,NOT MOVED\numa,t\n")
    node().ctl("bulk", "update", node().folder / "back.csv")
    expect(bounces("uma") and not bounces("victor"))
    alice.leave()


def prepare_migration(earlier):
    earlier.add_users("alice", "bob", "carol")
    migrate(at=earlier, is_dated=False, **tables_of("hr", "Spring", SPRING, membersonly=0))


@case
def a_migration_of_release_0_3_0_is_continued():
    with stored_by("0.3.0", prepare_migration) as (upgraded, _):
        expect(counted(migrate(at=upgraded, **tables_of("hr", "Spring", AUTUMN, membersonly=1))))
        options, members = room("hr", upgraded)
        expect(options["membersOnly"] and members == SPRING | AUTUMN, options, members)


if __name__ == "__main__":
    sys.exit(cases.main(stack.close))
