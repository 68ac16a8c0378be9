# SPDX-License-Identifier: Apache-2.0
"""The report of the store's run, in Markdown, and its targets."""
import statistics

from bench_report import machine_text, number, spread, target_table
from figures import Target, own
from h2load import Callers

TITLE = "The store beside etcd"
ONE, SOME, MANY = Callers(1, 1), Callers(64, 1), Callers(64, 16)
LOADS = (ONE, SOME, MANY)
STORES = ("presenced", "etcd")
COLUMNS = (("puts /s", "rate"), ("p50 ms", "p50_ms"), ("p99 ms", "p99_ms"),
           ("CPU us a put, all nodes", "cpu_us"), ("memory of all nodes, MB", "pss_mb"))
ELECTION_MS = 500  # replica.h; each node waits once to twice as long
RAW = "raw"  # synced writes of RocksDB alone, by how many items they have


def of_raw(load, size):
    """Our rate as a share of what synced writes of that size give."""
    def measured(figures):
        rate = figures.median("put", str(load.inflight), "presenced", "rate")
        raw = figures.median(RAW, str(size), "presenced", "rate")
        return rate / raw if rate and raw else None
    return measured


def largest(path, field, share=1.0):
    """Of what happened so often, the value that this share does not exceed."""
    def measured(figures):
        values = sorted(figures.values(path, "leader", "presenced", field))
        return values[min(len(values) - 1, int(len(values) * share))] if values else None
    return measured


def longest_in_pair(field):
    return lambda figures: max((value for role in ("leader", "follower")
                                for value in figures.values("pair", role, "presenced", field)),
                               default=None)


def times_etcd(load, field):
    """Median of the rounds' ratios: both have just run, whatever else the machine did."""
    def measured(figures):
        pairs = zip(*(figures.values("put", str(load.inflight), store, field) for store in STORES))
        ratios = [mine / theirs for mine, theirs in pairs if theirs]
        return statistics.median(ratios) if ratios else None
    return measured


def against_etcd(load, least):
    row = str(load.inflight)
    return (Target(f"rate_{row}", f"puts a second, {row} in flight, against etcd", "x",
                   times_etcd(load, "rate"), least, True),
            Target(f"p99_{row}", "their p99, against etcd", "x",
                   times_etcd(load, "p99_ms"), 1))


TARGETS = (
    *against_etcd(ONE, 0.8), *against_etcd(SOME, 1.5), *against_etcd(MANY, 1.2),
    Target("raw_1", "one caller, share of single synced writes", "", of_raw(ONE, 1), 0.15, True),
    Target("raw_64", "64 callers, share of synced writes of 32", "", of_raw(SOME, 32), 0.08, True),
    Target("killed", "leader killed: the next one commits after, p50", "ms",
           own("killed", "leader", "back_ms"), 2 * ELECTION_MS),
    Target("killed_p99", "the same, p99", "ms", largest("killed", "back_ms", 0.99), 2500),
    Target("stopped", "leader stopped in an orderly way: longest time without a put", "ms",
           largest("stopped", "gap_ms"), 100),
    Target("handover", "a node of a pair hands over its vote: longest time without a put", "ms",
           longest_in_pair("gap_ms"), 1000),
    Target("handover_return", "the same while it gets the vote back", "ms",
           longest_in_pair("return_ms"), 1000),
    Target("rebuilt", "a node without state has 1 GB and is a member like the others", "s",
           own("rebuilt", "1", "seconds"), 60),
    Target("rebuilt_memory", "memory that the node it copies from takes for it", "MB",
           own("rebuilt", "1", "leader_grown_mb"), 64))


def table(figures):
    titles = [title for title, _ in COLUMNS]
    lines = ["| in flight | store | " + " | ".join(titles) + " | failed |",
             "|---" * (len(titles) + 3) + "|"]
    for row in (str(load.inflight) for load in LOADS):
        for store in STORES:
            cells = [spread(figures, ("put", row), store, field) for _, field in COLUMNS]
            why = figures.why("put", row, store)
            failed = why or figures.faults("put", row, store).get("failed", 0)
            lines.append(f"| {row} | {store} | " + " | ".join(cells) + f" | {failed} |")
    return "\n".join(lines)


def outages(figures):
    lines = ["| the leader | store | times | p50 ms | p99 ms | puts not done |",
             "|---|---|---|---|---|---|"]
    for path, field, what in (("killed", "back_ms", "is killed: until the next one commits"),
                              ("stopped", "gap_ms", "is stopped: no put done for")):
        for store in STORES:
            values = sorted(figures.values(path, "leader", store, field))
            if values:
                high = values[min(len(values) - 1, int(len(values) * 0.99))]
                undone = sum(figures.values(path, "leader", store, "undone"))
                lines.append(f"| {what} | {store} | {len(values)} | "
                             f"{number(figures.median(path, 'leader', store, field))} | "
                             f"{number(high)} | {undone} |")
    return "\n".join(lines) if len(lines) > 2 else ""


def raw_text(figures):
    told = ", ".join(f"{number(figures.median(RAW, size, 'presenced', 'rate'))} with {size}"
                     for size in ("1", "32", "128") if (RAW, size) in figures.rows)
    return told and f"Synced writes of RocksDB alone, items of 200 bytes a second: {told} in each."


def markdown(figures, machine, is_quick):
    parts = [machine_text(machine, "nodes and callers share all cores")]
    if is_quick:
        parts.append("A quick look: too short for its figures to be a basis of anything.")
    parts.append(target_table(figures, [t for t in TARGETS if t.measured(figures) is not None]))
    if any(path == "put" for path, _ in figures.rows):
        parts += ["Medians over the rounds with (smallest–largest):", table(figures)]
    parts += [raw_text(figures), outages(figures)]
    return "\n\n".join(part for part in parts if part) + "\n"
