#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The rates of bulk jobs that insert, update and delete users, beside the previous release.

The builds take turns on a new pair each. Both have the built-in defaults.
"""

import argparse
import contextlib
import os
import statistics
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import machine
import regression
from admin.jobs import document, ended
from server import ROOT, Cluster

VERBS = {"insert": "created", "update": "updated", "delete": "deleted"}


def job_rates(build: Path, users: int) -> list[float]:
    """Rows per second, for each of VERBS."""
    os.environ["PRESENCED_BUILD"] = str(build)
    with contextlib.closing(Cluster(0)) as pair:
        node = pair.fresh().start()
        pair.add()
        node.ctl("cluster", "wait")
        rates = []
        for verb, count in VERBS.items():
            row_count = users // 10 if verb == "delete" else users  # a removal takes much longer
            file = node.folder / f"{verb}.csv"
            rows = (f"u{n:06},{verb}{n}\n" for n in range(row_count))
            file.write_text("USER ID,LAST NAME\n" + "".join(rows))
            machine.wait_quiet()
            began = time.monotonic()
            job = document(node, "bulk", verb, file, *(["--yes"] if verb == "delete" else []))
            rates.append(row_count / (time.monotonic() - began))
            ended(job, **{count: row_count})
        return rates


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--users", type=int, default=25000)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--build", type=Path, default=ROOT / "build/release")
    regression.add_options(parser)
    parser.add_argument("--list", action="store_true")
    arguments = parser.parse_args()
    if arguments.list:
        print("bulk_job")
        return 0
    release = regression.PREVIOUS
    builds = {release: regression.previous_build(arguments), "current": arguments.build}
    rounds: dict[str, list[list[float]]] = {side: [] for side in builds}
    for side in list(builds) * arguments.rounds:
        rounds[side].append(job_rates(builds[side].resolve(), arguments.users))
        print(f"# {side}, rows/s:", *(f"{rate:.0f}" for rate in rounds[side][-1]), flush=True)
    failed = False
    for number, verb in enumerate(VERBS):
        then, now = (statistics.median(each[number] for each in rounds[side]) for side in builds)
        is_slow = then > regression.TOLERANCE * now
        failed |= is_slow
        print(
            f"{'not ok' if is_slow else 'ok'} {number + 1} - bulk {verb} has {now:.0f} rows/s, and "
            f"takes {then / now:.2f} times as long as in {release}, at most {regression.TOLERANCE}"
        )
    print(f"1..{len(VERBS)}")
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
