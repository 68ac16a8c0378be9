# SPDX-License-Identifier: Apache-2.0
"""The part `releases` of cluster.py: its rows, their targets and their table.

A row is one load on this tree and on the last release. Some rows also run on ejabberd.
"""

from typing import NamedTuple

from bench_report import number, spread
from figures import Target, times_peer
from matrix import DAILY
from nodes import GROUP
from regression import TOLERANCE
from release.released import PREVIOUS
from versus import CHAT_RATE, PRESENCE_RATE

KEY = "releases"  # of these rows among the figures
EJABBERD = "ejabberd"
ACCOUNTS = {1: 400 * GROUP, 3: 100 * GROUP, 6: 24 * GROUP}  # by the number of nodes
QUICK_USERS = 4 * GROUP
FIELDS = {
    "p50_ms": "p50 ms",
    "p99_ms": "p99 ms",
    "cpu_us": "CPU us, all nodes",
    "rate": "rate /s",
    "pss_per_session_kb": "KB a session",
    "steal_percent": "steal %",
}
NO_SLOWER = {(PREVIOUS, field): TOLERANCE for field in ("p50_ms", "p99_ms", "cpu_us")}
AHEAD = {(EJABBERD, "p50_ms"): 1, (EJABBERD, "p99_ms"): 1, (EJABBERD, "cpu_us"): 1}


class Row(NamedTuple):
    title: str
    nodes: int
    scenario: str
    options: dict
    goals: dict  # {(server, field): highest ratio}, in addition to NO_SLOWER

    def has(self, server):
        return server in ("presenced", PREVIOUS) or any(s == server for s, _ in self.goals)

    def load(self, is_quick):
        """The generator's options."""
        options = {**DAILY, **self.options}
        return {**options, "users": QUICK_USERS, "hold": 1} if is_quick else options


# Closed loops come last, because a node compacts its store after them.
ROWS = {
    "login": Row(
        "login with roster and presence",
        3,
        "signin",
        {"users": ACCOUNTS[3], "roster": "on"},
        {},
    ),
    "presence": Row(
        f"presence delivery, {PRESENCE_RATE} changes a second",
        3,
        "presence",
        {"users": 50 * GROUP, "group": GROUP, "rate": PRESENCE_RATE},
        AHEAD,
    ),
    "chat": Row(
        f"message, {CHAT_RATE} a second, three nodes",
        3,
        "chat",
        {"users": 24 * GROUP, "rate": CHAT_RATE},
        AHEAD,
    ),
    "chat_six": Row(
        f"message, {CHAT_RATE} a second, six nodes",
        6,
        "chat",
        {"users": ACCOUNTS[6], "rate": CHAT_RATE},
        {},
    ),
    "presence_closed": Row(
        "presence delivery, 32 changes in flight",
        3,
        "presence",
        {"users": 29 * GROUP, "group": GROUP, "total": 32},
        {},
    ),
    "chat_closed": Row(
        "message, closed loop",
        3,
        "chat",
        {"users": 200, "window": 4},
        {},
    ),
    "idle": Row(
        "idle session, and a ping from it",
        1,
        "idle",
        {"users": ACCOUNTS[1]},
        {(PREVIOUS, "pss_per_session_kb"): TOLERANCE},
    ),
}

TARGETS = tuple(
    Target(
        f"{name}_{field}_{server}",
        f"{row.title}, {FIELDS[field]}, against {server}",
        "x",
        times_peer(name, KEY, field, server),
        limit,
    )
    for name, row in ROWS.items()
    for (server, field), limit in {**NO_SLOWER, **row.goals}.items()
)


def markdown(figures):
    def cell(name, server, field):
        text = spread(figures, (name, KEY), server, field)
        ratio = times_peer(name, KEY, field, server)(figures)
        is_compared = server != "presenced" and field != "steal_percent" and ratio is not None
        return f"{text}; x {number(ratio)}" if is_compared else text

    lines = [("operation", "build", *FIELDS.values(), "faults"), ("---",) * (len(FIELDS) + 3)]
    for name, row in ROWS.items():
        for server in figures.rows.get((name, KEY), ()):
            faults = figures.why(name, KEY, server) or ", ".join(
                f"{count} {kind}" for kind, count in figures.faults(name, KEY, server).items()
            )
            cells = (cell(name, server, field) for field in FIELDS)
            lines.append((row.title, server, *cells, faults or "none"))
    table = "\n".join(f"| {' | '.join(line)} |" for line in lines)
    return f"`x` is this tree's figure as a multiple of that build's.\n\n{table}"
