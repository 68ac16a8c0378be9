#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Tokens that the user's home cluster verifies through UDS, without key sync."""

import contextlib
import functools
import http.server
import pathlib
import re
import ssl
import sys
import threading

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
import epas
import tokens
from cases import case, expect
from provisioning import SOAP_NS, Telephony, add_app_user, ctl_json
from server import DOMAIN, Server, free_address, make_certificate

HOMED = ("gus", "hal", "twin")
started = contextlib.ExitStack()


class Careless(http.server.BaseHTTPRequestHandler):
    """The home of HOMED. It answers any token for any user, as our own UDS never does."""

    def answer(self, status, body):
        self.send_response(status)
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        self.wfile.write(body.encode())

    def do_POST(self):
        request = self.rfile.read(int(self.headers["content-length"])).decode()
        asked = re.findall(r"<userid>(\w+)<", request)
        users = "".join(
            f"<user><userid>{name}</userid><homeCluster>{str(name in HOMED).lower()}"
            "</homeCluster></user>"
            for name in asked or ("gus", "hal")
        )
        envelope = f"<e:Envelope xmlns:e='{SOAP_NS}'><e:Body><r><return>{users}</return></r>"
        self.answer(200, envelope + "</e:Body></e:Envelope>")

    def do_GET(self):
        token = self.headers["authorization"].removeprefix("Bearer ")
        self.server.tokens.append(token)
        asked = self.path.rpartition("/")[2]
        name = asked if token == "administrator" else token
        is_known = token in ("administrator", "hal") or token == asked
        self.answer(200 if is_known else 401, f"<user><userName>{name}</userName></user>")

    def log_message(self, *_):
        pass


def add_cluster(node, name, address):
    login = ("--axl-user", "axl", "--axl-password-stdin", "--ca-certificate", node.pki / "ca.pem")
    options = ("--address", address, "--uds-tokens", *login)
    node.ctl("telephony", "add", name, *options, stdin="secret-axl")


@functools.cache
def site():
    """A central node, the home of erin and frank, and a careless cluster."""
    node = started.enter_context(contextlib.closing(Server())).start()
    home = started.enter_context(contextlib.closing(Telephony(pki=node.pki))).start()
    node.add_users("erin", "frank", "gus", "hal", "local", "twin")
    home.add_users("erin", "frank", "twin")
    add_app_user(home, "axl", "axl-read-only")
    tokens.enable(home)
    tokens.wait_for_keys(node)
    address = free_address()
    make_certificate(node.pki, "careless", "/CN=careless", f"subjectAltName=IP:{address}")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(node.pki / "careless.pem", node.pki / "careless.key")
    other = started.enter_context(http.server.ThreadingHTTPServer((address, 8443), Careless))
    other.socket, other.tokens = context.wrap_socket(other.socket, server_side=True), []
    threading.Thread(target=other.serve_forever, daemon=True).start()
    started.callback(other.shutdown)
    add_cluster(node, "a", address)
    add_cluster(node, "t1", home.address)
    return node, home, other


def attempt(user, token):
    return tokens.attempt(site()[0], tokens.oauthbearer(token, user and f"{user}@{DOMAIN}"))


def token_of(user):
    return tokens.get_tokens(site()[1], user)["access_token"]


@case
def only_the_home_cluster_gets_the_token():
    node, _, other = site()
    entry = ctl_json(node, "telephony", "show", "t1")
    expect(entry["status"] == "Synchronized" and not entry.get("keyCount"), entry)
    token = token_of("erin")
    expect(attempt("erin", token) == "success")
    expect(tokens.attempt(node, tokens.vtg(token, f"erin@{DOMAIN}")) == "success")
    key = epas.login(node, "erin", token)
    expect(epas.one_time_password(node, key))
    for user, given in (("frank", token), ("local", token), ("", token), ("erin", token[:-9])):
        expect(attempt(user, given) == "not-authorized", user)
    expect(attempt("twin", token_of("twin")) == "not-authorized", "two clusters claim the ID")
    expect(not other.tokens, other.tokens)
    expect("home cluster refuses the token" in node.log.read_text())


@case
def a_token_must_give_access_to_its_user_alone():
    other = site()[2]
    for token, wanted in (
        ("gus", "success"),
        ("hal", "not-authorized"),  # the answer names hal
        ("administrator", "not-authorized"),
    ):
        expect(attempt("gus", token) == wanted, token)
    count = len(other.tokens)
    expect(attempt("gus", "gus") == "success" and len(other.tokens) == count, "not cached")


@case
def access_ends_with_the_account_the_option_or_the_cluster():
    node, home, _ = site()
    token, unused = token_of("frank"), token_of("erin")
    node.ctl("user", "disable", "frank")
    expect(attempt("frank", token) == "account-disabled")
    node.ctl("user", "enable", "frank")
    key = epas.login(node, "frank", token)
    home.kill()
    expect(attempt("erin", unused) == "temporary-auth-failure")
    node.ctl("telephony", "remove", "t1", "--yes")
    expect(attempt("frank", token) == "not-authorized")
    expect(epas.fault_of(epas.one_time_password, node, key))


if __name__ == "__main__":
    sys.exit(cases.main(started.close))
