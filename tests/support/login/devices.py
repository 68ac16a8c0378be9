# SPDX-License-Identifier: Apache-2.0
"""Device passwords for tests: a user of the web client who makes them, and the logins of devices.

    provider = enable(node)
    made = make(web_login(node, provider, "alice"), "phone")
    wire = tokens.bound(node, plain("alice", made["password"]))
"""
import base64
import hashlib
import hmac
from urllib.parse import urlencode
from xml.sax.saxutils import quoteattr

from cases import expect
from login import tokens
from login.identity_provider import Login, SamlProvider, instant
from wire import SASL, Ended, show

NS = "urn:presenced:device-passwords:0"
SASL2, FAST, HT = "urn:xmpp:sasl:2", "urn:xmpp:fast:0", "HT-SHA-256-NONE"
WEB_CLIENT = "web-chat"


def enable(node):
    """Turns on OAuth, single sign-on and device passwords. Returns the identity provider."""
    provider = SamlProvider()
    tokens.enable(node)
    node.ctl("oauthclient", "add", WEB_CLIENT, "--redirect-uri", tokens.REDIRECT_URI)
    (node.folder / "idp.xml").write_text(provider.metadata())
    node.ctl("idp", "add", "corp", "--metadata", node.folder / "idp.xml")
    node.ctl("sso", "update", "--provider", "corp")
    node.ctl("setting", "set", "auth.device_passwords", 10)
    return provider


def sso_tokens(node, provider, user, age_s=0, client=WEB_CLIENT):
    """The token response after a login that the provider dates age_s back."""
    query, verifier = tokens.authorization_request(client_id=client)
    login = Login(node, f"{tokens.url(node, tokens.AUTHORIZE)}?{urlencode(query)}")
    before, _, rest = provider.assertion(login, user).partition('AuthnInstant="')
    assertion = f'{before}AuthnInstant="{instant(-age_s)}{rest[rest.index(chr(34)):]}'
    code = tokens.redirected(login.post(provider.response(provider.sign(assertion))))["code"]
    answer = tokens.http(node, "POST", tokens.TOKEN, data={
        "grant_type": "authorization_code", "code": code, "client_id": client,
        "redirect_uri": tokens.REDIRECT_URI, "code_verifier": verifier})
    expect(answer.ok, answer.text)
    return answer.json()


def web_login(node, provider, user, **options):
    return tokens.token_login(node, sso_tokens(node, provider, user, **options)["access_token"])


def request(wire, name, **attributes):
    text = "".join(f" {key}={quoteattr(str(value))}" for key, value in attributes.items())
    return wire.ask(f"<{name} xmlns='{NS}'{text}/>", "get" if name == "list" else "set")


def make(wire, label, protocol="xmpp", **attributes):
    """The new device password's attributes, among them id and password."""
    answer = request(wire, "create", label=label, protocol=protocol, **attributes)
    expect(answer.get("type") == "result", show(answer))
    return answer[0].attrib


def listed(wire):
    return {item.get("label"): item.attrib for item in request(wire, "list")[0]}


def plain(user, password):
    return "PLAIN", f"\0{user}\0{password}"


def scram(node, user, password, digest="sha256"):
    wire = tokens.opened(node)
    result = scram_on(wire, user, password, digest)
    wire.cut()
    return result


def scram_on(wire, user, password, digest="sha256"):
    """Returns whether the login succeeds (RFC 5802, 3), and the salt with its iteration count."""
    def exchange(element, text, attributes=""):
        wire.send(f"<{element} xmlns='{SASL[1:-1]}' {attributes}>"
                  f"{base64.b64encode(text.encode()).decode()}</{element}>")
        return wire.next(60)

    first = f"n={user},r=abcdefgh"
    answer = exchange("auth", "n,," + first, f"mechanism='SCRAM-SHA-{digest[3:]}'")
    if answer.tag != SASL + "challenge":
        return False, None
    challenge = base64.b64decode(answer.text).decode()
    given = dict(part.split("=", 1) for part in challenge.split(","))
    salted = hashlib.pbkdf2_hmac(digest, password.encode(), base64.b64decode(given["s"]),
                                 int(given["i"]))
    key, final = hmac.digest(salted, b"Client Key", digest), f"c=biws,r={given['r']}"
    message = f"{first},{challenge},{final}".encode()
    signature = hmac.digest(hashlib.new(digest, key).digest(), message, digest)
    proof = base64.b64encode(bytes(a ^ b for a, b in zip(key, signature, strict=True))).decode()
    answer = exchange("response", f"{final},p={proof}")
    if answer.tag == SASL + "success":
        verifier = hmac.digest(hmac.digest(salted, b"Server Key", digest), message, digest)
        expect(base64.b64decode(answer.text) == b"v=" + base64.b64encode(verifier), "the server's")
    return answer.tag == SASL + "success", (given["s"], given["i"])


def sasl2(node, mechanism, message, agent, extra):
    """Returns the bound stream, or None, and the server's answer."""
    wire = tokens.opened(node)
    wire.send(f"<authenticate xmlns='{SASL2}' mechanism='{mechanism}'><initial-response>"
              f"{base64.b64encode(message).decode()}</initial-response><user-agent id='{agent}'/>"
              f"{extra}<bind xmlns='urn:xmpp:bind:0'/></authenticate>")
    answer = wire.next(60)
    if answer.tag != f"{{{SASL2}}}success":
        wire.cut()
        return None, answer
    wire.features()
    return wire, answer


def fast_token(node, user, password):
    """Returns the client's ID and its token."""
    agent = hashlib.sha256(password.encode()).hexdigest()[:16]
    wire, answer = sasl2(node, "PLAIN", plain(user, password)[1].encode(), agent,
                         f"<request-token xmlns='{FAST}' mechanism='{HT}'/>")
    expect(wire, show(answer))
    wire.leave()
    return agent, answer.find(f"{{{FAST}}}token").get("token")


def fast_login(node, user, agent_and_token):
    """The bound stream, or None."""
    agent, token = agent_and_token
    proof = hmac.digest(token.encode(), b"Initiator", "sha256")
    return sasl2(node, HT, f"{user}\0".encode() + proof, agent, f"<fast xmlns='{FAST}'/>")[0]


def is_open(wire):
    try:
        return wire.ask("<ping xmlns='urn:xmpp:ping'/>").get("type") == "result"
    except (Ended, OSError):
        return False
