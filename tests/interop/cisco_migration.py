#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Cisco's tables are loaded into PostgreSQL, dumped by psql and migrated; slixmpp then sees the
rooms and the history."""

import contextlib
import datetime
import functools
import json
import pathlib
import re
import sys
import tarfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
from slixmpp import JID
from slixmpp.exceptions import PresenceError

import cases
import occupant
from cases import case, expect, wait_for
from compliance.postgresql import PostgreSQL
from messages import archive_query
from people import bare
from server import DOMAIN, Server
from slixperson import LIMIT_S, Client, close, server
from tools import manual
from users import cisco_database as cisco, client_view as view
from wire import CLIENT, signed_in

Client.PLUGINS += ("xep_0045",)
ALICE, BOB, CAROL, DAVE, ERIN = map(bare, ("alice", "bob", "carol", "dave", "erin"))
OLD, NEW = f"ops@{cisco.ROOM_SERVICE}", f"ops@conference.{DOMAIN}"
TWIN, AD_HOC = "ops@pchat.example.com", f"chat1@{cisco.ROOM_SERVICE}"
AWKWARD, LONG = ' tab\t"quote", back\\slash\nline <&> 계약 ', "long " * 1000
FORMATS = {
    "csv_header": "WITH (FORMAT csv, HEADER)",
    "csv": "WITH (FORMAT csv)",
    "text": "",
    "text_header": "WITH (HEADER)",
}
started = contextlib.ExitStack()
started.callback(close)


def at(minute, fraction=""):
    return f"2020-03-01 10:{minute:02}:00{fraction}"


def both_directions(minute, sender, recipient, text, name=""):
    parties = (f"{sender}/jabber", recipient)
    delivered = (parties[0], f"{recipient}/jabber")
    return [
        cisco.chat_row(at(minute, ".02"), delivered, text, name, "O"),
        cisco.chat_row(at(minute), parties, text, name),
    ]


def recent(minute, nick, text):
    return (minute, OLD, at(minute, ".3"), cisco.stanza(f"{OLD}/{nick}", OLD, text, "groupchat"))


ROWS = {
    "tc_rooms": [
        cisco.room_row(OLD, DAVE, "Plans & " + "more " * 60, roomname="Opérations", membersonly=1,
                       publicroom=0, whois="anyone", passwordprotectedroom=1, roomsecret="k,ey",
                       unheard_of=1),
        cisco.room_row(TWIN, DAVE, "", roomname="Other"),
        cisco.room_row(AD_HOC, BOB, "", "ad-hoc"),
    ],
    "tc_users": [
        cisco.member_row(OLD, ALICE, "owner"),
        cisco.member_row(OLD, f"{BOB}/jabber", "member", "participant"),
        cisco.member_row(OLD, CAROL, "outcast"),
        cisco.member_row(OLD, DAVE, "none"),
        cisco.member_row(OLD, ERIN, "admin"),
        cisco.member_row(TWIN, DAVE, "owner"),
    ],
    "tc_msgarchive": [
        cisco.room_message_row(3, at(2), OLD, f"{BOB}/jabber", "then this"),
        cisco.room_message_row(2, at(2), OLD, f"{ALICE}/jabber", AWKWARD),
        cisco.room_message_row(1, at(1), OLD, f"{BOB}/jabber", "first"),
        cisco.room_message_row(1, at(1), TWIN, f"{DAVE}/jabber", "elsewhere"),
        cisco.room_message_row(1, at(1), AD_HOC, f"{BOB}/jabber", "gone"),
    ],
    "tc_messages": [recent(2, "Bob", "then this"), recent(3, "Bob", "only recent")],
    "jm": [
        *both_directions(9, BOB, ALICE, LONG, "m9"),
        *both_directions(5, ALICE, BOB, "ok"),
        *both_directions(5, ALICE, BOB, "ok"),
        *both_directions(1, "Alice@" + DOMAIN, BOB, AWKWARD, "m1"),
        cisco.chat_row(at(30), (f"{ALICE}/jabber", f"{BOB}/phone"), AWKWARD, "m1", "O"),
        *both_directions(3, ERIN, ALICE, "from a later wave", "m3"),
        cisco.chat_row(at(4), ("pat@partner.example/x", ALICE), "federated", "m4"),
        cisco.chat_row(at(6), (f"{ALICE}/jabber", BOB), ""),
        cisco.chat_row(at(7), (f"{ALICE}/jabber", f"{OLD}/Bob"), "whispered"),
    ],
}  # fmt: skip
CHAT = [(1, ALICE, AWKWARD), (5, ALICE, "ok"), (5, ALICE, "ok"), (9, BOB, LONG)]
ROOM_HISTORY = [
    (1, "Bob", "first"),
    (2, "Alice", AWKWARD),
    (2, "Bob", "then this"),
    (3, "Bob", "only recent"),
]


@functools.cache
def dumps():
    """A folder for each format."""
    folders = {name: server().folder / name for name in FORMATS}
    with contextlib.closing(PostgreSQL(server().pki)) as postgresql:
        script = cisco.SCHEMA
        for table, rows in ROWS.items():
            script += f"COPY {table} FROM STDIN;\n{''.join(map(cisco.copy_text, rows))}\\.\n"
        for name, folder in folders.items():
            folder.mkdir()
            for table in cisco.TABLES:
                script += f"\\copy {table} TO '{folder}/{table}.dump' {FORMATS[name]}\n"
        postgresql.sql(script)
    return folders


def migrate(*arguments, status=0):
    arguments = (*cisco.as_of_now(), *arguments)
    done = server().ctl("migrate", "cisco", *arguments, "-o", "json", may_fail=True)
    expect(done.returncode == status, done.returncode, done.stdout, done.stderr)
    return json.loads(done.stdout)


def counts(report, column):
    return {kind: row[column] for kind, row in report["counts"].items() if row[column]}


@functools.cache
def first_wave():
    planned = migrate(dumps()["csv_header"], "--dry-run")
    expect(NEW not in server().ctl("room", "list").stdout, "the dry run made a room")
    report = migrate(dumps()["csv_header"], "--report", server().folder / "report.jsonl")
    expect(planned["counts"] == report["counts"], planned, report)
    return report


def minute_of(stamp):
    minutes = (stamp - datetime.datetime(2020, 3, 1, 10, tzinfo=datetime.UTC)).total_seconds() / 60
    return round(minutes, 1)


async def archive(client, **filters):
    result = await client.plugin["xep_0313"].retrieve(rsm={"max": 50}, **filters)
    found = (message["mam_result"]["forwarded"] for message in result["mam"]["results"])
    return [
        (minute_of(f["delay"]["stamp"]), f["stanza"]["from"], f["stanza"]["body"]) for f in found
    ]


async def chats(name, **filters):
    client = await Client(name).enter()
    rows = await archive(client, **filters)
    await client.leave()
    return [(minute, sender.bare, text) for minute, sender, text in rows]


def bookmarks(name):
    wire = signed_in(server(), name, has_presence=False)
    found = view.legacy_bookmarks(wire)
    wire.leave()
    return found


def write_dump(name, *rows):
    path = server().folder / name
    path.write_text("".join(row if isinstance(row, str) else cisco.copy_text(row) for row in rows))
    return path


@case
def the_report_accounts_for_every_row():
    report = first_wave()
    wanted = {"rooms": 2, "room members": 5, "room messages": 5, "messages": 7}
    expect(counts(report, "imported") == wanted, report)
    skipped = counts(report, "skipped")
    expect(sum(wanted.values()) + sum(skipped.values()) == sum(map(len, ROWS.values())), report)
    lines = [json.loads(line) for line in (server().folder / "report.jsonl").open()]
    expect(sum(line["result"] == "skipped" for line in lines) == sum(skipped.values()), lines)
    expect(all(line["line"] > 1 and line["reason"] for line in lines), lines)
    for text in ("unheard_of", "the new address is ops-", "only members may", "no bookmark"):
        expect(any(text in note["reason"] for note in report["notes"]), text, report)


@case
def every_format_gives_the_same_rows():
    imported = counts(first_wave(), "imported")
    for folder in dumps().values():
        again = migrate(folder)
        expect(not counts(again, "imported") and counts(again, "present") == imported, again)
    together = migrate(*dumps().values())
    expect(not counts(together, "imported"), together)


@case
async def rooms_keep_their_options_members_and_history():
    first_wave()
    alice, carol, dave = [await Client(name).enter() for name in ("alice", "carol", "dave")]
    rooms, room = alice.plugin["xep_0045"], JID(NEW)
    _, subject, _, history = await rooms.join_muc_wait(
        room, "A", password="k,ey", maxstanzas=20, timeout=LIMIT_S
    )
    expect(subject["subject"] == "Plans & " + "more " * 60, subject)
    expect(subject["from"].resource == "Founder", subject)
    seen = [(minute_of(m["delay"]["stamp"]), m["from"].resource, m["body"]) for m in history]
    expect(seen == ROOM_HISTORY, seen)
    archived = [(m, sender.resource, text) for m, sender, text in await archive(alice, jid=room)]
    expect(archived == ROOM_HISTORY, archived)
    form = (await rooms.get_room_config(room)).get_values()
    options = {"roomname": "Opérations", "membersonly": True, "publicroom": False,
               "whois": "anyone", "persistentroom": True, "roomsecret": "k,ey"}  # fmt: skip
    expect(all(form[f"muc#roomconfig_{key}"] == value for key, value in options.items()), form)
    for kind, user in {"owner": ALICE, "admin": ERIN, "member": BOB, "outcast": CAROL}.items():
        expect(await rooms.get_affiliation_list(room, kind) == [user], kind)
    for client, condition in ((carol, "forbidden"), (dave, "registration-required")):
        try:
            await client.plugin["xep_0045"].join_muc_wait(
                room, "X", password="k,ey", timeout=LIMIT_S)
            raise AssertionError(f"{client.boundjid} entered")
        except PresenceError as error:
            expect(error.condition == condition, error.condition)
    for client in (alice, carol, dave):
        await client.leave()
    expect(bookmarks("bob") == {NEW: ("Opérations", False, [("nick", "Bob")])}, bookmarks("bob"))
    expect(not bookmarks("carol"), "an outcast has a bookmark")


@case
async def conversations_keep_their_times():
    first_wave()
    expect(await chats("bob") == CHAT, await chats("bob"))
    others = [(3, ERIN, "from a later wave"), (4, "pat@partner.example", "federated")]
    expect(await chats("alice") == sorted(CHAT + others), await chats("alice"))
    period = {"start": "2020-03-01T10:02:00Z", "end": "2020-03-01T10:05:00Z"}
    expect(await chats("alice", with_jid=JID(BOB), **period) == CHAT[1:3])


@case
async def a_later_wave_gets_its_side_and_its_bookmarks():
    first_wave()
    server().add_users("erin")
    wire = signed_in(server(), "erin", has_presence=False)
    wire.ask(
        "<query xmlns='jabber:iq:private'><storage xmlns='storage:bookmarks'>"
        f"<conference jid='{OLD}' name='Mine'><nick>E</nick></conference></storage></query>",
        "set",
    )
    wire.leave()
    report = migrate(dumps()["text"])
    expect(counts(report, "imported") == {"room members": 1, "messages": 1}, report)
    expect(await chats("erin") == [(3, ERIN, "from a later wave")])
    expect(await chats("alice", with_jid=JID(ERIN)) == [(3, ERIN, "from a later wave")])
    expect(bookmarks("erin") == {NEW: ("Mine", False, [("nick", "E")])}, bookmarks("erin"))


def audited(*criteria):
    done = server().ctl("compliance", "search", *criteria, "-o", "json")
    return sorted(message["text"] for message in json.loads(done.stdout)["messages"])


@case
async def older_history_goes_to_its_place_and_deleted_history_stays_away():
    server().add_users("fay", "gus")
    fay, gus, other = bare("fay"), bare("gus"), "x@y.example"
    migrate(write_dump("jm-new.txt", cisco.chat_row(at(20), (fay, other), "newer")))
    old = write_dump(
        "jm-old.txt",
        cisco.chat_row(at(10), (gus, fay), "older", "o1"),
        cisco.chat_row(at(11), (fay, gus), "regretted", "o2"),
    )
    wire = signed_in(server(), "fay", has_presence=False)
    wire.message(gus, "live")
    wait_for("the live message", lambda: len(wire.archive()) == 2)
    migrate(old)
    saved = server().folder / "fay.xml"
    server().ctl("archive", "export", saved, "fay")
    wire.message(gus, "retraction", extra="<retract xmlns='urn:xmpp:message-retract:1' id='o2'/>")
    wanted = ["older", None, "newer", "live", "retraction"]

    def texts():
        return [message.findtext(CLIENT + "body") for _, message in wire.archive()]

    wait_for("the retraction", lambda: texts() == wanted)
    ids = "</value><value>".join(row[0] for row in wire.archive()[3::-3])
    expect(archive_query.texts(archive_query.query(wire, fields={"ids": ids})) == ["older", "live"])
    for is_purged in (False, True):
        if is_purged:
            server().ctl("archive", "purge", "fay", "--yes")
        expect(not counts(migrate(old), "imported"))
        server().ctl("user", "import", saved, "--merge")
        expect(texts() == ([] if is_purged else wanted), texts())
    wire.leave()
    server().ctl("user", "remove", "fay", "--erase", "--yes")
    migrate(old, write_dump("jm-late.txt", cisco.chat_row(at(12), (fay, gus), "late", "o3")))
    expect(await chats("gus") == [], "an erased user's messages are back")


@case
def a_merge_finishes_the_import_of_an_erased_user():
    server().add_users("una")
    rows = (cisco.chat_row(at(n), (bare("una"), "x@y.example"), f"una{n}") for n in (1, 2))
    migrate(write_dump("jm-una.txt", *rows))
    whole, part, after = (server().folder / f"una{n}.xml" for n in range(3))
    server().ctl("archive", "export", whole, "una")
    server().ctl("user", "remove", "una", "--erase", "--yes")
    part.write_text(re.sub("(?s)(</result>).*</result>", r"\1", whole.read_text()))
    server().ctl("user", "import", part)  # what an interrupted import has stored
    server().ctl("user", "import", whole, "--merge")
    server().ctl("archive", "export", after, "una")
    expect(re.findall("una[12]", after.read_text()) == ["una1", "una2"], after.read_text())


@case
def all_of_jm_reaches_the_auditor():
    first_wave()
    gone, chat = (f"gone1@{DOMAIN}/j", f"gone2@{DOMAIN}"), f"chat2@{cisco.ROOM_SERVICE}"
    delay = "<delay xmlns='urn:xmpp:delay' stamp='2020-03-01T10:40:00Z'/></message>"
    replayed = cisco.group_rows(at(50), chat, ALICE, [CAROL], "audit ad hoc", "a1")[1]
    path = write_dump(
        "jm-audit.txt",
        *cisco.group_rows(at(40), chat, ALICE, [ALICE, BOB], "audit ad hoc", "a1"),
        [
            *(v.replace("</message>", delay) if isinstance(v, str) else v for v in replayed[:-1]),
            "H",
        ],
        *cisco.group_rows(at(41), OLD, ALICE, [BOB], "audit only in jm", "a2"),
        *cisco.group_rows(at(1), OLD, BOB, [ALICE], "first", "g1"),
        cisco.chat_row(at(42), gone, "audit: don\u2019t tell \u0130stanbul"),
    )
    expect(not counts(migrate(path), "skipped"))
    expect(len(audited("audit")) == 3, audited("audit"))
    for name in ("alice", "bob", "carol"):
        expect(audited("--user", name, "--room", chat) == ["audit ad hoc"], name)
    expect(len(audited("don't tell", "istanbul")) == 1)
    server().add_users("ned")
    server().ctl("user", "rename", "ned", "edward")
    invite = "<x xmlns='http://jabber.org/protocol/muc#user'><invite><reason>merger</reason>"
    row = cisco.chat_row(at(43), (bare("ned"), chat), "")
    late = cisco.chat_row(at(59), (bare("ned"), gone[1]), "offline", "a5", "O")
    legacy = "<x xmlns='jabber:x:delay' stamp='20200301T10:45:00'/><active"

    def changed(row, text):
        return [v.replace("<active", text) if isinstance(v, str) else v for v in row]

    agreed = [cisco.group_rows(at(44), chat, by, [BOB, CAROL], "agreed", by) for by in (BOB, DAVE)]
    rows = [changed(row, invite + "</invite></x><active"), *agreed[0][1:], *agreed[1][1:]]
    migrate(write_dump("jm-more.txt", *rows, changed(late, legacy)))
    sent = cisco.chat_row(at(45), (bare("ned"), gone[1]), "offline", "a5")
    migrate(write_dump("jm-sent.txt", sent))
    expect(len(audited("agreed")) == 2 and len(audited("merger")) == 1)
    expect(audited("--user", "edward") == ["", "offline"], audited("--user", "edward"))
    wanted = sorted(["audit only in jm", "whispered", *(text for _, _, text in ROOM_HISTORY)])
    for room in (OLD, NEW):
        expect(audited("--room", room) == wanted, room, audited("--room", room))


@case
async def a_repetition_does_not_undo_what_was_done_here():
    server().add_users("jo", "kim", "lee")
    jo, kim, lee = map(bare, ("jo", "kim", "lee"))
    old, new = (f"kept@{domain}" for domain in (cisco.ROOM_SERVICE, f"conference.{DOMAIN}"))
    files = (
        write_dump("tc_rooms-2.txt", cisco.room_row(old, jo, "", membersonly=1)),
        write_dump("tc_users-2.txt", *(cisco.member_row(old, u, "owner") for u in (jo, kim))),
        write_dump(
            "jm-2.txt",
            cisco.chat_row(at(1), (jo, lee), "private", "p1"),
            cisco.chat_row(at(2), (lee, jo), "answer", "p2"),
        ),
    )
    migrate(*files)
    expect(bookmarks("kim")[new][1], "the bookmark does not join")
    other_direction = cisco.chat_row(at(1, ".001"), (jo, lee), "private", "p1", "O")
    expect(counts(migrate(write_dump("jm-3.txt", other_direction)), "present") == {"messages": 1})
    server().ctl("room", "affiliate", new, kim, "none")
    server().ctl("user", "remove", "lee", "--yes")
    server().add_users("lee")
    expect(not counts(migrate(*files), "imported"))
    expect(await chats("lee") == [], "the new holder of the address got the former one's chats")
    server().ctl("room", "remove", new, "--yes")
    expect(not counts(migrate(*files), "imported"))

    namesake = write_dump("tc_rooms-3.txt", cisco.room_row("kept@pchat.example.com", jo, ""))
    report = migrate(namesake, write_dump("tc_users-3.txt"))
    notes = " ".join(note["reason"] for note in report["notes"])
    expect("the new address is kept-" in notes and "has no rows" in notes, report)
    expect(counts(report, "imported") == {"rooms": 1}, report)


@case
async def text_that_is_only_in_the_stanza_is_kept():
    server().add_users("max")
    row = list(cisco.chat_row(at(1), ("x@y.example", bare("max")), "inside"))
    row[row.index("inside")] = ""
    migrate(write_dump("jm-4.txt", row))
    expect(await chats("max") == [(1, "x@y.example", "inside")])


@case
def a_migration_and_a_feed_do_not_copy_each_others_rows():
    with contextlib.ExitStack() as stack:
        node = stack.enter_context(contextlib.closing(Server())).start()
        node.add_users("alice", "bob")
        node.ctl("setting", "set", "compliance.record_all", "true")
        database = stack.enter_context(contextlib.closing(PostgreSQL(node.pki))).create("im")
        old = cisco.copy_text(cisco.chat_row(at(1), (ALICE, BOB), "old"))
        database.sql(f"{cisco.SCHEMA}\nCOPY jm FROM STDIN;\n{old}\\.\n")
        database.feed(node, "add", "--outbound-rows", "true", "--recipient-rows", "true")
        alice, folder = signed_in(node, "alice"), node.folder / "dumps"

        def fed(text):
            return int(database.sql(f"SELECT count(*) FROM jm WHERE body_string = '{text}'"))

        occupant.say(alice, occupant.create(alice), "in our room")
        alice.message(BOB, "before")
        wait_for("the rows", lambda: fed("before") and fed("in our room"), 60)
        folder.mkdir()
        for table in cisco.TABLES:
            database.sql(f"\\copy {table} TO '{folder}/{table}.csv' WITH (FORMAT csv, HEADER)")
        report = json.loads(node.ctl("migrate", "cisco", folder, "-o", "json").stdout)
        expect(counts(report, "imported") == {"messages": 1}, report)
        expect(counts(report, "skipped")["rooms"] == 1, report)
        alice.message(BOB, "after")
        wait_for("the later row", lambda: fed("after"), 60)
        expect(fed("old") == 1, "the feed has sent an imported message")
        alice.leave()


@case
def bad_rows_are_refused_with_their_line():
    parties = (CAROL, DAVE)
    path = write_dump(
        "jm-bad.txt",
        cisco.chat_row(at(1), parties, "good"),
        cisco.chat_row("01/03/2020 10:00:00", parties, "date style"),
        cisco.chat_row("2999-01-01 00:00:00", parties, "future"),
        cisco.chat_row(at(2), ("a b@c", DAVE), "address"),
        cisco.chat_row(at(3), parties, "x" * 300_000),
        "cut\toff",
    )
    report = migrate(path, status=1)
    reasons = {row["line"]: row["reason"] for row in report["refused"]}
    wanted = {2: "DateStyle", 3: "future", 4: "sender", 5: "400 KB", 6: "columns"}
    expect(reasons.keys() == wanted.keys() and all(wanted[n] in reasons[n] for n in wanted), report)
    expect(counts(report, "imported") == {"messages": 1}, report)
    for name, content, text in (
        ("jm-header.csv", "to_jid,from_jid\n", "jm-header.csv:1: the header lacks the column"),
        ("tc_users-short.csv", "a@b,c@d\n", "tc_users-short.csv:1: tc_users has 7 columns"),
        ("jm.gz", "\x1f\0", "compressed"),
    ):
        error = migrate(write_dump(name, content), status=1)["error"]
        expect(text in error["message"], error)


@case
def a_dump_larger_than_the_sort_buffer_arrives_in_order():
    """Two rows for each of 150,000 messages, the newest first."""
    server().add_users("hal", "ida")
    begin, count = datetime.datetime(2020, 1, 1, tzinfo=datetime.UTC), 150_000
    rows = (
        cisco.chat_row(begin + datetime.timedelta(seconds=n), (bare("hal"), bare("ida")), f"{n}",
                       f"m{n}", direction)
        for n in reversed(range(count))
        for direction in "OI"
    )  # fmt: skip
    report = migrate(write_dump("jm-large.txt", *rows))
    expect(counts(report, "imported") == counts(report, "skipped") == {"messages": count}, report)
    wire = signed_in(server(), "ida", has_presence=False)
    found = view.archive(wire, start="2020-01-02T00:00:00Z", end="2020-01-02T00:00:02Z")
    expect([text for _, _, text in found] == ["86400", "86401", "86402"], found)
    wire.leave()


@case
def the_commands_of_the_manual():
    def run(heading, *steps, **values):
        place = f"deploy/migration.md#{heading}"
        lines = [line for step in steps or [None] for line in manual.commands(place, step)]
        psql = " ".join(map(str, database.command()))
        lines = manual.adapted(lines, values) if values else lines
        manual.run(node, lines, prelude=f'psql() {{ {psql} "${{@:2}}"; }}')

    def load(table, rows):
        database.sql(f"COPY {table} FROM STDIN;\n{''.join(map(cisco.copy_text, rows))}\\.\n")

    def is_waiting():
        return "not moved" in node.ctl("user", "show", "bob").stdout.lower()

    with (
        contextlib.closing(Server()) as node,
        contextlib.closing(PostgreSQL(server().pki)) as database,
    ):
        node.start().add_users("alice", "bob")
        database.sql(cisco.SCHEMA)
        for table, rows in ROWS.items():
            load(table, rows)
        (node.folder / "contacts.csv").write_text(f"alice,{DOMAIN},bob,{DOMAIN},Bob,Team,3\n")
        (node.folder / "enduser.csv").write_text(
            "USER ID,ENABLE USER FOR UNIFIED CM IM AND PRESENCE,HOME CLUSTER\n"
            + "".join(f"{name},t,t\n" for name in ("alice", "bob", "carol", "dave", "erin"))
        )
        with tarfile.open(node.folder / "export.tar", "w") as export:
            export.add(node.folder / "enduser.csv", "enduser.csv")
        run("Load ahead", 3, 4)
        expect(is_waiting())
        run("Switch a domain", 1, **{"example.com": DOMAIN})
        expect(not is_waiting())
        now = f"{datetime.datetime.now(datetime.UTC) - datetime.timedelta(seconds=5):%F %T}"
        load("jm", [cisco.chat_row(now, (f"{BOB}/jabber", ALICE), "just before the switch", "m10")])
        run("Switch a domain", 2, **{"2027-03-01": "2020-03-02"})
        wire = signed_in(node, "alice")
        texts = [text for _, _, text in view.archive(wire)]
        expect(LONG in texts and texts[-1] == "just before the switch", texts)
        run("The way back", **{"example.com": DOMAIN})
        expect(is_waiting())


if __name__ == "__main__":
    sys.exit(cases.main(started.close))
