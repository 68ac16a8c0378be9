#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Two peered three-node clusters under random kills and cuts of the link: no acknowledged message
is lost, doubled or reordered. 3 faults, or 50 with --long; PRESENCED_SEED repeats a run."""

import contextlib
import os
import pathlib
import random
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
import history
from cases import case, expect, wait_for
from network import Network
from peering.peers import RelayedServer, peer, subscribe, wait_drained, wait_state
from people import bodies, fence, presence_of, presences
from roamer import Roamer
from server import Cluster, Server
from wire import CLIENT, signed_in

LIMIT_S = 120
USERS = (("ann", "amy", "ada"), ("bob", "ben", "bea"))
clusters = []


class Site(Cluster):
    """A cluster whose nodes are PREFIX1, PREFIX2, ..."""

    def __init__(self, prefix, pki):
        self.prefix, self.pki = prefix, pki
        super().__init__(3)

    def fresh(self, name=None, **options):
        name = name or f"{self.prefix}{len(self.nodes) + 1}"
        self.nodes.append(RelayedServer(name=name, pki=self.pki, **options))
        self.pki = self.nodes[0].pki
        return self.nodes[-1]


def sites():
    if not clusters:
        for prefix, users in zip("ab", USERS, strict=True):
            clusters.append(Site(prefix, clusters[0].pki if clusters else None))
            clusters[-1].nodes[0].add_users(*users)
            clusters[-1].nodes[0].insist("setting", "set", "peering.outage_after", "1m")
        peer(clusters[0].nodes[0], clusters[1].nodes[0])
        for cluster in clusters:
            cluster.wait_well()
    return clusters


def close():
    for cluster in reversed(clusters):
        cluster.close()


def has_stream_of_peer(node):
    command = (*node.network.inside(node.address), "ss", "-Htn", "state", "established")
    return subprocess.check_output((*command, "sport = :7400"))


@case
def presence_survives_a_change_of_route_between_two_nodes():
    """One node gets the peer's presence, and passes it on. After a cut, a third node relays."""
    with contextlib.ExitStack() as stack:
        network = stack.enter_context(contextlib.closing(Network()))
        home = stack.enter_context(contextlib.closing(Cluster(3, network=network)))
        n1 = home.nodes[0]
        other = stack.enter_context(
            contextlib.closing(Server(name="other", pki=n1.pki, network=network))).start()
        n1.add_users("ann")
        other.add_users("bob")
        peer(n1, other)
        for node in (n1, other):
            wait_drained(node)
        while has_stream_of_peer(leader := home.leader()):  # followers can do without each other
            leader.stop()
            wait_for("another stream", lambda: any(map(has_stream_of_peer, home.living())), LIMIT_S)
            leader.start()
            home.wait_well()
        followers = home.followers()
        watchers, bob = [signed_in(node, "ann") for node in followers], signed_in(other, "bob")
        subscribe(watchers[0], bob)
        network.cut(*(node.address for node in followers))
        bob.send("<presence><status>during the cut</status></presence>")
        for ann in watchers:
            ann.until(lambda e: e.findtext(CLIENT + "status") == "during the cut", LIMIT_S)


@case
def presence_survives_the_loss_of_both_leaders():
    one, other = sites()
    ada, bea = (
        signed_in(site.followers()[0], users[2])
        for site, users in zip((one, other), USERS, strict=True)
    )
    subscribe(ada, bea)
    second = signed_in(other.followers()[1], "bea", "second")
    presence_of(ada, second.jid)
    leaders = [site.leader() for site in (one, other)]
    for leader in leaders:
        leader.kill()
    second.leave()  # while no link carries it
    seen = []
    ada.until(lambda e: seen.append(e) or e.get("from") == second.jid, LIMIT_S)
    expect(seen[-1].get("type") == "unavailable")
    seen += fence(bea, ada, LIMIT_S)
    expect(not [p for p in presences(seen, kind="unavailable") if p.get("from") == bea.jid])
    for leader in leaders:
        leader.start()
    for wire in (ada, bea):
        wire.leave()


def wait_more(roamers, what, count):
    before = [count(r) for r in roamers]
    wait_for(
        what,
        lambda: (
            any(r.fault for r in roamers)
            or all(count(r) > b + 5 for r, b in zip(roamers, before, strict=True))
        ),
        LIMIT_S,
    )


def strike(chance, roamers, number):
    """One fault, which lasts until every sender has had more messages acknowledged."""
    site = chance.choice(clusters)
    kinds = ("kill leader", "cut", "kill", "cut and kill leader", "cut one way")
    kind = kinds[number] if number < 3 else chance.choice(kinds)
    cut = [
        n for c in ([site] if kind == "cut one way" else clusters) for n in c.nodes if "cut" in kind
    ]
    victim = (
        site.leader() if "leader" in kind else chance.choice(site.nodes) if kind == "kill" else None
    )
    print(f"# {number + 1}: {kind} {victim.name if victim else ''}", flush=True)
    for node in cut:
        node.relay.cut()
    if victim:
        victim.kill()
    wait_more(roamers, "acknowledgements", lambda r: r.diary.safe)
    for node in cut:
        node.relay.heal()
    if victim:
        victim.start()
    wait_more(roamers, "deliveries", lambda r: len(r.diary.got))
    site.wait_well()


@case
def kills_and_cuts_lose_double_and_reorder_nothing():
    seed = int(os.environ.get("PRESENCED_SEED", random.randrange(1 << 32)))
    print(f"# PRESENCED_SEED={seed}", flush=True)
    chance = random.Random(seed)
    roamers = [
        Roamer(site.nodes, USERS[side][n], random.Random(chance.random()), USERS[1 - side][n], 0.05)
        for side, site in enumerate(sites())
        for n in range(2)
    ]
    diaries = {r.user: r.diary for r in roamers}
    for roamer in roamers:
        roamer.start()
    try:
        for number in range(50 if cases.is_long else 3):
            strike(chance, roamers, number)
        for roamer in roamers:
            roamer.is_silent.set()
        wait_for(
            "delivery of all",
            lambda: (
                any(r.fault for r in roamers)
                or all(
                    d.safe == len(d.sent) and d.sent[-1] in diaries[d.to].got
                    for d in diaries.values()
                )
            ),
            LIMIT_S,
        )
    finally:
        for roamer in roamers:
            roamer.is_leaving.set()
    faults = [r.fault for r in roamers if r.fault]
    for roamer in roamers:
        roamer.join()
        diary, receiver = roamer.diary, diaries[roamer.diary.to]
        home = clusters[receiver.user in USERS[1]]
        archive = bodies(
            m for _, m in signed_in(home.leader(), receiver.user, has_presence=False).archive()
        )
        faults += history.message_faults(diary, receiver.got, receiver.user, receiver)
        faults += history.message_faults(diary, archive, f"archive of {receiver.user}")
        faults += [f"{text} bounced: {why}" for text, why in diary.refused.items()]
    expect(not faults, *faults[:20])
    print(f"# {sum(len(d.sent) for d in diaries.values())} messages", flush=True)
    for site, name in zip(clusters, ("b1", "a1"), strict=True):
        wait_drained(site.nodes[0])
        wait_state(site.nodes[0], name, "up")


if __name__ == "__main__":
    sys.exit(cases.main(close))
