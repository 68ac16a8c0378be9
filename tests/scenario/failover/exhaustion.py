#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Full disks and too many connections leave a way out."""
import contextlib
import pathlib
import resource
import ssl
import sys
import urllib.error
import urllib.request

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from clusterwork import DEGRADED, Writer, befriend, online, says, sees
from faults.machine_faults import resize_disk
from messages.archive_query import query, texts
from people import bare, condition
from server import ADMIN_PORT, Cluster, Server
from sip.sip_site import metric
from wire import SM, SM_NS, Ended, Wire, show, signed_in

LIMIT_S = 60
IN_RESERVE = 'node_impaired{reason="disk_reserve"}'


def is_ready(node, part=""):
    context = ssl.create_default_context(cafile=node.pki / "ca.pem")
    try:
        with urllib.request.urlopen(f"https://{node.address}:{ADMIN_PORT}/readyz{part}",
                                    context=context, timeout=LIMIT_S):
            return True
    except urllib.error.HTTPError as error:
        expect(error.code == 503, error)
        return False


def expect_resumes_from_the_start(node, user, before):
    after = Wire(node, is_direct=True)
    after.login(user)
    answer = after.resume(before.sm_id, 0)
    expect(answer.tag == SM + "resumed" and answer.get("h") == "0", show(answer))
    return after


def expect_refusal_survives_a_move(node, other):
    """The client's connection breaks before it has read the error."""
    before = signed_in(node, "bob", "mover", has_presence=False)
    before.enable()
    before.wait_acknowledged(0)
    before.message(bare("alice"), "moved", "moved")
    before.send(f"<r xmlns='{SM_NS}'/>")
    while before.next().tag != SM + "r":  # the request to confirm the error
        pass
    before.message(bare("alice"), "next", "next")
    before.cut()
    after = expect_resumes_from_the_start(other, "bob", before)
    for name in ("moved", "next"):
        after.message(bare("alice"), name, name)
    for name in ("moved", "next"):
        answer = after.until(lambda e, name=name: e.get("id") == name)
        expect(condition(answer) == "resource-constraint", show(answer))
    after.wait_acknowledged(2)
    after.leave()


def expect_a_burst_is_refused(node):
    """The confirmation of the first error follows more messages than a session keeps open."""
    wire, count = signed_in(node, "bob", "burst", has_presence=False), 600
    wire.enable()
    for i in range(count):
        wire.message(bare("alice"), "burst", f"burst{i}")
    for i in range(count):
        answer = wire.until(lambda e: e.get("type") == "error")
        expect(answer.get("id") == f"burst{i}", i, show(answer))
    wire.wait_acknowledged(count)
    wire.leave()


def leave_an_unread_error(node):
    wire = signed_in(node, "bob", "late", has_presence=False)
    wire.enable()
    wire.wait_acknowledged(0)
    wire.message(bare("alice"), "resent", "resent")
    while wire.next().get("id") != "resent":
        pass
    wire.cut()
    return wire


@case
def all_disks_reach_their_reserve():
    with contextlib.closing(Cluster(3, disk_mib=4096)) as cluster:
        first = cluster.nodes[0]
        first.add_users("alice", "bob", "carol", "dave")
        befriend(first, "alice", "bob")
        Writer(first, "alice", 3).finish()
        for node in cluster.nodes:
            resize_disk(node, 900 << 20)
        for node in cluster.nodes:
            wait_for("reserve", lambda node=node: metric(node, IN_RESERVE) and not metric(
                node, "node_releasing_clients") and node.serves(), LIMIT_S)
        wait_for("nodes that are up", lambda: not any(
            n.get("isDown") for n in cluster.status()["nodes"]), LIMIT_S)
        leader, (follower, _) = cluster.leader(), cluster.followers()
        expect(metric(leader, "store_disk_reserve_bytes") == 1e9 and is_ready(follower))
        expect(not is_ready(follower, "/disk"))
        says(leader.ctl("check", "disk", may_fail=True), DEGRADED, "replication.disk_reserve")
        says(leader.ctl("cluster", "status", may_fail=True), DEGRADED,
             "MiB are free, and the reserve is 953 MiB", "replication.disk_reserve")

        alice, bob = online(leader, "alice", "a"), online(follower, "bob", "b")
        sees(alice, bob.jid)
        for wire in (alice, bob):
            wire.message(bare("carol"), "refused", "refused")
            answer = wire.until(lambda e: e.get("id") == "refused")
            expect(condition(answer) == "resource-constraint", condition(answer))
        for other in (follower, leader):
            expect_refusal_survives_a_move(leader, other)
        expect_a_burst_is_refused(leader)
        late = leave_an_unread_error(leader)
        for command in (("setting", "set", "archive.days", 30), ("user", "disable", "dave"),
                        ("node", "token"), ("user", "remove", "carol", "--erase", "--yes")):
            follower.ctl(*command)
        wait_for("erasure", lambda: not texts(query(alice)), LIMIT_S)
        expect(cluster.leader() is leader, "the leader has handed over for nothing")

        follower.ctl("setting", "set", "replication.disk_reserve", "300MiB")
        cluster.wait_well()
        alice, bob = online(leader, "alice", "c"), online(follower, "bob", "d")
        alice.message(bob.jid, "stored")
        bob.wait_message("stored")
        late = expect_resumes_from_the_start(leader, "bob", late)
        late.message(bare("alice"), "resent", "resent")
        alice.wait_message("resent")
        errors = [show(e) for e in late.drain(1) if e.get("id") == "resent"]
        expect(not errors, "a delivered message was reported as refused", errors)


@case
def a_node_in_its_reserve_sends_its_clients_away():
    with contextlib.closing(Cluster(2, disk_mib=4096)) as cluster:
        full, other = cluster.nodes
        full.add_users("alice", "carol")
        cluster.wait_well()
        alice = signed_in(full, "alice", "a", has_presence=False)
        alice.enable()
        resize_disk(full, 900 << 20)
        wait_for("reserve", lambda: metric(full, IN_RESERVE), LIMIT_S)
        with contextlib.suppress(Ended, ConnectionError):
            for name in ("first", "second"):
                alice.message(bare("carol"), name, name)
            while True:  # without confirming the errors
                alice.next(LIMIT_S)
        expect_resumes_from_the_start(other, "alice", alice)
        expect(metric(full, "node_releasing_clients") == 1)
        Writer(other, "alice", 3).finish()


@case
def a_start_on_a_full_disk_names_the_disk():
    with contextlib.closing(Server(disk_mib=4096)) as node:
        node.start().stop()
        resize_disk(node, 20 << 20)
        node.spawn()
        node.process.expect_end(1)
        expect("the disk is full" in node.tail(), node.tail())
        resize_disk(node, 4096 << 20)
        node.start()


@case
def connections_leave_the_store_its_descriptors():
    with contextlib.closing(Server()) as node, contextlib.ExitStack() as connections:
        wrapper = node.folder / "limited"
        wrapper.write_text(f'#!/bin/sh\nexec prlimit --nofile=400 {node.build}/presenced "$@"\n')
        wrapper.chmod(0o755)
        node.program = wrapper
        node.start().add_users("alice", "carol")
        expect(resource.prlimit(node.process.pid, resource.RLIMIT_NOFILE)[0] == 400)
        node.ctl("setting", "set", "xmpp.rate", "1GiB")
        alice = online(node, "alice", "a")
        for port in (5222, 5443, 8443) * 200:
            with contextlib.suppress(ConnectionResetError):
                connections.enter_context(node.connect(port, LIMIT_S))
        wait_for("refusals", lambda: metric(node, "fd_refusals_total") >= 200)
        with contextlib.ExitStack() as idle:
            for port in (9443, 7500) * 60:
                with contextlib.suppress(ConnectionResetError):
                    idle.enter_context(node.connect(port, LIMIT_S))
            node.ctl("node", "list")
        (node.folder / "passphrase").write_text("correct horse battery staple\n")
        node.ctl("cluster", "backup", node.folder / "backup", "--passphrase-file",
                 node.folder / "passphrase")  # flushes the store
        alice.message(alice.jid, "stored")
        alice.wait_message("stored")
        says(node.ctl("check", "limits", may_fail=True), DEGRADED, "refused")
        connections.close()
        wait_for("free descriptors", lambda: metric(node, "fd_open") < 200)
        Writer(node, "alice", 3).finish()


if __name__ == "__main__":
    sys.exit(cases.main())
