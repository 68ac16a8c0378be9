#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""How long a restarted telephony cluster takes to publish all its users again, over TLS.

PRESENCED_BENCH_USERS=N measures another number of users.
"""

import contextlib
import os
import pathlib
import re
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect, wait_for
from server import ADMIN_PORT, PASSWORD, Cluster
from telephony.provisioning import Telephony, add_app_user, web_session

USERS = int(os.environ.get("PRESENCED_BENCH_USERS", "75000"))
TARGET_S = 60


def run_job(node, verb, header, row):
    table = node.folder / "table.csv"
    table.write_text(header + "\n" + "".join(row.format(n) + "\n" for n in range(USERS)))
    node.ctl("bulk", verb, table)


def wait_published(node):
    def is_done():
        time.sleep(0.1)
        with web_session(node) as session:
            text = session.get(f"https://{node.address}:{ADMIN_PORT}/metrics", timeout=60).text
        found = re.search(r'phone_publishes_total\{result="accepted"\} (\d+)', text)
        return found and int(found[1]) >= USERS

    wait_for("publication of every user", is_done, 3 * TARGET_S)


@case
def republish_after_a_restart():
    with (
        contextlib.closing(Cluster(3)) as cluster,
        contextlib.closing(Telephony(pki=cluster.nodes[0].pki)) as remote,
    ):
        central = cluster.nodes[0]
        run_job(central, "insert", "USER ID,LAST NAME", "u{0},User")
        run_job(remote.start(), "insert", "USER ID,PUBLISH PHONE PRESENCE", "u{0},t")
        run_job(remote, "import-lines", "DIRECTORY NUMBER,USER ID", "1{0},u{0}")
        add_app_user(remote, "axl", "axl")
        options = ("--address", remote.address, "--ca-certificate", central.pki / "ca.pem")
        login = ("--axl-user", "axl", "--axl-password-stdin", "--phone-presence")
        central.ctl("telephony", "add", "t1", *options, *login, stdin=PASSWORD.format("axl"))
        wait_published(remote)
        remote.stop()
        begun = time.monotonic()
        wait_published(remote.start())
        seconds = time.monotonic() - begun
        print(f"# {USERS} users in {seconds:.1f} s, {remote.cpu_seconds():.1f} s of CPU there")
        expect(seconds <= TARGET_S, f"{seconds:.1f} s")


if __name__ == "__main__":
    sys.exit(cases.main())
