# SPDX-License-Identifier: Apache-2.0
"""A network whose nodes have host names and can be renumbered. Each node runs in a mount namespace
with the network's own hosts file, nsswitch.conf and resolv.conf.

    site = NamedCluster()
    one = site.add("n1")                       known as n1.dc.im.test
    two = site.add("n2", host=None)            known by its IP address only
    site.renumber({one: two.address, two: site.network.new_address()})
"""
import json
import shutil
import socket
import tempfile
from pathlib import Path

from cases import wait_for
from network import NET, Network
from server import DOMAIN, Cluster, make_certificate

LIMIT_S = 120
FILES = ("hosts", "nsswitch.conf", "resolv.conf")


class NamedNetwork(Network):
    def __init__(self):
        self.etc = Path(tempfile.mkdtemp(prefix="presenced-etc-"))
        self.records, self.last_number, self.silent_server = {}, 99, None
        super().__init__()
        self.client_address = next(iter(self.places))
        self.write("resolv.conf", f"nameserver {self.client_address}\n"
                                  "options timeout:4 attempts:1\n")
        self.write("nsswitch.conf", "hosts: files\n")
        self.publish()

    def write(self, name, text):
        """In place and in one write, because the file is mounted and being read."""
        (self.etc / name).touch()
        with open(self.etc / name, "r+") as file:
            file.write(text.ljust(3000, "\n"))

    def publish(self, **records):
        """Sets the addresses of host names; an empty list removes the name."""
        self.records.update(records)
        self.write("hosts", "127.0.0.1 localhost\n" + "".join(
            f"{address} {host}\n" for host, all_ in self.records.items() for address in all_))

    def slow_down_resolver(self):
        """Names that the hosts file lacks go to a name server that never answers."""
        with self.among_clients():
            self.silent_server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.silent_server.bind((self.client_address, 53))
        self.write("nsswitch.conf", "hosts: files dns\n")

    def inside(self, address):
        mounts = "".join(f"mount --bind {self.etc}/{name} /etc/{name}; " for name in FILES)
        return [*super().inside(address), "unshare", "--mount", "sh", "-ec",
                mounts + 'exec "$@"', "sh"]

    def new_address(self):
        """One that no node has, from a range of 100."""
        while True:
            self.last_number = 100 + (self.last_number + 1) % 100
            if f"{NET}{self.last_number}" not in self.places:
                return f"{NET}{self.last_number}"

    def renumber(self, changes):
        """changes: each old address and its new one, which may be another's old one."""
        places = {old: self.places.pop(old) for old in changes}
        for old, place in places.items():
            self.at(place, "ip", "address", "delete", f"{old}/24", "dev", "eth0")
        for old, place in places.items():
            self.at(place, "ip", "address", "add", f"{changes[old]}/24", "dev", "eth0")
            self.places[changes[old]] = place
        for place in self.places.values():  # as gratuitous ARP would
            self.at(place, "ip", "neighbour", "flush", "all")

    def add_ipv6(self, address):
        ipv6 = f"fd77::{address.rpartition('.')[2]}"
        self.at(self.places[address], "ip", "address", "add", f"{ipv6}/64", "dev", "eth0", "nodad")
        return ipv6

    def add_nat(self, address):
        """Returns a public address that is translated to this one, but not for its own node."""
        public = f"10.88.0.{address.rpartition('.')[2]}"
        self.at(self.places[address], "nft", "-f", "-", stdin=f"""table ip nat {{
            chain arriving {{
                type nat hook prerouting priority -100
                ip daddr {public} dnat to {address}
            }}
        }}""")
        for other, place in self.places.items():
            if other != address:
                self.at(place, "ip", "route", "add", public, "via", address)
        return public

    def close(self):
        if self.silent_server:
            self.silent_server.close()
        super().close()
        shutil.rmtree(self.etc, ignore_errors=True)


class NamedCluster(Cluster):
    """Its nodes have `host` (or None), `listen` and `seeds`, which configure() writes."""

    def __init__(self):
        self.network = NamedNetwork()
        super().__init__(0, network=self.network)

    def fresh(self, name=None, host="", listen=None, **options):
        node = super().fresh(name, **options)
        node.host = f"{node.name}.dc.{DOMAIN}" if host == "" else host
        node.listen, node.seeds = listen, []
        if node.host:
            make_certificate(node.pki, node.name, f"/CN={node.name}",
                             f"subjectAltName=DNS:{DOMAIN},DNS:upload.{DOMAIN},DNS:{node.host}")
        self.configure(node)
        return node

    def configure(self, node):
        node.write_config("limits: {workers: 1}\n" +
                          (f'listen: "{node.listen}"\n' if node.listen else "") +
                          (f"seeds: {json.dumps(node.seeds)}\n" if node.seeds else ""))
        if node.host:
            self.network.publish(**{node.host: [node.address]})
            node.config.write_text(node.config.read_text().replace(
                f'addresses: ["{node.address}"]', f'addresses: ["{node.host}"]'))

    def renumber(self, changes):
        """changes: nodes and their new addresses. Names and node files follow."""
        self.network.renumber({node.address: new for node, new in changes.items()})
        for node, new in changes.items():
            node.address = new
            self.configure(node)

    @staticmethod
    def stop(nodes):
        for node in nodes:
            node.begin_stop()
        for node in nodes:
            node.stop()

    @staticmethod
    def rows(node):
        listed = node.ctl("node", "list", "-o", "json", may_fail=True).stdout
        return {row["name"]: row for row in json.loads(listed or "{}").get("nodes", [])}

    def wait_settled(self):
        """Until there is a quorum, every link is up, and each node has everybody's address."""
        self.wait_well(LIMIT_S)
        for node in self.living():
            wait_for(f"current addresses at {node.name}", lambda at=node: all(
                other.address in self.rows(at).get(other.name, {}).get("addresses", [])
                for other in self.living()), LIMIT_S)

    def wait_names_stored(self):
        for node in self.living():
            wait_for(f"host names in the cache of {node.name}", lambda at=node: all(
                other.host in (at.folder / "data/cluster/peers").read_text()
                for other in self.nodes if other.host and other is not at), LIMIT_S)

    def close(self):
        try:
            super().close()
        finally:
            self.network.close()
