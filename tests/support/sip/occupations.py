# SPDX-License-Identifier: Apache-2.0
"""Calls and meetings of a node's users, and the presence that an XMPP client holds."""

import contextlib
import time

from cases import expect
from server import DOMAIN
from sip.calendars import Graph
from sip.phone_peer import PhonePeer, pidf
from sip.sip_site import add_gateway
from wire import CLIENT, signed_in

CALL, MEETING = "On the phone", "In a meeting"


class Occupations(contextlib.ExitStack):
    """A gateway and, from the first meeting on, a calendar server."""

    def __init__(self, node):
        super().__init__()
        self.node, self.etags, self.graph = node, {}, None
        self.pbx = self.enter_context(PhonePeer())
        node.ctl("acl", "add", self.pbx.address)
        add_gateway(node, self.pbx.address)

    def call(self, user, is_on=True):
        body = pidf("closed", "e:busy") if is_on else pidf()
        headers = {"SIP-If-Match": self.etags.get(user, ""), "Expires": 600}
        answer = self.pbx.ask(self.node, "PUBLISH", user, body, headers)
        expect(answer.status == 200, answer)
        self.etags[user] = answer["SIP-ETag"]

    def meeting(self, user, is_on=True):
        mail = f"{user}@mail.{DOMAIN}"
        if not self.graph:
            self.graph = self.enter_context(contextlib.closing(Graph(self.node)))
            self.graph.add_to(self.node, "main", "--poll-seconds", 1)
            self.callback(self.node.ctl, "calendar", "remove", "main", "--yes")
        self.graph.events[mail] = [(time.time() - 60, time.time() + 3600, "busy")] * is_on
        self.node.ctl("user", "update", user, "--calendar-presence", "--mail", mail)

    def each(self, user):
        """Starts and ends a call, and then a meeting. Yields the status text, or None."""
        for change, text in ((self.call, CALL), (self.meeting, MEETING)):
            change(user)
            yield text
            change(user, False)
            yield None


class View:
    """Follows the presence that a client reads: (show, status, priority) by full JID."""

    def __init__(self, wire):
        self.wire, self.held = wire, {}
        answer = wire.answer
        wire.answer = lambda element: (self.take(element), answer(element))

    def take(self, element):
        if element.tag != CLIENT + "presence":
            return
        if element.get("type") == "unavailable":
            self.held.pop(element.get("from"), None)
        elif element.get("type") is None:
            names = ("show", "status", "priority")
            self.held[element.get("from")] = tuple(element.findtext(CLIENT + n) for n in names)

    def of(self, bare):
        parts = ((jid.partition("/"), state) for jid, state in self.held.items())
        return {jid[2]: state for jid, state in parts if jid[0] == bare}

    def sees(self, bare, wanted, limit_s=30):
        """Reads until the client holds exactly these resources of the bare JID."""
        end = time.monotonic() + limit_s
        while self.of(bare) != wanted:
            expect(time.monotonic() < end, self.wire.jid, "holds", self.of(bare), "not", wanted)
            with contextlib.suppress(TimeoutError):
                element = self.wire.next(1)
                self.wire.answer(element)
                getattr(self.wire, "passed", []).append(element)  # see federated.Client


def online(node, user, resource="desk", content=""):
    view = View(signed_in(node, user, resource, has_presence=False))
    view.wire.send(f"<presence>{content}</presence>")
    view.wire.until(lambda e: e.get("from") == view.wire.jid)
    return view


def set_invisible(wire, is_invisible=True):
    """Activates the privacy list of XEP-0126, or none."""
    item = "<item action='deny' order='1'><presence-out/></item>"
    hide = (f"<list name='invisible'>{item}</list>", "<active name='invisible'/>")
    for request in hide if is_invisible else ("<active/>",):
        answer = wire.ask(f"<query xmlns='jabber:iq:privacy'>{request}</query>", "set")
        expect(answer.get("type") == "result", request)
