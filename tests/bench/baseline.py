# SPDX-License-Identifier: Apache-2.0
"""The scale run of the current build compared with that of the last release.

A comparison has three sides: the release, the current build, and the current build with a tenth
of the clients. Each side is saved as build/bench/scale-CLIENTS-SIDE.json, the release's under its
commit, so that one side can be measured again without the others.
"""
import json
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from bench_report import number
from figures import Target
from regression import TOLERANCE
from release.released import PREVIOUS
from xmpp import OUT

SIDES = ("baseline", "current", "tenth")
GROWTH_MAX = 1.3
# name, title, unit, part of a side, field, factor to the unit, highest ratio to the release or None
ROWS = (
    ("presence", "CPU per presence delivery", "us", "presence", "cpu_us", 1, None),
    ("steady", "CPU per message at 200 a second", "us", "chat_open", "cpu_us", 1, None),
    ("closed", "CPU per message, closed loop", "us", "chat", "cpu_us", 1, None),
    ("login", "CPU per login with roster and presence", "ms", "crowd", "signin_cpu_us", 0.001,
     None),
    ("back", "The clients of a killed node are back after", "s", "crowd", "max_ms", 0.001,
     TOLERANCE),
    ("storm_cpu", "CPU of the nodes meanwhile", "s", "crowd", "storm_cpu_s", 1, None),
    ("others_p50", "Other users' p50 meanwhile", "ms", "crowd", "bystander_p50_ms", 1, TOLERANCE),
    ("others_p99", "Other users' p99 meanwhile", "ms", "crowd", "bystander_p99_ms", 1, TOLERANCE),
    ("mixed_p99", "The same in the generators that also reconnect clients", "ms", "crowd",
     "storm_p99_ms", 1, None),
    ("steal", "Steal time meanwhile", "%", "crowd", "steal_percent", 1, None))


def path(clients, side):
    return OUT / f"scale-{clients}-{PREVIOUS if side == 'baseline' else side}.json"


def save(clients, side, parts):
    OUT.mkdir(parents=True, exist_ok=True)
    date = time.strftime("%Y-%m-%d %H:%M UTC", time.gmtime())
    path(clients, side).write_text(json.dumps({"date": date, **parts}, indent=1))


def load(clients):
    """{side: its parts} of the sides that have been measured with this many clients."""
    return {side: json.loads(path(clients, side).read_text())
            for side in SIDES if path(clients, side).exists()}


def value(sides, side, part, field):
    return sides.get(side, {}).get(part, {}).get(field)


def ratio(sides, other, part, field):
    """The current build's figure as a multiple of another side's."""
    now, then = value(sides, "current", part, field), value(sides, other, part, field)
    return now / then if now is not None and then else None


def not_resumed(sides, side):
    killed = value(sides, side, "crowd", "killed_clients")
    return None if killed is None else killed - value(sides, side, "crowd", "resumed")


def targets(sides):
    def target(name, text, unit, measured, limit):
        return Target(f"scale_{name}", text, unit, lambda _: measured, limit)
    return (*(target(name, f"{title}, against {PREVIOUS}", "x",
                     ratio(sides, "baseline", part, field), limit)
              for name, title, _, part, field, _, limit in ROWS if limit),
            target("growth", "CPU per presence delivery, against a tenth of the clients", "x",
                   ratio(sides, "tenth", "presence", "cpu_us"), GROWTH_MAX),
            target("resumed", "clients that did not resume", "", not_resumed(sides, "current"), 0))


def verdict(measured, limit):
    return "not measured" if measured is None else "yes" if measured <= limit else "**no**"


def markdown(sides):
    def cell(side, unit, part, field, factor):
        found = value(sides, side, part, field)
        return number(None) if found is None else f"{number(found * factor)} {unit}"
    lines = [("", PREVIOUS, "now", "ratio", "target", "met"), ("---",) * 6]
    for _, title, unit, part, field, factor, limit in ROWS:
        measured = ratio(sides, "baseline", part, field)
        goal = (f"≤ {limit}", verdict(measured, limit)) if limit else ("", "")
        lines.append((title, *(cell(side, unit, part, field, factor) for side in SIDES[:2]),
                      number(measured), *goal))
    lost = [not_resumed(sides, side) for side in SIDES[:2]]
    lines.append(("Clients of the killed node that did not resume", *map(number, lost), "", "0",
                  verdict(lost[1], 0)))
    growth = ratio(sides, "tenth", "presence", "cpu_us")
    lines.append(("CPU per presence delivery with a tenth of the clients; full size against it",
                  "", cell("tenth", "us", "presence", "cpu_us", 1), number(growth),
                  f"≤ {GROWTH_MAX}", verdict(growth, GROWTH_MAX)))
    names = {"baseline": PREVIOUS, "current": "now", "tenth": "a tenth"}
    runs = "; ".join(f"{names[side]}: {parts['crowd']['clients']:,} clients, TLS group "
                     f"{parts['presence']['tls_group']}, "
                     f"{parts['crowd'].get('tls_resumed', 0):,} TLS resumptions, "
                     f"{parts['crowd'].get('fast_logins', 0):,} FAST logins, "
                     f"{parts['date']}"
                     for side, parts in sides.items())
    return "\n".join(f"| {' | '.join(line)} |" for line in lines) + f"\n\nRuns: {runs}."
