# SPDX-License-Identifier: Apache-2.0
"""A private Samba Active Directory domain controller that serves only LDAP, on a loopback address.
Its ports are fixed (389, 636), so it needs root."""
import os
import shutil
import socket
import subprocess
import tempfile
from pathlib import Path

from cases import Skip, expect, wait_for
from server import free_address, make_certificate
from users.slapd import Slapd

REALM = "ad.example.test"
BASE = "DC=ad,DC=example,DC=test"
ADMINISTRATOR = f"Administrator@{REALM}"
ADMINISTRATOR_PASSWORD = "Admin-secret-1"


class SambaDc:
    def __init__(self, pki):
        if not shutil.which("samba-tool") or os.geteuid() != 0:
            raise Skip("./deploy/packages samba, and run as root")
        self.folder = Path(tempfile.mkdtemp(prefix="samba-"))
        self.address = free_address()
        self.uri, self.tls_uri = f"ldap://{self.address}", f"ldaps://{self.address}"
        self.ca = pki / "ca.pem"
        self.config = self.folder / "etc/smb.conf"
        self.process = None
        make_certificate(pki, "samba", "/CN=samba", f"subjectAltName=IP:{self.address}")
        (pki / "samba.key").chmod(0o600)
        options = {"interfaces": f"{self.address}/8", "bind interfaces only": "yes",
                   "server services": "ldap", "netbios name": "DC1",
                   "vfs objects": "dfs_samba4 acl_xattr xattr_tdb",
                   "tls keyfile": pki / "samba.key", "tls certfile": pki / "samba.pem",
                   "tls cafile": self.ca, "log file": self.folder / "log",
                   "pid directory": self.folder, "ncalrpc dir": self.folder / "ncalrpc"}
        self.options = [f"--option={name}={value}" for name, value in options.items()]

    def start(self):
        (self.folder / "etc").mkdir()
        Slapd.run("samba-tool", "domain", "provision", "--targetdir", self.folder, "--realm", REALM,
                  "--domain", "AD", "--server-role", "dc", "--dns-backend", "NONE", "--host-name",
                  "dc1", "--host-ip", self.address, "--adminpass", ADMINISTRATOR_PASSWORD,
                  "--configfile", "/dev/null", *self.options)
        with open(self.folder / "output", "ab") as log:
            self.process = subprocess.Popen(
                ["/usr/sbin/samba", "--interactive", "--model=single", "--configfile", self.config,
                 *self.options], stdout=log, stderr=log, stdin=subprocess.PIPE)

        def listens():
            expect(self.process.poll() is None, "samba ended:",
                   (self.folder / "output").read_text())
            with socket.socket() as probe:
                return probe.connect_ex((self.address, 636)) == 0
        wait_for("samba", listens, 120)
        return self

    def tool(self, *arguments):
        """samba-tool on the controller's database."""
        return Slapd.run("samba-tool", *arguments, "--configfile", self.config)

    def ldap_tool(self, name, *arguments, stdin=""):
        """One of the ldap-utils, as the administrator."""
        return Slapd.run("env", f"LDAPTLS_CACERT={self.ca}", name, "-x", "-H", self.tls_uri, "-D",
                         ADMINISTRATOR, "-w", ADMINISTRATOR_PASSWORD, *arguments, stdin=stdin)

    def modify(self, ldif):
        """Applies LDIF change records."""
        self.ldap_tool("ldapmodify", stdin=ldif)

    def close(self):
        if self.process:
            self.process.terminate()
            self.process.wait(60)
        shutil.rmtree(self.folder, ignore_errors=True)
