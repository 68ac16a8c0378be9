#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""A leaver's access: the credentials that the leaver made, accounts at peers, and restores."""

import contextlib
import functools
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
import peers
import tokens
from cases import case, expect, wait_for
from clusterwork import says
from provisioning import Telephony, add_app_user, ctl_json, findings, web_session
from server import ADMIN_PORT, DOMAIN, PASSWORD, Server
from upgrade_site import admin_call
from wire import can_sign_in

SETTING = "admin.end_leaver_credentials"
started = contextlib.ExitStack()


def start(node):
    return started.enter_context(contextlib.closing(node)).start()


@functools.cache
def hq():
    return start(Server(name="hq", settings={"deletion.grace_days": "0"}))


def add_user(name, *nodes, options=()):
    for node in nodes:
        node.ctl("user", "add", name, "--password-stdin", *options, stdin=PASSWORD.format(name))


def console_session(node, name):
    """None if the login is refused."""
    return web_session(node).post(
        f"https://{node.address}:{ADMIN_PORT}/v1/auth:login", timeout=60,
        json={"user": name, "password": PASSWORD.format(name)}).cookies.get("presenced_session")


def make_credentials(name):
    """A new admin makes a token, which makes a certificate, which makes another token.
    Returns the arguments of admin_call() by ID."""
    add_user(name, hq())
    hq().ctl("user", "role", name, "admin")
    made, caller = {}, {"token": console_session(hq(), name)}
    for path in ("/v1/apiTokens", "/v1/adminCertificates", "/v1/apiTokens"):
        answer = admin_call(hq(), path, {"holder": "script", "role": "admin"}, **caller)
        expect(answer.ok, path, answer.text)
        new = answer.json()
        expect(new["owner"] == f"{name}@{DOMAIN}", new)
        file = hq().folder / f"{new['name']}.pem"
        file.write_text(new["certificate"] + new["key"])
        caller = {"token": new["token"]} if new["token"] else {"certificate": str(file)}
        made[new["name"]] = caller
    return made


def working(made):
    return [admin_call(hq(), "/v1/domains", **caller).ok for caller in made.values()]


def listed():
    return hq().ctl("apitoken", "list").stdout + hq().ctl("admincert", "list").stdout


def named_by_check(made):
    text = hq().ctl("check", "credentials", "-o", "json", may_fail=True).stdout
    return [name in text for name in made]


@case
def a_leavers_credentials_are_named_until_the_setting_ends_them():
    node = hq()
    node.ctl("setting", "set", SETTING, "false")
    expect(SETTING in node.ctl("check", "security", may_fail=True).stdout)
    made, others = make_credentials("ann"), make_credentials("abe")
    node.ctl("enduser", "update", "ann", "--address", f"anna@{DOMAIN}")
    expect("credentials.leaver" not in findings(node, "credentials"), "a rename is no departure")
    done = node.ctl("user", "disable", "anna")
    says(done, 0, "stay valid", *made)
    expect(not any(name in done.stderr for name in others), done.stderr)
    expect(all(working(made)) and all(named_by_check(made)) and not any(named_by_check(others)))
    node.ctl("user", "enable", "anna")
    expect(not any(named_by_check(made)))
    says(node.ctl("user", "remove", "anna", "--yes"), 0, "stay valid", *made)
    add_user("anna", node)
    expect(all(named_by_check(made)), "a namesake has adopted them")
    node.ctl("setting", "set", SETTING, "true")
    expect(not any(working(made)) and all(working(others)))


@case
def with_the_secure_value_they_end_with_the_account():
    node = hq()
    node.ctl("setting", "set", SETTING, "true")
    of_root = node.ctl("apitoken", "add", "monitor", "--role", "viewer").stdout.strip()
    (node.folder / "leavers.csv").write_text("USER ID\neve\n")
    for name, command, is_named in [
        ("bea", ("user", "disable", "bea"), True),
        ("cid", ("enduser", "update", "cid", "--disabled", "true"), True),
        ("dan", ("user", "remove", "dan", "--yes"), True),
        ("eve", ("bulk", "delete", node.folder / "leavers.csv", "--yes"), False),
    ]:
        made = make_credentials(name)
        done = node.ctl(*command)
        expect(not any(working(made)), command)
        if is_named:
            says(done, 0, "end with the account", *made)
        wait_for("their deletion", lambda made=made: not any(one in listed() for one in made))
    expect(admin_call(node, "/v1/domains", token=of_root).ok)


@case
def a_restored_user_is_disabled_and_a_restored_room_names_its_members():
    node = hq()
    for name in ("uma", "vic", "wes", "zed"):
        add_user(name, node)
    node.ctl("user", "role", "uma", "admin")
    node.ctl("team", "join", "crew", "uma")
    node.ctl("room", "add", "desk", "vic")
    node.ctl("room", "affiliate", "desk", "wes", "member")
    node.ctl("room", "affiliate", "desk", "zed", "outcast")
    backup = peers.back_up(node)
    node.ctl("user", "role", "uma", "none")
    node.ctl("user", "remove", "uma", "--yes")
    node.ctl("room", "affiliate", "desk", "wes", "outcast")
    node.ctl("room", "remove", "desk", "--yes")
    says(node.ctl("backup", "restore", *backup, "--user", "uma"), 0, "is disabled",
         "the role admin", "crew")
    expect(ctl_json(node, "enduser", "show", "uma")["disabled"])
    expect(not console_session(node, "uma") and not can_sign_in(node, "uma", None))
    node.ctl("user", "enable", "uma")
    expect(console_session(node, "uma") and can_sign_in(node, "uma", None))
    expect("disabled" not in node.ctl("backup", "restore", *backup, "--user", "uma").stdout)
    expect(can_sign_in(node, "uma", None), "a restore has disabled a user who exists")
    says(node.ctl("backup", "restore", *backup, "--room", "desk"), 0, "later bans",
         f"owners: vic@{DOMAIN}", f"members: wes@{DOMAIN}", f"banned: zed@{DOMAIN}")
    with contextlib.closing(Server(pki=node.pki, name="copy")) as copy:
        says(copy.start_blank().ctl("cluster", "restore", *backup, "--isolated"), 0,
             "enabled accounts", "without later bans", f"uma@{DOMAIN} (admin)")


@case
def disabling_at_home_reaches_peers_that_are_added_later():
    home = hq()
    t1 = start(Telephony(pki=home.pki))
    tokens.enable(t1)
    add_app_user(t1, "axl", "axl")

    def add_cluster(name):
        """It lists Lena without IM, as an LDAP sync would."""
        node = start(Server(name=name, pki=home.pki))
        add_user("lena", node, options=("--home-cluster", "false"))
        node.ctl("user", "role", "lena", "viewer")
        node.ctl("telephony", "add", "t1", "--address", t1.address, "--axl-user", "axl",
                 "--ca-certificate", home.pki / "ca.pem", "--axl-password-stdin",
                 stdin=PASSWORD.format("axl"))
        node.ctl("telephony", "sync", "t1")
        return node

    def opens(node):
        """The earlier login's token, a new login's token, the password, and the console."""
        issued = (tokens.refresh(t1, earlier["refresh_token"]).json(),
                  tokens.get_tokens(t1, "lena"))
        ways = [{"headers": {"Authorization": f"Bearer {one['access_token']}"}} for one in issued]
        ways.append({"auth": ("lena", PASSWORD.format("lena"))})
        return [*(tokens.http(node, "GET", "/cucm-uds/user/lena", **way).ok for way in ways),
                admin_call(node, "/v1/domains", token=consoles[node.name]).ok]

    add_user("lena", home, t1)
    first, later = add_cluster("eu"), add_cluster("asia")
    peers.peer(home, first)
    earlier = tokens.get_tokens(t1, "lena")
    consoles = {node.name: console_session(node, "lena") for node in (first, later)}
    expect(all(opens(first)) and all(opens(later)), opens(first), opens(later))
    home.ctl("user", "disable", "lena")
    peers.peer(home, later)
    for node in (first, later):
        wait_for(f"the end at {node.name}", lambda node=node: not any(opens(node)), 60)
    home.ctl("user", "enable", "lena")
    for node in (first, later):
        wait_for(f"the return at {node.name}", lambda node=node: all(opens(node)[1:3]), 60)
        expect(not opens(node)[0], "a revoked token works again at", node.name)


if __name__ == "__main__":
    sys.exit(cases.main(started.close))
