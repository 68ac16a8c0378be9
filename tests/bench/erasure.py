#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""How fast retention and `user remove --erase` delete messages, against the rate at which they
were written, and other users' latency meanwhile. The figures go to build/bench/erasure.json."""

import argparse
import contextlib
import json
import os
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import bystanders
import machine
import sentences
from archive_site import LIMIT_S, Site
from archive_undo import DAY_S, FEW_USERS, archive_size
from cases import expect, wait_for
from faults.node_time import pass_time
from server import ROOT, Server
from sip.sip_site import metric

RATE_SHARE, LATENCY_FACTOR, QUIET_S = 0.25, 2, 10


def await_gauge(node: Server, name: str, is_set: bool) -> None:
    def has_value() -> bool:
        time.sleep(0.25)  # each query costs a TLS handshake
        return bool(metric(node, name)) == is_set
    wait_for(name, has_value, LIMIT_S)


def expire(site: Site) -> float:
    """Returns the seconds of the round."""
    node = site.nodes[0]
    node.insist("setting", "set", "archive.days", 1, "--yes")
    await_gauge(node, "archive_retention_running", True)
    begun = time.monotonic()
    await_gauge(node, "archive_retention_running", False)
    return time.monotonic() - begun


def erase(site: Site) -> float:
    begun = time.monotonic()
    for number in range(FEW_USERS):
        site.nodes[0].ctl("user", "remove", f"u{number}", "--erase", "--yes")
    await_gauge(site.nodes[0], "user_purges_pending", False)
    return time.monotonic() - begun


def measure(options: argparse.Namespace, users: int,
            delete: Callable[[Site], float]) -> dict[str, float]:
    """The restart moves the messages from memory into the files."""
    with contextlib.closing(Site(options, options.build)) as site:
        node = site.nodes[0]
        written = site.write(options.messages, users=users)
        (node.folder / "passed").write_bytes(bytes(8))
        node.environment.update(LD_PRELOAD=f"{options.build}/libpassing_time.so",
                                PASSING_TIME_FILE=f"{node.folder}/passed")
        site.restart_s()
        node.insist("setting", "set", "deletion.grace_days", 0, "--yes")
        node.insist("deleted", "erase", "--all", "--yes")  # ends the default period
        pass_time([node], 3 * DAY_S)
        expect(archive_size(site) > 0, "no messages")
        site.settle()
        with bystanders.watching([node]) as quiet:
            time.sleep(QUIET_S)
        cpu_us = site.cpu_us()
        with bystanders.watching([node]) as busy:
            seconds = delete(site)
        expect(busy["lost"] == 0, busy)
        return {"write_rate": written["rate"], "rate": written["messages"] / seconds,
                "cpu_us": (site.cpu_us() - cpu_us) / written["messages"],
                "quiet_p99_ms": quiet["p99_ms"], "p99_ms": busy["p99_ms"]}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--messages", type=int, default=300_000)
    parser.add_argument("--users", type=int, default=2000)
    parser.add_argument("--build", type=Path, default=ROOT / "build/release")
    parser.add_argument("--list", action="store_true")
    parser.add_argument("part", nargs="*", choices=("retention", "erasure"))
    options = parser.parse_args()
    parts = {"retention": (options.users, expire), "erasure": (FEW_USERS, erase)}
    if options.list:
        print("\n".join(parts))
        return 0
    machine.take_files()
    os.environ["PRESENCED_BUILD"] = str(options.build)
    with tempfile.TemporaryDirectory(prefix="bench-", dir="/var/tmp") as folder:
        tempfile.tempdir, options.folder = folder, Path(folder)
        sentences.write(options.folder / "text")
        figures = {name: measure(options, *parts[name]) for name in options.part or parts}
    print("#", json.dumps(figures))
    (ROOT / "build/bench").mkdir(parents=True, exist_ok=True)
    (ROOT / "build/bench/erasure.json").write_text(json.dumps(figures) + "\n")
    checks = []
    for name, run in figures.items():
        checks += [(f"{name}: the write rate against its own", run["write_rate"] / run["rate"],
                    1 / RATE_SHARE),
                   (f"{name}: others' p99 against the quiet one",
                    run["p99_ms"] / run["quiet_p99_ms"], LATENCY_FACTOR)]
    print(f"1..{len(checks)}")
    for number, (what, value, limit) in enumerate(checks, 1):
        print(f"{'ok' if value <= limit else 'not ok'} {number} - {what}: {value:.3g} <= {limit}")
    return 1 if any(value > limit for _, value, limit in checks) else 0


if __name__ == "__main__":
    sys.exit(main())
