# SPDX-License-Identifier: Apache-2.0
"""What the servers under test have in common.

A server is provisioned once into a base folder (accounts, empty of messages); each start()
runs on a fresh copy, so that no round inherits the rows of the one before.

ROW is what a server offers: `relay` (nothing kept), `daily` (stream management, carbons, CSI,
archive, offline messages), `durable` (daily, and on disk before it counts), `plain` (relay,
passwords as clear text at the peers). STORAGE names the peer's store.
"""
import shutil
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import server as support
from accounts import DOMAIN, names
from machine import CORES, Daemon, Failed, answers, free_address, pss_kb, wait_until

ROOT = support.ROOT
PORT = 5222
START_LIMIT_S = 60


class Place:
    """Folders and certificates that all servers of a run share."""

    def __init__(self, folder, users, build=ROOT / "build" / "release"):
        self.folder, self.users, self.build = Path(folder), users, build
        self.folder.chmod(0o755)  # PostgreSQL runs as somebody else
        self.pki = self.folder / "pki"
        support.make_authority(self.pki)
        support.make_certificate(self.pki, "server", f"/CN={DOMAIN}",
                                 f"subjectAltName=DNS:{DOMAIN}")
        (self.pki / "server.all.pem").write_text(
            (self.pki / "server.pem").read_text() + (self.pki / "server.key").read_text())
        self.ca = self.pki / "ca.pem"


class UnderTest:
    """One server in one row. Subclasses: kind, third, provision(), run(), may add daemons."""

    kind, third, storage = "", 0, ""
    ports = (PORT,)

    def __init__(self, place, row):
        self.place, self.row = place, row
        self.daemons = []
        self.archive_count = 0  # messages between u0 and u1 that a peer's store begins with
        self.address = free_address(self.ports, self.third)
        self.home = place.folder / "-".join(filter(None, (self.kind, self.storage)))
        self.live = self.home / "live"
        self.log = self.home / "log"

    @property
    def name(self):
        return f"{self.kind}-{self.storage}" if self.storage else self.kind

    @property
    def base(self):
        return self.home / ("base-plain" if self.row == "plain" else "base")

    @property
    def pki(self):
        return self.place.pki

    def start(self):
        """A fresh copy of the provisioned folder, running; returns when clients are served."""
        if not self.base.exists():
            self.home.mkdir(parents=True, exist_ok=True)
            self.provision_whole()
        self.copy_base()
        self.run()
        wait_until(f"{self.name} serves", lambda: answers(self.address, PORT),
                   self.daemons[-1], START_LIMIT_S)
        return self

    def provision_whole(self):
        """A base folder that is there is a whole one."""
        try:
            self.provision()
        except BaseException:
            self.stop()
            shutil.rmtree(self.base, ignore_errors=True)
            raise

    def copy_base(self):
        shutil.rmtree(self.live, ignore_errors=True)
        subprocess.run(["cp", "-a", "--reflink=auto", self.base, self.live], check=True)

    def pids(self):
        return [d.pid for d in self.daemons]

    def pss_kb(self):
        return pss_kb(self.pids())

    def daemon(self, command, **how):
        self.daemons.append(Daemon(command, self.log, **how))
        return self.daemons[-1]

    def stop(self):
        """The last that was started goes first."""
        while self.daemons:
            self.daemons.pop().stop()
        shutil.rmtree(self.live, ignore_errors=True)


class Presenced(UnderTest):
    """One node; durable in every row. It reads as fast as it can, like its peers here."""

    kind, third = "presenced", 1
    ports = (PORT, 5223, 9443)
    settings = {"xmpp.rate": "1GiB", "xmpp.burst": "1GiB"}

    def configure(self, folder):
        run = folder / "run"
        for one in (folder / "data", run):
            one.mkdir(parents=True, exist_ok=True)
        config = folder / "node.yaml"
        config.write_text(f"""name: n1
domain: {DOMAIN}
addresses: ["{self.address}"]
data_dir: "{folder}/data"
run_dir: "{run}"
tls:
  cert: "{self.pki}/server.pem"
  key: "{self.pki}/server.key"
log:
  level: warn
limits:
  connections_per_address_max: 0
""")
        return config

    def run(self, folder=None, **how):
        folder = folder or self.live
        config = self.configure(folder)
        node = self.daemon([self.place.build / "presenced", "--config", config], **how)
        wait_until("presenced answers", lambda: self.ctl(folder, "cluster", "status")[0] != 3,
                   node)

    def ctl(self, folder, *arguments):
        done = subprocess.run([self.place.build / "presencectl", "--socket",
                               f"{folder}/run/admin.sock", *map(str, arguments)],
                              capture_output=True, text=True, timeout=120, check=False)
        return done.returncode, done.stdout + done.stderr

    def must(self, folder, *arguments):
        code, text = self.ctl(folder, *arguments)
        if code != 0:
            raise Failed(f"presencectl {' '.join(map(str, arguments))}: {text}")

    def provision(self):
        self.run(self.base, cores=CORES)
        self.must(self.base, "cluster", "init", "--domain", DOMAIN)
        rows = "".join(f"{name},load-owl-7\n" for name in names(self.place.users))
        (self.base / "users.csv").write_text(rows)
        self.must(self.base, "user", "import", self.base / "users.csv")
        for name, value in self.settings.items():
            self.must(self.base, "setting", "set", name, value)
        while self.daemons:
            self.daemons.pop().stop()
