#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Calls between Chromium, Firefox and Dino, in which each side adds and removes video."""

import contextlib
import functools
import itertools
import pathlib
import sys
from collections.abc import Iterator, Sequence
from typing import Any, TypeVar

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect, wait_for
from desk import Desk
from network import Network
from release import debian_13
from server import DOMAIN, PASSWORD, ROOT, Server
from web import web_client as chat
from web.browser import Browser, Page
from web.call_parties import BROWSER_OPTIONS, CAMERA, DEVICES, LIMIT_S, SCREEN, DinoParty, WebParty

CALLER, CALLEE = 0, 1
# What each side begins with, and the sources that are then turned on or off, in this order.
# The first picture of a voice call adds the video content, so each side and source is first once.
CALLS = [
    ((None, None), [(CALLEE, CAMERA), (CALLER, CAMERA), (CALLEE, CAMERA), (CALLER, CAMERA)]),
    ((None, None), [(CALLER, CAMERA), (CALLER, CAMERA), (CALLEE, CAMERA), (CALLER, CAMERA)]),
    ((None, None), [(CALLEE, SCREEN), (CALLER, SCREEN), (CALLEE, SCREEN), (CALLER, SCREEN)]),
    ((None, None), [(CALLER, SCREEN), (CALLEE, CAMERA), (CALLER, SCREEN), (CALLEE, CAMERA)]),
    ((CAMERA, CAMERA), [(CALLER, SCREEN), (CALLEE, SCREEN), (CALLER, SCREEN), (CALLEE, SCREEN)]),
    ((SCREEN, None), [(CALLEE, CAMERA), (CALLER, SCREEN), (CALLEE, CAMERA)]),
]
LANGUAGES = ROOT / "node/xmpp/web/chat/languages"
PROGRAMS = {"chromium": "chromium", "firefox": "firefox-esr"}
# While `failing` names a method of the connection, it rejects a description with video once.
FAIL_ONCE = """for (const name of ["setLocalDescription", "setRemoteDescription"]) {
  const { prototype } = RTCPeerConnection;
  const method = prototype[name];
  prototype[name] = async function (description) {
    const hasVideo = /m=video [1-9]/.test(description?.sdp ?? this.remoteDescription?.sdp);
    if (window.failing !== name || !hasVideo) return method.call(this, description);
    window.failing = "";
    throw new Error("a fault of the test");
  };
}; 0"""
# A headless browser has no desktop. `notices` has the open notifications by their tags, and `tones`
# the frequencies that were played. The page is in the background.
RECORD_ALERTS = """{
  Object.assign(window, { notices: {}, tones: [] });
  document.hasFocus = () => false;
  window.Notification = class {
    static permission = "granted";
    constructor(title, { tag, body, silent }) {
      notices[tag] = { title, body, silent };
      this.close = () => delete notices[tag];
    }
  };
  window.OscillatorNode = class extends OscillatorNode {
    constructor(context, options) { super(context, options); tones.push(options.frequency); }
  };
}; 0"""
RINGBACK_HZ = 425
IS_RINGING = "navigator.locks.query().then(({ held }) => held.some(({ name }) => name === 'ring'))"
Party = WebParty | DinoParty
AnyParty = TypeVar("AnyParty", WebParty, DinoParty)
started = contextlib.ExitStack()
numbers = itertools.count(1)


@functools.cache
def network() -> Network:
    """Browsers gather no candidates on loopback. The default route ends at the bridge."""
    own = started.enter_context(contextlib.closing(Network()))
    own.at(own.clients, "ip", "route", "add", "default", "dev", "eth0")
    return own


def among_clients() -> list[str]:
    return network().inside(next(iter(network().places)))


@functools.cache
def node() -> Server:
    return started.enter_context(contextlib.closing(Server(network=network()))).start()


@functools.cache
def browser(client: str) -> Browser:
    own = Browser(among_clients(), BROWSER_OPTIONS, PROGRAMS[client])
    return started.enter_context(contextlib.closing(own))


@contextlib.contextmanager
def web_party(client: str, user: str) -> Iterator[WebParty]:
    with browser(client).open_url(chat.url(node().address)) as page:
        chat.log_in(page, f"{user}@{DOMAIN}", PASSWORD.format(user), stays=True)
        with described(WebParty(page, f"{user}@{DOMAIN}")) as own:
            yield own


@functools.cache
def dino_root() -> str:
    """Debian 12's Dino 0.4 fails its DTLS handshake if media arrive before the last message."""
    return started.enter_context(debian_13.desktop(*DinoParty.packages))


@contextlib.contextmanager
def dino_party(user: str, contact: str) -> Iterator[DinoParty]:
    with (
        contextlib.closing(Desk(node(), dino_root(), among_clients())) as desk,
        described(DinoParty(desk, user, f"{contact}@{DOMAIN}")) as own,
    ):
        yield own


@contextlib.contextmanager
def described(party: AnyParty) -> Iterator[AnyParty]:
    try:
        yield party
    except AssertionError as error:
        error.add_note(party.describe())
        raise


def new_users(*clients: str) -> list[str]:
    """The first is a contact of each other one."""
    users = [f"{client}{next(numbers)}" for client in clients]
    node().add_users(*users)
    for user in users[1:]:
        node().ctl("user", "link", users[0], user)
    return users


@contextlib.contextmanager
def parties(*clients: str) -> Iterator[list[WebParty]]:
    with contextlib.ExitStack() as stack:
        users = new_users(*clients)
        yield [stack.enter_context(web_party(*one)) for one in zip(clients, users, strict=True)]


@contextlib.contextmanager
def pair_of(*clients: str) -> Iterator[Sequence[Party]]:
    if "dino" not in clients:
        with parties(*clients) as pair:
            yield pair
        return
    (client,) = set(clients) - {"dino"}
    user, dino_user = new_users(client, "dino")
    with web_party(client, user) as web, dino_party(dino_user, user) as dino:
        chat.sees_state(web.page, dino.jid, "Available")
        yield [dino, web] if clients[CALLER] == "dino" else [web, dino]


def media_arrive(pair: Sequence[Party], sent: list[set[str]]) -> None:
    """A screen takes the place of the camera."""
    for receiver, sources in zip(pair, reversed(sent), strict=True):
        receiver.sees(next((one for one in (SCREEN, CAMERA) if one in sources), None))
    for receiver in pair:
        receiver.hears()


def connect(caller: Party, callee: Party) -> None:
    caller.call(callee.jid)
    callee.answer()
    media_arrive([caller, callee], [set(), set()])


def end(ender: Party, other: Party) -> None:
    ender.hang_up()
    for one in (ender, other):
        one.has_ended()


def make_call(clients: Sequence[str], pair: Sequence[Party], number: int) -> None:
    """A side leaves out the sources that it does not have."""
    first, steps = CALLS[number]
    sent = [set(pair[side].sources).intersection([first[side]]) for side in (CALLER, CALLEE)]
    print(f"# call {number} begins with {first}", flush=True)
    pair[CALLER].call(pair[CALLEE].jid, next(iter(sent[CALLER]), None))
    if clients[CALLEE] == "dino" and sent[CALLER]:
        sent[CALLEE] = {CAMERA}  # it has no other way to answer a video call
    pair[CALLEE].answer(bool(sent[CALLEE]))
    media_arrive(pair, sent)
    possible = [(side, source) for side, source in steps if source in pair[side].sources]
    is_added_by_browser = not any(sent) and clients[possible[0][0]] != "dino"
    for side, source in possible:
        # Dino 0.5 closes its own camera if it joins a video that the other side has added.
        if not (is_added_by_browser and clients[side] == "dino"):
            sent[side] ^= {source}
            print(f"#   {clients[side]} sends {sorted(sent[side])}", flush=True)
            pair[side].toggle(source)
            media_arrive(pair, sent)
    end(pair[number % 2], pair[1 - number % 2])


def make_calls(*clients: str) -> None:
    """Dino starts anew for each call, because 0.4 miscounted the uses of its camera after one."""
    rows = range(len(CALLS))
    for together in [[one] for one in rows] if "dino" in clients else [list(rows)]:
        with pair_of(*clients) as pair:
            for number in together:
                make_call(clients, pair, number)


for both in itertools.permutations([*PROGRAMS, "dino"], 2):
    one_case = functools.partial(make_calls, *both)
    one_case.__name__ = "_calls_".join(both)
    case(one_case)


@case
def a_failed_addition_of_video_leaves_the_call_and_can_be_repeated() -> None:
    with parties("chromium", "firefox") as pair:
        for one in pair:
            one.page.evaluate(FAIL_ONCE)
        for adder, other in (pair, reversed(pair)):
            for failing, method in (
                (other, "setRemoteDescription"),  # the offer
                (other, "setLocalDescription"),  # the answer
                (adder, "setRemoteDescription"),  # the answer, which the other side has applied
            ):
                print(f"# {adder.jid} adds, and {method} fails at {failing.jid}", flush=True)
                connect(*pair)
                failing.page.evaluate(f"window.failing = '{method}'")
                adder.toggle(CAMERA)
                wait_for(
                    "the fault", functools.partial(failing.page.evaluate, "undone.length"), LIMIT_S
                )
                adder.page.see(f"#call {chat.button('Camera')}[aria-pressed=false]", "")
                adder.page.see(".toasts", "cannot add video")
                media_arrive(pair, [set(), set()])
                expect(len(failing.page.evaluate("undone.splice(0)")) == 1)
                adder.toggle(SCREEN)
                media_arrive([adder, other], [{SCREEN}, set()])
                other.toggle(CAMERA)
                media_arrive([adder, other], [{SCREEN}, {CAMERA}])
                end(adder, other)


def peek(page: Page, expression: str) -> Any:
    """Unlike evaluate(), it does not count as a user's gesture."""
    answer = page.devtools("Runtime.evaluate", {"expression": expression, "returnByValue": True})
    return answer["result"].get("value")


def is_notified(page: Page, tag: str, **wanted: object) -> None:
    def is_shown() -> bool:
        notice = peek(page, "notices").get(tag)
        return bool(notice) and wanted.items() <= notice.items()

    try:
        wait_for(f"notification {wanted}", is_shown, LIMIT_S)
    except AssertionError as error:
        error.add_note(str(peek(page, "notices")))
        raise


def name_of(one: Party) -> str:
    return one.jid.partition("@")[0]


def say(sender: WebParty, recipient: WebParty, text: str) -> None:
    chat.open_chat(sender.page, recipient.jid)
    chat.say(sender.page, text)


@case
def a_call_needs_no_microphone() -> None:
    with parties("chromium", "chromium") as (caller, callee):
        for lacking in ([caller], [callee], [caller, callee]):
            for one in (caller, callee):
                one.page.evaluate(f"hasMicrophone = {int(one not in lacking)}")
            caller.call(callee.jid)
            callee.answer()
            for one, other in ((caller, callee), (callee, caller)):
                if one in lacking:
                    one.page.see(".toasts", "No microphone was found")
                    other.page.see("#call", "Their microphone is off")
                else:
                    other.hears()
            lacking[0].toggle(SCREEN)
            (callee if lacking[0] is caller else caller).sees(SCREEN)
            lacking[0].toggle(SCREEN)
            for one in lacking:  # it is plugged in
                one.page.evaluate("hasMicrophone = true")
                one.page.press("#call", "Microphone")
            media_arrive([caller, callee], [set(), set()])
            for one in (caller, callee):
                one.page.see("#call", "Connected")
            end(caller, callee)


@case
def a_screen_is_shared_without_a_call_and_hides_notifications() -> None:
    with parties("chromium", "chromium", "chromium") as (sharer, viewer, writer):
        sharer.page.evaluate(RECORD_ALERTS)
        for one in (sharer, viewer):
            one.page.evaluate("hasMicrophone = false")
        sharer.call(viewer.jid, SCREEN)
        viewer.answer()
        viewer.sees(SCREEN)
        sharer.page.see("#call", "You are sharing your screen")
        say(writer, sharer, "a secret")
        is_notified(sharer.page, writer.jid, title="New message", body="")
        writer.call(sharer.jid)
        is_notified(sharer.page, "call", title="Incoming call", body="")
        writer.hang_up()
        sharer.page.gone("#next-call", "")
        sharer.page.press(".heading", "Share the screen")
        viewer.sees(None)
        notices = peek(sharer.page, "Object.values(notices)")
        expect(name_of(writer) not in str(notices), notices)
        say(writer, sharer, "no secret")
        is_notified(sharer.page, writer.jid, title=writer.jid, body="no secret")
        end(viewer, sharer)


@case
def a_second_caller_waits_and_a_third_is_refused() -> None:
    with parties(*["chromium"] * 4) as (callee, first, second, third):
        for one in (callee, second):
            one.page.evaluate(RECORD_ALERTS)
        connect(first, callee)

        def wait_in_line() -> None:
            second.call(callee.jid)
            second.page.see("#call", "On another call")
            callee.page.see("#next-call", name_of(second))
            wait_for("silence", lambda: not second.page.evaluate(IS_RINGING), LIMIT_S)

        wait_in_line()
        is_notified(callee.page, "call", title=second.jid, body="Incoming call")
        third.call(callee.jid)
        third.page.see(".toasts", "is busy")
        third.has_ended()
        is_notified(callee.page, third.jid, body="Missed call")
        callee.page.press("#next-call", "Decline")
        second.page.see(".toasts", "is busy")
        second.has_ended()

        wait_in_line()
        second.hang_up()
        callee.page.gone("#next-call", "")
        is_notified(callee.page, second.jid, body="Missed call")
        media_arrive([first, callee], [set(), set()])

        wait_in_line()
        callee.page.press("#next-call", "Hang up and answer")
        first.has_ended()
        media_arrive([second, callee], [set(), set()])

        third.call(callee.jid)
        callee.page.see("#next-call", name_of(third))
        second.hang_up()  # the waiting call now rings
        callee.page.gone("#next-call", "")
        callee.answer()
        media_arrive([third, callee], [set(), set()])
        end(callee, third)


@case
def an_offline_callee_gives_no_ringback_tone() -> None:
    with parties("chromium") as (caller,):
        node().add_users("absent")
        node().ctl("user", "link", name_of(caller), "absent")
        caller.page.evaluate(RECORD_ALERTS)
        caller.call(f"absent@{DOMAIN}")
        caller.page.see("#call", "Offline")
        expect(not caller.page.evaluate(IS_RINGING), "the ringback tone plays")
        with web_party("chromium", "absent") as callee:
            callee.page.see("#call", "Incoming call")
            wait_for("ringback", lambda: RINGBACK_HZ in caller.page.evaluate("tones"), LIMIT_S)
            end(caller, callee)


@case
def a_missed_call_leaves_a_notification_and_the_shortcut_answers() -> None:
    with parties("chromium", "chromium") as (caller, callee):
        callee.page.evaluate(RECORD_ALERTS)
        caller.call(callee.jid)
        is_notified(callee.page, "call", title=caller.jid, body="Incoming call", silent=True)
        expect(callee.page.evaluate(IS_RINGING), "no ring tone")
        end(caller, callee)
        is_notified(callee.page, caller.jid, title=caller.jid, body="Missed call")
        callee.page.see(f"{chat.row(caller.jid)} .unread", "1")
        expect(list(peek(callee.page, "notices")) == [caller.jid], peek(callee.page, "notices"))

        chat.open_chat(callee.page, caller.jid)
        callee.page.type("#composer", "a draft")
        caller.call(callee.jid)
        callee.page.see("#call", "Incoming call")
        callee.page.keys("Alt+Shift+A")
        media_arrive([caller, callee], [set(), set()])
        draft = callee.page.evaluate("document.querySelector('#composer').value")
        expect(draft == "a draft", draft)
        end(callee, caller)


@case
def a_tab_that_was_never_clicked_lets_its_notifications_sound() -> None:
    with parties("chromium", "chromium") as (caller, callee):
        callee.page.beforeLoad(RECORD_ALERTS)
        callee.page.visit("about:blank")
        tab = callee.page.new_tab(chat.url(node().address))
        wait_for("the login", lambda: peek(tab, f"!!document.querySelector('{chat.READY}')"), 60)
        peek(tab, "document.hasFocus = () => true")
        say(caller, callee, "good morning")
        is_notified(tab, caller.jid, body="good morning", silent=False)
        caller.call(callee.jid)
        is_notified(tab, "call", body="Incoming call", silent=False)
        expect(not peek(tab, "navigator.userActivation.hasBeenActive"), "the tab was activated")
        expect(not peek(tab, "tones"), "the page has played")
        WebParty(tab, callee.jid).answer()
        caller.hears()
        caller.hang_up()


@case
def the_bars_in_each_language() -> None:
    languages = {"en", "ko", "de"} & {file.stem for file in LANGUAGES.glob("*.json")}
    for language in sorted(languages):
        with parties(*["chromium"] * 3) as (callee, first, second):
            for one in (callee, second):
                one.page.evaluate(f"localStorage.language = '{language}'")
                one.page.reload()
                one.page.see(f"html[lang={language}] {chat.READY}", "")
                one.page.evaluate(DEVICES)
            chat.open_chat(second.page, callee.jid)
            chat.open_chat(callee.page, first.jid)
            first.call(callee.jid, SCREEN)
            callee.page.see("#call .primary", "")
            chat.look_in_language(callee.page, "call-incoming")
            callee.page.click("#call .primary")
            callee.sees(SCREEN)
            second.page.click(".heading button:has(.lucide-phone)")
            callee.page.see("#next-call", "")
            chat.look_in_language(callee.page, "call-waiting")
            chat.look_in_language(second.page, "call-busy")
            callee.page.see("#next-call", "")


if __name__ == "__main__":
    with started:
        sys.exit(cases.main())
