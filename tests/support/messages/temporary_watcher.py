# SPDX-License-Identifier: Apache-2.0
"""A client of temporary presence subscriptions, with the stanzas of Cisco's CAXL."""

import base64
import hashlib
import uuid

from cases import expect
from wire import CLIENT, LIMIT_S, show

NODE = "http://webex.com/connect/temp-presence"
DISCO = "http://jabber.org/protocol/disco#info"
EVENT = "{http://jabber.org/protocol/pubsub#event}"


class Watcher:
    """Wraps a Wire. .shown maps each available full JID to its <show/>, or to "available"."""

    def __init__(self, wire):
        self.wire, self.shown, self.events, self.query_count = wire, {}, [], 0
        self.features = [f"{NODE}+notify", f"urn:test:{uuid.uuid4().hex}"]
        text = "client/web//<" + "".join(f"{feature}<" for feature in self.features)
        self.ver = base64.b64encode(hashlib.sha1(text.encode()).digest()).decode()

    def request(self, jid):
        caps = "xmlns='http://jabber.org/protocol/caps' hash='sha-1' node='urn:test'"
        self.wire.send(f"<presence to='{jid}'><c {caps} ver='{self.ver}'/></presence>")

    def take(self, element):
        query = element.find(f"{{{DISCO}}}query")
        if query is not None and element.get("type") == "get":
            self.query_count += 1
            features = "".join(f"<feature var='{feature}'/>" for feature in self.features)
            self.wire.send(
                f"<iq type='result' id='{element.get('id')}' to='{element.get('from')}'>"
                f"<query xmlns='{DISCO}' node='{query.get('node')}'>"
                f"<identity category='client' type='web'/>{features}</query></iq>"
            )
        for item in element.iterfind(f"{EVENT}event/{EVENT}items[@node='{NODE}']/{EVENT}item"):
            presence = item.find(CLIENT + "presence")
            sender = presence.get("from")
            expect(element.get("type") == "headline" and item.get("id") == sender, show(element))
            expect(element.get("from") == sender.partition("/")[0], show(element))
            self.events.append(sender)
            self.shown = {
                jid: state
                for jid, state in self.shown.items()
                if sender not in (jid, jid.partition("/")[0])
            }
            if presence.get("type") is None:
                self.shown[sender] = presence.findtext(CLIENT + "show") or "available"

    def until(self, test, limit_s=LIMIT_S):
        return self.wire.until(lambda element: self.take(element) or test(element), limit_s)

    def sees(self, shown, limit_s=LIMIT_S):
        """Waits until exactly these resources are available."""
        if self.shown != shown:
            self.until(lambda _: self.shown == shown, limit_s)

    def watch(self, jid):
        """Subscribes, and returns the sender of the first answer: a bare JID means offline."""
        count = len(self.events)

        def answers():
            return [sender for sender in self.events[count:] if sender.partition("/")[0] == jid]

        self.request(jid)
        self.until(lambda _: answers())
        return answers()[0]
