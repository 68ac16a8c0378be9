#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Personal eventing in a cluster: what is published at one node is heard at another, also by who
comes back after its node was killed."""
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect
from clusterwork import close, cluster
from events import PUBSUB, event, publish, wish
from server import DOMAIN
from wire import SM, Wire, show, signed_in

DEVICES = "eu.siacs.conversations.axolotl.devicelist"


@case
def across_nodes():
    """A device list, open to all, goes from one node to a contact at another at once."""
    n1, n2 = cluster().nodes[:2]
    alice, bob = signed_in(n1, "alice", "a"), signed_in(n2, "bob", "b", has_presence=False)
    publish(alice, DEVICES, "first", "open")
    wish(bob, DEVICES)
    seen, _ = event(bob, DEVICES, "first")
    expect(seen.get("from") == f"alice@{DOMAIN}" and seen.get("type") == "headline", show(seen))
    publish(alice, DEVICES, "second", "open")
    event(bob, DEVICES, "second")
    answer = bob.ask(f"<pubsub xmlns='{PUBSUB}'><items node='{DEVICES}'/></pubsub>",
                     to=f"alice@{DOMAIN}")
    expect([i.get("id") for i in answer.iter("{%s}item" % PUBSUB)] == ["second"], show(answer))
    for wire in (alice, bob):
        wire.leave()


@case
def killed_node():
    """The watcher's node is killed; what is published meanwhile comes when it has resumed at another
    node, and nothing that it has heard before."""
    made = cluster()
    n1, n2, n3 = sorted(made.nodes, key=lambda n: n.name)
    alice = signed_in(n1, "alice", "a")
    publish(alice, "tune", "old")
    bob = signed_in(n2, "bob", "b", has_presence=False)
    bob.enable()
    wish(bob, "tune")
    event(bob, "tune", "old")
    publish(alice, "tune", "heard")
    event(bob, "tune", "heard")
    bob.ask("<ping xmlns='urn:xmpp:ping'/>")  # the other nodes have been told
    n2.kill()
    bob.cut()
    publish(alice, "tune", "new")
    back = Wire(n3, is_direct=True)
    back.login("bob")
    answer = back.resume(bob.sm_id, bob.received)
    expect(answer.tag == SM + "resumed", show(answer))
    _, seen = event(back, "tune", "new")
    expect(seen == ["new"], "again:", seen)
    publish(alice, "tune", "newer")
    _, seen = event(back, "tune", "newer")
    expect(seen == ["newer"], seen)
    n2.start()
    made.wait_well()
    for wire in (alice, back):
        wire.leave()


if __name__ == "__main__":
    sys.exit(cases.main(close))
