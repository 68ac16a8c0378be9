#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Crossing a wall: insiders, their end, exempt rooms, and a deal in the console."""

import contextlib
import csv
import datetime
import io
import json
import pathlib
import shlex
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
import occupant
from cases import case, expect
from compliance.wall_bank import (
    REFUSED,
    Bank,
    east,
    may_reach,
    post,
    refusal,
    room_archive,
    ticket,
    west,
)
from compliance.wall_people import log_in
from console import console_page
from console.console_page import act, browser, inspect, row, section, to_close
from messages import uploads
from peering.peers import RelayedServer, peer, wait_drained
from people import chat, condition
from release.released import PREVIOUS, released_build
from server import PASSWORD
from telephony.provisioning import ctl_json
from tools.manual import adapted, commands
from wire import show

PAGE = "operate/crossings.md#"
PINS = "urn:presenced:pins:0"
REPLY = "urn:xmpp:reply:0"
STANZA_ID = "{urn:xmpp:sid:0}stanza-id"


def admit(person, room, until="1d", reason="Project Falcon"):
    words = (
        "crossing",
        "admit",
        person.name,
        room,
        "--reason",
        reason,
        "--until",
        until,
    )
    return ctl_json(east(), *words)["id"]


def states(room):
    listed = ctl_json(east(), "crossing", "export", room).get("crossings", [])
    return [each["state"] for each in listed]


def pin(person, room, text):
    occupant.say(person, room, text)
    number = occupant.hear(person, room, text)[0].find(STANZA_ID).get("id")
    expect(
        person.ask(
            f"<pins xmlns='{PINS}'><pin id='{number}'/></pins>", "set", room
        ).get("type")
        == "result"
    )
    return number


def pins(person, room):
    return [
        each.get("id") for each in person.ask(f"<pins xmlns='{PINS}'/>", to=room)[0]
    ]


def read_everything(person, room, word):
    search = occupant.form(
        {"FORM_TYPE": "urn:xmpp:mam:2", "{urn:xmpp:fulltext:0}fulltext": word}
    )
    answer = person.ask(f"<query xmlns='urn:xmpp:mam:2'>{search}</query>", "set", room)
    expect(answer.get("type") == "result", show(answer))
    person.ask("<query xmlns='http://jabber.org/protocol/disco#info'/>", to=room)
    expect(person.ask("<inbox xmlns='urn:xmpp:inbox:1'/>").get("type") == "result")
    return room_archive(person, room)


def wait_out(person, room, nick):
    person.wait("the removal", lambda: f"{room}/{nick}" not in person.sees)
    expect(occupant.enter(person, room, nick).error == REFUSED[0])


@case
def an_insider_gets_one_room_from_the_admission_on():
    bank = Bank()
    trader, analyst = bank.trader, bank.analyst
    with bank.wall():
        room, other = (
            occupant.create(trader, "Trader", persistentroom="1", membersonly="1")
            for _ in range(2)
        )
        old, new = (uploads.upload(east(), trader, b"figures") for _ in range(2))
        post(trader, room, old)
        chat(trader, room, "<subject>secret subject</subject>", "groupchat")
        earlier = pin(trader, room, "secret plan")
        trader.send(
            f"<presence to='{room}/Trader'><status>secret status</status></presence>"
        )
        number = admit(analyst, room)
        expect(occupant.enter(analyst, other, "Analyst").error == REFUSED[0])
        expect(read_everything(analyst, room, "plan") == [])
        expect(not occupant.entered(analyst, room, "Analyst").history)
        later = pin(trader, room, "open plan")
        post(trader, room, new)
        post(analyst, room, "advice")
        expect(read_everything(analyst, room, "plan") == ["open plan", new, "advice"])
        expect((pins(analyst, room), pins(trader, room)) == ([later], [later, earlier]))
        expect(ticket(analyst, new) and not ticket(analyst, old))

        for one, nick, to in (
            (analyst, "Analyst", "Trader"),
            (trader, "Trader", "Analyst"),
        ):
            one.send(
                f"<presence to='{room}/{nick}'><status>secret of {nick}</status></presence>"
            )
            expect(
                one.error_of(
                    chat(one, f"{room}/{to}", f"<body>secret of {nick}</body>")
                )
                == REFUSED
            )
            for request in (
                "<vCard xmlns='vcard-temp'/>",
                f"<q xmlns='a:b'>secret of {nick}</q>",
            ):
                expect(
                    one.ask(request, to=f"{room}/{to}").get("type") == "error", request
                )
        invitation = (
            f"<x xmlns='{occupant.MUC}#user'><invite to='{bank.clerk.bare}'/></x>"
        )
        east().ctl("room", "affiliate", room, analyst.name, "owner")
        expect(analyst.error_of(chat(analyst, room, invitation, "normal")) == REFUSED)
        expect(
            condition(occupant.configure(analyst, room, membersonly="0")) == REFUSED[0]
        )
        post(analyst, room, "last advice")
        trader.wait("the advice", lambda: trader.has_text("last advice"))
        bank.expect_separated()
        analyst.got[:] = [e for e in analyst.got if "secret of Analyst" not in show(e)]
        expect(not analyst.has_text("secret"), *map(show, analyst.got))
        expect(not trader.has_text("secret of Analyst"))

        east().ctl("crossing", "revoke", number)
        wait_out(analyst, room, "Analyst")
        expect(room_archive(analyst, room) == [] and not ticket(analyst, new))
        expect(states(room) == ["revoked"])
        expect("is in effect" in refusal(east(), "crossing", "revoke", number))


def expect_nothing_repeated(bank, trader, room, error):
    analyst = bank.analyst

    def write(text):
        sent = chat(trader, room, f"<body>{text}</body>", "groupchat")
        return sent, occupant.hear(trader, room, text)[0].find(STANZA_ID).get("id")

    def reply(number, quoted, text):
        quotation = f"> {quoted}\n"
        chat(
            trader,
            room,
            f"<body>{quotation}{text}</body><reply xmlns='{REPLY}' id='{number}'/>"
            f"<fallback xmlns='urn:xmpp:fallback:0' for='{REPLY}'>"
            f"<body start='0' end='{len(quotation)}'/></fallback>",
            "groupchat",
        )

    def correct(sent, text):
        replace = f"<replace xmlns='urn:xmpp:message-correct:0' id='{sent}'/>"
        return chat(trader, room, f"<body>{text}</body>{replace}", "groupchat")

    early, early_number = write("secret €")
    admit(analyst, room)
    occupant.entered(analyst, room, "Analyst")
    late, late_number = write("open")
    reply(early_number, "secret €", "agreed")
    reply(late_number, "open", "also agreed")
    expect((found := trader.error_of(correct(early, "secret $"))) == error, found)
    correct(late, "opened")
    occupant.hear(analyst, room, "opened")
    wanted = ["open", "> …       \nagreed", "> open\nalso agreed", "opened"]
    expect((found := room_archive(analyst, room)) == wanted, found)
    expect(not analyst.has_text("secret"))


@case
def replies_and_corrections_repeat_nothing_from_before_the_admission():
    bank = Bank()
    why = "Somebody has joined who may not read this message, so it cannot be edited."
    with bank.wall():
        room = occupant.create(bank.trader, "Trader", persistentroom="1", membersonly="1")
        expect_nothing_repeated(bank, bank.trader, room, ("policy-violation", why))


@case
def nor_do_those_from_a_peer_of_the_previous_release():
    with contextlib.closing(RelayedServer(name="old", pki=east().pki)) as old:
        old.build = released_build(PREVIOUS)
        bank = Bank()
        peer(east(), old.start())
        remote = bank.hire("remote", old, bank.traders)
        wait_drained(old)
        with bank.wall():
            room = occupant.create(bank.trader, "Trader", persistentroom="1")
            wait_drained(east())
            occupant.entered(remote, room, "Remote")
            expect_nothing_repeated(bank, remote, room, ("forbidden", ""))
        east().ctl("peer", "remove", "old", "--yes")


@case
def an_insiders_status_reaches_no_peer():
    bank = Bank()
    remote = bank.hire("remote", west(), bank.traders)
    wait_drained(west())
    with bank.wall():
        room = occupant.create(
            bank.trader, "Trader", persistentroom="1", whois="moderators"
        )
        wait_drained(east())
        occupant.entered(remote, room, "Remote")
        admit(bank.analyst, room)
        bank.analyst.send(
            f"<presence to='{room}/Analyst'><x xmlns='{occupant.MUC}'/>"
            "<status>secret status</status></presence>"
        )
        post(bank.analyst, room, "advice")
        occupant.hear(remote, room, "advice")
        expect(f"{room}/Analyst" in remote.sees and not remote.has_text("secret"))


@case
def the_end_of_a_wall_shows_an_insider_no_earlier_messages():
    bank = Bank()
    analyst = bank.analyst
    with bank.wall():
        room = occupant.create(
            bank.trader, "Trader", persistentroom="1", membersonly="1"
        )
        post(bank.trader, room, "secret")
        admit(analyst, room)
        post(bank.trader, room, "deal")
        east().ctl("team", "leave", bank.analysts, analyst.name)
        east().ctl("wall", "release", analyst.name, "--yes")
        expect(room_archive(analyst, room) == ["deal"])
        east().ctl("team", "join", bank.analysts, analyst.name)
    expect(room_archive(analyst, room) == ["deal"])
    east().ctl("room", "affiliate", room, analyst.name, "admin")
    expect(room_archive(analyst, room) == ["secret", "deal"])


@case
def a_crossing_ends_by_itself_and_no_undo_brings_it_back():
    bank = Bank()
    analyst = bank.analyst
    with bank.wall():
        room = occupant.create(
            bank.trader, "Trader", persistentroom="1", membersonly="1"
        )
        admit(analyst, room, "6s")
        occupant.entered(analyst, room, "Analyst")
        wait_out(analyst, room, "Analyst")
        expect(states(room) == ["expired"])
        expect(analyst.name not in east().ctl("room", "show", room).stdout)

        number = admit(analyst, room)
        renamed = f"{bank.mark}renamed"
        east().ctl("user", "rename", analyst.name, renamed, "--yes")
        expect(may_reach(east(), renamed, room))
        east().ctl("room", "remove", room, "--yes")
        east().ctl("deleted", "restore", "room", room)
        expect(may_reach(east(), renamed, room))
        east().ctl("wall", "add", "later", bank.traders, bank.analysts, "--yes")
        expect(not may_reach(east(), renamed, room))
        east().ctl("wall", "remove", "later", "--yes")
        east().ctl("room", "remove", room, "--yes")
        east().ctl("crossing", "revoke", number)
        east().ctl("deleted", "restore", "room", room)
        expect(not may_reach(east(), renamed, room))
        expect(not ctl_json(east(), "crossing", "list", room).get("crossings"))
        expect(renamed not in east().ctl("room", "show", room).stdout)

        number = ctl_json(
            east(), "crossing", "admit", renamed, room, "--reason", "r", "--until", "1d"
        )["id"]
        for is_revoked in (False, True):
            east().ctl("user", "remove", renamed, "--yes")
            if is_revoked:
                east().ctl("crossing", "revoke", number)
            east().ctl("deleted", "restore", "user", renamed)
            expect((renamed in east().ctl("room", "show", room).stdout) != is_revoked)


@case
def an_exempt_room_is_no_channel():
    bank = Bank(east(), west())
    trader, analyst, clerk = bank.trader, bank.analyst, bank.clerk
    colleague = bank.hire("colleague", east(), bank.analysts)
    with bank.wall():
        bank.expect_separated()
        room = occupant.create(trader, "Trader", persistentroom="1", whois="anyone")
        east().ctl("room", "affiliate", room, clerk.name, "owner")
        east().ctl("room", "affiliate", room, analyst.name, "admin")
        chat(trader, room, "<subject>secret subject</subject>", "groupchat")
        pin(trader, room, "secret plan")
        exempt = ("crossing", "exempt", room, "--reason", "Company news", "--yes")
        expect("persistent, moderated" in refusal(east(), *exempt))
        east().ctl("room", "update", room, "--moderated")
        number = ctl_json(east(), *exempt)["id"]
        wait_drained(east())
        for person, nick in (
            (clerk, "Clerk"),
            (analyst, "Analyst"),
            (colleague, "Colleague"),
        ):
            occupant.entered(person, room, nick)
        occupant.administrate(clerk, room, "nick='Trader' role='moderator'")
        occupant.administrate(clerk, room, "nick='Colleague' role='participant'")
        for person, nick in (
            (trader, "Trader"),
            (analyst, "Analyst"),
            (colleague, "Colleague"),
        ):
            person.send(
                f"<presence to='{room}/{nick}'><status>secret {nick}</status></presence>"
            )
            for to, inner in (
                (room, "body"),
                (room, "subject"),
                (f"{room}/Trader", "body"),
            ):
                kind = "groupchat" if to == room else "chat"
                person.error_of(
                    chat(person, to, f"<{inner}>secret {nick}</{inner}>", kind)
                )
            expect(
                occupant.configure(person, room, roomname="secret").get("type")
                == "error"
            )
        for change in (
            {"moderatedroom": "0"},
            {"persistentroom": "0"},
            {"allowpm": "anyone"},
            {"presencebroadcast": ["moderator", "visitor"]},
        ):
            expect(
                condition(occupant.configure(clerk, room, **change)) == "not-allowed",
                change,
            )
        expect("exempt" in refusal(east(), "room", "update", room, "--moderated=false"))
        absent = bank.hire("absent", east(), bank.traders)
        east().ctl("room", "affiliate", room, absent.name, "member")
        post(clerk, room, "news")
        for person in (trader, analyst, colleague):
            person.wait("the news", lambda p=person: p.has_text(">news<"))
            expect(not person.has_text(absent.name), person.name, "learns of a member")
        for person in (analyst, colleague):
            expect(
                read_everything(person, room, "plan") == ["news"]
                and not pins(person, room)
            )
            seen = "".join(show(e) for e in person.got if e.get("type") != "error")
            for text in ("secret plan", "secret subject", "secret Trader"):
                expect(text not in seen, person.name, text)
            present = {jid for jid in person.sees if jid.startswith(room)}
            expect(len(present) == 2 and f"{room}/Clerk" in present, present)
        expect(
            not any(trader.has_text(nick) for nick in ("secret Analyst", "Colleague"))
        )

        east().ctl("team", "join", bank.traders, clerk.name)
        clerk.error_of(chat(clerk, room, "<body>secret</body>", "groupchat"))
        east().ctl("crossing", "revoke", number)
        wait_out(analyst, room, "Analyst")
        wait_out(colleague, room, "Colleague")


@case
def bad_crossings_are_refused():
    bank = Bank()
    remote = bank.hire("remote", west(), bank.analysts)
    wait_drained(west())
    with bank.wall():
        room = occupant.create(bank.trader, "Trader", persistentroom="1")
        for user, where, reason, until, words in (
            (bank.clerk.name, room, "r", "1d", "no wall keeps the user out"),
            (remote.name, room, "r", "1d", "must belong to this cluster"),
            ("nobody", room, "r", "1d", "nobody"),
            (bank.analyst.name, "nowhere", "r", "1d", "no such room"),
            (bank.analyst.name, room, " ", "1d", "a reason has 1 to 500 bytes"),
            (bank.analyst.name, room, "r" * 501, "1d", "a reason has 1 to 500 bytes"),
            (bank.analyst.name, room, "r", "2020-01-01", "within the next 366 days"),
            (bank.analyst.name, room, "r", "367d", "within the next 366 days"),
        ):
            said = refusal(
                east(),
                "crossing",
                "admit",
                user,
                where,
                "--reason",
                reason,
                "--until",
                until,
            )
            expect(words in said, words, said)
        expect(states(room) == [])
        admit(bank.analyst, room, reason='=1+1,"x"')
        again = (
            "crossing",
            "admit",
            bank.analyst.name,
            room,
            "--reason",
            "r",
            "--until",
            "1d",
        )
        expect("in effect already" in refusal(east(), *again))
        (record,) = csv.DictReader(
            io.StringIO(east().ctl("crossing", "export", room).stdout)
        )
        expect((record["reason"], record["walls"]) == ('\'=1+1,"x"', bank.mark), record)


@case
def the_commands_of_the_manual():
    bank = Bank()

    def run(heading, **values):
        found = (
            adapted(commands(PAGE + heading), values)
            if values
            else commands(PAGE + heading)
        )
        lines = [shlex.split(line.partition(" > ")[0]) for _, line in found]
        return "".join(
            east().ctl(*words[1:], *["--yes"] * ("exempt" in words)).stdout
            for words in lines
        )

    with bank.wall():
        east().ctl("room", "add", "falcon", bank.trader.name, "--members-only")
        expect(
            f"{bank.analyst.bare} is admitted"
            in run("Admit an insider", bob=bank.analyst.name)
        )
        teams = {"traders": bank.traders, "analysts": bank.analysts}
        expect("is exempt" in run("Exempt a room", carol=bank.clerk.name, **teams))
        expect(run("List and export").count("Project Falcon") >= 3)
        expect(may_reach(east(), bank.analyst.name, f"news@{occupant.SERVICE}"))
    audit = east().ctl("audit", "falcon").stdout
    expect("admitted" in audit and "Project Falcon" in audit, audit)


@case
def an_officer_sets_up_a_deal_in_the_console():
    bank = Bank()
    officer = f"{bank.mark}officer"
    east().add_users(officer)
    east().ctl("user", "role", officer, "compliance")
    room = occupant.create(bank.trader, "Trader", persistentroom="1", membersonly="1")
    news = occupant.create(bank.clerk, "Clerk", persistentroom="1", moderatedroom="1")
    last_day = str(datetime.date.today() + datetime.timedelta(30))
    with browser().open(east(), None) as page:
        console_page.log_in(page, officer, PASSWORD.format(officer))
        page.see(".menu a", "Teams")
        page.go("walls")
        page.press("main", "Add")
        page.fill(
            "dialog",
            {"Name": bank.mark, "Team": bank.traders, "Other team": bank.analysts},
        )
        page.press("dialog", "Save")
        page.press("dialog", "Continue anyway")
        page.see(row(bank.mark), bank.analysts)
        page.press("main", "Admit")
        page.fill(
            "dialog",
            {
                "User": bank.analyst.name,
                "Room": room.partition("@")[0],
                "Reason": console_page.MARKUP,
                "Last day": last_day,
            },
        )
        inspect(page, "crossings-admit")
        expect(not page.submit())
        act(page, "main", "Exempt a room", {"Room": news, "Reason": "News"})
        page.see(section("Crossings"), console_page.MARKUP)
        inspect(page, "crossings")
        analyst = log_in(east(), bank.analyst.name, "phone")
        occupant.entered(analyst, room, "Analyst")
        act(page, f"{section('Crossings')} {row(bank.analyst.name)}", "Revoke")
        wait_out(analyst, room, "Analyst")
        page.press("main", "Export")
        records = csv.DictReader(io.StringIO(page.download("dialog", "Download")))
        (record,) = (each for each in records if each["room"] == room)
        expect(record["state"] == "revoked" and officer in record["officer"], record)
        page.gone("dialog form", "")
        page.press("main", "Export")
        page.fill("dialog", {"Format": "JSON"})
        listed = json.loads(page.download("dialog", "Download"))["crossings"]
        expect({room, news} <= {each["room"] for each in listed}, listed)
    east().ctl("wall", "remove", bank.mark, "--yes")


if __name__ == "__main__":
    sys.exit(cases.main(to_close.close))
