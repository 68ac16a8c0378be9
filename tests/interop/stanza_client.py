#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Stanza, a library of web pages that speaks BOSH and WebSocket and knows how to look for people."""
import json
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect
from javascript import Program, library, page_url
from portable import add_crowd
from server import DOMAIN, Server

PACKAGE = "stanza@12.22.1"
the_server = None


def server():
    global the_server
    if the_server is None:
        the_server = Server().start()
        the_server.add_users("alice", "bob")
        add_crowd(the_server, {"zoe": "<FN>Zoe Zimmer</FN><N><GIVEN>Zoe</GIVEN><FAMILY>Zimmer</FAMILY></N>"})
    return the_server


def page(user, scheme):
    return Program(pathlib.Path(__file__).with_suffix(".mjs"), library("stanza", PACKAGE), server(),
                   page_url(server(), scheme), user)


@case
def talks_over_bosh():
    """And is answered over a WebSocket."""
    one, other = page("alice", "https"), page("bob", "wss")
    address, to = one.wait("online"), other.wait("online")
    for number in range(5):
        one.tell("say", to, f"ask-{number}")
        other.tell("say", address, f"answer-{number}")
    for number in range(5):
        for who, what in ((one, "answer"), (other, "ask")):
            seen = who.wait("message")
            expect(seen == f"{what}-{number}", "out of order:", seen)
    one.close()
    other.close()


@case
def finds_people():
    """XEP-0055."""
    one = page("alice", "https")
    one.wait("online")
    for name, wanted in (("Zimmer", [[f"zoe@{DOMAIN}", "Zoe"]]), ("Nobody", [])):
        one.tell("find", name)
        found = json.loads(one.wait("found"))
        expect(found == wanted, name, "gave", found)
    one.close()


if __name__ == "__main__":
    sys.exit(cases.main(lambda: the_server and the_server.close()))
