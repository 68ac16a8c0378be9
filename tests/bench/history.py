#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Cisco's message history is migrated into archives that are in use.

load   three nodes: the rate beside that of chat, other users' p99, and a delta of 1 %
manual three nodes, only if named: the steps of docs/deploy/migration.md, from PostgreSQL
pages  one node: an archive page with and without imported messages, beside the last release
"""

import argparse
import contextlib
import datetime
import json
import os
import pathlib
import random
import statistics
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import accounts
import bystanders
import machine
import regression
from admin.jobs import document
from cases import expect, wait_for
from chat_load import make_load
from compliance.postgresql import PostgreSQL
from messages.archive_query import query
from nodes import GROUP, Nodes
from people import bare
from release.released import PREVIOUS
from server import DOMAIN, Cluster, Server
from users import cisco_database as cisco
from wire import CLIENT, signed_in

BEGIN = datetime.datetime(2020, 1, 1, tzinfo=datetime.UTC)
CHAT_USERS, CHAT_S = 200, 5
FILL_MESSAGES = 50_000  # in one statement
PAGE_ARCHIVE, PAGE_ROUNDS, PAGES = 5000, 5, 200
RATE_SHARE_MIN = 0.5  # a migrated message is also recorded for compliance and for later runs
P99_MS_MAX = 50  # the migration's window grows until a commit takes 20 ms
results: list[bool] = []


def target(name: str, measured: float, limit: float, detail: str, at_least: bool = False) -> None:
    results.append(measured >= limit if at_least else measured <= limit)
    verdict, bound = ("ok" if results[-1] else "not ok", "at least" if at_least else "at most")
    line = f"{verdict} {len(results)} - {name}: {measured:.3g}, {bound} {limit} ({detail})"
    print(line, flush=True)


def write_jm(path: pathlib.Path, users: list[str], numbers: range) -> pathlib.Path:
    """Both rows of one message a second, between colleagues."""
    with path.open("w") as file:
        for n in numbers:
            chance = random.Random(n)
            first = chance.randrange(0, max(1, len(users) - GROUP), GROUP)
            one, other = map(bare, chance.sample(users[first : first + GROUP], 2))
            when = BEGIN + datetime.timedelta(seconds=n)
            text = f"Message {n}: please look at the draft before the meeting."
            for way in "IO":
                row = cisco.chat_row(when, (f"{one}/j", other), text, f"m{n}", way)
                file.write(cisco.copy_text(row))
    return path


def migrate(node: Server, dump: pathlib.Path, count: int) -> float:
    """The seconds that it takes to import so many messages."""
    command = [node.build / "presencectl", "--socket", node.folder / "run/admin.sock"]
    begun = time.monotonic()
    command += ["migrate", "cisco", dump, *cisco.as_of_now(), "-o", "json"]
    done = subprocess.run(command, capture_output=True, check=True)
    took = time.monotonic() - begun
    counts = json.loads(done.stdout)["counts"]["messages"]
    expect(counts["imported"] == count, counts)
    return took


def released_p99_ms(options: argparse.Namespace) -> float:
    """Other users' p99 while the last release migrates the same messages."""
    build = regression.previous_build(options)
    with contextlib.closing(Nodes(3, lambda _: None, options.users, build=build)) as nodes:
        node, users = nodes.leader(), list(accounts.names(options.users))
        node.add_users(*bystanders.USERS)
        file = write_jm(node.folder / "jm.txt", users, range(options.messages))
        os.sync()
        with bystanders.watching(nodes.nodes) as busy:
            migrate(node, file, options.messages)
        nodes.kill()
    return float(busy["p99_ms"])


def part_load(options: argparse.Namespace) -> None:
    users, count = list(accounts.names(options.users)), options.messages
    delta = count // 100
    with contextlib.closing(Nodes(3, make_load, options.users)) as nodes:
        node = nodes.leader()
        node.add_users(*bystanders.USERS)
        first = write_jm(node.folder / "jm-first.txt", users, range(count))
        later = write_jm(node.folder / "jm-later.txt", users, range(count - delta, count + delta))
        whole = write_jm(node.folder / "jm-whole.txt", users, range(count + 2 * delta))
        os.sync()  # writing the dumps back would delay the nodes' syncs
        nodes.load.run(nodes, "signin", {"users": CHAT_USERS})  # derives the keys
        chat = {"users": CHAT_USERS, "sm": "on", "seconds": CHAT_S, "window": 4}
        machine.wait_quiet(30, 0.15)
        with bystanders.watching(nodes.nodes) as quiet:  # first: the chat load leaves work behind
            time.sleep(options.quiet_seconds)
        used = nodes.cpu_us()
        chat_rate = nodes.load.run(nodes, "chat", chat)["rate"]
        chat_us = (nodes.cpu_us() - used) / (chat_rate * CHAT_S)
        machine.wait_quiet(30, 0.15)
        with bystanders.watching(nodes.nodes) as busy:
            used = nodes.cpu_us()
            first_s = migrate(node, first, count)
            first_us = (nodes.cpu_us() - used) / count
        later_s, whole_s = migrate(node, later, delta), migrate(node, whole, delta)
        nodes.kill()
    expect(busy["lost"] == 0, busy)
    rate = count / first_s
    print(f"# the nodes' CPU for a message: {first_us:.0f} µs, and for chat {chat_us:.0f} µs")
    detail = f"{rate:.0f} against {chat_rate:.0f} messages a second"
    target("the rate, against chat", rate / chat_rate, RATE_SHARE_MIN, detail, at_least=True)
    target("other users' p99 in ms", busy["p99_ms"], P99_MS_MAX, f"quiet: {quiet['p99_ms']:.1f}")
    before_ms = released_p99_ms(options)
    detail = f"{busy['p99_ms']:.1f} against {before_ms:.1f} ms"
    share = busy["p99_ms"] / before_ms
    target("other users' p99, against the last release", share, regression.P99_TOLERANCE, detail)
    for name, took in (("dumped by date", later_s), ("in a whole dump", whole_s)):
        detail = f"{took:.2f} against {first_s:.1f} s"
        target(f"a delta of 1 %, {name}, against the first run", took / first_s, 0.1, detail)


def dump(database: PostgreSQL, folder: pathlib.Path, since: str = "") -> list[str | pathlib.Path]:
    """Dumps as the manual says, and returns the arguments of the migration."""
    as_of = datetime.datetime.now(datetime.UTC).isoformat()
    folder.mkdir()
    for table in cisco.TABLES:
        is_cut = since and table in ("jm", "tc_msgarchive")
        rows = f"(SELECT * FROM {table} WHERE sent_date >= '{since}')" if is_cut else table
        path = folder / f"{table}.csv"
        database.sql(f"\\copy {rows} TO '{path}' WITH (FORMAT csv, HEADER, ENCODING 'UTF8')")
    return ["migrate", "cisco", folder, "--as-of", as_of]


def fill(database: PostgreSQL, path: pathlib.Path, users: list[str], numbers: range) -> None:
    for first in range(0, len(numbers), FILL_MESSAGES):
        write_jm(path, users, numbers[first : first + FILL_MESSAGES])
        database.sql(f"\\copy jm FROM '{path}'")


def run_step(node: Server, name: str, arguments: list[str | pathlib.Path]) -> dict[str, int]:
    """The numbers of the items that are imported or present."""
    command = [node.build / "presencectl", "--socket", node.folder / "run/admin.sock"]
    begun = time.monotonic()
    done = subprocess.run([*command, *arguments, "-o", "json"], stdout=subprocess.PIPE, check=True)
    counts = json.loads(done.stdout)["counts"]
    print(f"# {name}: {time.monotonic() - begun:.1f} s, {counts['messages']}", flush=True)
    return {kind: row["imported"] + row["present"] for kind, row in counts.items()}


def interrupt(cluster: Cluster, arguments: list[str | pathlib.Path], entries: int) -> None:
    """Kills the leader and the command when the log has grown by so many entries."""
    leader, node = cluster.leader(), cluster.followers()[0]
    command = [node.build / "presencectl", "--socket", node.folder / "run/admin.sock"]

    def applied() -> int:
        return max(int(one.get("appliedIndex", 0)) for one in cluster.status(node)["nodes"])

    last = applied() + entries
    with subprocess.Popen([*command, *arguments], stdout=subprocess.DEVNULL) as process:
        while process.poll() is None and applied() < last:
            time.sleep(0.1)
        leader.kill()
        process.kill()
    leader.start()
    cluster.wait_well(300)


def part_manual(options: argparse.Namespace) -> None:
    users, count = list(accounts.names(options.users)), options.messages
    ahead, room = count - count // 100, f"ops@{cisco.ROOM_SERVICE}"
    with contextlib.ExitStack() as stack:
        cluster = stack.enter_context(contextlib.closing(Cluster(3)))
        node = cluster.nodes[0]
        database = stack.enter_context(contextlib.closing(PostgreSQL(node.pki)))
        node.add_users(*users[:2])  # the pilots
        rows = {
            "tc_rooms": [cisco.room_row(room, bare(users[0]), "Plans", membersonly=0)],
            "tc_users": [cisco.member_row(room, bare(name), "owner") for name in users[:3]],
        }
        database.sql(cisco.SCHEMA)
        for table, lines in rows.items():
            database.sql(f"COPY {table} FROM STDIN;\n{''.join(map(cisco.copy_text, lines))}\\.\n")
        fill(database, node.folder / "rows", users, range(ahead))
        export = node.folder / "enduser.csv"
        export.write_text("USER ID,LAST NAME\n" + "".join(f"{name},\n" for name in users))

        arguments = [*dump(database, node.folder / "dumps"), export, "--not-moved"]
        run_step(node, "dry run", [*arguments, "--dry-run"])
        interrupt(cluster, arguments, ahead // 2)
        first = run_step(node, "load ahead, after a kill halfway", arguments)
        expect(first["messages"] == ahead, first)
        for name in users[:2]:
            node.ctl("user", "update", name, "--not-moved", "false")
        pilot = signed_in(node, users[0])
        pilot.message(bare(users[1]), "pilot")
        pilot.message(bare(users[2]), "too early")
        pilot.until(lambda e: e.tag == CLIENT + "message" and e.get("type") == "error")

        fill(database, node.folder / "rows", users, range(ahead, count))
        database.sql(f"UPDATE tc_users SET affiliation='outcast' WHERE real_jid='{bare(users[2])}'")
        node.ctl("bulk", "update", "--where", f"address=*@{DOMAIN}", "--not-moved", "false")
        since = BEGIN + datetime.timedelta(seconds=2 * ahead - count)
        delta = run_step(
            node, "delta", [*dump(database, node.folder / "delta", str(since)), export]
        )
        expect(delta["messages"] == 2 * (count - ahead), delta)
        members = document(node, "room", "show", "ops")["members"]
        expect([m["user"] for m in members if m["affiliation"] == "outcast"] == [bare(users[2])])
        own = f"to_jid = '{bare(users[0])}' OR from_jid = '{bare(users[0])}/j'"
        wanted = int(database.sql(f"SELECT count(*) FROM jm WHERE direction = 'I' AND ({own})"))
        found = len(pilot.archive()) - 1
        pilot.leave()
    target("messages that a pilot lacks or has twice", abs(found - wanted), 0, f"of {wanted}")


def page_us(node: Server) -> float:
    """The node's CPU time for a page of 50, from the end backwards and then forwards."""
    wire = signed_in(node, "bob", has_presence=False)
    before, paging, is_backwards = node.cpu_seconds(), "<before/>", True
    for _ in range(PAGES):
        page = query(wire, paging=paging)
        expect(page.messages, "an empty page")
        is_backwards ^= page.is_complete
        paging = f"<before>{page.first}</before>" if is_backwards else f"<after>{page.last}</after>"
    used = node.cpu_seconds() - before
    wire.leave()
    return 1e6 * used / PAGES


def with_archive(build: pathlib.Path | None, imported: int) -> Server:
    node = Server()
    node.build = build or node.build
    node.start().add_users("alice", "bob")
    for name in ("xmpp.rate", "xmpp.burst"):
        node.ctl("setting", "set", name, "1GiB")
    alice, bob = (signed_in(node, name) for name in ("alice", "bob"))
    for n in range(PAGE_ARCHIVE - imported):
        text = f"Message {n}: please look at the draft before the meeting."
        alice.message(bob.jid, text)
        if n % 100 == 99:
            bob.wait_message(text)
    wait_for("the last message", lambda: text in query(bob, paging="<before/>").dates)
    if imported:
        migrate(node, write_jm(node.folder / "jm.txt", ["alice", "bob"], range(imported)), imported)
    alice.leave()
    bob.leave()
    return node


def part_pages(options: argparse.Namespace) -> None:
    sides = {
        "release": (regression.previous_build(options), 0),
        "without": (None, 0),
        "with": (None, PAGE_ARCHIVE // 2),
    }
    with contextlib.ExitStack() as stack:
        nodes = {
            side: stack.enter_context(contextlib.closing(with_archive(*arguments)))
            for side, arguments in sides.items()
        }
        rounds = [{side: page_us(node) for side, node in nodes.items()} for _ in range(PAGE_ROUNDS)]
    us = {side: statistics.mean(one[side] for one in rounds) for side in sides}
    for side in ("without", "with"):
        name = f"a page {side} imported messages, against {PREVIOUS}"
        detail = f"{us[side]:.0f} against {us['release']:.0f} µs of CPU"
        target(name, us[side] / us["release"], regression.TOLERANCE, detail)


def main() -> int:
    parts = {"load": part_load, "pages": part_pages, "manual": part_manual}
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("parts", nargs="*", metavar="PART", help="by default, load and pages")
    parser.add_argument("--messages", type=int, default=300_000)
    parser.add_argument("--users", type=int, default=2100)
    parser.add_argument("--quiet-seconds", type=int, default=10)
    regression.add_options(parser)
    options = parser.parse_args()
    if set(options.parts) - set(parts):
        parser.error("the parts are " + ", ".join(parts))
    machine.take_files()
    for name in options.parts or ("load", "pages"):
        parts[name](options)
    print(f"1..{len(results)}")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
