# SPDX-License-Identifier: Apache-2.0
"""A Kubernetes of one machine from conda-forge, with containerd, CoreDNS and Traefik.

It has network, mount, cgroup and PID namespaces of its own, and no route out (kubernetes_host).
"""

import contextlib
import hashlib
import json
import os
import shutil
import socket
import subprocess
import tarfile
import tempfile
from pathlib import Path
from typing import Any

from cases import Skip, expect, wait_for
from network import Network
from server import ROOT, make_authority, make_certificate
from tools import conda

PROGRAMS = (
    ("kubernetes-server", "1.34", "bin/kube-apiserver"),
    ("kubernetes-node", "1.34", "bin/kubelet"),
    ("kubernetes-client", "1.34", "bin/kubectl"),
    ("kubernetes-helm", "4.2", "bin/helm"),
    ("etcd", "3.4", "bin/etcd"),
    ("coredns", "1.8", "bin/coredns"),
    ("traefik", "3.7", "bin/traefik"),
)
ADDRESS = "10.244.0.1"  # of the machine, and so of the Ingress
NAMESPACES = ("--net", "--mount", "--cgroup", "--pid", "--uts", "--ipc")
LIMIT_S = 400
VOLUMES = 16


def search_path() -> str:
    if os.geteuid() != 0 or not all(map(shutil.which, ("containerd", "catatonit"))):
        raise Skip("needs root, and ./deploy/packages kubernetes")
    folders = [str(conda.program(*one).parent) for one in PROGRAMS]
    return ":".join([*folders, os.environ["PATH"], "/usr/sbin"])


def make_cgroups(name: str) -> list[Path]:
    """A child of this process's cgroup in each hierarchy."""
    made = []
    for mount in Path("/proc/self/mounts").read_text().splitlines():
        _, target, kind, options, *_ = mount.split()
        for line in Path("/proc/self/cgroup").read_text().splitlines():
            _, controllers, path = line.split(":", 2)
            is_v1 = kind == "cgroup" and controllers.split(",")[0] in options.split(",")
            if is_v1 or (kind == "cgroup2" and not controllers):
                made.append(group := Path(target + path, name))
                group.mkdir()
                for file in ("cpuset.cpus", "cpuset.mems") if controllers == "cpuset" else ():
                    (group / file).write_text((group.parent / file).read_text())
    return made


def remove_cgroups(groups: list[Path]) -> None:
    for group in groups:
        for folder, _, _ in os.walk(group, topdown=False):
            Path(folder).rmdir()


def pause_image(folder: Path) -> Path:
    """The image of a pod's sandbox, in the format of `docker save`."""
    folder.mkdir()
    with tarfile.open(folder / "layer.tar", "w", dereference=True) as layer:
        layer.add("/usr/bin/catatonit", "pause")
    digest = hashlib.sha256((folder / "layer.tar").read_bytes()).hexdigest()
    architecture = subprocess.check_output(["dpkg", "--print-architecture"], text=True)
    config = {
        "os": "linux",
        "architecture": architecture.strip(),
        "config": {"Entrypoint": ["/pause", "-P"]},
        "rootfs": {"type": "layers", "diff_ids": [f"sha256:{digest}"]},
    }
    manifest = {"Config": "config", "RepoTags": ["localhost/pause:latest"], "Layers": ["layer.tar"]}
    (folder / "config").write_text(json.dumps(config))
    (folder / "manifest.json").write_text(json.dumps([manifest]))
    return Path(shutil.make_archive(str(folder), "tar", folder))


class Kubernetes:
    """It is also a machine for stock_client.py, whose DNS has only what publish() was given."""

    def __init__(self, stack: contextlib.ExitStack) -> None:
        path = search_path()
        self.folder = Path(tempfile.mkdtemp(prefix="presenced-kubernetes-", dir="/var/tmp"))
        if not os.environ.get("PRESENCED_KEEP"):
            stack.callback(shutil.rmtree, self.folder)
        self.pki, self.serial = self.folder / "pki", 0
        self.environment = {
            "PATH": path,
            "HOME": str(self.folder),
            "KUBECONFIG": f"{self.folder}/kubeconfig",
            "SSL_CERT_FILE": f"{self.pki}/ca.pem",
        }
        make_authority(self.pki)
        names = f"subjectAltName=IP:{ADDRESS},DNS:kubernetes.default.svc"
        make_certificate(self.pki, "api", "/CN=api", names)
        shutil.copy(self.pki / "ca.pem", self.folder)
        self.publish()
        self.pid = self.start(stack)
        self.inside = ["nsenter", f"--target={self.pid}", *NAMESPACES, "--wd"]
        self.run("ctr", "-n", "k8s.io", "images", "import", pause_image(self.folder / "pause"))
        self.create(*map(self.volume, range(VOLUMES)))
        wait_for("ready machine", lambda: " Ready" in self.kubectl("get", "nodes"), LIMIT_S)

    def start(self, stack: contextlib.ExitStack) -> int:
        """Returns the ID of the namespaces' first process."""
        groups = make_cgroups(self.folder.name)
        stack.callback(remove_cgroups, groups)
        enter = 'for group; do echo $$ >"$group/cgroup.procs"; done'
        unshare = f'exec unshare {" ".join(NAMESPACES)} --mount-proc --kill-child "$0"'
        log = self.folder / "host.log"
        host = subprocess.Popen(
            ["sh", "-ec", f"{enter}; {unshare}", ROOT / "tests/support/release/kubernetes_host",
             *groups],
            cwd=self.folder,
            env=self.environment,
            stdin=subprocess.PIPE,
            stdout=stack.enter_context(log.open("w")),
            stderr=subprocess.STDOUT,
        )
        stack.callback(host.communicate)  # closes its input, and waits
        mark = self.folder / "started"
        wait_for("Kubernetes", lambda: mark.exists() or host.poll() is not None, LIMIT_S)
        expect(mark.exists(), log.read_text())
        return int(subprocess.check_output(["pgrep", "--parent", str(host.pid)]))

    def volume(self, number: int) -> dict[str, Any]:
        path = self.folder / f"volumes/{number}"
        path.mkdir(parents=True)
        anywhere = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "Exists"}]}
        return {
            "apiVersion": "v1",
            "kind": "PersistentVolume",
            "metadata": {"name": f"volume-{number}"},
            "spec": {
                "capacity": {"storage": "20Gi"},
                "accessModes": ["ReadWriteOnce"],
                "local": {"path": str(path)},
                "nodeAffinity": {"required": {"nodeSelectorTerms": [anywhere]}},
            },
        }

    def run(self, *command: object, stdin: str = "", statuses: tuple[int, ...] = (0,)) -> str:
        """Returns the standard output; for a command that must fail, its errors."""
        done = subprocess.run(
            [*self.inside, *map(str, command)],
            env=self.environment,
            input=stdin,
            text=True,
            capture_output=True,
            timeout=3 * LIMIT_S,
            check=False,
        )
        expect(done.returncode in statuses, *command, done.stdout[-3000:], done.stderr[-3000:])
        return done.stdout if 0 in statuses else done.stderr

    def kubectl(self, *words: object, **options: Any) -> str:
        return self.run("kubectl", *words, **options)

    def get(self, *words: str) -> Any:
        return json.loads(self.kubectl("get", *words, "-o", "json"))

    def create(self, *objects: dict[str, Any]) -> None:
        self.kubectl("create", "-f", "-", stdin="\n".join(map(json.dumps, objects)))

    def load_image(self, archive: Path, name: str) -> None:
        images = ("ctr", "-n", "k8s.io", "images")
        self.run(*images, "import", archive)
        self.run(*images, "tag", "--force", "localhost/presenced:latest", name)

    def publish(self, *records: str) -> None:
        self.serial += 1
        lines = ["$TTL 1", f". SOA dns. admin. {self.serial} 1 1 1 1", *records, ""]
        (self.folder / "zone").write_text("\n".join(lines))

    def connect(self, address: str, port: int, limit_s: float) -> socket.socket:
        own, machine = (Path(f"/proc/{one}/ns/net") for one in ("thread-self", self.pid))
        with own.open() as outside, machine.open() as inside:
            Network.enter(inside)
            try:
                return socket.create_connection((address, port), limit_s)
            finally:
                Network.enter(outside)
