#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""An idle node does not poll for features that are not configured."""

import contextlib
import sys
from collections import Counter
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import cases
from admin.thread_use import wakeups
from cases import case, wait_for
from server import Server

BEATS = 4
# Every loop wakes for the watchdog's beat, and the spool's loop for nothing else. A worker also
# looks for orphans at every other beat. The admin loop samples the metrics, the capacity and the
# uploads. With a poll of each feature, these would be 11, 3, 2 and 17.
MOST_PER_BEAT = {"worker0": 2, "calendar": 1.25, "pws": 1.25, "admin": 5}


def per_beat(node: Server) -> dict[str, float]:
    before = wakeups(node)

    def passed() -> Counter[str] | None:
        counts = wakeups(node) - before
        return counts if counts["spool"] >= BEATS else None

    counts = wait_for("the beats", passed, 60)
    return {name: counts[name] / counts["spool"] for name in MOST_PER_BEAT}


@case
def the_threads_sleep() -> None:
    """The start and the background checks wake the threads too, so one quiet period is enough."""
    with contextlib.closing(Server()) as node:
        node.start()

        def is_quiet() -> bool:
            counts = per_beat(node)
            print("#", counts)
            return all(counts[name] <= most for name, most in MOST_PER_BEAT.items())

        wait_for("a period with few wake-ups", is_quiet, 60)


if __name__ == "__main__":
    sys.exit(cases.main())
