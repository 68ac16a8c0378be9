#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A node whose log is damaged or was set back joins again under a new ID; a duplicate does not."""
import contextlib
import pathlib
import shutil
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from clusterwork import DEGRADED, Writer, close, cluster, says
from faults.damage import flip_bit
from faults.disk_faults import copy_data, damage_log, set_back
from messages.uploads import expect_downloads, upload
from server import DOMAIN, Cluster, Server
from wire import CLIENT, Wire, signed_in, stream_error

LIMIT_S = 90
DAMAGED, WRITE_FAILED = 3, 4  # exit codes of presenced
SET_BACK = "the log was set back"


def node_id(node):
    return (node.folder / "data/node-id").read_text()


def wait_rejoined(made, node, former_id):
    wait_for("new ID", lambda: node_id(node) != former_id, LIMIT_S)
    node.wait_clients()
    wait_for("one vote for each node", lambda: [n["vote"] for n in made.status(node)["nodes"]] ==
             ["voter"] * len(made.living()), LIMIT_S)
    wait_for("removal of the old files", lambda: not list(node.folder.glob("data/former-*")))
    made.wait_well()


def chat(node, count=50):
    Writer(node, "alice", count).finish()


def homes(node, names):
    return [node.ctl("user", "show", name).stdout.lower().count("n2") for name in names]


@case
def old_copy_of_the_data_directory():
    made = cluster()
    node, other = made.nodes[1], made.nodes[0]
    names = [f"user{i}" for i in range(12)]
    other.add_users(*names)
    other.ctl("group", "add", "pair", "n2", "n3")
    made.wait_well()
    alice = signed_in(node, "alice")
    files = {upload(node, alice, b"kept"): b"kept"}
    alice.leave()
    first_id, assigned, copy = node_id(node), homes(other, names), copy_data(node)
    expect(len(set(assigned)) > 1, assigned)
    for why in (SET_BACK, "from before this node last joined again"):
        chat(node)
        time.sleep(1)  # a follower may defer its acknowledgements
        set_back(node, copy)
        began = time.monotonic()
        node.spawn()
        wait_rejoined(made, node, first_id)
        print(f"# a voter again after {time.monotonic() - began:.1f} s")
        expect(why in node.log.read_text(), node.tail())
        expect(homes(node, names) == assigned, "users have moved")
        expect([n.get("group") for n in made.status()["nodes"]][1:] == ["pair", "pair"])
        expect_downloads(node, files)
    other.ctl("group", "remove", "pair", "--yes")


@case
def set_back_while_all_nodes_are_off():
    made = cluster()
    node = made.followers()[0]
    former_id, copy = node_id(node), copy_data(node)
    chat(node)
    time.sleep(3)  # the others store its position within 2 s
    for one in made.nodes:
        one.kill()
    set_back(node, copy)
    for one in made.nodes:
        one.spawn()
    wait_rejoined(made, node, former_id)


@case
def damaged_log_and_a_crash_at_every_step():
    made = cluster()
    node = made.leader()
    former_id = node_id(node)
    chat(node, 300)
    node.kill()
    damage_log(node)
    for step in (1, 1, 2, 2, 3, 4):  # each start skips the steps that are complete
        node.environment["PRESENCED_FAULTS"] = f"rejoin.crash={step}"
        node.spawn()
        node.process.expect_end(WRITE_FAILED, LIMIT_S)
        expect(node_id(node) == former_id and list(node.folder.glob("data/**/raftdb/CURRENT")))
    del node.environment["PRESENCED_FAULTS"]
    node.spawn()
    wait_rejoined(made, node, former_id)
    chat(node)


@case
def damage_found_while_running():
    """The leader reads old entries for a follower that is behind."""
    with contextlib.closing(Cluster(4)) as made:
        made.nodes[0].add_users("alice", "carol")
        made.wait_well()
        behind = made.nodes[3]
        behind.stop()
        made.nodes[0].ctl("setting", "set", "xmpp.rate", "50MiB")
        Writer(made.nodes[0], "alice", 600, padding="x" * 40_000).finish()  # exceeds the cache
        for node in made.living():
            node.stop()
            node.start()
        leader = made.leader()
        former_id = node_id(leader)
        for table in leader.folder.glob("data/raftdb/*.sst"):
            flip_bit(table, 0.2)
        behind.spawn()
        wait_for("new ID", lambda: node_id(leader) != former_id, LIMIT_S)
        made.wait_well(LIMIT_S)


@case
def duplicate_stops_serving():
    made = cluster()
    original = made.followers()[0]
    former_id = node_id(original)
    chat(original, 300)
    copy = copy_data(original)
    with contextlib.closing(Server(name=original.name)) as clone:
        set_back(clone, copy)
        clone.start_blank()
        for node in (clone, original, made.leader()):
            wait_for(f"finding on {node.name}", lambda n=node: "duplicate of" in n.ctl(
                "check", "node", may_fail=True).stdout, LIMIT_S)
        says(made.leader().ctl("check", "node", may_fail=True), DEGRADED, clone.address)
        original.stop()  # the clone does not take its place
        time.sleep(6)
        with contextlib.suppress(ConnectionRefusedError):
            wire = Wire(clone, is_direct=True)
            wire.open()
            expect(stream_error(wire) in ("see-other-host", "system-shutdown"))
        original.start()
        made.wait_well()

        clone.kill()
        set_back(clone, copy)
        damage_log(clone)
        clone.spawn()
        clone.process.expect_end(DAMAGED, LIMIT_S)
        expect("this is a duplicate" in clone.tail(), clone.tail())
    expect(node_id(original) == former_id)
    made.wait_well()


@case
def removed_node_needs_a_token():
    made = cluster()
    node, other = made.followers()
    chat(node, 300)
    node.kill()
    other.insist("node", "remove", node.name, "--yes")
    made.wait_well()
    damage_log(node)
    node.start_blank()
    says(node.ctl("cluster", "status", may_fail=True), DEGRADED, "not initialised")
    expect(len(made.status(other)["nodes"]) == 2, made.status(other))
    node.stop()
    node.join(other)
    made.wait_well()


@case
def node_removed_while_down_never_serves_and_keeps_its_spool():
    with contextlib.closing(Cluster(3)) as made:
        *members, node = made.nodes
        members[0].add_users("alice", "bob")
        signed_in(node, "bob").leave()
        made.wait_well()
        for member in members:
            member.kill()
        alice = signed_in(node, "alice")
        alice.enable()
        alice.message(f"bob@{DOMAIN}", "only in the spool")
        alice.wait_acknowledged(1)
        node.kill()

        def start_members():
            for member in members:
                member.spawn()
            for member in members:
                member.wait_clients()

        def expect_no_start():
            node.log.write_text("")
            node.spawn()
            node.process.expect_end(DAMAGED)
            log = node.log.read_text()
            expect("this node was removed from the cluster" in log and '"messages":1,' in log, log)
            expect('"msg":"ready"' not in log, log)

        start_members()
        members[0].insist("node", "remove", node.name, "--yes")
        made.wait_well()
        expect_no_start()
        wait_for("report", lambda: any("refused a removed node" in m.tail() for m in members))
        for member in members:
            member.kill()
        expect_no_start()

        start_members()
        spool = (node.folder / "data/spool").read_bytes()
        node.forget_all()
        (node.folder / "data/spool").write_bytes(spool)
        node.join(members[0])
        bob = signed_in(members[0], "bob", has_presence=False)
        bob.send("<presence/>")
        bob.wait_message("only in the spool")


@case
def pair_stops_and_the_remedy_keeps_the_spool():
    with contextlib.closing(Cluster(2)) as made:
        intact, node = made.nodes
        intact.add_users("alice", "bob", "carol")
        made.wait_well()
        chat(node, 300)
        intact.kill()
        alice = signed_in(node, "alice")
        alice.enable()
        alice.message(f"bob@{DOMAIN}", "only in the spool")
        alice.wait_acknowledged(1)
        node.kill()
        damage_log(node)
        intact.start()
        node.spawn()
        node.process.expect_end(DAMAGED, LIMIT_S)
        expect("--recover-lost-majority" in node.tail() and "node join" in node.tail(), node.tail())

        intact.stop()
        subprocess.run([intact.build / "presenced", "--recover-lost-majority", intact.config,
                        "--confirm", DOMAIN], check=True, capture_output=True)
        intact.start()
        node.join(intact)
        bob = signed_in(intact, "bob", has_presence=False)
        bob.send("<presence/>")
        bob.wait_message("only in the spool")
        expect([m.findtext(CLIENT + "body") for _, m in bob.archive()] == ["only in the spool"])


@case
def single_node_stops():
    with contextlib.closing(Server().start()) as node:
        node.add_users("alice", "carol")
        chat(node, 1500)  # so that the damage, in the middle of the log, is behind the users
        node.kill()
        damage_log(node)
        node.spawn()
        node.process.expect_end(DAMAGED)
        expect("cluster restore" in node.tail() and not list(node.folder.glob("data/former-*")),
               node.tail())
        expect("--salvage" in node.tail() and "new Raft log" in offline(node, "--salvage"))
        node.start().ctl("user", "show", "alice")


def offline(node, verb, *options):
    done = subprocess.run([node.build / "presenced", verb, node.config, *options],
                          check=False, capture_output=True, text=True)
    expect(done.returncode == 0, done.stderr)
    return done.stdout


def delete_write_ahead_logs(node):
    for path in (node.folder / "data").rglob("*.log"):
        path.unlink()


@case
def a_single_node_notices_a_lost_log_and_begins_a_new_one():
    def salvage():
        node.spawn()
        node.process.expect_end(DAMAGED)
        expect("Start this node" in offline(node, "--salvage"))
        shutil.rmtree(next(node.folder.glob("data/damaged-*")))
        node.start()

    with contextlib.closing(Server().start()) as node:
        node.add_users("alice")
        node.stop()
        delete_write_ahead_logs(node)
        node.start().add_users("bob")
        node.stop()
        damage_log(node)
        salvage()
        node.add_users("carol")
        node.stop()
        shutil.rmtree(node.folder / "data/raftdb")
        salvage()
        node.add_users("dave")
        node.kill()
        for path in node.folder.glob("data/raftdb/*.log"):
            path.write_bytes(b"")
        salvage()
        for name in ("alice", "bob", "carol"):
            signed_in(node, name).leave()


@case
def a_restored_node_begins_a_new_log_from_its_staged_state():
    with contextlib.closing(Server().start()) as original, contextlib.closing(Server()) as node:
        backup = (original.folder / "backup", "--passphrase-file", original.folder / "passphrase")
        backup[2].write_text("correct horse battery staple\n")
        original.ctl("cluster", "backup", *backup)
        node.start_blank().ctl("cluster", "restore", *backup, "--isolated")
        node.wait_clients().add_users("alice")
        node.stop()
        for path in node.folder.glob("data/raftdb/*.sst"):
            path.unlink()
        offline(node, "--salvage")
        signed_in(node.start_blank().wait_clients(), "alice").leave()


@case
def all_nodes_lose_their_logs():
    with contextlib.closing(Cluster(3)) as made:
        first = made.nodes[0]
        first.add_users("alice")
        first.stop()
        first.start()
        made.wait_well()
        first.add_users("bob")
        made.wait_well()
        for node in made.nodes:
            node.kill()
            delete_write_ahead_logs(node)
        for node in made.nodes:
            node.spawn()
            wait_for("the loss", lambda node=node: "waiting to join again" in node.tail(), LIMIT_S)
        for node in made.nodes:
            expect("has lost synced writes" in node.log.read_text(), node.tail())
            node.kill()
        expect("--recover-lost-majority" in offline(first, "--salvage"))
        offline(first, "--recover-lost-majority", "--confirm", DOMAIN)
        first.start()
        signed_in(made.nodes[1].join(first), "alice").leave()


if __name__ == "__main__":
    sys.exit(cases.main(close))
