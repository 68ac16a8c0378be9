# SPDX-License-Identifier: Apache-2.0
"""A Kerberos realm with MIT's KDC, a client keytab for a node, and a keytab for a web server."""

import base64
import os
import subprocess

import gssapi
from cases import wait_for
from server import free_address
from tools.probe import listens

REALM, PORT = "CORP.TEST", 8888
CLIENT = f"presence@{REALM}"


class Realm:
    def __init__(self, folder, web_host):
        folder.mkdir()
        self.address, self.folder = free_address(), folder
        (folder / "krb5.conf").write_text(
            f"[libdefaults]\ndefault_realm = {REALM}\ndns_canonicalize_hostname = false\n"
            "rdns = false\ndns_lookup_kdc = false\ndns_uri_lookup = false\n"
            f"[realms]\n{REALM} = {{\nkdc = {self.address}:{PORT}\n"
            f"kdc_listen = {self.address}:{PORT}\nkdc_tcp_listen = {self.address}:{PORT}\n"
            f"database_name = {folder}/principal\nkey_stash_file = {folder}/stash\n}}\n"
            f"[logging]\nkdc = FILE:{folder}/log\n"
        )
        self.node_environment = {
            "KRB5_CONFIG": f"{folder}/krb5.conf",
            "KRB5_CLIENT_KTNAME": f"{folder}/client.keytab",
            "KRB5CCNAME": "MEMORY:presenced",
        }
        self.environment = {**os.environ, **self.node_environment}
        self.environment["KRB5_KDC_PROFILE"] = f"{folder}/krb5.conf"
        self.run("kdb5_util", "create", "-s", "-P", "the master key")
        self.add_principal(f"HTTP/{web_host}", "server.keytab")
        self.process = subprocess.Popen(["/usr/sbin/krb5kdc", "-n"], env=self.environment)
        wait_for("KDC", lambda: listens(self.address, PORT), 60)

    def run(self, program, *arguments):
        command = [f"/usr/sbin/{program}", *arguments]
        subprocess.run(command, env=self.environment, check=True, capture_output=True)

    def add_principal(self, name, keytab):
        self.run("kadmin.local", "addprinc", "-randkey", name)
        self.run("kadmin.local", "ktadd", "-k", self.folder / keytab, name)

    def client_of(self, token):
        """The principal that has sent this Negotiate token to the web server."""
        store = {"keytab": str(self.folder / "server.keytab"), "rcache": "none:"}
        context = gssapi.SecurityContext(creds=gssapi.Credentials(usage="accept", store=store))
        context.step(base64.b64decode(token))
        return str(context.initiator_name)

    def close(self):
        self.process.terminate()
        self.process.wait(60)
