#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The admin API's presence on three nodes: the working day's CPU for a status change with ten
readers of all events and with none, beside the previous release, and the time to read 1,000 users
and one. The figures go to build/bench/presence_api.json."""

import argparse
import contextlib
import http.client
import json
import ssl
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import machine
import regression
import workday
from server import ADMIN_PORT, DOMAIN
from under_test import ROOT

READERS, CPU_FACTOR, TIME_FACTOR = 10, 1.1, 20
LINGER_S = 6  # after which a node without readers no longer follows presence


@contextlib.contextmanager
def readers(cluster: Any, token: str) -> Iterator[None]:
    """Server-sent events over TLS, spread over the nodes. curl opens one stream after another."""
    with contextlib.ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        for number in range(READERS):
            node = cluster.nodes[number % len(cluster.nodes)]
            process = stack.enter_context(subprocess.Popen(
                ["curl", "-sSfN", "--noproxy", "*", "--cacert", node.pki / "ca.pem",
                 "-H", f"Authorization: Bearer {token}", "-H", "Accept: text/event-stream",
                 *[f"https://{node.address}:{ADMIN_PORT}/v1/events:follow"] * 30],
                stdout=stack.enter_context((folder / str(number)).open("w"))))
            stack.callback(process.kill)
        yield
        if not all("presence.changed" in file.read_text() for file in folder.iterdir()):
            raise machine.Failed("a reader got no presence")
    time.sleep(LINGER_S)


def read_ms(cluster: Any, token: str, count: int) -> tuple[float, float]:
    """The median times for one user and for all, who are online, on an open connection."""
    node, users = cluster.nodes[0], [f"u{number}@{DOMAIN}" for number in range(count)]
    tls = ssl.create_default_context(cafile=node.pki / "ca.pem")
    connection = http.client.HTTPSConnection(node.address, ADMIN_PORT, context=tls)

    def read(names: list[str]) -> tuple[float, bool]:
        body, began = json.dumps({"users": names}), time.perf_counter()
        connection.request("POST", "/v1/presence:batchGet", body,
                           {"Authorization": f"Bearer {token}", "Content-Type": "application/json"})
        answer = connection.getresponse().read()
        return (time.perf_counter() - began) * 1000, answer.count(b'"available"') == len(names)

    with contextlib.closing(connection), ThreadPoolExecutor(1) as pool:
        load = pool.submit(workday.run, cluster, "chat", users=count, rate=1, seconds=8)
        machine.wait_until("all users are online", lambda: read(users)[1], None, 120)
        machine.wait_quiet(3, 0.15)
        runs = [(read(users[:1]), read(users)) for _ in range(31)]
        load.result()
    if not all(many[1] for _, many in runs):
        raise machine.Failed("users left during the measurement")
    return (statistics.median(one[0] for one, _ in runs),
            statistics.median(many[0] for _, many in runs))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--count", type=int, default=60, help="status changes in a round")
    parser.add_argument("--contacts", type=int, default=workday.GROUP - 1)
    parser.add_argument("--users", type=int, default=1000, help="of the large request")
    parser.add_argument("--build", type=Path, default=ROOT / "build/release")
    parser.add_argument("--baseline", type=Path, help="a folder with the release's programs")
    parser.add_argument("--list", action="store_true")
    options = parser.parse_args()
    if options.list:
        print("presence_api")
        return 0

    def token_of(cluster: Any) -> str:
        added = cluster.nodes[0].ctl("apitoken", "add", "bench", "--role", "viewer")
        return str(max(added.stdout.split(), key=len))

    def status_us(cluster: Any) -> float:
        machine.wait_quiet(3, 0.15)
        return float(workday.run(cluster, "workday", users=3 * group, group=group,
                                 count=options.count, inflight=8)["status_cpu_us"])

    group = options.contacts + 1
    release, without, followed = list[float](), list[float](), list[float]()
    with (workday.started("current", 3 * group, group, options) as cluster,
          workday.started("baseline", 3 * group, group, options) as baseline):
        token = token_of(cluster)
        for _ in range(options.rounds):
            release.append(status_us(baseline))
            without.append(status_us(cluster))
            with readers(cluster, token):
                followed.append(status_us(cluster))
    with workday.started("current", options.users, 2, options) as cluster:
        one_ms, many_ms = read_ms(cluster, token_of(cluster), options.users)
    figures = json.dumps({"release_us": release, "without_readers_us": without,
                          "with_readers_us": followed, "one_ms": one_ms, "many_ms": many_ms})
    print("#", figures)
    (ROOT / "build/bench").mkdir(parents=True, exist_ok=True)
    (ROOT / "build/bench/presence_api.json").write_text(figures + "\n")
    checks = [
        ("CPU without readers against the release",
         statistics.median(without) / statistics.median(release), regression.TOLERANCE),
        ("CPU with readers against none",
         statistics.median(followed) / statistics.median(without), CPU_FACTOR),
        (f"time for {options.users} users against one", many_ms / one_ms, TIME_FACTOR),
    ]
    print(f"1..{len(checks)}")
    for number, (what, value, limit) in enumerate(checks, 1):
        print(f"{'ok' if value <= limit else 'not ok'} {number} - {what}: {value:.3g} <= {limit}")
    return 1 if any(value > limit for _, value, limit in checks) else 0


if __name__ == "__main__":
    sys.exit(main())
