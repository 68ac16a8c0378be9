# SPDX-License-Identifier: Apache-2.0
"""Stock clients that chat without a pause behind the example company's load balancer, and what
must hold for them after a fault."""

import collections
import dataclasses
import itertools
import random
import re
import threading
import time

from cases import expect
from company.company_staff import NAMES
from company.deployment import DOMAIN
from company.stock_client import LIMIT_S, StockClient

ROOM = f"failover@conference.{DOMAIN}"
PROMISED_S = 15
PAUSE_S = 1  # between the messages of one client
WITHOUT_COUNTS = {"strophe-bosh"}  # it has no stream management


@dataclasses.dataclass
class Message:
    body: str
    sender: StockClient
    is_to_room: bool
    sessions: dict  # for each recipient, the number of its session at the time
    time: float = dataclasses.field(default_factory=time.monotonic)


def session_number(client):
    return len(client.found("bound"))


def received(client):
    return collections.Counter(event[3] for event in client.found("message"))


def is_in_room(client):
    return f"{ROOM}/{client.nickname}" in client.resources(ROOM)


def retries(client, since):
    """For each outage: when the client first tried again, and when it was back or None."""
    spans = []
    for (kind, *_), at in zip(client.events, client.times, strict=False):
        is_open = spans and spans[-1][1] is None
        if kind == "connecting" and at >= since and not is_open:
            spans.append([at, None])
        elif kind in ("online", "resumed") and is_open:
            spans[-1][1] = at
    return spans


class Chat:
    """Everybody is everybody's contact, and all are in one room."""

    def __init__(self, company, libraries, seed):
        self.company, self.random = company, random.Random(seed)
        self.messages, self.checked_count = [], 0
        self.archived = set()  # (archive, body) of the acknowledged messages
        self.early_copies = set()  # bodies that a partitioned node may have delivered
        self.states = itertools.cycle(("away", "dnd", "xa", "chat"))
        people = [company.people[name] for name in NAMES["t1"][:len(libraries)]]
        company["im1"].ctl("room", "add", ROOM, "alice")
        for one, other in itertools.combinations(people, 2):
            company["im1"].ctl("user", "link", one.address, other.address)
        self.clients = [
            company.site.keep(StockClient(library, company["outside"], person, f"chat.{DOMAIN}"))
            for library, person in zip(libraries, people, strict=True)]
        for client in self.clients:
            client.wait("online")
            client.join(ROOM)
        self.is_over = threading.Event()
        self.writer = threading.Thread(target=self.write, daemon=True)
        self.writer.start()

    def close(self):
        self.is_over.set()
        self.writer.join()

    def others(self, client):
        return [other for other in self.clients if other is not client]

    def write(self):
        for sender in itertools.cycle(self.clients):
            if self.is_over.wait(PAUSE_S / len(self.clients)):
                return
            recipient = self.random.choice(self.others(sender))
            to = self.random.choice((recipient.address, recipient.jid))
            if sender.is_online and not sender.has_ended:
                self.send(sender, to, [recipient])
                if is_in_room(sender):
                    self.send(sender, ROOM, filter(is_in_room, self.clients))

    def send(self, sender, to, recipients):
        body = f"{'room' if to == ROOM else 'chat'}-{len(self.messages)}-{sender.person.name}"
        self.messages.append(
            Message(body, sender, to == ROOM, {one: session_number(one) for one in recipients}))
        sender.send(to, body)

    def change_states(self):
        """An outdated status then differs from the right one."""
        state = next(self.states)
        for client in self.clients:
            client.show(state)
        self.wait(self.wrong_states, time.monotonic() + LIMIT_S)

    def note_partition(self, clients, since):
        """These clients were on a partitioned node. The other side cannot know which of their
        messages to each other it delivered (high-availability.md)."""
        moved = {client: spans[0][0] for client in clients if (spans := retries(client, since))}
        self.early_copies.update(
            message.body for message in self.messages
            if not message.is_to_room and {message.sender, *message.sessions} <= moved.keys()
            and since - PAUSE_S < message.time < moved[message.sender])

    # ---- Each of these yields what is wrong now

    def absent_clients(self, since):
        """A client that has not noticed its dead connection yet gets no new message."""
        bodies = {message.body for message in self.messages if message.time > since}
        for client in self.clients:
            if not client.is_online or bodies.isdisjoint(received(client)):
                yield f"{client.library} is not back"

    def wrong_states(self):
        for watcher, contact in itertools.permutations(self.clients, 2):
            if (seen := watcher.resources(contact.address)) != {contact.jid: contact.state}:
                yield f"{watcher.library} sees {contact.library} ({contact.jid}) as {seen}"

    def wrong_occupants(self, since):
        occupants = {f"{ROOM}/{client.nickname}" for client in self.clients}
        recent = [m for m in self.messages if m.is_to_room and m.time > since]
        for client in self.clients:
            if difference := occupants ^ set(client.resources(ROOM)):
                yield f"{client.library} is wrong about the occupants {difference}"
            bodies = received(client)
            for silent in set(self.clients) - {m.sender for m in recent if m.body in bodies}:
                yield f"{client.library} gets no room messages from {silent.library}"

    def lost_messages(self, messages):
        bodies = {client: received(client) for client in self.clients}
        sessions = {client: session_number(client) for client in self.clients}
        for message in messages:
            for client, session in message.sessions.items():
                is_left_to_archive = session != sessions[client] and (
                    message.is_to_room or client.library in WITHOUT_COUNTS)
                if message.body not in bodies[client] and not is_left_to_archive:
                    yield f"{client.library} lacks {message.body}"

    # ---- Checks

    def wait(self, find_problems, deadline):
        while problems := list(find_problems()):
            for client in self.clients:
                expect(not client.has_ended, client.library, client.log.read_text()[-1500:])
            expect(time.monotonic() < deadline, len(problems), "problems:", problems[:12])
            time.sleep(0.25)

    def last_retry(self, since):
        return max([since, *(tried for one in self.clients for tried, _ in retries(one, since))])

    def expect_disconnected(self, clients, fault_time):
        """A partitioned node serves its clients for some seconds, so they seem to be back."""
        def connected():
            for client in clients:
                if not any(event[0] == "offline" and at > fault_time
                           for event, at in zip(client.events, client.times, strict=False)):
                    yield f"{client.library} is still on the partitioned node"

        self.wait(connected, fault_time + PROMISED_S)

    def expect_back(self, fault_time):
        """Returns the longest time from a client's own retry to its session, and its library."""
        now = time.monotonic()
        self.wait(lambda: self.absent_clients(now), now + LIMIT_S)
        self.wait(self.wrong_states, self.last_retry(fault_time) + PROMISED_S)
        longest = max(((back or time.monotonic()) - tried, one.library) for one in self.clients
                      for tried, back in retries(one, fault_time) or [(now, now)])
        expect(longest[0] <= PROMISED_S, "too slow after its retry:", longest)
        return longest

    def expect_in_room(self, quorum_time):
        since = self.last_retry(quorum_time)
        self.wait(lambda: [*self.wrong_occupants(since), *self.wrong_states()], since + PROMISED_S)

    def ids(self, kind):
        return {event[1] for client in self.clients for event in client.found(kind)}

    def expect_delivered(self):
        """Checks the messages since the last call."""
        def unsettled_senders():
            acked = self.ids("acked")
            settled = {m.sender for m in self.messages[self.checked_count:] if m.body in acked}
            return [f"{one.library} gets no acknowledgement" for one in self.clients
                    if one not in settled and one.library not in WITHOUT_COUNTS]

        messages = self.messages[self.checked_count:]
        self.checked_count += len(messages)
        self.wait(unsettled_senders, time.monotonic() + LIMIT_S)
        accepted = self.ids("acked").union(*map(received, self.clients)) - self.ids("returned")
        messages = [message for message in messages if message.body in accepted]
        self.wait(lambda: self.lost_messages(messages), time.monotonic() + PROMISED_S)
        self.archived.update((ROOM if message.is_to_room else one.address, message.body)
                             for message in messages for one in message.sessions)
        for client in self.clients:
            doubled = [body for body, count in received(client).items()
                       if count > 1 + (body in self.early_copies)]
            expect(not doubled or client.library in WITHOUT_COUNTS, client.library, "got twice:",
                   doubled)

    def expect_archived(self):
        node, counts = self.company["im1"], {}
        for address in (ROOM, *(client.address for client in self.clients)):
            file = node.folder / f"{address}.xml"
            node.ctl("archive", "export", file, address)
            counts[address] = collections.Counter(re.findall(r">([^<]*)</body>", file.read_text()))
        wrong = {body: counts[address][body] for address, body in self.archived
                 if counts[address][body] != 1}
        expect(self.archived and not wrong, "not archived once:", wrong)
