#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""`presencectl migrate cisco` into three nodes, beside the rate at which they store chat messages.

    migration.py [--scale 1] [--seconds 5]

Scale 1 is 75,000 users with 20 contacts each, 2,000 rooms and 5 million messages, and needs 4 GB
for the dumps. A tenth of the given scale runs first, on a cluster of its own. The figures go to
build/bench/migration.json.
"""

import argparse
import contextlib
import datetime
import json
import pathlib
import random
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
import machine
from cases import case, expect
from chat_load import make_load
from figures import FAULTS
from nodes import GROUP, Nodes
from server import DOMAIN, ROOT
from users import cisco_database as cisco

USERS, ROOMS, MESSAGES, CHAT_USERS = 75_000, 2_000, 5_000_000, 200
ROOM_SHARE, SHUFFLED = 0.2, 10_000  # of the messages; rows that are in no order
RATE_SHARE_MIN, GROWTH_MB_MAX, TIME_FACTOR_MAX = 0.2, 300, 20
BEGIN = datetime.datetime(2020, 1, 1, tzinfo=datetime.UTC)

parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("--scale", type=float, default=1)
parser.add_argument("--seconds", type=int, default=5, help="of the chat measurement")
options, sys.argv[1:] = parser.parse_known_args()


def address(number):
    return f"m{number}@{DOMAIN}"


def group_of(number):
    """The users who are each other's contacts."""
    return range(number - number % GROUP, number - number % GROUP + GROUP)


def write_users(folder, users):
    with open(folder / "enduser.csv", "w") as file:
        file.write("FIRST NAME,LAST NAME,USER ID\n")
        file.writelines(f"Given{n},Family{n},m{n}\n" for n in range(users))
    with open(folder / "contacts.csv", "w") as file:
        file.write("User ID,User Domain,Contact ID,Contact Domain,Nickname,Group Name\n")
        for n in range(users):
            others = (other for other in group_of(n) if other != n)
            file.writelines(f"m{n},{DOMAIN},m{other},{DOMAIN},,Team\n" for other in others)


def write_database(folder, users, rooms, messages):
    """jm has a row for each direction."""
    chance = random.Random(1)
    names = [f"room{n}@{cisco.ROOM_SERVICE}" for n in range(rooms)]
    members = [group_of(n * GROUP % users) for n in range(rooms)]
    with contextlib.ExitStack() as stack:
        files = {t: stack.enter_context(open(folder / f"{t}.txt", "w")) for t in cisco.TABLES}

        def write(table, row):
            files[table].write(cisco.copy_text(row))

        for room, group in zip(names, members, strict=True):
            write("tc_rooms", cisco.room_row(room, address(group[0]), "Topic", membersonly=1))
            for n in group:
                kind = "owner" if n == group[0] else "member"
                write("tc_users", cisco.member_row(room, address(n), kind))
        for begin in range(0, messages, SHUFFLED):
            numbers = list(range(begin, min(begin + SHUFFLED, messages)))
            chance.shuffle(numbers)
            for n in numbers:
                when = BEGIN + datetime.timedelta(seconds=n)
                text = f"Message {n}: please look at the draft before the meeting."
                if chance.random() < ROOM_SHARE:
                    k = chance.randrange(rooms)
                    sender = address(chance.choice(members[k]))
                    write("tc_msgarchive", cisco.room_message_row(n, when, names[k], sender, text))
                    continue
                one, other = map(address, chance.sample(group_of(chance.randrange(users)), 2))
                for direction in "IO":
                    write("jm", cisco.chat_row(when, (f"{one}/j", other), text, f"m{n}", direction))


def migrate(nodes, files):
    """The report, the seconds, and the peak PSS of each node and of presencectl in KiB."""
    node, peaks, begun = nodes.leader(), {}, time.monotonic()
    command = [node.build / "presencectl", "--socket", node.folder / "run/admin.sock"]
    command += ["migrate", "cisco", *cisco.as_of_now()]
    with open(node.folder / "report.json", "w+") as report:
        process = subprocess.Popen([*command, *files, "-o", "json"], stdout=report)
        while process.poll() is None:
            sizes = {**nodes.pss_each(), "presencectl": machine.pss_kb([process.pid])}
            peaks = {name: max(size, peaks.get(name, 0)) for name, size in sizes.items()}
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(1)
        seconds = time.monotonic() - begun
        report.seek(0)
        text = report.read()
    expect(process.returncode == 0, text[:2000])
    return json.loads(text), seconds, peaks


def measure(scale):
    users = max(1, round(USERS * scale / GROUP)) * GROUP
    rooms, messages = max(1, round(ROOMS * scale)), round(MESSAGES * scale)
    with contextlib.closing(Nodes(3, make_load, CHAT_USERS)) as nodes:
        folder = nodes.nodes[0].folder / "cisco"
        folder.mkdir()
        write_users(folder, users)
        write_database(folder, users, rooms, messages)
        nodes.load.run(nodes, "signin", {"users": CHAT_USERS})  # derives the keys
        machine.wait_quiet(3)
        load = {"users": CHAT_USERS, "sm": "on", "seconds": options.seconds, "window": 4}
        chat = nodes.load.run(nodes, "chat", load)
        expect(not any(chat.get(key) for key in FAULTS), chat)
        before = nodes.pss_each()
        people, people_s, first = migrate(nodes, sorted(folder.glob("*.csv")))
        history, history_s, second = migrate(nodes, sorted(folder.glob("*.txt")))
        nodes.kill()
    counts = {**people["counts"], **history["counts"]}
    imported = {kind: row["imported"] for kind, row in counts.items()}
    expect(imported["messages"] + imported["room messages"] == messages, imported)
    expect(imported["rooms"] == rooms and imported["users"] == users, imported)
    peaks = {name: max(first[name], second[name]) for name in second}
    rate = sum(imported.values()) / (people_s + history_s)
    return {
        "imported": imported,
        "seconds": {"users_and_contacts": round(people_s, 1), "database": round(history_s, 1)},
        "items_per_second": round(rate),
        "chat_rate": round(chat["rate"]),
        "share": round(rate / chat["rate"], 2),
        "node_growth_mb": max(peaks[name] - size for name, size in before.items()) // 1024,
        "presencectl_mb": peaks["presencectl"] // 1024,
    }


@case
def migration_beside_chat():
    figures = {}
    for name, scale in (("tenth", options.scale / 10), ("whole", options.scale)):
        figures[name] = measure(scale)
        print(f"# {name}: {figures[name]}", flush=True)
    (ROOT / "build/bench").mkdir(parents=True, exist_ok=True)
    (ROOT / "build/bench/migration.json").write_text(json.dumps(figures, indent=2) + "\n")
    whole = figures["whole"]
    factor = sum(whole["seconds"].values()) / sum(figures["tenth"]["seconds"].values())
    expect(whole["share"] >= RATE_SHARE_MIN, whole["share"], "of the chat rate")
    expect(whole["node_growth_mb"] <= GROWTH_MB_MAX, whole["node_growth_mb"], "MB more on a node")
    expect(factor <= TIME_FACTOR_MAX, "ten times the data took", round(factor, 1), "times as long")


if __name__ == "__main__":
    machine.take_files()
    sys.exit(cases.main())
