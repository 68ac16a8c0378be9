#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Nodes are set back to old copies, or cloned. No acknowledged message is deleted in silence."""
import contextlib
import pathlib
import shutil
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from clusterwork import DEGRADED, OK, Writer, says
from failover.named_network import NamedCluster
from failover.pairs import (LIMIT_S, archive, node_id, recover, set_up, status, take_over,
                            wait_diverged, wait_rejoined, wait_whole)
from faults.disk_faults import copy_data, set_back
from occupant import create, hear, say
from server import DOMAIN, PASSWORD, Cluster, Server
from telephony.provisioning import findings
from wire import CLIENT, can_sign_in, signed_in

UNUSABLE = 3  # exit status of presenced
WAITS = "has the only vote, but refuses changes"


def write(node, count, word):
    Writer(node, "alice", count, padding=f" {word}").finish(LIMIT_S)
    return [f"alice {n} {word}" for n in range(1, count + 1)]


def wait_status(node, text):
    wait_for(text, lambda: text in status(node).stderr, LIMIT_S)


def expect_archives(nodes, texts):
    for node in nodes:
        wait_for(f"the messages at {node.name}",
                 lambda at=node: sorted(archive(at, "carol")) == sorted(texts), LIMIT_S)


@contextlib.contextmanager
def reverted_pair(stops_first):
    """n2 is set back to a cold snapshot from when it was the only voter. Both nodes are off."""
    with contextlib.closing(Cluster(2)) as made:
        n1, n2 = set_up(made).nodes
        n1.stop()
        n2.stop()
        copy = copy_data(n2)
        wait_whole(made)
        newer = write(n1, 30, "newer")
        for node in sorted(made.nodes, key=lambda node: node.name != stops_first):
            node.stop()
        set_back(n2, copy)
        yield made, newer


def is_enabled(node, user):
    return can_sign_in(node, user, PASSWORD.format(user))


def join_again(made, node, other):
    """Step 3 of "Diverged nodes" in pair.md."""
    former_id = node_id(node)
    node.stop()
    for path in (node.folder / "data").iterdir():
        if path.name not in ("spool", "uploads"):
            shutil.rmtree(path) if path.is_dir() else path.unlink()
    wait_rejoined(made, node.join(other), former_id)


def back_up(node):
    source = (node.folder / "other.backup", "--passphrase-file", node.folder / "passphrase")
    source[2].write_text("correct horse battery staple\n")
    node.ctl("cluster", "backup", *source)
    return source


@case
def an_old_only_voter_serves_from_the_spool_until_its_partner_runs():
    """If the partner has no vote, it must take over."""
    for stops_first in ("n1", "n2"):
        with reverted_pair(stops_first) as (made, newer):
            n1, n2 = made.nodes
            former_id = node_id(n2)
            wait_status(n2.start(), WAITS)
            says(status(n2), DEGRADED, "presencectl node takeover n1")
            expect(WAITS in findings(n2, "raft")["raft.quorum"])
            spooled = write(n2, 60, "spooled")
            n2.stop()
            n2.start()
            n1.spawn()
            if stops_first == "n1":
                for node in made.nodes:
                    wait_status(node, "n2 was set back to an old copy, and n1 has newer data")
                says(status(n2), DEGRADED, "on n1, run: presencectl node takeover n2")
                says(n1.ctl("node", "takeover", "n2", "--yes"), OK, "full service")
            wait_rejoined(made, n2, former_id)
            expect_archives(made.nodes, newer + spooled)


@case
def the_messages_of_a_diverged_node_return_by_a_restore():
    """The steps of "Diverged nodes" in pair.md."""
    with reverted_pair("n1") as (made, newer):
        n1, n2 = made.nodes
        says(take_over(n2.start(), n1), OK, "full service")
        texts = newer + write(n2, 200, "alone")
        n2.stop()
        n2.start()
        n1.start()
        wait_diverged(made.nodes)
        expect(len(archive(n1, "carol")) == len(newer))

        texts += write(n1, 5, "spooled")
        source = back_up(n1)
        join_again(made, n1, n2)
        expect("diverged" not in status(n2).stderr)
        for _ in range(2):
            n2.ctl("backup", "restore", *source, "--since", "2020-01-01")
            expect_archives(made.nodes, texts)
            expect(sorted(archive(n2, "alice")) == sorted(texts))


@case
def a_backup_without_a_quorum_has_the_end_of_the_log():
    """The node has crashed before it has stored the last changes in its state."""
    with contextlib.closing(Cluster(2)) as made, contextlib.closing(Server(name="spare")) as spare:
        n1, n2 = set_up(made).nodes
        copy = copy_data(n1)
        flushed = write(n2, 5, "flushed")
        n2.flush()
        n2.ctl("user", "disable", "bob")
        newer = flushed + write(n2, 200, "newer")
        n2.kill()
        set_back(n1, copy)
        says(take_over(n1.start(), n2), OK)
        n2.start()
        wait_diverged(made.nodes)
        applied = archive(n2, "carol")
        source = back_up(n2)
        expect(len(applied) < len(newer) and archive(n2, "carol") == applied, len(applied))
        join_again(made, n2, n1)
        n2.ctl("backup", "restore", *source, "--since", "2020-01-01")
        expect_archives(made.nodes, newer)

        spare.start_blank().ctl("cluster", "restore", *source, "--isolated")
        expect(archive(spare.wait_clients(), "carol") == newer and not is_enabled(spare, "bob"))
        says(spare.ctl("audit"), OK, "SetDisabled")


@case
def users_who_are_created_again_get_their_messages():
    def send(node, sender, recipient):
        wire = signed_in(node, sender)
        wire.enable()
        wire.message(f"{recipient}@{DOMAIN}", f"{sender} to {recipient}")
        wire.wait_acknowledged(1)
        wire.leave()

    with reverted_pair("n1") as (made, _):
        n1, n2 = made.nodes
        copy = copy_data(n2)
        says(take_over(n2.start(), n1), OK)
        n2.add_users("dan", "eve", "fay")
        for recipient in ("eve", "fay", "bob"):
            send(n2, "dan", recipient)
        n2.ctl("user", "rename", "fay", "faye")
        source = back_up(n2)
        set_back(n2, copy)
        says(take_over(n2.start(), n1), OK)
        n2.add_users("dan", "eve", "faye")
        for _ in range(2):
            n2.ctl("backup", "restore", *source, "--since", "2020-01-01")
            found = {user: archive(n2, user) for user in ("dan", "eve", "faye", "bob")}
            expect(found == {"dan": ["dan to eve", "dan to fay", "dan to bob"],
                             "eve": ["dan to eve"], "faye": ["dan to fay"],
                             "bob": ["dan to bob"]}, found)


@case
def a_restore_from_the_other_side_respects_purges_and_copies():
    with reverted_pair("n1") as (made, _):
        n1, n2 = made.nodes
        spooled = write(n2.start(), 3, "spooled")
        n2.stop()
        copy = copy_data(n2)
        says(take_over(n2.start(), n1), OK)
        lost = write(n2, 5, "lost")
        source = back_up(n2)
        set_back(n2, copy)
        says(take_over(n2.start(), n1), OK)
        expect_archives([n2], spooled)  # a purge does not reach the spool
        n2.ctl("archive", "purge", "alice", "--erase", "--yes")
        n2.ctl("backup", "restore", *source, "--since", "2020-01-01")
        expect_archives([n2], spooled + lost)
        expect((left := archive(n2, "alice")) == [], left)


@case
def a_majority_that_was_set_back_overwrites_nothing():
    with contextlib.closing(Cluster(3)) as made:
        *reverted, intact = made.nodes
        intact.add_users("alice", "carol")
        alice = signed_in(intact, "alice")
        room = create(alice, persistentroom="1")
        made.wait_well()
        copies = [copy_data(node) for node in reverted]
        newer = write(intact, 30, "newer")
        say(alice, room, "in the room")
        hear(alice, room, "in the room")
        intact.stop()
        for node, copy in zip(reverted, copies, strict=True):
            set_back(node, copy)
        for node in reverted:
            node.spawn()
        other = write(reverted[0].wait_clients(), 100, "other")
        intact.start()
        wait_diverged(made.nodes)
        expect(archive(intact, "carol") == newer)
        reverted[0].ctl("backup", "restore", *back_up(intact), "--since", "2020-01-01")
        expect_archives(reverted, newer + other)
        reader = signed_in(reverted[0], "alice", "reader")
        reader.send(f"<iq type='set' id='mam' to='{room}'><query xmlns='urn:xmpp:mam:2'/></iq>")
        reader.until(lambda stanza: stanza.findtext(f".//{CLIENT}body") == "in the room")


@case
def different_states_in_a_pair_fail_the_check():
    with contextlib.closing(Cluster(2)) as made:
        _, n2 = set_up(made).nodes
        n2.stop()
        n2.environment["PRESENCED_FAULTS"] = "statedb.put=1"
        n2.start()
        wait_diverged(made.nodes)
        for node in made.nodes:
            says(node.ctl("check", "node", may_fail=True), DEGRADED, "different hashes")


@case
def kept_files_become_a_backup():
    """The steps of "Kept files" in pair.md. The partner's log is lost, so it cannot compare."""
    with contextlib.closing(Cluster(2)) as made, contextlib.closing(Server(name="n2")) as spare:
        n1, n2 = set_up(made).nodes
        copy, former_id = copy_data(n1), node_id(n2)
        newer = write(n2, 30, "newer")
        n1.kill()
        n2.stop()
        set_back(n1, copy)
        says(take_over(n1.start(), n2), OK)
        former = n2.folder / f"data/former-{former_id.strip()}"
        (former / "cluster").mkdir(parents=True)
        (former / "cluster/reason").write_text("the log was set back")
        n2.spawn()
        wait_rejoined(made, n2, former_id)
        wait_for("finding", lambda: "cluster lacks" in findings(n2, "disk").get("disk.former", ""))

        (spare.folder / "data").mkdir(exist_ok=True)
        for name in ("raftdb", "statedb"):
            shutil.copytree(former / name, spare.folder / "data" / name)
        (spare.folder / "data/node-id").write_text(former_id)
        says(recover(spare, "--confirm", DOMAIN), OK)
        n1.ctl("backup", "restore", *back_up(spare.start_blank().wait_clients()), "--since",
               "2020-01-01")
        expect_archives(made.nodes, newer)


@case
def both_full_nodes_are_set_back_beside_a_witness():
    with contextlib.closing(Cluster(2)) as made:
        n1, n2 = made.nodes
        witness = made.add(role="witness")
        n1.add_users("alice", "carol")
        made.wait_well()
        older = write(n1, 10, "older")
        for node in (n1, n2):
            node.stop()
        copies = [copy_data(node) for node in (n1, n2)]
        for node in (n1, n2):
            node.spawn()
        made.wait_well(LIMIT_S)
        write(n1, 10, "erased")
        time.sleep(3)  # the witness stores their positions within 2 s
        n1.stop()
        n2.stop()
        for node, copy in zip((n1, n2), copies, strict=True):
            set_back(node, copy)
            node.spawn()
            wait_for("the wait", lambda at=node: "waiting to join again" in at.tail(), LIMIT_S)
        wait_status(witness, "on a full node")
        n1.kill()
        says(recover(n1, "--confirm", DOMAIN), OK)
        expect(archive(n1.start(), "carol") == older)


@case
def a_clone_at_a_new_address_needs_a_confirmation():
    with contextlib.closing(Cluster(2)) as made, contextlib.closing(Server(name="n2")) as clone:
        n1, n2 = set_up(made).nodes
        copy, former_id = copy_data(n2), node_id(n2)
        texts = write(n2, 30, "newer")
        n2.stop()
        set_back(clone, copy)
        clone.spawn()
        wait_for("refusal", lambda: "--confirm-move" in clone.tail(), LIMIT_S)
        wait_whole(made)
        clone.process.expect_end(UNUSABLE, LIMIT_S)  # it is a duplicate now
        expect(node_id(n2) == former_id == node_id(clone))

        def confirm(node):
            return subprocess.run([node.build / "presenced", "--confirm-move", node.config],
                                  capture_output=True, text=True, check=False)

        says(confirm(n2), 1, "not waiting to join again")
        n2.stop()
        says(confirm(clone), OK, "may take the place of n2")
        clone.spawn()
        wait_for("new ID", lambda: node_id(clone) != former_id, LIMIT_S)
        expect_archives([clone.wait_clients()], texts)


@case
def a_node_that_its_host_name_leads_to_needs_no_confirmation():
    with contextlib.closing(NamedCluster()) as made:
        n1, n2 = made.add(), made.add()
        set_up(made).wait_names_stored()
        copy, former_id = copy_data(n2), node_id(n2)
        texts = write(n2, 30, "newer")
        n2.stop()
        set_back(n2, copy)
        made.renumber({n2: made.network.new_address()})
        n2.spawn()
        wait_rejoined(made, n2, former_id)
        expect_archives([n1, n2], texts)
        signed_in(n2, "bob").leave()
        wait_for("removal of the old files", lambda: not list(n2.folder.glob("data/former-*")))


if __name__ == "__main__":
    sys.exit(cases.main())
