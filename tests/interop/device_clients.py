#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""One company login on every device. With single sign-on only, a user logs in to the web client at
Keycloak, makes device passwords there, and chats from Dino, go-sendxmpp and baresip."""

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
import keycloak
import tokens
import web_client as chat
from browser import Browser
from cases import case, expect, wait_for
from desk import NOBODY, Desk
from provisioning import ctl_json
from server import DOMAIN, PASSWORD, Cluster
from sip_site import records
from softphone import Baresip
from wire import signed_in

ALICE, RESCUE = f"alice@{DOMAIN}", f"rescue@{DOMAIN}"
LIMIT_S, END_S = 90, 5
SECTION = "#device-passwords"
started = contextlib.ExitStack()


@functools.cache
def site():
    """alice has logged in to the web client at n1. Her devices use n2."""
    n1, n2 = started.enter_context(contextlib.closing(Cluster(2))).nodes
    n1.add_users("alice", "rescue")
    n1.ctl("user", "update", "alice", "--mail", "alice@corp.test")
    n1.ctl("user", "link", "alice", "rescue")
    tokens.enable(n1)
    n1.ctl("oauthclient", "add", chat.CLIENT_ID, "--redirect-uri", chat.url(n1.address))
    realm = started.enter_context(keycloak.Keycloak(n1.pki)).add_realm("corp")
    realm.add_user("alice", "alice@corp.test")
    realm.connect(n1, "corp")
    n1.ctl("setting", "set", "auth.device_passwords", 10)
    n1.ctl(
        "sso",
        "update",
        "--provider",
        "corp",
        "--only",
        "--recovery-user",
        "rescue",
        "--accept-lockouts",
    )
    browser = started.enter_context(contextlib.closing(Browser()))
    page = browser.open_url(chat.url(n1.address))
    page.enter("#address", ALICE)
    keycloak.log_in(page, "alice")
    page.see(chat.READY, "")
    chat.choose(page, "#me", "Settings")
    page.see("dialog", "Your password is managed by your organization")
    return types.SimpleNamespace(
        n1=n1, n2=n2, page=page, browser=browser, colleague=signed_in(n1, "rescue")
    )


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
    site().n2.ctl("domain", "list", "--consistent")
    return password


def sign_in_again():
    """Keycloak asks for the password unless its session began during the last minute."""
    page = site().page
    page.click("dialog [aria-label=Close]")
    chat.choose(page, "#me", "Settings")
    page.click(f"{SECTION} button:text-is('New device password')")
    page.click("dialog [type=submit]:text-is('Sign in again')")
    page.enter("#address", ALICE)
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
        for one in ctl_json(site().n1, "session", "list", "alice").get("sessions", [])
        if one.get("isOnline")
    }


class Dino:
    """Dino makes its tables at its first start; an account is then a row."""

    def __init__(self, password):
        desk = started.enter_context(contextlib.closing(Desk(site().n2)))
        self.path = desk.home("alice") / ".local/share/dino/dino.db"
        first = desk.run("alice", "dino-im")
        wait_for("Dino's window", lambda: desk.windows("Dino"), LIMIT_S)
        first.terminate()
        first.wait(LIMIT_S)
        self.ask(
            "INSERT INTO account (bare_jid, resourcepart, password, alias, enabled) "
            "VALUES (?, 'dino', ?, 'Alice', 1)",
            ALICE,
            password,
        )
        for path in desk.home("alice").rglob("*"):
            os.chown(path, NOBODY, NOBODY)
        desk.run("alice", "dino-im")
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
    n2 = site().n2
    return (
        subprocess.run(
            [
                "timeout",
                "60",
                "go-sendxmpp",
                "-u",
                ALICE,
                "-p",
                password,
                "-j",
                f"{n2.address}:5222",
                "-n",
                RESCUE,
            ],
            input=text,
            text=True,
            capture_output=True,
            check=False,
            env={**os.environ, "HOME": str(n2.folder), "XDG_DATA_HOME": str(n2.folder)},
        ).returncode
        == 0
    )


@case
def one_login_serves_every_device_until_it_ends():
    s = site()
    with s.page:
        dino, script = Dino(make("Laptop")), make("Cron job")
        phone = started.enter_context(
            contextlib.closing(
                Baresip("alice", "rescue", s.n2.address, "tcp", make("Softphone", "sip"))
            )
        )
        phone.go_online()
        s.colleague.message(ALICE, "to all devices")
        dino.wait_message("to all devices")
        phone.expect("the message", lambda: phone.has_message("to all devices"))
        phone.say("from the softphone")
        s.colleague.wait_message("from the softphone")
        expect(send_xmpp(script, "from the script"))
        s.colleague.wait_message("from the script")
        expect(not send_xmpp(PASSWORD.format("alice"), "by her own password"))

        s.n1.ctl("oauth", "revoke", "alice")  # the page's login now counts as an old one
        sign_in_again()
        make("Tablet")

        revoke("Laptop")
        wait_for("the end of Dino's session", lambda: "dino" not in resources(), END_S)
        chat.look(s.page, "device-passwords", SECTION, "Softphone")
        phone.say("still here")
        s.colleague.wait_message("still here")
        expect(send_xmpp(script, "so am I"))

        with s.browser.open(s.n1) as console:
            console.evaluate(f"void (location.hash = '/user/{ALICE}')")
            console.click("tr:has-text('Cron job') button:text-is('Revoke')")
            console.click("dialog [type=submit]")
            console.gone("tr:has-text('Cron job')", "")
        wait_for("the refusal", lambda: not send_xmpp(script, "revoked by the help desk"), END_S)

        s.n1.ctl("user", "disable", "alice")
        wait_for(
            "the end of all sessions",
            lambda: not resources() and not records(s.n2, "registrations"),
            END_S,
        )
        s.page.see("#address", "")
        s.n1.ctl("user", "enable", "alice")
        expect(not ctl_json(s.n1, "device-password", "list", "alice").get("devicePasswords"))


if __name__ == "__main__":
    sys.exit(cases.main(started.close))
