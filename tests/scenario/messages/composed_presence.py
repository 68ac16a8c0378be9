#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The presence that clients hold: during a call, after a block, and after a node or another
server has died."""

import contextlib
import functools
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
import events
import occupant
from cases import case, expect
from failover.outage import frozen
from peering.federated import Client, Presenced, Prosody, dns_of, records
from peering.federated_cases import TUNE, WANTS_TUNE, open_room, wait_item, word
from peering.peers import peer, subscribe, wait_drained
from server import DOMAIN, Cluster, Server
from sip.occupations import CALL, Occupations, View, online, set_invisible
from sip.remote_watchers import web_user
from sip.sip_site import sip_users
from telephony.provisioning import ctl_json
from wire import CLIENT, SM, Wire, signed_in

PLAIN = (None, None, None)
PUBLISHED = {"published": ("dnd", CALL, "-1")}
stack = contextlib.ExitStack()


def owned(thing):
    return stack.enter_context(contextlib.closing(thing))


@functools.cache
def cluster():
    return owned(Cluster(2))


def friends(made):
    names = sip_users(made.nodes[0], "ann", "ben")
    made.nodes[0].ctl("user", "link", *names)
    made.wait_well()
    return names


def watching(client):
    """The view of a client that has read presence already."""
    view = View(client)
    for element in client.passed:
        view.take(element)
    return view


def set_blocked(wire, bare, is_blocked):
    verb = "block" if is_blocked else "unblock"
    answer = wire.ask(f"<{verb} xmlns='urn:xmpp:blocking'><item jid='{bare}'/></{verb}>", "set")
    expect(answer.get("type") == "result")


@case
def a_call_shows_in_every_resource_and_ends():
    (one, other), (ann, ben) = cluster().nodes, friends(cluster())
    bare = f"{ben}@{DOMAIN}"
    desk = online(one, ben, "desk", "<status>At home</status><priority>5</priority>")
    mobile = online(other, ben, "mobile", "<show>away</show><priority>-1</priority>")
    contacts = [online(one, ann, "a"), online(other, ann, "b")]
    own = {"desk": (None, "At home", "5"), "mobile": ("away", None, "-1")}
    busy = {"desk": ("dnd", CALL, "5"), "mobile": ("dnd", CALL, "-1")} | PUBLISHED

    def shows():
        rows = ctl_json(one, "session", "list", ben)["sessions"]
        return {row["resource"]: row.get("show") for row in rows}

    with Occupations(one) as occupations:
        occupations.call(ben)
        contacts.append(online(other, ann, "late"))
        for view in contacts:
            view.sees(bare, busy)
        desk.sees(bare, busy | {"desk": own["desk"]})
        mobile.sees(bare, busy | {"mobile": own["mobile"]})
        expect(shows() == {"desk": "dnd", "mobile": "dnd"}, shows())
        contacts[0].wire.message(bare, "by priority")
        desk.wire.wait_message("by priority")

        # One client copies the call's state, and the other changes its own.
        desk.wire.send(
            f"<presence><show>dnd</show><status>{CALL}</status><priority>7</priority></presence>"
        )
        mobile.wire.send("<presence><show>xa</show><priority>-2</priority></presence>")
        for view in contacts:
            view.sees(bare, {"desk": ("dnd", CALL, "7"), "mobile": ("dnd", CALL, "-2")} | PUBLISHED)
        occupations.call(ben, False)
        for view in (*contacts, desk, mobile):
            view.sees(bare, {"desk": (None, "At home", "7"), "mobile": ("xa", None, "-2")})
        expect(shows() == {"desk": "available", "mobile": "xa"}, shows())


@case
def a_call_shows_in_rooms():
    (one, other), (ann, ben) = cluster().nodes, friends(cluster())
    owner, caller = online(one, ann), online(other, ben)
    first, second = (occupant.create(owner.wire, "Ann") for _ in range(2))
    cluster().wait_well()
    occupant.enter(caller.wire, first, "Ben", status="<status>Listening</status>")
    with Occupations(one) as occupations:
        occupations.call(ben)
        owner.sees(first, {"Ann": PLAIN, "Ben": ("dnd", CALL, None)})
        occupant.entered(caller.wire, second, "Ben")
        owner.sees(second, {"Ann": PLAIN, "Ben": ("dnd", CALL, None)})
        occupations.call(ben, False)
        owner.sees(first, {"Ann": PLAIN, "Ben": (None, "Listening", None)})
        owner.sees(second, {"Ann": PLAIN, "Ben": PLAIN})


@case
def directed_presence_outlasts_a_call():
    (one, other), (ann, ben) = cluster().nodes, friends(cluster())
    bare, contact, caller = f"{ben}@{DOMAIN}", online(one, ann), online(other, ben)
    with Occupations(one) as occupations:
        occupations.call(ben)
        contact.sees(bare, {"desk": ("dnd", CALL, None)} | PUBLISHED)
        directed = "<show>xa</show><priority>3</priority>"
        caller.wire.send(f"<presence to='{ann}@{DOMAIN}'>{directed}</presence>")
        contact.sees(bare, {"desk": ("dnd", CALL, "3")} | PUBLISHED)
        occupations.call(ben, False)
        contact.sees(bare, {"desk": ("xa", None, "3")})
        caller.wire.send(f"<presence to='{ann}@{DOMAIN}' type='unavailable'/>")
        contact.sees(bare, {})
        for is_on, wanted in ((True, PUBLISHED), (False, {})):
            occupations.call(ben, is_on)
            contact.sees(bare, wanted)
        caller.wire.message(contact.wire.jid, "still hidden")
        contact.wire.wait_message("still hidden")
        expect(contact.of(bare) == {}, contact.of(bare))


@case
def a_call_shows_in_directed_presence_to_a_non_contact():
    (one, other), (ann, ben) = cluster().nodes, sip_users(cluster().nodes[0], "ann", "ben")
    cluster().wait_well()
    bare, reader, caller = f"{ben}@{DOMAIN}", online(one, ann), online(other, ben)
    caller.wire.send(f"<presence to='{reader.wire.jid}'><show>xa</show></presence><presence/>")
    with Occupations(one) as occupations:
        occupations.call(ben)
        reader.sees(bare, {"desk": ("dnd", CALL, None)})
        occupations.call(ben, False)
        reader.sees(bare, {"desk": ("xa", None, None)})


@case
def a_call_does_not_show_an_invisible_user():
    (one, other), (ann, ben) = cluster().nodes, friends(cluster())
    bare, contacts = f"{ben}@{DOMAIN}", [online(one, ann, "a"), online(other, ann, "b")]
    desk = View(signed_in(other, ben, "desk", has_presence=False))
    set_invisible(desk.wire)
    desk.wire.send("<presence/>")
    busy = ("dnd", CALL, None)

    def all_see(wanted):
        for view in contacts:
            view.sees(bare, wanted)

    with Occupations(one) as occupations:
        occupations.call(ben)
        desk.sees(bare, {"desk": PLAIN} | PUBLISHED)
        contacts.append(online(one, ann, "late"))
        for view in contacts:
            desk.wire.message(view.wire.jid, "hidden")
            view.wire.wait_message("hidden")
            expect(view.of(bare) == {}, view.of(bare))
        set_invisible(desk.wire, False)
        all_see({"desk": busy} | PUBLISHED)
        mobile = online(one, ben, "mobile")
        set_invisible(desk.wire)
        all_see({"mobile": busy})
        desk.wire.leave()
        all_see({"mobile": busy} | PUBLISHED)
        mobile.wire.leave()


@case
def an_override_shows_in_every_resource():
    (one, other), (ann, ben) = cluster().nodes, friends(cluster())
    bare, contact = f"{ben}@{DOMAIN}", online(one, ann)
    desk, web = online(other, ben, content="<show>dnd</show>"), web_user(one, ben)
    for override, shown in (("false", "dnd"), ("true", "away"), ("false", "dnd")):
        web.set("AWAY", override)
        contact.sees(bare, {"desk": (shown, None, None), "published": ("away", None, "-1")})
    desk.wire.leave()


@case
def directed_presence_alone_lasts_on_another_node():
    (one, other), names = cluster().nodes, sip_users(cluster().nodes[0], "ann", "bot")
    cluster().wait_well()
    ann, bot = online(one, names[0]), signed_in(other, names[1], "desk", has_presence=False)
    bot.enable()
    bot.send(f"<presence to='{ann.wire.jid}'/>")
    ann.sees(f"{names[1]}@{DOMAIN}", {"desk": PLAIN})
    bot.wait_acknowledged(1)  # its count, and with it its record, has reached the other node
    bot.message(ann.wire.jid, "still here")
    last = ann.wire.until(lambda e: e.get("from") == bot.jid)
    expect(last.get("type") == "chat", "withdrawn:", last.attrib)


@case
def a_block_withdraws_a_strangers_directed_presence():
    names = sip_users(cluster().nodes[0], "ann", "cy")
    cluster().wait_well()
    ann, cy = map(online, cluster().nodes, names, strict=True)
    cy.wire.send(f"<presence to='{ann.wire.jid}'/>")
    ann.sees(f"{names[1]}@{DOMAIN}", {"desk": PLAIN})
    set_blocked(ann.wire, f"{names[1]}@{DOMAIN}", True)
    ann.sees(f"{names[1]}@{DOMAIN}", {})


def check_blocking(ann, ben):
    """Two contacts who want each other's tunes."""
    views = {ann: watching(ann), ben: watching(ben)}
    for client, other in ((ann, ben), (ben, ann)):
        other.send(f"<presence><status>here</status>{other.caps()}</presence>")
        views[client].sees(other.bare, {"desk": (None, "here", None)})
        events.publish(other, TUNE, number := word())
        wait_item(client, number)
    set_blocked(ann, ben.bare, True)
    views[ann].sees(ben.bare, {})
    views[ben].sees(ann.bare, {})
    numbers = {client: word() for client in views}
    for client, number in numbers.items():
        events.publish(client, TUNE, number)
    set_blocked(ann, ben.bare, False)
    for client, other in ((ann, ben), (ben, ann)):
        views[client].sees(other.bare, {"desk": (None, "here", None)})
        wait_item(client, numbers[other])


def tune_client(node, name):
    node.domain = getattr(node, "domain", DOMAIN)
    return Client(node, name, features=WANTS_TUNE)


@case
def blocking_corrects_what_both_hold():
    check_blocking(*map(tune_client, cluster().nodes, friends(cluster()), strict=True))


def check_remote_contact(ours, ann, ben):
    subscribe(ann, ben, is_federated=ann.domain != ben.domain)
    view = watching(ben)
    with Occupations(ours) as occupations:
        for text in occupations.each("ann"):
            busy = {"desk": ("dnd", text, None), "published": ("dnd", text, "-1")}
            view.sees(ann.bare, busy if text else {"desk": PLAIN})
    check_blocking(ann, ben)


@case
def a_contact_at_a_peer():
    ours = owned(Server(name="east")).start()
    theirs = owned(Server(name="west", pki=ours.pki)).start()
    peer(ours, theirs)
    for node, name in ((ours, "ann"), (theirs, "ben")):
        node.add_users(name)
        wait_drained(node)
    check_remote_contact(ours, tune_client(ours, "ann"), tune_client(theirs, "ben"))


def federated(make):
    ours = owned(Presenced()).start()
    theirs = owned(make(ours.pki))
    dns = dns_of(stack, records(ours), records(theirs))
    ours.federate(dns)
    ours.add_users("ann")
    return ours, theirs, dns


@case
def a_contact_at_prosody():
    ours, theirs, dns = federated(lambda pki: Prosody("other.test", pki))
    theirs.start(dns.server, ["ben"])
    check_remote_contact(ours, tune_client(ours, "ann"), tune_client(theirs, "ben"))


@case
def a_call_shows_in_a_room_at_prosody():
    ours, theirs, dns = federated(lambda pki: Prosody("other.test", pki))
    theirs.start(dns.server, ["ben"])
    ann, ben = Client(ours, "ann"), Client(theirs, "ben")
    owner, room = watching(ben), open_room(ben)
    with Occupations(ours) as occupations:
        occupations.call("ann")
        occupant.enter(ann, room, "Ann", status="<status>Listening</status>")
        owner.sees(room, {"Owner": PLAIN, "Ann": ("dnd", CALL, None)})
        occupations.call("ann", False)
        owner.sees(room, {"Owner": PLAIN, "Ann": (None, "Listening", None)})
        ann.send(f"<presence to='{room}/A'/>")
        occupant.told(ann, room, "A")
        ann.passed.clear()
        occupations.call("ann")
        owner.sees(room, {"Owner": PLAIN, "A": ("dnd", CALL, None)})
        occupant.say(ann, room, "last")
        ann.until(lambda e: e.findtext(CLIENT + "body") == "last")
        expect(not any(map(occupant.is_subject, ann.passed)), "it has joined again")
        expect(all(occupant.nick(e) != "Ann" for e in ann.passed), "the former nick is used")


@case
def a_dead_servers_users_go_offline():
    ours, theirs, dns = federated(lambda pki: Presenced("other.test", name="o1", pki=pki))
    theirs.start().federate(dns)
    theirs.add_users("ben")
    ann, ben = Client(ours, "ann"), Client(theirs, "ben")
    view, here = watching(ann), {"desk": PLAIN}
    subscribe(ann, ben, is_federated=True)
    view.sees(ben.bare, here)
    with frozen(theirs):
        view.sees(ben.bare, {}, 60)
    view.sees(ben.bare, here, 90)
    theirs.kill()
    theirs.start()
    view.sees(ben.bare, {}, 60)
    Client(theirs, "ben")
    view.sees(ben.bare, here)
    theirs.kill()
    view.sees(ben.bare, {}, 60)


@case
def a_dead_nodes_users_go_offline_without_a_quorum():
    made = owned(Cluster(2))
    (survivor, victim), (ann, ben) = made.nodes, friends(made)
    bare, here = f"{ben}@{DOMAIN}", {"desk": PLAIN}
    wire = signed_in(victim, ben, "desk", has_presence=False)
    wire.enable()
    wire.send("<presence/>")
    view = online(survivor, ann)
    view.sees(bare, here)
    with frozen(victim):
        view.sees(bare, {}, 60)
    view.sees(bare, here, 60)
    made.wait_well()
    victim.kill()
    view.sees(bare, {}, 60)
    victim.start()
    made.wait_well()
    signed_in(victim, ben, "desk")
    view.sees(bare, here)


@case
def a_session_stays_while_it_can_resume():
    made = owned(Cluster(3))
    ann, ben = friends(made)
    victim, bare = made.nodes[2], f"{ben}@{DOMAIN}"
    wires = [signed_in(victim, ben, name, has_presence=False) for name in ("mobile", "desk")]
    wires[0].enable()
    for wire in wires:
        wire.send("<presence/>")
    view = online(made.nodes[0], ann)
    view.sees(bare, {"mobile": PLAIN, "desk": PLAIN})
    victim.kill()
    view.sees(bare, {"mobile": PLAIN}, 60)
    view.wire.drain(5)
    expect(view.of(bare) == {"mobile": PLAIN}, view.of(bare))
    made.nodes[1].kill()
    view.sees(bare, {}, 60)
    made.nodes[1].start()
    made.leader()
    again = Wire(made.nodes[0], True)
    again.login(ben)
    expect(again.resume(wires[0].sm_id, wires[0].received).tag == SM + "resumed")
    view.sees(bare, {"mobile": PLAIN})


if __name__ == "__main__":
    sys.exit(cases.main(stack.close))
