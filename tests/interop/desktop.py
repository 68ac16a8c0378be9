#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Gajim and Dino, which people chat with, on a screen that nobody sees: they find the server by DNS,
and talk to each other. PRESENCED_PICTURES=FOLDER
keeps what was on the screen."""
import json
import os
import pathlib
import sqlite3
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect, wait_for
from desk import Desk
from server import DOMAIN, PASSWORD
from slixperson import close as close_server
from slixperson import friends, server

ALICE, BOB, ROOM = f"alice@{DOMAIN}", f"bob@{DOMAIN}", f"tea@conference.{DOMAIN}"
LIMIT_S = 60
TRY_S = 10
DINO_OMEMO = 2  # in its column `encryption`
COLOURS = {"alice": "orchid-navy", "bob": "gold-darkgreen"}
the_desk = None


async def desk():
    """The desk with both clients on it, signed in as two friends with faces and a room."""
    global the_desk
    if the_desk:
        return the_desk
    server().ctl("room", "add", ROOM, ALICE)
    people = alice, bob = await friends("alice", "bob")
    alice.update_roster(BOB, name="Bob")
    bob.update_roster(ALICE, name="Alice")
    for one in people:
        name = one.boundjid.user
        image = subprocess.run(["convert", "-size", "96x96", f"radial-gradient:{COLOURS[name]}",
                                "png:-"], check=True, capture_output=True).stdout
        await one["xep_0084"].publish_avatar(image)
        await one["xep_0084"].publish_avatar_metadata(
            {"id": one["xep_0084"].generate_id(image), "type": "image/png", "bytes": len(image)})
        one.register_plugin("xep_0048")
        marks = one["xep_0048"].stanza.Bookmarks()
        marks.add_conference(ROOM, name, name="Tea", autojoin=True)
        await one["xep_0048"].set_bookmarks(marks, method="xep_0049")
        await one.leave()
    the_desk = Desk(server())
    the_desk.start_gajim("alice", ALICE, PASSWORD.format("alice"), {BOB: "chat", ROOM: "groupchat"})
    the_desk.start_dino("bob", ALICE, DINO_OMEMO)
    wait_for("both online", lambda: {s.get("user") for s in json.loads(server().ctl(
        "session", "list", "-o", "json").stdout).get("sessions", [])} == {ALICE, BOB}, LIMIT_S)
    return the_desk


def dino_has(text):
    """How Dino has kept a message: [(encryption,)]."""
    with the_desk.dino_store("bob") as store:
        return store.execute("SELECT encryption FROM message WHERE body = ?", [text]).fetchall()


def gajim_has(text, chat):
    """What else Gajim has kept with a message of a chat: [(encryption and the like,)]."""
    return the_desk.gajim_has("alice", text, chat)


def gajim(method, *words):
    """Gajim's own remote control, once it is there and has what it needs."""
    wait_for(" ".join([method, *words]),
             lambda: the_desk.run("alice", "gajim-remote", method, *words).wait(LIMIT_S) == 0,
             LIMIT_S)


def until_heard(say, heard):
    """Says it once more when it got lost: Gajim drops what it has no keys for yet, and in Dino
    the row of a chat may not have moved. Returns what heard() does."""
    def once():
        say()
        try:
            return wait_for("sign of it", heard, TRY_S)
        except AssertionError:
            return None
    return wait_for("message at the other side", once, LIMIT_S)


def gajim_says(text, method, chat):
    return until_heard(lambda: gajim(method, chat, text, "alice"), lambda: dino_has(text))


def dino_says(text, chat):
    """Typed where the last message came from: that is the first row of the list."""
    def type_it():
        the_desk.front("Dino")
        the_desk.click(150, 80)
        the_desk.click(600, 563)
        the_desk.xdotool("type", "--delay", 30, text)
        the_desk.xdotool("key", "Return")
    return until_heard(type_it, lambda: gajim_has(text, chat))


def keep_picture(name):
    folder = os.environ.get("PRESENCED_PICTURES")
    if folder:
        the_desk.picture(pathlib.Path(folder) / f"{name}.png")


@case
async def encrypted_chat():
    """OMEMO: each finds the other's devices and keys by itself."""
    await desk()
    seen = gajim_says("Good morning, Bob!", "send_chat_message", BOB)
    expect(set(seen) == {(DINO_OMEMO,)}, "not encrypted:", seen)
    seen = dino_says("Good morning, Alice. Tea at four?", BOB)
    expect("OMEMO" in str(seen), "not encrypted:", seen)
    keep_picture("dino")


@case
async def room():
    """Both enter it by the bookmark they share with other clients."""
    await desk()
    gajim_says("Milk or lemon?", "send_groupchat_message", ROOM)
    dino_says("Both, please.", ROOM)
    the_desk.run("alice", "gajim", f"xmpp:{ROOM}?join").wait(LIMIT_S)
    the_desk.front("Gajim")
    keep_picture("gajim")


@case
async def gajim_shows_the_reason_of_a_content_rule():
    await desk()
    reason = "Turn encryption off, so that the chat can be recorded."
    server().ctl("rule", "add", "readable", "--detect", "encrypted", "--action", "refuse",
                 "--reason", reason)

    def errors():
        path = the_desk.home("alice") / ".local/share/gajim/logs.db"
        with sqlite3.connect(path, timeout=LIMIT_S) as store:
            return store.execute("SELECT error FROM logs WHERE error IS NOT NULL").fetchall()

    seen = until_heard(lambda: gajim("send_chat_message", BOB, "Between us", "alice"), errors)
    expect(reason in str(seen), seen)
    the_desk.run("alice", "gajim", f"xmpp:{BOB}?message").wait(LIMIT_S)
    the_desk.front("Gajim")
    keep_picture("gajim-refused")
    server().ctl("rule", "remove", "readable", "--yes")


def close():
    if the_desk:
        the_desk.close()
    close_server()


if __name__ == "__main__":
    sys.exit(cases.main(close))
