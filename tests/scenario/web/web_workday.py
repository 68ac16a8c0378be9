#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The web client's status, read positions, group chats and tools, with the recommended values."""

import contextlib
import functools
import html
import pathlib
import random
import sys
from collections.abc import Iterator
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
import occupant
from cases import case, expect, wait_for
from messages import inbox
from messages.status_watcher import StatusWatcher
from server import DOMAIN, PASSWORD, Server
from web import web_client as chat
from web.browser import Browser
from web.web_client import MORE
from wire import CLIENT, Wire, signed_in

AN_HOUR_PASSES = "{ const { now } = Date; Date.now = () => now() + 3600e3; }; 0"
# The edge of a block stands for a line feed.
DISPLAYED = """[...document.querySelectorAll("article .text")].map(({ childNodes }) =>
  [...childNodes].map((one, at, all) => (at > 0 && [one, all[at - 1]].some(({ localName }) =>
    ["pre", "blockquote", "div"].includes(localName)) ? "\\n" : "") + one.textContent).join(""))"""
PIECES = (*"*_~`> \t<&'\"\\$@()a한😀", "\na", "\n>", "\n```", "https://a.test/", "</body>", "&amp;")
started = contextlib.ExitStack()


@functools.cache
def browser() -> Browser:
    return started.enter_context(contextlib.closing(Browser()))


@functools.cache
def node() -> Server:
    n1: Server = started.enter_context(contextlib.closing(Server())).start()
    return n1


@contextlib.contextmanager
def page_of(user: str) -> Iterator[Any]:
    with browser().open_url(chat.url(node().address)) as page:
        chat.log_in(page, user, PASSWORD.format(user), stays=True)
        yield page


def room_with(owner: Wire, member: str, name: str) -> str:
    room: str = occupant.create(owner, "Owner", persistentroom=1, roomname=name)
    occupant.administrate(owner, room, f"affiliation='member' jid='{member}'")
    return room


def post(wire: Wire, room: str, *texts: str) -> None:
    for text in texts:
        occupant.say(wire, room, text)
    wire.wait_message(texts[-1], 60)


def sees_results(page: Any, within: str, wanted: list[str]) -> None:
    try:
        wait_for("results", lambda: page.texts(f"{within} .excerpt") == wanted, 60)
    except AssertionError:
        shown, below = page.texts(f"{within} .excerpt"), page.texts(f"{within} ~ *")
        expect(False, "the results are", shown, "followed by", below, "instead of", wanted)


@case
def a_user_has_one_status() -> None:
    sara, _ = chat.new_users(node(), "sara", "theo")
    node().ctl("user", "link", "sara", "theo")
    watcher = StatusWatcher(node(), "theo", sara)

    def all_see(status: str, *pages: Any) -> None:
        wait_for(status, lambda: watcher.status() == status, 25)
        for one in pages:
            one.see("#me .state", status)

    with page_of("sara") as page:
        tab = page.new_tab(chat.url(node().address))
        chat.set_status(page, "Do Not Disturb")
        all_see("Do Not Disturb", page, tab)
        tab.evaluate(chat.SLEEP)
        tab.see("#app[data-ready=false]", "")
        for status in ("Available", "Away", "Available"):
            chat.set_status(page, status)
            all_see(status, page)
        tab.evaluate(chat.WAKE)
        all_see("Available", page, tab)
        for one in (page, tab):
            one.evaluate(AN_HOUR_PASSES)
        all_see("Away", page, tab)
        tab.keys("Shift")
        wait_for("both", lambda: all(e.find("{*}idle") is None for e in watcher.resources()), 60)
        page.reload()
        all_see("Available", page, tab)
        expect(watcher.departures == 0, "a reload showed her as offline")
        tab.close_tab()
        wait_for("the end of its session", lambda: len(watcher.resources()) == 1, 25)

        phone = signed_in(node(), "sara")
        phone.send("<presence><show>dnd</show></presence>")
        all_see("Do Not Disturb", page)
        chat.set_status(page, "Away")
        page.see(".toasts", "Another of your devices")
        phone.leave()
        chat.choose(page, "#me", "Status message")
        page.enter("dialog [name=status]", "Lunch")
        chat.set_status(page, "Available")
        page.reload()
        page.see(chat.READY, "")
        chat.set_status(page, "Away · Lunch")
        all_see("Away", page)
        expect(watcher.resources()[0].findtext(CLIENT + "status") == "Lunch", "no text")


@case
def only_what_was_shown_is_read() -> None:
    rita, _ = chat.new_users(node(), "rita", "uwe")
    uwe, phone = signed_in(node(), "uwe"), signed_in(node(), "rita")
    room = room_with(uwe, rita, "Backlog")
    texts = [f"line {n}" + ", @Rita" * (n in {120, 250}) + " @ritas" * (n == 2) for n in range(300)]
    post(uwe, room, *texts)

    def read_to_the_end_of_the_screen() -> int:
        count = texts.index(page.evaluate(chat.ON_SCREEN)[-1]) + 1
        page.see(f"{chat.row(room)} {chat.button(f'Unread: {300 - count}')}", "")
        expect(inbox.unread(phone)[room] == 300 - count, inbox.unread(phone))
        return count

    with page_of("rita") as page:
        chat.open_listed(page, room)
        expect(page.evaluate(chat.ON_SCREEN)[0] == texts[0], page.evaluate(chat.ON_SCREEN))
        expect(not page.texts(".is-mention"), page.texts(".is-mention"))
        read_to_the_end_of_the_screen()
        page.evaluate("document.querySelector('#messages').scrollBy(0, 300)")
        count = read_to_the_end_of_the_screen()
        page.reload()
        page.see(f"{chat.CURRENT} .divider.new + article", texts[count])
        count = read_to_the_end_of_the_screen()
        for number in (120, 250):
            page.click(".to-mention")
            page.see(f"{chat.CURRENT} .is-target.is-mention", texts[number])
        page.click(".to-unread")
        page.see(".divider.new + article", texts[count])
        page.click(".to-newest")
        wait_for("the position", lambda: inbox.unread(phone)[room] == 0, 60)

        page.click("#tab-mentions")
        post(uwe, room, "margaritas", "@RITA?")
        page.see(".is-mention", "@RITA?")
        expect("margaritas" not in str(page.texts(".is-mention")), page.texts(".is-mention"))
        sees_results(page, "#mention-list", ["@RITA?", texts[250], texts[120]])
        page.click("#mention-list li:last-child .row")
        page.see(f"{chat.CURRENT} .is-target", texts[120])
        chat.act_on(page, texts[121], "More")
        page.click("[role=menuitem]:text-is('Mark as unread')")
        page.see(".welcome", "")
        page.reload()
        page.see(f"{chat.row(room)} .marked", "")
        chat.open_listed(page, room)
        expect(texts[121] in page.evaluate(chat.ON_SCREEN), page.evaluate(chat.ON_SCREEN))
        page.gone(".marked", "")


@case
def a_reload_keeps_announcements_and_receipts() -> None:
    vera, will = chat.new_users(node(), "vera", "will")
    node().ctl("announce", "send", "Welcome back", "--daily")
    with page_of("vera") as page, page_of("will") as other:
        node().ctl("announce", "send", "from 22:00 to 23:00", "--subject", "Mail is down")
        for _ in range(2):
            page.see(f"{chat.row(DOMAIN)}:has({chat.button('Unread: 2')})", "Mail is down")
            page.reload()
        chat.open_listed(page, DOMAIN)
        chat.has_once(page, ["Welcome back", "from 22:00 to 23:00"])
        page.see(".subject", "Mail is down")
        chat.open_chat(page, will)
        chat.say(page, "first")
        chat.open_listed(other, vera)
        page.see(".progress", "Read")
        chat.log_out(page)
        chat.log_in(page, vera, PASSWORD.format("vera"))
        chat.open_listed(page, will)
        page.see(".progress", "Read")
        page.see(f"{chat.row(DOMAIN)}:not(.is-unread)", "Mail is down")
        chat.open_listed(other, DOMAIN)
        chat.say(page, "second")
        for _ in range(2):
            page.see(".progress", "Delivered")
            page.reload()
    node().ctl("announce", "send", "", "--daily")


@case
def reading_is_as_private_as_the_status() -> None:
    petra, quinn = chat.new_users(node(), "petra", "quinn")
    sender, phone = signed_in(node(), "quinn"), signed_in(node(), "petra")
    node().ctl("setting", "set", "presence.temporary", "false")
    try:
        with page_of("petra") as page:
            sender.send(f"<message to='{petra}' type='chat' id='1'><body>There?</body></message>")
            chat.open_listed(page, quinn)
            wait_for("the position", lambda: inbox.unread(phone)[quinn] == 0, 60)
            expect("read" not in inbox.entry(sender, petra), "the sender sees the position")
    finally:
        node().ctl("setting", "set", "presence.temporary", "true")


@case
def a_group_chat_notifies_and_its_owner_leaves() -> None:
    _, yves = chat.new_users(node(), "xena", "yves")
    phone = signed_in(node(), "yves")
    with page_of("xena") as page, page_of("yves") as other:
        other.evaluate(chat.RECORD_NOTIFICATIONS)
        other.evaluate("void (document.hasFocus = () => false)")
        chat.open_chat(page, yves)
        chat.choose(page, MORE, "Start a group chat")
        chat.submit(page)
        wait_for("the invitation", lambda: "invites you" in str(other.evaluate("notified")), 60)
        room = inbox.entries(phone)[0]["jid"]
        chat.open_listed(other, room)
        chat.say(page, "urgent")
        wait_for("the message", lambda: other.evaluate("notified")[1:] == ["urgent"], 60)
        chat.set_level(other, "mentions")
        keys = "<encrypted xmlns='urn:xmpp:omemo:2'><header sid='1'/></encrypted>"
        xena = signed_in(node(), "xena")
        xena.send(f"<message to='{yves}' type='chat'>{keys}</message>")
        phone.until(lambda e: e.find("{*}encrypted") is not None, 60)
        for text in ("small talk", "@yves?"):
            chat.say(page, text)
        wait_for("the mention", lambda: other.evaluate("notified")[2:] == ["@yves?"], 60)
        expect(sum(inbox.unread(phone).values()) == 3, inbox.unread(phone))
        chat.choose(page, MORE, "Leave the room")
        chat.submit(page)
        page.gone(chat.row(room), "")
        expect(not inbox.entry(xena, room), "she is still in it")
        expect(inbox.entry(phone, room)["affiliation"] == "owner", inbox.entry(phone, room))


@case
def one_search_covers_all_and_a_result_is_forwarded() -> None:
    zoe, abel, *others = chat.new_users(node(), "zoe", "abel", *(f"extra{n}" for n in range(45)))
    wire, phone = signed_in(node(), "abel"), signed_in(node(), "zoe")
    rooms = [room_with(wire, zoe, f"Topic {letter}") for letter in "ABCDEF"]
    texts = [f"budget {n}" for n in range(35)]
    for number, text in enumerate(texts):
        if number % 7 == 6:
            wire.message(zoe, text)
            phone.wait_message(text)
        else:
            fillers = (f"filler {n}" for n in range(250 * (number == 28)))  # more than one scan
            post(wire, rooms[number % 7], text, *fillers)
    with page_of("zoe") as page:
        page.type("#finder", "budget")
        page.click("#find-messages")
        page.click("#sidebar .more")
        sees_results(page, "#found-messages", texts[::-1])
        page.click("#found-messages .row")
        chat.act_on(page, texts[-1], "More")
        page.click("[role=menuitem]:text-is('Forward')")
        chat.pick(page, "Topic B", "abel")
        page.type("dialog [name=comment]", "See this")
        chat.submit(page)
        forwarded = f"See this\n> Forwarded from {abel}\n> {texts[-1]}"
        kinds = {wire.wait_message(forwarded, 60).get("type") for _ in range(2)}
        expect(kinds == {"chat", "groupchat"}, kinds)

        chat.choose(page, MORE, "Add to favourites")
        for jid in others:  # they fill the first page
            phone.message(jid, "hello")
        wait_for("the favourite", lambda: inbox.entry(phone, abel).get("favourite"), 60)
        chat.open_chat(page, others[-1])
        page.see(chat.MESSAGE, "hello")
        page.reload()
        page.see(f"{chat.row(abel, '#conversations li:first-child')} .favourite", "")


@case
def namesakes_teams_and_directory_groups() -> None:
    n1, names = node(), [f"e{n}" for n in range(6)]
    jids = chat.new_users(node(), *names, "lead")
    departments = ("영업", "개발", "개발", "인사", "재무", "법무")
    for name, department in zip(names, departments, strict=True):
        n1.ctl("user", "update", name, "--display-name", "김민수", "--department", department)
    n1.ctl("team", "join", "sales", *names[:3])
    n1.ctl("contact-group", "add", "sales", "--open")
    n1.ctl("room", "add", "sales", "lead", "--team", "sales")
    room, wire = f"sales@{occupant.SERVICE}", signed_in(n1, "e1")
    occupant.entered(wire, room, "e1")
    post(wire, room, "from another client")
    with page_of("e0") as page:
        chat.open_listed(page, room)
        page.see("article .author", "김민수")
        page.click(chat.button("Details"))
        page.see("#panel", "Members · 4")
        chat.choose(page, MORE, "Leave the room")
        page.see(".toasts", "through your team")
    with page_of("lead") as page:
        chat.choose(page, chat.button("New"), "Add a contact")
        page.type("#picker", "김민수")
        wait_for("six", lambda: len(set(page.texts("#offered small"))) == len(names), 60)
        page.type("#picker", "김민수 개발")
        wanted = [f"{jid} · 개발" for jid in jids[1:3]]
        wait_for("two", lambda: sorted(page.texts("#offered small")) == wanted, 60)
        page.keys("Escape")
        page.click("#tab-contacts")
        chat.choose(page, chat.button("New"), "Add a directory group")
        page.type("dialog input", "sal")
        page.click("#directory-groups .row:has-text('Add')")
        page.see(chat.row(jids[1], "#contacts"), "Available")
        page.click("#directory-groups .row:has-text('Remove')")
        page.gone("#contacts .row", "")


@case
def any_text_is_displayed_and_sent_whole() -> None:
    pia, olaf = chat.new_users(node(), "pia", "olaf")
    wire, seed = signed_in(node(), "olaf"), random.randrange(1 << 32) if cases.is_long else 1
    print(f"# seed {seed}")
    draw = random.Random(seed)
    texts = ["".join(draw.choices(PIECES, k=1 + n % 30)).strip() or "a" for n in range(200)]
    with page_of("pia") as page:
        chat.open_chat(page, olaf)
        for text in texts[:15]:
            chat.say(page, text)
            wire.wait_message(text, 60)
        page.gone(".is-unsent", "")  # such a message stays below those that arrive
        for text in texts[15:]:
            wire.message(pia, html.escape(text))
        wait_for("all messages", lambda: len(page.evaluate(DISPLAYED)) == len(texts), 60)
        for text, shown in zip(texts, page.evaluate(DISPLAYED), strict=True):
            expect(shown == text, repr(text), "is shown as", repr(shown))


if __name__ == "__main__":
    sys.exit(cases.main(started.close))
