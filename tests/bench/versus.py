# SPDX-License-Identifier: Apache-2.0
"""Three presenced nodes beside three ejabberd nodes: workloads, targets and table."""
from bench_report import ratio, spread
from figures import Target, times_peer
from matrix import DAILY
from nodes import GROUP

ROW, NODES = "versus", 3
STORAGES = ("mnesia", "pg")
USERS, QUICK_USERS = 50 * GROUP, 12 * GROUP
# path: (title, the target as a divisor of ejabberd's CPU)
PATHS = {"login": ("login with roster and presence", 2), "presence": ("presence delivery", 3),
         "chat": ("archived message", 3)}
TARGETS = tuple(
    Target(f"versus_{path}", f"three nodes, CPU per {title}, against the better ejabberd cluster",
           "x", times_peer(path, ROW, "cpu_us"), 1 / divisor)
    for path, (title, divisor) in PATHS.items())


def workloads(users, seconds):
    """{path: (scenario, options)}. Accounts take the nodes in turn, so most stanzas cross nodes."""
    return {
        "login": ("signin", {**DAILY, "users": users, "roster": "on"}),
        "presence": ("presence", {**DAILY, "users": 12 * GROUP, "group": GROUP, "window": 1,
                                  "seconds": seconds}),
        "chat": ("chat", {**DAILY, "users": 200, "window": 4, "seconds": seconds})}


def markdown(figures):
    lines = [("operation", "cluster", "CPU us, all nodes", "x", "rate /s", "p99 ms", "faults"),
             ("---",) * 7]
    for path, (title, _) in PATHS.items():
        key = (path, ROW)
        for server in figures.rows.get(key, ()):
            faults = ", ".join(f"{n} {kind}" for kind, n in figures.faults(*key, server).items())
            lines.append((title, server, spread(figures, key, server, "cpu_us"),
                          ratio(figures, key, server, "cpu_us"),
                          *(spread(figures, key, server, field) for field in ("rate", "p99_ms")),
                          faults or "none"))
    return "\n".join(f"| {' | '.join(line)} |" for line in lines)
