# SPDX-License-Identifier: Apache-2.0
"""What a user does in the web client, on a page of browser.py.

CHAT_SCREENSHOTS=FOLDER keeps a picture of each screen.
"""

import json
import os

from cases import expect, wait_for

CLIENT_ID = "web-chat"
OPEN_CHAT = ".chatbox:not(.hidden):not(#controlbox)"
MESSAGE = f"{OPEN_CHAT} .chat-msg__text"


def url(address):
    return f"https://{address}:5443/chat/"


def picture(page, name):
    if folder := os.environ.get("CHAT_SCREENSHOTS"):
        page.evaluate("new Promise((done) => setTimeout(done, 700))")  # animations
        page.screenshot(f"{folder}/{name}.png")


def log_in(page, address, password):
    """The client's own form and that of the authorization endpoint have the same field."""
    page.enter("#address", address)
    page.enter("#password", password)
    page.see("directory-search input", "")


def contact(jid):
    return f"converse-roster-contact:has([data-jid={json.dumps(jid)}])"


def sees_state(page, jid, text):
    page.see(f"{contact(jid)} presence-line", text)


def open_chat(page, jid):
    page.click(f"{contact(jid)} .open-chat")
    page.see(f"{OPEN_CHAT} converse-chat-heading [title={json.dumps(jid)}]", "")


def open_room(page, name):
    page.click(f"converse-rooms-list .open-room:has-text({json.dumps(name)})")
    page.see(f"{OPEN_CHAT} converse-muc-heading", name)


def join_room(page, name, suggestion=None):
    page.click("converse-rooms-list converse-dropdown button")
    page.click("converse-rooms-list .show-add-muc-modal")
    page.type("converse-add-muc-modal input[name=chatroom]", name)
    if suggestion:
        page.click(f"converse-add-muc-modal li:has-text({json.dumps(suggestion)})")
    picture(page, "join-room")
    page.click("converse-add-muc-modal [type=submit]")
    page.see(f"{OPEN_CHAT} converse-muc-message-form textarea", "")


def create_room(page, name):
    """A new room is locked until Converse has accepted its configuration."""
    join_room(page, name)
    page.see(f"{OPEN_CHAT} .chat-info", "configuration has changed")


def say(page, text):
    """Converse clears the field once it has taken the text."""
    field = f"{OPEN_CHAT} textarea"
    page.enter(field, text)
    page.see(f"{field}:placeholder-shown:enabled", "")


def search_history(page, words):
    page.click(f"{OPEN_CHAT} .chatbox-title__buttons converse-dropdown button")
    page.click(f"{OPEN_CHAT} .search-history")
    page.enter("#history [name=words]", words)


def has_once(page, texts):
    """The open chat shows each text exactly once, and in this order."""
    page.see(MESSAGE, texts[-1])
    wait_for(f"{texts} in the chat", lambda: set(texts) <= set(page.texts(MESSAGE)), 60)
    shown = [text for text in page.texts(MESSAGE) if text in texts]
    expect(shown == list(texts), "the chat shows", shown)


def send_file(page, path):
    page.attach(f"{OPEN_CHAT} input[type=file]", str(path))


def download(page, name):
    """The text behind the link to a file."""
    link = f"{OPEN_CHAT} a[href$={json.dumps(name)}]"
    page.see(link, "")
    return page.evaluate(
        f"fetch(document.querySelector({json.dumps(link)}).href).then((reply) => reply.text())"
    )


def set_status(page, show):
    page.click(".change-status")
    page.click(f"[name=chat_status][value={show}]")
    picture(page, "status")
    page.click("#set-xmpp-status [type=submit]")
    close_dialog(page)


def close_dialog(page):
    page.click(".modal.show [data-bs-dismiss]")
    page.gone(".modal-backdrop", "")
