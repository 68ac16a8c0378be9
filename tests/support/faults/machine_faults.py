# SPDX-License-Identifier: Apache-2.0
"""Faults that leave a node running: damaged, hung and full disks, clock steps, an old data
directory and one-way partitions. A third of them come with a kill."""
import contextlib
import json
import os
import subprocess
import time

from cases import expect, wait_for
from faults import damage, disk_faults
from messages.archive_query import query
from nemesis import Nemesis
from server import Cluster, Server
from wire import signed_in

KINDS = ("flipped_bit", "lost_sector", "hung_disk", "full_disk", "clock_step", "old_data", "kill")
PAIR_KINDS = ("clean_stop", "takeover")
CUTS = ("receives_nothing", "sends_nothing", "blocked_port")
DISK_MIB = 4096  # of a tmpfs, which takes memory only for what is written
LASTING_S = 15  # DEGRADED_MODE_LASTING_MS
LONG_S = 20  # beyond the 15 s after which the status must tell
LIMIT_S = 120
CANNOT_START, DAMAGED, WRITE_FAILED = 1, 3, 4  # exit codes of presenced


def cluster_for_faults(node_count, network):
    cluster = Cluster(0, network=network, has_clock=True, disk_mib=DISK_MIB,
                      extra="limits:\n  log_entries: 1000\n")
    try:
        for _ in range(node_count):
            node = disk_faults.prepare_hang(cluster.fresh())
            node.start() if len(cluster.nodes) == 1 else node.join(cluster.nodes[0])
        for name, value in (("archive.days", 1), ("replication.scrub_rate", "1GiB")):
            node.insist("setting", "set", name, value)
    except BaseException:
        cluster.close()
        raise
    return cluster


def resize_disk(node, size):
    subprocess.run(["mount", "-o", f"remount,size={size}", node.folder / "data"], check=True)


def scrub(node):
    """The outcome of a whole pass, or None if the node cannot run one now."""
    def outcome():
        answer = node.ctl("diag", "scrubs", node.name, "-o", "json", may_fail=True).stdout
        status = json.loads(answer or "{}").get("scrubs", [{"isRunning": True}])[0]
        return not status.get("isRunning") and status
    if node.ctl("diag", "scrub", node.name, may_fail=True).returncode:
        return None
    return wait_for("end of the scrub", outcome, LIMIT_S)


def is_intact(node):
    status = scrub(node)
    return status and not status.get("damagedFile")


class MachineNemesis(Nemesis):
    """reader: a user whose archive every restored backup must have."""

    def __init__(self, cluster, network, chance, reader):
        only = os.environ.get("PRESENCED_KINDS")
        kinds = KINDS + PAIR_KINDS if len(cluster.nodes) == 2 else KINDS
        super().__init__(cluster, network, chance, tuple(only.split(",")) if only else kinds,
                         () if only else CUTS, leads=0.3, well_s=LIMIT_S)
        self.reader, self.restored = reader, 0
        self.outages = []  # as in history.Diary
        self.passphrase = cluster.nodes[0].folder / "passphrase"
        self.passphrase.write_text("correct horse battery staple\n")

    def endure(self, node, lasts_s, may_be_long=True):
        """Lets the fault last. A kill never takes the quorum of three or more nodes."""
        if may_be_long and self.chance.random() < 1 / 3:
            lasts_s = LONG_S
        victim = node if len(self.cluster.nodes) == 3 else self.chance.choice(
            [node, self.chance.choice(self.cluster.nodes)])
        is_killing = self.chance.random() < 1 / 3
        print(f"#     for {lasts_s:.1f} s{f', killing {victim.name}' * is_killing}", flush=True)
        time.sleep(lasts_s / 2)
        if is_killing and victim.process.poll() is None:
            allowed = victim.process.allowed
            victim.kill()
            victim.spawn()
            victim.process.allow(*allowed)
        time.sleep(lasts_s / 2)

    def wait_serving(self):
        for node in self.cluster.nodes:
            node.wait_clients()

    def strike(self):
        super().strike()
        expect(self.cluster.living() == self.cluster.nodes, "a node has ended")

    # ---- Damage

    def backup(self, node):
        """A verified backup, or None. It also writes the node's rows to table files."""
        path = node.folder / "backup"
        path.unlink(missing_ok=True)
        arguments = (path, "--passphrase-file", self.passphrase)
        if node.ctl("cluster", "backup", *arguments, may_fail=True).returncode:
            return None
        # Without the node's libfaketime, under which the presenced that it starts would hang.
        verified = subprocess.run([node.build / "presencectl", "cluster", "verify", *arguments],
                                  capture_output=True, timeout=LIMIT_S, check=False)
        return None if verified.returncode else path

    def expect_restores(self, path):
        with contextlib.closing(Server().start_blank()) as copy:
            copy.ctl("cluster", "restore", path, "--passphrase-file", self.passphrase, "--isolated")
            copy.wait_clients().ctl("setting", "set", "replication.scrub_rate", "1GiB")
            expect(is_intact(copy), "a verified backup has damage", copy.tail())
            page = query(signed_in(copy, self.reader, has_presence=False), paging="<max>1</max>")
            expect(page.messages, "a verified backup has lost the archive")
        self.restored += 1

    def damage_state(self, node, lasts_s, harm):
        expect(self.backup(node), "no backup of a healthy cluster", node.tail())
        tables = sorted(damage.state_directory(node.folder / "data").glob("*.sst"))
        table, place = self.chance.random(), self.chance.random()
        with contextlib.suppress(FileNotFoundError):  # a compaction has replaced it
            harm(damage.largest_table(node.folder / "data") if table < 0.5 else
                 tables[int(place * len(tables))], place)
        self.endure(node, lasts_s, may_be_long=False)
        self.wait_serving()
        verified = self.backup(node)
        wait_for("repair", lambda: is_intact(node), LIMIT_S)
        if verified:
            self.expect_restores(verified)

    def flipped_bit(self, node, lasts_s):
        self.damage_state(node, lasts_s, damage.flip_bit)

    def lost_sector(self, node, lasts_s):
        self.damage_state(node, lasts_s, damage.lose_sector)

    # ---- Disks and clocks

    def hung_disk(self, node, lasts_s):
        disk_faults.hang(node, self.chance.choice(("", "", "/raftdb/", "/statedb")))
        try:
            self.endure(node, lasts_s)
        finally:
            disk_faults.end_hang(node)
        self.wait_serving()

    def full_disk(self, node, lasts_s):
        """Below the reserve, or with no byte free. Then the node may end."""
        usage = os.statvfs(node.folder / "data")
        left = self.chance.choice((1 << 20, 256 << 20, 256 << 20))
        node.process.allow(WRITE_FAILED, CANNOT_START)
        resize_disk(node, (usage.f_blocks - usage.f_bfree) * usage.f_frsize + left)
        self.endure(node, lasts_s)
        resize_disk(node, DISK_MIB << 20)

        def is_over():
            if node.process.poll() is not None:
                node.spawn()
            return node.ctl("cluster", "status", may_fail=True).returncode == 0
        wait_for("recovery from a full disk", is_over, LIMIT_S)
        self.wait_serving()

    def clock_step(self, node, lasts_s):
        """No two steps agree, so they never make a majority."""
        step = self.chance.choice((300, 2 * 86400, 366 * 86400)) + 20 * len(self.done)
        node.turn_clock(self.chance.choice((step, -step)))
        self.endure(node, lasts_s + 2, may_be_long=False)
        self.wait_serving()
        node.turn_clock(0)

    def old_data(self, node, lasts_s):
        identity = node.folder / "data/node-id"
        former, copy = identity.read_text(), disk_faults.copy_data(node)
        time.sleep(3 + lasts_s)
        disk_faults.set_back(node, copy)
        node.spawn()
        if len(self.cluster.nodes) == 2:
            self.recover_pair(node)
        else:
            self.endure(node, lasts_s, may_be_long=False)
            wait_for("new ID", lambda: identity.read_text() != former, LIMIT_S)
        self.wait_voting()

    def wait_voting(self):
        self.wait_serving()
        wait_for("votes", lambda: all(n["vote"] == "voter" for node in self.cluster.nodes
                                      for n in self.cluster.status(node)["nodes"]), LIMIT_S)

    # ---- A pair

    def clean_stop(self, node, lasts_s):
        expect(node.stop() == 0, node.tail())
        self.others(node)[0].insist("node", "token")  # needs a quorum
        time.sleep(lasts_s)
        node.spawn()
        self.wait_voting()

    def takeover(self, node, lasts_s):
        node.kill()
        self.take_over_from(node, lasts_s)
        self.wait_voting()

    def take_over_from(self, node, lasts_s):
        identity, survivor = node.folder / "data/node-id", self.others(node)[0]
        former = identity.read_text()
        wait_for("loss of the quorum", lambda: self.cluster.status(survivor).get("isQuorumLost"),
                 LIMIT_S)
        survivor.ctl("node", "takeover", node.name, "--yes")
        time.sleep(lasts_s)
        node.spawn()
        wait_for("new ID", lambda: identity.read_text() != former, LIMIT_S)

    def recover_pair(self, node):
        """The remedy that the node names."""
        node.process.expect_end(DAMAGED, LIMIT_S)
        self.take_over_from(node, 0)

    # ---- The network

    def one_way(self, node, lasts_s, cut):
        began = time.monotonic()
        for other in self.others(node):
            cut(other.address, node.address)
        self.endure(node, lasts_s)
        self.network.heal()
        self.wait_serving()
        self.cluster.wait_well(LIMIT_S)
        self.outages.append((node.name, began + LASTING_S, time.monotonic()))

    def receives_nothing(self, node, lasts_s):
        self.one_way(node, lasts_s, self.network.cut_way)

    def sends_nothing(self, node, lasts_s):
        self.one_way(node, lasts_s, lambda other, own: self.network.cut_way(own, other))

    def blocked_port(self, node, lasts_s):
        self.one_way(node, lasts_s, self.network.block_link_port)
