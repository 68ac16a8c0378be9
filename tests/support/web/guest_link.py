# SPDX-License-Identifier: Apache-2.0
"""What the holder of a guest's link does with it: by HTTP, and on a page of browser.py."""

import requests

from cases import expect
from login.tokens import trust
from server import Server
from web import web_client as chat
from web.browser import Page

PASSWORD = "tulips in the snow"


def allow(node: Server) -> Server:
    """Lets owners invite. The links lead to this node."""
    node.ctl("setting", "set", "web.public_url", f"https://{node.address}:5443")
    node.ctl("setting", "set", "guests.inviters", "owners")
    return node


def secret_of(link: str) -> str:
    return link.partition("#guest=")[2]


def post(node: Server, action: str, link: str, **fields: str) -> requests.Response:
    with trust(requests.Session(), node) as session:
        form = {"secret": secret_of(link), **fields}
        return session.post(f"{chat.url(node.address)}guest/{action}", form, timeout=60)


def accept(node: Server, link: str, name: str, password: str = PASSWORD) -> str:
    """Returns the new guest's address."""
    reply = post(node, "accept", link, name=name, password=password)
    expect(reply.status_code == 200, reply.status_code, reply.text)
    return reply.json()["address"]


def copied(page: Page) -> str:
    """The link or address that the open dialog shows. Closes the dialog."""
    page.see("#copied", "")
    text = page.evaluate("document.querySelector('#copied').value")
    page.click("dialog:has(#copied) .primary")
    page.gone("#copied", "")
    return text


def invite_on(page: Page, note: str = "") -> str:
    """To the open room. Returns the link."""
    chat.choose(page, chat.MORE, "Invite a guest")
    page.type("dialog [name=note]", note)
    page.click("dialog [type=submit]")
    return copied(page)


def accept_on(page: Page, name: str) -> str:
    """The page has opened the link. Returns the guest's address, once the room is open."""
    page.type("#name", name)
    page.enter("#password", PASSWORD)
    address = copied(page)
    page.see(chat.CURRENT, "")
    return address
