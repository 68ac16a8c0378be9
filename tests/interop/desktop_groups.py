#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Debian 13's Gajim and Dino each create a group, whose messages reach an offline member."""

import contextlib
import functools
import json
import os
import pathlib
import sqlite3
import sys
import uuid

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect, wait_for
from desk import NOBODY, Desk
from occupant import SERVICE, entered
from people import bodies
from release import debian_13
from server import DOMAIN, PASSWORD, Server
from telephony.provisioning import ctl_json
from wire import signed_in

LIMIT_S = 90
NEW_GROUP = """from gi.repository import Gio, GLib
Gio.bus_get_sync(Gio.BusType.SESSION).call_sync("org.gajim.Gajim", "/org/gajim/Gajim",
    "org.gtk.Actions", "Activate", GLib.Variant("(sava{sv})",
    ("create-groupchat", [GLib.Variant("s", "")], {})), None, 0, -1)"""
to_close = contextlib.ExitStack()


@functools.cache
def site():
    root = to_close.enter_context(debian_13.desktop("gajim", "dino-im"))
    node = to_close.enter_context(contextlib.closing(Server())).start()
    node.add_users("alice", "bob", "carol")
    return node, to_close.enter_context(contextlib.closing(Desk(node, root)))


def start(user, program):
    node, desk = site()
    for path in desk.home(user).rglob("*"):
        os.chown(path, NOBODY, NOBODY)
    process = desk.run(user, program)
    wait_for("the login", lambda: user in node.ctl("session", "list").stdout, LIMIT_S)
    return process


def in_dialog(title, act, result):
    """A window can ignore input until it is painted."""
    desk = site()[1]
    wait_for(title, lambda: desk.windows(title), LIMIT_S)

    def attempt():
        for window in desk.windows(title):
            desk.xdotool("windowraise", window, "windowfocus", window, "sleep", 1)
            act()
        desk.xdotool("sleep", 2)
        return result()

    return wait_for(f"the result of {title}", attempt, LIMIT_S)


def rooms_of(user):
    node = site()[0]
    rooms = (one["room"] for one in ctl_json(node, "room", "list").get("rooms", []))
    return [room for room in rooms if f"{user}@" in node.ctl("room", "show", room).stdout]


def expect_carol_reads(room, text, user, process):
    """After the group's creator has left."""
    node = site()[0]
    path = node.folder / "archive.xml"

    def is_archived():
        path.unlink(missing_ok=True)
        node.ctl("archive", "export", path, room)
        return text in path.read_text()

    wait_for("the message", is_archived, LIMIT_S)
    node.ctl("room", "affiliate", room, "carol", "member")
    process.kill()
    node.ctl("session", "end", user, "--yes")
    wait_for("an empty room", lambda: not ctl_json(node, "room", "show", room)["occupants"])
    history = bodies(entered(signed_in(node, "carol"), room, "Carol").history)
    expect(text in history, history)


@case
def gajim():
    desk = site()[1]
    folder = desk.home("alice") / ".config/gajim"
    folder.mkdir(parents=True)
    workspace = {"name": "Work", "color": "rgb(90,60,140)", "avatar_sha": "", "chats": []}
    settings = {
        "app": {"remote_control": True, "use_keyring": False, "check_for_update": False,
                "plugins_update_check": False},
        "soundevents": {}, "status_presets": {}, "proxies": {}, "plugins": {},
        "workspaces": {str(uuid.uuid4()): workspace},
    }  # fmt: skip
    account = {"name": "alice", "hostname": DOMAIN, "active": True, "savepass": True}
    account = {"account": account | {"password": PASSWORD.format("alice")}}
    with contextlib.closing(sqlite3.connect(folder / "settings.sqlite")) as store, store:
        store.execute("CREATE TABLE settings (name TEXT UNIQUE, settings TEXT)")
        store.execute("CREATE TABLE account_settings (account TEXT UNIQUE, settings TEXT)")
        rows = [(name, json.dumps(row)) for name, row in settings.items()]
        store.executemany("INSERT INTO settings VALUES (?, ?)", rows)
        row = json.dumps(account | {"contact": {}, "group_chat": {}})
        store.execute("INSERT INTO account_settings VALUES ('alice', ?)", [row])
        store.execute("PRAGMA user_version=5")
    process = start("alice", "gajim")
    desk.run("alice", "/usr/bin/python3", "-c", NEW_GROUP).wait(LIMIT_S)

    def create():
        desk.click(290, 92)
        desk.xdotool("type", "Tea")
        desk.click(442, 241)

    (room,) = in_dialog("Create Group Chat", create, lambda: rooms_of("alice"))
    command = ("gajim-remote", "send_groupchat_message", room, "from Gajim", "alice")
    wait_for("the join", lambda: desk.run("alice", *command).wait(LIMIT_S) == 0, LIMIT_S)
    expect_carol_reads(room, "from Gajim", "alice", process)


@case
def dino():
    node, desk = site()
    first, room = desk.run("bob", "dino"), f"team@{SERVICE}"
    wait_for("Dino's window", lambda: desk.windows("Dino"), LIMIT_S)
    first.terminate()
    first.wait(LIMIT_S)
    path = desk.home("bob") / ".local/share/dino/dino.db"
    with contextlib.closing(sqlite3.connect(path)) as store, store:
        store.execute(
            "INSERT INTO account (bare_jid, resourcepart, password, alias, enabled) "
            "VALUES (?, 'dino', ?, 'Bob', 1)",
            (f"bob@{DOMAIN}", PASSWORD.format("bob")),
        )
    process = start("bob", "dino")
    desk.front("Dino")
    desk.run("bob", "dino", f"xmpp:{room}?join").wait(LIMIT_S)
    in_dialog("Join Channel", lambda: desk.click(313, 27), lambda: rooms_of("bob"))

    def write():
        desk.click(600, 563)
        desk.xdotool("type", "--delay", 30, "from Dino")
        desk.xdotool("key", "Return")

    in_dialog("Dino", write, lambda: "locked" not in node.ctl("room", "show", room).stdout)
    expect_carol_reads(room, "from Dino", "bob", process)


if __name__ == "__main__":
    sys.exit(cases.main(to_close.close))
