#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Settings of the cluster that the running node takes over without a restart."""
import base64
import datetime
import hmac
import itertools
import pathlib
import signal
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect, wait_for
from people import (chat, close, condition, line, online, people, presence_of, server,
                    with_settings)
from server import DOMAIN
from wire import SM, Wire, show, stream_error

FAILURES, STREAMS = 6, 12
GUESS_LIMIT_S = 8  # without trust it would take minutes


@case
def trusted_networks():
    """M20: behind a trusted address failures of some do not hold up the others."""
    name, = people("alice")
    done = server().ctl("setting", "set", "auth.trusted_networks", "10.0.0.0/8, 10.0.0.0/99",
                        may_fail=True)
    expect(done.returncode == 1 and "10.0.0.0/99" in done.stderr, done.returncode, done.stderr)
    server().ctl("setting", "set", "auth.trusted_networks", "192.0.2.0/24, 127.0.0.0/8 ::1")
    try:
        begun = time.monotonic()
        for stream in range(STREAMS):
            wire = Wire(server(), True)
            wire.open()
            wire.features()
            for i in range(FAILURES):
                expect("failure" in wire.plain(f"nobody{stream}x{i}", "wrong").tag, "signed in")
            wire.cut()
        online(name).leave()
        took = time.monotonic() - begun
        expect(took <= GUESS_LIMIT_S, "took", took, "s")
    finally:
        server().ctl("setting", "set", "auth.trusted_networks", "--default")


@case
def log_level():
    """log.level is in force at once, stays so over SIGHUP, and another setting leaves what
    `log set` said alone."""
    def said(text):
        return server().log.read_text().count(text)

    def sign_in():
        online(people("alice")[0]).leave()

    server().ctl("setting", "set", "log.level", "debug")
    sign_in()
    bound = said("session bound")
    expect(bound > 0, "no debug lines")
    server().process.send_signal(signal.SIGHUP)
    wait_for("the certificate's line", lambda: said("certificate loaded") > 0)
    sign_in()
    wait_for("debug lines after SIGHUP", lambda: said("session bound") > bound)
    server().ctl("setting", "set", "log.level", "--default")
    bound = said("session bound")
    server().ctl("log", "set", "debug")
    server().ctl("setting", "set", "xmpp.burst", "2MiB")
    sign_in()
    wait_for("debug lines", lambda: said("session bound") > bound)
    server().ctl("log", "set", "info")
    server().ctl("setting", "set", "xmpp.burst", "--default")


@case
def contact_addresses():
    """XEP-0157: whom to turn to, live; the capabilities that streams are shown change with it."""
    def info():
        answer = alice.ask("<query xmlns='http://jabber.org/protocol/disco#info'/>", to=DOMAIN)
        return {f.get("var"): [v.text for v in f] for f in answer.iter("{jabber:x:data}field")}

    def hashed():
        wire = Wire(server(), True)
        ver = wire.login(alice_name).find("{http://jabber.org/protocol/caps}c").get("ver")
        wire.leave()
        answer = alice.ask(f"<query xmlns='http://jabber.org/protocol/disco#info' "
                           f"node='urn:presenced#{ver}'/>", to=DOMAIN)
        expect(answer.get("type") == "result", show(answer))
        return ver

    alice_name, = people("alice")
    alice = online(alice_name)
    expect(info() == {}, info())
    before = hashed()
    done = server().ctl("setting", "set", "contact.abuse", "nobody", may_fail=True)
    expect(done.returncode == 1 and "mailto:" in done.stderr, done.stderr)
    with_settings({"contact.abuse": "mailto:abuse@example.com, xmpp:abuse@example.com",
                   "contact.admin": "https://example.com/admins"}, lambda: (
        wait_for("the new hash", lambda: hashed() != before),
        expect(info() == {"FORM_TYPE": ["http://jabber.org/network/serverinfo"],
                          "abuse-addresses": ["mailto:abuse@example.com",
                                              "xmpp:abuse@example.com"],
                          "admin-addresses": ["https://example.com/admins"]}, info())))


@case
def services_for_calls():
    """XEP-0215: STUN and TURN servers, credentials that coturn takes, and a secret that is not
    shown again."""
    alice = online(*people("alice"))
    ns = "urn:xmpp:extdisco:2"

    def services(payload):
        answer = alice.ask(payload, to=DOMAIN)
        expect(answer.get("type") == "result", show(answer))
        return [s.attrib for s in answer.iter(f"{{{ns}}}service")]

    def look():
        stun, turn = services(f"<services xmlns='{ns}'/>")
        expect(stun == {"type": "stun", "host": "192.0.2.1", "port": "3478", "transport": "udp"},
               stun)
        until_s = int(turn["username"].partition(":")[0])
        expect(3000 < until_s - time.time() <= 3600, "good for", until_s - time.time(), "s")
        expires = datetime.datetime.fromisoformat(turn["expires"].replace("Z", "+00:00"))
        expect(expires.timestamp() == until_s, turn)
        proof = hmac.new(b"north wind", turn["username"].encode(), "sha1").digest()
        expect(turn["password"] == base64.b64encode(proof).decode(), turn)
        asked = services(f"<credentials xmlns='{ns}'><service type='turns' host='t.example'/>"
                         "</credentials>")
        expect([s["port"] for s in asked] == ["5349"], asked)
        expect(len(services(f"<services xmlns='{ns}' type='stun'/>")) == 1, "not by type")
        told = server().ctl("setting", "list").stdout + server().log.read_text()
        expect("north wind" not in told, "the secret is shown")

    with_settings({"calls.services": "stun:192.0.2.1 turns:t.example", "calls.secret": "north wind",
                   "calls.turn_credential_lifetime": "1h"}, look)


@case
def limits_of_open_sessions():
    """M21: a changed limit holds for who is there already."""
    a, b = people("alice", "bob")
    alice, bob = online(a), online(b)

    def answer(payload):
        return condition(alice.ask(payload, "set"))

    def publish(number):
        return (f"<pubsub xmlns='http://jabber.org/protocol/pubsub'><publish node='n{number}'>"
                "<item><a xmlns='x'/></item></publish></pubsub>")

    def until(name, payload, wanted):
        """A worker hears of a setting a moment after the administrator."""
        turns = itertools.count()
        wait_for(f"{name}: {wanted}",
                 lambda: answer(payload(f"{wanted[:2]}{next(turns)}")) == wanted)

    rows = (("roster.max", "1", lambda i: f"<query xmlns='jabber:iq:roster'><item "
                                          f"jid='c{i}@{DOMAIN}'/></query>"),
            ("block.max", "1", lambda i: "<block xmlns='urn:xmpp:blocking'><item "
                                         f"jid='c{i}@{DOMAIN}'/></block>"),
            ("pep.nodes_max", "8", publish))
    for name, value, payload in rows:
        with_settings({name: value}, lambda: (
            [expect(answer(payload(i)) == "iq result", name, i) for i in range(int(value))],
            until(name, payload, "resource-constraint")))
        until(name, payload, "iq result")

    def is_too_large():
        chat(bob, alice.jid, line("x" * 20000))
        return stream_error(bob, 0.2) == "policy-violation"
    with_settings({"xmpp.stanza_max": "10000"},
                  lambda: wait_for("the end of who writes too much", is_too_large))


@case
def resume_window():
    """A17: a shorter window is for who comes after the change; the others keep what they were
    told."""
    a, = people("alice")
    former = online(a, "former", acks="resume")

    def cut():
        fresh = online(a, "fresh", acks="resume")
        watch = online(a, "watch")
        former.cut()
        fresh.cut()
        presence_of(watch, fresh.jid, "unavailable", 60)
    with_settings({"xmpp.resume_window": "30s"}, cut)
    again = Wire(server(), True)
    again.login(a)
    expect(again.resume(former.sm_id, former.received).tag == SM + "resumed", "ended too early")


if __name__ == "__main__":
    sys.exit(cases.main(close))
