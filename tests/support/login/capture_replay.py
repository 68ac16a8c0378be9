# SPDX-License-Identifier: Apache-2.0
"""Sends the requests of a capture to a node of the fixture, and compares the results.

A replaced name, such as name-1a2b3c4d, becomes a user of that name. The captured domain becomes the
fixture's. A removed password or token becomes a fresh one, or a wrong one if it was refused.
"""

import contextlib
import json
import re
import urllib.parse
from xml.etree import ElementTree

from cases import expect
from login import jabber, tokens
from server import DOMAIN, PASSWORD
from sip import agent as sip
from wire import SASL, Wire

NAME = r"name-[0-9a-f]{8}"
WEB_PORT = 5443  # a capture has 0
REFUSALS = ("401", "403", "failure")
OWN_HEADERS = ("host", "content-length", "transfer-encoding", "connection", "cookie")
SIP_HEADERS = ("event", "expires", "content-type", "accept", "supported", "require", "to")


def read(text):
    """The records, with the fixture's domain for every domain and host."""
    header, *lines = re.sub(r"(domain|host)-[0-9a-f]{8}\.example", DOMAIN, text).splitlines()
    expect(json.loads(header).get("presencedCapture") == 1, "this is no capture of format 1")
    empty = dict.fromkeys(("id", "result", "text", "reply"), "")
    return [empty | json.loads(line) for line in lines]


def split(text):
    """The first line, the headers and the body of an HTTP or SIP message."""
    head, _, body = text.partition("\n\n")
    first, *lines = head.split("\n")
    return first, {k.lower(): v for k, _, v in (line.partition(": ") for line in lines)}, body


def http_result(response):
    for mark, result in (
        (b'found="false"', "user-not-found"),
        (b"Unknown operation", "unknown-operation"),
        (b":Fault>", "fault"),
        (b":failure", "failure"),
    ):
        if mark in response.body.replace(b"'", b'"') and response.body.startswith(b"<"):
            return result
    return str(response.status)


def stanza_result(element):
    error = element.find("{*}error") if element.get("type") == "error" else None
    return element.get("type") if error is None else error[0].tag.rpartition("}")[2]


class Replay(contextlib.ExitStack):
    def __init__(self, node, text):
        super().__init__()
        self.node, self.records = node, read(text)
        self.streams, self.phones, self.secrets = {}, {}, {}
        self.user = None  # who has logged in last

    def prepare(self):
        """Adds the users and OAuth clients that the captured cluster had."""
        known = [r for r in self.records if r["result"] not in ("user-not-found", "unknown-user")]
        texts = "\n".join(record["text"] + record["reply"] for record in known)
        users = set(re.findall(rf"({NAME})@{DOMAIN}", texts))
        users |= set(re.findall(rf"(?:Basic |/user/|username=|<username>)({NAME})", texts))
        self.node.add_users(*sorted(users))
        for user in users:
            self.node.ctl("user", "update", user, "--mail", f"{user}@{DOMAIN}")
            sip.set_password(self.node, user)
        tokens.wait_for_keys(self.node)
        clients = set()
        for record in self.records:
            if "/oauth/authorize" in record["name"] and record["result"] not in ("400", "404"):
                form = dict(urllib.parse.parse_qsl(split(record["text"])[0].partition("?")[2]))
                clients.add(form.get("client_id"))
        if clients or "Bearer x" in texts or "OAUTHBEARER" in self.mechanisms():
            tokens.enable(self.node)
        for name in clients - {None, tokens.CLIENT_ID}:
            options = ("--redirect-uri", tokens.REDIRECT_URI, "--implicit-grant")
            self.node.ctl("oauthclient", "add", name, *options)

    def mechanisms(self):
        return [r["name"].partition(" ")[2] for r in self.records if r["name"].startswith("auth")]

    def run(self):
        """Returns (protocol, request, the captured result, the result now) for each request."""
        self.prepare()
        results = []
        for position, record in enumerate(self.records):
            later = self.records[position + 1 :]
            if record["protocol"] == "login" and record["text"]:
                self.user = record["text"].partition("@")[0]
            elif record["protocol"] == "http":
                results.append(("http", record["name"], record["result"], self.http(record)))
            elif record["fromClient"] and not record["result"]:
                pair = getattr(self, record["protocol"])(record, later)
                results += [(record["protocol"], record["name"], *pair)] if pair else []
        return results

    # ---- HTTP

    def fill_form(self, form, password, record):
        fields = urllib.parse.parse_qsl(form, keep_blank_values=True)
        if ("code_challenge", "x") in fields and "code_verifier" not in self.secrets:
            query, self.secrets["code_verifier"] = tokens.authorization_request()
            self.secrets["code_challenge"] = query["code_challenge"]
        fresh = self.secrets | {"password": password}
        if record["result"] != "400":
            fresh["redirect_uri"] = tokens.REDIRECT_URI
        return urllib.parse.urlencode([(name, fresh.get(name, value)) for name, value in fields])

    def http(self, record):
        line, fields, body = split(record["text"])
        is_refused = record["result"] in REFUSALS
        named = re.search(rf"(?:Basic |<username>|username=)({NAME})", record["text"])
        password = "wrong" if is_refused or not named else PASSWORD.format(named[1])
        fields = {name: value for name, value in fields.items() if name not in OWN_HEADERS}
        if fields.get("authorization", "").startswith("Basic"):
            fields["authorization"] = jabber.basic(named[1], password)
        elif "authorization" in fields:
            fields["authorization"] = f"Bearer {'wrong' if is_refused else self.access_token()}"
        if "TOKEN" in body and not is_refused:
            password = self.access_token()
        body = re.sub("(<password[^>]*>)x<", rf"\g<1>{password}<", body)
        body = re.sub("(<session-key[^>]*>)x<", rf"\g<1>{self.secrets.get('key')}<", body)
        if "urlencoded" in fields.get("content-type", ""):
            body = self.fill_form(body, password, record)
        line, mark, query = line.replace(" /PREFIX", " ").partition("?")
        line += mark + self.fill_form(query, password, record)
        response = jabber.fetch(self.node, DOMAIN, record["port"] or WEB_PORT, line, fields, body)
        self.keep_secrets(response)
        return http_result(response)

    def keep_secrets(self, response):
        text = response.body.decode(errors="replace") + response.headers.get("location", "")
        for name, pattern in (
            ("key", "session-key>([^<]+)<"),
            ("once", "password>([^<]+)<"),
            ("code", "[?&]code=([^&]+)"),
            ("refresh_token", 'refresh_token": ?"([^"]+)'),
        ):
            if found := re.search(pattern, text):
                self.secrets[name] = urllib.parse.unquote(found[1])

    def access_token(self):
        return tokens.get_tokens(self.node, self.user)["access_token"]

    # ---- XMPP

    def authenticate(self, record, later):
        """A mechanism with several steps is replaced by PLAIN. Returns both results."""
        own = [r for r in later if r["connection"] == record["connection"]]
        ended = next((r for r in own if r["name"] in ("success", "failure")), None)
        login = next((r for r in later if r["protocol"] == "login"), {"text": ""})
        self.user = login["text"].partition("@")[0] or self.user
        wanted, mechanism = ended and (ended["result"] or "success"), record["name"].split()[-1]
        secret = PASSWORD.format(self.user) if wanted == "success" else "wrong"
        exchange = ("PLAIN", f"\0{self.user}\0{secret}")
        if wanted == "invalid-mechanism":
            exchange = (mechanism, "")
        elif wanted == "success" and mechanism == "CISCO-VTG-TOKEN" and "once" in self.secrets:
            exchange = tokens.vtg(self.secrets.pop("once"), f"{self.user}@{DOMAIN}")
        elif wanted == "success" and mechanism == "OAUTHBEARER":
            exchange = tokens.oauthbearer(self.access_token())
        wire = self.streams[record["node"], record["connection"]] = tokens.opened(self.node)
        self.callback(wire.cut)
        result = tokens.authenticate(wire, *exchange)
        if result == "success":
            wire.open()
            wire.features()
            if SASL[1:-1] not in record["text"]:  # SASL2 binds inline
                wire.bind()
        return wanted and (wanted, result)

    def stream_of(self, record):
        """The capture may have begun after the stream's login."""
        key = (record["node"], record["connection"])
        if key not in self.streams:
            own = (r["text"] for r in self.records if (r["node"], r["connection"]) == key)
            found = re.search(rf"(?:to='|<jid>)({NAME})@{DOMAIN}/", "".join(own))
            wire = self.streams[key] = Wire(self.node, is_direct=True)
            self.callback(wire.cut)
            wire.login(found[1] if found else self.user)
            if "xmpp-bind}bind" not in record["name"]:
                wire.bind()
        return self.streams[key]

    def xmpp(self, record, later):
        kind = record["name"].split()[0]
        if kind in ("auth", "authenticate"):
            return self.authenticate(record, later)
        if kind not in ("iq", "message", "presence"):
            return None  # the negotiation and stream management are the fixture's own
        wire = self.stream_of(record)
        wire.send(re.sub(r"^(<\w+[^>]*?) from='[^']*'", r"\1", record["text"]))
        answers = (r for r in later if r["connection"] == record["connection"] and r["result"])
        wanted = next((r["result"] for r in answers if r["id"] == record["id"]), None)
        if kind != "iq" or not wanted or re.match(r"<iq[^>]* to='[^']*/", record["text"]):
            return None  # another client has answered, or nobody
        number = ElementTree.fromstring(record["text"]).get("id")
        return wanted, stanza_result(wire.until(lambda element: element.get("id") == number))

    # ---- SIP

    def sip(self, record, later):
        """The fixture's phone answers the challenges. Only requests outside a dialog are sent."""
        line, fields, body = split(record["text"])
        answers = (r for r in later if r["id"] == record["id"] and r["result"] >= "200")
        wanted = next((r["result"] for r in answers), "401")
        user = re.search(NAME, fields.get("from", ""))
        if wanted == "401" or not user or ";tag=" in fields.get("to", ""):
            return None
        if user[0] not in self.phones:
            self.phones[user[0]] = self.enter_context(sip.Agent(self.node, user[0], "tcp"))
        phone, (method, target, _) = self.phones[user[0]], line.split()
        headers = {name.title(): value for name, value in fields.items() if name in SIP_HEADERS}
        if "contact" in fields:
            headers["Contact"] = phone.contact
        return wanted, str(phone.request(method, target, headers, body).status)


def replay(node, text):
    with Replay(node, text) as run:
        return run.run()


def differences(results):
    return [one for one in results if one[2] != one[3]]
