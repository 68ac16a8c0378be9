#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The replicated store beside etcd, three nodes each on loopback: tests/bench/README.md.

    store.py [PART...] [--rounds N] [--times N] [--quick] [--build F] [--folder F]
             [--first] [--list]

PART: put (rates and latencies), leader (killed and stopped, so many times), rebuild (a gigabyte
for a new node), pair (each node of a pair restarts, and hands over its vote).
--first: before all else that runs on this machine (as root). TAP on standard
output, tables in build/bench/store.md, all figures in build/bench/store.json.
"""
import argparse
import json
import os
import shutil
import subprocess
import sys
import tempfile
import time
import traceback
from pathlib import Path

import bench_report
import h2load
import handover
import machine
import rebuild
import stores
from cluster import Room
from figures import Figures
from load_run import Load
from store_report import LOADS, RAW, TARGETS, TITLE, markdown
from under_test import ROOT
from xmpp import OUT, say, tap, version

PARTS = ("put", "leader", "pair", "rebuild")
PACKAGES = ("etcd-server", "nghttp2-client", "librocksdb-dev", "libssl3", "libuv1")


class Bench:
    def __init__(self, arguments, folder):
        self.arguments, self.folder = arguments, folder
        self.build, self.figures = Path(arguments.build), Figures()

    def keep(self, path, row, store, result):
        self.figures.add(path, row, store, result)
        say(f"{path} {row} {store}: "
            + ", ".join(f"{name} {bench_report.number(value)}" for name, value in result.items()))

    def guarded(self, path, row, store, measure):
        """What fails is a failed row; the others go on."""
        try:
            self.keep(path, row, store, measure())
        except Exception as why:
            say(traceback.format_exc().replace("\n", "\n# "))
            self.figures.add(path, row, store, {"failed_to_run": str(why)[:300]})

    def raw(self, number):
        done = subprocess.run([self.build / "sync_bench", self.folder / f"raw{number}"],
                              capture_output=True, text=True, check=True)
        for size, rate in json.loads(done.stdout).items():
            self.keep(RAW, size, "presenced", {"rate": rate})

    def put(self, both):
        """All loads a round, the stores in turns, each first as often as the other."""
        for number in range(self.arguments.rounds):
            self.raw(number)
            for load in LOADS:
                for store in both if number % 2 == 0 else reversed(both):
                    if not self.arguments.first:
                        machine.wait_quiet(3)
                    self.guarded("put", str(load.inflight), store.kind, lambda: h2load.run(
                        store, load, self.arguments.seconds, self.folder))

    def leader(self, both):
        for path, how in (("killed", handover.killed), ("stopped", handover.stopped)):
            for _ in range(self.arguments.times):
                for store in both:
                    self.guarded(path, "leader", store.kind, lambda: how(store))

    def pair(self):
        store = stores.Presenced(self.folder, 2)
        try:
            store.cluster.nodes[0].ctl("cluster", "wait")
            for role in ("leader", "follower") * self.arguments.times:
                self.guarded("pair", role, store.kind,
                             lambda role=role: handover.restarted_in_pair(store, role == "leader"))
        finally:
            store.close()

    def rebuild(self):
        def make_load(nodes):
            return Load(Room(self.folder, self.build, nodes.nodes[0].pki / "ca.pem"),
                        machine.CORES)
        self.guarded("rebuilt", "1", "presenced", lambda: rebuild.measure(make_load))

    def run(self, chosen):
        if {"put", "leader"} & chosen:
            both = []
            try:
                for kind in (stores.Presenced, stores.Etcd):
                    both.append(kind(self.folder))
                for part in (self.put, self.leader):
                    if part.__name__ in chosen:
                        part(both)
            finally:
                for store in both:
                    store.close()
        if "pair" in chosen:
            self.pair()
        if "rebuild" in chosen:
            self.rebuild()


def parse():
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("part", nargs="*", choices=[*PARTS, []])
    parser.add_argument("--rounds", type=int, default=0, help="of puts: 5, or 1 with --quick")
    parser.add_argument("--times", type=int, default=0, help="leaders: 10, or 2 with --quick")
    parser.add_argument("--build", default=str(ROOT / "build" / "release"))
    parser.add_argument("--folder", default="/var/tmp", help="where the data of nodes goes")
    for switch in ("quick", "first", "list"):
        parser.add_argument(f"--{switch}", action="store_true")
    arguments = parser.parse_args()
    arguments.seconds = 1 if arguments.quick else 5
    arguments.rounds = arguments.rounds or (1 if arguments.quick else 5)
    arguments.times = arguments.times or (2 if arguments.quick else 10)
    return arguments


def write(bench, about, arguments):
    text = markdown(bench.figures, about, arguments.quick)
    OUT.mkdir(parents=True, exist_ok=True)
    (OUT / "store.md").write_text(f"# {TITLE}\n\n{text}")
    (OUT / "store.json").write_text(json.dumps(
        {"machine": about, "rows": [{"path": path, "row": row, "stores": results}
                                    for (path, row), results in bench.figures.rows.items()]},
        indent=1))


def main():
    arguments = parse()
    if arguments.list:
        print("\n".join(PARTS))
        return 0
    machine.take_files()
    if arguments.first:
        machine.come_first()
    begun = time.monotonic()
    os.environ["PRESENCED_BUILD"] = arguments.build
    folder = Path(tempfile.mkdtemp(prefix="bench-", dir=arguments.folder))
    tempfile.tempdir = str(folder)  # the nodes' data, too
    about = {**machine.describe(PACKAGES), "load_before": os.getloadavg(),
             "presenced": version(Path(arguments.build)), "sync_ms": machine.sync_ms(folder)}
    bench = Bench(arguments, folder)
    try:
        bench.run(set(arguments.part) or set(PARTS))
    finally:
        shutil.rmtree(folder, ignore_errors=True)
    about.update(load_after=os.getloadavg(), took_s=time.monotonic() - begun)
    write(bench, about, arguments)
    return 1 if tap(bench.figures, TARGETS) else 0


if __name__ == "__main__":
    sys.exit(main())
