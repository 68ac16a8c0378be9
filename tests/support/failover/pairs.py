# SPDX-License-Identifier: Apache-2.0
"""Operates a pair of nodes without a witness."""
import subprocess

from cases import expect, wait_for
from sip.sip_site import metric
from telephony.provisioning import findings
from wire import CLIENT, signed_in

LIMIT_S = 90


def votes(made, node):
    return [n["vote"] for n in made.status(node)["nodes"]]


def wait_whole(made):
    """Starts the nodes that are off. Each must know that the other is healthy and votes."""
    for node in made.nodes:
        if node not in made.living():
            node.spawn()
    for node in made.nodes:
        node.wait_clients()
    made.wait_well(LIMIT_S)
    for node in made.nodes:
        wait_for("two voters", lambda node=node: votes(made, node) == ["voter"] * 2, LIMIT_S)
    made.wait_well(LIMIT_S)
    return made


def set_up(made):
    made.nodes[0].add_users("alice", "bob", "carol")
    made.nodes[0].ctl("group", "add", "pair", "n1", "n2")
    return wait_whole(made)


def status(node):
    return node.ctl("cluster", "status", may_fail=True)


def take_over(node, partner):
    wait_for("loss of the quorum", lambda: "no quorum" in status(node).stderr, LIMIT_S)
    return node.ctl("node", "takeover", partner.name, "--yes", may_fail=True)


def node_id(node):
    return (node.folder / "data/node-id").read_text()


def wait_rejoined(made, node, former_id):
    wait_for("new ID", lambda: node_id(node) != former_id, LIMIT_S)
    wait_whole(made)
    expect([n["group"] for n in made.status(node)["nodes"]] == ["pair"] * 2)


def archive(node, user):
    wire = signed_in(node, user, "reader", has_presence=False)
    texts = [m.findtext(CLIENT + "body") for _, m in wire.archive()]
    wire.leave()
    return texts


def recover(node, *arguments):
    return subprocess.run(
        [node.build / "presenced", "--recover-lost-majority", node.config, *arguments],
        stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)


def wait_diverged(nodes):
    for node in nodes:
        wait_for("report", lambda node=node: "diverged" in status(node).stderr, LIMIT_S)
        expect("diverged" in findings(node, "node")["node.others"])
        wait_for("metric", lambda node=node: metric(node, "node_diverged") == 1)
        expect(not list(node.folder.glob("data/former-*")), node.tail())
