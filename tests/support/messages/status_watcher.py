# SPDX-License-Identifier: Apache-2.0
"""What a contact sees of a user's resources."""

from xml.etree.ElementTree import Element

from server import Server
from wire import CLIENT, signed_in

# The first one of any resource counts.
NAMES = {"dnd": "Do Not Disturb", "": "Available", "away": "Away"}


def strongest(shows: set[str]) -> str:
    return next((name for show, name in NAMES.items() if show in shows), "Offline")


class StatusWatcher:
    def __init__(self, node: Server, contact: str, jid: str) -> None:
        self.wire, self.jid = signed_in(node, contact, has_presence=False), jid
        self.seen: dict[str, Element] = {}
        self.departures = 0
        self.wire.send("<presence><priority>-1</priority></presence>")

    def take(self, element: Element) -> bool:
        sender = element.get("from", "")
        if element.tag == CLIENT + "presence" and sender.startswith(f"{self.jid}/"):
            self.seen[sender] = element
            if element.get("type") == "unavailable":
                del self.seen[sender]
                self.departures += 1
        return element.get("id") == "watch"

    def resources(self) -> list[Element]:
        self.wire.send("<iq type='get' id='watch'><ping xmlns='urn:xmpp:ping'/></iq>")
        self.wire.until(self.take, 60)
        return list(self.seen.values())

    def status(self) -> str:
        return strongest({one.findtext(CLIENT + "show", "") for one in self.resources()})
