#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""OAuth, EPASSoap sessions and token logins on one node, with good and bad input."""
import base64
import hashlib
import hmac
import itertools
import json
import pathlib
import sys
from concurrent.futures import ThreadPoolExecutor

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from boshwire import BoshWire
from cases import case, expect, wait_for
from login import tokens
from login.tokens import (AUTHORIZE, CLIENT_ID, REVOKE, TOKEN, attempt, get_tokens, http,
                          oauthbearer, vtg)
from server import DOMAIN, PASSWORD, Server
from telephony import epas
from telephony.provisioning import login_of
from webwire import WebWire
from wire import SASL, Wire, stream_error

servers = []
numbers = itertools.count(1)


def node():
    if not servers:
        servers.append(Server().start())
        servers[0].ctl("setting", "set", "auth.trusted_networks", "127.0.0.0/8")
        tokens.enable(servers[0])
    return servers[0]


def new_user():
    name = f"user{next(numbers)}"
    node().add_users(name)
    return name


def add_application(name, *roles):
    node().ctl("appuser", "add", name, "--password-stdin",
               *[word for role in roles for word in ("--role", role)], stdin="a-rather-long-one")


def is_accepted(user, token):
    """Whether an access token logs in; SOAP and both XMPP mechanisms must agree."""
    results = [epas.try_login(node(), user, token, element="oauth-token")[0] is not None,
               attempt(node(), oauthbearer(token)) == "success",
               attempt(node(), vtg(token, f"{user}@{DOMAIN}")) == "success"]
    expect(len(set(results)) == 1, "the interfaces disagree:", results)
    return results[0]


def expect_error(answer, status, error):
    expect((answer.status_code, answer.json().get("error")) == (status, error),
           answer.status_code, answer.text)


def encode(value):
    return base64.urlsafe_b64encode(json.dumps(value).encode()).rstrip(b"=").decode()


@case
def t8_one_token_on_soap_and_xmpp():
    user = new_user()
    token = get_tokens(node(), user)["access_token"]
    for options in ({}, {"attributes": "auth-type='USERNAME_OAUTHTOKEN'"}):
        key = epas.login(node(), f"{user}@{DOMAIN}", token, **options)
        expect(epas.system_config(node(), key)["Presence.Domain"] == DOMAIN)
    epas.login(node(), user, "", headers={"Authorization": f"Bearer {token}"})
    for exchange in (oauthbearer(token), oauthbearer(token, f"{user}@{DOMAIN}"), vtg(token, user)):
        wire = tokens.bound(node(), exchange)
        expect(wire.jid.startswith(f"{user}@{DOMAIN}/"), wire.jid)
        wire.leave()


@case
def t8_bad_tokens_are_refused():
    user, other = new_user(), new_user()
    issued = get_tokens(node(), user)
    token = issued["access_token"]
    header, payload, signature = token.split(".")
    fields = json.loads(base64.urlsafe_b64decode(header + "=="))
    other_payload = get_tokens(node(), other)["access_token"].split(".")[1]
    bad = {"refresh token": issued["refresh_token"],
           "code": tokens.get_code(node(), user)["code"],
           "session key": epas.login(node(), user, token),
           "changed signature": f"{header}.{payload}.{signature[::-1]}",
           "changed last character": token[:-1] + chr(ord(token[-1]) + 1),
           "another payload": f"{header}.{other_payload}.{signature}",
           "no signature": f"{encode({**fields, 'alg': 'none'})}.{payload}.",
           "HMAC": f"{encode({**fields, 'alg': 'HS256'})}.{payload}.{signature}",
           "unknown key": f"{encode({**fields, 'kid': 'other:00'})}.{payload}.{signature}",
           "cut off": token[:200], "text": "hello"}
    for name, text in bad.items():
        expect(not is_accepted(user, text), "accepted:", name)
    expect(not epas.try_login(node(), other, token)[0], "logged in as another user")
    expect(attempt(node(), oauthbearer(token, f"{other}@{DOMAIN}")) == "not-authorized")
    expect(attempt(node(), ("OAUTHBEARER", "n,,auth=Bearer x")) == "malformed-request")
    expect_error(tokens.refresh(node(), token), 400, "invalid_grant")
    expect(is_accepted(user, token), "the genuine token is refused")


@case
def t8_expired_tokens_are_refused():
    user = new_user()
    settings = {"oauth.access_token_lifetime": "1h", "oauth.refresh_token_lifetime": "60d",
                "soap.session_lifetime": "1d"}
    earlier = get_tokens(node(), user)["refresh_token"]
    for name in settings:
        node().ctl("setting", "set", name, "1s")
    try:
        issued = get_tokens(node(), user)
        key = epas.login(node(), user, PASSWORD.format(user))
        expect(issued["expires_in"] == 1, issued["expires_in"])
        wait_for("expiry", lambda: "expired" in str(epas.fault_of(epas.system_config, node(), key)))
        expect(attempt(node(), oauthbearer(issued["access_token"])) == "credentials-expired")
        expect("expired" in epas.try_login(node(), user, issued["access_token"])[1])
        for refresh_token in (issued["refresh_token"], earlier):
            expect_error(tokens.refresh(node(), refresh_token), 400, "invalid_grant")
    finally:
        for name, value in settings.items():
            node().ctl("setting", "set", name, value)


@case
def authorization_requests_are_checked():
    def ask(**changes):
        return http(node(), "GET", AUTHORIZE, params=tokens.authorization_request(**changes)[0])
    for changes in ({"client_id": "nobody"}, {"client_id": None},
                    {"redirect_uri": "https://elsewhere.test/callback"},
                    {"redirect_uri": "http://127.0.0.1/callback/x"},
                    {"redirect_uri": "http://127.0.0.1:80@elsewhere.test/callback"},
                    {"redirect_uri": "http://127.0.0.1.elsewhere.test/callback"},
                    {"redirect_uri": [tokens.REDIRECT_URI] * 2}):
        expect_error(ask(**changes), 400, "invalid_request")
    for changes, error in (({"response_type": "token"}, "unsupported_response_type"),
                           ({"code_challenge": None}, "invalid_request"),
                           ({"code_challenge_method": "plain"}, "invalid_request"),
                           ({"scope": "x" * 300}, "invalid_scope")):
        result = tokens.redirected(ask(state="a b&\r\nc", **changes))
        expect((result["error"], result["state"]) == (error, "a b&\r\nc"), changes, result)
    expect(ask(redirect_uri="http://127.0.0.1:49152/callback").status_code == 200)


@case
def login_form_is_safe():
    user = new_user()
    markup = "\"><script>x</script>"
    query = tokens.authorization_request(state=markup)[0]

    def submit(headers=None, **fields):
        form = {**query, "username": user, "password": PASSWORD.format(user), **fields}
        return http(node(), "POST", AUTHORIZE, data=form, headers=headers)
    for page in (http(node(), "GET", AUTHORIZE, params=query), submit(username=markup)):
        expect("<script" not in page.text and "<form" in page.text, page.text)
        expect("frame-ancestors 'none'" in page.headers["content-security-policy"], page.headers)
    for password in ("", "wrong"):
        page = submit(password=password)
        expect(page.status_code == 403 and "role=\"alert\"" in page.text, page.status_code)
    for headers in ({"Origin": "https://elsewhere.test"}, {"Sec-Fetch-Site": "cross-site"}):
        expect_error(submit(headers), 403, "access_denied")
    expect("code" in tokens.redirected(submit({"Origin": tokens.url(node(), "")})))
    bearer = {"Authorization": "Bearer " + get_tokens(node(), user)["access_token"]}
    expect(http(node(), "GET", AUTHORIZE, params=query, headers=bearer).status_code == 200,
           "an access token must not get a code")


@case
def redirects_name_the_issuer():
    """RFC 9207, and 303 after a posted password (RFC 9700, 4.12)."""
    user = new_user()
    metadata = http(node(), "GET", "/.well-known/oauth-authorization-server").json()
    expect(metadata["authorization_response_iss_parameter_supported"] is True, metadata)
    query, login = tokens.authorization_request(iss="https://other.test")[0], login_of(user)
    form = {**query, "username": user, "password": login[1]}
    for status, key, answer in (
            (303, "code", http(node(), "POST", AUTHORIZE, data=form)),
            (303, "error", http(node(), "POST", AUTHORIZE, data={**form, "response_type": "x"})),
            (302, "code", http(node(), "GET", AUTHORIZE, params=query, auth=login))):
        result = tokens.redirected(answer)
        expect(answer.status_code == status and key in result, answer.status_code, result)
        expect(result["iss"] == metadata["issuer"], result)


@case
def code_is_bound_and_single_use():
    user = new_user()
    node().ctl("oauthclient", "add", "second", "--redirect-uri", tokens.REDIRECT_URI)
    form = tokens.get_code(node(), user)
    for changes in ({"code_verifier": "x" * 43}, {"code_verifier": None}, {"client_id": "second"},
                    {"redirect_uri": "http://127.0.0.1:1/callback"}):
        expect_error(http(node(), "POST", TOKEN, data={**form, **changes}), 400, "invalid_grant")
    expect_error(http(node(), "POST", TOKEN, data={**form, "grant_type": "password"}), 400,
                 "unsupported_grant_type")
    expect_error(http(node(), "POST", TOKEN, data=b"\xff%zz&&="), 401, "invalid_client")
    issued = http(node(), "POST", TOKEN, data=form).json()
    expect(is_accepted(user, issued["access_token"]))
    expect_error(http(node(), "POST", TOKEN, data=form), 400, "invalid_grant")
    expect(not is_accepted(user, issued["access_token"]), "a reused code revokes its tokens")


@case
def every_kind_of_revocation_ends_tokens_and_sessions():
    add_application("revoker", "axl")
    add_application("reader", "axl-read-only")

    def cisco(user, name="revoker", **more):
        return http(node(), "GET", "/ssosp/token/revoke", params={"user_id": user, **more},
                    auth=(name, "a-rather-long-one"))
    ways = {"RFC 7009": lambda _, issued: http(node(), "POST", REVOKE, data={
                "client_id": CLIENT_ID, "token": issued["refresh_token"]}).raise_for_status(),
            "Cisco": lambda user, _: expect(cisco(user, client_id=CLIENT_ID).json()
                                            ["revoked_tokens"]["user_id"] == user),
            "presencectl": lambda user, _: node().ctl("oauth", "revoke", user),
            "new password": lambda user, _: node().ctl("user", "passwd", user, "--password-stdin",
                                                       stdin=PASSWORD.format(user)),
            "disable, enable": lambda user, _: [node().ctl("user", verb, user)
                                                for verb in ("disable", "enable")]}
    for name, revoke in ways.items():
        user = new_user()
        issued = get_tokens(node(), user)
        key = epas.login(node(), user, issued["access_token"])
        password = epas.one_time_password(node(), key)
        expect_error(cisco(user, "reader"), 403, "access_denied")
        expect(cisco(user, client_id="another").ok and is_accepted(user, issued["access_token"]))
        revoke(user, issued)
        expect(not is_accepted(user, issued["access_token"]), name)
        expect_error(tokens.refresh(node(), issued["refresh_token"]), 400, "invalid_grant")
        expect("Invalid request" in str(epas.fault_of(epas.system_config, node(), key)), name)
        expect(attempt(node(), vtg(password, user)) == "not-authorized", name, "one-time password")
        expect(is_accepted(user, get_tokens(node(), user)["access_token"]), name, "new login")
    expect_error(cisco(user, user), 401, "access_denied")
    expect_error(cisco("nobody"), 404, "invalid_request")


@case
def rotation_keeps_older_tokens_unless_revoked():
    user = new_user()
    old = get_tokens(node(), user)
    wire = tokens.token_login(node(), old["access_token"])
    key = epas.login(node(), user, old["access_token"])
    node().ctl("oauth", "rotate")
    epas.system_config(node(), key)
    new = tokens.refresh(node(), old["refresh_token"]).json()["access_token"]
    expect(new.split(".")[0] != old["access_token"].split(".")[0], "the key ID is the same")
    expect(is_accepted(user, new) and is_accepted(user, old["access_token"]))
    node().ctl("oauth", "rotate", "--revoke", "--yes")
    expect(attempt(node(), oauthbearer(new)) == "not-authorized")
    expect("Invalid request" in str(epas.fault_of(epas.system_config, node(), key)))
    expect_error(tokens.refresh(node(), old["refresh_token"]), 400, "invalid_grant")
    expect(sorted(k["use"] for k in tokens.keys(node())) == ["encryption", "session", "signing"])
    expect(is_accepted(user, get_tokens(node(), user)["access_token"]))
    wire.message(wire.jid, "still here")
    wire.wait_message("still here")
    wire.leave()


@case
def implicit_grant_is_an_option_of_one_client():
    user = new_user()
    node().ctl("oauthclient", "add", "C1", "--redirect-uri", "app:/a", "--implicit-grant")

    def authorize(client_id, response_type="token"):
        query = {"client_id": client_id, "response_type": response_type, "state": "s"}
        return http(node(), "GET", AUTHORIZE, params=query, auth=(user, PASSWORD.format(user)))

    uri, _, fragment = authorize("C1").headers["location"].partition("#")
    result = dict(pair.split("=") for pair in fragment.split("&"))
    expect(uri == "app:/a" and result["state"] == "s" and "refresh_token" not in result, result)
    expect(is_accepted(user, result["access_token"]))
    expect(tokens.redirected(authorize("C1", "code"))["error"] == "invalid_request", "no PKCE")
    expect(tokens.redirected(authorize(CLIENT_ID))["error"] == "unsupported_response_type")


@case
def jabber_gets_a_cisco_version_and_its_limits():
    user = new_user()
    answer = epas.post(node(), epas.envelope("login", "<username>nobody</username>"))
    expect(answer.get("cup-version") == "14.0.1")
    expect('version="14.0.1"' in http(node(), "GET", "/ssosp/ws/public/singleSignOn").text)
    config = epas.system_config(node(), epas.login(node(), user, PASSWORD.format(user)))
    limits = [config[f"CUP.SRM.{side}FailoverLoginRetryLimit"] for side in ("Lower", "Upper")]
    expect(limits == ["120", "537"] and config["AdhocSubscriptions.TTL"] == "86400", config)


@case
def disabled_oauth_names_the_setting():
    user = new_user()
    token = get_tokens(node(), user)["access_token"]
    key = epas.login(node(), user, token)
    probe = "/ssosp/ws/public/singleSignOn"
    expect('<Status enabled="true"/>' in http(node(), "GET", probe).text)
    node().ctl("setting", "set", "oauth.enabled", "false")
    try:
        for method, path in (("GET", AUTHORIZE), ("POST", TOKEN),
                             ("GET", "/.well-known/oauth-authorization-server")):
            answer = http(node(), method, path)
            expect(not answer.ok and "oauth.enabled" in answer.text, path, answer.text)
        expect('<Status enabled="false"/>' in http(node(), "GET", probe).text)
        expect(attempt(node(), oauthbearer(token)) == "invalid-mechanism")
        expect(attempt(node(), vtg(token, user)) == "not-authorized")
        expect("OAuth is disabled" in str(epas.fault_of(epas.system_config, node(), key)))
    finally:
        node().ctl("setting", "set", "oauth.enabled", "true")


def attempt_scram(user, password):
    """The result of SCRAM-SHA-256 (RFC 7677)."""
    wire = tokens.opened(node())
    first = f"n={user},r=nonce"
    wire.send(f"<auth xmlns='{SASL[1:-1]}' mechanism='SCRAM-SHA-256'>"
              f"{base64.b64encode(f'n,,{first}'.encode()).decode()}</auth>")
    challenge = base64.b64decode(wire.next().text).decode()
    fields = dict(part.split("=", 1) for part in challenge.split(","))
    salted = hashlib.pbkdf2_hmac("sha256", password.encode(), base64.b64decode(fields["s"]),
                                 int(fields["i"]))
    key, final = hmac.digest(salted, b"Client Key", "sha256"), f"c=biws,r={fields['r']}"
    signature = hmac.digest(hashlib.sha256(key).digest(), f"{first},{challenge},{final}".encode(),
                            "sha256")
    proof = base64.b64encode(bytes(a ^ b for a, b in zip(key, signature, strict=True))).decode()
    wire.send(f"<response xmlns='{SASL[1:-1]}'>"
              f"{base64.b64encode(f'{final},p={proof}'.encode()).decode()}</response>")
    answer = wire.next()
    wire.cut()
    return (answer if answer.tag == SASL + "success" else answer[0]).tag.removeprefix(SASL)


@case
def user_without_im_gets_tokens_but_no_session():
    user = new_user()
    password = PASSWORD.format(user)
    key = epas.login(node(), user, password)
    expect(attempt_scram(user, password) == "success")
    node().ctl("user", "update", user, "--im-enabled", "false")
    expect(attempt_scram(user, password) == "account-disabled")
    token = get_tokens(node(), user)["access_token"]
    for secret in (token, password):
        expect("not enabled for IM" in epas.try_login(node(), user, secret)[1])
    for exchange in (oauthbearer(token), ("PLAIN", f"\0{user}\0{password}")):
        expect(attempt(node(), exchange) == "account-disabled", exchange[0])
    expect("not enabled for IM" in epas.fault_of(epas.system_config, node(), key))
    node().ctl("user", "disable", user)
    expect_error(http(node(), "GET", AUTHORIZE, params=tokens.authorization_request()[0],
                      auth=(user, password)), 401, "access_denied")


@case
def one_time_password_works_once():
    user, other = new_user(), new_user()
    key = epas.login(node(), user, PASSWORD.format(user))
    password, unused = (epas.one_time_password(node(), key) for _ in range(2))
    expect(attempt(node(), vtg(password, other)) == "not-authorized")
    expect(attempt(node(), oauthbearer(password)) == "not-authorized")
    expect(attempt(node(), vtg(password, f"{user}@{DOMAIN}")) == "success")
    expect(attempt(node(), vtg(password, f"{user}@{DOMAIN}")) == "not-authorized")
    epas.call(node(), key, "logout")
    expect(attempt(node(), vtg(unused, user)) == "not-authorized", "valid after logout")


@case
def application_logs_users_in():
    user = new_user()
    add_application("portal", "presence-api")
    add_application("provisioning", "axl")
    expect("presence-api" in epas.try_login(node(), "provisioning", "a-rather-long-one")[1])
    user_key = epas.login(node(), user, PASSWORD.format(user))
    expect(not epas.try_login(node(), user, user_key, element="app-session-id")[0])
    for end in (lambda key: epas.call(node(), key, "logout"),
                lambda _: node().ctl("appuser", "remove", "portal", "--yes")):
        app_key = epas.login(node(), "portal", "a-rather-long-one")
        expect("end user" in epas.fault_of(epas.one_time_password, node(), app_key))
        key = epas.login(node(), user, app_key, element="app-session-id")
        expect(epas.system_config(node(), key)["Presence.UserAddress"] == f"{user}@{DOMAIN}")
        end(app_key)
        expect("Invalid request" in str(epas.fault_of(epas.system_config, node(), key)))


@case
def bad_soap_gets_a_fault():
    user = new_user()
    key = epas.login(node(), user, PASSWORD.format(user))
    many = "<group name='g'>" + "<persona-id>x</persona-id>" * 1001 + "</group>"
    big = f"<property name='p'>{'x' * 70000}</property>"
    for body, words in ((b"", ""), (b"<a", ""), (b"<a/>", ""),
                        (b"<!DOCTYPE a [<!ENTITY b 'c'>]><a>&b;</a>", ""),
                        (epas.envelope("login", "x" * 300000), "256 KiB"),
                        (epas.envelope("make-coffee", key=key), "make-coffee"),
                        (epas.envelope("get-all-config"), "session-key is missing"),
                        (epas.envelope("get-all-config", key=key[:-3]), "Invalid request"),
                        (epas.envelope("add-contact", many, key), "1,000"),
                        (epas.envelope("set-user-config", big, key), "64 KiB"),
                        (epas.envelope("get-acl", "<rule name='x'/>", key), "politeblocking")):
        reason = epas.fault_of(epas.post, node(), body)
        expect(reason and words in reason, body[:200], "got", reason)
    for name, secret in ((user, ""), ("", "x"), ("*)(uid=*", "x"), ("x" * 5000, "x")):
        expect(epas.try_login(node(), name, secret)[1], "accepted:", name[:20], secret)
    epas.post(node(), epas.envelope("get-all-config", key=key), "/EPASSoap/service/latest?wsdl",
              headers={"Content-Type": "text/xml", "SOAPAction": "wrong"})


@case
def failures_are_throttled_across_interfaces():
    """Failures on XMPP count on HTTP and SOAP. Four are free, then the delay doubles; requests
    that would wait more than 5 s are refused, so of several at once the last ones are."""
    user = new_user()
    token = get_tokens(node(), user)["access_token"]
    wire = tokens.opened(node())
    for _ in range(5):
        expect(tokens.authenticate(wire, "PLAIN", f"\0{user}\0wrong") == "not-authorized")
    wire.cut()
    query = tokens.authorization_request()[0]
    with ThreadPoolExecutor(4) as pool:
        statuses = list(pool.map(lambda _: http(node(), "GET", AUTHORIZE, params=query,
                                                auth=(user, "wrong")).status_code, range(4)))
    expect(429 in statuses and set(statuses) <= {401, 429}, statuses)
    expect(is_accepted(user, token), "the throttle holds back a token login")


@case
def every_domain_is_served_on_every_transport():
    domain = "second.test"
    expect(attempt_domain_error(domain) == "host-unknown")
    node().ctl("domain", "add", domain)
    node().ctl("user", "add", f"zoe@{domain}", "--password-stdin", stdin="owls fly 4")
    token = get_tokens(node(), f"zoe@{domain}", "owls fly 4")["access_token"]
    for kind, exchange in itertools.product((Wire, WebWire, BoshWire),
                                            (oauthbearer(token), ("PLAIN", "\0zoe\0owls fly 4"))):
        wire = tokens.bound(node(), exchange, domain, kind)
        expect(wire.jid.startswith(f"zoe@{domain}/"), wire.jid)
        wire.leave()
    expect(attempt(node(), oauthbearer(token)) == "not-authorized", "in the default domain")
    expect(attempt(node(), ("PLAIN", "\0zoe\0owls fly 4")) == "not-authorized")


def attempt_domain_error(domain):
    wire = Wire(node(), is_direct=True)
    wire.open(to=domain)
    return stream_error(wire)


@case
def secrets_stay_out_of_the_log():
    user = new_user()
    issued = get_tokens(node(), user)
    expect(is_accepted(user, issued["access_token"]))
    log = node().log.read_text()
    expect("token issued" in log and "eyJ" not in log and PASSWORD.format(user) not in log)


if __name__ == "__main__":
    sys.exit(cases.main(lambda: [server.close() for server in servers]))
