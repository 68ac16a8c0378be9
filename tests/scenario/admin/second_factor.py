#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Administrators' second factors, with codes from oathtool."""

import contextlib
import functools
import pathlib
import shlex
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from console.console_page import browser, inspect, log_in, to_close
from server import ADMIN_PORT, DOMAIN, PASSWORD, Cluster
from telephony.provisioning import ctl_json, findings, web_session
from wire import signed_in

PAGE = pathlib.Path(__file__).resolve().parents[3] / "docs/operate/second-factor.md"
COMMANDS = "http://jabber.org/protocol/commands"
SETTING = "admin.require_second_factor"


@functools.cache
def cluster():
    return to_close.enter_context(contextlib.closing(Cluster(3)))


def node(n=0):
    return cluster().nodes[n]


def add(name, role="admin"):
    node().add_users(name)
    node().ctl("user", "role", name, role)
    cluster().wait_well()


def reset(name):
    factor = ctl_json(node(), "totp", "reset", name, "--yes")
    cluster().wait_well()
    return factor


def code(factor, when="now"):
    command = ["oathtool", "--totp", "--base32", "--now", when, factor["secret"]]
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout.strip()


def post(path, body=None, session=None, at=None):
    with web_session(node()) as web:
        return web.post(
            f"https://{(at or node()).address}:{ADMIN_PORT}/v1/{path}",
            json=body or {},
            headers={"Authorization": f"Bearer {session}"} if session else {},
            timeout=60,
        )


def login(name, typed="", at=None, password=None):
    body = {"user": name, "password": password or PASSWORD.format(name), "code": typed}
    return post("auth:login", body, at=at)


def session_of(response):
    expect(response.ok, response.text)
    return response.cookies.values()[0]


def is_open(session):
    with web_session(node()) as web:
        url = f"https://{node().address}:{ADMIN_PORT}/v1/auth:getIdentity"
        return web.get(url, headers={"Authorization": f"Bearer {session}"}, timeout=60).ok


def is_refused(response, text):
    expect(not response.ok and text in response.json()["detail"], text, "not in", response.text)
    expect(not response.cookies, "a refusal has a cookie")


def has_commands(name):
    wire = signed_in(node(), name)
    query = f"<query xmlns='http://jabber.org/protocol/disco#items' node='{COMMANDS}'/>"
    items = wire.ask(query, "get", DOMAIN)
    wire.leave()
    return len(items[0]) > 0


@case
def a_code_works_once_in_the_cluster():
    add("ann")
    before = session_of(login("ann"))
    expect(has_commands("ann") and is_open(before))
    factor = reset("ann")
    expect(not is_open(before), "the session of the password alone continues")
    expect(not has_commands("ann"), "XMPP gives the role for the password alone")
    is_refused(login("ann"), "a code is required")
    is_refused(login("ann", code(factor, "5 minutes ago")), "wrong code")
    for typed in (code(factor), factor["recoveryCodes"][3].lower()):
        is_refused(login("ann", typed, password="wrong"), "password")
        session = session_of(login("ann", typed, node(1)))
        expect(is_open(session))
        for other in cluster().nodes:
            is_refused(login("ann", typed, other), "used before")
    audit = node().ctl("audit", "-o", "json").stdout
    expect("reset the second factor of ann@" in audit, audit)
    for secret in (factor["secret"], typed):
        expect(secret not in audit + "".join(n.log.read_text() for n in cluster().nodes), secret)
    reset("ann")
    expect(not is_open(session), "the session outlasts its factor")
    is_refused(login("ann", factor["recoveryCodes"][4]), "wrong code")
    node().ctl("totp", "remove", "ann", "--yes")
    expect(not is_open(before), "an ended session has returned")
    session = session_of(login("ann"))
    expect(post("apiTokens", {"holder": "script", "role": "admin"}, session).ok)
    expect("still work without a code" in reset("ann")["notice"])


@case
def the_list_has_those_with_a_role_or_a_factor():
    node().add_users("list0")
    for name in ("list1", "list2", "list3"):
        add(name, "viewer")
    reset("list2")
    for name in ("list2", "list3"):
        node().ctl("user", "role", name, "none", "--yes")
    users = [row["user"] for row in ctl_json(node(), "totp", "list")["secondFactors"]]
    listed = [user for user in users if user.startswith("list")]
    expect(listed == [f"list1@{DOMAIN}", f"list2@{DOMAIN}"], users)


@case
def wrong_codes_are_throttled():
    add("ben")
    factor = reset("ben")
    for _ in range(5):
        is_refused(login("ben", code(factor, "1 hour ago")), "wrong code")
    is_refused(login("ben", code(factor)), "too many wrong codes")
    expect("wrong-code" in node().ctl("login", "list", "--user", "ben").stdout)
    session_of(login("ben", code(reset("ben"))))


@case
def a_user_replaces_only_their_own_factor_and_needs_its_code():
    add("cay", "viewer")
    former = reset("cay")
    session = session_of(login("cay", code(former)))
    new = post("secondFactors:prepare", session=session).json()
    request = {"secret": new["secret"], "code": code(new)}
    for change, text in (
        ({}, "is to be replaced"),
        ({"secret": "short"}, "32 characters"),
        ({"code": new["recoveryCodes"][0]}, "does not match"),
    ):
        is_refused(post("secondFactors:enable", request | change, session), text)
    expect(post("secondFactors:reset", {"user": "cay"}, session).status_code == 403)
    request["formerCode"] = former["recoveryCodes"][0]
    expect(post("secondFactors:enable", request, session).json()["recoveryCodesLeft"] == 10)
    is_refused(login("cay", request["code"]), "used before")
    session_of(login("cay", code(new, "30 seconds")))
    audit = node().ctl("audit", "-o", "json").stdout
    expect("set up a second factor" in audit and request["formerCode"] not in audit, audit)


@case
def the_factor_stays_with_its_account():
    add("dan")
    factor = reset("dan")
    node().ctl("user", "passwd", "dan", "--password-stdin", stdin=PASSWORD.format("dora"))
    node().ctl("user", "rename", "dan", "dora")
    is_refused(login("dora"), "a code is required")
    node().ctl("user", "remove", "dora", "--yes")
    node().insist("deleted", "restore", "user", "dora")
    is_refused(login("dora"), "a code is required")
    session_of(login("dora", code(factor)))
    add("dan")
    session_of(login("dan"))


@case
def the_commands_of_the_manual_require_a_factor():
    add("alice")
    add("eve", "helpdesk")
    before = session_of(login("eve"))
    lines = [line for line in PAGE.read_text().splitlines() if line.startswith("    presencectl ")]
    try:
        printed = []
        for line in lines:
            words = shlex.split(line)[1:]
            words += ["--yes"] if words[1] in ("reset", "remove") else []
            done = node().ctl(*words, may_fail=words[0] == "check")
            printed.append(done.stdout + done.stderr)
        expect("otpauth://totp/presenced%20central%20" in printed[0] and "eve@" in printed[1],
               printed)
        expect("eve@" in printed[3] and "no longer opens the console" in printed[4], printed)
        expect("alice@" in findings(node(), "auth")["auth.second_factor"])
        expect(not is_open(before) and not has_commands("eve"))
        is_refused(login("eve"), "lacks the required second factor")
        session_of(login("eve", code(reset("eve"))))
    finally:
        node().ctl("setting", "set", SETTING, "--default")


@case
def a_user_sets_it_up_in_the_console():
    add("fay", "viewer")
    with browser().open(node(), certificate=None) as page:
        log_in(page, "fay", PASSWORD.format("fay"))
        page.go("second-factor")
        page.press("main", "Set up mine")
        page.see("dialog svg[role=img]", "")
        inspect(page, "second-factor-set-up")
        factor = {"secret": page.texts("dialog code")[0]}
        recovery_code = page.texts("dialog code")[-1].split()[-1]
        page.fill("dialog", {"Code that the app shows now": code(factor)})
        page.press("dialog", "Turn on")
        page.see("h1", "Log in")
        log_in(page, "fay", PASSWORD.format("fay"))
        page.see("label", "authenticator app")
        inspect(page, "second-factor-login")
        page.type("input[name=code]", code(factor, "30 seconds"))
        page.press("main", "Log in")
        page.see("tr:has-text('fay@')", "10")
        expect(len(page.texts("main tbody tr")) == 1, "a viewer sees other users' factors")
        inspect(page, "second-factor")
        node().ctl("user", "role", "fay", "admin")
        page.reload()
        page.press("tr:has-text('fay@')", "Remove")
        page.fill("dialog", {"Code of your present second factor": recovery_code})
        page.click("dialog [type=submit]")
        page.see("h1", "Log in")
        log_in(page, "fay", PASSWORD.format("fay"))
        page.see(".menu a", "Users")


@case
def the_app_works_without_a_quorum():
    add("gus")
    factor = reset("gus")
    for other in cluster().nodes[1:]:
        other.kill()
    status = functools.partial(node().ctl, "cluster", "status", may_fail=True)
    wait_for("loss of the quorum", lambda: "no quorum" in status().stderr, 60)
    typed = code(factor)
    expect(is_open(session_of(login("gus", typed))))
    is_refused(login("gus", typed), "used before")
    is_refused(login("gus", factor["recoveryCodes"][0]), "needs a quorum")
    for other in cluster().nodes[1:]:
        other.start()
    cluster().wait_well()
    session_of(login("gus", factor["recoveryCodes"][1]))


if __name__ == "__main__":
    sys.exit(cases.main(to_close.close))
