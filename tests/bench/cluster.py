#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What a cluster costs and how fast it is, on loopback: tests/bench/README.md.

    cluster.py [PART...] [--clients N] [--rounds N] [--quick] [--accounts FOLDER]
               [--baseline [FOLDER]] [--sides SIDE,..] [--tls-group NAME]
               [--rows ROW,..] [--seconds N] [--reconnect HOW] [--build F] [--folder F] [--list]

PART: latency (an idle cluster), marks (what resumable streams cost), ejabberd (three nodes of
each), six (the same loads on six nodes), scale (many clients, and a node that is killed), and only
by name releases (--rows beside the last release and ejabberd). TAP on standard output, tables
in build/bench/cluster.md, all figures in build/bench/cluster.json.
"""
import argparse
import contextlib
import json
import os
import shutil
import signal
import sys
import tempfile
import time
import traceback
from pathlib import Path

import baseline
import machine
import ratios
import versus
from cluster_report import TARGETS, TITLE, markdown
from crowd import ACTIVE, NODES, RECONNECTS, WORK, Crowd, parts
from ejabberd_cluster import EjabberdCluster
from figures import Figures
from load_run import GROUPS, Load
from nodes import Nodes, kept_folder
from release.released import PREVIOUS, released_build
from under_test import ROOT, Place
from xmpp import OUT, ended, line, say, tap, version

CHAT_USERS = 200
PARTS = ("latency", "marks", "ejabberd", "six", "scale")


class Room:
    """What the generator wants to know of a place: load_run.py."""

    def __init__(self, folder, build, ca):
        self.folder, self.build, self.ca, self.users = folder, build, ca, 0


class Bench:
    def __init__(self, arguments, folder):
        self.arguments, self.folder = arguments, folder
        self.seconds = arguments.seconds or (1 if arguments.quick else 4)
        self.rounds = arguments.rounds or (1 if arguments.quick else 3)
        self.figures = Figures()
        self.figures.crowd, self.sides = None, {}

    def make_load(self, nodes):
        ca = nodes.nodes[0].pki / "ca.pem"
        return Load(Room(self.folder, Path(self.arguments.build), ca), machine.CORES)

    def nodes(self, count, users, **options):
        (self.folder / "presenced.keys").unlink(missing_ok=True)
        say(f"{count} nodes, {users} accounts")
        return Nodes(count, self.make_load, users, **options)

    def released(self):
        """The last release's programs, optimized unless they are compared with a dev build."""
        if isinstance(self.arguments.baseline, str):
            return Path(self.arguments.baseline)
        return released_build(PREVIOUS, is_optimized=Path(self.arguments.build).name != "dev")

    def accounts(self, clients):
        """(count, folder) of the accounts for that many clients, made if they are missing."""
        users = sum(parts(clients)) + ACTIVE
        kept = kept_folder(self.arguments.accounts or self.folder, users, self.arguments.baseline)
        if not kept.exists():
            self.nodes(1, users, has_rosters=True, kept=kept,
                       build=self.arguments.baseline and self.released()).close()
        return users, kept

    def measure(self, nodes, path, row, scenario, options):
        result = nodes.load.run(nodes, scenario, {"seconds": self.seconds, **options})
        self.keep(path, row, result)

    def keep(self, path, row, result):
        self.figures.add(path, row, "presenced", result)
        say(f"{path} {row}: {line(result)}")

    def three(self, chosen):
        """Latency, then the same chat with marks and without, in turns."""
        nodes = self.nodes(3, CHAT_USERS)
        try:
            nodes.load.run(nodes, "signin", {"users": CHAT_USERS})  # derives the keys
            followers = ",".join(n.address for n in nodes.followers())
            for _ in range(self.rounds if "latency" in chosen else 0):
                machine.wait_quiet()
                self.measure(nodes, "one", "3", "fanout", {
                    "address": followers, "resources": 1, "senders": 1, "window": 1,
                    "sm": "on", "sm-every": 1})
            for _ in range(self.rounds if "marks" in chosen else 0):
                for sm in ("on", "acks", "off"):
                    self.measure(nodes, "chat", sm, "chat",
                                 {"users": CHAT_USERS, "window": 4, "sm": sm})
        finally:
            nodes.close()

    def beside_ejabberd(self):
        """One cluster runs at a time, so that an idle one takes no CPU from another."""
        users = versus.QUICK_USERS if self.arguments.quick else versus.USERS
        nodes = self.nodes(versus.NODES, users, has_rosters=True)
        self.compare("presenced", nodes, nodes.load, users)
        place = Place(self.folder, users, Path(self.arguments.build))
        for storage in self.arguments.storages:
            say(f"{versus.NODES} ejabberd nodes on {storage}")
            peer = EjabberdCluster(place, storage, versus.NODES)
            self.compare(peer.name, peer, Load(place, machine.CORES), users)

    def six(self):
        users = versus.QUICK_USERS if self.arguments.quick else versus.USERS
        nodes = self.nodes(NODES, users, has_rosters=True)
        self.compare("presenced", nodes, nodes.load, users, versus.SIX_ROW)

    def compare(self, name, cluster, load, users, row=versus.ROW):
        try:
            for path, (scenario, options) in versus.workloads(users, self.seconds).items():
                for _ in range(self.rounds):
                    machine.wait_quiet(3, 0.15)
                    result = load.run(cluster, scenario, options)
                    self.figures.add(path, row, name, result)
                    say(f"{name} {path}: {line(result)}")
        finally:
            cluster.close()

    def measure_rows(self, rows, clusters, rounds):
        """clusters: {server: (cluster, load)}. They take turns within each round."""
        for name, row in rows.items():
            for _ in range(rounds):
                for server, (cluster, load) in clusters.items():
                    if not row.has(server.partition("-")[0]):
                        continue
                    machine.wait_quiet(3, 0.15)
                    options = {"seconds": self.seconds, **row.load(self.arguments.quick)}
                    try:
                        result = load.run(cluster, row.scenario, options)
                    except machine.Failed as why:
                        result = {"failed_to_run": str(why)[:300]}
                    self.figures.add(name, ratios.KEY, server, result)
                    say(f"{name} {server}: {result.get('failed_to_run') or line(result)}")

    def beside_releases(self, count):
        """The rows for that many nodes. The idle session's memory is that of a fresh node."""
        rows = {name: row for name, row in ratios.ROWS.items()
                if row.nodes == count and name in self.arguments.rows}
        users = ratios.QUICK_USERS if self.arguments.quick else ratios.ACCOUNTS[count]
        builds = {server: server != "presenced" and self.released()
                  for server in ("presenced", PREVIOUS)
                  if any(row.has(server) for row in rows.values())}
        with contextlib.ExitStack() as stack:
            clusters = {}
            for server, build in builds.items():
                nodes = self.nodes(count, users, has_rosters=True, build=build)
                stack.callback(nodes.close)
                stack.callback(nodes.kill)
                clusters[server] = nodes, nodes.load
            if any(row.has(ratios.EJABBERD) for row in rows.values()):
                place = Place(self.folder, users, Path(self.arguments.build))
                for storage in self.arguments.storages:
                    say(f"{count} ejabberd nodes on {storage}")
                    peer = EjabberdCluster(place, storage, count)
                    stack.callback(peer.close)
                    clusters[peer.name] = peer, Load(place, machine.CORES)
            self.measure_rows(rows, clusters, 1 if "idle" in rows else self.rounds)

    def side(self, side):
        """One crowd on a new cluster; see baseline.py for the sides."""
        clients = self.arguments.clients // (10 if side == "tenth" else 1)
        baseline.path(self.arguments.clients, side).unlink(missing_ok=True)
        users, kept = self.accounts(clients)
        say(f"scale, {side}")
        nodes = self.nodes(NODES, users, has_rosters=True, kept=kept,
                           build=side == "baseline" and self.released())
        try:
            crowd, worked = Crowd(nodes, clients, self.seconds, side == "current",
                                  RECONNECTS[self.arguments.reconnect]).run(
                is_presence_only=side == "tenth")
        finally:
            nodes.close()
        baseline.save(self.arguments.clients, side, {"crowd": crowd, **worked})

    def read_sides(self):
        """The saved sides, whether this run or an earlier one measured them."""
        sides = baseline.load(self.arguments.clients)
        self.sides = sides if self.arguments.baseline else {}
        current = sides.get("current", {})
        self.figures.crowd = current.get("crowd")
        for path in WORK.keys() & current.keys():
            self.figures.add(path, "crowd", "presenced", current[path])
            GROUPS.add(current[path]["tls_group"])

    def run(self, chosen):
        for wanted, stage in (({"latency", "marks"}, lambda: self.three(chosen)),
                              ({"ejabberd"}, self.beside_ejabberd),
                              ({"six"}, self.six),
                              *(({"releases"}, lambda count=count: self.beside_releases(count))
                                for count in (3, 6, 1)),
                              *(({"scale"}, lambda side=side: self.side(side))
                                for side in self.arguments.sides)):
            if not wanted & chosen:
                continue
            try:
                stage()
            except Exception as why:  # told as a failed row; the other part goes on
                say(traceback.format_exc().replace("\n", "\n# "))
                self.figures.add("-".join(sorted(wanted & chosen)), "run", "presenced",
                                 {"failed_to_run": str(why)[:300]})
        if "scale" in chosen:
            self.read_sides()


def parse():
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("part", nargs="*", choices=[*PARTS, "releases", []])
    parser.add_argument("--clients", type=int, default=0, help="30000, or 600 with --quick")
    parser.add_argument("--rounds", type=int, default=0)
    parser.add_argument("--seconds", type=int, default=0, help="of a measurement: 4")
    parser.add_argument("--rows", default=",".join(ratios.ROWS), help="of releases: %(default)s")
    parser.add_argument("--storages", default=",".join(versus.STORAGES),
                        help="of ejabberd: %(default)s, or none")
    parser.add_argument("--reconnect", choices=RECONNECTS, default="fast",
                        help="how the clients of scale do: %(default)s")
    parser.add_argument("--accounts", help="keeps accounts and rosters there for the next run")
    parser.add_argument("--baseline", nargs="?", const=True, metavar="FOLDER",
                        help="compares scale with the last release, built here or in FOLDER")
    parser.add_argument("--sides", help="measures only these of baseline,current,tenth, or none; "
                                        "the report takes the others from earlier runs")
    parser.add_argument("--tls-group", default=Load.tls_group, help="the one that clients offer")
    parser.add_argument("--build", default=str(ROOT / "build" / "release"))
    parser.add_argument("--folder", default="/var/tmp", help="where the data of nodes goes")
    for switch in ("quick", "list"):
        parser.add_argument(f"--{switch}", action="store_true")
    arguments = parser.parse_args()
    arguments.clients = arguments.clients or (600 if arguments.quick else 30000)
    known = baseline.SIDES if arguments.baseline else ("current",)
    sides = arguments.sides.split(",") if arguments.sides else known
    arguments.sides = [side for side in sides if side != "none"]
    if not set(arguments.sides) <= set(known):
        parser.error("--sides takes none, current and, with --baseline, baseline and tenth")
    for option, known in (("rows", ratios.ROWS), ("storages", versus.STORAGES)):
        names = [name for name in getattr(arguments, option).split(",") if name != "none"]
        if not set(names) <= set(known):
            parser.error(f"--{option} takes {', '.join(known)}")
        setattr(arguments, option, names)
    return arguments


def main():
    arguments = parse()
    if arguments.list:
        print("\n".join((*PARTS, "releases")))
        return 0
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, ended)
    machine.take_files()
    Load.tls_group = arguments.tls_group
    begun, steal = time.monotonic(), machine.Steal()
    os.environ["PRESENCED_BUILD"] = arguments.build
    folder = Path(tempfile.mkdtemp(prefix="bench-", dir=arguments.folder))
    tempfile.tempdir = str(folder)  # the nodes' data, too
    about = {**machine.describe(), "load_before": os.getloadavg(),
             "presenced": version(Path(arguments.build)), "sync_ms": machine.sync_ms(folder)}
    bench = Bench(arguments, folder)
    try:
        bench.run(set(arguments.part or PARTS))
    finally:
        shutil.rmtree(folder, ignore_errors=True)
    about.update(load_after=os.getloadavg(), took_s=time.monotonic() - begun,
                 tls_groups=sorted(GROUPS), steal_percent=steal.percent())
    text = markdown(bench.figures, about, arguments.quick, bench.sides)
    OUT.mkdir(parents=True, exist_ok=True)
    (OUT / "cluster.md").write_text(f"# {TITLE}\n\n{text}")
    (OUT / "cluster.json").write_text(json.dumps(
        {"machine": about, "crowd": bench.figures.crowd, "sides": bench.sides,
         "rows": [{"path": path, "row": row, "results": servers.get("presenced"),
                   "peers": {k: v for k, v in servers.items() if k != "presenced"}}
                  for (path, row), servers in bench.figures.rows.items()]}, indent=1))
    targets = TARGETS + baseline.targets(bench.sides)
    return 1 if tap(bench.figures, targets) else 0


if __name__ == "__main__":
    sys.exit(main())
