#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""People do at random all that one can do in a room, from three nodes, and change nodes as they like:
in the end, what each client was told adds up to who is really inside, with which rights."""
import os
import pathlib
import random
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect
from clusterwork import close, cluster, online, resume
from occupant import ADMIN, MUC, codes, create, form, item, nick
from server import DOMAIN
from wire import CLIENT, SM, show

TURNS, TURNS_LONG = 300, 5000
PEOPLE = [f"view{n}" for n in range(6)]
seed = int(os.environ.get("PRESENCED_SEED", random.randrange(1 << 32)))


class Visitor:
    """A client that keeps a list of who is inside, as clients do."""

    def __init__(self, node, user, room):
        self.wire, self.user, self.room = online(node, user, "v"), user, room
        self.inside = {}  # nick: (affiliation, role, show)
        self.nick = None
        self.story = []

    def take(self, element):
        self.wire.answer(element)
        if element.tag != CLIENT + "presence" or not element.get("from").startswith(self.room):
            return
        self.story.append(show(element))
        name, said = nick(element), item(element)
        if element.get("type") == "unavailable":
            self.inside.pop(name, None)
            if 110 in codes(element) and 303 not in codes(element):
                self.inside, self.nick = {}, None
        elif element.get("type") is None:
            self.inside[name] = (said["affiliation"], said["role"],
                                 element.findtext(CLIENT + "show"))
            if 110 in codes(element):
                self.nick = name

    def catch_up(self):
        """All that comes before the answer to a question to the room; returns the answer."""
        number = f"c{len(self.story)}"
        self.wire.send(f"<iq type='get' id='{number}' to='{self.room}'><query "
                       "xmlns='http://jabber.org/protocol/disco#items'/></iq>")
        while True:
            element = self.wire.next()
            self.take(element)
            if element.tag == CLIENT + "iq" and element.get("id") == number:
                return element

    def move(self, node):
        """Its connection breaks, and it resumes at any node."""
        self.wire.cut()
        back, answer = resume(node, self.wire, self.user)
        if "resource-constraint" in show(answer):  # the node had not learned of its last move
            back.cut()
            back, answer = resume(node, self.wire, self.user)
        expect(answer.tag == SM + "resumed", self.user, show(answer))
        self.story.append(f"resumed at {node.name}")
        self.wire = back


# ---- What people do -----------------------------------------------------------------------


def enter(chance, one, _):
    status = chance.choice(("", "<show>away</show>", "<show>dnd</show>"))
    one.wire.send(f"<presence to='{one.room}/{chance.choice('abcdefgh')}'>{status}"
                  f"<x xmlns='{MUC}'/></presence>")


def change(chance, one, _):
    """Another nick or status; of who is outside: an old client that enters."""
    name = one.nick if one.nick and chance.random() < 0.5 else chance.choice("abcdefgh")
    one.wire.send(f"<presence to='{one.room}/{name}'><show>xa</show></presence>")


def leave(_, one, __):
    one.wire.send(f"<presence to='{one.room}/{one.nick or 'a'}' type='unavailable'/>")


def rule(one, what):
    one.wire.send(f"<iq type='set' id='r' to='{one.room}'><query xmlns='{MUC}#admin'><item {what}/>"
                  "</query></iq>")


def set_role(chance, one, _):
    rule(one, f"nick='{chance.choice('abcdefgh')}' role='"
         f"{chance.choice(('none', 'visitor', 'participant', 'moderator'))}'")


def affiliate(chance, one, _):
    rule(one, f"jid='{chance.choice(PEOPLE[1:])}@{DOMAIN}' affiliation='"
         f"{chance.choice(('none', 'none', 'outcast', 'member', 'member', 'admin'))}'")


def configure(chance, one, _):
    options = {f"muc#roomconfig_{name}": chance.choice("01") for name in (
        "membersonly", "moderatedroom")}
    one.wire.send(f"<iq type='set' id='o' to='{one.room}'><query xmlns='{MUC}#owner'>"
                  f"{form(options)}</query></iq>")


def move(chance, one, nodes):
    one.move(chance.choice(nodes))


DEEDS = [enter] * 6 + [change] * 4 + [leave] * 2 + [set_role] * 3 + [affiliate] * 3 + [
    configure, move]


def kill(chance, visitors, nodes):
    """A node dies while people do things; those who were there go on at others."""
    node = chance.choice(nodes)
    others = [n for n in nodes if n is not node]
    node.kill()
    for one in visitors:
        if one.wire.server is node:
            one.move(chance.choice(others))
        chance.choice(DEEDS)(chance, one, others)
    node.start()


def truth(owner):
    """{nick: (affiliation, role)}, as the room says when it is asked."""
    found = {}
    for role in ("visitor", "participant", "moderator"):
        answer = owner.wire.ask(f"<query xmlns='{MUC}#admin'><item role='{role}'/></query>",
                                to=owner.room)
        for one in answer.iter(ADMIN + "item"):
            found[one.get("nick")] = (one.get("affiliation"), one.get("role"))
    return found


def compare(visitors):
    """Nothing moves: all that was done has its answer, and every node has told its clients."""
    for _ in range(2):  # the second time after all nodes have applied what the first has waited for
        for one in visitors:
            one.catch_up()
        cluster().wait_well()
    real = truth(visitors[0])
    for one in visitors:
        if one.nick:
            told = {name: row[:2] for name, row in one.inside.items()}
            expect(told == real, f"seed {seed}: {one.user} at {one.wire.server.name} sees", told,
                   "not", real, "\n", *(f"{line}\n" for line in one.story[-12:]))
    views = [one.inside for one in visitors if one.nick]
    expect(all(view == views[0] for view in views), f"seed {seed}: views differ:", views)
    return len(views)


@case
def views_agree():
    made, chance = cluster(), random.Random(seed)
    print(f"# PRESENCED_SEED={seed}", flush=True)
    made.nodes[0].add_users(*PEOPLE)
    made.wait_well()
    maker = online(made.nodes[0], PEOPLE[0], "maker")
    room = create(maker, "maker", persistentroom="1")  # and is there until the end
    visitors = [Visitor(made.nodes[n % 3], user, room) for n, user in enumerate(PEOPLE)]
    seen = 0
    for turn in range(1, (TURNS_LONG if cases.is_long else TURNS) + 1):
        one = chance.choice(visitors)
        chance.choice(DEEDS)(chance, one, made.nodes)
        if chance.random() < 0.3:
            one.catch_up()
        if turn % 100 == 0:
            kill(chance, visitors, made.nodes)
        if turn % 50 == 0:
            seen += compare(visitors)
    expect(seen > 0, "nobody was ever inside")
    print(f"# {seen} views compared")
    for one in visitors:
        one.wire.leave()


if __name__ == "__main__":
    sys.exit(cases.main(close))
