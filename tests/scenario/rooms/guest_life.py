#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A guest's life, as administrators see it: the link, the end of the access, and its return."""

import contextlib
import datetime
import functools
import pathlib
import sys
import time
import uuid
from concurrent.futures import ThreadPoolExecutor

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
import guests
import occupant
from cases import case, expect, wait_for
from console import console_page
from console.console_page import act, browser, inspect, row, section, to_close
from faults.node_time import pass_time
from login.devices import fast_login, fast_token, is_open
from messages import inbox
from messages.push_providers import Providers
from messages.push_site import add_app, apns_options, enable
from peering.peers import back_up, peer, restore_in_place
from people import condition
from server import DOMAIN, Cluster, Server
from telephony.provisioning import ctl_json
from tools import manual
from web.guest_link import PASSWORD, accept, post, secret_of
from wire import Wire, can_sign_in, signed_in

PAGE, NICK, END_LIMIT_S, DAY_S = "operate/guests.md#", "Kim (guest)", 5, 86400


def new_node(settings: dict[str, str] | None = None, **options) -> Server:
    made = Server(settings=guests.SETTINGS | (settings or {}), **options)
    return to_close.enter_context(contextlib.closing(made)).start()


node = functools.cache(new_node)


class Visit:
    """A new sponsor, who owns a new room."""

    def __init__(self, at: Server) -> None:
        self.node, self.sponsor = at, f"u{uuid.uuid4().hex[:8]}"
        self.room, self.address, self.name = occupant.new_room(), "", ""
        at.add_users(self.sponsor)
        at.ctl("room", "add", self.room, self.sponsor, "--members-only")

    def invite(self, *options: str) -> str:
        return guests.invite(self.node, self.room, self.sponsor, *options)

    def admit(self, *options: str) -> "Visit":
        self.address = accept(self.node, self.invite(*options), "Kim")
        self.name = self.address.partition("@")[0]
        return self

    def enter(self, at: Server | None = None) -> Wire:
        wire = Wire(at or self.node, is_direct=True)
        wire.login(self.name, PASSWORD)
        wire.bind()
        occupant.entered(wire, self.room, NICK)
        return wire

    def state(self, at: Server | None = None) -> str:
        return guests.shown(at or self.node, self.address)["state"]

    def has_access(self, at: Server | None = None) -> bool:
        return can_sign_in(at or self.node, self.name, PASSWORD)


def refusal(at: Server, *words: str, stdin: str = "") -> str:
    done = at.ctl(*words, stdin=stdin, may_fail=True)
    expect(done.returncode != 0, *words, "was not refused")
    return done.stdout + done.stderr


def is_valid(at: Server, link: str) -> bool:
    return post(at, "look", link).status_code == 200


@case
def the_manual_is_followed():
    at = to_close.enter_context(contextlib.closing(Server())).start()
    at.add_users("alice", "bob")
    at.ctl("room", "add", "early", "alice", "--members-only")
    expect("turned off" in refusal(at, "guest", "invite", "early", "--sponsor", "alice"))
    manual.run(at, manual.commands(PAGE + "Turn guests on"))
    printed = manual.run(at, manual.commands(PAGE + "Invite a guest"))
    (link,) = (line for line in printed.splitlines() if line.startswith("https://"))
    expect(link.startswith("https://chat.example.com/chat/#guest=") and "Kim of Acme" in printed)
    name = accept(at, link, "Kim").partition("@")[0]
    lines = manual.commands(PAGE + "List, extend and end")
    printed = manual.run(at, manual.adapted(lines, {"guest-3fa85f645717": name}))
    expect(f"guest of bob@{DOMAIN}" in printed and "has ended" in printed, printed)
    expect(name not in at.ctl("guest", "list").stdout)
    expect("ended" in at.ctl("guest", "list", "--all").stdout)
    expect("has been ended" in refusal(at, "guest", "extend", name))

    audit = at.ctl("audit").stdout
    for words in ("invited a guest to launch", "accepted an invitation", "ended the access"):
        expect(words in audit, words, audit)
    kept = at.ctl("audit", "-o", "json").stdout.encode() + at.log.read_bytes()
    kept += b"".join(one.read_bytes() for one in (at.folder / "data").rglob("*") if one.is_file())
    expect(name.encode() in kept and secret_of(link).encode() not in kept)


@case
def bad_requests_name_their_cause():
    at, visit = node(), Visit(node()).admit()
    at.ctl("room", "add", "lobby", visit.sponsor)
    invite = ("guest", "invite", visit.room, "--sponsor")
    for words, cause in (
        (("guest", "invite", "lobby", "--sponsor", visit.sponsor), "members-only"),
        (("guest", "invite", "nowhere", "--sponsor", visit.sponsor), "no room"),
        ((*invite, "nobody"), "nobody"),
        ((*invite, visit.name), "is a guest"),
        ((*invite, visit.sponsor, "--until", "200d"), "within the next 180 days"),
        ((*invite, visit.sponsor, "--until", "2020-01-01"), "within the next 180 days"),
        ((*invite, visit.sponsor, "--note", "x" * 201), "at most 200 bytes"),
        (("guest", "extend", visit.sponsor), "no such guest"),
        (("guest", "revoke", "0123456789"), "no such invitation"),
        (("user", "role", visit.name, "viewer"), "is a guest"),
        (("user", "update", visit.name, "--mail", "kim@b.test"), "is a guest"),
        (("user", "rename", visit.name, f"kim@{DOMAIN}"), "is a guest"),
        (("user", "link", visit.sponsor, visit.name), "is a guest"),
        (("team", "join", "crew", visit.name), "is a guest"),
        (("room", "affiliate", visit.room, visit.name, "owner"), "no privilege"),
        (("room", "affiliate", "lobby", visit.name, "member"), "only a link"),
    ):
        expect(cause in (said := refusal(at, *words)), words, said)
    expect(visit.name not in at.ctl("user", "list").stdout)
    expect("guest show" in at.ctl("user", "show", visit.name).stdout)
    counts, listed = ctl_json(at, "user", "count"), ctl_json(at, "user", "list")["users"]
    expect(int(counts["guests"]) >= 1 and int(counts["registered"]) == len(listed), counts)


@case
def the_settings_say_who_invites_and_whose_links_work():
    at = new_node()
    visit, request = Visit(at).admit(), "<invite xmlns='urn:presenced:guest:0'/>"
    owner = signed_in(at, visit.sponsor)
    own, admins = owner.ask(request, "set", visit.room)[0].get("link"), visit.invite()
    at.ctl("team", "join", "Key accounts", visit.sponsor)
    for name, value, answer, are_valid in (
        ("inviter_teams", "Sales, Key", "forbidden", [False, True]),
        ("inviter_teams", "Sales , key Accounts ,", "iq result", [True, True]),
        ("inviters", "admins", "forbidden", [False, True]),
        ("inviters", "nobody", "not-allowed", [False, False]),
    ):
        at.ctl("setting", "set", f"guests.{name}", value)
        expect(condition(owner.ask(request, "set", visit.room)) == answer, name, value)
        expect([is_valid(at, link) for link in (own, admins)] == are_valid, name, value)
    visit.enter()
    at.ctl("setting", "set", "guests.days_max", "2")
    expect("next 2 days" in refusal(at, "guest", "extend", visit.name, "--until", "5d"))


@case
def every_end_takes_connections_tokens_and_push_registrations():
    at = node()
    providers = Providers(at.pki)
    add_app(at, "ios", providers.apns_key_file(), *apns_options(at, providers))
    at.insist("push", "update", "--enabled", "true")
    for state, end in (
        ("expired", lambda v: ("guest", "extend", v.name, "--until", "1s")),
        ("no-sponsor", lambda v: ("user", "disable", v.sponsor, "--yes")),
        ("no-sponsor", lambda v: ("user", "update", v.sponsor, "--im-enabled", "false", "--yes")),
        ("no-sponsor", lambda v: ("user", "remove", v.sponsor, "--yes")),
        ("no-room", lambda v: ("room", "affiliate", v.room, v.name, "outcast")),
        ("no-room", lambda v: ("room", "remove", v.room, "--yes")),
        ("ended", lambda v: ("guest", "end", v.name, "--yes")),
    ):
        visit = Visit(at).admit()
        token, wire = fast_token(at, visit.name, PASSWORD), visit.enter()
        expect((answer := enable(wire, uuid.uuid4().hex * 2, app="ios")) == "iq result", answer)
        devices = functools.partial(ctl_json, at, "push", "devices", visit.name)
        expect(devices().get("devices"))
        at.ctl(*end(visit))
        wait_for(f"the end of {end(visit)}", lambda w=wire: not is_open(w), END_LIMIT_S + 1)
        wait_for("no registration", lambda d=devices: not d().get("devices"), END_LIMIT_S)
        expect(visit.state() == state, end(visit), visit.state())
        expect(not visit.has_access() and not fast_login(at, visit.name, token))
        expect("is a guest" in refusal(at, "user", "enable", visit.name))
        if state != "ended":
            record = f"ended the access of the guest {visit.address}: {state}"
            wait_for(record, lambda wanted=record: wanted in at.ctl("audit").stdout)


@case
def a_sleeping_phone_learns_of_mentions():
    at = new_node()
    providers, token = Providers(at.pki), uuid.uuid4().hex * 2
    add_app(at, "ios", providers.apns_key_file(), *apns_options(at, providers))
    at.insist("push", "update", "--enabled", "true")
    visit = Visit(at).admit()
    host, phone = signed_in(at, visit.sponsor), visit.enter()
    occupant.entered(host, visit.room, "Host")
    expect(enable(phone, token, app="ios") == "iq result")
    phone.leave()
    occupant.told(host, visit.room, NICK, "unavailable")
    at.ctl("room", "update", visit.room, "--password-stdin", stdin="which no guest needs")
    for count, text in enumerate(("Hello all", "Hello @Kim"), 1):
        occupant.say(host, visit.room, text)
        wait_for(text, lambda least=count: len(providers.accepted.get(token, [])) >= least)
    expect([push["type"] for push in providers.accepted[token]] == ["room", "mention"])
    expect(inbox.entry(visit.enter(), visit.room)["mentions"] == "1")


@case
def a_name_may_be_written_from_right_to_left():
    at, visit = node(), Visit(node())
    visit.name = accept(at, visit.invite(), "שרה").partition("@")[0]
    expect("שרה (guest)" in at.ctl("room", "show", visit.room).stdout)


@case
def a_test_of_a_contact_knows_guests():
    at, visit = node(), Visit(node()).admit()
    at.ctl("room", "add", "hall", visit.sponsor)
    for one, other, answer in (
        (visit.address, visit.sponsor, "talks only in its own rooms"),
        (visit.sponsor, visit.address, "talks only in its own rooms"),
        (visit.address, f"hall@{occupant.SERVICE}", "no link has admitted it"),
        (visit.address, visit.room, "may reach"),
    ):
        expect(answer in (said := at.ctl("wall", "test", one, other).stdout), said)


@case
def a_guest_whom_a_later_wall_excludes_is_shown_as_walled():
    at = new_node()
    visit = Visit(at).admit()
    at.ctl("team", "join", "traders", visit.sponsor)
    expect(visit.state() == "active")
    at.ctl("wall", "add", "outside", "traders", "--domains", "*", "--yes")
    expect(visit.state() == "walled" and "walled" in at.ctl("guest", "list").stdout)
    at.ctl("wall", "remove", "outside", "--yes")
    expect(visit.state() == "active")
    visit.enter()


@case
def another_sponsor_brings_a_guest_back_without_the_gap():
    at, visit, other = node(), Visit(node()).admit(), Visit(node())
    link = visit.invite()
    at.ctl("room", "affiliate", visit.room, other.sponsor, "owner")
    host = signed_in(at, other.sponsor)
    occupant.entered(host, visit.room, "Host")
    warning = at.ctl("user", "disable", visit.sponsor).stderr
    expect(f"the guests of {visit.sponsor}@{DOMAIN} (1): Kim" in warning, warning)
    host.until(lambda element: 104 in occupant.codes(element))
    occupant.say(host, visit.room, "while away")
    occupant.hear(host, visit.room, "while away")
    expect("sponsor is disabled" in refusal(at, "guest", "extend", visit.name))
    at.ctl("user", "enable", visit.sponsor)
    expect(not is_valid(at, link) and not visit.has_access())

    at.ctl("guest", "update", visit.name, "--sponsor", other.sponsor)
    wire = Wire(at, is_direct=True)
    wire.login(visit.name, PASSWORD)
    wire.bind()
    expect(not occupant.entered(wire, visit.room, NICK).history)
    occupant.say(wire, visit.room, "back again")
    occupant.hear(host, visit.room, "back again")
    at.ctl("user", "rename", other.sponsor, f"{other.sponsor}.new@{DOMAIN}")
    shown = guests.shown(at, visit.address)
    expect(shown["sponsor"].startswith(f"{other.sponsor}.new") and shown["sessions"] == 1, shown)


@case
def a_guest_does_not_move_and_ends_when_its_sponsor_does():
    east, west = new_node(name="east"), new_node(name="west")
    peer(east, west)
    visit = Visit(east).admit()
    name = ctl_json(east, "peer", "list")["peers"][0]["name"]
    said = refusal(east, "user", "move", visit.name, name, "--yes")
    expect("a guest stays" in said, said)
    east.ctl("user", "move", visit.sponsor, name, "--yes")
    wait_for("the guest's end", lambda: visit.state() == "no-sponsor", 30)


@case
def a_hold_outlasts_the_guest_and_delays_its_removal():
    at = new_node(passes_time=True)
    held, other = Visit(at).admit("--until", "1d"), Visit(at).admit("--until", "1d")
    link = held.invite()
    at.ctl("hold", "add", "Acme", held.name, "--reason", "A dispute")
    wire = held.enter()
    occupant.say(wire, held.room, "our offer")
    occupant.hear(wire, held.room, "our offer")
    pass_time([at], 8 * DAY_S)
    wait_for("the ends", lambda: held.state() == other.state() == "expired")
    expect(not is_valid(at, link) and not guests.ask(at, "invitations").get("invitations"))
    pass_time([at], 31 * DAY_S)
    wait_for("the removal", lambda: len(guests.ask(at, "list", "--all")["guests"]) == 1)
    expect(held.state() == "expired")
    found = at.ctl("compliance", "search", "--user", held.name, "--since", "60d").stdout
    expect("our offer" in found, found)


@case
def a_link_works_once_at_any_node_and_a_new_leader_ends_the_access():
    with contextlib.closing(Cluster(settings=guests.SETTINGS)) as cluster:
        cluster.wait_well()
        leader, followers = cluster.leader(), cluster.followers()
        visit = Visit(leader)
        link, spare = visit.invite(), visit.invite()
        cluster.wait_well()
        with ThreadPoolExecutor() as pool:
            use = functools.partial(post, action="accept", link=link, name="Kim", password=PASSWORD)
            replies = list(pool.map(use, cluster.nodes))
        (winner,) = (reply for reply in replies if reply.status_code == 200)
        visit.address = winner.json()["address"]
        visit.name = visit.address.partition("@")[0]
        cluster.wait_well()
        wire = visit.enter(followers[0])
        leader.ctl("guest", "extend", visit.name, "--until", "3s")
        until_s = time.monotonic() + 3
        leader.kill()
        cluster.leader()
        limit_s = max(until_s - time.monotonic(), 0) + END_LIMIT_S
        wait_for("the end", lambda: visit.state(followers[1]) == "expired", limit_s)
        wait_for("the connection's end", lambda: not is_open(wire), END_LIMIT_S)
        expect(not visit.has_access(followers[1]))
        accept(followers[1], spare, "Lee")


@case
def a_backup_has_guests_and_their_end_dates():
    at = new_node({"deletion.grace_days": "0"})
    staying, leaving = Visit(at).admit(), Visit(at).admit()
    link = staying.invite()
    backup = back_up(at)
    at.ctl("user", "remove", leaving.name, "--yes")
    at.ctl("backup", "restore", *backup, "--user", leaving.address)
    expect(leaving.state() == "restored" and not leaving.has_access())
    said = at.ctl("guest", "update", leaving.name, "--sponsor", leaving.sponsor).stdout
    expect("user enable" in said, "an account from a backup is disabled:", said)
    at.ctl("user", "enable", leaving.name)
    at.ctl("room", "remove", leaving.room, "--yes")
    expect(leaving.state() == "no-room")
    at.ctl("backup", "restore", *backup, "--room", leaving.room)
    leaving.enter()

    at.ctl("guest", "extend", leaving.name, "--until", "3s")
    restore_in_place(at, back_up(at))
    staying.enter()
    wait_for("the end", lambda: leaving.state() == "expired")
    accept(at, link, "Lee")


@case
def the_console_lists_and_ends_guests_and_invitations():
    at = new_node()
    visit, other = Visit(at).admit(), Visit(at)
    day = datetime.date.today() + datetime.timedelta(9)
    wire = visit.enter()
    with browser().open(at) as page:
        page.go("guests")
        page.see(row("Kim"), visit.room.partition("@")[0])
        page.see(row("Kim"), "Now")
        page.press("main", "Invite a guest")
        values = {"Room": other.room, "Sponsor": other.sponsor, "For whom": console_page.MARKUP}
        page.fill("dialog", values)
        inspect(page, "guests-invite")
        page.press("dialog", "Make a link")
        page.see("dialog .token", "#guest=")
        (link,) = page.texts("dialog .token")
        expect(is_valid(at, link))
        page.press("dialog", "Close")
        page.see(section("Open invitations"), console_page.MARKUP)
        inspect(page, "guests")
        act(page, section("Open invitations"), "Revoke")
        expect(not is_valid(at, link))

        act(page, row("Kim"), "Extend", {"Last day": str(day)})
        act(page, row("Kim"), "Change sponsor", {"Sponsor": other.sponsor})
        shown = guests.shown(at, visit.address)
        last = datetime.date.fromtimestamp(int(shown["untilUs"]) / 1e6 - 1)
        expect(last == day and shown["sponsor"].startswith(other.sponsor), shown)
        page.go(f"user/{visit.address}")
        page.see("main", "belongs to a guest")
        page.go("guests")
        act(page, row("Kim"), "End access")
        wait_for("the end", lambda: not is_open(wire), END_LIMIT_S)


if __name__ == "__main__":
    sys.exit(cases.main(to_close.close))
