# SPDX-License-Identifier: Apache-2.0
"""The guests of wall_walk.py, in a private room of which all people are members.

A guest is on its sponsor's sides. It reads exactly what is said in the room while it is there.
"""

import collections
import itertools
import uuid

import guests
import occupant
from cases import expect
from compliance.wall_people import Person
from wire import show

GUESTS_MAX = 3


class Guests:
    def __init__(self, people, is_walled, draws):
        self.people, self.is_walled, self.random = people, is_walled, draws
        self.node, self.present, self.drawn = people[0].server, [], collections.Counter()
        self.sponsors = [person for person in people if person.server is self.node]
        for name, value in guests.SETTINGS.items():
            self.node.ctl("setting", "set", name, value)
        self.room = occupant.create(people[0], people[0].name, persistentroom="1", membersonly="1")
        for person in people[1:]:
            self.node.ctl("room", "affiliate", self.room, person.bare, "member")

    def change(self):
        sponsor = self.random.choice(self.sponsors)
        possible = [self.admit] * (GUESTS_MAX - len(self.present))
        change = self.random.choice(possible + [self.end, self.take_over] * bool(self.present))
        self.drawn[change.__name__, change(sponsor)] += 1

    def is_done(self, *words):
        """Only a wall may refuse it."""
        done = self.node.ctl("guest", *words, may_fail=True)
        expect(done.returncode == 0 or "a policy of the organization" in done.stderr, done.stderr)
        return done.returncode == 0

    def admit(self, sponsor):
        if not self.is_done("invite", self.room, "--sponsor", sponsor.name):
            return False
        account = guests.admit(self.node, self.room, sponsor.name, "Kim")
        guest = Person(self.node, True)
        guest.login(account.address.partition("@")[0], account.password)
        guest.bind()
        guest.bare, guest.sponsor = account.address, sponsor
        self.present.append(guest)
        return True

    def end(self, _):
        guest = self.present.pop(self.random.randrange(len(self.present)))
        return self.is_done("end", guest.bare, "--yes")

    def take_over(self, sponsor):
        guest = self.random.choice(self.present)
        if not self.is_done("update", guest.bare, "--sponsor", sponsor.name):
            return False
        expect(guest.sponsor is sponsor or not self.is_walled(guest.sponsor, sponsor))
        guest.sponsor = sponsor
        return True

    def check(self, texts):
        """texts: what the people have said elsewhere in this round."""
        inside = [p for p in self.people if not occupant.enter(p, self.room, p.name).error]
        expect(not any(self.is_walled(*pair) for pair in itertools.permutations(inside, 2)))
        listening = [g for g in self.present if not occupant.enter(g, self.room, "Kim").error]
        expect(listening == [guest for guest in self.present if guest.sponsor in inside])
        said = [uuid.uuid4().hex for _ in inside + listening]
        for author, text in zip(inside + listening, said, strict=True):
            occupant.say(author, self.room, text)
            for reader in inside + listening:
                reader.wait("a message of the guests' room", lambda r=reader, t=text: r.has_text(t))
        for reader in self.people + self.present:
            reader.drain(0.01)
            secrets = [] if reader in inside + listening else said
            got = "".join(map(show, reader.got))
            for text in secrets + (texts if reader in self.present else []):
                expect(text not in got, reader.bare, text)
        for guest in self.present:
            guest.got.clear()
