#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Draws uninvolved users' p99 in each burst of `tests/bench/workday.py bursts` as an SVG file.

The plot has dots, because the length of a bar means nothing on a logarithmic scale. The servers
differ in shape as well as color, and the description has all values for screen readers.
"""
import argparse
import json
import math
import sys
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
TITLE = "Delay of uninvolved users' messages in each burst (p99)"
BURSTS = {
    "login": "Everybody logs in",
    "status": "A quarter change their status",
    "resume": "A node fails; clients resume",
    "relogin": "A node fails; clients log in anew",
    "room": "Everybody writes to a room",
    "logout": "Half log out",
}
# The benchmark's side: its name, its color, and the path of its marker from the center.
SIDES = {
    "current": ("presenced", "#005a9c", "m-6 0a6 6 0 1 0 12 0a6 6 0 1 0-12 0"),
    "ejabberd": ("ejabberd", "#a84300", "m-7 0l7-7 7 7-7 7z"),
}
WIDTH, MARGIN, LEFT, RIGHT, TOP, ROW, LINE = 760, 16, 260, 680, 68, 48, 18  # pixels
BOTTOM = TOP + ROW * len(BURSTS)
HEIGHT = BOTTOM + 56
Delays = dict[tuple[str, str], float]  # milliseconds, by burst and side


def read_delays(path: Path) -> Delays:
    results = json.loads(path.read_text())
    delays: Delays = {}
    for side in SIDES:
        for burst in BURSTS:
            key = f"burst_{burst}_p99_ms"
            if side in results and key in results[side]:
                value = results[side][key]
                if not isinstance(value, int | float) or not 0 < value < math.inf:
                    raise ValueError(f"{key} of {side} is not a positive number")
                delays[burst, side] = value
        if not any((burst, side) in delays for burst in BURSTS):
            raise ValueError(f"no bursts of {side}; run tests/bench/workday.py bursts")
    return delays


def duration(ms: float | None) -> str:
    if ms is None:
        return "not measured"
    return f"{round(ms / 1000, 1):g} s" if ms >= 1000 else f"{round(ms, 1 if ms < 10 else 0):g} ms"


def text(x: float, y: float, content: str, attributes: str = "") -> str:
    return f'<text x="{x:.0f}" y="{y + 5:.0f}" {attributes}>{content}</text>'


def marker(x: float, y: float, side: str, label: str) -> str:
    _, color, shape = SIDES[side]
    return f'<g fill="{color}"><path d="M{x:.0f} {y:.0f}{shape}"/>{text(x + 12, y, label)}</g>'


def description(delays: Delays) -> Iterator[str]:
    for burst, title in BURSTS.items():
        values = (f"{SIDES[side][0]} {duration(delays.get((burst, side)))}" for side in SIDES)
        yield f"{title}: {', '.join(values)}."


def plot(delays: Delays) -> Iterator[str]:
    first = math.floor(math.log10(min(delays.values())))
    last = math.floor(math.log10(max(delays.values()))) + 1

    def x_of(ms: float) -> float:
        return LEFT + (RIGHT - LEFT) * (math.log10(ms) - first) / (last - first)

    centered = 'text-anchor="middle"'
    for tick in (10.0**power for power in range(first, last + 1)):
        yield f'<path d="M{x_of(tick):.0f} {TOP}V{BOTTOM}" stroke="#ddd"/>'
        yield text(x_of(tick), BOTTOM + 14, duration(tick), centered)
    yield text((LEFT + RIGHT) / 2, BOTTOM + 38, "Logarithmic scale; less is better", centered)
    for row, (burst, title) in enumerate(BURSTS.items()):
        top = TOP + row * ROW
        yield f'<path d="M{MARGIN} {top + ROW}H{WIDTH - MARGIN}" stroke="#ddd"/>'
        yield text(MARGIN, top + ROW / 2, title)
        for line, (side, (name, color, _)) in enumerate(SIDES.items()):
            y, ms = top + (ROW - LINE) / 2 + line * LINE, delays.get((burst, side))
            if ms is None:
                yield text(LEFT + 6, y, f"{name}: {duration(ms)}", f'fill="{color}"')
            else:
                yield marker(x_of(ms), y, side, duration(ms))


def document(delays: Delays) -> Iterator[str]:
    yield (f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{HEIGHT}" '
           f'viewBox="0 0 {WIDTH} {HEIGHT}" font-family="sans-serif" font-size="14" lang="en" '
           'role="img" aria-labelledby="title" aria-describedby="values">')
    yield f'<title id="title">{TITLE}</title>'
    yield f'<desc id="values">{" ".join(description(delays))}</desc>'
    yield '<rect width="100%" height="100%" fill="#fff"/>'  # for pages with a dark theme
    yield text(MARGIN, 20, TITLE, 'font-weight="bold"')
    for column, (side, (name, _, _)) in enumerate(SIDES.items()):
        yield marker(LEFT + 130 * column, 50, side, name)
    yield from plot(delays)
    yield "</svg>\n"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("results", nargs="?", type=Path, default=ROOT / "build/bench/workday.json")
    parser.add_argument("--output", type=Path, default=ROOT / "docs/images/busy-hour.svg")
    options = parser.parse_args()
    try:
        options.output.write_text("\n".join(document(read_delays(options.results))))
    except (OSError, TypeError, ValueError) as error:
        print(f"cannot plot {options.results}: {error}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
