#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Federated chat between two presenced clusters of one node, and between two ejabberd servers.

All four archive every message. The figures go to build/bench/federation.json.
PRESENCED_BENCH_SECONDS (8) is the length of each measurement.
"""

import contextlib
import json
import os
import pathlib
import statistics
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import accounts
import cases
import load_run
from cases import case, expect, wait_for
from figures import FAULTS
from machine import take_files
from peering.federated import Client, Ejabberd, Presenced, certify, dns_of, records
from peering.peers import peer
from server import ROOT
from telephony.provisioning import findings

SECONDS = int(os.environ.get("PRESENCED_BENCH_SECONDS", "8"))
DOMAINS = ("im.test", "other.test")
CHATTERS, WINDOW, FACTOR = 400, 16, 3
LATENCY_ROUNDS = 300
OPTIONS = "log:\n  level: warn\nlimits:\n  connections_per_address_max: 0\n"
MODULES = "mod_disco: {}, mod_ping: {}, mod_roster: {}, mod_stream_mgmt: {ack_timeout: 600}, "
MODULES += "mod_offline: {}, mod_mam: {default: always}"


def chat(servers, build):
    """Even accounts are in the first domain, and write to odd ones in the second and back."""
    options = {
        "address": ",".join(server.address for server in servers),
        "homes": "01",
        "domain": DOMAINS[0],
        "second-domain": DOMAINS[1],
        "ca": servers[0].pki / "ca.pem",
        "users": CHATTERS,
        "window": WINDOW,
        "sm": "on",
        "seconds": SECONDS,
        "limit": 600,
        "watch": ",".join(str(server.process.pid) for server in servers),
    }
    words = [str(word) for key, value in options.items() for word in (f"--{key}", value)]
    done = subprocess.run(
        [build / "xmpp_load", "chat", *words], capture_output=True, text=True, check=False
    )
    result = load_run.read("chat", done.returncode, done.stdout, done.stderr)
    expect(not any(result.get(key) for key in FAULTS), result)
    return {key: round(result[key], 1) for key in ("rate", "cpu_us", "p99_ms")}


def users_of(home):
    return {f"u{n}": accounts.PASSWORD for n in range(home, CHATTERS, 2)}


@case
def federated_chat():
    with contextlib.ExitStack() as stack:
        first = Presenced(name="a", extra=OPTIONS)
        stack.callback(first.close)
        second = Presenced(DOMAINS[1], name="b", pki=first.pki, extra=OPTIONS)
        stack.callback(second.close)
        dns = dns_of(stack, records(first), records(second))
        for home, node in enumerate((first, second)):
            certify(node.pki, node.name, *DOMAINS)  # the generator verifies one name
            node.start().federate(dns)
            for name in ("xmpp.rate", "xmpp.burst", "federation.rate"):
                node.set(name, "1GiB")
            file = node.folder / "users.csv"
            file.write_text("".join(f"{u},{p}\n" for u, p in users_of(home).items()))
            node.ctl("user", "import", file)
        figures = {"presenced": chat((first, second), first.build)}
        for node in (first, second):
            node.stop()

        others = [Ejabberd(domain, first.pki) for domain in DOMAINS]
        dns = dns_of(stack, *(records(other, for_ejabberd=True) for other in others))
        for home, other in enumerate(others):
            stack.callback(other.close)
            certify(other.pki, other.domain, *DOMAINS)
            extra = "auth_password_format: scram\nauth_scram_hash: sha256\n"
            other.start(dns.server, users_of(home), extra, MODULES)
        figures["ejabberd"] = chat(others, first.build)
    figures["factor"] = round(figures["presenced"]["rate"] / figures["ejabberd"]["rate"], 2)
    print(f"# {figures}")
    (ROOT / "build/bench").mkdir(parents=True, exist_ok=True)
    (ROOT / "build/bench/federation.json").write_text(json.dumps(figures, indent=2) + "\n")
    expect(figures["factor"] >= FACTOR, "the target is", FACTOR)


def latency_ms(sender, recipient, text):
    start = time.perf_counter()
    sender.send(f"<message to='{recipient.jid}' type='chat'><body>{text}</body></message>")
    recipient.expect_body(sender.jid, text)
    return (time.perf_counter() - start) * 1000


@case
def through_a_second_cluster():
    """The partner dials hq. The three paths take turns, with one message at a time."""
    with contextlib.ExitStack() as stack:
        hq = stack.enter_context(contextlib.closing(Presenced(name="hq")))
        eu, other = (
            stack.enter_context(contextlib.closing(Presenced(domain, name=name, pki=hq.pki)))
            for domain, name in zip(DOMAINS, ("eu", "other"), strict=True))
        dns = dns_of(stack, records(hq), records(other))
        users = {hq: "alice", eu: "grace", other: "bob"}
        for node, name in users.items():
            node.start().add_users(name)
            node.federate(dns)
        peer(hq, eu)
        wait_for("eu's policy", lambda: "federation.peers" not in findings(hq, "federation"))
        alice, grace, bob = (Client(node, name) for node, name in users.items())
        paths = {"direct": (bob, alice), "relayed": (bob, grace), "peers": (alice, grace)}
        samples = {name: [] for name in paths}
        for number in range(LATENCY_ROUNDS):
            for name, path in paths.items():
                samples[name].append(latency_ms(*path, f"{name} {number}"))
                time.sleep(0.02)  # for the acknowledgements between the servers
    p50 = {name: round(statistics.median(values), 2) for name, values in samples.items()}
    print(f"# median latency in ms: {p50}")
    expect(p50["relayed"] - p50["direct"] <= p50["peers"], "the second cluster adds too much")


if __name__ == "__main__":
    take_files()
    sys.exit(cases.main())
