#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The admin API's lists are complete and in pages, and presencectl keeps users' text as text."""

import contextlib
import functools
import json
import pathlib
import sys

import yaml

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from server import DOMAIN, Server
from telephony.provisioning import ctl_json, web_session
from wire import signed_in

FORGED = "A\nrole        admin\r\x9b2J"
to_close = contextlib.ExitStack()


@functools.cache
def node():
    server = to_close.enter_context(contextlib.closing(Server().start()))
    server.add_users("alice", "bob", "carol")
    return server


def pages(path, **query):
    session = web_session(node())
    session.cert = (node().pki / "admin.pem", node().pki / "admin.key")
    found, token = [], ""
    while token or not found:
        answer = session.get(
            f"https://{node().address}:9443/v1/{path}",
            params={**query, "pageToken": token},
            timeout=60,
        )
        expect(answer.ok, answer.text)
        found.append(answer.json())
        token = found[-1]["nextPageToken"]
    return found


@case
def sessions_come_in_pages():
    names = [(user, f"r{n}") for user in ("carol", "alice", "bob") for n in range(4)]
    clients = [signed_in(node(), *name) for name in names]
    for size in (1, 5, 12):
        found = pages("sessions", pageSize=size)
        rows = [
            (row["user"].partition("@")[0], row["resource"])
            for page in found
            for row in page["sessions"]
        ]
        expect(len(found) == -(-12 // size) and sorted(rows) == sorted(names), size, rows)
        expect(
            rows[0][0] == "alice"
            and all(row["isOnline"] for page in found for row in page["sessions"]),
            found,
        )
    listed = ctl_json(node(), "session", "list")
    expect(len(listed["sessions"]) == 12 and listed["hasMore"] is False, listed)
    user = ctl_json(node(), "user", "show", "alice")
    wait_for(
        "stored sessions", lambda: ctl_json(node(), "user", "list")["users"][0]["sessions"] == 4, 30
    )
    expect(ctl_json(node(), "user", "list")["users"][0]["archive"] == user["archive"] != "", user)
    for client in clients:
        client.leave()


@case
def a_roster_page_ends_by_size():
    bob = signed_in(node(), "bob")
    groups = "".join(f"<group>{n:0200}</group>" for n in range(60))
    for n in range(100):
        answer = bob.ask(
            f"<query xmlns='jabber:iq:roster'><item jid='c{n}@{DOMAIN}'>{groups}</item></query>",
            "set",
        )
        expect(answer.get("type") == "result", "contact", n, "was refused")
    sizes = [len(page["contacts"]) for page in pages("rosters", user="bob")]
    expect(len(sizes) == 2 and sum(sizes) == 100, sizes)
    bob.leave()


@case
def a_name_cannot_forge_a_line():
    alice = signed_in(node(), "alice")
    name = "".join(f"&#{ord(c)};" for c in FORGED)
    alice.ask(f"<vCard xmlns='vcard-temp'><FN>{name}</FN></vCard>", "set")
    shown = node().ctl("user", "show", "alice").stdout
    expect("name        A?role        admin??2J\nrole        none\n" in shown, shown)
    listed = yaml.load(node().ctl("user", "list", "-o", "yaml").stdout, yaml.CSafeLoader)
    expect(
        listed == ctl_json(node(), "user", "list") and listed["users"][0]["name"] == FORGED, listed
    )
    alice.leave()


@case
def a_secret_setting_comes_from_standard_input():
    done = node().ctl("setting", "set", "calls.secret", "--password-stdin", stdin="north wind\n")
    expect(done.stdout == "calls.secret is (secret)\n", done.stdout)


@case
def an_export_reports_in_json():
    done = node().ctl("user", "export", node().folder / "users.xml", "-o", "json")
    expect(json.loads(done.stdout) == {"users": 3}, done.stdout)


@case
def a_bad_name_in_a_list_is_refused():
    """A failed call is freed at once, which the sanitized run checks."""
    for *arguments, bad in (
        ("team", "join", "sales", "alice", "no name"),
        ("team", "leave", "sales", "alice", "no name"),
        ("archive", "keep", "forever", "alice", "no name"),
        ("archive", "keep", "forever", "alice", f"absent@conference.{DOMAIN}"),
    ):
        done = node().ctl(*arguments, bad, may_fail=True)
        is_named = "invalid user" in done.stderr or "absent" in done.stderr
        expect(done.returncode == 1 and is_named, arguments, done.stderr)


@case
def a_second_backup_waits_for_its_checkpoint():
    phrase = node().folder / "phrase"
    phrase.write_text("correct horse battery staple")
    for name in ("first", "second"):
        node().add_users(name)
        node().ctl("cluster", "backup", node().folder / name, "--passphrase-file", phrase)
    with contextlib.closing(Server(name="restored").start_blank()) as restored:
        restored.ctl("cluster", "restore", node().folder / "second", "--passphrase-file", phrase)
        restored.wait_clients()
        for name in ("first", "second"):
            restored.ctl("user", "show", name)


if __name__ == "__main__":
    sys.exit(cases.main(to_close.close))
