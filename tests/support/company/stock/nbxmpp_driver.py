# SPDX-License-Identifier: Apache-2.0
"""nbxmpp, the library under Gajim. A Client reconnects only to its last server, so the application
replaces it when that fails, unless that server is a load balancer."""

import logging

from driver import ADDRESS, PASSWORD, PUBLIC_HOST, report, serve
from gi.repository import GLib
from nbxmpp.client import Client
from nbxmpp.namespaces import Namespace
from nbxmpp.protocol import Message, Presence
from nbxmpp.structs import StanzaHandler


def report_acks(smacks):
    """The library has no signal for them, so this watches its queue."""
    validate = smacks._validate_ack

    def observe(ack, queue):
        before = list(queue)
        validate(ack, queue)
        for stanza in before[:len(before) - len(queue)]:
            report("acked", stanza.getID())

    smacks._validate_ack = observe


class Driver:
    def __init__(self):
        self.loop, self.is_stopping = GLib.MainLoop(), False
        self.connect()

    def connect(self):
        self.client = client = Client()
        name, domain = ADDRESS.split("@")
        client.set_username(name)
        client.set_domain(domain)
        client.set_resource("nbxmpp")
        client.set_password(PASSWORD)
        client.subscribe("connected", self.on_session)
        client.subscribe("resume-successful", lambda *_: report("resumed"))
        client.subscribe("disconnected", self.on_disconnected)
        client.subscribe("connection-failed", self.on_disconnected)
        client.register_handler(StanzaHandler("message", self.on_message))
        client.register_handler(StanzaHandler("presence", self.on_presence))
        report_acks(client._smacks)
        self.reconnect()

    def reconnect(self):
        report("connecting")
        self.client.connect()

    def on_session(self, *_):
        report("bound")
        self.client.send_stanza(Presence())
        self.client.get_module("Roster").request_roster(callback=self.on_roster)

    def on_roster(self, task):
        task.finish()
        report("online", self.client.get_bound_jid())

    def on_disconnected(self, client, signal):
        report("offline")
        if self.is_stopping:
            self.loop.quit()
        elif client.resumeable and (signal == "disconnected" or PUBLIC_HOST):
            GLib.timeout_add(1000, self.reconnect)
        else:
            GLib.idle_add(client.destroy)
            GLib.timeout_add(1000, self.connect)

    def on_message(self, _client, stanza, _properties):
        if stanza.getType() == "error":
            report("returned", stanza.getID())
        elif stanza.getBody():
            report("message", stanza.getFrom(), stanza.getType(), stanza.getBody())

    def on_presence(self, _client, stanza, _properties):
        report("presence", stanza.getFrom(), stanza.getType(), stanza.getShow(), stanza.getStatus())

    def message(self, to, kind, body):
        self.client.send_stanza(Message(to=to, typ=kind, body=body, attrs={"id": body}))

    def presence(self, to, kind, show):
        self.client.send_stanza(Presence(to=to, typ=kind, show=show))

    def join(self, room, nickname):
        stanza = Presence(to=f"{room}/{nickname}")
        stanza.setTag("x", namespace=Namespace.MUC).setTag("history", {"maxstanzas": "0"})
        self.client.send_stanza(stanza)

    def stop(self):
        self.is_stopping = True
        self.client.disconnect()


logging.basicConfig(level=logging.INFO, format="%(asctime)s %(message)s")
driver = Driver()
serve(driver, GLib.idle_add)
driver.loop.run()
