#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""presenced against ejabberd and Prosody, in one run: tests/bench/README.md.

    xmpp.py [STAGE...] [--rows ROW,..] [--servers NAME,..] [--rounds N] [--minutes M]
            [--quick] [--tls-group NAME] [--folder F] [--keep] [--list]

STAGE: signin plain idle idle_no_sm chat durable presence churn queue archive flood ...; `chat`
is what relay, daily and durable have in common. NAME: a server, or the kind of some. TAP on
standard output, tables in build/bench/xmpp.md, all figures in build/bench/xmpp.json.
"""
import argparse
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import traceback
from pathlib import Path

import bench_report
import flood
import machine
from figures import FAULTS, Figures, is_met, targets
from load_run import GROUPS, Load
from machine import Failed
from matrix import FEATURES, QUICK, SERVERS, Scale, stages
from under_test import ROOT, Place

OUT = ROOT / "build" / "bench"
ROUND_MARGIN = 1.1
QUIET_START_S, QUIET_S = 4, 2  # at the longest, after a start and between measures


def say(text):
    print(f"# {time.strftime('%H:%M:%S')} {text}", flush=True)


class Bench:
    """One run: the chosen stages on the chosen servers."""

    def __init__(self, place, scale, chosen, wants):
        self.place, self.scale, self.chosen, self.wants = place, scale, chosen, wants
        self.load, self.figures = Load(place), Figures()
        self.begun = time.monotonic()

    def learn_keys(self):
        """presenced salts each account for itself: all sign in once, unmeasured."""
        say("presenced: accounts, and the generator learns their keys")
        server = SERVERS["presenced"](self.place, "daily")
        try:
            server.start()
            self.load.run(server, "signin", {"users": self.place.users, "inflight": 64}, 300)
        finally:
            server.stop()

    def run(self, has_flood, limit_s):
        """A round of everything, the flood, then more rounds as long as they fit the time."""
        if self.wants("presenced"):
            self.learn_keys()
        took = {stage.name: self.round(stage, measures, 1) for stage, measures in self.chosen}
        if has_flood and self.wants("presenced"):
            self.flood()
        for number in range(2, 1 + max((s.rounds for s, _ in self.chosen), default=1)):
            for stage, measures in self.chosen:
                left = limit_s - (time.monotonic() - self.begun)
                if number <= stage.rounds and took[stage.name] * ROUND_MARGIN < left:
                    self.round(stage, measures, number)

    def round(self, stage, measures, number):
        """The servers take turns; returns how long it took."""
        begun = time.monotonic()
        for name in filter(self.wants, stage.servers):
            say(f"{stage.name} {stage.row}, round {number}: {name}")
            self.guarded(stage, name, measures)
        return time.monotonic() - begun

    def guarded(self, stage, name, measures):
        """A server that fails is a failed row; the others go on."""
        server, left = None, [m for m in measures if name in m.only]
        try:
            server = SERVERS[name](self.place, stage.row)
            if stage.name == "archive" and name != "presenced":
                server.archive_count = self.scale.archive_messages
            server.start()
            machine.wait_quiet(QUIET_START_S)
            while left:
                machine.wait_quiet(QUIET_S)
                self.measure(server, stage, left[0])
                left.pop(0)
        except Exception as why:  # whatever it was, it is told in its row
            if not isinstance(why, Failed):
                say(traceback.format_exc().replace("\n", "\n# "))
            log = server.log if server else None
            say(f"{name}: {why}" + (f"; log: {log}" if log and log.exists() else ""))
            for one in left:
                self.figures.add(one.path, stage.row, name, {"failed_to_run": str(why)[:300]})
        finally:
            if server:
                server.stop()

    def measure(self, server, stage, one):
        options = {**FEATURES[stage.row], **one.options}
        if server.archive_count:
            options["fill"] = "off"
        result = self.load.run(server, one.scenario, options, one.limit_s)
        if one.is_kept:
            self.figures.add(one.path, stage.row, server.name, result)
            say(f"    {one.path}: {line(result)}")

    def flood(self):
        server = SERVERS["presenced"](self.place, "daily")
        say(f"flood: presenced, {self.scale.flood_s} s")
        try:
            server.start()
            self.figures.flood = flood.run(self.load, server, self.scale.flood_s,
                                           self.scale.flood_sessions)
        except Exception as why:
            say(f"flood: {why}")
            self.figures.add("flood", "daily", "presenced", {"failed_to_run": str(why)[:300]})
        finally:
            server.stop()


def line(result):
    """The figures that say most, in one line."""
    words = [f"{key} {bench_report.number(result[key])}" for key in
             ("rate", "cpu_us", "p50_ms", "p99_ms", "pss_per_session_kb", "drain_rate",
              "load_cpu_us", "steal_percent") if isinstance(result.get(key), (int, float))]
    words += [f"{result[key]} {key}" for key in FAULTS if result.get(key)]
    return ", ".join(words)


def tap(figures, all_targets):
    """A line for each row that was measured and each target; returns how many failed."""
    results = []
    for (path, row), servers in figures.rows.items():
        faults = [f"{s} failed: {figures.why(path, row, s)}" for s in servers
                  if figures.why(path, row, s)]
        mine = figures.faults(path, row, "presenced")
        faults += [f"presenced: {count} {kind}" for kind, count in mine.items()]
        told = ", ".join(
            f"{s} {bench_report.number(figures.median(path, row, s, 'cpu_us'))} us"
            for s in servers)
        results.append((f"row.{path}.{row}", not faults, "; ".join(faults) or told))
    for target in all_targets:
        value = target.measured(figures)
        if value is not None:
            bound = "at least" if target.is_least else "at most"
            results.append((f"target.{target.name}", is_met(target, value),
                            f"{target.text}: {bench_report.number(value)} {target.unit}, "
                            f"{bound} {round(target.limit, 3):g}"))
    for number, (name, is_good, text) in enumerate(results, 1):
        flat = text.replace("\n", " ").replace("#", "")
        print(f"{'ok' if is_good else 'not ok'} {number} - {name} - {flat}")
    print(f"1..{len(results)}", flush=True)
    return sum(not is_good for _, is_good, _ in results) + (not results)


def by_path(measures, beginnings):
    """Those whose path begins so, each with what prepares it."""
    taken, is_wanted = [], False
    for one in reversed(measures):
        is_wanted = one.path.startswith(beginnings) if one.is_kept else is_wanted
        if is_wanted:
            taken.insert(0, one)
    return tuple(taken)


def choose(arguments, scale):
    """[(stage, measures)] that the command line asks for."""
    rows = set(arguments.rows.split(",")) if arguments.rows else None
    chosen = []
    for stage in stages(scale):
        if rows and stage.row not in rows:
            continue
        if not arguments.stage or stage.name in arguments.stage:
            measures = stage.measures
        else:
            measures = by_path(stage.measures, tuple(arguments.stage))
            if not measures:
                continue
        chosen.append((stage._replace(rounds=arguments.rounds or stage.rounds), measures))
    return chosen


def parse():
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("stage", nargs="*")
    parser.add_argument("--rows", default="")
    parser.add_argument("--servers", default="")
    parser.add_argument("--rounds", type=int, default=0)
    parser.add_argument("--minutes", type=float, default=26, help="no new round beyond these")
    parser.add_argument("--tls-group", default=Load.tls_group, help="the one that clients offer")
    parser.add_argument("--build", default=str(ROOT / "build" / "release"))
    parser.add_argument("--folder", default="/var/tmp", help="where the data of servers goes")
    for switch in ("quick", "keep", "list"):
        parser.add_argument(f"--{switch}", action="store_true")
    return parser.parse_args()


def users_needed(scale, chosen, has_flood):
    """As many accounts as the chosen measures use."""
    wanted = [m.options.get("users", 0) for _, measures in chosen for m in measures]
    return max(wanted + [scale.flood_sessions + 2 * flood.SENDERS if has_flood else 0]) + 40


def version(build):
    done = subprocess.run([build / "presenced", "--version"], capture_output=True, text=True,
                          check=False)
    return done.stdout.strip() or "not built"


def write(bench, about, arguments):
    OUT.mkdir(parents=True, exist_ok=True)
    text = bench_report.markdown(bench.figures, targets(bench.scale), about, arguments.quick)
    (OUT / "xmpp.md").write_text("# One node against its peers\n\n" + text)
    (OUT / "xmpp.json").write_text(json.dumps(
        {"machine": about, "scale": bench.scale._asdict(), "flood": bench.figures.flood,
         "rows": [{"path": path, "row": row, "servers": servers}
                  for (path, row), servers in bench.figures.rows.items()]}, indent=1))


def ended(number, frame):
    raise KeyboardInterrupt


def main():
    arguments = parse()
    scale = QUICK if arguments.quick else Scale()
    if arguments.list:
        for stage in stages(scale):
            print(f"{stage.name:11} {stage.row:8} {' '.join(stage.servers)}: "
                  f"{' '.join(m.path for m in stage.measures)}")
        return 0
    signal.signal(signal.SIGTERM, ended)
    wanted = [w for w in arguments.servers.split(",") if w]
    machine.take_load_core()
    Load.tls_group = arguments.tls_group
    begun, build = time.monotonic(), Path(arguments.build)
    folder = tempfile.mkdtemp(prefix="bench-", dir=arguments.folder)
    about = {**machine.describe(), "load_before": os.getloadavg(), "presenced": version(build),
             "sync_ms": machine.sync_ms(folder)}
    chosen = choose(arguments, scale)
    has_flood = (not arguments.stage or "flood" in arguments.stage) and not arguments.rows
    try:
        place = Place(folder, users_needed(scale, chosen, has_flood), build)
        bench = Bench(place, scale, chosen, lambda name: not wanted or any(
            name == w or name.startswith(w + "-") for w in wanted))
        bench.run(has_flood, arguments.minutes * 60)
        about.update(load_after=os.getloadavg(), took_s=time.monotonic() - begun,
                     tls_groups=sorted(GROUPS))
        write(bench, about, arguments)
    finally:
        if not arguments.keep:
            shutil.rmtree(folder, ignore_errors=True)
    return 1 if tap(bench.figures, targets(scale)) else 0


if __name__ == "__main__":
    sys.exit(main())
