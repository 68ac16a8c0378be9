# SPDX-License-Identifier: Apache-2.0
"""What the tests of whole clusters do again and again: share one, hold presencectl to its words, and
write without a pause."""
import threading
import time

from cases import expect
from server import DOMAIN, Cluster
from wire import CLIENT, SM, SM_NS, Wire, signed_in

clusters = []  # that close() ends
shared_settings = {}  # what a script changes of the manual's settings, before its first case
OK, REFUSED, USAGE, UNREACHABLE, DEGRADED = range(5)  # exit codes of presencectl


def cluster():
    """Three nodes for all cases of a script that leave them as they found them. alice and bob are in
    each other's rosters, and every node knows it."""
    if not clusters:
        clusters.append(Cluster(3, settings=shared_settings))
        first = clusters[0].nodes[0]
        first.add_users("alice", "bob", "carol")
        first.ctl("user", "link", "alice", "bob")
    for node in clusters[0].nodes:
        if node not in clusters[0].living():
            node.start()  # a case that failed left it dead
    clusters[0].wait_well()
    return clusters[0]


def close():
    for one in clusters:
        one.close()


def says(done, code, *words):
    told = done.stdout + done.stderr
    expect(done.returncode == code, "ended with", done.returncode, "not", code, told)
    for word in words:
        expect(word in told, "does not say", repr(word), "but", told)


def replace(made, node, away_s=0):
    """Puts a node that has ended out, and lets it in as a new one, without anything."""
    left = next(n for n in made.living() if n is not node)
    left.insist("node", "remove", node.name, "--yes")
    time.sleep(away_s)
    node.forget_all()
    node.environment.pop("PRESENCED_FAULTS", None)
    node.join(left)
    made.wait_well()


def befriend(node, one, other):
    a, b = signed_in(node, one, "setup"), signed_in(node, other, "setup")
    for asker, granter, name in ((a, b, one), (b, a, other)):
        to = other if name == one else one
        asker.send(f"<presence type='subscribe' to='{to}@{DOMAIN}'/>")
        if not node.approves_subscriptions():
            granter.until(lambda e: e.get("type") == "subscribe")
            granter.send(f"<presence type='subscribed' to='{name}@{DOMAIN}'/>")
        asker.until(lambda e: e.get("type") == "subscribed")
    a.leave()
    b.leave()


def sees(wire, *jids, kind=None):
    """Waits until it was told of all of them, in any order."""
    missing = set(jids)
    while missing:
        missing.discard(wire.until(lambda e: e.tag == CLIENT + "presence" and
                                   e.get("type") == kind).get("from"))


def online(node, user, resource, kind=Wire):
    """Signed in, available, with a stream that can be resumed."""
    wire = signed_in(node, user, resource, kind=kind)
    wire.enable()
    return wire


def resume(node, former, user, kind=Wire):
    """A new stream of the client whose connection `former` was, at any node."""
    began = time.monotonic()
    wire = kind(node, is_direct=True)
    wire.login(user)
    answer = wire.resume(former.sm_id, former.received)
    wire.jid, wire.sm_id = former.jid, former.sm_id
    wire.took_s = time.monotonic() - began
    return wire, answer


class Writer(threading.Thread):
    """A user on one node who sends as fast as acknowledgements come."""

    def __init__(self, node, user, count, to="carol", padding=""):
        super().__init__(daemon=True)
        self.wire = signed_in(node, user, "writer", has_presence=False)
        self.wire.enable()
        self.user, self.count, self.h, self.fault = user, count, 0, None
        self.to, self.padding = to, padding
        self.start()

    def run(self):
        try:
            for number in range(1, self.count + 1):
                self.wire.message(f"{self.to}@{DOMAIN}", f"{self.user} {number}{self.padding}",
                                  f"{self.user}-{number}")
                self.wire.send(f"<r xmlns='{SM_NS}'/>")
                while number - self.h > 20:
                    self.read()
            while self.h < self.count:
                self.read()
        except Exception as fault:  # the main thread raises it
            self.fault = fault

    def read(self):
        element = self.wire.next(30)
        self.wire.answer(element)
        if element.tag == SM + "a":
            self.h = int(element.get("h"))
        expect(element.get("type") != "error", "refused", element.get("id"))

    def finish(self, limit_s=60):
        """Waits until all is acknowledged, and signs out."""
        self.join(limit_s)
        expect(not self.is_alive() and not self.fault, self.user, "stopped at", self.h,
               repr(self.fault))
        self.wire.leave()
