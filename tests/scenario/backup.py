#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What is left when everything is gone, or nearly: a backup taken while people write becomes a new
cluster; and one node goes on without the others."""
import json
import pathlib
import shutil
import stat
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
import clusterwork
from cases import case, expect, wait_for
from clusterwork import REFUSED, USAGE, Writer, cluster, online, says
from occupant import create, entered, hear, say
from people import bare, roster
from server import DOMAIN, Server
from wire import CLIENT, SM, Wire, signed_in

MESSAGES = 1500  # of each writer
NOT_CONFIRMED, DAMAGED = 2, 3  # exit codes of presenced
others = []  # servers beside the cluster
folder = None  # of backups and passphrases


def close():
    for server in others:
        server.close()
    clusterwork.close()


def secret(name, text):
    path = folder / name
    path.write_text(f"{text}\n")
    return ("--passphrase-file", path)


def blank():
    """A new node that belongs to nobody, with certificates of its own."""
    others.append(Server(name="fresh"))
    return others[-1].start_blank()


def texts(wire, with_jid=None):
    return [m.findtext(CLIENT + "body") for _, m in wire.archive(with_jid)]


def well_known_cluster():
    """The cluster with contacts, a room and a setting. Returns the room."""
    global folder
    made = cluster()
    first = made.nodes[0]
    folder = first.folder
    alice = signed_in(first, "alice", "maker")
    room = create(alice, "alice", persistentroom=1, roomname="Tea")
    say(alice, room, "said in the room")
    hear(alice, room, "said in the room")
    alice.leave()
    first.ctl("setting", "set", "inbox.max", "77777")
    return made, room


def fails(node, verb, path, options, words):
    says(node.ctl("cluster", verb, path, *options, may_fail=True), REFUSED, words)


# ---- Backup and restore


@case
def backup_becomes_a_cluster():
    """Taken of a follower while two write. Whoever was told that a message is safe before it began
    finds it in the new cluster; nobody is taken for a client or a node of the former one."""
    made, room = well_known_cluster()
    node = made.followers()[0]
    node.ctl("team", "join", "crew", "bob")
    node.ctl("room", "add", "deck", "alice", "--members-only", "--team", "crew")
    node.ctl("archive", "keep", "hold", f"deck@conference.{DOMAIN}")
    held = online(made.nodes[0], "alice", "held")
    writers = [Writer(n, u, MESSAGES) for n, u in zip(made.nodes, ("alice", "bob"))]
    wait_for("messages", lambda: all(w.h > 100 for w in writers), 30)
    known = [w.h for w in writers]
    path, options = folder / "all.backup", secret("good", "correct horse battery staple")
    told = node.ctl("cluster", "backup", path, *options)
    says(told, 0, DOMAIN, "3 users", "as of entry")
    expect(stat.S_IMODE(path.stat().st_mode) == 0o600, oct(path.stat().st_mode))
    expect(not list(folder.glob("all.backup.*")), "something is left beside it")
    for writer in writers:
        writer.finish()
    says(node.ctl("cluster", "backup", path, *options, may_fail=True), USAGE, "already exists")
    says(node.ctl("cluster", "verify", path, *options), 0, "verified", DOMAIN, "3 users")
    late = signed_in(made.nodes[0], "alice", "late")
    late.ask(f"<query xmlns='jabber:iq:roster'><item jid='{bare('carol')}'/></query>", "set")
    version = late.ask("<query xmlns='jabber:iq:roster' ver=''/>")[0].get("ver")

    says(node.ctl("cluster", "backup", "-", *options, may_fail=True), USAGE, "standard output")
    refuse_what_is_no_backup(path, options)
    fresh = blank()
    fails(node, "restore", path, options, f"already initialised for {DOMAIN}")
    says(fresh.ctl("cluster", "restore", path, *options), 0, "restored", "3 users")
    fresh.is_formed = True
    fresh.wait_clients()
    look_at_restored(fresh, room, known, held, version)
    fails(fresh, "restore", path, options, f"already initialised for {DOMAIN}")
    fresh.kill()
    look_at_restored(fresh.start(), room, known, held, version)
    others.append(Server(name="second", pki=fresh.pki))
    second = others[-1].join(fresh)
    expect("said in the room" in entered_history(second, room), "the second node has it not")
    made.wait_well()  # the former cluster has noticed nothing
    names = {n["name"] for n in made.status()["nodes"]}
    expect(names == {n.name for n in made.nodes}, names)


def refuse_what_is_no_backup(path, options):
    """Each is refused, and the node is as blank as before."""
    node, whole = blank(), path.read_bytes()
    fails(node, "restore", path, secret("bad", "wrong horse"), "wrong passphrase")
    says(node.ctl("cluster", "restore", path, may_fail=True), USAGE, "--passphrase-file")
    turned = bytearray(whole)
    turned[len(whole) // 2] ^= 1
    later = bytearray(whole)
    later[8] = 2
    for name, content, words in (("turned", turned, "damaged or truncated"),
                                 ("cut", whole[:-20], "damaged or truncated"),
                                 ("longer", whole + b"x", "damaged or truncated"),
                                 ("later", later, "created by a newer version"),
                                 ("other", b"x" * 100, "is not a backup")):
        broken = folder / name
        broken.write_bytes(content)
        fails(node, "restore", broken, options, words)
        fails(node, "verify", broken, options, words)
    told = json.loads(node.ctl("cluster", "status", "-o", "json", may_fail=True).stdout)
    expect(not told.get("isInitialised"), told)
    node.ctl("cluster", "init", "--domain", DOMAIN)  # it may still become a cluster of its own


def entered_history(node, room):
    carol = signed_in(node, "carol")
    found = [m.findtext(CLIENT + "body") for m in entered(carol, room, "carol").history]
    carol.leave()
    return found


def look_at_restored(node, room, known, held, version):
    """Everything that people had is there, and nothing of the former cluster's nodes."""
    names = [n["name"] for n in json.loads(node.ctl(
        "cluster", "status", "-o", "json", may_fail=True).stdout)["nodes"]]
    expect(names == [node.name], "nodes:", names)
    says(node.ctl("setting", "get", "inbox.max"), 0, "77777")
    alice = signed_in(node, "alice")
    expect(set(roster(alice)) == {bare("bob")}, "contacts:", set(roster(alice)))
    answer = alice.ask(f"<query xmlns='jabber:iq:roster' ver='{version}'/>")
    expect(answer.get("type") == "result" and len(answer) == 1, "a roster of the future is taken")
    alice.leave()
    carol = signed_in(node, "carol")
    for user, h in zip(("alice", "bob"), known):
        had = texts(carol, bare(user))
        expect(had[:h] == [f"{user} {n}" for n in range(1, h + 1)], user, h, "but", len(had))
    carol.leave()
    expect("said in the room" in entered_history(node, room), "the room has forgotten")
    says(node.ctl("room", "list", "--user", "bob"), 0, "on hold", "member, team crew")
    former = Wire(node, is_direct=True)
    former.login("alice")
    answer = former.resume(held.sm_id, held.received)
    expect(answer.tag == SM + "failed", "a stream of the former cluster goes on")
    former.cut()


# ---- A lost majority


def recover(node, *options):
    return subprocess.run([node.build / "presenced", "--recover-lost-majority", node.config,
                           *options], capture_output=True, text=True, timeout=60, check=False,
                          stdin=subprocess.DEVNULL)


@case
def one_node_goes_on():
    """Two of three are lost for good. The third goes on with all that it had; the lost ones, started
    again by mistake, end and stay away until they join as new nodes."""
    made = cluster()
    for writer in [Writer(n, u, 200, "bob") for n, u in zip(made.nodes, ("alice", "carol"))]:
        writer.finish()
    made.wait_well()  # so that each has all
    left, *lost = made.nodes
    lost_id = (lost[0].folder / "data/node-id").read_text()
    for node in lost:
        node.kill()
    says(recover(left, "--confirm", DOMAIN), 1, "open in another process")
    left.kill()
    told = recover(left)
    says(told, NOT_CONFIRMED, "n2", "n3", "WHAT MAY BE LOST", "not confirmed", DOMAIN)
    says(recover(left, "--confirm", "other.test"), NOT_CONFIRMED, "nothing was changed")
    says(recover(left, "--confirm", DOMAIN), 0, f"n1 is now the only node of the cluster {DOMAIN}")
    left.start()
    bob = signed_in(left, "bob")
    for user in ("alice", "carol"):
        had = texts(bob, bare(user))
        expect(had[-200:] == [f"{user} {n}" for n in range(1, 201)], user, len(had))
    bob.leave()
    left.ctl("user", "add", "dave", "--password-stdin", stdin="4 owls fly\n")  # it leads

    for node in lost:  # both at once: they would be a majority
        node.spawn()
    for node in lost:
        node.process.expect_end(DAMAGED)
        expect("this node was removed by a lost-majority recovery" in node.tail(), node.tail())
    left.kill()
    lost[0].spawn()  # also while nobody is there to tell it
    lost[0].process.expect_end(DAMAGED)
    left.start()
    for node in lost:
        shutil.rmtree(node.folder / "data")
        node.join(left)
    made.wait_well()
    expect((lost[0].folder / "data/node-id").read_text() != lost_id, "the same node again")
    lost[0].ctl("user", "show", "dave")
    says(recover(lost[1]), 1, "open in another process")


if __name__ == "__main__":
    sys.exit(cases.main(close))
