#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Two clusters change teams, rooms, walls, crossings and guests at random, while people use them.

The changes come from administrators, users, SCIM and undos.
Nothing crosses a wall, no hold or retention gets weaker, and nobody else loses anything.
A message that races with a change is either delivered or refused.
PRESENCED_SEED repeats a run's choices, and PRESENCED_COUNT is its
number of rounds. The short form has a fixed seed.
"""

import collections
import contextlib
import itertools
import json
import os
import pathlib
import random
import sys
import uuid

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
import occupant
from cases import case, expect, wait_for
from compliance.guest_walk import Guests
from compliance.kept_walk import Kept
from compliance.wall_people import log_in
from peering.peers import RelayedServer, peer, subscribe, wait_drained
from people import chat
from server import PASSWORD
from sip import agent as sip
from telephony.provisioning import ctl_json
from users.scim_client import Scim, members
from wire import CLIENT, show

SHORT_FORM, LONG_COUNT = (1, 24), 150
TEAMS, NAMES = ("red", "green", "blue"), ("pa", "pb", "pc", "pd", "pe", "pf")


def token():
    return uuid.uuid4().hex


class Team:
    """The team of one color at one cluster. The first color's is a SCIM group."""

    def __init__(self, node, color, scim, ids):
        self.node, self.color, self.name, self.scim, self.ids = (
            node,
            color,
            color,
            scim,
            ids,
        )
        self.removed, self.former = False, []
        self.group = scim.add_group(color) if color == TEAMS[0] else None
        node.ctl("team", "join", color)

    def set_member(self, person, is_member, is_by_scim):
        if self.group and is_by_scim:
            operation = (
                "add" if is_member else "remove",
                "members",
                members(self.ids[person.name]),
            )
            self.scim.patch(f"Groups/{self.group}", operation)
        else:
            self.node.ctl(
                "team", "join" if is_member else "leave", self.name, person.name
            )

    def rename(self, name):
        self.node.ctl("team", "link", name, self.name)
        self.name = name

    def remove(self):
        self.removed = True
        if self.group:
            self.scim.call("DELETE", f"Groups/{self.group}", status=204)
        else:
            self.node.ctl("team", "remove", self.name, "--yes")

    def restore(self, name):
        self.removed = False
        if self.group:
            self.group = self.scim.add_group(
                self.color, *(self.ids[p.name] for p in self.former)
            )
            teams = ctl_json(self.node, "team", "list")["teams"]
            (self.name,) = (team["team"] for team in teams if team.get("ldapGroups"))
        else:
            self.node.ctl("deleted", "restore", "team", self.name, "--as", name)
            self.name = name


class Walk:
    def __init__(self, nodes, seed, stack):
        self.nodes, self.random = nodes, random.Random(seed)
        self.kept, self.kept_draws = None, random.Random(seed)
        self.team_at, self.drawn = {}, collections.Counter()
        for number, node in enumerate(nodes):
            scim, ids = Scim.added(node, "provider", "--accept-passwords"), {}
            for name in NAMES[number::2]:
                ids[name] = scim.add_user(name, password=PASSWORD.format(name))
                sip.set_password(node, name)
            self.team_at |= {
                (node, color): Team(node, color, scim, ids) for color in TEAMS
            }
        self.walls = {}  # name: (the node that has added it, team, other team)
        self.teams = {name: set() for name in NAMES}
        self.former = {
            name: set() for name in NAMES
        }  # the sides that a leaver stays on
        self.insiders = {}  # (person, room): (the crossing's ID, the number of earlier posts)
        self.room_sides = {}  # (room, wall): side, as far as crossings have shown it
        self.settle()
        self.people = [log_in(nodes[n % 2], name) for n, name in enumerate(NAMES)]
        self.pairs = list(itertools.permutations(self.people, 2))
        for one, other in itertools.combinations(self.people, 2):
            subscribe(one, other)
        self.rooms = {
            occupant.create(p, p.name, persistentroom="1"): p.server
            for p in self.people[:3]
        }
        self.news = occupant.create(
            self.people[0], NAMES[0], persistentroom="1", moderatedroom="1"
        )
        nodes[0].ctl("crossing", "exempt", self.news, "--reason", "walk", "--yes")
        self.guests = Guests(self.people, self.is_walled, random.Random(seed))
        self.posts = []  # (room, text, the sides of its author)
        self.phones = {
            p: stack.enter_context(sip.Agent(p.server, p.name)) for p in self.people
        }
        self.dialogs = {
            (one, other): self.phones[one].subscribe(other.name)
            for one, other in self.random.sample(self.pairs, 8)
        }

    def begin(self):
        """Two people in each team, and a wall. Everybody has messages to keep."""
        for message in self.write():
            expect(self.is_delivered(*message))
        for number, person in enumerate(self.people):
            self.join(person, self.team_at[person.server, TEAMS[number // 2]])
        self.add_wall(self.people[0], None)
        self.settle()
        self.kept = Kept({person.name: person.server for person in self.people}, self.kept_draws)

    # ---- The model

    def team_sides(self, person):
        return {
            (name, side)
            for name, (_, *teams) in self.walls.items()
            for side, team in enumerate(teams)
            if team in self.teams[person.name]
        }

    def sides(self, person):
        former = {
            (name, side)
            for name, side in self.former[person.name]
            if name in self.walls
        }
        return self.team_sides(person) | former

    def set_teams(self, person, teams):
        before, self.teams[person.name] = self.sides(person), teams
        walls = {name for name, _ in self.team_sides(person)}
        self.former[person.name] = {
            (name, side) for name, side in before if name not in walls
        }

    def may_read(self, person, room, number):
        """Whether a crossing opens the post with that number to the person."""
        return number >= self.insiders.get((person, room), (0, len(self.posts)))[1]

    def opposes(self, sides, person):
        return any((name, 1 - side) in self.sides(person) for name, side in sides)

    def is_walled(self, one, other):
        return self.opposes(self.sides(one), other)

    # ---- Changes

    def change(self):
        """Draws changes until one is possible."""
        draws = {
            self.add_wall: 2 if self.walls else 30,
            self.remove_wall: 1,
            self.join: 4,
            self.leave: 3,
            self.release: 1,
            self.rename_team: 1,
            self.remove_team: 2,
            self.restore_team: 12,
            self.admit: 5,
            self.revoke: 2,
            self.change_room: 4,
        }
        while True:
            (change,) = self.random.choices(list(draws), list(draws.values()))
            person = self.random.choice(self.people)
            if (
                change(person, self.team_at[person.server, self.random.choice(TEAMS)])
                is not False
            ):
                self.drawn[change.__name__] += 1
                return

    def add_wall(self, person, _):
        colors = sorted(
            set(TEAMS) - {team.color for team in self.team_at.values() if team.removed}
        )
        if len(self.walls) == 2 or len(colors) < 2:
            return False
        for team in self.team_at.values():  # a wall names a team as all clusters do
            if team.color in colors and team.name.lower() != team.color:
                team.rename(team.color)
        name, teams = token(), self.random.sample(colors, 2)
        self.walls[name] = (person.server, *teams)
        return person.server.ctl("wall", "add", name, *teams, "--yes")

    def remove_wall(self, *_):
        if not self.walls:
            return False
        name = self.random.choice(list(self.walls))
        return self.walls.pop(name)[0].ctl("wall", "remove", name, "--yes")

    def join(self, person, team):
        if team.removed or team.color in self.teams[person.name]:
            return False
        self.set_teams(person, self.teams[person.name] | {team.color})
        return team.set_member(person, True, self.random.random() < 0.5)

    def leave(self, person, team):
        if team.color not in self.teams[person.name]:
            return False
        self.set_teams(person, self.teams[person.name] - {team.color})
        return team.set_member(person, False, self.random.random() < 0.5)

    def release(self, person, _):
        if not any(name in self.walls for name, _ in self.former[person.name]):
            return False
        self.former[person.name] = set()
        return person.server.ctl("wall", "release", person.name, "--yes")

    def rename_team(self, _, team):
        name = self.random.choice((team.name.swapcase(), f"{team.color}-{token()}"))
        return not team.removed and team.rename(name)

    def remove_team(self, _, team):
        if team.removed:
            return False
        team.former = [
            p
            for p in self.people
            if p.server is team.node and team.color in self.teams[p.name]
        ]
        for person in team.former:
            self.set_teams(person, self.teams[person.name] - {team.color})
        return team.remove()

    def restore_team(self, _, team):
        if not team.removed:
            return False
        for person in team.former:
            self.set_teams(person, self.teams[person.name] | {team.color})
        return team.restore(self.random.choice((team.name, f"{team.color}-{token()}")))

    def admit(self, person, _):
        for room, host in self.random.sample(list(self.rooms.items()), len(self.rooms)):
            words = (
                "crossing",
                "admit",
                person.name,
                room,
                "--reason",
                "walk",
                "--until",
                "1d",
            )
            done = host.ctl(*words, "-o", "json", may_fail=True)
            if done.returncode == 0:
                crossing = json.loads(done.stdout)
                self.insiders[person, room] = (crossing["id"], len(self.posts))
                for name, side in self.sides(person):
                    if name in crossing["walls"]:
                        self.room_sides[room, name] = 1 - side
                return True
        return False

    def revoke(self, *_):
        if not self.insiders:
            return False
        person, room = self.random.choice(list(self.insiders))
        return self.rooms[room].ctl(
            "crossing", "revoke", self.insiders.pop((person, room))[0]
        )

    def change_room(self, person, team):
        """Some of these are refused."""
        room, host = self.random.choice(
            [*self.rooms.items(), (self.news, self.nodes[0])]
        )
        choice = self.random.randrange(5)
        if choice == 0:
            host.ctl("room", "remove", room, "--yes")
            host.ctl("deleted", "restore", "room", room)
        elif choice == 1:
            host.ctl("room", "affiliate", room, person.name, "owner")
        elif choice == 2:
            host.ctl("room", "update", room, "--team", team.name, may_fail=True)
        elif choice == 3:
            host.ctl("room", "update", room, "--moderated=false", may_fail=True)
        else:
            occupant.configure(person, room, moderatedroom="0", allowpm="anyone")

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
            errors = [
                e for e in one.got if e.get("id") == number and e.get("type") == "error"
            ]
            expect(
                all("policy-violation" in show(e) for e in errors), *map(show, errors)
            )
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
            expect(
                self.is_delivered(one, other, *message) in possible,
                one.name,
                other.name,
            )
        self.settle()

    def check_presence(self, statuses):
        for one, other in self.pairs:
            one.wait_sees(
                other, None if self.is_walled(one, other) else statuses[other]
            )
        for (one, other), dialog in self.dialogs.items():
            wanted = "<basic>closed" if self.is_walled(one, other) else statuses[other]
            if not dialog.last or wanted not in dialog.last.body:
                dialog.until(lambda notify, text=wanted: text in notify.body)

    def use_other_interfaces(self):
        """Returns what was sent by SIP, as (sender, text)."""
        one, other = self.random.choice(self.pairs)
        is_walled, text = self.is_walled(one, other), token()
        visible = {
            p.bare for p in self.people if p is one or not self.is_walled(one, p)
        }
        expect(
            one.search("p") == visible
            and one.search_uds("p") == (visible, len(visible))
        )
        expect(("no such user" in one.call_epas("lookup-contact", other)) == is_walled)
        wanted = "UNAVAILABLE" if is_walled else "AVAILABLE"
        wait_for(
            f"{wanted} from the web service", lambda: one.poll_pws(other) == wanted
        )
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
            expect(
                not error or (error == "policy-violation" and self.sides(person)), error
            )
            inside += [] if error else [person]
        regulars = [person for person in inside if (person, room) not in self.insiders]
        expect(
            not any(
                self.is_walled(*pair) for pair in itertools.permutations(regulars, 2)
            )
        )
        for one, other in itertools.permutations(inside, 2):
            if self.is_walled(one, other):
                one.error_of(chat(one, f"{room}/{other.name}", "<body>private</body>"))
        for author in inside:
            sides = {
                (name, self.room_sides.get((room, name), side))
                for name, side in self.sides(author)
            }
            self.posts.append((room, text := token(), sides))
            occupant.say(author, room, text)
            for person in inside:
                person.wait("a room's message", lambda p=person, t=text: p.has_text(t))
        for person in self.people:
            page = "<set xmlns='http://jabber.org/protocol/rsm'><max>30</max><before/></set>"
            person.ask(f"<query xmlns='urn:xmpp:mam:2'>{page}</query>", "set", room)

    def use_news(self):
        """Everybody enters the exempt room and tries to be heard. Returns (sender, text)."""
        texts = [(person, token()) for person in self.people]
        for person, text in texts:
            welcome = occupant.enter(
                person, self.news, person.name, status=f"<status>{text}</status>"
            )
            expect(not welcome.error, person.name, welcome.error)
        for person, text in texts:
            number = chat(person, self.news, f"<body>{text}</body>", "groupchat")
            answers = person.wait(
                "an answer",
                lambda p=person, n=number: [e for e in p.got if e.get("id") == n],
            )
            expect(
                answers[0].get("type") == "error" or not self.sides(person), person.name
            )
        for person in self.people:
            occupant.configure(person, self.news, moderatedroom="0")
            person.send(
                f"<presence to='{self.news}/{person.name}' type='unavailable'/>"
            )
            person.wait(
                "the exit", lambda p=person: f"{self.news}/{p.name}" not in p.sees
            )
        return texts

    def change_controls(self):
        """Holds and retention have their own draws, because they change nobody's contacts."""
        person = self.kept_draws.choice(self.people)
        team = self.team_at[person.server, self.kept_draws.choice(TEAMS)]
        self.kept.change(person.name, None if team.removed else team.name)

    def run_round(self):
        self.change_controls()
        self.guests.change()
        self.race()
        self.kept.check()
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
        texts = [*statuses.items(), self.use_other_interfaces(), *self.use_news()]
        self.use_room(
            self.random.choice([*self.rooms, *(room for _, room in self.insiders)])
        )
        for one, other, number, text in self.write():
            expect(
                self.is_delivered(one, other, number, text)
                != self.is_walled(one, other)
            )
        self.guests.check([text for _, text in texts] + [text for _, text, _ in self.posts])
        for person in self.people:
            got = "".join(map(show, person.got))
            secrets = [
                (self.sides(author), text)
                for author, text in texts
                if author is not person
            ]
            secrets += [
                (sides, text)
                for number, (room, text, sides) in enumerate(self.posts)
                if not self.may_read(person, room, number)
            ]
            for sides, text in secrets:
                expect(
                    text not in got or not self.opposes(sides, person),
                    person.name,
                    text,
                )
            person.got.clear()


@case
def two_clusters():
    seed, rounds = (
        (random.randrange(1 << 32), LONG_COUNT) if cases.is_long else SHORT_FORM
    )
    seed = int(os.environ.get("PRESENCED_SEED", seed))
    rounds = int(os.environ.get("PRESENCED_COUNT", rounds))
    print(f"# PRESENCED_SEED={seed} PRESENCED_COUNT={rounds}", flush=True)
    with contextlib.ExitStack() as stack:
        east = stack.enter_context(
            contextlib.closing(RelayedServer(name="east"))
        ).start()
        west = RelayedServer(name="west", pki=east.pki)
        peer(east, stack.enter_context(contextlib.closing(west)).start())
        walk, walled_count = Walk([east, west], seed, stack), 0
        walk.begin()
        for _ in range(rounds):
            walk.run_round()
            walled_count += sum(walk.is_walled(*pair) for pair in walk.pairs)
        print(f"# {walled_count} of {rounds * len(walk.pairs)} pairs were separated")
        print(f"# {dict(walk.drawn | walk.guests.drawn)}")
        expect(walled_count > rounds)


if __name__ == "__main__":
    sys.exit(cases.main())
