# SPDX-License-Identifier: Apache-2.0
"""slixmpp. After a disconnection the application calls connect(), which then retries by itself."""

import asyncio
import logging

import slixmpp
from driver import ADDRESS, PASSWORD, report, serve
from slixmpp.xmlstream.handler import Callback
from slixmpp.xmlstream.matcher import StanzaPath


class Driver:
    def __init__(self):
        self.stopped = asyncio.Event()
        self.client = client = slixmpp.ClientXMPP(ADDRESS, PASSWORD)
        for plugin in ("xep_0045", "xep_0198"):
            client.register_plugin(plugin)
        client.register_plugin("xep_0199", {"keepalive": True})
        client.add_event_handler("session_start", self.on_session)
        client.add_event_handler("session_resumed", lambda _: report("resumed"))
        client.add_event_handler("disconnected", self.on_disconnected)
        client.add_event_handler("connecting", lambda _: report("connecting"))
        client.add_event_handler("stanza_acked", lambda stanza: report("acked", stanza["id"]))
        client.register_handler(Callback("all messages", StanzaPath("message"), self.on_message))
        # The event "presence" leaves out a room's occupants.
        client.register_handler(Callback("all presence", StanzaPath("presence"), lambda p: report(
            "presence", p["from"], p.xml.get("type"), p["show"], p["status"])))

    def on_message(self, message):
        if message["type"] == "error":
            report("returned", message["id"])
        elif message["body"]:
            report("message", message["from"], message["type"], message["body"])

    async def on_session(self, _):
        report("bound")
        self.client.send_presence()
        await self.client.get_roster()
        report("online", self.client.boundjid)

    async def on_disconnected(self, _):
        report("offline")
        await asyncio.sleep(1)
        # The library follows a redirect by itself.
        if not (self.stopped.is_set() or self.client.is_connecting() or self.client.is_connected()):
            self.client.connect()

    def message(self, to, kind, body):
        message = self.client.make_message(to, body, mtype=kind)
        message["id"] = body
        message.send()

    def presence(self, to, kind, show):
        self.client.send_presence(pto=to, ptype=kind, pshow=show)

    def join(self, room, nickname):
        asyncio.ensure_future(self.client.plugin["xep_0045"].join_muc_wait(
            slixmpp.JID(room), nickname, maxstanzas=0))

    def stop(self):
        self.stopped.set()


async def main():
    driver = Driver()
    serve(driver, asyncio.get_running_loop().call_soon_threadsafe)
    driver.client.connect()
    await driver.stopped.wait()
    await driver.client.disconnect()


logging.basicConfig(level=logging.DEBUG, format="%(asctime)s %(message)s")
asyncio.run(main())
