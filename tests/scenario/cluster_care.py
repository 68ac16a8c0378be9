#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Three nodes of which one is in trouble: its disk, its memory, its data directory, its version,
its speed. Each trouble ends as docs/internals/replication.md says, in words, and the others
serve on."""
import pathlib
import signal
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect, wait_for
from clusterwork import REFUSED, UNREACHABLE, Writer, replace, says
from faults.disk_faults import damage_log
from server import DOMAIN, Cluster, Server, make_certificate
from wire import CLIENT, signed_in

DAMAGED, WRITE_FAILED = 3, 4  # exit codes of presenced
SHORT_LOG = "limits:\n  log_entries: 1000\n"  # who is away for long needs a copy of the state
COPY = "fetching a snapshot"  # what a node logs then
clusters, others = [], []


def cluster():
    """One for all cases; each leaves it well."""
    if not clusters:
        clusters.append(Cluster(3, extra=SHORT_LOG))
        first = clusters[0].nodes[0]
        first.add_users("alice", "bob", "carol")
        for name, value in (("inbox.max", "1000000"), ("xmpp.rate", "1GiB"),
                            ("xmpp.burst", "1GiB")):
            first.ctl("setting", "set", name, value)
    clusters[0].wait_well()
    return clusters[0]


def close():
    for one in clusters + others:
        one.close()


def restart(node, faults=None):
    """Again, with or without planted faults (base/sys/faults.h)."""
    node.stop()
    node.environment.pop("PRESENCED_FAULTS", None)
    if faults:
        node.environment["PRESENCED_FAULTS"] = faults
    node.start_blank()


def lead(made, node):
    """The others hand over until this one leads."""
    while (leader := made.leader()) is not node:
        restart(leader)
        made.wait_well()


def write_until_end(made, node):
    """Users of the other nodes write until this one has ended; they notice nothing. Returns its
    exit code."""
    left = [n for n in made.nodes if n is not node]
    for _ in range(8):
        writers = [Writer(n, user, 1500) for n, user in zip(left, ("alice", "bob"))]
        for writer in writers:
            writer.finish()
        try:
            return node.process.wait(3)
        except subprocess.TimeoutExpired:
            continue
    raise AssertionError(f"{node.name} goes on")


def told(node):
    """What a node says of the cluster."""
    done = node.ctl("cluster", "status", may_fail=True)
    return done.stdout + done.stderr


def said(node, text):
    """How often its log has it."""
    return node.log.read_text(errors="replace").count(text)


# ---- Data directories


@case
def directory_of_another():
    """A second process on a directory, and a node on another's: refused in words."""
    made = cluster()
    node = made.followers()[0]
    for name, code, words in ((node.name, 1, "is open in another process"),
                              ("n9", DAMAGED, f"belongs to node {node.name}")):
        if name != node.name:
            node.stop()
        stranger = Server(name=name)
        others.append(stranger)
        stranger.config.write_text(stranger.config.read_text().replace(
            f"{stranger.folder}/data", f"{node.folder}/data"))
        stranger.spawn()
        stranger.process.expect_end(code)
        expect(said(stranger, words), "does not say", words, stranger.tail())
    node.start()
    made.wait_well()


# ---- Disks and memory


@case
def sync_that_fails():
    """A write that the disk refuses ends a node at once, whether it leads or not; nobody else
    notices, and started again it has what it had."""
    made = cluster()
    for leads in (False, True):
        node = made.followers()[0]
        restart(node, "raftdb.write=250+0")
        made.wait_well()
        if leads:
            lead(made, node)
        node.process.allow(WRITE_FAILED)
        code = write_until_end(made, node)
        expect(code == WRITE_FAILED, node.name, "ended with", code, node.tail())
        expect(said(node, "cannot write "), node.tail())  # an entry, or what lies beside them
        restart(node)
        made.wait_well()


@case
def full_disk():
    """A node without room refuses what its own clients change; the others go on, and it does not
    lead them."""
    made = cluster()
    node, third = made.followers()
    restart(node, "freespace.full=1+0")
    says(node.ctl("user", "add", "early", "--password-stdin", stdin="4 owls fly\n", may_fail=True), REFUSED,
         "this node's disk is nearly full", "free up disk space")
    third.ctl("user", "add", "one", "--password-stdin", stdin="4 owls fly\n")
    wait_for("word of it", lambda: "disk is nearly full" in told(third))
    leader = made.leader()
    leader.kill()
    third.ctl("user", "add", "two", "--password-stdin", stdin="4 owls fly\n")
    wait_for("leader with room", lambda: made.leader() is third)
    leader.start()
    restart(node)
    made.wait_well()
    for name in ("one", "two"):
        node.ctl("user", "show", name)


@case
def damaged_log():
    """A node whose disk has damaged what was synced does not vote again. It comes back as a new
    one, by a copy of the state, while the others serve."""
    made = cluster()
    node = made.followers()[0]
    copies = said(node, COPY)
    for writer in [Writer(n, u, 1500) for n, u in zip(made.followers(), ("alice", "bob"))]:
        writer.finish()
    node.kill()
    damage_log(node)
    node.start()
    made.wait_well()
    expect(said(node, "synced writes are damaged on disk") == 1, node.tail())
    expect(said(node, COPY) > copies, "it had the log", node.tail())
    node.ctl("user", "show", "carol")


@case
def wrong_state():
    """A node whose memory has turned a bit is found out, ends, and stays away."""
    made = cluster()
    node = made.followers()[0]
    restart(node, "statedb.put=1")
    node.process.allow(DAMAGED)
    # The first write spoils the hash. The status shows that before the next state check does.
    other = next(n for n in made.nodes if n is not node)
    other.insist("user", "add", "first", "--password-stdin", stdin="4 owls fly\n")
    wait_for("report of the wrong state", lambda: "have different hashes" in told(other)
             or node.process.poll() is not None)
    code = write_until_end(made, node)
    expect(code == DAMAGED, node.name, "ended with", code, node.tail())
    expect(said(node, "the state of this node diverged from the others"), node.tail())
    node.environment.pop("PRESENCED_FAULTS")
    node.spawn()
    node.process.expect_end(DAMAGED)
    expect(said(node, "diverged from the others: remove it"), node.tail())
    replace(made, node)


# ---- Speed


def resident_mib(node):
    text = pathlib.Path(f"/proc/{node.process.pid}/status").read_text()
    return int(text.partition("VmRSS:")[2].split()[0]) // 1024


@case
def follower_that_stands_still():
    """While a follower hangs the leader's memory stays bounded, whatever is written. When it goes
    on it gets the log or, where that has moved on, the state, and its user each message once."""
    made = cluster()
    leader, node = made.leader(), made.followers()[0]
    other = next(n for n in made.nodes if n not in (leader, node))
    bob = signed_in(node, "bob")
    bob.enable()
    padding, copies = "x" * 32_000, said(node, COPY)
    before = resident_mib(leader)
    node.process.send_signal(signal.SIGSTOP)
    try:
        big = Writer(leader, "alice", 32_000 if cases.is_long else 1000, padding=padding)
        small = Writer(other, "carol", 1500, to="bob")
        small.finish()
        big.finish(600)
        after = resident_mib(leader)
    finally:
        node.process.send_signal(signal.SIGCONT)
    print(f"# {big.count * len(padding) >> 20} MiB written, the leader's memory {before} -> {after}"
          " MiB", flush=True)
    expect(after - before < 128, "the leader has grown by", after - before, "MiB")
    given = []
    while len(given) < small.count:
        element = bob.next(300)
        bob.answer(element)
        given += [element.get("id")] if element.tag == CLIENT + "message" else []
    expect(given == [f"carol-{i}" for i in range(1, small.count + 1)], "bob was given something else")
    if cases.is_long:  # after a few megabytes the leader may still have the log
        expect(said(node, COPY) > copies, "it had the log", node.tail())
    made.wait_well()
    bob.leave()


# ---- Reads


@case
def consistent_reads():
    """--consistent: what any node has acknowledged is seen on every other at once; a node that
    cannot know says so, and tells what it has when that will do."""
    made = cluster()
    for turn in range(12):
        writer, reader = made.nodes[turn % 3], made.nodes[(turn + 1) % 3]
        writer.ctl("user", "add", f"seen{turn}", "--password-stdin", stdin="4 owls fly\n")
        reader.ctl("--consistent", "user", "show", f"seen{turn}")
    left, *gone = made.nodes
    for node in gone:
        node.kill()
    says(left.ctl("--consistent", "user", "show", "seen0", may_fail=True), UNREACHABLE,
         "cannot confirm that its state is current", "without --consistent")
    left.ctl("user", "show", "seen0")
    for node in gone:
        node.start_blank()
    made.wait_well()


# ---- Years


@case
def versions():
    """Neighbouring versions of the link protocol work together, so nodes are updated one by one;
    those that have none in common are told so."""
    made = Cluster(1)
    others.append(made)
    first = made.nodes[0]
    second, third = made.fresh(), made.fresh()
    second.program, third.program = "presenced_tomorrow", "presenced_later"
    second.join(first)
    made.wait_well()
    first.add_users("alice")
    second.ctl("--consistent", "user", "show", "alice")

    third.start_blank()
    token = first.ctl("node", "token").stdout
    says(third.ctl("node", "join", first.address, "--token", "-", stdin=token, may_fail=True),
         REFUSED, "no protocol version in common", "same version on all nodes")
    first.stop()
    first.program = "presenced_tomorrow"
    first.start()
    third.stop()
    third.join(first)
    made.wait_well()

    first.stop()
    first.program = "presenced"  # back again: too old for the third
    first.start_blank()
    wait_for("plain words", lambda: "upgrade the older one" in told(first), 20)
    first.stop()
    first.program = "presenced_tomorrow"
    first.start()
    made.wait_well()


@case
def certificates_are_renewed():
    """Two years pass in seconds: each node signs itself anew in time, links stay up, and new ones
    can be made."""
    made = Cluster(1, has_clock=True)
    others.append(made)
    made.fresh()
    first, second = made.nodes
    first.stop()
    for node in made.nodes:
        make_certificate(node.pki, node.name, f"/CN={node.name}.{DOMAIN}",
                         f"subjectAltName=DNS:{DOMAIN},IP:{node.address}", days=3650)
    first.start()
    second.join(first)
    made.wait_well()

    def certificates():
        return [(n.folder / "data/cluster/node.pem").read_text() for n in made.nodes]

    broken = said(first, "no link")
    for days in (250, 500, 750):
        former = certificates()
        for node in made.nodes:
            node.turn_clock(days * 86400)
        wait_for("new certificates", lambda: not set(certificates()) & set(former), 20)
        made.wait_well()
    expect(said(first, "no link") == broken, "a link broke", first.tail())
    second.kill()
    second.start()
    made.wait_well()


if __name__ == "__main__":
    sys.exit(cases.main(close))
