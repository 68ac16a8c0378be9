#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What a SCIM source last said about a person is never lost, and an account has one owner."""

import contextlib
import functools
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect
from failover.state_rows import read_state
from server import DOMAIN, PASSWORD, Server
from telephony.provisioning import ctl_json, findings
from users.scim_client import ENTERPRISE, Scim, members
from users.scim_providers import SITE
from wire import can_sign_in, signed_in

OFF, ON = ("replace", "active", False), ("replace", "active", True)
stack = contextlib.ExitStack()


@functools.cache
def node():
    return stack.enter_context(contextlib.closing(Server())).start()


def source(name, *options):
    return Scim.added(node(), name, *options)


def entry(name):
    return ctl_json(node(), "user", "show", "--entry", name)


def team_users(name):
    users = ctl_json(node(), "team", "show", name)["users"]
    return {user["user"].removesuffix(f"@{DOMAIN}") for user in users}


def waiting(name):
    return ctl_json(node(), "scim", "show", name)["waiting"]


def has_password(name):
    return can_sign_in(node(), name, PASSWORD.format(name))


def give_password(name):
    node().ctl("user", "passwd", name, "--password-stdin", stdin=PASSWORD.format(name))


def skipped():
    return node().ctl("check", "scim", "-o", "json", may_fail=True).stdout


@case
def an_unknown_or_invalid_part_keeps_nobody_enabled():
    scim = source("parts", "--max-disable-percent", 100)
    path = f"Users/{scim.add_user('pia', title='Clerk')}"
    for part in (
        ("Add", SITE, "Boston"),
        ("Add", 'photos[type eq "photo"].value', "https://example.com/p"),
        ("Add", f"{ENTERPRISE}:manager.displayName", "Boss"),
        ("Replace", "title", 7),
        ("Remove", "userName"),
        ("Add", "roles", [{"value": str(n)} for n in range(11)]),
    ):
        scim.patch(path, part, ("Replace", "active", "False"))
        expect(entry("pia")["disabled"] and entry("pia")["title"] == "Clerk", part)
        expect("left out" in ctl_json(node(), "audit", "pia")["records"][0]["message"], part)
        scim.patch(path, ("Add", SITE, "Boston"), ON)
        expect(not entry("pia")["disabled"], part)
    roles = [{"value": str(n)} for n in range(11)]
    scim.call("PUT", path, {"userName": "pia", "roles": roles}, 400, "invalidValue")
    scim.call("PUT", path, {"userName": "pia", "roles": roles, "active": False})
    expect(entry("pia")["disabled"])
    expect(all(text in skipped() for text in (SITE, "photos", "pia: roles has more")), skipped())


@case
def a_stale_member_keeps_nobody_in_a_team():
    scim = source("stale")
    gone, leaver, joiner = (scim.add_user(name) for name in ("sal", "sam", "sid"))
    path = f"Groups/{scim.add_group('Stale', gone, leaver)}"
    scim.add_group("Taken")
    node().ctl("user", "remove", "sal", "--erase", "--yes")
    scim.patch(
        path,
        ("add", "members", members(gone, joiner)),
        ("remove", "members", members(leaver)),
        ("replace", "displayName", "Taken"),
    )
    expect(team_users("Stale") == {"sid"})
    scim.call("PUT", path, {"displayName": "Stale", "members": [*members(gone, leaver), {}]})
    expect(team_users("Stale") == {"sam"})
    expect(f"Stale: the member {gone}" in skipped() and "has the name Taken" in skipped())

    node().ctl("team", "role", "Stale", "operator")
    scim.call("PUT", path, {"displayName": "Stale", "members": members(joiner)})
    expect(team_users("Stale") == set() and "has a role" in skipped())


@case
def a_small_companys_leavers_need_no_confirmation():
    scim = source("small")
    ids = [scim.add_user(f"few{n}") for n in range(15)]
    groups = [scim.add_group(f"Few {n}", *ids) for n in range(4)]
    for user in ids[:5]:
        for group in groups:
            scim.patch(f"Groups/{group}", ("remove", "members", members(user)))
        scim.call("DELETE", f"Users/{user}", status=204)
    expect(not waiting("small") and len(team_users("Few 3")) == 10)


@case
def removals_wait_for_the_brake_and_are_carried_out_later():
    scim = source("brake")
    ids = [scim.add_user(f"many{n}") for n in range(90)]
    small = f"Groups/{scim.add_group('Kept', *ids[20:50])}"
    large = f"Groups/{scim.add_group('Closed', *ids[50:])}"
    for user in ids[:10]:
        scim.patch(f"Users/{user}", OFF)
    for user in ids[10:80]:
        scim.patch(f"Users/{user}", OFF, ("replace", "title", "Former"), status=429)
    expect(scim.response.headers["retry-after"])
    scim.call("DELETE", f"Users/{ids[80]}", status=429)
    scim.patch(small, ("remove", "members", members(*ids[21:50])), status=429)
    scim.call("DELETE", large, status=429)
    expect(not entry("many10")["disabled"] and entry("many10")["title"] == "Former")
    expect((len(team_users("Kept")), len(team_users("Closed"))) == (30, 40))

    # The source sees what it has said, and can take it back.
    expect(scim.call("GET", f"Users/{ids[10]}")["active"] is False)
    scim.patch(f"Users/{ids[10]}", ON)
    scim.patch(f"Users/{ids[11]}", ("replace", "title", "Clerk"), status=429)
    scim.patch(small, ("add", "members", members(ids[49])))
    node().kill()
    node().start()
    scim = Scim(node(), scim.token)
    listed = waiting("brake")
    expect(len(listed) == 69 + 1 + 28 + 41 and f"delete many80@{DOMAIN}" in listed, listed)
    expect("139 removals" in findings(node(), "scim")["scim.brake"])
    refusal = node().ctl("scim", "remove", "brake", "--yes", may_fail=True)
    expect("wait for a confirmation" in refusal.stderr, refusal)

    refusal = node().ctl("team", "unlink", "Kept", may_fail=True)
    expect("wait for a confirmation" in refusal.stderr, refusal)
    login = ctl_json(node(), "user", "show", "many12")["login"]
    expect("waits for" in login["text"] and login["hint"] == "presencectl scim show brake", login)

    node().ctl("scim", "update", "brake", "--confirm-losses")
    expect(not waiting("brake") and "scim.brake" not in findings(node(), "scim"))
    users = ctl_json(node(), "user", "list", "--entry")["objects"]
    enabled = {u["name"] for u in users if u["scimSource"] == "brake" and not u["disabled"]}
    expect(enabled == {f"many{n}" for n in (10, *range(81, 90))}, enabled)
    expect(team_users("Kept") == {"many20", "many49"})
    scim.call("GET", large, status=404)
    scim.call("GET", f"Users/{ids[80]}", status=404)
    record = ctl_json(node(), "audit", "many12")["records"][0]
    expect((record["method"], record["message"]) == ("SCIM/UpdateUser", "disabled"), record)


@case
def a_confirmation_carries_out_many_rounds_of_removals():
    scim = source("thousands", "--max-disable-percent", 0)
    ids = [scim.add_user(f"mass{n}") for n in range(750)]
    group = f"Groups/{scim.add_group('Mass', *ids)}"
    scim.call("PUT", group, {"displayName": "Mass", "members": members(ids[0])}, 429)
    for user in ids:
        scim.patch(f"Users/{user}", OFF, status=429)
    done = node().ctl("scim", "update", "thousands", "--confirm-losses")
    expect("carried out: 1499" in done.stdout and not waiting("thousands"), done)
    expect(team_users("Mass") == {"mass0"} and entry("mass749")["disabled"])


@case
def a_removed_source_leaves_no_notes():
    with contextlib.closing(Server()) as own:
        own.start()
        sources = {}
        for name in ("kept", "ended"):
            scim = Scim.added(own, name)
            path = f"Users/{scim.call('POST', 'Users', person('1', name), 201)['id']}"
            scim.patch(path, OFF, ("add", SITE, "Boston"))
            scim.call("PUT", path, person("2", name))
            sources[name] = ctl_json(own, "scim", "show", name)["uuid"].encode()
        own.ctl("scim", "remove", "ended", "--yes")
        own.stop()
        keys = [key for rows in read_state(own).values() for key in rows]
        counts = [sum(uuid + b"/" in key for key in keys) for uuid in sources.values()]
        expect(counts[0] >= 2 and counts[1] == 0, counts)


@case
def discarded_removals_change_nothing():
    scim = source("mistake", "--max-disable-percent", 0)
    path = f"Users/{scim.add_user('mo')}"
    give_password("mo")
    scim.call("DELETE", path, status=429)
    node().ctl("scim", "update", "mistake", "--discard-losses")
    expect(not waiting("mistake") and scim.call("GET", path)["active"])
    node().ctl("scim", "update", "mistake", "--confirm-losses")
    expect(has_password("mo"))


@case
def a_mover_is_never_in_both_teams():
    scim = source("movers")
    ids = [scim.add_user(f"mover{n}") for n in range(30)]
    old, new = (f"Groups/{scim.add_group('Research', *ids)}", f"Groups/{scim.add_group('Trading')}")
    scim.patch(old, ("remove", "members", members(*ids[:20])), status=429)
    scim.patch(new, ("add", "members", members(*ids[:15], ids[29])))
    scim.patch(old, ("remove", "members", members(ids[29])))
    expect(not team_users("Research") & team_users("Trading"))
    expect(len(team_users("Trading")) == 16 and len(waiting("movers")) == 5)
    node().ctl("scim", "update", "movers", "--confirm-losses")


def person(number, login, first="John", **more):
    name = {"givenName": first, "familyName": "Smith"}
    return {"userName": login, "externalId": number, "name": name, "active": True, **more}


def hire_with_history(scim, body):
    user = scim.call("POST", "Users", body, 201)["id"]
    name = body["userName"].partition("@")[0]
    scim.add_group(f"Team of {name}", user)
    give_password(name)
    wire = signed_in(node(), name)
    wire.message(f"{name}@{DOMAIN}", "a secret")
    wire.wait_message("a secret")
    return user


def expect_new_account(name, former_uuid):
    expect(entry(name)["uuid"] != former_uuid and not entry(name)["disabled"], entry(name))
    expect(not has_password(name) and not ctl_json(node(), "user", "show", name)["teams"])
    give_password(name)
    expect(not signed_in(node(), name).archive())
    expect(entry(f"{name}.left-{former_uuid[:8]}")["disabled"])


@case
def a_namesake_never_inherits_an_account():
    scim = source("namesakes")
    user = hire_with_history(scim, person("00u1", "okta"))
    path = f"Users/{user}"
    scim.patch(path, OFF)
    scim.patch(path, ON)
    expect(scim.call("PUT", path, person("00u2", "okta"))["id"] == user)
    expect_new_account("okta", user)
    expect(scim.find("Users", 'externalId eq "00u2"') == [user])
    group = scim.add_group("Successors", user)
    expect(team_users("Successors") == {"okta"} and scim.members_of(group) == {user})
    scim.patch(path, OFF)
    expect(entry("okta")["disabled"])

    user = hire_with_history(scim, person("nick", "nick"))
    scim.patch(f"Users/{user}", OFF)
    scim.patch(f"Users/{user}", ON, ("replace", "name.givenName", "Jane"))
    expect_new_account("nick", user)

    user = hire_with_history(scim, person("a1", "posted"))
    scim.patch(f"Users/{user}", OFF)
    scim.call("POST", "Users", person("a1", "posted"), 409, "uniqueness")
    scim.call("POST", "Users", person("a2", "posted"), 201)
    expect_new_account("posted", user)

    address = f"entra@{DOMAIN}"
    mail = [{"value": address}]
    user = hire_with_history(scim, person("e1", address, emails=mail))
    scim.patch(f"Users/{user}", OFF, ("replace", "userName", "0a1b" * 8 + address))
    expect(entry("entra")["address"] == address)
    scim.call("POST", "Users", person("e2", address, emails=mail), 201)
    expect_new_account("entra", user)
    scim.patch(f"Users/{user}", ON, ("replace", None, {"userName": "entra2", "emails": []}))
    expect(entry(f"entra2@{DOMAIN}")["uuid"] == user)


@case
def a_former_sources_leaver_is_taken_over_only_by_name():
    former = source("former")
    former.call("POST", "Users", person("f1", "stays"), 201)
    user = hire_with_history(former, person("f2", "went"))
    former.patch(f"Users/{user}", OFF)
    node().ctl("scim", "remove", "former", "--yes")
    expect("--local" in node().ctl("user", "enable", "went", may_fail=True).stderr)
    scim = source("present", "--take-over", "*")
    scim.call("POST", "Users", person("p1", "stays"), 201)
    scim.call("POST", "Users", person("p2", "went"), 409, "uniqueness")
    node().ctl("scim", "update", "present", "--take-over", "went")
    expect(scim.call("POST", "Users", person("p2", "went"), 201)["id"] == user)
    expect(not entry("went")["disabled"] and not has_password("went"))


@case
def a_namesake_does_not_wait_for_the_brake():
    scim = source("held", "--max-disable-percent", 0)
    user = hire_with_history(scim, person("h1", "hal"))
    scim.patch(f"Users/{user}", OFF, status=429)
    scim.patch(f"Users/{user}", ON)
    scim.call("PUT", f"Users/{user}", person("h2", "hal"))
    expect_new_account("hal", user)
    user = hire_with_history(scim, person("i1", "ida"))
    scim.patch(f"Users/{user}", OFF, ("replace", "userName", "0a1bida"), status=429)
    scim.call("POST", "Users", person("i2", "ida"), 201)
    expect_new_account("ida", user)
    expect(not waiting("held") and scim.call("GET", f"Users/{user}")["active"] is False)


@case
def a_renamed_user_gives_the_address_to_a_namesake():
    scim = source("unfollowed", "--follow-renames=false")
    user = scim.add_user("uma")
    scim.patch(f"Users/{user}", ("replace", "userName", "uma.old"))
    expect(entry("uma.old")["address"] == f"uma@{DOMAIN}")
    expect(scim.add_user("uma") == entry(f"uma@{DOMAIN}")["uuid"] != user)
    expect(entry(f"uma.old@{DOMAIN}")["uuid"] == user)


@case
def a_returning_person_has_only_the_present_teams_and_no_password():
    scim = source("returns")
    user = hire_with_history(scim, person("r1", "ria"))
    node().ctl("team", "join", "Local", "ria")
    scim.patch(f"Users/{user}", OFF)
    give_password("ria")
    scim.call("PUT", f"Users/{user}", person("r1", "ria", first="Ria"))
    expect(entry("ria")["uuid"] == user and not entry("ria")["disabled"])
    expect(not has_password("ria"))
    expect(ctl_json(node(), "user", "show", "ria")["teams"] == ["Team of ria"])

    give_password("ria")
    scim.call("DELETE", f"Users/{user}", status=204)
    node().ctl("scim", "update", "returns", "--take-over", "ria")
    scim.add_group("Retail", scim.add_user("ria"))
    expect(entry("ria")["uuid"] == user and not has_password("ria"))
    expect(ctl_json(node(), "user", "show", "ria")["teams"] == ["Retail"])


@case
def an_undo_applies_what_the_provider_has_said_meanwhile():
    scim = source("undo")
    names = ("off", "deleted", "moved", "renamed", "back", "same")
    ids = {name: scim.add_user(name) for name in names}
    old, new = scim.add_group("Old", *ids.values()), scim.add_group("New")
    for name in names:
        give_password(name)
    scim.patch(f"Users/{ids['back']}", OFF)
    for name in names:
        node().ctl("user", "remove", name, "--yes")
    expect(scim.members_of(old) == set(ids.values()))
    scim.patch(f"Users/{ids['off']}", OFF)
    expect(scim.call("GET", f"Users/{ids['off']}")["active"] is False)
    scim.call("DELETE", f"Users/{ids['deleted']}", status=204)
    scim.patch(f"Groups/{old}", ("remove", "members", members(ids["moved"])))
    scim.patch(f"Groups/{new}", ("add", "members", members(ids["moved"])))
    scim.patch(f"Users/{ids['renamed']}", ("replace", None, {"userName": "lee", "title": "Cook"}))
    scim.patch(f"Users/{ids['back']}", ON)
    for name in names:
        node().ctl("deleted", "restore", "user", name)
    expect(entry("off")["disabled"] and entry("deleted")["disabled"])
    scim.call("GET", f"Users/{ids['deleted']}", status=404)
    expect(entry(f"lee@{DOMAIN}")["title"] == "Cook" and has_password("same"))
    expect(team_users("New") == {"moved"} and "moved" not in team_users("Old"))
    expect(not has_password("back") and not entry("back")["disabled"])
    scim.patch(f"Users/{ids['off']}", ON)
    expect(not entry("off")["disabled"])

    node().ctl("team", "remove", "Old", "--yes")
    scim.patch(f"Groups/{old}", ("remove", "members", members(ids["same"])))
    node().ctl("deleted", "restore", "team", "Old")
    expect("same" not in team_users("Old") and "lee" in team_users("Old"))


@case
def a_removed_member_stays_in_a_renamed_group_and_in_no_other():
    scim = source("renames")
    ids = [scim.add_user(name) for name in ("nora", "otto", "petra")]
    groups = [scim.add_group(f"Wing {n}", one) for n, one in enumerate(ids)]
    expect(scim.members_of(groups[0]) == {ids[0]})
    for name in ("nora", "otto", "petra"):
        node().ctl("user", "remove", name, "--yes")
    scim.patch(f"Groups/{groups[0]}", ("replace", "displayName", "Annex"))
    heir = scim.add_group("Wing 0")
    node().ctl("team", "remove", "Wing 1", "--yes")
    expected = {group: {one} for group, one in zip(groups, ids, strict=True)} | {heir: set()}
    expect({group: scim.members_of(group) for group in expected} == expected)
    listed = scim.call("GET", "Groups")["Resources"]
    expect({g["id"]: {m["value"] for m in g.get("members", [])} for g in listed} == expected)


@case
def a_bulk_undo_and_another_name_apply_it_too():
    scim = source("bulk", "--max-disable-percent", 100)
    crowd = [f"crowd{n}" for n in range(70)]
    ids = {name: scim.add_user(name) for name in ("bea", "bob", "bill", "babs", *crowd)}
    for name in ("bea", "babs"):
        give_password(name)
        scim.patch(f"Users/{ids[name]}", OFF)
    (node().folder / "gone.csv").write_text("\n".join(("USER ID", *ids)))
    job = ctl_json(node(), "bulk", "delete", node().folder / "gone.csv", "--yes")["name"]
    for name in ("bea", "babs", *crowd):
        scim.patch(f"Users/{ids[name]}", ON, ("replace", "title", "Cook"))
    scim.patch(f"Users/{ids['bob']}", ("replace", "userName", "robert"))
    scim.patch(f"Users/{ids['bill']}", OFF)
    node().add_users("babs")
    done = node().ctl("deleted", "restore", "user", "babs", "--as", "barbara")
    expect("lacks" not in done.stderr, done)
    undone = ctl_json(node(), "job", "undo", job, "--yes")
    expect(undone["created"] == 73 and not undone.get("warnings"), undone)
    for name in ("bea", "barbara", crowd[0], crowd[-1]):
        expect((entry(name)["disabled"], entry(name)["title"]) == (False, "Cook"), entry(name))
    expect(entry(f"robert@{DOMAIN}")["uuid"] == ids["bob"] and entry("bill")["disabled"])
    expect(not has_password("bea") and entry(f"barbara@{DOMAIN}")["uuid"] == ids["babs"])


@case
def authentik_fills_a_large_group():
    scim = source("authentik")
    size = scim.call("GET", "ServiceProviderConfig")["bulk"]["maxOperations"]
    user, group = scim.add_user("ak"), scim.add_group("Large")
    scim.patch(f"Groups/{group}", *[("add", "members", members(user))] * size)
    expect(size == 1000 and team_users("Large") == {"ak"})


sys.exit(cases.main(stack.close))
