# SPDX-License-Identifier: Apache-2.0
"""Three presenced nodes beside three ejabberd nodes, and six alone: loads, targets and table."""
from bench_report import ratio, spread
from figures import Target, times_peer
from matrix import DAILY
from nodes import GROUP

ROW, SIX_ROW, NODES = "versus", "six", 3
STORAGES = ("mnesia", "pg")
USERS, QUICK_USERS = 50 * GROUP, 12 * GROUP
PRESENCE_RATE, CHAT_RATE = 100, 200  # changes and messages a second
CLOSED_LOOP_S = 2  # at most
# path: (title, the target as a divisor of ejabberd's CPU or None)
PATHS = {"login": ("login with roster and presence", 2),
         "presence_open": (f"presence delivery, {PRESENCE_RATE} changes a second", None),
         "chat_open": (f"archived message, {CHAT_RATE} a second", None),
         "presence": ("presence delivery", 3), "chat": ("archived message", 3)}
TARGETS = tuple(
    Target(f"versus_{path}", f"three nodes, CPU per {title}, against the better ejabberd cluster",
           "x", times_peer(path, ROW, "cpu_us"), 1 / divisor)
    for path, (title, divisor) in PATHS.items() if divisor)
COLUMNS = {"rate /s": "rate", "p50 ms": "p50_ms", "p99 ms": "p99_ms",
           "network bytes": "loopback_bytes"}


def workloads(users, seconds):
    """{path: (scenario, options)}. Accounts take the nodes in turn, so most stanzas cross nodes."""
    closed_s = min(seconds, CLOSED_LOOP_S)
    return {
        "login": ("signin", {**DAILY, "users": users, "roster": "on"}),
        "presence_open": ("presence", {**DAILY, "users": users, "group": GROUP,
                                       "rate": PRESENCE_RATE, "seconds": seconds}),
        "chat_open": ("chat", {**DAILY, "users": min(users, 24 * GROUP), "rate": CHAT_RATE,
                               "seconds": seconds}),
        "presence": ("presence", {**DAILY, "users": 12 * GROUP, "group": GROUP, "window": 1,
                                  "seconds": closed_s}),
        "chat": ("chat", {**DAILY, "users": 200, "window": 4, "seconds": closed_s})}


def markdown(figures, row):
    lines = [("operation", "cluster", "CPU us, all nodes", "x", *COLUMNS, "faults"),
             ("---",) * (len(COLUMNS) + 5)]
    for path, (title, _) in PATHS.items():
        key = (path, row)
        for server in figures.rows.get(key, ()):
            faults = ", ".join(f"{n} {kind}" for kind, n in figures.faults(*key, server).items())
            lines.append((title, server, spread(figures, key, server, "cpu_us"),
                          ratio(figures, key, server, "cpu_us"),
                          *(spread(figures, key, server, field) for field in COLUMNS.values()),
                          faults or "none"))
    return "\n".join(f"| {' | '.join(line)} |" for line in lines)
