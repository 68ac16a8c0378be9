#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""One Cisco data set is split into overlapping dumps, which are loaded in any order while people
chat, administrators change things, and the command or a node is killed. Users and the auditor must
then see what one clean load, that chat and those changes give.

PRESENCED_SEED chooses the data and the steps of the long form. To cover more of a migration, add
its rows to Source, and what people see of it to view() or settings().
"""

import collections
import contextlib
import datetime
import json
import os
import pathlib
import random
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
import occupant
from admin.jobs import contacts, document, user
from cases import case, expect, wait_for
from messages.archive_query import query
from people import bare
from server import DOMAIN, Cluster, Server
from users import cisco_database as cisco
from wire import CLIENT, signed_in

USERS, LEAVERS = ("alice", "bob", "carol"), ("gone1", "gone2")
OLD, NEW = f"ops@{cisco.ROOM_SERVICE}", f"ops@conference.{DOMAIN}"
AD_HOC = f"chat1@{cisco.ROOM_SERVICE}"
BEGIN, LATE = (datetime.datetime(2020, 3, 1, tzinfo=datetime.UTC), datetime.timedelta(seconds=0.02))
LIMIT_S, LIVE = 90, "live "
TEAMS, STAFF = ("red", "green", "blue"), ("dan", "eve", "fred")
# What changes at the source, with its possible values. Nobody here chooses the same ones, but for
# items that stay as they are at the source; so the result does not depend on the order.
ITEMS = {
    **{(team, "subject"): ("", "Spring", "Autumn") for team in TEAMS},
    **{(team, "roomname"): ("One", "Two") for team in TEAMS},
    **{(team, "roomsecret"): ("", "sesame") for team in TEAMS},
    **{(team, "allowpm"): ("anyone", "moderators", "none") for team in TEAMS},
    **{(team, option): (0, 1) for team in TEAMS for option in ("membersonly", "moderatedroom")},
    **{
        (team, name): ("absent", "none", "member", "admin", "outcast")
        for team in TEAMS
        for name in STAFF + LEAVERS
    },
    **{(name, "title"): ("", "Clerk", "Chief") for name in STAFF},
    **{(name, "nickname"): ("Al", "Ali") for name in STAFF},
    **{(name, setting): "tf" for name in STAFF for setting in ("im", "calendar")},
}
CHANGES_HERE = (
    ("room", "update", "red", "--name", "Ours"),
    ("room", "update", "green", "--subject", "Ours"),
    ("room", "affiliate", "red", bare("dan"), "owner"),
    ("room", "affiliate", "red", bare("bob"), "none"),
    ("room", "affiliate", "green", bare("carol"), "outcast"),
    ("room", "remove", "blue", "--yes"),
    ("user", "update", "eve", "--title", "Ours"),
    ("user", "remove", "fred", "--yes"),
)


class Source:
    """Cisco's database over time."""

    def __init__(self, chance, count):
        self.chance, self.end = chance, BEGIN + datetime.timedelta(seconds=count)
        self.log = []  # (time, table, row)
        self.said = collections.Counter()  # texts
        kinds = [self.chat] * 6 + [self.say_twice, self.room_message, self.ad_hoc_message]
        for n in range(count):
            chance.choice(kinds)(n, BEGIN + datetime.timedelta(seconds=n))
        self.changes = [
            (BEGIN + datetime.timedelta(seconds=second), item, chance.choice(values))
            for item, values in ITEMS.items()
            for second in (0, *sorted(chance.sample(range(1, count), 4)))
        ]

    def add_chat(self, when, parties, text, name):
        self.said[text] += 1
        for direction, at in (("I", when), ("O", when + LATE)):
            self.log.append((at, "jm", cisco.chat_row(at, parties, text, name, direction)))

    def parties(self):
        sender, recipient = map(bare, self.chance.sample(USERS + LEAVERS, 2))
        return f"{sender}/jabber", recipient

    def chat(self, n, when):
        self.add_chat(when, self.parties(), f"chat {n}", self.chance.choice(("", f"m{n}")))

    def say_twice(self, _, when):
        parties = self.parties()
        for _ in range(2):
            self.add_chat(when, parties, "ok", "")

    def ad_hoc_message(self, n, when, room=AD_HOC):
        sender, text = bare(self.chance.choice(USERS)), f"group {n}"
        self.said[text] += 1
        rows = cisco.group_rows(when, room, sender, map(bare, USERS), text, f"g{n}")
        self.log += [(when, "jm", row) for row in rows]
        return sender, text

    def room_message(self, n, when):
        sender, text = self.ad_hoc_message(n, when, OLD)
        self.log.append((when, "tc_msgarchive", cisco.room_message_row(n, when, OLD, sender, text)))

    def state_at(self, until):
        return {item: value for when, item, value in self.changes if when < until}

    @staticmethod
    def room_tables(state):
        """The tables whose rows have no times."""
        rooms = [cisco.room_row(OLD, bare("alice"), "")]
        members = [cisco.member_row(OLD, bare(name), "owner") for name in USERS]
        for team in TEAMS:
            room = f"{team}@{cisco.ROOM_SERVICE}"
            items = {key: value for (owner, key), value in state.items() if owner == team}
            people = {name: items.pop(name) for name in STAFF + LEAVERS}
            rooms.append(cisco.room_row(room, bare("alice"), items.pop("subject"), **items))
            for name, affiliation in (people | {"alice": "owner", "bob": "member"}).items():
                if affiliation != "absent":
                    members.append(cisco.member_row(room, bare(name), affiliation))
        return {"tc_rooms": rooms, "tc_users": members}

    @staticmethod
    def write_export(folder, state):
        users, lists = ["USER ID,TITLE,IM ENABLED,CALENDAR PRESENCE\n"], []
        for name in STAFF:
            cells = (state[name, key] for key in ("title", "im", "calendar"))
            users.append(",".join((name, *cells)) + "\n")
            lists.append(f"{name},{DOMAIN},alice,{DOMAIN},{state[name, 'nickname']},Team\n")
        (folder / "enduser.csv").write_text("".join(users))
        (folder / "contacts.csv").write_text("".join(lists))

    def dump(self, folder, since, until):
        """Returns the command's arguments."""
        tables = collections.defaultdict(list, self.room_tables(self.state_at(until)))
        for when, table, row in self.log:
            if since <= when < until:
                tables[table].append(row)
        folder.mkdir()
        for table, rows in tables.items():
            self.chance.shuffle(rows)
            (folder / f"{table}.txt").write_text("".join(map(cisco.copy_text, rows)))
        self.write_export(folder, self.state_at(until))
        return ["migrate", "cisco", folder, "--as-of", until.isoformat()]

    def periods(self, count):
        """They overlap and cover everything. Some begin or end between a message's two rows."""
        step = (self.end - BEGIN).seconds // count

        def edge(number, sign):
            seconds = number * step + sign * self.chance.randrange(1, step)
            return BEGIN + datetime.timedelta(seconds=seconds) + self.chance.randrange(2) * LATE / 2

        found = [(edge(n, -1), edge(n + 1, 1) if n + 1 < count else self.end) for n in range(count)]
        return self.chance.sample(found, count)


def pages(wire, room=None, is_backwards=False):
    """(text, time to the second) of a whole archive."""
    rows, paging = [], "<before/>" if is_backwards else ""
    while True:
        page = query(wire, room, paging="<max>70</max>" + paging)
        texts = [message.findtext(CLIENT + "body") for message in page.messages]
        found = [(text, text != "ok" and int(page.dates[text])) for text in texts if text]
        rows = found + rows if is_backwards else rows + found
        if page.is_complete:
            return rows
        paging = f"<before>{page.first}</before>" if is_backwards else f"<after>{page.last}</after>"


def audit(node, *criteria):
    done = node.insist("compliance", "search", *criteria, "--limit", 10000, "-o", "json")
    return sorted(
        (m["text"], int(m["timeUs"]) // 10**6, m["from"], m["to"].partition("/")[0])
        for m in json.loads(done.stdout)["messages"]
        if m["from"] != f"green@conference.{DOMAIN}"  # the subject that is set here
    )


def view(node):
    """What users and the auditor see. Each value is a list of rows that begin with a text."""
    seen = {"auditor": audit(node), "auditor, room": audit(node, "--room", OLD)}
    seen["auditor, carol"] = audit(node, "--user", "carol")
    for name in USERS:
        wire = signed_in(node, name, has_presence=False)
        seen[name] = pages(wire)
        expect(seen[name] == pages(wire, is_backwards=True), "the directions differ for", name)
        seen[f"{name}, room"] = pages(wire, NEW)
        wire.leave()
    return seen


def settings(node):
    """The teams' rooms and the staff's settings."""
    rooms = [room["room"] for room in document(node, "room", "list", "--consistent")["rooms"]]
    seen = {"rooms": rooms}
    for room in set(rooms) - {NEW}:
        shown = document(node, "room", "show", room)
        members = {member["user"]: member["affiliation"] for member in shown["members"]}
        seen[room.partition("@")[0]] = (members, shown["options"], shown.get("hasPassword"))
    for name in STAFF:
        entry = user(node, name)
        seen[name] = [entry.get(key) for key in ("title", "imEnabled", "calendarPresence")]
        seen[name].append("error" in entry or contacts(node, name))
    return seen


class Chat:
    """Alice writes to Bob, and in the room once that exists."""

    def __init__(self):
        self.sent, self.in_room = [], []
        self.held = []  # (archive ID, how many were sent before)

    @contextlib.contextmanager
    def at(self, node):
        self.alice, self.bob = (signed_in(node, name) for name in USERS[:2])
        if NEW in node.insist("room", "list", "--consistent").stdout:
            occupant.entered(self.alice, NEW, "Alice")
            self.in_room.append(f"{LIVE}in room {len(self.in_room)}")
            occupant.say(self.alice, NEW, self.in_room[-1])
            occupant.hear(self.alice, NEW, self.in_room[-1], LIMIT_S)
        if last := query(self.bob, paging="<max>1</max><before/>").last:
            self.held.append((last, len(self.sent)))
        yield
        wait_for("the chat in the archive", self.is_archived, LIMIT_S)
        self.alice.leave()
        self.bob.leave()

    def is_archived(self):
        return self.sent[-1] in query(self.bob, paging="<max>1</max><before/>").dates

    def say(self):
        self.sent.append(f"{LIVE}{len(self.sent)}")
        self.alice.message(bare("bob"), self.sent[-1])
        arrived = self.bob.until(lambda e: e.findtext(CLIENT + "body"), LIMIT_S)
        while (text := arrived.findtext(CLIENT + "body")) != self.sent[-1]:
            expect(text in self.sent, "an imported message was delivered:", text)
            arrived = self.bob.until(lambda e: e.findtext(CLIENT + "body"), LIMIT_S)


def load_with_fault(cluster, chance, chat, arguments, fault):
    """fault: "command", "node", or None."""
    host, runner = chance.choice(cluster.nodes), chance.choice(cluster.nodes)
    victim = chance.choice([node for node in cluster.nodes if node is not host])
    command = [runner.build / "presencectl", "--socket", runner.folder / "run/admin.sock"]
    entries = chance.randrange(5, 150)

    def applied():
        return max(int(node.get("appliedIndex", 0)) for node in cluster.status(host)["nodes"])

    with chat.at(host):
        chat.say()
        first = applied()
        with subprocess.Popen([*command, *arguments], stdout=subprocess.DEVNULL) as process:
            while fault and process.poll() is None and applied() < first + entries:
                chat.say()
            print(f"# kill: {fault}; the command is running: {process.poll() is None}", flush=True)
            if fault == "command":
                process.kill()
            elif fault == "node":
                victim.kill()
            while process.poll() is None:
                chat.say()
                time.sleep(0.02)
        expect(fault or process.returncode == 0, "the command ended with", process.returncode)
        if fault == "node":
            victim.start()
            cluster.wait_well(LIMIT_S)
        if fault:
            chance.choice(cluster.nodes).ctl(*arguments)
        chat.say()


def walk(seed, count, faults):
    print(f"# seed {seed}", flush=True)
    chance, chat = random.Random(seed), Chat()
    source = Source(chance, count)
    with contextlib.closing(Server()) as clean:
        clean.start().add_users(*USERS)
        clean.ctl(*source.dump(clean.folder / "whole", BEGIN, source.end))
        for change in CHANGES_HERE:
            clean.ctl(*change)
        wanted, wanted_settings = view(clean), settings(clean)
    found = collections.Counter(row[0] for row in wanted["auditor"])
    expect(found == source.said, "the auditor finds", found - source.said, source.said - found)
    with contextlib.closing(Cluster(3)) as cluster:
        first = cluster.nodes[0]
        first.add_users(*USERS)
        cluster.wait_well()
        moments = {change: chance.randrange(len(faults) - 1) for change in CHANGES_HERE}
        for n, period in enumerate(source.periods(len(faults))):
            arguments = source.dump(first.folder / f"dump{n}", *period)
            load_with_fault(cluster, chance, chat, arguments, faults[n])
            first.insist("room", "list", "--consistent")
            for change in (change for change, moment in moments.items() if moment == n):
                first.insist(*change)
        cluster.wait_well()
        node = chance.choice(cluster.nodes)
        for key, value in settings(node).items():
            expect(value == wanted_settings[key], key, "is", value, "not", wanted_settings[key])
        seen = view(node)
        for who, rows in seen.items():
            imported = [row for row in rows if not row[0].startswith(LIVE)]
            expect(imported == wanted[who], who, "differs:", set(imported) ^ set(wanted[who]))
        for who, texts in (("alice", chat.sent), ("bob", chat.sent), ("bob, room", chat.in_room)):
            expect([row[0] for row in seen[who][len(wanted[who]) :]] == texts, who, "lacks chat")
        bob = signed_in(node, "bob", has_presence=False)
        for held, before in chat.held:
            texts = [m.findtext(CLIENT + "body") for _, m in bob.archive(behind=held)]
            expect([t for t in texts if t.startswith(LIVE)] == chat.sent[before:], "after", held)
        bob.leave()


@case
def three_dumps():
    walk(1, 450, ["command", "node", None])


@case
def many_dumps():
    seed = int(os.environ.get("PRESENCED_SEED", random.randrange(1 << 30)))
    walk(seed, 5000, ["command", "node", "node", None] * 3)


if __name__ == "__main__":
    sys.exit(cases.main())
