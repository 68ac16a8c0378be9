# SPDX-License-Identifier: Apache-2.0
"""Podman or Docker with a store of its own. The engine's host is a network namespace, which has its
bridges, firewall rules and published ports, so nothing of it is on the machine's network."""
import contextlib
import json
import os
import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path

from cases import Skip, expect, wait_for
from network import Network
from tools import conda

IMAGE = "localhost/presenced"
LIMIT_S = 180
# Podman's default limits can be above the machine's own, and the machine may have no systemd.
CONFIG = """[containers]
default_ulimits = ["nofile=16384:16384", "nproc=16384:16384"]
log_driver = "k8s-file"
http_proxy = false
[network]
network_backend = "netavark"
network_config_dir = "{0}/networks"
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "file"
tmp_dir = "{0}/tmp"
"""
STORAGE = '[storage]\ndriver = "overlay"\ngraphroot = "{0}/graph"\nrunroot = "{0}/run"\n'
COMPOSE_VERSION = "2.40.1"
# Docker writes to these folders whatever its options are.
DOCKERD = """for folder in /run /opt /etc/docker; do mount --mkdir -t tmpfs none $folder; done
exec dockerd --host "$DOCKER_HOST" --data-root "$0/graph" --exec-opt native.cgroupdriver=cgroupfs
"""


class Engine:
    name = compose = ""  # the commands

    def __init__(self) -> None:
        if not all(map(shutil.which, ("podman", "podman-compose", "dockerd", "slirp4netns"))):
            raise Skip("./deploy/packages containers")
        self.network = Network()
        self.place = self.network.inside(next(iter(self.network.places)))
        self.folder = Path(tempfile.mkdtemp(prefix=f"presenced-{self.name}-", dir="/var/tmp"))
        self.environment = dict(os.environ)

    @contextlib.contextmanager
    def online(self) -> Iterator[None]:
        """Meanwhile a build reaches the Debian mirror and the package registries."""
        with subprocess.Popen(
                ["slirp4netns", "--configure", "--mtu=65520", "--disable-host-loopback",
                 "--netns-type=path", f"/run/netns/{self.network.clients}", "tap0"],
                stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as slirp:
            try:
                wait_for("a route", lambda: "default" in self.run("ip", "route").stdout, LIMIT_S)
                yield
            finally:
                slirp.terminate()

    def run(self, *command, stdin="", may_fail=False, folder=None, **variables):
        """Any command, on the engine's host."""
        done = subprocess.run([*self.place, *map(str, command)], input=stdin, text=True, cwd=folder,
                              env=self.environment | variables, capture_output=True,
                              timeout=20 * LIMIT_S, check=False)
        expect(may_fail or done.returncode == 0, *command, "ended with", done.returncode,
               done.stdout[-3000:], done.stderr[-3000:])
        return done

    def __call__(self, *words, **options):
        return self.run(self.name, *words, **options)


class Docker(Engine):
    name, compose = "docker", "docker compose"

    def __init__(self) -> None:
        plugin = conda.program("docker-compose", COMPOSE_VERSION, "bin/docker-compose")
        super().__init__()
        (self.folder / "cli-plugins").mkdir()
        (self.folder / "cli-plugins/docker-compose").symlink_to(plugin)
        self.environment |= {"DOCKER_HOST": f"unix://{self.folder}/docker.sock",
                             "DOCKER_CONFIG": str(self.folder)}
        with (self.folder / "log").open("w") as log:
            self.daemon = subprocess.Popen(
                [*self.place, "unshare", "--mount", "sh", "-ec", DOCKERD, self.folder],
                env=self.environment, stdout=log, stderr=log)
        wait_for("Docker", self.answers, LIMIT_S)

    def answers(self) -> bool:
        expect(self.daemon.poll() is None, (self.folder / "log").read_text()[-3000:])
        return self("version", may_fail=True).returncode == 0

    def close(self) -> None:
        self.daemon.terminate()  # it stops its containers
        self.daemon.wait()
        self.network.close()
        shutil.rmtree(self.folder)


class Podman(Engine):
    name, compose = "podman", "podman-compose"

    def __init__(self) -> None:
        super().__init__()
        (self.folder / "containers.conf").write_text(CONFIG.format(self.folder))
        (self.folder / "storage.conf").write_text(STORAGE.format(self.folder))
        self.environment |= {"CONTAINERS_CONF": f"{self.folder}/containers.conf",
                             "CONTAINERS_STORAGE_CONF": f"{self.folder}/storage.conf"}

    def clear(self):
        self("rm", "--all", "--force", "--time=0")
        self("volume", "rm", "--all")
        self("network", "prune", "--force")

    def close(self):
        try:
            self.clear()
        finally:
            self.network.close()
            subprocess.run(["umount", self.folder / "graph/overlay"], capture_output=True,
                           check=False)
            shutil.rmtree(self.folder)


class Container:
    """A node, for wire.py and chatters.py. Its ports are published on loopback, plus `shift`."""

    def __init__(self, podman, name, pki=None, shift=0):
        self.podman, self.name, self.pki, self.shift = podman, name, pki, shift

    def connect(self, port, limit_s):
        return self.podman.network.connect("127.0.0.1", port + self.shift, limit_s)

    def inspect(self):
        return json.loads(self.podman("inspect", "--type=container", self.name).stdout)[0]

    def address(self):
        return next(iter(self.inspect()["NetworkSettings"]["Networks"].values()))["IPAddress"]

    def log(self):
        done = self.podman("logs", self.name)
        return done.stdout + done.stderr

    def wait_log(self, text):
        def seen():
            log = self.log()
            expect(text in log or self.inspect()["State"]["Running"], self.name, "ended:",
                   self.log())
            return text in log and log
        return wait_for(f"{text!r} in the log of {self.name}", seen, LIMIT_S)

    def is_healthy(self):
        return self.podman("healthcheck", "run", self.name, may_fail=True).returncode == 0

    def wait_healthy(self):
        wait_for(f"health of {self.name}", self.is_healthy, LIMIT_S)

    def ctl(self, *words, **options):
        return self.podman("exec", "--interactive", self.name, "presencectl", *words, **options)

    def json(self, *words):
        return json.loads(self.ctl(*words, "-o", "json").stdout)

    def stop(self):
        """Returns the exit status."""
        self.podman("stop", "--time=60", self.name)
        return self.inspect()["State"]["ExitCode"]
