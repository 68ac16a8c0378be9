# SPDX-License-Identifier: Apache-2.0
"""APNs, FCM and a Web Push service on loopback, over HTTP/2. They enforce the documented rules."""

import contextlib
import json
import re
import socket
import ssl
import threading
import time
import urllib.parse
import uuid

import h2.config
import h2.connection
import h2.events
import h2.settings
from jwcrypto import jwk, jws
from jwcrypto.common import base64url_decode, base64url_encode
from server import free_address, make_certificate

TEAM, KEY_ID, TOPIC, PROJECT = "TEAM123456", "KEY1234567", "test.im.app", "im-test"
PAYLOAD_MAX = 4096
FCM_PER_MINUTE = 240  # for one device
APNS_TOKEN_MIN_S = 20 * 60  # between two provider tokens on one connection
STREAMS = h2.settings.SettingCodes.MAX_CONCURRENT_STREAMS


def verified(token, key, algorithm):
    """(header, claims), or None."""
    signed = jws.JWS()
    try:
        signed.deserialize(token, key, algorithm)
    except (jws.InvalidJWSObject, jws.InvalidJWSSignature):
        return None
    return signed.jose_header, json.loads(signed.payload)


def fcm_error(status, code):
    detail = {"@type": "type.googleapis.com/google.firebase.fcm.v1.FcmError", "errorCode": code}
    return status, {"error": {"code": status, "details": [detail]}}, {}


class Connection:
    """APNs allows one stream until the first valid request, which ties the connection to its
    team and key."""

    def __init__(self):
        config = h2.config.H2Configuration(client_side=False, header_encoding="utf-8")
        self.h2, self.requests = h2.connection.H2Connection(config), {}
        self.signer = self.bearer = self.bearer_time = None
        self.h2.initiate_connection()
        self.h2.update_settings({STREAMS: 1})

    def allow_streams(self):
        if self.h2.local_settings.max_concurrent_streams != 1000:
            self.h2.update_settings({STREAMS: 1000})

    def take_bearer(self, signer, bearer):
        """The status and reason with which APNs refuses a valid token here, or None."""
        if self.signer not in (None, signer):
            return 403, "UnrelatedKeyIdInToken"
        if bearer != self.bearer:
            if self.bearer and time.monotonic() - self.bearer_time < APNS_TOKEN_MIN_S:
                return 429, "TooManyProviderTokenUpdates"
            self.signer, self.bearer, self.bearer_time = signer, bearer, time.monotonic()
        return None


class Providers:
    """.accepted and .attempts map a device token to its payloads and to the times of its requests.

    .scripts maps one to the answers for its next requests: (status, body, headers).
    .apns_keys maps (team, key ID) to a signing key. .connections counts the connections."""

    def __init__(self, pki):
        address = free_address()
        make_certificate(pki, "push", "/CN=push", f"subjectAltName=IP:{address}")
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.context.load_cert_chain(pki / "push.pem", pki / "push.key")
        self.context.set_alpn_protocols(["h2"])
        self.listener = socket.create_server((address, 0))
        self.url = f"https://{address}:{self.listener.getsockname()[1]}"
        self.apns_key = jwk.JWK.generate(kty="EC", crv="P-256")
        self.fcm_key = jwk.JWK.generate(kty="RSA", size=2048)
        self.apns_keys, self.connections = {(TEAM, KEY_ID): self.apns_key}, 0
        self.ttls = {}
        self.accepted, self.attempts, self.scripts = {}, {}, {}
        self.access_tokens, self.violations = set(), []
        threading.Thread(target=self.accept, daemon=True).start()

    def apns_key_file(self):
        return self.apns_key.export_to_pem(private_key=True, password=None).decode()

    def add_apns_key(self, team, key_id):
        """Returns the new key's file."""
        key = self.apns_keys[team, key_id] = jwk.JWK.generate(kty="EC", crv="P-256")
        return key.export_to_pem(private_key=True, password=None).decode()

    def fcm_key_file(self):
        account = {
            "type": "service_account",
            "project_id": PROJECT,
            "private_key_id": "1",
            "private_key": self.fcm_key.export_to_pem(private_key=True, password=None).decode(),
            "client_email": "push@im.test",
            "token_uri": f"{self.url}/token",
        }
        return json.dumps(account, indent=2)

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                client, _ = self.listener.accept()
                self.connections += 1
                threading.Thread(target=self.serve, args=(client,), daemon=True).start()

    def serve(self, client):
        connection = Connection()
        with contextlib.suppress(OSError), self.context.wrap_socket(client, True) as tls:
            tls.sendall(connection.h2.data_to_send())
            while data := tls.recv(65536):
                for event in connection.h2.receive_data(data):
                    self.take(connection, event)
                tls.sendall(connection.h2.data_to_send())

    def take(self, connection, event):
        requests, framing = connection.requests, connection.h2
        if isinstance(event, h2.events.RequestReceived):
            requests[event.stream_id] = dict(event.headers), bytearray()
        elif isinstance(event, h2.events.DataReceived):
            requests[event.stream_id][1].extend(event.data)
            framing.acknowledge_received_data(event.flow_controlled_length, event.stream_id)
        elif isinstance(event, h2.events.StreamEnded):
            headers, body = requests.pop(event.stream_id)
            if headers[":path"].startswith("/3/"):
                status, answer, extra = self.apns(connection, headers, bytes(body))
            elif headers[":path"].startswith("/web/"):
                status, answer, extra = self.web_push(headers, bytes(body))
            else:
                handle = self.token if headers[":path"] == "/token" else self.fcm
                status, answer, extra = handle(headers, bytes(body))
            if status != 403:
                connection.allow_streams()
            framing.send_headers(event.stream_id, [(":status", str(status)), *extra.items()])
            text = json.dumps(answer).encode() if answer else b""
            framing.send_data(event.stream_id, text, end_stream=True)

    def deliver(self, token, payload, answer):
        self.attempts.setdefault(token, []).append(time.monotonic())
        if self.scripts.get(token):
            return self.scripts[token].pop(0)
        self.accepted.setdefault(token, []).append(payload)
        return 200, answer, {}

    def apns(self, connection, headers, body):
        scheme, _, bearer = headers.get("authorization", "").partition(" ")
        for signer, key in list(self.apns_keys.items()):
            header, claims = verified(bearer, key, "ES256") or ({}, {})
            if scheme.lower() == "bearer" and (claims.get("iss"), header.get("kid")) == signer:
                break
        else:
            return 403, {"reason": "InvalidProviderToken"}, {}
        if refusal := connection.take_bearer(signer, bearer):
            self.violations.append(refusal[1])
            return refusal[0], {"reason": refusal[1]}, {}
        path = re.fullmatch("/3/device/([0-9a-f]+)", headers[":path"])
        for is_broken, status, reason in (
            (abs(time.time() - claims["iat"]) > 3600, 403, "ExpiredProviderToken"),
            (headers[":method"] != "POST", 405, "MethodNotAllowed"),
            (not path, 404, "BadPath"),
            (headers.get("apns-topic") != TOPIC, 400, "BadTopic"),
            (headers.get("apns-push-type") != "alert", 400, "InvalidPushType"),
            (headers.get("apns-priority", "10") not in ("1", "5", "10"), 400, "BadPriority"),
            (len(headers.get("apns-collapse-id", "")) > 64, 400, "BadCollapseId"),
            (not headers.get("apns-expiration", "0").isdigit(), 400, "BadExpirationDate"),
            (len(body) > PAYLOAD_MAX, 413, "PayloadTooLarge"),
        ):
            if is_broken:
                self.violations.append(reason)
                return status, {"reason": reason}, {}
        self.ttls[path[1]] = int(headers.get("apns-expiration", "0")) - time.time()
        return self.deliver(path[1], json.loads(body), None)

    def web_push(self, headers: dict[str, str], body: bytes) -> tuple[int, object, dict[str, str]]:
        """RFC 8030 and RFC 8292. The payload is the encrypted body, with the sender's key."""
        credentials = re.fullmatch(r"vapid t=(\S+), k=(\S+)", headers.get("authorization", ""))
        if not credentials:
            return 401, None, {}
        point = base64url_decode(credentials[2])
        x, y = base64url_encode(point[1:33]), base64url_encode(point[33:])
        key = jwk.JWK(kty="EC", crv="P-256", x=x, y=y)
        _, claims = verified(credentials[1], key, "ES256") or ({}, {})
        if (
            claims.get("aud") != self.url
            or not 0 < claims["exp"] - time.time() <= 86400
            or not claims["sub"].startswith(("mailto:", "https:"))
            or headers.get("content-encoding") != "aes128gcm"
            or len(body) > PAYLOAD_MAX
        ):
            self.violations.append(headers)
            return 400, None, {}
        endpoint = self.url + headers[":path"]
        self.ttls[endpoint] = int(headers["ttl"])
        status, answer, extra = self.deliver(endpoint, (credentials[2], body), None)
        return 201 if status == 200 else status, answer, extra

    def token(self, headers, body):
        form = dict(urllib.parse.parse_qsl(body.decode()))
        _, claims = verified(form.get("assertion", ""), self.fcm_key, "RS256") or ({}, {})
        if (
            headers.get("content-type") != "application/x-www-form-urlencoded"
            or form.get("grant_type") != "urn:ietf:params:oauth:grant-type:jwt-bearer"
            or claims.get("aud") != f"{self.url}/token"
            or claims.get("scope") != "https://www.googleapis.com/auth/firebase.messaging"
            or not 0 < claims["exp"] - claims["iat"] <= 3600
        ):
            return 400, {"error": "invalid_grant", "error_description": "Invalid JWT"}, {}
        self.access_tokens.add(token := f"ya29.{uuid.uuid4().hex}")
        return 200, {"access_token": token, "expires_in": 3599, "token_type": "Bearer"}, {}

    def fcm(self, headers, body):
        if headers.get("authorization", "").removeprefix("Bearer ") not in self.access_tokens:
            return 401, {"error": {"code": 401, "status": "UNAUTHENTICATED"}}, {}
        message = json.loads(body)["message"]
        data = message.get("data", {})
        if (
            headers[":path"] != f"/v1/projects/{PROJECT}/messages:send"
            or not all(isinstance(value, str) for value in data.values())
            or any(re.match("from$|message_type$|gcm|google", key) for key in data)
            or sum(len((key + value).encode()) for key, value in data.items()) > PAYLOAD_MAX
            or not re.fullmatch(r"\d+s", message["android"]["ttl"])
        ):
            self.violations.append(message)
            return fcm_error(400, "INVALID_ARGUMENT")
        token, minute_ago = message["token"], time.monotonic() - 60
        if sum(at > minute_ago for at in self.attempts.get(token, [])) >= FCM_PER_MINUTE:
            self.attempts[token].append(time.monotonic())
            return fcm_error(429, "QUOTA_EXCEEDED")
        self.ttls[token] = int(message["android"]["ttl"][:-1])
        return self.deliver(token, data, {"name": f"projects/{PROJECT}/messages/1"})
