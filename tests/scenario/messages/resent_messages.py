#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Messages that were written to a dead connection have their time when they are resent."""

import pathlib
import sys
import time
from datetime import datetime

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
import occupant
from cases import case, expect
from people import chat, close, line, online, people, server, sync
from server import DOMAIN
from wire import CLIENT, LIMIT_S, SM, Wire, show

DELAY = "{urn:xmpp:delay}delay"
COPY = f"{{*}}sent/{{*}}forwarded/{CLIENT}message"


def four_messages(wire):
    return (
        wire.wait_message("chat"),
        wire.until(lambda e: e.find(COPY) is not None).find(COPY),
        wire.wait_message("room"),
        wire.wait_message("headline"),
    )


@case
def each_kind_has_one_delay_stamp():
    a, b = people("alice", "bob")
    bob, laptop, phone = (
        online(b),
        online(a, "laptop"),
        online(a, "phone", acks="resume"),
    )
    phone.ask("<enable xmlns='urn:xmpp:carbons:2'/>", "set")
    room = occupant.create(bob)
    occupant.entered(phone, room, "Alice")
    sync(phone)
    received = phone.received
    phone.answer = lambda element: None

    chat(bob, phone.jid, line("chat"))
    sync(bob)
    chat(laptop, bob.jid, line("copy"))
    sync(laptop)
    occupant.say(bob, room, "room")
    bob.wait_message("room")
    chat(bob, phone.jid, line("headline"), "headline")
    expect(
        all(m.find(DELAY) is None for m in four_messages(phone)),
        "a live message is delayed",
    )
    cut_at = time.time()
    phone.cut()

    again = Wire(server(), True)
    again.login(a)
    expect(again.resume(phone.sm_id, received).tag == SM + "resumed", "not resumed")
    stampers = (DOMAIN, DOMAIN, room, DOMAIN)
    for message, stamper in zip(four_messages(again), stampers, strict=True):
        delays = message.findall(DELAY)
        expect([delay.get("from") for delay in delays] == [stamper], show(message))
        stamp = datetime.fromisoformat(delays[0].get("stamp")).timestamp()
        expect(0 <= cut_at - stamp < LIMIT_S, show(message))
        has_id = message.find("{urn:xmpp:sid:0}stanza-id") is not None
        expect(has_id == (message.get("type") != "headline"), show(message))


if __name__ == "__main__":
    sys.exit(cases.main(close))
