#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Intercluster peering. The figures go to build/bench/peering.json.

Sizes: PRESENCED_BENCH_CLIENTS (40000, in two clusters 5:3), PRESENCED_BENCH_USERS (75000, the
directory), PRESENCED_BENCH_CLUSTERS (30, the mesh), PRESENCED_BENCH_SECONDS (4, each measurement),
PRESENCED_BENCH_ROOMS (2000, shared during a comparison).
"""

import contextlib
import itertools
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import accounts
import cases
import load_run
import occupant
from cases import case, expect, wait_for
from figures import FAULTS
from machine import pss_kb, table_bytes, take_files
from peering.moves import insert_users
from peering.peers import RelayedServer, add_peer, peer, peers_of, wait_drained, wait_state
from people import sync
from recorded import figures, record
from server import DOMAIN, ROOT, Server
from wire import signed_in

CLIENTS = int(os.environ.get("PRESENCED_BENCH_CLIENTS", "40000"))
USERS = int(os.environ.get("PRESENCED_BENCH_USERS", "75000"))
ROOMS = int(os.environ.get("PRESENCED_BENCH_ROOMS", "2000"))
CLUSTERS = int(os.environ.get("PRESENCED_BENCH_CLUSTERS", "30"))
SECONDS = int(os.environ.get("PRESENCED_BENCH_SECONDS", "4"))
CPU_FACTOR, DELAYED_SHARE, SYNC_S = 2.5, 0.5, 30  # the targets
COMPARISON_SHARE = 0.01  # of the bytes of a full sync
GROUP = 10  # mutual contacts; one is in the other cluster, so a fifth of all contacts is remote
GENERATOR_MAX = min(10000, CLIENTS // 2 // GROUP * GROUP)  # clients of one process
CHATTERS, WINDOW = 400, 16
MESH_USERS = 100  # of each cluster
OPTIONS = "log:\n  level: warn\nlimits:\n  connections_per_address_max: 0\n"
STORED_KEY, SERVER_KEY = map(accounts.base64_text, accounts.verifier())
figures |= {"load_before": os.getloadavg()[0]}
names = (f"c{n}" for n in itertools.count(1))
pki = []


def new_node(stack, kind=Server, extra=OPTIONS):
    node = kind(name=next(names), pki=pki[0] if pki else None, extra=extra)
    stack.callback(node.close)
    return node


@contextlib.contextmanager
def servers():
    with contextlib.ExitStack() as stack:
        pki.clear()
        pki.append(new_node(stack).pki)
        yield stack


def user_xml(number, has_contacts):
    first = number // GROUP * GROUP
    items = "".join(
        f"<item jid='u{n}@{DOMAIN}' subscription='both'/>"
        for n in range(first, first + GROUP)
        if has_contacts and n != number
    )
    return (
        f"<user name='u{number}'><scram-credentials xmlns='urn:xmpp:pie:0#scram' "
        f"mechanism='SCRAM-SHA-256'><iter-count>{accounts.ITERATIONS}</iter-count>"
        f"<salt>{accounts.base64_text(accounts.SALT)}</salt><server-key>{SERVER_KEY}</server-key>"
        f"<stored-key>{STORED_KEY}</stored-key></scram-credentials>"
        f"<query xmlns='jabber:iq:roster'>{items}</query></user>"
    )


def provision(node, numbers, has_contacts=False):
    def import_part(part):
        users = "".join(user_xml(n, has_contacts) for n in numbers[part::32])
        file = node.folder / f"users{part}.xml"
        file.write_text(
            f"<server-data xmlns='urn:xmpp:pie:0'><host jid='{DOMAIN}'>{users}</host></server-data>"
        )
        node.ctl("user", "import", file, "--format", "xep0227")

    with ThreadPoolExecutor(32) as pool:
        list(pool.map(import_part, range(32)))
    for name in ("xmpp.rate", "xmpp.burst"):
        node.insist("setting", "set", name, "1GiB")


def generate(scenario, nodes, homes, first, users, **options):
    with tempfile.NamedTemporaryFile("w") as keys:
        keys.write(accounts.keys_file(first + users))
        keys.flush()
        options = {
            "address": ",".join(node.address for node in nodes),
            "homes": homes,
            "first": first,
            "users": users,
            "ca": pki[0] / "ca.pem",
            "domain": DOMAIN,
            "keys": keys.name,
            "seconds": SECONDS,
            "limit": 900,
            "watch": ",".join(str(node.process.pid) for node in nodes),
            **options,
        }
        words = [str(word) for key, value in options.items() for word in (f"--{key}", value)]
        done = subprocess.run(
            [nodes[0].build / "xmpp_load", scenario, *words],
            capture_output=True,
            text=True,
            check=False,
        )
    result = load_run.read(scenario, done.returncode, done.stdout, done.stderr)
    expect(not any(result.get(key) for key in FAULTS), scenario, result)
    return result


@case
def message_cost_and_round_trip():
    """The same generator chats within one cluster, across two, and across two 80 ms apart."""
    with servers() as stack:
        east, west = (new_node(stack, RelayedServer).start() for _ in range(2))
        provision(east, [*range(0, CHATTERS, 2), *range(CHATTERS, 2 * CHATTERS)])
        provision(west, range(1, CHATTERS, 2))
        peer(east, west)
        chat = {"users": CHATTERS, "window": WINDOW, "sm": "on"}
        local = generate("chat", [east, west], "0", CHATTERS, **chat)
        near = generate("chat", [east, west], "01", 0, **chat)
        for node in (east, west):
            wait_drained(node)
            node.relay.delay_s = 0.04
        far = generate("chat", [east, west], "01", 0, **chat)
    record(
        local_cpu_us=round(local["cpu_us"], 1),
        cross_cpu_us=round(near["cpu_us"], 1),
        cpu_factor=round(near["cpu_us"] / local["cpu_us"], 2),
        local_rate=round(local["rate"]),
        cross_rate=round(near["rate"]),
        delayed_rate=round(far["rate"]),
        delayed_share=round(far["rate"] / near["rate"], 2),
    )
    expect(figures["cpu_factor"] <= CPU_FACTOR and figures["delayed_share"] >= DELAYED_SHARE)


def footprint(node):
    """Bytes of memory, and of the state on disk, after a restart has flushed it."""
    node.stop()
    node.start()
    return pss_kb([node.process.pid]) * 1024, table_bytes(node)


@case
def directory_sync():
    with servers() as stack:
        large, small = (new_node(stack).start() for _ in range(2))
        insert_users(large, "user", USERS)
        memory, disk = footprint(small)
        begun = time.monotonic()
        peer(large, small)
        took = time.monotonic() - begun
        expect(peers_of(small)[large.name]["userCount"] == USERS)
        after_sync = pss_kb([small.process.pid]) * 1024
        memory_then, disk_then = footprint(small)
    per_user = (disk_then - disk) / USERS
    record(
        directory_users=USERS,
        directory_sync_s=round(took, 1),
        memory_growth_during_sync_mb=round((after_sync - memory) / 1e6),
        memory_bytes_per_remote_user=round((memory_then - memory) / USERS),
        disk_bytes_per_remote_user=round(per_user),
        disk_mb_for_a_million=round(per_user),
        sync_s_for_a_million=round(took * 1e6 / USERS),
    )
    expect(took <= SYNC_S)


def share_rooms(host, other):
    """One session of each cluster is in every room. Returns the two clients."""
    for name in ("rooms.created_per_user_max", "rooms.per_user_max"):
        for node in (host, other):
            node.insist("setting", "set", name, "10000")
    clients = []
    for node in (host, other):
        node.insist("setting", "set", "xmpp.rate", "1GiB")
        node.add_users(node.name)
        wait_drained(node)
        clients.append(signed_in(node, node.name))
    rooms = [occupant.create(clients[0], persistentroom=1) for _ in range(ROOMS)]
    wait_drained(host)
    for room in rooms:
        occupant.entered(clients[1], room, "Guest")
    return clients


@case
def comparison():
    """The full sync is the first comparison, when the peer knows none of the users."""

    def bytes_of(action):
        before = large.relay.bytes + small.relay.bytes
        action()
        for node, other in ((large, small), (small, large)):
            wait_state(node, other.name, "up", 600)
            wait_drained(node)
        return large.relay.bytes + small.relay.bytes - before

    def compare():
        expect("no differences" in large.ctl("peer", "sync", small.name, "--wait").stdout)

    with servers() as stack:
        large, small = (new_node(stack, RelayedServer).start() for _ in range(2))
        insert_users(large, "user", USERS)
        full = bytes_of(lambda: add_peer(large, small))
        clients = share_rooms(large, small)
        bytes_of(lambda: sync(clients[0]))
        begun = time.monotonic()
        equal = bytes_of(compare)
        took = time.monotonic() - begun
    record(
        comparison_rooms=ROOMS,
        full_sync_bytes=full,
        comparison_bytes=equal,
        comparison_share=round(equal / full, 4),
        comparison_s=round(took, 1),
    )
    expect(equal <= full * COMPARISON_SHARE)


@case
def mesh():
    with servers() as stack, ThreadPoolExecutor(4) as pool:
        nodes = [new_node(stack, extra=OPTIONS + "  workers: 1\n") for _ in range(CLUSTERS)]
        list(pool.map(lambda node: insert_users(node.start(), f"{node.name}u", MESH_USERS), nodes))
        before = pss_kb([node.process.pid for node in nodes])
        begun = time.monotonic()
        list(pool.map(lambda two: add_peer(*two), itertools.combinations(nodes, 2)))
        for node in nodes:
            wait_for(
                f"whole directory at {node.name}",
                lambda node=node: (
                    [(p["state"], p.get("userCount")) for p in peers_of(node).values()]
                    == [("up", MESH_USERS)] * (CLUSTERS - 1)
                ),
                120,
            )
        took = time.monotonic() - begun
        growth = pss_kb([node.process.pid for node in nodes]) - before
    record(
        mesh_clusters=CLUSTERS,
        mesh_converged_s=round(took, 1),
        mesh_kb_per_peer=round(growth / CLUSTERS / (CLUSTERS - 1)),
    )


@case
def two_clusters_with_a_fifth_of_the_contacts_remote():
    """A process may be limited to 20,000 sockets, so the larger cluster has two nodes."""
    larger = "0101010102" * 21  # 0, 1: its nodes; 2: the other cluster
    homes = larger + "".join(f"222222222{n % 2}" for n in range(11))
    with servers() as stack:
        first, other = (new_node(stack).start() for _ in range(2))
        nodes = [first, new_node(stack).join(first), other]
        begun = time.monotonic()
        for node, digits in ((first, "01"), (other, "2")):
            provision(node, [n for n in range(CLIENTS) if homes[n % len(homes)] in digits], True)
        record(provisioning_s=round(time.monotonic() - begun))
        peer(first, other)
        wait_state(nodes[1], other.name, "up")
        starts = range(0, CLIENTS, GENERATOR_MAX)

        def part(start):
            """The first generator chats; the others change their presence."""
            users = min(GENERATOR_MAX, CLIENTS - start)
            load = {"rate": users // 10} if start == 0 else {"rate": users // 50, "group": GROUP}
            scenario = "presence" if start else "chat"
            return generate(scenario, nodes, homes, start, users, seconds=5 * SECONDS, **load)

        with ThreadPoolExecutor(len(starts)) as pool:
            results = list(pool.map(part, starts))
    record(
        clients=sum(round(r["sessions"]) for r in results),
        messages=round(results[0]["messages"]),
        message_p99_ms=results[0]["p99_ms"],
        presence_deliveries=sum(round(r["deliveries_expected"]) for r in results[1:]),
        lost=sum(r.get("lost", 0) for r in results),
    )


def finish():
    (ROOT / "build/bench").mkdir(parents=True, exist_ok=True)
    (ROOT / "build/bench/peering.json").write_text(json.dumps(figures, indent=2) + "\n")


if __name__ == "__main__":
    take_files()
    sys.exit(cases.main(finish))
