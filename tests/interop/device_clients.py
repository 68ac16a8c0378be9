#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""One login on every device of the example company. With single sign-on only, a user logs in to
the web client at Keycloak, and makes device passwords for Dino, go-sendxmpp and baresip."""

import contextlib
import functools
import os
import pathlib
import sqlite3
import subprocess
import sys
import types

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect, wait_for
from company.company_site import ADDRESSES, host
from company.company_sso import turn_passwords_off
from company.deployment import ADMIN_PASSWORD, STAFF_DOMAIN, Company
from console.console_page import log_in
from desk import NOBODY, Desk
from login import keycloak
from sip.sip_site import records
from sip.softphone import Baresip
from telephony.provisioning import ctl_json
from web import web_client as chat
from web.browser import Browser

IVAN, JUDY = f"ivan@{STAFF_DOMAIN}", f"judy@{STAFF_DOMAIN}"
LIMIT_S, END_S = 90, 5
SECTION = "#device-passwords"
started = contextlib.ExitStack()


@functools.cache
def site():
    """ivan has logged in to the web client at im1. judy's session is older than the rule."""
    company = started.enter_context(Company("witness"))
    colleague = company.client("slixmpp", "judy")
    turn_passwords_off(company)
    browser = started.enter_context(contextlib.closing(Browser(company["you"].inside)))
    page = browser.open_url(chat.url(host("im1")))
    page.enter("#address", IVAN)
    keycloak.log_in(page, "ivan")
    page.see(chat.READY, "")
    chat.choose(page, "#me", "Settings")
    page.see("dialog", "Your password is managed by your organization")
    return types.SimpleNamespace(company=company, page=page, browser=browser, colleague=colleague)


def ctl(*arguments):
    return site().company["im1"].ctl(*arguments)


def make(label, protocol="xmpp"):
    page = site().page
    page.click(f"{SECTION} button:text-is('New device password')")
    page.type("dialog [name=label]", label)
    page.evaluate(f"void (document.querySelector('dialog [name=protocol]').value = '{protocol}')")
    chat.look(page, "device-password-new", "dialog [name=label]")
    page.click("dialog [type=submit]")
    chat.look(page, "device-password-shown", "#device-password")
    password = page.evaluate("document.querySelector('#device-password').value")
    page.click("dialog button:text-is('Done')")
    page.see(SECTION, label)
    expect(password not in page.evaluate("document.body.innerHTML") + str(chat.stored(page)))
    site().company["im2"].ctl("domain", "list", "--consistent")
    return password


def sign_in_again():
    """Keycloak asks for the password unless its session began during the last minute."""
    page = site().page
    page.click("dialog [aria-label=Close]")
    chat.choose(page, "#me", "Settings")
    page.click(f"{SECTION} button:text-is('New device password')")
    page.click("dialog [type=submit]:text-is('Sign in again')")
    page.enter("#address", IVAN)
    page.see(f"#kc-login, {chat.READY}", "")
    if page.evaluate("!!document.querySelector('#kc-login')"):
        page.type("#password", keycloak.PASSWORD)
        page.click("#kc-login")
    page.see(chat.READY, "")
    chat.choose(page, "#me", "Settings")


def revoke(label):
    page = site().page
    page.click(chat.button(f"Revoke: {label}"))
    page.click("dialog [type=submit]")
    page.gone(chat.button(f"Revoke: {label}"), "")


def resources():
    return {
        one["resource"]
        for one in ctl_json(site().company["im1"], "session", "list", IVAN).get("sessions", [])
        if one.get("isOnline")
    }


class Dino:
    """Dino makes its tables at its first start; an account is then a row."""

    def __init__(self, password):
        desk = started.enter_context(contextlib.closing(Desk()))
        self.path = desk.home("ivan") / ".local/share/dino/dino.db"
        first = desk.run("ivan", "dino-im")
        wait_for("Dino's window", lambda: desk.windows("Dino"), LIMIT_S)
        first.terminate()
        first.wait(LIMIT_S)
        self.ask(
            "INSERT INTO account (bare_jid, resourcepart, password, alias, enabled) "
            "VALUES (?, 'dino', ?, 'Ivan', 1)",
            IVAN,
            password,
        )
        for path in desk.home("ivan").rglob("*"):
            os.chown(path, NOBODY, NOBODY)
        desk.run("ivan", "dino-im")
        wait_for("Dino's session", lambda: "dino" in resources(), LIMIT_S)

    def ask(self, sql, *values):
        with contextlib.closing(sqlite3.connect(self.path, timeout=LIMIT_S)) as store, store:
            return store.execute(sql, values).fetchall()

    def wait_message(self, text):
        wait_for(
            f"{text!r} in Dino",
            lambda: self.ask("SELECT 1 FROM message WHERE body = ?", text),
            LIMIT_S,
        )


def send_xmpp(password, text):
    machine = site().company["you"]
    command = ["timeout", "60", "go-sendxmpp", "-u", IVAN, "-p", password, JUDY]
    done = subprocess.run(
        command, input=text, text=True, capture_output=True, check=False, env=machine.environment
    )
    return done.returncode == 0


def revoke_in_console(label):
    with site().browser.open_url(f"https://{host('im2')}:9443/") as console:
        log_in(console, "alice", ADMIN_PASSWORD)
        console.see("nav", "")
        console.evaluate(f"void (location.hash = '/user/{IVAN}')")
        console.click(f"tr:has-text('{label}') button:text-is('Revoke')")
        console.click("dialog [type=submit]")
        console.gone(f"tr:has-text('{label}')", "")


@case
def one_login_serves_every_device_until_it_ends():
    s = site()
    company = s.company
    with s.page, company["you"].entered():
        dino, script = Dino(make("Laptop")), make("Cron job")
        options = {"domain": STAFF_DOMAIN, "address": ADDRESSES["you"]}
        phone = Baresip(
            "ivan", "judy", ADDRESSES["im2"], "tls", password=make("Softphone", "sip"), **options
        )
        started.callback(phone.close)
        phone.go_online()
        s.colleague.send(IVAN, "to all devices")
        dino.wait_message("to all devices")
        phone.expect("the message", lambda: phone.has_message("to all devices"))
        phone.say("from the softphone")
        s.colleague.wait_message(IVAN, "from the softphone")
        expect(send_xmpp(script, "from the script"))
        s.colleague.wait_message(IVAN, "from the script")
        expect(not send_xmpp(company.people["ivan"].password, "by his LDAP password"))

        ctl("oauth", "revoke", IVAN)  # the page's login now counts as an old one
        sign_in_again()
        make("Tablet")

        revoke("Laptop")
        wait_for("the end of Dino's session", lambda: "dino" not in resources(), END_S)
        chat.look(s.page, "device-passwords", SECTION, "Softphone")
        phone.say("still here")
        s.colleague.wait_message(IVAN, "still here")
        expect(send_xmpp(script, "so am I"))

        revoke_in_console("Cron job")
        wait_for("the refusal", lambda: not send_xmpp(script, "revoked by the help desk"), END_S)

        ctl("user", "disable", IVAN)
        wait_for(
            "the end of all sessions",
            lambda: not resources() and not records(company["im2"], "registrations"),
            END_S,
        )
        s.page.see("#address", "")
        ctl("user", "enable", IVAN)
        expect(not ctl_json(company["im1"], "device-password", "list", IVAN).get("devicePasswords"))


if __name__ == "__main__":
    sys.exit(cases.main(started.close))
