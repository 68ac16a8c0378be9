# SPDX-License-Identifier: Apache-2.0
"""Replicated stores under test: three nodes each on loopback, TLS for callers, mutual TLS between
nodes, data in the same folder.

Both take the same message for a put: field 1 is the key, field 2 the value.
"""
import json
import re
import ssl
import subprocess
import sys
import urllib.request
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from cases import wait_for
from h2load import field
from machine import CORES, Daemon, Failed, free_address, pss_kb
from server import ADMIN_PORT, Cluster, make_authority, make_certificate

KEY, VALUE = b"bench", b"v" * 200
NODES = 3
SETTLE_S = 5  # until a store has counted what it answered
START_S = 60
TICKS = 1e6


class Store:
    """What both have. A place is HOST:PORT of a node for callers."""

    kind, put_path = "", ""
    put_message = field(1, KEY) + field(2, VALUE)

    def wait_done(self, least):
        """How many puts were done in all, once these are; fewer when they never were."""
        try:
            return wait_for("puts", lambda: (count := self.done_count()) >= least and count,
                            SETTLE_S)
        except AssertionError:
            return self.done_count()

    def pss_kb(self):
        return pss_kb(self.pids())

    def cpu_us(self):
        return sum(cpu_ticks(pid) for pid in self.pids()) * TICKS


def cpu_ticks(pid):
    """Seconds of CPU that a process has used, on all threads (nanoseconds in schedstat)."""
    return sum(int(task.read_text().split()[0])
               for task in Path(f"/proc/{pid}/task").glob("*/schedstat")) / 1e9


class Presenced(Store):
    """The probe service of the admin API (probe.proto)."""

    kind = "presenced"
    put_path = "/presenced.admin.v1.ProbeService/Put"

    def __init__(self, folder, count=NODES):
        self.cluster = Cluster(count, extra="probe:\n  enabled: true\nlog:\n  level: warn\n")
        self.cluster.wait_well()
        self.ca = self.cluster.nodes[0].pki / "ca.pem"
        self.tls = ssl.create_default_context(cafile=self.ca)

    def pids(self):
        return [node.process.pid for node in self.cluster.living()]

    def leader(self):
        return f"{self.cluster.leader().address}:{ADMIN_PORT}"

    def follower(self):
        return f"{self.cluster.followers()[0].address}:{ADMIN_PORT}"

    def done_count(self):
        """Puts that nodes have answered with gRPC's OK."""
        total = 0
        for node in self.cluster.living():
            with urllib.request.urlopen(f"https://{node.address}:{ADMIN_PORT}/metrics",
                                        context=self.tls, timeout=10) as answer:
                for line in answer.read().decode().splitlines():
                    if "admin_requests_total{" in line and "ProbeService/Put" in line \
                            and 'code="OK"' in line:
                        total += int(float(line.split()[-1]))
        return total

    def leading(self):
        """The leader's process, and what starts that node again."""
        node = self.cluster.leader()
        return node.process, lambda: self.revive(node)

    def revive(self, node):
        node.start()
        self.cluster.wait_well()

    def close(self):
        self.cluster.close()


class Etcd(Store):
    """etcd of Debian, as it comes. The package's own service is left alone."""

    kind = "etcd"
    put_path = "/etcdserverpb.KV/Put"
    client_port, peer_port = 2379, 2380

    def __init__(self, folder):
        self.folder, self.pki, self.daemons = Path(folder), Path(folder) / "etcd-pki", {}
        make_authority(self.pki)
        self.ca = self.pki / "ca.pem"
        self.names = {f"e{i}": free_address((self.client_port, self.peer_port), 20 + i)
                      for i in range(NODES)}
        for name, address in self.names.items():  # etcd looks for a peer's source address, too
            make_certificate(self.pki, name, f"/CN={name}",
                             f"subjectAltName=IP:{address},IP:127.0.0.1")
        try:
            for name in self.names:
                self.start(name)
            self.wait_well()
        except BaseException:
            self.close()
            raise

    def start(self, name):
        address, ports = self.names[name], (self.client_port, self.peer_port)
        clients, peers = (f"https://{address}:{port}" for port in ports)
        everybody = ",".join(f"{n}=https://{a}:{self.peer_port}" for n, a in self.names.items())
        pair = (f"{self.pki}/{name}.pem", f"{self.pki}/{name}.key")
        options = {"name": name, "data-dir": self.folder / name, "log-level": "error",
                   "listen-client-urls": clients, "advertise-client-urls": clients,
                   "listen-peer-urls": peers, "initial-advertise-peer-urls": peers,
                   "initial-cluster": everybody, "cert-file": pair[0], "key-file": pair[1],
                   "peer-cert-file": pair[0], "peer-key-file": pair[1],
                   "peer-trusted-ca-file": self.ca}
        self.daemons[name] = Daemon(
            ["etcd", "--peer-client-cert-auth", *(f"--{k}={v}" for k, v in options.items())],
            self.folder / f"{name}.log", CORES, has_session=False)  # Linux shares cores by session

    def living(self):
        return {name: one for name, one in self.daemons.items() if one.is_alive()}

    def place(self, name):
        return f"{self.names[name]}:{self.client_port}"

    def ctl(self, *arguments, places=None):
        places = places or ",".join(self.place(name) for name in self.living())
        done = subprocess.run(
            ["etcdctl", f"--cacert={self.ca}", f"--endpoints={places}", "-w", "json",
             *arguments], capture_output=True, text=True, timeout=60, check=False,
            env={"ETCDCTL_API": "3", "PATH": "/usr/bin:/bin"})
        return done.stdout if done.returncode == 0 else ""

    def status(self):
        """{name: what it says}; {} while one of them is silent."""
        rows = json.loads(self.ctl("endpoint", "status") or "[]")
        names = {f"{self.place(name)}": name for name in self.living()}
        return {names[row["Endpoint"]]: row["Status"] for row in rows}

    def wait_well(self):
        """Until all have the same leader, and nearly all that it has."""
        def is_well():
            rows = self.status().values()
            indexes = [row["raftIndex"] for row in rows]
            return (len(indexes) == NODES and len({row.get("leader") for row in rows}) == 1
                    and all(row.get("leader") for row in rows)
                    and max(indexes) - min(indexes) < 100)
        wait_for("etcd that is well", is_well, START_S)

    def leader_name(self):
        def found():
            return [name for name, row in self.status().items()
                    if row.get("leader") == row["header"]["member_id"]]
        return wait_for("leader of etcd", found, START_S)[0]

    def leader(self):
        return self.place(self.leader_name())

    def follower(self):
        leader = self.leader_name()
        return self.place(next(name for name in self.living() if name != leader))

    def pids(self):
        return [one.pid for one in self.living().values()]

    def done_count(self):
        """The key's version: how often it was put."""
        rows = json.loads(self.ctl("get", KEY.decode(), places=self.leader()) or "{}")
        return rows["kvs"][0]["version"] if rows.get("kvs") else 0

    def leading(self):
        name = self.leader_name()
        return self.daemons[name].process, lambda: self.revive(name)

    def revive(self, name):
        self.daemons[name].stop()
        self.start(name)
        self.wait_well()

    def close(self):
        for one in self.daemons.values():
            one.stop()


def version():
    """etcd's own word."""
    done = subprocess.run(["etcd", "--version"], capture_output=True, text=True, check=False)
    found = re.search(r"etcd Version: (\S+)", done.stdout)
    if not found:
        raise Failed("etcd is not installed: ./deploy/packages bench")
    return found.group(1)
