# SPDX-License-Identifier: Apache-2.0
"""Keycloak's own distribution with its defaults, installed from Maven Central at its first use.

    with Keycloak(node.pki) as keycloak:
        realm = keycloak.add_realm("corp")
        realm.add_user("alice", "alice@corp.test")
        realm.connect(node, "corp")          # the client there, and `idp add` here
        node.ctl("sso", "update", "--provider", "corp")
        log_in(page, "alice")                # in a browser that the node has sent to Keycloak

A start takes about a minute of processor time. To keep one server for many runs of a script, run
`python3 -m login.keycloak FOLDER` in tests/support, and set PRESENCED_KEYCLOAK=FOLDER.
"""

import contextlib
import html
import json
import os
import pathlib
import re
import secrets
import signal
import subprocess
import sys
import tempfile

import requests
from cases import TimedOut, expect, wait_for
from company.stock_client import run
from server import ROOT, free_address, make_authority, make_certificate
from tools import maven
from tools.folder_lock import locked_folder

# The latest whose archive Maven can fetch: for 26.8.3 and 26.8.4 it finds only the POM.
VERSION = "26.7.3"
HOME = ROOT / f"build/tests/keycloak/keycloak-{VERSION}"
PASSWORD, CLIENT_SECRET, ADMIN_PASSWORD = "at-keycloak", "keycloak-secret", "keycloak-admin"
PORT = 8444
# A short run gains nothing from the optimizing compiler.
JAVA = {"JAVA_OPTS_APPEND": "-XX:TieredStopAtLevel=1"}


def install():
    maven.need_java()
    with locked_folder(HOME.parent):
        if not (HOME / "installed").exists():
            maven.fetch(f"org.keycloak:keycloak-quarkus-dist:{VERSION}:tar.gz", HOME.parent)
            archive = HOME.parent / f"keycloak-quarkus-dist-{VERSION}.tar.gz"
            run("tar", "-xzf", archive, "-C", HOME.parent)
            archive.unlink()
            subprocess.run([HOME / "bin/kc.sh", "build", "--db=dev-file"], check=True,
                           env={**os.environ, **JAVA}, stdout=subprocess.DEVNULL, timeout=900)
            (HOME / "installed").touch()


def log_in(page, user):
    page.type("#username", user)
    page.type("#password", PASSWORD)
    page.click("#kc-login")


def submit(session, page, **fields):
    """Sends the form of a page, as a browser does. Does not follow a redirect."""
    action = re.search(r'<form[^>]* action="([^"]*)"', page.text, re.IGNORECASE)
    expect(action, "no form:", page.status_code, page.text[-1500:])
    hidden = {}
    for tag in re.findall(r'<input[^>]*type="hidden"[^>]*>', page.text, re.IGNORECASE):
        named = {k.lower(): html.unescape(v) for k, v in re.findall(r'(\w+)="([^"]*)"', tag)}
        hidden[named.get("name", "")] = named.get("value", "")
    return session.post(requests.compat.urljoin(page.url, html.unescape(action[1])),
                        data={**hidden, **fields}, allow_redirects=False, timeout=120)


class Keycloak(contextlib.ExitStack):
    """pki: the folder of the CA that signs its certificate, and that it trusts for back-channel
    logout. A kept server has a CA of its own; `pki` is the folder in use."""

    def __init__(self, pki, address=None):
        super().__init__()
        kept = None if address else os.environ.get("PRESENCED_KEYCLOAK")
        self.pki = pathlib.Path(kept or pki)
        self.session = self.enter_context(requests.Session())
        self.session.trust_env, self.session.verify = False, str(self.pki / "ca.pem")
        if kept:
            self.url = (self.pki / "url").read_text()
            return
        with contextlib.ExitStack() as on_failure:
            on_failure.push(self)
            self.start(address or free_address())
            on_failure.pop_all()

    def start(self, address):
        install()
        folder = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory()))
        self.url, log = f"https://{address}:{PORT}", folder / "log"
        make_certificate(self.pki, "keycloak", "/CN=keycloak", f"subjectAltName=IP:{address}")
        process = subprocess.Popen(
            [HOME / "bin/kc.sh", "start", "--optimized", "--cache=local", f"--hostname={self.url}",
             f"--http-host={address}", f"--https-port={PORT}",
             f"--db-url=jdbc:h2:file:{folder}/db;NON_KEYWORDS=VALUE",
             f"--https-certificate-file={self.pki}/keycloak.pem",
             f"--https-certificate-key-file={self.pki}/keycloak.key",
             f"--truststore-paths={self.pki}/ca.pem"],
            env={**os.environ, **JAVA, "KC_BOOTSTRAP_ADMIN_USERNAME": "admin",
                 "KC_BOOTSTRAP_ADMIN_PASSWORD": ADMIN_PASSWORD},
            stdout=self.enter_context(log.open("w")), stderr=subprocess.STDOUT,
            start_new_session=True)
        self.callback(process.wait)
        self.callback(lambda: process.poll() is None and os.killpg(process.pid, signal.SIGKILL))

        def is_ready():
            expect(process.poll() is None, "Keycloak has ended:", log.read_text()[-3000:])
            with contextlib.suppress(requests.ConnectionError):
                return "Listening on" in log.read_text() and self.token_response().ok
            return False

        wait_for("Keycloak", is_ready, 900, TimedOut)

    def token_response(self):
        return self.session.post(
            f"{self.url}/realms/master/protocol/openid-connect/token", timeout=120,
            data={"grant_type": "password", "client_id": "admin-cli", "username": "admin",
                  "password": ADMIN_PASSWORD})

    def admin(self, method, path, **options):
        """Calls the admin API below /admin/realms. Returns the JSON, or a new object's ID."""
        def send():
            return self.session.request(method, f"{self.url}/admin/realms{path}", timeout=120,
                                        **options)

        answer = send()
        if answer.status_code == 401:  # a token lasts for a minute
            token = self.token_response().json()["access_token"]
            self.session.headers["Authorization"] = f"Bearer {token}"
            answer = send()
        expect(answer.ok, method, path, answer.status_code, answer.text)
        if "location" in answer.headers:
            return answer.headers["location"].rpartition("/")[2]
        return answer.json() if answer.content else None

    def add_realm(self, name):
        """The name gets a random end, because a kept server has the realms of other runs."""
        name = f"{name}-{secrets.token_hex(3)}"
        self.admin("POST", "", json={"realm": name, "enabled": True})
        return Realm(self, name)


class Realm:
    def __init__(self, keycloak, name):
        self.keycloak, self.name = keycloak, name
        self.issuer = f"{keycloak.url}/realms/{name}"

    def admin(self, method, path, **options):
        return self.keycloak.admin(method, f"/{self.name}{path}", **options)

    def add_user(self, name, mail, otp_secret=None):
        """Returns the user's ID. otp_secret: the bytes of a TOTP key, as text."""
        credentials = [{"type": "password", "value": PASSWORD}]
        if otp_secret:
            credentials.append({
                "type": "otp", "secretData": json.dumps({"value": otp_secret}),
                "credentialData": json.dumps(
                    {"subType": "totp", "digits": 6, "period": 30, "algorithm": "HmacSHA1"})})
        return self.admin("POST", "/users", json={
            "username": name, "email": mail, "emailVerified": True, "enabled": True,
            "firstName": name.title(), "lastName": "Tester", "credentials": credentials})

    def add_client(self, client_id, redirect_uris, **attributes):
        """An OpenID Connect client with CLIENT_SECRET. Returns its ID in the admin API."""
        return self.admin("POST", "/clients", json={
            "clientId": client_id, "secret": CLIENT_SECRET, "publicClient": False,
            "redirectUris": redirect_uris, "attributes": attributes})

    def connect(self, node, name, **attributes):
        """Makes the realm the OpenID Connect provider `name` of the node's cluster. Returns like
        add_client()."""
        client = self.add_client(name, node.ctl("sso", "redirect-uris").stdout.split(),
                                 **attributes)
        node.ctl("idp", "add", name, "--issuer", self.issuer, "--client-id", name,
                 "--client-secret-stdin", "--ca-certificate", self.keycloak.pki / "ca.pem",
                 stdin=CLIENT_SECRET)
        return client


def keep(folder):
    """Serves until it is interrupted. Nodes that get a back-channel logout need its `pki`."""
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    make_authority(folder)
    with Keycloak(folder) as keycloak, contextlib.suppress(KeyboardInterrupt):
        (folder / "url").write_text(keycloak.url)
        print(keycloak.url, flush=True)
        signal.pause()


if __name__ == "__main__":
    keep(pathlib.Path(sys.argv[1]).resolve())
