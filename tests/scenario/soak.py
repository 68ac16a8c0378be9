#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Two thousand people for half an hour: they write, change their presence, lose their connections and
come back, talk in rooms and publish. Nothing may fail, and the memory of the nodes must not grow.

The default run has a few of them for moments, and does not look at the memory.
"""
import itertools
import json
import os
import pathlib
import subprocess
import sys
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from boshwire import BoshWire
from cases import case, expect
from occupant import create, entered, hear, say
from server import DOMAIN, Cluster
from webwire import WebWire
from wire import Wire, signed_in

SECONDS, SECONDS_LONG = 8, 1800
PART, PART_LONG = 42, 672  # users of each kind of load; a multiple of a group
GROUP = 21
GROWTH_MAX = 1.02  # between the second quarter and the last
TALKERS = ("ada", "ben", "cleo", "dan", "eve", "finn")
KINDS = (Wire, WebWire, BoshWire)
NO_LIMITS = "limits:\n  connections_per_address_max: 0\n"
clusters = []


def start_load(cluster, number, scenario, users, seconds, *options):
    node = cluster.nodes[number % len(cluster.nodes)]
    command = [node.build / "xmpp_load", scenario, "--address", node.address, "--domain", DOMAIN,
               "--ca", node.pki / "ca.pem", "--keys", node.folder / f"keys{number}", "--first",
               number * users, "--users", users, "--watch", node.process.pid, "--seconds", seconds,
               "--limit", seconds + 300, *options]
    return subprocess.Popen([str(word) for word in command], text=True, stdout=subprocess.PIPE,
                            stderr=subprocess.PIPE, env={**os.environ, **node.environment})


def finish(scenario, process):
    out, trouble = process.communicate()
    expect(process.returncode == 0 and out, scenario, process.returncode, out, trouble)
    report = json.loads(out)
    for fault in ("failed", "lost", "doubled", "reordered"):
        expect(report[fault] == 0, scenario, report)
    return report["operations"]


class Talk(threading.Thread):
    """People at all nodes, with all kinds of connections, in one room; each publishes, too."""

    def __init__(self, cluster, until):
        super().__init__(daemon=True)
        self.until, self.count, self.fault = until, 0, None
        places = itertools.cycle(cluster.nodes)
        self.wires = [signed_in(next(places), name, "soak", kind=kind)
                      for name, kind in zip(TALKERS, itertools.cycle(KINDS))]
        self.room = create(self.wires[0], TALKERS[0])
        for name, wire in list(zip(TALKERS, self.wires))[1:]:
            entered(wire, self.room, name)

    def run(self):
        try:
            for turn in itertools.cycle(range(len(self.wires))):
                if time.monotonic() > self.until:
                    break
                self.count += 1
                say(self.wires[turn], self.room, f"word {self.count}")
                for wire in self.wires:
                    hear(wire, self.room, f"word {self.count}", 30)
                self.wires[turn].ask(
                    "<pubsub xmlns='http://jabber.org/protocol/pubsub'><publish node='urn:soak'>"
                    f"<item id='now'><n xmlns='urn:soak'>{self.count}</n></item></publish></pubsub>",
                    "set")
                time.sleep(0.1)
        except Exception as fault:  # the main thread raises it
            self.fault = fault


def memory_kb(cluster):
    """What the nodes hold themselves, without the pages of files."""
    return sum(int(line.split()[1]) for node in cluster.nodes
               for line in open(f"/proc/{node.process.pid}/status", encoding="ascii")
               if line.startswith("RssAnon"))


def watch_memory(cluster, until):
    """Looks until then; returns the means of the four quarters, in KB."""
    seen = []
    while time.monotonic() < until:
        seen.append(memory_kb(cluster))
        time.sleep(min(5, max(0.1, (until - time.monotonic()) / 4)))
    quarter = max(1, len(seen) // 4)
    return [sum(part) // len(part) for part in
            (seen[at:at + quarter] for at in range(0, 4 * quarter, quarter)) if part]


@case
def half_an_hour():
    seconds = SECONDS_LONG if cases.is_long else SECONDS
    part = PART_LONG if cases.is_long else PART
    cluster = Cluster(3, extra=NO_LIMITS)
    clusters.append(cluster)
    first = cluster.nodes[0]
    (first.folder / "users.csv").write_text("".join(f"u{i},load-owl-7\n" for i in range(3 * part)))
    first.ctl("user", "import", first.folder / "users.csv")
    first.add_users(*TALKERS)
    cluster.wait_well()
    finish("befriend", start_load(cluster, 1, "befriend", part, 1, "--group", GROUP))
    loads = {"chat": start_load(cluster, 0, "chat", part, seconds, "--rate", 60, "--sm", "on"),
             "presence": start_load(cluster, 1, "presence", part, seconds, "--group", GROUP,
                                    "--rate", 10),
             "churn": start_load(cluster, 2, "churn", part, seconds, "--rate", 5,
                                 "--message-rate", 40)}
    until = time.monotonic() + seconds
    talk = Talk(cluster, until)
    talk.start()
    quarters = watch_memory(cluster, until)
    done = {scenario: finish(scenario, process) for scenario, process in loads.items()}
    talk.join(60)
    if talk.fault:
        raise talk.fault
    print(f"# {done}, {talk.count} words in the room; memory by quarters: {quarters} KB")
    if cases.is_long:
        expect(quarters[-1] <= quarters[1] * GROWTH_MAX, "the nodes grow:", quarters)


def close():
    for cluster in clusters:
        cluster.close()


if __name__ == "__main__":
    sys.exit(cases.main(close))
