#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""One `user import` of users with 100 contacts into three nodes, beside the previous release."""

import argparse
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import bulk_cost
from accounts import portable
from bulk_cost import GROUP, Figures
from regression import PREVIOUS

ROWS_MAX, READS_MAX, CPU_FACTOR = 215, 15, 0.7


def import_cost(build: Path, is_current: bool, users: int) -> Figures:
    with bulk_cost.cluster_of(build, 3) as cluster:
        node = cluster.leader()
        file = node.folder / "users.xml"
        file.write_text(portable(range(users), GROUP))
        return bulk_cost.measure(
            cluster, users, lambda: node.ctl("user", "import", file), is_current
        )


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--users", type=int, default=20 * GROUP)
    bulk_cost.add_options(parser)
    arguments = parser.parse_args()
    if arguments.list:
        print("user_import")
        return 0
    then, now = bulk_cost.medians(
        arguments, lambda build, is_current: import_cost(build, is_current, arguments.users)
    )
    return bulk_cost.report(
        [
            ("rows for each user and node", now["rows"], ROWS_MAX),
            ("reads of RocksDB for each user and node", now["reads"], READS_MAX),
            (f"CPU against {PREVIOUS}", now["cpu_ms"] / then["cpu_ms"], CPU_FACTOR),
        ]
    )


if __name__ == "__main__":
    sys.exit(main())
