#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""tsung, a load generator in Erlang, plays people who come, talk and go: for half a minute, by name
(--long) for a quarter of an hour. Any error it counts is a failure."""
import collections
import os
import pathlib
import re
import shutil
import string
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import Skip, case, expect
from server import DOMAIN, Server

SECONDS, SECONDS_LONG = 20, 900
PEOPLE = 200
RATE = 3  # who come in a second; each stays for some seven
END_LIMIT_S = 60  # until the last have gone
ERLANG_PORT = 14369  # of its name service, which is ended with it


def statistics(log):
    """{name: count} of what tsung saw; it writes what is new since its last word."""
    seen = collections.Counter()
    for name, count in re.findall(r"^stats: (\w+) (\d+)", log.read_text(), re.M):
        seen[name] += int(count)
    return seen


def run(server, seconds):
    """Returns the folder with what it wrote."""
    folder = server.folder / "tsung"
    folder.mkdir()
    scenario = string.Template(pathlib.Path(__file__).with_suffix(".xml").read_text())
    (folder / "scenario.xml").write_text(scenario.substitute(
        address=server.address, domain=DOMAIN, people=PEOPLE, rate=RATE, seconds=seconds))
    environment = {**os.environ, "HOME": str(folder), "ERL_EPMD_PORT": str(ERLANG_PORT),
                   "ERL_EPMD_ADDRESS": "127.0.0.1",
                   "ERL_FLAGS": "-kernel inet_dist_use_interface {127,0,0,1}"}
    try:
        done = subprocess.run(["tsung", "-f", folder / "scenario.xml", "-l", folder, "start"],
                              text=True, capture_output=True, check=False, env=environment,
                              timeout=seconds + END_LIMIT_S)
    finally:
        subprocess.run(["epmd", "-port", str(ERLANG_PORT), "-kill"], capture_output=True,
                       check=False, env=environment)
    logs = list(folder.glob("*/tsung.log"))
    expect(done.returncode == 0 and logs, done.returncode, done.stdout, done.stderr)
    return logs[0]


@case
def people_come_and_go():
    if not shutil.which("tsung"):
        raise Skip("install tsung")
    seconds = SECONDS_LONG if cases.is_long else SECONDS
    server = Server().start()
    try:
        users = server.folder / "users.csv"
        users.write_text("".join(f"u{i},owls-fly-{i}\n" for i in range(1, PEOPLE + 1)))
        server.ctl("user", "import", users)
        seen = statistics(run(server, seconds))
        print("#", dict(seen), flush=True)
        expect(not [name for name in seen if name.startswith("error")], seen)
        expect(seen["tr_sign_in"] >= seconds * RATE / 2, "few came:", seen)
        expect(seen["tr_roster"] == seen["tr_sign_in"], "not all were served:", seen)
    finally:
        server.close()


if __name__ == "__main__":
    sys.exit(cases.main())
