#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Failed checks on the console's overview, in its menu and on the pages that they concern."""

import contextlib
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from admin.jobs import add_directory
from cases import case, expect, wait_for
from console.console_page import browser, header, inspect, to_close
from server import DOMAIN, PASSWORD, ROOT, Cluster
from users.slapd import Slapd, person
from web import web_client as chat


@case
def failures_are_shown_until_they_are_corrected():
    nodes = to_close.enter_context(contextlib.closing(Cluster(3)))
    nodes.wait_well()
    served, other = nodes.followers()
    slapd = to_close.enter_context(contextlib.closing(Slapd([person("erin")], pki=other.pki)))
    slapd.start()
    add_directory(other, "corp", slapd)
    other.ctl("ldap", "sync", "corp")
    other.ctl("ldapauth", "update", "--enabled")
    target, passphrase = other.folder / "missing", other.folder / "passphrase"
    passphrase.write_text("a long passphrase")
    other.ctl("backupschedule", "add", "t", "--target", target, "--passphrase-file", passphrase)
    slapd.stop()
    with browser().open(served) as page:  # nobody runs `check`
        page.see(".problems", "Check ldap.directory failed")
        page.see(".problems", "Check backup.target failed")
        page.see(f"{header('Topology')} .badge", "Checks fail")
        marked = page.texts(".menu a:has(.count.bad)")
        expect(marked == ["Checks", "Backups", "LDAP"], marked)
        inspect(page, "failed-overview")
        for path, text in (("ldap", "Directory corp"), ("backups", "does not exist"),
                           (f"user/erin@{DOMAIN}", "Directory corp")):
            page.go(path)
            page.see(".problems", text)
            inspect(page, f"failed-{path}")
        page.see(".verdict", "the LDAP directory corp does not answer")
        page.fill(".top", {"Language": "ko"})
        page.see(".problems", "ldap.directory 점검 실패")
        inspect(page, "failed-korean")
        page.fill(".top", {"언어": "en"})
        page.go("overview")

        slapd.start()
        target.mkdir()
        other.ctl("check", "ldap", "backup", may_fail=True)  # newer than the leader's result
        page.see(f"{header('Topology')} .badge", "Healthy")
        wait_for("an unmarked menu", lambda: not page.texts(".menu .count.bad"), 60)


@case
def one_cause_gives_one_finding() -> None:
    with contextlib.closing(Cluster(3)) as nodes, browser().open(nodes.nodes[0]) as page:
        nodes.wait_well()
        served, *others = nodes.nodes
        served.ctl("check", may_fail=True)
        page.reload()
        page.see(".menu a:has(.count)", "Checks")
        before = set(page.texts(".menu a:has(.count)"))
        for node, check in zip(others, ("node.others", "raft.quorum"), strict=True):
            node.kill()
            page.see(f"[data-node={node.name}]", "DOWN")
            served.ctl("check", may_fail=True)
            page.go("nodes")
            page.see(".problems", f"Check {check} failed")
            expect(len(page.texts(".problems .bad")) == 1, page.texts(".problems"))
            marked = set(page.texts(".menu a:has(.count)"))
            expect(marked - before <= {"Nodes"}, marked, before)
            page.go("overview")
            expect(len(page.texts("main .notice")) == 1, page.texts("main .notice"))
            inspect(page, check)


@case
def a_first_web_session_and_the_settings_are_described() -> None:
    with contextlib.closing(Cluster(1)) as nodes, browser().open(nodes.nodes[0]) as page:
        nodes.nodes[0].add_users("alice")
        with browser().open_url(chat.url(nodes.nodes[0].address)) as alice:
            chat.log_in(alice, "alice", PASSWORD.format("alice"))
            for path, text in (("users", "Now"), (f"user/alice@{DOMAIN}", "XMPP · WebSocket")):
                page.go(path)
                page.see("td", text)
        page.go("settings")
        page.see("td strong", "Archive retention")
        untitled = page.texts(".settings strong:empty + code")
        expect(not untitled, "add them to setting_titles.json:", untitled)
        inspect(page, "titled-settings")
        page.go("objects/branding")
        page.press("main", "Edit")
        page.fill("dialog", {"File for Logo": {"file": str(ROOT / "node/xmpp/web/chat/icon.png")}})
        filled = "document.querySelector('[name=logo]').value"
        wait_for("the logo", lambda: page.evaluate(filled).startswith("data:image/png"), 60)
        expect(page.submit() == "")
        page.see("dd .logo", "")
        page.evaluate("document.querySelector('dd .logo').decode()")
        inspect(page, "branding")
        page.fill(".top", {"Language": "ko"})
        page.scheme("dark")
        page.resize(375, 800)
        inspect(page, "branding-korean")
        page.go("settings")
        page.see("td strong", "메시지 보관 기간")
        inspect(page, "titled-settings-korean")


if __name__ == "__main__":
    sys.exit(cases.main(to_close.close))
