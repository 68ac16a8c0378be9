#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The server's CPU time for lists, filters and checks, at a size and at ten times that size, with
answers of the same size. The admin API's operations come from its OpenAPI document: each GET that
needs no parameter and ends by itself. The figures go to build/bench/growth.json."""

import argparse
import contextlib
import functools
import json
import os
import statistics
import sys
import tempfile
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import machine
import requests
import sentences
from admin.thread_use import cpu_s
from archive_site import Site
from server import DOMAIN, ROOT, Server
from telephony.provisioning import web_session
from users.scim_client import Scim

SIZE_FACTOR, GROWTH_MAX, SMALL_MS = 10, 2, 10
PAGE, REPEATS, CLIENTS, USERS_PER_ROOM = 50, 5, 8, 7
QUERIES = ("users?sort=name", "users?sort=last-seen", "users?state=active", "users?search=u17",
           "rooms?search=room17", "rooms?user=u1")
FILTERS = ('userName eq "scim7@' + DOMAIN + '"', 'name.familyName eq "Lee7"',
           'name.familyName sw "Lee7x"')

type Operation = Callable[[], object]


def admin_session(node: Server) -> requests.Session:
    session: requests.Session = web_session(node)
    session.cert = (str(node.pki / "admin.pem"), str(node.pki / "admin.key"))
    return session


def fill(node: Server, scim: Scim, users: int) -> None:
    """Adds that many users by SCIM, and rooms."""
    def part(first: int) -> None:
        own, admin = Scim(node, scim.token), admin_session(node)
        for n in range(first, users, CLIENTS):
            own.add_user(f"scim{n}@{DOMAIN}", name={"givenName": "Zoe", "familyName": f"Lee{n}"})
            if n % USERS_PER_ROOM == 0:
                admin.post(f"https://{node.address}:9443/v1/rooms", timeout=60,
                           json={"room": f"room{n}", "owner": f"u{n}"}).raise_for_status()
    with ThreadPoolExecutor(CLIENTS) as pool:
        list(pool.map(part, range(CLIENTS)))


def operations(node: Server, scim: Scim) -> dict[str, Operation]:
    session, base = admin_session(node), f"https://{node.address}:9443"

    def get(path: str, is_paged: bool) -> None:
        session.get(base + path, params={"pageSize": PAGE} if is_paged else {},
                    timeout=120).raise_for_status()

    found: dict[str, Operation] = {}
    for path, methods in session.get(f"{base}/openapi.json", timeout=60).json()["paths"].items():
        method = methods.get("get")
        if not method or "{" in path or "text/event-stream" in json.dumps(method["responses"]):
            continue
        names = [one.get("name") for one in method.get("parameters", ())]
        found[f"GET {path}"] = functools.partial(get, path, "pageSize" in names)
    found |= {f"GET /v1/{query}": functools.partial(get, f"/v1/{query}", True)
              for query in QUERIES}
    found |= {f"SCIM {text}": functools.partial(scim.find, "Users", text) for text in FILTERS}
    found["SCIM page"] = functools.partial(scim.call, "GET", "Users", startIndex=100, count=PAGE)
    return found


def cpu_ms(node: Server, operation: Operation) -> float | None:
    """The median after a first call. None: it needs a parameter, a role or a configuration."""
    try:
        operation()
    except requests.HTTPError as error:
        if error.response is not None and error.response.status_code < 500:
            return None
        raise
    times = []
    for _ in range(REPEATS):
        before = cpu_s(node)
        operation()
        times.append(1000 * (cpu_s(node) - before))
    return statistics.median(times)


def measure(options: argparse.Namespace, users: int) -> dict[str, float | None]:
    """Half of the users come by SCIM. The others have a session."""
    sizes = argparse.Namespace(**{**vars(options), "users": users // 2})
    with contextlib.closing(Site(sizes, options.build)) as site:
        node = site.nodes[0]
        scim = Scim.added(node, "bench")
        fill(node, scim, users // 2)
        with site.writing(1, [node]):
            time.sleep(6)  # the flush of the state
            return {name: cpu_ms(node, one) for name, one in operations(node, scim).items()}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--users", type=int, default=20000, help="the larger size")
    parser.add_argument("--build", type=Path, default=ROOT / "build/release")
    parser.add_argument("--list", action="store_true")
    options = parser.parse_args()
    if options.list:
        print("growth")
        return 0
    machine.take_files()
    os.environ["PRESENCED_BUILD"] = str(options.build)
    with tempfile.TemporaryDirectory(prefix="bench-", dir="/var/tmp") as folder:
        tempfile.tempdir, options.folder = folder, Path(folder)
        sentences.write(options.folder / "text")
        small, large = (measure(options, options.users // part) for part in (SIZE_FACTOR, 1))
    (ROOT / "build/bench").mkdir(parents=True, exist_ok=True)
    (ROOT / "build/bench/growth.json").write_text(json.dumps([small, large], indent=1) + "\n")
    print("# not measured:", ", ".join(name for name, took in large.items() if took is None))
    rows = sorted(((after / before, before, after, name) for name, after in large.items()
                   if after and (before := small[name])), reverse=True)
    print(f"1..{len(rows)}")
    missed = 0
    for number, (ratio, before, after, name) in enumerate(rows, 1):
        is_met = ratio <= GROWTH_MAX or after < SMALL_MS
        missed += not is_met
        print(f"{'ok' if is_met else 'not ok'} {number} - {name}: {ratio:.1f} times, "
              f"{before:.1f} and {after:.1f} ms")
    return 1 if missed else 0


if __name__ == "__main__":
    sys.exit(main())
