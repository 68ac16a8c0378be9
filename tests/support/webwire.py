# SPDX-License-Identifier: Apache-2.0
"""The bare client of wire.py as a web page: the same words, over a WebSocket (RFC 7395). Texts are
those of a stream on TCP; what each frame needs of its own is added here."""
import base64
import os
import re
import struct
import xml.etree.ElementTree as ElementTree

from cases import expect
from wire import STREAM, Ended, Wire

FRAMING_NS = "urn:ietf:params:xml:ns:xmpp-framing"
FRAMING = "{" + FRAMING_NS + "}"
PATH = "/xmpp-websocket"
MORE, TEXT, BINARY, CLOSE, PING, PONG = 0, 1, 2, 8, 9, 10


def frame(payload, opcode=TEXT, is_last=True, mask=None, size=None):
    """A client's frame. mask=b"": none; size: what it says of its length, true or not."""
    payload = payload.encode() if isinstance(payload, str) else payload
    mask = os.urandom(4) if mask is None else mask
    size = len(payload) if size is None else size
    head = struct.pack("!B", is_last << 7 | opcode)
    flag = 0x80 if mask else 0
    if size < 126:
        head += struct.pack("!B", flag | size)
    elif size < 65536:
        head += struct.pack("!BH", flag | 126, size)
    else:
        head += struct.pack("!BQ", flag | 127, size)
    if mask:
        whole = (mask * (len(payload) // 4 + 1))[:len(payload)]
        payload = (int.from_bytes(payload, "big") ^ int.from_bytes(whole, "big")).to_bytes(
            len(payload), "big")
    return head + mask + payload


def standing_alone(text):
    """Stanzas are in the stream's namespace; alone they say so themselves."""
    tag = re.match(r"<[\w:]+[^>]*>", text)
    return text if not tag or " xmlns=" in tag[0] else \
        re.sub(r"^<([\w:]+)", r"<\1 xmlns='jabber:client'", text, count=1)


class WebWire(Wire):
    ports = (5443, 5443)

    def __init__(self, server, is_direct=True, **options):
        self.data, self.code, self.pongs = b"", None, []
        super().__init__(server, is_direct=is_direct, **options)

    def wrap(self, alpn="http/1.1"):
        super().wrap(alpn)
        self.upgrade()

    def upgrade(self):
        key = base64.b64encode(os.urandom(16)).decode()
        host = getattr(self.server, "host", self.domain)
        self.raw(f"GET {PATH} HTTP/1.1\r\nHost: {host}\r\nUpgrade: websocket\r\n"
                 f"Connection: Upgrade\r\nSec-WebSocket-Key: {key}\r\n"
                 "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Protocol: xmpp\r\n\r\n")
        while b"\r\n\r\n" not in self.data:
            data = self.socket.recv(65536)
            expect(data, "ended in the handshake:", self.data)
            self.data += data
        head, _, self.data = self.data.partition(b"\r\n\r\n")
        expect(head.startswith(b"HTTP/1.1 101 "), head.decode())

    def raw(self, data):
        self.socket.sendall(data.encode() if isinstance(data, str) else data)

    def send(self, text):
        """One element."""
        self.raw(frame(standing_alone(text)))

    def feed(self, limit_s):
        self.socket.settimeout(limit_s)
        data = self.socket.recv(65536)
        if not data:
            self.is_over = True
            return
        self.data += data
        while self.take_frame():
            pass

    def take_frame(self):
        if len(self.data) < 2:
            return False
        first, size = self.data[0], self.data[1]
        expect(first & 0x80 and not size & 0x80, "in pieces, or masked:", self.data[:8])
        at = 2 + {126: 2, 127: 8}.get(size, 0)
        size = int.from_bytes(self.data[2:at], "big") if at > 2 else size
        if len(self.data) < at + size:
            return False
        payload, self.data = self.data[at:at + size], self.data[at + size:]
        if first & 15 == CLOSE:
            self.code = int.from_bytes(payload[:2], "big")
        elif first & 15 == PONG:
            self.pongs.append(payload)
        else:
            self.take_element(payload)
        return True

    def take_element(self, payload):
        element = ElementTree.fromstring(payload)  # each stands alone
        kind = {FRAMING + "open": "open", FRAMING + "close": "close"}.get(element.tag, "element")
        self.queue.append((kind, element))

    def open(self, to=None, sender=None):
        named = f" from='{sender}'" if sender else ""
        self.send(f"<open xmlns='{FRAMING_NS}' to='{to or self.domain}'{named} version='1.0'/>")
        kind, header = self.event()
        expect(kind == "open", "no <open/> but", kind, header.tag)
        expect(header.tag != STREAM + "stream", "a header of TCP")
        self.stream_id = header.get("id")
        return header

    def leave(self):
        try:
            self.send(f"<close xmlns='{FRAMING_NS}'/>")
            while self.event()[0] != "close":
                pass
        except (Ended, OSError):
            pass
        self.socket.close()
