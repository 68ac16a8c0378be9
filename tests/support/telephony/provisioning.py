# SPDX-License-Identifier: Apache-2.0
"""AXL and UDS as plain XML, for tests that must control the request. tests/interop uses zeep."""

import json
from xml.etree import ElementTree
from xml.sax.saxutils import escape

import requests
from cases import expect
from server import PASSWORD, Server

AXL_NS = "http://www.cisco.com/AXL/API/14.0"
SOAP_NS = "http://schemas.xmlsoap.org/soap/envelope/"


class Telephony(Server):
    """A node of a telephony cluster."""

    def __init__(self, name="t1", extra="", **options):
        super().__init__(name=name, extra="kind: telephony\n" + extra, **options)

    def answers(self):
        return True  # its ports are open before it reports that it serves


def web_session(node):
    """A requests session that trusts the node's CA and ignores proxy variables."""
    session = requests.Session()
    session.trust_env = False
    session.verify = str(node.pki / "ca.pem")
    return session


def login_of(name):
    return name, PASSWORD.format(name)


def add_app_user(node, name, role):
    node.insist(
        "appuser", "add", name, "--role", role, "--password-stdin", stdin=PASSWORD.format(name)
    )


def ctl_json(node, *arguments):
    return json.loads(node.ctl(*arguments, "-o", "json", may_fail=True).stdout)


def findings(node, family):
    """What `check` warns about, as {id: text}."""
    return {
        f["id"]: f["seen"]
        for f in ctl_json(node, "check", family)["findings"]
        if f["state"] != "PASS"
    }


def xml_of(tags):
    """A dictionary as elements; a list repeats its element."""
    if not isinstance(tags, dict):
        return escape(str(tags).lower() if isinstance(tags, bool) else str(tags))
    return "".join(
        f"<{name}>{xml_of(item)}</{name}>"
        for name, value in tags.items()
        for item in (value if isinstance(value, list) else [value])
    )


def axl_envelope(operation, content):
    return (
        f'<s:Envelope xmlns:s="{SOAP_NS}"><s:Body><a:{operation} xmlns:a="{AXL_NS}">{content}'
        f"</a:{operation}></s:Body></s:Envelope>"
    ).encode()


class AxlFault(Exception):
    def __init__(self, status, fault):
        super().__init__(fault.findtext("faultstring"))
        self.status, self.code = status, int(fault.findtext("detail/axlError/axlcode"))


class Axl:
    """axl.getUser(userid="erin") returns the `return` element or raises AxlFault."""

    def __init__(self, node, user="axl", password=None):
        self.url = f"https://{node.address}:8443/axl/"
        self.session = web_session(node)
        self.session.auth = (user, PASSWORD.format(user) if password is None else password)

    def post(self, body):
        answer = self.session.post(self.url, data=body, timeout=120)
        element = ElementTree.fromstring(answer.content).find(f"{{{SOAP_NS}}}Body")[0]
        if element.tag == f"{{{SOAP_NS}}}Fault":
            raise AxlFault(answer.status_code, element)
        expect(answer.status_code == 200, answer.status_code)
        return element.find("return")

    def __getattr__(self, operation):
        return lambda **tags: self.post(axl_envelope(operation, xml_of(tags)))

    def rows(self, sql):
        return [{c.tag: c.text for c in row} for row in self.executeSQLQuery(sql=sql)]


def expect_fault(words, function, *arguments, **tags):
    """Returns the fault, whose text must hold the words."""
    try:
        function(*arguments, **tags)
    except AxlFault as fault:
        expect(words in str(fault), f"the fault says {str(fault)!r}, not {words!r}")
        return fault
    raise AssertionError(f"no fault with {words!r}")


def get_xml(session, url, **options):
    answer = session.get(url, timeout=60, **options)
    expect(answer.status_code == 200, url, answer.status_code, answer.text)
    return ElementTree.fromstring(answer.content)


def uds_url(node, path):
    return f"https://{node.address}:8443/cucm-uds/{path}"


def im_servers(node, user):
    """What a client does: reads its user resource, then the service profile that this names."""
    with web_session(node) as session:
        entry = get_xml(session, uds_url(node, f"user/{user}"), auth=login_of(user))
        profile = get_xml(session, entry.findtext("serviceProfile/uri"))
    addresses = [
        profile.findtext(f"IMandPresence/{rank}/Address")
        for rank in ("Primary", "Backup1", "Backup2")
    ]
    expect(entry.findtext("imAndPresence/server", "") == addresses[0], "UDS and the profile differ")
    return [address for address in addresses if address]
