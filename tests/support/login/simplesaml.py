# SPDX-License-Identifier: Apache-2.0
"""Debian's SimpleSAMLphp, added to a node's cluster as the identity provider `simplesaml`."""

import contextlib
import json
import os
import pathlib
import shutil
import socket
import subprocess

import requests
from cases import Skip, expect, wait_for
from login import tokens
from server import free_address, openssl
from tools.haproxy import Haproxy, make_bundle

INSTALLED = pathlib.Path("/usr/share/simplesamlphp")
PASSWORD = "at-idp"


def write_php(path, variable, value):
    path.write_text(f"<?php ${variable} = json_decode(<<<'J'\n{json.dumps(value)}\nJ, true);\n")


def log_in(page, user):
    page.type("#username", user)
    page.type("#password", PASSWORD)
    page.click("#submit_button")


class SimpleSaml(contextlib.ExitStack):
    """It reads the exported metadata as it is. users: their attributes by name."""

    def __init__(self, node, users):
        super().__init__()
        if not INSTALLED.exists() or not shutil.which("php"):
            raise Skip("./deploy/packages sso")
        self.node, self.folder = node, node.folder / "simplesaml"
        with contextlib.ExitStack() as on_failure:
            on_failure.push(self)
            self.start(free_address(), users)
            on_failure.pop_all()

    def configure(self, **options):
        """The hosted provider; options are those of saml20-idp-hosted.php."""
        hosted = {"host": "__DEFAULT__", "privatekey": "idp.key", "certificate": "idp.pem",
                  "auth": "users", "validate.authnrequest": True, **options}
        write_php(self.folder / "saml20-idp-hosted.php", "metadata", {"urn:test:idp": hosted})
        metadata = self.node.ctl("sso", "metadata").stdout
        if options.get("saml20.sign.assertion") is False:  # the metadata would override that
            metadata = metadata.replace(' WantAssertionsSigned="true"', "")
        (self.folder / "sp.xml").write_text(metadata)

    def start(self, address, users):
        node, folder = self.node, self.folder
        folder.mkdir()
        openssl("req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", 90, "-subj", "/CN=idp",
                "-keyout", folder / "idp.key", "-out", folder / "idp.pem")
        write_php(folder / "config.php", "config", {
            "baseurlpath": f"https://{address}:8444/", "secretsalt": "salt", "timezone": "UTC",
            **dict.fromkeys(("certdir", "tempdir", "metadatadir", "loggingdir"), f"{folder}/"),
            "session.phpsession.savepath": str(folder), "logging.handler": "file",
            "enable.saml20-idp": True, "module.enable": {"exampleauth": True}, "showerrors": True,
            "metadata.sources": [{"type": "flatfile"},
                                 {"type": "xml", "file": f"{folder}/sp.xml"}]})
        write_php(folder / "authsources.php", "config", {"users": {
            "0": "exampleauth:UserPass", **{f"{name}:{PASSWORD}": users[name] for name in users}}})
        self.configure()
        php = self.enter_context(subprocess.Popen(
            ["php", "-d", "opcache.enable=0", "-S", f"{address}:8080", "-t", INSTALLED / "www"],
            env={**os.environ, "SIMPLESAMLPHP_CONFIG_DIR": str(folder)}, stderr=subprocess.DEVNULL))
        self.callback(php.terminate)
        (folder / "tls.cfg").write_text(f"""listen idp
  timeout client 60s
  timeout server 60s
  timeout connect 60s
  bind {address}:8444 ssl crt {make_bundle(node.pki, "idp", f"IP:{address}")}
  server php {address}:8080
""")
        self.callback(Haproxy(folder / "tls.cfg", address, 8444).close)

        def listens():
            with socket.socket() as probe:
                return probe.connect_ex((address, 8080)) == 0

        wait_for("PHP", listens, 60)
        with tokens.trust(requests.Session(), node) as session:
            metadata = session.get(f"https://{address}:8444/saml2/idp/metadata.php", timeout=60)
        expect(metadata.status_code == 200, metadata.text)
        (folder / "idp.xml").write_bytes(metadata.content)
        node.ctl("idp", "add", "simplesaml", "--metadata", folder / "idp.xml")
