# SPDX-License-Identifier: Apache-2.0
"""The requests of Jabber's login, as far as public sources show them, and two that presenced does
not know. A node needs only .connect() and .pki."""

import base64
import http.client
import ssl
from xml.etree import ElementTree

from cases import expect
from login import tokens
from telephony import epas
from wire import LIMIT_S, Wire

UNKNOWN = [
    ("http", "GET /cucm-uds/groups"),
    ("xmpp", "iq get {http://protocols.cisco.com/unknown}query"),
]
LAST_STEP = "XMPP: the user is online"


def basic(user, password):
    return "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()


def fetch(node, domain, port, line, fields=None, body=None):
    """line: the method and the target. Returns the response, with its .body."""
    context = ssl.create_default_context(cafile=node.pki / "ca.pem")
    connection = http.client.HTTPConnection(domain, port)
    connection.sock = context.wrap_socket(node.connect(port, LIMIT_S), server_hostname=domain)
    connection.request(*line.split(" "), body, fields or {})
    response = connection.getresponse()
    response.body = response.read()
    connection.close()
    return response


def log_in(node, domain, user, password, has_unknown=True):
    """Returns the XMPP connection."""

    def get(port, target, fields=None):
        return fetch(node, domain, port, f"GET {target}", fields).status

    def soap(operation, content="", key=None, attributes=""):
        body = epas.envelope(operation, content, key, attributes)
        return ElementTree.fromstring(fetch(node, domain, 8443, f"POST {epas.PATH}", {}, body).body)

    login = {"Authorization": basic(user, password)}
    expect(get(8443, f"/cucm-uds/user/{user}") == 401)
    for path in ("version", f"clusterUser?email={user}%40{domain}", "servers"):
        expect(get(8443, f"/cucm-uds/{path}") == 200, path)
    for path in (f"user/{user}", f"user/{user}/devices"):
        expect(get(8443, f"/cucm-uds/{path}", login) == 200, path)
    expect(get(8443, "/ssosp/ws/public/singleSignOn") == get(6972, "/SPDefault.cnf.xml") == 200)
    for name in ("global-settings.xml", "jabber-config.xml", f"CSF{user}.cnf.xml"):
        get(6972, f"/{name}")
    content = f"<username>{user}</username><password>{password}</password>"
    client = "client-type='CUPC' client-version='14.2.0.57000' force='true'"
    key = soap("login", content, None, client).findtext(f".//{epas.EPAS}session-key")
    soap("get-all-config", "<system-config/><user-config/>", key)
    token = soap("get-onetime-password", "", key).findtext(f".//{epas.EPAS}password")

    wire = Wire(node, domain=domain)
    wire.start_tls()
    wire.open()
    wire.features()
    expect(tokens.authenticate(wire, *tokens.vtg(token, f"{user}@{domain}")) == "success")
    wire.open()
    wire.features()
    wire.bind("jabber_12345")
    wire.ask("<session xmlns='urn:ietf:params:xml:ns:xmpp-session'/>", "set")
    wire.ask("<query xmlns='http://jabber.org/protocol/disco#info'/>", to=domain)
    wire.ask("<query xmlns='jabber:iq:privacy'/>")
    wire.ask("<query xmlns='jabber:iq:roster'/>")
    wire.send("<presence><priority>127</priority></presence>")
    if has_unknown:
        get(8443, "/cucm-uds/groups", login)
        wire.ask("<query xmlns='http://protocols.cisco.com/unknown' max='7'>text</query>")
    wire.ask("<vCard xmlns='vcard-temp'/>")
    return wire


def problems(summary):
    """The refused and unknown requests in the output of `capture show -o json`."""
    return [(p["protocol"], p["request"]) for p in summary["problems"] if p["kind"] != "OPTIONAL"]
