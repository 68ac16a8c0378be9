#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Chromium behind a firewall that passes only port 443, and the web client when it cannot reach
OAuth."""

import base64
import contextlib
import http.server
import pathlib
import signal
import ssl
import sys
import threading
import types
import zlib
from urllib.parse import parse_qs, urlsplit
from xml.etree import ElementTree

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from login import tokens
from login.identity_provider import SamlProvider
from network import Network
from server import DOMAIN, PASSWORD, Server
from telephony.provisioning import Telephony, add_app_user, ctl_json, login_of
from web import web_client as chat
from web.browser import Browser
from web.public_site import CHAT, LOGIN, PublicSite
from wire import signed_in

FIREWALL = """table inet only443 {
    counter refused {}
    chain leaving {
        type filter hook output priority 0
        oif lo accept
        tcp dport 443 accept
        meta l4proto tcp counter name refused reject
    }
}"""


class LoginPage(http.server.BaseHTTPRequestHandler):
    """An identity provider at which alice is logged in already."""

    def do_GET(self):
        query = parse_qs(urlsplit(self.path).query)
        if "SAMLRequest" not in query:
            self.send_error(404)
            return
        xml = zlib.decompress(base64.b64decode(query["SAMLRequest"][0]), -15)
        root = ElementTree.fromstring(xml)
        login = types.SimpleNamespace(
            id=root.get("ID"),
            audience=root[0].text,
            callback=root.get("AssertionConsumerServiceURL"),
        )
        response = base64.b64encode(self.server.saml.answer(login, "alice").encode()).decode()
        self.send_response(200)
        self.send_header("Content-Type", "text/html")
        self.end_headers()
        self.wfile.write(
            f"""<form method="post" action="{login.callback}"><button id="idp">Log in</button>
<input type="hidden" name="RelayState" value="{login.id}">
<input type="hidden" name="SAMLResponse" value="{response}"></form>""".encode()
        )

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def identity_provider(network, issuer):
    """Yields its address, in the clients' namespace."""
    address = next(one for one, place in network.places.items() if place == network.clients)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(issuer.pki / "n1.pem", issuer.pki / "n1.key")
    with network.among_clients():
        server = http.server.ThreadingHTTPServer((address, 443), LoginPage, False)
    server.socket.bind(server.server_address)  # server_bind() would look its name up
    server.server_activate()
    server.socket = context.wrap_socket(server.socket, True, do_handshake_on_connect=False)
    server.saml, server.handle_error = SamlProvider(), lambda *_: None
    (issuer.folder / "idp.xml").write_text(server.saml.metadata())
    issuer.ctl("idp", "add", "corp", "--metadata", issuer.folder / "idp.xml")
    issuer.ctl("sso", "update", "--provider", "corp")
    threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
    with server:
        yield address
        server.shutdown()


def web_sessions(node):
    listed = ctl_json(node, "session", "list", "alice").get("sessions", [])
    return [one for one in listed if one["node"] == node.name and one.get("address")]


def own_and_other_node(s):
    pairs = ((s.n1, s.n2), (s.n2, s.n1))
    return wait_for("the session", lambda: next((p for p in pairs if web_sessions(p[0])), None), 60)


def wait_for_balancer(s, node, state):
    if s.mode:  # nginx has no health checks
        line = f"central_{s.mode}/im{node.name[1:]} is {state}"
        wait_for(line, lambda: line in s.balancer.log.read_text(), 60)


def drain(s):
    drained, other = own_and_other_node(s)
    drained.ctl("node", "drain", drained.name)
    wait_for("the move", lambda: web_sessions(other) and not web_sessions(drained), 60)
    wait_for_balancer(s, drained, "DOWN")  # the move can be over before its next check
    drained.ctl("node", "fallback", drained.name)
    wait_for_balancer(s, drained, "UP")


def share_large_files(s, page):
    """nginx's default limit is 1 MiB, and the example's is 50 MiB."""
    s.n1.ctl("setting", "set", "upload.max", "60MiB")
    s.settle()
    s.n1.add_users("carol")
    chat.open_chat(page, f"carol@{DOMAIN}")
    for name, size in (("large.txt", 3 << 20), ("huge.txt", 51 << 20)):
        (s.n1.folder / name).write_text("x" * size)
    chat.send_file(page, s.n1.folder / "large.txt")
    expect(chat.download(page, "large.txt") == "x" * (3 << 20), "another file")
    chat.send_file(page, s.n1.folder / "huge.txt")
    page.see("main", "The file is too large.")


def share_a_file_and_fail_over(s, page, address):
    note = s.n1.folder / "note.txt"
    note.write_text("minutes")
    failed, other = own_and_other_node(s)
    [before] = web_sessions(failed)
    expect(before["address"].partition(":")[0] == address, before)
    bob = signed_in(other, "bob")
    chat.open_chat(page, f"bob@{DOMAIN}")
    chat.send_file(page, note)
    link = bob.until(lambda e: e.findtext("{*}body"), 60).findtext("{*}body")
    expect(link.startswith(f"{s.chat}/upload/"), link)
    failed.process.send_signal(signal.SIGSTOP)
    chat.say(page, "in flight")
    failed.kill()
    chat.say(page, "after")
    for text in ("in flight", "after"):
        expect(bob.until(lambda e: e.findtext("{*}body"), 60).findtext("{*}body") == text, text)
    [after] = wait_for("the resumed session", lambda: web_sessions(other), 60)
    expect(after["sessionId"] == before["sessionId"], "another session:", after)
    text = chat.download(page, "note.txt")
    expect(text == "minutes", text, s.balancer.log.read_text())
    bob.leave()


def with_only_port_443(variant, is_centralized, has_drain=False):
    with contextlib.ExitStack() as stack:
        network = stack.enter_context(contextlib.closing(Network()))
        address = network.join("browser")
        network.at(network.places[address], "nft", "-f", "-", stdin=FIREWALL)
        s = stack.enter_context(PublicSite(network, has_witness=True))
        issuer = s.t1 if is_centralized else s.n1
        issuer.ctl("oauthclient", "add", chat.CLIENT_ID, "--redirect-uri", f"{s.chat}/chat/")
        provider = stack.enter_context(identity_provider(network, issuer))
        s.n1.ctl("user", "link", "alice", "bob")
        if is_centralized:
            s.add_telephony()
        s.central.wait_well()
        s.balance(variant)
        rules = f"--host-resolver-rules=MAP idp.test {provider}, MAP *.{DOMAIN} {s.address}"
        browser = stack.enter_context(contextlib.closing(Browser(network.inside(address), [rules])))
        with browser.open_url(s.chat) as page:
            page.enter("#address", "alice")
            page.click("#idp")
            page.see(chat.READY, "")
            if has_drain:
                drain(s)
            if variant == "nginx":
                share_large_files(s, page)
            share_a_file_and_fail_over(s, page, address)
            expected = {CHAT, "idp.test", *([LOGIN] if is_centralized else [])}
            expect(set(page.hosts()) == expected, page.hosts())
        count = network.at(network.places[address], "nft", "list counter inet only443 refused")
        expect("packets 0 " in count, "it tried another port:", count)


@case
def single_sign_on_a_file_and_a_failover_with_only_port_443():
    with_only_port_443("passthrough", is_centralized=True)


@case
def the_same_with_tls_termination_a_drain_and_no_telephony_cluster():
    with_only_port_443("termination", is_centralized=False, has_drain=True)


@case
def the_same_behind_nginx_with_large_files():
    with_only_port_443("nginx", is_centralized=True, has_drain=True)


@case
def the_page_tries_every_telephony_node_and_names_what_it_cannot_reach():
    with contextlib.ExitStack() as stack:
        n1 = stack.enter_context(contextlib.closing(Server())).start()
        t1, t2 = (
            stack.enter_context(contextlib.closing(Telephony(name, pki=n1.pki)))
            for name in ("t1", "t2")
        )
        t2.join(t1.start())
        for node in (n1, t1):
            node.add_users("alice")
        tokens.enable(t1)
        t1.ctl("oauthclient", "add", chat.CLIENT_ID, "--redirect-uri", chat.url(n1.address))
        add_app_user(t1, "axl", "axl")
        t2.insist("edge", "show", "--consistent")
        access = (
            "--axl-user",
            "axl",
            "--axl-password-stdin",
            "--ca-certificate",
            n1.pki / "ca.pem",
        )
        n1.ctl("telephony", "add", "t", "--address", t1.address, *access, stdin=login_of("axl")[1])
        t1.kill()
        browser = stack.enter_context(contextlib.closing(Browser()))
        with browser.open_url(chat.url(n1.address)) as page:
            chat.log_in(page, "alice", PASSWORD.format("alice"))
            expect(page.evaluate("JSON.parse(sessionStorage.account).oauth"), "not by OAuth")
        t2.kill()
        with browser.open_url(chat.url(n1.address)) as page:
            page.enter("#address", "alice")
            page.see("[role=alert]", f"cannot be reached: {t1.address}:8443, {t2.address}:8443")
            expect(page.texts("#password") == [], "it asks for a password")
            chat.picture(page, "login-unreachable")
            page.click("#skip")
            page.enter("#password", PASSWORD.format("alice"))
            page.see(chat.READY, "")


if __name__ == "__main__":
    sys.exit(cases.main())
