# SPDX-License-Identifier: Apache-2.0
"""What goes wrong in a cluster: nodes are killed, frozen, cut off, replaced, and lie about the time,
one fault after the other. Behind each the cluster must be well again.

    Nemesis(cluster, network, random.Random(seed), FAULTS, CUTS).strike()
"""
import signal
import time
from datetime import datetime, timezone

from cases import wait_for
from clusterwork import replace

FAULTS = ("kill", "kill", "freeze")  # of one node: a majority lives
CUTS = ("island", "split", "deaf", "link")  # only where there is a network that can be cut


class Nemesis:
    """Each fault is a method: (node, how long it lasts in seconds). With leads, that share of
    them is aimed at the leader; well_s is for how long a cluster may take to recover."""

    def __init__(self, cluster, network, chance, faults=FAULTS, cuts=CUTS, leads=0, well_s=60):
        self.cluster, self.network, self.chance = cluster, network, chance
        self.leads, self.well_s = leads, well_s
        self.done = []  # (begin, end, name of the node, whether it led)
        self.kinds = [getattr(self, name) for name in faults + (cuts if network else ())]

    def strike(self):
        kind, node = self.chance.choice(self.kinds), self.chance.choice(self.cluster.nodes)
        lasts_s = self.chance.uniform(0.3, 5)
        leader = self.cluster.leader()
        if self.leads and self.chance.random() < self.leads:
            node = leader
        is_leader = node is leader
        print(f"# {datetime.now(timezone.utc):%H:%M:%S} {kind.__name__} {node.name}"
              f"{' (leads)' if is_leader else ''} {lasts_s:.1f} s", flush=True)
        began = time.monotonic()
        kind(node, lasts_s)
        self.cluster.wait_well(self.well_s)
        self.done.append((began, time.monotonic(), node.name, is_leader))
        time.sleep(self.chance.uniform(0, 1))

    def others(self, node):
        return [n for n in self.cluster.nodes if n is not node]

    def shuffled(self, nodes):
        """Two parts of them, neither of which is empty."""
        mixed = self.chance.sample(nodes, len(nodes))
        return mixed[:len(mixed) // 2], mixed[len(mixed) // 2:]

    # ---- Processes

    def kill(self, node, lasts_s):
        node.kill()
        time.sleep(lasts_s)
        node.start()

    def kill_all(self, node, lasts_s):
        """At once. Whoever has voted comes back first: they all wait for each other."""
        for one in self.cluster.nodes:
            one.process.send_signal(signal.SIGKILL)
        for one in self.cluster.nodes:
            one.process.wait()
            one.spawn()
        for one in self.cluster.nodes:
            one.wait_clients()

    def freeze(self, node, lasts_s):
        node.process.send_signal(signal.SIGSTOP)
        time.sleep(lasts_s)
        node.process.send_signal(signal.SIGCONT)

    def restart_each(self, node, lasts_s):
        """As for an update: one after the other, in order."""
        for one in self.cluster.nodes:
            one.stop()
            one.start()
            self.cluster.wait_well(self.well_s)

    def exchange(self, node, lasts_s):
        """It leaves the cluster, which goes on without it; then a new one joins."""
        node.stop()
        replace(self.cluster, node, lasts_s)

    # ---- The network

    def until_healed(self, lasts_s):
        time.sleep(lasts_s)
        self.network.heal()

    def part(self, ones, others):
        for one in ones:
            self.network.isolate(one.address, [n.address for n in others])

    def split(self, node, lasts_s):
        """It reaches no other node; clients reach it."""
        self.part([node], self.others(node))
        self.until_healed(lasts_s)

    def halves(self, node, lasts_s):
        self.part(*self.shuffled(self.cluster.nodes))
        self.until_healed(lasts_s)

    def middle(self, node, lasts_s):
        """It reaches all, who do not reach each other but for their own half."""
        self.part(*self.shuffled(self.others(node)))
        self.until_healed(lasts_s)

    def ring(self, node, lasts_s):
        """Each reaches its two neighbours alone: all have a majority, but not the same."""
        ring = self.chance.sample(self.cluster.nodes, len(self.cluster.nodes))
        for at, one in enumerate(ring):
            for other in ring[at + 2:len(ring) - (at == 0)]:
                self.network.cut(one.address, other.address)
        self.until_healed(lasts_s)

    def crash_apart(self, node, lasts_s):
        """While there are two halves, it dies, and is back before they are one."""
        self.part(*self.shuffled(self.cluster.nodes))
        time.sleep(lasts_s / 2)
        node.kill()
        node.spawn()
        self.until_healed(lasts_s / 2)
        node.wait_clients()

    def island(self, node, lasts_s):
        """It reaches nobody."""
        self.network.isolate(node.address, self.network.places)
        self.until_healed(lasts_s)

    def deaf(self, node, lasts_s):
        """It hears no other node, and they hear it."""
        for other in self.others(node):
            self.network.cut_way(other.address, node.address)
        self.until_healed(lasts_s)

    def mute(self, node, lasts_s):
        """It hears all other nodes, and they do not hear it."""
        for other in self.others(node):
            self.network.cut_way(node.address, other.address)
        self.until_healed(lasts_s)

    def link(self, node, lasts_s):
        """It does not reach one of the others."""
        self.network.cut(node.address, self.chance.choice(self.others(node)).address)
        self.until_healed(lasts_s)

    # ---- Its machine

    def clock(self, node, lasts_s):
        """Back and forth by a minute at most."""
        node.turn_clock(self.chance.randint(-60, 60))
        time.sleep(lasts_s)
        node.turn_clock(0)

    def disk(self, node, lasts_s):
        """There is no room on the disk of one that is small, or soon none; that node may end."""
        node = self.chance.choice([n for n in self.cluster.nodes if n.disk_mib])
        node.process.allow(4)  # a write failed
        ballast = node.fill_disk(self.chance.choice((0, 64 << 20)))
        time.sleep(lasts_s)
        ballast.unlink()
        wait_for("word of the room", lambda: node.process.poll() is not None or node.ctl(
            "cluster", "status", may_fail=True).returncode == 0, 60)
        if node.process.poll() is not None:
            if "sync_without_flush_called_" in node.tail():  # RocksDB's info log failed first
                node.process.allow(-signal.SIGABRT)
            node.start()
