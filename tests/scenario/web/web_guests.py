#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Guests in the web client: the link's page, what a guest is offered, and what members see.

CHAT_SCREENSHOTS=FOLDER keeps the pictures."""

import contextlib
import datetime
import functools
import json
import pathlib
import sys
import uuid
from collections.abc import Iterator

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from peering.peers import peer
from server import PASSWORD, Server
from web import guest_link
from web import web_client as chat
from web.browser import Browser, Page
from web.guest_link import accept_on, invite_on

DETAILS, NOTICE = chat.button("Details"), "#guest-notice"
ENDED = "Your guest access has ended"
# Keeps the errors that the server sends, but not those of the account's empty nodes, and what the
# password manager is given.
RECORD = """{
  window.refusals = [];
  window.WebSocket = class extends WebSocket {
    constructor(...all) {
      super(...all);
      this.addEventListener("message", ({ data }) =>
        /^<[^>]* type=.error/.test(data) &&
        !/from=.guest-.*item-not-found/.test(data) && refusals.push(data));
    }
  };
  if (navigator.credentials)
    navigator.credentials.store = async ({ id, password }) => (window.kept = [id, password]);
}"""
LOSE_ANSWER = """{
  const send = fetch;
  window.fetch = async (url, options) => {
    const reply = await send(url, options);
    if (url.endsWith("accept")) throw new TypeError("lost");
    return reply;
  };
}; 0"""
started = contextlib.ExitStack()


@functools.cache
def browser() -> Browser:
    return started.enter_context(contextlib.closing(Browser()))


@functools.cache
def node() -> Server:
    return guest_link.allow(started.enter_context(contextlib.closing(Server())).start())


def new_user(at: Server) -> str:
    return chat.new_users(at, f"u{uuid.uuid4().hex[:8]}")[0]


@contextlib.contextmanager
def page_of(user: str, at: Server | None = None) -> Iterator[Page]:
    with browser().open_url(chat.url((at or node()).address)) as page:
        chat.log_in(page, user, PASSWORD.format(user.partition("@")[0]))
        yield page


@contextlib.contextmanager
def opened(link: str) -> Iterator[Page]:
    with browser().open_url("about:blank") as page:
        page.beforeLoad(RECORD)
        page.visit(link)
        yield page


def offered(page: Page, button: str) -> set[str]:
    page.click(button)
    page.see("[role=menuitem]", "")
    items = set(page.texts("[role=menuitem]"))
    page.keys("Escape")
    return items


def look(page: Page, name: str, selector: str, text: str = "") -> None:
    for width in (375, 1360):
        page.resize(width, 800)
        chat.look(page, f"guests-{name}-{width}", selector, text)


def is_open(link: str) -> bool:
    return guest_link.post(node(), "look", link).ok


def talk(owner: Page, guest: Page, address: str) -> None:
    chat.say(guest, "hello")
    owner.see("article:has(.tag:text-is('Guest')) .author", "Kim")
    owner.type("#composer", "@Ki")
    owner.click("#mentions .row:has-text('Kim (guest)')")
    owner.write("welcome")
    owner.keys("Enter")
    guest.see("article.is-mention", "welcome")
    chat.say(owner, "@Kim, also for you")
    guest.see("article.is-mention", "also for")
    chat.say(owner, "any news?")
    chat.act_on(guest, "any news?", "Reply")
    chat.say(guest, "thanks")
    owner.see("article:has(.quote)", "thanks")
    chat.act_on(guest, "any news?", "👍")
    owner.see(".reactions", "👍")
    file = node().folder / "offer.txt"
    file.write_text("our offer")
    chat.send_file(guest, file)
    expect(chat.download(owner, file.name) == chat.download(guest, file.name) == "our offer")
    guest.enter("#finder", "welcome")
    guest.see(".results li", "welcome")
    guest.type("#finder", "")
    owner.click(DETAILS)
    row = chat.row(address, "#members")
    owner.see(f"{row} .tag", "Guest")
    items = offered(owner, row)
    expect(items == {"Forbid to write", "Kick out", "Remove from the room", "Ban"}, items)
    chat.picture(owner, "guests-details")
    owner.click(DETAILS)


def expect_only_rooms(guest: Page) -> None:
    guest.click(DETAILS)
    look(guest, "members", "#members .row")
    absent = "#tab-contacts, [aria-label=New], #members [aria-haspopup=menu], button.author"
    expect(not guest.texts(absent), guest.texts(absent))
    items = offered(guest, chat.MORE) | offered(guest, "#me")
    refused = {"Add people", "Change my nickname", "Change the topic", "Invite a guest", "Guests"}
    expect(not items & (refused | {"Status message", "My guests"}), items)
    guest.click(DETAILS)
    chat.choose(guest, "#me", "Settings")
    look(guest, "settings", "dialog", "Change password")
    expect(guest.texts("dialog .account button") == ["Change password"])
    guest.keys("Escape")
    guest.click("#tab-mentions")
    guest.see(".results li", "welcome")
    guest.click("#tab-chats")
    expect(not guest.evaluate("refusals"), guest.evaluate("refusals"))


@case
def a_guest_accepts_and_works_in_the_room() -> None:
    with page_of(new_user(node())) as owner:
        chat.create_room(owner, "Falcon", is_private=True)
        chat.say(owner, "before the guest")
        chat.choose(owner, chat.MORE, "Invite a guest")
        look(owner, "invite", "dialog [name=day]")
        owner.click("dialog [type=submit]")
        look(owner, "link", "#copied")
        link = guest_link.copied(owner)
        with opened(link) as guest:
            look(guest, "accept", "#acceptance", "Falcon")
            expect("#" not in guest.evaluate("location.href") and is_open(link))
            guest.type("#name", "Kim")
            guest.enter("#password", "short")
            guest.see("[role=alert]", "The password is too short")
            expect(not owner.texts(NOTICE))
            guest.enter("#password", guest_link.PASSWORD)
            look(guest, "address", "dialog", "any XMPP app")
            address = guest_link.copied(guest)
            expect(guest.evaluate("kept") == [address, guest_link.PASSWORD])
            expect(guest_link.secret_of(link) not in json.dumps(chat.stored(guest)))
            owner.see(NOTICE, "Guests from outside")
            talk(owner, guest, address)
            look(owner, "member", NOTICE)
            look(guest, "room", NOTICE, "Your guest access ends on")
            expect("before the guest" not in guest.texts(chat.MESSAGE))
            expect_only_rooms(guest)


@case
def a_sponsor_extends_and_ends() -> None:
    heir = new_user(node())
    with page_of(new_user(node())) as owner, page_of(heir) as other:
        room = chat.create_room(owner, "Heron", [heir], is_private=True)
        link, unused = invite_on(owner), invite_on(owner, chat.MARKUP)
        chat.open_listed(other, room)
        expect("Invite a guest" not in offered(other, chat.MORE))
        with opened(link) as guest:
            address = accept_on(guest, "Kim")
            chat.choose(owner, "#me", "My guests")
            look(owner, "list", "#guests", chat.MARKUP)
            owner.click("#guests button:text-is('Revoke')")
            chat.submit(owner)
            owner.gone("#guests", chat.MARKUP)
            expect(not is_open(unused))
            day = datetime.datetime.now().astimezone() + datetime.timedelta(days=100)
            owner.click(chat.button("Extend: Kim"))
            owner.type("dialog [name=day]", f"{day:%F}")
            chat.submit(owner)
            owner.see("#guests", f"Access until {day:%B} {day.day}")
            guest.evaluate("dispatchEvent(new Event('focus'))")
            guest.see(NOTICE, f"{day:%b} {day.day}")
            node().ctl("room", "affiliate", room, heir, "owner")
            wait_for("the right", lambda: "Invite a guest" in offered(other, chat.MORE))
            chat.choose(other, chat.MORE, "Guests")
            other.click(chat.button("Take over: Kim"))
            chat.submit(other)
            other.click(chat.button("End the access: Kim"))
            chat.submit(other)
            other.see("#guests", "There are no guests")
            owner.gone(NOTICE, "")
            look(guest, "ended", "[role=alert]", ENDED)
            guest.reload()
            guest.enter("#address", address)
            guest.enter("#password", guest_link.PASSWORD)
            guest.see("[role=alert]", ENDED)


@case
def the_end_is_clear_to_a_page_with_only_a_token() -> None:
    with page_of(new_user(node())) as owner:
        chat.create_room(owner, "Wren", is_private=True)
        with opened(invite_on(owner)) as guest:
            address = accept_on(guest, "Kim")
            guest.reload()
            guest.see(NOTICE, "")
            node().ctl("guest", "end", address, "--yes")
            guest.see("[role=alert]", ENDED)


@case
def further_links_add_rooms_and_employees_spend_none() -> None:
    with page_of(new_user(node())) as owner:
        links = []
        for name in ("One", "Two", "Three"):
            chat.create_room(owner, name, is_private=True)
            links.append(invite_on(owner))
        owner.visit(links[0])
        look(owner, "employee", "dialog", "the link was not used")
        with opened(links[0]) as guest:
            address = accept_on(guest, "Kim")
            guest.visit(links[1])
            guest.press("dialog", "Join")
            guest.see(f"#conversation:has({chat.CURRENT}) h1", "Two")
            chat.log_out(guest)
            guest.visit(links[2])
            guest.click("#returning")
            chat.log_in(guest, address, guest_link.PASSWORD)
            guest.press("dialog", "Join")
            guest.see(f"#conversation:has({chat.CURRENT}) h1", "Three")
            expect(len(guest.texts("#conversations .row")) == len(links))
            chat.choose(guest, chat.MORE, "Leave the room")
            chat.submit(guest)
            guest.gone("#conversations .row", "Three")


@case
def a_lost_answer_locks_nobody_out() -> None:
    with page_of(new_user(node())) as owner:
        chat.create_room(owner, "Swift", is_private=True)
        link = invite_on(owner)
    with opened(link) as guest:
        guest.evaluate(LOSE_ANSWER)
        address = accept_on(guest, "Kim")
    with opened(link) as guest:  # another browser, which knows nothing but the link
        look(guest, "spent", "#invalid", "not valid any more")
        guest.press("#invalid", "Sign in")
        guest.press("#login", "Continue")
        guest.enter("#password", guest_link.PASSWORD)
        chat.choose(guest, "#me", "Settings")
        guest.press("dialog", "Change password")
        new = "daisies in the rain"
        fields = {"New password": new, "Repeat the new password": new}
        guest.fill(chat.DIALOG, {"Current password": guest_link.PASSWORD, **fields})
        guest.click(f"{chat.DIALOG} [type=submit]")
        guest.see("[role=alert]", "Your password was changed")
        chat.log_in(guest, address, new)


@case
def the_link_opens_in_korean_on_a_phone() -> None:
    with page_of(new_user(node())) as owner:
        chat.create_room(owner, "송골매", is_private=True)
        with opened(invite_on(owner)) as guest:
            guest.resize(375, 700)
            guest.choose("#language", "ko")
            chat.look(guest, "guests-accept-ko", "#acceptance", "게스트")
            accept_on(guest, "김민수")
            chat.say(guest, "안녕하세요")
            owner.see("article .author", "김민수")
            chat.look(guest, "guests-room-ko", NOTICE, "게스트 이용 기간")


@case
def a_member_at_a_peer_is_warned_at_once() -> None:
    other = started.enter_context(contextlib.closing(Server(name="other"))).start()
    peer(node(), other)
    colleague = new_user(other)
    with page_of(new_user(node())) as owner, page_of(colleague, other) as member:
        room = chat.create_room(owner, "Crane", [colleague], is_private=True)
        chat.open_listed(member, room)
        with opened(invite_on(owner)) as guest:
            accept_on(guest, "Kim")
            member.see(NOTICE, "Guests from outside")
            chat.say(guest, "hello")
            member.see("article:has(.tag:text-is('Guest'))", "hello")


if __name__ == "__main__":
    sys.exit(cases.main(started.close))
