# SPDX-License-Identifier: Apache-2.0
"""A scripted SIP peer for phone presence: a Unified CM, a PBX, a desk phone or a central node.
Unlike sip.Agent it answers from a thread, so the nodes' timers may run while a test waits."""

import itertools
import re
import secrets
import socket
import threading
import time
import types

from cases import expect, wait_for
from server import free_address

LIMIT_S = 30
PIDF = "application/pidf+xml"


def pidf(basic="open", activity=""):
    """A document in the namespaces of Cisco's phones; activity: e:busy, ce:dnd, ..."""
    activities = f"<e:activities><{activity}/></e:activities>" if activity else ""
    return (
        '<presence xmlns="urn:ietf:params:xml:ns:pidf" entity="sip:unused@cucm.test"'
        ' xmlns:dm="urn:ietf:params:xml:ns:pidf:data-model"'
        ' xmlns:e="urn:ietf:params:xml:ns:pidf:status:rpid"'
        ' xmlns:ce="urn:cisco:params:xml:ns:pidf:rpid">'
        f'<tuple id="cmp-1"><status><basic>{basic}</basic></status></tuple>'
        f'<dm:person id="p">{activities}</dm:person></presence>'
    )


def dialog_info(state):
    return (
        '<dialog-info xmlns="urn:ietf:params:xml:ns:dialog-info" version="1" state="full">'
        f'<dialog id="1" direction="recipient"><state>{state}</state></dialog></dialog-info>'
    )


class Message:
    def __init__(self, data, source=None):
        head, _, self.body = data.decode().partition("\r\n\r\n")
        first, *lines = head.split("\r\n")
        self.source = source
        self.headers = {
            name.lower(): value.strip() for name, _, value in (n.partition(":") for n in lines)
        }
        words = first.split()
        self.status = int(words[1]) if words[0] == "SIP/2.0" else 0
        self.method = self.headers["cseq"].split()[1]
        self.user = "" if self.status else re.sub(r"sip:|@.*", "", words[1])

    def __getitem__(self, name):
        return self.headers.get(name.lower(), "")

    def __repr__(self):
        return f"<{self.method} {self.status or self.user} {self.headers} {self.body}>"


def render(first_line, headers, body=""):
    lines = [first_line, *(f"{name}: {value}" for name, value in headers.items() if value != "")]
    return "\r\n".join([*lines, f"Content-Length: {len(body.encode())}", "", body]).encode()


class PhonePeer:
    """Listens on UDP port 5060 of an address of its own. It records each request once and answers
    it with decide(request), which gives a status and headers; by default it accepts all."""

    def __init__(self):
        self.address = free_address()
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.bind((self.address, 5060))
        self.socket.settimeout(0.05)
        self.requests, self.responses, self.sent = [], {}, {}
        self.sequence = itertools.count(1)
        self.decide = self.accept
        self.is_open = True
        self.thread = threading.Thread(target=self.serve, daemon=True)
        self.thread.start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.is_open = False
        self.thread.join()
        self.socket.close()

    def accept(self, request):
        return 200, {"SIP-ETag": secrets.token_hex(8), "Expires": request["Expires"]}

    def serve(self):
        while self.is_open:
            try:
                message = Message(*self.socket.recvfrom(65536))
            except TimeoutError:
                continue
            branch = re.search(r"branch=([^;]+)", message["Via"])[1]
            if message.status:
                self.responses[branch] = message
                continue
            if branch not in self.sent:
                message.answer = self.decide(message)
                self.sent[branch] = message.answer and self.response(message, *message.answer)
                self.requests.append(message)
            if self.sent[branch]:
                self.socket.sendto(self.sent[branch], message.source)

    def response(self, request, status, headers):
        copied = {name: request[name] for name in ("Via", "From", "To", "Call-ID", "CSeq")}
        if "tag=" not in copied["To"]:
            copied["To"] += ";tag=peer"
        contact = {"Contact": f"<sip:{self.address}:5060>"}
        return render(f"SIP/2.0 {status} Answer", copied | contact | headers)

    def wait(self, method, user, test=lambda request: True, start=0):
        """The first such request from position start on; with user None, for any."""
        return wait_for(
            f"{method} for {user}",
            lambda: [
                r
                for r in self.requests[start:]
                if r.method == method and user in (None, r.user) and test(r)
            ],
            LIMIT_S,
        )[0]

    def compose(self, method, uri, headers, body):
        branch = "z9hG4bK" + secrets.token_hex(8)
        standard = {
            "Via": f"SIP/2.0/UDP {self.address}:5060;branch={branch}",
            "From": f"<{uri}>;tag=peer",
            "To": f"<{uri}>",
            "Call-ID": branch,
            "CSeq": f"{next(self.sequence)} {method}",
            "Max-Forwards": 70,
            "Event": "presence",
            "Content-Type": PIDF if body else "",
        }
        return branch, render(f"{method} {uri} SIP/2.0", standard | headers, body)

    def ask(self, node, method, user, body="", headers=None):
        """Sends a request over UDP and returns its response."""
        uri = f"sip:{user}@{node.address}"
        branch, data = self.compose(method, uri, headers or {}, body)
        for attempt in range(LIMIT_S * 100):
            if attempt % 50 == 0:
                self.socket.sendto(data, (node.address, 5060))
            if branch in self.responses:
                return self.responses[branch]
            time.sleep(0.01)
        raise AssertionError(f"no response to {method}")

    def subscribe(self, node, user, headers=None):
        """Its NOTIFY requests are those for the same user."""
        contact = {"Contact": f"<sip:{user}@{self.address}:5060>", "Expires": 600}
        return self.ask(node, "SUBSCRIBE", user, headers=contact | (headers or {}))

    def notify(self, subscribe, body, further=None):
        """Notifies in the dialog of a SUBSCRIBE that this peer accepted."""
        headers = {
            "From": subscribe["To"] + ";tag=peer",
            "To": subscribe["From"],
            "Call-ID": subscribe["Call-ID"],
            "Subscription-State": "active;expires=600",
            "Contact": f"<sip:{self.address}:5060>",
        }
        sender = types.SimpleNamespace(address=subscribe.source[0])
        answer = self.ask(sender, "NOTIFY", "presence", body, headers | (further or {}))
        expect(answer.status == 200, answer)

    def wait_state(self, user, test):
        """Until the latest NOTIFY for the user passes the test."""

        def latest():
            bodies = [r.body for r in self.requests if (r.method, r.user) == ("NOTIFY", user)]
            return bodies and test(bodies[-1])

        wait_for(f"expected NOTIFY for {user}", latest, LIMIT_S)
