#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Draws a plot of the performance page as an SVG file, from a benchmark's figures.

A plot has dots, because the length of a bar means nothing on a logarithmic scale. The series
differ in shape as well as color, and the description has all values for screen readers.
"""

import argparse
import json
import math
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

ROOT = Path(__file__).resolve().parents[1]
BLUE, BROWN = "#005a9c", "#a84300"
# The paths of the markers, from their centers.
DOT, SMALL_DOT = "m-6 0a6 6 0 1 0 12 0a6 6 0 1 0-12 0", "m-3 0a3 3 0 1 0 6 0a3 3 0 1 0-6 0"
DIAMOND, SMALL_DIAMOND = "m-7 0l7-7 7 7-7 7z", "m-4 0l4-4 4 4-4 4z"
WIDTH, MARGIN, LEFT, RIGHT, LEGEND, GAP, LINE = 760, 16, 260, 680, 50, 12, 18  # pixels
Times = dict[tuple[str, str], float]  # milliseconds, by row and series


class Series(NamedTuple):
    name: str
    color: str
    shape: str


class Plot(NamedTuple):
    title: str
    benchmark: str  # its figures are in build/bench, by series and row
    rows: dict[str, str]
    series: dict[str, Series]


PLOTS = {
    "busy-hour": Plot(
        "Delay of uninvolved users' messages in each burst (p99)",
        "workday",
        {
            "burst_login_p99_ms": "Everybody logs in",
            "burst_status_p99_ms": "A quarter change their status",
            "burst_resume_p99_ms": "A node fails; clients resume",
            "burst_relogin_p99_ms": "A node fails; clients log in anew",
            "burst_room_p99_ms": "Everybody writes to a room",
            "burst_logout_p99_ms": "Half log out",
        },
        {"current": Series("presenced", BLUE, DOT), "ejabberd": Series("ejabberd", BROWN, DIAMOND)},
    ),
    "growth": Plot(
        "CPU time of an operation, in a company and in one of ten times its size",
        "growth_release",
        {
            "Check_Run": "All checks",
            "SCIM filter by family name": "A SCIM filter by family name",
            "User_List, by last login": "A page of users by last login",
            "User_List": "A page of users by address",
            "Session_List": "A page of sessions",
            "Room_List, by name": "A room by its name",
        },
        {
            "current_small": Series("This release, 2,000 users", BLUE, SMALL_DOT),
            "current_large": Series("This release, 20,000 users", BLUE, DOT),
            "baseline_small": Series("Previous release, 2,000 users", BROWN, SMALL_DIAMOND),
            "baseline_large": Series("Previous release, 20,000 users", BROWN, DIAMOND),
        },
    ),
}


def read_times(plot: Plot, path: Path) -> Times:
    results = json.loads(path.read_text())
    times: Times = {}
    for series in plot.series:
        for row in plot.rows:
            if series in results and row in results[series]:
                value = results[series][row]
                if not isinstance(value, int | float) or not 0 < value < math.inf:
                    raise ValueError(f"{row} of {series} is not a positive number")
                times[row, series] = value
        if not any((row, series) in times for row in plot.rows):
            raise ValueError(f"no figures of {series}; run tests/bench/{plot.benchmark}.py")
    return times


def duration(ms: float | None) -> str:
    if ms is None:
        return "not measured"
    return f"{round(ms / 1000, 1):g} s" if ms >= 1000 else f"{round(ms, 1 if ms < 10 else 0):g} ms"


def text(x: float, y: float, content: str, attributes: str = "") -> str:
    return f'<text x="{x:.0f}" y="{y + 5:.0f}" {attributes}>{content}</text>'


def marker(x: float, y: float, series: Series, label: str) -> str:
    path = f'<path d="M{x:.0f} {y:.0f}{series.shape}"/>'
    return f'<g fill="{series.color}">{path}{text(x + 12, y, label)}</g>'


def description(plot: Plot, times: Times) -> Iterator[str]:
    for row, title in plot.rows.items():
        values = (f"{s.name}: {duration(times.get((row, key)))}" for key, s in plot.series.items())
        yield f"{title}. {'; '.join(values)}."


def dots(plot: Plot, times: Times, top: int, bottom: int) -> Iterator[str]:
    first = math.floor(math.log10(min(times.values())))
    last = math.floor(math.log10(max(times.values()))) + 1
    row_height = (bottom - top) // len(plot.rows)

    def x_of(ms: float) -> float:
        return LEFT + (RIGHT - LEFT) * (math.log10(ms) - first) / (last - first)

    centered = 'text-anchor="middle"'
    for tick in (10.0**power for power in range(first, last + 1)):
        yield f'<path d="M{x_of(tick):.0f} {top}V{bottom}" stroke="#ddd"/>'
        yield text(x_of(tick), bottom + 14, duration(tick), centered)
    yield text((LEFT + RIGHT) / 2, bottom + 38, "Logarithmic scale; less is better", centered)
    for number, (row, title) in enumerate(plot.rows.items()):
        row_top = top + number * row_height
        yield f'<path d="M{MARGIN} {row_top + row_height}H{WIDTH - MARGIN}" stroke="#ddd"/>'
        yield text(MARGIN, row_top + row_height / 2, title)
        for line, (key, series) in enumerate(plot.series.items()):
            y, ms = row_top + (GAP + LINE) / 2 + line * LINE, times.get((row, key))
            if ms is None:
                yield text(LEFT + 6, y, f"{series.name}: {duration(ms)}", f'fill="{series.color}"')
            else:
                yield marker(x_of(ms), y, series, duration(ms))


def document(plot: Plot, times: Times) -> Iterator[str]:
    """The legend has two series in a line."""
    top = LEGEND + LINE * math.ceil(len(plot.series) / 2)
    bottom = top + (GAP + LINE * len(plot.series)) * len(plot.rows)
    height = bottom + 56
    yield (
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{height}" '
        f'viewBox="0 0 {WIDTH} {height}" font-family="sans-serif" font-size="14" lang="en" '
        'role="img" aria-labelledby="title" aria-describedby="values">'
    )
    yield f'<title id="title">{plot.title}</title>'
    yield f'<desc id="values">{" ".join(description(plot, times))}</desc>'
    yield '<rect width="100%" height="100%" fill="#fff"/>'  # for pages with a dark theme
    yield text(MARGIN, 20, plot.title, 'font-weight="bold"')
    for number, series in enumerate(plot.series.values()):
        line, column = divmod(number, 2)
        yield marker(LEFT + 245 * column, LEGEND + LINE * line, series, series.name)
    yield from dots(plot, times, top, bottom)
    yield "</svg>\n"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("plot", choices=PLOTS)
    parser.add_argument("results", nargs="?", type=Path, help="default: that in build/bench")
    options = parser.parse_args()
    plot = PLOTS[options.plot]
    results = options.results or ROOT / f"build/bench/{plot.benchmark}.json"
    try:
        svg = "\n".join(document(plot, read_times(plot, results)))
        (ROOT / f"docs/images/{options.plot}.svg").write_text(svg)
    except (OSError, TypeError, ValueError) as error:
        print(f"cannot plot {results}: {error}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
