#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Users move between three peered clusters, over slow and cut links and across restores."""

import functools
import pathlib
import sys
import uuid

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from peering.moves import archived_body, arriving, give_archive, insert_users, move_of
from peering.peers import (RelayedServer, add_peer, back_up, link, peer, peers_of, restore_in_place,
                           subscribe, wait_drained, wait_state)
from people import bare, bodies, condition, fence, presence_of, presences, roster, sync
from release.released import PREVIOUS, released_build
from server import DOMAIN, PASSWORD, Cluster
from telephony.provisioning import ctl_json, findings
from wire import MAM, signed_in, stream_error

LIMIT_S = 120
STANZA_ID = "{urn:xmpp:sid:0}stanza-id"
nodes = []


def created(name):
    nodes.append(RelayedServer(name=name, pki=nodes[0].pki if nodes else None))
    return nodes[-1]


@functools.cache
def clusters():
    east, west, south = (created(name).start() for name in ("east", "west", "south"))
    for one, other in ((east, west), (east, south), (west, south)):
        peer(one, other)
    return east, west, south


def close():
    for node in reversed(nodes):
        node.close()


def new_user(node, role, messages=0):
    name = f"{role}{uuid.uuid4().hex[:6]}"
    node.add_users(name)
    give_archive(node, name, messages)
    wait_drained(node)
    return name


def has_account(node, name):
    return node.ctl("user", "show", name, may_fail=True).returncode == 0


def account_id(node, name):
    return ctl_json(node, "user", "show", name, "--entry")["uuid"]


def begin_move(source, name, target):
    """Starts a move that cannot end within the command's time limit. Returns the error."""
    done = source.ctl("user", "move", name, target.name, "--timeout", 1, may_fail=True)
    expect(done.returncode == 1 and "not moved yet" in done.stderr, done.stdout, done.stderr)
    return done.stderr


def wait_copying(source, name):
    wait_for("copied messages", lambda: int(move_of(source, name).get("itemCount", 0)) > 5, LIMIT_S)


def wait_ended(name, *sides):
    wait_for(f"end of {name}'s move", lambda: not any(move_of(n, name) for n in sides), LIMIT_S)
    for node in sides:
        wait_drained(node)


def archive_of(wire):
    return bodies(message for _, message in wire.archive())


def history(count):
    return [archived_body(n) for n in range(count)]


@case
def a_long_move_bounces_nothing_and_the_user_keeps_working():
    east, west, south = clusters()
    name = new_user(east, "mover", 1000)
    mover, alice = signed_in(east, name), signed_in(east, new_user(east, "alice"))
    grace, sam = (signed_in(node, new_user(node, node.name)) for node in (west, south))
    for contact in (alice, grace, sam):
        subscribe(mover, contact)
    former_id = account_id(east, name)
    east.ctl("setting", "set", "peering.queue_max", 100)
    link(east, west).rate = 4000
    begin_move(east, name, west)
    wait_copying(east, name)
    for n in range(10):
        alice.message(grace.jid, f"live {n}")
        grace.wait_message(f"live {n}", LIMIT_S)
    mover.enable(is_resumable=False)
    sam.message(bare(name), "during the move")
    mover.wait_message("during the move")
    mover.send(f"<a xmlns='urn:xmpp:sm:3' h='{mover.received}'/>")
    mover.message(sam.jid, "still here")
    sam.wait_message("still here")
    expect(move_of(east, name)["state"] == "copying" and move_of(west, name)["state"] == "incoming")
    expect(not has_account(west, name))

    link(east, west).rate = 0
    expect(stream_error(mover, LIMIT_S) != "nothing")
    for contact in (alice, grace, sam):
        presence_of(contact, mover.jid, "unavailable")
    wait_ended(name, east, west)
    expect(not has_account(east, name) and account_id(west, name) == former_id)
    moved = arriving(west, name)
    for contact in (alice, grace, sam):
        presence_of(contact, moved.jid)
    expect(archive_of(moved) == [*history(1000), "during the move", "still here"])
    expect(not [e for e in sync(alice) if e.get("type") == "error"])
    east.ctl("setting", "set", "peering.queue_max", 100000)


@case
def every_message_to_a_moving_user_arrives_or_bounces():
    east, west, south = clusters()
    name = new_user(east, "mover", 100)
    senders = [signed_in(node, new_user(node, node.name)) for node in (east, west, south)]
    sent = []

    def write():
        for sender in senders:
            sent.append(sender.message(bare(name), f"n{len(sent)}", f"n{len(sent)}"))
        return not move_of(east, name)

    link(east, west).rate = 5000
    begin_move(east, name, west)
    write()
    link(east, west).rate = 0
    wait_for("end of the move", write, LIMIT_S)
    moved, seen = arriving(west, name), []

    def is_accounted_for():
        seen.extend(bodies(sync(moved)))
        seen.extend(e.get("id") for s in senders for e in sync(s) if e.get("type") == "error")
        return len(seen) >= len(sent)

    wait_for("every message or its error", is_accounted_for, LIMIT_S)
    expect(sorted(seen) == sorted(sent), seen)


@case
def a_pending_move_is_listed_and_can_be_cancelled():
    east, west, _ = clusters()
    name = new_user(east, "mover")
    mover = signed_in(east, name)
    link(west, east).cut()
    expect("waits for peer west to accept the user" in begin_move(east, name, west))
    expect(move_of(east, name)["state"] == "offered")
    expect("waits for peer west" in east.ctl("user", "show", name).stdout)
    expect(bare(name) in east.ctl("peer", "moves").stdout)
    checked = ctl_json(east, "check", "peers")["findings"]
    expect([f for f in checked if f["id"] == "peers.moves" and bare(name) in f["seen"]], checked)
    wait_for("the offer", lambda: move_of(west, name), LIMIT_S)
    expect("cancelled" in east.ctl("user", "cancel-move", name).stdout)
    link(west, east).heal()
    wait_ended(name, east, west)
    sync(mover)  # its session has not ended
    expect(has_account(east, name) and not has_account(west, name))
    again = east.ctl("user", "cancel-move", name, may_fail=True)
    expect(again.returncode == 1 and "no move is pending" in again.stderr, again.stderr)


@case
def the_account_cannot_change_here_until_the_peer_has_confirmed():
    east, west, _ = clusters()
    name = new_user(east, "mover", 100)
    link(east, west).rate = 2000
    begin_move(east, name, west)
    wait_copying(east, name)
    link(west, east).cut()
    link(east, west).rate = 0
    wait_for("hand-over", lambda: move_of(east, name)["state"] == "sent", LIMIT_S)
    for command in (
        ("user", "disable", name),
        ("user", "passwd", name, "--password-stdin"),
        ("user", "remove", name, "--yes"),
        ("user", "rename", name, f"{name}2"),
        ("archive", "keep", "hold", name),
        ("user", "cancel-move", name),
    ):
        done = east.ctl(*command, stdin="another long password 1", may_fail=True)
        expect(done.returncode == 1, command, done.stdout, done.stderr)
    link(west, east).heal()
    wait_ended(name, east, west)
    expect(archive_of(signed_in(west, name)) == history(100) and not has_account(east, name))


@case
def a_cancelled_copy_leaves_nothing_for_the_next_move():
    east, west, _ = clusters()
    name = new_user(east, "mover", 500)
    link(east, west).rate = 5000
    begin_move(east, name, west)
    wait_for("copied messages", lambda: int(move_of(west, name).get("itemCount", 0)) > 5, LIMIT_S)
    west.ctl("user", "cancel-move", bare(name))
    wait_ended(name, east, west)
    link(east, west).rate = 0
    east.ctl("user", "move", name, "west")
    expect(archive_of(signed_in(west, name)) == history(500))


@case
def a_moved_account_is_enabled_where_it_was_listed_without_im():
    east, west, _ = clusters()
    name = f"listed{uuid.uuid4().hex[:6]}"
    east.ctl("user", "add", name, "--password-stdin", stdin=PASSWORD.format(name))
    west.ctl("user", "add", name, "--im-enabled=false", "--department", "Sales")
    former_id = account_id(east, name)
    east.ctl("user", "move", name, "west")
    signed_in(west, name).leave()
    entry = ctl_json(west, "user", "show", name, "--entry")
    expect((entry["uuid"], entry["department"], entry["imEnabled"]) == (former_id, "Sales", True))


@case
def a_move_deletes_pubsub_nodes_only_with_force():
    east, _, _ = clusters()
    name, alice_name = new_user(east, "mover"), new_user(east, "alice")
    mover, alice = signed_in(east, name), signed_in(east, alice_name)
    owner = f"<affiliation jid='{bare(alice_name)}' affiliation='owner'/>"
    for wire, suffix, request in (
        (mover, "", "<create node='alone'/>"),
        (mover, "", "<create node='shared'/>"),
        (mover, "#owner", f"<affiliations node='shared'>{owner}</affiliations>"),
        (alice, "", "<create node='followed'/>"),
        (mover, "", f"<subscribe node='followed' jid='{bare(name)}'/>"),
    ):
        query = f"<pubsub xmlns='http://jabber.org/protocol/pubsub{suffix}'>{request}</pubsub>"
        expect(condition(wire.ask(query, "set", f"pubsub.{DOMAIN}")) == "iq result", request)
    for options in (["--dry-run"], []):
        refused = east.ctl("user", "move", name, "west", *options, may_fail=True)
        expect(refused.returncode == 1 and "no other owner: alone\n" in refused.stderr, refused)
        warnings = east.ctl("user", "move", name, "west", "--force", *options).stderr
        expect("no other owner: alone\n" in warnings, warnings)


def query_after(wire, archive_id):
    return wire.ask(
        "<query xmlns='urn:xmpp:mam:2'><set xmlns='http://jabber.org/protocol/rsm'>"
        f"<after>{archive_id}</after></set></query>",
        "set",
    )


@case
def an_archive_id_from_before_a_move_names_no_other_message():
    east, west, _ = clusters()
    name = new_user(east, "mover", 20)
    wire = signed_in(east, name)
    earlier = [archive_id for archive_id, _ in wire.archive()]
    for source, target in ((east, west), (west, east)):
        wire.leave()
        source.ctl("user", "move", name, target.name)
        wire = signed_in(target, name)
        now = [archive_id for archive_id, _ in wire.archive()]
        # A bare index is what another cluster may have given out for another message.
        for archive_id in (*earlier, *(one.partition("-")[0] for one in now)):
            expect(condition(query_after(wire, archive_id)) == "item-not-found", archive_id)
        expect(query_after(wire, now[-1]).find(MAM + "fin") is not None)
        earlier += now
    signed_in(east, new_user(east, "alice")).message(bare(name), "new")
    live_id = wire.wait_message("new").find(STANZA_ID).get("id")
    expect([archive_id for archive_id, _ in wire.archive(behind=earlier[-1])] == [live_id])


@case
def chat_and_presence_do_not_wait_for_the_directory():
    """The directory would need a minute on this link."""
    large, small = created("large").start(), created("small").start()
    large.add_users("alice")
    small.add_users("grace")
    insert_users(large, "user", 2000)
    link(large, small).rate = 8000
    add_peer(large, small)

    def known(node, name):
        return peers_of(node)[name].get("userCount", 0)

    wait_for("first users", lambda: known(small, "large") > 20 and known(large, "small"), LIMIT_S)
    alice, grace = signed_in(large, "alice"), signed_in(small, "grace")
    subscribe(alice, grace)
    alice.send("<presence><show>dnd</show></presence>")
    grace.until(lambda e: e.findtext("{jabber:client}show") == "dnd", LIMIT_S)
    expect(not presences(fence(alice, grace, LIMIT_S), kind="unavailable"))
    expect(known(small, "large") < 2000 and peers_of(small)["large"]["state"] == "syncing")
    link(large, small).rate = 0
    wait_for("all users", lambda: known(small, "large") == 2001, LIMIT_S)
    for node in (large, small):
        node.stop()


@case
def a_user_whom_a_restore_lost_is_named_and_recovered():
    east, west, _ = clusters()
    name, removed = new_user(east, "mover", 10), new_user(east, "removed")
    mover, alice = signed_in(east, name), signed_in(east, new_user(east, "alice"))
    subscribe(mover, alice)
    former_id = account_id(east, name)
    exported = east.folder / "export.xml"
    east.ctl("archive", "export", exported, name)
    backup = back_up(west)
    for user in (name, removed):
        east.ctl("user", "move", user, "west")
    west.ctl("user", "remove", removed, "--yes")
    wait_drained(west)
    expect("peers.lost" not in findings(east, "peers"))
    restore_in_place(west, backup)
    wait_for("lost user", lambda: move_of(east, name).get("state") == "lost", LIMIT_S)
    lost = findings(east, "peers")["peers.lost"]
    expect(bare(name) in lost and bare(removed) not in lost, lost)

    east.ctl("user", "cancel-move", name)
    east.ctl("user", "import", exported, "--format", "xep0227", "--merge")
    east.ctl("user", "passwd", name, "--password-stdin", stdin=PASSWORD.format(name))
    expect("peers.lost" not in findings(east, "peers") and account_id(east, name) == former_id)
    back = arriving(east, name)
    presence_of(alice, back.jid)
    expect(roster(back)[alice.jid.partition("/")[0]].get("subscription") == "both")
    expect(archive_of(back) == history(10))
    for node in clusters():
        for other in peers_of(node):
            wait_state(node, other, "up", LIMIT_S)


@case
def an_account_in_two_clusters_is_named_also_after_a_rename():
    east, west, _ = clusters()
    same, renamed = new_user(east, "same", 5), new_user(east, "renamed")
    backup = back_up(east)
    for name in (same, renamed):
        east.ctl("user", "move", name, "west")
    west.ctl("user", "rename", renamed, f"{renamed}2")
    restore_in_place(east, backup)

    def named():
        checked = ctl_json(east, "check", "peers", "users")["findings"]
        text = " ".join(
            f["seen"] for f in checked if f["id"] in ("peers.duplicates", "users.peers")
        )
        return [name for name in (same, renamed) if bare(name) in text]

    wait_for("both duplicates", lambda: named() == [same, renamed], LIMIT_S)
    for name in (same, renamed):
        east.ctl("user", "remove", name, "--yes")
    wait_drained(east)
    expect(not named() and has_account(west, f"{renamed}2"))
    expect(archive_of(signed_in(west, same)) == history(5))


@case
def a_restore_of_either_side_during_the_copy_loses_nothing():
    east, west, _ = clusters()
    for restored in (west, east):
        name = new_user(east, "mover", 3000)
        link(east, west).rate = 10000
        begin_move(east, name, west)
        wait_copying(east, name)
        backup = back_up(restored)
        copied = int(move_of(east, name)["itemCount"])
        wait_for(
            "more copied messages",
            lambda name=name, copied=copied: int(move_of(west, name)["itemCount"]) > copied + 100,
            LIMIT_S,
        )
        restore_in_place(restored, backup)
        link(east, west).rate = 0
        wait_ended(name, east, west)
        expect(has_account(east, name) and not has_account(west, name))
        wait_state(east, "west", "up", LIMIT_S)
        east.ctl("user", "move", name, "west")
        expect(archive_of(signed_in(west, name)) == history(3000))


class Site(Cluster):
    def fresh(self, name=None, **options):
        self.nodes.append(created(name or f"site{len(self.nodes) + 1}"))
        return self.nodes[-1]


@case
def a_move_continues_under_a_new_leader_and_after_an_outage():
    site, far = Site(3), created("far").start()
    peer(site.nodes[0], far)
    name = new_user(site.nodes[0], "mover", 3000)
    far.relay.rate = 20000
    leader, other = site.leader(), site.followers()[0]
    begin_move(other, name, far)
    wait_copying(other, name)
    leader.kill()
    far.relay.cut()
    wait_state(other, "far", "down", LIMIT_S)
    wait_for("warning", lambda: bare(name) in findings(other, "peers").get("peers.moves", ""))
    far.relay.rate = 0
    far.relay.heal()
    wait_ended(name, other, far)
    expect(archive_of(signed_in(far, name)) == history(3000))


@case
def a_user_moves_to_the_previous_release_and_back():
    new, old = created("new").start(), created("old")
    old.build = released_build(PREVIOUS)
    peer(new, old.start())
    name = new_user(new, "mover", 300)
    mover, alice = signed_in(new, name), signed_in(new, new_user(new, "alice"))
    subscribe(mover, alice)
    new.ctl("setting", "set", "peering.queue_max", 100)
    for source, target in ((new, old), (old, new)):
        source.ctl("user", "move", name, target.name)
        presence_of(alice, mover.jid, "unavailable")
        mover = arriving(target, name)
        presence_of(alice, mover.jid)
        expect(archive_of(mover) == history(300) and not has_account(source, name))
    expect("peers.lost" not in findings(new, "peers"))


if __name__ == "__main__":
    sys.exit(cases.main(close))
