# SPDX-License-Identifier: Apache-2.0
"""The figures of a run: rows of {server: [one result a round]}, medians, and the targets.

A result is what the generator told, or {"failed_to_run": why}.
"""
import statistics
from typing import Callable, NamedTuple

FAULTS = ("lost", "doubled", "reordered", "failed", "refused")


class Figures:
    def __init__(self):
        self.rows = {}  # (path, row) -> {server: [result]}
        self.flood = None

    def add(self, path, row, server, result):
        self.rows.setdefault((path, row), {}).setdefault(server, []).append(result)

    def good(self, path, row, server):
        return [r for r in self.rows.get((path, row), {}).get(server, [])
                if "failed_to_run" not in r]

    def why(self, path, row, server):
        """Why a server has no figures in this row; "" when it has."""
        results = self.rows.get((path, row), {}).get(server, [])
        bad = [r["failed_to_run"] for r in results if "failed_to_run" in r]
        return bad[0] if bad else ""

    def values(self, path, row, server, field):
        return [r[field] for r in self.good(path, row, server)
                if isinstance(r.get(field), (int, float))]

    def median(self, path, row, server, field):
        """The median over the rounds, or None where it was not measured."""
        values = self.values(path, row, server, field)
        return statistics.median(values) if values else None

    def faults(self, path, row, server):
        """What was lost, doubled, reordered or failed in all rounds: {name: count}."""
        totals = {key: sum(r.get(key) or 0 for r in self.good(path, row, server))
                  for key in FAULTS}
        return {key: count for key, count in totals.items() if count}

    def best_peer(self, path, row, field, prefix, is_high=True):
        """The best median among the servers of that kind: the peer at its best."""
        found = [self.median(path, row, server, field)
                 for server in self.rows.get((path, row), {}) if server.startswith(prefix)]
        found = [value for value in found if value is not None]
        return (max if is_high else min)(found) if found else None


class Target(NamedTuple):
    """measured() returns a number or None; it must be at most (or at least) the limit."""
    name: str
    text: str
    unit: str
    measured: Callable
    limit: float
    is_least: bool = False


def own(path, row, field, scale=1.0):
    def measured(figures):
        value = figures.median(path, row, "presenced", field)
        return None if value is None else value * scale
    return measured


def times_peer(path, row, field, prefix="ejabberd"):
    """presenced's figure as a multiple of the best such peer's."""
    def measured(figures):
        value = figures.median(path, row, "presenced", field)
        peer = figures.best_peer(path, row, field, prefix, field.endswith("rate"))
        return value / peer if value is not None and peer else None
    return measured


def storm_failures(figures):
    if not figures.good("signin", "daily", "presenced"):
        return None
    return sum(figures.faults("signin", "daily", "presenced").values())


def flood_growth(figures):
    return None if figures.flood is None else figures.flood["growth"] * 100


def targets(scale):
    return (
        Target("idle_session", "idle session with stream management, PSS", "KB",
               own("idle", "daily", "pss_per_session_kb"), 25),
        Target("signin_cpu", "sign-in, SCRAM-SHA-256, CPU", "ms",
               own("signin", "daily", "cpu_us", 0.001), 0.55),
        Target("signin_peer_cpu", "sign-in, CPU, against ejabberd", "x",
               times_peer("signin", "daily", "cpu_us"), 1 / 2),
        Target("idle_peer_memory", "idle session, PSS, against ejabberd", "x",
               times_peer("idle", "daily", "pss_per_session_kb"), 1 / 3),
        Target("signin_failures", f"storm of {scale.storm_users} sign-ins: failures", "",
               storm_failures, 0),
        Target("signin_p99", f"sign-in p99, {scale.inflight} in flight, against ejabberd", "x",
               times_peer("signin", "daily", "p99_ms"), 1),
        Target("chat_relay_cpu", "chat relay, CPU a message", "us",
               own("chat_closed", "relay", "cpu_us"), 14),
        Target("chat_daily_cpu", "chat daily, CPU a message", "us",
               own("chat_closed", "daily", "cpu_us"), 35),
        Target("chat_durable_cpu", "chat durable, CPU a message", "us",
               own("chat_closed", "durable", "cpu_us"), 35),
        *(Target(f"chat_{row}_rate", f"chat {row}, closed loop, against ejabberd", "x",
                 times_peer("chat_closed", row, "rate"), 2.5, True)
          for row in ("relay", "daily", "durable")),
        Target("chat_durable_p99", f"chat durable at {scale.open_rate}/s, p99", "ms",
               own("chat_open", "durable", "p99_ms"), 10),
        Target("presence_cpu", "presence, CPU a delivery", "us",
               own("presence", "relay", "cpu_us"), 8),
        Target("presence_rate", "presence deliveries a second", "/s",
               own("presence", "relay", "rate"), 100000, True),
        Target("queue_rate", "100 x 100 queued messages at sign-in, against ejabberd", "x",
               times_peer("queue", "daily", "drain_rate"), 5, True),
        Target("archive_page", f"page of 50 of {scale.archive_messages} messages, p50", "ms",
               own("archive", "daily", "p50_ms"), 2),
        Target("flood_memory", f"PSS after {scale.flood_s} s of 60 KB stanzas, growth", "%",
               flood_growth, 10))


def is_met(target, value):
    return value >= target.limit if target.is_least else value <= target.limit
