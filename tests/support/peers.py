# SPDX-License-Identifier: Apache-2.0
"""Peered clusters for tests. A node's port 7400 can stand behind a relay that cuts or delays."""

import json
import queue
import socket
import threading
import time

from cases import wait_for
from server import Server

LIMIT_S = 60


class Relay:
    """Passes TCP connections on. While cut, bytes and closes are held back, as by lost packets."""

    def __init__(self, address, port=7400, delay_s=0):
        self.target, self.delay_s = (address, port), delay_s
        self.listener = socket.create_server((address, 0))
        self.address = f"{address}:{self.listener.getsockname()[1]}"
        self.is_open = threading.Event()
        self.is_open.set()
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        while True:
            try:
                client, _ = self.listener.accept()
            except OSError:
                return
            try:
                server = socket.create_connection(self.target)
            except OSError:
                client.close()
                continue
            for source, sink in ((client, server), (server, client)):
                sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                chunks = queue.SimpleQueue()
                threading.Thread(target=self.read, args=(source, chunks), daemon=True).start()
                threading.Thread(target=self.write, args=(sink, chunks), daemon=True).start()

    def read(self, source, chunks):
        data = True
        while data:
            try:
                data = source.recv(1 << 18)
            except OSError:
                data = b""
            chunks.put((time.monotonic() + self.delay_s, data))

    def write(self, sink, chunks):
        try:
            while True:
                due, data = chunks.get()
                time.sleep(max(0, due - time.monotonic()))
                self.is_open.wait()
                if not data:
                    sink.shutdown(socket.SHUT_RDWR)
                    return
                sink.sendall(data)
        except OSError:
            pass

    def cut(self):
        self.is_open.clear()

    def heal(self):
        self.is_open.set()


class RelayedServer(Server):
    """Peers reach it only through self.relay."""

    def write_config(self, extra=""):
        if not hasattr(self, "relay"):
            self.relay = Relay(self.address)
        super().write_config(f'peering:\n  advertise: "{self.relay.address}"\n{extra}')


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


def subscribe(one, other):
    """A mutual subscription of two clients with initial presence."""
    for asker, asked in ((one, other), (other, one)):
        source, target = asker.jid.partition("/")[0], asked.jid.partition("/")[0]
        asker.send(f"<presence to='{target}' type='subscribe'/>")
        asked.until(lambda e, jid=source: e.get("type") == "subscribe" and e.get("from") == jid)
        asked.send(f"<presence to='{source}' type='subscribed'/>")
        asker.until(lambda e, jid=asked.jid: e.tag.endswith("presence") and e.get("from") == jid)
