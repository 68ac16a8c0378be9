#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Incoming webhooks: their destinations, secrets and limits."""

import contextlib
import functools
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect, wait_for
from clusterwork import REFUSED, says
from provisioning import ctl_json, web_session
from server import DOMAIN, Server
from wire import show, signed_in

ROOM = f"ops@conference.{DOMAIN}"
stack = contextlib.ExitStack()


@functools.cache
def node():
    made = stack.enter_context(contextlib.closing(Server()))
    made.start().add_users("alice", "bob", "carol")
    made.ctl("room", "add", "ops", "alice")
    return made


def add(*words):
    return ctl_json(node(), "webhook", "add", *words)["url"]


def post(url, text, status=200, **options):
    with web_session(node()) as session:
        reply = session.post(url, json={"text": text, "username": "alice"}, **options)
    expect(reply.status_code == status, reply.status_code, reply.text)
    return reply


@case
def a_room_shows_its_name_and_a_hold_covers_it():
    node().ctl("archive", "keep", "hold", "alice")
    alice = signed_in(node(), "alice")
    for nick, kind in (("CI (webhook)", "error"), ("CI(Webhook)", "error"), ("alice", None)):
        alice.send(f"<presence to='{ROOM}/{nick}'><x xmlns='http://jabber.org/protocol/muc'/>"
                   "</presence>")
        answer = alice.until(lambda e, nick=nick: e.get("from") == f"{ROOM}/{nick}")
        expect(answer.get("type") == kind, show(answer))
    text = "</body><subject>broken</subject>"
    expect(post(add("CI", "--room", "ops"), text).text == "ok", "not Slack's reply")
    expect(alice.wait_message(text).get("from") == f"{ROOM}/CI (webhook)", "another sender")
    found = node().ctl("compliance", "search", "--user", "alice", "-o", "json").stdout
    expect("broken" in found and "CI (webhook)" in found, found)
    alice.leave()


@case
def a_namesake_gets_nothing():
    for kind, create in (("room", "room add lab alice"), ("team", "team join lab alice")):
        node().ctl(*create.split())
        url = add(kind, f"--{kind}", "lab")
        post(url, "a NUL: \0")
        node().ctl(kind, "remove", "lab", "--yes")
        node().ctl(*create.split())
        node().ctl("webhook", "update", kind, "--per-minute", 99)
        post(url, "secret", 410)
        for value in ("false", "true"):
            node().ctl("webhook", "update", kind, "--enabled", value)
        post(url, "for the new one")
    node().ctl("team", "join", "research", "alice")
    node().ctl("team", "link", "research", "lab")
    post(url, "for the merged team")


@case
def messages_follow_a_renamed_user():
    url = add("Pager", "--user", "carol")
    node().ctl("user", "rename", "carol", "caroline")
    post(url, "first")
    node().ctl("message", "send", "second", "--user", "carol")
    node().ctl("message", "send", "third", "--user", f"carol@{DOMAIN}")
    found = node().ctl("compliance", "search", "--user", "caroline", "-o", "json").stdout
    expect(all(text in found for text in ("Pager (webhook): first", "second", "third")), found)
    node().ctl("user", "remove", "caroline", "--yes")
    post(url, "fourth", 403)


@case
def the_secret_is_replaced_and_shown_once():
    node().ctl("team", "join", "oncall", "bob")
    old = add("Backup", "--team", "oncall")
    node().ctl("webhook", "update", "Backup", "--per-minute", 100)
    post(old, "kept")
    new = ctl_json(node(), "webhook", "update", "Backup", "--replace-url")["url"]
    post(old, "refused", 404)
    post(new, "replaced")
    bob = signed_in(node(), "bob", has_presence=False)
    bob.send("<presence/>")
    expect(bob.wait_message("Backup (webhook): replaced").get("from") == DOMAIN, "another sender")
    bob.leave()
    wait_for("audit record", lambda: "webhook Backup" in node().ctl("audit").stdout)
    shown = node().log.read_text() + "".join(node().ctl(*words.split()).stdout for words in (
        "audit -o json", "webhook list -o json", "config export"))
    expect(not any(url.rpartition("/")[2] in shown for url in (old, new)), shown)


@case
def bad_input_is_refused():
    for words, reason in ((("--room", "none"), "no room"), (("--team", "none"), "no team")):
        says(node().ctl("webhook", "add", "x", *words, may_fail=True), REFUSED, reason)
    both = node().ctl("webhook", "add", "x", "--room", "ops", "--user", "bob", may_fail=True)
    expect("give one of" in both.stderr, both)
    node().ctl("room", "add", "brief", "alice")
    url = add("Slow", "--room", "brief", "--per-minute", 3)
    post(url.rpartition("/")[0] + "/", "no secret", 404)
    post(url, "x" * (256 << 10), 413)
    post(url, "x" * (255 << 10))
    post(url, "", 400)
    node().ctl("room", "remove", "brief", "--yes")
    post(url, "gone", 410)
    expect(0 < int(post(url, "too many", 429).headers["Retry-After"]) <= 21, "Retry-After")


@case
def it_works_at_the_public_url():
    public = f"https://{node().address}:5443"
    node().ctl("setting", "set", "web.public_url", public)
    url = add("Cloud", "--room", "ops")
    expect(url.startswith(public), url)
    post(url, "from outside")
    post(url, "x" * (256 << 10), 413)


if __name__ == "__main__":
    sys.exit(cases.main(stack.close))
