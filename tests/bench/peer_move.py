#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Other users' messages to a peer while a user with a long archive moves, and during a directory
sync, for this build and the previous release. The figures go to build/bench/peer_move.json."""

import argparse
import contextlib
import json
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from cases import wait_for
from peering.moves import give_archive, insert_users
from peering.peers import RelayedServer, add_peer, link, peer, peers_of, wait_drained
from release.released import PREVIOUS, released_build
from server import ROOT
from wire import CLIENT, Ended, Wire, signed_in

RATE, ROUND_TRIP_MS = 125000, 20  # the slow link; bytes per second
P99_FACTOR = 3  # the target
INTERVAL_S, GRACE_S = 0.02, 3
OPTIONS = "log:\n  level: warn\n"
Figures = dict[str, float | None]


class Chat:
    """Alice writes to Grace at the peer 50 times a second, whether or not the messages arrive."""

    def __init__(self, alice: Wire, grace: Wire) -> None:
        self.alice, self.grace = alice, grace
        self.sent: list[float] = []
        self.arrived: dict[int, float] = {}
        threading.Thread(target=self.read, daemon=True).start()

    def read(self) -> None:
        with contextlib.suppress(OSError, Ended):
            while True:
                body = self.grace.next(600).findtext(CLIENT + "body")
                if body:
                    self.arrived[int(body)] = time.monotonic()

    def measure(self, name: str, is_over: Callable[[float], bool]) -> Figures:
        """A message that has bounced or is still missing counts with the time waited for it."""
        first, begun = len(self.sent), time.monotonic()
        while not is_over(time.monotonic() - begun):
            self.sent.append(time.monotonic())
            self.alice.message(self.grace.jid, str(len(self.sent) - 1))
            time.sleep(max(0, begun + (len(self.sent) - first) * INTERVAL_S - time.monotonic()))
        numbers, ended = range(first, len(self.sent)), time.monotonic()
        while numbers[-1] not in self.arrived and time.monotonic() < ended + GRACE_S:
            time.sleep(INTERVAL_S)
        now = time.monotonic()
        delays = sorted(self.arrived.get(n, now) - self.sent[n] for n in numbers)
        return {
            f"{name}_p50_ms": round(delays[len(delays) // 2] * 1000, 1),
            f"{name}_p99_ms": round(delays[len(delays) * 99 // 100] * 1000, 1),
            f"{name}_missing": sum(n not in self.arrived for n in numbers),
        }


@contextlib.contextmanager
def clusters(build: Path | None) -> Iterator[tuple[RelayedServer, RelayedServer]]:
    with contextlib.ExitStack() as stack:
        east = RelayedServer(name="east", extra=OPTIONS)
        stack.callback(east.close)
        west = RelayedServer(name="west", pki=east.pki, extra=OPTIONS)
        stack.callback(west.close)
        for node, names in ((east, ("alice", "mover")), (west, ("grace",))):
            node.build = build or node.build
            node.start().add_users(*names)
            node.relay.delay_s = ROUND_TRIP_MS / 2000
        link(east, west).rate = RATE
        yield east, west


def measure_move(build: Path | None, messages: int, seconds: int) -> Figures:
    """A window of the move on the slow link, and the rest of it without a limit."""
    with clusters(build) as (east, west):
        give_archive(east, "mover", messages)
        peer(east, west)
        wait_drained(east)
        chat = Chat(signed_in(east, "alice"), signed_in(west, "grace"))
        figures = chat.measure("quiet", lambda s: s > seconds)
        command = [east.build / "presencectl", "--socket", east.folder / "run/admin.sock"]
        before = link(east, west).bytes
        with subprocess.Popen(
            [*command, "user", "move", "mover", "west"],
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        ) as move:
            begun = time.monotonic()
            figures |= chat.measure("slow_move", lambda s: s > seconds)
            rate = (link(east, west).bytes - before) / (time.monotonic() - begun)
            figures["slow_move_kbit_s"] = round(rate * 8 / 1000)
            link(east, west).rate = 0
            begun = time.monotonic()
            figures |= chat.measure("fast_move", lambda s: s > 1 and move.poll() is not None)
            figures["fast_move_s"] = None if move.poll() else round(time.monotonic() - begun, 1)
    return figures


def measure_sync(build: Path | None, users: int, seconds: int) -> Figures:
    """A window of the first sync on the slow link, and the rest of it without a limit."""
    with clusters(build) as (east, west):
        insert_users(east, "user", users)
        add_peer(east, west)

        def known(node: RelayedServer) -> int:
            return int(next(iter(peers_of(node).values())).get("userCount", 0))

        wait_for("first users", lambda: known(east) and known(west), 60)
        chat = Chat(signed_in(east, "alice"), signed_in(west, "grace"))
        # Without chat the link queues more bulk data, which the first messages wait for.
        figures = chat.measure("first_second", lambda s: s > 1)
        figures |= chat.measure("slow_sync", lambda s: s > seconds)
        link(east, west).rate = 0
        begun = time.monotonic()
        wait_for("all users", lambda: known(west) == users + 2, 300)
        figures["fast_sync_s"] = round(time.monotonic() - begun, 1)
    return figures


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--messages", type=int, default=1000000)
    parser.add_argument("--users", type=int, default=20000)
    parser.add_argument("--seconds", type=int, default=8, help="of each window")
    parser.add_argument("--baseline", type=Path, help="a folder with the release's programs")
    parser.add_argument("--sides", default="current,baseline")
    parser.add_argument("--list", action="store_true")
    options = parser.parse_args()
    if options.list:
        print("peer_move")
        return 0
    results = {}
    for side in options.sides.split(","):
        build = None if side == "current" else options.baseline or released_build(PREVIOUS, True)
        results[side] = measure_move(build, options.messages, options.seconds)
        results[side] |= measure_sync(build, options.users, options.seconds)
    print(f"# 1 Mbit/s or no limit, with a round trip of {ROUND_TRIP_MS} ms")
    print(f"# {'':20}", *(f"{side:>10}" for side in results))
    for name in next(iter(results.values())):
        print(f"# {name:20}", *(f"{figures[name]!s:>10}" for figures in results.values()))
    (ROOT / "build/bench").mkdir(parents=True, exist_ok=True)
    (ROOT / "build/bench/peer_move.json").write_text(json.dumps(results, indent=2) + "\n")
    current = results.get("current", {})
    limit_ms = P99_FACTOR * (current.get("quiet_p99_ms") or 0)
    names = ("slow_move", "slow_sync") if current else ()
    print(f"1..{len(names)}")
    missed = [
        n for n in names if (current[f"{n}_p99_ms"] or 0) > limit_ms or current[f"{n}_missing"]
    ]
    for number, name in enumerate(names, 1):
        print(f"{'not ok' if name in missed else 'ok'} {number} - {name}: p99 <= {limit_ms:.1f} ms")
    return 1 if missed else 0


if __name__ == "__main__":
    sys.exit(main())
