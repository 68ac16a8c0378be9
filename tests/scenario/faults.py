#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""People talk while nodes are killed, frozen and cut off, one after the other. Their clients go on at
any node that answers. Nothing acknowledged may be lost, nothing come twice or out of order, nobody
seem to go who comes back, and nobody seem to stay who does not (support/history.py).

Four faults on three nodes, and four on five; 150 each with --long.
The cases machine_faults_* add damaged, hung and full disks, clock steps, old data directories and
one-way partitions (support/faults/machine_faults.py): five faults, or 100 each with --long.
PRESENCED_SEED repeats a run's choices.
"""
import contextlib
import copy
import os
import pathlib
import random
import shutil
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import Skip, case, expect, wait_for
from failover import status_probe
from failover.outage import losing_quorum, resume_after_outage
from faults.machine_faults import MachineNemesis, cluster_for_faults
from history import Diary, date_faults, faults_of, quorumless_faults, receipt_faults
from messages.archive_query import query
from nemesis import Nemesis
from network import Network
from people import bodies, fence
from roamer import Roamer
from rooms.room_roamer import open_room, room_faults
from server import DOMAIN, ROOT, Cluster
from sip.sip_site import metric
from wire import CLIENT, SM, SM_NS, signed_in

FAULTS, FAULTS_LONG = 4, 150  # a case
PAIRS = 3
WINDOW_S = 30  # to resume in; the shortest there is
CALM_S = 60
SLOW_S = {"leader well": 0.5, "at a node that was hit": 3, "leader hit": 3}  # a resume's answer
seed = int(os.environ.get("PRESENCED_SEED", random.randrange(1 << 32)))


# ---- Who lives through it

def gather(cluster, chance):
    """Pairs who talk, one who only watches, and two who will leave without a word."""
    names = [f"{side}{n}" for n in range(PAIRS) for side in ("anna", "otto")]
    partner = {**dict(zip(names[::2], names[1::2])), **dict(zip(names[1::2], names[::2]))}
    names += ["watcher", "leaver1", "leaver2"]
    first = cluster.nodes[0]
    first.add_users(*names)
    first.ctl("setting", "set", "xmpp.resume_window", f"{WINDOW_S}s")
    for at, one in enumerate(names):
        for other in names[at + 1:]:
            first.ctl("user", "link", one, other)
    people = [Roamer(cluster.nodes, n, random.Random(f"{chance.random()} {n}"), partner.get(n),
                     has_receipts=True)
              for n in names]
    for one in people:
        one.start()
    wait_for("presence of all", lambda: all(len(p.diary.seen) >= len(names) for p in people))
    return people


def leave(people):
    for one in people:
        one.diary.has_left = True
        one.is_leaving.set()


def calm_down(people):
    """Nobody writes any more; waits until all has arrived, as far as it will."""
    staying = [p for p in people if not p.diary.has_left]
    diaries = {p.user: p.diary for p in people}
    for one in staying:
        one.is_silent.set()
    def is_quiet():
        for one in staying:
            if one.fault:
                raise one.fault
        return all(not p.unsafe and
                   len(diaries[p.diary.to].got) + len(p.diary.refused) >= len(p.diary.sent)
                   and not any(receipt_faults(p.diary, diaries[p.diary.to]))
                   for p in staying if p.diary.to)
    def are_gone():
        return all(not s.diary.seen[p.user][-1][0] for s in staying for p in people
                   if p.diary.has_left)
    for what, is_over in (("quiet", is_quiet), ("end of who left", are_gone)):
        try:
            wait_for(what, is_over, CALM_S)
        except AssertionError as late:
            print(f"# {late}")  # the diaries say what is wrong
    return diaries


def report_returns(people, strikes):
    """How fast clients were back. Who comes to a node that the leader cannot hear has to wait, or to
    go on to another one. Returns how many were slower than SLOW_S."""
    groups, slow = {}, 0
    for back in (b for p in people for b in p.returns):
        during = [(node, led) for begin, end, node, led in strikes if begin <= back.at <= end + 1]
        group = ("at a node that was hit" if back.node in [node for node, _ in during] else
                 "leader hit" if any(led for _, led in during) else "leader well")
        groups.setdefault(group, []).append(back)
    for group, backs in sorted(groups.items()):
        took, away = (sorted(f(b) * 1000 for b in backs) for f in
                      (lambda b: b.took_s, lambda b: b.away_s))
        print(f"# {len(backs)} resumed, {group}: connect to <resumed/> {spread(took)}; "
              f"away {spread(away)}")
        for back in backs:
            if back.took_s > SLOW_S[group]:
                slow += 1
                print(f"# slow: {back.clock:%H:%M:%S.%f} at {back.node}, {back.took_s:.3f} s")
    return slow


def spread(sorted_ms):
    """Half were faster, nineteen of twenty, all."""
    p50, p95, most = (sorted_ms[int((len(sorted_ms) - 1) * part)] for part in (0.5, 0.95, 1))
    return f"p50 {p50:.0f} ms, p95 {p95:.0f} ms, max {most:.0f} ms"


def keep_stories(cluster, diaries):
    """What everybody lived through, for who looks for the cause."""
    folder = ROOT / "build" / "tests" / f"faults.{seed}"
    folder.mkdir(parents=True, exist_ok=True)
    for diary in diaries.values():
        (folder / f"{diary.user}.txt").write_text("\n".join(diary.story))
    for node in cluster.nodes:
        shutil.copy(node.log, folder / f"{node.name}.log")
    print(f"# stories and logs: {folder}")


def live_through(node_count, fault_count):
    chance = random.Random(f"{seed} {node_count}")
    try:
        network = Network()
    except Skip as why:
        network = None
        print(f"# nothing is cut: {why}")
    cluster = people = None
    occupants = []
    try:
        cluster = Cluster(node_count, network=network)
        people = gather(cluster, chance)
        if cases.is_long:
            occupants = open_room(cluster, chance, 3, 1)
        nemesis = Nemesis(cluster, network, chance)
        leave([p for p in people if p.user == "leaver1"])
        for _ in range(fault_count):
            nemesis.strike()
            if len(nemesis.done) == 2:
                leave([p for p in people if p.user == "leaver2"])
        diaries = calm_down(people)
        archives = {}
        for user in diaries:
            reader = signed_in(cluster.nodes[0], user, "reader", has_presence=False)
            archives[user] = [m.findtext("{jabber:client}body") for _, m in reader.archive()]
            reader.leave()
        slow = report_returns(people, nemesis.done)
        broken = [f"stream lost: {r}" for p in people for r in p.refusals]
        broken += faults_of(diaries, archives)
        if occupants:
            broken += room_faults(cluster, occupants)
            diaries.update((one.user, one.diary) for one in occupants)
        print(f"# {sum(len(d.got) for d in diaries.values())} messages, "
              f"{sum(len(d.receipts) for d in diaries.values())} receipts, "
              f"{sum(len(d.refused) for d in diaries.values())} refused")
        if slow:
            keep_stories(cluster, diaries)
        expect(not broken, len(broken), "promises broken:", *(f"\n{b}" for b in broken[:40]))
    except BaseException:
        if people:
            keep_stories(cluster, {one.user: one.diary for one in (*people, *occupants)})
        raise
    finally:
        for one in (*(people or ()), *occupants):
            one.is_leaving.set()
        try:
            if cluster:
                cluster.close()
        finally:
            if network:
                network.close()


def dated_archive(node, user):
    """The texts in order, and the time of each."""
    reader, texts, dates, paging = signed_in(node, user, "reader", has_presence=False), [], {}, ""
    while True:
        page = query(reader, paging=f"<max>100</max>{paging}")
        expect(page.reply.get("type") == "result", "the archive query was refused")
        texts += [m.findtext(CLIENT + "body") for m in page.messages]
        dates.update(page.dates)
        if page.is_complete:
            return texts, dates
        paging = f"<after>{page.last}</after>"


def machine_history_faults(cluster, people):
    diaries = calm_down(people)
    read = {user: dated_archive(cluster.nodes[0], user) for user in diaries}
    archives = {user: texts for user, (texts, _) in read.items()}
    yield from (f"{p.user}: {len(p.unsafe)} stanzas never acknowledged" for p in people if p.unsafe)
    for diary in (d for d in diaries.values() if d.to):
        yield from date_faults(diary, read[diary.to][1])
        if len(cluster.nodes) == 2:
            yield from quorumless_faults(diary, diaries[diary.to], archives[diary.to])
    if len(cluster.nodes) > 2:
        yield from faults_of(diaries, archives)
    for node in cluster.nodes[1:]:
        if dated_archive(node, "anna0") != read["anna0"]:
            yield f"{node.name} has another archive"
    if "archive.days" not in node.ctl("audit", "--method", "SettingService").stdout:
        yield "the audit trail was deleted early"


def live_through_machine_faults(node_count):
    chance = random.Random(f"{seed} {node_count} machine")
    count = int(os.environ.get("PRESENCED_COUNT", 100 if cases.is_long else 5))
    with contextlib.ExitStack() as stack:
        network = stack.enter_context(contextlib.closing(Network()))
        cluster = stack.enter_context(contextlib.closing(cluster_for_faults(node_count, network)))
        people = gather(cluster, chance)
        stack.callback(lambda: [one.is_leaving.set() for one in people])
        cluster.nodes[0].insist("setting", "set", "xmpp.resume_window", "5m")
        cluster.nodes[0].add_users(status_probe.USER)
        cluster.wait_well()
        for node in cluster.nodes:
            node.flush()
        probes = [status_probe.StatusProbe(node, cluster.nodes[at - 1])
                  for at, node in enumerate(cluster.nodes)]
        stack.callback(lambda: [probe.is_over.set() for probe in probes])
        nemesis = MachineNemesis(cluster, network, chance, "anna0")
        for one in people:
            one.diary.outages = nemesis.outages
        try:
            for _ in range(count):
                nemesis.strike()
            broken = [fault for probe in probes for fault in probe.stop()]
            broken += machine_history_faults(cluster, people)
            print(f"# {count} faults, {sum(len(p.diary.sent) for p in people)} messages, "
                  f"{sum(len(p.diary.refused) for p in people)} refused, {nemesis.restored} backups "
                  f"restored; green without delivery for at most "
                  f"{max(probe.longest_s for probe in probes):.1f} s")
            expect(not broken, len(broken), "promises broken:", *(f"\n{b}" for b in broken[:40]))
        except BaseException:
            keep_stories(cluster, {one.user: one.diary for one in people})
            raise


def wait_degraded(node):
    wait_for("degraded mode", lambda: "degraded mode begins" in node.log.read_text(), CALM_S)


# ---- Cases

@case
def checker():
    """The judge condemns each kind of broken promise, and nobody else."""
    anna, otto = Diary("anna", "otto"), Diary("otto")
    anna.begin_session()
    anna.sent, anna.safe, anna.status = ["anna 1", "anna 2", "anna 3"], 2, 2
    for h in (1, 2, 2):
        anna.hear_count(h, 3)
    otto.got = ["anna 1", "anna 2", "anna 3"]
    for status in (1, 1, 2):
        otto.see("anna", True, status)
    anna.see("otto", True, 0)
    good = {"anna": anna, "otto": otto}, {"anna": list(otto.got), "otto": list(otto.got)}
    expect(not list(faults_of(*good)), "a good history:", *faults_of(*good))

    def repeat(diaries, has_moved):
        """An early copy, and the message again, behind others."""
        diaries["otto"].got.remove("anna 2")
        diaries["otto"].take("anna 2", True, 10)
        diaries["otto"].take("anna 2", False, 12)
        diaries["otto"].moves = [(11, 14)] if has_moved else [(13, 14)]
        diaries["otto"].got.sort()

    allowed = copy.deepcopy(good)
    repeat(allowed[0], has_moved=True)
    expect(not list(faults_of(*allowed)), "an allowed repetition:", *faults_of(*allowed))

    def left(diaries, _):
        diaries["anna"].has_left = True
    planted = {
        "after 2": lambda d, a: d["anna"].hear_count(1, 3),
        "had sent 3": lambda d, a: d["anna"].hear_count(4, 3),
        "otto: lost": lambda d, a: d["otto"].got.remove("anna 2"),
        "though refused with wait": lambda d, a: d["anna"].refused.update({"anna 1": "wait"}),
        "otto: twice": lambda d, a: d["otto"].got.append("anna 3"),
        "twice: anna 2": lambda d, a: repeat(d, has_moved=False),
        "anna 1 comes after anna 2": lambda d, a: d["otto"].got.insert(0, d["otto"].got.pop(1)),
        "receipt lost: otto 1": lambda d, a: d["anna"].confirmed.add("otto 1"),
        "archive: lost": lambda d, a: a["otto"].remove("anna 1"),
        "1 rows too many": lambda d, a: a["otto"].append("anna 3"),
        "row 1 is ['anna 3'": lambda d, a: a["otto"].insert(1, a["otto"].pop()),
        "go 1 times": lambda d, a: (d["otto"].see("anna", False, 0), d["otto"].see("anna", True, 2)),
        "1 after 2": lambda d, a: (d["otto"].see("anna", True, 1), d["otto"].see("anna", True, 2)),
        "not 3": lambda d, a: setattr(d["anna"], "status", 3),
        "though it had left": left,
        "never": lambda d, a: d["otto"].seen.clear(),
    }
    for words, plant in planted.items():
        bad = copy.deepcopy(good)
        plant(*bad)
        found = list(faults_of(*bad))
        expect(any(words in f for f in found), "not found:", words, found)


@case
def spooled_messages_stay_in_order_when_a_link_returns():
    """Two of five nodes are left. Copies that were lost between them precede later messages."""
    with contextlib.closing(Network()) as network, \
            contextlib.closing(Cluster(5, network=network)) as cluster:
        near, far, *others = cluster.nodes
        near.add_users("anna", "otto")
        cluster.wait_well()
        anna, otto = signed_in(near, "anna"), signed_in(far, "otto")
        for node in others:
            node.kill()

        def logged(text):
            return near.log.read_text().count(text)
        anna.message(otto.jid, "without a quorum")
        otto.until(lambda e: e.findtext(CLIENT + "body") == "without a quorum", CALM_S)
        wait_for("loss of three nodes", lambda: logged("is unreachable") == len(others), CALM_S)
        network.cut(near.address, far.address)
        anna.message(otto.jid, "into the broken link")
        wait_for("loss of the link", lambda: logged("is unreachable") > len(others), CALM_S)
        anna.message(otto.jid, "without a link")
        network.heal()
        came = []

        def receive():
            anna.message(otto.jid, "afterwards")
            came.extend(text for e in otto.drain() if (text := e.findtext(CLIENT + "body")))
            return "afterwards" in came
        wait_for("a message over the new link", receive, CALM_S)
        expect(came[:3] == ["into the broken link", "without a link", "afterwards"], came)


@case
def committed_message_is_not_repeated_from_the_spool():
    """The sender's node hears no answer to its proposal, so it spools the message as well."""
    with contextlib.closing(Network()) as network, \
            contextlib.closing(Cluster(3, network=network)) as cluster:
        cluster.nodes[0].add_users("anna", "otto")
        cluster.wait_well()
        leader, (near, far) = cluster.leader(), cluster.followers()
        anna, otto = signed_in(near, "anna"), signed_in(far, "otto")
        expect(not bodies(fence(anna, otto)))
        for node in (far, leader):
            network.cut_data(node.address, near.address)
        anna.message(otto.jid, "once")
        otto.until(lambda e: e.findtext(CLIENT + "body") == "once", CALM_S)
        wait_for("loss of both links", lambda: near.log.read_text().count("is unreachable") == 2, CALM_S)
        leader.kill()  # the link returns before the quorum
        network.heal()
        again = bodies(fence(anna, otto, CALM_S))
        expect(not again, again)


@case
def an_early_copy_hides_no_spooled_message_with_its_number():
    """The sender resumes and does not resend, so in the next outage a new message has the number
    of a copy that the recipient has confirmed."""
    with contextlib.closing(Cluster(5)) as cluster:
        first, second, *others = cluster.nodes
        first.add_users("anna", "otto")
        wait_for("five voters", lambda: "standby" not in first.ctl(
            "cluster", "status", may_fail=True).stdout, CALM_S)
        cluster.wait_well()
        anna, otto = signed_in(first, "anna"), signed_in(second, "otto")
        anna.enable()
        anna.message(otto.jid, "before")
        otto.wait_message("before")
        anna.wait_acknowledged(1)
        with losing_quorum(first):
            for node in others:
                node.kill()
        anna.message(otto.jid, "old")
        otto.wait_message("old", CALM_S)
        first.kill()
        for node in others[:2]:
            node.start()
        again = resume_after_outage(second, "anna", anna, 1)
        with losing_quorum(second):
            others[0].kill()
        for text in ("new", "newer"):
            again.message(otto.jid, text)
        wait_for("full spool", lambda: metric(second, "spool_messages") == 2, CALM_S)
        others[0].start()
        again.wait_acknowledged(3, CALM_S)
        came = bodies(fence(again, otto, CALM_S))
        expect(came == ["new", "newer"], came)


@case
def long_backlog_precedes_new_messages():
    """Without a quorum, a login gets more spooled messages than fit in one batch."""
    with contextlib.closing(Cluster(2)) as cluster:
        survivor, lost = cluster.nodes
        survivor.add_users("anna", "otto")
        cluster.wait_well()
        anna = signed_in(survivor, "anna")
        lost.kill()
        wait_degraded(survivor)
        texts = [f"m{number}" for number in range(2500)]
        for text in texts:
            anna.message(f"otto@{DOMAIN}", text)
        wait_for("full spool", lambda: metric(survivor, "spool_messages") == len(texts), CALM_S)
        otto = signed_in(survivor, "otto")
        came = bodies(fence(anna, otto, CALM_S))
        expect(came == texts, len(came), "messages came before the new one")


@case
def spooled_messages_are_acknowledged_after_their_commit():
    """Otherwise a sender who resumes on another node overtakes them."""
    with contextlib.closing(Cluster(3)) as cluster:
        survivor, *others = cluster.nodes
        survivor.add_users("anna", "otto")
        survivor.ctl("setting", "set", "inbox.max", "100000")
        cluster.wait_well()
        anna = signed_in(survivor, "anna")
        anna.enable()
        for node in others:
            node.kill()
        wait_degraded(survivor)
        count = 20000
        for number in range(count):
            anna.message(f"otto@{DOMAIN}", f"m{number}")
        wait_for("full spool", lambda: metric(survivor, "spool_messages") == count, CALM_S)
        others[0].start()

        def is_acknowledged():
            anna.send(f"<r xmlns='{SM_NS}'/>")
            return int(anna.until(lambda e: e.tag == SM + "a").get("h")) >= count
        wait_for("acknowledgement", is_acknowledged, CALM_S)
        left = metric(survivor, "spool_messages")
        expect(left == 0, left, "acknowledged messages were not committed")


@case
def three_nodes():
    live_through(3, FAULTS_LONG if cases.is_long else FAULTS)


@case
def five_nodes():
    live_through(5, FAULTS_LONG if cases.is_long else FAULTS)


@case
def machine_faults_on_a_pair():
    live_through_machine_faults(2)


@case
def machine_faults_on_three_nodes():
    live_through_machine_faults(3)


@case
def machine_faults_on_five_nodes():
    live_through_machine_faults(5)


if __name__ == "__main__":
    print(f"# PRESENCED_SEED={seed}", flush=True)
    sys.exit(cases.main())
