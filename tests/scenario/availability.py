#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Several nodes, one presence service: people on different nodes see each other and talk, and
nobody notices when the node of a client dies.
"""
import json
import pathlib
import signal
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect, wait_for
from clusterwork import Writer, befriend, close, cluster, clusters, online, resume, sees
from messages.temporary_watcher import Watcher
from people import line, state
from server import DOMAIN, Cluster
from wire import CLIENT, SM, SM_NS, show, signed_in


@case
def temporary_presence_crosses_nodes_and_survives_a_resumption():
    one, two, three = cluster().nodes
    alice = Watcher(online(one, "alice", "watcher"))
    desk, phone = signed_in(two, "carol", "desk"), signed_in(two, "carol", "phone")
    alice.watch(f"carol@{DOMAIN}")
    alice.sees({desk.jid: "available", phone.jid: "available"})
    alice.wire.send("<presence><show>away</show></presence>")
    alice.until(lambda e: e.findtext(CLIENT + "show") == "away")
    alice.wire.cut()
    phone.leave()
    alice.wire, answer = resume(three, alice.wire, "alice")
    expect(answer.tag == SM + "resumed", show(answer))
    alice.sees({desk.jid: "available"})
    desk.send("<presence><show>dnd</show></presence>")
    alice.sees({desk.jid: "dnd"})
    desk.leave()
    alice.sees({})
    alice.wire.leave()


@case
def one_service():
    """Presence, messages, chat states, requests and carbons between three nodes."""
    one, two, three = cluster().nodes
    alice, bob = signed_in(one, "alice", "a"), signed_in(two, "bob", "b")
    sees(alice, bob.jid)
    sees(bob, alice.jid)
    phone = signed_in(three, "bob", "phone")
    sees(phone, alice.jid)
    sees(alice, phone.jid)
    expect(phone.ask("<enable xmlns='urn:xmpp:carbons:2'/>", "set").get("type") == "result")
    alice.message(bob.jid, "hello")
    bob.wait_message("hello")
    phone.until(lambda e: e.find("{urn:xmpp:carbons:2}received") is not None)
    bob.message(alice.jid, "hi")
    alice.wait_message("hi")
    phone.until(lambda e: e.find("{urn:xmpp:carbons:2}sent") is not None)
    alice.send(f"<message to='{bob.jid}' type='chat'>"
               "<composing xmlns='http://jabber.org/protocol/chatstates'/></message>")
    bob.until(lambda e: e.find("{http://jabber.org/protocol/chatstates}composing") is not None)
    alice.send(f"<iq type='get' id='v1' to='{bob.jid}'><query xmlns='jabber:iq:version'/></iq>")
    asked = bob.until(lambda e: e.tag == CLIENT + "iq" and e.get("type") == "get")
    bob.send(f"<iq type='result' id='{asked.get('id')}' to='{asked.get('from')}'/>")
    answer = alice.until(lambda e: e.get("id") == "v1")
    expect(answer.get("type") == "result", show(answer))
    for node in (one, two, three):  # any node tells of all
        listed = json.loads(node.ctl("session", "list", "-o", "json").stdout)["sessions"]
        expect(sorted((s["resource"], s["node"]) for s in listed) ==
               [("a", "n1"), ("b", "n2"), ("phone", "n3")], node.name, listed)
    phone.leave()
    sees(alice, phone.jid, kind="unavailable")
    for wire in (alice, bob):
        wire.leave()


@case
def node_that_is_behind():
    """M9: a node stood still while much was said; who comes to it at once misses nothing of what
    other nodes have shown him, neither in the archive nor in the roster."""
    one, two = cluster().nodes[:2]
    alice, bob = signed_in(one, "alice", "a"), signed_in(one, "bob", "b")
    bob.message(alice.jid, "known")
    alice.wait_message("known")
    two.process.send_signal(signal.SIGSTOP)
    try:
        for i in range(50):
            bob.message(alice.jid, f"behind {i}")
        alice.wait_message("behind 49")
        alice.ask("<query xmlns='jabber:iq:roster'><item jid='late@example.com'/></query>", "set")
        version = alice.ask("<query xmlns='jabber:iq:roster' ver=''/>")[0].get("ver")
        last = alice.archive()[-1][0]
    finally:
        two.process.send_signal(signal.SIGCONT)
    phone = signed_in(two, "alice", "phone", has_presence=False)
    same = phone.ask(f"<query xmlns='jabber:iq:roster' ver='{version}'/>")
    expect(same.get("type") == "result" and len(same) == 0, show(same))
    after = phone.ask(f"<query xmlns='urn:xmpp:mam:2'><set xmlns='http://jabber.org/protocol/rsm'>"
                      f"<after>{last}</after></set></query>", "set")
    expect(after.get("type") == "result", show(after))
    seen = [m.findtext(CLIENT + "body") for _, m in phone.archive()]
    expect([b for b in seen if b.startswith("behind")] == [f"behind {i}" for i in range(50)], seen)
    alice.ask("<query xmlns='jabber:iq:roster'><item jid='late@example.com' "
              "subscription='remove'/></query>", "set")
    for wire in (alice, bob, phone):
        wire.leave()


@case
def chat_states_keep_their_place():
    """M2: messages, which are kept, and chat states, which are not, come to a client of another node
    as they were sent: beside others who write without a pause, and while a new leader is elected."""
    made = cluster()
    leader = made.leader()
    one, two = made.followers()
    alice, bob = online(one, "alice", "a"), online(two, "bob", "b")
    sees(alice, bob.jid)
    others = [Writer(one, "bob", 1000), Writer(two, "alice", 1000)]
    sent, came = [f"{number}" for number in range(400)], []
    for number in sent:
        what = state() if int(number) % 2 else line(number)
        alice.send(f"<message to='{bob.jid}' type='chat' id='{number}'>{what}</message>")
        if number == "100":
            leader.kill()
        if int(number) < 200:
            time.sleep(0.005)  # then all that is left at once
    while sent[-1] not in came:
        element = bob.next()
        bob.answer(element)
        if element.get("from") == alice.jid and element.tag == CLIENT + "message":
            came.append(element.get("id"))
    expect(came == sent, "arrived as", came)
    bob.send(f"<a xmlns='{SM_NS}' h='{bob.received}'/>")  # or the next case gets the last ones
    for other in others:
        other.finish()
    leader.start()
    made.wait_well()
    for wire in (alice, bob):
        wire.leave()


@case
def client_goes_on_elsewhere():
    """kill -9 of its node: the same stream at another one, nothing lost, twice or out of order,
    and its contact sees no change."""
    made = cluster()
    one, two, three = made.nodes
    alice, bob = online(one, "alice", "a"), online(two, "bob", "b")
    sees(alice, bob.jid)
    for number in range(10):
        alice.message(bob.jid, f"m{number}")
    bob.wait_message("m4")
    two.kill()
    for number in range(10, 20):
        alice.message(bob.jid, f"m{number}")
    bob.cut()
    again, answer = resume(three, bob, "bob")
    expect(answer.tag == SM + "resumed", show(answer))
    got = []
    while len(got) < 15:
        element = again.next()
        again.answer(element)
        body = element.findtext(CLIENT + "body")
        if body:
            got.append(body)
    expect(got == [f"m{n}" for n in range(5, 20)], got)
    again.message(alice.jid, "still here")
    alice.wait_message("still here")
    gone = [e for e in alice.drain() if e.tag == CLIENT + "presence"]
    expect(not gone, "the contact was told", *map(show, gone))
    print(f"# resumed {again.took_s * 1000:.0f} ms after the TCP connect began")
    two.start()
    made.wait_well()
    for wire in (alice, again):
        wire.leave()


@case
def replaces_a_session_of_a_dying_node():
    """A11: a client signs in anew with its resource while the node of its former session dies: it is
    there, with its messages, and its contacts see no gap."""
    made = cluster()
    one, two, three = made.nodes
    bob = signed_in(three, "bob", "b")
    for turn in range(3):
        former = online(two, "alice", "phone")
        sees(bob, former.jid)
        two.kill()
        bob.message(f"alice@{DOMAIN}", f"turn {turn}")
        phone = signed_in(one, "alice", "phone", has_presence=False)
        phone.send("<presence/>")
        phone.wait_message(f"turn {turn}")
        phone.message(bob.jid, f"here {turn}")
        gone = []
        bob.until(lambda e: gone.append(e.get("type")) or e.findtext(CLIENT + "body") ==
                  f"here {turn}")
        expect("unavailable" not in gone, "a gap:", gone)
        former.cut()
        two.start()
        made.wait_well()
        phone.leave()
        sees(bob, phone.jid, kind="unavailable")
    bob.leave()


@case
def rolling_restart():
    """Every node is stopped and started in turn: its clients go on at another one, their contacts
    see no change, and no message is lost."""
    made = cluster()
    watcher, bob = online(made.nodes[0], "alice", "a"), online(made.nodes[1], "bob", "b")
    sees(watcher, bob.jid)
    told, sent = [], 0
    for node in made.nodes:
        others = [n for n in made.nodes if n is not node]
        expect(node.stop() == 0, node.tail())
        if watcher.server is node:
            told += watcher.drain()
            watcher, answer = resume(others[0], watcher, "alice")
            expect(answer.tag == SM + "resumed", show(answer))
        if bob.server is node:
            bob.drain()
            bob, answer = resume(others[1], bob, "bob")
            expect(answer.tag == SM + "resumed", show(answer))
        sent += 1
        bob.message(watcher.jid, f"r{sent}")
        told.append(watcher.wait_message(f"r{sent}"))
        node.start()
        made.wait_well()
    told += watcher.drain()
    gone = [e for e in told if e.tag == CLIENT + "presence" and e.get("type")]
    expect(not gone, "the contact was told", *map(show, gone))
    for wire in (watcher, bob):
        wire.leave()


@case
def without_a_majority():
    """Two of four nodes are left, and no node leads: people see each other, talk and sign in; what
    has to be stored is refused, or waits; then all heals by itself, and nothing comes twice."""
    made = Cluster(4)
    clusters.append(made)
    made.wait_well()
    voters = {n["name"] for n in made.status()["nodes"] if n.get("vote", "").startswith("vote")}
    standby = [n for n in made.nodes if n.name not in voters] or [made.nodes[3]]
    left = [made.nodes[0], standby[0]]
    gone = [n for n in made.nodes if n not in left]
    left[0].add_users("alice", "bob", "carol")
    befriend(left[0], "alice", "bob")
    befriend(left[0], "alice", "carol")
    made.wait_well()  # the other one knows them, too
    alice, bob = online(left[0], "alice", "a"), online(left[1], "bob", "b")
    sees(alice, bob.jid)
    alice.message(f"carol@{DOMAIN}", "kept for carol")
    alice.wait_acknowledged(1)
    for node in gone:
        node.kill()
    bob.send("<presence><show>away</show></presence>")
    alice.until(lambda e: e.get("from") == bob.jid and e.findtext(CLIENT + "show") == "away")
    alice.message(bob.jid, "early")
    bob.wait_message("early", 20)
    bob.message(alice.jid, "early, too")
    alice.wait_message("early, too", 20)
    answer = alice.ask(f"<query xmlns='jabber:iq:roster'><item jid='x@{DOMAIN}'/></query>", "set")
    expect(answer.find(".//{urn:ietf:params:xml:ns:xmpp-stanzas}resource-constraint") is not None,
           show(answer))
    carol = signed_in(left[1], "carol", "c")
    sees(alice, carol.jid)
    carol.message(alice.jid, "hello from carol")
    alice.wait_message("hello from carol", 20)
    for node in gone:
        node.start()
    made.wait_well()
    carol.wait_message("kept for carol", 30)
    wait_for("archive with all of it once", lambda: sorted(
        m.findtext(CLIENT + "body") for _, m in alice.archive()) == sorted(
        ["kept for carol", "early", "early, too", "hello from carol"]), 20)
    again = [e.findtext(CLIENT + "body") for w in (alice, bob, carol) for e in w.drain()
             if e.findtext(CLIENT + "body")]
    expect(not again, "came again:", again)
    for wire in (alice, bob, carol):
        wire.leave()


if __name__ == "__main__":
    sys.exit(cases.main(close))
