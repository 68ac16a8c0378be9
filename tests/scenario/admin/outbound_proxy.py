#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Calendars, push and OpenID Connect through tinyproxy."""

import contextlib
import functools
import pathlib
import subprocess
import sys
import urllib.parse

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from login import tokens
from login.identity_provider import Login, OidcProvider, wait_for_provider
from messages.push_providers import KEY_ID, TEAM, TOPIC, Providers
from occupant import form
from server import DOMAIN, Server, free_address
from sip.calendars import Graph
from tools.probe import listens
from wire import signed_in

PORT, SECRET = 3128, "proxy-secret"
started = contextlib.ExitStack()


class Tinyproxy:
    def __init__(self, folder):
        self.address, self.log = free_address(), folder / "proxy.log"
        config = folder / "proxy.conf"
        config.write_text(
            f"Listen {self.address}\nPort {PORT}\nBasicAuth im {SECRET}\nLogLevel Connect\n"
            f'LogFile "{self.log}"\n'
        )
        self.process = subprocess.Popen(["/usr/bin/tinyproxy", "-d", "-c", config])
        wait_for("tinyproxy", lambda: listens(self.address, PORT), 60)

    def tunnels(self, url):
        return self.log.read_text().count(f"CONNECT {urllib.parse.urlsplit(url).netloc} ")

    def close(self):
        self.process.kill()
        self.process.wait(60)


def keep(thing):
    return started.enter_context(contextlib.closing(thing))


@functools.cache
def site():
    node = keep(Server()).start()
    node.add_users("alice", "bob")
    proxy = keep(Tinyproxy(node.folder))
    options = ("--host", proxy.address, "--user", "im", "--password-stdin")
    node.ctl("proxy", "update", *options, stdin=SECRET)
    return node, proxy


@case
def calendars_with_a_wrong_password_and_an_exception():
    node, proxy = site()
    graph = keep(Graph(node))
    graph.events[f"alice@{DOMAIN}"] = []
    graph.add_to(node, "m365")
    node.ctl("user", "update", "alice", "--calendar-presence")
    node.insist("calendar", "refresh", "alice")
    expect(proxy.tunnels(graph.url), "the proxy was not used")
    node.ctl("proxy", "update", "--password-stdin", stdin="wrong")
    for verb in (("refresh", "alice"), ("test", "m365")):
        done = node.ctl("calendar", *verb, may_fail=True)
        expect(done.returncode and "CONNECT tunnel failed" in done.stdout + done.stderr, done)
    node.ctl("proxy", "update", "--except", "*.corp.test", "--except", "127.0.0.0/8")
    node.ctl("calendar", "refresh", "alice")
    node.ctl("proxy", "update", "--except", "", "--password-stdin", stdin=SECRET)
    done = node.ctl("proxy", "update", "--host", free_address(), may_fail=True)
    expect(done.returncode and "password" in done.stderr, "the password may go elsewhere:", done)


@case
def push_through_apns_and_fcm():
    node, proxy = site()
    providers = Providers(node.pki)
    node.ctl("push", "update", "--enabled", "true")
    apns = ("--type", "apns", "--key-id", KEY_ID, "--team-id", TEAM, "--topic", TOPIC)
    for app, key, options, token in (
        ("ios", providers.apns_key_file(), apns, "ab" * 32),
        ("android", providers.fcm_key_file(), ("--type", "fcm"), "cd" * 32),
    ):
        before = proxy.tunnels(providers.url)
        (node.folder / "key").write_text(key)
        place = ("--url", providers.url, "--ca-certificate", node.pki / "ca.pem")
        node.ctl("push-app", "add", app, "--key-file", node.folder / "key", *options, *place)
        phone = signed_in(node, "bob", app)
        form_type = "http://jabber.org/protocol/pubsub#publish-options"
        fields = form({"FORM_TYPE": form_type, "app": app})
        enable = f"<enable xmlns='urn:xmpp:push:0' jid='{DOMAIN}' node='{token}'>{fields}</enable>"
        expect(phone.ask(enable, "set").get("type") == "result", "not registered")
        phone.leave()
        signed_in(node, "alice").message(f"bob@{DOMAIN}", "hello")
        wait_for("push", functools.partial(providers.accepted.get, token), 60)
        expect(proxy.tunnels(providers.url) > before, app, "did not use the proxy")


@case
def openid_connect_login():
    node, proxy = site()
    provider = keep(OidcProvider(node.pki))
    tokens.enable(node)
    options = ("--issuer", provider.issuer, "--client-id", provider.CLIENT, "--client-secret-stdin")
    ca = ("--ca-certificate", node.pki / "ca.pem")
    node.ctl("idp", "add", "cloud", *options, *ca, stdin="oidc-secret")
    node.ctl("sso", "update", "--provider", "cloud")
    wait_for_provider(node, "cloud")
    login = Login(node)
    token = provider.id_token(login, email=f"alice@{DOMAIN}", email_verified=True)
    expect(login.redeem(provider.finish(login, token)), "no token")
    expect(proxy.tunnels(provider.issuer), "the proxy was not used")


if __name__ == "__main__":
    sys.exit(cases.main(started.close))
