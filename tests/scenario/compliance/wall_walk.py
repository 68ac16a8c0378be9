#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Two clusters change teams and walls at random, while people use every interface.

Nothing crosses a wall, and nobody else loses anything. A message that races with a change is
either delivered or refused. PRESENCED_SEED repeats a run's choices, and PRESENCED_COUNT is its
number of rounds. The short form has a fixed seed.
"""

import contextlib
import itertools
import os
import pathlib
import random
import sys
import uuid

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
import occupant
from cases import case, expect, wait_for
from compliance.wall_people import log_in
from peering.peers import RelayedServer, peer, subscribe, wait_drained
from sip import agent as sip
from telephony.provisioning import ctl_json
from wire import CLIENT, show

SHORT_FORM, LONG_COUNT = (1, 20), 150
TEAMS, NAMES = ("red", "green", "blue"), ("pa", "pb", "pc", "pd", "pe", "pf")


def token():
    return uuid.uuid4().hex


class Walk:
    def __init__(self, nodes, seed, stack):
        self.nodes, self.random = nodes, random.Random(seed)
        for number, name in enumerate(NAMES):
            nodes[number % 2].add_users(name)
            sip.set_password(nodes[number % 2], name)
        for node, team in itertools.product(nodes, TEAMS):
            node.ctl("team", "join", team)
        self.walls = {}  # name: (the node that has added it, team, other team)
        self.teams = {name: set() for name in NAMES}
        self.settle()
        self.people = [log_in(nodes[n % 2], name) for n, name in enumerate(NAMES)]
        self.pairs = list(itertools.permutations(self.people, 2))
        for one, other in itertools.combinations(self.people, 2):
            subscribe(one, other)
        self.rooms = [occupant.create(p, p.name, persistentroom="1") for p in self.people[:3]]
        self.posts = []  # (room, text, the sides of its author)
        self.phones = {p: stack.enter_context(sip.Agent(p.server, p.name)) for p in self.people}
        self.dialogs = {
            (one, other): self.phones[one].subscribe(other.name)
            for one, other in self.random.sample(self.pairs, 8)
        }

    # ---- The model

    def sides(self, person):
        return {
            (name, side)
            for name, (_, *teams) in self.walls.items()
            for side, team in enumerate(teams)
            if team in self.teams[person.name]
        }

    def opposes(self, sides, person):
        return any((name, 1 - side) in self.sides(person) for name, side in sides)

    def is_walled(self, one, other):
        return self.opposes(self.sides(one), other)

    # ---- Changes

    def change(self):
        choice, person = self.random.random(), self.random.choice(self.people)
        if choice < 0.15 and self.walls:
            name = self.random.choice(list(self.walls))
            self.walls.pop(name)[0].ctl("wall", "remove", name, "--yes")
        elif choice < 0.4 and len(self.walls) < 2:
            name, teams = token(), self.random.sample(TEAMS, 2)
            self.walls[name] = (person.server, *teams)
            person.server.ctl("wall", "add", name, *teams, "--yes")
        else:
            own = self.teams[person.name]
            team = self.random.choice(sorted(own) if own and choice > 0.75 else TEAMS)
            own ^= {team}
            person.server.ctl("team", "join" if team in own else "leave", team, person.name)

    def settle(self):
        def has_walls(node):
            listed = ctl_json(node, "wall", "list").get("walls", [])
            return {wall["name"] for wall in listed} == set(self.walls)

        for node in self.nodes:
            wait_for(f"the walls at {node.name}", lambda at=node: has_walls(at))
            wait_drained(node)

    # ---- Use

    def write(self):
        return [
            (one, other, one.message(other.bare, text := token()), text)
            for one, other in self.pairs
        ]

    def is_delivered(self, one, other, number, text):
        def outcomes():
            other.drain(0.002)
            errors = [e for e in one.got if e.get("id") == number and e.get("type") == "error"]
            expect(all("policy-violation" in show(e) for e in errors), *map(show, errors))
            return [False] * len(errors) + [
                True for e in other.got if e.findtext(CLIENT + "body") == text
            ]

        found = one.wait(f"the outcome of a message to {other.name}", outcomes)
        expect(len(found) == 1, one.name, other.name, found)
        return found[0]

    def race(self):
        before = {pair: self.is_walled(*pair) for pair in self.pairs}
        sent = self.write()
        for person in self.people:
            person.status()
        self.change()
        sent += self.write()
        for one, other, *message in sent:
            possible = {not before[one, other], not self.is_walled(one, other)}
            expect(self.is_delivered(one, other, *message) in possible, one.name, other.name)
        self.settle()

    def check_presence(self, statuses):
        for one, other in self.pairs:
            one.wait_sees(other, None if self.is_walled(one, other) else statuses[other])
        for (one, other), dialog in self.dialogs.items():
            wanted = "<basic>closed" if self.is_walled(one, other) else statuses[other]
            if not dialog.last or wanted not in dialog.last.body:
                dialog.until(lambda notify, text=wanted: text in notify.body)

    def use_other_interfaces(self):
        """Returns what was sent by SIP, as (sender, text)."""
        one, other = self.random.choice(self.pairs)
        is_walled, text = self.is_walled(one, other), token()
        visible = {p.bare for p in self.people if p is one or not self.is_walled(one, p)}
        expect(one.search("p") == visible and one.search_uds("p") == (visible, len(visible)))
        expect(("no such user" in one.call_epas("lookup-contact", other)) == is_walled)
        wanted = "UNAVAILABLE" if is_walled else "AVAILABLE"
        wait_for(f"{wanted} from the web service", lambda: one.poll_pws(other) == wanted)
        expect((self.phones[one].message(other.name, text).status == 403) == is_walled)
        answer = one.ask("<vCard xmlns='vcard-temp'/>", to=other.bare)
        expect(("policy-violation" in show(answer)) == is_walled, show(answer))
        if not is_walled:
            other.wait("the SIP message", lambda: other.has_text(text))
        return one, text

    def use_room(self, room):
        inside = []
        for person in self.random.sample(self.people, len(self.people)):
            error = occupant.enter(person, room, person.name).error
            expect(not error or (error == "policy-violation" and self.sides(person)), error)
            inside += [] if error else [person]
        expect(not any(self.is_walled(*pair) for pair in itertools.permutations(inside, 2)))
        for author in inside:
            self.posts.append((room, text := token(), self.sides(author)))
            occupant.say(author, room, text)
            for person in inside:
                person.wait("a room's message", lambda p=person, t=text: p.has_text(t))
        for person in self.people:
            page = "<set xmlns='http://jabber.org/protocol/rsm'><max>30</max><before/></set>"
            person.ask(f"<query xmlns='urn:xmpp:mam:2'>{page}</query>", "set", room)

    def run_round(self):
        self.race()
        for one, other in self.pairs:
            is_walled = self.is_walled(one, other)
            one.wait(
                f"{'end of the' if is_walled else 'new'} presence of {other.name}",
                lambda a=one, b=other, walled=is_walled: (b.jid in a.sees) != walled,
            )
        for person in self.people:
            person.drain(0.02)
            person.got.clear()
        statuses = {person: person.status() for person in self.people}
        self.check_presence(statuses)
        texts = [*statuses.items(), self.use_other_interfaces()]
        self.use_room(self.random.choice(self.rooms))
        for one, other, number, text in self.write():
            expect(self.is_delivered(one, other, number, text) != self.is_walled(one, other))
        secrets = [(self.sides(author), text) for author, text in texts]
        secrets += [(sides, text) for _, text, sides in self.posts]
        for person in self.people:
            got = "".join(map(show, person.got))
            for sides, text in secrets:
                is_own = any(author is person and text == own for author, own in texts)
                expect(
                    is_own or text not in got or not self.opposes(sides, person), person.name, text
                )
            person.got.clear()


@case
def two_clusters():
    seed, rounds = (random.randrange(1 << 32), LONG_COUNT) if cases.is_long else SHORT_FORM
    seed = int(os.environ.get("PRESENCED_SEED", seed))
    rounds = int(os.environ.get("PRESENCED_COUNT", rounds))
    print(f"# PRESENCED_SEED={seed} PRESENCED_COUNT={rounds}", flush=True)
    with contextlib.ExitStack() as stack:
        east = stack.enter_context(contextlib.closing(RelayedServer(name="east"))).start()
        west = RelayedServer(name="west", pki=east.pki)
        peer(east, stack.enter_context(contextlib.closing(west)).start())
        walk, walled_count = Walk([east, west], seed, stack), 0
        for _ in range(rounds):
            walk.run_round()
            walled_count += sum(walk.is_walled(*pair) for pair in walk.pairs)
        print(f"# {walled_count} of {rounds * len(walk.pairs)} pairs were separated")
        expect(walled_count > rounds)


if __name__ == "__main__":
    sys.exit(cases.main())
