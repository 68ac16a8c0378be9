#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What the conversation list costs: its first page, before and after the archives grow tenfold;
and a message whose marker sets a read position, beside one with two receipts. Also the first page
of a room's files, and @all in a large room."""

import argparse
import contextlib
import os
import resource
import statistics
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import occupant
from cases import expect
from directory_search import cpu_us, insert
from messages import inbox, index_files
from messages.archive_query import query
from messages.push_providers import Providers
from messages.push_site import add_app, apns_options, enable
from people import bare, chat, line, sync
from server import ROOT, Cluster, Server
from wire import CLIENT, Wire, signed_in

PAGE_GROWTH_MAX, MESSAGE_GROWTH_MAX, MENTION_GROWTH_MAX = 1.2, 1.1, 2.0
SHORT_PAGE_GROWTH_MAX = 3  # such a page reads all of the room's positions in the index
PARTS = ("list", "positions", "files", "mentions")
FILES_PAGE, FILE_EVERY, FEW_FILES, ROOM_MESSAGES = 30, 20, 10, 20
UNREAD, WINDOW, ROUNDS = 3, 50, 3
BATCH_S = 5.5  # until the last read positions are committed
RECEIPT = "<received xmlns='urn:xmpp:receipts' id='{}'/>"
FILE = "<x xmlns='jabber:x:oob'><url>https://files.test/plan.pdf</url></x>"
MARKER = "<displayed xmlns='urn:xmpp:chat-markers:0' id='{}'/>"


def lift_limits(node: Server) -> None:
    for name, value in (("xmpp.rate", "1GiB"), ("xmpp.burst", "1GiB")):
        node.ctl("setting", "set", name, value)


def write(wire: Wire, addresses: list[str], count: int, kind: str = "chat") -> None:
    """Sends `count` messages to each address, and waits until they are stored."""
    for number, to in enumerate(addresses * count, 1):
        chat(wire, to, line(f"Message {number} of an ordinary length, about a plan."), kind)
        if number % WINDOW == 0:
            sync(wire)
    inbox.set_options(wire, addresses[0], "muted='true'")  # it is committed after them


def first_page(node: Server, me: Wire, total: int) -> tuple[float, float]:
    """The node's CPU time and the latency in ms, as medians."""
    cpu, latency = [], []
    for _ in range(10 * ROUNDS):
        before, began = cpu_us(node), time.monotonic()
        found, answer = inbox.ask(me)
        latency.append((time.monotonic() - began) * 1000)
        cpu.append((cpu_us(node) - before) / 1000)
        expect(answer[0].get("total") == str(total) and found[0]["unread"] == str(UNREAD), found[0])
    return statistics.median(cpu), statistics.median(latency)


def fill(node: Server, quiet: list[str], names: list[str], rooms: list[str], times: int) -> None:
    """The contacts with `names` have written last; they and the rooms have unread messages."""
    me, host, *writers = (signed_in(node, n, has_presence=False) for n in ("me", "host", *names))
    for room in rooms:
        occupant.entered(host, room, "Host", "<history maxstanzas='0'/>")
    write(me, quiet, 3 * times)

    def others_write(count: int) -> None:
        write(host, rooms, count, "groupchat")
        for writer in writers:
            write(writer, [bare("me")], count)

    others_write(12 * times - UNREAD)
    for jid in rooms + [bare(name) for name in names]:
        inbox.read_up_to(me, jid, inbox.entry(me, jid)["id"])
    others_write(UNREAD)
    for wire in (me, host, *writers):
        wire.leave()


def pages(node: Server, chats: int, room_count: int) -> float:
    """After each fill the node restarts, so that both times it reads its files."""
    names = [f"writer{n}" for n in range(chats // 20)]
    quiet = [bare(f"u{n}x") for n in range(chats - len(names))]
    rooms = [occupant.new_room() for _ in range(room_count)]
    node.add_users("me", "host", *names)
    insert(node, 0, len(quiet))
    lift_limits(node)
    for room in rooms:
        node.ctl("room", "add", room, "me")
    cost = []
    for times, more in ((1, 1), (10, 9)):
        fill(node, quiet, names, rooms, more)
        node.stop()
        me = signed_in(node.start(), "me", has_presence=False)
        cpu, latency = first_page(node, me, chats + room_count)
        me.leave()
        print(f"# {times} times the messages: {cpu:.1f} ms of CPU, {latency:.1f} ms", flush=True)
        cost.append(cpu)
    return cost[1] / cost[0]


def converse(sender: Wire, receiver: Wire, answer: str) -> None:
    number = sender.message(receiver.jid, "A message of an ordinary length, about a plan.")
    receiver.until(lambda e: e.get("id") == number)
    for inner in (RECEIPT, answer):
        sent = chat(receiver, sender.jid, inner.format(number))
    sender.until(lambda e: e.get("id") == sent)


def messages(cluster: Cluster, count: int) -> float:
    """Ten users at two followers write to each other in turns."""
    names = [f"user{n}" for n in range(10)]
    cluster.nodes[0].add_users(*names)
    lift_limits(cluster.nodes[0])
    cluster.wait_well()
    followers = cluster.followers()
    wires = [signed_in(followers[n % 2], name) for n, name in enumerate(names)]
    for wire in wires:
        wire.enable()
    cpu: dict[str, list[float]] = {RECEIPT: [], MARKER: []}
    for answer in list(cpu) * ROUNDS:
        before = sum(map(cpu_us, cluster.nodes))
        for n in range(count):
            converse(wires[n % 10], wires[(n + 1 + n // 10 % 9) % 10], answer)
        time.sleep(BATCH_S)
        cpu[answer].append((sum(map(cpu_us, cluster.nodes)) - before) / count)
    without, marked = (statistics.median(values) for values in cpu.values())
    print(f"# µs of CPU on three nodes: {without:.0f} with receipts, {marked:.0f} with a marker")
    return marked / without


def first_files(node: Server, me: Wire, room: str, count: int) -> float:
    """The median CPU time in ms for the newest files. A query that reaches the server's time
    limit is continued, as a client does."""
    cpu = []
    for _ in range(3 * ROUNDS):
        before, found, first, is_complete = cpu_us(node), 0, "", False
        while found < FILES_PAGE and not is_complete:
            paging = f"<max>{FILES_PAGE - found}</max><before>{first}</before>"
            page = query(me, room, None, paging, "<files xmlns='urn:presenced:mam:0'/>")
            found, first, is_complete = found + len(page.messages), page.first, page.is_complete
        cpu.append((cpu_us(node) - before) / 1000)
        expect(found == count, found, "files instead of", count)
    return statistics.median(cpu)


def files(node: Server, history: int) -> tuple[float, float]:
    """In one room every 20th message is a file. The other has too few files to fill a page."""
    node.add_users("me")
    lift_limits(node)
    many, few = rooms = occupant.new_room(), occupant.new_room()
    for room in rooms:
        node.ctl("room", "add", room, "me")
    cost = []
    for times, more in ((1, 1), (10, 9)):
        me = signed_in(node, "me", has_presence=False)
        for room in rooms:
            occupant.entered(me, room, "Me", "<history maxstanzas='0'/>")
        for number in range(more * history // FILE_EVERY):
            for room in rooms:
                is_file = room == many or (times == 1 and number < FEW_FILES)
                occupant.say(me, room, "https://files.test/plan.pdf", FILE if is_file else "")
            write(me, list(rooms), FILE_EVERY - 1, "groupchat")
        me.leave()
        node.stop()
        index_files.wait_current(node.start())
        me = signed_in(node, "me", has_presence=False)
        cpu = first_files(node, me, many, FILES_PAGE), first_files(node, me, few, FEW_FILES)
        me.leave()
        print(
            f"# {times * history} messages: {cpu[0]:.1f} ms of CPU with many files, "
            f"{cpu[1]:.1f} ms with {FEW_FILES}",
            flush=True,
        )
        cost.append(cpu)
    return cost[1][0] / cost[0][0], cost[1][1] / cost[0][1]


def mentions(node: Server, count: int) -> float:
    """Every occupant has registered for push, so the server decides for each whether it is
    mentioned. They are connected, so that no notification is due during the measurement."""
    names, room = [f"member{n}" for n in range(count)], occupant.new_room()
    node.add_users(*names)
    lift_limits(node)
    node.ctl("setting", "set", "inbox.unreached_after", "10m")
    providers = Providers(node.pki)
    add_app(node, "ios", providers.apns_key_file(), *apns_options(node, providers))
    node.ctl("push", "update", "--enabled", "true")
    node.ctl("room", "add", room, names[0], "--large-above", 1, "--max-occupants", count)
    wires = [signed_in(node, name, has_presence=False) for name in names]
    for number, wire in enumerate(wires):
        wire.enable()
        expect(enable(wire, f"{number:064x}", app="ios") == "iq result")
        occupant.entered(wire, room, names[number])

    def deliver(text: str) -> None:
        occupant.say(wires[0], room, text)
        for wire in wires:
            wire.until(lambda e: e.findtext(CLIENT + "body") == text)
            wire.send(f"<a xmlns='urn:xmpp:sm:3' h='{wire.received}'/>")

    deliver("Good morning")
    cpu: dict[str, list[float]] = {"Well": [], "@all": []}
    for start in list(cpu) * ROUNDS:
        before = cpu_us(node)
        for _ in range(ROOM_MESSAGES):
            deliver(f"{start}, here is a message of an ordinary length, about a plan.")
        cpu[start].append((cpu_us(node) - before) / ROOM_MESSAGES / 1000)
    expect(not providers.attempts, "notifications were sent")
    plain, to_all = (statistics.median(values) for values in cpu.values())
    print(f"# ms of CPU in a room of {count}: {plain:.1f} for a message, {to_all:.1f} for @all")
    return to_all / plain


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("parts", nargs="*", help=f"of {', '.join(PARTS)}; by default all")
    parser.add_argument("--chats", type=int, default=2000)
    parser.add_argument("--rooms", type=int, default=50)
    parser.add_argument("--messages", type=int, default=1500, help="in each round")
    parser.add_argument("--history", type=int, default=5000, help="of a room, before it grows")
    parser.add_argument("--occupants", type=int, default=1000)
    parser.add_argument("--build", type=Path, default=ROOT / "build/release")
    parser.add_argument("--list", action="store_true")
    options = parser.parse_args()
    if options.list:
        print("conversations")
        return 0
    os.environ["PRESENCED_BUILD"] = str(options.build)
    parts = [part for part in options.parts if part != "conversations"] or PARTS
    if not set(parts) <= set(PARTS):
        parser.error("unknown part")
    _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    checks = []
    if "list" in parts:
        with contextlib.closing(Server()) as node:
            ratio = pages(node.start(), options.chats, options.rooms)
        checks.append(("the first page with ten times the messages", ratio, PAGE_GROWTH_MAX))
    if "positions" in parts:
        with contextlib.closing(Cluster()) as cluster:
            ratio = messages(cluster, options.messages)
        checks.append(("a message with a read position", ratio, MESSAGE_GROWTH_MAX))
    if "files" in parts:
        with contextlib.closing(Server()) as node:
            ratios = files(node.start(), options.history)
        limits = {"many": PAGE_GROWTH_MAX, "few": SHORT_PAGE_GROWTH_MAX}
        for (which, limit), ratio in zip(limits.items(), ratios, strict=True):
            what = f"the first page of {which} files with ten times the history"
            checks.append((what, ratio, limit))
    if "mentions" in parts:
        with contextlib.closing(Server()) as node:
            ratio = mentions(node.start(), options.occupants)
        checks.append(("a message with @all", ratio, MENTION_GROWTH_MAX))
    for number, (what, ratio, limit) in enumerate(checks, 1):
        verdict = "not ok" if ratio > limit else "ok"
        print(f"{verdict} {number} - {what} costs {ratio:.2f} times as much, at most {limit}")
    print(f"1..{len(checks)}")
    return int(any(ratio > limit for _, ratio, limit in checks))


if __name__ == "__main__":
    sys.exit(main())
