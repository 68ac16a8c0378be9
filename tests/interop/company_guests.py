#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A guest of the example company, which allows only single sign-on. From outside, the guest
accepts in Chromium at the public URL, and then also uses Gajim."""

import contextlib
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect, wait_for
from company.company_sso import turn_passwords_off
from company.deployment import DOMAIN, STAFF_DOMAIN, Company
from desk import Desk
from login import keycloak
from web import guest_link
from web import web_client as chat
from web.browser import Browser, Page

URL = f"https://chat.{DOMAIN}/chat/"
LIMIT_S = 90
started = contextlib.ExitStack()


def open_on(company: Company, machine: str, url: str) -> Page:
    browser = started.enter_context(contextlib.closing(Browser(company[machine].inside)))
    return browser.open_url(url)


def use_gajim(company: Company, address: str, room: str, owner: Page) -> None:
    """Gajim gets only the address and the password. The bookmark leads it into the room."""
    with company["outside"].entered():
        desk = started.enter_context(contextlib.closing(Desk()))
        desk.start_gajim("kim", address, guest_link.PASSWORD, {room: "groupchat"})
        command = ("gajim-remote", "send_groupchat_message", room, "from Gajim", "kim")

        def is_heard() -> bool:
            desk.run("kim", *command).wait(LIMIT_S)
            return "from Gajim" in owner.texts(chat.MESSAGE)

        wait_for("Gajim's message", is_heard, LIMIT_S)
    chat.say(owner, "to Gajim")
    wait_for("the answer in Gajim", lambda: desk.gajim_has("kim", "to Gajim", room), LIMIT_S)
    expect(not desk.gajim_has("kim", "before the guest", room))


@case
def a_guest_needs_only_the_link() -> None:
    company = started.enter_context(Company("balancer"))
    turn_passwords_off(company)
    company["im1"].ctl("setting", "set", "guests.inviters", "owners")
    with open_on(company, "you", URL) as owner:
        owner.enter("#address", f"ivan@{STAFF_DOMAIN}")
        keycloak.log_in(owner, "ivan")
        owner.see(chat.READY, "")
        room = chat.create_room(owner, "Falcon", is_private=True)
        chat.say(owner, "before the guest")
        link = guest_link.invite_on(owner, "Kim of Acme")
        expect(link.startswith(f"{URL}#guest="), link)
        with open_on(company, "outside", link) as guest:
            address = guest_link.accept_on(guest, "Kim")
            chat.say(guest, "from Chromium")
            owner.see("article:has(.tag:text-is('Guest'))", "from Chromium")
            chat.log_out(guest)
            chat.log_in(guest, address, guest_link.PASSWORD)
            chat.open_listed(guest, room)
            use_gajim(company, address, room, owner)
            guest.see(chat.MESSAGE, "to Gajim")
            expect(guest.hosts() == [f"chat.{DOMAIN}"], guest.hosts())
            expect("before the guest" not in guest.texts(chat.MESSAGE))
    expect(guest_link.secret_of(link) not in company.balancer.log.read_text())


if __name__ == "__main__":
    sys.exit(cases.main(started.close))
