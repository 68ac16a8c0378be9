#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""JsSIP over a WebSocket (RFC 7118): registration, messages and presence."""

import contextlib
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect
from javascript import Program, library
from server import DOMAIN, Server
from sip.sip_site import records, sip_users
from wire import signed_in


@case
def registers_chats_and_watches():
    folder = library("jssip", "jssip@3.13.8")
    with contextlib.closing(Server().start()) as node:
        alice, bob = sip_users(node, "alice", "bob")
        node.ctl("user", "link", alice, bob)
        node.ctl("acl", "add", "127.0.0.1")  # a WebSocket is not a trusted peer even so
        wire = signed_in(node, bob)
        script = pathlib.Path(__file__).with_suffix(".mjs")
        page = Program(script, folder, node, f"wss://{node.address}:5063", alice)
        page.wait("registered")
        expect([row["transport"] for row in records(node, "registrations")] == ["wss"])
        page.tell("say", bob, "grüß")
        wire.wait_message("grüß")
        wire.message(f"{alice}@{DOMAIN}", "long " * 2000)
        expect(page.wait("message") == "long " * 2000)
        page.tell("watch", bob)
        expect("<basic>open</basic>" in page.wait("notify"))
        wire.send("<presence><status>at lunch</status></presence>")
        expect("at lunch" in page.wait("notify"))
        page.close()


if __name__ == "__main__":
    sys.exit(cases.main(lambda: None))
