#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Peer clusters compare users and subscriptions after a restore, and follow accounts."""

import functools
import json
import pathlib
import shutil
import sys
import uuid
from concurrent import futures
from contextlib import closing

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
import occupant
from cases import case, expect, wait_for
from peering.peers import (LIMIT_S, RelayedServer, add_peer, back_up, link, peer, peers_of,
                           restore_in_place, subscribe, wait_drained, wait_state)
from people import bare, condition, presence_of, presences, push_of, roster, settled
from server import PASSWORD, old_default
from wire import signed_in

nodes = []


@functools.cache
def pair():
    for name in ("east", "west"):
        nodes.append(RelayedServer(name=name, pki=nodes[0].pki if nodes else None))
        nodes[-1].start()
    peer(*nodes)
    return nodes


def settle():
    east, west = pair()
    for node, other in ((east, west), (west, east)):
        wait_state(node, other.name, "up")
        wait_drained(node)


def add_user(node, name=None):
    name = name or f"{node.name}{uuid.uuid4().hex[:6]}"
    node.ctl("user", "add", name, "--password-stdin", stdin=PASSWORD.format(name))
    return name


def restore(node, backup):
    """Returns when both clusters have compared, with the restored one's row of the other."""
    other = next(each for each in pair() if each is not node)
    before = int(peers_of(other)[node.name]["comparedUs"])
    other.ctl("setting", "set", "peering.outage_after", "3s")  # the restore waits for that
    restore_in_place(node, backup)
    for one, two in ((node, other), (other, node)):
        wait_for(
            f"a comparison at {one.name}",
            lambda one=one, two=two: (
                int(peers_of(one)[two.name].get("comparedUs", 0)) > before
                and peers_of(one)[two.name]["state"] == "up"
            ),
            LIMIT_S,
        )
    other.ctl("setting", "set", "peering.outage_after", "--default")
    settle()
    return peers_of(node)[other.name]


def corrections(row):
    """{(kind, at the peer): examples}"""
    return {
        (one["kind"], one.get("isAtPeer", False)): one["examples"]
        for one in row.get("corrections", [])
    }


def closed_room(owner, member):
    room = occupant.create(owner, "Owner", persistentroom=1, membersonly=1)
    answer = occupant.administrate(owner, room, f"affiliation='member' jid='{bare(member)}'")
    expect(answer.get("type") == "result")
    return room


def expect_no_access(namesake, owner, room):
    expect(occupant.enter(namesake, room, "Namesake").error == "registration-required")
    archive = namesake.ask("<query xmlns='urn:xmpp:mam:2'/>", "set", room)
    expect(condition(archive) == "forbidden", condition(archive))
    expect(roster(owner) == {}, roster(owner))
    owner.send("<presence><show>away</show></presence>")
    expect(not presences(settled(owner, namesake), owner.jid.partition("/")[0]))


@case
def a_namesake_after_a_restore_inherits_nothing():
    east, west = pair()
    alice = signed_in(east, add_user(east), "desk")
    settle()
    backup = back_up(west)
    name = add_user(west)
    settle()
    subscribe(alice, signed_in(west, name, "desk"))
    room = closed_room(alice, name)
    settle()
    row = restore(west, backup)
    expect(corrections(row)[("users", True)] == [bare(name)], row)
    expect([loss.get("isAtPeer", False) for loss in row["losses"]] == [False], row)
    shown = east.ctl("peer", "show", "west").stdout
    expect(f"users here: 1 ({bare(name)})" in shown and "sent to the peer from" in shown, shown)
    add_user(west, name)
    settle()
    expect_no_access(signed_in(west, name, "desk"), alice, room)


@case
def removing_a_duplicate_hands_nothing_over():
    east, west = pair()
    bob = signed_in(east, add_user(east), "desk")
    settle()
    for source, target in ((east, west), (west, east)):
        link(source, target).cut()
    name = add_user(west, add_user(east))
    subscribe(bob, signed_in(east, name, "desk"))
    room = closed_room(bob, name)
    for source, target in ((east, west), (west, east)):
        link(source, target).heal()
    wait_for("the duplicate", lambda: name in east.ctl("peer", "duplicates").stdout, LIMIT_S)
    east.ctl("user", "remove", name, "--yes")
    settle()
    expect_no_access(signed_in(west, name, "desk"), bob, room)


@case
def a_restore_undoes_a_rename_and_subscriptions_at_the_peer():
    east, west = pair()
    bob_name, old, late = add_user(east), add_user(west), add_user(west)
    settle()
    bob = signed_in(east, bob_name, "desk")
    roster(bob)
    subscribe(bob, signed_in(west, old, "desk"))
    room = closed_room(bob, old)
    settle()
    backup = back_up(west)
    west.ctl("user", "rename", old, f"{old}new")
    push_of(bob, bare(f"{old}new"), LIMIT_S, subscription="both")
    subscribe(bob, signed_in(west, late, "desk"))
    settle()
    row = restore(west, backup)
    push_of(bob, bare(late), LIMIT_S, subscription="from")
    states = {jid: item.get("subscription") for jid, item in roster(bob).items()}
    expect(states == {bare(old): "both", bare(late): "from"}, states)
    expect(occupant.listed(bob, room, "affiliation='member'") == [bare(old)])
    found = corrections(row)
    expect(found[("subscriptions", False)] == [f"{bare(late)} to {bare(bob_name)}"], row)
    expect(found[("subscriptions", True)] == [f"{bare(bob_name)} to {bare(late)}"], row)
    presence_of(signed_in(west, late, "desk"), bob.jid, None, LIMIT_S)
    signed_in(west, old, "phone")
    presence_of(bob, f"{bare(old)}/phone", None, LIMIT_S)
    expect("no differences" in east.ctl("peer", "sync", "west", "--wait").stdout)


@case
@old_default(pair, "roster.auto_accept")
def online_clients_get_the_presence_that_a_full_queue_has_lost():
    east, west = pair()
    names = [add_user(east), add_user(east), add_user(west)]
    settle()
    alice, bob, grace = (
        signed_in(*two, "desk") for two in zip((east, east, west), names, strict=True)
    )
    roster(grace)
    subscribe(alice, grace)
    grace.send(f"<presence to='{bare(names[1])}' type='subscribe'/>")
    presence_of(bob, bare(names[2]), "subscribe", LIMIT_S)
    east.ctl("setting", "set", "peering.queue_max", "100")
    east.ctl("setting", "set", "peering.outage_after", "3s")
    link(east, west).cut()
    wait_state(east, "west", "down")
    insert_users(east, "filler", 210)
    alice.send(f"<presence to='{bare(names[2])}' type='unsubscribed'/>")
    bob.send(f"<presence to='{bare(names[2])}' type='subscribed'/>")
    roster(alice), roster(bob)
    link(east, west).heal()
    for setting in ("peering.queue_max", "peering.outage_after"):
        east.ctl("setting", "set", setting, "--default")
    seen = {}

    def is_repaired(element):
        if presences([element]):
            seen[element.get("from")] = element.get("type")
        return seen.get(alice.jid) == "unavailable" and seen.get(bob.jid, "none") is None

    grace.until(is_repaired, LIMIT_S)
    settle()
    states = {jid: item.get("subscription") for jid, item in roster(grace).items()}
    expect(states == {bare(names[0]): "from", bare(names[1]): "to"}, states)
    expect(("subscriptions", False) in corrections(peers_of(west)["east"]))


@case
def a_login_whose_probe_was_lost_gets_the_presence_later():
    east, west = pair()
    names = [add_user(east), add_user(west)]
    settle()
    alice, grace = signed_in(east, names[0], "desk"), signed_in(west, names[1], "desk")
    subscribe(alice, grace)
    settle()
    link(east, west).cut()
    wait_state(east, "west", "down")
    phone = signed_in(east, names[0], "phone")
    roster(phone)
    link(east, west).heal()
    presence_of(phone, grace.jid, None, LIMIT_S)


@case
def an_older_data_directory_is_noticed_by_its_position():
    east, west = pair()
    settle()
    west.stop()
    shutil.copytree(west.folder / "data", west.folder / "older")
    west.start()
    name = add_user(west)
    settle()
    west.stop()
    shutil.rmtree(west.folder / "data")
    (west.folder / "older").rename(west.folder / "data")
    west.start()
    wait_for(
        "the lost user in the report",
        lambda: corrections(peers_of(east)["west"]).get(("users", False)) == [bare(name)],
        LIMIT_S,
    )


def insert_users(node, prefix, count):
    file = node.folder / "people.csv"
    file.write_text("USER ID,LAST NAME\n" + "".join(f"{prefix}{n},L{n}\n" for n in range(count)))
    node.ctl("bulk", "insert", file)


@case
def an_interrupted_comparison_resumes():
    east, west = pair()
    settle()
    known = peers_of(east)["west"].get("userCount", 0)
    backup = back_up(east)
    insert_users(west, "many", 600)
    settle()
    link(west, east).rate = 20000
    restore_in_place(east, backup)
    wait_for("a part", lambda: peers_of(east)["west"].get("userCount", 0) > known, LIMIT_S)
    link(west, east).cut()
    for node in (east, west):
        node.kill()
    link(west, east).rate = 0
    east.start()
    expect(peers_of(east)["west"]["userCount"] < known + 600)
    link(west, east).heal()
    west.start()
    wait_for("all users", lambda: peers_of(east)["west"]["userCount"] == known + 600, LIMIT_S)
    settle()
    row = json.loads(east.ctl("peer", "show", "west", "-o", "json").stdout)
    expect([one["count"] for one in row["corrections"] if one["kind"] == "users"] == [600], row)
    expect("no differences" in west.ctl("peer", "sync", "east", "--wait").stdout)


@case
def sync_waits_for_a_new_link_but_not_for_a_peer_that_is_down():
    with (
        closing(RelayedServer(name="north")) as north,
        closing(RelayedServer(name="south", pki=north.pki)) as south,
    ):
        for node in (north, south):
            node.start().ctl("setting", "set", "peering.outage_after", "1m")
        user = add_user(north)
        south.relay.cut()
        add_peer(north, south)
        move = north.ctl("user", "move", user, "south", may_fail=True)
        expect(move.returncode == 1 and "still connecting" in move.stderr, move)
        with futures.ThreadPoolExecutor() as pool:
            sync = pool.submit(north.ctl, "peer", "sync", "south", "--wait")
            futures.wait([sync], timeout=1)
            state = peers_of(north)["south"]["state"]
            south.relay.heal()
            expect(state == "connecting", state)
            expect("compared with south" in sync.result().stdout, sync.result().stdout)
        expect(peers_of(south)["north"]["userCount"] == 1, peers_of(south))

        north.ctl("setting", "set", "peering.outage_after", "3s")
        south.kill()
        wait_state(north, "south", "down")
        done = north.ctl("peer", "sync", "south", "--wait", may_fail=True)
        expect(done.returncode == 4 and "peer south is down: " in done.stdout, done)


if __name__ == "__main__":
    sys.exit(cases.main())
