#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What real directories hold: odd attributes, shared names, many groups, and entries that move."""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from admin.jobs import document, ended, user
from cases import case, expect
from clusterwork import OK, REFUSED, says
from server import DOMAIN
from telephony.provisioning import Axl, add_app_user, expect_fault
from users.ldap_site import Unit, logs_in, node, plain, run, slapd, teams, to_close
from users.slapd import entry


def warnings(job, subject):
    """All warnings about one subject, as one text."""
    lines = [line for line in job["report"] if line["kind"] == "warning"]
    return "\n".join(line["message"] for line in lines if line["subject"] == subject)


def mails(*names):
    return [user(node(), name)["mail"] for name in names]


@case
def an_odd_attribute_costs_only_that_attribute():
    unit = Unit("odd", [], "--map", "department=audio")
    rows = {  # attributes; fields of the user; words of the warning
        "no-mail": ({"mail": "none"}, {"mail": "", "directoryUri": ""}, "mail was left out"),
        "korean": ({"title": "팀" * 128}, {"title": "팀" * 128}, ""),
        "wordy": ({"title": "팀" * 200}, {"title": "팀" * 170}, "title was shortened"),
        "number": ({"telephoneNumber": "1" * 300}, {"telephoneNumber": ""}, "was left out"),
        "control": ({"displayName": "a\x85b\x7fc"}, {"displayName": "a b c"}, ""),
        "binary": ({}, {"department": ""}, "not UTF-8"),
        "second": ({"uid": ["alias", "second"]}, {"name": "second"}, ""),
    }
    for name, (attributes, _, _) in rows.items():
        defaults = {"objectClass": "inetOrgPerson", "uid": name, "cn": name, "sn": "Odd"}
        slapd().add(entry(unit.dn(name), **{**defaults, **attributes}))
    change = f"dn: {unit.dn('binary')}\nchangetype: modify\nadd: audio\naudio:: //4=\n"
    slapd().tool("ldapmodify", stdin=change)
    job = ended(unit.sync(), created=len(rows))
    for name, (_, fields, words) in rows.items():
        stored, warned = user(node(), name), warnings(job, unit.dn(name))
        expect({field: stored[field] for field in fields} == fields, stored)
        expect(words in warned and bool(words) == bool(warned), name, warned)
    slapd().replace(unit.dn("no-mail"), title="Chef")
    ended(unit.sync(), updated=1, unchanged=len(rows) - 1)


@case
def a_name_belongs_to_one_user():
    node().add_users("owner")
    unit = Unit("shared", ["m1", "m2", "m3", "m4"], "--max-disable-percent", 100)
    desk, other = "desk@mail.test", "other@mail.test"
    for name, mail in (("m1", desk), ("m2", desk.upper()), ("m3", f"owner@{DOMAIN}")):
        slapd().replace(unit.dn(name), mail=mail)
    slapd().replace(unit.dn("m4"), mail=f"hire@{DOMAIN}")
    job = ended(unit.sync(), created=4)
    expect(mails("m1", "m2", "m3", "m4") == [desk, "", "", f"hire@{DOMAIN}"])
    expect(unit.dn("m1") in warnings(job, unit.dn("m2")), job)
    expect(f"belongs to owner@{DOMAIN}" in warnings(job, unit.dn("m3")), job)

    slapd().add(unit.person("hire"))  # a user ID wins over a mail address
    slapd().replace(unit.dn("m2"), mail=other)
    ended(unit.sync(), created=1, updated=2, unchanged=2)
    expect(mails("m2", "m4", "hire") == [other, "", f"hire@{DOMAIN}"])

    slapd().replace(unit.dn("m1"), mail=other)
    slapd().replace(unit.dn("m2"), mail=desk)
    preview = ended(document(node(), "ldap", "preview", unit.name), updated=2, unchanged=3)
    expect(not warnings(preview, unit.dn("m1")) and mails("m1") == [desk], preview)
    ended(unit.sync(), updated=2, unchanged=3)
    expect(mails("m1", "m2") == [other, desk])

    slapd().delete(unit.dn("m2"))  # the successor gets a leaver's mail address
    slapd().replace(unit.dn("m3"), mail=desk)
    ended(unit.sync(), updated=1, unchanged=3, disabled=1)
    expect(mails("m2", "m3") == ["", desk] and user(node(), "m3")["directoryUri"] == desk)


def group_in(unit, place, name, *members):
    """An organizational unit with one group."""
    base = f"ou={place},{unit.base}"
    return entry(base, objectClass="organizationalUnit", ou=place) + entry(
        f"cn={name},{base}", objectClass="groupOfNames", cn=name, member=[*map(unit.dn, members)]
    )


@case
def every_group_gets_a_team():
    unit = Unit("names", ["g1", "g2", "g3", "g4"], "--sync-groups")
    slapd().add(
        unit.group("부" * 64, "g4"),
        unit.group("x" * 130, "g4"),
        group_in(unit, "Sales", "Leads", "g1"),
        group_in(unit, "North", "Staff", "g1"),
        group_in(unit, "South", "Staff", "g2"),
    )
    job = ended(unit.sync(), created=4)
    expect(teams("g4") == ["x" * 128, "부" * 64], teams("g4"))
    expect("shortened" in warnings(job, f"cn={'x' * 130},{unit.base}"), job)
    expect((teams("g1"), teams("g2")) == (["Leads", "Staff (North)"], ["Staff (South)"]))

    slapd().add(group_in(unit, "Admin", "Leads", "g3"))  # no team changes its name
    slapd().delete(f"cn=Staff,ou=North,{unit.base}")
    for _ in range(2):
        ended(unit.sync(), unchanged=4)
        found = [teams(name) for name in ("g1", "g2", "g3")]
        expect(found == [["Leads"], ["Staff (South)"], ["Leads (Admin)"]], found)


@case
def a_user_is_in_many_teams():
    unit = Unit("many", ["busy", "idle"], "--sync-groups")
    names = [f"project{n:03}" for n in range(257)]
    slapd().add(unit.group("All", "busy", "idle"), *(unit.group(name, "busy") for name in names))
    job = ended(unit.sync(), created=2)
    expect(teams("busy") == names[:256] and teams("idle") == ["All"])
    expect("Not added to 2: project256, All" in warnings(job, f"busy@{DOMAIN}"), job)


@case
def a_directory_has_15000_groups():
    names = [f"large{n}" for n in range(100)]
    unit = Unit("large", names, "--sync-groups", "--shared-contact-groups")
    slapd().add(*(unit.group(f"{'프로젝트' * 10} {n}", f"large{n % 100}") for n in range(15000)))
    expect("15000 groups" in ended(unit.sync(), created=100)["message"])
    expect(len(teams("large7")) == 150)
    slapd().delete(f"cn={'프로젝트' * 10} 7,{unit.base}")
    ended(unit.sync(), unchanged=100)
    expect(len(teams("large7")) == 149)
    node().ctl("ldap", "remove", unit.name, "--yes")


@case
def a_move_between_directories_locks_nobody_out():
    old, new = Unit("east", ["e1", "e2", "e3", "e4"]), Unit("west", ["chief"])
    slapd().replace(old.dn("e4"), manager=new.dn("chief"))
    ended(old.sync(), created=4)
    expect(user(node(), "e4")["manager"] == "chief", "a manager in another directory")
    ended(new.sync(), created=1)
    node().ctl("ldapauth", "update", "--enabled")

    def move(*names):
        for name in names:
            slapd().tool("ldapmodrdn", "-s", new.base, old.dn(name), f"uid={name}")

    def has_arrived(name):
        stored = user(node(), name)
        return stored["ldapDirectory"] == new.name and not stored["disabled"]

    move("e1")
    expect(plain("e1", "wrong") == "not-authorized" and logs_in("e1"), "before any sync")
    ended(new.sync(), updated=1, unchanged=1)
    ended(old.sync(), unchanged=3)
    move("e2", "e3")  # more than may be disabled without confirmation
    ended(old.sync(), updated=2, unchanged=1)
    expect(all(map(has_arrived, ("e1", "e2", "e3"))) and logs_in("e2"))
    ended(new.sync(), unchanged=4)

    node().ctl("ldap", "update", old.name, "--search-base", new.base, "--yes")  # both have them
    job = ended(old.sync("--confirm-disable"), disabled=1)
    expect("is synced from the directory west" in warnings(job, new.dn("e1")), job)
    expect(has_arrived("e1"))


@case
def an_ldap_user_becomes_local():
    names = ["by-cli", "by-name", "by-tag", "stays"]
    unit = Unit("convert", names)
    ended(unit.sync(), created=4)
    node().ctl("ldapauth", "update", "--enabled")
    add_app_user(node(), "axl", "axl")
    axl = Axl(node())
    for verb in (("user", "update"), ("user", "passwd")):
        done = run(*verb, "by-cli", "--password-stdin", stdin="local-secret")
        says(done, REFUSED, "LDAP directory convert", "--local")
    expect_fault("LDAP directory convert", axl.updateUser, userid="stays", password="local-secret")
    expect_fault("only a sync", axl.updateUser, userid="stays", ldapDirectoryName="east")
    axl.updateUser(userid="stays", ldapDirectoryName="convert", convertUserAccount="false")

    slapd().delete(unit.dn("by-cli"))
    ended(unit.sync(), unchanged=3, disabled=1)
    done = run("user", "update", "by-cli", "--local", "--password-stdin", stdin="local-secret")
    says(done, OK, "is a local user now")
    axl.updateUser(userid="by-name", ldapDirectoryName="", password="local-secret")
    axl.updateUser(userid="by-tag", convertUserAccount="true", password="local-secret")
    for name in names[:3]:
        stored = user(node(), name)
        expect(not stored["ldapDirectory"] and not stored["ldapId"], stored)
        expect(plain(name, "local-secret") == "success" and not logs_in(name), name)
    slapd().delete(unit.dn("by-name"), unit.dn("by-tag"))
    ended(unit.sync(), unchanged=1)
    expect(logs_in("stays"))


if __name__ == "__main__":
    sys.exit(cases.main(to_close.close))
