#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Incoming webhooks: their destinations, secrets and limits."""

import contextlib
import functools
import http.client
import json
import pathlib
import re
import ssl
import sys
import time
import urllib.parse

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from clusterwork import REFUSED, says
from occupant import entered
from server import DOMAIN, Cluster, Server
from telephony.provisioning import ctl_json, findings, web_session
from wire import CLIENT, show, signed_in

ROOM = f"ops@conference.{DOMAIN}"
BODY_MAX, LIMIT_S = 8 << 20, 40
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


def connect(url):
    tls = ssl.create_default_context(cafile=node().pki / "ca.pem")
    netloc = urllib.parse.urlsplit(url).netloc
    return contextlib.closing(http.client.HTTPSConnection(netloc, context=tls, timeout=LIMIT_S))


def expect_size_limit(url):
    """A sender gets the refusal whether it sends the whole body first, or never ends it."""
    post(url, "x" * (BODY_MAX - 100))
    length, chunked = {"Content-Length": str(BODY_MAX + 1)}, {"Transfer-Encoding": "chunked"}
    whole = b"x" * (BODY_MAX + 1)
    for body, headers in ((whole, length), (None, length), (b"fffffff\r\n" + whole, chunked)):
        with connect(url) as link:
            link.request("POST", urllib.parse.urlsplit(url).path, body, headers)
            reply = link.getresponse()
            expect((reply.status, reply.read()) == (413, b"the body is larger than 8 MiB\n"))


@case
def a_room_shows_its_name_and_a_hold_covers_it():
    node().ctl("archive", "keep", "hold", "alice")
    alice = signed_in(node(), "alice")
    imitations = ("CI (webhook)", "CI(Webhook)", "CI (w\u0435bhook)", DOMAIN.title(), f"{DOMAIN} ")
    for nick, kind in (*((nick, "error") for nick in imitations), ("alice", None)):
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
def the_charset_of_a_post_decides():
    bob, url = signed_in(node(), "bob"), add("Turkish", "--user", "bob")
    body = '{"text": "Ayşe Yıldız"}'.encode("cp1254")
    with web_session(node()) as session:
        refused = session.post(url, data=body)
        expect(refused.status_code == 400 and "line 1 is not UTF-8" in refused.text, refused.text)
        headers = {"Content-Type": "application/json; charset=windows-1254"}
        expect(session.post(url, data=body, headers=headers).text == "ok")
    bob.until(lambda element: "Ayşe Yıldız" in (element.findtext(CLIENT + "body") or ""))
    bob.leave()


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
def an_older_room_that_is_restored_gets_nothing():
    node().ctl("room", "add", "desk", "alice")
    node().ctl("room", "remove", "desk", "--yes")
    first = ctl_json(node(), "deleted", "list")
    node().ctl("room", "add", "desk", "bob")
    url = add("Desk", "--room", "desk")
    node().ctl("webhook", "update", "Desk", "--per-minute", "100")
    post(url, "for the second")
    node().ctl("room", "remove", "desk", "--yes")
    (removal,) = [one for one in first["deletions"] if one["name"].startswith("desk@")]
    node().ctl("deleted", "restore", "room", "desk", "--id", removal["id"])
    expect(ctl_json(node(), "webhook", "show", "Desk")["status"] == "destination lost")
    node().ctl("webhook", "remove", "Desk", "--yes")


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
    expect_size_limit(url)
    post(url, "", 400)
    node().ctl("room", "remove", "brief", "--yes")
    post(url, "gone", 410)
    expect(0 < int(post(url, "too many", 429).headers["Retry-After"]) <= 21, "Retry-After")


@case
def a_room_learns_once_of_posts_beyond_the_rate():
    node().ctl("room", "add", "storm", "alice")
    url, room = add("Storm", "--room", "storm", "--per-minute", 2), f"storm@conference.{DOMAIN}"
    alice = signed_in(node(), "alice")
    entered(alice, room, "alice")
    with web_session(node()) as session:
        statuses = [session.post(url, json={"text": "\x1b[31mred"}).status_code for _ in range(30)]
    expect(statuses == [200] * 2 + [429] * 28, statuses)
    texts = [alice.until(lambda e: e.get("from") == f"{room}/Storm (webhook)", LIMIT_S).findtext(
        CLIENT + "body") for _ in range(3)]
    expect(texts[0].endswith("[31mred"), texts)
    expect(texts[2] == "[28 posts were refused, because this webhook accepts 2 a minute]", texts)
    alice.leave()


@case
def config_apply_prints_a_new_url():
    document = json.dumps({"webhook": [{"name": "Applied", "room": "ops"}]})
    printed = node().ctl("config", "apply", "-f", "-", "--yes", stdin=document).stdout
    post(re.search(r"https://\S+", printed)[0], "applied")


@case
def every_node_shows_the_last_outcomes():
    def shown(status):
        def read():
            hook = ctl_json(other, "webhook", "show", "CI")
            return hook.get("status") == status and hook
        return wait_for(status, read, LIMIT_S)

    def log_index():
        return max(int(one["appliedIndex"]) for one in first.status()["nodes"])

    with contextlib.closing(Cluster(2)) as cluster, web_session(cluster.nodes[0]) as session:
        first, other = cluster.nodes
        first.add_users("alice")
        first.ctl("room", "add", "ops", "alice")
        url = ctl_json(first, "webhook", "add", "CI", "--room", "ops", "--per-minute", 6000)["url"]
        shown("unused")
        session.post(url, data={"payload": '{"text": "a form"}'}).raise_for_status()
        success_us = shown("ok")["lastSuccessUs"]
        before = log_index()
        for _ in range(200):
            expect(session.post(url, data='{"text" "confidential"}').status_code == 400)
        hook, reason = shown("refusing"), "400: the body is not valid JSON: ':' expected, in line 1"
        expect(hook["refusalReason"].startswith(reason), hook)
        expect(hook["lastSuccessUs"] == success_us, hook)
        expect(log_index() - before < 20, "entries for 200 refusals:", log_index() - before)
        expect(reason in findings(other, "webhooks")["webhooks.posts"])
        log = first.log.read_text()
        expect(0 < log.count("a post was refused") < 20 and "confidential" not in log, log)
        session.post(url, json={"text": "corrected"}).raise_for_status()
        expect(shown("ok")["refusalReason"].startswith(reason) and not findings(other, "webhooks"))
        first.ctl("room", "remove", "ops", "--yes")
        shown("destination lost")
        expect("destination lost" in other.ctl("webhook", "list").stdout)
        expect(list(findings(other, "webhooks")) == ["webhooks.destination"])
        other.ctl("webhook", "remove", "CI", "--yes")


@case
def it_works_at_the_public_url():
    public = f"https://{node().address}:5443"
    node().ctl("setting", "set", "web.public_url", public)
    url = add("Cloud", "--room", "ops")
    expect(url.startswith(public), url)
    expect_size_limit(url)
    wait_for("the refusal", lambda: ctl_json(node(), "webhook", "show", "Cloud")[
        "refusalReason"].startswith("413"), LIMIT_S)


@contextlib.contextmanager
def setting(name, value):
    node().ctl("setting", "set", name, value)
    try:
        yield
    finally:
        node().ctl("setting", "set", name, "--default")


@contextlib.contextmanager
def unfinished_posts(url):
    """They leave less than 1 MiB of a node's 128 MiB."""
    with contextlib.ExitStack() as links:
        for _ in range(16):
            links.enter_context(connect(url)).request(
                "POST", urllib.parse.urlsplit(url).path, b"x" * (BODY_MAX - 1),
                {"Content-Length": str(BODY_MAX)})
        yield


def expect_own_memory(name):
    def is_refused():
        """The node may refuse an unfinished post instead, whose end it is still reading."""
        with unfinished_posts(url), web_session(node()) as session:
            post(url, "a small post")
            return session.post(url, json={"text": large}).status_code == 503

    url, large = add(name, "--room", "ops", "--per-minute", 6000), "x" * (4 << 20)
    with unfinished_posts(url + "0"):
        post(url, large)
    wait_for("a refusal", is_refused, LIMIT_S)
    wait_for("its record", lambda: ctl_json(node(), "webhook", "show", name).get(
        "refusalReason", "").startswith("503: too many large posts"), LIMIT_S)


@case
def unauthenticated_bodies_leave_memory_for_posts():
    node().ctl("setting", "set", "web.public_url", "--default")
    expect_own_memory("Direct")
    with setting("web.public_url", f"https://{node().address}:5443"), setting("xmpp.rate", "1GiB"):
        expect_own_memory("Relayed")


@case
def the_byte_rate_covers_all_but_a_posts_body():
    def seconds(path, body, headers):
        begun = time.monotonic()
        with connect(url) as link:
            for _ in range(40):
                link.request("POST", path, body, headers)
                link.getresponse().read()
        return time.monotonic() - begun

    public = f"https://{node().address}:5443"
    with setting("web.public_url", public), setting("xmpp.burst", "64KiB"):
        url, padding = add("Paced", "--room", "ops"), "x" * 5000
        # Of 200 KB, the rate of 64 KiB/s delays all but the burst.
        expect(seconds(urllib.parse.urlsplit(url).path, "{}", {"X-Padding": padding}) > 1.5)
        expect(seconds("/hooks/unknown", padding, {}) > 1.5)
        post(url, "x" * (BODY_MAX - 100), timeout=LIMIT_S)  # two minutes at that rate


if __name__ == "__main__":
    sys.exit(cases.main(stack.close))
