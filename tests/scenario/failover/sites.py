#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Nodes in several sites: votes, uploads and the leader follow them, and cutting off a site loses
no acknowledged message or file. PRESENCED_SEED repeats the choices of the random case."""
import contextlib
import json
import os
import pathlib
import random
import sys
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from failover.site_network import SiteNetwork
from faults.machine_faults import LASTING_S
from history import faults_of
from messages.uploads import expect_downloads, slot, stored, transfer, upload
from roamer import Roamer
from server import Cluster
from wire import CLIENT, Ended, signed_in

LIMIT_S = 90
GRACE_S = 300  # VOTERS_GRACE_MS
USERS = ("anna0", "otto0", "anna1", "otto1")
SEED = int(os.environ.get("PRESENCED_SEED", random.randrange(1 << 32)))


def add(cluster, name):
    return cluster.add(name, extra=f"site: {name[0]}\n",
                       role="witness" if name[0] == "w" else "full")


def rows(node):
    return json.loads(node.ctl("node", "list", "-o", "json").stdout)["nodes"]


def wait_votes(node, sites):
    """sites: the site of each voter, sorted."""
    wait_for(f"votes in {sites}", lambda: sites == "".join(sorted(
        row.get("site") or "-" for row in rows(node) if row.get("vote") == "voter")), LIMIT_S)


def wait_finding(node, family, text, is_there=True):
    wait_for(f"finding {text!r}: {is_there}", lambda: is_there == (
        text in node.ctl("check", family, "-o", "json", may_fail=True).stdout), LIMIT_S)


def restart_in(node, site):
    node.stop()
    node.write_config(f"site: {site}\n")
    node.start_blank() if node.role == "witness" else node.start()


def wait_spread(nodes, files):
    wait_for("a copy of each file in both sites", lambda: all(
        {node.name[0] for node in nodes if stored(node, url).exists()} == {"a", "b"}
        for url in files), LIMIT_S)


class Uploader(threading.Thread):
    """Uploads files at the nodes of one site, and remembers those that were acknowledged."""

    def __init__(self, nodes, chance):
        super().__init__(daemon=True)
        self.nodes, self.chance, self.files = nodes, chance, {}
        self.is_leaving = threading.Event()

    def run(self):
        with self.nodes[0].network.among_clients():
            while not self.is_leaving.wait(0.2):
                node = self.chance.choice(self.nodes)
                data = self.chance.randbytes(self.chance.choice((1000, 1000, 1_200_000)))
                with contextlib.suppress(Ended, OSError, AssertionError):
                    wire = signed_in(node, "files", has_presence=False)
                    put, get = slot(wire, data)
                    wire.leave()
                    if transfer(node, "PUT", put, data)[0] == 201:
                        self.files[get] = data


class TwoSites:
    """Three nodes in each of the sites a and b, and a witness; clients chat and upload."""

    def __init__(self, stack, chance, **wires):
        self.network = stack.enter_context(contextlib.closing(SiteNetwork("abw", **wires)))
        self.cluster = stack.enter_context(contextlib.closing(Cluster(0, network=self.network)))
        self.nodes = [add(self.cluster, name) for name in ("a1", "a2", "a3", "b1", "b2", "b3")]
        add(self.cluster, "w")
        first = self.nodes[0]
        for number in "123":
            first.insist("group", "add", f"pair{number}", f"a{number}", f"b{number}")
        first.add_users(*USERS, "files")
        for at, one in enumerate(USERS):
            for other in USERS[at + 1:]:
                first.insist("user", "link", one, other)
        wait_votes(first, "aabbw")
        self.cluster.wait_well(LIMIT_S)
        self.people = [Roamer(self.site("ab"[at % 2]), user, random.Random(chance.random()),
                              USERS[at ^ 1], pause_s=0.2) for at, user in enumerate(USERS)]
        self.uploaders = {site: Uploader(self.site(site), random.Random(chance.random()))
                          for site in "ab"}
        for person in self.people:
            person.nodes = self.nodes
        for client in (*self.people, *self.uploaders.values()):
            stack.callback(client.is_leaving.set)
            client.start()

    def site(self, name):
        return [node for node in self.nodes if node.name[0] == name]

    def files(self):
        return {url: data for one in self.uploaders.values() for url, data in [*one.files.items()]}

    def wait_progress(self, sites):
        """Until all clients have sent and received again, and these sites have taken files."""
        def counts():
            return [*(len(self.uploaders[site].files) // 2 for site in sites),
                    *(n for p in self.people for n in (p.diary.safe // 3, len(p.diary.got)))]
        before = counts()
        wait_for(f"progress in {sites}", lambda: all(
            now > then for now, then in zip(counts(), before, strict=True)), LIMIT_S)

    def lose(self, site, hold_s=0, from_clients=True):
        """Without from_clients, its nodes serve their clients without a quorum for hold_s."""
        other = "b" if site == "a" else "a"
        self.wait_progress("ab")
        wait_spread(self.nodes, self.files())  # those that were uploaded during an earlier cut
        self.network.cut_site(site, from_clients)
        began = time.monotonic()
        time.sleep(hold_s)
        if not from_clients:
            self.network.cut_site(site)
            for person in self.people:
                person.diary.outages += [(node.name, began + LASTING_S, time.monotonic())
                                         for node in self.site(site)]
        wait_for(f"all clients in site {other}", lambda: all(
            p.wire.server.name[0] == other for p in self.people), LIMIT_S)
        self.wait_progress(other)
        wait_finding(self.site(other)[0], "raft", f"would not survive the loss of site {other}")
        with self.network.among_clients():
            expect_downloads(self.site(other)[0], self.files())
        self.network.heal()

    def history_faults(self):
        diaries = {p.user: p.diary for p in self.people}
        for person in self.people:
            person.is_silent.set()
        wait_for("delivery", lambda: all(
            p.fault or (not p.unsafe and len(diaries[p.diary.to].got) + len(p.diary.refused)
                        >= len(p.diary.sent)) for p in self.people), LIMIT_S)
        self.cluster.wait_well(LIMIT_S)
        archives = {}
        for user in USERS:
            reader = signed_in(self.nodes[0], user, "reader", has_presence=False)
            archives[user] = [m.findtext(CLIENT + "body") for _, m in reader.archive()]
            reader.leave()
        return [*(p.fault for p in self.people if p.fault), *faults_of(diaries, archives),
                *(refusal for p in self.people for refusal in p.refusals)]

    def finish(self):
        for uploader in self.uploaders.values():
            uploader.is_leaving.set()
        faults = self.history_faults()
        expect(not faults, *faults[:20])
        wait_spread(self.nodes, self.files())
        wait_votes(self.nodes[0], "aabbw")
        wait_finding(self.nodes[0], "raft", "survives the loss of any one of the 3 sites")
        print(f"# {sum(len(p.diary.got) for p in self.people)} messages, {len(self.files())} files")


@case
def the_leaders_site_is_cut_off():
    with contextlib.ExitStack() as stack:
        sites = TwoSites(stack, random.Random(1))
        sites.lose(sites.cluster.leader().name[0])
        sites.finish()


@case
def distant_sites_are_cut_off_in_turn():
    print(f"# seed {SEED}")
    chance = random.Random(SEED)
    with contextlib.ExitStack() as stack:
        sites = TwoSites(stack, chance, round_trip_ms=80, loss_percent=1)
        for site in "ab" + "".join(chance.choices("ab", k=int(os.getenv("PRESENCED_COUNT", "3")))):
            sites.lose(site, chance.uniform(0, 20), from_clients=chance.random() < 0.7)
            sites.cluster.wait_well(LIMIT_S)
        sites.finish()


@case
def a_cut_off_site_acknowledges_no_upload():
    with contextlib.closing(SiteNetwork("abw")) as network, \
            contextlib.closing(Cluster(0, network=network)) as cluster:
        node, *_ = (add(cluster, name) for name in ("a1", "a2", "b1", "w"))
        node.add_users("alice")
        wait_votes(node, "abw")
        alice = signed_in(node, "alice")
        first, *later = (slot(alice, b"data")[0] for _ in range(9))
        network.cut_site("a", from_clients=False)
        with network.among_clients():
            expect(transfer(node, "PUT", first, b"data")[0] == 503)
            # That took until the link had failed. The next ones are refused before any copy.
            expect([transfer(node, "PUT", put, b"data")[0] for put in later] == [503] * 8)
            network.heal()
            cluster.wait_well(LIMIT_S)
            expect([transfer(node, "PUT", put, b"data")[0] for put in later] == [201] * 8)


@case
def sites_are_named_in_a_running_cluster():
    with contextlib.closing(Cluster(0)) as cluster:
        first = cluster.add("a1")
        first.add_users("alice")
        cluster.add("a2")
        alice = signed_in(first, "alice")
        files = {upload(first, alice, data): data for data in (b"one", os.urandom(3_000_000))}
        first.insist("group", "add", "pair", "a1", "a2")
        other = add(cluster, "b1")
        wait_finding(other, "node", "names no site")
        for node in cluster.nodes[:2]:
            restart_in(node, "a")
        wait_spread(cluster.nodes, files)
        wait_finding(first, "node", "group pair would not survive the loss of site a")
        wait_finding(first, "raft", "loss of site a: 1 of 3 voters would remain")

        witness = cluster.add("w", role="witness", extra="site: a\n")
        wait_for("a witness without a vote",
                 lambda: "does not vote" in first.ctl("cluster", "status", may_fail=True).stdout)
        wait_votes(first, "aab")
        restart_in(witness, "w")
        wait_votes(first, "abw")
        wait_finding(first, "raft", "survives the loss of any one of the 3 sites")
        expect(all("SITE" in first.ctl(*verb, may_fail=True).stdout
                   for verb in (("node", "list"), ("cluster", "status"))))

        first.insist("setting", "set", "replication.leader_site", "nowhere")
        wait_finding(first, "node", "no full node is in that site")
        wanted = "b" if cluster.leader().name[0] == "a" else "a"
        first.insist("setting", "set", "replication.leader_site", wanted)
        wait_for("the leader's move", lambda: cluster.leader().name[0] == wanted, LIMIT_S)

        other.stop()
        wait_finding(first, "raft", "there is a leader")
        files = {upload(first, signed_in(first, "alice"), b"two"): b"two"}
        wait_finding(first, "disk", "would not survive the loss of this node's site: 1")
        other.start()
        wait_spread(cluster.nodes, files)
        wait_finding(first, "disk", "would not survive", is_there=False)


@case
def the_votes_of_a_lost_site_move_and_return():
    with contextlib.closing(Cluster(0)) as cluster:
        first, second, *lost, _ = (add(cluster, name) for name in ("a1", "a2", "b1", "b2", "w"))
        wait_votes(first, "aabbw")
        for node in lost:
            node.kill()
        time.sleep(GRACE_S)
        wait_votes(first, "aaw")
        second.kill()
        first.insist("setting", "set", "inbox.max", "5000")
        for node in (second, *lost):
            node.start()
        wait_votes(first, "aabbw")


if __name__ == "__main__":
    sys.exit(cases.main())
