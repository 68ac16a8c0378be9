#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""LDAP sync and bind against Samba as an Active Directory domain controller."""
import contextlib
import hashlib
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
import slixperson
from admin.jobs import document, ended, report, user
from cases import case, expect
from login import tokens
from server import DOMAIN, Server
from slixmpp import JID
from users.ldap_tap import LdapTap
from users.samba_dc import ADMINISTRATOR, ADMINISTRATOR_PASSWORD, BASE, REALM, SambaDc
from users.slapd import entry
from wire import Wire, can_sign_in

NAMES = [f"ad{n}" for n in range(5)]
SECRET = "User-secret-1"
WENDY, WALTER = b"\xff\xd8\xff\xe0 Wendy", b"GIF89a Walter"


def sync(node):
    return document(node, "ldap", "sync", "ad")


@case
def the_active_directory_preset_works():
    with contextlib.ExitStack() as stack:
        node = stack.enter_context(contextlib.closing(Server())).start()
        dc = stack.enter_context(contextlib.closing(SambaDc(node.pki))).start()
        for name in NAMES:
            dc.tool("user", "add", name, SECRET, "--given-name", name, "--surname", "O'Hara Jr",
                    "--department", "Sales", "--mail-address", f"{name}@im.test")
        dc.tool("computer", "add", "desktop")
        dc.tool("group", "add", "Everyone in Sales")
        dc.tool("group", "addmembers", "Everyone in Sales", ",".join(NAMES))
        # A page size of 2 makes the server return the five members in three ranges.
        node.ctl("ldap", "add", "ad", "--server", dc.uri, "--ca-certificate", dc.ca, "--bind-dn",
                 ADMINISTRATOR, "--bind-password-stdin", "--search-base", BASE, "--sync-groups",
                 "--page-size", 2, stdin=ADMINISTRATOR_PASSWORD)
        job = ended(sync(node), created=5)
        expect("no last name" in report(job, "warning")[f"CN=Administrator,CN=Users,{BASE}"], job)
        teams = document(node, "team", "list")["teams"]
        expect([(t["team"], t["users"]) for t in teams] == [("Everyone in Sales", 5)], teams)
        first = user(node, "ad0")
        expect(f"objectGUID: {first['ldapId']}" in dc.tool("user", "show", "ad0"), first)
        expect(first["department"] == "Sales", first)
        expect(first["userPrincipalName"] == f"ad0@{REALM}", first)

        # Samba has no child domains, so its referral to the configuration is made into one.
        forest = LdapTap(dc, dc.ca, (b"/CN=Configuration,", b"/DC=research-labs,"))
        stack.callback(forest.close)
        node.ctl("ldap", "update", "ad", "--server", forest.uri, "--plaintext",
                 "--bind-password-stdin", stdin=ADMINISTRATOR_PASSWORD)
        ended(sync(node), unchanged=5)
        expect(forest.rewritten, "there was no referral")

        node.ctl("ldap", "update", "ad", "--plaintext=false", "--server", dc.tls_uri,
                 "--bind-password-stdin", stdin=ADMINISTRATOR_PASSWORD)
        node.ctl("ldapauth", "update", "--enabled")
        expect(can_sign_in(node, "ad0", SECRET) and not can_sign_in(node, "ad1", "wrong"))

        dc.tool("user", "setpassword", "ad3", "--newpassword", SECRET,
                "--must-change-at-next-login")
        expect(not can_sign_in(node, "ad3", SECRET))
        for reason in ("wrong password", "the password must be changed"):
            expect(reason in node.log.read_text(), reason)

        dc.tool("user", "rename", "ad0", "--samaccountname", "renamed")
        dc.tool("user", "disable", "ad2")
        expect(not can_sign_in(node, "ad2", SECRET), "a disabled account logged in")
        ended(sync(node), updated=1, unchanged=3, disabled=1)
        expect(user(node, f"renamed@{DOMAIN}")["uuid"] == first["uuid"])

        # A team follows its group's objectGUID.
        dc.tool("group", "rename", "Everyone in Sales", "--force-new-cn", "Sales")
        dc.tool("user", "setexpiry", "ad1", "--days", "1")
        ended(sync(node), unchanged=4)
        expect([t["team"] for t in document(node, "team", "list")["teams"]] == ["Sales"])

        dc.modify(f"dn: CN=ad1 O'Hara Jr,CN=Users,{BASE}\nchangetype: modify\n"
                  "replace: accountExpires\naccountExpires: 130000000000000000\n")
        expect(not can_sign_in(node, "ad1", SECRET), "an expired account logged in")
        expect("ldap-expired" in node.log.read_text(), node.tail())
        ended(sync(node), unchanged=3, disabled=1)
        expect(document(node, "user", "show", "ad1")["state"] == "ldap-expired")
        dc.tool("user", "setexpiry", "ad1", "--noexpiry")
        ended(sync(node), unchanged=3, enabled=1)
        expect(can_sign_in(node, "ad1", SECRET))

        # A move to another directory is recognized by the objectGUID.
        branch = f"OU=Branch,{BASE}"
        dc.tool("ou", "add", branch)
        node.ctl("ldap", "update", "ad", "--search-base", f"CN=Users,{BASE}", "--yes")
        node.ctl("ldap", "add", "branch", "--server", dc.tls_uri, "--ca-certificate", dc.ca,
                 "--bind-dn", ADMINISTRATOR, "--bind-password-stdin", "--search-base", branch,
                 stdin=ADMINISTRATOR_PASSWORD)
        dc.tool("user", "move", "ad4", branch)
        expect(can_sign_in(node, "ad4", SECRET), "a moved user cannot log in")
        ended(sync(node), updated=1, unchanged=3)
        expect(user(node, "ad4")["ldapDirectory"] == "branch")

        node.ctl("ldap", "update", "ad", "--server", dc.uri, "--plaintext",
                 "--bind-password-stdin", stdin=ADMINISTRATOR_PASSWORD)
        expect("authentication required" in ended(sync(node), "failed")["message"])


@case
def a_refresh_asks_active_directory():
    with contextlib.ExitStack() as stack:
        node = stack.enter_context(contextlib.closing(Server())).start()
        dc = stack.enter_context(contextlib.closing(SambaDc(node.pki))).start()
        names = ("stays", "expired", "disabled", "removed", "reset", "mustchange")
        for name in names:
            dc.tool("user", "add", name, SECRET, "--given-name", name, "--surname", "Tester")
        node.ctl("ldap", "add", "ad", "--server", dc.tls_uri, "--ca-certificate", dc.ca,
                 "--bind-dn", ADMINISTRATOR, "--bind-password-stdin", "--search-base", BASE,
                 stdin=ADMINISTRATOR_PASSWORD)
        ended(sync(node), created=len(names))
        node.ctl("ldapauth", "update", "--enabled")
        tokens.enable(node)
        grants = {name: tokens.get_tokens(node, name, SECRET)["refresh_token"] for name in names}
        dc.modify(f"dn: CN=expired Tester,CN=Users,{BASE}\nchangetype: modify\n"
                  "replace: accountExpires\naccountExpires: 130000000000000000\n")
        dc.tool("user", "disable", "disabled")
        dc.tool("user", "delete", "removed")
        dc.tool("user", "setpassword", "reset", "--newpassword", SECRET + "2")
        dc.tool("user", "setpassword", "mustchange", "--newpassword", SECRET + "2",
                "--must-change-at-next-login")
        statuses = {name: tokens.refresh(node, grants[name]).status_code for name in names}
        expect(statuses == {**dict.fromkeys(names, 400), "stays": 200}, statuses)
        shown = document(node, "user", "show", "expired")
        expect(shown["login"]["state"] == shown["history"]["events"][0]["reason"] == "ldap-expired")


async def shown(colleague):
    """What the colleague's client shows: {address: (name, photo, the archived texts)}."""
    await colleague.get_roster()  # empty if the pushes have kept the client's copy current
    roster, seen = colleague.client_roster, {}
    for jid in [JID(jid) for jid in roster if roster[jid]["subscription"] == "both"]:
        card = await colleague.plugin["xep_0054"].get_vcard(jid)
        page = await colleague.plugin["xep_0313"].retrieve(with_jid=jid)
        texts = [m["mam_result"]["forwarded"]["stanza"]["body"] for m in page["mam"]["results"]]
        name, photo = card["vcard_temp"]["FN"], card["vcard_temp"]["PHOTO"]["BINVAL"]
        expect(roster[jid]["name"] == name, "the contact list shows", roster[jid]["name"])
        if photo:
            item = await colleague.plugin["xep_0084"].retrieve_avatar(
                jid, hashlib.sha1(photo).hexdigest())
            expect(item["pubsub"]["items"]["item"]["avatar_data"]["value"] == photo, item)
        seen[jid.user] = (name, photo, texts)
    return seen


@case
async def a_colleague_sees_the_right_person():
    """A user is hired, renamed, moved and removed, and the name is reused."""
    with contextlib.ExitStack() as stack:
        node = stack.enter_context(contextlib.closing(slixperson.server()))
        dc = stack.enter_context(contextlib.closing(SambaDc(node.pki))).start()
        for name in ("ad", "branch"):
            dc.tool("ou", "add", f"OU={name},{BASE}")
            node.ctl("ldap", "add", name, "--server", dc.tls_uri, "--ca-certificate", dc.ca,
                     "--bind-dn", ADMINISTRATOR, "--bind-password-stdin", "--search-base",
                     f"OU={name},{BASE}", "--max-disable-percent", 100,
                     stdin=ADMINISTRATOR_PASSWORD)
        node.ctl("ldapauth", "update", "--enabled")
        colleague = await slixperson.Client("alice").enter()

        def hire(name, first, last, photo):
            dc.tool("user", "add", name, SECRET + first, "--given-name", first, "--surname", last,
                    "--userou", "OU=ad")
            dc.modify(f"dn: CN={first} {last},OU=ad,{BASE}\nchangetype: modify\n"
                      "add: thumbnailPhoto\n" + entry("", thumbnailPhoto=photo).partition("\n")[2])
            ended(sync(node), created=1)
            node.ctl("user", "link", "alice", name)

        async def writes(name, first, text):
            wire = Wire(node, True)
            wire.login(name, SECRET + first)
            wire.bind()
            wire.message(f"alice@{DOMAIN}", text)
            message = await colleague.wait("message", lambda m: m["body"] == text)
            expect(message["from"].user == name, message)
            wire.leave()

        async def expect_shown(**wanted):
            seen = await shown(colleague)
            expect(seen == wanted, seen)

        hire("wmaiden", "Wendy", "Maiden", WENDY)
        await colleague.wait("avatar_metadata_publish", lambda m: m["from"].user == "wmaiden")
        await writes("wmaiden", "Wendy", "hired")
        await expect_shown(wmaiden=("Wendy Maiden", WENDY, ["hired"]))

        dc.tool("user", "rename", "wmaiden", "--samaccountname", "wmarried", "--surname", "Married",
                "--display-name", "Wendy Married", "--upn", f"wmarried@{REALM}")
        ended(sync(node), updated=1)
        await writes("wmarried", "Wendy", "renamed")
        await expect_shown(wmarried=("Wendy Married", WENDY, ["hired", "renamed"]))

        dc.tool("user", "move", "wmarried", f"OU=branch,{BASE}")
        ended(document(node, "ldap", "sync", "branch"), updated=1)
        await writes("wmarried", "Wendy", "moved")
        wendy = ("Wendy Married", WENDY, ["hired", "renamed", "moved"])
        await expect_shown(wmarried=wendy)

        hire("wmaiden", "Walter", "Maiden", WALTER)
        await writes("wmaiden", "Walter", "new here")
        walter = ("Walter Maiden", WALTER, ["new here"])
        await expect_shown(wmaiden=walter, wmarried=wendy)

        dc.tool("user", "delete", "wmarried")
        ended(document(node, "ldap", "sync", "branch"), disabled=1)
        left = "wmarried.left-" + user(node, "wmarried")["uuid"][:8]
        dc.tool("user", "add", "wmarried", SECRET + "Will", "--given-name", "Will", "--surname",
                "Married", "--userou", "OU=ad")
        ended(sync(node), created=1, unchanged=1)
        node.ctl("user", "link", "alice", "wmarried")
        expect(not can_sign_in(node, "wmarried", SECRET + "Wendy"), "the leaver logs in")
        await writes("wmarried", "Will", "also new")
        await expect_shown(wmaiden=walter, wmarried=("Will Married", b"", ["also new"]),
                           **{left: (wendy[0], b"", wendy[2])})
        await colleague.leave()


if __name__ == "__main__":
    sys.exit(cases.main())
