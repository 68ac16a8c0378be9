#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Remote access through deploy/examples/haproxy.cfg, with only its example values replaced, in
front of a telephony cluster and a central cluster of two nodes."""

import base64
import contextlib
import functools
import http.client
import json
import pathlib
import re
import socket
import ssl
import sys
import time
import types
from urllib.parse import urlsplit
from xml.etree import ElementTree

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from login import client_login, tokens
from login.identity_provider import Login, SamlProvider
from server import DOMAIN, PASSWORD, Cluster, free_address
from telephony import epas
from telephony.provisioning import (Telephony, add_app_user, ctl_json, findings, login_of,
                                    web_session)
from tools.dnsmasq import Dnsmasq
from tools.haproxy import Haproxy, make_bundle, write_example
from web import web_client as chat
from web.browser import Browser
from webwire import WebWire
from wire import signed_in

# The deployment guide's two tables, in its own words.
OAUTH_ON = ["--authentication-path", "ldap", "--oauth-refresh", "On", "--oauth-token", "On",
            "--user-credentials", "No", "--embedded-safari", "No",
            "--check-internal-authentication", "Yes"]
OAUTH_OFF = ["--authentication-path", "ldap", "--oauth-refresh", "Off", "--oauth-token", "OFF",
             "--user-credentials", "On", "--embedded-safari", "Off",
             "--check-internal-authentication", "yes"]
started = contextlib.ExitStack()


@functools.cache
def site():
    central = Cluster(2)
    started.callback(central.close)
    n1, n2 = central.nodes
    t1 = Telephony(pki=n1.pki)
    started.callback(t1.close)
    t1.start()
    public, source = free_address(), free_address()
    for node in (n1, t1):
        node.add_users("alice", "bob")
        node.ctl("edge", "update", "--host", public, "--proxy", source, "--enabled")
    for node in (n1, n2):
        t1.ctl("ucservice", "add", node.name, "--host", node.address)
    t1.ctl("profile", "add", "central", "--im-primary", "n1", "--im-secondary", "n2", "--default")
    tokens.enable(t1)
    t1.ctl("oauthclient", "add", client_login.CLIENT_ID, "--redirect-uri",
           client_login.REDIRECT_URI)
    add_app_user(t1, "axl", "axl")
    n1.ctl("telephony", "add", "t1", "--address", t1.address, "--axl-user", "axl",
           "--axl-password-stdin", "--ca-certificate", n1.pki / "ca.pem", stdin=login_of("axl")[1])
    tokens.wait_for_keys(n1)
    n2.ctl("edge", "show", "--consistent")
    hosts = {"im1": n1, "im2": n2, "t1": t1}
    values = {"203.0.113.10": public, "192.0.2.5": source, "192.0.2.11": n1.address,
              "192.0.2.12": n2.address, "192.0.2.21": t1.address,
              "/etc/haproxy/edge.pem": make_bundle(n1.pki, "edge", f"IP:{public}"),
              "/etc/haproxy/inside-ca.pem": n1.pki / "ca.pem",
              **{f"verifyhost {name}.dc.example.com": f"verifyhost {DOMAIN}" for name in hosts},
              **{f"{name}.dc.example.com": node.address for name, node in hosts.items()}}
    config = write_example("haproxy.cfg", values, n1.folder)
    started.callback(Haproxy(config, public, 8443).close)
    return types.SimpleNamespace(
        central=central, n1=n1, n2=n2, t1=t1, public=public, source=source)


def configure(*options):
    s = site()
    for node in (s.n1, s.t1):
        node.ctl("edge", "update", *options)
    s.n2.ctl("edge", "show", "--consistent")
    return s


def prefix(host=None, port=8443):
    target = f"{DOMAIN}/https/{host}/{port}" if host else DOMAIN
    return "/" + base64.b64encode(target.encode()).decode().rstrip("=")


def edge_url(path, node=None):
    return f"https://{site().public}:8443{prefix(node and node.address)}{path}"


def outside(method, path, node=None, **options):
    with web_session(site().n1) as session:
        return session.request(
            method, edge_url(path, node), timeout=60, allow_redirects=False, **options)


def via(address, source="127.0.0.1", header=b""):
    """Stands in for a node where a wire client connects."""

    def connect(port, limit_s):
        connection = socket.create_connection((address, port), limit_s, (source, 0))
        connection.sendall(header)
        return connection

    return types.SimpleNamespace(connect=connect, pki=site().n1.pki, address=address)


def plain(user, password=None):
    return "PLAIN", f"\0{user}\0{password or PASSWORD.format(user)}"


def soap_login(node, user, secret):
    body = epas.envelope("login", f"<username>{user}</username><password>{secret}</password>")
    return "session-key" in outside("POST", epas.PATH, node, data=body).text


def offers_oauth(user="alice"):
    answer = outside("GET", "/get_edge_sso", params={"email": f"{user}@{DOMAIN}"})
    return ElementTree.fromstring(answer.content).find(".//Status").get("enabled") == "true"


def address_seen(server, kind=tokens.Wire):
    """The address that the cluster has for a new session."""
    wire = tokens.bound(server, plain("bob"), kind=kind)
    resource = wire.jid.partition("/")[2]
    row = wait_for("the session", lambda: next((
        s for node in (site().n1, site().n2)
        for s in ctl_json(node, "session", "list").get("sessions", [])
        if resource in str(s) and s.get("address")), None), 60)
    wire.leave()
    return row["address"].rpartition(":")[0]


def remote_login():
    s = site()
    login = client_login.RemoteLogin(s.public, DOMAIN, *login_of("alice"), s.n1.pki / "ca.pem")
    login.run([s.t1.address])


@case
def t24_the_whole_login_with_oauth():
    s = configure(*OAUTH_ON)
    expect(offers_oauth() and offers_oauth("nobody"))
    remote_login()
    issued = tokens.get_tokens(s.t1, "alice")
    bearer = {"Authorization": f"Bearer {issued['access_token']}"}
    answer = outside("GET", "/get_edge_config?service_name=_cisco-uds&service_name=_cuplogin",
                     headers=bearer)
    found = [e.text for e in ElementTree.fromstring(answer.content).iter()
             if e.tag in ("address", "error")]
    expect(found == [s.t1.address, "NameError", s.public, s.public, s.t1.address], found)
    expect(outside("GET", "/get_edge_config", auth=login_of("alice")).status_code == 401)
    expect(outside("GET", "/cucm-uds/user/alice", s.t1, auth=login_of("alice")).status_code == 401)
    expect(not soap_login(s.n1, *login_of("alice")))
    wire = tokens.opened(via(s.public))
    expect(wire.mechanisms == ["OAUTHBEARER", "CISCO-VTG-TOKEN"], wire.mechanisms)
    expect(tokens.authenticate(wire, *plain("alice")) == "invalid-mechanism")
    wire.cut()
    expect(tokens.attempt(s.n1, plain("alice")) == "success", "a client inside is restricted")
    expect(findings(s.t1, "edge").keys() == {"edge.oauth_token", "edge.host"})


@case
def jabbers_own_paths_lead_to_the_token_and_the_profile():
    s = configure(*OAUTH_ON)
    query = f"response_type=token&realm=local&client_id=C41eb&device_id=a&email=alice%40{DOMAIN}"
    answer = outside("GET", f"/authorize?{query}")
    wanted = edge_url(f"{tokens.AUTHORIZE}?{query}")
    expect(answer.status_code == 302 and answer.headers["location"] == wanted, answer.headers)
    plain_port = base64.b64encode(f"{DOMAIN}/http/{s.t1.address}/6970".encode()).decode()
    bearer = {"Authorization": f"Bearer {tokens.get_tokens(s.t1, 'alice')['access_token']}"}
    url = f"https://{s.public}:8443/{plain_port}/SPDefault.cnf.xml"
    answer = web_session(s.n1).get(url, headers=bearer, timeout=60)
    expect(answer.status_code == 200 and s.n1.address in answer.text, answer.status_code)


@case
def t24_the_whole_login_with_passwords():
    s = configure(*OAUTH_OFF)
    issued = tokens.get_tokens(s.t1, "alice")
    token = issued["access_token"]
    expect(not offers_oauth())
    for path in ("/get_edge_config/", "/cucm-uds/user/alice", "/cucm-uds/users?name=b"):
        expect(outside("GET", path, auth=login_of("alice")).status_code == 200, path)
        for headers in ({}, {"Authorization": f"Bearer {token}"}):
            expect(outside("GET", path, headers=headers).status_code == 401, path, headers)
    expect(outside("GET", tokens.AUTHORIZE).status_code == 403)
    expect(soap_login(s.n2, *login_of("alice")) and not soap_login(s.n2, "alice", token))
    expect(tokens.attempt(via(s.public), plain("alice")) == "success")
    expect(tokens.attempt(via(s.public), tokens.vtg(token, "alice")) == "not-authorized")
    expect("edge.check_internal" in findings(s.t1, "edge"))
    form = {"grant_type": "refresh_token", "client_id": tokens.CLIENT_ID,
            "refresh_token": issued["refresh_token"]}
    for option, status in (("--oauth-token", 400), ("--oauth-refresh", 200)):
        configure(option)
        expect(outside("POST", tokens.TOKEN, data=form).status_code == status, option)


@case
def single_sign_on_through_the_proxy():
    s = configure(*OAUTH_OFF, "--oauth-refresh", "--authentication-path", "saml")
    query, _ = tokens.authorization_request()
    basic = outside("GET", tokens.AUTHORIZE, params=query, auth=login_of("alice"))
    expect(basic.status_code == 401 and not soap_login(s.n1, *login_of("alice")), basic.text)
    expect({"edge.path", "edge.user_credentials"} <= findings(s.t1, "edge").keys())
    saml = SamlProvider()
    (s.t1.folder / "idp.xml").write_text(saml.metadata())
    s.t1.ctl("idp", "add", "corp", "--metadata", s.t1.folder / "idp.xml")
    s.t1.ctl("sso", "update", "--provider", "corp")
    try:
        uri = ElementTree.fromstring(outside("GET", "/get_edge_sso").content).findtext(".//Uri")
        login = Login(s.t1, uri)
        expect(login.callback == edge_url("/ssosp/saml/SSO", s.t1), login.callback)
        expect(login.callback in s.t1.ctl("sso", "metadata").stdout)
        token = login.redeem(login.post(saml.answer(login, "alice")), edge_url(tokens.TOKEN))
        tokens.token_login(via(s.public), token).leave()
    finally:
        s.t1.ctl("sso", "update", "--provider", "")


@case
def only_client_services_are_reachable():
    s = configure(*OAUTH_OFF)
    for path in ("/axl/", "/ssosp/token/revoke?user_id=bob", "/ssosp/local/login"):
        expect(outside("POST", path, s.t1, auth=login_of("axl")).status_code == 403, path)
        direct = tokens.http(s.t1, "POST", prefix() + path, auth=login_of("axl"))
        expect(direct.status_code == 403 and "from outside" in direct.text, path, direct.text)
    with web_session(s.n1) as session:
        for start in ("", prefix(s.source), prefix(s.n1.address, 9443), "/!!!"):
            answer = session.get(f"https://{s.public}:8443{start}/cucm-uds/version", timeout=60)
            expect(answer.status_code == 403, start, answer.status_code)
    with contextlib.closing(http.client.HTTPConnection(DOMAIN)) as web:
        context = ssl.create_default_context(cafile=s.n1.pki / "ca.pem")
        web.sock = context.wrap_socket(via(s.public).connect(5443, 60), server_hostname=DOMAIN)
        web.request("GET", "/.well-known/host-meta.json")
        meta = json.load(web.getresponse())
    expect({urlsplit(link["href"]).hostname for link in meta["links"]} == {s.public}, meta)
    expect(tokens.http(s.t1, "GET", "/get_edge_sso").status_code == 404)
    (s.t1.folder / "jabber.xml").write_text("<config/>")
    s.t1.ctl("jabberconfig", "add", "jabber-config.xml", "--content", s.t1.folder / "jabber.xml")
    with web_session(s.n1) as session:
        url = f"https://{s.public}:8443{prefix(s.t1.address, 6972)}/jabber-config.xml"
        expect(session.get(url, timeout=60).text == "<config/>", "no Jabber configuration")
    configure("--enabled", "false")
    expect("disabled" in outside("GET", "/cucm-uds/version").text)
    wire = tokens.Wire(via(s.public), is_direct=True)
    wire.open()
    expect(wire.next().tag.endswith("}error"))
    wire.cut()
    configure("--enabled")


@case
def proxy_headers_count_only_from_proxies():
    s = configure(*OAUTH_OFF)
    client = free_address()
    expect(address_seen(via(s.public, client)) == client)
    expect(address_seen(via(s.public, client), WebWire) == client)
    line = b"PROXY TCP6 2001:db8::7 2001:db8::1 4711 5223\r\n"
    expect(address_seen(via(s.n1.address, s.source, line)) == "2001:db8::7")
    for server in (via(s.n1.address, client, line), via(s.n1.address, s.source),
                   via(s.n1.address, s.source, b"PROXY TCP4 nonsense\r\n")):
        try:
            tokens.opened(server)
        except (ssl.SSLError, ConnectionError):
            continue
        expect(False, "the connection was accepted")
    wait_for("the log line", lambda: "no valid PROXY header" in s.n1.log.read_text())
    started.enter_context(via(s.n1.address, s.source, b"PROXY TC").connect(8443, 60))


@case
def throttling_sees_the_forwarded_address():
    """Each question is from one proxy; the rate limit of get_edge_sso tells its clients apart."""
    s, balancer = site(), free_address()
    s.t1.ctl("edge", "update", "--load-balancer", balancer, "--proxy-protocol", "xmpp",
             "--forwarded-for")
    context = ssl.create_default_context(cafile=s.n1.pki / "ca.pem")

    def connection_from(source):
        return contextlib.closing(http.client.HTTPSConnection(
            s.t1.address, 8443, context=context, source_address=(source, 0), timeout=60))

    def status(connection, forwarded, path=""):
        path = path or prefix() + "/get_edge_sso"
        connection.request("GET", path, headers={"X-Forwarded-For": forwarded})
        reply = connection.getresponse()
        reply.read()
        return reply.status

    def logged_address(connection, forwarded):
        status(connection, forwarded, "/ssosp/oidc/callback")
        return re.findall(r'login refused.*"address":"([^"]*)"', s.t1.log.read_text())[-1]

    other = free_address()
    try:
        with connection_from(balancer) as trusted, connection_from(other) as untrusted:
            for forwarded, seen in (("203.0.113.9, 198.51.100.1", "198.51.100.1"),
                                    (f"[2001:db8::1]:80,{s.source}", "2001:db8::1"),
                                    ("198.51.100.1, unknown", balancer)):
                expect(logged_address(trusted, forwarded) == seen, forwarded)
            expect(logged_address(untrusted, "198.51.100.1") == other)
            expect(status(trusted, "198.51.100.1", "/ssosp/local/login") == 302)
            expect(status(trusted, f"198.51.100.1, {s.source}", "/ssosp/local/login") == 403)
            wait_for("the limit", lambda: any(
                status(trusted, "198.51.100.1") == 429 for _ in range(200)), 60)
            # Addresses share the limit's buckets by hash.
            expect(any(status(trusted, f"198.51.100.{n}") == 200 for n in (2, 3, 4)))
    finally:
        s.t1.ctl("edge", "update", "--proxy-protocol", "all")


@case
def the_srv_record_and_bad_settings():
    s = site()
    s.t1.ctl("edge", "update", "--host", "edge.im.test")
    try:
        zone = s.t1.ctl("dns").stdout.splitlines()
        record = f"_collab-edge._tls.{DOMAIN}. 3600 IN SRV 10 10 8443 edge.im.test."
        expect(record in zone, zone)
        host = f"edge.im.test. 3600 IN A {s.public}"
        for records, is_good, words in (([*zone, host], True, "is visible here"),
                                        ([record, host], True, "priority 10"),
                                        ([record], False, "has no address"),
                                        ([], True, "does not exist")):
            with Dnsmasq(records) as dns:
                s.t1.ctl("setting", "set", "dns.servers", dns.server)
                expect(("dns.edge" not in findings(s.t1, "dns")) == is_good, records)
                seen = s.t1.ctl("dns", "check", DOMAIN, "--edge", "--server", dns.server,
                                may_fail=True)
                expect(words in seen.stdout, words, seen.stdout)
    finally:
        s.t1.ctl("edge", "update", "--host", s.public)
    for words, *options in (("not an address", "--proxy", "edge.im.test"),
                            ("every client", "--load-balancer", "0.0.0.0/0"),
                            ("every client", "--proxy", "::/0"),
                            ("host name and address", "--host", "")):
        answer = s.t1.ctl("edge", "update", *options, may_fail=True)
        expect(answer.returncode == 1 and words in answer.stderr, words, answer.stderr)


@case
def the_web_client_uses_only_the_proxy_and_fails_over():
    s = configure(*OAUTH_OFF)
    url, note = chat.url(s.public), s.n1.folder / "note.txt"
    note.write_text("minutes")
    s.n1.ctl("user", "link", "alice", "bob")
    s.t1.ctl("oauthclient", "add", chat.CLIENT_ID, "--redirect-uri", url)
    with contextlib.closing(Browser()) as browser, browser.open_url(url) as alice:
        with browser.open_url(url) as bob:
            chat.log_in(bob, "bob", PASSWORD.format("bob"))
            chat.open_chat(bob, f"alice@{DOMAIN}")
            chat.send_file(bob, note)
            chat.download(bob, "note.txt")
        configure(*OAUTH_ON)
        alice.reload()
        chat.log_in(alice, "alice", PASSWORD.format("alice"))
        chat.open_chat(alice, f"bob@{DOMAIN}")
        expect(chat.download(alice, "note.txt") == "minutes", "another file")
        listed = ctl_json(s.n1, "session", "list", "alice")["sessions"]
        name = next(one["node"] for one in listed if one["resource"].startswith("web-"))
        failed, other = (s.n1, s.n2) if name == "n1" else (s.n2, s.n1)
        with contextlib.closing(s.central.add(role="witness")) as witness:  # keeps the quorum
            s.central.wait_well()
            wire = signed_in(other, "bob")
            failed.kill()
            began = time.monotonic()
            chat.say(alice, "still here")
            wire.wait_message("still here", 60)
            seconds = time.monotonic() - began
            failed.start()
            s.n1.insist("node", "remove", s.central.nodes.pop().name, "--yes")
            witness.process.expect_end(3)
        print(f"# a message arrived {seconds:.1f} s after the kill")
        expect({host.split(":")[0] for host in alice.hosts()} == {s.public}, alice.hosts())
    s.central.wait_well()


@case
def logins_continue_when_a_node_stops():
    s = configure(*OAUTH_ON)
    log = s.n1.folder / "haproxy.log"

    def wait_state(node, server, state):
        """The last line counts, because an earlier case has killed and restarted a node."""
        for name in (f"central/{node.address}", f"xmpp/{server}"):
            wait_for(f"{name} {state}", lambda name=name: state == [
                "UP", *re.findall(f"{re.escape(name)} is (UP|DOWN)", log.read_text())][-1], 60)

    wait_state(s.n1, "im1", "UP")
    wait_state(s.n2, "im2", "UP")
    s.n2.kill()
    wait_state(s.n2, "im2", "DOWN")
    token = tokens.get_tokens(s.t1, "alice")["access_token"]
    expect(soap_login(s.n2, "alice", token), s.n1.tail(), log.read_text()[-2000:])
    for _ in range(4):
        source = via(s.public, free_address())
        expect(tokens.attempt(source, tokens.oauthbearer(token)) == "success")


if __name__ == "__main__":
    sys.exit(cases.main(started.close))
