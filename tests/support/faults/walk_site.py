# SPDX-License-Identifier: Apache-2.0
"""The servers of a random walk, its model of what exists on them, and its clients.

The model only helps to choose operations that are likely to succeed. An operation may always be
refused, but never with an internal error, and it must be answered.
"""

import collections
import contextlib
import dataclasses
import itertools
import json
import select
import ssl

from admin.jobs import add_directory
from cases import expect, wait_for
from faults.walk_values import RATE_SETTINGS
from peering.peers import peer
from people import condition
from server import DOMAIN, PASSWORD, Cluster, Server
from users.slapd import SUFFIX, Slapd, group, person
from wire import CLIENT, SASL, SM, SM_NS, STREAM, Ended, Wire, show

LIMIT_S = 120  # for one answer, from a sanitizer build on a busy machine
INTERNAL_CODES = ("INTERNAL", "UNKNOWN", "DATA_LOSS")
STREAM_ENDS = (Ended, ConnectionError, ssl.SSLEOFError, ssl.SSLZeroReturnError)
STANZA_MAX = 1 << 20
LDAP_USERS = ("ldap1", "ldap2", "ldap3")
USER_PASSWORD = PASSWORD.format("walk")


class Refused(Exception):
    """The operation was refused, or there is nothing to apply it to."""


@dataclasses.dataclass(eq=False)
class User:
    local: str
    is_at_peer: bool = False

    @property
    def jid(self):
        return f"{self.local}@{DOMAIN}"


class Client(Wire):
    """A client with stream management that inspects everything it receives."""

    def __init__(self, site, node, user):
        super().__init__(node, is_direct=True, limit_s=LIMIT_S)
        self.site, self.user = site, user
        self.stanza_max = site.stanza_max(user.is_at_peer)
        self.sent = 0
        self.rooms = []
        self.open()
        self.features()
        answer = self.plain(user.local, USER_PASSWORD)
        if answer.tag != SASL + "success":
            self.cut()
            raise Refused(answer[0].tag.rpartition("}")[2])
        self.open()
        self.features()

    def event(self, limit_s=LIMIT_S):
        kind, element = super().event(LIMIT_S)
        if kind == "element":
            self.inspect(element)
        return kind, element

    def inspect(self, element):
        if element.find(".//{*}internal-server-error") is not None:
            raise AssertionError(show(element)[:2000])
        if element.tag == STREAM + "error":
            self.is_over = True
            raise Ended(element[0].tag.rpartition("}")[2])
        self.site.count_delivery(self, element)

    def poll(self):
        """Reads what has arrived."""
        while True:
            if self.queue or self.is_over:
                self.answer(self.next())
            elif self.socket.pending() or select.select([self.socket], [], [], 0)[0]:
                self.feed(LIMIT_S)
            else:
                return

    def stanza(self, name, attributes="", content=""):
        """Sends a stanza, and waits until it has taken effect. Returns the answer to an IQ."""
        number = f"s{next(self.site.numbers)}"
        self.send(f"<{name} id='{number}' {attributes}>{content}</{name}><r xmlns='{SM_NS}'/>")
        self.sent += 1
        answer, is_acknowledged = None, False
        while not is_acknowledged or (name == "iq" and answer is None):
            element = self.until(lambda e: e.tag == SM + "a" or e.get("id") == number)
            if element.tag == SM + "a":
                is_acknowledged = int(element.get("h")) >= self.sent
            elif element.get("type") in ("result", "error"):
                answer = element
        if answer is not None and answer.get("type") == "error":
            raise Refused(condition(answer))
        return answer

    def iq(self, kind, payload, to=None):
        return self.stanza("iq", f"type='{kind}'" + (f" to='{to}'" if to else ""), payload)


class Site(contextlib.ExitStack):
    """Three nodes with an LDAP directory, and a peer cluster of one node."""

    def __init__(self):
        super().__init__()
        self.numbers = itertools.count(1)
        self.users, self.clients, self.teams, self.rooms = [], [], [], []
        self.held = []  # the subjects of `archive keep hold`
        self.settings = {}  # {(is_at_peer, name): value} of those that the walk has changed
        self.deliveries = collections.Counter()

    def start(self):
        self.cluster = self.enter_context(contextlib.closing(Cluster(3, preset="asan")))
        first = self.cluster.nodes[0]
        self.peer = Server("asan", name="peer", pki=first.pki)
        self.callback(self.peer.close)
        self.peer.start()
        for node in (first, self.peer):
            for name, value in {**RATE_SETTINGS, "xmpp.stanza_max": STANZA_MAX}.items():
                self.insist(node, "setting", "set", name, value)
        peer(first, self.peer)
        entries = [person(u, f"{u}@{DOMAIN}") for u in LDAP_USERS]
        entries += [group(f"group{i}", LDAP_USERS[0]) for i in range(2)]
        self.slapd = self.enter_context(contextlib.closing(Slapd(entries, pki=first.pki))).start()
        options = ("--sync-groups", "--enterprise-groups")
        add_directory(first, "corp", self.slapd, *options, base=SUFFIX)
        self.insist(first, "ldap", "sync", "corp")

    def nodes(self):
        return [*self.cluster.nodes, self.peer]

    def node(self, rng, is_at_peer=False):
        return self.peer if is_at_peer else rng.choice(self.cluster.nodes)

    def stanza_max(self, is_at_peer):
        is_lowest = self.settings.get((is_at_peer, "xmpp.stanza_max")) == "10000"
        return 10000 if is_lowest else STANZA_MAX

    def admin(self, node, *arguments, stdin=""):
        """Runs presencectl."""
        done = node.ctl(*arguments, "-o", "json", stdin=stdin, may_fail=True)
        if done.returncode == 0:
            return
        code = "USAGE" if done.returncode == 2 else "FAILED"
        with contextlib.suppress(ValueError, KeyError):
            code = json.loads(done.stdout)["error"]["code"]
        expect(code not in INTERNAL_CODES, "presencectl", *arguments, done.stdout, done.stderr)
        raise Refused(f"{code} {done.stderr.strip()}")

    def insist(self, node, *arguments):
        """The same for a command that must succeed; it waits for a leader."""

        def is_done():
            try:
                self.admin(node, *arguments)
            except Refused as refusal:
                expect(str(refusal).startswith("UNAVAILABLE"), arguments, refusal)
                return False
            return True

        wait_for("leader", is_done, LIMIT_S)

    def count_delivery(self, client, element):
        """Counts the stanzas that have reached another user."""
        sender = element.get("from", "").partition("/")[0]
        name = element.tag.removeprefix(CLIENT)
        if name not in ("message", "presence") or element.get("type") == "error":
            return
        if element.get("type") == "groupchat":
            self.deliveries["room message"] += element.find(CLIENT + "body") is not None
        for user in self.users:
            if user.jid == sender and user is not client.user:
                is_remote = user.is_at_peer != client.user.is_at_peer
                self.deliveries[f"{name} between clusters" if is_remote else name] += 1

    def drop(self, client):
        if client in self.clients:
            self.clients.remove(client)
        client.cut()

    def drop_clients(self, user):
        for client in [c for c in self.clients if c.user is user]:
            self.drop(client)

    def poll(self):
        for client in list(self.clients):
            try:
                client.poll()
            except STREAM_ENDS:
                self.drop(client)

    def expect_running(self):
        for node in self.nodes():
            code = node.process.poll()
            expect(code is None, node.name, "ended with", code, node.tail(60))


def pick(rng, items):
    if not items:
        raise Refused("nothing to apply it to")
    return rng.choice(items)
