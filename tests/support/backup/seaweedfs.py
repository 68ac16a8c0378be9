# SPDX-License-Identifier: Apache-2.0
"""SeaweedFS as an S3 server on loopback, and a relay in front of it that injects faults.

Debian has no package of it, so it comes from conda-forge.
"""

import base64
import http.client
import http.server
import json
import os
import shutil
import socket
import subprocess
import tempfile
import threading
import urllib.parse
from pathlib import Path
from xml.etree import ElementTree

from cases import expect, wait_for
from server import free_address, make_authority, make_certificate
from tools import conda

VERSION = "4.18"
ACCESS_KEY, READER_KEY, SECRET_KEY = "AKIAWRITER", "AKIAREADER", "s3cr3t/key+with=signs"
# Its parts talk through sockets in /tmp that are named by port, whatever their address is. So
# each script has ports of its own. Those of gRPC are 10,000 higher.
PORTS = range(first := 10000 + 5 * (os.getpid() % 2000), first + 5)
HTTP_PORT, HTTPS_PORT, FILER_PORT, MASTER_PORT, VOLUME_PORT = PORTS
DOMAIN = "s3.test"  # buckets are also its subdomains
ADMIN_KEY, ROLE = "AKIAADMIN", "arn:aws:iam::role/backup"


def identity(key, *actions):
    credentials = [{"accessKey": key, "secretKey": SECRET_KEY}]
    return {"name": key, "credentials": credentials, "actions": actions}


def iam_config() -> str:
    """A token service with one role, which may do everything in S3."""

    def allow(**statement: object) -> dict[str, object]:
        return {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", **statement}]}

    key = base64.b64encode(os.urandom(32)).decode()
    sts = {"issuer": "test", "signingKey": key, "tokenDuration": "1h", "maxSessionLength": "1h"}
    trust = allow(Principal="*", Action=["sts:AssumeRole"])
    role = {"roleName": "backup", "roleArn": ROLE, "attachedPolicies": ["s3"], "trustPolicy": trust}
    policy = {"name": "s3", "document": allow(Action=["s3:*"], Resource=["*"])}
    return json.dumps({"sts": sts, "roles": [role], "policies": [policy]})


class SeaweedFs:
    """Tests reach its files through the filer, which needs no key. A path is BUCKET/KEY."""

    def __init__(self):
        self.weed, self.address = conda.program("seaweedfs", VERSION, "bin/weed"), free_address()
        self.folder = Path(tempfile.mkdtemp(prefix="presenced-seaweedfs-"))
        self.ca = self.folder / "ca.pem"
        make_authority(self.folder)
        make_certificate(self.folder, "s3", "/CN=s3", f"subjectAltName=IP:{self.address}")
        keys = [
            identity(ACCESS_KEY, "Read", "Write", "List"),
            identity(READER_KEY, "Read", "List"),
            identity(ADMIN_KEY, "Admin"),
        ]
        (self.folder / "iam.json").write_text(iam_config())
        (self.folder / "s3.json").write_text(json.dumps({"identities": keys}))
        options = {
            "ip": self.address,
            "ip.bind": self.address,
            "dir": self.folder,
            "master.port": MASTER_PORT,
            "volume.port": VOLUME_PORT,
            "filer.port": FILER_PORT,
            "s3.port": HTTP_PORT,
            "master.telemetry": "false",
            "master.volumeSizeLimitMB": 256,
            "volume.max": 200,
            "volume.minFreeSpace": "100MiB",
            "filer.localSocket": self.folder / "filer.sock",
            "s3": "true",
            "s3.config": self.folder / "s3.json",
            "s3.iam.config": self.folder / "iam.json",
            "s3.port.https": HTTPS_PORT,
            "s3.port.iceberg": 0,
            "s3.cert.file": self.folder / "s3.pem",
            "s3.key.file": self.folder / "s3.key",
            "s3.domainName": DOMAIN,
            "s3.localSocket": self.folder / "s3.sock",
        }
        with open(self.folder / "log", "wb") as log:
            self.process = subprocess.Popen(
                [self.weed, "server", *(f"-{name}={value}" for name, value in options.items())],
                cwd=self.folder,
                env={"HOME": str(self.folder), "WEED_S3_SSE_KEY": "for server-side encryption"},
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )
        try:
            wait_for("SeaweedFS", self.listens, 120)
        except BaseException:
            self.close()
            raise

    def listens(self):
        expect(self.process.poll() is None, (self.folder / "log").read_text()[-2000:])
        with socket.socket() as probe:
            return probe.connect_ex((self.address, HTTPS_PORT)) == 0

    def shell(self, command):
        return subprocess.run(
            [self.weed, "shell", f"-master={self.address}:{MASTER_PORT}"],
            input=command + "\n",
            env={"HOME": str(self.folder)},
            capture_output=True,
            text=True,
            timeout=60,
            check=True,
        ).stdout

    def assume_role(self) -> dict[str, str]:
        """New temporary credentials, with the keys of AWS's JSON."""
        form = f"Action=AssumeRole&Version=2011-06-15&RoleSessionName=test&RoleArn={ROLE}"
        command = ["curl", "-sS", "--noproxy", "*", "--aws-sigv4", "aws:amz:us-east-1:sts"]
        command += ["--user", f"{ADMIN_KEY}:{SECRET_KEY}", "--data", form]
        reply = subprocess.check_output([*command, f"http://{self.address}:{HTTP_PORT}/"])
        values = ElementTree.fromstring(reply).findall(".//{*}Credentials/*")
        expect(values, reply)
        return {value.tag.rpartition("}")[2]: value.text for value in values}

    def filer(self, method, path, body=None, query=""):
        connection = http.client.HTTPConnection(self.address, FILER_PORT, timeout=60)
        try:
            url = f"/buckets/{urllib.parse.quote(path)}{query}"
            connection.request(method, url, body, {"Accept": "application/json"})
            response = connection.getresponse()
            expect(response.status < 300 or response.status == 404, url, response.status)
            return response.read() if response.status < 300 else None
        finally:
            connection.close()

    def files(self, folder):
        """The size of each file below a folder, by its path."""
        listing = json.loads(self.filer("GET", folder + "/", query="?limit=10000") or "{}")
        found = {}
        for entry in listing.get("Entries") or []:
            path = entry["FullPath"].removeprefix("/buckets/")
            is_folder = entry["Mode"] >> 31
            found |= self.files(path) if is_folder else {path: entry["FileSize"]}
        return found

    def close(self):
        self.process.kill()
        self.process.wait()
        for port in PORTS:
            for path in Path("/tmp").glob(f"seaweedfs-*-{port + 10000}.sock"):
                path.unlink()
        shutil.rmtree(self.folder, ignore_errors=True)


class Request(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def forward(self):
        """Returns the server's status, headers and body."""
        connection = http.client.HTTPConnection(self.server.behind, HTTP_PORT, timeout=60)
        try:
            headers = {name: value for name, value in self.headers.items() if name != "Expect"}
            connection.request(self.command, self.path, self.body or None, headers)
            response = connection.getresponse()
            return response.status, dict(response.getheaders()), response.read()
        finally:
            connection.close()

    def forward_head(self):
        """Returns a connection on which the server waits for the request's body."""
        connection = socket.create_connection((self.server.behind, HTTP_PORT))
        head = f"{self.requestline}\r\n{self.headers}".replace("\r", "")
        connection.sendall(head.replace("\n", "\r\n").encode())
        return connection

    def serve(self):
        self.body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.requests.append(f"{self.command} {self.path}")
        answer = self.server.answer(self)
        if answer is None:
            self.close_connection = True
            return
        status, headers, body = answer
        self.server.statuses.append(status)
        self.send_response_only(status)
        for name, value in {**headers, "Content-Length": len(body)}.items():
            if name != "Transfer-Encoding":
                self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_PUT = do_POST = do_DELETE = serve

    def log_message(self, *_arguments):
        pass


class Relay(http.server.ThreadingHTTPServer):
    """Passes requests on unchanged, so that the server checks their signatures. It also works as
    an HTTP proxy. `answer` gets each Request, and returns a response, or None to hang up."""

    def __init__(self, server):
        super().__init__((free_address(), 0), Request)
        self.behind, self.answer = server.address, Request.forward
        self.requests, self.statuses = [], []
        self.url = "http://{}:{}".format(*self.server_address)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, _request, _address):
        """A client that was cancelled or killed has left."""

    def close(self):
        self.shutdown()
        self.server_close()


def error(status, code, **headers):
    body = f"<Error><Code>{code}</Code><Message>As the test\nwants.</Message></Error>"
    return status, headers, body.encode()
