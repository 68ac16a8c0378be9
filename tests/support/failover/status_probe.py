# SPDX-License-Identifier: Apache-2.0
"""Compares a node's status with what happens to a message that is sent there."""
import subprocess
import threading
import time
from datetime import UTC, datetime

from roamer import LOST, PATIENCE_S, ImpatientWire
from wire import CLIENT

GREEN_MAX_S = 15
PAUSE_S = 1
USER = "probe"


class StatusProbe(threading.Thread):
    """Sends from a client at `node` to one at `other`, until stop()."""

    def __init__(self, node, other):
        super().__init__(daemon=True)
        self.node, self.other, self.wires = node, other, []
        self.is_over = threading.Event()
        self.delivered = self.failed = self.longest_s = 0
        self.longest_end = self.fault = None
        self.start()

    def is_delivered(self):
        text = f"probe {self.node.name} {self.delivered + self.failed}"
        try:
            for node in (self.node, self.other)[len(self.wires):]:
                wire = ImpatientWire(node, is_direct=True, limit_s=PATIENCE_S)
                self.wires.append(wire)
                wire.login(USER)
                wire.bind(f"{self.node.name}-{len(self.wires)}")
            self.wires[0].message(self.wires[1].jid, text)
            self.wires[1].until(lambda e: e.findtext(CLIENT + "body") == text, PATIENCE_S)
        except (*LOST, AssertionError):
            while self.wires:
                self.wires.pop().cut()
            return False
        return True

    def is_green(self):
        try:
            return subprocess.run([self.node.build / "presencectl", "--socket",
                                   self.node.folder / "run/admin.sock", "cluster", "status"],
                                  capture_output=True, timeout=PATIENCE_S,
                                  check=False).returncode == 0
        except subprocess.TimeoutExpired:
            return False

    def run(self):
        since = None  # all probes from then on have failed under a green status
        try:
            while not self.is_over.wait(PAUSE_S):
                began = time.monotonic()
                is_delivered = self.is_delivered()
                self.delivered += is_delivered
                self.failed += not is_delivered
                asked = time.monotonic()
                since = None if is_delivered or not self.is_green() else since or began
                if since and asked - since > self.longest_s:
                    self.longest_s, self.longest_end = asked - since, datetime.now(UTC)
        except Exception as fault:  # noqa: BLE001 (stop() raises it)
            self.fault = fault

    def stop(self):
        """Yields a sentence for each broken promise."""
        self.is_over.set()
        self.join()
        if self.fault:
            raise self.fault
        if self.longest_s > GREEN_MAX_S:
            yield (f"{self.node.name} was green for {self.longest_s:.0f} s without delivering, "
                   f"until {self.longest_end:%H:%M:%S}")
        if not self.delivered:
            yield f"{self.node.name} delivered no probe"
