#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The console's checklist with a wrong set-up, and its correction in the user list."""

import contextlib
import functools
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from admin.jobs import add_directory
from cases import case, expect
from console.console_page import act, browser, inspect_widths, to_close, variants
from server import DOMAIN, Server, free_address
from telephony.provisioning import Telephony, add_app_user, ctl_json, login_of
from tools.dnsmasq import Dnsmasq
from users.slapd import Slapd, person
from web.browser import Page

STAFF = 60  # more than one page of the user list
SALES = 20


@functools.cache
def site() -> tuple[Server, Telephony]:
    """The telephony cluster has synced its users without a template, so they have IM on."""
    n1 = to_close.enter_context(contextlib.closing(Server())).start()
    t1 = to_close.enter_context(contextlib.closing(Telephony(pki=n1.pki))).start()
    staff = [
        person(f"u{n}", departmentNumber="Sales" if n < SALES else "Support") for n in range(STAFF)
    ]
    slapd = to_close.enter_context(contextlib.closing(Slapd(staff, pki=n1.pki)))
    slapd.start()
    t1.ctl("ucservice", "add", "imp", "--host", n1.address)
    t1.ctl("profile", "add", "central", "--im-primary", "imp", "--default")
    t1.ctl("setting", "set", "oauth.enabled", "true")
    t1.ctl("template", "add", "phones", "--home-cluster", "--im-enabled=false")
    n1.ctl("template", "add", "chat", "--home-cluster", "--im-enabled")
    add_directory(t1, "corp", slapd)
    add_directory(n1, "corp", slapd, "--template", "chat")
    add_app_user(t1, "axl", "axl")
    n1.ctl("telephony", "add", "t1", "--address", t1.address, "--axl-user", "axl",
           "--axl-password-stdin", "--ca-certificate", n1.pki / "ca.pem", stdin=login_of("axl")[1])
    zone = [line for line in n1.ctl("dns").stdout.splitlines() if " IN " in line]
    dns = to_close.enter_context(Dnsmasq(zone))
    for node in (n1, t1):
        node.ctl("setting", "set", "dns.servers", dns.server)
        node.ctl("ldap", "sync", "corp")
    return n1, t1


def notes(node: Server, family: str) -> list[str]:
    return [one["id"] for one in ctl_json(node, "check", family)["findings"] if one.get("isNote")]


def step(name: str) -> str:
    return f"[data-step='{name}']"


def see_state(page: Page, name: str, state: str) -> None:
    page.see(f"{step(name)} > .step > .badge", state)


def inspect_checklist(page: Page, name: str) -> None:
    for language in variants(page):
        page.see(f"{step('cluster')} .badge.good", "")
        page.see(f"{step('sync')} > .step > .badge.good", "")
        inspect_widths(page, f"{name}-{language}")


def update_selected(page: Page, values: dict[str, str], count: int) -> None:
    page.press("main", "Update users")
    page.fill("dialog", values)
    page.press("dialog", "Next")
    page.press("dialog", f"Change users: {count}")
    page.see("dialog", f"{count} updated")
    page.press("dialog", "Close")


@case
def a_directory_without_a_template_is_not_done() -> None:
    n1, t1 = site()
    with browser().open(t1) as page, browser().open(n1) as central:
        page.go("deployment")
        see_state(page, "ldap", "Needs a fix")
        page.see(step("ldap"), "Directory corp has no feature group template")
        see_state(page, "users", "Needs a fix")
        inspect_checklist(page, "checklist-telephony")
        central.go("deployment")
        see_state(central, "ldap", "Done")
        see_state(central, "telephony", "Needs a fix")
        advice = f"{step('telephony')} .notice:has-text('enabled for IM on the telephony cluster')"
        central.see(advice, "on the telephony cluster: presencectl user update")
        expect(not central.texts(f"{advice} a"), "the advice links to the central cluster's users")
        inspect_checklist(central, "checklist-central")

        page.press(step("ldap"), "Add")
        preset = "document.querySelector('dialog [name=featureGroupTemplate]:required').value"
        expect(page.evaluate(preset) == "phones", "the template is not preset")
        inspect_widths(page, "checklist-directory")
        page.press("dialog", "Cancel")
        t1.ctl("template", "add", "wrong", "--home-cluster", "--im-enabled")
        t1.ctl("ldap", "update", "corp", "--template", "wrong")
        expect("deployment.template" in notes(t1, "deployment"), "IM is on in the template")
        t1.ctl("check", "deployment", "--strict")  # a note does not change the exit status
        t1.ctl("ldap", "update", "corp", "--template", "phones")
        see_state(page, "ldap", "Done")

        page.go("users")
        page.press("main", "Select all that match")
        page.see(".selection", f"{STAFF} selected")
        update_selected(page, {"IM enabled": "false"}, STAFF)
        page.go("deployment")
        see_state(page, "users", "Done")
        central.press("main", "Check again")
        see_state(central, "telephony", "Done")


@case
def the_web_client_needs_its_name_and_address() -> None:
    n1, t1 = site()
    address = f"https://{n1.address}:5443/chat/"
    with browser().open(t1) as page:
        page.go("deployment")
        see_state(page, "oauthclient", "To do")
        act(page, step("oauthclient"), "Add", {"Name": "chat"})
        see_state(page, "oauthclient", "Needs a fix")
        page.see(step("oauthclient"), "No OAuth client is named web-chat")
        act(page, step("oauthclient"), "Add")
        see_state(page, "oauthclient", "Done")
        expect(ctl_json(t1, "oauthclient", "show", "web-chat")["redirectUris"] == [address])
        t1.ctl("oauthclient", "update", "web-chat", "--redirect-uri", f"https://{n1.address}/")
        see_state(page, "oauthclient", "Needs a fix")
        page.see(step("oauthclient"), "ends in /chat/")


@case
def users_change_only_after_their_number_is_confirmed() -> None:
    n1, t1 = site()

    def publishes(user: str) -> bool:
        return bool(ctl_json(t1, "user", "show", "--entry", user).get("publishPhonePresence"))

    with browser().open(t1) as page:
        t1.ctl("trunk", "add", "central", "--destination", n1.address, "--publish",
               "--transport=tcp")
        page.go("deployment")
        see_state(page, "phone", "Needs a fix")
        page.see(step("phone"), "no user has publish_phone_presence")
        page.go("users")
        page.see(".selection", "0 selected")
        expect("Update users" not in page.texts("main button"), "offered without a selection")
        page.fill("main", {"Select this page": True})
        page.see(".selection", "50 selected")
        page.press("main", "Clear the selection")
        act(page, "main", "Select by field", {"Department": "sales"})
        page.see(".selection", f"{SALES} selected")
        page.fill("main", {f"Select u1@{DOMAIN}": False})
        page.press("main", "Update users")
        expect("at least one field" in page.submit(), "an empty change was accepted")
        page.fill("dialog", {"Publish phone presence": "true"})
        page.press("dialog", "Next")
        page.see("dialog [role=alert]", f"change: {SALES - 1}. Publish phone presence: Yes.")
        page.press("dialog", "Cancel")
        expect(not publishes("u0"), "a user was changed without a confirmation")
        update_selected(page, {"Publish phone presence": "true"}, SALES - 1)
        page.see(".selection", "0 selected")
        changed = [publishes(user) for user in ("u0", "u1", f"u{SALES}")]
        expect(changed == [True, False, False], changed)
        expect("deployment.phone_presence" not in notes(t1, "deployment"))
        t1.ctl("trunk", "remove", "central", "--yes")

        for language in variants(page):
            page.click("tbody .select input:not(:checked)")
            inspect_widths(page, f"selection-{language}")
            page.click(".selection [data-action=UserService_List]")
            inspect_widths(page, f"selection-by-field-{language}")
            page.keys("Escape")
            page.click("[data-action=BulkService_UpdateListedUsers]")
            page.choose("dialog [name=disabled]", "true")
            page.click("dialog [type=submit]")
            page.see("dialog [role=alert]", "")
            inspect_widths(page, f"selection-confirm-{language}")
            page.keys("Escape")


@case
def a_user_is_selected_by_an_address_that_differs_from_the_user_id() -> None:
    n1 = site()[0]
    n1.ctl("user", "add", "--entry", "e1001", "--last-name", "Lee", "--address", f"erin@{DOMAIN}")
    with browser().open(n1) as page:
        page.go("users")
        page.fill("main", {f"Select erin@{DOMAIN}": True})
        update_selected(page, {"Department": "Legal"}, 1)
    erin = ctl_json(n1, "user", "show", "--entry", "e1001")
    expect((erin["name"], erin["department"]) == ("e1001", "Legal"), erin)


@case
def recommended_values_and_optional_steps() -> None:
    n1 = site()[0]
    for name, value in (
        ("deletion.grace_days", "0"),
        ("sip.call_expires_max", "0s"),
        ("roster.auto_accept", "false"),
    ):
        n1.ctl("setting", "set", name, value, "--yes")
    with browser().open(n1) as page:
        page.go("deployment")
        see_state(page, "recommended", "To do")
        for language in variants(page):
            page.click(f"{step('recommended')} button")
            page.see("dialog li", "")
            inspect_widths(page, f"checklist-recommended-{language}")
            page.keys("Escape")
        act(page, step("recommended"), "Apply")
        see_state(page, "recommended", "Done")
        expect(not notes(n1, "recommended"), notes(n1, "recommended"))
        expect(ctl_json(n1, "setting", "get", "deletion.grace_days")["value"] == "7")

        see_state(page, "web-client", "Done")
        page.see(f"{step('web-client')} a", f"https://{n1.address}:5443/chat/")
        for name in ("ils", "phone", "turn"):
            see_state(page, name, "Optional")
        act(page, step("turn"), "Servers", {"Value": f"turn:{free_address()}:3478?transport=tcp"})
        act(page, step("turn"), "Secret", {"Value": "the TURN secret"})
        see_state(page, "turn", "Needs a fix")
        page.see(step("turn"), "port 3478 does not answer")
        n1.ctl("setting", "set", "calls.services", "--default")


if __name__ == "__main__":
    sys.exit(cases.main(to_close.close))
