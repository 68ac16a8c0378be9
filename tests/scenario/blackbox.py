#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The store seen from outside alone: clients of all nodes put, swap, append, add and read, while nodes
are killed, frozen, cut off, replaced, restarted, short of room and wrong about the time. What they
were answered must be as if each operation had happened in one moment (tests/blackbox/ledger.h).

A minute on three nodes, and then on three, five and seven nodes at a time. With --long those are 21
runs of three minutes. PRESENCED_SEED repeats a run's choices.
"""
import multiprocessing
import os
import pathlib
import random
import shutil
import subprocess
import sys
import time
import traceback
from concurrent.futures import ProcessPoolExecutor, as_completed
from contextlib import redirect_stdout

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import Skip, case, expect
from nemesis import Nemesis
from network import Network
from server import ROOT, Cluster

RUN_S, RUN_LONG_S = 20, 180
SIZES, RUNS_OF_EACH = (7, 5, 3), 7  # one run of each size at a time
FAULTS = ("kill", "kill_all", "freeze", "restart_each", "exchange", "clock", "disk")
CUTS = ("halves", "split", "middle", "deaf", "mute", "link", "crash_apart")
CLIENTS = 14  # of all nodes
PAUSE_MS, PAUSE_LONG_MS = 50, 150  # a client rests so long between two operations
DISK_MIB = 1150  # a little more than the gigabyte that a node wants to be free
WELL_S = 150  # for a cluster to recover: many share a processor, and speed is judged elsewhere
OUTCOMES = ("done", "other", "refused", "open")
ROW = "# {:<5} {:>7} {:>7} {:>10} {:>8} {:>6}  {}"
seed = int(os.environ.get("PRESENCED_SEED", random.randrange(1 << 32)))


class Run:
    """One cluster, its clients and its nemesis."""

    def __init__(self, node_count, number):
        self.name = f"{node_count}.{number}"
        self.chance = random.Random(f"{seed} {self.name}")
        self.network = Network()
        self.cluster = self.prober = None
        try:
            self.cluster = Cluster(node_count - 1, network=self.network,
                                   has_clock=True, extra="probe: {enabled: true}\n")
            self.cluster.add(disk_mib=DISK_MIB)
            cuts = CUTS + (("ring",) if node_count > 3 else ())  # of three all are neighbours
            self.nemesis = Nemesis(self.cluster, self.network, self.chance, FAULTS, cuts,
                                   leads=0.4, well_s=WELL_S)
            first = self.cluster.nodes[0]
            self.history = first.folder / "history"
            self.build = first.build
        except BaseException:
            self.close()
            raise

    def live(self, seconds, pause_ms):
        sockets = [n.folder / "run/admin.sock" for n in self.cluster.nodes]
        self.prober = subprocess.Popen(
            [self.build / "prober", self.history, str(seconds * 3), str(CLIENTS // len(sockets)),
             str(pause_ms), str(self.chance.randrange(1 << 32)), *sockets])
        end = time.monotonic() + seconds
        try:
            while time.monotonic() < end:
                self.nemesis.strike()
        finally:
            self.prober.terminate()
            self.prober.wait(30)
        expect(self.prober.returncode == 0, "the clients ended with", self.prober.returncode)

    def judge(self):
        """Returns how many operations had which outcome."""
        done = subprocess.run([self.build / "judge", self.history], capture_output=True, text=True,
                              check=False)
        text = self.history.read_text()
        counts = {o: text.count(f" {o}") for o in OUTCOMES}
        print(f"# {len(self.nemesis.done)} faults, operations {counts}", flush=True)
        expect(done.returncode == 0, done.stdout, done.stderr)
        expect(counts["done"] > 10 * len(self.nemesis.done), "hardly anything was done:", counts)
        return counts

    def keep(self):
        """What everybody did and said, for who looks for the cause."""
        folder = ROOT / "build/tests" / f"blackbox.{seed}.{self.name}"
        folder.mkdir(parents=True, exist_ok=True)
        if self.history.exists():
            shutil.copy(self.history, folder)
        for node in self.cluster.nodes:
            shutil.copy(node.log, folder / f"{node.name}.log")
        print(f"# history and logs: {folder}", flush=True)

    def close(self):
        if self.prober and self.prober.poll() is None:
            self.prober.kill()
            self.prober.wait()
        if self.cluster:
            self.cluster.close()
        self.network.close()


def live_through(node_count, number, seconds, pause_ms):
    """Returns how many faults there were, and the operations by outcome."""
    run = Run(node_count, number)
    try:
        try:
            run.live(seconds, pause_ms)
        finally:
            counts = run.judge()  # also when the cluster did not recover
        return len(run.nemesis.done), counts
    except Exception:
        run.keep()
        raise
    finally:
        run.close()


def live_aside(node_count, number):
    """The same in a process of its own, which tells a file what happens; returns a row."""
    name = f"{node_count}.{number}"
    with open(ROOT / "build/tests" / f"blackbox.{name}.log", "w") as log, redirect_stdout(log):
        try:
            run_s = RUN_LONG_S if cases.is_long else RUN_S
            faults, counts = live_through(node_count, number, run_s, PAUSE_LONG_MS)
            return name, faults, *counts.values(), "good"
        except Skip:
            raise
        except Exception:
            traceback.print_exc(file=log)
            return name, *["-"] * 5, f"BAD: {log.name}"


@case
def three_nodes():
    live_through(3, 0, RUN_S, PAUSE_MS)


@case
def many_runs():
    """A table of them all, whatever comes of one."""
    rows = []
    (ROOT / "build/tests").mkdir(parents=True, exist_ok=True)
    print(ROW.format("run", "faults", *OUTCOMES, "verdict"), flush=True)
    # Only a forked process has this one's seed and cases.is_long.
    with ProcessPoolExecutor(len(SIZES), multiprocessing.get_context("fork")) as pool:
        runs = [pool.submit(live_aside, size, number)
                for number in range(RUNS_OF_EACH if cases.is_long else 1) for size in SIZES]
        for run in as_completed(runs):
            rows.append(run.result())
            print(ROW.format(*rows[-1]), flush=True)
    good = [row for row in rows if row[-1] == "good"]
    print(ROW.format("all", *(sum(column) for column in list(zip(*good))[1:-1]),
                     f"{len(good)} of {len(rows)} good"), flush=True)
    expect(len(good) == len(rows), "not all were good")


if __name__ == "__main__":
    print(f"# PRESENCED_SEED={seed}", flush=True)
    sys.exit(cases.main())
