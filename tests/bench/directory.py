#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The first LDAP sync of 75,000 users into three nodes, a second one, and the server CPU of a token
login beside a SCRAM login. The figures go to build/bench/directory.json.

PRESENCED_BENCH_USERS=N measures another number of users.
"""
import base64
import contextlib
import functools
import hashlib
import hmac
import json
import os
import pathlib
import secrets
import statistics
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from admin.jobs import add_directory, document, ended
from cases import case, expect
from login import tokens
from recorded import figures, record
from server import DOMAIN, PASSWORD, ROOT, Cluster, Server
from users.slapd import MANAGER_DN, MANAGER_PASSWORD, PEOPLE, Slapd, person
from wire import SASL

USERS = int(os.environ.get("PRESENCED_BENCH_USERS", "75000"))
SYNC_FACTOR, SYNC_FLOOR_S, MEMORY_MB, LOGIN_FACTOR = 10, 60, 330, 1.5  # the targets
LOGINS, ROUNDS = 250, 3
ATTRIBUTES = ("entryUUID", "uid", "mail", "sn", "givenName", "initials", "displayName", "title",
              "manager", "departmentNumber", "telephoneNumber", "mobile", "homePhone", "pager")
figures |= {"users": USERS, "load_before": os.getloadavg()[0]}
to_close = contextlib.ExitStack()


def employee(n):
    first, last = f"First{n % 997}", f"Last{n % 9973}"
    return person(f"user{n}", f"user{n}@{DOMAIN}", givenName=first, sn=last, title="Engineer",
                  displayName=f"{first} {last}", departmentNumber=f"Department {n % 200}",
                  telephoneNumber=f"+1 555 {n:07}", manager=f"uid=user{n // 10},{PEOPLE}")


@functools.cache
def deployment():
    cluster = to_close.enter_context(contextlib.closing(Cluster(3)))
    slapd = Slapd(map(employee, range(USERS)), pki=cluster.nodes[0].pki)
    to_close.enter_context(contextlib.closing(slapd)).start()
    cluster.wait_well()
    add_directory(cluster.nodes[0], "corp", slapd)
    return cluster, slapd


def paged_search_s(slapd):
    begun = time.monotonic()
    found = subprocess.run(
        ["ldapsearch", "-x", "-LLL", "-H", slapd.tls_uri, "-D", MANAGER_DN, "-w", MANAGER_PASSWORD,
         "-b", PEOPLE, "-E", "pr=500/noprompt", "(objectClass=inetOrgPerson)", *ATTRIBUTES],
        env={**os.environ, "LDAPTLS_CACERT": str(slapd.ca)}, capture_output=True, check=True).stdout
    took = time.monotonic() - begun
    expect(found.count(b"\nuid: ") == USERS, "ldapsearch did not find all users")
    return took


def memory_mb(node, field):
    """VmRSS, or its peak VmHWM (proc(5))."""
    status = pathlib.Path(f"/proc/{node.process.pid}/status").read_text()
    return int(status.partition(field + ":")[2].split()[0]) * 1024 / 1e6


def timed_sync(cluster):
    """Until every node has applied it."""
    begun = time.monotonic()
    job = document(cluster.nodes[0], "ldap", "sync", "corp")
    for node in cluster.nodes:
        node.ctl("job", "show", job["name"], "--consistent")
    return job, round(time.monotonic() - begun, 1)


@case
def first_sync():
    cluster, slapd = deployment()
    search_s = statistics.median(paged_search_s(slapd) for _ in range(3))
    before = {node: memory_mb(node, "VmRSS") for node in cluster.nodes}
    job, sync_s = timed_sync(cluster)
    ended(job, created=USERS)
    peak, kept = ({node.name: round(memory_mb(node, field) - before[node]) for node in before}
                  for field in ("VmHWM", "VmRSS"))
    record(ldapsearch_s=round(search_s, 2), first_sync_s=sync_s, leader=job["node"],
           extra_peak_mb=peak, extra_after_mb=kept)
    expect(sync_s <= max(SYNC_FACTOR * search_s, SYNC_FLOOR_S), "the sync took", sync_s, "s")
    expect(max(peak.values()) <= MEMORY_MB, "extra memory:", peak)


def versions(node):
    listed = document(node, "user", "list", "--entry")
    return {entry["name"]: entry["version"] for entry in next(iter(listed.values()))}


@case
def unchanged_second_sync():
    cluster, _ = deployment()
    before = versions(cluster.nodes[0])
    job, sync_s = timed_sync(cluster)
    ended(job, unchanged=USERS)
    written = len(versions(cluster.nodes[0]).items() - before.items())
    record(second_sync_s=sync_s, second_sync_users_written=written)
    expect(len(before) == USERS and written == 0, written, "of", len(before), "users were written")


@functools.cache
def salted_password(password, salt, iterations):
    return hashlib.pbkdf2_hmac("sha256", password.encode(), base64.b64decode(salt), int(iterations))


def scram(wire, name, password=None):
    """SCRAM-SHA-256 (RFC 7677)."""
    def exchange(element, attributes, text):
        payload = base64.b64encode(text.encode()).decode()
        wire.send(f"<{element} xmlns='{SASL[1:-1]}'{attributes}>{payload}</{element}>")
        return wire.next()
    first = f"n={name},r={secrets.token_hex(12)}"
    challenge = base64.b64decode(
        exchange("auth", " mechanism='SCRAM-SHA-256'", "n,," + first).text).decode()
    fields = dict(part.split("=", 1) for part in challenge.split(","))
    salted = salted_password(password or PASSWORD.format(name), fields["s"], fields["i"])
    key = hmac.digest(salted, b"Client Key", "sha256")
    final = f"c=biws,r={fields['r']}"
    signature = hmac.digest(hashlib.sha256(key).digest(), f"{first},{challenge},{final}".encode(),
                            "sha256")
    proof = base64.b64encode(bytes(a ^ b for a, b in zip(key, signature, strict=True))).decode()
    return exchange("response", "", f"{final},p={proof}").tag.removeprefix(SASL)


def cpu_us(node):
    """Of all threads, from the scheduler: /proc/PID/stat counts only whole ticks."""
    tasks = pathlib.Path(f"/proc/{node.process.pid}/task").iterdir()
    return sum(int((task / "schedstat").read_text().split()[0]) for task in tasks) / 1000


def login_cpu_us(node, authenticate, names):
    """A login is TLS, SASL, resource binding and an orderly close."""
    def login(name):
        wire = tokens.opened(node)
        expect(authenticate(wire, name) == "success", "a login failed")
        wire.open()
        wire.features()
        wire.bind()
        wire.leave()
    begun = cpu_us(node)
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(login, names))
    return (cpu_us(node) - begun) / LOGINS


@case
def token_login_cpu():
    to_close.close()
    with contextlib.closing(Server()) as node:
        names = [f"user{n}" for n in range(LOGINS)]
        node.start().add_users(*names)
        tokens.enable(node)
        costs = {"scram": [], "token": []}
        for _ in range(ROUNDS):
            # Every login presents a token that the node has not seen before.
            grants = [tokens.get_tokens(node, name)["access_token"] for name in names]
            access = dict(zip(names, grants, strict=True))
            costs["scram"].append(login_cpu_us(node, scram, names))
            costs["token"].append(login_cpu_us(node, lambda wire, name, access=access:
                                               tokens.authenticate(
                                                   wire, *tokens.oauthbearer(access[name])), names))
    scram_us, token_us = (statistics.median(costs[kind]) for kind in ("scram", "token"))
    record(scram_login_cpu_us=round(scram_us), token_login_cpu_us=round(token_us),
           token_to_scram=round(token_us / scram_us, 2))
    expect(token_us <= LOGIN_FACTOR * scram_us, "a token login costs", token_us, "us")


def finish():
    to_close.close()
    (ROOT / "build/bench").mkdir(parents=True, exist_ok=True)
    (ROOT / "build/bench/directory.json").write_text(json.dumps(figures, indent=2) + "\n")


if __name__ == "__main__":
    sys.exit(cases.main(finish))
