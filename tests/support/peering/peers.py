# SPDX-License-Identifier: Apache-2.0
"""Peered clusters for tests. A node's port 7400 can stand behind a relay that cuts or delays."""

import collections
import contextlib
import json
import os
import pathlib
import queue
import socket
import threading
import time

import server as servers
from cases import wait_for
from server import PASSWORD, Server

LIMIT_S = 60


def owner_of(address):
    """The name of the node that has the TCP socket with this local address, or None."""
    local = f"{socket.inet_aton(address[0])[::-1].hex().upper()}:{address[1]:04X}"
    rows = map(str.split, pathlib.Path("/proc/net/tcp").read_text().splitlines())
    sockets = {f"socket:[{row[9]}]" for row in rows if row[1] == local}
    for node in list(servers.unclosed):
        with contextlib.suppress(OSError):
            for path in os.scandir(f"/proc/{node.process.pid}/fd") if node.process else ():
                with contextlib.suppress(OSError):
                    if os.readlink(path) in sockets:
                        return node.name
    return None


class Link:
    """The connections from one node to a relay. While cut, bytes and closes are held back, as by
    lost packets. rate: bytes per second towards the relay's node; 0 is unlimited."""

    def __init__(self):
        self.is_open = threading.Event()
        self.is_open.set()
        self.rate = self.bytes = 0  # bytes: relayed so far, in both directions
        self.free_at = 0.0

    def cut(self):
        self.is_open.clear()

    def heal(self):
        self.is_open.set()

    def pace(self, size):
        if self.rate:
            self.free_at = max(self.free_at, time.monotonic() - 0.002) + size / self.rate
            time.sleep(max(0, self.free_at - time.monotonic()))


class Relay(Link):
    """Passes TCP connections on. As a Link it stands for all of them, and `links` has one for each
    calling node's name."""

    def __init__(self, address, port=7400, delay_s=0):
        super().__init__()
        self.target, self.delay_s = (address, port), delay_s
        self.links = collections.defaultdict(Link)
        self.listener = socket.create_server((address, 0))
        self.address = f"{address}:{self.listener.getsockname()[1]}"
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        while True:
            try:
                client, caller = self.listener.accept()
            except OSError:
                return
            try:
                server = socket.create_connection(self.target)
            except OSError:
                client.close()
                continue
            links = (self, self.links[owner_of(caller)])
            for source, sink in ((client, server), (server, client)):
                sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                chunks = queue.SimpleQueue()
                terms = (sink, chunks, links, sink is server)
                threading.Thread(target=self.read, args=(source, chunks), daemon=True).start()
                threading.Thread(target=self.write, args=terms, daemon=True).start()

    def read(self, source, chunks):
        data = True
        while data:
            try:
                data = source.recv(1 << 18)
            except OSError:
                data = b""
            chunks.put((time.monotonic() + self.delay_s, data))

    def write(self, sink, chunks, links, is_paced):
        try:
            while True:
                due, data = chunks.get()
                time.sleep(max(0, due - time.monotonic()))
                size = 1400 if is_paced and any(link.rate for link in links) else len(data) or 1
                for at in range(0, len(data) or 1, size):
                    packet = data[at : at + size]
                    for link in links:
                        link.is_open.wait()
                        link.bytes += len(packet)
                        link.pace(len(packet) if is_paced else 0)
                    sink.sendall(packet)
                if not data:
                    sink.shutdown(socket.SHUT_RDWR)
                    return
        except OSError:
            pass


class RelayedServer(Server):
    """Peers reach it only through self.relay."""

    def write_config(self, extra=""):
        if not hasattr(self, "relay"):
            self.relay = Relay(self.address)
        super().write_config(f'peering:\n  advertise: "{self.relay.address}"\n{extra}')


def link(source, target):
    """The direction from one node to a RelayedServer."""
    return target.relay.links[source.name]


def back_up(node):
    """Returns the arguments of `cluster restore`."""
    (node.pki / "passphrase").write_text("correct horse\n")
    path = node.pki / f"{len(list(node.pki.glob('*.backup')))}.backup"
    arguments = (path, "--passphrase-file", node.pki / "passphrase")
    node.ctl("cluster", "backup", *arguments)
    return arguments


def restore_in_place(node, backup):
    """Kills a one-node cluster, and restores the backup at the same address."""
    node.kill()
    node.forget_all()
    node.start_blank().ctl("cluster", "restore", *backup)
    node.wait_clients()


def peers_of(node):
    """{name: row of `peer list`}"""
    listed = json.loads(node.insist("peer", "list", "-o", "json").stdout)
    return {peer["name"]: peer for peer in listed.get("peers", [])}


def wait_state(node, name, state, limit_s=LIMIT_S):
    wait_for(
        f"peer {name} that is {state} for {node.name}",
        lambda: peers_of(node).get(name, {}).get("state") == state,
        limit_s,
    )


def wait_drained(node, limit_s=LIMIT_S):
    """Until the peers have all that the node's cluster has queued."""
    wait_for(
        f"empty queues at {node.name}",
        lambda: not any(peer.get("queueDepth") for peer in peers_of(node).values()),
        limit_s,
    )


def add_peer(one, other, names=None):
    """Peers the clusters of two nodes; each is named like its node, or by names."""
    names = names or (one.name, other.name)
    token = json.loads(one.insist("peer", "token", names[1], "-o", "json").stdout)
    other.insist(
        "peer", "add", token["address"], "--name", names[0], "--token", "-", stdin=token["token"]
    )


def peer(one, other):
    add_peer(one, other)
    wait_state(one, other.name, "up")
    wait_state(other, one.name, "up")


def subscribe(one, other, is_federated=False):
    """A mutual subscription of two clients with initial presence. A request from a federated
    domain is never approved automatically."""
    for asker, asked in ((one, other), (other, one)):
        source, target = asker.jid.partition("/")[0], asked.jid.partition("/")[0]
        asker.send(f"<presence to='{target}' type='subscribe'/>")
        if is_federated or not asked.server.approves_subscriptions():
            asked.until(lambda e, jid=source: e.get("type") == "subscribe" and e.get("from") == jid)
            asked.send(f"<presence to='{source}' type='subscribed'/>")
        asker.until(lambda e, jid=asked.jid: e.tag.endswith("presence") and e.get("from") == jid)


def add_user(name: str, *nodes: Server, options: tuple[str, ...] = ()) -> None:
    for node in nodes:
        node.ctl("user", "add", name, "--password-stdin", *options, stdin=PASSWORD.format(name))
