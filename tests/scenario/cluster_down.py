#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Nodes that die, hang and come back: how soon the others agree on it, and what they tell."""
import json
import pathlib
import signal
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect, wait_for
from clusterwork import OK, REFUSED, says
from nemesis import Nemesis
from server import DOMAIN, Cluster
from wire import signed_in

clusters = []


def cluster():
    if not clusters:
        clusters.append(Cluster(3))
    clusters[0].wait_well()
    return clusters[0]


def close():
    for one in clusters:
        one.close()


def row(teller, node):
    """What a node's copy of the log says of another."""
    listed = json.loads(teller.ctl("node", "list", "-o", "json").stdout)["nodes"]
    return next(n for n in listed if n["name"] == node.name)


def found_down(made, node, limit_s):
    """Until all others say that the node is down."""
    begun = time.monotonic()
    others = [n for n in made.living() if n is not node]
    for other in others:
        wait_for(f"{other.name} to tell that {node.name} is down", lambda one=other: next(
            n for n in made.status(one)["nodes"] if n["name"] == node.name)["health"] == "DOWN"
            and row(one, node).get("isDown"), limit_s)
    print(f"# {node.name} found down after {time.monotonic() - begun:.1f} s", flush=True)
    expect(time.monotonic() - begun < limit_s, "too late")


@case
def killed():
    """A killed follower or leader is marked down within 2 s. The election is not counted,
    because split votes can prolong it."""
    made = cluster()
    for choose in (lambda: made.followers()[0], made.leader):
        node = choose()
        starts = int(row(made.nodes[0], node)["epoch"])
        node.kill()
        try:
            made.leader()
            found_down(made, node, 8 if "san" in node.build.name else 2)
        finally:
            node.start()
        made.wait_well()
        told = row(node, node)
        expect(not told.get("isDown") and int(told["epoch"]) == starts + 1, told)


@case
def hung():
    """A process that stands still is down within ten seconds, and up again without a restart."""
    made = cluster()
    node = made.followers()[0]
    pid, starts = node.process.pid, row(made.nodes[0], node)["epoch"]
    node.process.send_signal(signal.SIGSTOP)
    try:
        made.nodes.remove(node)  # nobody asks it
        found_down(made, node, 10)
    finally:
        node.process.send_signal(signal.SIGCONT)
        made.nodes.append(node)
    made.wait_well()
    told = row(node, node)
    expect(not told.get("isDown") and told["epoch"] == starts and node.process.pid == pid, told)


def states(made, node=None):
    """What a node says of the states of all."""
    return {n["name"]: (n.get("state", ""), n.get("stateReason", ""))
            for n in made.status(node)["nodes"]}


def reach(made, **wanted):
    """Until all living nodes say so."""
    wait_for(f"{wanted}", lambda: all(states(made, n).get(name) == state for n in made.living()
                                      for name, state in wanted.items()), 20)


@case
def pair():
    """Two nodes stand in for each other: by order, and when one dies; users return by themselves."""
    made = cluster()
    n1, n2, n3 = sorted(made.nodes, key=lambda n: n.name)
    normal = ("Normal", "")
    reach(made, n1=normal, n2=normal, n3=normal)
    says(n3.ctl("node", "failover", "n1", may_fail=True), REFUSED, "no other node of its group")
    says(n3.ctl("group", "add", "pair1", "n1", "n2", "--fallback", "1s"), OK, "n1 and n2")
    says(n3.ctl("group", "add", "pair1", "n3", may_fail=True), REFUSED, "group pair1 already exists")
    says(n3.ctl("group", "add", "pair2", "n2", "n3", may_fail=True), REFUSED, "another group")
    says(n3.ctl("group", "add", "pair2", "n9", may_fail=True), REFUSED, "no node n9")
    reach(made, n1=normal, n2=normal, n3=normal)

    n3.ctl("node", "failover", "n1")
    reach(made, n1=("Idle", "On Admin Request"),
          n2=("Running in Backup Mode", "On Admin Request"))
    says(n2.ctl("node", "failover", "n1", may_fail=True), REFUSED, "already failed over or drained")
    says(n2.ctl("cluster", "status"), OK, "n1: Idle: On Admin Request")
    n2.ctl("node", "fallback", "n1")
    reach(made, n1=normal, n2=normal)
    says(n2.ctl("node", "fallback", "n1", may_fail=True), REFUSED, "not failed over or drained")

    n2.kill()
    reach(made, n1=("Running in Backup Mode", "Peer Down"), n2=("Down", "No Sign of Life"))
    n2.start()
    reach(made, n1=normal, n2=normal)
    told = json.loads(n1.ctl("node", "events", "n2", "-o", "json").stdout)["events"]
    told = [e for e in told if "Not Running" not in e["to"]]  # only after a slow start
    expect([(e["to"], e.get("reason", "")) for e in told[:5]] == [
        normal, ("Taking Back", "Automatic Fallback"), ("Failed Over", "Initialization"),
        ("Down", "No Sign of Life"), normal], told[:6])
    says(n1.ctl("group", "set", "pair1", "--ha", "off", "--mode", "active-standby"), OK, "pair1")
    reach(made, n1=("Unknown", "High Availability Not Enabled"))
    says(n3.ctl("group", "list"), OK, "pair1", "active-standby", "off")
    n3.ctl("group", "remove", "pair1", "--yes")
    reach(made, n1=normal, n2=normal)
    n3.ctl("node", "drain", "n3")
    reach(made, n3=("Idle", "On Admin Request"))
    n1.ctl("node", "fallback", "n3")
    reach(made, n3=normal)


@case
def all_at_once():
    """Power fails before a young cluster's state, and so its node table, is on any disk."""
    made = Cluster(3)
    clusters.append(made)
    Nemesis(made, None, None).kill_all(None, 0)
    made.wait_well()


@case
def stopped_alone():
    """The leader loses the others while a message is on its way, and is then asked to stop: it does,
    in good order."""
    made = Cluster(3)
    clusters.append(made)
    made.wait_well()
    leader = made.leader()
    leader.add_users("alice", "bob")
    alice = signed_in(leader, "alice")
    for node in made.followers():
        node.kill()
    alice.message(f"bob@{DOMAIN}", "to be said again")
    wait_for("node that knows it", lambda: not any(
        n.get("isLeader") for n in made.status(leader)["nodes"]))
    expect(leader.stop() == 0, leader.tail())


if __name__ == "__main__":
    sys.exit(cases.main(close))
