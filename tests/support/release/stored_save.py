#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Saves what a release stores, for the scenario stored_data: stored_save.py NAME...

Run it once for each new release. Never replace an archive to let a test pass.
Its keys and passwords belong to no real cluster.
"""

import json
import sys
from pathlib import Path
from typing import NamedTuple

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from cases import expect, wait_for
from messages import uploads
from occupant import SERVICE, administrate, configure, entered, hear, moderate, say
from release.released import RELEASES, released_build
from release.stored_site import (LIMIT_S, PASSWORD, PEP_NODE, ROOM, SAVED_S, SETTINGS,
                                 USERS, applied_index, cluster_at, contents, files_of, log_in,
                                 passphrase_options, write_archive)
from server import DOMAIN
from wire import show


class Recipe(NamedTuple):
    number: int  # part of its addresses
    level: int  # the command level, which is that of the release that has made the cluster
    upgrade: int | None = None  # the level of the release that its nodes then run
    has_lost_member: bool = False  # otherwise an upgrade is deferred


RECIPES = {f"0.{level + 1}.0": Recipe(level + 1, level) for level in range(len(RELEASES))} | {
    "0.5.0-deferred": Recipe(103, level=3, upgrade=4),
    "0.6.0-deferred": Recipe(101, level=4, upgrade=5),
    "0.6.0-lost-member": Recipe(102, level=2, upgrade=5, has_lost_member=True),
}
NOTE = "<note xmlns='urn:example:note'>{}</note>"
# More kinds of entries for the log, by the level that they need. The state's hash checks them.
COMMANDS = (
    (0, "announce send Welcome"),
    (0, "room add desk extra"),
    (0, "room affiliate desk bob member"),
    (0, "room add doomed extra"),
    (0, "room destroy doomed --yes"),
    (0, "team join day extra alice"),
    (0, "team leave day alice"),
    (0, "team join night maiden"),
    (0, "team join doomed extra"),
    (0, "team remove doomed --yes"),
    (0, "archive keep 400 @day"),
    (0, "archive purge extra --yes"),
    (0, "session end extra --revoke --yes"),
    (0, "group add pair n1 n3"),
    (1, "domain add corp.test"),
    (1, "enduser update extra --title Engineer"),
    (1, "apitoken add monitoring --role viewer"),
    (2, "room update desk --team day"),
    (2, "message send Alert --user extra"),
    (2, "message send Alert --room desk"),
    (4, "contact-group add day"),
    (4, "webhook add alerts --room desk"),
    (4, "setting set deletion.grace_days 7"),
    (4, "room destroy desk --yes"),
    (4, "deleted restore room desk"),
    (4, "user remove extra --yes"),
    (4, "deleted restore user extra"),
    (5, "wall add shifts day night --yes"),
)


def build_of(level):
    return released_build(list(RELEASES.values())[level])


def change(wire, payload):
    answer = wire.ask(payload, "set")
    expect(answer.get("type") == "result", show(answer))


def send(node, sender, recipient, word, count=5):
    """Returns the texts once they are acknowledged, and leaves the session open."""
    wire = log_in(node, sender)
    wire.enable()
    texts = [f"{word} {number}" for number in range(count)]
    for text in texts:
        wire.message(f"{recipient}@{DOMAIN}", text)
    wire.wait_acknowledged(count, LIMIT_S)
    return wire, texts


def chat(node, *arguments):
    wire, texts = send(node, *arguments)
    wire.leave()
    return texts


def add_people(node, level):
    names = (*USERS, "disabled", "removed", "maiden", "extra")
    (node.folder / "users.csv").write_text("".join(f"{name},{PASSWORD}\n" for name in names))
    node.ctl("user", "import", node.folder / "users.csv")
    for name, value in SETTINGS.items():
        node.ctl("setting", "set", name, value)
    for name in names[1:]:
        node.ctl("user", "link", "alice", name)
        chat(node, name, "alice", f"from {name}", 2)
    node.ctl("team", "join", "deck", "alice", "bob", "removed")
    node.ctl("archive", "keep", "hold", "bob")
    node.ctl("user", "role", "bob", "viewer")
    node.ctl("user", "disable", "disabled")
    node.ctl("user", "remove", "removed", "--yes")
    for needed, command in COMMANDS:
        if needed <= level:
            node.ctl(*command.split())
    if level >= 2:
        node.ctl("user", "rename", "maiden", "married")


def add_personal_data(node):
    alice = log_in(node, "alice")
    item = f"<item jid='bob@{DOMAIN}' name='Bobby'><group>Crew</group></item>"
    change(alice, f"<query xmlns='jabber:iq:roster'>{item}</query>")
    change(alice, "<block xmlns='urn:xmpp:blocking'><item jid='spam@example.org'/></block>")
    change(alice, "<vCard xmlns='vcard-temp'><DESC>a vCard</DESC></vCard>")
    change(alice, f"<query xmlns='jabber:iq:private'>{NOTE.format('private')}</query>")
    publish = f"<publish node='{PEP_NODE}'><item id='1'>{NOTE.format('published')}</item></publish>"
    change(alice, f"<pubsub xmlns='http://jabber.org/protocol/pubsub'>{publish}</pubsub>")
    url = uploads.upload(node, alice, b"an uploaded file")
    bob = log_in(node, "bob")
    bob.enable()
    bob.send("<presence/>")
    alice.message(f"bob@{DOMAIN}", url)
    mistake = alice.message(f"bob@{DOMAIN}", "a mistake")
    retract = f"<retract xmlns='urn:xmpp:message-retract:1' id='{mistake}'/>"
    alice.message(f"bob@{DOMAIN}", "retracted", extra=retract)
    bob.wait_message("retracted")
    bob.send(f"<presence type='subscribe' to='carol@{DOMAIN}'/>")
    bob.leave()
    alice.leave()
    return url


def add_room(node):
    alice, bob = log_in(node, "alice"), log_in(node, "bob")
    entered(alice, ROOM, "Alice")
    affiliations = {"bob": "admin", "carol": "member", "disabled": "outcast"}
    items = [f"affiliation='{kind}' jid='{name}@{DOMAIN}'" for name, kind in affiliations.items()]
    for answer in (
        configure(alice, ROOM, roomname="The crew", persistentroom="1", membersonly="1"),
        administrate(alice, ROOM, *items),
    ):
        expect(answer.get("type") == "result", show(answer))
    entered(bob, ROOM, "Bob")
    alice.send(f"<message to='{ROOM}' type='groupchat'><subject>A subject</subject></message>")
    for wire, text in ((alice, "first in the room"), (bob, "second in the room")):
        say(wire, ROOM, text)
        hear(wire, ROOM, text)
    say(bob, ROOM, "moderated")
    said, _ = hear(alice, ROOM, "moderated")
    moderate(alice, ROOM, said.find("{urn:xmpp:sid:0}stanza-id").get("id"))
    entered(bob, f"unconfigured@{SERVICE}", "Bob")
    say(bob, f"unconfigured@{SERVICE}", "in a locked room")
    bob.leave()
    alice.leave()


def upgrade(cluster, recipe):
    if recipe.has_lost_member:
        cluster.nodes[1].kill()
    for node in cluster.living():
        node.stop()
        node.build = build_of(recipe.upgrade)
        node.write_config("" if recipe.has_lost_member else "defer_upgrade: true\n")
        node.start()
    cluster.leader()
    # At level 3, release 0.5.0 creates a team with other writes than 0.4.0.
    cluster.living()[-1].insist("team", "join", "evening", "extra")


def crash(cluster, recipe, facts):
    """n3 outlives the others. It spools, and then has all of the log in its state on disk."""
    *others, n3 = cluster.living()
    wire, facts["last"] = send(n3, "alice", "carol", "last", 50)
    for node in others:
        node.kill()
    wait_for("loss of the quorum", lambda: n3.ctl("cluster", "status", may_fail=True).returncode)
    facts["spooled"] = []
    if recipe.level > 0:
        wait_for("degraded mode", lambda: "degraded mode begins" in n3.tail(), LIMIT_S)
        wire.cut()
        wire, facts["spooled"] = send(n3, "alice", "carol", "spooled")
    flush = ("cluster", "backup", n3.folder / "flush", *passphrase_options(n3))
    wait_for("flush", lambda: n3.ctl(*flush, may_fail=True).returncode == 0, LIMIT_S)
    facts["applied"] = applied_index(n3)
    n3.kill()
    wire.cut()


def save(name, recipe):
    with cluster_at(recipe.number, SAVED_S) as cluster:
        n1, _, n3 = cluster.nodes
        for node in cluster.nodes:
            node.build = build_of(recipe.level)
            node.start() if node is n1 else node.join(n1)
        cluster.wait_well()
        add_people(n3, recipe.level)
        early = chat(n3, "alice", "carol", "early")
        if recipe.upgrade:
            upgrade(cluster, recipe)
        url = add_personal_data(n3)
        add_room(n3)
        facts = {"number": recipe.number, "early": early, "contents": contents(n3, [url])}
        files = {}
        if not recipe.upgrade:
            n3.ctl("cluster", "backup", n3.folder / "backup", *passphrase_options(n3))
            files["backup"] = (n3.folder / "backup").read_bytes()
        expect(n3.status().get("commandLevel", recipe.level) == recipe.level, n3.status())
        saved = cluster.living()
        crash(cluster, recipe, facts)
        for node in saved:
            files |= files_of(node)
        files["facts.json"] = json.dumps(facts, indent=1).encode()
        write_archive(name, files)


if __name__ == "__main__":
    if not sys.argv[1:] or not set(sys.argv[1:]) <= RECIPES.keys():
        sys.exit(f"usage: stored_save.py NAME...; the names are {', '.join(RECIPES)}")
    for chosen in sys.argv[1:]:
        save(chosen, RECIPES[chosen])
