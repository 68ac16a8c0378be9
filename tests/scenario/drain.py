#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Work on a node in the middle of the day: it hands its clients over and stays without any until
it is called back. Where clients are told to turn to, before and after.
"""
import concurrent.futures
import http.client
import pathlib
import re
import socket
import ssl
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect, wait_for
from clusterwork import OK, REFUSED, close, cluster, online, resume, says, sees
from server import ADMIN_PORT, DOMAIN
from sip.agent import Agent, uri
from wire import CLIENT, SM, STREAM, Wire, show, signed_in, stream_error

XMPP_PORTS = [5222, 5223, 5443]
HOSTNAME = "{urn:xmpp:domain-based-name:0}hostname"


def node_at(made, host):
    """The node of a host:port that a client was told."""
    address, port = host.rsplit(":", 1)
    expect(port in ("5222", "5223"), host)
    return next(n for n in made.nodes if n.address == address)


def sent_on(node, is_direct=False):
    """Where a new client is sent that comes to the node; None: it is served."""
    wire = Wire(node, is_direct=is_direct)
    wire.open()
    element = wire.next()
    wire.cut()
    return element[0].text if element.tag == STREAM + "error" else None


def fall_back(made, node):
    node.ctl("node", "fallback", node.name)
    wait_for(f"users for {node.name}",
             lambda: not any(n.get("isAway") for one in made.nodes
                             for n in made.status(one)["nodes"]), 20)


@case
def clients_are_told_of_the_others():
    """Home and backup before sign-in to who says who it is, and with resumption another node."""
    made = cluster()
    made.wait_well()
    homes = set()
    for node in made.nodes:
        wire = Wire(node, is_direct=True)
        wire.open(sender=f"alice@{DOMAIN}")
        names = [e.text for e in wire.features().iter(HOSTNAME)]
        expect(len(set(names)) == 2, names)
        homes.add(tuple(names))
        wire.cut()
    expect(len(homes) == 1, "the nodes do not agree", homes)
    home, backup = homes.pop()
    for node in made.nodes:
        alice = signed_in(node, "alice", "a")
        told = node_at(made, alice.enable().get("location"))
        expect(told.address == (backup if node.address == home else home), node.name, told.name)
        alice.leave()

    def location():
        alice = signed_in(made.nodes[0], "alice", "a")
        told = alice.enable().get("location")
        alice.leave()
        return told

    made.nodes[0].ctl("setting", "set", "failover.name_nodes", "false")
    wait_for("session without a location", lambda: not location())
    expect("_xmpp-client" not in made.nodes[0].ctl("dns").stdout)
    says(made.nodes[0].ctl("check", "dns", may_fail=True), OK)
    made.nodes[0].ctl("setting", "set", "failover.name_nodes", "--default")
    wait_for("location", location)


@case
def rolling_drain():
    """Every node hands its clients over in turn: they go on where they were told, their contacts
    see no change, and no message is lost."""
    made = cluster()
    made.wait_well()
    alice, bob = online(made.nodes[0], "alice", "a"), online(made.nodes[1], "bob", "b")
    sees(alice, bob.jid)
    told, sent = [], 0
    for node in made.nodes:
        began = time.monotonic()
        for name in ("alice", "bob"):
            wire, other = (alice, bob) if name == "alice" else (bob, alice)
            if wire.server is not node:
                continue
            sent += 1
            other.message(wire.jid, f"d{sent}")  # it may still come, or only with the resume
        says(node.ctl("node", "drain", node.name, "--timeout", 3), OK, "is drained",
             *(f"{wire.jid} has not resumed" for wire in (alice, bob) if wire.server is node))
        expect(time.monotonic() - began < 15, "took", time.monotonic() - began)
        for name in ("alice", "bob"):
            wire = alice if name == "alice" else bob
            if wire.server is not node:
                continue
            before = wire.drain()
            wire, answer = resume(made.nodes[(made.nodes.index(node) + 1) % 3], wire, name)
            expect(answer.tag == SM + "resumed", show(answer))
            told += before
            if name == "alice":
                alice = wire
            else:
                bob = wire
        sent += 1
        bob.message(alice.jid, f"d{sent}")
        told += [e for e in until_body(alice, f"d{sent}")]
        expect(not open_ports(node), "a drained node takes clients")
        says(node.ctl("node", "drain", node.name, may_fail=True), REFUSED, "already failed over or drained")
        fall_back(made, node)
        expect(sent_on(node) is None, "after the fallback clients are sent on")
    told += alice.drain() + bob.drain()
    gone = [e for e in told if e.tag == CLIENT + "presence" and e.get("type")
            and e.get("from") in (alice.jid, bob.jid)]
    expect(not gone, "a contact was told", *map(show, gone))
    bodies = [e.findtext(CLIENT + "body") for e in told if e.findtext(CLIENT + "body")]
    expect(sorted(bodies) == sorted(f"d{n}" for n in range(1, sent + 1)), bodies)
    for wire in (alice, bob):
        wire.leave()


def until_body(wire, body):
    """All that came up to a message."""
    came = []
    while not came or came[-1].findtext(CLIENT + "body") != body:
        came.append(wire.next())
        wire.answer(came[-1])
    return came


@case
def who_cannot_resume_is_told():
    """A client without resumption hears that the service shuts down."""
    made = cluster()
    made.wait_well()
    node = made.nodes[2]
    carol = signed_in(node, "carol", "c")
    says(node.ctl("node", "drain", node.name), OK, "is drained")
    expect(stream_error(carol) == "system-shutdown", "not told")
    fall_back(made, node)


def open_ports(node):
    def accepts(port):
        with socket.socket() as probe:
            return probe.connect_ex((node.address, port)) == 0
    return [port for port in XMPP_PORTS if accepts(port)]


def https(node, port):
    context = ssl.create_default_context(cafile=node.pki / "ca.pem")
    return http.client.HTTPSConnection(node.address, port, context=context, timeout=30)


def request(connection, path, body=None):
    connection.request("POST" if body else "GET", path, body)
    response = connection.getresponse()
    return response.status, response.read().decode()


@case
def a_drain_refuses_clients_and_waits_for_its_sessions():
    made = cluster()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        node, other = made.nodes[:2]
        alice = online(node, "alice", "a")
        bosh, websocket = https(node, 5443), https(node, 5443)
        for connection in (bosh, websocket):
            expect(request(connection, "/readyz/raft")[0] == 200)
        drain = pool.submit(node.ctl, "node", "drain", node.name)
        wait_for("closed ports", lambda: not open_ports(node), 30)
        new_session = f"<body xmlns='http://jabber.org/protocol/httpbind' rid='1' to='{DOMAIN}'/>"
        expect(request(bosh, "/http-bind", new_session)[0] == 503)
        expect(request(websocket, "/xmpp-websocket")[0] == 503)
        for port, path in ((8443, "/cucm-uds/version"), (8443, "/readyz"), (8443, "/readyz/raft"),
                           (6972, "/SPDefault.cnf.xml"), (8083, "/presence-service/soap")):
            expect(request(https(node, port), path)[0] == 503, port, path)
        expect("refuses clients" in request(https(node, ADMIN_PORT), "/readyz")[1])
        wait_for("UDS to list the node last", lambda: re.findall(
            "<server>(.*?)<", request(https(other, 8443), "/cucm-uds/servers")[1])[-1] == node.address)
        with Agent(node, "bob") as phone:
            wait_for("503 for SIP", lambda: phone.request("OPTIONS", uri("alice")).status == 503)
        wait_for("disconnection", lambda: not int(made.status(node)["nodes"][0].get("clients", 0)))
        expect(not concurrent.futures.wait([drain], 1).done, "the drain did not wait")
        alice, answer = resume(other, alice, "alice")
        expect(answer.tag == SM + "resumed", show(answer))
        says(drain.result(), OK, "1 session has yet to resume", "is drained")
        expect("has not resumed" not in drain.result().stderr, drain.result().stderr)
        alice.leave()
        node.ctl("check", "ports", "--strict")
        fall_back(made, node)
        signed_in(node, "carol").leave()
        expect(request(https(node, 8443), "/cucm-uds/version")[0] == 200)


@case
def a_drained_node_refuses_after_a_restart_but_not_as_the_last_one():
    made = cluster()
    node, *others = made.nodes
    node.ctl("node", "drain", node.name)
    node.stop()
    node.spawn()
    wait_for("the restart", node.serves, 60)
    wait_for("closed ports", lambda: not open_ports(node), 30)
    for other in others:
        other.kill()
    wait_for("open ports", lambda: open_ports(node) == XMPP_PORTS, 30)
    signed_in(node, "carol").leave()
    for path in ("/readyz/raft", "/readyz?majority"):
        wait_for(path, lambda path=path: request(https(node, 8443), path)[0] == 503, 30)
    expect(request(https(node, 8443), "/readyz")[0] == 200)
    cluster()
    wait_for("closed ports", lambda: not open_ports(node), 30)
    fall_back(made, node)


@case
def restarted_node_serves_every_client():
    """A node that is healthy again redirects nobody while it waits for the fallback."""
    made = cluster()
    node, backup = made.nodes[:2]
    backup.ctl("group", "add", "pair", node.name, backup.name)

    def state(seen_by):
        return next(n for n in made.status(seen_by)["nodes"] if n["name"] == node.name)["state"]
    node.kill()
    wait_for("failover", lambda: state(backup) == "Down", 60)
    node.start()
    wait_for("Failed Over", lambda: state(node) == "Failed Over", 60)
    for attempt in range(6):
        expect(sent_on(node, is_direct=attempt % 2 == 1) is None, "redirected", attempt)
        signed_in(node, "carol", is_direct=False).leave()
    expect(state(node) == "Failed Over", "the fallback came too early for this test")
    fall_back(made, node)
    backup.ctl("group", "remove", "pair", "--yes")


@case
def zone_for_the_dns():
    """presencectl prints what the DNS should say."""
    made = cluster()
    lines = made.nodes[0].ctl("dns").stdout.splitlines()
    for node in made.nodes:
        for line in (f"_xmpp-client._tcp.{DOMAIN}. 3600 IN SRV 10 10 5222 {node.name}.{DOMAIN}.",
                     f"_xmpps-client._tcp.{DOMAIN}. 3600 IN SRV 10 10 5223 {node.name}.{DOMAIN}.",
                     f"{node.name}.{DOMAIN}. 3600 IN A {node.address}"):
            expect(line in lines, line, "not in", lines)
    made.nodes[0].ctl("group", "add", "pair", made.nodes[0].name, made.nodes[1].name, "--mode",
                      "active-standby")
    text = made.nodes[0].ctl("dns").stdout
    for priority, node in zip((10, 20, 30), made.nodes):
        expect(f"SRV {priority} 10 5222 {node.name}." in text, text)
    made.nodes[0].ctl("group", "remove", "pair", "--yes")


if __name__ == "__main__":
    sys.exit(cases.main(close))
