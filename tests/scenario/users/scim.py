#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""SCIM provisions users and groups as Entra ID and Okta ask, and its tokens reach no further."""

import concurrent.futures
import contextlib
import functools
import os
import pathlib
import re
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect
from server import DOMAIN, PASSWORD, Cluster, Server
from telephony.provisioning import Telephony, ctl_json, findings, web_session
from tools import manual
from users.scim_client import ENTERPRISE, GROUP, MESSAGES, USER, Scim, members, new_token
from wire import can_sign_in, signed_in, stream_error

NO_BRAKE = ("--max-disable-percent", 100)
PUBLIC_PORT = 4443
PUBLIC_LISTENER = f"listeners:\n  public_web: {{enabled: true, port: {PUBLIC_PORT}}}\n"
stack = contextlib.ExitStack()


@functools.cache
def node():
    return stack.enter_context(contextlib.closing(Server())).start()


def source(name, *options):
    return Scim.added(node(), name, *NO_BRAKE, *options)


def entry(name, server=None):
    return ctl_json(server or node(), "user", "show", "--entry", name)


def has(document, **wanted):
    expect({name: document.get(name) for name in wanted} == wanted, document, wanted)


def teams():
    return {team["team"]: team for team in ctl_json(node(), "team", "list")["teams"]}


def team_users(name):
    users = ctl_json(node(), "team", "show", name)["users"]
    return {user["user"].removesuffix(f"@{DOMAIN}") for user in users}


def policy(name):
    return ctl_json(node(), "user", "show", name)["archive"]


def with_password(scim, name):
    return scim.add_user(name, password=PASSWORD.format(name))


def console_login(name, password):
    with web_session(node()) as session:
        return session.post(f"https://{node().address}:9443/v1/auth:login",
                            json={"user": name, "password": password}).status_code


@case
def filters_and_pages_follow_the_resources() -> None:
    scim, other = source("filtered"), source("unfiltered")
    other.add_user(f"stranger@{DOMAIN}", name={"familyName": "Park"})
    ids = [scim.add_user(f"filtered{n}@{DOMAIN}", name={"familyName": family}, active=True,
                         **{ENTERPRISE: {"department": department}})
           for n, (family, department) in enumerate(
               (("Park", "Sales"), ("PARKER", "Sales"), ("Lee", "Park")))]
    scim.patch(f"Users/{ids[2]}", ("replace", "title", 'The "Boss"'))
    for text, wanted in (('name.familyName eq "park"', [0]), ('name.familyName sw "Park"', [0, 1]),
                         ('department eq "Sales" and name.familyName ew "er"', [1]),
                         ('name.familyName eq "Lee" or name.familyName eq "Park"', [0, 2]),
                         ('not (name.familyName eq "Park")', [1, 2]), ("active eq true", [0, 1, 2]),
                         ('title eq "the \\"boss\\""', [2]), ('name.familyName eq "Kim"', [])):
        expect(scim.find("Users", text) == [ids[n] for n in wanted], text)
    for start, count, wanted in ((1, 2, [0, 1]), (3, 2, [2]), (4, 2, []), (0, 0, [])):
        page = scim.call("GET", "Users", startIndex=start, count=count)
        expect(page["totalResults"] == 3, page)
        expect([one["id"] for one in page["Resources"]] == [ids[n] for n in wanted], page)
    scim.call("DELETE", f"Users/{ids[0]}", status=204)
    expect(scim.find("Users", 'name.familyName sw "Park"') == [ids[1]], "a deleted user is found")
    expect(scim.call("GET", "Users")["totalResults"] == 2, "a deleted user counts")


@case
def a_users_life_at_entra_id():
    scim = source("entra")
    expect(scim.find("Users", f'userName eq "erin@{DOMAIN}"') == [])
    boss = scim.add_user(f"boss@{DOMAIN}")
    made = scim.call("POST", "Users?aadOptscim062020", {
        "schemas": [USER, ENTERPRISE], "externalId": "Erin1", "userName": f"Erin@{DOMAIN}",
        "active": True, "meta": {"resourceType": "User"}, "roles": [], "title": None,
        "emails": [{"primary": True, "type": "work", "value": "e.lee@mail.test"}],
        "name": {"formatted": "Erin Lee", "familyName": "Lee", "givenName": "Erin"},
        ENTERPRISE: {"department": "Sales"}}, 201)
    path = f"Users/{made['id']}"
    expect(scim.response.headers["location"] == made["meta"]["location"] == f"{scim.url}/{path}")
    has(entry("erin"), address=f"erin@{DOMAIN}", name="Erin", mail="e.lee@mail.test",
        displayName="Erin Lee", department="Sales", scimSource="entra", uuid=made["id"])
    for text in (f'userName eq "erin@{DOMAIN.upper()}"', "externalId eq Erin1",
                 'emails[type eq "work"].value eq "e.lee@mail.test"'):
        expect(scim.find("Users", text) == [made["id"]], text)
    expect(scim.find("Users", 'externalId eq "erin1"') == [])

    scim.patch(path, ("Replace", 'emails[type eq "work"].value', "erin.lee@mail.test"),
               ("Add", 'phoneNumbers[type eq "mobile"].value', "+1 555 0100"),
               ("Add", 'addresses[type eq "work"].postalCode', "02110"),
               ("Add", f"{ENTERPRISE}:manager", boss),
               ("replace", None, {"name.familyName": "Li", f"{ENTERPRISE}:department": "Legal"}))
    has(entry("erin"), mail="erin.lee@mail.test", mobileNumber="+1 555 0100", manager="boss",
        firstName="Erin", lastName="Li", department="Legal")
    expect(scim.find("Users", f'id eq "{made["id"]}" and manager eq "{boss}"') == [made["id"]])

    node().ctl("user", "add", "intern", "--manager", "erin")
    scim.patch(path, ("Replace", "userName", f"erin.li@{DOMAIN}"))
    has(entry("intern"), manager=entry("erin.li")["name"])
    has(entry("erin.li"), address=f"erin.li@{DOMAIN}", uuid=made["id"])
    for text, is_active in (("False", False), ("True", True)):
        has(scim.patch(path, ("Replace", "active", text)), active=is_active)
        has(entry("erin.li"), disabled=not is_active)
    scim.call("DELETE", path, status=204)
    scim.call("GET", path, status=404)
    expect(scim.find("Users", "externalId eq Erin1") == [])
    has(entry("erin.li"), disabled=True)
    records = ctl_json(node(), "audit", "erin.li")["records"]
    expect([(r["method"], r["caller"], r["message"]) for r in records[:2]] == [
        ("SCIM/DeleteUser", "token entra", "disabled"),
        ("SCIM/UpdateUser", "token entra", "enabled")], records)


@case
def a_users_life_at_okta():
    scim = source("okta", "--domain", DOMAIN)
    has(scim.call("GET", "Users", startIndex=1, count=2), totalResults=0, Resources=[])
    body = {"schemas": [USER], "userName": "otto@okta.test", "groups": [], "locale": "en-US",
            "name": {"givenName": "Otto", "familyName": "Berg"}, "active": True,
            "password": PASSWORD.format("otto")}
    made = scim.call("POST", "Users", body, 201)
    path = f"Users/{made['id']}"
    expect("password" not in made and not can_sign_in(node(), "otto", body["password"]))
    has(entry("otto@okta.test"), address=f"otto@{DOMAIN}", scimPassword=False)
    scim.call("POST", "Users", body, 409, "uniqueness")
    expect(scim.call("PUT", path, made) == made, "a PUT without a change has changed the user")
    scim.call("PUT", path, {**made, "name": {"givenName": "Ottokar"}, "title": "Cook"})
    has(entry("otto"), firstName="Ottokar", lastName="", title="Cook")

    node().ctl("user", "passwd", "otto", "--password-stdin", stdin=body["password"])
    wire = signed_in(node(), "otto")
    scim.patch(path, ("replace", None, {"active": False}))
    expect(stream_error(wire) and not can_sign_in(node(), "otto", body["password"]))
    has(scim.call("PUT", path, {"userName": "otto@okta.test"}), active=False)
    has(scim.call("PUT", path, made), active=True)
    expect(not can_sign_in(node(), "otto", body["password"]))
    node().ctl("user", "disable", "otto")
    has(scim.call("PUT", path, {**made, "title": "Chef"}), active=False, title="Chef")
    has(entry("otto"), disabled=True)


@case
def a_reused_name_gets_a_new_account():
    scim = source("names", "--accept-passwords", "--take-over", "*")
    mail = [{"value": "jdoe@mail.test"}]
    first = scim.add_user("jdoe", emails=mail, password=PASSWORD.format("jdoe"))
    node().add_users("colleague")
    node().ctl("archive", "keep", "hold", "jdoe")
    jdoe = signed_in(node(), "jdoe")
    signed_in(node(), "colleague").message(f"jdoe@{DOMAIN}", "for the first")
    jdoe.wait_message("for the first")
    expect(len(jdoe.archive()) == 1)
    scim.call("DELETE", f"Users/{first}", status=204)
    scim.call("POST", "Users", {"userName": "jdoe", "title": "a\nb"}, 400, "invalidValue")
    has(entry("jdoe"), uuid=first)

    second = scim.add_user("jdoe", emails=mail, password=PASSWORD.format("jdoe"))
    expect(second != first and not signed_in(node(), "jdoe").archive())
    has(entry("jdoe@mail.test"), uuid=second)
    has(entry(f"jdoe.left-{first[:8]}"), uuid=first, disabled=True)
    expect(policy(f"jdoe.left-{first[:8]}") == "hold")
    scim.add_user("twin", emails=mail)
    has(entry("twin"), mail="")

    scim.call("DELETE", f"Users/{second}", status=204)
    node().ctl("scim", "update", "names", "--take-over", "jdoe")
    expect(scim.add_user("jdoe") == second)
    has(entry("jdoe"), disabled=False)


@case
def a_name_in_take_over_is_used_once():
    node().add_users("yan")
    node().ctl("user", "role", "yan", "admin")
    scim = source("once", "--take-over", "yan", "--take-over", "newcomer", "--take-over", "*")
    yan, newcomer = scim.add_user("yan", externalId="1"), scim.add_user("newcomer")
    has(ctl_json(node(), "scim", "show", "once"), takeOver=["*"])
    for user in (yan, newcomer):
        scim.call("DELETE", f"Users/{user}", status=204)
    expect(scim.add_user("newcomer") != newcomer)

    node().ctl("scim", "update", "once", "--take-over", "yan")
    expect(scim.add_user("yan") == yan)
    has(entry("yan"), disabled=False)
    expect(console_login("yan", PASSWORD.format("yan")) == 401)
    scim.call("DELETE", f"Users/{yan}", status=204)
    expect(scim.add_user("yan", externalId="2") != yan)
    expect(not ctl_json(node(), "user", "show", "yan")["role"])


@case
def a_wrong_request_renames_no_deleted_user():
    scim, mail = source("aside"), [{"value": "lea@mail.test"}]
    user = scim.add_user("lea", emails=mail)
    scim.call("DELETE", f"Users/{user}", status=204)
    for name in ("a\U0001f600", "a\u05d0", "a@unserved.test"):
        scim.call("POST", "Users", {"userName": name, "emails": mail}, 400, "invalidValue")
        has(entry("lea"), uuid=user, mail="lea@mail.test")


@case
def a_refused_attribute_does_not_keep_a_user_enabled():
    scim = source("leaving", "--accept-passwords")
    scim.add_user("occupied")
    path = f"Users/{scim.add_user('pat', title='Clerk')}"
    for changes, name, title in (
        ({"userName": "occupied", "title": "Cook"}, "pat", "Cook"),
        ({"userName": "occupied", "title": "a\nb"}, "pat", "Cook"),
        ({"password": "dvpw-is-reserved", "title": "Chef"}, "pat", "Chef"),
        ({"nickName": "x" * 17000}, "pat", "Chef"),
        ({"userName": "pat2", "title": "a\nb"}, "pat2", "Chef"),
    ):
        has(scim.patch(path, ("replace", None, {"active": False, **changes})), active=False,
            userName=name, title=title)
        has(entry("pat"), disabled=True, title=title)
        scim.patch(path, ("replace", "active", True))
        has(entry(name), address=f"{name}@{DOMAIN}", disabled=False)
    has(scim.call("PUT", path, {"userName": "occupied", "active": False}), userName="pat2")
    has(entry("pat2"), disabled=True)
    record = ctl_json(node(), "audit", "pat2")["records"][0]
    expect("left out: another user has the name" in record["message"], record)


@case
def the_help_desk_enables_no_leaver():
    scim = source("leavers")
    users = {name: f"Users/{scim.add_user(name)}" for name in ("gone", "paused", "barred")}
    desk = Scim(node(), new_token(node(), "desk", "helpdesk")).session
    desk.headers["Content-Type"] = "application/json"
    api = f"https://{node().address}:9443/v1"

    def switch(name, is_disabled):
        return desk.post(f"{api}/users/{name}:setDisabled", json={"isDisabled": is_disabled})

    for is_disabled in (True, False, True):
        expect(switch("barred", is_disabled).status_code == 200)
    scim.patch(users["paused"], ("replace", "active", False))
    for name in ("gone", "barred"):
        scim.call("DELETE", users[name], status=204)
    for name in users:
        for answer in (switch(name, False),
                       desk.patch(f"{api}/endUsers/{name}", json={"disabled": False})):
            expect(answer.status_code == 400 and "stays disabled" in answer.text, answer.text)
        has(entry(name), disabled=True)
    expect("stays disabled" in node().ctl("user", "enable", "gone", may_fail=True).stderr)
    expect("scim.deleted" not in findings(node(), "scim"))


@case
def a_removed_user_waits_for_the_grace_period():
    scim = source("grace")
    user = scim.add_user("gina")
    node().ctl("user", "remove", "gina", "--yes")
    expect(scim.find("Users", 'userName eq "gina"') == [])
    refusal = scim.call("POST", "Users", {"userName": "gina"}, 409, "uniqueness")
    expect("deleted restore" in refusal["detail"], refusal)
    node().ctl("deleted", "restore", "user", "gina")
    expect(scim.find("Users", 'userName eq "gina"') == [user])


@case
def a_token_reaches_only_its_own_accounts():
    mine, other = source("mine", "--accept-passwords"), source("other", "--take-over", "*")
    user = mine.add_user("mia")
    group = mine.add_group("Mine", user)
    node().add_users("lou", "named", "chief", "held")
    node().ctl("user", "update", "named", "--last-name", "Smith")
    node().ctl("user", "role", "chief", "admin")
    node().ctl("archive", "keep", "hold", "held")
    for path in (f"Users/{user}", f"Users/{entry('lou')['uuid']}", f"Groups/{group}"):
        other.call("GET", path, status=404)
        other.call("PUT", path, {"userName": "x", "displayName": "x"}, 404)
        other.patch(path, ("replace", "displayName", "x"), status=404)
        other.call("DELETE", path, status=404)
    has(other.call("POST", ".search", {}), totalResults=0)
    expect(other.members_of(other.add_group("G", user)) == set() == team_users("G"))
    for scim, name in ((mine, "lou"), (other, "mia"), (other, "named"), (other, "chief"),
                       (other, "held")):
        scim.call("POST", "Users", {"userName": name, "name": {"familyName": "Jones"}}, 409,
                  "uniqueness")
    mine.patch(f"Users/{user}", ("replace", "userName", "lou"), status=409, scim_type="uniqueness")
    node().add_users("maiden")
    node().ctl("user", "rename", "maiden", f"married@{DOMAIN}")
    mine.call("POST", "Users", {"userName": "maiden"}, 409, "uniqueness")

    uuid = entry("lou")["uuid"]
    expect(can_sign_in(node(), "lou", PASSWORD.format("lou")))
    expect(other.add_user("lou") == uuid)
    expect(not can_sign_in(node(), "lou", PASSWORD.format("lou")))
    node().ctl("scim", "update", "mine", "--take-over", "chief")
    mine.call("POST", "Users", {"userName": "chief", "password": "a long new password"}, 403)
    mine.add_user("chief")
    expect(console_login("chief", PASSWORD.format("chief")) == 200)
    node().ctl("user", "update", "mia", "--local")
    mine.call("GET", f"Users/{user}", status=404)


@case
def only_a_scim_token_of_a_source_is_accepted():
    scim = source("tokens")
    user = scim.add_user("tina")
    for token in ("", scim.token[:-1] + "x", new_token(node(), "tokens", "admin")):
        Scim(node(), token).call("GET", "Users", status=401)
    Scim(node(), new_token(node(), "nobody")).call("GET", "Users", status=403)
    Scim(node(), new_token(node(), "tokens")).call("GET", f"Users/{user}")
    api = f"https://{node().address}:9443/v1"
    for path in ("users", "presence/tina", "apiTokens"):
        expect(scim.session.get(f"{api}/{path}").status_code == 403, path)
    desk = Scim(node(), new_token(node(), "desk", "helpdesk")).session
    answer = desk.patch(f"{api}/endUsers/tina", json={"mail": "desk@mail.test"},
                        headers={"Content-Type": "application/json"})
    expect(answer.status_code == 403 and "SCIM source tokens" in answer.text, answer.text)
    node().ctl("scim", "remove", "tokens", "--yes")
    scim.call("GET", "Users", status=403)
    node().ctl("scim", "add", "tokens")
    scim.call("GET", f"Users/{user}", status=404)


@case
def a_token_gains_no_role():
    scim = source("roles", "--accept-passwords")
    user, outsider = with_password(scim, "rita"), scim.add_user("rolf")
    group = scim.add_group("Admins", user)
    path, password = f"Users/{user}", PASSWORD.format("rita")
    node().ctl("team", "role", "Admins", "admin")
    expect(can_sign_in(node(), "rita", password) and console_login("rita", password) == 403)
    rita = signed_in(node(), "rita")
    command = ("<command xmlns='http://jabber.org/protocol/commands' action='execute' "
               "node='http://jabber.org/protocol/admin#get-registered-users-num'/>")
    expect(rita.ask(command, "set", DOMAIN).get("type") == "error")
    changed = rita.ask("<query xmlns='jabber:iq:register'><username>rita</username>"
                       "<password>her own long password</password></query>", "set", DOMAIN)
    expect(changed.get("type") == "result")
    expect(console_login("rita", "her own long password") == 403)

    for change in (("password", "another long password"), ("userName", "rita2"),
                   ("emails", [{"value": "rita@mail.test"}])):
        scim.patch(path, ("replace", *change), status=403)
    scim.patch(path, ("replace", "title", "Head"))
    scim.patch(f"Groups/{group}", ("add", "members", members(outsider)), status=403)
    expect(team_users("Admins") == {"rita"})
    node().ctl("scim", "update", "roles", "--role-team", "Admins")
    scim.patch(f"Groups/{group}", ("add", "members", members(outsider)),
               ("replace", "displayName", "Other"))
    expect(team_users("Admins") == {"rita", "rolf"})

    has(scim.patch(path, ("Replace", "active", "False"), ("Replace", "userName", "0a1brita")),
        active=False)
    has(entry("rita"), address=f"rita@{DOMAIN}", disabled=True)
    node().ctl("user", "update", "rita", "--local")
    expect(console_login("rita", "her own long password") == 401)
    node().ctl("user", "passwd", "rita", "--password-stdin", stdin=password)
    expect(console_login("rita", password) == 200)


@case
def passwords_meet_the_clusters_rules():
    scim = source("rules", "--accept-passwords")
    node().ctl("setting", "set", "password.length_min", 12)
    try:
        scim.call("POST", "Users", {"userName": "paula", "password": "short"}, 400, "invalidValue")
        user = scim.add_user("paula", password="a first long password")
        scim.patch(f"Users/{user}", ("replace", "password", "short"), status=400,
                   scim_type="invalidValue")
        scim.patch(f"Users/{user}", ("replace", None, {"password": "a second long password"}))
    finally:
        node().reset("password.length_min")
    scim.patch(f"Users/{user}", ("replace", "title", "Clerk"))
    expect(can_sign_in(node(), "paula", "a second long password"))
    shown = (scim.response.text + node().ctl("audit", "SCIM/", "-o", "json").stdout
             + node().log.read_text())
    expect("long password" not in shown)


@case
def groups_become_teams():
    scim = source("groups")
    ann, ben, cat = (scim.add_user(name) for name in ("ann", "ben", "cat"))
    group = scim.add_group("Sales", ann)
    path = f"Groups/{group}"
    scim.call("POST", "Groups", {"displayName": "sales"}, 409, "uniqueness")
    node().add_users("guest")
    node().ctl("team", "join", "Sales", "guest")
    for operations, wanted in (
        ([("Add", "members", [{"$ref": None, "value": ben}, {"value": ann}])], "ann ben"),
        ([("Remove", "members", members(ann, "unknown"))], "ben"),
        ([("remove", f'members[value eq "{ben}"]'),
          ("add", "members", [{"value": cat, "display": "cat"}])], "cat"),
        ([("remove", "members", [])], "cat"),
        ([("replace", "members", members(ann, ben))], "ann ben"),
        ([("remove", f'members[value ne "{ann}"]')], "ann"),
        ([("remove", "members")], ""),
    ):
        scim.patch(path, *operations)
        expect(team_users("Sales") == {"guest", *wanted.split()}, operations)
    scim.call("PUT", path, {"schemas": [GROUP], "displayName": "Sales", "members": members(ben)})
    expect(scim.members_of(group) == {ben})
    expect(scim.find("Groups", f'id eq "{group}" and members eq "{ben}"') == [group])
    expect(scim.find("Groups", f'members[value eq "{ann}"]') == [])
    page = scim.call("GET", "Groups", filter='displayName eq "sales"', excludedAttributes="members")
    has(page["Resources"][0], id=group, members=None)

    node().ctl("archive", "keep", "hold", "@Sales")
    scim.patch(path, ("replace", None, {"id": group, "displayName": "Trade"}))
    expect("Sales" not in teams() and teams()["Trade"]["archive"] == "hold", teams())
    scim.call("DELETE", path, status=204)
    scim.call("GET", path, status=404)
    expect(team_users("Trade") == {"guest"} and policy("ben") == "hold")
    scim.call("DELETE", f"Groups/{scim.add_group('Plain', ann)}", status=204)
    expect("Plain" not in teams())


@case
def a_local_team_needs_a_link():
    scim = source("links")
    dan, eve = scim.add_user("dan"), scim.add_user("eve")
    node().ctl("team", "join", "Board")
    group = scim.add_group("Board", dan)
    expect(team_users("Board") == set())
    node().ctl("team", "link", "Board", f"Board ({group[:8]})")
    scim.patch(f"Groups/{group}", ("add", "members", members(eve)))
    expect(team_users("Board") == {"dan", "eve"})
    scim.add_group("Second")
    refusal = node().ctl("team", "link", "Board", "Second", may_fail=True)
    expect("one group of each SCIM source" in refusal.stderr, refusal)
    node().ctl("team", "unlink", "Board")
    expect(scim.members_of(group) == set())
    scim.patch(f"Groups/{group}", ("replace", "members", members(dan)))
    expect(team_users("Board") == {"dan", "eve"} and scim.members_of(group) == {dan})


@case
def unlinking_a_source_takes_its_users_out():
    east, west = source("east"), source("west")
    east.add_group("Shared", east.add_user("ella"))
    wim, wanda = west.add_user("wim"), west.add_user("wanda")
    west.add_group("Western", wim, wanda)
    west.patch(f"Users/{wanda}", ("replace", "active", False))
    node().ctl("team", "link", "Shared", "Western")
    node().ctl("team", "role", "Shared", "admin")
    expect(ctl_json(node(), "user", "show", "wim")["role"] == "admin")
    node().ctl("team", "unlink", "Shared", "scim:west")
    expect(team_users("Shared") == {"ella"})
    expect(not ctl_json(node(), "user", "show", "wim")["role"])


def in_parallel(scim, act, items):
    def run(part):
        own = Scim(node(), scim.token)
        return [act(own, item) for item in part]

    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        return [one for part in pool.map(run, (items[n::8] for n in range(8))) for one in part]


@case
def a_large_group_changes_in_steps_and_users_come_in_pages():
    scim = source("large")
    ids = in_parallel(scim, lambda own, n: own.add_user(f"many{n}"), range(1100))
    group = scim.add_group("Many", *ids)
    scim.patch(f"Groups/{group}", ("replace", "displayName", "All"))
    expect(scim.members_of(group) == set(ids) and "Many" not in teams())
    expect(teams()["All"]["users"] == 1100)
    pages = [scim.call("GET", "Users", startIndex=start, count=5000, attributes="userName")
             for start in range(1, 1101, 200)]
    expect(sorted(one["id"] for page in pages for one in page["Resources"]) == sorted(ids))
    has(pages[-1], totalResults=1100, startIndex=1001, itemsPerPage=100)
    has(scim.call("GET", "Users", count=-1, filter='userName sw "many10"'), totalResults=111,
        Resources=[])
    scim.call("DELETE", f"Groups/{group}", status=204)
    expect("All" not in teams())


@case
def concurrent_changes_are_all_kept():
    scim = source("racing")
    path = f"Users/{scim.add_user('raced')}"
    in_parallel(scim, lambda own, n: own.patch(path, ("add", "ims", [{"value": str(n)}])), range(8))
    expect(len(scim.call("GET", path)["ims"]) == 8)


@case
def a_wrong_request_changes_nothing():
    scim = source("wrong")
    user = scim.add_user("walt", title="Clerk")
    path, group = f"Users/{user}", f"Groups/{scim.add_group('Wrong')}"

    def state():
        return scim.call("POST", ".search", {}), entry("walt"), teams()

    def patch(*operations):
        return {"schemas": [MESSAGES + "PatchOp"], "Operations": operations}

    before, good = state(), {"op": "replace", "path": "displayName", "value": "Changed"}
    for row in (
        ("POST", "Users", b'{"userName": ', 400, "invalidSyntax"),
        ("POST", "Users", b'{"userName": "\xff"}', 400, "invalidSyntax"),
        ("POST", "Users", b"[" * 60000, 400, "invalidSyntax"),
        ("POST", "Users", {"title": "x"}, 400, "invalidValue"),
        ("POST", "Users", {"userName": "x@unserved.test"}, 400, "invalidValue"),
        ("POST", "Users", {"userName": f"@{DOMAIN}"}, 400, "invalidValue"),
        ("POST", "Users", {"userName": "x" * 257}, 400, "invalidValue"),
        ("POST", "Users", {"userName": "x", "nickName": "x" * 17000}, 413),
        ("POST", "Users", {"userName": "x", "unknown": "x" * 66000}, 413),
        ("POST", "Groups", {"displayName": "x", "unknown": "x" * (4 << 20)}, 413),
        ("POST", "Groups", {"displayName": "a\nb"}, 400, "invalidValue"),
        ("POST", path, {"userName": "x"}, 405),
        ("PUT", path, {"userName": "walt", "active": "perhaps"}, 400, "invalidValue"),
        ("PATCH", path, patch(), 400, "invalidSyntax"),
        ("PATCH", path, patch(good, {"op": "remove"}), 400, "noTarget"),
        ("PATCH", path, patch(good, {"op": "remove", "path": "userName"}), 400, "mutability"),
        ("PATCH", path, patch({**good, "path": "shoeSize"}), 400, "invalidPath"),
        ("PATCH", path, patch(*[good] * 1001), 413),
        ("PATCH", group, patch({"op": "add", "path": "members", "value": members("unknown")}),
         400, "invalidValue"),
        ("PATCH", group, patch({"op": "add", "path": "members", "value": members(user)},
                               {**good, "value": "a\nb"}), 400, "invalidValue"),
        ("GET", "Users?filter=title+is+x", None, 400, "invalidFilter"),
        ("GET", "Users?filter=" + "(" * 2000, None, 400, "invalidFilter"),
        ("GET", "Users?count=many", None, 400, "invalidValue"),
        ("GET", "Users?attributes=" + "id," * 400, None, 400, "invalidValue"),
        ("GET", "Users/%00", None, 404),
        ("GET", "Printers", None, 404),
        ("DELETE", "Users", None, 405),
        ("POST", "Bulk", {}, 501),
    ):
        scim.call(*row)
    expect(state() == before)


@case
def every_node_serves_the_latest_data():
    with contextlib.closing(Cluster(3)) as cluster:
        cluster.wait_well()
        leader, followers = cluster.leader(), cluster.followers()
        first = Scim.added(leader, "entra")
        for follower in followers:
            follower.insist("scim", "list", "--consistent")
        second, third = (Scim(follower, first.token) for follower in followers)
        for n in range(10):
            user = second.add_user(f"user{n}")
            has(third.call("GET", f"Users/{user}"), userName=f"user{n}")
        leader.kill()
        followers[0].kill()
        third.call("GET", "Users", status=503)


def at_public_url(server, token):
    server.ctl("setting", "set", "web.public_url", f"https://{server.address}:{PUBLIC_PORT}")
    scim = Scim(server, token)
    scim.url = f"https://{server.address}:{PUBLIC_PORT}/scim/v2"
    return scim


@case
def the_public_url_needs_the_operators_consent():
    for kind in (Server, Telephony):
        with contextlib.closing(kind(extra=PUBLIC_LISTENER)) as server:
            server.start()
            cloud, inside = (at_public_url(server, Scim.added(server, name).token)
                             for name in ("cloud", "inside"))
            cloud.call("GET", "Users", status=404)
            server.ctl("scim", "update", "cloud", "--at-public-url")
            inside.call("GET", "Users", status=403)
            user = cloud.add_user("zoe")
            expect(cloud.response.headers["location"] == f"{cloud.url}/Users/{user}")
            group = f"Groups/{cloud.add_group('Sales')}"
            cloud.call("PUT", group, {"displayName": "Sales", "members": members(user) * 10000})
            cloud.patch(f"Users/{user}", ("replace", "active", False))
            has(entry("zoe", server), disabled=True)
            cloud.call("DELETE", group, status=204)


@case
def the_manuals_commands_work():
    with contextlib.closing(Server(extra=PUBLIC_LISTENER)) as server:
        server.start().add_users("yan")
        environment = {"PATH": f"{server.build}:{os.environ['PATH']}",
                       "CURL_CA_BUNDLE": str(server.pki / "ca.pem")}

        def run(heading, step=None):
            lines = manual.commands(f"deploy/scim.md#{heading}", step)
            script = "\n".join(line for _, line in lines)
            script = script.replace("chat.example.com", f"{server.address}:{PUBLIC_PORT}").replace(
                "presencectl", f"presencectl --socket {server.folder}/run/admin.sock")
            done = subprocess.run(["bash", "-ec", script], env=environment, capture_output=True,
                                  text=True, timeout=60, check=False)
            expect(done.returncode == 0, script, done.stdout, done.stderr)
            return done.stdout

        environment["TOKEN"] = re.search(r"pat_\w+", run("Set it up", 1))[0]
        scim = at_public_url(server, environment["TOKEN"])
        run("Set it up", 2)
        expect('"totalResults":0' in run("Set it up", 3))
        zoe = scim.add_user(f"zoe@{DOMAIN}")
        expect(f"added the user zoe@{DOMAIN} by SCIM" in run("Set it up", 5))
        run("Existing users")
        yan, group = scim.add_user("yan"), scim.add_group("Support")
        run("Teams with roles")
        scim.patch(f"Groups/{group}", ("add", "members", members(zoe)))
        server.ctl("scim", "update", "entra", "--max-disable-percent", 0)
        scim.call("DELETE", f"Users/{yan}", status=429)
        expect(f"delete yan@{DOMAIN}" in run("Many departures at once"))
        has(entry("yan", server), disabled=True)


sys.exit(cases.main(stack.close))
