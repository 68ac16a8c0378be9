# SPDX-License-Identifier: Apache-2.0
"""The Presence Web Service: a REST client, and an application's endpoint for callbacks."""

import contextlib
import http.server
import queue
import ssl
import threading
import time
from urllib.parse import parse_qsl, urlsplit
from xml.etree import ElementTree

import requests
from cases import expect
from login import tokens
from server import PASSWORD, make_certificate

NS = "{urn:cisco:cup:presence:soap}"
LIMIT_S = 60
CALLBACK_ADDRESS = "127.0.0.2"


def base_url(node):
    return f"https://{node.address}:8083/presence-service"


def contact_list(addresses):
    contacts = "".join(f'<contact contactURI="{a}"/>' for a in addresses)
    return f"<contactsList>{contacts}</contactsList>"


def statuses(text):
    return {c.get("contactURI"): c.get("presenceStatus") for c in ElementTree.fromstring(text)}


class Session:
    """An application or end user. Set .node to use another node."""

    def __init__(self, node, name, key=None):
        self.node, self.name, self.key = node, name, key
        self.web = tokens.trust(requests.Session(), node)

    def send(self, method, path, body="", **headers):
        """A path without a leading slash is below the user's."""
        path = path if path.startswith("/") else f"/users/{self.name}/{path}"
        headers = {f"Presence-{name}": value for name, value in headers.items()}
        return self.web.request(
            method,
            base_url(self.node) + path,
            data=body.encode(),
            headers={"Presence-Session-Key": self.key, **headers},
            timeout=LIMIT_S,
            allow_redirects=False,
        )

    def ask(self, *request, **headers):
        answer = self.send(*request, **headers)
        expect(answer.status_code in (200, 201), request[:2], answer.status_code, answer.text)
        return answer

    def error(self, *request, **headers):
        """(HTTP status, error code); the code is None after a success."""
        answer = self.send(*request, **headers)
        code = None if answer.ok else int(ElementTree.fromstring(answer.text).findtext(NS + "code"))
        return answer.status_code, code

    def login(self, user, method="PUT"):
        path = f"/users/{user}/session" + ("s" if method == "POST" else "")
        return Session(self.node, user, key_of(self.ask(method, path).text))

    def create(self, path, body):
        return int(self.ask("POST", path, body).headers["Location"].rpartition("/")[2])

    def register(self, url):
        return self.create("/endpoints", f"<endpoint><url>{url}</url></endpoint>")

    def subscribe(self, endpoint, addresses):
        return self.create("subscriptions", subscription(endpoint, contact_list(addresses)))

    def set(self, value, override="false"):
        self.ask("PUT", "presence/basic", f"<presence>{value}</presence>", override=override)

    def poll(self, address):
        return ElementTree.fromstring(
            self.ask("GET", f"presence/basic/contacts/{address}").text
        ).text

    def fetch(self, number):
        return statuses(self.ask("GET", f"presence/basic/subscriptions/{number}").text)


def subscription(endpoint, content):
    return (
        f"<subscription>{content}<subscriptionType>PRESENCE_NOTIFICATION</subscriptionType>"
        f"<endPointID>{endpoint}</endPointID></subscription>"
    )


def key_of(text):
    return ElementTree.fromstring(text).findtext("sessionKey")


def application(node, name, password=None):
    session = Session(node, name)
    body = f"<session><password>{password or PASSWORD.format(name)}</password></session>"
    session.key = key_of(session.ask("POST", "sessions", body).text)
    return session


class Endpoint(http.server.ThreadingHTTPServer):
    """Takes callbacks; with a pki, over HTTPS. Clear .may_answer to make it hang."""

    request_queue_size = 128

    def __init__(self, address=CALLBACK_ADDRESS, pki=None):
        super().__init__((address, 0), EndpointHandler)
        self.calls, self.status, self.may_answer = queue.Queue(), 200, threading.Event()
        self.may_answer.set()
        self.url = f"{'https' if pki else 'http'}://{address}:{self.server_port}/notify"
        if pki:
            make_certificate(pki, "endpoint", "/CN=endpoint", f"subjectAltName=IP:{address}")
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(pki / "endpoint.pem", pki / "endpoint.key")
            self.socket = context.wrap_socket(self.socket, server_side=True)
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def server_bind(self):
        """Without the reverse lookup of HTTPServer."""
        self.socket.bind(self.server_address)
        self.server_port = self.socket.getsockname()[1]

    def __exit__(self, *_):
        self.may_answer.set()
        self.shutdown()
        self.server_close()

    def next(self):
        """The next callback's query, with its arrival "time" and the "status" that it got."""
        return self.calls.get(timeout=LIMIT_S)

    def follow(self, number, fetch, wanted):
        """Fetches after each callback, as an application does, until it has seen all of wanted."""
        seen = {}
        while not wanted.items() <= seen.items():
            if int(self.next()["id"]) == number:
                seen.update(fetch(number))
        return seen


class EndpointHandler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        status = self.server.status
        self.server.calls.put(
            {
                **dict(parse_qsl(urlsplit(self.path).query)),
                "time": time.monotonic(),
                "status": status,
            }
        )
        self.server.may_answer.wait()
        with contextlib.suppress(OSError):  # the node has given up, or was killed
            self.send_response(status)
            self.send_header("Content-Length", "0")
            self.end_headers()

    def log_message(self, *_):
        pass
