#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The public URL without a browser: its routes, the URLs that it hands out, clients' addresses,
the health check and `check`; directly, and through HAProxy and nginx."""

import contextlib
import functools
import http.client
import json
import pathlib
import resource
import socket
import ssl
import sys
import types
from urllib.parse import urlsplit
from xml.etree import ElementTree

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from boshwire import BoshWire
from cases import case, expect, wait_for
from login import tokens
from login.identity_provider import Login, OidcProvider, SamlProvider, wait_for_provider
from messages import uploads
from server import DOMAIN, PASSWORD, free_address, old_default
from telephony.provisioning import ctl_json, findings, get_xml, login_of, web_session
from tools.dnsmasq import Dnsmasq
from web.public_site import CHAT, LOGIN, PublicSite
from webwire import WebWire
from wire import Wire

LIMIT = 8  # connections of one address
BOB = ("PLAIN", f"\0bob\0{PASSWORD.format('bob')}")
started = contextlib.ExitStack()
hosts = {}
resolve = socket.getaddrinfo
socket.getaddrinfo = lambda host, *rest, **more: resolve(hosts.get(host, host), *rest, **more)


@functools.cache
def site():
    limits = f"limits: {{workers: 1, connections_per_address_max: {LIMIT}}}\n"
    s = started.enter_context(PublicSite(extra=limits))
    s.add_telephony()
    return s


def direct(node=None):
    s = site()
    hosts.update({CHAT: (node or s.n1).address, LOGIN: s.t1.address})
    return s


def balanced(variant, *options):
    s = site()
    s.balance(variant, *options)
    hosts.update({CHAT: s.address, LOGIN: s.address})
    return s


def fetch(url, method="GET", source=None, body=None, **headers):
    """Returns the status and the text."""
    parts = urlsplit(url)
    context = ssl.create_default_context(cafile=site().pki / "ca.pem")
    connection = http.client.HTTPSConnection(
        parts.netloc, context=context, source_address=(source or free_address(), 0), timeout=60
    )
    with contextlib.closing(connection):
        fields = {name.replace("_", "-"): value for name, value in headers.items()}
        connection.request(method, url.split(parts.netloc, 1)[1], body, fields)
        reply = connection.getresponse()
        return reply.status, reply.read().decode()


def public(source=None):
    """Stands in for a node where a wire client connects."""
    s, origin = site(), (source or free_address(), 0)
    return types.SimpleNamespace(
        connect=lambda _, limit_s: socket.create_connection((CHAT, s.port), limit_s, origin),
        pki=s.pki,
        host=urlsplit(s.chat).netloc,
    )


def links(url, **headers):
    text = fetch(f"{url}/.well-known/host-meta.json", **headers)[1]
    return [link["href"] for link in json.loads(text)["links"]]


@case
def the_whole_login_stays_at_the_public_url():
    s = direct()
    for node, base in ((s.n1, s.chat), (s.t1, s.login)):
        with web_session(node) as session:
            found = get_xml(session, f"{base}/cucm-uds/clusterUser?username=alice")
            url = found.find("result").get("uri")
            expect(url == f"{base}/cucm-uds/user/alice", url)
            url = get_xml(session, url, auth=login_of("alice")).findtext("serviceProfile/uri")
            expect(url == f"{base}/SPDefault.cnf.xml", url)
            expect(get_xml(session, url).findtext("IMandPresence/Primary/Address"))
        metadata = json.loads(fetch(f"{base}/.well-known/oauth-authorization-server")[1])
        expect(metadata["issuer"] == base and metadata["token_endpoint"] == base + tokens.TOKEN)
    expected = [s.chat.replace("https", "wss") + "/xmpp-websocket", s.chat + "/http-bind"]
    expect(links(s.chat) == expected == links(s.chat, Host=DOMAIN), links(s.chat))
    described = json.loads(fetch(f"{s.chat}/chat/site.json")[1])
    listed = [(one["host"], one["port"]) for one in described["nodes"] + described["telephony"]]
    expect(listed == [(CHAT, s.port), (LOGIN, s.port)], described)
    with web_session(s.n1) as session:
        policy = session.get(f"{s.chat}/chat/", timeout=60).headers["content-security-policy"]
        expect(f"https://{LOGIN}:*" in policy and s.n1.address not in policy, policy)
        s.n1.ctl("oauthclient", "add", "web-chat", "--redirect-uri", "https://elsewhere.test/")
        for client, path, status in (
            ("web-chat", "/chat/", 200),
            ("web-chat", "/upload/", 400),
            (tokens.CLIENT_ID, "/chat/", 400),
        ):
            query, _ = tokens.authorization_request(client_id=client, redirect_uri=s.chat + path)
            reply = session.get(s.chat + tokens.AUTHORIZE, params=query, timeout=60)
            expect(reply.status_code == status, client, path, reply.text)


@case
def nothing_administrative_is_reachable():
    s = direct()
    prefix = "/aW0udGVzdA"  # of an edge proxy
    for base in (s.chat, s.login):
        for method, path in (
            ("POST", "/axl/"),
            ("POST", "/ssosp/token/revoke?user_id=bob"),
            ("GET", "/ssosp/local/login"),
            ("GET", "/ssosp/console/login"),
            ("GET", "/ssosp/test"),
            ("GET", "/metrics"),
            ("GET", "/v1/users"),
            ("POST", f"{prefix}/axl/"),
            ("GET", f"{prefix}/cucm-uds/version"),
            ("POST", "/ssosp/oauth/../../axl/"),
        ):
            for host in (urlsplit(base).netloc, DOMAIN):
                status, _ = fetch(base + path, method, Host=host)
                expect(status in (403, 404, 405), base, host, path, status)
        expect(fetch(f"{base}/cucm-uds/version", Host=DOMAIN)[0] in (403, 404))
        with old_default(lambda: (s.n1, s.t1), "uds.require_authentication"):
            expect(fetch(f"{base}/cucm-uds/users?name=b")[0] == 401, "a search without a login")
        for path in ("/chat/site.json", "/.well-known/host-meta", "/xmpp-websocket", "/http-bind"):
            status, text = fetch(base + path, Host="other.test")
            expect(status == 403 and "web.public_url" in text, base, path, status, text)


@case
def bodies_have_the_limits_of_their_routes():
    s = direct()
    s.n1.ctl("setting", "set", "xmpp.stanza_max", "10000")
    for base in (s.chat, s.login):
        expect(fetch(base + tokens.TOKEN, "POST", body="x" * 20000)[0] == 413)
        for size, expected, words in ((300000, 400, "unsolicited"), (600000, 413, "256 KiB")):
            status, text = fetch(f"{base}/ssosp/saml/SSO", "POST", body="x" * size)
            expect(status == expected and words in text, base, size, status, text)
    s.n1.ctl("setting", "set", "xmpp.stanza_max", "256KiB")


@case
def the_other_ports_are_unchanged():
    s = direct()
    own = f"https://{s.n1.address}:5443"
    expect(all(":5443/" in link for link in links(own)) and len(links(own)) == 4, links(own))
    expect(fetch(f"{own}/cucm-uds/version")[0] == 404)
    described = json.loads(fetch(f"{own}/chat/site.json")[1])
    expect([(one["host"], one["port"]) for one in described["telephony"]] == [(s.t1.address, 8443)])
    with old_default(lambda: s.t1, "uds.require_authentication"):
        status, text = fetch(tokens.url(s.t1, "/cucm-uds/users?name=b"),
                             Host=urlsplit(s.login).netloc)
    expect(
        status == 200 and ElementTree.fromstring(text).get("uri").startswith(tokens.url(s.t1, ""))
    )
    tokens.token_login(s.n2, tokens.get_tokens(s.t1, "alice")["access_token"]).leave()


@case
def each_step_of_single_sign_on_may_reach_another_node():
    s = direct()
    saml, oidc = (SamlProvider(), started.enter_context(contextlib.closing(OidcProvider(s.pki))))
    (s.n1.folder / "idp.xml").write_text(saml.metadata())
    s.n1.ctl("idp", "add", "corp", "--metadata", s.n1.folder / "idp.xml")
    client = ("--client-id", oidc.CLIENT, "--ca-certificate", s.pki / "ca.pem")
    s.n1.ctl("idp", "add", "cloud", "--issuer", oidc.issuer, *client, "--user-attribute", "sub")
    expect(f'"{s.chat}/ssosp/saml/SSO"' in s.n1.ctl("sso", "metadata").stdout)
    for name, path, finish in (
        ("corp", "saml/SSO", lambda login: login.post(saml.answer(login, "alice"))),
        ("cloud", "oidc/callback", lambda one: oidc.finish(one, oidc.id_token(one, sub="alice"))),
    ):
        s.n1.ctl("sso", "update", "--provider", name)
        wait_for_provider(s.n2, name)
        login = Login(direct(s.n1).n1, s.chat + tokens.AUTHORIZE)
        expect(login.callback == f"{s.chat}/ssosp/{path}", login.callback)
        login.session.close()
        direct(s.n2)
        answer = finish(login)
        expect(tokens.redirected(answer)["iss"] == s.chat, answer.headers)
        login.session.close()
        token = login.redeem(answer, direct(s.n1).chat + tokens.TOKEN)
        login.session.close()
        tokens.bound(public(), tokens.oauthbearer(token), kind=WebWire).leave()
    s.n1.ctl("sso", "update", "--provider", "")


def logs():
    s = site()
    return "".join(node.log.read_text() for node in (s.n1, s.n2, s.t1))


def expect_logged(address, words):
    def is_logged():
        return any(f'"{address}"' in line and words in line for line in logs().splitlines())

    wait_for(f"{words} from {address} in a log", is_logged, 60)


def expect_real_addresses(s):
    forged = {"X_Forwarded_For": "198.51.100.66", "Forwarded": "for=198.51.100.66"}
    for kind in (WebWire, BoshWire):
        source = free_address()
        wire = tokens.bound(public(source), BOB, kind=kind)
        expect_logged(source, "websocket" if kind is WebWire else "bosh")
        put, get = uploads.slot(wire, b"minutes")
        wire.leave()
    expect(put.startswith(f"{s.chat}/upload/") and put.startswith(get), put, get)
    writer, reader = free_address(), free_address()
    expect(fetch(put, "PUT", writer, b"minutes", Content_Type="text/plain", **forged)[0] == 201)
    expect(fetch(get, "GET", reader, **forged) == (200, "minutes"))
    expect_logged(writer, "file stored")
    expect_logged(reader, "file downloaded")
    for base in (s.chat, s.login):
        source, url = free_address(), f"{base}/cucm-uds/user/nobody"
        expect(fetch(url, source=source, Authorization="Basic bm9ib2R5Ong=", **forged)[0] == 401)
        expect_logged(source, "uds")
    expect("198.51.100.66" not in logs(), "a forged address was believed")
    expect_limit_by_address()


def expect_limit_by_address():
    crowd, wires = public(), []
    try:
        with contextlib.suppress(OSError, AssertionError):
            while len(wires) <= LIMIT:
                wires.append(WebWire(crowd))
        expect(len(wires) == LIMIT, "connections of one address:", len(wires))
        wires.append(WebWire(public()))
    finally:
        for wire in wires:
            wire.cut()


@case
def addresses_without_a_load_balancer():
    expect_real_addresses(direct())


@case
def addresses_with_tcp_passthrough():
    expect_real_addresses(balanced("passthrough"))


@case
def addresses_with_tls_termination():
    s = balanced("termination")
    expect_real_addresses(s)
    s.n1.ctl("edge", "update", "--forwarded-for", "no", "--forwarded")
    direct()
    for source, header, seen in (
        (s.source, 'for=198.51.100.66, For="[2001:db8::7]:4711";proto=https', "2001:db8::7"),
        (s.source, 'for="198.51.100.66, for=203.0.113.7;host="a,for=198.51.100.66"', "203.0.113.7"),
        (other := free_address(), "for=198.51.100.66", other),
    ):
        url = f"{s.chat}/ssosp/oidc/callback"
        fetch(url, source=source, Forwarded=header, X_Forwarded_For="198.51.100.66")
        expect_logged(seen, "login refused")
    both = s.n1.ctl("edge", "update", "--forwarded-for", may_fail=True)
    expect(both.returncode == 1 and "forge" in both.stderr, both.stderr)


@case
def nginx_passes_each_kind_of_client_to_the_node_that_is_not_drained():
    s = balanced("nginx")
    kinds = (WebWire, BoshWire, Wire, functools.partial(Wire, is_direct=True))

    def session_of(kind, source):
        server = public(source)
        if kind in kinds[2:]:
            server.connect = lambda port, limit_s: socket.create_connection(
                (CHAT, port), limit_s, (source, 0)
            )
        wire = kind(server)
        wire.login("bob")
        wire.bind(source)

        def listed():
            sessions = ctl_json(s.n2, "session", "list", "bob").get("sessions", [])
            return [one for one in sessions if one["resource"] == source]

        [session] = wait_for("the session", listed, 60)
        wire.leave()
        return session

    def accepts(port):
        with socket.socket() as probe:
            return probe.connect_ex((s.n1.address, port)) == 0

    s.n1.ctl("node", "drain", "n1")
    try:
        wait_for("503", lambda: fetch(f"https://{s.n1.address}:8443/readyz")[0] == 503, 60)
        wait_for("closed ports", lambda: not any(map(accepts, (s.port, *Wire.ports))), 60)
        for kind in kinds * 3:
            session = session_of(kind, source := free_address())
            expect(session["node"] == "n2" and session["address"].startswith(source), session)
    finally:
        s.n1.ctl("node", "fallback", "n1")


@case
def a_drained_node_fails_the_health_check():
    s = balanced("passthrough")
    ready = f"https://{s.n1.address}:{s.port}/readyz"
    expect(fetch(ready) == fetch(f"https://{s.t1.address}:{s.port}/readyz") == (200, "ok\n"))
    s.n1.ctl("node", "drain", "n1")
    try:
        s.wait_until_down("central_tcp/im1")
        wire = tokens.bound(public(), BOB, kind=WebWire)
        own = wire.jid.partition("/")[2]

        def nodes():
            listed = ctl_json(s.n2, "session", "list", "bob").get("sessions", [])
            return [one["node"] for one in listed if one["resource"] == own]

        expect(wait_for("the session", nodes, 60) == ["n2"], nodes())
        wire.leave()
    finally:
        s.n1.ctl("node", "fallback", "n1")


@case
def a_login_storm_does_not_fail_the_health_check():
    s = balanced("passthrough")
    output = ssl.MemoryBIO()
    tls = ssl.create_default_context().wrap_bio(ssl.MemoryBIO(), output, server_hostname=CHAT)
    with contextlib.suppress(ssl.SSLWantReadError):
        tls.do_handshake()
    hello, hard = output.read(), resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    with contextlib.ExitStack() as stack:
        crowd = []
        for n in range(3000):
            source = (f"127.63.{n // 250}.{n % 250 + 1}", 0)
            crowd.append(socket.create_connection((s.n1.address, s.port), 60, source))
            stack.enter_context(crowd[-1]).sendall(hello)
        expect(crowd[-1].recv(1), "the last handshake was refused")
    expect("central_tcp/im1 is DOWN" not in s.balancer.log.read_text(), s.balancer.log.read_text())


@case
def bad_urls_are_refused_and_certificates_are_checked():
    s = balanced("termination")
    for url, cause in (
        ("chat.im.test", "must begin with https://"),
        ("https://chat.im.test/chat/", "no path"),
        ("https://chat.im.test:0", "port from 1"),
    ):
        answer = s.n1.ctl("setting", "set", "web.public_url", url, may_fail=True)
        expect(answer.returncode == 1 and cause in answer.stderr, url, answer.stderr)
    other = f"other.{DOMAIN}"
    with Dnsmasq([f"{host}. 3600 IN A {s.address}" for host in (CHAT, other)]) as dns:
        s.n1.ctl("setting", "set", "dns.servers", dns.server)
        passed = [f["seen"] for f in ctl_json(s.n1, "check", "endpoints")["findings"]]
        expect(f"the public URL: {CHAT} port {s.port} answers" in passed, passed)
        s.n1.ctl("setting", "set", "web.public_url", f"https://{other}:{s.port}")
        seen = findings(s.n1, "endpoints")["endpoints.public_url"]
        expect("does not cover the name" in seen, seen)
    expect("certs.public_url" not in findings(s.n1, "certs"), "the load balancer ends TLS")
    s.n1.ctl("edge", "update", "--proxy-protocol", "all")
    expect(other in findings(s.n1, "certs")["certs.public_url"])
    s.n1.ctl("setting", "set", "web.public_url", s.chat.upper().replace("HTTPS", "https") + "/")
    expect("certs.public_url" not in findings(s.n1, "certs"))
    expect(links(direct().chat)[1] == f"{s.chat}/http-bind")


if __name__ == "__main__":
    sys.exit(cases.main(started.close))
