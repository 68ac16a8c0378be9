# SPDX-License-Identifier: Apache-2.0
"""A clean Debian system in /var/tmp, booted with systemd-nspawn. It shares the host's network, and
uses the host's Debian mirror, package registries and certificate authorities.

If CCACHE_DIR is set, builds in the system use that cache. PRESENCED_KEEP=1 keeps its files.
"""
import contextlib
import os
import shutil
import signal
import subprocess
import tempfile
from pathlib import Path

from cases import Unsupported, expect, wait_for

COMMAND_LIMIT_S = 3000
BOOT_LIMIT_S = 180
CLEANUP_LIMIT_S = 60
HOST_CAS = "/run/host-certificates.crt"
CA_VARIABLES = ("NODE_EXTRA_CA_CERTS", "PIP_CERT", "SSL_CERT_FILE")
MIRRORS = ("PIP_INDEX_URL", "PRESENCED_CONDA_FORGE")
# The system sees one new control group as the whole tree, whatever the host's layout is.
ENTER_GROUP = """echo $$ >"$0/cgroup.procs" &&
    exec unshare --cgroup --pid --fork --mount-proc sh -ec '
    mount -t tmpfs none /sys/fs/cgroup
    mount -t cgroup2 none /sys/fs/cgroup
    mount --mkdir -t tmpfs none /run/systemd/nspawn
    exec "$@"' sh "$@"
"""


def descendants(parent):
    found = subprocess.run(["pgrep", "-P", str(parent)], capture_output=True, check=False).stdout
    return [pid for one in map(int, found.split()) for pid in (one, *descendants(one))]


def host(*command, input=None, **options):
    """Runs a command on the host; returns its output. A time-out also ends the command's
    descendants, or a build would slow down the next case."""
    with subprocess.Popen([*map(str, command)], text=True, stdout=subprocess.PIPE,
                          stdin=None if input is None else subprocess.PIPE,
                          stderr=subprocess.STDOUT, **options) as process:
        try:
            output = process.communicate(input, COMMAND_LIMIT_S)[0]
        except subprocess.TimeoutExpired:
            for pid in descendants(process.pid):
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(CLEANUP_LIMIT_S)  # a script now fails, and removes its files
            process.kill()
            raise
    expect(process.returncode == 0, *command, "ended with", process.returncode, output[-4000:])
    return output


def mirror(label):
    found = host("apt-get", "indextargets", "--format", "$(REPO_URI)", f"Label: {label}").split()
    expect(found, "this machine's apt has no source labelled", label)
    return found[0]


def child(parent, name):
    return subprocess.run(["pgrep", "-P", str(parent), "-x", name], capture_output=True, text=True,
                          check=False).stdout.strip()


def bootstrap(release, folder, packages=()):
    options = host("apt-config", "dump", "--no-empty", "Acquire::http", "Acquire::Check-Date",
                   "Acquire::Check-Valid-Until").splitlines()
    host("mmdebstrap", "--mode=root", "--variant=apt",
         "--include=" + ",".join(("systemd", *packages)),
         "--dpkgopt=force-unsafe-io", *(f"--aptopt={line}" for line in options), release, folder,
         f"deb {mirror('Debian')} {release} main",
         f"deb {mirror('Debian-Security')} {release}-security main")


class DebianRoot:
    """Use it in a `with` statement; everything is gone afterwards."""

    nspawn_options: tuple[str, ...] = ()

    def __init__(self, release, *packages):
        groups = host("sh", "-c", "findmnt -n -t cgroup2 -o TARGET || true").split()
        if os.getuid() != 0 or not groups:
            raise Unsupported("it needs root, and cgroup2")
        self.release, self.packages = release, packages
        self.folder = Path(tempfile.mkdtemp(prefix="presenced-root-", dir="/var/tmp"))
        self.path = self.folder / "root"
        own = Path("/proc/self/cgroup").read_text().partition("0::/")[2].split("\n")[0]
        self.group = Path(groups[0], own, self.folder.name)
        self.process = self.nspawn = self.init = None
        self.environment = {"PATH": "/usr/sbin:/usr/bin", "HOME": "/root", "LANG": "C.UTF-8",
                            "DEBIAN_FRONTEND": "noninteractive",
                            **dict.fromkeys(CA_VARIABLES, HOST_CAS),
                            "npm_config_registry": host("npm", "config", "get", "registry").strip()}
        self.environment |= {name: os.environ[name] for name in MIRRORS if name in os.environ}

    def __enter__(self):
        try:
            bootstrap(self.release, self.path, self.packages)
            self.boot()
        except BaseException:
            self.__exit__()
            raise
        return self

    def boot(self):
        cache = os.environ.get("CCACHE_DIR")
        log = self.folder / "log"
        self.group.mkdir()
        with log.open("w") as out:
            self.process = subprocess.Popen(
                ["sh", "-c", ENTER_GROUP, self.group, "systemd-nspawn", "--boot", "--register=no",
                 "--keep-unit", "--link-journal=no", "--console=passive", "--resolv-conf=copy-host",
                 "--timezone=off",  # or tzdata cannot replace /etc/localtime
                 f"--machine={self.folder.name.replace('_', 'x')}", f"--directory={self.path}",
                 f"--bind-ro=/etc/ssl/certs/ca-certificates.crt:{HOST_CAS}", *self.nspawn_options,
                 *([f"--bind={cache}:/root/.cache/ccache"] if cache else [])],
                stdin=subprocess.DEVNULL, stdout=out, stderr=out)

        def booted():
            expect(self.process.poll() is None, "systemd-nspawn ended:", log.read_text())
            self.nspawn = child(self.process.pid, "systemd-nspawn")
            self.init = self.nspawn and child(self.nspawn, "systemd")
            return self.init and self.succeeds("systemctl is-active multi-user.target")
        wait_for("boot", booted, BOOT_LIMIT_S)

    def use_ccache(self):
        if os.environ.get("CCACHE_DIR"):
            self.run("apt-get install -y --no-install-recommends ccache")
            self.environment["CMAKE_C_COMPILER_LAUNCHER"] = "ccache"

    def command(self, script):
        return ["nsenter", "--target", self.init, "--mount", "--pid", "--uts", "--ipc", "--root",
                "--wd", "bash", "-ec", script]

    def run(self, script, stdin=""):
        """Runs a shell script as root; returns its output."""
        return host(*self.command(script), env=self.environment, input=stdin)

    def succeeds(self, script):
        return subprocess.run(self.command(script), env=self.environment, capture_output=True,
                              stdin=subprocess.DEVNULL, check=False).returncode == 0

    def __exit__(self, *failure):
        if self.process and self.process.poll() is None:
            if any(failure) and self.init:
                print("# " + self.run("journalctl -n 60 --no-pager || true").replace("\n", "\n# "))
            if self.nspawn:
                os.kill(int(self.nspawn), signal.SIGTERM)  # an orderly shutdown
            try:
                self.process.wait(BOOT_LIMIT_S)
            except subprocess.TimeoutExpired:
                (self.group / "cgroup.kill").write_text("1")
                self.process.wait()
        for group, _, _ in os.walk(self.group, topdown=False):
            os.rmdir(group)
        if not os.environ.get("PRESENCED_KEEP"):
            shutil.rmtree(self.folder)
