#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""An LDAP sync follows renames, and gives freed names to new entries."""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from admin.jobs import contacts, document, ended, report, user
from cases import case, expect
from clusterwork import REFUSED, says
from people import bare
from users.ldap_site import Unit, node, run, slapd, teams, to_close
from users.slapd import entry, person


def rename(unit, former, name):
    slapd().tool("ldapmodrdn", "-r", unit.dn(former), f"uid={name}")


def ids(*names):
    return [user(node(), name)["uuid"] for name in names]


def address(name):
    return user(node(), name)["address"]


@case
def a_new_directory_follows_and_the_name_is_reused():
    unit = Unit("follow", ["wmaiden", "friend"])
    ended(unit.sync(), created=2)
    node().ctl("user", "link", "wmaiden", "friend")
    node().ctl("user", "add", "wreport", "--manager", "wmaiden")
    before = ids("wmaiden")
    rename(unit, "wmaiden", "wmarried")
    slapd().add(unit.person("wmaiden", sn="Successor"))
    job = ended(document(node(), "ldap", "preview", unit.name), created=1, updated=1, unchanged=1)
    expect(f"address={bare('wmarried')}" in report(job, "update").values(), job)
    ended(unit.sync(), created=1, updated=1, unchanged=1)
    expect(ids("wmarried") == before != ids("wmaiden") and address("wmarried") == bare("wmarried"))
    expect(list(contacts(node(), "friend")) == ["wmarried"] and not contacts(node(), "wmaiden"))
    expect(user(node(), "wreport")["manager"] == "wmarried", "the manager is the successor")
    ended(unit.sync(), unchanged=3)
    says(run("user", "rename", "wmarried", "wother"), REFUSED, "follows the LDAP directory")


@case
def without_following_an_address_stays_until_it_is_needed():
    unit = Unit("keep", ["kone", "ktwo"], "--follow-renames=false")
    ended(unit.sync(), created=2)
    for name in ("kone", "ktwo"):
        rename(unit, name, name + "x")
    ended(unit.sync(), updated=2)
    expect([address("konex"), address("ktwox")] == [bare("kone"), bare("ktwo")])
    slapd().add(unit.person("kone"))
    ended(unit.sync(), created=1, updated=1, unchanged=1)
    expect([address("konex"), address("ktwox")] == [bare("konex"), bare("ktwo")])
    slapd().replace(unit.dn("ktwox"), mail=bare("ktwox"))
    ended(unit.sync(), updated=1, unchanged=2)
    node().ctl("ldap", "update", unit.name, "--follow-renames")
    ended(unit.sync(), updated=1, unchanged=2)
    expect(address("ktwox") == bare("ktwox"))


@case
def a_shared_contact_group_follows():
    unit = Unit("shared", ["gone", "gtwo"], "--sync-groups", "--shared-contact-groups")
    group = f"cn=Shared,{unit.dn('gone').partition(',')[2]}"
    members = [unit.dn("gone"), unit.dn("gtwo")]
    slapd().add(entry(group, objectClass="groupOfNames", cn="Shared", member=members))
    unit.sync()
    rename(unit, "gone", "gnew")
    slapd().replace(group, member=[unit.dn("gnew"), unit.dn("gtwo")])
    ended(unit.sync(), updated=1, unchanged=1)
    groups = {name: item[2] for name, item in contacts(node(), "gtwo").items()}
    expect(groups == {"gnew": ["Shared"]} and teams("gnew") == ["Shared"], groups)


@case
def two_people_swap_names():
    unit = Unit("swap", ["sone", "stwo"])
    ended(unit.sync(), created=2)
    before = ids("sone", "stwo")
    for former, name in (("sone", "between"), ("stwo", "sone"), ("between", "stwo")):
        rename(unit, former, name)
    ended(unit.sync(), updated=2)
    expect(ids(bare("stwo"), bare("sone")) == before and address("sone") == bare("sone"))


@case
def a_leaver_makes_way_and_keeps_the_hold():
    unit = Unit("leave", ["jdoe", "twin"], "--max-disable-percent", "100")
    ended(unit.sync(), created=2)
    node().ctl("archive", "keep", "hold", "jdoe")
    (leaver,) = ids("jdoe")
    slapd().delete(unit.dn("jdoe"), unit.dn("twin"))
    slapd().add(unit.person("jdoe", givenName="Jim"), unit.person("twin"))
    ended(unit.sync(), created=1, disabled=2, failed=1)  # the twin may be the same person
    former = user(node(), f"{{{leaver}}}")
    expect(former["address"] == bare(f"jdoe.left-{leaver[:8]}") and former["disabled"], former)
    expect(address("jdoe") == bare("jdoe") and not user(node(), "jdoe").get("disabled"))
    says(run("user", "remove", former["address"], "--yes"), REFUSED, "on hold")
    ended(unit.sync(), created=1, unchanged=1)
    ended(unit.sync(), unchanged=2)


@case
def a_new_mail_address_is_the_new_im_address():
    unit = Unit("uri", [])
    node().ctl("setting", "set", "directory.im_address_scheme", "directory-uri")
    try:
        slapd().add(person("ylim", bare("yuna.lim"), unit.dn("ylim")))
        ended(unit.sync(), created=1)
        slapd().replace(unit.dn("ylim"), mail=bare("yuna.park"))
        slapd().add(person("ylim2", bare("yuna.lim"), unit.dn("ylim2")))
        ended(unit.sync(), created=1, updated=1)
        expect([address("ylim"), address("ylim2")] == [bare("yuna.park"), bare("yuna.lim")])
        for mail, warning in ((bare("yuna.lim"), "has that name"), ("y@no.test", "domain add")):
            slapd().replace(unit.dn("ylim"), mail=mail)
            lines = [line["message"] for line in unit.sync()["report"]]
            expect(any(warning in line for line in lines), lines)
            expect(address("ylim") == bare("yuna.park"))
    finally:
        node().ctl("setting", "set", "directory.im_address_scheme", "--default")


if __name__ == "__main__":
    sys.exit(cases.main(to_close.close))
