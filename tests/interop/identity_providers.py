#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Single sign-on in Chromium at Debian's SimpleSAMLphp and at npm oidc-provider."""

import contextlib
import functools
import json
import pathlib
import subprocess
import sys
from urllib.parse import parse_qs, urlencode, urlsplit

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect
from javascript import library
from login import simplesaml, tokens
from server import DOMAIN, PASSWORD, Server, free_address, make_certificate
from telephony.provisioning import ctl_json
from web.browser import Browser

started = contextlib.ExitStack()


def spawn(*command, **options):
    process = started.enter_context(subprocess.Popen(command, **options))
    started.callback(process.terminate)
    return process


@functools.cache
def node():
    server = Server()
    started.callback(server.close)
    server.start().add_users("alice", "root")
    server.ctl("user", "update", "alice", "--directory-uri", "alice@corp.test")
    server.ctl("user", "role", "alice", "admin")
    server.ctl("user", "role", "root", "admin")
    tokens.enable(server)
    # A page that exists, so that the browser stays there with the code in its address.
    server.ctl("oauthclient", "update", tokens.CLIENT_ID, "--redirect-uri", landing(server))
    return server


def landing(server):
    return tokens.url(server, "/landing")


@functools.cache
def browser():
    return started.enter_context(contextlib.closing(Browser()))


@contextlib.contextmanager
def new_page(certificate=None):
    """Errors that the providers' pages log are not ours."""
    page = browser().open(node(), certificate)
    try:
        yield page
    finally:
        page.close()


@functools.cache
def provider():
    users = {"alice": {"uid": ["alice"], "cn": ["Alice Ü"]}}
    return started.enter_context(simplesaml.SimpleSaml(node(), users))


def at_simplesaml(page):
    simplesaml.log_in(page, "alice")


def at_oidc_provider(page):
    page.type("[name=login]", "alice")
    page.type("[name=password]", "any")
    page.click("[type=submit]")
    page.click("button:has-text('Continue')")


def expect_oauth_login(log_in):
    query, verifier = tokens.authorization_request(redirect_uri=landing(node()))
    with new_page() as page:
        page.visit(f"{tokens.url(node(), tokens.AUTHORIZE)}?{urlencode(query)}")
        log_in(page)
        page.see("body", "Not Found")
        code = parse_qs(urlsplit(page.evaluate("location.href")).query)["code"][0]
    issued = tokens.http(node(), "POST", tokens.TOKEN, data={
        "grant_type": "authorization_code", "code": code, "client_id": tokens.CLIENT_ID,
        "redirect_uri": landing(node()), "code_verifier": verifier}).json()
    wire = tokens.token_login(node(), issued["access_token"])
    expect(wire.jid.startswith(f"alice@{DOMAIN}/") and issued["refresh_token"], wire.jid)
    wire.leave()


@case
def simplesamlphp_signed_and_encrypted():
    provider()
    node().ctl("sso", "update", "--provider", "simplesaml")
    for options in ({}, {"saml20.sign.response": False}, {"saml20.sign.assertion": False},
                    {"assertion.encryption": True},
                    {"assertion.encryption": True, "saml20.sign.response": False},
                    {"assertion.encryption": True, "saml20.sign.assertion": False}):
        print("#", options)
        provider().configure(**options)
        expect_oauth_login(at_simplesaml)


@case
def simplesamlphp_unsigned_is_refused():
    unsigned = {"saml20.sign.response": False, "saml20.sign.assertion": False}
    for options in (unsigned, {**unsigned, "assertion.encryption": True}):
        provider().configure(**options)
        with new_page() as page:
            page.visit(node().ctl("idp", "test", "simplesaml", "--no-wait").stdout.strip())
            at_simplesaml(page)
            page.see("[role=alert]", "nor the assertion is signed")
        expect(ctl_json(node(), "idp", "show", "simplesaml")["lastTest"] == "failed")


@case
def console_login_test_and_recovery():
    provider().configure()
    node().ctl("sso", "update", "--provider", "simplesaml", "--console")
    with new_page() as page:
        page.press("main", "Log in by single sign-on")
        at_simplesaml(page)
        page.see("header.top", f"alice@{DOMAIN} · admin")
        page.go("sso")
        expect(page.axe() == [], page.axe())
        page.press("section[aria-label='Service provider']", "Export")
        page.press("dialog", "Confirm")
        page.see("dialog", "/ssosp/oidc/callback")
        page.press("dialog", "Close")
        page.press("tr:has-text('simplesaml')", "Test")
        page.press("dialog", "Confirm")
        page.click("dialog a")  # a new tab; the provider still has a session
        page.see("dialog", "cn=Alice Ü")
        page.see("dialog .badge", "passed")
    with new_page() as page:
        page.visit(tokens.url(node(), "/ssosp/local/login"))
        page.see("h1", "Recovery login")
        page.fill("main", {"User": "root", "Password": PASSWORD.format("root")})
        page.press("main", "Log in")
        page.see("header.top", f"root@{DOMAIN} · admin")


@case
def oidc_provider_with_a_secret_and_without():
    address, pki, secret = free_address(), node().pki, "s3cret +/%:&"
    issuer = f"https://{address}:8444"
    make_certificate(pki, "op", "/CN=op", f"subjectAltName=IP:{address}")
    uris = node().ctl("sso", "redirect-uris").stdout.split()
    clients = [{"client_id": "secret", "client_secret": secret, "redirect_uris": uris},
               {"client_id": "public", "token_endpoint_auth_method": "none", "redirect_uris": uris,
                "id_token_signed_response_alg": "RS256"}]
    process = spawn("node", pathlib.Path(__file__).with_name("oidc_provider.mjs"),
                    library("oidc-provider", "oidc-provider@9.17.0"), issuer, pki / "op",
                    json.dumps(clients), stdout=subprocess.PIPE, stderr=subprocess.DEVNULL,
                    text=True)
    expect("listening\n" in process.stdout, "oidc-provider did not start")
    for name, options in (("secret", ["--client-secret-stdin"]), ("public", [])):
        node().ctl("idp", "add", name, "--issuer", issuer, "--client-id", name,
                   "--ca-certificate", pki / "ca.pem", *options, stdin=secret)
        node().ctl("sso", "update", "--provider", name)
        expect_oauth_login(at_oidc_provider)


if __name__ == "__main__":
    sys.exit(cases.main(started.close))
