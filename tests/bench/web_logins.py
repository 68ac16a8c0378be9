# SPDX-License-Identifier: Apache-2.0
"""OAuth grants and SOAP logins of many users, over a few persistent HTTPS connections."""
import base64
import contextlib
import http.client
import json
import ssl
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import parse_qs, urlencode, urlsplit
from xml.etree import ElementTree

from accounts import DOMAIN, PASSWORD
from cases import expect
from login import tokens
from telephony import epas

CONNECTIONS = 24
HTTPS_PORT = 8443


def for_each_user(nodes, users, function):
    """[function(connection, number)] of all users; the connections take the nodes in turn."""
    context = ssl.create_default_context(cafile=nodes[0].pki / "ca.pem")
    results = [None] * users

    def work(first):
        with contextlib.closing(http.client.HTTPSConnection(
                nodes[first % len(nodes)].address, HTTPS_PORT, timeout=60, context=context)) as web:
            for number in range(first, users, CONNECTIONS):
                results[number] = function(web, number)
    with ThreadPoolExecutor(CONNECTIONS) as pool:
        list(pool.map(work, range(CONNECTIONS)))
    return results


def fetch(web, status, path, headers, body=None):
    web.request("POST" if body else "GET", path, body, headers)
    response = web.getresponse()
    content = response.read()
    expect(response.status == status, path, response.status, content[:300])
    return response, content


def grant(web, number):
    query, verifier = tokens.authorization_request()
    basic = base64.b64encode(f"u{number}:{PASSWORD}".encode()).decode()
    response, _ = fetch(web, 302, f"{tokens.AUTHORIZE}?{urlencode(query)}",
                        {"Authorization": f"Basic {basic}"})
    form = {"grant_type": "authorization_code", "client_id": tokens.CLIENT_ID,
            "code": parse_qs(urlsplit(response.getheader("Location")).query)["code"][0],
            "redirect_uri": tokens.REDIRECT_URI, "code_verifier": verifier}
    _, content = fetch(web, 200, tokens.TOKEN,
                       {"Content-Type": "application/x-www-form-urlencoded"},
                       urlencode(form).encode())
    return json.loads(content)["access_token"]


def grant_all(node, users):
    """The access tokens of u0, u1 and so on."""
    return for_each_user([node], users, grant)


def soap_login_all(nodes, access_tokens):
    """Each user logs in and reads the system configuration, which must be the user's own."""
    def call(web, operation, content, key=None):
        return fetch(web, 200, epas.PATH, {"Content-Type": "application/soap+xml"},
                     epas.envelope(operation, content, key))[1]

    def login(web, number):
        answer = call(web, "login", f"<username>u{number}</username>"
                                    f"<password>{access_tokens[number]}</password>")
        key = ElementTree.fromstring(answer).findtext(f".//{epas.EPAS}session-key")
        expect(key, f"the SOAP login of u{number} failed:", answer)
        answer = call(web, "get-all-config", "<system-config/>", key)
        expect(f">u{number}@{DOMAIN}<".encode() in answer, f"not u{number}'s:", answer)
    for_each_user(nodes, len(access_tokens), login)
