# SPDX-License-Identifier: Apache-2.0
"""Debian's ejabberd and Prosody on loopback, each with its own XEP-0227 export.

Both have the attributes that wire.Wire needs of a server."""
import os
import shutil
import socket
import subprocess
import tempfile
from pathlib import Path

from cases import Skip, expect, wait_for
from server import DOMAIN, PASSWORD, free_address, make_authority, make_certificate

LIMIT_S = 120


class OtherServer:
    def __init__(self):
        self.folder = Path(tempfile.mkdtemp(prefix="presenced-other-"))
        self.address, self.pki = free_address(), self.folder / "pki"
        self.export_folder = self.folder / "export"
        self.export_folder.mkdir()
        self.process = None
        make_authority(self.pki)
        make_certificate(self.pki, "server", f"/CN={DOMAIN}", f"subjectAltName=DNS:{DOMAIN}")

    def connect(self, port, limit_s):
        return socket.create_connection((self.address, port), limit_s)

    def spawn(self, command, environment=None):
        with open(self.folder / "log", "ab") as log:
            self.process = subprocess.Popen(
                command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, cwd=self.folder,
                env={**os.environ, **(environment or {})})

    def wait(self, what, condition):
        def reached():
            expect(self.process.poll() is None, (self.folder / "log").read_text()[-2000:])
            return condition()
        wait_for(what, reached, LIMIT_S)

    def listens(self):
        try:
            self.connect(5222, 1).close()
        except OSError:
            return False
        return True

    def stop(self):
        if self.process and self.process.poll() is None:
            self.process.terminate()
            self.process.wait(LIMIT_S)

    def close(self):
        self.stop()
        shutil.rmtree(self.folder)


class Ejabberd(OtherServer):
    """Runs without Erlang distribution, so a file named `go` starts the export."""

    def start(self, names):
        libraries = sorted(Path("/usr/lib").glob("*/ejabberd-*/ebin"))
        if not libraries:
            raise Skip("./deploy/packages migration")
        (self.folder / "ejabberd.yml").write_text(f"""hosts: [{DOMAIN}]
loglevel: error
certfiles: ["{self.pki}/server.pem", "{self.pki}/server.key"]
acme: {{auto: false}}
auth_password_format: scram
s2s_access: none
listen:
  - {{port: 5222, ip: "{self.address}", module: ejabberd_c2s, starttls: true}}
modules: {{mod_blocking: {{}}, mod_disco: {{}}, mod_offline: {{}}, mod_ping: {{}},
  mod_privacy: {{}}, mod_private: {{}}, mod_roster: {{}}, mod_vcard: {{}}}}
""")
        script = "".join(f'ok=ejabberd_auth:try_register(<<"{name}">>,<<"{DOMAIN}">>,'
                         f'<<"{PASSWORD.format(name)}">>),' for name in names)
        script += ('file:write_file("ready",""),'
                   '(fun W()->case filelib:is_file("go") of true->ok;_->timer:sleep(50),W() '
                   f'end end)(),ejabberd_piefxis:export_server(<<"{self.export_folder}">>),'
                   'file:write_file("done","").')
        self.spawn(["erl", "-noinput", "+sbwt", "none", "-mnesia", "dir",
                    f'"{self.folder}/mnesia"', "-s", "ejabberd", "-eval", script],
                   {"EJABBERD_CONFIG_PATH": f"{self.folder}/ejabberd.yml",
                    "EJABBERD_LOG_PATH": f"{self.folder}/ejabberd.log", "HOME": str(self.folder),
                    "ERL_CRASH_DUMP_SECONDS": "0", "ERL_LIBS": str(libraries[-1].parents[1])})
        self.wait("ejabberd", lambda: (self.folder / "ready").exists() and self.listens())

    def export(self):
        (self.folder / "go").touch()
        self.wait("export", (self.folder / "done").exists)
        return self.export_folder


class Prosody(OtherServer):
    STORES = ("accounts", "roster", "vcard", "private", "pep-pubsub", "archive-archive")

    def start(self, names):
        if not shutil.which("prosody-migrator"):
            raise Skip("./deploy/packages migration")
        config = self.folder / "prosody.cfg.lua"
        (self.folder / "data").mkdir()
        config.write_text(f"""pidfile = "{self.folder}/prosody.pid"
data_path = "{self.folder}/data"
run_as_root = true
log = {{ error = "*console" }}
interfaces = {{ "{self.address}" }}
certificates = "{self.pki}"
ssl = {{ certificate = "{self.pki}/server.pem"; key = "{self.pki}/server.key" }}
authentication = "internal_hashed"
modules_enabled = {{ "disco", "roster", "saslauth", "tls", "ping", "pep", "private", "bookmarks",
    "vcard4", "vcard_legacy", "mam" }}
modules_disabled = {{ "s2s", "s2s_auth_certs" }}
VirtualHost "{DOMAIN}"
""")
        for name in names:
            subprocess.run(["prosodyctl", "--config", config, "register", name, DOMAIN,
                            PASSWORD.format(name)], check=True, capture_output=True)
        self.spawn(["prosody", "--config", config, "-F"])
        self.wait("Prosody", self.listens)

    def export(self):
        """The migrator writes one file for each user into Prosody's data directory."""
        self.stop()
        config = self.folder / "migrator.cfg.lua"
        stores = ", ".join(f'"{store}"' for store in self.STORES)
        config.write_text(f"""input {{ type = "internal"; path = "{self.folder}/data";
    hosts = {{ ["{DOMAIN}"] = {{ {stores} }} }} }}
output {{ type = "xep0227" }}
""")
        # That directory is a constant in Debian's script, so run a copy with another one.
        script = Path(shutil.which("prosody-migrator")).read_text()
        expect("/var/lib/prosody" in script, "prosody-migrator has another data directory")
        migrator = self.folder / "prosody-migrator"
        migrator.write_text(script.replace("/var/lib/prosody", str(self.export_folder)))
        migrator.chmod(0o700)
        done = subprocess.run([migrator, f"--config={config}", "--root"], check=False,
                              capture_output=True, text=True)
        expect(done.returncode == 0, done.stdout, done.stderr)
        return self.export_folder
