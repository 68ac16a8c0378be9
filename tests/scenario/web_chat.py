#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The web client in Chromium. erin and frank get tokens from a telephony cluster; the other users
exist only in the central cluster, which has no OAuth. The scenarios demo and remote_access test
single sign-on and the edge proxy."""

import base64
import contextlib
import functools
import html
import json
import pathlib
import signal
import sys
import time
import types

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
import occupant
import tokens
import web_client as chat
from browser import Browser
from calendars import Graph
from cases import case, expect, wait_for
from provisioning import Telephony, add_app_user, ctl_json, web_session
from server import DOMAIN, PASSWORD, Cluster
from wire import CLIENT, signed_in

ERIN, FRANK, ALICE, BOB = (f"{name}@{DOMAIN}" for name in ("erin", "frank", "alice", "bob"))
JOIN = "<x xmlns='http://jabber.org/protocol/muc'/>"
MARKUP = "<img src=x onerror=alert(1)><b>bold</b>"
PIXEL = ("iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNkYPhfDwAChwGA60e6kgAA"
         "AABJRU5ErkJggg==")
# A headless browser has no desktop to notify.
RECORD_NOTIFICATIONS = """void (window.notified = [], window.Notification = class {
  static permission = "granted";
  static requestPermission() {}
  constructor(title, { body }) { notified.push(body); }
})"""
# From that message on, nothing more leaves on its connection.
DROP_NEXT_MESSAGE = """{
  const { send } = WebSocket.prototype;
  let broken;
  WebSocket.prototype.send = function (text) {
    if (text.includes("<body>")) broken ??= this;
    if (this !== broken) send.call(this, text);
  };
}; 0"""
started = contextlib.ExitStack()


@functools.cache
def browser():
    return started.enter_context(contextlib.closing(Browser()))


@functools.cache
def site():
    """The profile names n1 and n3, so that it differs from the order of the nodes."""
    cluster = started.enter_context(contextlib.closing(Cluster(3)))
    n1, n2, n3 = cluster.nodes
    t1 = started.enter_context(contextlib.closing(Telephony(pki=n1.pki))).start()
    n1.add_users("erin", "frank", "alice", "bob", "carol", "dave")
    n1.ctl("user", "link", "erin", "frank")
    n1.ctl("user", "link", "alice", "bob")
    n1.ctl("user", "link", "dave", "bob")
    n1.ctl("user", "update", "erin", "--first-name", "Erin", "--last-name", "Example")
    n1.ctl("user", "update", "frank", "--first-name", "Frank", "--last-name", MARKUP)
    n1.ctl("user", "update", "carol", "--first-name", "Carol", "--last-name", MARKUP)
    t1.add_users("erin", "frank")
    t1.ctl("user", "update", "erin", "--publish-phone-presence")
    t1.ctl("line", "add", 1001, "--user", "erin")
    for node in (n1, n3):
        t1.ctl("ucservice", "add", node.name, "--host", node.address)
    t1.ctl("profile", "add", "central", "--im-primary", "n1", "--im-secondary", "n3", "--default")
    tokens.enable(t1)
    t1.ctl("oauthclient", "add", chat.CLIENT_ID, "--redirect-uri", chat.url(n2.address))
    add_app_user(t1, "axl", "axl")
    login = ("--axl-user", "axl", "--axl-password-stdin", "--ca-certificate", n1.pki / "ca.pem")
    address = ("--address", t1.address)
    n1.ctl("telephony", "add", "t1", *address, *login, "--phone-presence", stdin="secret-axl")
    cluster.wait_well()
    return types.SimpleNamespace(cluster=cluster, n1=n1, n2=n2, n3=n3, t1=t1)


@contextlib.contextmanager
def page_of(user=None):
    with browser().open_url(chat.url(site().n2.address)) as page:
        if user:
            chat.log_in(page, f"{user}@{DOMAIN}", PASSWORD.format(user))
        yield page


def sessions(user):
    listed = ctl_json(site().n2, "session", "list", user).get("sessions", [])
    return [(session["node"], session["resource"]) for session in listed]


def stored(page):
    return page.evaluate("JSON.stringify([{ ...localStorage }, { ...sessionStorage }])")


def log_out(page):
    page.click(".show-profile")
    page.click(".modal.show .btn-danger")
    page.click("converse-confirm-modal [type=submit]")
    page.see("#address", "")


@case
def messages_from_the_admin_api_are_shown():
    n1 = site().n1
    n1.add_users("oncall")
    n1.ctl("room", "add", "alerts", "oncall")
    n1.ctl("message", "send", "sent while offline", "--user", "oncall")
    with page_of("oncall") as page:
        chat.join_room(page, "aler", "alerts")
        n1.ctl("message", "send", MARKUP, "--room", "alerts")
        chat.has_once(page, [MARKUP])
        n1.ctl("room", "update", "alerts", "--subject", "Incident 7")
        page.see("converse-muc-heading", "Incident 7")
        n1.ctl("message", "send", "disk full", "--user", "oncall")
        page.see(".unread-msgs .open-headline", DOMAIN)
        chat.picture(page, "server-message-in-room")
        page.click(".open-headline")
        chat.picture(page, "server-messages")
        chat.has_once(page, ["sent while offline", "disk full"])


@case
def files_have_a_policy_and_can_be_turned_off():
    s = site()
    url = chat.url(s.n1.address)
    with web_session(s.n1) as session:
        page = session.get(url.removesuffix("chat/"), timeout=60)
        rules = page.headers["content-security-policy"].split(";")
        policy = dict(rule.split(maxsplit=1) for rule in rules)
        expect(page.url == url and policy["default-src"] == "'none'", page.url, policy)
        expect(policy["script-src"] == "'self'" and "unsafe" not in policy["style-src"], policy)
        expect(f"https://{s.t1.address}:*" in policy["connect-src"].split(), policy)
        script, plain = (
            session.get(url + "converse.min.js", headers={"Accept-Encoding": coding}, timeout=60)
            for coding in ("gzip", "identity")
        )
        expect(script.headers["content-encoding"] == "gzip", script.headers)
        expect(script.content == plain.content and len(plain.content) > 1e6, plain.headers)
        cached = session.get(url, headers={"If-None-Match": page.headers["etag"]}, timeout=60)
        expect(cached.status_code == 304, cached)
        expect("Mozilla Public" in session.get(url + "licenses.txt", timeout=60).text, "no licence")
        expect(session.get(url + "missing.js", timeout=60).status_code == 404, "a missing file")
        expect(session.post(url, timeout=60).status_code == 405, "POST")
        odd = session.get(url + "site.json", headers={"Host": "a;b"}, timeout=60)
        expect("a;b" not in odd.text, odd.text)
        s.n1.ctl("setting", "set", "webchat.enabled", "false")
        off = session.get(url, timeout=60)
        s.n1.ctl("setting", "set", "webchat.enabled", "true")
        expect(off.status_code == 404 and "webchat.enabled" in off.text, off.text)


@case
def only_pages_of_the_deployment_read_uds():
    s = site()
    for node, origin, is_allowed in (
        (s.t1, f"https://{s.n2.address}:5443", True),  # of a redirect URI
        (s.t1, f"https://{s.n2.address}:544", False),
        (s.t1, f"https://{s.n1.address}:5443", False),
        (s.n3, f"https://{s.n1.address}:5443", True),
        (s.n3, f"http://{s.n1.address}", False),
        (s.n3, "https://elsewhere.test", False),
    ):
        for method in ("GET", "OPTIONS"):
            reply = tokens.http(node, method, "/cucm-uds/version", headers={"Origin": origin})
            allowed = reply.headers.get("access-control-allow-origin")
            expect(reply.ok and allowed == (origin if is_allowed else None), origin, reply.headers)


def share_files(erin, frank):
    note, image = site().n1.folder / "note.txt", site().n1.folder / "dot.png"
    note.write_text("minutes")
    image.write_bytes(base64.b64decode(PIXEL))
    chat.send_file(erin, note)
    expect(chat.download(frank, "note.txt") == "minutes", "another file")
    chat.send_file(erin, image)
    frank.see(f"{chat.OPEN_CHAT} img[src$='dot.png']", "")
    width = "document.querySelector('img[src$=\"dot.png\"]').naturalWidth"
    wait_for("the image", lambda: frank.evaluate(width) == 1, 60)


def fail_over(erin, frank):
    """n1 is stopped first, so that it takes messages to its death."""
    s = site()
    before = sessions("erin")
    expect([node for node, _ in before] == ["n1"], "not at the primary:", before)
    texts = ["before", "in flight", "after"]
    chat.say(erin, texts[0])
    s.n1.process.send_signal(signal.SIGSTOP)
    chat.say(erin, texts[1])
    s.n1.kill()
    began = time.monotonic()
    chat.say(erin, texts[2])
    chat.has_once(frank, texts)
    seconds = time.monotonic() - began
    print(f"# messages flowed again {seconds:.1f} s after the kill")
    chat.has_once(erin, texts)
    expect(sessions("erin") == [("n3", before[0][1])], "not resumed at n3:", sessions("erin"))


@case
def two_users_chat_across_a_failover_and_a_reload():
    s = site()
    with page_of("erin") as erin, page_of("frank") as frank:
        erin.see(chat.contact(FRANK), f"Frank {MARKUP}")
        chat.sees_state(frank, ERIN, "Available")
        chat.create_room(erin, "lobby")
        chat.say(erin, "welcome")
        chat.has_once(erin, ["welcome"])
        chat.join_room(frank, "lobby", suggestion=f"lobby@conference.{DOMAIN}")
        chat.say(frank, MARKUP)
        chat.has_once(erin, [MARKUP])
        chat.open_chat(erin, FRANK)
        chat.open_chat(frank, ERIN)
        chat.say(frank, MARKUP)
        chat.has_once(erin, [MARKUP])
        expect(erin.texts("b, img[src=x]") == [], "markup was interpreted")
        share_files(erin, frank)
        s.t1.ctl("line", "state", "erin", "busy")
        chat.sees_state(frank, ERIN, "On the phone")
        chat.picture(frank, "chat")

        fail_over(erin, frank)
        expect(chat.download(frank, "note.txt") == "minutes", "the link leads to the dead node")
        s.t1.ctl("line", "state", "erin", "idle")
        chat.sees_state(frank, ERIN, "Available")
        chat.set_status(erin, "dnd")
        wait_for("DND on the phone", lambda: ctl_json(s.t1, "line", "show", 1001).get("dnd"), 60)

        before = sessions("erin")
        chat.open_room(frank, "lobby")
        erin.reload()
        chat.say(frank, "during the reload")
        chat.sees_state(erin, FRANK, "Available")
        chat.open_room(erin, "lobby")
        chat.say(erin, "still here")
        for page in (erin, frank):
            chat.has_once(page, [MARKUP, "during the reload", "still here"])
        chat.picture(erin, "room")
        chat.sees_state(frank, ERIN, "Do Not Disturb")
        expect(sessions("erin") == before, "another session:", sessions("erin"))
        expect(PASSWORD.format("erin") not in stored(erin), "the password is stored")
        own = {node.address for node in (s.n1, s.n2, s.n3, s.t1)}
        expect({host.split(":")[0] for host in erin.hosts()} <= own, erin.hosts())


def whole_site():
    s = site()
    for node in s.cluster.nodes:
        if node not in s.cluster.living():
            node.start()
    s.cluster.wait_well()
    return s


@case
def tokens_are_refreshed_and_revoked():
    s = whole_site()
    s.t1.ctl("setting", "set", "oauth.access_token_lifetime", "4s")
    s.t1.ctl("oauthclient", "update", chat.CLIENT_ID, "--rotate-refresh-tokens")
    oauth = "JSON.parse(sessionStorage.account).oauth"
    with page_of() as page:
        page.enter("#address", "erin")
        page.see("#username", "")
        chat.picture(page, "authorize")
        page.type("#username", "frank")
        page.enter("#password", PASSWORD.format("frank"))
        page.see("[role=alert]", "another account")
        chat.log_in(page, "erin", PASSWORD.format("erin"))
        page.evaluate("history.replaceState(null, '', '?state=old&code=old')")  # as after Back
        page.reload()
        page.see(chat.contact(FRANK), "")
        first = tokens.oauthbearer(page.evaluate(oauth)["access"])
        wait_for("the expiry", lambda: tokens.attempt(s.n1, first) != "success", 90)
        s.t1.ctl("setting", "set", "oauth.access_token_lifetime", "1h")
        page.reload()
        page.see(chat.contact(FRANK), "")
        wait_for("a long token", lambda: page.evaluate(f"{oauth}.refreshAtMs > Date.now() + 6e4"))
        form = {"grant_type": "refresh_token", "client_id": chat.CLIENT_ID}
        form["refresh_token"] = page.evaluate(oauth)["refresh"]
        log_out(page)
        reply = tokens.http(s.t1, "POST", tokens.TOKEN, data=form)
        expect(reply.json().get("error") == "invalid_grant", "not revoked:", reply.text)
        expect("eyJ" not in stored(page), "a token is left:", stored(page))


@case
def password_login_reload_and_password_change():
    s = whole_site()
    bob = signed_in(s.n1, "bob")
    bob.message(ALICE, "while you were out")
    with page_of() as page:
        chat.picture(page, "login")
        page.enter("#address", "alice")
        page.enter("#password", "wrong")
        page.see("[role=alert]", "password is wrong")
        chat.picture(page, "login-refused")
        page.enter("#password", PASSWORD.format("alice"))
        page.see(f"{chat.contact(BOB)} .msgs-indicator", "1")
        before = sessions("alice")
        page.reload()
        chat.open_chat(page, BOB)
        chat.has_once(page, ["while you were out"])
        expect(sessions("alice") == before, "another session:", sessions("alice"))
        expect(PASSWORD.format("alice") not in stored(page), "the password is stored")

        form = "converse-change-password-form"
        page.click(".show-profile")
        chat.picture(page, "profile")
        page.click("#passwordreset-tab")
        for current in ("wrong", PASSWORD.format("alice")):
            new = {"New password": "n<ew&", "Repeat the new password": "n<ew&"}
            page.fill(form, {"Current password": current, **new})
            page.press(form, "Change password")
            page.see("[role=alert]", "is wrong" if current == "wrong" else "was changed")
            chat.picture(page, f"password-{current}")
        s.n1.ctl("setting", "set", "auth.plain", "false")  # so this login uses SCRAM
        chat.log_in(page, ALICE, "n<ew&")
        s.n1.ctl("setting", "set", "auth.plain", "true")
        s.n1.ctl("session", "end", "alice", "--revoke", "--yes")  # the page logs in again
        s.n1.ctl("user", "passwd", "alice", "--password-stdin", stdin=PASSWORD.format("alice"))
        page.see("[role=alert]", "session has ended")
    bob.leave()


@case
def korean_at_the_width_of_a_phone():
    s = whole_site()
    bob = signed_in(s.n1, "bob")
    s.n1.ctl("user", "update", "bob", "--calendar-presence")
    with contextlib.closing(Graph(s.n1)) as graph, page_of() as page:
        graph.events[BOB] = [(time.time() - 60, time.time() + 3600, "busy")]
        graph.add_to(s.n1, "m365")
        page.resize(375, 667)
        page.click("button[lang=ko]")
        page.see("h1", "로그인")
        chat.picture(page, "phone-login")
        chat.log_in(page, "dave", PASSWORD.format("dave"))
        chat.sees_state(page, BOB, "회의 중")
        chat.picture(page, "phone-contacts")
        chat.open_chat(page, BOB)
        chat.say(page, "안녕하세요")
        bob.wait_message("안녕하세요", 60)
        chat.picture(page, "phone-chat")
        expect(page.evaluate("document.documentElement.scrollWidth") == 375, "it is too wide")
        page.click(f"{chat.OPEN_CHAT} converse-controlbox-navback converse-icon")
        chat.join_room(page, "garden")
        chat.say(page, "꽃이 피었습니다")
        chat.has_once(page, ["꽃이 피었습니다"])
        page.click(f"{chat.OPEN_CHAT} converse-muc-heading converse-dropdown button")
        page.see(f"{chat.OPEN_CHAT} .dropdown-menu.show", "")
        chat.picture(page, "phone-room")
        s.n1.ctl("calendar", "remove", "m365", "--yes")
    bob.leave()


@case
def search_finds_colleagues_with_their_state():
    s = whole_site()
    for name in ("presence.temporary", "roster.auto_accept"):
        s.n1.ctl("setting", "set", name, "true")
    carol = signed_in(s.n1, "carol")
    s.n1.add_users("ivan")
    ivan = signed_in(s.n1, "ivan")
    ivan.message(ALICE, "are you there?")
    with page_of("alice") as page:
        page.see(chat.contact(f"ivan@{DOMAIN}"), "")
        page.type("directory-search input", "nobody")
        page.see("directory-search", "Nobody was found")
        page.type("directory-search input", "car")
        page.see("directory-search li", f"Carol {MARKUP}")
        page.see("directory-search presence-line", "Available")
        carol.send("<presence><show>away</show></presence>")
        page.see("directory-search presence-line", "Away")
        chat.picture(page, "search")
        page.click("directory-search .person")
        chat.say(page, "found you")
        carol.wait_message("found you", 60)
        chat.picture(page, "stranger")
        chat.create_room(page, "attic")
        carol.send(f"<presence to='attic@conference.{DOMAIN}/carol'>{JOIN}</presence>")
        carol.send("<presence><status>Writing</status></presence>")
        page.see("converse-muc-occupant-list-item presence-line", "Writing")
        chat.picture(page, "occupants")
        page.type("directory-search input", "car")
        page.press("directory-search", "Add")
        chat.sees_state(page, f"carol@{DOMAIN}", "Writing")
        wait_for("the contact", lambda: ALICE in s.n1.ctl("user", "roster", "carol").stdout, 60)
        seen = []
        carol.message(ivan.jid, "last")
        ivan.until(lambda e: seen.append(e) or e.findtext(CLIENT + "body") == "last", 60)
        revealed = [e for e in seen if e.tag == CLIENT + "presence" and ALICE in e.get("from")]
        expect(not revealed, "a user who only wrote got her presence")
    carol.leave()


@case
def photos_history_notifications_and_invitations():
    s = whole_site()
    s.n1.add_users("gina", "hugo")
    s.n1.ctl("user", "link", "gina", "hugo")
    gina, hugo = (f"{name}@{DOMAIN}" for name in ("gina", "hugo"))
    reader, wire = signed_in(s.n1, "gina"), signed_in(s.n1, "hugo")
    wire.message(gina, "read elsewhere")
    reader.wait_message("read elsewhere", 60)
    reader.leave()
    photo = f"<PHOTO><TYPE>image/png</TYPE><BINVAL>{PIXEL}</BINVAL></PHOTO>"
    wire.ask(f"<vCard xmlns='vcard-temp'>{photo}</vCard>", "set")
    with page_of() as page:
        page.scheme("dark")
        page.evaluate(RECORD_NOTIFICATIONS)
        chat.log_in(page, gina, PASSWORD.format("gina"))
        page.see(f"{chat.contact(hugo)} [href$={json.dumps(PIXEL)}]", "")
        page.evaluate("document.hasFocus = () => false, dispatchEvent(new Event('blur'))")
        wire.message(gina, html.escape(MARKUP))
        wait_for("a notification", lambda: MARKUP in page.evaluate("notified"), 60)
        chat.open_chat(page, hugo)
        chat.has_once(page, ["read elsewhere", MARKUP])
        chat.picture(page, "dark")

        room = occupant.create(wire, "Hugo", membersonly=1)
        invitation = f"<x xmlns='{occupant.MUC}#user'><invite to='{gina}'/></x>"
        wire.send(f"<message to='{room}'>{invitation}</message>")
        page.see("converse-confirm-modal", "has invited you")
        chat.picture(page, "invitation")
        page.click("converse-confirm-modal [type=submit]")
        wire.until(lambda e: e.get("from") == f"{room}/gina", 60)
    wire.leave()


@case
def history_is_searched():
    alice = signed_in(site().n1, "alice")
    room = occupant.create(alice, "Alice")
    for text in (html.escape(f"예산회의 {MARKUP}"), *(f"item {n}" for n in range(40))):
        alice.message(BOB, text)
        occupant.say(alice, room, text)
    occupant.hear(alice, room, "item 39")
    with page_of("bob") as page:
        chat.open_chat(page, ALICE)
        chat.search_history(page, "회의")
        page.see("#history li p", MARKUP)
        chat.picture(page, "history")
        page.click("#history header button")
        chat.join_room(page, room.partition("@")[0], room)
        chat.search_history(page, "ITEM")
        page.see("#history li:first-child", "item 39")
        page.click("#history .more")
        page.see("#history li:nth-child(40)", "item 0")
    alice.leave()


@case
def a_lost_session_and_a_hung_node_lose_nothing():
    """It leaves a node drained, so it comes last."""
    s = whole_site()
    bob = signed_in(s.n3, "bob")
    with page_of("alice") as page:
        chat.create_room(page, "den")
        bob.send(f"<presence to='den@conference.{DOMAIN}/bob'>{JOIN}</presence>")
        page.see("converse-muc-occupant-list-item", "bob")
        page.evaluate(DROP_NEXT_MESSAGE)
        chat.say(page, "unacknowledged")
        s.n2.ctl("session", "end", "alice", "--yes")
        for kind in ("unavailable", None):
            wanted = (f"den@conference.{DOMAIN}/alice", kind)
            bob.until(lambda e, wanted=wanted: (e.get("from"), e.get("type")) == wanted, 60)
        bob.wait_message("unacknowledged", 60)
        chat.has_once(page, ["unacknowledged"])
        chat.sees_state(page, BOB, "Available")
        chat.open_chat(page, BOB)
        hung = next(node for node in s.cluster.nodes if node.name == sessions("alice")[0][0])
        expect(hung is not s.n3, "bob's node would hang too")
        hung.process.send_signal(signal.SIGSTOP)
        try:
            chat.say(page, "to a hung node")
            bob.message(ALICE, "from bob")
            bob.wait_message("to a hung node", 60)
            chat.has_once(page, ["from bob"])
        finally:
            hung.process.send_signal(signal.SIGCONT)
        s.cluster.wait_well()
        node = sessions("alice")[0][0]
        s.n2.ctl("node", "drain", node)
        chat.say(page, "after the drain")
        last = bob.until(lambda e: e.findtext(CLIENT + "body") and e.get("type") == "chat", 60)
        expect(last.findtext(CLIENT + "body") == "after the drain", "a message came twice")
        expect(sessions("alice")[0][0] != node, "still at", node)


if __name__ == "__main__":
    sys.exit(cases.main(started.close))
