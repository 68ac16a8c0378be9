# SPDX-License-Identifier: Apache-2.0
"""A network of our own, for a cluster whose links can be cut: each node is in a network namespace,
a bridge joins them, and nftables drops what a cut would. Nobody outside can reach it: clients get
their sockets from a namespace of it, too.

    network = Network()
    cluster = Cluster(3, network=network)
    network.cut(one.address, two.address)       and back: network.heal()

Namespaces carry the number of the process that made them. What a killed one left is removed, with
the programs in it, when the next begins.
"""
import ctypes
import os
import re
import shutil
import signal
import socket
import subprocess
from contextlib import contextmanager
from pathlib import Path

from cases import Skip, Unsupported

NET = "10.77.0."
FOLDER = Path("/run/netns")
CLONE_NEWNET = 0x40000000
libc = ctypes.CDLL(None, use_errno=True)
# What comes from these addresses does not arrive.
RULES = """table inet cuts {
    set from { type ipv4_addr; }
    set callers { type ipv4_addr; }
    set data_from { type ipv4_addr; }
    chain arriving {
        type filter hook input priority 0
        ip saddr @from drop
        ip saddr @callers tcp dport 7500 drop
        ip saddr @data_from tcp flags & psh == psh drop
    }
}"""


def run(*command, stdin=None):
    done = subprocess.run(command, input=stdin, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise OSError(f"{' '.join(command)}: {done.stderr.strip()}")
    return done.stdout


def remove(name):
    """A namespace and every program in it."""
    for pid in run("ip", "netns", "pids", name).split():
        try:
            os.kill(int(pid), signal.SIGKILL)
        except ProcessLookupError:
            pass
    run("ip", "netns", "delete", name)


def sweep():
    """Removes what processes left that are no more."""
    for path in FOLDER.glob("presenced-*") if FOLDER.exists() else ():
        made_by = re.fullmatch(r"presenced-(\d+)-\w+", path.name)
        if made_by and not Path(f"/proc/{made_by.group(1)}").exists():
            try:
                remove(path.name)
            except OSError:
                if path.exists():  # else somebody else was faster
                    raise


class Network:
    """Raises Skip where the machine has no such thing to give."""

    def __init__(self):
        self.places = {}  # address: namespace
        try:
            sweep()
            self.bridge = self.make("bridge")
            self.at(self.bridge, "ip", "link", "add", "hub", "type", "bridge")
            self.at(self.bridge, "ip", "link", "set", "hub", "up")
            self.clients = self.places[self.join("clients")]
        except OSError as why:
            self.close()
            if shutil.which("ip") and shutil.which("nft"):
                raise Unsupported(f"it needs root, and network namespaces: {why}") from None
            raise Skip("apt install iproute2 nftables") from None

    @staticmethod
    def make(name):
        name = f"presenced-{os.getpid()}-{name}"
        run("ip", "netns", "add", name)
        run("ip", "-netns", name, "link", "set", "lo", "up")
        return name

    @staticmethod
    def at(place, *command, stdin=None):
        return run("ip", "netns", "exec", place, *command, stdin=stdin)

    def join(self, name, address=None):
        """A new namespace on the bridge; returns its address."""
        number = len(self.places) + 1
        place, address = self.make(name), address or f"{NET}{number}"
        run("ip", "-netns", self.bridge, "link", "add", f"to{number}", "type", "veth", "peer",
            "name", "eth0", "netns", place)
        run("ip", "-netns", self.bridge, "link", "set", f"to{number}", "master", "hub", "up")
        run("ip", "-netns", place, "address", "add", f"{address}/24", "dev", "eth0")
        run("ip", "-netns", place, "link", "set", "eth0", "up")
        self.at(place, "nft", "-f", "-", stdin=RULES)
        self.places[address] = place
        return address

    def inside(self, address):
        """Begins a command line that runs in the namespace of an address."""
        return ["nsenter", f"--net={FOLDER / self.places[address]}"]

    def connect(self, address, port, limit_s):
        """What a client does: a TCP connection from within."""
        with self.among_clients():
            connection = socket.socket()
        connection.settimeout(limit_s)
        try:
            connection.connect((address, port))
        except OSError:
            connection.close()
            raise
        return connection

    @contextmanager
    def among_clients(self):
        """Sockets that this thread makes meanwhile belong there."""
        with open("/proc/thread-self/ns/net") as home, open(FOLDER / self.clients) as there:
            self.enter(there)
            try:
                yield
            finally:
                self.enter(home)

    @staticmethod
    def enter(namespace):
        if libc.setns(namespace.fileno(), CLONE_NEWNET) != 0:
            raise OSError(ctypes.get_errno(), "setns")

    # ---- Cuts: nothing is refused, packets just do not arrive

    def cut_way(self, source, target):
        """What goes from source to target is lost; the other way it arrives."""
        self.at(self.places[target], "nft", "add", "element", "inet", "cuts", "from",
                f"{{ {source} }}")

    def cut_data(self, source, target):
        """Like cut_way(), but TCP's acknowledgements arrive, so that target can go on sending."""
        self.at(self.places[target], "nft", "add", "element", "inet", "cuts", "data_from",
                f"{{ {source} }}")

    def block_link_port(self, source, target):
        """source cannot reach the link port of target. Connections the other way still work."""
        self.at(self.places[target], "nft", "add", "element", "inet", "cuts", "callers",
                f"{{ {source} }}")

    def cut(self, one, other):
        self.cut_way(one, other)
        self.cut_way(other, one)

    def isolate(self, address, others):
        for other in others:
            if other != address:
                self.cut(address, other)

    def heal(self):
        """Everybody reaches everybody."""
        for place in self.places.values():
            self.at(place, "nft", "; ".join(f"flush set inet cuts {name}"
                                            for name in ("from", "callers", "data_from")))

    def close(self):
        """Ends the namespaces and whatever still runs in them."""
        for path in FOLDER.glob(f"presenced-{os.getpid()}-*") if FOLDER.exists() else ():
            remove(path.name)
        self.places = {}
