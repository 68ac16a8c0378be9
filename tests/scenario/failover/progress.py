#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A node that runs but cannot serve: its disk hangs, or its links work in one direction only."""
import contextlib
import pathlib
import signal
import socket
import ssl
import sys
import threading
import time
import urllib.error
import urllib.request

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from clusterwork import DEGRADED, OK, online, says
from failover import chatters
from faults.disk_faults import end_hang, hang, prepare_hang
from network import Network
from server import ADMIN_PORT, Cluster
from sip.agent import Agent, uri
from sip.sip_site import metric

LIMIT_S = 60
PROMISED_S = 15
SLOWNESS = 2  # of a busy machine
chatters.PAUSE_S = 0.3
HUNG = "its disk does not complete writes"


@contextlib.contextmanager
def nodes(count, network=None):
    """The first two form a group, and every disk can hang."""
    made = Cluster(0, network=network)
    try:
        for _ in range(count):
            node = prepare_hang(made.fresh())
            node.start() if len(made.nodes) == 1 else node.join(made.nodes[0])
        if count > 1:
            made.nodes[0].insist("group", "add", "pair", "n1", "n2")
        wait_for("votes", lambda: all(n["vote"] == "voter" for n in made.status()["nodes"]),
                 LIMIT_S)
        wait_for("states", lambda: all(n.get("state") == "Normal" for n in made.status()["nodes"]),
                 LIMIT_S)
        made.wait_well()
        yield made
    finally:
        for node in made.nodes:
            end_hang(node)
        made.close()
        if network:
            network.close()


def http_status(node, port, path):
    context = ssl.create_default_context(cafile=node.pki / "ca.pem")
    try:
        with urllib.request.urlopen(f"https://{node.address}:{port}{path}", context=context,
                                    timeout=LIMIT_S) as answer:
            return answer.status
    except urllib.error.HTTPError as error:
        return error.code


def row(made, node, seen_by):
    return next(n for n in made.status(seen_by)["nodes"] if n["name"] == node.name)


def wait_reported(made, node, words, viewers):
    began = time.monotonic()
    for viewer in viewers:
        wait_for(f"{words!r} on {viewer.name}", lambda v=viewer: words in row(made, node, v).get(
            "reason", ""), PROMISED_S * SLOWNESS)
        says(viewer.ctl("cluster", "status", may_fail=True), DEGRADED, words)
    print(f"# reported after {time.monotonic() - began:.1f} s: {words}")


@contextlib.contextmanager
def chat_on(made, node):
    """Clients that never give up a connection by themselves. They begin on this node."""
    known = [node]
    chat = chatters.Chatters(known, 4)
    made.wait_well()
    with chat:
        wait_for("sessions", lambda: all(one.sm_id for one in chat.all), LIMIT_S)
        known[:] = made.nodes
        yield chat


def wait_moved(chat, sick):
    wait_for("clients on other nodes", lambda: all(
        one.wire.server is not sick for one in chat.all), LIMIT_S)
    chat.wait_progress()


def hang_one_of_a_pair(is_leader):
    with nodes(2) as made:
        sick = made.leader() if is_leader else made.followers()[0]
        healthy = next(node for node in made.nodes if node is not sick)
        with chat_on(made, sick) as chat:
            hang(sick)
            began = time.monotonic()
            time.sleep(0.5)
            # A message that was under way when the quorum went may repeat under its ID.
            unconfirmed = chat.sent()
            wait_reported(made, sick, HUNG, made.nodes)
            chat.all[0].delays_acks = True  # until the quorum is back
            wait_moved(chat, sick)
            print(f"# every client chats again after {time.monotonic() - began:.1f} s")
            expect(time.monotonic() - began < PROMISED_S + 5, "a login hung", healthy.tail())
            says(healthy.ctl("cluster", "status", may_fail=True), DEGRADED, "no quorum", HUNG)
            wait_for("backup mode", lambda: row(made, healthy, healthy)["state"]
                     == "Running in Backup Mode", PROMISED_S * SLOWNESS)
            expect(http_status(healthy, ADMIN_PORT, "/readyz") == 200)
            end_hang(sick)
            made.wait_well()
            wait_for("readiness", lambda: http_status(sick, ADMIN_PORT, "/readyz") == 200, LIMIT_S)
            chat.all[0].delays_acks = False
            chat.check_archives(unconfirmed.__contains__)


@case
def pair_with_a_hung_follower():
    hang_one_of_a_pair(is_leader=False)


@case
def pair_with_a_hung_leader():
    hang_one_of_a_pair(is_leader=True)


@contextlib.contextmanager
def watched_by_systemd(node):
    node.stop()
    node.environment["WATCHDOG_USEC"] = "30000000"
    node.start()
    is_over = threading.Event()

    def read():
        while not is_over.wait(0.1):
            node.serves()
    reader = threading.Thread(target=read)
    reader.start()
    try:
        yield
    finally:
        is_over.set()
        reader.join()


def expect_refusals(node):
    expect(not node.answers(), "it takes clients")
    expect(http_status(node, 8443, "/cucm-uds/version") == 503)
    with Agent(node, "chatter0") as phone:
        wait_for("503 for SIP", lambda: phone.request("OPTIONS", uri("chatter1")).status == 503)


@case
def an_impaired_node_refuses_connections():
    def accepts(port):
        with socket.socket() as probe:
            return probe.connect_ex((sick.address, port)) == 0

    ports = 5222, 5223, 5443
    with nodes(3) as made:
        sick = made.nodes[1]
        with chat_on(made, sick) as chat:
            hang(sick)
            wait_for("closed ports", lambda: not any(map(accepts, ports)), LIMIT_S)
            wait_moved(chat, sick)
            end_hang(sick)
            wait_for("open ports", lambda: all(map(accepts, ports)), LIMIT_S)


@case
def every_report_agrees_on_a_hung_disk():
    with nodes(3) as made, watched_by_systemd(made.nodes[1]):
        sick = made.nodes[1]
        with chat_on(made, sick) as chat:
            hang(sick)
            wait_reported(made, sick, HUNG, made.nodes)
            wait_for("release", lambda: metric(sick, "node_releasing_clients") == 1, LIMIT_S)
            wait_moved(chat, sick)
            pings = sick.notified.count("WATCHDOG=1")
            expect_refusals(sick)
            for node in (sick, made.nodes[0]):
                says(node.ctl("check", "node", "disk", may_fail=True), DEGRADED, HUNG)
            for path in ("/readyz", "/livez"):
                expect(http_status(sick, ADMIN_PORT, path) == 503, path)
            expect(metric(sick, 'node_impaired{reason="disk_hung"}') == 1)
            wait_for("failover", lambda: row(made, sick, made.nodes[0])["state"].startswith(
                "Failed Over"), LIMIT_S)
            expect(pings > 0 and sick.notified.count("WATCHDOG=1") == pings, sick.notified)
            statuses = [text for text in sick.notified if text != "WATCHDOG=1"]
            expect(HUNG in statuses[-1] and HUNG in sick.tail(200), sick.notified)

            end_hang(sick)
            made.wait_well()
            chat.check_archives()
        expect(sick.notified.count("WATCHDOG=1") > pings and
               sick.log.read_text().count("healthy again") == 1, sick.tail())
        online(sick, "chatter0", "back").leave()


@case
def hung_leader_hands_over():
    """Only the files of the log hang."""
    with nodes(3) as made:
        sick = made.leader()
        with chat_on(made, sick) as chat:
            hang(sick, "/raftdb/")
            wait_reported(made, sick, HUNG, made.nodes)
            wait_moved(chat, sick)
            end_hang(sick)
            made.wait_well()
            chat.check_archives()


@case
def only_node_keeps_its_clients():
    """Its disk is idle. A pause of the process is no fault at all."""
    with nodes(1) as made:
        node = made.nodes[0]
        node.add_users("alice")
        alice = online(node, "alice", "a")
        node.process.send_signal(signal.SIGSTOP)
        time.sleep(9)
        node.process.send_signal(signal.SIGCONT)
        for _ in range(10):
            says(node.ctl("cluster", "status"), OK)
            time.sleep(0.2)
        expect("impaired" not in node.log.read_text(), node.tail())
        hang(node)
        wait_reported(made, node, HUNG, [node])
        expect(alice.ask("<ping xmlns='urn:xmpp:ping'/>").get("type") == "result")
        end_hang(node)
        made.wait_well()


@case
def shared_storage_hangs():
    """No node releases its clients, or lets the watchdog restart it."""
    with nodes(3) as made, watched_by_systemd(made.nodes[1]):
        watched = made.nodes[1]
        made.wait_well()
        for node in made.nodes:
            hang(node)
        for node in made.nodes:
            wait_reported(made, node, HUNG, [node])
        pings = watched.notified.count("WATCHDOG=1")
        wait_for("pings", lambda: watched.notified.count("WATCHDOG=1") >= pings + 5, LIMIT_S)
        expect(http_status(watched, ADMIN_PORT, "/livez") == 200)
        for node in made.nodes:
            end_hang(node)
        made.wait_well()
        for node in made.nodes:
            expect('"clients":"released"' not in node.log.read_text(), node.tail())


def block_one_way(count, is_inbound, words):
    network = Network()
    with nodes(count, network) as made:
        sick = made.followers()[0]
        with chat_on(made, sick) as chat:
            for other in made.nodes:
                ends = (other.address, sick.address)
                network.block_link_port(*(ends if is_inbound else reversed(ends)))
            wait_reported(made, sick, words, made.nodes if is_inbound else [sick])
            wait_moved(chat, sick)
            for node in made.nodes:
                says(node.ctl("cluster", "status", may_fail=True), DEGRADED)
            network.heal()
            made.wait_well()
            print("#", chat.check_archives(lambda _: count == 2))  # a pair has lost its quorum


@case
def link_port_is_blocked():
    block_one_way(3, True, "cannot reach its link port")


@case
def link_port_of_a_pair_is_blocked():
    block_one_way(2, True, "cannot reach its link port")


@case
def node_cannot_call_the_others():
    block_one_way(3, False, "cannot commit or apply")


if __name__ == "__main__":
    sys.exit(cases.main())
