#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""After its connection has died, the web client shows and notifies what it would have live."""

import contextlib
import functools
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
import occupant
import people
from cases import case, expect, wait_for
from server import PASSWORD, Server
from web import web_client as chat
from web.browser import Browser
from wire import CLIENT, signed_in

UNATTENDED = f"document.hasFocus = () => false; {chat.RECORD_NOTIFICATIONS}"
# The page receives nothing more, and reconnects only after chat.WAKE.
DIE = """{
  const { send } = WebSocket.prototype;
  window.asleep = false;
  let isDead = false;
  WebSocket.prototype.send = function (text) {
    if (!isDead) [isDead, asleep, this.onmessage] = [true, true, null];
    else if (asleep) this.close();
    else send.call(this, text);
  };
  dispatchEvent(new Event("online"));
}; 0"""
CLOCK_AHEAD = "{ const { now } = Date; Date.now = () => now() + 360e3; }"
LAST_TIME = "Date.parse([...document.querySelectorAll('article time')].at(-1).dateTime)"
HAS_ALERTED = """navigator.locks.query().then(({ held }) =>
  held.some(({ name }) => name.startsWith("alerted ")) &&
  !held.some(({ name }) => name.startsWith("alert ")))"""
started = contextlib.ExitStack()


@functools.cache
def browser():
    return started.enter_context(contextlib.closing(Browser()))


@functools.cache
def node():
    return started.enter_context(contextlib.closing(Server())).start()


@contextlib.contextmanager
def page_of(user, before_load=""):
    with browser().open_url(chat.url(node().address)) as page:
        if before_load:
            page.beforeLoad(before_load)
            page.reload()
        page.evaluate(UNATTENDED)
        chat.log_in(page, user, PASSWORD.format(user), stays=True)
        yield page


@contextlib.contextmanager
def interrupted(page, sender):
    page.evaluate(DIE)
    wait_for("the connection's end", lambda: page.evaluate("asleep"), 60)
    yield
    people.sync(sender)
    page.evaluate(chat.WAKE)


def was_notified(page, *wanted):
    try:
        wait_for("notifications", lambda: page.evaluate("notified") == list(wanted), 60)
    except AssertionError:
        expect(False, "it notified", page.evaluate("notified"), "instead of", wanted)


@case
def a_message_notifies_and_keeps_its_time():
    nora, otto = chat.new_users(node(), "nora", "otto")
    wire, phone = (
        signed_in(node(), "otto"),
        signed_in(node(), "nora", has_presence=False),
    )
    wire.message(nora, "before the login")
    people.sync(wire)
    with page_of("nora") as page:
        chat.open_chat(page, otto)
        with interrupted(page, wire):
            number = wire.message(nora, "retracted")
            retraction = f"<retract xmlns='urn:xmpp:message-retract:1' id='{number}'/>"
            people.chat(wire, nora, f"{retraction}<store xmlns='urn:xmpp:hints'/>")
            wire.message(nora, "missed")
            wait_for("the archive", lambda: len(phone.archive()) == 4, 60)
            sent_by = page.evaluate("Date.now()")
        was_notified(page, "missed")
        expect(page.evaluate(LAST_TIME) <= sent_by, "it has the time of the resumption")


@case
def another_tab_does_not_notify_again():
    eve, _ = chat.new_users(node(), "eve", "fay")
    wire = signed_in(node(), "fay")
    with page_of("eve") as page:
        tab = page.new_tab(chat.url(node().address))
        tab.see(chat.READY, "")
        tab.evaluate(UNATTENDED)
        with interrupted(tab, wire):
            wire.message(eve, "first")
            was_notified(page, "first")
            wait_for("the end of the alert", lambda: page.evaluate(HAS_ALERTED), 60)
            page.evaluate(DIE)
            wait_for("the connection's end", lambda: page.evaluate("asleep"), 60)
            wire.message(eve, "second")
        was_notified(tab, "second")


@case
def calls_alert_despite_a_wrong_clock():
    cid, _ = chat.new_users(node(), "cid", "dan")
    wire = signed_in(node(), "dan")
    with page_of("cid", CLOCK_AHEAD) as page:
        with interrupted(page, wire):
            for action in ("propose", "retract"):
                people.chat(wire, cid, chat.signal(action, "given-up"))
            people.chat(wire, cid, chat.signal("propose", "ringing"))
        was_notified(page, "Missed call", "Incoming call")


@case
def a_new_subject_is_shown():
    ann, _ = chat.new_users(node(), "ann", "bob")
    wire = signed_in(node(), "bob")
    room = occupant.create(wire, "Owner", persistentroom=1, roomname="Plans")
    occupant.administrate(wire, room, f"affiliation='member' jid='{ann}'")
    with page_of("ann") as page:
        chat.open_room(page, "Plans")
        with interrupted(page, wire):
            people.chat(wire, room, "<subject>the launch</subject>", "groupchat")
        page.see("#messages", "The topic is now: the launch")


@case
def a_refused_receipt_is_no_failed_message():
    gus, _ = chat.new_users(node(), "gus", "hal")
    node().ctl("user", "link", "gus", "hal")
    wire = signed_in(node(), "hal")
    with page_of("gus") as page:
        wire.message(gus, "one", extra="<request xmlns='urn:xmpp:receipts'/>")
        receipt = wire.until(
            lambda e: e.tag == CLIENT + "message" and e.find("{*}received") is not None,
            60,
        )
        error = "<service-unavailable xmlns='urn:ietf:params:xml:ns:xmpp-stanzas'/>"
        stamp = "<delay xmlns='urn:xmpp:delay' stamp='2026-01-01T00:00:00Z'/>"
        people.chat(
            wire,
            receipt.get("from"),
            f"<error type='cancel'>{error}</error>{stamp}",
            "error",
            receipt.get("id"),
        )
        wire.message(gus, "two")
        was_notified(page, "one", "two")
        expect("not sent" not in str(page.texts(".toasts")), page.texts(".toasts"))


if __name__ == "__main__":
    sys.exit(cases.main(started.close))
