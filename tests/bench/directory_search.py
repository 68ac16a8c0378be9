#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The CPU time of a UDS search in a directory and in a tenth of it, beside the last release.

Each search is for another user and finds that one. Both builds must give the same answers, also
to broad searches with paging.
"""

import argparse
import contextlib
import os
import statistics
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import regression
from cases import expect
from server import ROOT, Server
from telephony.provisioning import get_xml, uds_url, web_session

GROWTH_MAX = 2
SEARCHES = 300  # of each kind in a round
BROAD = ("", "name=first1", "name=last12&start=5&max=20", "email=u&start=70", "numberlast=07")


def insert(node: Server, first: int, end: int) -> None:
    rows = (
        f"u{n}x,First{n % 997},Last{n}x,u{n}x@mail.test,+1 555 {n:07}\n" for n in range(first, end)
    )
    path = node.folder / "users.csv"
    path.write_text("USER ID,FIRST NAME,LAST NAME,MAIL ID,TELEPHONE NUMBER\n" + "".join(rows))
    node.ctl("bulk", "insert", path)


def queries(n: int) -> dict[str, str]:
    return {
        "user ID": f"username=u{n}x",
        "name": f"name=first{n % 997}+last{n}x",
        "mail": f"email=u{n}x@",
        "number": f"number=1555{n:07}",
    }


def cpu_us(node: Server) -> float:
    """Of all threads, from the scheduler: /proc/PID/stat counts only whole ticks."""
    tasks = Path(f"/proc/{node.process.pid}/task").iterdir()
    return sum(int((task / "schedstat").read_text().split()[0]) for task in tasks) / 1000


def memory_mb(node: Server) -> float:
    status = Path(f"/proc/{node.process.pid}/status").read_text()
    return int(status.partition("RssAnon:")[2].split()[0]) * 1024 / 1e6


def answers(node: Server) -> list[tuple[str, list[str]]]:
    with web_session(node) as session:
        pages = [get_xml(session, uds_url(node, f"users?{query}")) for query in BROAD]
    return [(page.get("totalCount"), [u.findtext("userName") for u in page]) for page in pages]


def search_us(node: Server, users: int) -> dict[str, float]:
    """The median of three rounds for each kind of search."""
    rounds: dict[str, list[float]] = {kind: [] for kind in queries(0)}
    with web_session(node) as session:
        get_xml(session, uds_url(node, "version"))
        for turn, kind in enumerate(list(rounds) * 3):
            before = cpu_us(node)
            for i in range(SEARCHES):
                n = (turn * SEARCHES + i) * 7919 % users
                found = get_xml(session, uds_url(node, "users?" + queries(n)[kind]))
                expect([u.findtext("userName") for u in found] == [f"u{n}x"], kind, n)
            rounds[kind].append((cpu_us(node) - before) / SEARCHES)
    return {kind: statistics.median(values) for kind, values in rounds.items()}


def restart(side: str, node: Server) -> None:
    node.stop()
    began = time.monotonic()
    node.start()
    with web_session(node) as session:
        get_xml(session, uds_url(node, "users?username=u1x"))
    took = time.monotonic() - began
    print(f"# {side}: first answer {took:.1f} s after a start, with {memory_mb(node):.0f} MB")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--users", type=int, default=75000)
    parser.add_argument("--build", type=Path, default=ROOT / "build/release")
    regression.add_options(parser)
    parser.add_argument("--list", action="store_true")
    arguments = parser.parse_args()
    if arguments.list:
        print("directory_search")
        return 0
    release = regression.PREVIOUS
    builds = {release: regression.previous_build(arguments), "current": arguments.build}
    small, large = arguments.users // 10, arguments.users
    cost = {}
    with contextlib.ExitStack() as stack:
        nodes = {}
        for side, build in builds.items():
            os.environ["PRESENCED_BUILD"] = str(build)
            nodes[side] = stack.enter_context(contextlib.closing(Server())).start()
            nodes[side].ctl("setting", "set", "auth.trusted_networks", "127.0.0.0/8")
        for first, users in ((0, small), (small, large)):
            for side, node in nodes.items():
                insert(node, first, users)
                restart(side, node)
            expect(answers(nodes[release]) == answers(nodes["current"]), "the answers differ")
            for side, node in nodes.items():
                cost[side, users] = search_us(node, users)
                figures = ", ".join(f"{kind} {us:.0f}" for kind, us in cost[side, users].items())
                print(f"# {side}, {users} users, µs of CPU: {figures}", flush=True)
    failed = 0
    for number, (other, limit) in enumerate(
        ((("current", small), GROWTH_MAX), ((release, large), regression.TOLERANCE)), 1
    ):
        ratio = max(us / cost[other][kind] for kind, us in cost["current", large].items())
        failed += ratio > limit
        print(
            f"{'not ok' if ratio > limit else 'ok'} {number} - a search costs up to {ratio:.2g} "
            f"times that of {other[0]} with {other[1]} users, at most {limit}"
        )
    print("1..2")
    return int(failed > 0)


if __name__ == "__main__":
    sys.exit(main())
