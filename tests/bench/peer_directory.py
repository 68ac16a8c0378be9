#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A node whose peers have a million users: its memory, its disk, and the CPU time of searches
beside that with 75,000 users. The peers are synthetic, and have 75,000 users each."""

import argparse
import contextlib
import os
import random
import statistics
import sys
import threading
import time
import uuid
from collections.abc import Callable, Iterator
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from cases import expect, wait_for
from directory_search import cpu_us, memory_mb
from peering import stock_peer
from server import DOMAIN, ROOT, Server
from telephony.provisioning import get_xml, uds_url, web_session
from wire import Wire, show, signed_in

SIZE_MAX_MB, GROWTH_MAX = 500, 2
PAGE, WINDOW, ROUNDS, SEARCHES, LIMIT_S = 200, 8, 7, 50, 600
SYLLABLES = [
    c + v for c in "bdfghjklmnprstvw" for v in ("a", "e", "i", "o", "an", "er", "il")
]


def made_names(count: int, syllables: int) -> list[str]:
    chance = random.Random(count)
    return [
        "".join(chance.choices(SYLLABLES, k=syllables)).title() for _ in range(count)
    ]


FIRST, LAST = made_names(2000, 2), made_names(50000, 3)


def names_of(n: int) -> tuple[str, str, str]:
    """First name, last name and user ID. The commonest names have 4.5% and 0.9% of the users."""
    first = FIRST[int(len(FIRST) * (n * 0.6180339887 % 1) ** 2.45)]
    last = LAST[int(len(LAST) * (n * 0.7548776662 % 1) ** 2.3)]
    return first, last, f"{first[0]}{last}{n}x".lower()


def field(number: int, value: str | bytes) -> bytes:
    """A protobuf field with a length, much faster than the library makes it."""
    data = value.encode() if isinstance(value, str) else value
    head, size = [number << 3 | 2], len(data)
    while size > 127:
        head.append(size & 127 | 128)
        size >>= 7
    return bytes([*head, size]) + data


def entry(n: int) -> bytes:
    """A DirectoryEntry as a cluster sends it for a user from LDAP."""
    first, last, name = names_of(n)
    address, mail = f"{name}@{DOMAIN}", f"{first}.{last}.{n}@mail.example".lower()
    attributes = {
        "name": name,
        "mail": mail,
        "directory_uri": address,
        "uuid": str(uuid.uuid5(uuid.NAMESPACE_DNS, name)),
        "first_name": first,
        "last_name": last,
        "display_name": f"{first} {last}",
        "title": f"Engineer {n % 9}",
        "department": f"Department {n % 400}",
        "telephone_number": f"+1 555 {n:07}",
        "mobile_number": f"+44 770 {n * 7919 % 10**7:07}",
    }
    person = (
        field(1, f"{first} {last}") + field(2, first) + field(3, last) + field(5, mail)
    )
    person += b"".join(field(6, word) for word in mail.replace("@", ".").split("."))
    return field(
        1,
        field(2, address)
        + field(5, person)
        + b"".join(
            field(6, field(1, key) + field(2, value))
            for key, value in attributes.items()
        )
        + b"".join(field(7, key) for key in (name, mail, address)),
    )


def add_peer(node: Server, users: range) -> None:
    name = f"peer{users.start}"
    stock_peer.make_identity(node, name)
    stock_peer.join(node, node.ctl("peer", "token").stdout.strip(), name=name)
    ordered = sorted(users, key=lambda n: names_of(n)[2])
    window = threading.Semaphore(WINDOW)
    head = stock_peer.message_type("Frame")(version=1).SerializeToString()

    def frames() -> Iterator[bytes]:
        for at in range(0, len(ordered), PAGE):
            item = stock_peer.message_type("Item")(position=at + 1).SerializeToString()
            page = b"".join(map(entry, ordered[at : at + PAGE]))
            window.acquire(timeout=LIMIT_S)
            yield head + field(3, item + field(5, page))

    def is_known() -> bool:
        with stock_peer.channel(node, name=name) as line:
            return isinstance(
                stock_peer.call(line, stock_peer.SERVICE + "Describe", None), bytes
            )

    wait_for("the node to trust the peer", is_known)
    acknowledged = 0
    with stock_peer.channel(node, name=name) as line:
        for packed in line.stream_stream(stock_peer.SERVICE + "Deliver")(
            frames(), LIMIT_S
        ):
            ack = stock_peer.message_type("Ack").FromString(packed)
            expect(ack.refused == 0, ack.reason)
            window.release(ack.frames - acknowledged)
            acknowledged = ack.frames


def xmpp_search(wire: Wire, text: str) -> int:
    form = f"<x xmlns='jabber:x:data' type='submit'><field var='name'><value>{text}</value>"
    answer = wire.ask(
        f"<query xmlns='jabber:iq:search'>{form}</field></x></query>", "set", DOMAIN
    )
    expect(answer.get("type") == "result", show(answer))
    return len(list(answer.iter("{jabber:x:data}item")))


def searches(
    node: Server, stack: contextlib.ExitStack
) -> dict[str, Callable[[int], int]]:
    """Each kind of search takes a user's number, and returns how many it has found."""
    wire, session = signed_in(node, "alice"), stack.enter_context(web_session(node))
    stack.callback(wire.leave)

    def uds(query: str) -> int:
        return len(get_xml(session, uds_url(node, f"users?{query}")))

    return {
        "user ID": lambda n: uds(f"username={names_of(n)[2]}"),
        "full name": lambda n: uds("name={} {}&max=1".format(*names_of(n)[:2])),
        "mail": lambda n: uds("email={}.{}.{}@".format(*names_of(n)[:2], n)),
        "number": lambda n: uds(f"number=1555{n:07}"),
        "common name": lambda n: uds(f"name={FIRST[n % 10]}"),
        "two letters": lambda n: uds(f"name={names_of(n)[1][:2]}"),
        "everybody": lambda n: uds(f"start={n % 64}"),
        "XEP-0055 user ID": lambda n: xmpp_search(wire, names_of(n)[2]),
        "XEP-0055 common name": lambda n: xmpp_search(wire, FIRST[n % 10]),
    }


def search_us(nodes: dict[int, Server]) -> dict[str, dict[int, float]]:
    """The median of the rounds, by kind and number of users. The nodes take turns, so that other
    load affects both alike."""
    rounds: dict[str, dict[int, list[float]]] = {}
    with contextlib.ExitStack() as stack:
        kinds = {users: searches(node, stack) for users, node in nodes.items()}
        for turn, kind in enumerate(list(kinds[min(nodes)]) * ROUNDS):
            for users, node in nodes.items():
                before = cpu_us(node)
                for n in range(turn * SEARCHES, (turn + 1) * SEARCHES):
                    expect(
                        kinds[users][kind](n * 7919 % users) > 0, kind, "found nobody"
                    )
                took_us = (cpu_us(node) - before) / SEARCHES
                rounds.setdefault(kind, {}).setdefault(users, []).append(took_us)
    return {
        kind: {users: statistics.median(values) for users, values in sides.items()}
        for kind, sides in rounds.items()
    }


def wait_indexed(node: Server, users: int) -> None:
    """Until the index has all users, and the node's compactions have ended."""

    def is_idle() -> bool:
        before = node.cpu_seconds()
        time.sleep(1)
        return node.cpu_seconds() - before < 0.1

    with web_session(node) as session:
        answer = session.get(uds_url(node, "users?max=1"), timeout=LIMIT_S)
    expect(f'totalCount="{users + 1}"' in answer.text, answer.text)
    wait_for("an idle node", is_idle, LIMIT_S)


def disk_mb(node: Server) -> dict[str, float]:
    folders = (path for path in (node.folder / "data").iterdir() if path.is_dir())
    return {
        folder.name: sum(path.stat().st_blocks for path in folder.rglob("*"))
        * 512
        / 1e6
        for folder in folders
    }


def populate(node: Server, users: int, per_peer: int) -> None:
    node.start().ctl("setting", "set", "auth.trusted_networks", "127.0.0.0/8")
    node.ctl("setting", "set", "xmpp.cpu_ms_per_second", "1000")
    node.add_users("alice")
    began = time.monotonic()
    for at in range(0, users, per_peer):
        add_peer(node, range(at, min(at + per_peer, users)))
    wait_indexed(node, users)
    took = time.monotonic() - began
    print(f"# {users} users after {took:.0f} s, {memory_mb(node):.0f} MB", flush=True)


def measure(nodes: dict[int, Server]) -> list[tuple[str, float, float]]:
    """Each figure with its name and limit."""
    small, large = sorted(nodes)
    for users, node in nodes.items():
        populate(node, users, small)
    cost = search_us(nodes)
    node = nodes[large]
    memory, disk = memory_mb(node), disk_mb(node)
    print(
        "# MB on disk:",
        ", ".join(f"{name} {mb:.0f}" for name, mb in disk.items() if mb >= 1),
    )
    node.stop()
    began = time.monotonic()
    wait_indexed(node.start(), large)
    print(
        f"# indexed {time.monotonic() - began:.0f} s after a start, {memory_mb(node):.0f} MB"
    )
    figures = [
        ("MB of memory", max(memory, memory_mb(node)), SIZE_MAX_MB),
        ("MB of state on disk", disk["statedb"], SIZE_MAX_MB),
    ]
    for kind, us in cost.items():
        name = f"times the {us[small]:.0f} µs of CPU with {small} users: {kind}"
        figures.append((name, us[large] / us[small], GROWTH_MAX))
    return figures


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--users", type=int, default=1000000)
    parser.add_argument("--build", type=Path, default=ROOT / "build/release")
    parser.add_argument("--list", action="store_true")
    arguments = parser.parse_args()
    if arguments.list:
        print("peer_directory")
        return 0
    os.environ["PRESENCED_BUILD"] = str(arguments.build)
    with contextlib.ExitStack() as stack:
        sizes = (arguments.users * 75 // 1000, arguments.users)
        figures = measure(
            {n: stack.enter_context(contextlib.closing(Server())) for n in sizes}
        )
    for number, (name, value, limit) in enumerate(figures, 1):
        print(
            f"{'not ok' if value > limit else 'ok'} {number} - {value:.3g} {name}, at most {limit}"
        )
    print(f"1..{len(figures)}")
    return int(any(value > limit for _, value, limit in figures))


if __name__ == "__main__":
    sys.exit(main())
