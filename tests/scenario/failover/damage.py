#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A damaged state database is reported, never copied, and repaired from another node; the last
copy is salvaged."""
import base64
import collections
import contextlib
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from clusterwork import DEGRADED, OK, REFUSED, Writer, says
from faults import damage
from faults.disk_faults import damage_log, damage_write
from faults.machine_faults import resize_disk
from server import DOMAIN, Cluster
from wire import CLIENT, Ended, signed_in

SHORT_LOG = "limits:\n  log_entries: 1000\n"
COUNT = 1600
FOUND, REPAIRED = "a database file is damaged", "the damaged state is replaced"
LIMIT_S = 90
shared = []


def fill(made, count=COUNT):
    """Bob gets offline messages, and every node writes them to table files."""
    first = made.nodes[0]
    first.add_users("alice", "bob", "carol")
    for name in ("xmpp.rate", "xmpp.burst", "replication.scrub_rate"):
        first.ctl("setting", "set", name, "1GiB")
    padding = " " + base64.b64encode(os.urandom(6000)).decode()
    Writer(first, "alice", count, to="bob", padding=padding).finish(LIMIT_S)
    (first.folder / "passphrase").write_text("correct horse\n")
    made.wait_well()
    for node in made.nodes:
        node.stop()
        node.start()
    for node in made.nodes:
        wait_for("end of the compactions", lambda n=node: is_compacted(n), LIMIT_S)
    made.wait_well(LIMIT_S)
    return made


def is_compacted(node):
    """A compaction would meet the damage before the case does."""
    def tables():
        return {f.name for f in damage.state_directory(node.folder / "data").glob("*.sst")}
    before = tables()
    time.sleep(0.5)
    return tables() == before


def cluster():
    if not shared:
        shared.append(Cluster(3, extra=SHORT_LOG))
        fill(shared[0])
    shared[0].wait_well(LIMIT_S)
    return shared[0]


@contextlib.contextmanager
def own_cluster(size):
    with contextlib.closing(Cluster(size, extra=SHORT_LOG)) as made:
        yield fill(made)


def passphrase(made):
    return "--passphrase-file", made.nodes[0].folder / "passphrase"


def backup(made, node, name, verb="backup"):
    return node.ctl("cluster", verb, made.nodes[0].folder / name, *passphrase(made), may_fail=True)


def logged(node, text):
    return node.log.read_text(errors="replace").count(text)


def flip(node, harm=damage.flip_bit):
    """Damages the messages, and returns the file's name."""
    table = damage.largest_table(node.folder / "data")
    harm(table)
    return table.name


@contextlib.contextmanager
def repaired(made, *nodes):
    """The block makes the nodes meet their damage. They repair it without a restart, and keep
    their identity."""
    before = [logged(node, REPAIRED) for node in nodes]
    yield
    for node, count in zip(nodes, before, strict=True):
        wait_for(f"repair of {node.name}", lambda n=node, c=count: logged(n, REPAIRED) > c, LIMIT_S)
    made.wait_well(LIMIT_S)
    for node in nodes:
        expect(not scrub(node).get("damagedFile"), node.tail())
        wait_for("removal of the damaged files",
                 lambda n=node: len(list(n.folder.glob("data/statedb*"))) == 1)


def scrub_status(node):
    return json.loads(node.ctl("diag", "scrubs", node.name, "-o", "json").stdout)["scrubs"][0]


def scrub(node):
    node.ctl("diag", "scrub", node.name)
    return wait_for("end of the scrub",
                    lambda: not (s := scrub_status(node)).get("isRunning") and s, LIMIT_S)


def archived(node, user="alice"):
    wire = signed_in(node, user, has_presence=False)
    rows = wire.archive()
    wire.leave()
    return len(rows)


def offline(node, *arguments):
    return subprocess.run([node.build / "presenced", *map(str, arguments)], text=True,
                          capture_output=True, stdin=subprocess.DEVNULL, check=False, timeout=120)


def numbers(wire):
    """Reads Bob's messages until the last, or until the node ends the stream."""
    seen = []
    with contextlib.suppress(Ended, OSError):
        while COUNT not in seen[-1:]:
            if (body := wire.next(LIMIT_S).findtext(CLIENT + "body")):
                seen.append(int(body.split()[1]))
    return seen


# ---- Repair


@case
def the_scrub_finds_damage_on_the_leader_while_users_write():
    made = cluster()
    node, other = made.leader(), made.followers()[0]
    with repaired(made, node):
        name = flip(node, damage.lose_sector)
        writer = Writer(other, "carol", 300, to="carol")
        node.ctl("diag", "scrub", node.name)
        writer.finish(LIMIT_S)
    expect(logged(node, f'"file":"{name}"') == 1, node.tail())
    expect(archived(node, "carol") == 300)


@case
def a_state_that_does_not_open_is_repaired():
    made = cluster()
    node = made.followers()[0]
    with repaired(made, node):
        node.stop()
        state = damage.state_directory(node.folder / "data")
        damage.flip_bit(next(state.glob("MANIFEST-*")))
        node.start()
    node.stop()
    node.start()
    expect(archived(node) == COUNT)


@case
def a_backup_that_meets_damage_uses_another_node():
    made = cluster()
    node = made.followers()[0]
    with repaired(made, node):
        name = flip(node)
        says(backup(made, node, "rerouted"), OK, name, "written")
    says(backup(made, node, "rerouted", "verify"), OK, "verified")
    target = node.folder / "target"
    target.mkdir()
    node.ctl("backupschedule", "add", "nightly", "--target", target, *passphrase(made), "--enabled",
             "false", "--preferred-node", node.name)
    with repaired(made, node):
        flip(node)
        node.ctl("backup", "run")
    node.ctl("backup", "verify")
    node.ctl("backupschedule", "remove", "nightly", "--yes")


@case
def a_join_that_meets_damage_uses_another_node():
    made = cluster()
    leader = made.leader()
    with repaired(made, leader):
        flip(leader)
        joined = made.add()
    expect(not scrub(joined).get("damagedFile") and archived(joined) == COUNT)


@case
def two_damaged_nodes_take_turns():
    made = cluster()
    nodes = made.followers()[:2]
    with repaired(made, *nodes):
        for node in nodes:
            flip(node)
        made.leader().ctl("diag", "scrub")


@case
def a_reader_in_a_pair_gets_no_gap():
    """Then the applier meets damage, on the other node."""
    with own_cluster(2) as made:
        node = made.followers()[0]
        with repaired(made, node):
            flip(node)
            bob = signed_in(node, "bob", has_presence=False)
            bob.send("<presence/>")
            seen = numbers(bob)
            expect(seen == list(range(1, len(seen) + 1)), "a gap in", len(seen), "messages")
            expect(len(seen) < COUNT, "nothing was damaged")
        expect(archived(node) == COUNT)
        other, node = node, next(n for n in made.nodes if n is not node)
        node.stop()  # empties its caches
        node.start()
        made.wait_well(LIMIT_S)
        wait_for("end of the compactions", lambda: is_compacted(node), LIMIT_S)
        with repaired(made, node):
            flip(node)
            for user in ("alice", "bob"):
                other.insist("user", "remove", user, "--erase", "--yes")
        expect(logged(node, "cannot be applied: the state is damaged"), node.tail())


# ---- The last copy


@case
def the_last_copy_reports_its_damage_and_is_salvaged():
    with own_cluster(1) as made:
        node = made.nodes[0]
        name = flip(node)
        says(backup(made, node, "refused"), REFUSED, name)
        expect(not (node.folder / "refused").exists())
        node.stop()
        node.start_blank()  # it remembers
        wait_for("listeners", node.answers, LIMIT_S)
        says(node.ctl("cluster", "status", may_fail=True), DEGRADED, name, "--salvage")
        says(node.ctl("check", "raft", may_fail=True), DEGRADED, name)
        carol = signed_in(node, "carol")
        carol.message(carol.jid, "still served")
        carol.wait_message("still served", LIMIT_S)
        carol.leave()
        says(offline(node, "--salvage", node.config), 1, "open in another process")

        node.process.allow(3)
        for user in ("alice", "bob"):
            node.ctl("user", "remove", user, "--erase", "--yes", may_fail=True)
        node.process.expect_end(3)
        last = node.tail()
        expect(re.search(r"log entry \d+ \(\w+\) cannot be applied.*" + name, last), last)

        done = offline(node, "--salvage", node.config)
        says(done, OK, "messages from 20", "The original is kept")
        expect(done.stdout.count(" up to ") == 1, done.stdout)
        expect(list(node.folder.glob(f"data/damaged-*/{name}")), "the original is gone")
        node.start()
        made.wait_well()
        expect(not scrub(node).get("damagedFile"))
        signed_in(node, "carol").leave()


@case
def nodes_that_are_all_damaged_repair_from_a_salvaged_one():
    with own_cluster(2) as made:
        for node in made.nodes:
            flip(node)
        first, second = made.nodes
        first.ctl("diag", "scrub")
        for node in made.nodes:
            wait_for("status", lambda n=node: "no node with an intact copy" in
                     n.ctl("check", "raft", may_fail=True).stdout, LIMIT_S)
        first.insist("user", "add", "dave", "--password-stdin", stdin="4 owls fly\n")
        with repaired(made, second):
            first.stop()
            says(offline(first, "--salvage", first.config), OK, "messages from")
            first.start()
        expect(COUNT - 20 < archived(second) < COUNT)
        second.ctl("user", "show", "dave")
        for user in ("alice", "bob"):  # their archives refer to the lost messages
            second.insist("user", "remove", user, "--erase", "--yes")
        made.wait_well()


@case
def a_salvage_that_lacks_entries_fails():
    with contextlib.closing(Cluster(1, extra=SHORT_LOG)) as made:
        node = made.nodes[0]
        node.add_users("alice", "bob")
        for name in ("xmpp.rate", "xmpp.burst"):
            node.ctl("setting", "set", name, "1GiB")

        def newest_log():
            log = max(node.folder.glob("data/statedb/*.log"), key=lambda path: int(path.stem))
            return log, log.stat().st_size

        # The Raft log is compacted after a flush of the state. A node that stays idle after a
        # flush begins a new write-ahead log, and then the count begins again.
        flushes = collections.Counter()
        while flushes[newest_log()[0]] < 3:
            expect(flushes.total() < 20, "no write-ahead log got three flushes:", flushes)
            Writer(node, "alice", 1200, to="bob").finish(LIMIT_S)
            before = newest_log()
            wait_for("a flush", lambda before=before: newest_log() != before, LIMIT_S)
            flushes[before[0]] += 1
        node.kill()
        damage_write(newest_log()[0], 0.1)
        node.spawn()
        node.process.expect_end(3, LIMIT_S)
        says(offline(node, "--salvage", node.config), 3,
             "neither in the state nor in the Raft log", "restore a backup")
        expect(not list(node.folder.glob("data/damaged-*")))


@case
def a_rejoin_keeps_the_last_intact_state():
    with own_cluster(2) as made:
        joining, damaged = made.nodes
        made.add(role="witness")
        made.wait_well(LIMIT_S)
        Writer(joining, "carol", 300).finish()
        joining.kill()
        damage_log(joining)
        flip(damaged)
        scrub(damaged)
        joining.spawn()
        old = wait_for("old state", lambda: list(joining.folder.glob("data/former-*/statedb")),
                       LIMIT_S)[0]
        for node in (damaged, joining):
            wait_for(f"hint on {node.name}", lambda n=node: f"{old.parent.name}/statedb" in n.ctl(
                "cluster", "status", may_fail=True).stderr, LIMIT_S)
        findings = joining.ctl("check", "node", "raft", may_fail=True).stdout
        expect("waiting for the cluster's data" in findings and "cluster init" not in findings,
               findings)
        expect(logged(joining, str(old)), joining.tail())

        joining.stop()  # it remembers
        damaged.stop()
        state = damaged.folder / "data/statedb"
        shutil.move(state, damaged.folder / "original")
        shutil.copytree(old, state)
        damaged.start()
        joining.spawn()
        wait_for("end of the rejoin", lambda: logged(joining, "the old files are kept"), LIMIT_S)
        joining.wait_clients()
        made.wait_well(LIMIT_S)
        expect(old.exists() and archived(joining) == archived(damaged) == COUNT)


@case
def a_repair_without_space_does_not_block_others():
    with contextlib.closing(Cluster(3, extra=SHORT_LOG, disk_mib=4096)) as made:
        full, other = fill(made).followers()
        resize_disk(full, 900 << 20)
        flip(full)
        full.ctl("diag", "scrub", full.name)
        wait_for("failed copy", lambda: logged(full, "lacks space for a snapshot"), LIMIT_S)
        flip(other)
        other.ctl("diag", "scrub", other.name)
        wait_for("repair", lambda: logged(other, REPAIRED), LIMIT_S)
        with repaired(made, full):
            resize_disk(full, 4096 << 20)


@case
def a_backup_that_holds_damage_neither_verifies_nor_restores():
    """Release 0.3 made such backups."""
    with own_cluster(1) as made:
        node = made.nodes[0]
        says(backup(made, node, "intact"), OK)
        node.stop()
        node.environment["PRESENCED_FAULTS"] = "backup.unverified=1+0"
        node.start()
        wait_for("end of the compactions", lambda: is_compacted(node), LIMIT_S)
        name = flip(node)
        target = node.folder / "target"
        target.mkdir()
        node.ctl("backupschedule", "add", "old", "--target", target, *passphrase(made))
        node.ctl("backup", "run")
        says(backup(made, node, "old"), OK)
        fresh = made.fresh().start_blank()
        for source in ("old", "target"):
            says(backup(made, node, source, "verify"), REFUSED, name, "already damaged")
            says(backup(made, fresh, source, "restore"), REFUSED, "damaged table file")
        says(node.ctl("backup", "verify", may_fail=True), REFUSED, name)
        says(backup(made, fresh, "intact", "restore"), OK)


@case
def an_entry_that_stops_every_node_is_named_and_dropped():
    with contextlib.closing(Cluster(1)) as made:
        node = made.nodes[0]
        node.add_users("alice")
        node.stop()
        node.environment["PRESENCED_FAULTS"] = "apply.setting_crash=1+0"
        node.start()
        node.process.allow(-signal.SIGABRT)
        node.ctl("setting", "set", "inbox.max", "77", may_fail=True)
        node.process.wait(LIMIT_S)
        entry = re.search(r"applying log entry (\d+) \(setting_set\)", node.tail())
        expect(entry, node.tail())
        recover = ("--recover-lost-majority", node.config, "--before")
        says(offline(node, *recover, 2), 1, "cannot be dropped")
        says(offline(node, *recover, entry[1]), 2, "WHAT IS DROPPED", "1 setting_set")
        says(offline(node, *recover, entry[1], "--confirm", DOMAIN), OK, "only node")
        node.start()
        made.wait_well()
        signed_in(node, "alice").leave()


# ---- The scrub and backups


@case
def a_scrub_is_paced_and_resumes_after_a_restart():
    made = cluster()
    node = made.followers()[0]
    node.ctl("setting", "set", "replication.scrub_rate", "64KiB")
    time.sleep(1)  # a node reads the setting twice a second
    before = scrub_status(node).get("finishedUs")
    node.ctl("diag", "scrub", node.name)
    wait_for("progress", lambda: int(scrub_status(node).get("verifiedSize", 0)) > 0)
    node.stop()
    node.start()
    status = scrub_status(node)
    expect(status.get("isRunning") and status.get("finishedUs") == before, status)
    node.insist("setting", "set", "replication.scrub_rate", "1GiB")
    wait_for("end", lambda: scrub_status(node).get("finishedUs") != before, LIMIT_S)


@case
def a_backup_that_failed_verification_stays_marked():
    made = cluster()
    node = made.nodes[0]
    target = node.folder / "marked"
    target.mkdir()
    node.ctl("backupschedule", "add", "weekly", "--target", target, *passphrase(made),
             "--preferred-node", node.name)

    def marks(*source):
        listed = json.loads(node.ctl("backup", "list", *source, "-o", "json").stdout)["backups"]
        return [b["name"] for b in listed if b.get("damage")]

    for _ in range(2):
        node.ctl("backup", "run")
    damage.flip_bit(max(target.glob("*/database/*/*"), key=lambda f: f.stat().st_size))
    says(node.ctl("backup", "verify", may_fail=True), REFUSED, "lacks 1 database files")
    names = marks()
    expect(len(names) == 2, "both backups share the file", names)
    says(node.ctl("check", "backup", may_fail=True), DEGRADED, "damaged backups: 2")
    node.ctl("backup", "run")
    node.ctl("backup", "verify")
    expect(marks() == names == marks(target, *passphrase(made)))
    says(node.ctl("backup", "status"), OK, "2 damaged", names[0])
    node.ctl("backup", "verify", "--backup", names[0])  # the file was sent again
    expect(marks() == names[1:])
    node.ctl("backupschedule", "remove", "weekly", "--yes")


if __name__ == "__main__":
    sys.exit(cases.main())
