# SPDX-License-Identifier: Apache-2.0
"""The clock of a node that was made with has_clock, and the cluster's time."""
import json
import struct
import time

from cases import wait_for


def time_of(node):
    """What the node says of its clock and of the cluster's time."""
    return json.loads(node.ctl("cluster", "time", "-o", "json", may_fail=True).stdout)


def error_of(node, key="timeUs"):
    """By how many seconds that value of time_of() is ahead of the true time."""
    return int(time_of(node).get(key, 0)) / 1e6 - time.time() - node.passed_s


def pass_time(nodes, seconds, is_awaited=True):
    """Lets time pass for running nodes that were made with passes_time, and waits until their
    log has it. Their clients' connections may time out."""
    before = error_of(nodes[0]) if is_awaited else 0
    for node in nodes:
        node.passed_s += seconds
        with open(node.folder / "passed", "r+b") as passed:
            passed.write(struct.pack("q", node.passed_s))
    if is_awaited:
        wait_for("the new time in the log",
                 lambda: all(error_of(node, "logUs") > before - 90 for node in nodes), 60)


def step_clock(node, seconds):
    """Sets the clock off by so much, and waits until the node sees that."""
    node.turn_clock(seconds)
    wait_for("step of the clock",
             lambda: abs(error_of(node, "clockUs") - seconds) < 5, 60)


def move_time(node, seconds):
    """The same, and the cluster takes that time."""
    step_clock(node, seconds)
    node.insist("cluster", "confirm-time", "--yes")
