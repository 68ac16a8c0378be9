#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A working day on three nodes, beside the previous release and three ejabberd nodes: statuses
at an office's pace (paced), five operations of real clients (day), the same nodes under bare loads
(bare), large rooms (rooms), push notifications (push), a client's memory (memory), all clients at
once (bursts, slow_readers), and other servers' bursts (sources). By name: 75,000 clients on six
nodes (full), an hour of mixed load (soak), and the day behind 100 walls (walls).
The figures go to build/bench/workday.json."""

import argparse
import contextlib
import json
import statistics
import sys
import tempfile
import time
from collections.abc import Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import machine
import regression
import versus
import workday_bursts
import workday_push
import workday_sources
from accounts import names
from ejabberd_cluster import EjabberdCluster
from load_run import Load
from matrix import DAILY
from nodes import Nodes
from release.released import PREVIOUS, released_build
from under_test import ROOT, Place

GROUP = 101  # everybody has 100 contacts
OPERATIONS = ("login", "joins", "status", "chat", "room")
CLIENT_KB = 40
BYSTANDERS = WALLS = 100
BURST_FIELDS = ("seconds", "each", "cpu_ms", "p50_ms", "p99_ms", "max_ms", "peak_mb", "faults")
BURST_COMPARED = ("_seconds", "_cpu_ms", "_p50_ms", "_p99_ms", "_mb")
# The most that a figure may be against the previous release, by a part of its name.
RELEASE_FACTORS = {"cpu": 1.15, "p99": 1.2, "_mb": 1.1}
LOGIN_ALLOCATIONS = 12000  # about half are presenced's own, and the others the libraries'
PACE_MS, PACED_WRITES, ROOM_WRITES = 1400, 1.15, 1.1
ROOM_MESSAGES = 64  # at one a second, so that the late acknowledgement requests are included
SETTLED_S = 35  # until the requests after a morning have been answered
FULL_NODES, FULL_RATE, FULL_SECONDS = 6, 20, 300
ROOMS_MAX = 30000  # 75,000 clients have over 20,000 rooms
PEAK_FACTOR, SLOW_PEAK_FACTOR = 1.5, 2.0  # against the settled memory
EJABBERD_MODULES = """  mod_caps: {}
  mod_pubsub:
    plugins: [flat, pep]
  mod_muc:
    max_users: 6000
    max_users_presence: 6000
    default_room_options: {mam: true, max_users: 6000}
"""
Figures = dict[str, Any]
Check = tuple[str, float, float]  # what, its value, and the most that it may be


@contextlib.contextmanager
def started(
    side: str,
    users: int,
    group: int,
    options: argparse.Namespace,
    has_rooms: bool = False,
    count: int = 3,
) -> Iterator[Any]:
    """A cluster, with its load generator as `load`. has_rooms: all groups but the last have their
    PEP items and rooms."""

    def prepare(cluster: Any) -> None:
        if has_rooms:
            if side != "ejabberd":
                cluster.nodes[0].ctl("setting", "set", "rooms.count_max", ROOMS_MAX)
            workday_bursts.prepare(cluster, users - group, group)

    with tempfile.TemporaryDirectory(prefix="presenced-workday-", dir="/var/tmp") as folder:
        place = Place(folder, users, options.build)

        def make_load(nodes: Any) -> Any:
            place.ca = nodes.nodes[0].pki / "ca.pem"
            return Load(place, machine.CORES)

        if side == "ejabberd":
            # On Mnesia, the bystanders' messages are still queued long after a burst has ended.
            storage = "pg" if has_rooms else "mnesia"
            cluster: Any = EjabberdCluster(place, storage, 3, group, EJABBERD_MODULES)
            cluster.load = Load(place, machine.CORES)
        else:
            build = options.build
            if side == "baseline":
                build = options.baseline or released_build(PREVIOUS, True)
            kept = options.data / f"{side}-{users}" if has_rooms and options.data else None
            cluster = Nodes(
                count, make_load, users, True, kept, build=build, group=group, prepare=prepare
            )
            cluster.nodes[0].ctl("setting", "set", "rooms.occupants_max", 10000)
        try:
            if side == "ejabberd":
                prepare(cluster)
            yield cluster
        finally:
            if side != "ejabberd":
                cluster.kill()
            cluster.close()


def against_release(results: dict[str, Figures], fields: Iterable[str]) -> list[Check]:
    """Checks that these figures have not regressed, if both sides have run."""
    if not {"current", "baseline"} <= set(results):
        return []
    return [
        (
            f"{field} against the release",
            results["current"][field] / results["baseline"][field],
            next((f for part, f in RELEASE_FACTORS.items() if part in field), regression.TOLERANCE),
        )
        for field in fields
    ]


def run(cluster: Any, scenario: str, **options: object) -> Figures:
    figures: Figures = cluster.load.run(cluster, scenario, {**DAILY, **options}, 1800)
    if figures["code"]:
        raise machine.Failed(f"{scenario}: {figures['trouble']}")
    return figures


def day(options: argparse.Namespace, results: dict[str, Figures]) -> list[Check]:
    """The clusters take turns. Each figure is the median of the rounds."""
    group = options.contacts + 1
    users, rounds = 3 * group, {side: list[Figures]() for side in options.sides}
    with contextlib.ExitStack() as stack:
        clusters = {s: stack.enter_context(started(s, users, group, options)) for s in rounds}
        for _ in range(options.rounds):
            for side, cluster in clusters.items():
                machine.wait_quiet(3, 0.15)
                load = {"users": users, "group": group, "count": options.count, "inflight": 8}
                rounds[side].append(run(cluster, "workday", **load))
    for side, runs in rounds.items():
        for name in OPERATIONS:
            for field in (f"{name}_{end}" for end in ("cpu_us", "p50_ms", "p99_ms", "stanzas")):
                results[side][field] = statistics.median(figures[field] for figures in runs)
    ends = ("cpu_us", "p50_ms", "p99_ms")
    checks = against_release(results, (f"{name}_{end}" for name in OPERATIONS for end in ends))
    if (current := results.get("current")) and (peer := results.get("ejabberd")):
        for cpu in (f"{name}_cpu_us" for name in OPERATIONS):
            checks.append((f"{cpu} against ejabberd", current[cpu] / peer[cpu], 1))
    return checks


def build_walls(node: Any, users: int, group: int) -> None:
    """Each group of contacts is a team, and is separated from a third of 100 other teams."""
    for first in range(0, users, group):
        for start in range(first, first + group, 10):  # a command takes few arguments
            some = names(min(start + 10, first + group))[start:]
            node.ctl("team", "join", f"group{first // group}", *some)
    for number in range(WALLS):
        node.ctl("team", "join", f"other{number}")
        node.ctl("wall", "add", f"w{number}", f"group{number % 3}", f"other{number}", "--yes")


def walls(options: argparse.Namespace, results: dict[str, Figures]) -> list[Check]:
    """The day with 100 walls that cover every user and stop nothing, and without walls."""
    group, sides = options.contacts + 1, ("walled", "current", "baseline")
    users, rounds = 3 * group, {side: list[Figures]() for side in sides}
    with contextlib.ExitStack() as stack:
        clusters = {s: stack.enter_context(started(s, users, group, options)) for s in rounds}
        build_walls(clusters["walled"].nodes[0], users, group)
        for _ in range(options.rounds):
            for side, cluster in clusters.items():
                machine.wait_quiet(3, 0.15)
                load = {"users": users, "group": group, "count": options.count, "inflight": 8}
                rounds[side].append(run(cluster, "workday", **load))
    for side, runs in rounds.items():
        for field in (f"{name}_{end}" for name in OPERATIONS for end in ("cpu_us", "p50_ms")):
            results.setdefault(side, {})[field] = statistics.median(one[field] for one in runs)
    return [
        (f"{cpu} of {side} against the release", results[side][cpu] / results["baseline"][cpu],
         regression.TOLERANCE)
        for side in ("current", "walled")
        for cpu in (f"{name}_cpu_us" for name in OPERATIONS)
    ]


def large_room(cluster: Any, users: int, figures: Figures) -> list[Check]:
    """A room of that size fills and gets a message a second, while others chat."""
    chat = {"first": users, "users": BYSTANDERS, "rate": 50}
    machine.wait_quiet(30, 0.15)  # the clients of the room before are logging out
    quiet = run(cluster, "chat", **chat, seconds=10)
    phases = cluster.load.place.folder / "phases"
    with ThreadPoolExecutor(1) as pool:
        load = {"users": users, "broadcast": "off", "count": ROOM_MESSAGES, "phase_file": phases}
        room = pool.submit(run, cluster, "room", **load)
        machine.wait_until(
            "the room begins to fill", lambda: phases.exists() or room.done(), None, 600
        )
        busy = run(cluster, "chat", **chat, seconds=10, warmup=0)
    figures |= {
        "large_fill_s": room.result()["fill_s"],
        "large_message_max_ms": room.result()["message_max_ms"],
        "large_delivery_writes": room.result()["message_writes"] / users,
        "large_delivery_cpu_us": room.result()["message_cpu_us"] / users,
        "large_quiet_p99_ms": quiet["p99_ms"],
        "large_others_p99_ms": busy["p99_ms"],
    }
    return [
        (f"seconds to fill a room of {users}", figures["large_fill_s"], 60),
        ("ms until its message has reached everybody", figures["large_message_max_ms"], 1000),
        ("writes for each delivery", figures["large_delivery_writes"], ROOM_WRITES),
    ]


def rooms(options: argparse.Namespace, results: dict[str, Figures]) -> list[Check]:
    """The users have one contact."""
    checks: list[Check] = []
    for side in options.sides:
        users = options.occupants + BYSTANDERS if side != "ejabberd" else 1000
        with started(side, max(users, 1000), 2, options) as cluster:
            filled = run(cluster, "room", users=1000, broadcast="off", count=10, rate=10)
            for field in (
                "fill_cpu_us",
                "fill_s",
                "fill_stanzas",
                "message_cpu_us",
                "message_p50_ms",
            ):
                results[side][f"1000_{field}"] = filled[field]
            if side != "ejabberd" and options.occupants:
                large = large_room(cluster, options.occupants, results[side])
                checks += large if side == "current" else []
    large_fields = ["large_others_p99_ms"] if options.occupants else []
    return checks + against_release(results, ["1000_fill_cpu_us", *large_fields])


def push(options: argparse.Namespace, results: dict[str, Figures]) -> list[Check]:
    for side in (side for side in options.sides if side != "ejabberd"):
        with started(side, 2, 2, options) as cluster:
            results[side] |= workday_push.run(cluster)
    return []


def memory(options: argparse.Namespace, results: dict[str, Figures]) -> list[Check]:
    """All clients are on the first node, whose growth includes its caches. It is measured after
    the last login, and again when the clients have acknowledged their stanzas."""
    for side in (side for side in options.sides if side != "ejabberd"):
        with crowded(side, options.clients, options, homes=0) as crowd:
            pids = crowd.cluster.pids()[:2]
            before = [machine.pss_kb([pid]) for pid in pids]
            crowd.ask("login 0")
            results[side]["morning_node_mb"] = machine.pss_kb(pids[:1]) / 1000
            time.sleep(SETTLED_S + options.settle)
            after = [machine.pss_kb([pid]) for pid in pids]
            results[side] |= {
                "empty_node_mb": before[0] / 1000,
                "node_mb": after[0] / 1000,
                "client_kb": (after[0] - before[0]) / crowd.users,
                "client_elsewhere_kb": (after[1] - before[1]) / crowd.users,
            }
    if not (current := results.get("current")):
        return []
    checks = against_release(results, ("morning_node_mb", "node_mb"))
    return [("KB for a client", current["client_kb"], CLIENT_KB), *checks]


def bare(options: argparse.Namespace, results: dict[str, Figures]) -> list[Check]:
    """Logins, presence and messages of clients that have 20 contacts and nothing else."""
    sides = [side for side in options.sides if side != "ejabberd"]
    loads, fields = versus.workloads(versus.USERS, 4), ("cpu_us", "p50_ms", "p99_ms")
    checks: list[Check] = []
    with contextlib.ExitStack() as stack:
        clusters = {
            side: stack.enter_context(started(side, versus.USERS, versus.GROUP, options))
            for side in sides
        }
        for path in ("login", "presence_open", "chat_open"):
            scenario, load = loads[path]
            runs = [
                {side: run(cluster, scenario, **load) for side, cluster in clusters.items()}
                for _ in range(options.rounds)
            ]
            for field in fields:
                medians = {s: statistics.median(one[s][field] for one in runs) for s in sides}
                for side, value in medians.items():
                    results[side][f"bare_{path}_{field}"] = value
                checks += against_release(results, [f"bare_{path}_{field}"])
    return checks


@contextlib.contextmanager
def crowded(
    side: str, clients: int, options: argparse.Namespace, nodes: int = 3, **load: object
) -> Iterator[Any]:
    users = -(-clients // GROUP) * GROUP
    print(f"# {side}, {users} clients", flush=True)
    with (
        started(side, users + GROUP, GROUP, options, has_rooms=True, count=nodes) as cluster,
        contextlib.closing(workday_bursts.Crowd(cluster, users, GROUP, **load)) as crowd,
    ):
        yield crowd


def paced_once(crowd: Any, idle_pids: list[int]) -> Figures:
    """An idle cluster costs more than the statuses, and that cost drifts with the machine. So an
    idle twin is measured during the same time."""
    pids = crowd.cluster.pids()
    time.sleep(SETTLED_S)
    begun_s, idle_begun_s = map(workday_bursts.cpu_seconds, (pids, idle_pids))
    one = crowd.ask(f"paced {PACE_MS}")
    idle_s = workday_bursts.cpu_seconds(idle_pids) - idle_begun_s
    beyond_s = workday_bursts.cpu_seconds(pids) - begun_s - idle_s
    return {
        "paced_cpu_ms": 1000 * beyond_s / one["operations"],
        "paced_idle_ms": 1000 * idle_s / one["operations"],
        "paced_recipients": one["viewers"] / one["operations"],
        "paced_writes": one["writes"] / one["viewers"],
        "paced_p50_ms": one["status_p50_ms"],
        "paced_p99_ms": one["status_p99_ms"],
        "paced_faults": one["wrong"] + one["failed"],
    }


def paced(options: argparse.Namespace, results: dict[str, Figures]) -> list[Check]:
    """One of 303 clients changes its status every 1.4 s. The latency is that of each delivery."""
    for side in options.sides:
        with contextlib.ExitStack() as stack:
            crowd, *twins = (
                stack.enter_context(crowded(side, 3 * GROUP, options, seconds=options.seconds))
                for _ in range(1 if side == "ejabberd" else 2)  # its idle cost is negligible
            )
            for one in (crowd, *twins):
                one.ask("login 0")
            results[side] |= paced_once(crowd, [pid for t in twins for pid in t.cluster.pids()])
    if not (current := results.get("current")):
        return []
    checks = [faults(current), ("writes for each recipient", current["paced_writes"], PACED_WRITES)]
    return checks + against_release(results, ("paced_cpu_ms", "paced_p50_ms", "paced_p99_ms"))


def settled_mb(crowd: Any, options: argparse.Namespace) -> float:
    time.sleep(options.settle)
    return workday_bursts.largest_mb(crowd.cluster.pids())


def all_bursts(side: str, clients: int, options: argparse.Namespace) -> Figures:
    """ejabberd has no failover here, because its rooms end with their node."""
    figures: Figures = {}
    with crowded(side, clients, options) as crowd:
        for name in options.bursts:
            if side != "ejabberd" or name not in workday_bursts.FAILOVERS:
                one = crowd.burst(name, workday_bursts.BURSTS[name])
                figures |= {f"burst_{name}_{field}": one[field] for field in BURST_FIELDS}
            if name == "login":
                figures |= {f"login_{c}": one[c] for c in workday_bursts.COUNTERS if c in one}
                figures["burst_settled_mb"] = settled_mb(crowd, options)
    return figures


def faults(figures: Figures) -> Check:
    count = sum(value for name, value in figures.items() if name.endswith("faults"))
    return ("clients that were refused, lack something or see a wrong status", count, 0)


def bursts(options: argparse.Namespace, results: dict[str, Figures]) -> list[Check]:
    """The clusters take turns. Each figure is the median of the rounds, and faults add up."""
    runs = [
        {side: all_bursts(side, options.crowd, options) for side in options.sides}
        for _ in range(options.rounds)
    ]
    for side in options.sides:
        for field in runs[0][side]:
            values = [one[side][field] for one in runs]
            results[side][field] = sum(values) if "faults" in field else statistics.median(values)
    if not (current := results.get("current")):
        return []
    peak = current["burst_login_peak_mb"] / current["burst_settled_mb"]
    checks = [faults(current), ("peak memory against settled", peak, PEAK_FACTOR)]
    checks.append(("allocations for a login", current["login_allocations"], LOGIN_ALLOCATIONS))
    fields = (f for f in current if f.startswith("burst_") and f.endswith(BURST_COMPARED))
    return checks + against_release(results, fields)


def slow_readers(options: argparse.Namespace, results: dict[str, Figures]) -> list[Check]:
    """In this morning, each client reads nothing for 2 s after its login."""
    for side in (side for side in options.sides if side != "ejabberd"):
        with crowded(side, options.crowd, options) as crowd:
            one = crowd.burst("login", 1)
            results[side] |= {f"slow_{field}": one[field] for field in BURST_FIELDS}
            results[side]["slow_settled_mb"] = settled_mb(crowd, options)
    if not (current := results.get("current")):
        return []
    peak = current["slow_peak_mb"] / current["slow_settled_mb"]
    return [faults(current), ("slow readers' peak memory against settled", peak, SLOW_PEAK_FACTOR)]


def sources(options: argparse.Namespace, results: dict[str, Figures]) -> list[Check]:
    """Other servers' bursts must not delay chat more than the clients' own."""
    for side in (side for side in options.sides if side != "ejabberd"):
        runs = {}
        with crowded(side, options.crowd, options) as crowd:
            crowd.ask("login 0")
            runs["status"] = crowd.burst("status", workday_bursts.BURSTS["status"])
            runs["room"] = workday_sources.federated_room(crowd)
            runs["pbx"] = workday_sources.pbx(crowd, GROUP)
        with started(side, GROUP, GROUP, options) as cluster:
            runs |= workday_sources.peer_link(cluster, options.peer_users, GROUP)
        for field in ("seconds", "cpu_s", "p50_ms", "p99_ms", "max_ms", "faults"):
            results[side] |= {f"source_{name}_{field}": one[field] for name, one in runs.items()}
    if not (current := results.get("current")):
        return []
    return [faults(current)] + [
        (f"{field} against the status burst", current[field] / current["source_status_p99_ms"], 2)
        for field in (f"source_{name}_p99_ms" for name in ("room", "pbx", "outage", "peer"))
    ]


def full(options: argparse.Namespace, results: dict[str, Figures]) -> list[Check]:
    """A morning on six nodes, five minutes of statuses, and the loss of a node."""
    figures = results["current"]
    with crowded("current", options.full, options, FULL_NODES, seconds=FULL_SECONDS) as crowd:
        interval_ms = 1000 * len(crowd.processes) // FULL_RATE
        for name, number in (("login", 0), ("paced", interval_ms), ("resume", 0)):
            one = crowd.burst(name, number, restarts=False)
            fields = (*BURST_FIELDS, "status_p50_ms", "status_p99_ms")
            figures |= {f"full_{name}_{field}": one[field] for field in fields}
            figures[f"full_{name}_settled_mb"] = settled_mb(crowd, options)
    return [faults(figures)]


def soak(options: argparse.Namespace, results: dict[str, Figures]) -> list[Check]:
    """Compares the last quarter with the second. The caches fill in the first."""
    minutes = []
    with crowded("current", options.crowd, options, seconds=60, rate=options.rate) as crowd:
        crowd.burst("login", 0)
        for _ in range(options.minutes):
            minutes.append(crowd.burst("mixed", 0))
            folders = (Path(f"/proc/{pid}/fd") for pid in crowd.cluster.pids())
            minutes[-1]["descriptors"] = sum(len(list(f.iterdir())) for f in folders)
    figures, quarter = results["current"], len(minutes) // 4
    figures["soak_faults"] = sum(one["faults"] for one in minutes)
    checks = [faults(figures)]
    for field, limit in (("peak_mb", 1.1), ("descriptors", 1.1), ("p50_ms", 1.3), ("p99_ms", 1.3)):
        early = statistics.median(one[field] for one in minutes[quarter : 2 * quarter])
        late = statistics.median(one[field] for one in minutes[-quarter:])
        figures |= {f"soak_early_{field}": early, f"soak_late_{field}": late}
        checks.append((f"{field} at the end against the second quarter", late / early, limit))
    return checks


USUAL = (paced, day, bare, rooms, push, memory, bursts, slow_readers, sources)
STAGES = {stage.__name__: stage for stage in (*USUAL, full, soak, walls)}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    usual = [stage.__name__ for stage in USUAL]
    parser.add_argument("stages", nargs="*", default=usual, help=", ".join(STAGES))
    parser.add_argument("--sides", default="current,baseline,ejabberd", type=lambda s: s.split(","))
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=int, default=120, help="of the paced statuses")
    parser.add_argument("--count", type=int, default=60, help="operations of each kind in a round")
    parser.add_argument("--contacts", type=int, default=GROUP - 1, help="for the day")
    parser.add_argument("--occupants", type=int, default=5000, help="of the largest room")
    parser.add_argument("--clients", type=int, default=10100, help="for the memory")
    parser.add_argument("--crowd", type=int, default=3000, help="clients in the bursts")
    parser.add_argument("--bursts", default=[*workday_bursts.BURSTS], type=lambda s: s.split(","))
    parser.add_argument("--peer-users", type=int, default=10000, help="online at the peer")
    parser.add_argument("--settle", type=int, default=20, help="seconds after the morning")
    parser.add_argument("--full", type=int, default=75000, help="clients on six nodes")
    parser.add_argument("--minutes", type=int, default=60, help="of the soak; at least 4")
    parser.add_argument("--rate", type=int, default=20, help="its operations a second")
    parser.add_argument("--data", type=Path, help="a folder that keeps the bursts' accounts")
    parser.add_argument("--build", type=Path, default=ROOT / "build/release")
    parser.add_argument("--baseline", type=Path, help="a folder with the release's programs")
    parser.add_argument("--list", action="store_true")
    options = parser.parse_args()
    if options.list:
        print("\n".join(STAGES))
        return 0
    results: dict[str, Figures] = {side: {} for side in options.sides}
    checks = [check for stage in options.stages for check in STAGES[stage](options, results)]
    print(f"# {'':22}", *(f"{side:>12}" for side in results))
    for name in dict.fromkeys(name for figures in results.values() for name in figures):
        values = (f"{f[name]:.2f}" if name in f else "" for f in results.values())
        print(f"# {name:22}", *(f"{value:>12}" for value in values))
    (ROOT / "build/bench").mkdir(parents=True, exist_ok=True)
    (ROOT / "build/bench/workday.json").write_text(json.dumps(results, indent=2) + "\n")
    print(f"1..{len(checks)}")
    for number, (what, value, limit) in enumerate(checks, 1):
        print(f"{'ok' if value <= limit else 'not ok'} {number} - {what}: {value:.3g} <= {limit}")
    return 1 if any(value > limit for _, value, limit in checks) else 0


if __name__ == "__main__":
    sys.exit(main())
