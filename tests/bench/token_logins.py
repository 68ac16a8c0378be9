#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The CPU time of an XMPP login with a telephony cluster's token, beside a release in one run.

Each build has a central and a telephony node, which sync the same users from slapd. The builds
take turns, and every login presents a token that the central node has not seen before.
"""

import argparse
import contextlib
import functools
import os
import statistics
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import regression
from admin.jobs import add_directory, document, ended
from directory import LOGINS, employee, login_cpu_us
from login import tokens
from server import PASSWORD, ROOT, Server
from telephony.provisioning import Telephony, add_app_user
from users.slapd import Slapd
from wire import Wire

NAMES = [f"user{n}" for n in range(LOGINS)]


def deploy(stack: contextlib.ExitStack, slapd: Slapd, users: int) -> tuple[Server, Telephony]:
    central = stack.enter_context(contextlib.closing(Server())).start()
    telephony = stack.enter_context(contextlib.closing(Telephony(pki=central.pki))).start()
    for node in (central, telephony):
        add_directory(node, "corp", slapd)
        ended(document(node, "ldap", "sync", "corp"), created=users)
        node.ctl("ldapauth", "update", "--enabled")
    tokens.enable(telephony)
    add_app_user(telephony, "axl", "axl-read-only")
    trust = ("--address", telephony.address, "--ca-certificate", central.pki / "ca.pem")
    login = ("--axl-user", "axl", "--axl-password-stdin")
    central.ctl("telephony", "add", "t1", *trust, *login, stdin=PASSWORD.format("axl"))
    return central, telephony


def present(access: dict[str, str], wire: Wire, name: str) -> str:
    return str(tokens.authenticate(wire, *tokens.oauthbearer(access[name])))


def cpu_us(central: Server, telephony: Telephony) -> float:
    """Of one login at the central node: TLS, SASL, resource binding and an orderly close."""
    access = {name: tokens.get_tokens(telephony, name)["access_token"] for name in NAMES}
    return float(login_cpu_us(central, functools.partial(present, access), NAMES))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--users", type=int, default=5000, help=f"at least {LOGINS}")
    parser.add_argument("--rounds", type=int, default=7, help=f"of {LOGINS} logins each")
    parser.add_argument("--build", type=Path, default=ROOT / "build/release")
    regression.add_options(parser)
    parser.add_argument("--list", action="store_true")
    arguments = parser.parse_args()
    if arguments.list:
        print("token_logins")
        return 0
    release = regression.PREVIOUS
    builds = {
        release: regression.previous_build(arguments),
        "current": arguments.build,
    }
    figures: dict[str, list[float]] = {side: [] for side in builds}
    with contextlib.ExitStack() as stack:
        slapd = Slapd(map(employee, range(arguments.users)))
        stack.enter_context(contextlib.closing(slapd)).start()
        nodes = {}
        for side, build in builds.items():
            os.environ["PRESENCED_BUILD"] = str(build)
            nodes[side] = deploy(stack, slapd, arguments.users)
        for side in list(builds) * arguments.rounds:
            figures[side].append(cpu_us(*nodes[side]))
    for side, values in figures.items():
        rounds = ", ".join(f"{value:.0f}" for value in values)
        print(f"# {side}: {statistics.median(values):.0f} us of CPU a login (median of {rounds})")
    ratio = statistics.median(figures["current"]) / statistics.median(figures[release])
    limit = regression.TOLERANCE
    result = "ok" if ratio <= limit else "not ok"
    print(f"{result} 1 - a token login costs {ratio:.2f} of {release}'s CPU, at most {limit}\n1..1")
    return int(ratio > limit)


if __name__ == "__main__":
    sys.exit(main())
