# SPDX-License-Identifier: Apache-2.0
"""Three peered clusters for peering_walk, and the record of what their people were granted."""

import collections
import contextlib
import dataclasses
import itertools

from cases import expect, wait_for
from occupant import SERVICE
from peering.mesh_client import Client
from peering.peers import RelayedServer, add_peer, link, peers_of
from server import DOMAIN
from telephony.provisioning import ctl_json

LIMIT_S = 90
SETTINGS = {
    "peering.outage_after": "3s",
    "peering.expiry": "1d",
    "peering.queue_max": "100000",
}


@dataclasses.dataclass(eq=False)
class Person:
    number: int
    is_chair: bool  # owns the cluster's rooms, and stays as it is
    added: int  # the step
    first_home: RelayedServer
    uuid: str = ""
    accounts: list = dataclasses.field(default_factory=list)  # (node, address), as last seen
    addresses: set = dataclasses.field(default_factory=set)  # all so far
    known_at: set = dataclasses.field(default_factory=set)  # (node, address)
    may_be_gone: bool = False
    client: Client | None = None

    @property
    def password(self):
        return f"secret-of-{self}"

    def __repr__(self):
        return f"p{self.number}"


@dataclasses.dataclass
class Message:
    step: int
    sender: Client
    readers: set  # of a chat: who had the address by then
    room: str = ""
    is_settled: bool = False  # delivered or bounced
    lost_by: list = dataclasses.field(default_factory=list)  # the clusters restored since


class Site(contextlib.ExitStack):
    def __init__(self):
        super().__init__()
        self.nodes, self.people, self.step = [], [], 0
        self.homes = {}  # room: node
        self.room_counts = collections.Counter()  # by node; a removed room keeps its address
        self.members = {}  # room: the people whom its home has made members
        self.invited = {}  # room: all who ever were
        self.messages = {}  # by text, which is the ID too
        self.requests = set()  # (watcher, address)
        self.revoked = set()  # (watcher, owner)
        self.lasting = set()  # (watcher, owner) and (member, room) that nothing may end
        self.restored = []  # since the last check
        self.has_removed_peer = False
        self.numbers = itertools.count()

    def start(self):
        for name in ("east", "west", "south"):
            node = RelayedServer(name=name, pki=self.nodes[0].pki if self.nodes else None)
            self.callback(node.close)
            self.nodes.append(node.start())
            node.ctl("setting", "set", "auth.trusted_networks", "127.0.0.0/8")
            node.ctl("setting", "set", "rooms.create", "admins")
            self.add_person(node, f"chair-{name}", is_chair=True)
            self.add_room(node, name)
        return self

    def add_person(self, node, name, is_chair=False):
        person = Person(len(self.people), is_chair, self.step, node)
        done = node.ctl(
            "user",
            "add",
            name,
            "--password-stdin",
            stdin=person.password,
            may_fail=True,
        )
        if done.returncode == 0:
            person.uuid = ctl_json(node, "user", "show", "--entry", name)["uuid"]
            self.people.append(person)
            self.find_people()

    def add_room(self, node, name):
        room = f"{name}@{SERVICE}"
        node.ctl("room", "add", room, f"chair-{node.name}", "--members-only")
        self.homes[room], self.members[room], self.invited[room] = node, set(), set()
        self.room_counts[node] += 1

    def chair(self, room):
        return next(p for p in self.people if p.is_chair and p.first_home is self.homes[room])

    def find_people(self):
        """Moves and restores change accounts in their own time, so the clusters are asked."""
        by_uuid = {person.uuid: person for person in self.people}
        for person in self.people:
            person.accounts = []
        for node in self.nodes:
            for user in ctl_json(node, "user", "list", "--entry")["objects"]:
                if user["imEnabled"]:
                    by_uuid[user["uuid"]].accounts.append((node, user["address"]))
                    by_uuid[user["uuid"]].addresses.add(user["address"])

    def present(self):
        return [person for person in self.people if len(person.accounts) == 1]

    def online(self, person):
        """The person's client; None if the account has just gone."""
        if person.client:
            person.client.read()
        if person.accounts and not (person.client and person.client.is_online):
            try:
                person.client = Client(*person.accounts[0], person, self)
            except AssertionError:
                before = person.accounts
                self.find_people()
                is_moving = ctl_json(before[0][0], "peer", "moves")["moves"]
                expect(
                    person.accounts != before or is_moving,
                    person,
                    "cannot log in",
                    before,
                )
                person.client = None
        return person.client if person.client and person.client.is_online else None

    def read_all(self):
        for person in self.people:
            if person.client:
                person.client.read()

    def knows(self, node, person):
        """Whether the person's address means this person in that cluster."""
        home, address = person.accounts[0]
        if home is node:
            return True
        if sum(a == address for p in self.people for _, a in p.accounts) > 1:
            return False
        if (node, address) not in person.known_at:
            rows = [peers_of(home).get(node.name), peers_of(node).get(home.name)]
            if all(row and row["state"] == "up" and not row["queueDepth"] for row in rows):
                person.known_at.add((node, address))
        return (node, address) in person.known_at

    def forget_knowledge(self):
        for person in self.people:
            person.known_at.clear()

    def got_message(self, person, text):
        message = self.messages[text]
        readers = self.invited[message.room] if message.room else message.readers
        expect(
            person in readers or (message.room and person.is_chair),
            person,
            "read",
            text,
        )
        message.is_settled |= not message.room

    def got_error(self, number, _):
        if number in self.messages:
            self.messages[number].is_settled = True

    # ---- Back to normal ----

    def repair_links(self):
        for one, other in itertools.permutations(self.nodes, 2):
            link(one, other).heal()
        for node in self.nodes:
            for name, value in SETTINGS.items():
                node.ctl("setting", "set", name, value)
        for one, other in itertools.combinations(self.nodes, 2):
            if other.name not in peers_of(one) or one.name not in peers_of(other):
                add_peer(one, other)

    def unfinished(self):
        """What the clusters still work on."""
        self.read_all()
        work = []
        for node in self.nodes:
            if node in self.restored:
                node.ctl("cluster", "takeover", may_fail=True)
            rows = peers_of(node).values()
            work += [(node.name, r) for r in rows if r["state"] != "up" or r["queueDepth"]]
            moves = ctl_json(node, "peer", "moves")["moves"]
            work += [(node.name, m) for m in moves if m["state"] != "lost"]
        return work

    def wait_quiet(self):
        try:
            wait_for(
                "quiet",
                lambda: not self.unfinished() and not self.unfinished(),
                LIMIT_S,
            )
        except AssertionError:
            expect(False, "the clusters do not become quiet:", self.unfinished())

    def apply_remedy(self):
        """Does what `check` says about a user in no cluster or in two. False if there is none."""
        self.find_people()
        for node in self.nodes:
            for move in ctl_json(node, "peer", "moves")["moves"]:
                print(f"#   {node.name} recovers {move['user']}", flush=True)
                for holder, address in [a for p in self.people for a in p.accounts]:
                    if address == move["user"]:
                        holder.ctl("user", "rename", address, f"spare{next(self.numbers)}")
                        return True
                node.ctl("user", "cancel-move", move["user"])
                self.find_people()
                person = next(p for p in self.people if (node, move["user"]) in p.accounts)
                node.ctl("user", "passwd", move["user"], "--password-stdin", stdin=person.password)
                self.lasting.clear()
                return True
        accounts = [(p, node, address) for p in self.people for node, address in p.accounts]
        for (one, node, address), (other, home, second) in itertools.combinations(accounts, 2):
            if one is other or address == second:
                text = node.ctl("check", "peers", "users", may_fail=True).stdout
                expect(
                    address in text or ", ..." in text,
                    "check omits",
                    one,
                    address,
                    text,
                )
                print(f"#   {node.name} removes the duplicate {one} {address}", flush=True)
                node.ctl("user", "remove", address, "--yes")
                one.may_be_gone |= one is not other
                if one is other:  # no cluster has the record of a move any more
                    one.first_home, one.added = home, self.step
                self.lasting.clear()
                return True
        return False

    def settle(self):
        self.repair_links()
        self.wait_quiet()
        while self.apply_remedy():
            self.wait_quiet()
        for person in self.present():
            self.online(person)
        self.wait_quiet()


def bare(name):
    return f"{name}@{DOMAIN}"
