# SPDX-License-Identifier: Apache-2.0
"""A private OpenLDAP server for a test: temporary folder, loopback address, ldaps and StartTLS.

    slapd = Slapd([person("erin", "erin@im.test")]).start()

The manager account is an ordinary entry, not the root DN, so that size limits apply to it.
"""
import base64
import shutil
import signal
import socket
import subprocess
import tempfile
from pathlib import Path

from cases import Skip, expect, wait_for
from server import PASSWORD, free_address, make_authority, make_certificate

SUFFIX = "dc=example,dc=test"
PEOPLE = f"ou=people,{SUFFIX}"
GROUPS = f"ou=groups,{SUFFIX}"
MANAGER_DN = f"cn=manager,{SUFFIX}"
MANAGER_PASSWORD = "the-managers-4-owls"
PORT, TLS_PORT = 3389, 3636
PAGED_ONLY = "size.soft=500 size.hard=500 size.pr=unlimited size.prtotal=unlimited"


def entry(dn, **attributes):
    """An LDIF record (RFC 2849). A value is a text, bytes or a list of them; None is left out."""
    def line(name, value):
        if isinstance(value, bytes):
            return f"{name}:: {base64.b64encode(value).decode()}\n"
        if value.isascii() and value.isprintable() and value == value.strip(" :<"):
            return f"{name}: {value}\n"
        return f"{name}:: {base64.b64encode(value.encode()).decode()}\n"
    lines = [line(name, value) for name, values in attributes.items() if values is not None
             for value in ([values] if isinstance(values, str | bytes) else values)]
    return line("dn", dn) + "".join(lines) + "\n"


def replacement(dn, **attributes):
    """A change record that sets attributes to a text or a list; an empty list removes one."""
    changes = [f"replace: {name}\n" + entry("", **{name: values}).partition("\n")[2][:-1]
               for name, values in attributes.items()]
    return f"dn: {dn}\nchangetype: modify\n" + "-\n".join(changes) + "\n"


def person_dn(uid):
    escaped = "".join(f"\\{ord(c):02x}" if c in ',+"\\<>;=#' else c for c in uid)
    return f"uid={escaped},{PEOPLE}"


def person(uid, mail=None, dn=None, **attributes):
    """An inetOrgPerson whose password is server.PASSWORD unless userPassword is given."""
    defaults = {"objectClass": "inetOrgPerson", "uid": uid, "cn": uid, "sn": "Tester",
                "givenName": uid.capitalize(), "mail": mail, "userPassword": PASSWORD.format(uid)}
    return entry(dn or person_dn(uid), **{**defaults, **attributes})


def group(name, *members):
    """A groupOfNames. A member is a user ID or a DN."""
    return entry(f"cn={name},{GROUPS}", objectClass="groupOfNames", cn=name,
                 member=[m if "=" in m else person_dn(m) for m in members])


class Slapd:
    """entries: LDIF records that are loaded before the first start. pki: the folder of a test CA
    (Server.pki); without one the server has a CA of its own. The CA certificate is self.ca.
    hosts: names of this machine, at which it then serves the standard ports."""

    def __init__(self, entries=(), pki=None, size_limit=PAGED_ONLY, has_ppolicy=False,
                 suffix=SUFFIX, hosts=()):
        if not Path("/usr/sbin/slapd").exists():
            raise Skip("apt install slapd ldap-utils")
        self.folder = Path(tempfile.mkdtemp(prefix="slapd-"))
        self.suffix, self.root_dn = suffix, f"cn=root,{suffix}"
        self.address = hosts[0] if hosts else free_address()
        port, self.tls_port = (389, 636) if hosts else (PORT, TLS_PORT)
        self.uri = f"ldap://{self.address}:{port}"
        self.tls_uri = f"ldaps://{self.address}:{self.tls_port}"
        self.process = None
        self.has_ppolicy = has_ppolicy  # then entries have pwdChangedTime
        self.pki = pki or self.folder / "pki"
        if not pki:
            make_authority(self.pki)
        self.ca = self.pki / "ca.pem"
        names = ",".join(f"DNS:{host}" for host in hosts) or f"IP:{self.address}"
        make_certificate(self.pki, self.folder.name, "/CN=slapd", f"subjectAltName={names}", 90)
        (self.folder / "data").mkdir()
        self.config = self.folder / "slapd.conf"
        self.write_config(size_limit)
        base = [entry(suffix, objectClass=["dcObject", "organization"], dc="example", o="Example"),
                entry(f"ou=people,{suffix}", objectClass="organizationalUnit", ou="people"),
                entry(f"ou=groups,{suffix}", objectClass="organizationalUnit", ou="groups"),
                entry(f"cn=manager,{suffix}", objectClass="person", cn="manager", sn="manager",
                      userPassword=MANAGER_PASSWORD)]
        self.run("/usr/sbin/slapadd", "-q", "-f", self.config, stdin="".join([*base, *entries]))

    def write_config(self, size_limit=PAGED_ONLY):
        """Takes effect at the next start. bind_anon_dn makes a bind with an empty password
        succeed, as it does on Active Directory."""
        self.config.write_text(f"""include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
include /etc/ldap/schema/inetorgperson.schema
modulepath /usr/lib/ldap
moduleload back_mdb
moduleload ppolicy
pidfile {self.folder}/pid
allow bind_anon_dn
TLSCertificateFile {self.pki}/{self.folder.name}.pem
TLSCertificateKeyFile {self.pki}/{self.folder.name}.key
sizelimit {size_limit}
database mdb
suffix "{self.suffix}"
rootdn "{self.root_dn}"
rootpw {MANAGER_PASSWORD}
directory {self.folder}/data
maxsize 1073741824
dbnosync
index objectClass,uid eq
access to attrs=userPassword by anonymous auth by * none
access to * by users read by anonymous auth
{"overlay ppolicy" if self.has_ppolicy else ""}
""")

    @staticmethod
    def run(*command, stdin=""):
        done = subprocess.run([*map(str, command)], input=stdin, text=True, capture_output=True,
                              timeout=300, check=False)
        expect(done.returncode == 0, command[0], "ended with", done.returncode, done.stderr)
        return done.stdout

    def start(self):
        with open(self.folder / "log", "ab") as log:
            self.process = subprocess.Popen(
                ["/usr/sbin/slapd", "-d", "none", "-f", str(self.config), "-h",
                 f"{self.uri} {self.tls_uri}"], stdout=log, stderr=log, stdin=subprocess.DEVNULL)

        def listens():
            expect(self.process.poll() is None, "slapd ended:", (self.folder / "log").read_text())
            with socket.socket() as probe:
                return probe.connect_ex((self.address, self.tls_port)) == 0
        wait_for("slapd", listens, 60)
        return self

    def tool(self, name, *arguments, stdin=""):
        """One of the ldap-utils, as the root DN."""
        return self.run(name, "-x", "-H", self.uri, "-D", self.root_dn, "-w", MANAGER_PASSWORD,
                        *arguments, stdin=stdin)

    def add(self, *entries):
        self.tool("ldapadd", "-M", stdin="".join(entries))

    def delete(self, *dns):
        self.tool("ldapdelete", "-M", *dns)

    def replace(self, dn, **attributes):
        self.tool("ldapmodify", stdin=replacement(dn, **attributes))

    def freeze(self):
        """A hung server: the kernel accepts connections and nothing answers."""
        self.process.send_signal(signal.SIGSTOP)

    def thaw(self):
        self.process.send_signal(signal.SIGCONT)

    def stop(self):
        if self.process and self.process.poll() is None:
            self.thaw()
            self.process.terminate()
            self.process.wait(60)

    def close(self):
        self.stop()
        shutil.rmtree(self.folder, ignore_errors=True)
