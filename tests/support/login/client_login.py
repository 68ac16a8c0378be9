# SPDX-License-Identifier: Apache-2.0
"""A client's login from UDS to XMPP, directly or through an edge proxy."""
import base64
import hashlib
import http.client
import json
import secrets
import socket
import ssl
from collections.abc import Callable, Iterable
from typing import TypeVar
from urllib.parse import parse_qs, urlencode, urlsplit
from xml.etree import ElementTree
from xml.etree.ElementTree import Element, XMLPullParser
from xml.sax.saxutils import escape, quoteattr

CLIENT_ID = "demo-client"
REDIRECT_URI = "http://127.0.0.1/callback"
SOAP_NS = "http://www.w3.org/2003/05/soap-envelope"
EPAS_NS = "urn:cisco:epas:soap"
TIMEOUT_S = 10
T = TypeVar("T")


class Refused(Exception):
    """A server answered, and the answer ends the login."""


def show(step: str, text: str) -> None:
    print(f"# {step:17} {text}", flush=True)


def url_of(host: str, path: str) -> str:
    return f"https://[{host}]:8443{path}" if ":" in host else f"https://{host}:8443{path}"


def text_at(element: Element, path: str) -> str:
    text = element.findtext(path)
    if not text:
        raise Refused(f"no {path} in {ElementTree.tostring(element, encoding='unicode')[:400]}")
    return text


def first_reachable(step: str, hosts: Iterable[str], attempt: Callable[[str], T]) -> tuple[str, T]:
    for host in hosts:
        try:
            return host, attempt(host)
        except (OSError, http.client.HTTPException) as error:
            show(step, f"{host} does not answer ({error}); trying the next server")
    raise Refused(f"{step}: no server answers")


class XmppStream:
    """Just enough of RFC 6120 to log in."""

    def __init__(self, host: str, domain: str) -> None:
        self.socket = socket.create_connection((host, 5222), TIMEOUT_S)
        self.domain = domain
        self.restart()

    def restart(self) -> Element:
        """Opens a stream and returns its features."""
        self.parser: XMLPullParser[Element] = XMLPullParser(["start", "end"])
        self.depth = 0
        return self.ask(f"<stream:stream to={quoteattr(self.domain)} version='1.0' "
                        "xmlns='jabber:client' xmlns:stream='http://etherx.jabber.org/streams'>")

    def ask(self, xml: str) -> Element:
        """Sends, and returns the next top-level element."""
        self.socket.sendall(xml.encode())
        while True:
            for event in self.parser.read_events():
                self.depth += 1 if event[0] == "start" else -1
                if event[0] == "end" and self.depth == 1 and isinstance(event[-1], Element):
                    if event[-1].tag.endswith("}error"):
                        raise ConnectionError(event[-1][0].tag.partition("}")[2])
                    return event[-1]
            data = self.socket.recv(65536)
            if not data:
                raise ConnectionError("the server closed the stream")
            self.parser.feed(data)


class Login:
    def __init__(self, user: str, password: str, ca_file: str) -> None:
        self.user, self.password = user, password
        self.tls = ssl.create_default_context(cafile=ca_file)
        self.token = ""
        self.client = {"client_id": CLIENT_ID, "redirect_uri": REDIRECT_URI}

    def request(self, url: str, body: str | None = None,
                headers: dict[str, str] | None = None) -> tuple[bytes, str]:
        """Returns the body and the Location header."""
        parts = urlsplit(url)
        connection = http.client.HTTPSConnection(parts.netloc, context=self.tls, timeout=TIMEOUT_S)
        try:
            connection.request("POST" if body else "GET", url.split(parts.netloc, 1)[1],
                               body.encode() if body else None, headers or {})
            reply = connection.getresponse()
            content = reply.read()
        finally:
            connection.close()
        if reply.status == 307:
            return self.request(reply.getheader("Location", ""), body, headers)
        if reply.status == 503:
            raise ConnectionError("HTTP 503")
        if reply.status >= 400:
            raise Refused(f"{parts.netloc}{parts.path}: HTTP {reply.status} {reply.reason}")
        return content, reply.getheader("Location", "")

    def get_xml(self, url: str) -> Element:
        headers = {"Authorization": f"Bearer {self.token}"} if self.token else {}
        return ElementTree.fromstring(self.request(url, headers=headers)[0])

    def find_home(self, hosts: list[str]) -> tuple[str, str] | None:
        """The home cluster, and the URL of the user there."""
        query = urlencode({"email" if "@" in self.user else "username": self.user})
        host, reply = first_reachable("2 home cluster", hosts, lambda host: self.get_xml(
            url_of(host, f"/cucm-uds/clusterUser?{query}")))
        result = reply.find("result")
        if result is None or result.get("found") != "true":
            show("2 home cluster", f"{host} does not know {self.user}")
            return None
        home = urlsplit(result.attrib["uri"]).hostname or host
        show("2 home cluster", f"UDS at {host}: {self.user} is at {home}")
        return home, result.attrib["uri"]

    def get_token(self, home: str) -> None:
        metadata, _ = self.request(url_of(home, "/.well-known/oauth-authorization-server"))
        server = json.loads(metadata)
        verifier, state = secrets.token_urlsafe(48), secrets.token_urlsafe(16)
        digest = hashlib.sha256(verifier.encode()).digest()
        challenge = base64.urlsafe_b64encode(digest).rstrip(b"=")
        basic = base64.b64encode(f"{self.user}:{self.password}".encode()).decode()
        client = self.client
        query = urlencode({**client, "response_type": "code", "state": state,
                           "code_challenge": challenge, "code_challenge_method": "S256"})
        _, location = self.request(f"{server['authorization_endpoint']}?{query}",
                                   headers={"Authorization": f"Basic {basic}"})
        answer = parse_qs(urlsplit(location).query)
        if "code" not in answer or answer.get("state") != [state]:
            raise Refused(f"no authorization code: {location}")
        form = urlencode({**client, "grant_type": "authorization_code", "code": answer["code"][0],
                          "code_verifier": verifier})
        headers = {"Content-Type": "application/x-www-form-urlencoded"}
        tokens = json.loads(self.request(server["token_endpoint"], form, headers)[0])
        self.token = tokens["access_token"]
        show("3 OAuth", f"code grant with PKCE at {home}: access token for {tokens['expires_in']} s"
             + (", and a refresh token" if "refresh_token" in tokens else ""))

    def read_profile(self, user_url: str) -> list[str]:
        """The IM and presence servers, in the order to try."""
        user = self.get_xml(user_url)
        self.user = text_at(user, "userName")
        url = text_at(user, "serviceProfile/uri")
        found = self.get_xml(url).iterfind(".//IMandPresence/*/Address")
        hosts = [address.text for address in found if address.text]
        ranked = zip(("primary", "secondary", "tertiary"), hosts, strict=False)
        show("4 service profile", f"{url}: " + ", ".join(" ".join(pair) for pair in ranked))
        return hosts

    def soap(self, host: str, body: str, session_key: str = "") -> Element:
        header = f"<session-key xmlns='{EPAS_NS}'>{escape(session_key)}</session-key>"
        return ElementTree.fromstring(self.request(
            url_of(host, "/EPASSoap/service/v105"),
            f"<s:Envelope xmlns:s='{SOAP_NS}'><s:Header>{header if session_key else ''}</s:Header>"
            f"<s:Body>{body}</s:Body></s:Envelope>", {"Content-Type": "application/soap+xml"})[0])

    def soap_login(self, host: str) -> tuple[str, dict[str, str]]:
        """The session key and the configuration."""
        reply = self.soap(
            host, f"<login xmlns='{EPAS_NS}' client-type='thirdclient' "
            f"auth-type='USERNAME_OAUTHTOKEN'><username>{escape(self.user)}</username>"
            f"<password>{self.token}</password></login>")
        key = text_at(reply, ".//{*}success/{*}session-key")
        config = self.soap(host, f"<get-all-config xmlns='{EPAS_NS}'><system-config/>"
                           "<user-config/></get-all-config>", key)
        return key, {p.attrib["name"]: p.text or "" for p in config.iterfind(".//{*}property")}

    def xmpp_login(self, host: str, domain: str) -> tuple[str, list[str]]:
        """The full address and the contacts."""
        stream = XmppStream(host, domain)
        stream.ask("<starttls xmlns='urn:ietf:params:xml:ns:xmpp-tls'/>")
        stream.socket = self.tls.wrap_socket(stream.socket, server_hostname=domain)
        stream.restart()
        bearer = base64.b64encode(f"n,,\1auth=Bearer {self.token}\1\1".encode()).decode()
        answer = stream.ask("<auth xmlns='urn:ietf:params:xml:ns:xmpp-sasl' "
                            f"mechanism='OAUTHBEARER'>{bearer}</auth>")
        if not answer.tag.endswith("}success"):
            raise Refused(f"{host} refuses the token on XMPP")
        stream.restart()
        bound = stream.ask("<iq type='set' id='1'>"
                           "<bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'/></iq>")
        roster = stream.ask("<iq type='get' id='2'><query xmlns='jabber:iq:roster'/></iq>")
        stream.socket.sendall(b"</stream:stream>")
        stream.socket.close()
        return text_at(bound, ".//{*}jid"), [i.attrib["jid"] for i in roster.iterfind(".//{*}item")]

    def run(self, hosts: list[str]) -> None:
        home = self.find_home(hosts)
        if not home:
            raise Refused(f"no cluster is the home of {self.user}")
        self.get_token(home[0])
        hosts = self.read_profile(home[1])
        soap_host, (key, config) = first_reachable("5 SOAP", hosts, self.soap_login)
        order = [config[name] for name in ("Presence.Primary.Address", "Presence.Backup.Address")
                 if config.get(name)]
        show("5 SOAP", f"logged in at {soap_host} with the token; XMPP servers: {', '.join(order)}")
        host, (jid, contacts) = first_reachable(
            "6 XMPP", order, lambda host: self.xmpp_login(host, config["Presence.Domain"]))
        show("6 XMPP", f"OAUTHBEARER at {host} as {jid}; contacts: {', '.join(contacts) or 'none'}")
        self.soap(soap_host, f"<logout xmlns='{EPAS_NS}'/>", key)
        print(f"# Login succeeded: {jid.partition('/')[0]} at {host}")


class RemoteLogin(Login):
    """A client outside, which connects to nothing but the edge proxy."""

    def __init__(self, edge: str, domain: str, user: str, password: str, ca_file: str) -> None:
        super().__init__(user, password, ca_file)
        self.edge, self.domain = edge, domain

    def edge_url(self, target: str, path: str) -> str:
        prefix = base64.b64encode(target.encode()).decode().rstrip("=")
        return url_of(self.edge, f"/{prefix}{path}")

    def request(self, url: str, body: str | None = None,
                headers: dict[str, str] | None = None) -> tuple[bytes, str]:
        parts = urlsplit(url)
        if parts.hostname != self.edge:
            url = self.edge_url(f"{self.domain}/https/{parts.hostname}/{parts.port}",
                                url.split(parts.netloc, 1)[1])
        return super().request(url, body, headers)

    def xmpp_login(self, host: str, domain: str) -> tuple[str, list[str]]:
        config = self.get_xml(self.edge_url(self.domain, "/get_edge_config/"))
        return super().xmpp_login(text_at(config, ".//xmppEdgeServer/server/address"), domain)
