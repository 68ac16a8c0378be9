#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The time of a page and of a search over HTTP, with 7,500 and with 75,000 users. The figures go
to build/bench/admin_api.json."""
import contextlib
import json
import os
import pathlib
import statistics
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
import machine
from cases import case, expect
from server import DOMAIN, ROOT, Server
from telephony.provisioning import web_session

USERS = int(os.environ.get("PRESENCED_BENCH_USERS", "75000"))
LIMIT_MS, GROWTH = 20, 2  # the targets
COUNTED = "users page"  # its total counts every user, so only LIMIT_MS applies
REQUESTS = 50
figures = {"users": USERS, "load_before": os.getloadavg()[0]}


def measure(node, count):
    """Median milliseconds of 100 rows, from places all over the list."""
    session = web_session(node)
    session.cert = (str(node.pki / "admin.pem"), str(node.pki / "admin.key"))
    starts = [n * (count - 200) // REQUESTS for n in range(REQUESTS)]
    queries = {"page": [{"pageToken": f"u{n:06}@{DOMAIN}"} for n in starts],
               "search": [{"prefix": f"u{n // 100:04}"} for n in starts]}

    def timed(path, query):
        begun = time.perf_counter()
        answer = session.get(f"https://{node.address}:9443/v1/{path}", params=query, timeout=60)
        took = (time.perf_counter() - begun) * 1000
        expect(len(next(iter(answer.json().values()))) == 100, answer.text[:300])
        return took
    return {f"{path} {name}": round(statistics.median(timed(path, query) for query in some), 2)
            for path in ("users", "endUsers") for name, some in queries.items()}


@case
def pages_and_searches():
    with contextlib.closing(Server()) as node:
        node.start()
        for first, count in ((0, USERS // 10), (USERS // 10, USERS)):
            listing = node.folder / "users.csv"
            listing.write_text("USER ID,LAST NAME\n" + "".join(
                f"u{n:06},Last{n}\n" for n in range(first, count)))
            node.ctl("bulk", "insert", listing)
            machine.wait_quiet()
            figures[str(count)] = measure(node, count)
            print(f"# {count} users: {figures[str(count)]}", flush=True)
    (ROOT / "build/bench").mkdir(parents=True, exist_ok=True)
    (ROOT / "build/bench/admin_api.json").write_text(json.dumps(figures, indent=2) + "\n")
    for name, took in figures[str(USERS)].items():
        is_flat = name == COUNTED or took <= GROWTH * figures[str(USERS // 10)][name]
        expect(took <= LIMIT_MS and is_flat, name, took, "ms")


if __name__ == "__main__":
    sys.exit(cases.main())
