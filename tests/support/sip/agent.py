# SPDX-License-Identifier: Apache-2.0
"""A small SIP user agent for tests: UDP, TCP or TLS, with digest authentication.

    alice = Agent(node, "alice")                  # after set_password(node, "alice")
    etag = alice.publish(pidf("alice", note="here"))["SIP-ETag"]
    watch = Agent(node, "bob").subscribe("alice")
    watch.until(lambda notify: "here" in notify.body)

It has no thread: requests are read and answered while the test waits for something. Each agent
has a loopback address of its own, on which it listens for UDP and TCP.
"""
import hashlib
import re
import secrets
import select
import socket
import ssl
import time
from xml.sax.saxutils import escape

from cases import expect
from server import DOMAIN, Server, free_address

Server.has_plain_sip = True  # the nodes of a script with these agents listen on UDP and TCP

LIMIT_S = 30
PIDF = "application/pidf+xml"
SIP_PASSWORD = "sip-{}"  # of user NAME
HASHES = {"MD5": hashlib.md5, "SHA-256": hashlib.sha256}


def set_password(node, user, password=None):
    node.ctl("user", "update", user, "--sip-password-stdin",
             stdin=password or SIP_PASSWORD.format(user))


def uri(name):
    """The URI of a user name, of an address, or the URI itself."""
    if ":" in name:
        return name
    return f"sip:{name}" if "@" in name else f"sip:{name}@{DOMAIN}"


DIALOG = {"Event": "dialog", "Content-Type": "application/dialog-info+xml"}


def call(user, state):
    """A dialog-info document with one incoming call."""
    return (
        '<dialog-info xmlns="urn:ietf:params:xml:ns:dialog-info" version="0" state="full" '
        f'entity="{uri(user)}"><dialog id="1" call-id="the-call" local-tag="l" remote-tag="r" '
        f'direction="recipient"><state>{state}</state>'
        "<remote><identity>sip:caller@pstn.example</identity></remote></dialog></dialog-info>"
    )


def pidf(user, basic="open", note="", activity="", tuple_id="t1"):
    activities = f"<r:activities><r:{activity}/></r:activities>" if activity else ""
    return (f'<?xml version="1.0"?><presence xmlns="urn:ietf:params:xml:ns:pidf" '
            f'xmlns:dm="urn:ietf:params:xml:ns:pidf:data-model" '
            f'xmlns:r="urn:ietf:params:xml:ns:pidf:rpid" entity="{uri(user)}">'
            f'<tuple id="{tuple_id}"><status><basic>{basic}</basic></status>'
            f'{f"<note>{escape(str(note))}</note>" if note else ""}</tuple>'
            f'<dm:person id="p1">{activities}</dm:person></presence>')


def param(value, name):
    found = re.search(rf'[;, ]{name}=(?:"([^"]*)"|([^;, ]*))', value or "")
    return found and (found[1] or found[2])


def listen(address, port=0):
    """A TCP and a UDP socket on one port."""
    while True:
        family = socket.AF_INET6 if ":" in address else socket.AF_INET
        listener = socket.create_server((address, port), family=family)
        udp = socket.socket(family, socket.SOCK_DGRAM)
        udp.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4 << 20)
        try:
            udp.bind(listener.getsockname())
            return listener, udp
        except OSError:
            listener.close()
            udp.close()
            if port:
                raise


class Message:
    """A parsed message. message["Name"] is the first such header, or None."""

    def __init__(self, data, link=None, source=None):
        self.data, self.link, self.source = data, link, source
        head, _, self.body = data.decode().partition("\r\n\r\n")
        self.start, *lines = head.split("\r\n")
        self.headers = [(name.strip(), value.strip())
                        for name, _, value in (line.partition(":") for line in lines)]
        first, second = self.start.split(" ")[:2]
        self.status = int(second) if first == "SIP/2.0" else None
        self.method, self.uri = (None, None) if self.status else (first, second)

    def all(self, name):
        return [value for key, value in self.headers if key.lower() == name.lower()]

    def __getitem__(self, name):
        return next(iter(self.all(name)), None)

    @property
    def cseq(self):
        return int(self["CSeq"].split()[0])

    @property
    def state(self):
        return self["Subscription-State"].split(";")[0]

    def __repr__(self):
        return self.data.decode()


class Agent:
    """user: who is in From. A password of None means the one of set_password(); with "" the
    agent answers no challenge. certificate: the name of a key pair in the node's pki."""

    def __init__(self, node, user, transport="udp", password=None, address=None, port=0,
                 certificate=None):
        self.user, self.transport, self.certificate = user, transport, certificate
        self.username = user
        self.password = SIP_PASSWORD.format(user) if password is None else password
        self.address = address or free_address()
        self.listener, self.udp = listen(self.address, port)
        self.port = self.udp.getsockname()[1]
        self.streams = {}  # socket: what it has received of the next message
        self.stream = None
        self.requests, self.responses = [], []  # received, and not yet taken
        self.answers = {}  # by Via: our responses, for retransmitted requests
        self.status_for = lambda request: 200  # None: the test calls answer() itself
        self.challenge, self.nonce_count = None, 0
        self.call_id, self.cseq = secrets.token_hex(8), 0
        self.move(node)

    def move(self, node):
        """Further requests go to this node, over a new connection."""
        self.node = node
        self.disconnect()
        if self.transport == "udp":
            return
        is_tls = self.transport == "tls"
        stream = socket.create_connection((node.address, 5060 + is_tls), LIMIT_S, (self.address, 0))
        if is_tls:
            context = ssl.create_default_context(cafile=node.pki / "ca.pem")
            if self.certificate:
                context.load_cert_chain(node.pki / f"{self.certificate}.pem",
                                        node.pki / f"{self.certificate}.key")
            stream = context.wrap_socket(stream, server_hostname=getattr(node, "domain", DOMAIN))
        self.stream, self.streams[stream] = stream, b""

    def disconnect(self):
        for stream in self.streams:
            stream.close()
        self.stream, self.streams = None, {}

    def close(self):
        self.disconnect()
        self.udp.close()
        self.listener.close()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    @property
    def contact(self):
        transport = "" if self.transport == "udp" else f";transport={self.transport}"
        return f"<sip:ua@{self.sent_by}{transport}>"

    @property
    def sent_by(self):
        host = f"[{self.address}]" if ":" in self.address else self.address
        return f"{host}:{self.port}"

    # ---- Receiving

    def poll(self, limit_s):
        """Reads what arrives first within the time."""
        ready = [s for s in self.streams if isinstance(s, ssl.SSLSocket) and s.pending()]
        for link in ready or select.select([self.udp, self.listener, *self.streams], [], [],
                                           max(limit_s, 0))[0]:
            if link is self.listener:
                self.streams[link.accept()[0]] = b""
            elif link is self.udp:
                data, source = link.recvfrom(65536)
                self.take(Message(data, link, source))
            else:
                self.read(link)

    def read(self, stream):
        try:
            data = stream.recv(65536)
        except OSError:
            data = b""
        if not data:
            del self.streams[stream]
            stream.close()
            return
        text = (self.streams[stream] + data).lstrip(b"\r\n")
        while found := re.match(rb"(?s).*?\r\nContent-Length: *(\d+).*?\r\n\r\n", text):
            size = found.end() + int(found[1])
            if len(text) < size:
                break
            self.take(Message(text[:size], stream))
            text = text[size:]
        self.streams[stream] = text

    def take(self, message):
        if message.status:
            self.responses.append(message)
        elif message["Via"] not in self.answers:
            self.answers[message["Via"]] = None
            self.requests.append(message)
            if status := self.status_for(message):
                self.answer(message, status)
        elif self.answers[message["Via"]]:
            message.link.sendto(self.answers[message["Via"]], message.source)

    def answer(self, request, status=200, headers=None, tag="ua"):
        lines = [f"SIP/2.0 {status} Test"]
        for name in ("Via", "Record-Route", "From", "To", "Call-ID", "CSeq"):
            suffix = f";tag={tag}" if name == "To" and not param(request["To"], "tag") else ""
            lines += [f"{name}: {value}{suffix}" for value in request.all(name)]
        lines += [f"{name}: {value}" for name, value in (headers or {}).items()]
        data = "\r\n".join([*lines, "Content-Length: 0", "", ""]).encode()
        self.answers[request["Via"]] = data
        try:
            if request.source:
                request.link.sendto(data, request.source)
            else:
                request.link.sendall(data)
        except OSError:
            pass  # the node was killed

    def wait(self, messages, test, limit_s=LIMIT_S):
        """Takes the first of the messages that passes the test; None if none comes in time."""
        deadline = time.monotonic() + limit_s
        while not (found := next(filter(test, messages), None)):
            if time.monotonic() >= deadline:
                return None
            self.poll(deadline - time.monotonic())
        messages.remove(found)
        return found

    def receive(self, method, test=lambda request: True, limit_s=LIMIT_S):
        """The next request of this method that passes the test."""
        found = self.wait(self.requests, lambda m: m.method == method and test(m), limit_s)
        expect(found, f"{self.user} got no such {method} within {limit_s} s, but", self.requests)
        return found

    # ---- Sending

    def send(self, data):
        if self.transport == "udp":
            self.udp.sendto(data, (self.node.address, 5060))
        else:
            self.stream.sendall(data)

    def authorization(self, method, target):
        algorithm = param(self.challenge, "algorithm") or "MD5"
        realm, nonce = param(self.challenge, "realm"), param(self.challenge, "nonce")

        def digest(*parts):
            return HASHES[algorithm](":".join(parts).encode()).hexdigest()
        self.nonce_count += 1
        count, cnonce = f"{self.nonce_count:08x}", secrets.token_hex(4)
        response = digest(digest(self.username, realm, self.password), nonce, count, cnonce,
                          "auth", digest(method, target))
        return (f'Digest username="{self.username}", realm="{realm}", nonce="{nonce}", '
                f'uri="{target}", response="{response}", algorithm={algorithm}, qop=auth, '
                f'nc={count}, cnonce="{cnonce}"')

    def compose(self, method, target, headers=None, body=""):
        """The bytes of a request. headers replace the defaults; None leaves one out."""
        self.cseq += 1
        fields = {
            "Via": f"SIP/2.0/{self.transport.upper()} {self.sent_by};rport;"
                   f"branch=z9hG4bK{secrets.token_hex(8)}",
            "Max-Forwards": 70, "From": f"<{uri(self.user)}>;tag={self.call_id[:8]}",
            "To": f"<{uri(target)}>", "Call-ID": self.call_id, "CSeq": f"{self.cseq} {method}",
            "Authorization": self.challenge and self.authorization(method, uri(target)),
            "Content-Length": len(body.encode()), **(headers or {})}
        lines = [f"{name}: {value}" for name, value in fields.items() if value is not None]
        return "\r\n".join([f"{method} {uri(target)} SIP/2.0", *lines, "", body]).encode()

    def exchange(self, data, limit_s=LIMIT_S):
        """Sends a request, again and again over UDP, and returns its final response."""
        branch = re.search(rb"branch=([\w.-]*)", data)[1].decode()
        self.responses.clear()
        deadline = time.monotonic() + limit_s
        while time.monotonic() < deadline:
            self.send(data)
            response = self.wait(self.responses, lambda m: branch in m["Via"] and m.status >= 200,
                                 1 if self.transport == "udp" else limit_s)
            if response:
                return response
        raise AssertionError(f"no response within {limit_s} s to {data[:300]!r}")

    def request(self, method, target, headers=None, body="", status=None):
        """Answers a challenge, and checks the status if one is given."""
        response = self.exchange(self.compose(method, target, headers, body))
        if response.status == 401 and self.password:
            self.challenge, self.nonce_count = response["WWW-Authenticate"], 0
            response = self.exchange(self.compose(method, target, headers, body))
        expect(status in (None, response.status), f"{method} should get {status}, not", response)
        return response

    def register(self, expires=600, headers=None, status=200):
        return self.request("REGISTER", f"sip:{getattr(self.node, 'domain', DOMAIN)}", {
            "To": f"<{uri(self.user)}>", "Contact": self.contact, "Expires": expires,
            **(headers or {})}, status=status)

    def publish(self, body="", etag=None, expires=600, user=None, headers=None, status=200):
        return self.request("PUBLISH", user or self.user, {
            "Event": "presence", "Expires": expires, "SIP-If-Match": etag,
            "Content-Type": PIDF if body else None, **(headers or {})}, body, status)

    def message(self, to, text, headers=None, status=None):
        return self.request("MESSAGE", to, {
            "Content-Type": "text/plain", "Call-ID": secrets.token_hex(8), **(headers or {})},
            text, status)

    def subscribe(self, target, event="presence", expires=600, headers=None, body="", status=200):
        subscription = Subscription(self, target, event)
        subscription.refresh(expires, headers, body, status)
        return subscription


class Subscription:
    """The subscriber's side of a dialog. It checks that CSeq increases."""

    def __init__(self, agent, target, event):
        self.agent, self.target = agent, target
        self.dialog = {"Call-ID": secrets.token_hex(8), "To": f"<{uri(target)}>", "Event": event}
        self.response, self.last = None, None

    def refresh(self, expires=600, headers=None, body="", status=200):
        self.response = self.agent.request("SUBSCRIBE", self.target, {
            **self.dialog, "Contact": self.agent.contact, "Expires": expires, **(headers or {})},
            body, status)
        if self.response.status < 300:
            self.dialog["To"] = self.response["To"]
            self.target = self.response["Contact"].strip("<>")
        return self.response

    def is_own(self, notify):
        return notify["Call-ID"] == self.dialog["Call-ID"]

    def next(self, limit_s=LIMIT_S):
        notify = self.agent.receive("NOTIFY", self.is_own, limit_s)
        expect(not self.last or notify.cseq > self.last.cseq, "CSeq went back:", self.last, notify)
        self.last = notify
        return notify

    def until(self, test, limit_s=LIMIT_S):
        """Skips NOTIFY requests up to the one that passes the test."""
        deadline = time.monotonic() + limit_s
        while not test(self.next(deadline - time.monotonic())):
            pass
        return self.last
