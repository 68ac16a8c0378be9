#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What the status says of peers: a blocked direction, a missing link, shared names, expiry."""

import contextlib
import functools
import pathlib
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from faults.node_time import move_time
from peering.peers import LIMIT_S, RelayedServer, link, peer, peers_of, wait_drained, wait_state
from server import DOMAIN
from sip.sip_site import metric
from telephony.provisioning import ctl_json, findings

DAY = 86400
started = contextlib.ExitStack()


def new_cluster(name, pki=None, **options):
    node = RelayedServer(name=name, pki=pki, **options)
    started.callback(node.close)
    node.start().ctl("setting", "set", "peering.outage_after", "3s")
    return node


@functools.cache
def hub_and_spokes():
    east = new_cluster("east")
    west, south = new_cluster("west", east.pki), new_cluster("south", east.pki)
    peer(east, west)
    peer(east, south)
    return east, west, south


def wait_link(node, one, other, state):
    def shows_it():
        links = ctl_json(node, "peer", "mesh")["links"]
        return [x["state"] for x in links if {x["one"], x["other"]} == {one, other}] == [state]

    wait_for(f"link {one} - {other} that is {state} at {node.name}", shows_it, LIMIT_S)


def wait_finding(node, family, name):
    return wait_for(f"{name} at {node.name}", lambda: findings(node, family).get(name), LIMIT_S)


def wait_no_finding(node, family):
    wait_for(f"clean check at {node.name}", lambda: not findings(node, family), LIMIT_S)


@case
def a_blocked_direction_fails_in_both_clusters():
    east, west, south = hub_and_spokes()
    cut_us = time.time() * 1e6
    link(east, west).cut()

    def row_of_silent_peer():
        row = peers_of(west)["east"]
        return row["isSending"] and not row["isReceiving"] and row["state"] == "down" and row

    row = wait_for("silent peer", row_of_silent_peer, LIMIT_S)
    expect(abs(int(row["heardUs"]) - cut_us) < 30e6, row)
    expect("nothing arrives" in wait_finding(west, "peers", "peers.link"))
    wait_for("metric", lambda: metric(west, 'peer_up{peer="east"}') == 0, LIMIT_S)
    wait_state(east, "west", "down")
    wait_link(south, "east", "west", "down")
    west.stop()
    west.start()
    expect(not peers_of(west)["east"]["isReceiving"], "a restart has hidden the silence")
    link(east, west).heal()
    wait_state(west, "east", "up")
    wait_for(
        "later frame",
        lambda: peers_of(west)["east"]["heardUs"] > row["heardUs"],
        LIMIT_S,
    )
    wait_link(south, "east", "west", "up")


@case
def a_directory_uri_of_two_clusters_is_found():
    east, west, _ = hub_and_spokes()
    for blocked in (link(east, west), link(west, east)):
        blocked.cut()
    east.ctl("user", "add", "--entry", "kim1", "--directory-uri", "Kim@corp.example")
    west.ctl("user", "add", "--entry", "kim2", "--directory-uri", "kim@corp.example")
    expect("users.peers" not in findings(east, "users"))  # so the peer's entry must cause it
    for blocked in (link(east, west), link(west, east)):
        blocked.heal()
    for node in (east, west):
        text = wait_finding(node, "users", "users.peers")
        expect(f"kim1@{DOMAIN}" in text and f"kim2@{DOMAIN}" in text, text)
    west.ctl("user", "update", "kim2", "--directory-uri", "kim.two@corp.example")
    for node in (east, west):
        wait_no_finding(node, "users")


@case
def every_cluster_names_a_missing_link():
    east, west, south = nodes = hub_and_spokes()
    for node in nodes:
        node.ctl("setting", "set", "peering.outage_after", "--default")
        wait_link(node, "west", "south", "missing")
        text = wait_finding(node, "peers", "peers.mesh")
        expect("west" in text and "south" in text, text)
    east.add_users("mover")
    wait_state(east, "west", "up")
    expect("west has no link to south" in east.ctl("user", "move", "mover", "west").stderr)
    south.ctl("setting", "set", "peering.full_mesh", "false")
    wait_no_finding(south, "peers")
    peer(west, south)
    for node in nodes:
        wait_link(node, "west", "south", "up")
        wait_no_finding(node, "peers")


@case
def certificates_and_the_ca_renew_before_they_expire():
    one = new_cluster("one", has_clock=True)
    two = new_cluster("two", one.pki, has_clock=True)
    peer(one, two)

    def turn_to(days):
        """Then new connections must carry a user in each direction."""
        for node in (one, two):
            node.turn_clock(days * DAY)
            node.relay.cut()
        for node, other in ((one, two), (two, one)):
            wait_state(node, other.name, "down")
            move_time(node, days * DAY)
        for node in (one, two):
            node.relay.heal()
            node.ctl("user", "add", "--entry", f"{node.name}{days}")
        for node, other in ((one, two), (two, one)):
            wait_state(node, other.name, "up")
            wait_drained(node)

    turn_to(400)  # the first certificates have expired
    turn_to(10)  # their successors are dated in the future
    first = {peers_of(one)["two"]["fingerprint"], peers_of(two)["one"]["fingerprint"]}
    turn_to(14 * 365)
    for node, other in ((one, two), (two, one)):
        wait_for(
            "new CA",
            lambda node=node, other=other: peers_of(node)[other.name]["fingerprint"] not in first,
            LIMIT_S,
        )
    turn_to(21 * 365)  # the first CAs have expired
    expect(peers_of(one)["two"]["userCount"] == 4, peers_of(one))


if __name__ == "__main__":
    sys.exit(cases.main(started.close))
