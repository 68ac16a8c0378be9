#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Nodes find each other by name or through seeds after their addresses change; listening and
advertising are separate. PRESENCED_SEED and PRESENCED_COUNT set the random renumberings."""
import contextlib
import os
import pathlib
import random
import socket
import ssl
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from failover.named_network import LIMIT_S, NamedCluster
from peering.peers import back_up, peer, wait_state
from server import DOMAIN, Server
from sip.agent import Agent, set_password
from wire import CLIENT, signed_in

LONGEST_NAME = ".".join(["n2", "a" * 63, "b" * 63, "c" * 63, "d" * 50, DOMAIN])


@contextlib.contextmanager
def cluster_of(count, **options):
    with contextlib.closing(NamedCluster()) as cluster:
        for _ in range(count):
            cluster.add(**options)
        cluster.nodes[0].add_users("ann", "bob")
        cluster.wait_settled()
        cluster.wait_names_stored()
        cluster.sent = []
        yield cluster


def send(cluster, node):
    """One message that the node acknowledges."""
    wire = signed_in(node.wait_clients(), "ann", has_presence=False)
    wire.enable(is_resumable=False)
    cluster.sent.append(f"message {len(cluster.sent)}")
    wire.message(f"bob@{DOMAIN}", cluster.sent[-1])
    wire.wait_acknowledged(1, LIMIT_S)
    wire.leave()


def expect_recovered(cluster):
    cluster.wait_settled()
    for node in cluster.nodes:
        def is_complete(at=node):
            wire = signed_in(at.wait_clients(), "bob", has_presence=False)
            found = [message.findtext(CLIENT + "body") for _, message in wire.archive()]
            wire.leave()
            return sorted(found) == sorted(cluster.sent)
        wait_for(f"every acknowledged message at {node.name}", is_complete, LIMIT_S)


def exchanged(nodes):
    return {node: nodes[i - 1].address for i, node in enumerate(nodes)}


def moved(cluster, nodes):
    return {node: cluster.network.new_address() for node in nodes}


def restart_with(cluster, changes, seed=None):
    cluster.stop(list(changes))
    cluster.renumber(changes)
    for node in changes:
        node.seeds = [seed.address] if seed else []
        cluster.configure(node)
        node.spawn()
    for node in changes:
        wait_for("admin socket", node.has_socket, LIMIT_S)


def wait_finding(node, text, is_there=True):
    wait_for(f"finding {text!r}: {is_there}", lambda: is_there == (
        text in node.ctl("check", "node", "--local", may_fail=True).stdout), LIMIT_S)


@case
def three_nodes_return_after_all_addresses_have_changed():
    with cluster_of(3) as cluster:
        send(cluster, cluster.nodes[0])
        restart_with(cluster, moved(cluster, cluster.nodes))
        expect_recovered(cluster)


@case
def nodes_without_names_need_one_seed():
    """Only the seed reaches both others at first, so they learn of each other from it."""
    with cluster_of(3, host=None) as cluster:
        send(cluster, cluster.nodes[0])
        restart_with(cluster, moved(cluster, cluster.nodes), seed=cluster.nodes[0])
        expect_recovered(cluster)


@case
def the_hint_names_the_address_as_the_cause():
    with cluster_of(2) as cluster:
        one, two = cluster.nodes
        two.kill()  # a stop would hand over its vote
        cluster.network.publish(**{two.host: []})
        def final_hint():
            said = one.ctl("cluster", "status", may_fail=True).stderr
            return "no quorum" in said and "does not resolve" in said and said
        status = wait_for("hint", final_hint, LIMIT_S)
        expect("hint: if n2 runs, correct its host name" in status, status)
        expect("a host name does not lead to its node" in one.log.read_text(), one.tail())


def renumber_at_random(has_names, seed, count, moved_min=1):
    """After each renumbering the quorum and all links return, with every acknowledged message."""
    print(f"# PRESENCED_SEED={seed}", flush=True)
    choices = random.Random(seed)
    with cluster_of(3, host="" if has_names else None,
                    listen="::" if has_names else None) as cluster:
        for _ in range(count):
            send(cluster, choices.choice(cluster.nodes))
            nodes = choices.sample(cluster.nodes, choices.randint(moved_min, 3))
            is_exchange = len(nodes) > 1 and choices.random() < 0.5
            changes = exchanged(nodes) if is_exchange else moved(cluster, nodes)
            restarted = [node for node in nodes if not has_names or choices.random() < 0.6]
            print("#", {node.name: new for node, new in changes.items()}, "restarts",
                  [node.name for node in restarted], flush=True)
            if has_names:
                cluster.stop(restarted)
                cluster.renumber(changes)
                for node in restarted:
                    node.spawn()
            else:
                restart_with(cluster, changes,
                             None if is_exchange else choices.choice(cluster.nodes))
            expect_recovered(cluster)
        for node in cluster.nodes:
            expect("duplicate" not in node.log.read_text(), node.tail())


def chosen_seed():
    return int(os.environ.get("PRESENCED_SEED", random.randrange(1 << 32)))


@case
def one_random_renumbering():
    renumber_at_random(False, chosen_seed(), 1, moved_min=3)


@case
def random_renumberings_with_names():
    renumber_at_random(True, chosen_seed(), int(os.environ.get("PRESENCED_COUNT", "10")))


@case
def random_renumberings_with_seeds():
    renumber_at_random(False, chosen_seed(), int(os.environ.get("PRESENCED_COUNT", "10")))


@case
def bad_names_are_reported_and_harm_no_link():
    with cluster_of(3) as cluster, contextlib.closing(
            Server(name="other", network=cluster.network)) as other:
        one, two, three = cluster.nodes
        other.start()
        breaks = [node.log.read_text().count("cluster: no link") for node in cluster.nodes]
        for addresses, text in (
                ([], "does not resolve"),
                ([three.address], f"resolves to {three.address}, where another node answers: n3"),
                ([other.address], f"resolves to {other.address}, where a node of another cluster"),
                ([cluster.network.client_address], "where no node of this cluster answers")):
            cluster.network.publish(**{two.host: addresses})
            wait_finding(one, text)
        cluster.network.slow_down_resolver()
        cluster.network.publish(**{two.host: []})
        wait_finding(one, f"{two.host} has a slow resolver")
        send(cluster, two)
        expect(breaks == [node.log.read_text().count("cluster: no link") for node in cluster.nodes],
               "a link broke", one.tail())
        expect(one.log.read_text().count("a host name does not lead") <= 2, one.tail())
        restart_with(cluster, moved(cluster, [three]))  # other names are not held up
        cluster.wait_settled()
        cluster.network.publish(**{two.host: [two.address]})
        wait_finding(one, two.host, is_there=False)
        one.seeds = [f"gone.{DOMAIN}"]
        cluster.configure(one)
        one.stop()
        wait_finding(one.start(), f"the seed gone.{DOMAIN} ")


@case
def a_node_starts_before_its_name_resolves():
    """As a pod does, whose record is missing or still has its former address."""
    with cluster_of(3, listen="0.0.0.0") as cluster:
        one, two, _ = cluster.nodes
        for is_stale in (False, True):
            two.stop()
            former = two.address
            cluster.renumber(moved(cluster, [two]))
            cluster.network.publish(**{two.host: [former] if is_stale else []})
            two.start()
            cluster.wait_well(LIMIT_S)
            wait_finding(one, "where no node of this cluster" if is_stale else "does not resolve")
            cluster.network.publish(**{two.host: [two.address]})
            cluster.wait_settled()
            wait_finding(one, two.host, is_there=False)


@case
def a_name_that_was_wrong_at_the_start_is_reported():
    with cluster_of(3, listen="0.0.0.0") as cluster:
        one, two, three = cluster.nodes
        two.stop()
        cluster.network.publish(**{two.host: [three.address]})
        two.start()
        wait_for("wrong row", lambda: cluster.rows(one)["n2"]["addresses"] == [three.address],
                 LIMIT_S)
        cluster.wait_well(LIMIT_S)
        for node in cluster.nodes:
            wait_finding(node, "where another node answers: n3")


@case
def a_redial_from_another_address_is_no_duplicate():
    """Another machine takes the IPv4 address of n1, and resets the connections to it. The others
    connect over IPv6 at once, while n1 still has their former connections."""
    with cluster_of(3, listen="::") as cluster:
        network, one = cluster.network, cluster.nodes[0]
        ipv6 = {node: network.add_ipv6(node.address) for node in cluster.nodes}
        network.publish(**{node.host: [node.address, ipv6[node]] for node in cluster.nodes})
        one.stop()
        one.start()
        cluster.wait_settled()
        former, one.address = one.address, network.new_address()
        network.renumber({former: one.address})
        network.at(network.clients, "ip", "address", "add", f"{former}/24", "dev", "eth0")
        network.publish(**{one.host: [one.address, ipv6[one]]})
        cluster.wait_settled()
        expect("duplicate" not in one.log.read_text(), one.tail())


@case
def a_node_that_has_lost_its_log_finds_moved_members():
    with cluster_of(3) as cluster:
        send(cluster, cluster.nodes[0])
        cluster.stop(cluster.nodes)
        for path in (cluster.nodes[2].folder / "data").glob("raftdb*/*"):
            path.unlink()
        cluster.renumber(moved(cluster, cluster.nodes))
        for node in cluster.nodes:
            node.spawn()
        wait_for("rejoin", lambda: "it has a new id" in cluster.nodes[2].log.read_text(), LIMIT_S)
        expect_recovered(cluster)


@case
def peers_and_a_restored_cluster_follow_names():
    with contextlib.closing(NamedCluster()) as site:
        one, other, copy = (site.fresh(name) for name in ("n1", "p1", "r1"))
        peer(one.start(), other.start())
        restart_with(site, moved(site, [one, other]))
        wait_state(one, "p1", "up", LIMIT_S)
        wait_state(other, "n1", "up", LIMIT_S)
        restart_with(site, exchanged([one, other]))
        wait_state(one, "p1", "up", LIMIT_S)
        wait_state(other, "n1", "up", LIMIT_S)
        backup = back_up(one.wait_clients())
        other.stop()
        restart_with(site, moved(site, [one]))
        one.wait_clients()
        copy.start_blank().ctl("cluster", "restore", *backup)
        wait_for("standby", lambda: "node n1 of the original cluster answered" in copy.ctl(
            "cluster", "restore-status", may_fail=True).stdout, LIMIT_S)


def fetch(node, path):
    context = ssl.create_default_context(cafile=str(node.pki / "ca.pem"))
    with context.wrap_socket(node.connect(5443, LIMIT_S), server_hostname=DOMAIN) as stream:
        request = f"GET {path} HTTP/1.1\r\nHost: {DOMAIN}\r\nConnection: close\r\n\r\n"
        stream.sendall(request.encode())
        return stream.makefile().read()


def expect_sip_names(node, own_address, host):
    """Via and Contact of a dialog over each transport."""
    for transport, port in (("udp", 5060), ("tcp", 5060), ("tls", 5061)):
        with node.network.among_clients(), Agent(node, "ann", transport,
                                                 address=own_address) as agent:
            subscription = agent.subscribe("ann")
            notify = subscription.next()
            for value in (subscription.response["Contact"], notify["Contact"], notify["Via"]):
                expect(f"{host}:{port}" in value, transport, value)
            subscription.refresh(0)  # is sent to that Contact


@case
def a_node_behind_nat_advertises_its_longest_name():
    with contextlib.closing(NamedCluster()) as cluster:
        one = cluster.add()
        two = cluster.fresh(host=LONGEST_NAME)
        public = cluster.network.add_nat(two.address)
        cluster.network.publish(**{two.host: [public]})
        refused = subprocess.run(
            [*cluster.network.inside(two.address), two.build / "presenced", "--check-config",
             two.config], capture_output=True, text=True, check=False)
        expect("not an address of this machine" in refused.stderr and "`listen`" in refused.stderr,
               refused)
        two.listen = two.address
        cluster.configure(two)
        cluster.network.publish(**{two.host: [public]})
        two.join(one).add_users("ann")
        cluster.wait_well(LIMIT_S)
        expect(len(LONGEST_NAME) == 253)
        wait_for("SRV record", lambda: f" 5222 {LONGEST_NAME}." in one.ctl("dns").stdout, LIMIT_S)
        expect(cluster.rows(one)["n2"]["addresses"] == [public], cluster.rows(one))
        expect(LONGEST_NAME in [node["host"] for node in cluster.status(one)["nodes"]])
        wait_for("host-meta", lambda: f"wss://{LONGEST_NAME}:5443" in fetch(
            two, "/.well-known/host-meta"), LIMIT_S)
        said = two.ctl("check", "config", "certs", "ports", "node", "--local", may_fail=True).stdout
        expect("checks passed" in said and "host name" not in said, said)
        set_password(two, "ann")
        expect_sip_names(two, cluster.network.client_address, LONGEST_NAME)


@case
def every_listener_serves_both_families():
    with contextlib.closing(NamedCluster()) as cluster:
        node, network = cluster.fresh(), cluster.network
        ipv4, ipv6 = node.address, network.add_ipv6(node.address)
        own_ipv6 = network.add_ipv6(network.client_address)
        network.publish(**{node.host: [ipv4, ipv6]})
        node.start().add_users("ann")
        set_password(node, "ann")
        for port in (5222, 5223, 5443, 7500, 8443, 6972, 8083, 5060, 5061, 5063):
            for address in (ipv4, ipv6):
                with network.among_clients():
                    socket.create_connection((address, port), LIMIT_S).close()
        listening = network.at(network.places[ipv4], "ss", "-ltnH")
        expect("127.0.0.1:9443" in listening and "[::1]:9443" in listening and
               f"{ipv4}:9443" not in listening, listening)
        expect_sip_names(node, network.client_address, ipv4)
        node.address = ipv6
        expect_sip_names(node, own_ipv6, f"[{ipv6}]")


if __name__ == "__main__":
    sys.exit(cases.main())
