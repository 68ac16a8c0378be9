#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""xmpp.js, which signs in by SASL2 with Bind 2 and comes back with a token, against a running
node; and its library for components. They come from npm, once, into build/tests."""
import json
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect
from javascript import Program, library
from server import DOMAIN, PASSWORD, Server

PACKAGE, COMPONENT = "@xmpp/client@0.14.0", "@xmpp/component@0.13.3"
GATEWAY = "gateway.test"
the_server = None


def server():
    global the_server
    if the_server is None:
        the_server = Server().start()
        the_server.add_users("alice", "bob", "carol", "dave", "erin")
    return the_server


def client(user, is_page=False):
    service = f"wss://{server().address}:5443/xmpp-websocket" if is_page else \
        f"xmpps://{server().address}:5223"
    return Program(pathlib.Path(__file__).with_suffix(".mjs"), library("xmppjs", PACKAGE), server(),
                   service, user)


def mechanisms(user):
    """How the user has signed in, in order; a refused try begins with '!'."""
    rows = [json.loads(line) for line in server().log.read_text().splitlines()
            if '"component":"sign_in"' in line]
    return [("!" if r["msg"] == "refused" else "") + r["mechanism"] for r in rows
            if r["user"] == f"{user}@{DOMAIN}"]


@case
def comes_back_to_its_stream():
    one, other = client("alice"), client("bob")
    address = one.wait("online")
    expect(address.startswith(f"alice@{DOMAIN}/js/"), address)
    one.tell("available")
    other.wait("online")
    one.tell("cut")
    other.tell("say", f"alice@{DOMAIN}", "meanwhile")
    one.wait("resumed")
    expect(one.wait("message") == "meanwhile", "another message")
    expect(mechanisms("alice") == ["SCRAM-SHA-1", "HT-SHA-256-NONE"], mechanisms("alice"))
    one.close()
    other.close()
    expect(not [r for r in one.seen if r[0] == "message"], "twice:", one.seen)


@case
def comes_back_to_its_stream_as_a_web_page():
    """Over a WebSocket, as in a browser."""
    page, other = client("erin", is_page=True), client("bob")
    address = page.wait("online")
    page.tell("available")
    other.wait("online")
    other.tell("say", address, "hello")
    expect(page.wait("message") == "hello", "another message")
    page.tell("cut")
    other.tell("say", address, "meanwhile")
    page.wait("resumed")
    expect(page.wait("message") == "meanwhile", "another message")
    expect(mechanisms("erin")[-1] == "HT-SHA-256-NONE", mechanisms("erin"))
    page.close()
    other.close()
    expect(not [r for r in page.seen if r[0] == "message"], "twice:", page.seen)


@case
def comes_back_after_a_crash():
    """The former stream is gone with its node: one answer tells that and has a new session."""
    one = client("carol")
    address = one.wait("online")
    server().kill()
    server().start()
    expect(one.wait("online") == address, "another resource")
    expect(mechanisms("carol") == ["SCRAM-SHA-1", "HT-SHA-256-NONE"], mechanisms("carol"))
    one.close()


@case
def needs_its_password_when_revoked():
    one = client("dave")
    one.wait("online")
    server().ctl("session", "end", f"dave@{DOMAIN}", "--revoke", "--yes")
    one.wait("online")
    expect(mechanisms("dave") == ["SCRAM-SHA-1", "!HT-SHA-256-NONE", "SCRAM-SHA-1"],
           mechanisms("dave"))
    one.close()


@case
def is_a_component():
    """XEP-0114: what a client writes to its domain it hears, and answers."""
    server().ctl("setting", "set", f"component.{GATEWAY}", "--password-stdin",
                 stdin=PASSWORD.format("gateway") + "\n")
    gateway = Program(pathlib.Path(__file__).with_suffix(".mjs"), library("xmppjs-component", COMPONENT),
                      server(), f"xmpp://{server().address}:5275", "gateway", GATEWAY)
    one = client("alice")
    address, _ = one.wait("online"), gateway.wait("online")
    one.tell("say", f"echo@{GATEWAY}", "question")
    expect(gateway.wait("message") == "question", "another message")
    gateway.tell("say", address, "answer")
    expect(one.wait("message") == "answer", "another message")
    one.close()
    gateway.close()


def close():
    if the_server:
        the_server.close()


if __name__ == "__main__":
    sys.exit(cases.main(close))
