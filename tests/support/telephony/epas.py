# SPDX-License-Identifier: Apache-2.0
"""EPASSoap as plain XML, for tests that must control the request. tests/interop uses zeep."""
from xml.etree import ElementTree
from xml.sax.saxutils import escape

from cases import expect
from login.tokens import http

NS = "urn:cisco:epas:soap"
EPAS = f"{{{NS}}}"
SOAP = "{http://www.w3.org/2003/05/soap-envelope}"
PATH = "/EPASSoap/service/v80"


class Fault(Exception):
    """Its text is the fault's reason."""


def post(node, body, path=PATH, **options):
    """Sends bytes; returns the element in the reply's Body, or raises Fault."""
    answer = http(node, "POST", path, data=body, **options)
    element = ElementTree.fromstring(answer.content).find(SOAP + "Body")[0]
    if element.tag == SOAP + "Fault":
        expect(answer.status_code in (400, 500), answer.status_code)
        raise Fault(element.findtext(f"{SOAP}Reason/{SOAP}Text"))
    expect(answer.status_code == 200, answer.status_code)
    return element


def envelope(operation, content="", key=None, attributes=""):
    header = f"<s:Header><session-key xmlns='{NS}'>{key}</session-key></s:Header>" if key else ""
    return (f"<s:Envelope xmlns:s='{SOAP[1:-1]}'>{header}<s:Body><{operation} xmlns='{NS}' "
            f"{attributes}>{content}</{operation}></s:Body></s:Envelope>").encode()


def call(node, key, operation, content=""):
    return post(node, envelope(operation, content, key))


def fault_of(function, *arguments, **options):
    """The reason of the fault that the function raises; None if it succeeds."""
    try:
        function(*arguments, **options)
    except Fault as fault:
        return str(fault)
    return None


def try_login(node, user, secret, element="password", attributes="", **options):
    """Returns the session key and the failure's reason; one of them is None."""
    content = f"<username>{escape(user)}</username><{element}>{escape(secret)}</{element}>"
    answer = post(node, envelope("login", content, attributes=attributes), **options)
    return (answer.findtext(f"{EPAS}success/{EPAS}session-key"),
            answer.findtext(f"{EPAS}failure/{EPAS}reason"))


def login(node, user, secret, **options):
    key, reason = try_login(node, user, secret, **options)
    expect(key, "SOAP login failed:", reason)
    return key


def system_config(node, key):
    answer = call(node, key, "get-all-config", "<system-config/>")
    return {p.get("name"): p.text for p in answer.find(EPAS + "get-system-config-resp")}


def one_time_password(node, key):
    return call(node, key, "get-onetime-password").findtext(f"{EPAS}success/{EPAS}password")
