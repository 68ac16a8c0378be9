#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What recording everybody and feeding PostgreSQL costs three nodes, and how fast the feed
catches up beside COPY of the same rows into the same table.

    compliance.py [--seconds 5] [--rounds 3] [--rate 2000] [--rows 300000]

The figures are medians, and go to build/bench/compliance.json.
"""

import argparse
import contextlib
import functools
import json
import pathlib
import statistics
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
import machine
from cases import case, expect
from chat_load import make_load
from compliance.postgresql import PostgreSQL
from figures import FAULTS
from nodes import Nodes
from server import ROOT
from telephony.provisioning import ctl_json, findings

USERS, CPU_FACTOR_MAX, COPY_SHARE_MIN = 200, 1.3, 0.5
# Empties the table, and times the feed from its first batch until it has the former position.
CATCH_UP = """
CREATE TEMP TABLE before AS SELECT position, last_value FROM presenced_feed, presenced_feed_ids;
TRUNCATE jm; CHECKPOINT; DELETE FROM presenced_feed;
DO $$ BEGIN WHILE (SELECT b.last_value = s.last_value FROM before b, presenced_feed_ids s) LOOP
  PERFORM pg_sleep(0.002); END LOOP; END $$;
SELECT extract(epoch FROM clock_timestamp());
DO $$ BEGIN WHILE NOT EXISTS (SELECT FROM before JOIN presenced_feed USING (position)) LOOP
  PERFORM pg_sleep(0.01); END LOOP; END $$;
SELECT extract(epoch FROM clock_timestamp());
"""
COPY = """
TRUNCATE jm; CHECKPOINT;
SELECT extract(epoch FROM clock_timestamp());
\\copy jm FROM '{}'
SELECT extract(epoch FROM clock_timestamp());
"""

parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("--seconds", type=int, default=5, help="of each chat measurement")
parser.add_argument("--rounds", type=int, default=3)
parser.add_argument("--rate", type=int, default=2000, help="messages a second of the paced load")
parser.add_argument("--rows", type=int, default=300000, help="at least, for the catch-up")
options, sys.argv[1:] = parser.parse_known_args()
LOADS = {"paced": {"rate": options.rate}, "saturated": {"window": 4}}
figures = {}
started = contextlib.ExitStack()


class Site:
    def __init__(self):
        self.nodes = started.enter_context(contextlib.closing(Nodes(3, make_load, USERS)))
        self.leader = self.nodes.leader()
        server = PostgreSQL(self.leader.pki, fsync="on", shared_buffers="256MB", max_wal_size="4GB")
        self.database = started.enter_context(contextlib.closing(server)).create("im")
        self.database.feed(self.leader)
        self.nodes.load.run(self.nodes, "signin", {"users": USERS})  # derives the keys

    def count(self):
        return self.database.rows("SELECT count(*) FROM jm")[0]["count"]

    def chat(self, load, is_recorded):
        """The CPU time includes what the feed still needs after the load."""
        flag = str(is_recorded).lower()
        self.leader.ctl("setting", "set", "compliance.record_all", flag)
        self.leader.ctl("feed", "update", "im", "--enabled", flag)
        machine.wait_quiet(3)
        common = {"users": USERS, "sm": "on", "seconds": options.seconds}
        result = self.nodes.load.run(self.nodes, "chat", {**common, **load})
        expect(not any(result.get(key) for key in FAULTS), result)
        loaded_us = self.nodes.cpu_us()
        time.sleep(1.1)  # the lag counts whole seconds
        while int(ctl_json(self.leader, "feed", "show", "im")["lagSeconds"]):
            expect(not findings(self.leader, "feed").get("feed.state"), "the feed is stuck")
            time.sleep(0.5)
        result["cpu_us"] += (self.nodes.cpu_us() - loaded_us) / result["operations"]
        return result


@functools.cache
def site():
    return Site()


def medians(results):
    keys = ("rate", "cpu_us", "p50_ms", "p99_ms")
    return {key: round(statistics.median(one[key] for one in results), 2) for key in keys}


def report(name, found):
    figures[name] = found
    print(f"# {name}: {found}", flush=True)
    (ROOT / "build/bench").mkdir(parents=True, exist_ok=True)
    (ROOT / "build/bench/compliance.json").write_text(json.dumps(figures, indent=2) + "\n")


@case
def recording_with_the_feed():
    for name, load in LOADS.items():
        rounds = [[site().chat(load, on) for on in (False, True)] for _ in range(options.rounds)]
        plain, recorded = (medians(side) for side in zip(*rounds, strict=True))
        factor = round(recorded["cpu_us"] / plain["cpu_us"], 2)
        report(name, {"plain": plain, "recorded": recorded, "cpu_factor": factor})
    worst = max(figures[name]["cpu_factor"] for name in LOADS)
    expect(worst <= CPU_FACTOR_MAX, worst, "times the CPU; the target is", CPU_FACTOR_MAX)


@case
def catching_up_beside_copy():
    database = site().database
    site().chat(LOADS["saturated"], True)
    while site().count() < options.rows:
        site().chat(LOADS["saturated"], True)
    file = site().leader.folder / "jm.txt"
    database.sql(f"\\copy jm TO '{file}'")
    count = site().count()

    def rate(script):
        begun, ended = map(float, database.sql(script, role="postgres").split())
        expect(site().count() == count, "not the same rows")
        return count / (ended - begun)

    rounds = [(rate(CATCH_UP), rate(COPY.format(file))) for _ in range(options.rounds)]
    feed, copy = (round(statistics.median(side)) for side in zip(*rounds, strict=True))
    share = round(feed / copy, 2)
    report("catch_up", {"rows": count, "feed_rate": feed, "copy_rate": copy, "share": share})
    expect(share >= COPY_SHARE_MIN, share, "of the rate of COPY; the target is", COPY_SHARE_MIN)


if __name__ == "__main__":
    machine.take_files()
    sys.exit(cases.main(started.close))
