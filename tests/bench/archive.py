#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A store with millions of messages as real clients send them, beside the last release.

    size       disk and CPU for a message, and for its receipt and marker
    cluster    a join under load, a returning node, two backups, and retention
    integrity  a message, a join and a backup beside the release; the scrub, and a repair
    large      an archive page, a restart and memory, with ten times the messages
    search     one user searches 10,000 and 100,000 messages, while others chat
    undo       a message and a page with a grace period; undoing a removal; restoring one user
    upgrade    only by name: three nodes with uncompressed archives are killed as they convert
"""
import argparse
import contextlib
import json
import os
import random
import statistics
import sys
import tempfile
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import archive_undo
import bystanders
import machine
import regression
import sentences
from admin.jobs import document
from archive_site import LIMIT_S, Site, store_size
from cases import expect, wait_for
from faults import damage
from messages.archive_query import WORDS, query
from release.released import PREVIOUS, RELEASES, released_build
from server import ROOT
from sip.sip_site import metric
from wire import show

CURRENT = "current"
UNCOMPRESSED = RELEASES["0.2.0"]  # the last release that wrote uncompressed archives
JOIN_RATE, UPGRADE_RATE = 1200, 200  # messages a second
DAY_S = 86400
rows = []


def target(name, measured, limit, detail):
    rows.append({"name": name, "measured": measured, "limit": limit, "detail": detail})
    print(f"{'ok' if measured <= limit else 'not ok'} {len(rows)} - {name}: {measured:.3g}, "
          f"at most {limit} ({detail})", flush=True)


def ratio(name, value, other, unit, limit):
    target(name, value / other, limit, f"{value:.4g} against {other:.4g} {unit}")


def store_of(options, side, times=1):
    return (options.data or options.folder) / f"{side}-{options.users}-{times * options.messages}"


def build_of(options, side):
    if side == UNCOMPRESSED:
        return released_build(side, is_optimized=True)
    return options.build if side == CURRENT else regression.previous_build(options)


def filled(options, side, times=1, limits=""):
    """One node with so many times --messages. Each store is written once. Beyond --messages,
    clients send in bursts and without stream management, which takes half the time."""
    build = build_of(options, side)
    saved = store_of(options, side, times)
    if not (saved / "figures.json").exists() and times == 1:
        with contextlib.closing(Site(options, build)) as site:
            site.fill(options.messages)
            site.save(saved)
    elif not (saved / "figures.json").exists():
        with filled(options, side) as site:
            site.fill((times - 1) * options.messages, sm="off", window=4 * options.users)
            site.save(saved)
    return contextlib.closing(Site(options, build, saved, limits))


def part_size(options):
    """Few users get receipts, because a conversation's first marker stores a read position."""
    plain, count, users = {}, options.messages // 10, options.users // 25
    for side in (PREVIOUS, CURRENT):
        with filled(options, side) as site:
            plain[side] = site.costs
            added = site.fill(count, users=users)
        with filled(options, side) as site:
            answered = site.fill(count, users=users, receipts="on")
        each = {key: (answered[key] - added[key]) / 2 for key in ("bytes", "cpu_us")}
        print(f"# {side}: a receipt or marker takes {each['bytes']:.0f} bytes and "
              f"{each['cpu_us']:.0f} µs of CPU", flush=True)
    now, then = plain[CURRENT], plain[PREVIOUS]
    ratio(f"disk for a message, against {PREVIOUS}", now["bytes"], then["bytes"], "bytes",
          regression.TOLERANCE)
    ratio(f"CPU for a message, against {PREVIOUS}", now["cpu_us"], then["cpu_us"], "µs",
          regression.TOLERANCE)
    ratio("disk for a receipt or marker, against a message", each["bytes"], now["bytes"], "bytes",
          0.2)


@contextlib.contextmanager
def undisturbed(name, nodes):
    with bystanders.watching(nodes) as quiet:
        time.sleep(15)
    with bystanders.watching(nodes) as busy:
        begun = time.monotonic()
        yield
        took = time.monotonic() - begun
    expect(busy["lost"] == 0, busy)
    target(f"other users' p99 during {name}, against its quiet value",
           busy["p99_ms"] / quiet["p99_ms"], 3,
           f"{busy['p99_ms']:.1f} against {quiet['p99_ms']:.1f} ms, for {took:.0f} s")


def join_under_load(site, condition=""):
    first = site.nodes[0]
    with site.writing(JOIN_RATE, [first]):
        begun = time.monotonic()
        second = site.add()
        took = time.monotonic() - begun
    target(f"copies for a join at {JOIN_RATE} messages a second{condition}",
           metric(second, "snapshots_received_total"), 1,
           f"{metric(second, 'snapshot_received_bytes_total') / 1e6:.0f} MB in {took:.0f} s")


def measure_copies(site):
    with undisturbed("a copy", site.living()):
        third = site.add()
    site.wait_well()
    copied = metric(third, "snapshot_received_bytes_total")
    expect(third.stop() == 0, third.tail())
    site.write(site.messages // 100)
    third.start()
    site.wait_well()
    missed = sum(metric(third, f"{kind}_received_bytes_total") for kind in ("snapshot", "raft"))
    ratio("bytes for a returning node after 1 % more messages", missed / 1e6, copied / 1e6, "MB",
          0.05)


def add_schedule(node, folder):
    (folder / "backups").mkdir()
    (folder / "passphrase").write_text("correct horse battery staple\n")
    node.ctl("backupschedule", "add", "bench", "--target", folder / "backups", "--enabled", "false",
             "--passphrase-file", folder / "passphrase")


def measure_backups(site):
    node, folder = site.nodes[0], site.sizes.folder

    def take():
        name = document(node, "backup", "run")["backup"]
        return next(b for b in document(node, "backup", "list")["backups"] if b["name"] == name)
    add_schedule(node, folder)
    with undisturbed("a backup", site.nodes):
        whole = int(take()["sentSize"])
    sizes = []
    for _ in range(5):  # compactions make them differ
        site.write(site.messages // 100)
        sizes.append(int(take()["sentSize"]) / whole)
    target("bytes of a later backup after 1 % more messages, the mean of five",
           sum(sizes) / len(sizes), 0.05,
           f"{', '.join(f'{size:.3f}' for size in sizes)} of {whole / 1e6:.0f} MB")


def measure_retention(site):
    """A clock that is almost a day ahead expires the first third of the messages."""
    def has_ended():
        time.sleep(2)  # each query costs a TLS handshake
        return not metric(leader, "archive_retention_running")
    first, last = site.periods[0]
    for node in site.nodes:
        expect(node.stop() == 0, node.tail())
        node.give_clock()
        node.turn_clock(int(first + (last - first) / 3 + DAY_S - time.time()) - 60)
    for node in site.nodes:
        node.start_blank()
    site.wait_well()
    node = site.nodes[0]
    node.insist("cluster", "confirm-time", "--yes")
    before = store_size(node)
    node.ctl("setting", "set", "archive.days", "1", "--yes")
    leader = site.leader()
    time.sleep(40)  # the first round begins a minute after the start
    with undisturbed("retention", site.nodes):
        wait_for("a round", lambda: metric(leader, "archive_retention_running"), 60)
        wait_for("its end", has_ended, LIMIT_S)
    site.settle()
    ratio("disk after a third has expired", store_size(node) / 1e6, before / 1e6, "MB", 0.8)


def part_cluster(options):
    with filled(options, CURRENT, limits="  log_entries: 1000\n") as site:
        join_under_load(site, ", with log_entries: 1000")
    with filled(options, CURRENT) as site:
        join_under_load(site)
        measure_copies(site)
        measure_backups(site)
        measure_retention(site)


def seconds_of(action):
    begun = time.monotonic()
    action()
    return time.monotonic() - begun


def chat_costs(site):
    """Of 200 messages a second between three nodes."""
    with bystanders.watching(site.nodes) as figures:
        cpu = site.cpu_us()
        time.sleep(15)
        cpu = site.cpu_us() - cpu
    expect(figures["lost"] == 0, figures)
    return {"median latency of a message": (figures["p50_ms"], "ms"),
            "its p99": (figures["p99_ms"], "ms"),
            "its CPU": (cpu / (15 * bystanders.PROBE_RATE), "µs")}


def copy_costs(site):
    """Leaves three nodes."""
    first = site.nodes[0]
    add_schedule(first, first.folder)
    backup_s = seconds_of(lambda: first.ctl("backup", "run"))
    first.ctl("backupschedule", "remove", "bench", "--yes")
    join_s = statistics.mean(seconds_of(site.add) for _ in range(2))
    site.wait_well()
    return {"a first backup": (backup_s, "s"), "a join": (join_s, "s")}


def measure_scrub(site):
    def scrubs():
        return document(site.nodes[0], "diag", "scrubs")["scrubs"]
    site.nodes[0].ctl("setting", "set", "replication.scrub_rate", "1GiB")
    wait_for("end of the first scrubs", lambda: not any(s.get("isRunning") for s in scrubs()), 600)
    site.nodes[0].ctl("setting", "set", "replication.scrub_rate", "--default")
    with bystanders.watching(site.nodes) as quiet:
        time.sleep(15)
    site.nodes[0].ctl("diag", "scrub")
    begun = time.monotonic()
    with bystanders.watching(site.nodes) as busy:
        time.sleep(15)
    took, running = time.monotonic() - begun, scrubs()
    expect(all(s.get("isRunning") for s in running), "the store is too small", running)
    ratio("other users' p99 while all nodes scrub", busy["p99_ms"], quiet["p99_ms"], "ms", 2)
    rate = min(int(s["verifiedSize"]) for s in running) / took
    target("days for a scrub of 4 TB", 4e12 / rate / DAY_S, 14, f"{rate / 1e6:.2f} MB/s")


def measure_repair(site, join_s):
    """From the failed checksum until the node is healthy again."""
    node = site.followers()[0]
    node.ctl("setting", "set", "replication.scrub_rate", "4GiB")
    damage.flip_bit(damage.largest_table(node.folder / "data"))
    wait_for("damage", lambda: node.ctl("diag", "scrub", node.name, may_fail=True) and
             wait_for("scrub", lambda: "is damaged" in node.log.read_text() or not document(
                 node, "diag", "scrubs", node.name)["scrubs"][0].get("isRunning"), 600) and
             "is damaged" in node.log.read_text(), 600)
    begun = time.monotonic()
    wait_for("degraded status", lambda: node.ctl("cluster", "status", may_fail=True).returncode)
    site.wait_well(LIMIT_S)
    ratio("a repair, against a join", time.monotonic() - begun, join_s, "s", 1.5)


def part_integrity(options):
    """Both sides start from the same store, and take turns."""
    with filled(options, PREVIOUS):
        saved = store_of(options, PREVIOUS)
    builds = {side: build_of(options, side) for side in (PREVIOUS, CURRENT)}
    runs = {side: [] for side in builds}
    for turn in range(options.rounds):
        for side, build in builds.items():
            with contextlib.closing(Site(options, build, saved)) as site:
                runs[side].append({**copy_costs(site), **chat_costs(site)})
                print(f"# {side}:", *(f"{name} {value:.4g} {unit};" for name, (value, unit)
                                      in runs[side][-1].items()), flush=True)
                if side == CURRENT and turn == 0:
                    measure_scrub(site)
                    measure_repair(site, runs[side][0]["a join"][0])
    for name, (_, unit) in runs[CURRENT][0].items():
        now, then = (statistics.median(run[name][0] for run in runs[side])
                     for side in (CURRENT, PREVIOUS))
        limit = regression.TOLERANCE if unit == "s" else 1.1  # a copy, or a message
        ratio(f"{name}, against {PREVIOUS}", now, then, unit, limit)


def part_upgrade(options):
    with filled(options, UNCOMPRESSED) as site:
        before, kills = site.sample(site.nodes[0]), 0
        for _ in range(2):
            site.add()
        site.wait_well()
        begun = time.monotonic()
        for node in site.nodes:
            expect(node.stop() == 0, node.tail())
            node.build = options.build
        for node in site.nodes:
            node.spawn()
        site.wait_well()
        for node in site.nodes:
            with site.writing(UPGRADE_RATE, [n for n in site.nodes if n is not node]):
                for _ in range(3):
                    time.sleep(random.uniform(0.2, 3))
                    kills += 1
                    node.kill()
                    node.start()
                site.wait_well()
        site.settle()
        took = time.monotonic() - begun
        for node in site.nodes:
            for old, new in zip(before, site.sample(node), strict=True):
                expect(old and new[:len(old)] == old, node.name, "has another archive")
        left = sum(metric(node, "store_uncompressed_bytes") for node in site.nodes)
        target("uncompressed bytes after the upgrade", left, 0, f"{took:.0f} s, {kills} kills")


def at_rest(site):
    site.settle()
    restart_s = min(site.restart_s() for _ in range(3))
    os.sync()  # only written pages can be evicted
    page_ms, page_cpu_ms = site.pages()
    disk_ms, disk_cpu_ms = site.pages(is_cached=False)
    return {"an archive page": (page_ms, "ms"), "its CPU": (page_cpu_ms, "ms"),
            "a page from the disk": (disk_ms, "ms"), "that page's CPU": (disk_cpu_ms, "ms"),
            "a restart": (restart_s, "s"), "memory": (site.pss_kb() / 1024, "MiB")}


def part_large(options):
    for side in options.sides or (CURRENT, PREVIOUS):
        with filled(options, side, 10) as site:
            large = at_rest(site)
        with filled(options, side) as site:
            small = at_rest(site)
        for name, (value, unit) in large.items():
            if side == CURRENT:
                ratio(f"{name} with ten times the messages", value, small[name][0], unit, 1.5)
            else:
                print(f"# {side}: {name}: {value:.4g} against {small[name][0]:.4g} {unit}")


def search_s(wire):
    """The time to search a whole archive for words that it does not have."""
    begun, before = time.monotonic(), ""
    while True:
        page = query(wire, fields={WORDS: "Xylophone 실로폰"}, paging=f"<before>{before}</before>")
        expect(page.reply.get("type") == "result" and not page.messages, show(page.reply))
        if page.is_complete:
            return time.monotonic() - begun
        before = page.first


def part_search(options):
    few = argparse.Namespace(**{**vars(options), "users": 22})  # each has 1/11 of the messages
    with contextlib.closing(Site(few, options.build)) as site:
        times = []
        for total in (10_000, 100_000):
            site.fill(11 * total - site.messages, sm="off")
            wire = site.log_in(0)
            times.append(1000 * statistics.median(search_s(wire) for _ in range(21)))
        ratio("a search of 100,000 messages, against 10,000", times[1], times[0], "ms",
              10 * regression.TOLERANCE)
        with bystanders.watching(site.nodes) as quiet:
            time.sleep(15)
        with bystanders.watching(site.nodes) as busy:
            end = time.monotonic() + 15
            while time.monotonic() < end:
                search_s(wire)
        print(f"# p50: {busy['p50_ms']:.2f} against {quiet['p50_ms']:.2f} ms")
        ratio("other users' p99 during searches", busy["p99_ms"], quiet["p99_ms"], "ms", 3)


def part_undo(options):
    """Both sides open the store that the release has filled."""
    def opened(side):
        build = build_of(options, side)
        return contextlib.closing(Site(options, build, store_of(options, PREVIOUS)))

    with filled(options, PREVIOUS):
        costs = {PREVIOUS: [], CURRENT: []}
    for side in [*costs] * options.rounds:
        with opened(side) as site:
            costs[side].append(archive_undo.costs(site, has_grace=side == CURRENT))
    for name in costs[CURRENT][0]:
        then, now = (statistics.median(one[name] for one in runs) for runs in costs.values())
        ratio(f"{name}, against {PREVIOUS}", now, then, "µs", regression.TOLERANCE)
    with opened(CURRENT) as site:
        ratio("restoring one user, against a whole restore", *archive_undo.restore_s(site), "s",
              1.5)
        ratio("undoing a removal with ten times the messages",
              *archive_undo.undo_ms(site), "ms", 1.2)


PARTS = {"size": part_size, "cluster": part_cluster, "integrity": part_integrity,
         "upgrade": part_upgrade, "large": part_large, "search": part_search,
         "undo": part_undo}


def parse():
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("part", nargs="*", choices=[*PARTS, []])
    parser.add_argument("--messages", type=int, default=2_000_000)
    parser.add_argument("--rounds", type=int, default=3, help="for `integrity` and `undo`")
    parser.add_argument("--users", type=int, default=5000)
    parser.add_argument("--sides", nargs="+", choices=[CURRENT, PREVIOUS],
                        help="for the part `large`; by default both")
    parser.add_argument("--build", type=Path, default=ROOT / "build" / "release")
    regression.add_options(parser)
    parser.add_argument("--folder", type=Path, default="/var/tmp", help="for the nodes' data")
    parser.add_argument("--data", type=Path, help="keeps the filled stores for the next run")
    parser.add_argument("--list", action="store_true")
    return parser.parse_args()


def main():
    options = parse()
    if options.list:
        print("\n".join(PARTS))
        return 0
    machine.take_files()
    os.environ["PRESENCED_BUILD"] = str(options.build)
    with tempfile.TemporaryDirectory(prefix="bench-", dir=options.folder) as folder:
        tempfile.tempdir, options.folder = folder, Path(folder)
        sentences.write(options.folder / "text")
        for name in options.part or [name for name in PARTS if name != "upgrade"]:
            PARTS[name](options)
    print(f"1..{len(rows)}")
    out = ROOT / "build" / "bench"
    out.mkdir(parents=True, exist_ok=True)
    (out / "archive.json").write_text(json.dumps({"machine": machine.describe(), "rows": rows},
                                                 indent=1))
    return int(any(row["measured"] > row["limit"] for row in rows))


if __name__ == "__main__":
    sys.exit(main())
