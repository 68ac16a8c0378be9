# SPDX-License-Identifier: Apache-2.0
"""nbxmpp, the library under Gajim, as a person who waits for what comes. It lives in GLib's main
loop, which turns while somebody waits."""
import time

import gi

gi.require_version("Soup", "3.0")
from gi.repository import Gio, GLib, Soup
from nbxmpp.client import Client
from nbxmpp.const import ConnectionProtocol, ConnectionType
from nbxmpp.protocol import JID, Iq, Message
from nbxmpp.structs import StanzaHandler

from cases import expect
from server import DOMAIN, PASSWORD

LIMIT_S = 20
SIGNALS = ("connected", "disconnected", "connection-failed", "resume-failed", "resume-successful")


def turn_until(what, condition, limit_s=LIMIT_S):
    """Lets the main loop turn until the condition holds; returns its first true value."""
    context, deadline = GLib.MainContext.default(), time.monotonic() + limit_s
    alarm = GLib.timeout_add(100, lambda: True)  # it would sleep through the deadline
    try:
        while not (seen := condition()):
            expect(time.monotonic() < deadline, f"no {what} within {limit_s} s")
            context.iteration(True)
        return seen
    finally:
        GLib.source_remove(alarm)


class Person:
    """Notes what comes, so that a case can wait for it."""

    def __init__(self, server, name, resource="nbxmpp", password=None):
        self.address, self.seen = JID.from_string(f"{name}@{DOMAIN}"), []
        self.client = client = Client(log_context=name)
        client.set_domain(DOMAIN)
        client.set_username(name)
        client.set_resource(resource)
        client.set_password(password or PASSWORD.format(name))
        authority = str(server.pki / "ca.pem")
        client.set_accepted_certificates([Gio.TlsCertificate.new_from_file(
            str(server.pki / f"{server.name}.pem"))])
        self.http = Soup.Session(tls_database=Gio.TlsFileDatabase.new(authority), timeout=LIMIT_S)
        for signal in SIGNALS:
            client.subscribe(signal, lambda _, what, *rest: self.seen.append((what, rest)))
        for kind in ("message", "presence"):
            client.register_handler(StanzaHandler(
                name=kind, priority=60,
                callback=lambda _, stanza, told, kind=kind: self.seen.append((kind, told))))

    def reach(self, where, protocol="TCP", kind="START_TLS"):
        self.client.set_custom_host(where, ConnectionProtocol[protocol], ConnectionType[kind])
        return self

    def enter(self):
        """Signs in, asks for the roster and comes online; the roster is kept."""
        self.client.connect()
        self.wait("connected")
        self.roster = self.ask("Roster", "request_roster")
        self.module("BasePresence").send()
        return self

    def leave(self):
        self.client.disconnect()
        self.wait("disconnected")
        self.client.destroy()

    def module(self, name):
        return self.client.get_module(name)

    def ask(self, module, method, *arguments, **fields):
        """Calls what takes a while; its result, or the error it raises."""
        ends = []

        def done(task):  # what it found is forgotten afterwards
            try:
                ends.append((task.finish(), None))
            except Exception as fault:  # the library's own kinds
                ends.append((None, fault))
        getattr(self.module(module), method)(*arguments, callback=done, **fields)
        result, fault = turn_until(f"answer to {method}", lambda: ends)[0]
        if fault:
            raise fault
        return result

    def request(self, name, namespace):
        """An IQ of one empty element; it has to be granted."""
        ends, iq = [], Iq("set")
        iq.setTag(name, namespace=namespace)
        self.client.send_stanza(iq, callback=lambda _, answer: ends.append(answer))
        answer = turn_until(f"answer to {name}", lambda: ends)[0]
        expect(answer.getType() == "result", answer)

    def fetch(self, method, address, body=None):
        """By HTTP; the body of the answer, which has to be a good one."""
        request = Soup.Message.new(method, address)
        if body:
            request.set_request_body_from_bytes("application/octet-stream", GLib.Bytes(body))
        data = self.http.send_and_read(request).get_data()
        expect(request.get_status() in (200, 201), method, request.get_status())
        return data

    def wait(self, what, test=lambda *told: True, limit_s=LIMIT_S):
        """What came with the first event of a kind that passes; it is taken out."""
        row = turn_until(f"{what} for {self.address}",
                         lambda: next((r for r in self.seen if r[0] == what and test(r[1])), None),
                         limit_s)
        self.seen.remove(row)
        return row[1]

    def say(self, to, text, kind="chat"):
        self.client.send_stanza(Message(to=to, body=text, typ=kind))

    def hear(self, text):
        return self.wait("message", lambda told: told.body == text)
