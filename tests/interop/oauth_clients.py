#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Unchanged outside libraries against OAuth, EPASSoap and the SASL mechanisms: Authlib, jwcrypto,
zeep in strict mode, libxml2's schema validator and slixmpp."""
import asyncio
import json
import pathlib
import sys
from urllib.parse import urljoin

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
import lxml.html
import requests
import slixperson
import zeep
from authlib.common.security import generate_token
from authlib.integrations.requests_client import OAuth2Session, OAuthError
from authlib.oauth2.rfc8414 import AuthorizationServerMetadata
from cases import case, expect
from jwcrypto import jwe, jwk, jws
from login import tokens
from lxml import etree
from server import DOMAIN, PASSWORD, old_default
from slixmpp.util.sasl.client import Mech, sasl_mech
from wire import CLIENT, signed_in

ROSTER = "{jabber:iq:roster}"
is_enabled = False


def node():
    global is_enabled
    if not is_enabled:
        tokens.enable(slixperson.server())
        is_enabled = True
    return slixperson.server()


def browse(url, user):
    """What a browser does: fills in the login form. Returns where it is redirected."""
    with tokens.trust(requests.Session(), node()) as browser:
        form = lxml.html.fromstring(browser.get(url, timeout=60).text).forms[0]
        fields = {**form.fields, "username": user, "password": PASSWORD.format(user)}
        return browser.request(form.method, urljoin(url, form.action), data=fields, timeout=60,
                               allow_redirects=False).headers["location"]


def run_authlib_flow(**client):
    metadata = tokens.http(node(), "GET", "/.well-known/oauth-authorization-server").json()
    AuthorizationServerMetadata(metadata).validate()
    session = tokens.trust(OAuth2Session(code_challenge_method="S256", **client), node())
    verifier = generate_token(64)
    url, state = session.create_authorization_url(metadata["authorization_endpoint"],
                                                  code_verifier=verifier)
    first = dict(session.fetch_token(metadata["token_endpoint"], code_verifier=verifier,
                                     authorization_response=browse(url, "alice"), state=state))
    second = session.refresh_token(metadata["token_endpoint"])
    for issued in (first, second):
        expect(tokens.attempt(node(), tokens.oauthbearer(issued["access_token"])) == "success")
    session.revoke_token(metadata["revocation_endpoint"], first["refresh_token"]).raise_for_status()
    expect(error_of(session.refresh_token, metadata["token_endpoint"]) == "invalid_grant")


def error_of(function, *arguments, **options):
    try:
        function(*arguments, **options)
    except OAuthError as error:
        return error.error
    return None


@case
def authlib_public_client():
    run_authlib_flow(client_id=tokens.CLIENT_ID, redirect_uri="http://127.0.0.1:50123/callback")


@case
def authlib_confidential_client():
    secret = "s3cret+/=%41"
    client = {"client_id": "portal", "redirect_uri": "https://portal.test/back?a=1"}
    node().ctl("oauthclient", "add", "portal", "--redirect-uri", client["redirect_uri"],
               "--secret-stdin", stdin=secret)
    shown = node().ctl("oauthclient", "show", "portal", "-o", "json").stdout
    expect(json.loads(shown)["confidential"] and "s3cret" not in shown, shown)
    for method in ("client_secret_basic", "client_secret_post"):
        run_authlib_flow(client_secret=secret, token_endpoint_auth_method=method,
                         revocation_endpoint_auth_method=method, **client)
    for wrong in ("wrong", None):
        expect(error_of(run_authlib_flow, client_secret=wrong, **client) == "invalid_client")


def exported_keys():
    """The JWK set that a central cluster fetches."""
    node().ctl("appuser", "add", "sync", "--role", "axl-read-only", "--password-stdin",
               stdin="a rather long one")
    body = ("<s:Envelope xmlns:s='http://schemas.xmlsoap.org/soap/envelope/'><s:Body><getTokenKeys "
            "xmlns='http://www.cisco.com/AXL/API/14.0'/></s:Body></s:Envelope>")
    answer = tokens.http(node(), "POST", "/axl/", data=body, auth=("sync", "a rather long one"))
    expect(answer.ok, answer.text)
    return json.loads(etree.fromstring(answer.content).findtext(".//keys"))


@case
def jwcrypto_reads_tokens_with_the_exported_keys():
    issued = tokens.get_tokens(node(), "alice")
    document = exported_keys()
    expect(all("d" not in key for key in document["keys"]), "a private key was exported")
    keys = {key["kid"]: jwk.JWK(**key) for key in document["keys"]}
    expect(len(keys) == 2, list(keys))

    def verified(token):
        signed = jws.JWS()
        signed.deserialize(token)
        signed.verify(keys[signed.jose_header["kid"]], alg="RS256")
        return json.loads(signed.payload)
    inner = jwe.JWE(algs=["dir", "A128CBC-HS256"])
    inner.deserialize(verified(issued["access_token"])["private"])
    inner.decrypt(keys[inner.jose_header["kid"]])
    claims = json.loads(inner.payload)
    expect((claims["uid"], claims["exp"] - claims["iat"]) == ("alice", 3600), claims)
    claims = verified(issued["refresh_token"])
    expect((claims["ctyp"], claims["ccid"]) == ("refresh", tokens.CLIENT_ID), claims)


class Validator(zeep.Plugin):
    """Validates every request and reply against the schema in the WSDL."""

    def __init__(self, wsdl):
        schema = etree.fromstring(wsdl).find(".//{http://www.w3.org/2001/XMLSchema}schema")
        self.schema = etree.XMLSchema(etree.fromstring(etree.tostring(schema)))

    def ingress(self, envelope, http_headers, operation):
        if not envelope[-1][0].tag.endswith("}Fault"):
            self.schema.assertValid(etree.fromstring(etree.tostring(envelope[-1][0])))

    def egress(self, envelope, http_headers, operation, _options):
        self.ingress(envelope, http_headers, operation)


class Soap:
    """A logged-in zeep client. soap("get-acl", ...) calls an operation."""

    validator = None

    def __init__(self, user):
        path = "/EPASSoap/service?wsdl"
        Soap.validator = Soap.validator or Validator(tokens.http(node(), "GET", path).content)
        transport = zeep.Transport(session=tokens.trust(requests.Session(), node()))
        self.client = zeep.Client(tokens.url(node(), path), transport=transport,
                                  settings=zeep.Settings(strict=True), plugins=[self.validator])
        answer = self.client.service.login(
            username=user, password=tokens.get_tokens(node(), user)["access_token"],
            **{"client-type": "thirdpartyapp", "auth-type": "USERNAME_OAUTHTOKEN"})
        self.key = answer.success["session-key"]

    def __call__(self, operation, **arguments):
        return self.client.service[operation](_soapheaders={"session-key": self.key}, **arguments)

    def codes(self, operation, **arguments):
        return [status["ret-code"] for status in self(operation, **arguments)]

    def contacts(self):
        return {g.name: [(p._value_1, p.nickname) for p in g["persona-id"]]
                for g in self("get-contact-list") or []}

    def change_rule(self, operation, name, *watchers):
        rules = self(operation, rule=[{"name": name, "watcher": list(watchers)}])
        return [status["ret-code"] for status in rules[0].status]

    def rules(self):
        return {rule.name: rule.acl for rule in self("get-acl")}


def group(name, *users):
    return {"name": name, "persona-id": [{"_value_1": u, "domain": DOMAIN} for u in users]}


def pushed(wire, tag):
    """The next pushed element with this tag."""
    return wire.until(lambda e: e.tag == CLIENT + "iq" and e.get("type") == "set"
                      and e.find(f".//{tag}") is not None).find(f".//{tag}")


@case
def zeep_configuration_and_logout():
    soap = Soap("alice")
    value = "<b>&\"ü"
    for properties in ({"theme": value, "gone": "1"}, {"gone": ""}):
        stored = soap("set-user-config",
                      property=[{"name": n, "_value_1": v} for n, v in properties.items()])
        expect({p["status-code"] for p in stored} == {0}, stored)
    expect([(p.name, p._value_1) for p in soap("get-user-config")] == [("theme", value)])
    system = {p.name: p._value_1 for p in soap("get-system-config")}
    expect(system["Presence.Primary.Address"] == node().address, system)
    everything = soap("get-all-config")
    for domains in (everything["get-im-domains-resp"].domain, soap("get-im-domains")):
        expect([(d.name, d._value_1) for d in domains] == [(DOMAIN, DOMAIN)], domains)
    password = soap("get-onetime-password").success.password
    expect(tokens.attempt(node(), tokens.vtg(password, f"alice@{DOMAIN}")) == "success")
    expect(soap("logout")["ret-code"] == 0)
    try:
        soap("get-system-config")
        expect(False, "the session key is valid after logout")
    except zeep.exceptions.Fault as fault:
        expect("Invalid request" in fault.message, fault.message)


@case
@old_default(node, "roster.auto_accept")
def zeep_reads_status_and_public_properties():
    soap, wire = Soap("alice"), signed_in(node(), "alice")
    (server,) = soap("get-cluster-info")
    expect(server.Name == node().address and server.isPub and server.Realm[0].isActive, server)
    (user,) = soap("get-user-login-info", users={"user": [{"id": "alice"}]})
    expect("xmpp" in [client.type for client in user.info], user)
    wire.leave()
    for operation, arguments, options in (
        ("get-user-login-info", (), {"users": {"user": [{"id": "bob"}]}}),
        ("set-calendaring", ("true",), {}),
    ):
        try:
            soap.client.service[operation](*arguments, **options,
                                           _soapheaders={"session-key": soap.key})
            expect(False, operation, "succeeded")
        except zeep.exceptions.Fault as fault:
            expect(fault.message.startswith("Only an"), fault.message)
    expect(soap("get-calendaring") == "false")
    now = soap("get-phone-preference")
    for value, code in ((now, 0), ("Never", 3)):
        expect(soap.codes("set-phone-preference", **{"include-phone-presence": value}) == [code])
    expect(soap.codes("set-privacy-policy", **{"default-policy": "allowed"}) == [3])

    Soap("bob")("set-user-config", property=[
        {"name": "room", "_value_1": "4.12", "is-public": True}, {"name": "own", "_value_1": "x"}])
    (bob,) = soap("search-profile", persona=[{"id": "bob"}]).persona
    expect([(p.name, p._value_1) for p in bob.property] == [("room", "4.12")], bob)
    for name, value in (("allow", "a.test b.test"), ("deny", "c.test"), ("enabled", "true")):
        node().ctl("setting", "set", f"federation.{name}", value)
    blocked = soap("get-federated-domains", **{"auth-policy": "blocked"})
    expect([d.name for d in blocked] == ["c.test"] and len(soap("get-federated-domains")) == 3)
    node().ctl("setting", "set", "federation.enabled", "false")


@case
@old_default(node, "roster.auto_accept")
def zeep_contacts_are_the_roster():
    soap, alice, bob = Soap("alice"), signed_in(node(), "alice"), signed_in(node(), "bob")
    alice.ask("<query xmlns='jabber:iq:roster'/>")
    groups = [group("R&D", "bob", "nobody", "alice", "a b", "carol"), group("Lunch", "bob")]
    expect(soap.codes("add-contact", group=groups) == [0, 2, 3, 1, 0, 0])
    item = pushed(alice, ROSTER + "item")
    expect((item.get("jid"), item.findtext(ROSTER + "group")) == (f"bob@{DOMAIN}", "R&D"))
    bob.until(lambda e: e.get("type") == "subscribe" and e.get("from") == f"alice@{DOMAIN}")
    expect(soap.codes("set-contact-nickname",
                      nickname=[{"persona-id": "bob", "_value_1": "Bobby"}]) == [0])
    expect(soap.codes("modify-group", group=[{"old-name": "R&D", "new-name": "Team"},
                                             {"old-name": "R&D", "new-name": "x"}]) == [0, 2])
    expect(soap.contacts() == {"Lunch": [("bob", "Bobby")],
                               "Team": [("bob", "Bobby"), ("carol", "")]}, soap.contacts())
    expect(soap.codes("delete-contact", group=[group("Team", "bob", "carol", "dave")]) == [0, 0, 2])
    expect(soap.codes("delete-group", group=[{"name": "Lunch"}]) == [0])
    expect(soap.contacts() == {"": [("bob", "Bobby")]}, soap.contacts())
    found = soap("lookup-contact", **{"persona-id": [{"_value_1": "DAVE"}, {"_value_1": "x"}]})
    expect([(s["ret-code"], s.domain) for s in found] == [(0, DOMAIN), (2, None)], found)
    alice.leave()
    bob.leave()


@case
@old_default(node, "roster.auto_accept")
def zeep_presence_rules_decide_who_sees_the_user():
    soap, carol, dave = Soap("carol"), signed_in(node(), "carol"), signed_in(node(), "dave")
    carol.ask("<blocklist xmlns='urn:xmpp:blocking'/>")
    expect(soap("get-privacy-policy") == "politeblocking")
    expect(soap.change_rule("add-acl", "allowed", "dave", "*@x.test") == [0, 1])
    dave.send(f"<presence type='subscribe' to='carol@{DOMAIN}'/>")
    dave.until(lambda e: e.get("from") == carol.jid and e.get("type") is None)
    expect(soap.rules() == {"allowed": [f"dave@{DOMAIN}"], "politeblocking": []}, soap.rules())
    expect(soap.change_rule("add-acl", "politeblocking", f"dave@{DOMAIN}", "*@x.test") == [0, 0])
    expect(pushed(carol, "{urn:xmpp:blocking}item").get("jid") == f"dave@{DOMAIN}")
    dave.until(lambda e: e.get("from") == carol.jid and e.get("type") == "unavailable")
    expect(soap.change_rule("delete-acl", "allowed", "dave") == [0])
    expect(soap.change_rule("delete-acl", "politeblocking", "dave") == [0])
    expect(soap.rules() == {"allowed": [], "politeblocking": ["*@x.test"]}, soap.rules())
    carol.leave()
    dave.leave()


@sasl_mech(15)
class OauthBearer(Mech):
    """slixmpp 1.8 has no OAUTHBEARER; this adds it through the library's plug-in interface."""

    name = "OAUTHBEARER"
    required_credentials = frozenset({"email", "access_token"})

    def process(self, challenge=b""):
        if challenge:
            return b"\x01"
        return b"n,a=%(email)s,\x01auth=Bearer %(access_token)s\x01\x01" % {
            name.encode(): value for name, value in self.credentials.items()}


@case
async def slixmpp_with_oauthbearer_and_plain():
    token = tokens.get_tokens(node(), "alice")["access_token"]
    alice, bob, refused = (slixperson.Client(name) for name in ("alice", "bob", "carol"))
    for client, mechanism in ((alice, "OAUTHBEARER"), (bob, "PLAIN"), (refused, "OAUTHBEARER")):
        client.plugin["feature_mechanisms"].use_mech = mechanism
        client.credentials["access_token"] = token
    await asyncio.gather(alice.enter(), bob.enter())
    alice.send_message(bob.boundjid, "with a token")
    await bob.wait("message", lambda m: m["body"] == "with a token")
    refused.add_event_handler("failed_auth", lambda data: refused.note("failed_auth", data))
    slixperson.connect(refused, node().address)
    expect((await refused.wait("failed_auth"))["condition"] == "not-authorized")
    for client in (alice, bob, refused):
        await client.leave()


if __name__ == "__main__":
    sys.exit(cases.main(slixperson.close))
