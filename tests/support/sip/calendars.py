# SPDX-License-Identifier: Apache-2.0
"""Calendar servers on loopback: Debian's Radicale, and emulations of Microsoft Graph and EWS that
enforce the limits and return the errors of Microsoft's documentation."""

import base64
import collections
import contextlib
import datetime
import hmac
import http.server
import json
import secrets
import socket
import ssl
import struct
import subprocess
import threading
import time
import urllib.parse
from xml.etree import ElementTree

import requests
from cases import expect, wait_for
from server import free_address, make_certificate

PORT = 9444
SECRET = "s3cret &=+ü"
SUBJECT = "Confidential merger"
MESSAGES = "http://schemas.microsoft.com/exchange/services/2006/messages"
TYPES = "http://schemas.microsoft.com/exchange/services/2006/types"


def iso(seconds, pattern="%Y-%m-%dT%H:%M:%S", zone=datetime.UTC):
    return datetime.datetime.fromtimestamp(seconds, zone).strftime(pattern)


def seconds_of(text):
    return datetime.datetime.fromisoformat(text).replace(tzinfo=datetime.UTC).timestamp()


class Site:
    """An address with a certificate from the node's CA."""

    def __init__(self, node):
        self.address, self.ca = free_address(), node.pki / "ca.pem"
        self.url = f"https://{self.address}:{PORT}"
        make_certificate(node.pki, self.address, "/CN=site", f"subjectAltName=IP:{self.address}")
        self.certificate, self.key = (node.pki / f"{self.address}.{end}" for end in ("pem", "key"))

    def add_to(self, node, name, *options, secret=None):
        own = (*self.options(), "--ca-certificate", self.ca)
        return node.ctl("calendar", "add", name, *own, *options, stdin=secret or self.secret)


class Radicale(Site):
    secret = "radicale-secret"

    def __init__(self, node):
        super().__init__(node)
        folder = node.folder / f"radicale-{self.address}"
        folder.mkdir()
        (folder / "users").write_text(f"presence:{self.secret}\nowner:owner\n")
        (folder / "rights").write_text(
            "[read]\nuser: presence\ncollection: (?!presence$).*\npermissions: Rr\n"
            "[write]\nuser: owner\ncollection: .*\npermissions: RrWw\n"
        )
        (folder / "config").write_text(
            f"[server]\nhosts = {self.address}:{PORT}\nssl = True\nmax_connections = 0\n"
            f"certificate = {self.certificate}\nkey = {self.key}\n"
            f"[auth]\ntype = htpasswd\nhtpasswd_filename = {folder}/users\n"
            "htpasswd_encryption = plain\ndelay = 0\n"
            f"[rights]\ntype = from_file\nfile = {folder}/rights\n"
            f"[storage]\nfilesystem_folder = {folder}/data\n"
        )
        self.log = folder / "log"
        with self.log.open("w") as log:
            self.process = subprocess.Popen(
                ["/usr/bin/radicale", "--config", folder / "config"], stdout=log, stderr=log
            )
        wait_for("Radicale", self.listens, 60)

    def listens(self):
        expect(self.process.poll() is None, self.log.read_text())
        with socket.socket() as probe:
            return probe.connect_ex((self.address, PORT)) == 0

    def options(self):
        url = self.url + "/{user}/"
        return ("--type", "caldav", "--url", url, "--user", "presence", "--password-stdin")

    def request(self, method, path, body=None):
        with requests.Session() as session:
            session.trust_env, session.auth, session.verify = False, ("owner", "owner"), self.ca
            session.request(method, self.url + path, data=body, timeout=60).raise_for_status()

    def add_calendars(self, user, *names):
        self.request("MKCOL", f"/{user}/")
        for name in names:
            self.request("MKCALENDAR", f"/{user}/{name}/")

    def put(self, path, *lines):
        event = (f"UID:{path}", "DTSTAMP:20200101T000000Z", f"SUMMARY:{SUBJECT}", *lines)
        head = ("BEGIN:VCALENDAR", "VERSION:2.0", "PRODID:test", "BEGIN:VEVENT")
        self.request("PUT", path, "\r\n".join((*head, *event, "END:VEVENT", "END:VCALENDAR", "")))

    def close(self):
        self.process.kill()
        self.process.wait()


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_POST(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        status, headers, text = self.server.site.answer(self, body)
        self.send_response(status)
        for name, value in {**headers, "Content-Length": len(text.encode())}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(text.encode())

    do_GET = do_POST

    def handle(self):
        with contextlib.suppress(OSError):  # a node was killed, or distrusts the certificate
            super().handle()

    def log_message(self, *_):
        pass


class Emulation(Site):
    """events: {mailbox: [(start, end, status)]}; other mailboxes do not exist."""

    secret = SECRET

    def __init__(self, node):
        super().__init__(node)
        self.events, self.violations = {}, []
        self.polls = collections.Counter()  # by mailbox
        self.throttle_s = 0  # set it to throttle the next request for that long
        self.refused_at, self.retried_at = None, None
        self.lock = threading.Lock()
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.certificate, self.key)
        self.server = http.server.ThreadingHTTPServer((self.address, PORT), Handler, False)
        self.server.request_queue_size = 128
        self.server.socket.bind((self.address, PORT))  # server_bind() would ask the resolver
        self.server.server_activate()
        self.server.socket = context.wrap_socket(
            self.server.socket, server_side=True, do_handshake_on_connect=False
        )
        self.server.site = self
        threading.Thread(target=self.server.serve_forever, args=(0.02,), daemon=True).start()

    def take_throttle(self):
        with self.lock:
            wait_s, self.throttle_s = self.throttle_s, 0
            if wait_s:
                self.refused_at, self.retried_at = time.monotonic(), None
            elif self.refused_at and not self.retried_at:
                self.retried_at = time.monotonic()
            return wait_s

    def between(self, mailbox, start, end):
        with self.lock:
            self.polls[mailbox] += 1
        return [event for event in self.events[mailbox] if event[0] < end and event[1] > start]

    def close(self):
        self.server.shutdown()
        self.server.server_close()


class Graph(Emulation):
    """The token endpoint and getSchedule."""

    SCHEDULES_MAX, DAYS_MAX = 20, 62
    CONCURRENT_MAX = 4  # for each mailbox
    MAILBOX_LIMIT = (10_000, 600)  # requests in so many seconds
    APPLICATION_LIMIT = (130_000, 10)

    def __init__(self, node, latency_s=0):
        super().__init__(node)
        self.latency_s, self.page_size, self.token_s, self.is_down = latency_s, 20, 3599, False
        self.tokens = {}  # to when they expire
        self.running = collections.Counter()
        self.times = collections.defaultdict(collections.deque)  # None: the application's
        self.peaks = collections.Counter()
        self.pages, self.request_times = {}, []
        self.refusals = {}  # by the mailbox in the URL: (status, headers)
        self.refuses_next = None  # becomes the refusal of the next mailbox that has none
        self.url_names = None  # if set, only these name a mailbox in the URL

    def options(self):
        urls = ("--url", self.url, "--token-url", f"{self.url}/tenant/oauth2/v2.0/token")
        return ("--type", "graph", *urls, "--client-id", "app", "--client-secret-stdin")

    @staticmethod
    def reply(status, document, **headers):
        return status, {"Content-Type": "application/json", **headers}, json.dumps(document)

    def error(self, status, code, **headers):
        return self.reply(status, {"error": {"code": code, "message": "refused"}}, **headers)

    def issue_token(self, body):
        form = dict(urllib.parse.parse_qsl(body.decode()))
        if form.pop("client_secret", "") != SECRET:
            text = "AADSTS7000215: Invalid client secret provided.\r\nTrace ID: 1"
            return self.reply(401, {"error": "invalid_client", "error_description": text})
        scope = self.url + "/.default"
        if form != {"grant_type": "client_credentials", "client_id": "app", "scope": scope}:
            return self.reply(400, {"error": "invalid_request"})
        token = secrets.token_urlsafe(900)
        self.tokens[token] = time.monotonic() + self.token_s
        return self.reply(
            200, {"token_type": "Bearer", "expires_in": self.token_s, "access_token": token}
        )

    def admit(self, mailbox):
        now = time.monotonic()
        with self.lock:
            self.request_times.append(now)
            self.running[mailbox] += 1
            counts = {"concurrent": (self.running[mailbox], self.CONCURRENT_MAX)}
            for name, key, (limit, span_s) in (
                ("mailbox", mailbox, self.MAILBOX_LIMIT),
                ("application", None, self.APPLICATION_LIMIT),
            ):
                times = self.times[key]
                times.append(now)
                while times[0] < now - span_s:
                    times.popleft()
                counts[name] = (len(times), limit)
            self.peaks |= collections.Counter({name: n for name, (n, _) in counts.items()})
            exceeded = [name for name, (n, limit) in counts.items() if n > limit]
            self.violations += exceeded
            return not exceeded

    def answer(self, request, body):
        if request.path == "/tenant/oauth2/v2.0/token":
            return self.issue_token(body)
        token = request.headers.get("Authorization", "").removeprefix("Bearer ")
        if self.tokens.get(token, 0) < time.monotonic():
            return self.error(401, "InvalidAuthenticationToken")
        if self.is_down:
            return self.error(500, "InternalServerError")
        if request.command == "GET":
            return self.page(self.pages.pop(request.path))
        path = request.path.removeprefix("/v1.0/users/").removesuffix("/calendar/getSchedule")
        mailbox = urllib.parse.unquote(path)
        try:
            wait_s = self.take_throttle() if self.admit(mailbox) else 10
            if wait_s:
                return self.error(429, "TooManyRequests", **{"Retry-After": wait_s})
            time.sleep(self.latency_s)
            with self.lock:
                if self.refuses_next and mailbox not in self.refusals:
                    self.refusals[mailbox], self.refuses_next = self.refuses_next, None
            if mailbox in self.refusals:
                status, headers = self.refusals[mailbox]
                return self.error(status, "MailboxInfoStale", **headers)
            if mailbox not in (self.url_names or self.events):
                return self.error(404, "ErrorInvalidUser")
            return self.get_schedule(request, json.loads(body))
        finally:
            with self.lock:
                self.running[mailbox] -= 1

    def get_schedule(self, request, query):
        start, end = (seconds_of(query[key]["dateTime"]) for key in ("startTime", "endTime"))
        if not (
            request.headers["Content-Type"] == "application/json"
            and query["startTime"]["timeZone"] == query["endTime"]["timeZone"] == "UTC"
            and len(query["schedules"]) <= self.SCHEDULES_MAX
            and 0 < end - start < self.DAYS_MAX * 86400
            and 5 <= query["availabilityViewInterval"] <= 1440
        ):
            self.violations.append(query)
            return self.error(400, "ErrorInvalidParameter")
        return self.page([self.schedule(mailbox, start, end) for mailbox in query["schedules"]])

    def schedule(self, mailbox, start, end):
        def at(seconds):
            return {"dateTime": iso(seconds) + ".0000000", "timeZone": "UTC"}

        if mailbox not in self.events:
            error = {"message": "not found", "responseCode": "ErrorMailRecipientNotFound"}
            return {"scheduleId": mailbox, "error": error}
        items = [
            {"status": status, "subject": SUBJECT, "start": at(begins), "end": at(ends)}
            for begins, ends, status in self.between(mailbox, start, end)
        ]
        return {"scheduleId": mailbox, "scheduleItems": items}

    def page(self, schedules):
        document = {"value": schedules[: self.page_size]}
        if len(schedules) > self.page_size:
            path = f"/v1.0/next?$skiptoken={secrets.token_hex(8)}"
            self.pages[path] = schedules[self.page_size :]
            document["@odata.nextLink"] = self.url + path
        return self.reply(200, document)


class Exchange(Emulation):
    """GetUserAvailability, with Basic, NTLMv2 or Kerberos authentication."""

    MAILBOXES_MAX, DAYS_MAX = 100, 42
    secret = "Password"
    NT_HASH = bytes.fromhex("a4f49c406510bdcab6824ee7c30fd852")  # of that password
    scheme = "Basic"
    realm = None  # for the scheme Negotiate
    slow_s, slow_mailbox, bad_mailbox = 0, None, None  # they delay or fail a whole request

    def options(self):
        url = self.url + "/EWS/Exchange.asmx"
        return ("--type", "ews", "--url", url, "--user", "CORP\\presence", "--password-stdin")

    def challenge(self, request):
        """None once the connection is authenticated, else the WWW-Authenticate header."""
        scheme, _, text = request.headers.get("Authorization", "").partition(" ")
        message = base64.b64decode(text)
        if scheme != self.scheme:
            return None if getattr(request, "has_ntlm", False) else self.scheme
        if scheme == "Negotiate":
            return None if self.realm.client_of(text).startswith("presence@") else scheme
        if scheme == "Basic":
            return None if message == b"CORP\\presence:Password" else scheme
        if message[8] == 1:  # MS-NLMP 2.2.1.2, with Unicode, extended security and target info
            request.nonce = secrets.token_bytes(8)
            fields = (b"NTLMSSP", 2, 0, 0, 48, 0x880201, request.nonce, 4, 4, 48)
            return "NTLM " + base64.b64encode(struct.pack("<8sIHHII8s8xHHI4x", *fields)).decode()
        size, _, offset = struct.unpack_from("<HHI", message, 20)
        proof, blob = message[offset : offset + 16], message[offset + 16 : offset + size]
        key = hmac.digest(self.NT_HASH, "PRESENCECORP".encode("utf-16-le"), "md5")
        request.has_ntlm = proof == hmac.digest(key, request.nonce + blob, "md5")
        return None if request.has_ntlm else scheme

    @staticmethod
    def reply(status, content):
        envelope = (
            '<?xml version="1.0" encoding="utf-8"?>'
            f'<s:Envelope xmlns:s="http://schemas.xmlsoap.org/soap/envelope/" xmlns:t="{TYPES}">'
            '<s:Header><t:ServerVersionInfo MajorVersion="15" MinorVersion="2" '
            'MajorBuildNumber="1" MinorBuildNumber="1"/></s:Header>'
            f"<s:Body>{content}</s:Body></s:Envelope>"
        )
        return status, {"Content-Type": "text/xml; charset=utf-8"}, envelope

    def fault(self, code, more=""):
        errors = "http://schemas.microsoft.com/exchange/services/2006/errors"
        return self.reply(
            500,
            f"<s:Fault><faultcode>t:{code}</faultcode><faultstring>{code}</faultstring><detail>"
            f'<e:ResponseCode xmlns:e="{errors}">{code}</e:ResponseCode>{more}</detail></s:Fault>',
        )

    def answer(self, request, body):
        if challenge := self.challenge(request):
            return 401, {"WWW-Authenticate": challenge}, ""
        if wait_s := self.take_throttle():
            value = f'<t:Value Name="BackOffMilliseconds">{wait_s * 1000}</t:Value>'
            return self.fault("ErrorServerBusy", f"<t:MessageXml>{value}</t:MessageXml>")
        names = {"m": MESSAGES, "t": TYPES}
        query = ElementTree.fromstring(body).find("*/m:GetUserAvailabilityRequest", names)
        addresses = query.findall("m:MailboxDataArray/t:MailboxData/t:Email/t:Address", names)
        start, end = (
            seconds_of(query.findtext(f"t:FreeBusyViewOptions/t:TimeWindow/t:{key}", "", names))
            for key in ("StartTime", "EndTime")
        )
        if not (
            {bias.text for bias in query.findall("t:TimeZone//t:Bias", names)} == {"0"}
            and 0 < len(addresses) <= self.MAILBOXES_MAX
            and 0 < end - start <= self.DAYS_MAX * 86400
            and query.findtext("t:FreeBusyViewOptions/t:RequestedView", "", names) == "FreeBusy"
        ):
            self.violations.append(body)
            return self.fault("ErrorInvalidRequest")
        named = [address.text for address in addresses]
        if self.bad_mailbox in named:
            return self.fault("ErrorInvalidSmtpAddress")
        time.sleep(self.slow_s if self.slow_mailbox in named else 0)
        results = "".join(self.result(address.text, start, end) for address in addresses)
        return self.reply(
            200,
            f'<GetUserAvailabilityResponse xmlns="{MESSAGES}"><FreeBusyResponseArray>{results}'
            "</FreeBusyResponseArray></GetUserAvailabilityResponse>",
        )

    def result(self, mailbox, start, end):
        if mailbox not in self.events:
            return (
                '<FreeBusyResponse><ResponseMessage ResponseClass="Error"><MessageText>not found'
                "</MessageText><ResponseCode>ErrorMailRecipientNotFound</ResponseCode>"
                "</ResponseMessage></FreeBusyResponse>"
            )
        events = "".join(
            f"<t:CalendarEvent><t:StartTime>{iso(begins)}</t:StartTime><t:EndTime>{iso(ends)}"
            f"</t:EndTime><t:BusyType>{status}</t:BusyType></t:CalendarEvent>"
            for begins, ends, status in self.between(mailbox, start, end)
        )
        return (
            '<FreeBusyResponse><ResponseMessage ResponseClass="Success"><ResponseCode>NoError'
            "</ResponseCode></ResponseMessage><FreeBusyView><t:FreeBusyViewType>FreeBusy"
            f"</t:FreeBusyViewType><t:CalendarEventArray>{events}</t:CalendarEventArray>"
            "</FreeBusyView></FreeBusyResponse>"
        )
