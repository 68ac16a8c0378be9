#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""profanity, a client people chat with, in a terminal; the other side is another one."""
import functools
import json
import pathlib
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect, wait_for
from proxy import Proxy
from server import DOMAIN, PASSWORD, Server
from sip.occupations import Occupations
from terminal import Terminal
from wire import signed_in

the_server = None
terminals = []
ALICE, BOB = f"alice@{DOMAIN}", f"bob@{DOMAIN}"
OMEMO = "eu.siacs.conversations.axolotl"


def server():
    global the_server
    if the_server is None:
        the_server = Server().start()
        the_server.add_users("alice", "bob", "carol", "dave", "erin", "fay", "gus")
    return the_server


class Profanity(Terminal):
    count = 0

    def __init__(self, user, resource="prof", proxy_port=None):
        Profanity.count += 1
        folder = server().folder / f"profanity{Profanity.count}"
        data = folder / "data" / "profanity"
        data.mkdir(parents=True)
        for name in ("config", "cache"):
            (folder / name).mkdir()
        config = folder / "config" / "profanity"
        config.mkdir()
        (config / "profrc").write_text("[ui]\nstatuses.console=all\n[notifications]\nremind=0\n")
        (data / "accounts").write_text(
            f"[{user}]\nenabled=true\njid={user}@{DOMAIN}\nserver="
            f"{'127.0.0.1' if proxy_port else server().address}\nport={proxy_port or 5222}\n"
            f"password={PASSWORD.format(user)}\nresource={resource}\ntls.policy=trust\n"
            "presence.last=online\npresence.login=online\n")
        self.user = user
        super().__init__(folder, f"profanity -a {user}", {
            "XDG_DATA_HOME": str(folder / "data"), "XDG_CONFIG_HOME": str(folder / "config"),
            "XDG_CACHE_HOME": str(folder / "cache")})
        terminals.append(self)

    def enter(self):
        self.wait("logged in successfully")
        return self

    def leave(self):
        self.type("/quit")
        for _ in range(50):
            if not self.screen().strip():
                break
            time.sleep(0.1)
        self.close()
        terminals.remove(self)


def console(one):
    one.type("/win 1")


def friends(*names):
    """Two who have not met yet: each asks, each says yes."""
    one, other = [Profanity(name).enter() for name in names]
    server().ctl("setting", "set", "roster.auto_accept", "false")
    for asks, answers in ((one, other), (other, one)):
        console(answers)
        asks.type(f"/sub request {answers.user}@{DOMAIN}")
        answers.wait("authorization request")
        answers.type(f"/sub allow {asks.user}@{DOMAIN}")
    return one, other


@case
def sign_in():
    one = Profanity("alice").enter()
    one.type("/account show alice")
    one.wait("alice@im.test")
    one.leave()


@case
def presence_both_ways():
    alice, bob = friends("alice", "bob")
    bob.type("/status set dnd \"busy writing\"")
    console(alice)
    alice.wait("busy writing")
    alice.type("/status set away lunch")
    console(bob)
    bob.wait("lunch")
    bob.leave()
    console(alice)
    alice.wait("bob@im.test (prof) is offline")
    alice.leave()


@case
def chat():
    alice, bob = Profanity("alice").enter(), Profanity("bob").enter()
    alice.type(f"/msg {BOB} good morning from alice")
    bob.wait("alice")
    bob.type(f"/msg {ALICE} good morning from bob")
    bob.wait("good morning from alice")
    alice.wait("good morning from bob")
    for i in range(20):
        alice.type(f"line {i}")
    screen = bob.wait("line 19")
    places = [screen.find(f"line {i}\n") for i in range(20)]
    expect(places == sorted(places), "out of order:\n" + screen)
    alice.leave()
    bob.leave()


@case
def offline_delivery():
    alice = Profanity("alice").enter()
    alice.type(f"/msg carol@{DOMAIN} are you there")
    cases.wait_for("the message in the store", lambda: "waiting in the inbox" in
                   server().ctl("trace", "carol").stdout)
    alice.leave()
    carol = Profanity("carol").enter()
    carol.wait("alice")
    carol.type(f"/msg {ALICE}")
    carol.wait("are you there")
    carol.leave()


@case
def carbons():
    desk, phone = Profanity("alice", "desk").enter(), Profanity("alice", "phone").enter()
    for one in (desk, phone):
        one.type("/carbons on")
    bob = Profanity("bob").enter()
    desk.type(f"/msg {BOB} written at the desk")
    bob.wait("alice")
    phone.wait("bob")
    phone.type(f"/msg {BOB}")
    phone.wait("written at the desk")
    bob.type(f"/msg {ALICE}/desk answer to the desk")
    desk.wait("answer to the desk")
    phone.wait("answer to the desk")
    for one in (desk, phone, bob):
        one.leave()


@case
def archive():
    """A client that comes later with MAM sees what was said before."""
    alice, bob = Profanity("alice").enter(), Profanity("bob").enter()
    alice.type(f"/msg {BOB} remember the milk")
    bob.wait("alice")
    alice.leave()
    bob.leave()
    bob = Profanity("bob", "later").enter()
    bob.type("/mam on")
    bob.wait("Archive Management enabled")
    bob.type(f"/msg {ALICE}")
    bob.wait("remember the milk")
    bob.leave()


@case
def blocking():
    """Of two who have nothing to read from before: where the refusal is shown depends on that."""
    fay, gus = Profanity("fay").enter(), Profanity("gus").enter()
    fay.type(f"/blocked add gus@{DOMAIN}")
    fay.wait("successfully blocked")
    gus.type(f"/msg fay@{DOMAIN} can you hear me")
    gus.wait("can you hear me")
    gus.wait("service-unavailable")
    fay.type(f"/blocked remove gus@{DOMAIN}")
    fay.wait("successfully unblocked")
    gus.type(f"/msg fay@{DOMAIN} and now then")
    fay.type(f"/msg gus@{DOMAIN}")
    screen = fay.wait("and now then")
    expect("can you hear me" not in screen, screen)
    fay.leave()
    gus.leave()


@case
def room():
    """A new room is accepted as it is; the other enters, and both talk."""
    place = f"tea@conference.{DOMAIN}"
    alice, bob = Profanity("alice").enter(), Profanity("bob").enter()
    alice.type(f"/join {place} nick Alice")
    alice.wait("You have joined the room as Alice")
    alice.type("/room accept")
    alice.wait("Room unlocked")
    bob.type(f"/join {place} nick Bob")
    bob.wait("You have joined the room as Bob")
    alice.wait("  Bob")  # in the list beside the room
    alice.type("milk or lemon")
    bob.wait("milk or lemon")
    bob.type("both")
    alice.wait("both")
    alice.leave()
    bob.leave()


def has_published_keys(wire, user):
    """Whether the server has the user's device list, and the bundle of its device."""
    def items(node):
        return wire.ask(f"<pubsub xmlns='http://jabber.org/protocol/pubsub'>"
                        f"<items node='{OMEMO}.{node}'/></pubsub>", to=f"{user}@{DOMAIN}")
    device = items("devicelist").find(f".//{{{OMEMO}}}device")
    return device is not None and items(
        f"bundles:{device.get('id')}").find(f".//{{{OMEMO}}}bundle") is not None


def trusts_the_other(one):
    one.type("/omemo fingerprint")
    return "(trusted)" in one.screen()


@case
def encrypted_chat():
    """OMEMO: each makes keys, finds the other's, and reads what only he can read."""
    people = dave, erin = friends("dave", "erin")
    for one in people:
        console(one)
        one.type("/omemo trustmode blind")
        one.type("/omemo gen")
        one.wait("materials generated")
    # profanity publishes and fetches keys in the background, and drops a message that is too early.
    wire = signed_in(server(), "carol", has_presence=False)
    wait_for("both users' keys", lambda: all(has_published_keys(wire, p.user) for p in people))
    wire.leave()
    for one, other in ((dave, erin), (erin, dave)):
        one.type(f"/omemo start {other.user}@{DOMAIN}")
        one.wait("[OMEMO]")
        wait_for("the other's key", lambda: trusts_the_other(one))
        one.type(f"for {other.user} alone")
        other.type(f"/msg {one.user}@{DOMAIN}")
        other.wait(f"for {other.user} alone")
    for one in people:
        one.leave()


@case
def upload():
    """The other gets the address of the file."""
    web = f"https://{server().address}:5443"
    server().ctl("setting", "set", "upload.url", web)
    alice, bob = Profanity("alice").enter(), Profanity("bob").enter()
    path = server().folder / "notes.txt"
    path.write_text("notes")
    alice.type(f"/msg {BOB}")
    alice.type(f"/sendfile {path}")
    alice.wait("100%")
    bob.wait("alice")
    bob.type(f"/msg {ALICE}")
    bob.wait(f"{web}/upload/")
    alice.leave()
    bob.leave()


@case
def resume():
    """The connection is cut; profanity comes back by itself and resumes: what was said
    meanwhile arrives once, and the contact saw nobody go."""
    proxy = Proxy(server().address)
    alice = Profanity("alice", "cut", proxy.port).enter()
    alice.type("/reconnect 1")
    bob = Profanity("bob").enter()
    bob.type(f"/msg {ALICE} before the cut")
    alice.wait("bob")
    session = session_of("alice")
    proxy.cut()
    bob.type("said meanwhile")
    cases.wait_for("session back", lambda: session_of("alice").get("isOnline"), 30)
    expect(session_of("alice")["sessionId"] == session["sessionId"], "another session")
    alice.type(f"/msg {BOB}")
    screen = alice.wait("said meanwhile")
    expect(screen.count("said meanwhile") == 1 and screen.count("before the cut") == 1, screen)
    alice.leave()
    bob.leave()
    proxy.close()


@case
def a_call_and_a_meeting():
    """profanity shows a contact by the resource with the highest priority."""
    server().add_users("hal", "ivy")
    server().ctl("user", "link", "hal", "ivy")
    ivy, hal = signed_in(server(), "ivy", "desk"), Profanity("hal").enter()

    def is_listed(show, text):
        hal.type("/clear")
        hal.type(f"/who {show}")
        time.sleep(0.3)
        rows = hal.screen().splitlines()
        return any(f"ivy@{DOMAIN} is {show}" in row and text in row for row in rows)

    with Occupations(server()) as occupations:
        for text in occupations.each("ivy"):
            wanted = ("dnd", text) if text else ("online", "")
            wait_for(f"a contact who is {wanted}", functools.partial(is_listed, *wanted), 30)
    hal.leave()
    ivy.leave()


def session_of(user):
    rows = json.loads(server().ctl("session", "list", "-o", "json").stdout).get("sessions", [])
    return next((row for row in rows if row["user"] == f"{user}@{DOMAIN}"), {})


def close():
    for one in list(terminals):
        one.close()
    if the_server:
        the_server.close()


if __name__ == "__main__":
    sys.exit(cases.main(close))
