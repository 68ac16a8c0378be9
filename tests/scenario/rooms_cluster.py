#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Rooms in a cluster: people at three nodes are in one room, hear the same in the same order, and stay
inside when the node of some of them is killed."""
import pathlib
import random
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect, wait_for
from clusterwork import close, cluster, online, resume
from history import message_faults
from occupant import (MUC, Welcome, codes, create, entered, hear, item, new_room, nick, say,
                      told)
from people import condition
from roamer import Roamer
from wire import CLIENT, SM, show


def trio():
    """alice, bob and carol, each at a node of their own, in one room."""
    nodes = sorted(cluster().nodes, key=lambda n: n.name)
    for node in nodes:  # that a case which failed has left dead
        if node.process.poll() is not None:
            node.start()
    wires = [online(n, user, "c") for n, user in zip(nodes, ("alice", "bob", "carol"))]
    room = create(wires[0], "alice")
    for user, wire in zip(("bob", "carol"), wires[1:]):
        entered(wire, room, user)
    told(wires[0], room, "carol")
    told(wires[1], room, "carol")
    return nodes, room, wires


def elements_until(wire, text):
    """All that came up to the message with this text, which is the last."""
    came = []
    wire.until(lambda e: came.append(e) or e.findtext(CLIENT + "body") == text, 30)
    return came


def heard(wire, room, last):
    """All texts of the room up to one."""
    return hear(wire, room, last, 30)[1] + [last]


def is_talk(element):
    return element.get("type") == "groupchat" and element.find(CLIENT + "body") is not None


@case
def one_order():
    """All write at once; everybody hears everything, in the same order."""
    _, room, wires = trio()
    for number in range(30):
        for name, wire in zip("abc", wires):
            say(wire, room, f"{name}{number}")
    first, *others = [[wire.until(is_talk).findtext(CLIENT + "body") for _ in range(90)]
                      for wire in wires]
    expect(sorted(first) == sorted(f"{n}{i}" for n in "abc" for i in range(30)), first)
    for other in others:
        expect(other == first, "another order:", first, other)
    for wire in wires:
        wire.leave()


@case
def killed_node():
    """kill -9 of bob's node: nobody sees him leave; he resumes elsewhere, has missed nothing, hears
    nothing twice, and talks on as who he was."""
    nodes, room, (alice, bob, carol) = trio()
    for number in range(5):
        say(alice, room, f"before {number}")
    before = heard(bob, room, "before 4")
    nodes[1].kill()
    seen = []
    for number in range(20):  # each is committed before the other sender writes
        say(alice if number % 2 else carol, room, f"while {number}")
        seen += elements_until(alice if number % 2 else carol, f"while {number}")
    carol.send(f"<presence to='{room}/carol'><show>away</show></presence>")
    bob.cut()
    back, answer = resume(nodes[2], bob, "bob")
    expect(answer.tag == SM + "resumed", show(answer))
    say(alice, room, "after")
    missed = heard(back, room, "after")
    expect(before == [f"before {n}" for n in range(5)], before)
    expect(missed == [f"while {n}" for n in range(20)] + ["after"], missed)
    say(back, room, "still bob")
    for wire in (alice, carol):
        seen += elements_until(wire, "still bob")
        expect(seen[-1].get("from") == f"{room}/bob", show(seen[-1]))
    gone = [e for e in seen if e.tag == CLIENT + "presence" and e.get("type")]
    expect(not gone, "somebody left:", *map(show, gone))
    nodes[1].start()
    cluster().wait_well()
    for wire in (alice, back, carol):
        wire.leave()


@case
def killed_at_the_door():
    """kill -9 of the node of somebody who is inside and has not been told so yet: the next node shows
    the room, with what was said before, once."""
    nodes, room, (alice, bob, carol) = trio()
    bob.send(f"<presence to='{room}/bob' type='unavailable'/>")
    told(bob, room, "bob", "unavailable")
    texts = [f"earlier {n}" for n in range(5)]
    for text in texts:
        say(alice, room, text)
    hear(alice, room, texts[-1])
    bob.send(f"<presence to='{room}/robert'><x xmlns='{MUC}'/></presence>")
    told(alice, room, "robert")
    nodes[1].kill()
    bob.cut()
    back, answer = resume(nodes[2], bob, "bob")
    expect(answer.tag == SM + "resumed", show(answer))
    say(carol, room, "welcome")
    welcome = Welcome()
    back.until(lambda e: e.get("type") != "unavailable" and welcome.take(e, room))
    expect(sorted(welcome.others) == ["alice", "carol"] and nick(welcome.me) == "robert",
           welcome.others)
    heard_before = [m.findtext(CLIENT + "body") for m in welcome.history]
    expect(heard_before == texts, heard_before)
    expect(heard(back, room, "welcome") == ["welcome"], "told twice")
    nodes[1].start()
    cluster().wait_well()
    for wire in (alice, back, carol):
        wire.leave()


@case
def own_words_once():
    """What bob had written, and nobody had acknowledged, when his node was killed is said once, though he
    sends it again."""
    nodes, room, (alice, bob, carol) = trio()
    texts = [f"mine {n}" for n in range(10)]
    numbers = [say(bob, room, text) for text in texts]
    nodes[1].kill()
    bob.cut()
    back, answer = resume(nodes[0], bob, "bob")
    expect(answer.tag == SM + "resumed", show(answer))
    # before them he had sent one stanza since <enable/>, into the room
    for text, number in list(zip(texts, numbers))[max(0, int(answer.get("h")) - 1):]:
        back.send(f"<message to='{room}' type='groupchat' id='{number}'><body>{text}</body>"
                  f"<origin-id xmlns='urn:xmpp:sid:0' id='{number}'/></message>")
    say(back, room, "over")
    for wire in (alice, carol, back):
        texts_heard = heard(wire, room, "over")
        expect(texts_heard == texts + ["over"], texts_heard)
    nodes[1].start()
    cluster().wait_well()
    for wire in (alice, back, carol):
        wire.leave()


@case
def changes_while_away():
    """Who comes, leaves and is kicked while a client is away is known to it after it resumed."""
    nodes, room, (alice, bob, carol) = trio()
    nodes[1].kill()
    carol.send(f"<presence to='{room}/carol' type='unavailable'/>")
    told(carol, room, "carol", "unavailable")
    entered(carol, room, "karla")
    bob.cut()
    back, answer = resume(nodes[2], bob, "bob")
    expect(answer.tag == SM + "resumed", show(answer))
    missing = {("carol", "unavailable"), ("karla", None)}
    while missing:
        element = back.until(lambda e: e.tag == CLIENT + "presence")
        expect(element.find("{urn:xmpp:delay}delay") is None, "a time of nothing:", show(element))
        missing.discard((element.get("from").partition("/")[2], element.get("type")))
    nodes[1].start()
    cluster().wait_well()
    for wire in (alice, back, carol):
        wire.leave()


@case
def destroyed_while_away():
    """Whose room is destroyed while its node is down is told after it resumed that it is out."""
    nodes, room, (alice, bob, carol) = trio()
    nodes[1].kill()
    alice.send(f"<iq type='set' id='end' to='{room}'><query xmlns='{MUC}#owner'><destroy/></query></iq>")
    told(carol, room, "carol", "unavailable")
    bob.cut()
    back, answer = resume(nodes[2], bob, "bob")
    expect(answer.tag == SM + "resumed", show(answer))
    gone = told(back, room, "bob", "unavailable")
    expect(item(gone)["role"] == "none" and 110 in codes(gone), show(gone))
    nodes[1].start()
    cluster().wait_well()
    for wire in (alice, back, carol):
        wire.leave()


@case
def gone_for_good():
    """A client that cannot come back leaves the room once, at every node."""
    nodes, room, (alice, bob, carol) = trio()
    bob.leave()
    for wire in (alice, carol):
        gone = told(wire, room, "bob", "unavailable")
        expect(item(gone)["role"] == "none" and 307 not in codes(gone), show(gone))
    again = online(nodes[2], "bob", "d")
    welcome = entered(again, room, "bob")
    expect(sorted(welcome.others) == ["alice", "carol"], welcome.others)
    for wire in (alice, again, carol):
        wire.leave()


@case
def without_a_majority():
    """Without a quorum, room messages are refused, and joins wait."""
    made = cluster()
    nodes, room, (alice, bob, carol) = trio()
    for node, wire in zip(nodes[1:], (bob, carol)):
        node.kill()
        wire.cut()
    wait_for("node that misses its leader", lambda: not any(
        n.get("isLeader") for n in made.status(nodes[0])["nodes"]), 30)
    number = say(alice, room, "during")
    refusal = alice.until(lambda e: e.get("id") == number, 60)
    expect(condition(refusal) == "resource-constraint", show(refusal))
    occupant = f"{new_room()}/alice"
    alice.send(f"<presence to='{occupant}'><x xmlns='{MUC}'/></presence>")
    for node in nodes[1:]:
        node.start()
    made.wait_well()
    say(alice, room, "after")
    seen = []
    alice.until(lambda e: seen.append(e) or e.findtext(CLIENT + "body") == "after", 30)
    texts = [e.findtext(CLIENT + "body") for e in seen if is_talk(e)]
    expect(texts == ["after"], texts)
    expect([e.get("type") for e in seen if e.get("from") == occupant] == [None], "not joined once")
    alice.leave()


class Guest(Roamer):
    """Talks in a room whatever happens to its node."""

    def __init__(self, nodes, user, chance, room):
        self.room = room
        super().__init__(nodes, user, chance, to=room)

    def begin_session(self):
        super().begin_session()
        self.say(f"<presence to='{self.room}/{self.user}'><x xmlns='{MUC}'><history "
                 "maxstanzas='0'/></x></presence>")

    def write_message(self):
        text = f"{self.user} {len(self.diary.sent) + 1}"
        self.diary.sent.append(text)
        self.diary.times[text] = [time.time()]
        number = text.replace(" ", "-")
        self.say(f"<message to='{self.room}' type='groupchat' id='{number}'><body>{text}</body>"
                 f"<origin-id xmlns='urn:xmpp:sid:0' id='{number}'/></message>", text)


@case
def node_after_node():
    """Five people talk while one node after the other is killed: all of them have heard all that was
    said, once, in one order, and nobody was ever seen to leave."""
    made = cluster()
    people = [f"guest{n}" for n in range(5)]
    made.nodes[0].add_users(*people)
    made.wait_well()
    owner = online(made.nodes[0], "alice", "o")
    room = create(owner, "alice", persistentroom="1")
    owner.send(f"<presence to='{room}/alice' type='unavailable'/>")
    told(owner, room, "alice", "unavailable")  # nobody is to see that later
    owner.leave()
    chance = random.Random(7)
    guests = [Guest(made.nodes, p, random.Random(p), room) for p in people]
    for guest in guests:  # nobody talks before all are inside
        guest.is_silent.set()
        guest.start()
    wait_for("room with all of them", lambda: all(not g.unsafe for g in guests), 20)
    for guest in guests:
        guest.is_silent.clear()
    for _ in range(30 if cases.is_long else 6):
        time.sleep(chance.uniform(0.5, 1.5))
        node = chance.choice(made.nodes)
        node.kill()
        time.sleep(chance.uniform(0, 1))
        node.start()
        made.wait_well()
    for guest in guests:
        guest.is_silent.set()
    count = sum(len(g.diary.sent) for g in guests)
    wait_for("end of all messages", lambda: any(g.fault for g in guests) or not any(
        g.unsafe for g in guests), 30)
    owner = online(made.nodes[0], "alice", "o")
    entered(owner, room, "alice")
    say(owner, room, "over")
    wait_for("last word", lambda: any(g.fault for g in guests) or all(
        "over" in g.diary.got for g in guests), 30)
    faults = [repr(g.fault) for g in guests if g.fault] + [r for g in guests for r in g.refusals]
    for guest in guests:
        for sender in guests:
            faults += message_faults(sender.diary, guest.diary.got, guest.user, guest.diary)
        faults += [f"{guest.user} saw {line}" for line in guest.diary.story
                   if room in line and "unavailable" in line]
    expect(not faults, *faults[:20])
    for guest in guests:
        expect(guest.diary.got == guests[0].diary.got, guest.user, "heard another order")
        guest.is_leaving.set()
    for guest in guests:
        guest.join(10)
    owner.leave()
    print(f"# {count} messages, {sum(len(g.returns) for g in guests)} times back")


if __name__ == "__main__":
    sys.exit(cases.main(close))
