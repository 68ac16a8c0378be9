#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A publisher/subscriber pair without a witness: the survivor serves alone, and its spool is
committed once when the other node returns."""
import json
import os
import pathlib
import random
import signal
import ssl
import subprocess
import sys
import time
import urllib.error
import urllib.request

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import Skip, case, expect, wait_for
from clusterwork import DEGRADED, OK, UNREACHABLE, close, clusters, online, replace, says, sees
from failover.chatters import Chatters
from failover.outage import losing_quorum
from people import condition
from server import ADMIN_PORT, DOMAIN, PASSWORD, Cluster
from sip.agent import Agent, set_password
from sip.sip_site import metric
from telephony import epas
from wire import CLIENT, SM, SM_NS, Wire, show, signed_in

LIMIT_S = 60
ROOM = f"team@conference.{DOMAIN}"
MUC = "http://jabber.org/protocol/muc"
RECOVER = "presenced --recover-lost-majority"


def pair():
    """Both nodes are running, and form the group `pair`."""
    if not clusters:
        clusters.append(Cluster(2))
        first = clusters[0].nodes[0]
        says(first.ctl("group", "add", "pair", "n1", "n2"), OK, "no rooms or changes", "witness")
        wait_for("failover states", lambda: all(
            node.ctl("group", "list").stdout.count("Normal") == 2 for node in clusters[0].nodes),
            LIMIT_S)
    for node in clusters[0].nodes:
        if node not in clusters[0].living():
            node.start()
    clusters[0].wait_well()
    return clusters[0]


def users(made, *roles):
    names = [f"{role}{random.randrange(10 ** 6)}" for role in roles]
    made.nodes[0].add_users(*names)
    made.nodes[0].ctl("user", "link", *names[:2])
    made.wait_well()
    return names


def fetch(node, port, path):
    context = ssl.create_default_context(cafile=node.pki / "ca.pem")
    try:
        with urllib.request.urlopen(f"https://{node.address}:{port}{path}", context=context,
                                    timeout=LIMIT_S) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()


def lose(node, survivor):
    """Kills the node, and waits until the survivor knows."""
    node.kill()
    wait_for("loss of the quorum", lambda: "no quorum" in survivor.ctl(
        "cluster", "status", may_fail=True).stderr, LIMIT_S)


def heal(made, survivor):
    for node in made.nodes:
        if node not in made.living():
            node.start()
    made.wait_well()
    # The long form spools 200,000 messages. Allow a second for each thousand.
    limit_s = max(LIMIT_S, metric(survivor, "spool_messages") / 1000)
    wait_for("empty spool", lambda: metric(survivor, "spool_messages") == 0, limit_s)


def wait_acknowledged(wire, count):
    """Of a client that has sent this many stanzas since it enabled stream management."""
    def handled():
        wire.send(f"<r xmlns='{SM_NS}'/>")
        return int(wire.until(lambda e: e.tag == SM + "a").get("h")) >= count
    wait_for(f"acknowledgement of {count} stanzas", handled, LIMIT_S)


def managed(node, user, resource):
    """An available session with stream management; it has sent one stanza since."""
    wire = signed_in(node, user, resource, has_presence=False)
    wire.enable()
    wire.send("<presence/>")
    return wire


def body_of(element):
    return element.findtext(CLIENT + "body")


def next_body(wire):
    return body_of(wire.until(lambda e: body_of(e) is not None, LIMIT_S))


def confirm(wire):
    """Acknowledges all that it has received, and waits until the server has read that."""
    wire.send(f"<a xmlns='{SM_NS}' h='{wire.received}'/>")
    wire.ask("<ping xmlns='urn:xmpp:ping'/>")


def archived(node, user):
    wire = signed_in(node, user, "archive", has_presence=False)
    bodies = [body_of(message) for _, message in wire.archive()]
    wire.leave()
    return bodies


def error_for(wire, number):
    answer = wire.until(lambda e: e.get("id") == number and e.get("type") == "error", LIMIT_S)
    return condition(answer)


def chat_without_a_quorum(survivor, alice, bob, names):
    """Returns the messages from alice to bob."""
    texts = [f"m{i}" for i in range(400)]  # more than a session may have unfinished
    for text in texts:
        alice.message(bob.jid, text)
    alice.send(f"<message to='{bob.jid}' type='chat' id='state'>"
               "<composing xmlns='http://jabber.org/protocol/chatstates'/></message>")
    alice.send(f"<iq type='get' id='version' to='{bob.jid}'>"
               "<query xmlns='jabber:iq:version'/></iq>")
    expect([next_body(bob) for _ in texts] == texts, "messages out of order")
    bob.until(lambda e: e.get("id") == "state")
    bob.until(lambda e: e.get("id") == "version")
    confirm(bob)

    alice.send(f"<message to='{ROOM}' type='groupchat' id='room'><body>hello</body></message>")
    expect(error_for(alice, "room") == "resource-constraint")
    unknown = alice.message(f"nobody@{DOMAIN}", "to nobody")
    expect(error_for(alice, unknown) == "service-unavailable")
    change = alice.ask(f"<query xmlns='jabber:iq:roster'><item jid='x@{DOMAIN}'/></query>", "set")
    expect(condition(change) == "resource-constraint", show(change))
    alice.send(f"<presence to='{ROOM}/alice' type='unavailable'/>")

    brief = signed_in(survivor, names[2], "script")
    brief.message(f"{names[3]}@{DOMAIN}", "from a short session")
    brief.leave()
    return texts


def check_status(survivor, lost):
    status = survivor.ctl("cluster", "status", may_fail=True)
    says(status, DEGRADED, "no quorum", RECOVER, "Running in Backup Mode")
    nodes = json.loads(survivor.ctl("group", "list", "-o", "json").stdout)["groups"][0]["nodes"]
    expect({n["name"]: n["state"] for n in nodes} ==
           {lost.name: "Down", survivor.name: "Running in Backup Mode"}, nodes)
    says(survivor.ctl("node", "events", lost.name), OK, "observed without a quorum")
    check = survivor.ctl("check", "raft", "node", may_fail=True)
    says(check, DEGRADED, "only in this node's spool", RECOVER)
    for told in (status, check):
        expect("node remove" not in told.stdout and "node token" not in told.stdout, told.stdout)
    for command in (("remove", lost.name, "--yes"), ("failover", lost.name),
                    ("recover", survivor.name)):
        says(survivor.ctl("node", *command, may_fail=True), UNREACHABLE, "no quorum", RECOVER)
    expect(fetch(survivor, ADMIN_PORT, "/readyz")[0] == 200)
    expect(fetch(survivor, ADMIN_PORT, "/readyz/raft")[0] == 503)
    wait_for("host-meta without the lost node", lambda: lost.address not in fetch(
        survivor, 5443, "/.well-known/host-meta")[1], LIMIT_S)


def serve_after_restart(survivor, names):
    """Returns the sessions of alice, bob and dave, and the messages from alice to bob."""
    alice, bob, dave = (managed(survivor, names[i], "again") for i in (0, 1, 3))
    sees(alice, bob.jid)
    delayed = dave.wait_message("from a short session", LIMIT_S)
    expect(delayed.find("{urn:xmpp:delay}delay") is not None, show(delayed))
    alice.message(f"{names[1]}@{DOMAIN}/b", "after the restart")
    expect(next_body(bob) == "after the restart", "a confirmed message came again")
    wait_acknowledged(alice, 2)

    key = epas.login(survivor, names[0], PASSWORD.format(names[0]))
    expect(epas.system_config(survivor, key) is not None)
    with Agent(survivor, names[0]) as phone:
        phone.register()
        phone.message(names[1], "over SIP", status=200)
        expect(next_body(bob) == "over SIP")
        phone.register(expires=0)
    (survivor.folder / "passphrase").write_text("a long passphrase\n")
    survivor.ctl("cluster", "backup", survivor.folder / "alone.backup", "--passphrase-file",
                 survivor.folder / "passphrase")
    return alice, bob, dave, ["after the restart", "over SIP"]


@case
def survivor_serves_alone():
    made = pair()
    lost, survivor = made.nodes
    names = users(made, "alice", "bob", "carol", "dave")
    set_password(lost, names[0])
    alice, bob = managed(survivor, names[0], "a"), managed(survivor, names[1], "b")
    alice.send(f"<presence to='{ROOM}/alice'><x xmlns='http://jabber.org/protocol/muc'/>"
               "</presence>")
    sees(alice, bob.jid, f"{ROOM}/alice")
    made.wait_well()
    lost.kill()
    alice.message(bob.jid, "in flight")  # before the survivor knows
    expect(next_body(bob) == "in flight")
    texts = ["in flight", *chat_without_a_quorum(survivor, alice, bob, names)]
    wait_acknowledged(alice, 2 + len(texts) + 6)
    check_status(survivor, lost)

    survivor.kill()
    survivor.spawn()
    survivor.wait_clients()
    alice, bob, dave, more = serve_after_restart(survivor, names)
    heal(made, survivor)
    for name in names[:2]:
        expect(archived(lost, name) == texts + more, name, archived(lost, name))
    for name in names[2:]:
        expect(archived(lost, name) == ["from a short session"], name)
    for wire in (bob, dave):
        alice.message(wire.jid, "last")
        again = set(iter(lambda w=wire: next_body(w), "last"))
        expect(again <= {"in flight"}, "delivered twice:", again)
    for wire in (alice, bob, dave):
        wire.leave()


@case
def survivor_delivers_its_inboxes():
    """Bob was offline. Carol's client was on the failed node, and had not acknowledged."""
    made = pair()
    lost, survivor = made.nodes
    names = users(made, "alice", "bob", "carol")
    alice, carol = managed(survivor, names[0], "a"), managed(lost, names[2], "c")
    texts = [f"waiting {i}" for i in range(5)]
    for name in names[1:]:
        for text in texts:
            alice.message(f"{name}@{DOMAIN}", text)
    wait_acknowledged(alice, 1 + 2 * len(texts))
    lose(lost, survivor)
    carol.cut()
    for name in names[1:]:
        alice.message(f"{name}@{DOMAIN}", "spooled")
    wait_acknowledged(alice, 3 + 2 * len(texts))
    bob, carol = managed(survivor, names[1], "b"), managed(survivor, names[2], "c")
    for wire in (bob, carol):
        expect([next_body(wire) for _ in range(6)] == [*texts, "spooled"])
        confirm(wire)
    carol.leave()  # before her confirmation can be stored
    heal(made, survivor)
    wait_for("end of carol's sessions", lambda: names[2] not in lost.ctl("session", "list").stdout,
             LIMIT_S)
    for wire in (bob, managed(lost, names[2], "c")):
        alice.message(wire.jid, "last")
        expect((body := next_body(wire)) == "last", "delivered twice:", body)
        wire.leave()
    alice.leave()


def join(wire, occupant):
    wire.send(f"<presence to='{occupant}'><x xmlns='{MUC}'/></presence>")


def bind_after_refusal(node, user, former):
    """Does what stock libraries do when they cannot resume. It has sent one stanza."""
    wire = Wire(node, is_direct=True)
    wire.login(user)
    expect(wire.resume(former.sm_id, former.received).tag == SM + "failed")
    wire.bind("new")
    wire.enable()
    wire.send("<presence/>")
    return wire


@case
def a_crash_costs_no_room():
    """Both occupants of a temporary room are on the node that fails."""
    made = pair()
    lost, survivor = made.nodes
    names = users(made, "alice", "bob")
    room = f"{names[0]}@conference.{DOMAIN}"
    former = [managed(lost, name, "old") for name in names]
    for wire, name in zip(former, names, strict=True):
        wire.send(f"<presence to='{room}/{name}-old'/>")  # creates the room unlocked
        sees(wire, f"{room}/{name}-old")
    former[1].answer = lambda element: None  # only his request to resume reports the count
    former[0].message(former[1].jid, "counted")
    expect(next_body(former[1]) == "counted")
    former[0].message(former[1].jid, "not read")
    wait_acknowledged(former[0], 4)
    wait_for("replication", lambda: len(archived(survivor, names[1])) == 2, LIMIT_S)
    with losing_quorum(survivor):
        lost.kill()

    alice = bind_after_refusal(survivor, names[0], former[0])
    sees(alice, alice.jid)  # only an available session receives the end of Bob's old session
    bob = bind_after_refusal(survivor, names[1], former[1])
    sees(alice, former[1].jid, kind="unavailable")
    expect((body := next_body(bob)) == "not read", body)
    join(alice, f"{room}/alice")
    for _ in range(300):  # more than may wait
        join(bob, f"{room}/bob")
    bob.send(f"<presence to='{room}/bob'><status>latest</status></presence>")
    bob.message(alice.jid, "behind the join")
    expect(next_body(alice) == "behind the join")
    wait_acknowledged(bob, 303)

    heal(made, survivor)
    seen = alice.until(lambda e: e.get("from") == f"{room}/bob", LIMIT_S)
    expect(seen.findtext(CLIENT + "status") == "latest", show(seen))
    for name in names:
        ghost = alice.ask("<ping xmlns='urn:xmpp:ping'/>", to=f"{room}/{name}-old")
        expect(condition(ghost) == "item-not-found", show(ghost))
    # A session that began without a quorum moves only once its client has confirmed its messages.
    bob.send(f"<a xmlns='{SM_NS}' h='{bob.received}'/>")
    wait_acknowledged(bob, 303)
    bob.cut()
    bob, answer = resume_at(lost, names[1], bob)
    expect(answer.tag == SM + "resumed" and answer.get("h") == "303", show(answer))
    alice.send(f"<message to='{room}' type='groupchat'><body>back</body></message>")
    expect((body := next_body(bob)) == "back", body)
    for wire in (alice, bob):
        wire.leave()


@case
def users_of_a_lost_node_appear_offline():
    """Also in rooms and by directed presence. They return if the node was only paused."""
    made = pair()
    lost, survivor = made.nodes
    name, _, carol_id = users(made, "alice", "bob", "carol")
    survivor.ctl("setting", "set", "xmpp.resume_window", "30s")
    room = f"{name}@conference.{DOMAIN}"
    alice, carol = managed(survivor, name, "a"), managed(lost, carol_id, "c")
    alice.send(f"<presence to='{room}/alice'/>")
    sees(alice, f"{room}/alice")
    carol.send(f"<presence to='{room}/carol'/><presence to='{alice.jid}'/>")

    def shows_carol(kind):
        missing = {carol.jid, f"{room}/carol"}
        while missing:
            seen = alice.until(lambda e: e.get("from") in missing, LIMIT_S)
            expect(seen.get("type") == kind, show(seen))
            missing.remove(seen.get("from"))

    shows_carol(None)
    lost.process.send_signal(signal.SIGSTOP)
    shows_carol("unavailable")
    lost.process.send_signal(signal.SIGCONT)
    shows_carol(None)
    made.wait_well()
    lost.kill()
    shows_carol("unavailable")
    heal(made, survivor)
    wait_for("end of her session", lambda: carol_id not in lost.ctl("session", "list").stdout, 15)
    survivor.ctl("setting", "set", "xmpp.resume_window", "5m")
    alice.leave()


@case
def a_stop_without_a_quorum_repeats_no_message():
    """The recipient acknowledges only when asked, and only after the stop has begun."""
    made = pair()
    survivor, lost = made.nodes
    names = users(made, "alice", "bob")
    alice, bob = (managed(survivor, name, "r") for name in names)
    wait_acknowledged(bob, 1)
    lose(lost, survivor)
    alice.message(f"{names[1]}@{DOMAIN}", "spooled")
    expect(next_body(bob) == "spooled")
    request = bob.next()
    expect(request.tag == SM + "r", show(request))
    survivor.begin_stop()
    wait_for("the stop", lambda: '"stopping"' in survivor.tail(), LIMIT_S)
    bob.answer(request)
    expect(survivor.stop() == 0, survivor.tail())
    survivor.spawn()
    heal(made, survivor)
    bob = managed(survivor, names[1], "r")
    signed_in(survivor, names[0]).message(f"{names[1]}@{DOMAIN}", "new")
    expect(next_body(bob) == "new")


def send_without_a_quorum(made, names, count):
    """Alice's messages, acknowledged by the first node while the second is paused."""
    owner, other = made.nodes
    alice = managed(owner, names[0], "a")
    wait_acknowledged(alice, 1)
    other.process.send_signal(signal.SIGSTOP)
    wait_for("loss of the quorum", lambda: "no quorum" in owner.ctl(
        "cluster", "status", may_fail=True).stderr, LIMIT_S)
    for i in range(count):
        alice.message(f"{names[1]}@{DOMAIN}", f"m{i}", number=f"m{i}")
    wait_acknowledged(alice, 1 + count)
    return alice


def resume_at(node, user, former):
    """Returns the stream and the first answer that is not a temporary refusal."""
    def attempt():
        wire = Wire(node)
        wire.login(user)
        answer = wire.resume(former.sm_id, former.received)
        if "resource-constraint" not in show(answer):
            return wire, answer
        wire.cut()
        return None
    deadline = time.monotonic() + LIMIT_S
    while not (result := attempt()):
        expect(time.monotonic() < deadline, "the resumption is still refused")
    return result


@case
def resumption_keeps_the_acknowledged_count():
    made = pair()
    owner, other = made.nodes
    names = users(made, "alice", "bob")
    alice = send_without_a_quorum(made, names, 50)
    alice.cut()
    other.process.send_signal(signal.SIGCONT)
    wire, answer = resume_at(other, names[0], alice)
    expect(answer.tag == SM + "resumed" and answer.get("h") == "51", show(answer))
    wire.leave()
    heal(made, owner)

    # The count is lost with the owner's process. What the client resends is stored once.
    names = users(made, "alice", "bob")
    alice = send_without_a_quorum(made, names, 5)
    owner.kill()
    other.process.send_signal(signal.SIGCONT)
    owner.start()
    wire, answer = resume_at(other, names[0], alice)
    expect(answer.tag == SM + "failed", show(answer))
    wire.cut()
    alice = managed(other, names[0], "a")
    for i in range(3, 7):
        alice.message(f"{names[1]}@{DOMAIN}", f"m{i}", number=f"m{i}")
    wait_acknowledged(alice, 5)
    expect((got := archived(other, names[1])) == [f"m{i}" for i in range(7)], got)
    alice.leave()


@case
def full_spool_and_resent_messages():
    made = pair()
    survivor, lost = made.nodes
    names = users(made, "alice", "bob")
    survivor.ctl("setting", "set", "spool.size_max", "64KiB")
    alice, bob = online(lost, names[0], "a"), managed(survivor, names[1], "b")
    alice.message(bob.jid, "stored", "one")
    expect(next_body(bob) == "stored")
    lose(lost, survivor)

    # Neither resumption tells alice what has arrived, so she resends it all.
    sent = {"one": "stored"}
    for number, text in (("two", "spooled"), ("three", "new")):
        former, alice = alice, type(alice)(survivor, is_direct=True)
        former.cut()
        alice.login(names[0])
        expect(alice.resume(former.sm_id, 0).tag == SM + "failed")
        alice.bind("a")
        alice.enable()
        sent[number] = text
        for one, body in sent.items():
            alice.message(bob.jid, body, one)
        expect(next_body(bob) == text, "a resent message was delivered twice")

    large = {alice.message(bob.jid, f"{i} " + "x" * 20000): i for i in range(4)}
    expect(error_for(alice, list(large)[3]) == "resource-constraint")
    expect(metric(survivor, "spool_refused_total") == 1)
    expect(error_for(bob, bob.message(alice.jid, "small")) == "resource-constraint")
    confirm(bob)
    expect(survivor.stop() == 0, "no orderly stop without a quorum")
    survivor.spawn()
    heal(made, survivor)
    survivor.ctl("setting", "set", "spool.size_max", "256MiB")
    for name in names:
        expect([text[:7].strip("x") for text in archived(lost, name)] ==
               ["stored", "spooled", "new", "0 ", "1 ", "2 "], name)


@case
def drained_and_replaced_nodes():
    close()  # a node that returned in an earlier case may be failed over
    clusters.clear()
    made = pair()
    first, second = made.nodes
    first.ctl("node", "drain", "n2")
    wait_for("503 from the drained node",
             lambda: "refuses clients" in fetch(second, ADMIN_PORT, "/readyz")[1], LIMIT_S)
    expect(fetch(first, ADMIN_PORT, "/readyz")[0] == 200)
    first.ctl("node", "fallback", "n2")
    witness = made.add("w1", role="witness")
    made.wait_well()
    status, text = fetch(witness, ADMIN_PORT, "/readyz")
    expect(status == 503 and "a witness serves no clients" in text, text)

    first.kill()
    replace(made, first)
    says(second.ctl("check", "node", may_fail=True), DEGRADED, "presencectl group set pair n1 n2")
    second.ctl("group", "set", "pair", "n1", "n2")
    wait_for("a check without findings",
             lambda: second.ctl("check", "node", may_fail=True).returncode == OK, LIMIT_S)
    close()
    clusters.clear()


@case
def recovery_as_root_keeps_the_spool():
    """Recovery writes as the owner of data_dir, and the recovered node commits its spool."""
    if os.geteuid() != 0:
        raise Skip("needs root")
    made = pair()
    lost, survivor = made.nodes
    names = users(made, "alice", "bob")
    lose(lost, survivor)
    alice = managed(survivor, names[0], "a")
    alice.message(f"{names[1]}@{DOMAIN}", "spooled")
    wait_acknowledged(alice, 2)
    survivor.stop()
    data = survivor.folder / "data"
    survivor.folder.chmod(0o755)
    subprocess.run(["chown", "-R", "nobody", data], check=True)
    subprocess.run([survivor.build / "presenced", "--recover-lost-majority", survivor.config,
                    "--confirm", DOMAIN], check=True, capture_output=True, umask=0o027)
    expect({path.owner() for path in data.rglob("*")} == {"nobody"})
    survivor.start()
    wait_for("the message", lambda: archived(survivor, names[1]) == ["spooled"], LIMIT_S)
    close()
    clusters.clear()


@case
def chatting_clients_outlast_either_node():
    """Each node is lost in turn, and the survivor is killed halfway. --long: 1,000 clients, and
    ten minutes each."""
    count, outage_s = (1000, 600) if cases.is_long else (20, 12)
    made = pair()
    with Chatters(made.nodes, count) as chatters:
        for lost, survivor in (made.nodes, made.nodes[::-1]):
            chatters.wait_progress()
            lost.kill()
            time.sleep(outage_s / 2)
            chatters.wait_progress()
            survivor.kill()
            survivor.spawn()
            time.sleep(outage_s / 2)
            chatters.wait_progress()
            began = time.monotonic()
            spooled = metric(survivor, "spool_messages")
            heal(made, survivor)
            print(f"{spooled:.0f} spooled messages committed {time.monotonic() - began:.1f} s "
                  f"after {lost.name} was started")
        print(chatters.check_archives(lambda _: True))  # killed before it learned of a delivery


if __name__ == "__main__":
    sys.exit(cases.main(close))
