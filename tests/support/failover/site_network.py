# SPDX-License-Identifier: Apache-2.0
"""Data centres for tests. Each site is a bridge of network.py's namespaces, and one wire joins each
pair of sites. vde-wirefilter gives the wires their delay and loss; it needs no kernel module.

    network = SiteNetwork("abw", round_trip_ms=80, loss_percent=1)
    cluster = Cluster(0, network=network)
    cluster.add("a1", extra="site: a\\n")        the first letter of a name is the node's site
    network.cut_site("a")                       and back: network.heal()

Clients reach every site directly, without delay or loss, so a measured latency is the cluster's.
"""
import itertools
import shutil
import subprocess
import tempfile
from pathlib import Path

from cases import Skip, wait_for
from network import FOLDER, Network, run


class SiteNetwork(Network):
    """With mbit_s, a wire carries that many Mbit/s each way, and queues one round trip of them."""

    def __init__(self, sites, round_trip_ms=0, loss_percent=0, mbit_s=0):
        self.sites, self.filters = {}, []  # sites: the site of each node's address
        self.filter_options = []
        if round_trip_ms or loss_percent or mbit_s:
            if not shutil.which("wirefilter"):
                raise Skip("apt install vde-wirefilter")
            self.filter_options = ["-d", str(round_trip_ms / 2), "-l", str(loss_percent)]
        if mbit_s:
            rate = mbit_s * 125000
            self.filter_options += ["-b", str(rate), "-c",
                                    str(rate * max(round_trip_ms, 10) * 3 // 2000)]
        self.folder = tempfile.TemporaryDirectory(prefix="presenced-wires-")
        super().__init__()
        try:
            for site in sites:
                self.ip("link", "add", f"site-{site}", "up", "type", "bridge")
                self.cable(f"hub-{site}", f"{site}-hub")
                self.plug(f"hub-{site}", "hub")
                self.plug(f"{site}-hub", f"site-{site}")
            for one, other in itertools.combinations(sites, 2):
                self.wire(one, other)
        except BaseException:
            self.close()
            raise

    def ip(self, *command):
        return run("ip", "-netns", self.bridge, *command)

    def cable(self, one_end, other_end):
        self.ip("link", "add", one_end, "type", "veth", "peer", "name", other_end)

    def plug(self, port, bridge):
        """A bridge forwards nothing between isolated ports, so there is no loop and no detour."""
        self.ip("link", "set", port, "master", bridge)
        self.ip("link", "set", port, "type", "bridge_slave", "isolated", "on")
        self.ip("link", "set", port, "txqueuelen", "10000", "up")

    def wire(self, one, other):
        ends = [f"{one}-{other}", f"{other}-{one}"]
        if self.filter_options:
            # A colon separates wirefilter's two plugs, so each plug's URL is in a file.
            for end in ends:
                Path(self.folder.name, end).write_text(f"tap://{end}\n")
            self.filters.append(subprocess.Popen(
                ["nsenter", f"--net={FOLDER / self.bridge}", "wirefilter", "-v",
                 ":".join(f"{self.folder.name}/{end}" for end in ends), *self.filter_options],
                stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
            wait_for("the wire's ends",
                     lambda: all(f" {end}: " in self.ip("link", "show") for end in ends))
        else:
            self.cable(*ends)
        self.plug(ends[0], f"site-{one}")
        self.plug(ends[1], f"site-{other}")

    def join(self, name):
        address = super().join(name)
        if name != "clients":
            self.sites[address] = name[0]
            self.ip("link", "set", f"to{len(self.places)}", "master", f"site-{name[0]}")
        return address

    def cut_site(self, site, from_clients=True):
        """Packets between the site and the other sites are lost, and those of clients too."""
        inside = [address for address in self.places if self.sites.get(address) == site]
        outside = [address for address in self.places if address not in inside
                   and (from_clients or address in self.sites)]
        for targets, sources in ((inside, outside), (outside, inside)):
            for target in targets:
                self.cut_way(", ".join(sources), target)

    def close(self):
        super().close()
        for process in self.filters:
            process.stdin.close()
            process.wait()
        self.folder.cleanup()
