#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Hostile bytes: each door gives the protocol's own answer, and nobody else notices. A case begins
with its class in docs/reference/protocol/hostile.md; `hostile.s2` runs all of one."""
import gzip
import pathlib
import re
import socket
import ssl
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from attack import (DOORS, Growth, answer_to, close, goes_on, healthy, newcomer, pour, refused,
                    server)
from boshwire import BIND_NS, BoshWire
from cases import case, expect
from people import sync
from server import DOMAIN
from trial import fresh, resident_mib, stopped
from webwire import PATH, frame
from wire import CLIENT, SASL, TLS, Wire, show, signed_in, stream_error

PLAIN_LIMIT = 10_000        # bytes of a stanza before sign-in
STANZA_LIMIT = 256 * 1024   # after it
NOT_TAKEN = ("restricted-xml", "not-well-formed", "bad-request")
BOMB = "<!DOCTYPE l [<!ENTITY a 'lol'>" + "".join(
    f"<!ENTITY {chr(98 + i)} '{('&' + chr(97 + i) + ';') * 10}'>" for i in range(9)) + "]>"


# ---- S1: entities and all else that XMPP has no use for


@case
def s1_restricted_xml():
    """Whoever says it, before and after sign-in."""
    for text in (BOMB, "<message><body>&undefined;</body></message>", "<!-- hello -->",
                 "<message><!-- hello --></message>", "<?php echo 1 ?>"):
        for door in DOORS:
            for wire in (newcomer(door), signed_in(server(), "eve", kind=door)):
                pour(wire, text)
                seen = answer_to(wire)
                expect(seen in NOT_TAKEN, door.__name__, text[:30], "gave", seen)
    healthy()


@case
def s1_entity_bomb():
    """A billion laughs at the very beginning: refused at its first line, and never unfolded."""
    tcp, page, requests = (door(server()) for door in DOORS)
    growth = Growth()
    tcp.send("<?xml version='1.0'?>" + BOMB + "<l>&j;</l>")
    page.raw(frame(BOMB + "<l>&j;</l>"))
    requests.rid += 1
    requests.post_raw(f"{BOMB}<body xmlns='{BIND_NS}' rid='{requests.rid}'>&j;</body>")
    for wire in (tcp, page, requests):
        seen = answer_to(wire)
        expect(seen in NOT_TAKEN, wire, "gave", seen)
    growth.within(20, 2, "three bombs: ")
    healthy()


# ---- S2: little sent, much taken


@case
def s2_before_sign_in():
    """What a stranger costs with the few bytes he has, in every shape that is dear to parse."""
    size, count = PLAIN_LIMIT - 200, 30
    for name, shape, wanted in (
            ("deep", "<a>" * (size // 3), "policy-violation"),
            ("names", "".join(f"<n{i}/>" for i in range(size // 9)), "policy-violation"),
            ("attributes", "<a " + " ".join(f"a{i}=''" for i in range(size // 9)), "nothing"),
            ("namespaces", "<a " + " ".join(f"xmlns:a{i}='b'" for i in range(size // 16)), "nothing"),
            ("value", "<a b='" + "x" * size, "nothing")):
        wires, growth = [newcomer(Wire) for _ in range(count)], Growth()
        for wire in wires:
            pour(wire, *(("<message>" + shape)[at:at + 100] for at in range(0, size, 100)))
        seen = {stream_error(wire, 10 if wanted != "nothing" else 0.01) for wire in wires}
        expect(seen == {wanted}, name, "gave", seen)
        growth.within(40, 4, f"{count} strangers, {name}: ")
        for wire in wires:
            wire.cut()
    healthy()


@case
def s2_oversize_before_sign_in():
    """Whole, and without an end."""
    for door, end in [(door, "</body></message>") for door in DOORS] + [(Wire, "")]:
        wire = newcomer(door)
        pour(wire, "<message><body>" + "x" * (PLAIN_LIMIT + 1000) + end)
        refused(wire, "policy-violation")


@case
def s2_oversize_after_sign_in():
    """256 KiB pass; more ends the stream before all of it was taken."""
    wire = signed_in(server(), "eve")
    wire.message(wire.jid, "y" * (STANZA_LIMIT - 2000))
    wire.until(lambda e: e.tag == CLIENT + "message", 60)
    pour(wire, "<message to='bob@im.test'><body>", *["z" * 4096] * 200)
    refused(wire, "policy-violation", "")


@case
def s2_after_sign_in():
    """Nested elements, attributes and names by the ten thousand end at a limit."""
    for inner in ("<a>" * 60_000, "<b " + " ".join(f"a{i}='1'" for i in range(20_000)) + "/>",
                  "<b " + " ".join(f"xmlns:a{i}='1'" for i in range(15_000)) + "/>",
                  "<b/>" * 20_000, "<b a='" + "x" * 20_000 + "'/>"):
        for door in DOORS:
            wire = signed_in(server(), "eve", kind=door)
            pour(wire, f"<message to='{wire.jid}'>{inner}</message>")
            seen = answer_to(wire)
            expect(seen in ("policy-violation", "bad-request", "not-well-formed"),
                   door.__name__, inner[:20], "gave", seen or "nothing")
    healthy()


@case
def s2_names_are_forgotten():
    """300,000 names that no parser has seen before, in small stanzas: they would be 30 MB. At a node of its
    own, for a sanitizer keeps what is freed."""
    node = fresh(users=("eve",))
    node.ctl("setting", "set", "xmpp.burst", "64MiB")
    wire = signed_in(node, "eve")
    goes_on(wire)
    before = resident_mib(node)
    for turn in range(3000):
        names = "".join(f"<n{turn}-{i}/>" for i in range(100))
        wire.send(f"<iq type='result' id='n'><a xmlns='n'>{names}</a></iq>")
    goes_on(wire)
    grown = resident_mib(node) - before
    print(f"# {grown} MiB", flush=True)
    expect(grown < 12, "300,000 names took", grown, "MiB")
    wire.leave()
    stopped(node)


# ---- S3: bytes that come one by one


class Dribble:
    """A socket that sends every byte for itself."""

    def __init__(self, inner):
        self.inner = inner

    def sendall(self, data):
        for i in range(len(data)):
            self.inner.sendall(data[i:i + 1])

    def __getattr__(self, name):
        return getattr(self.inner, name)


@case
def s3_dribble():
    """Understood at once when the last byte is there, not when more comes."""
    for door in DOORS:
        wire = signed_in(server(), "alice", kind=door)
        wire.socket = Dribble(wire.socket)
        for line in getattr(wire, "lines", []):
            line[0] = Dribble(line[0])
        wire.send(f"<iq type='get' id='slow' to='{DOMAIN}'><ping xmlns='urn:xmpp:ping'/></iq>")
        begun = time.monotonic()
        wire.until(lambda e: e.get("id") == "slow")
        took = time.monotonic() - begun
        expect(took < 2, door.__name__, "answered after", took)
        wire.leave()


# ---- S4: what one end reads otherwise than the other


@case
def s4_broken_xml():
    for text in (b"<message", b"<a></b>", b"<a b='1' b='2'/>", b"<a>\xff\xfe</a>", b"<a>\x00</a>",
                 b"<a b=1/>", b"<undeclared:a/>", b"</stream:stream></stream:stream>",
                 b"<a>\xed\xa0\x80</a>", b"<a>\xc0\xaf</a>"):
        wire = signed_in(server(), "eve")
        wire.send(text + b"<x/><y>")
        seen = stream_error(wire)
        expect(seen in ("not-well-formed", "bad-namespace-prefix", "unsupported-encoding",
                        "invalid-xml", "restricted-xml", ""), text, "gave", seen)
    healthy()


@case
def s4_wrong_headers():
    """A wrong namespace, no such host, an old version: each has its own word."""
    header = ("<stream:stream to='{to}' version='{version}' xmlns='{ns}' "
              "xmlns:stream='{stream}'>")
    good = {"to": DOMAIN, "version": "1.0", "ns": "jabber:client",
            "stream": "http://etherx.jabber.org/streams"}
    for change, wanted in (({"to": "other.test"}, "host-unknown"),
                           ({"stream": "http://example.org/streams"}, "invalid-namespace"),
                           ({"ns": "jabber:nothing"}, "invalid-namespace"),
                           ({"version": "0.9"}, "unsupported-version")):
        wire = Wire(server())
        wire.send(header.format(**{**good, **change}))
        refused(wire, wanted)


@case
def s4_as_it_went_in():
    """Quotes, line ends and characters of four bytes: what comes out of a door is what went in."""
    nasty = "&quot;&apos;&lt;&gt;&amp;&#10;&#9; x='y'"
    for door in DOORS:
        bob, wire = signed_in(server(), "bob"), signed_in(server(), "eve", kind=door)
        for sender, receiver in ((wire, bob), (bob, wire)):
            sender.send(f'<message to="{receiver.jid}" type="chat" id="q"><body>안 🙂 ]]&gt;</body>'
                        f'<x xmlns="urn:x" a="{nasty}"/></message>')
            got = receiver.wait_message("안 🙂 ]]>")
            expect(got.find("{urn:x}x").get("a") == "\"'<>&\n\t x='y'", show(got))
        bob.leave()
        wire.leave()


@case
def s4_split_characters():
    """A UTF-8 character cut in two segments arrives whole."""
    wire = signed_in(server(), "alice")
    text = f"<message to='{wire.jid}' type='chat'><body>안녕 🙂</body></message>".encode()
    for i in range(0, len(text), 3):
        wire.send(text[i:i + 3])
    wire.wait_message("안녕 🙂")
    wire.leave()


# ---- S5: what would grow when it is unpacked


@case
def s5_nothing_is_unpacked():
    """Compression is not offered (XEP-0138), not taken up (WebSocket), not looked at (BOSH)."""
    wire = Wire(server(), is_direct=True)
    features = wire.login("eve")
    expect("compress" not in show(features), show(features))
    wire.send("<compress xmlns='http://jabber.org/protocol/compress'><method>zlib</method></compress>")
    refused(wire, "unsupported-stanza-type", "not-authorized")

    expect("extensions" not in handshake("Sec-WebSocket-Extensions: permessage-deflate\r\n").lower(),
           "the extension was taken")

    growth, packed = Growth(), gzip.compress(bytes(50_000_000))[:PLAIN_LIMIT]
    tls = secure()
    tls.sendall(f"POST /http-bind HTTP/1.1\r\nHost: {DOMAIN}\r\nContent-Encoding: gzip\r\n"
                f"Content-Length: {len(packed)}\r\n\r\n".encode() + packed)
    answer = tls.recv(4096).decode()
    expect("bad-request" in answer or answer[9:12] in ("400", "415"), answer)
    growth.within(20, 2, "50 MB in 10 KB: ")


def secure(port=5443):
    context = ssl.create_default_context(cafile=str(server().pki / "ca.pem"))
    return context.wrap_socket(socket.create_connection((server().address, port), 10),
                               server_hostname=DOMAIN)


def handshake(field):
    """The answer to a WebSocket's greeting with one more field."""
    tls = secure()
    tls.sendall(f"GET {PATH} HTTP/1.1\r\nHost: {DOMAIN}\r\nUpgrade: websocket\r\n{field}"
                "Connection: Upgrade\r\nSec-WebSocket-Key: MDEyMzQ1Njc4OWFiY2RlZg==\r\n"
                "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Protocol: xmpp\r\n\r\n".encode())
    answer = tls.recv(4096).decode()
    expect(answer.startswith("HTTP/1.1 101"), answer)
    return answer


# ---- S6: in the clear


@case
def s6_starttls_injection():
    """What is pipelined in plain text behind <starttls/> is thrown away, and nobody is hurt."""
    wire = Wire(server())
    wire.open()
    wire.features()
    wire.send("<starttls xmlns='urn:ietf:params:xml:ns:xmpp-tls'/>"
              "<iq type='get' id='injected'><ping xmlns='urn:xmpp:ping'/></iq>")
    expect(wire.next().tag == TLS + "proceed", "no <proceed/>")
    wire.wrap()
    wire.login("alice")
    wire.bind()
    answers = sync(wire)
    expect(not [e for e in answers if e.get("id") == "injected"], "the injected IQ was obeyed")
    wire.leave()


@case
def s6_no_sign_in_without_tls():
    wire = Wire(server())
    wire.open()
    features = wire.features()
    expect(features.find(SASL + "mechanisms") is None, show(features))
    expect(features.find(f"{TLS}starttls/{TLS}required") is not None, show(features))
    answer = wire.plain("alice")
    expect(answer.tag != SASL + "success", "signed in without TLS")
    expect(answer[0].tag.rpartition("}")[2] in ("policy-violation", "encryption-required",
                                                "not-authorized"), show(answer))


# ---- S15: TLS itself


@case
def s15_old_tls():
    for version in (ssl.TLSVersion.TLSv1, ssl.TLSVersion.TLSv1_1):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        context.minimum_version = context.maximum_version = version
        context.set_ciphers("ALL:@SECLEVEL=0")
        try:
            with socket.create_connection((server().address, 5223), 10) as tcp, \
                    context.wrap_socket(tcp, server_hostname=DOMAIN) as tls:
                expect(False, "spoke", tls.version())
        except (ssl.SSLError, ConnectionError):
            pass
    healthy()


@case
def s15_renegotiation():
    """A client of TLS 1.2 may not make the server shake hands again and again."""
    for port in (5223, 5443):
        done = subprocess.run(["openssl", "s_client", "-tls1_2", "-connect",
                               f"{server().address}:{port}", "-servername", DOMAIN],
                              input="R\n", capture_output=True, text=True, timeout=20, check=False)
        said = done.stdout + done.stderr
        expect("RENEGOTIATING" in said and "no renegotiation" in said, said[-600:])
    healthy()


# ---- S17: the side doors of HTTP


@case
def s17_paths():
    """A path is compared, never followed."""
    for path in ("/../../../../etc/passwd", "/%2e%2e/%2e%2e/etc/passwd", "//etc/passwd", "/metrics",
                 "/http-bind/../metrics", "/.well-known/../metrics", "/http-bind%00", "http://a/b",
                 "/presenced.admin.v1.UserService/List", "/" + "a" * 5000):
        for method in ("GET", "POST"):
            tls = secure()
            tls.sendall(f"{method} {path} HTTP/1.1\r\nHost: {DOMAIN}\r\nContent-Length: 0\r\n\r\n"
                        .encode())
            answer = tls.recv(4096).decode()
            expect(re.match(r"HTTP/1.1 (400|404|405|414|431) ", answer), path[:40], "gave",
                   answer[:80])
            tls.close()


@case
def s17_rid_window():
    """Requests from far ahead are not kept waiting for those between."""
    wire = signed_in(server(), "eve", kind=BoshWire)
    wire.rid += 1000
    wire.next_answer = wire.rid + 1
    wire.post()
    while not wire.is_over:
        wire.feed(10)
    expect(wire.condition == "item-not-found", wire.condition)
    healthy()


if __name__ == "__main__":
    sys.exit(cases.main(close))
