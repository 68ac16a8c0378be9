#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Copies between two sites 80 ms apart, with and without 1 % loss: a snapshot and an upload, for
this build and the previous release, beside one plain TCP stream on the same link. The figures go
to build/bench/snapshot_distance.json."""

import argparse
import base64
import contextlib
import json
import os
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from cases import wait_for
from clusterwork import Writer
from failover.site_network import SiteNetwork
from messages.uploads import upload
from release.released import PREVIOUS, released_build
from server import ROOT, Cluster, Server
from wire import signed_in

ROUND_TRIP_MS, MIB = 80, 1 << 20
UPLOAD_MIB = 40
SHARE_MIN = 0.5  # the target: of the plain stream's rate
OPTIONS = "limits:\n  log_entries: 1000\nlog:\n  level: warn\n"
SENDER = """import socket, sys
with socket.create_server((sys.argv[1], 7000)) as server:
    print(flush=True)
    connection = server.accept()[0]
    for _ in range(int(sys.argv[2])):
        connection.sendall(bytes(1 << 20))
"""
RECEIVER = """import socket, sys, time
connection, size = socket.create_connection((sys.argv[1], 7000)), 0
began = time.monotonic()
while time.monotonic() < began + float(sys.argv[2]) and (got := connection.recv(1 << 20)):
    size += len(got)
print(size / (time.monotonic() - began))
"""


def tcp_rate(network: SiteNetwork, source: Server, target: Server, mib: int, seconds: int) -> float:
    def python(node: Server, *words: object) -> list[str]:
        return [*network.inside(node.address), sys.executable, "-c", *map(str, words)]

    with subprocess.Popen(
        python(source, SENDER, source.address, mib),
        stdout=subprocess.PIPE,
        stderr=subprocess.DEVNULL,
    ) as sender:
        assert sender.stdout
        sender.stdout.readline()
        return float(subprocess.check_output(python(target, RECEIVER, source.address, seconds)))


def fill(node: Server, mib: int) -> None:
    """Stores about that much which does not compress, and more entries than the log keeps."""
    node.add_users("alice", "bob")
    for name, value in (("inbox.max", "1000000"), ("xmpp.rate", "1GiB"), ("xmpp.burst", "1GiB")):
        node.ctl("setting", "set", name, value)
    padding = base64.b64encode(os.urandom(32 << 10)).decode()
    Writer(node, "alice", 32 * mib, to="bob", padding=padding).finish(600)
    Writer(node, "alice", 1600, to="bob").finish()


def snapshot_rate(cluster: Cluster, source: Server, target: Server, seconds: int) -> float:
    """From the offer to the last progress that the new node reports within the time."""

    def received() -> int:
        rows = [row for row in cluster.status(target)["nodes"] if row["name"] == target.name]
        return int((rows[0].get("snapshot") or {}).get("received", 0))

    token = source.insist("node", "token").stdout.strip()
    target.start_blank()
    socket = target.folder / "run/admin.sock"
    command = [target.build / "presencectl", "--socket", socket, "node", "join", source.address]
    with subprocess.Popen(
        [*map(str, command), "--token", token], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL
    ) as join:
        wait_for("the snapshot's file list", (target.folder / "data/pull").exists, 60)
        began = ended = time.monotonic()
        size = 0
        while time.monotonic() < began + seconds and join.poll() is None:
            now = received()
            if now > size:
                size, ended = now, time.monotonic()
            time.sleep(0.1)
        join.kill()
    return size / (ended - began)


def upload_rate(network: SiteNetwork) -> float:
    """An upload is acknowledged once the other site has its copy."""
    with contextlib.closing(Cluster(0, network=network, extra=OPTIONS)) as cluster:
        source, target = cluster.fresh("a2"), cluster.fresh("b2")
        source.start().add_users("alice")
        target.join(source)
        alice, began = signed_in(source, "alice"), time.monotonic()
        with network.among_clients():
            upload(source, alice, os.urandom(UPLOAD_MIB * MIB))
        return UPLOAD_MIB * MIB / (time.monotonic() - began)


def measure(build: Path | None, loss_percent: int, mib: int, seconds: int) -> dict[str, float]:
    """MiB/s."""
    with contextlib.closing(SiteNetwork("ab", ROUND_TRIP_MS, loss_percent)) as network:
        with contextlib.closing(Cluster(0, network=network, extra=OPTIONS)) as cluster:
            source, target = cluster.fresh("a1"), cluster.fresh("b1")
            source.build = target.build = build or source.build
            with network.among_clients():
                fill(source.start(), mib)
            rates = {"snapshot": snapshot_rate(cluster, source, target, seconds)}
        rates["tcp"] = tcp_rate(network, source, target, mib, seconds)
        if not build:
            rates["upload"] = upload_rate(network)
    return {name: round(rate / MIB, 1) for name, rate in rates.items()}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--mib", type=int, default=200, help="size of the store")
    parser.add_argument("--seconds", type=int, default=20, help="limit of one measurement")
    parser.add_argument("--baseline", type=Path, help="folder with that release's programs")
    options = parser.parse_args()
    previous = options.baseline or released_build(PREVIOUS, is_optimized=True)
    figures, failures = {}, 0
    print("1..2")
    for number, loss in enumerate((0, 1), 1):
        now, before = (
            measure(build, loss, options.mib, options.seconds) for build in (None, previous)
        )
        figures[f"loss_{loss}"] = {"current": now, PREVIOUS: before}
        is_met = now["snapshot"] >= SHARE_MIN * now["tcp"]
        failures += not is_met
        print(f"{'ok' if is_met else 'not ok'} {number} - {loss} % loss, MiB/s: {now}")
        print(f"# {PREVIOUS}: {before}", flush=True)
    path = ROOT / "build/bench/snapshot_distance.json"
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(json.dumps(figures, indent=1) + "\n")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
