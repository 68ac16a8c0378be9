# SPDX-License-Identifier: Apache-2.0
"""The load generator of a benchmark that chats beside what it measures."""

import machine
from cluster import Room
from load_run import Load
from nodes import Nodes


def make_load(nodes: Nodes) -> Load:
    first = nodes.nodes[0]
    return Load(Room(first.folder, first.build, first.pki / "ca.pem"), machine.CORES)
