#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The web console in Chromium, and its event stream."""

import contextlib
import functools
import json
import os
import pathlib
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3] / "deploy/cmake"))
import api_types
import cases
import requests
from admin.empty_site import CORP, EmptySite
from cases import case, expect, wait_for
from console.console_page import (MARKUP, act, browser, header, inspect, log_in, row, section,
                                  to_close, upload_table, view)
from login import tokens
from messages.uploads import upload
from server import ADMIN_PORT, DOMAIN, PASSWORD, Cluster, Server
from sip import pws
from sip.calendars import Graph
from telephony.provisioning import add_app_user, ctl_json
from tools.dnsmasq import Dnsmasq
from users.slapd import MANAGER_DN, MANAGER_PASSWORD, PEOPLE
from wire import signed_in


@functools.cache
def cluster():
    nodes = to_close.enter_context(contextlib.closing(Cluster(3)))
    nodes.nodes[0].add_users("alice", "bob")
    nodes.nodes[0].ctl("group", "add", "pair1", "n2", "n3")
    nodes.wait_well()
    return nodes


def node():
    return cluster().nodes[0]


def get(path, is_admin=True, **options):
    with requests.Session() as session:
        session.trust_env = False
        return session.get(
            f"https://{node().address}:{ADMIN_PORT}{path}",
            timeout=60,
            cert=(node().pki / "admin.pem", node().pki / "admin.key") if is_admin else None,
            verify=node().pki / "ca.pem",
            **options,
        )


@case
def files_have_a_policy_and_need_no_login():
    first = get("/", is_admin=False)
    policy = first.headers["content-security-policy"]
    expect(first.ok and "default-src 'none'" in policy and "unsafe" not in policy, first.headers)
    expect(
        get("/", headers={"If-None-Match": first.headers["etag"]}).status_code == 304, "not cached"
    )
    expect(
        get("/missing.js").status_code == 404 and "preact" in get("/licenses.txt").text,
        "wrong files",
    )
    expect(get("/v1/events", is_admin=False).status_code == 401, "events without a login")


@case
def generated_types_know_the_write_only_fields():
    served = {
        (name, field)
        for name, schema in get("/openapi.json").json()["components"]["schemas"].items()
        for field, rules in schema.get("properties", {}).items()
        if rules.get("writeOnly") and "x-update-of" not in schema
    }
    listed = {(name, field) for name, fields in api_types.WRITE_ONLY.items() for field in fields}
    expect(served == listed, "correct WRITE_ONLY in deploy/cmake/api_types.py:", served ^ listed)


@case
def events_report_changes_and_resume():
    with get("/v1/events", stream=True) as response:
        events = map(json.loads, response.iter_lines(chunk_size=None))
        expect(len(next(events)["status"]["nodes"]) == 3, "the status lacks a node")
        cluster().nodes[1].ctl("ucservice", "add", "watched", "--host", "a.test")
        cluster().nodes[1].ctl("setting", "set", "block.max", "9")
        missing = {"UcService", "Setting"}
        while missing:
            last = next(events)
            missing -= set(last["changed"])
    expect(last["samples"][-1]["residentBytes"] > 1e6, last)
    node().ctl("oauthclient", "add", "unwatched", "--redirect-uri", tokens.REDIRECT_URI)
    get("/v1/events?seconds=1")  # lets a sample pass
    lines = get(
        "/v1/events?seconds=1",
        headers={"Accept": "text/event-stream", "Last-Event-ID": last["eventId"]},
    ).text.splitlines()
    resumed = [json.loads(line[6:]) for line in lines if line.startswith("data: ")]
    expect("OauthClient" in resumed[0]["changed"], "a change between two streams was lost")
    times = [int(sample["timeUs"]) for event in resumed for sample in event["samples"]]
    expect(lines[0] == f"id: {resumed[0]['eventId']}" and min(times) > int(last["eventId"]), lines)
    expect(
        "Last-Event-ID" in get("/v1/events", headers={"Last-Event-ID": "x"}).json()["detail"],
        "accepted",
    )


@case
def event_streams_are_limited():
    token = node().ctl("apitoken", "add", "other", "--role", "viewer").stdout.strip()
    other = {"is_admin": False, "headers": {"Authorization": f"Bearer {token}"}}
    for path in ("/v1/events", "/v1/events:follow"):
        with contextlib.ExitStack() as streams:
            answers = [streams.enter_context(get(path, stream=True)) for _ in range(65)]
            refused = [answer.text for answer in answers if not answer.ok]
            expect(refused and "64 event streams" in refused[0], refused)
            expect(get(f"{path}?seconds=1", **other).ok, "one caller has taken all streams")
        wait_for("free stream", lambda path=path: get(f"{path}?seconds=1").ok, 60)


def step(page, name, button, values=None):
    act(page, f"[data-step='{name}']", button, values)
    page.see(f"[data-step='{name}'] > .step > .badge", "Done")


@case
def deployment_by_the_console_alone():
    with (
        EmptySite() as site,
        browser().open(site.central) as central,
        browser().open(site.telephony) as telephony,
    ):
        ca = site.ca.read_text()
        for page in (central, telephony):
            step(page, "cluster", "Create the cluster", {"Domain": DOMAIN})
        step(central, "directory.im_address_scheme", "Edit", {"Value": "directory-uri"})
        step(central, "domain", "Add", {"Name": CORP})
        step(telephony, "oauth.enabled", "Edit", {"Value": "true"})
        service = "[data-step=ucservice]"
        act(telephony, service, "Add", {"Name": "n1", "Host": site.central.address})
        telephony.see(f"{service} .badge", "Not tested")  # until a profile uses it
        step(telephony, "profile", "Add", {"Name": "central"})
        telephony.see(f"{service} .badge", "Done")
        for page in (central, telephony):
            step(page, "template", "Add", {"Name": "all"})
            step(
                page,
                "ldap",
                "Add",
                {
                    "Name": "corp",
                    "Servers": site.slapd.tls_uri,
                    "CA certificate": ca,
                    "Bind DN": MANAGER_DN,
                    "Bind password": MANAGER_PASSWORD,
                    "Search base": PEOPLE,
                },
            )
            act(page, "[data-step=sync]", "Sync")
            step(page, "ldapauth", "Edit", {"Enabled": True})
        step(telephony, "oauthclient", "Add")
        act(
            telephony,
            "[data-step=oauthclient]",
            "Add",
            {"Name": tokens.CLIENT_ID, "Redirect URIs": tokens.REDIRECT_URI},
        )
        step(telephony, "appuser", "Add", {"Name": "axl", "Password": "a-rather-long-1"})
        tokens.wait_for_keys(site.telephony)
        step(
            central,
            "telephony",
            "Add",
            {
                "Name": "t1",
                "Address": site.telephony.address,
                "AXL user": "axl",
                "AXL password": "a-rather-long-1",
                "CA certificate": ca,
            },
        )
        for page in (central, telephony):
            page.see("[data-step=sync]", "1 created")
            page.gone(".badge", "To do")
        site.expect_working()
        inspect(central, "deployment-done")
        central.go("overview")
        central.see(".remotes .card", "Synchronized")


@case
def markup_stays_text_and_stale_edits_are_refused():
    with browser().open(node()) as page:
        page.go("objects/ucservice")
        act(
            page,
            "section > header",
            "Add",
            {"Name": "edited", "Host": "b.test", "Description": MARKUP},
        )
        page.press(row("edited"), "edited")
        page.see("dialog dd", MARKUP)
        expect(
            page.evaluate("document.querySelectorAll('main img, main b').length") == 0,
            "markup was parsed",
        )
        page.press("dialog", "Close")
        page.press(row("edited"), "Edit")
        node().ctl("ucservice", "update", "edited", "--host", "other.test")
        page.see("td", "other.test")
        page.fill("dialog", {"Host": "mine.test"})
        expect("version" in page.submit(), "a stale form was accepted")
        inspect(page, "form")
        page.press("dialog", "Cancel")
        act(page, row("edited"), "Remove")
        page.gone("td", "edited")


@case
def login_follows_the_role_and_is_audited():
    node().ctl("user", "role", "alice", "auditor")
    with browser().open(node(), certificate=None) as page:
        log_in(page, "alice", "wrong")
        page.see("[role=alert]", "password")
        inspect(page, "login")
        log_in(page, "alice", PASSWORD.format("alice"))
        page.go("nodes")
        page.see("td", "n3")
        expect(not page.texts("td button"), "an auditor has buttons")
        page.go("audit")
        node().ctl("ucservice", "add", "audited", "--host", "a.test", "--description", MARKUP)
        view(page, "tr:has-text('added the UC service audited')", "Details", MARKUP)
        page.fill("main", {"Refused only": True})
        page.gone("td", "audited")
        page.see("tr:has(.badge.bad)", "log in")
        page.press("header.top", "Log out")
        page.see("h1", "Log in")
        log_in(page, "alice", PASSWORD.format("alice"))
        page.type(".finder input", "bo")
        page.click(".suggestions a:has-text('bob@')")
        page.see(".verdict", "Can log in")
        node().ctl("user", "role", "alice", "none")
        page.see("h1", "Log in")


@case
def a_token_is_issued_and_revoked():
    with browser().open(node()) as page:
        page.go("access")
        page.press("section[aria-label='API tokens']", "Add")
        page.fill("dialog", {"Holder": "grafana", "Role": "viewer", "Valid for (days)": "2"})
        page.press("dialog", "Save")
        page.see(".token", "")
        token = page.evaluate("document.querySelector('.token').textContent")
        headers = {"Authorization": f"Bearer {token}"}
        page.press("dialog", "Copy")
        expect(page.evaluate("navigator.clipboard.readText()") == token, "it was not copied")
        listed = ctl_json(node(), "apitoken", "list")["credentials"]
        (issued,) = (one for one in listed if one["holder"] == "grafana")
        expect(round((int(issued["expiresUs"]) - int(issued["createdUs"])) / 864e8) == 2, issued)
        page.press("dialog", "Close")
        expect(get("/v1/nodes", is_admin=False, headers=headers).ok, "the token does not work")
        act(page, row("grafana"), "Revoke")
        expect(
            get("/v1/nodes", is_admin=False, headers=headers).status_code == 401, "it still works"
        )
        page.press(header("Administrator certificates"), "Add")
        page.fill("dialog", {"Holder": "prometheus", "Role": "viewer"})
        page.press("dialog", "Save")
        saved = page.download("dialog", "Download")
        expect("BEGIN CERTIFICATE" in saved and "PRIVATE KEY" in saved, saved)
        page.press("dialog", "Close")
        act(page, row("prometheus"), "Revoke")
        page.gone("td", "prometheus")


@case
def users_sessions_and_bulk_jobs():
    users = node().folder / "users.csv"
    users.write_text(
        'USER ID;LAST NAME;Shoe size\r\ncarol;"한;글";1\r\n' + f"{MARKUP};x;2\r\n" * 2, "utf-16"
    )
    with browser().open(node()) as page:
        page.go("jobs")
        upload_table(page, "Insert users", users)
        page.see(".progress", "2 created, 0 updated, 0 disabled, 1 failed")
        page.press("main", "Report")
        page.see(f"dialog {row('4')}", MARKUP)
        page.press("dialog", "Close")
        page.click("main a:text('Select users to update')")
        page.fill("main", {f"Select carol@{DOMAIN}": True})
        page.press("main", "Update users")
        page.fill("dialog", {"Department": "Sales"})
        page.press("dialog", "Next")
        page.press("dialog", "Change users: 1")
        page.see("dialog", "0 created, 1 updated")
        page.press("dialog", "Close")
        carol = ctl_json(node(), "user", "show", "--entry", "carol")
        expect((carol["lastName"], carol["department"]) == ("한;글", "Sales"), carol)
        bob = signed_in(node(), "bob", "&lt;b&gt;desk")
        page.go("sessions")
        page.see("td", "<b>desk")
        inspect(page, "sessions")
        act(page, row("bob@"), "End")
        bob.until(lambda element: element.tag.endswith("}error"))
        page.gone("td", "<b>desk")


@case
def settings_groups_contacts_and_tokens():
    contacts = node().folder / "contacts.csv"
    contacts.write_text("".join(f"alice,{DOMAIN},c{n},other.test,,Far\n" for n in range(100)))
    with browser().open(node()) as page:
        page.go("settings")
        act(page, row("roster.max"), "Edit", {"Value": "777"})
        page.see("td strong", "777")
        page.press(row("roster.max"), "Edit")
        page.fill("dialog", {"Value": "many"})
        expect("roster.max" in page.submit(), "a bad value was accepted")
        page.press("dialog", "Cancel")
        act(page, row("roster.max"), "Reset")
        page.gone("td strong", "777")
        page.fill("main", {"Area": "XMPP and web clients"})
        page.gone("td", "roster.max")
        page.see(f"{section('XMPP and web clients')} {row('xmpp.resume_window')}", "5 minutes")
        act(page, row("xmpp.resume_window"), "Edit", {"Value": "0.5", "Unit of Value": "hour"})
        act(page, row("xmpp.burst"), "Edit", {"Value": "1.5"})
        page.see("td strong", "30 minutes")
        page.see("td strong", "1,536 KiB")
        page.fill("main", {"Area": ""})
        node().ctl("setting", "set", "calls.secret", "the TURN secret")
        page.press(row("calls.secret"), "Edit")
        page.see("dialog input[type=password]:invalid", "")  # empty, so it cannot be saved
        page.press("dialog", "Cancel")
        page.go("jobs")
        upload_table(page, "Import contacts", contacts)
        page.see("tr:has-text('contacts.csv'):has-text('succeeded')", "100 / 100")
        page.go("nodes")
        act(page, row("pair1"), "Edit", {"Mode": "ACTIVE_STANDBY", "Fallback after": "77"})
        act(page, row("pair1"), "Edit", {"Mode": "ACTIVE_STANDBY"})
        page.see(f"{row('pair1')}:has-text('Active standby')", "After 77 minutes")
        act(page, row("pair1"), "Remove")
        act(page, header("Redundancy groups"), "Add", {"Name": "pair1", "Nodes": "n2\nn3"})
        act(page, row("pair1"), "Rebalance users")
        page.go("jobs")
        page.see("tr:has-text('pair1'):has-text('succeeded')", "pair1")
        page.go("overview")
        page.see("main p.muted", "client sessions")
        page.go("nodes")
        with (
            contextlib.closing(Server(name="n4", pki=node().pki)) as new,
            browser().open(new.start_blank()) as blank,
        ):
            page.press("main", "Create join token")
            page.press("dialog", "Confirm")
            page.see(".token", "")
            token = page.evaluate("document.querySelector('.token').textContent")
            page.press("dialog", "Close")
            step(blank, "cluster", "Join a cluster", {"Addresses": node().address, "Token": token})
            act(page, f"section[aria-label=Nodes] {row('n4')}", "Remove", confirm="n4")
            page.gone(f"section[aria-label=Nodes] {row('n4')}", "n4")
            new.process.expect_end(3)
    cluster().wait_well()


@case
def a_peer_is_added_and_its_failure_shows():
    with contextlib.closing(Server(name="west")) as west, browser().open(node()) as page:
        token = ctl_json(west.start(), "peer", "token", "east")
        page.go("peers")
        act(page, "main", "Add", {"Address": west.address, "Token": token["token"], "Name": "west"})
        page.go("overview")
        page.see(".remotes .card.good", "west")
        page.go("peers")
        page.see(".mesh .own", "east")
        act(page, row("west"), "Sync")
        page.press("main", "Create peering token")
        page.see("dialog label.required", "Name")  # it is a part of the route
        page.fill("dialog", {"Name": "north"})
        page.press("dialog", "Confirm")
        page.see(".token", "")
        page.press("dialog", "Close")
        page.go("overview")
        west.kill()
        node().ctl("user", "move", "alice", "west", "--timeout", 1, may_fail=True)
        page.see(".remotes .card.bad", "west")
        page.go("peers")
        act(page, row(f"alice@{DOMAIN}"), "Cancel the move")
        page.see(".empty", "No user is being moved")
        page.see(".mesh p", "east – west")
        act(page, row("west"), "Remove", confirm="west")
        page.see(".empty", "Create a peering token")


@case
def web_service_sessions_are_listed_and_ended():
    add_app_user(node(), "portal", "presence-api")
    node().ctl("setting", "set", "pws.callback_networks", pws.CALLBACK_ADDRESS)
    tokens.wait_for_keys(node())
    app = pws.application(node(), "portal")
    with pws.Endpoint() as endpoint, browser().open(node()) as page:
        endpoint.status = 503
        app.login("alice").subscribe(app.register(endpoint.url), [f"bob@{DOMAIN}"])
        page.go("pws")
        page.see("td", "HTTP 503")
        inspect(page, "pws")
        act(page, f"tr:has-text('alice@{DOMAIN}'):has(button)", "Log out")
        page.gone("td", "alice@")


@case
def calendars_show_failed_polls():
    with contextlib.closing(Graph(node())) as graph, browser().open(node()) as page:
        node().ctl("user", "update", "bob", "--calendar-presence")
        graph.add_to(node(), "m365")
        page.go("calendars")
        page.see("td", "ErrorInvalidUser")
        inspect(page, "calendars")
        graph.events[f"bob@{DOMAIN}"] = []
        page.press(f"tr:has-text('bob@{DOMAIN}'):has(button)", "Read calendar")
        page.press("dialog", "Confirm")
        page.gone("td", "ErrorInvalidUser")
        page.see("dialog [role=status]", "free")  # although the button's row is gone
        page.press("dialog", "Close")
        page.press("main", "Read a calendar")
        page.fill("dialog", {"User": "bob"})
        page.press("dialog", "Confirm")
        page.see("dialog [role=status]", "free")
        page.go("user/bob")
        act(page, "main", "Read calendar")
        page.see("dd", "free")
        node().ctl("calendar", "remove", "m365", "--yes")


@case
def a_backup_is_scheduled_taken_and_verified():
    target = node().folder / "backups"
    with browser().open(node()) as page:
        page.go("backups")
        page.see("p", "No backups are scheduled")
        page.press("main", "Add")
        page.fill("dialog", {"Name": "nightly", "Target": str(target), "Passphrase": "a horse"})
        page.press("dialog", "Save")
        page.see("dialog", "The schedule is saved, but its target does not work")
        page.press("dialog", "Close")
        page.press("main", "Back up now")
        page.press("dialog", "Confirm")
        page.see("td", "does not exist")
        inspect(page, "backups-failed")
        target.mkdir()
        page.press("main", "Back up now")
        page.press("dialog", "Confirm")
        page.press("main", "Verify")
        page.press("dialog", "Confirm")
        page.see("td", "Last verification: passed")
        page.see("td", ctl_json(node(), "backup", "list")["backups"][0]["name"])
        inspect(page, "backups-taken")
        node().ctl("backupschedule", "update", "nightly", "--megabytes-per-second", 1)
        alice = signed_in(node(), "alice")
        for _ in range(6):
            upload(node(), alice, os.urandom(5_000_000))
        act(page, "main", "Back up now")
        act(page, "main", "Stop")
        page.see("td .badge", "cancelled")
        node().ctl("backupschedule", "remove", "nightly", "--yes")


@case
def diagnosis_covers_all_nodes():
    with Dnsmasq([]) as dns, browser().open(node()) as page:
        node().ctl("setting", "set", "dns.servers", dns.server)
        page.go("checks")
        page.fill("main", {"Filter": "n3"})
        page.see("td", "n3")
        page.gone("td", "dns.")
        page.press("main", "Run again")
        page.see("td", "dns.")
        page.go("expiry")
        page.press("main", "Refresh")
        page.see("tr:has-text('Server certificate')", "n2")
        page.go("logs")
        act(page, "main", "Set log level", {"Level": "info"})
        page.fill("main", {"Node": "n3"})
        page.press("main", "Refresh")
        page.gone("td:nth-child(2)", "n1")
        page.see("td:nth-child(2)", "n3")


@case
def failover_fallback_and_a_killed_node():
    def state_of_n2(state):
        page.see(f"section[aria-label=Nodes] {row('n2')} .badge", state)

    with browser().open(node()) as page:
        page.go("nodes")
        state_of_n2("Normal")
        page.see(f"section[aria-label=Nodes] {row('n3')} .badge", "Normal")
        act(page, row("n2"), "Fail over")
        state_of_n2("Idle")
        act(page, row("n2"), "Fall back")
        state_of_n2("Normal")
        page.go("overview")
        page.see("[data-node=n3] .badge", "OK")
        cluster().nodes[2].kill()
        began = time.monotonic()
        page.see("[data-node=n3] .badge", "DOWN")
        seconds = time.monotonic() - began
        print(f"# the killed node showed after {seconds:.1f} s")
        expect(seconds <= 5 or not cases.is_long, "that is more than 5 s")
        inspect(page, "node-down")
        page.see(".notice.warn", "n3")
        node().kill()
        page.see("[role=alert] a", "Open n2")


@case
def drain_recovery_and_a_lost_quorum():
    with contextlib.closing(Cluster(5)) as nodes, browser().open(nodes.nodes[0]) as page:
        nodes.nodes[0].ctl("group", "add", "pair1", "n4", "n5")
        nodes.wait_well()
        page.go("nodes")
        for failed in nodes.nodes[3:]:
            failed.kill()
        for name in ("n4", "n5"):
            page.see(f"{section('Nodes')} {row(name)}", "Down")
        nodes.nodes[3].start_blank()
        act(page, f"{section('Nodes')} {row('n4')}", "Recover")
        page.see(f"{section('Nodes')} {row('n4')}", "Backup")
        act(page, f"{section('Nodes')} {row('n2')}", "Drain")
        page.go("overview")
        page.see("[data-node=n2].warn", "Drained")
        for other in nodes.nodes[1:4]:  # n4 may have taken over a vote
            other.kill()
        page.see(f"{header('Topology')} .badge.bad", "No quorum")
        inspect(page, "no-quorum")


@case
def the_survivor_of_a_pair_takes_over():
    with contextlib.closing(Cluster(2)) as nodes:
        survivor, partner = nodes.nodes
        survivor.add_users("alice")
        survivor.ctl("user", "role", "alice", "admin")
        survivor.ctl("cluster", "wait")
        partner.kill()
        wait_for("loss of the quorum", lambda: nodes.status().get("isQuorumLost"), 60)
        with browser().open(survivor, certificate=None) as page:
            log_in(page, "alice", PASSWORD.format("alice"))
            page.go("nodes")
            act(page, f"{section('Nodes')} {row('n2')}", "Take over", confirm="n2")
            page.see(f"{section('Nodes')} {row('n2')}", "its partner has taken over")
        survivor.add_users("bob")


if __name__ == "__main__":
    sys.exit(cases.main(to_close.close))
