# SPDX-License-Identifier: Apache-2.0
"""The clock of a node that was made with has_clock, and the cluster's time."""
import json
import time

from cases import wait_for


def time_of(node):
    """What the node says of its clock and of the cluster's time."""
    return json.loads(node.ctl("cluster", "time", "-o", "json", may_fail=True).stdout)


def step_clock(node, seconds):
    """Sets the clock off by so much, and waits until the node sees that."""
    node.turn_clock(seconds)
    wait_for("step of the clock",
             lambda: abs(int(time_of(node)["clockUs"]) / 1e6 - time.time() - seconds) < 5, 60)


def move_time(node, seconds):
    """The same, and the cluster takes that time."""
    step_clock(node, seconds)
    node.insist("cluster", "confirm-time", "--yes")
