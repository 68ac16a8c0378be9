# SPDX-License-Identifier: Apache-2.0
"""Two sites and a witness at a distance, and pairs of clients whose messages are timed."""
import contextlib
import random
import selectors
import time

from cases import expect, wait_for
from failover.site_network import SiteNetwork
from server import Cluster
from wire import CLIENT, signed_in


@contextlib.contextmanager
def distant_cluster(names, round_trip_ms, loss_percent=0, build=None):
    """The first node leads. build: of a release that knows no sites."""
    with (contextlib.closing(SiteNetwork("abw", round_trip_ms, loss_percent)) as network,
          contextlib.closing(Cluster(0, network=network)) as cluster):
        for name in names:
            node = cluster.fresh(name, role="witness" if name[0] == "w" else "full",
                                 extra="" if build else f"site: {name[0]}\n")
            node.build = build or node.build
            node.start() if name == names[0] else node.join(cluster.nodes[0])
        wait_for("all voters", lambda: sum(
            n.get("vote") == "voter" for n in cluster.status()["nodes"]) == min(len(names), 5), 120)
        cluster.wait_well()
        expect(cluster.leader() is cluster.nodes[0], "the leader has changed without a fault")
        yield cluster


def current_term(cluster):
    return max(int(node["term"]) for node in cluster.status()["nodes"])


class Pairs:
    """For each route, a name with its two nodes, `count` senders that have a recipient each."""

    def __init__(self, cluster, routes, count):
        users = [f"user{i}" for i in range(2 * count * len(routes))]
        cluster.nodes[0].add_users(*users)
        cluster.wait_well()
        self.selector, self.pairs = selectors.DefaultSelector(), []
        self.sent, self.delays = {}, {}
        for route, nodes in routes.items():
            for _ in range(count):
                self.pairs.append((route, *(self.log_in(node, users.pop()) for node in nodes)))
        self.listen(time.monotonic() + 1)

    def log_in(self, node, user):
        wire = signed_in(node, user, has_presence=False)
        wire.enable()
        wire.send("<presence/>")
        self.selector.register(wire.socket, selectors.EVENT_READ, wire)
        return wire

    def listen(self, until):
        while (left_s := until - time.monotonic()) > 0:
            for key, _ in self.selector.select(left_s):
                arrived = time.monotonic()
                for element in key.data.drain(0.0001):
                    if body := element.findtext(CLIENT + "body"):
                        route, sent = self.sent.pop(body)  # a second copy fails here
                        self.delays.setdefault(route, []).append(arrived - sent)

    def measure(self, per_second, seconds):
        """The pairs take turns, at random intervals. Returns each route's sorted delays."""
        self.delays, chance = {}, random.Random(1)
        for number in range(int(per_second * seconds)):
            route, sender, recipient = self.pairs[number * 7 % len(self.pairs)]
            self.sent[str(number)] = (route, time.monotonic())
            sender.message(recipient.jid, str(number))
            self.listen(time.monotonic() + chance.uniform(0.5, 1.5) / per_second)
        wait_for("every message", lambda: self.listen(time.monotonic() + 0.2) or not self.sent, 60)
        return {route: sorted(delays) for route, delays in self.delays.items()}
