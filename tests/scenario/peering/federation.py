#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""XMPP federation between two clusters, and what an incoming stream may and may not do."""

import contextlib
import functools
import itertools
import pathlib
import sys
import types
import uuid

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
import occupant
from cases import case, expect, wait_for
from peering import federated_cases
from peering.federated import CallingServer, Client, Presenced, certify, dns_of, records
from peering.federated_cases import WANTS_TUNE, word
from people import chat, condition, presence_of
from server import DOMAIN, PASSWORD, free_address, make_authority
from sip import remote_watchers
from telephony.provisioning import findings
from wire import CLIENT, TLS, show, stream_error

OTHER, DEAD, CALLER = "other.test", "dead.test", "caller.test"
DIALBACK = "{jabber:server:dialback}"
PROTOCOL = "http://jabber.org/protocol"
PRIVATE_REQUESTS = (
    "<query xmlns='jabber:iq:roster'/>",
    "<query xmlns='jabber:iq:last'/>",
    "<query xmlns='jabber:iq:private'><storage xmlns='storage:bookmarks'/></query>",
    "<blocklist xmlns='urn:xmpp:blocking'/>",
    "<prefs xmlns='urn:xmpp:mam:2' default='never'/>",
    f"<enable xmlns='urn:xmpp:push:0' jid='{OTHER}' node='n'/>",
    "<request xmlns='urn:xmpp:http:upload:0' filename='a.txt' size='5'/>",
    "<services xmlns='urn:xmpp:extdisco:2'/>",
    f"<command xmlns='{PROTOCOL}/commands' node='{PROTOCOL}/admin#get-online-users-list'/>",
    f"<pubsub xmlns='{PROTOCOL}/pubsub'><publish node='n'><item><a xmlns='b'/></item></publish>"
    "</pubsub>",
    f"<query xmlns='{PROTOCOL}/muc#owner'><destroy/></query>",
    f"<query xmlns='{PROTOCOL}/muc#admin'><item role='none' nick='Owner'/></query>",
)
stack = contextlib.ExitStack()


def new_node(**options):
    node = Presenced(**options)
    stack.callback(node.close)
    return node


@functools.cache
def world():
    """The other cluster is reached with direct TLS, and ours with STARTTLS."""
    ours = new_node().start()
    theirs = new_node(domain=OTHER, name="o1", pki=ours.pki).start()
    dead = types.SimpleNamespace(domain=DEAD, address=free_address())
    dns = dns_of(stack, records(ours), records(theirs, True), records(dead))
    for node in (ours, theirs):
        node.federate(dns)
    certify(ours.pki, CALLER, CALLER)
    return ours, theirs


def client(node, **options):
    name = f"u{uuid.uuid4().hex[:8]}"
    node.ctl("user", "add", name, "--password-stdin", stdin=PASSWORD.format(name))
    return Client(node, name, **options)


@contextlib.contextmanager
def setting(node, name, value):
    node.set(name, value)
    try:
        yield
    finally:
        node.set(name, node.pki / "ca.pem" if name == "federation.ca_file" else "--default")


def bounce_of(sender, to):
    number = sender.message(to, "hello")
    return condition(sender.until(lambda e: e.get("id") == number))


class Caller(CallingServer):
    def __init__(self, pki=None, name=CALLER, sender=CALLER, is_direct=True):
        super().__init__(world()[0], pki, name, sender, is_direct)

    def authenticate(self, identity=CALLER):
        return super().authenticate(identity)

    def claim(self, domain):
        self.send(f"<db:result from='{domain}' to='{DOMAIN}'>{'0' * 64}</db:result>")
        return self.until(lambda e: e.tag == DIALBACK + "result").get("type")


@case
def users_see_each_other_chat_and_share_rooms():
    ours, theirs = world()
    one, other = client(ours, features=WANTS_TUNE), client(theirs, features=WANTS_TUNE)
    federated_cases.see_and_chat(one, other)
    federated_cases.publish_and_notify(one, other)
    room = federated_cases.share_room(one, other)
    for to in (f"{room}/Guest", room, f"conference.{DOMAIN}"):
        expect(other.ask("<ping xmlns='urn:xmpp:ping'/>", to=to).get("type") == "result", to)
    for asker, nick in ((other, "Owner"), (one, "Guest")):
        asker.send(f"<iq type='get' id='who' to='{room}/{nick}'><query xmlns='a:b'/></iq>")
        request = (one if asker is other else other).until(lambda e: e.get("id") == "who")
        expect(request.get("from").startswith(room), show(request))
    services = other.ask("<query xmlns='http://jabber.org/protocol/disco#items'/>", to=DOMAIN)
    expect(f"conference.{DOMAIN}" in show(services), show(services))
    version = other.ask("<query xmlns='jabber:iq:version'/>", to=DOMAIN)
    expect([e.tag.partition("}")[2] for e in version[0]] == ["name", "version"], show(version))
    expect("utc" in show(other.ask("<time xmlns='urn:xmpp:time'/>", to=DOMAIN)))
    search = other.ask("<query xmlns='jabber:iq:search'/>", to=DOMAIN)
    expect(condition(search) == "service-unavailable", show(search))
    expect(occupant.enter(other, occupant.new_room(), "Guest").error == "not-allowed")
    federated_cases.log_out(other, one, room)

    one.message(other.bare, text := word())
    again = Client(theirs, other.bare.partition("@")[0], features=WANTS_TUNE)
    again.expect_body(one.jid, text)
    presence_of(again, one.jid)
    again.until(lambda e: e.find(f".//{{{federated_cases.TUNE}}}title") is not None)
    for wire in (one, again):
        archived = [message.findtext(CLIENT + "body") for _, message in wire.archive()]
        expect(archived.count(text) == 1, archived)
    expect(ours.wait_stream(OTHER, "up")["authentication"] == "certificate")
    ours.wait_drained()
    expect(not findings(ours, "federation"), findings(ours, "federation"))
    expect(f"_xmpp-server._tcp.conference.{DOMAIN}." in ours.ctl("dns").stdout)


@case
def pep_follows_subscriptions_and_interests():
    ours, theirs = world()
    federated_cases.notify_by_interest(client(ours), client(theirs, features=WANTS_TUNE))
    federated_cases.notify_without_presence(client(ours), client(theirs))


@case
def sip_and_the_web_service_watch_a_federated_user():
    ours, theirs = world()
    remote_watchers.watch_a_remote_user(ours, client(theirs))


@case
def rooms_keep_the_order_and_know_domains():
    ours, theirs = world()
    owner = client(ours)
    federated_cases.write_in_passing(owner, client(theirs))
    federated_cases.ban_and_admit_a_domain(owner, client(theirs))


@case
def a_message_that_is_resent_on_another_stream_arrives_once():
    reader, unique = client(world()[0]), "0123456789abcdef"
    delay = "<delay xmlns='urn:xmpp:delay' stamp='2026-01-01T00:00:00Z'/>"
    error = "<error type='cancel'><gone xmlns='urn:ietf:params:xml:ns:xmpp-stanzas'/></error>"

    def arrivals(*messages):
        caller, bodies = Caller(world()[0].pki), []
        expect(caller.authenticate())
        for number, text, more in (*messages, ("last", "end", "")):
            kind = "error" if more == error else "chat"
            caller.send(f"<message from='resender@{CALLER}/r' to='{reader.jid}' type='{kind}' "
                        f"id='{number}'><body>{text}</body>{more}</message>")
        while "end" not in bodies:
            message = reader.until(lambda e: e.get("from", "").startswith("resender@"))
            bodies.append(message.findtext("{jabber:client}body"))
        return bodies[:-1]

    expect(arrivals((unique, "a", ""), (unique, "a", ""), ("1", "b", "")) == ["a", "a", "b"])
    again = arrivals((unique, "a", ""), (unique, "a", delay), (unique, "c", ""), ("1", "b", ""))
    expect(again == ["c", "b"], again)
    expect(arrivals((unique, "d", error)) == arrivals((unique, "d", error)) == ["d"])


@case
def a_room_refuses_what_its_remote_occupants_cannot_get():
    owner = client(world()[0])
    room, sender = occupant.create(owner, "host"), f"large@{CALLER}/r"
    namespace = "urn:example:".ljust(1024 - len("<i xmlns=''/>"), "n")
    large = f"<x xmlns='urn:example:a' xmlns:p='{namespace}'>{'<p:i/>' * 950}</x>"  # 950 KiB
    caller = Caller(world()[0].pki)
    expect(caller.authenticate())
    presence = f"<presence from='{sender}' to='{room}/guest'"
    message = f"<message from='{sender}' to='{room}' type='groupchat'>"
    private = f"<message from='{sender}' to='{room}/host' type='chat'><body>private</body>"
    caller.send(f"{presence}><x xmlns='{PROTOCOL}/muc'/></presence>{private}{large}</message>")
    caller.send(f"{message}<body>large</body>{large}</message>{message}<body>small</body></message>")
    owner.wait_message("private")
    expect(occupant.hear(owner, room, "small")[1] == [])
    caller.send(f"{presence} type='unavailable'>{large}</presence>")
    expect("urn:example:a" not in show(owner.until(lambda e: e.get("type") == "unavailable")))


@case
def a_room_message_for_an_absent_resource_bounces():
    ours, theirs = world()
    one, other = client(ours), client(theirs)
    chat(other, f"{one.bare}/absent", "<body>hello</body>", "groupchat", "lost")
    expect(condition(other.until(lambda e: e.get("id") == "lost")) == "service-unavailable")


@case
def other_domains_get_no_private_data_and_can_be_blocked():
    ours, theirs = world()
    one, other = client(ours), client(theirs)
    room = federated_cases.open_room(one)
    for to in (DOMAIN, one.bare, room, f"{room}/Owner", f"conference.{DOMAIN}"):
        for request, kind in itertools.product(PRIVATE_REQUESTS, ("get", "set")):
            expect(other.ask(request, kind, to).get("type") == "error", to, kind, request)
    expect(condition(other.ask("<query xmlns='urn:xmpp:mam:2'/>", "set", one.bare)) != "iq result")
    one.ask(f"<block xmlns='urn:xmpp:blocking'><item jid='{OTHER}'/></block>", "set")
    other.send(f"<presence to='{one.jid}'/><presence to='{one.bare}' type='subscribe'/>")
    chat(other, one.jid, "<body>hello</body>", "groupchat")
    expect(bounce_of(other, one.bare) == "service-unavailable")
    one.ask("<ping xmlns='urn:xmpp:ping'/>")
    expect(not [show(e) for e in one.passed if OTHER in e.get("from", "")])


@case
def an_unreachable_domain_bounces():
    ours, _ = world()
    sender = client(ours)
    expect(bounce_of(sender, "a@unknown.test") == "remote-server-not-found")
    expect(occupant.enter(sender, f"r@conference.{DEAD}", "Me").error == "remote-server-timeout")
    expect(condition(sender.ask("<query xmlns='a:b'/>", to=DEAD)) == "remote-server-timeout")
    number = sender.message(f"a@{DEAD}", "hello")
    wait_for(
        "finding", lambda: DEAD in findings(ours, "federation").get("federation.stream", ""), 60
    )
    with setting(ours, "federation.expiry", "1s"):
        expect(condition(sender.until(lambda e: e.get("id") == number)) == "remote-server-timeout")
    ours.wait_drained()


@case
def a_stream_speaks_only_for_the_domains_it_has_proved():
    ours, _ = world()
    user = client(ours)

    def message(sender, to=user.bare, inner=""):
        return (
            f"<message from='{sender}' to='{to}' type='chat'><body>{sender}</body>{inner}</message>"
        )

    for stanza, wanted in (
        (message(f"a@{OTHER}"), "invalid-from"),
        (message(f"a@{DOMAIN}"), "invalid-from"),
        (message(f"a@conference.{CALLER}"), "invalid-from"),
        (message(f"a@{CALLER}", f"b@{OTHER}"), "host-unknown"),
        (f"<message to='{user.bare}'/>", "improper-addressing"),
        (message(f"a@{CALLER}", inner="x" * 400000), "policy-violation"),
    ):
        caller = Caller(ours.pki)
        expect(caller.authenticate())
        with contextlib.suppress(OSError):
            caller.send(stanza)
        expect(stream_error(caller) == wanted, wanted)
    caller = Caller(ours.pki)
    caller.send(message(f"a@{CALLER}"))
    expect(stream_error(caller) == "not-authorized")
    plain = Caller(is_direct=False)
    expect(plain.features().find(f"{TLS}starttls/{TLS}required") is not None)
    plain.send(f"<db:result from='{CALLER}' to='{DOMAIN}'>0</db:result>")
    expect(stream_error(plain) == "policy-violation")
    expect(not Caller(ours.pki).authenticate(OTHER) and not Caller().authenticate())
    expect(stream_error(Caller(ours.pki, "n1", DOMAIN)) == "policy-violation")

    caller = Caller(ours.pki)
    expect(caller.authenticate() and caller.claim(f"conference.{CALLER}") == "valid")
    expect(caller.claim(OTHER) == "invalid")
    forged = f"<stanza-id xmlns='urn:xmpp:sid:0' by='{user.bare}' id='forged'/>"
    caller.send(message(f"b@conference.{CALLER}", inner=forged))
    first = user.until(lambda e: e.tag == CLIENT + "message")
    expect(
        first.get("from") == f"b@conference.{CALLER}" and "forged" not in show(first), show(first)
    )


@case
def the_lists_apply_to_open_streams():
    ours, theirs = world()
    one, other = client(ours), client(theirs)
    expect(
        "not a valid domain"
        in ours.ctl("setting", "set", "federation.deny", "a@b", may_fail=True).stderr
    )
    caller = Caller(ours.pki)
    expect(caller.authenticate())
    with setting(ours, "federation.allow", f"{OTHER} er.test"):
        expect(stream_error(caller, 60) == "policy-violation")
        one.message(other.bare, text := word())
        other.wait_message(text)
    caller = Caller(ours.pki)
    expect(caller.authenticate())
    with setting(ours, "federation.deny", "Test"):
        expect(stream_error(caller, 60) == "policy-violation")
        expect(bounce_of(one, other.bare) == "remote-server-not-found")


@case
def dialback_is_accepted_only_by_policy():
    ours, theirs = world()
    one, other = client(ours), client(theirs)
    make_authority(ours.folder / "unrelated")
    with setting(ours, "federation.ca_file", ours.folder / "unrelated/ca.pem"):
        for node in (ours, theirs):
            node.set("federation.enabled", "false")
            wait_for("closed ports", lambda node=node: not node.accepts_servers(), 60)
            expect(bounce_of(one, other.bare) == "remote-server-not-found")
        for node in (ours, theirs):
            node.set("federation.enabled", "true")
            node.wait_ports()
        one.message(other.bare, there := word())
        other.message(one.bare, back := word())
        expect("certificate is not valid" in ours.wait_stream(OTHER, "down")["error"])
        expect("nor dialback" in theirs.wait_stream(DOMAIN, "down")["error"])
        with setting(ours, "federation.dialback", "true"):
            other.wait_message(there)
            one.wait_message(back)
            expect(ours.wait_stream(OTHER, "up")["authentication"] == "dialback")
            expect(Caller(sender=OTHER).claim(OTHER) == "invalid")


@case
def a_node_stops_cleanly_with_waiting_stanzas():
    ours, _ = world()
    sender = client(ours)
    chat(sender, f"a@{DEAD}", "<body>kept</body>", number="kept")
    ours.wait_stream(DEAD, "down")
    wait_for("waiting stanza", lambda: ours.streams()[DEAD, DOMAIN].get("waiting"), 60)
    expect(ours.stop() == 0)
    ours.start().set("federation.expiry", "1s")
    again = Client(ours, sender.bare.partition("@")[0])
    expect(condition(again.until(lambda e: e.get("id") == "kept")) == "remote-server-timeout")


if __name__ == "__main__":
    sys.exit(cases.main(stack.close))
