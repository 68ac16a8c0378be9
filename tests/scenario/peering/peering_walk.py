#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Three clusters chat, rename and move people at random, through cut links and restores.

After each round the links return. Then the clusters agree, nobody has access that its owner did
not grant, and no message is lost in silence (mesh_checks.py). PRESENCED_SEED repeats a
run's choices, and PRESENCED_COUNT is its number of rounds. The short form has a fixed seed.
"""

import collections
import os
import pathlib
import random
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect
from faults.weighted_steps import step, steps
from occupant import MUC
from peering.mesh_checks import check_all
from peering.mesh_site import Message, Site, bare
from peering.peers import back_up, link, peers_of, restore_in_place

SHORT_FORM, LONG_COUNT, ROUND_STEPS = (40, 3), 25, 40
NAMES = (
    "ann",
    "ben",
    "cat",
    "dan",
    "eve",
    "fay",
    "gus",
    "hal",
    "ida",
)  # few, so soon reused
QUEUE_MAX = 10


class Impossible(Exception):
    """The step has nothing to act on, and has changed nothing."""


class Walk:
    def __init__(self, site, seed):
        self.site, self.rng = site, random.Random(seed)
        self.backups = []  # (node, arguments, step, its rooms' members, its room count)
        self.asked = set()  # the watchers with a request in this round
        self.counts = collections.Counter()
        self.name = ""

    def run(self, rounds):
        site = self.site
        for n, name in enumerate(NAMES[:6]):
            site.add_person(site.nodes[n % 3], name)
        site.settle()
        for method in [Walk.admit] * 10 + [Walk.enter] * 8 + [Walk.subscribe] * 8:
            self.take(method)
        for number in range(rounds + 1):
            for _ in range(ROUND_STEPS if number else 0):
                self.take(*self.rng.choices(list(steps), list(steps.values())))
            print(f"# round {number} ends", flush=True)
            site.settle()
            check_all(site)
            self.asked.clear()
            if not number:
                self.name = "back_up"
                for node in site.nodes:
                    self.back_up(node)
        print(f"# {len(site.messages)} messages; {dict(self.counts)}")

    def take(self, method):
        self.site.step += 1
        self.name = method.__name__
        self.site.read_all()
        try:
            method(self)
            self.counts[self.name] += 1
        except Impossible:
            pass

    def log(self, *what):
        print(
            f"# {self.site.step} {self.name}",
            *(getattr(w, "name", w) for w in what),
            flush=True,
        )

    def pick(self, things):
        things, fraction = list(things), self.rng.random()
        if not things:
            raise Impossible
        return things[int(fraction * len(things))]

    def employee(self):
        self.site.find_people()
        return self.pick(person for person in self.site.present() if not person.is_chair)

    def client(self, person=None):
        client = self.site.online(person or self.pick(self.site.present()))
        if not client:
            raise Impossible
        return client

    def visitor(self):
        """A client, and a room that it is in."""
        clients = [p.client for p in self.site.people if p.client and p.client.is_online]
        return self.pick((c, room) for c in clients for room, v in c.visits.items() if v.is_in)

    def two_clusters(self):
        return self.rng.sample(self.site.nodes, 2)

    # ---- Messages and subscriptions ----

    def write(self, client, to, readers=()):
        text, kind = f"m{len(self.site.messages)}", "chat" if readers else "groupchat"
        message = Message(self.site.step, client, set(readers), "" if readers else to)
        self.site.messages[text] = message
        stanza = f"<message to='{to}' type='{kind}' id='{text}'><body>{text}</body></message>"
        if not client.commit(stanza):
            message.is_settled = True  # nobody has promised anything
        return text

    @step(14)
    def chat(self, count=1):
        client = self.client()
        address = self.pick(p for p in self.site.present() if p is not client.person).accounts[0][1]
        readers = [person for person in self.site.people if address in person.addresses]
        if client.person in readers:
            raise Impossible
        texts = [self.write(client, address, readers) for _ in range(count)]
        self.log(client.person, client.node, address, *texts)

    @step(12)
    def say(self, count=1):
        client, room = self.visitor()
        self.log(client.person, room, *(self.write(client, room) for _ in range(count)))

    @step(4)
    def burst(self):
        self.pick((self.chat, self.say, self.say))(2 * QUEUE_MAX + 3)

    @step(7)
    def subscribe(self):
        client = self.client()
        address = self.pick(p for p in self.site.present() if p is not client.person).accounts[0][1]
        self.log(client.person, address)
        self.asked.add(client.person)
        self.site.requests.add((client.person, address))
        self.site.revoked -= {pair for pair in self.site.revoked if pair[0] is client.person}
        client.commit(f"<presence to='{address}' type='subscribe'/>")

    @step(3)
    def revoke(self):
        pairs = (pair for pair in self.site.lasting if not isinstance(pair[1], str))
        watcher, owner = pair = self.pick(sorted(pairs, key=str))
        self.site.find_people()
        client = self.client(owner)
        if watcher not in self.site.present() or not self.site.knows(client.node, watcher):
            raise Impossible
        self.log(owner, watcher)
        self.site.lasting.discard(pair)
        stanza = f"<presence to='{watcher.accounts[0][1]}' type='unsubscribed'/>"
        if client.commit(stanza) and watcher not in self.asked:
            self.site.revoked.add(pair)

    @step(2)
    def log_out(self):
        client = self.client()
        self.log(client.person)
        client.close()

    # ---- Rooms ----

    def affiliate(self, affiliation):
        room, person = self.pick(self.site.homes), self.employee()
        if not self.site.knows(self.site.homes[room], person):
            raise Impossible
        self.log(room, person, affiliation)
        item = f"<item jid='{person.accounts[0][1]}' affiliation='{affiliation}'/>"
        if affiliation == "member":
            self.site.members[room].add(person)
            self.site.invited[room].add(person)
        else:
            self.site.members[room].discard(person)
            self.site.lasting.discard((person, room))
        chair = self.client(self.site.chair(room))
        outcome = chair.ask(f"<query xmlns='{MUC}#admin'>{item}</query>", room, "set")
        expect(outcome == "result", outcome)

    @step(8)
    def admit(self):
        self.affiliate("member")

    @step(4)
    def ban(self):
        self.affiliate(self.pick(("outcast", "none")))

    @step(14)
    def enter(self):
        """Mostly a member; sometimes anybody."""
        room = self.pick(self.site.homes)
        invited = self.site.invited[room] | {self.site.chair(room)}
        is_anybody = self.rng.random() < 0.25
        client = self.client(
            self.pick(p for p in self.site.present() if is_anybody or p in invited)
        )
        if room in client.visits:
            raise Impossible
        self.log(client.person, room)
        client.enter(room)

    @step(2)
    def leave(self):
        client, room = self.visitor()
        self.log(client.person, room)
        client.leave(room)

    @step(2)
    def set_subject(self):
        room = self.pick(self.site.homes)
        self.log(room)
        self.site.homes[room].ctl("room", "update", room, "--subject", f"s{self.site.step}")

    @step(1)
    def add_room(self):
        node = self.pick(self.site.nodes)
        self.log(node)
        self.site.add_room(node, f"room{self.site.step}")

    @step(1)
    def remove_room(self):
        room = self.pick(room for room in self.site.homes if room.startswith("room"))
        self.log(room)
        self.site.homes.pop(room).ctl("room", "remove", room, "--yes")
        self.site.lasting -= {pair for pair in self.site.lasting if pair[1] == room}

    # ---- People ----

    def free_name(self, node):
        """Free in that cluster. Another may have it, unnoticed during an outage."""
        taken = {a for person in self.site.people for n, a in person.accounts if n is node}
        return self.pick(name for name in NAMES if bare(name) not in taken)

    @step(8)
    def hire(self):
        node = self.pick(self.site.nodes)
        self.log(node, name := self.free_name(node), f"p{len(self.site.people)}?")
        self.site.add_person(node, name)

    @step(5)
    def rename(self):
        person = self.employee()
        node, address = person.accounts[0]
        name = self.free_name(node)
        done = node.ctl("user", "rename", address, name, may_fail=True)
        self.log(person, node, address, name, done.stderr.partition("\n")[0])
        person.known_at.clear()
        self.site.find_people()

    @step(2)
    def remove(self):
        person = self.employee()
        node, address = person.accounts[0]
        done = node.ctl("user", "remove", address, "--yes", may_fail=True)
        self.log(person, node, address, done.stderr.partition("\n")[0])
        if done.returncode == 0:
            person.may_be_gone = True
            self.site.lasting -= {pair for pair in self.site.lasting if person in pair}
        self.site.find_people()

    @step(4)
    def move(self):
        person = self.employee()
        node, address = person.accounts[0]
        to = self.pick(other for other in self.site.nodes if other is not node)
        done = node.ctl("user", "move", address, to.name, "--timeout", 1, may_fail=True)
        self.log(person, address, node, to, done.stderr.partition("\n")[0])
        self.site.find_people()

    # ---- Faults ----

    @step(5)
    def cut(self):
        one, other = self.two_clusters()
        is_one_way = self.rng.random() < 0.5
        self.log(one, "->" if is_one_way else "<->", other)
        link(one, other).cut()
        if not is_one_way:
            link(other, one).cut()

    @step(3)
    def heal(self):
        one, other = self.two_clusters()
        self.log(one, other)
        link(one, other).heal()
        link(other, one).heal()

    @step(3)
    def shrink_queues(self):
        node = self.pick(self.site.nodes)
        self.log(node)
        node.ctl("setting", "set", "peering.queue_max", QUEUE_MAX)
        time.sleep(0.5)  # for the link to notice; nothing depends on it

    @step(1)
    def let_expire(self):
        node = self.pick(self.site.nodes)
        self.log(node)
        node.ctl("setting", "set", "peering.expiry", "1s")
        time.sleep(2)

    @step(1)
    def remove_peer(self):
        pair = self.two_clusters()
        for one, other in (pair, pair[::-1])[: self.pick((1, 2))]:
            if other.name in peers_of(one):
                self.log(one, other)
                one.ctl("peer", "remove", other.name, "--yes")
        self.site.has_removed_peer = True
        self.site.forget_knowledge()

    @step(2)
    def back_up(self, node=None):
        node = node or self.pick(self.site.nodes)
        self.log(node)
        rooms = {r: set(self.site.members[r]) for r, n in self.site.homes.items() if n is node}
        self.backups.append(
            (node, back_up(node), self.site.step, rooms, self.site.room_counts[node])
        )

    @step(2)
    def restore(self):
        site = self.site
        node, backup, taken, rooms, count = self.pick(self.backups[-6:])
        self.log(node, "to step", taken)
        restore_in_place(node, backup)
        site.homes = {room: home for room, home in site.homes.items() if home is not node}
        site.room_counts[node] = count
        for room, members in rooms.items():
            site.homes[room], site.members[room] = node, set(members)
        for person in site.people:
            person.may_be_gone |= person.first_home is node and person.added > taken
        for message in site.messages.values():
            message.lost_by.append(node)
        site.restored.append(node)
        site.revoked.clear()
        site.lasting.clear()
        site.forget_knowledge()
        site.find_people()


@case
def three_clusters():
    seed, rounds = (random.randrange(1 << 32), LONG_COUNT) if cases.is_long else SHORT_FORM
    seed = int(os.environ.get("PRESENCED_SEED", seed))
    rounds = int(os.environ.get("PRESENCED_COUNT", rounds))
    print(f"# PRESENCED_SEED={seed} PRESENCED_COUNT={rounds}", flush=True)
    with Site() as site:
        Walk(site.start(), seed).run(rounds)


if __name__ == "__main__":
    sys.exit(cases.main())
