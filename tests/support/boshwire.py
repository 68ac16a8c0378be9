# SPDX-License-Identifier: Apache-2.0
"""The bare client of wire.py in requests of HTTP (XEP-0124, XEP-0206). A request is always open to
hear what comes; what is said goes by another one."""
import random
import socket
import time
import xml.etree.ElementTree as ElementTree

from cases import expect
from webwire import standing_alone
from wire import Ended, Wire

BIND_NS = "http://jabber.org/protocol/httpbind"
BIND = "{" + BIND_NS + "}"
XBOSH = "xmlns:xmpp='urn:xmpp:xbosh'"


class BoshWire(Wire):
    """hosts: nodes whose addresses take turns, one for each connection."""

    ports = (5443, 5443)
    path = "/http-bind"

    def __init__(self, server, is_direct=True, limit_s=10, **options):
        self.sid, self.rid, self.condition = None, random.randrange(1, 2 ** 40), None
        self.limit_s, self.lines = limit_s, []
        self.answers, self.next_answer = {}, self.rid + 1  # they count in the order of their requests
        super().__init__(server, is_direct=True, limit_s=limit_s, **options)

    def new_parser(self):
        """Each answer is a document; what came with the others still waits to be read."""
        self.queue = getattr(self, "queue", [])

    def wrap(self, alpn="http/1.1"):
        super().wrap(alpn)
        self.lines.append([self.socket, b"", None])  # bytes that came, the request it waits for

    def line(self):
        """A connection that does not wait for an answer; new ones may reach other workers."""
        free = next((one for one in self.lines if one[2] is None), None)
        if free:
            return free
        self.socket = self.server.connect(5443, self.limit_s)
        self.wrap()
        return self.lines[-1]

    def post(self, attributes="", payload=""):
        while sum(one[2] is not None for one in self.lines) > 1:  # no more than two at a time
            self.feed(self.limit_s)
            if self.is_over:  # nobody will answer the others
                raise Ended()
        self.rid += 1
        named = f" sid='{self.sid}'" if self.sid else ""
        self.post_raw(f"<body xmlns='{BIND_NS}' rid='{self.rid}'{named} {attributes}>"
                      f"{payload}</body>")

    def post_raw(self, body):
        line = self.line()
        line[2], body = self.rid, body.encode()
        line[0].settimeout(self.limit_s)
        host = getattr(self.server, "host", self.domain)
        line[0].sendall(f"POST {self.path} HTTP/1.1\r\nHost: {host}\r\nContent-Length: "
                        f"{len(body)}\r\n\r\n".encode() + body)

    def send(self, text):
        self.post(payload=standing_alone(text))

    def feed(self, limit_s):
        """Reads what is there on any connection, and keeps a request open."""
        if self.sid and all(one[2] is None for one in self.lines):
            self.post()
        deadline = time.monotonic() + limit_s
        while time.monotonic() < deadline:
            for line in self.lines:
                if line[2] is not None and self.read(line):
                    return
        raise socket.timeout

    def read(self, line):
        line[0].settimeout(0.02)
        try:
            data = line[0].recv(65536)
        except socket.timeout:
            return False
        line[1] += data
        head, _, body = line[1].partition(b"\r\n\r\n")
        size = next((int(field[15:]) for field in head.lower().split(b"\r\n")
                     if field.startswith(b"content-length:")), None)
        if data and (size is None or len(body) < size):
            return False
        if not data:
            self.is_over = True
            return True
        expect(b" 200 " in head[:20], head)
        self.answers[line[2]] = ElementTree.fromstring(body)
        line[1], line[2] = b"", None
        while self.next_answer in self.answers:
            self.take(self.answers.pop(self.next_answer))
            self.next_answer += 1
        return True

    def take(self, body):
        expect(body.tag == BIND + "body", body.tag)
        if body.get("sid"):
            self.sid = body.get("sid")
            self.queue.append(("open", body))
        for element in body:
            self.queue.append(("element", element))
        if body.get("type") == "terminate":
            self.condition, self.is_over = body.get("condition"), True
            self.queue.append(("close", body))

    def open(self, to=None, sender=None):
        named = f" from='{sender}'" if sender else ""
        if self.sid:
            self.post(f"{XBOSH} xmpp:restart='true' to='{to or self.domain}'{named}")
            return None
        self.post(f"to='{to or self.domain}'{named} wait='20' hold='1' ver='1.6'")
        kind, header = self.event()
        expect(kind == "open", "no session but", kind, header.tag)
        return header

    def cut(self):
        for line in self.lines:
            line[0].close()

    def leave(self):
        try:
            self.post("type='terminate'")
            while self.event()[0] != "close":
                pass
        except OSError:
            pass
        self.cut()
