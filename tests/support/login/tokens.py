# SPDX-License-Identifier: Apache-2.0
"""OAuth tokens for tests: enabling OAuth, the code grant with PKCE, and token logins on XMPP.

    enable(node)
    wire = token_login(node, get_tokens(node, "alice")["access_token"])
"""
import base64
import hashlib
import json
import secrets
from urllib.parse import parse_qs, urlsplit

import requests
from cases import expect, wait_for
from server import DOMAIN, PASSWORD
from wire import SASL, Wire, show

CLIENT_ID = "test-client"
REDIRECT_URI = "http://127.0.0.1/callback"
AUTHORIZE, TOKEN, REVOKE = (f"/ssosp/oauth/{name}" for name in ("authorize", "token", "revoke"))


def url(node, path):
    return f"https://{node.address}:8443{path}"


def trust(session, node):
    """Makes a requests session trust the node's CA and ignore proxy variables."""
    session.trust_env = False
    session.verify = str(node.pki / "ca.pem")
    return session


def http(node, method, path, **options):
    with trust(requests.Session(), node) as session:
        return session.request(method, url(node, path), timeout=60, allow_redirects=False,
                               **options)


def keys(node):
    return json.loads(node.ctl("oauth", "keys", "-o", "json").stdout).get("keys", [])


def wait_for_keys(node):
    """The leader makes a cluster's first keys in the background."""
    wait_for("token keys", lambda: any(k["use"] == "session" for k in keys(node)), 60)


def enable(node):
    node.insist("setting", "set", "oauth.enabled", "true")
    node.insist("oauthclient", "add", CLIENT_ID, "--redirect-uri", REDIRECT_URI)
    wait_for_keys(node)


def authorization_request(**changes):
    """Returns the query parameters and their PKCE verifier."""
    verifier = secrets.token_urlsafe(48)
    challenge = base64.urlsafe_b64encode(hashlib.sha256(verifier.encode()).digest()).rstrip(b"=")
    return {"response_type": "code", "client_id": CLIENT_ID, "redirect_uri": REDIRECT_URI,
            "code_challenge": challenge.decode(), "code_challenge_method": "S256",
            **changes}, verifier


def redirected(response):
    """The parameters of a redirect."""
    expect(response.status_code in (302, 303), response.status_code, response.text)
    query = urlsplit(response.headers["location"]).query
    return {name: values[0] for name, values in parse_qs(query).items()}


def get_code(node, user, password=None, client_id=CLIENT_ID):
    """Logs in with HTTP Basic. Returns the form that redeems the code."""
    query, verifier = authorization_request(client_id=client_id)
    answer = http(node, "GET", AUTHORIZE, params=query,
                  auth=(user, password or PASSWORD.format(user)))
    return {"grant_type": "authorization_code", "code": redirected(answer)["code"],
            "client_id": client_id, "redirect_uri": REDIRECT_URI, "code_verifier": verifier}


def get_tokens(node, user, password=None):
    """The token response: access_token, refresh_token and so on."""
    answer = http(node, "POST", TOKEN, data=get_code(node, user, password))
    expect(answer.status_code == 200, answer.status_code, answer.text)
    return answer.json()


def refresh(node, refresh_token):
    return http(node, "POST", TOKEN, data={"grant_type": "refresh_token", "client_id": CLIENT_ID,
                                           "refresh_token": refresh_token})


def oauthbearer(token, name=""):
    """The mechanism and its initial response (RFC 7628, 3.1)."""
    return "OAUTHBEARER", f"n,{'a=' + name if name else ''},\x01auth=Bearer {token}\x01\x01"


def vtg(token, name):
    return "CISCO-VTG-TOKEN", f"userid={name}\0token={token}"


def opened(node, domain=DOMAIN, kind=Wire):
    """A connection that is ready for SASL, with the offer in .mechanisms. The certificate is
    always that of the default domain."""
    wire = kind(node, is_direct=True)
    wire.domain = domain
    wire.open()
    wire.mechanisms = [e.text for e in wire.features().iter(SASL + "mechanism")]
    return wire


def authenticate(wire, mechanism, message):
    """Returns "success" or the failure's condition."""
    wire.send(f"<auth xmlns='{SASL[1:-1]}' mechanism='{mechanism}'>"
              f"{base64.b64encode(message.encode()).decode()}</auth>")
    answer = wire.next(30)
    if answer.tag == SASL + "challenge":  # RFC 7628, 3.2.2
        expect(json.loads(base64.b64decode(answer.text))["status"] == "invalid_token", show(answer))
        wire.send(f"<response xmlns='{SASL[1:-1]}'>AQ==</response>")
        answer = wire.next()
    return (answer if answer.tag == SASL + "success" else answer[0]).tag.removeprefix(SASL)


def attempt(node, exchange, domain=DOMAIN):
    """The result of one SASL exchange, such as oauthbearer(token), on a new connection."""
    wire = opened(node, domain)
    try:
        return authenticate(wire, *exchange)
    finally:
        wire.cut()


def bound(node, exchange, domain=DOMAIN, kind=Wire):
    """A connection that has authenticated and bound a resource."""
    wire = opened(node, domain, kind)
    result = authenticate(wire, *exchange)
    expect(result == "success", exchange[0], "failed:", result)
    wire.open()
    wire.features()
    wire.bind()
    return wire


def token_login(node, access_token, domain=DOMAIN):
    return bound(node, oauthbearer(access_token), domain)
