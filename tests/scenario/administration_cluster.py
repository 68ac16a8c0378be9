#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Administration of a whole cluster from any of its nodes: what users are told, where a message is, who is
disabled."""
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect, wait_for
from clusterwork import close, cluster, online, resume
from people import condition
from server import DOMAIN, PASSWORD
from wire import SM, SM_NS, can_sign_in, show, stream_error


def apart():
    """alice and bob, each at a node of their own, and a third node that neither is at."""
    one, two, three = sorted(cluster().nodes, key=lambda n: n.name)
    return online(one, "alice", "a"), online(two, "bob", "b"), three


@case
def announced_everywhere():
    alice, bob, asked = apart()
    asked.ctl("announce", "send", "Cake at all nodes")
    for wire in (alice, bob):
        wire.wait_message("Cake at all nodes")
        wire.leave()


@case
def traced_from_anywhere():
    """What two nodes have decided, told by the third."""
    alice, bob, asked = apart()
    alice.message(f"bob@{DOMAIN}/b", "where to?")
    bob.wait_message("where to?")
    wait_for("the trace", lambda: "sent to the client" in asked.ctl("trace", f"bob@{DOMAIN}").stdout)
    done = asked.ctl("trace", f"bob@{DOMAIN}")
    expect("did not answer" not in done.stderr, done.stderr, done.stdout)
    alice.leave()
    bob.leave()


@case
def disabled_everywhere():
    """The stream of who is disabled ends at another node, and no node lets the user in."""
    alice, bob, asked = apart()
    asked.ctl("user", "disable", "bob")
    expect(stream_error(bob) != "nothing", "bob stays")
    for node in cluster().nodes:
        expect(not can_sign_in(node, "bob", PASSWORD.format("bob")), node.name)
    asked.ctl("user", "enable", "bob")
    online(asked, "bob", "b").leave()
    alice.leave()


@case
def a_refusal_with_messaging_off_is_acknowledged_only_with_its_error():
    """The error does not reach Alice, who resumes on another node and sends the message again."""
    one, two, _ = sorted(cluster().nodes, key=lambda n: n.name)
    one.ctl("setting", "set", "messages.enabled", "false")
    probe = online(one, "alice", "probe")

    def is_refused():
        number = probe.message(f"carol@{DOMAIN}", "probe")
        return any(e.get("id") == number and condition(e) for e in probe.drain())

    wait_for("the setting", is_refused)
    probe.leave()
    alice = online(one, "alice", "a")
    number = alice.message(f"bob@{DOMAIN}", "refused")
    while alice.next().get("id") != number:
        pass
    before_error = alice.received - 1
    alice.send(f"<r xmlns='{SM_NS}'/>")
    while (count := alice.next()).tag != SM + "a":
        pass
    expect(count.get("h") == "0", show(count))
    alice.cut()
    alice.received = before_error
    alice, answer = resume(two, alice, "alice")
    expect(answer.get("h") == "0", show(answer))
    alice.message(f"bob@{DOMAIN}", "refused", number)
    expect(condition(alice.until(lambda e: e.get("id") == number)) == "service-unavailable")
    alice.send(f"<a xmlns='{SM_NS}' h='{alice.received}'/>")
    alice.wait_acknowledged(1)
    alice.leave()
    one.ctl("setting", "set", "messages.enabled", "--default")


if __name__ == "__main__":
    sys.exit(cases.main(close))
