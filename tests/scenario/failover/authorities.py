#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Replacing the cluster's CA and the peering CA: nobody is locked out, nothing is lost, and a copy
of a data directory from before is worthless."""
import contextlib
import json
import os
import pathlib
import random
import shutil
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from clusterwork import DEGRADED, OK, REFUSED, online, says
from failover import chatters
from faults.disk_faults import copy_data, set_back
from peering.peers import peer, peers_of, wait_state
from server import DOMAIN, Cluster, Server
from wire import CLIENT

LIMIT_S = 60
chatters.PAUSE_S = 0.2


def authority(node, name="cluster"):
    listed = json.loads(node.insist("ca", "list", "-o", "json").stdout)["authorities"]
    return next(one for one in listed if one["name"] == name)


def wait_replaced(node, before, name="cluster"):
    wait_for("end of the replacement", lambda: (now := authority(node, name))["state"] == "current"
             and now["fingerprint"] != before["fingerprint"], LIMIT_S)


def trusted(node):
    return (node.folder / "data/cluster/ca.pem").read_text()


@case
def an_earlier_data_directory_is_refused():
    with contextlib.closing(Cluster(3)) as made:
        first, _, last = made.nodes
        made.wait_well()
        before, former, copy = authority(first), trusted(first), copy_data(last)
        says(first.ctl("ca", "replace", "root", may_fail=True), REFUSED, "cluster or peering")
        says(first.ctl("ca", "replace", "peering", may_fail=True), REFUSED, "no peering CA")
        with chatters.Chatters(made.nodes, 4) as chat:
            chat.wait_progress()
            wires = [one.wire for one in chat.all]
            says(first.ctl("ca", "replace"), OK, "current", "new backup")
            expect(authority(first)["fingerprint"] != before["fingerprint"])
            expect(all(former not in trusted(node) for node in made.nodes))
            chat.wait_progress()
            expect([one.wire for one in chat.all] == wires, "a client was disconnected")
            chat.check_archives()
        says(first.ctl("audit"), OK, "replace the cluster CA")

        # It trusts the new CA, so only the other nodes can refuse the link.
        shutil.copy(first.folder / "data/cluster/ca.pem", copy / "cluster/ca.pem")
        set_back(last, copy)
        first.insist("user", "add", "late", "--password-stdin", stdin="a long password")
        last.spawn()
        wait_for("refusal", lambda: "certificate" in "".join(
            line for line in last.tail(20).splitlines() if "no link" in line), LIMIT_S)
        says(last.ctl("user", "show", "late", may_fail=True), REFUSED)
        last.kill()
        first.insist("node", "remove", last.name, "--yes")
        last.forget_all()
        last.join(first)
        made.wait_well()


@case
def kills_during_a_replacement_lock_nobody_out():
    seed = int(os.environ.get("PRESENCED_SEED", random.randrange(1 << 32)))
    draw = random.Random(seed)
    print(f"# PRESENCED_SEED={seed}")
    with contextlib.closing(Cluster(3)) as made, chatters.Chatters(made.nodes, 4) as chat:
        first, _, last = made.nodes
        made.wait_well()
        before = authority(first)
        last.kill()
        made.leader()
        says(first.ctl("ca", "replace", "--wait", "3s", may_fail=True), DEGRADED, "waits for", "n3")
        says(first.ctl("check", "credentials", may_fail=True), DEGRADED, "waits for", "node remove")
        says(first.ctl("ca", "replace", may_fail=True), REFUSED, "under way")
        last.start()
        wait_replaced(first, before)
        for _ in range(int(os.environ.get("PRESENCED_COUNT", "3"))):
            made.wait_well()
            before = authority(first)
            first.ctl("ca", "replace", "--wait", "1s", may_fail=True)
            time.sleep(draw.uniform(0, 3))
            victims = draw.sample(made.nodes, draw.choice((1, 1, 3)))
            for node in victims:
                node.kill()
            for node in victims:
                node.spawn()
            made.wait_well()
            wait_replaced(first, before)
        chat.wait_progress()
        chat.check_archives(lambda _: True)  # all nodes may have been killed at once


def archived(wire):
    return [message.findtext(CLIENT + "body") for _, message in wire.archive()]


def exchange(one, other, text):
    for sender, receiver in ((one, other), (other, one)):
        sender.message(receiver.jid.partition("/")[0], text, text)
        receiver.until(lambda e: e.findtext(CLIENT + "body") == text)


@case
def peers_follow_a_new_peering_ca():
    with (contextlib.closing(Server(name="east").start()) as east,
          contextlib.closing(Server(name="west").start()) as west):
        east.add_users("alice")
        west.add_users("bob")
        peer(east, west)
        before, copy = authority(east, "peering"), copy_data(east)
        alice, bob = online(east, "alice", "a"), online(west, "bob", "b")
        for node in (east, west):
            says(node.ctl("ca", "replace"), OK, "peering")
            exchange(alice, bob, f"after {node.name}")
        expect(before["fingerprint"] != authority(east, "peering")["fingerprint"]
               == peers_of(west)["east"]["fingerprint"])

        before = authority(east, "peering")
        west.kill()
        says(east.ctl("ca", "replace", "peering", "--wait", "1s", may_fail=True), DEGRADED,
             "waits for west")
        alice.message(f"bob@{DOMAIN}", "queued", "queued")
        wait_for("archive", lambda: "queued" in archived(alice), LIMIT_S)
        east.kill()
        east.start()
        west.start()
        wait_replaced(east, before, "peering")
        bob = online(west, "bob", "b")
        wait_for("the queued message", lambda: archived(bob).count("queued") == 1, LIMIT_S)

        set_back(east, copy)
        east.start()
        wait_for("refusal", lambda: "up" not in (peers_of(east)["west"]["state"],
                                                 peers_of(west)["east"]["state"]), LIMIT_S)
        token = json.loads(west.insist("peer", "token", "-o", "json").stdout)
        says(east.ctl("peer", "add", token["address"], "--token", token["token"], may_fail=True),
             REFUSED, "--renew")


@case
def a_renewal_admits_a_peer_with_an_earlier_ca():
    with (contextlib.closing(Server(name="east").start()) as east,
          contextlib.closing(Server(name="west").start()) as west):
        east.add_users("alice")
        west.add_users("bob")
        peer(east, west)
        copy = copy_data(east)
        east.ctl("ca", "replace", "peering")
        wait_for("a later second", lambda: west.ctl("ca", "replace", "cluster")
                 and authority(west, "peering")["state"] == "outdated", LIMIT_S)
        says(west.ctl("check", "credentials", may_fail=True), DEGRADED, "ca replace peering")
        west.ctl("ca", "replace", "peering")
        west.ctl("check", "credentials")
        set_back(east, copy)
        east.start()
        wait_for("refusal", lambda: "not trusted" in peers_of(east)["west"].get("error", ""),
                 LIMIT_S)
        says(west.ctl("peer", "token", "north", "--renew", may_fail=True), REFUSED, "existing peer")
        token = json.loads(west.insist("peer", "token", "east", "--renew", "-o", "json").stdout)
        east.ctl("peer", "add", token["address"], "--token", token["token"], "--name", "west",
                 "--renew")
        wait_state(east, "west", "up")
        wait_state(west, "east", "up")
        expect(list(peers_of(west)) == ["east"] and list(peers_of(east)) == ["west"])
        east.ctl("ca", "replace", "peering")
        exchange(online(east, "alice", "a"), online(west, "bob", "b"), "again")


if __name__ == "__main__":
    sys.exit(cases.main())
