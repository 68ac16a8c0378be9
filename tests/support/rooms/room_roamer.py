# SPDX-License-Identifier: Apache-2.0
"""Occupants who use a room at random and resume their streams at any node, and what must hold:

- Everybody gets every acknowledged message once, in one order.
- In the end, every occupant has every other occupant's last status, and lists nobody else.
- Nothing from an occupant arrives before the join or after the leave.
- A chat state arrives after its sender's earlier message, and before the later one. A message that
  was refused and then resent counts as a later one.
"""

import random
import time

from cases import wait_for
from history import message_faults, number_of
from occupant import MUC, create, entered, nick, say, told
from people import condition, state
from roamer import Roamer
from wire import CLIENT, SM, Ended, show, signed_in

LATE = "sent after leaving"


class RoomRoamer(Roamer):
    """With is_restless it also leaves and joins again, and writes no messages."""

    def __init__(self, nodes, user, chance, room, is_restless=False):
        self.room, self.is_restless = room, is_restless
        self.is_inside = self.is_welcomed = False
        self.statuses = {}  # by nick
        self.newest = {}  # by nick: the number of the last message that arrived
        self.faults = []
        self.early_states = []  # texts of the messages that a chat state has overtaken
        self.once_refused = set()
        self.state_count = 0
        super().__init__(nodes, user, chance, to=room)

    def show_status(self):
        """It joins if it is outside."""
        self.diary.status += 1
        join = (
            ""
            if self.is_inside
            else f"<x xmlns='{MUC}'><history maxstanzas='0'/></x>"
        )
        self.is_inside = True
        self.present(self.diary.status, join)

    def present(self, status, more=""):
        self.say(
            f"<presence to='{self.room}/{self.user}'><status>{status}</status>{more}</presence>"
        )

    def write_message(self):
        text = f"{self.user} {len(self.diary.sent) + 1}"
        self.diary.sent.append(text)
        self.diary.times[text] = [time.time()]
        number = text.replace(" ", "-")
        self.say(
            f"<message to='{self.room}' type='groupchat' id='{number}'><body>{text}</body>"
            f"<origin-id xmlns='urn:xmpp:sid:0' id='{number}'/></message>",
            text,
        )

    def act(self):
        """A burst of stanzas, so that they race."""
        for _ in range(self.chance.randint(1, 3)):
            whim = self.chance.random()
            if whim < 0.35 or not self.is_inside:
                self.show_status()
            elif whim < 0.7:
                self.say(
                    f"<message to='{self.room}' type='groupchat' "
                    f"id='state-{len(self.diary.sent)}'>{state()}</message>"
                )
            elif whim > 0.98:
                raise Ended()
            elif not self.is_restless:
                self.write_message()
            else:
                self.is_inside = False
                self.say(f"<presence to='{self.room}/{self.user}' type='unavailable'/>")
                self.present(LATE)

    def say(self, stanza, text=None):
        """A broken connection must not cut a burst short."""
        try:
            super().say(stanza, text)
        except OSError:
            self.wire.cut()

    def take_presence(self, element):
        status = element.findtext(CLIENT + "status")
        if status == LATE:
            self.faults.append(f"{self.user} got {show(element)}")
        if element.get("type") is None:
            self.statuses[nick(element)] = status
        elif element.get("type") == "unavailable" and nick(element) == self.user:
            self.statuses.clear()
        elif element.get("type") == "unavailable":
            self.statuses.pop(nick(element), None)

    def take_state(self, element):
        sender, number = nick(element), int(element.get("id").partition("-")[2])
        self.state_count += 1
        if sender not in self.statuses:
            self.faults.append(f"{self.user} got from outside {show(element)}")
        if number < self.newest.get(sender, 0):
            self.faults.append(f"{self.user} got too late {show(element)}")
        if number > self.newest.get(sender, 0) and not self.is_restless:
            self.early_states.append(f"{sender} {number}")

    def hear(self, element):
        self.diary.note(f"{self.wire.received} {show(element)}")
        if element.tag == SM + "a":
            self.asked_at = None
            self.take_count(int(element.get("h")))
        elif element.get("type") == "error":
            self.take_error(element)
        elif element.tag == CLIENT + "presence":
            self.take_presence(element)
        elif text := element.findtext(CLIENT + "body"):
            self.diary.take(text, False, time.monotonic())
            self.newest[nick(element)] = number_of(text)
        elif element.get("id", "").startswith("state-"):
            self.take_state(element)
        elif element.find(CLIENT + "subject") is not None:
            self.is_welcomed = True

    def take_error(self, element):
        if element.tag == CLIENT + "presence":  # refused without a leader
            self.is_inside = False
        else:
            text = element.get("id").replace("-", " ")
            self.diary.refused[text] = condition(element)
            self.once_refused.add(text)


def open_room(cluster, chance, steady_count, restless_count):
    """A room with that many occupants, who have begun."""
    first = cluster.nodes[0]
    names = [f"occupant{n}" for n in range(steady_count + restless_count)]
    first.add_users("host", *names)
    cluster.wait_well()
    host = signed_in(first, "host")
    room = create(host, "host", persistentroom="1")
    host.send(f"<presence to='{room}/host' type='unavailable'/>")
    told(host, room, "host", "unavailable")
    host.leave()
    occupants = [
        RoomRoamer(
            cluster.nodes, name, random.Random(chance.random()), room, n >= steady_count
        )
        for n, name in enumerate(names)
    ]
    for one in occupants:
        one.is_silent.set()
        one.start()
    wait_for("all joins", lambda: all(one.is_welcomed for one in occupants), 30)
    for one in occupants:
        one.is_silent.clear()
    return occupants


def settle(occupants):
    """Ends the traffic, with everybody in the room. Returns the last statuses."""
    for one in occupants:
        one.act = lambda one=one: one.is_inside or one.show_status()

    def last():
        return {one.user: str(one.diary.status) for one in occupants}

    def is_settled():
        for one in occupants:
            if one.fault:
                raise one.fault
        return all(
            one.is_inside and not one.unsafe and one.statuses == last()
            for one in occupants
        )

    try:
        wait_for("the last statuses", is_settled, 45)
    except AssertionError as late:
        print(f"# {late}")  # room_faults() says what is wrong
    return last()


def room_faults(cluster, occupants):
    """Ends the traffic, and yields a sentence for each violation."""
    last, room = settle(occupants), occupants[0].room
    for one in occupants:
        if one.statuses != last:
            yield f"{one.user} has the statuses {one.statuses}, not {last}"
    for number, node in enumerate(cluster.nodes, 1):
        host = signed_in(node, "host")
        others = entered(host, room, "host").others
        shown = {name: e.findtext(CLIENT + "status") for name, e in others.items()}
        if shown != last:
            yield f"a join at {node.name} shows {shown}, not {last}"
        say(host, room, f"host {number}")
        host.wait_message(f"host {number}")
        host.leave()
    wait_for(
        "the last message",
        lambda: all(f"host {len(cluster.nodes)}" in one.diary.got for one in occupants),
        45,
    )
    steady = [one for one in occupants if not one.is_restless]
    for one in occupants:
        yield from one.faults + one.refusals
    resent = {text for one in steady for text in one.once_refused}
    for one in steady:
        for sender in steady:
            yield from message_faults(sender.diary, one.diary.got, one.user)
        for text in set(one.early_states) & set(one.diary.got) - resent:
            yield f"{one.user} got a chat state before {text}"
        if one.diary.got != steady[0].diary.got:
            yield f"{one.user} got the messages in another order"
