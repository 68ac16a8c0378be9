# SPDX-License-Identifier: Apache-2.0
"""Debian's OpenSSH as an SFTP server on loopback. Its one user exists only in the server's own
mount namespace, and has a password and a key."""
import os
import shutil
import socket
import subprocess
import tempfile
from pathlib import Path

from cases import Skip, expect, wait_for
from server import free_address

SSHD = "/usr/sbin/sshd"
USER, UID, PASSWORD, PORT = "archivist", 60123, "pass word", 2222
NAMESPACE = """mount --bind "$1/passwd" /etc/passwd && mount --bind "$1/shadow" /etc/shadow &&
mount -t tmpfs none /run && mkdir -m 755 /run/sshd && exec "$2" -D -e -f "$1/config" """


def run(*command):
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout


class Sshd:
    """settings: more lines of sshd_config. key_types: of its host keys."""

    def __init__(self, settings="", key_types=("ed25519",)):
        if not os.path.exists(SSHD):
            raise Skip("./deploy/packages test")
        if subprocess.run(["unshare", "-m", "true"], capture_output=True, check=False).returncode:
            raise Skip("run as root where mount works")
        self.address, self.process = free_address(), None
        self.folder = Path(tempfile.mkdtemp(prefix="presenced-sshd-"))
        self.folder.chmod(0o755)
        self.home, self.key = self.folder / "home", self.folder / "user_key"
        self.home.mkdir()
        os.chown(self.home, UID, UID)
        run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", self.key)
        (self.folder / "passwd").write_text(
            "root:x:0:0::/root:/bin/sh\nsshd:x:60124:65534::/run/sshd:/usr/sbin/nologin\n"
            f"{USER}:x:{UID}:{UID}::{self.home}:/bin/sh\n")
        digest = run("openssl", "passwd", "-6", PASSWORD).strip()
        (self.folder / "shadow").write_text(f"{USER}:{digest}:19000:0:99999:7:::\n")
        self.key_types = key_types
        host_keys = "\n".join(f"HostKey {self.folder}/host_{kind}" for kind in key_types)
        (self.folder / "config").write_text(f"""ListenAddress {self.address}:{PORT}
{host_keys}
{settings}
PidFile none
AuthorizedKeysFile {self.key}.pub
StrictModes no
UsePAM no
AllowUsers {USER}
DisableForwarding yes
Subsystem sftp internal-sftp
ForceCommand internal-sftp
""")
        self.make_host_key()
        self.start()

    def make_host_key(self):
        self.fingerprints = []
        for kind in self.key_types:
            path = self.folder / f"host_{kind}"
            path.unlink(missing_ok=True)
            size = ("-b", "2048") if kind == "rsa" else ()
            run("ssh-keygen", "-q", "-t", kind, *size, "-N", "", "-f", path)
            self.fingerprints.append(run("ssh-keygen", "-lf", f"{path}.pub").split()[1])
        self.fingerprint = self.fingerprints[0]

    def directory(self, name):
        """A new directory of the user's."""
        (self.home / name).mkdir()
        os.chown(self.home / name, UID, UID)
        return self.home / name

    def url(self, path):
        return f"sftp://{USER}@{self.address}:{PORT}{path}"

    def start(self):
        with open(self.folder / "log", "ab") as log:
            self.process = subprocess.Popen(
                ["unshare", "-m", "sh", "-c", NAMESPACE, "sh", self.folder, SSHD], stdout=log,
                stderr=log, stdin=subprocess.DEVNULL)
        wait_for("sshd", self.listens)

    def listens(self):
        expect(self.process.poll() is None, "sshd ended:", (self.folder / "log").read_text())
        with socket.socket() as probe:
            return probe.connect_ex((self.address, PORT)) == 0

    def stop(self):
        if self.process:
            self.process.terminate()
            self.process.wait()

    def close(self):
        self.stop()
        shutil.rmtree(self.folder, ignore_errors=True)
