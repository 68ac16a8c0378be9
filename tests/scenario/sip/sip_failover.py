#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Registrations, publications and dialogs on a cluster whose nodes are killed."""
import collections
import pathlib
import shutil
import socket
import subprocess
import sys
import threading
import zlib

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import Skip, case, expect, wait_for
from failover.outage import close_together
from server import Cluster, free_address
from sip.agent import Agent, Message, pidf
from sip.sip_site import add_gateway, metric, records, sip_users

LIMIT_S = 60
shared = []


def cluster():
    """All three nodes are running."""
    if not shared:
        shared.append(Cluster(3))
    stopped = [node for node in shared[0].nodes if node not in shared[0].living()]
    for node in stopped:
        node.spawn()
    for node in shared[0].nodes:
        node.wait_clients()
    shared[0].wait_well()
    return shared[0]


def friends(made):
    names = sip_users(made.nodes[0], "alice", "bob")
    made.nodes[0].ctl("user", "link", *names)
    made.wait_well()
    return names


def noted(note):
    return lambda notify: f">{note}<" in notify.body


def owners(node, kind, user):
    return {row.get("node") for row in records(node, kind, user)}


@case
def any_node_takes_a_refresh():
    """With the same nonce and entity tag; the dialog moves with it."""
    made = cluster()
    alice, bob = (Agent(made.nodes[0], name) for name in friends(made))
    etag = alice.publish(pidf(alice.user))["SIP-ETag"]
    watch = bob.subscribe(alice.user)
    challenge = bob.challenge
    for count, node in enumerate(made.nodes[1:] + made.nodes):
        alice.move(node)
        bob.move(node)
        watch.refresh()
        bob.register()
        etag = alice.publish(pidf(alice.user, note=f"round {count}"), etag)["SIP-ETag"]
        watch.until(lambda n, c=count, a=node.address: noted(f"round {c}")(n) and a in n["Contact"])
    expect(bob.challenge == challenge, "a node refused the nonce")
    for kind in ("subscriptions", "registrations"):
        wait_for(f"one owner of the {kind}", lambda k=kind: all(
            owners(node, k, bob.user) == {"n3"} for node in made.nodes), LIMIT_S)


@case
def dialogs_outlive_nodes_and_quorum():
    made = cluster()
    first, second, last = made.nodes
    alice_name, bob_name = friends(made)
    alice, bob = Agent(first, alice_name), Agent(first, bob_name)
    phone = Agent(first, bob_name, "tcp")
    bob.register()
    etag = alice.publish(pidf(alice.user, note="before"))["SIP-ETag"]
    watches = [bob.subscribe(alice.user), phone.subscribe(alice.user),
               bob.subscribe(f"{bob.user}-list", headers={"Supported": "eventlist"})]
    for watch in watches:
        watch.until(noted("before"))

    for victim, survivor in ((first, second), (second, last)):
        victim.kill()
        alice.move(survivor)
        note = f"without {victim.name}"
        etag = alice.publish(pidf(alice.user, note=note), etag)["SIP-ETag"]
        for watch in watches:  # the adopting node notifies before any refresh
            expect(victim.address not in watch.until(noted(note), LIMIT_S)["Contact"], watch.last)
        wait_for("adopted registration", lambda v=victim, s=survivor: owners(
            s, "registrations", bob.user) - {v.name}, LIMIT_S)
        bob.move(survivor)
        phone.move(survivor)
        for watch in watches:
            watch.refresh()
            watch.until(lambda n, s=survivor: s.address in n["Contact"])
        expect(len(bob.register().all("Contact")) == 1)

    alice.subscribe(bob.user).next()
    bob.publish(pidf(bob.user, note="no quorum"))
    alice.receive("NOTIFY", noted("no quorum"))


@case
def dialogs_follow_a_device_to_other_nodes():
    """Behind NAT and without a refresh: after a reconnect, and after a node failure."""
    made = cluster()
    first, second, last = made.nodes
    alice_name, bob_name = friends(made)
    alice, bob = Agent(last, alice_name), Agent(first, bob_name, "tcp")
    private = {"Contact": "<sip:ua@192.168.1.10;transport=tcp>"}
    bob.register(headers=private)
    watch = bob.subscribe(alice.user, headers=private)
    watch.next()
    etag = None
    for node in (second, last):
        if node is last:
            second.kill()
        bob.move(node)
        bob.register(headers=private)
        etag = alice.publish(pidf(alice.user, note=node.name), etag)["SIP-ETag"]
        expect(node.address in watch.until(noted(node.name), LIMIT_S)["Contact"], watch.last)


@case
def dialogs_outlive_a_clean_stop():
    made = cluster()
    first, second, _ = made.nodes
    alice_name, bob_name = friends(made)
    watch = Agent(first, bob_name).subscribe(alice_name)
    watch.next()
    adopted = sum(metric(node, "sip_subscriptions_adopted_total") for node in made.nodes[1:])
    expect(first.stop() == 0)
    Agent(second, alice_name).publish(pidf(alice_name, note="still here"))
    expect(watch.until(noted("still here"), LIMIT_S).state == "active", watch.last)
    expect(sum(metric(node, "sip_subscriptions_adopted_total") for node in made.living()) > adopted)


class Balancer(threading.Thread):
    """A shared address in front of the nodes, which also checks what passes through it."""

    def __init__(self, nodes):
        super().__init__(daemon=True)
        self.address = free_address()
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4 << 20)
        self.socket.bind((self.address, 5060))
        self.nodes = [node.address for node in nodes]  # those that get requests
        self.client = (self.address, 5070)
        self.refreshes = collections.Counter()  # answered, by Call-ID
        self.newest = {}  # the NOTIFY with the highest CSeq, by dialog
        self.paths = collections.defaultdict(lambda: collections.deque(maxlen=8))  # by Call-ID
        self.faults = []
        self.is_ending = False

    def run(self):
        while True:
            data, source = self.socket.recvfrom(65536)
            message = Message(data)
            if source != self.client:
                self.from_node(message, source)
            elif message.status:
                self.socket.sendto(data, (message["Via"].split()[1].partition(":")[0], 5060))
            else:
                self.socket.sendto(data, (self.choose(message), 5060))

    def choose(self, request):
        """A retransmission goes to the same node as long as that is alive."""
        nodes, call = self.nodes, request["Call-ID"]
        cseq, node = self.paths[call][-1] if self.paths[call] else (0, None)
        if cseq != request.cseq or node not in nodes:
            node = nodes[zlib.crc32(call.encode()) % len(nodes)]
        self.paths[call].append((request.cseq, node))
        return node

    def from_node(self, message, source):
        data = message.data
        if message.method == "OPTIONS":  # a node probes its gateway
            self.socket.sendto(b"SIP/2.0 200 OK\r\n" + data.partition(b"\r\n")[2], source)
            return
        if message.method:
            self.check_notify(message)
        elif message.status != 200:
            self.faults.append((message, "after", list(self.paths[message["Call-ID"]])))
        elif "SUBSCRIBE" in message["CSeq"]:
            self.refreshes[message["Call-ID"]] += 1
            if self.is_ending:
                data = data.replace(b"\r\n", b"\r\nX-Stop: 1\r\n", 1)
        if message.method and self.is_ending:  # SIPp may have left
            self.socket.sendto(b"SIP/2.0 200 OK\r\n" + data.partition(b"\r\n")[2], source)
        else:
            self.socket.sendto(data, self.client)

    def check_notify(self, notify):
        """Two nodes never use one CSeq. (A former owner's last NOTIFY may arrive late.)"""
        newest = self.newest.get(notify["From"])
        if notify.state != "active" or (newest and notify.cseq == newest.cseq
                                        and notify["Via"] != newest["Via"]):
            self.faults.append(notify)
        if not newest or notify.cseq > newest.cseq:
            self.newest[notify["From"]] = notify

    def wait_progress(self, call_count, sipp):
        """Until every dialog has been refreshed twice more."""
        before = self.refreshes.copy()

        def has_progressed():
            expect(not self.faults and sipp.poll() is None, "SIPp:", sipp.poll(), self.faults[:3])
            now = self.refreshes.copy()
            return len(now) == call_count and all(now[c] >= before[c] + 2 for c in now)
        wait_for("refresh of every dialog", has_progressed, LIMIT_S)


@case
def kills_under_sipp_load():
    """No request gets 412, 481 or any other error, and every watcher ends with the last state."""
    if not shutil.which("sipp"):
        raise Skip("apt install sip-tester")
    kill_count, call_count = (50, 60) if cases.is_long else (3, 12)
    made = cluster()
    first = made.nodes[0]
    users = [f"load{number}" for number in range(call_count)]
    first.add_users(*users)
    balancer = Balancer(made.nodes)
    first.ctl("acl", "add", balancer.address)
    add_gateway(first, balancer.address)
    first.ctl("setting", "set", "presence.show_offline_phones", "true")
    made.wait_well()
    balancer.start()
    (first.folder / "calls.csv").write_text("\n".join(["SEQUENTIAL", *users, ""]))
    command = ["sipp", balancer.address, "-sf", pathlib.Path(__file__).parent / "sipp/refresh.xml",
               "-inf", "calls.csv", "-i", balancer.address, "-p", balancer.client[1], "-bind_local",
               "-ci", balancer.address, "-mi", balancer.address, "-m", call_count, "-l", call_count,
               "-r", 200, "-aa", "-nd", "-nostdin", "-trace_err", "-error_file", "sipp.log"]
    sipp = subprocess.Popen(list(map(str, command)), cwd=first.folder, stdout=subprocess.DEVNULL,
                            stderr=subprocess.DEVNULL)
    try:
        for count in range(kill_count):
            balancer.wait_progress(call_count, sipp)
            made.nodes[count % 3].kill()
            balancer.nodes = [node.address for node in made.living()]
            balancer.wait_progress(call_count, sipp)
            balancer.nodes = [node.address for node in cluster().nodes]
        balancer.wait_progress(call_count, sipp)
        balancer.is_ending = True
        expect(sipp.wait(LIMIT_S) == 0, (first.folder / "sipp.log").read_text()[-2000:])
    finally:
        sipp.kill()
        sipp.wait()
    wait_for("last state in every dialog", lambda: len({
        n["Call-ID"] for n in list(balancer.newest.values()) if noted("last")(n)}) == call_count,
        LIMIT_S)
    expect(not balancer.faults, balancer.faults[:3])
    print(f"# {kill_count} kills, {balancer.refreshes.total()} refreshes of {call_count} dialogs")


if __name__ == "__main__":
    sys.exit(cases.main(lambda: close_together(shared)))
