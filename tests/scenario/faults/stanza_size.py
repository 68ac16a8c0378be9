#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Stanzas that grow when the server writes them: refused above the limit, delivered below it."""

import contextlib
import functools
import pathlib
import ssl
import sys
import types
import uuid

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from boshwire import BoshWire
from cases import case, expect, wait_for
from clusterwork import resume
from peering.federated import certify, dns_of, records
from peering.peers import peer, subscribe, wait_drained
from people import condition
from server import DOMAIN, Cluster, Server, free_address
from webwire import WebWire
from wire import CLIENT, SASL, SM, STREAM, Wire, show, signed_in, stream_error

LIMIT_S = 60
WRITTEN_MAX = 1536 * 1024
DEFAULT_STANZA_MAX, LARGEST_STANZA_MAX = 256 * 1024, 1024 * 1024
DIRECTED_MAX = 500
PUBSUB = "http://jabber.org/protocol/pubsub"
KEEP_TWO_ITEMS = (
    "<publish-options><x xmlns='jabber:x:data' type='submit'><field var='FORM_TYPE'>"
    f"<value>{PUBSUB}#publish-options</value></field>"
    "<field var='pubsub#max_items'><value>2</value></field></x></publish-options>"
)
FOREIGN = "foreign.test"
stack = contextlib.ExitStack()


@functools.cache
def cluster():
    made = stack.enter_context(contextlib.closing(Cluster(3)))
    for name in ("xmpp.rate", "xmpp.burst"):
        made.nodes[0].insist("setting", "set", name, "1GiB")
    made.nodes[0].insist("setting", "set", "xmpp.cpu_ms_per_second", 1000)
    return made


@contextlib.contextmanager
def largest_stanzas():
    cluster().nodes[0].insist("setting", "set", "xmpp.stanza_max", LARGEST_STANZA_MAX)
    try:
        yield
    finally:
        cluster().living()[0].insist("setting", "set", "xmpp.stanza_max", "--default")


def new_client(node, kind=Wire):
    name = f"u{uuid.uuid4().hex[:8]}"
    node.add_users(name)
    cluster().wait_well()
    return signed_in(node, name, kind=kind)


def contacts():
    """Two users on different nodes who see each other."""
    one, other = map(new_client, cluster().nodes[:2])
    subscribe(one, other)
    return one, other


def status_of(watcher, sender):
    def has_status(element):
        return element.get("from") == sender.jid and element.findtext(CLIENT + "status")

    return watcher.until(has_status, LIMIT_S).findtext(CLIENT + "status")


def repeated_namespace(count):
    namespace = "urn:example:" + "n" * 220
    return f"<x xmlns='urn:example:a' xmlns:p='{namespace}'>{'<p:i/>' * count}</x>"


def expect_refused(client, stanza):
    client.send(stanza)
    error = client.until(lambda e: e.tag == STREAM + "error", LIMIT_S)
    expect("policy-violation" in error[0].tag and "escaped" in show(error), show(error))
    cluster().wait_well()
    expect(cluster().living() == cluster().nodes, "a node has stopped")


@case
def a_repeated_namespace_is_refused():
    stanza = f"<presence>{repeated_namespace(16000)}</presence>"
    for kind in (Wire, WebWire):
        expect_refused(new_client(cluster().nodes[0], kind), stanza)
    client = new_client(cluster().nodes[0], BoshWire)
    client.send(stanza)
    ended_with = stream_error(client, LIMIT_S)
    # BOSH refuses the whole request, as for every other limit of the parser.
    expect(client.condition == "bad-request", ended_with, client.condition)


@case
def escaping_is_limited_at_the_largest_stanza_size():
    with largest_stanzas():
        client = new_client(cluster().nodes[0])
        expect_refused(client, f"<presence><status>{'>' * 1_000_000}</status></presence>")


@case
def stanzas_below_the_limit_reach_another_node():
    one, other = contacts()
    text = "&" * (DEFAULT_STANZA_MAX - 300)
    one.send(f"<presence><status><![CDATA[{text}]]></status></presence>")
    expect(status_of(other, one) == text)
    one.send(f"<presence><status>prefixed</status>{repeated_namespace(6000)}</presence>")
    expect(status_of(other, one) == "prefixed")
    # A stored message must also fit a log entry.
    number = one.message(other.jid, f"<![CDATA[{text}]]>")
    expect(condition(one.until(lambda e: e.get("id") == number)) == "resource-constraint")
    with largest_stanzas():
        one, other = contacts()
        text = "x" * (LARGEST_STANZA_MAX - 100)
        one.send(f"<presence><status>{text}</status></presence>")
        expect(status_of(other, one) == text)
        one.message(other.jid, text[:1_000_000])
        other.wait_message(text[:1_000_000], LIMIT_S)


@case
def the_largest_session_record_is_mirrored():
    """The largest presence, and directed presence to the most and longest JIDs."""
    with largest_stanzas():
        one, other = contacts()
        one.enable()
        for number in range(DIRECTED_MAX):
            one.send(f"<presence to='{number:01023}@{DOMAIN}/{'r' * 1023}'/>")
        text = ">" * (WRITTEN_MAX // 4 - 100)
        one.send(f"<presence><status>{text}</status></presence>")
        one.wait_acknowledged(DIRECTED_MAX + 1, LIMIT_S)
        expect(status_of(other, one) == text)
        one.cut()
        _, answer = resume(cluster().nodes[2], one, one.jid.partition("@")[0])
        expect(answer.tag == SM + "resumed" and int(answer.get("h")) == DIRECTED_MAX + 1)


@functools.cache
def peer_node():
    first = cluster().nodes[0]
    west = stack.enter_context(contextlib.closing(Server(name="west", pki=first.pki))).start()
    peer(first, west)
    return west


def clients_of_two_clusters():
    nodes = (cluster().nodes[0], peer_node())
    clients = [new_client(node) for node in nodes]
    for node in nodes:
        wait_drained(node)
    return clients


@case
def an_answer_to_a_peer_must_fit_its_frame():
    with largest_stanzas():
        owner, reader = clients_of_two_clusters()
        subscribe(owner, reader)
        for size, wanted in ((1_000_000, "iq result"), (1_045_000, "resource-constraint")):
            for name in ("a", "b"):
                item = f"<item id='{name}'><x xmlns='urn:example:a'>{'x' * size}</x></item>"
                publish = f"<publish node='large'>{item}</publish>{KEEP_TWO_ITEMS}"
                answer = owner.ask(f"<pubsub xmlns='{PUBSUB}'>{publish}</pubsub>", "set")
                expect(answer.get("type") == "result", show(answer))
            cluster().wait_well()  # any node may answer the peer
            request = f"<pubsub xmlns='{PUBSUB}'><items node='large'/></pubsub>"
            to = owner.jid.partition("/")[0]
            reader.send(f"<iq type='get' id='items' to='{to}'>{request}</iq>")
            answer = reader.until(lambda e: e.get("id") == "items", LIMIT_S)
            expect(condition(answer) == wanted, size, condition(answer))


@case
def a_peer_accepts_a_tag_that_has_grown():
    one, other = clients_of_two_clusters()
    attributes = "".join(f" p:a{i}=''" for i in range(128))
    for tag in ("<i a='" + '"' * 16000 + "'/>", f"<i{attributes}/>"):
        extra = f"<x xmlns='urn:example:a' xmlns:p='urn:example:b'>{tag}</x>"
        one.message(other.jid, "grown", extra=extra)
        expect(other.wait_message("grown", 20).find("{urn:example:a}x") is not None)


class ForeignServer(Wire):
    """An authenticated stream from another domain. Its header declares a long namespace."""

    ports = (5269, 5270)
    namespace = "urn:example:" + "n" * 6000

    def __init__(self, node):
        super().__init__(node, is_direct=True)
        self.open()
        self.send(f"<auth xmlns='{SASL[1:-1]}' mechanism='EXTERNAL'>=</auth>")
        expect(self.next().tag == SASL + "success")
        self.open()

    def wrap(self, alpn="xmpp-server"):
        pki = self.server.pki
        context = ssl.create_default_context(cafile=str(pki / "ca.pem"))
        context.load_cert_chain(pki / f"{FOREIGN}.pem", pki / f"{FOREIGN}.key")
        context.set_alpn_protocols([alpn])
        self.socket = context.wrap_socket(self.socket, server_hostname=DOMAIN)

    def open(self):
        self.new_parser()
        self.send(
            f"<stream:stream xmlns='jabber:server' xmlns:stream='{STREAM[1:-1]}' version='1.0' "
            f"xmlns:p='{self.namespace}' from='{FOREIGN}' to='{DOMAIN}'>"
        )
        expect(self.event()[0] == "open")
        self.features()

    def stanza(self, name, to, size, content=""):
        """A stanza of about `size` bytes when it is written."""
        items = "<p:i/>" * (size // len(self.namespace))
        return f"<{name} from='x@{FOREIGN}/r' to='{to.jid}'>{content}{items}</{name}>"


@case
def federated_stanzas_are_limited_one_by_one_and_together():
    first = cluster().nodes[0]
    certify(first.pki, FOREIGN, FOREIGN)
    dns = dns_of(stack, records(types.SimpleNamespace(domain=FOREIGN, address=free_address())))
    first.insist("setting", "set", "dns.servers", dns.server)
    first.insist("setting", "set", "federation.ca_file", first.pki / "ca.pem")
    first.insist("setting", "set", "federation.enabled", "true")
    first.insist("setting", "set", "xmpp.unread_max", "64MiB")
    client = new_client(cluster().nodes[1])

    def connect():
        with contextlib.suppress(ConnectionRefusedError):
            return ForeignServer(first)

    server = wait_for("federation port", connect, LIMIT_S)
    large = WRITTEN_MAX - 10000
    server.send(server.stanza("presence", client, large) * 4)  # in one TLS record
    for _ in range(4):
        client.until(lambda e: e.get("from") == f"x@{FOREIGN}/r", LIMIT_S)
    # The first of these does not fit a log entry, and must not delay the second.
    server.send(server.stanza("message", client, large, "<body>large</body>"))
    server.send(server.stanza("message", client, 0, "<body>small</body>"))
    client.wait_message("small", LIMIT_S)
    expect_refused(server, server.stanza("message", client, WRITTEN_MAX + 10000))


if __name__ == "__main__":
    sys.exit(cases.main(stack.close))
