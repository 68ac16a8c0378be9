#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""XMPP for browsers on port 5443: hostile frames get the protocol's own answer, and a page whose
node is killed goes on at another one, with the same stream."""
import http.client
import json
import pathlib
import socket
import ssl
import sys
import time
import xml.etree.ElementTree as ElementTree

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from boshwire import BIND_NS, BoshWire
from cases import case, expect, wait_for
from clusterwork import befriend, online, resume, sees
from server import DOMAIN, Cluster, Server
from webwire import BINARY, CLOSE, FRAMING_NS, MORE, PATH, PING, TEXT, WebWire, frame
from wire import CLIENT, SM, Ended, show, signed_in, stream_error

SIGN_IN_LIMIT = 10_000
STANZA_LIMIT = 256 * 1024
PATIENCE_S = 5  # of the attacked node, for everything before sign-in
the_server = the_cluster = None


def server():
    """Built with AddressSanitizer, so that what is read too far is seen."""
    global the_server
    if the_server is None:
        the_server = Server("asan", extra=f"limits:\n  header_seconds: {PATIENCE_S}\n").start()
        the_server.add_users("alice", "bob", "eve")
    return the_server


def close():
    if the_cluster:
        the_cluster.close()
    if the_server:
        expect(the_server.close() == 0, "presenced ended badly")


def healthy():
    """Somebody else signs in and is answered."""
    wire = signed_in(server(), "bob", kind=WebWire)
    answer = wire.ask("<ping xmlns='urn:xmpp:ping'/>", to=DOMAIN)
    expect(answer.get("type") == "result", show(answer))
    wire.leave()


def refused(wire, condition, code):
    """A stream error, then the WebSocket's own end."""
    seen = stream_error(wire)
    expect(seen == condition, "wanted", condition, "got", seen or "no stream error")
    wire.drain(5)
    expect(wire.is_over and wire.code == code, "wanted", code, "got", wire.code)
    healthy()


def fetch(path, method="GET"):
    context = ssl.create_default_context(cafile=str(server().pki / "ca.pem"))
    connection = http.client.HTTPSConnection(server().address, 5443, context=context, timeout=10)
    connection.request(method, path)
    answer = connection.getresponse()
    return answer, answer.read().decode()


@case
def where_xmpp_is():
    wait_for("node in host-meta", lambda: "//n1." in fetch("/.well-known/host-meta")[1])
    answer, text = fetch("/.well-known/host-meta")
    expect(answer.status == 200 and answer.getheader("access-control-allow-origin") == "*", text)
    wanted = [f"wss://n1.{DOMAIN}:5443{PATH}", f"https://n1.{DOMAIN}:5443/http-bind"]
    links = ElementTree.fromstring(text)
    expect([link.get("href") for link in links] == wanted, text)
    answer, text = fetch("/.well-known/host-meta.json")
    expect([link["href"] for link in json.loads(text)["links"]] == wanted, text)
    expect(fetch("/nothing")[0].status == 404, "something is there")
    expect(fetch(PATH)[0].status == 426, "no WebSocket, yet not refused")


@case
def talks_to_other_clients():
    page = signed_in(server(), "alice", kind=WebWire)
    app = signed_in(server(), "bob")
    app.message(page.jid, "to the page 안녕")
    page.wait_message("to the page 안녕")
    page.message(app.jid, "x" * 100_000)
    app.wait_message("x" * 100_000)
    page.raw(frame("still there?", PING))
    page.ask("<ping xmlns='urn:xmpp:ping'/>", to=DOMAIN)
    expect(page.pongs == [b"still there?"], page.pongs)
    page.leave()
    app.leave()


@case
def talks_in_requests():
    """BOSH: each request may reach another worker than the session's."""
    page = signed_in(server(), "alice", kind=BoshWire)
    app = signed_in(server(), "bob")
    for number in range(20):
        app.message(page.jid, f"to the page {number}")
        page.wait_message(f"to the page {number}")
        page.lines.append(page.lines.pop(0))
        page.message(app.jid, f"from the page {number}")
        app.wait_message(f"from the page {number}")
    page.message(app.jid, "x" * 100_000)
    app.wait_message("x" * 100_000)
    app.message(page.jid, "y" * 200_000)
    page.wait_message("y" * 200_000)
    page.leave()
    app.leave()


@case
def hostile_requests():
    body = f"<body xmlns='{BIND_NS}' rid='1' "
    for text, condition in (
            (body, "bad-request"), (body + "/>" + body + "/>", "bad-request"),
            (f"<!DOCTYPE b [<!ENTITY a 'x'>]>{body}>&a;</body>", "bad-request"),
            (body + "sid='00'/>", "item-not-found"),
            (body + f"sid='{'f' * 34}'/>", "item-not-found"),
            (f"<body xmlns='{BIND_NS}' rid='99999999999999999999'/>", "bad-request"),
            (body + "to='other.test'/>", "remote-stream-error"),
            (body + f"to='{DOMAIN}'>" + "<a>" * 70 + "</a>" * 70 + "</body>", "bad-request"),
            (body + f"to='{DOMAIN}'><a>{'x' * (SIGN_IN_LIMIT + 1)}</a></body>",
             "remote-stream-error")):
        wire = BoshWire(server())
        wire.rid += 1
        wire.post_raw(text)
        while not wire.is_over:
            wire.feed(10)
        expect(wire.condition == condition, text[:80], "gave", wire.condition)
    healthy()


@case
def many_sessions_without_sign_in():
    """They count as connections, and end when their time is over."""
    wires = []
    for _ in range(300):
        wire = BoshWire(server())
        wire.open()
        wires.append(wire)
    healthy()
    for old in wires[::30]:
        wire = BoshWire(server())
        wire.sid, wire.rid, wire.next_answer = old.sid, old.rid, old.rid + 1
        wire.post()
        while not wire.is_over:
            wire.feed(20)
        expect(wire.condition in ("remote-stream-error", "item-not-found"), wire.condition)
    for wire in wires:
        wire.cut()


@case
def in_many_pieces():
    """A message cut into frames inside a character, pings between them, and one byte a segment."""
    wire = signed_in(server(), "alice", kind=WebWire)
    text = f"<message xmlns='jabber:client' to='{wire.jid}'><body>안녕 🙂</body></message>".encode()
    for i in range(0, len(text), 5):
        wire.raw(frame(text[i:i + 5], MORE if i else TEXT, i + 5 >= len(text)))
        wire.raw(frame("", PING))
    wire.wait_message("안녕 🙂")
    for byte in frame(text):
        wire.raw(bytes([byte]))
    wire.wait_message("안녕 🙂")
    wire.leave()


@case
def hostile_frames():
    stanza = "<presence xmlns='jabber:client'/>"
    for what, condition, code in (
            (frame(stanza, mask=b""), "bad-format", 1002),
            (frame(stanza, BINARY), "bad-format", 1003),
            (frame(stanza, 5), "bad-format", 1002),
            (frame(stanza, MORE), "bad-format", 1002),
            (b"\xc1" + frame(stanza)[1:], "bad-format", 1002),  # "compressed"
            (frame("x" * 126, PING), "bad-format", 1002),
            (frame(b"<a>\xed\xa0\x80</a>"), "not-well-formed", 1007),
            (frame("<a>안</a>".encode()[:4]), "not-well-formed", 1007),
            (frame("", size=2 ** 62), "policy-violation", 1009),
            (frame("", size=STANZA_LIMIT + 1), "policy-violation", 1009),
            (frame("x" * STANZA_LIMIT, is_last=False) + frame("x", MORE), "policy-violation", 1009),
            (frame(stanza + stanza), "bad-format", 1000),
            (frame("<presence xmlns='jabber:client'>"), "not-well-formed", 1000),
            (frame("</x>"), "not-well-formed", 1000),
            (frame(" "), "bad-format", 1000),
            (frame(f"<open xmlns='{FRAMING_NS}' to='{DOMAIN}' version='1.0'/>"), "policy-violation",
             1000)):
        wire = signed_in(server(), "eve", kind=WebWire)
        wire.raw(what)
        try:
            refused(wire, condition, code)
        except AssertionError as fault:
            raise AssertionError(f"{what[:60]}: {fault}") from fault


@case
def restricted_xml():
    """What Prosody forgot here once (CVE-2022-0217)."""
    bomb = "<!DOCTYPE b [<!ENTITY a0 'lol'>" + "".join(
        f"<!ENTITY a{i + 1} '{f'&a{i};' * 10}'>" for i in range(9)) + "]><b>&a9;</b>"
    for text in (bomb, "<?xml version='1.0'?>" + bomb, "<!-- x --><a/>", "<a><!-- x --></a>",
                 "<a><?x y?></a>", "<a>&lol;</a>"):
        for wire in (WebWire(server()), signed_in(server(), "eve", kind=WebWire)):
            wire.raw(frame(text))
            seen = stream_error(wire)
            expect(seen in ("restricted-xml", "not-well-formed"), text[:40], "gave", seen)
    healthy()


@case
def too_much_before_sign_in():
    wire = WebWire(server())
    wire.open()
    wire.raw(frame("<a xmlns='b'>" + "x" * SIGN_IN_LIMIT + "</a>"))
    expect(wire.features() is not None, "no features")
    refused(wire, "policy-violation", 1009)


@case
def slow_headers():
    """A byte a second buys no more time than silence."""
    context = ssl.create_default_context(cafile=str(server().pki / "ca.pem"))
    begun = time.monotonic()
    slow = context.wrap_socket(socket.create_connection((server().address, 5443), 10),
                               server_hostname=DOMAIN)
    try:
        for byte in b"GET / HTTP/1.1\r\nHost: " + b"x" * 100:
            slow.sendall(bytes([byte]))
            slow.settimeout(0.5)
            try:
                if not slow.recv(1):
                    break
            except socket.timeout:
                pass
    except OSError:
        pass
    took = time.monotonic() - begun
    expect(PATIENCE_S - 1 < took < PATIENCE_S + 10, "ended after", took)
    healthy()


@case
def smuggled_requests():
    """What HTTP servers and proxies read differently is read by nobody."""
    context = ssl.create_default_context(cafile=str(server().pki / "ca.pem"))
    for head in ("GET / HTTP/1.1\r\nHost: a\r\nHost: b\r\n\r\n",
                 "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 4\r\nTransfer-Encoding: chunked\r\n\r\n",
                 "GET / HTTP/1.1\nHost: a\n\n", "GET / HTTP/1.1\r\nHost: a\r\n folded: b\r\n\r\n",
                 "GET / HTTP/1.1\r\nHost: " + "a" * 20_000):
        tls = context.wrap_socket(socket.create_connection((server().address, 5443), 10),
                                  server_hostname=DOMAIN)
        tls.sendall(head.encode())
        answer = tls.recv(4096).decode()
        expect(answer[9:12] in ("400", "431"), head[:60], "gave", answer[:40])
        tls.close()
    healthy()


@case
def a_closed_page_may_come_back():
    """The browser ends the WebSocket of a page that is left; the stream is not over."""
    wire = online(server(), "alice", "page", kind=WebWire)
    wire.raw(frame(b"\x03\xe9", CLOSE))
    try:
        wire.drain()
    except Ended:
        pass
    expect(wire.code == 1000, wire.code)
    again, answer = resume(server(), wire, "alice")  # over TCP
    expect(answer.tag == SM + "resumed", show(answer))
    again.cut()
    third, answer = resume(server(), again, "alice", kind=WebWire)
    expect(answer.tag == SM + "resumed", show(answer))
    third.leave()


def kill_the_node_of(kind):
    """kill -9: nothing is lost or doubled, and the contact sees no change."""
    global the_cluster
    if the_cluster:
        the_cluster.close()
    the_cluster = Cluster(3)
    first, second, third = the_cluster.nodes
    first.add_users("alice", "bob")
    the_cluster.wait_well()  # all nodes know them
    befriend(second, "alice", "bob")
    page = online(first, "alice", "page", kind=kind)
    friend = signed_in(third, "bob", "b")
    sees(friend, page.jid)
    friend.message(page.jid, "before")
    page.wait_message("before")
    first.kill()
    friend.message(page.jid, "meanwhile")
    page, answer = resume(second, page, "alice", kind=kind)
    expect(answer.tag == SM + "resumed", show(answer))
    page.wait_message("meanwhile")
    page.message(friend.jid, "I am back")
    seen = []
    friend.until(lambda e: seen.append(e) or e.findtext(CLIENT + "body") == "I am back")
    expect(not [e for e in seen if e.tag == CLIENT + "presence"], *map(show, seen))
    expect(not [e for e in page.drain(1) if e.tag == CLIENT + "message"], "a message came twice")
    page.leave()
    friend.leave()


@case
def goes_on_at_another_node():
    kill_the_node_of(WebWire)


@case
def goes_on_at_another_node_by_requests():
    kill_the_node_of(BoshWire)


@case
def stops_with_pages_open():
    """Those that wait, and those that do not ask just now."""
    for kind in (WebWire, BoshWire, BoshWire):
        signed_in(server(), "alice", kind=kind)
    BoshWire(server()).open()


if __name__ == "__main__":
    sys.exit(cases.main(close))
