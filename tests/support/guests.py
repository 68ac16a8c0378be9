# SPDX-License-Identifier: Apache-2.0
"""Guests, as an administrator makes and sees them. web/guest_link.py accepts a link."""

import json
from typing import Any, NamedTuple

from server import Server
from web import guest_link

SETTINGS = {"guests.inviters": "owners", "web.public_url": "https://chat.demo.example"}


def ask(node: Server, *words: str) -> dict[str, Any]:
    """The answer of `presencectl guest WORDS`."""
    return json.loads(node.ctl("guest", *words, "-o", "json").stdout)


def invite(node: Server, room: str, sponsor: str, *options: str) -> str:
    """Returns the link. The room must be persistent and members-only."""
    return ask(node, "invite", room, "--sponsor", sponsor, *options)["link"]


class Guest(NamedTuple):
    address: str
    password: str


def admit(node: Server, room: str, sponsor: str, name: str, *options: str) -> Guest:
    """Invites, and accepts as a new guest."""
    link = invite(node, room, sponsor, *options)
    return Guest(guest_link.accept(node, link, name), guest_link.PASSWORD)


def shown(node: Server, guest: str) -> dict[str, Any]:
    return ask(node, "show", guest, "--consistent")
