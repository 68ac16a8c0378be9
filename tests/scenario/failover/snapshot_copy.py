#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Nodes that join or return while clients write: one snapshot is enough, it survives
interruptions, and a returning node gets the log instead (docs/internals/replication.md). A low
copy rate stands in for a large store."""
import base64
import contextlib
import os
import pathlib
import random
import re
import signal
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from clusterwork import Writer
from failover.table_files import add_table_files
from release.released import PREVIOUS, released_build
from server import DOMAIN, Cluster, Server
from sip.sip_site import metric
from wire import CLIENT, signed_in

LIMITS = "limits:\n  log_entries: 1000\n  connections_per_address_max: 0\n"
MIB = 1 << 20
LOAD_USERS = 20
SMALL_COUNT = 1600  # more entries than the log keeps


def fill(node, mib):
    """Stores about that much which does not compress, and then SMALL_COUNT messages for carol."""
    node.add_users("alice", "bob", "carol")
    for name, value in (("inbox.max", "1000000"), ("xmpp.rate", "1GiB"), ("xmpp.burst", "1GiB")):
        node.ctl("setting", "set", name, value)
    padding = base64.b64encode(os.urandom(32 << 10)).decode()
    Writer(node, "alice", 32 * mib, to="bob", padding=padding).finish(300)
    Writer(node, "alice", SMALL_COUNT).finish()


def expect_messages(node, *senders):
    """The node delivers what each sender, a name and a count, has written to carol."""
    wanted = [f"{user}-{number}" for user, count in senders for number in range(1, count + 1)]
    carol, given = signed_in(node, "carol", has_presence=False), []
    carol.enable()
    carol.send("<presence/>")
    with contextlib.suppress(TimeoutError):
        while len(given) < len(wanted):
            element = carol.next(20)
            carol.answer(element)
            given += [element.get("id")] if element.tag == CLIENT + "message" else []
    expect(given == wanted, "carol was given", len(given), "of", len(wanted), given[-3:])
    carol.leave()


@contextlib.contextmanager
def chatting(node, rate):
    """Steady load on a node."""
    (node.folder / "load.csv").write_text("".join(f"u{i},load-owl-7\n" for i in range(LOAD_USERS)))
    node.ctl("user", "import", node.folder / "load.csv")
    command = [node.build / "xmpp_load", "chat", "--address", node.address, "--domain", DOMAIN,
               "--ca", node.pki / "ca.pem", "--users", LOAD_USERS, "--rate", rate, "--sm", "on",
               "--bytes", 60, "--warmup", 0, "--seconds", 280]
    with subprocess.Popen([str(word) for word in command], stdout=subprocess.DEVNULL) as load:
        try:
            yield
            expect(load.poll() is None, "the load ended with", load.returncode)
        finally:
            load.kill()


def row(made, asked, name):
    """What a node says about one node."""
    return next((n for n in made.status(asked)["nodes"] if n["name"] == name), {})


def progress(made, asked, name):
    """Bytes received and in all; zeros if no snapshot is being received."""
    snapshot = row(made, asked, name).get("snapshot") or {}
    return int(snapshot.get("received", 0)), int(snapshot.get("size", 0))


def begin_join(pool, made):
    """Returns a new node and the future of its `node join`."""
    first = made.living()[0]
    token = first.insist("node", "token").stdout.strip()
    node = made.fresh().start_blank()
    node.is_formed = True
    return node, pool.submit(node.ctl, "node", "join", first.address, "--token", token,
                             may_fail=True)


@case
def a_join_under_load_takes_one_copy():
    """Many times limits.log_entries are committed during the copy."""
    with contextlib.closing(Cluster(1, extra=LIMITS)) as made, ThreadPoolExecutor() as pool:
        first = made.nodes[0]
        fill(first, 8)
        first.ctl("setting", "set", "replication.copy_rate", "64KiB")
        with chatting(first, 1200):
            node, joining = begin_join(pool, made)
            wait_for("progress at the other node", lambda: progress(made, first, node.name)[0], 20)
            size = progress(made, node, node.name)[1]
            expect(size > 8 * MIB and metric(node, "snapshot_remaining_seconds") > 10, size)
            goal = metric(first, "raft_commit_index") + (30000 if cases.is_long else 4000)
            wait_for("entries", lambda: metric(first, "raft_commit_index") > goal, 120)
            expect(metric(node, "snapshots_received_total") == 0, "the copy has ended too early")
            first.ctl("setting", "set", "replication.copy_rate", "32MiB")
            done = joining.result()
            expect(metric(node, "raft_applied_index") > goal, "ready before it had caught up")
        expect(done.returncode == 0, done.stderr)
        expect(re.search(r"snapshot: \d+ % of [\d.]+ MiB, about \d+ (s|min) left", done.stderr),
               done.stderr)
        expect(metric(node, "snapshots_received_total") == 1, node.tail())
        expect(size <= metric(node, "snapshot_received_bytes_total") < size + 1000, node.tail())
        expect_messages(node, ("alice", SMALL_COUNT))


@case
def a_witness_copies_no_messages_and_keeps_the_log():
    """It leads a full node that missed entries, after the other full node has failed."""
    with contextlib.closing(Cluster(1, extra=LIMITS)) as made:
        first = made.nodes[0]
        fill(first, 2)
        second = made.add()
        expect(metric(second, "snapshots_received_total") == 1, "the log was not compacted")
        witness = made.add("w1", role="witness")
        made.wait_well()
        expect(metric(witness, "snapshots_received_total") == 1, witness.tail())
        expect(metric(witness, "snapshot_received_bytes_total") < MIB // 2, witness.tail())
        second.kill()
        Writer(first, "bob", 10 * SMALL_COUNT).finish(300)
        first.kill()
        second.start()
        wait_for("the missed entries", lambda: second.ctl(
            "user", "list", "--consistent", may_fail=True).returncode == 0, 60)
        expect_messages(second, ("alice", SMALL_COUNT), ("bob", 10 * SMALL_COUNT))


class Copy:
    """A running copy whose received bytes are counted across restarts of the receiver."""

    def __init__(self, made, node):
        self.made, self.node, self.earlier = made, node, 0

    def advance(self):
        """Waits for a new chunk, and then for a random amount."""
        self.wait_bytes(1)
        self.wait_bytes(random.randrange(MIB // 4, MIB))
        expect(metric(self.node, "snapshots_received_total") == 0, "the copy has ended too early")

    def wait_bytes(self, count):
        goal = self.total() + count
        wait_for("progress", lambda: self.total() >= goal, 60)

    def total(self):
        return self.earlier + metric(self.node, "snapshot_received_bytes_total")

    def kill_receiver(self):
        self.earlier = self.total()
        self.node.kill()
        self.node.start_blank()


@case
def an_interrupted_copy_resumes():
    """Either side is killed, the leader changes, and the receiver is frozen until its link is lost
    and the source has dropped the checkpoint."""
    with contextlib.closing(Cluster(3, extra=LIMITS)) as made, ThreadPoolExecutor() as pool:
        source, other = made.leader(), made.followers()[0]
        fill(source, 48)
        source.ctl("setting", "set", "replication.copy_rate", "1MiB")
        with chatting(other, 200):
            node, _ = begin_join(pool, made)
            copy = Copy(made, node)
            copy.wait_bytes(12 * MIB)
            for _ in range(3):
                copy.advance()
                copy.kill_receiver()
            copy.advance()
            source.kill()
            source.start()
            copy.advance()
            copy.kill_receiver()  # the leader is no longer the source
            copy.advance()
            node.process.send_signal(signal.SIGSTOP)
            try:
                wait_for("expiry", lambda: not list(source.folder.glob("data/checkpoint-*")), 90)
            finally:
                node.process.send_signal(signal.SIGCONT)
            copy.advance()
            size = progress(made, node, node.name)[1]
            source.insist("setting", "set", "replication.copy_rate", "32MiB")
            node.wait_clients()
            made.wait_well()
        print(f"# {copy.total() / MIB:.1f} MiB received for a snapshot of {size / MIB:.1f} MiB")
        expect(metric(node, "snapshots_received_total") == 1, node.tail())
        expect(copy.total() < size + 10 * MIB, "the copy has started over")
        expect_messages(node, ("alice", SMALL_COUNT))


@case
def kills_around_the_end_of_a_copy_lose_nothing():
    """A node that needs a snapshot is killed at random times while it fetches, verifies and
    installs one. So is the leader."""
    with contextlib.closing(Cluster(3, extra=LIMITS)) as made:
        first, second, node = made.nodes
        fill(first, 4)
        first.ctl("setting", "set", "replication.log_retention", "0s")
        senders = [("alice", SMALL_COUNT)]
        for number in range(6):
            user = f"writer{number}"
            first.add_users(user)
            node.kill()
            wait_for("its absence", lambda: row(made, first, node.name)["health"] == "DOWN", 20)
            Writer(first, user, 3000).finish()
            senders.append((user, 3000))
            for _ in range(3):
                begun = node.log.read_text().count("fetching a snapshot")
                node.start_blank()
                wait_for("a copy, or its end", lambda begun=begun: (
                    node.log.read_text().count("fetching a snapshot") > begun or node.serves()), 30)
                time.sleep(random.uniform(0, 0.5))
                victim = random.choice((node, node, first, second))
                victim.kill()
                if victim is not node:
                    victim.start()
                    node.kill()
            node.start()
            made.wait_well()
        expect("snapshot received" in node.log.read_text(), node.tail())
        expect_messages(node, *senders)


@case
def a_returning_node_gets_the_log():
    """It has missed ten times limits.log_entries, and both other nodes have restarted since."""
    with contextlib.closing(Cluster(3, extra=LIMITS)) as made:
        first, second, node = made.nodes
        fill(first, 32)
        made.wait_well()
        wait_for("table files",
                 lambda: all(metric(n, "store_bytes") > 16 * MIB for n in made.nodes))
        node.kill()
        for user, restarted in (("one", second), ("two", first)):
            first.add_users(user)
            Writer(first, user, 5000).finish()
            restarted.kill()
            restarted.start()
        node.start()
        made.wait_well()
        print(f"# {metric(node, 'raft_received_bytes_total') / 10000:.0f} bytes for each message")
        expect(metric(node, "snapshot_received_bytes_total") == 0, node.tail())
        expect_messages(node, ("alice", SMALL_COUNT), ("one", 5000), ("two", 5000))


def back_up_and_restore(source, build, **options):
    (source.folder / "passphrase").write_text("correct horse\n")
    arguments = (source.folder / "backup", "--passphrase-file", source.folder / "passphrase")
    source.ctl("cluster", "backup", *arguments)
    with contextlib.closing(Server(**options)) as restored:
        restored.build = build
        restored.start_blank().ctl("cluster", "restore", *arguments)
        expect_messages(restored.wait_clients(), ("alice", SMALL_COUNT))


@case
def a_store_of_many_files_is_copied_and_restored():
    """Release 0.2 stopped at 32,768 files, and at 13,000 for a backup. The disks are in memory."""
    count, disk_mib = 40000, 4096
    with contextlib.closing(Cluster(1, extra=LIMITS, disk_mib=disk_mib)) as made:
        first = made.nodes[0]
        fill(first, 1)
        expect(first.stop() == 0, first.tail())
        add_table_files(first.folder / "data/statedb", count)
        first.start()
        back_up_and_restore(first, first.build, disk_mib=disk_mib)
        node = made.add()
        expect(len(list(node.folder.glob("data/statedb-*/*.sst"))) > count, node.tail())
        expect_messages(node, ("alice", SMALL_COUNT))


@case
def releases_exchange_snapshots_and_backups():
    """An old node gives a snapshot and a backup to a new one, and gets them from it."""
    with contextlib.closing(Cluster(0, extra=LIMITS)) as made:
        old = made.fresh()
        build, old.build = old.build, released_build(PREVIOUS)
        fill(old.start(), 2)
        back_up_and_restore(old, build)
        new = made.add()
        expect(metric(new, "snapshots_received_total") == 1, new.tail())
        back_up_and_restore(new, old.build)
        while made.leader() is old:
            old.stop()
            old.start()
        late = made.fresh()
        late.build = old.build
        late.join(new)
        expect(re.search("(snapshot|state) received", late.log.read_text()), late.tail())
        expect(list(new.folder.glob("data/checkpoint-*")), "the new node was not the source")
        expect_messages(late, ("alice", SMALL_COUNT))


if __name__ == "__main__":
    sys.exit(cases.main())
