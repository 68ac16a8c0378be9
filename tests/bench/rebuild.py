# SPDX-License-Identifier: Apache-2.0
"""A gigabyte of state for a node that has none: how long until it is a member like the others, and
what those who write meanwhile notice."""
import base64
import os
import threading
import time

from clusterwork import Writer
from machine import Failed, pss_kb, table_bytes
from nodes import Nodes

WANTED = 1 << 30
USERS, BYTES = 40, 48 << 10  # long messages that do not compress
SHORT_LOG = "  log_entries: 1000\n"  # else it would hold all of these, and there were no copy
ROUND_MESSAGES, FILL_LIMIT_S = 2000, 300
LOOK_S = 0.2


def fill(nodes):
    node = nodes.nodes[0]
    node.add_users("alice", "bob")
    node.ctl("setting", "set", "inbox.max", "1000000")
    padding = base64.b64encode(os.urandom(BYTES)).decode()
    end = time.monotonic() + FILL_LIMIT_S
    while table_bytes(nodes.nodes[0]) < WANTED:
        if time.monotonic() > end:
            raise Failed(f"only {table_bytes(nodes.nodes[0]) >> 20} MB after {FILL_LIMIT_S} s")
        Writer(node, "alice", ROUND_MESSAGES, to="bob", padding=padding).finish(FILL_LIMIT_S)


class Peak:
    """The most memory that a process had, looked at now and then."""

    def __init__(self, pid):
        self.pid, self.first, self.most = pid, pss_kb([pid]), 0
        self.is_ending = threading.Event()
        self.thread = threading.Thread(target=self.run)
        self.thread.start()

    def run(self):
        while not self.is_ending.wait(LOOK_S):
            self.most = max(self.most, pss_kb([self.pid]))

    def end(self):
        self.is_ending.set()
        self.thread.join()
        return max(0, self.most - self.first) / 1024


def measure(make_load):
    """Two nodes have it; the third one comes."""
    nodes = Nodes(2, make_load, USERS, limits=SHORT_LOG)
    try:
        fill(nodes)
        size, peak = table_bytes(nodes.nodes[0]), Peak(nodes.nodes[0].process.pid)
        begun = time.monotonic()
        try:
            nodes.add()
            nodes.wait_well()
        finally:
            grown = peak.end()
        return {"seconds": time.monotonic() - begun, "state_mb": size / (1 << 20),
                "leader_grown_mb": grown}
    finally:
        nodes.close()
