# SPDX-License-Identifier: Apache-2.0
"""What the example company has before it installs presenced: a network with the manual's
addresses, machines, a CA, and DNS and LDAP servers. No route leaves that network."""

import contextlib
import os
import shutil
import tempfile
from pathlib import Path

from company import company_staff
from company.company_machine import Machine
from network import Network
from server import make_authority, openssl
from tools.dnsmasq import Dnsmasq
from tools.haproxy import Haproxy
from users.slapd import Slapd

INSIDE, OUTSIDE = "192.0.2.", "203.0.113."
PUBLIC_ADDRESS = f"{OUTSIDE}10"  # of the edge proxy and the load balancer
EU_PUBLIC_ADDRESS = f"{OUTSIDE}11"
ADDRESSES = {
    **{name: f"{INSIDE}{number}" for name, number in {
        "edge": 5, "im1": 11, "im2": 12, "im3": 13, "t1": 21, "t2": 22, "t3": 24, "t4": 25,
        "eu1": 41, "ldap1": 50, "ldap2": 50, "dns": 53, "www": 80, "partner": 90, "you": 100,
        "turn": 60, "w1": 31, "keycloak": 70,
    }.items()},
    "publicdns": f"{OUTSIDE}53", "outside": f"{OUTSIDE}100",
}


def host(name):
    return f"{name}.dc.example.com"


def a_record(name, address):
    return f"{name}. 300 IN A {address}"


class Site:
    """Whatever it starts ends with the ExitStack."""

    def __init__(self, stack):
        self.stack, self.machines, self.dns_servers = stack, {}, {}
        self.folder = Path(tempfile.mkdtemp(prefix="presenced-company-"))
        self.folder.chmod(0o711)
        if not os.environ.get("PRESENCED_KEEP"):
            stack.callback(shutil.rmtree, self.folder)
        self.network = self.keep(Network())
        self.pki = self.folder / "pki"
        make_authority(self.pki, days=365)
        self.ca = self.pki / "ca.pem"
        self.zones = {"dns": set(), "publicdns": set()}
        self.publish(a_record(host(name), address) for name, address in ADDRESSES.items())

    def keep(self, thing):
        return self.stack.enter_context(contextlib.closing(thing))

    def machine(self, name, kind=Machine):
        """Creates it on first use. A machine outside cannot reach those inside."""
        if name not in self.machines:
            is_inside = ADDRESSES[name].startswith(INSIDE)
            new = self.machines[name] = self.keep(kind(
                self.network, self.folder, name, ADDRESSES[name],
                ADDRESSES["dns" if is_inside else "publicdns"]))
            shutil.copy(self.ca, new.folder)
            if name == "edge":
                new.run(f"ip address add {PUBLIC_ADDRESS}/24 dev eth0\n"
                        f"ip address add {EU_PUBLIC_ADDRESS}/24 dev eth0")
            elif is_inside:
                new.run(f"ip route add {PUBLIC_ADDRESS}/31 dev eth0")
            if kind is Machine:  # a node gets its CAs from the manual's commands
                new.trust(self.ca)
        return self.machines[name]

    def sign(self, request):
        """Saves the certificate beside its request."""
        openssl("x509", "-req", "-in", request, "-CA", self.ca, "-CAkey", self.pki / "ca.key",
                "-copy_extensions", "copy", "-days", 90, "-out", request.with_suffix(".pem"))

    def publish(self, records, server="dns"):
        """Adds lines of a zone file to the server inside, or to "publicdns"."""
        machine = self.machine(server)
        self.zones[server].update(records)
        if server in self.dns_servers:
            self.dns_servers[server].close()
        with machine.entered():
            self.dns_servers[server] = self.keep(
                Dnsmasq(sorted(self.zones[server]), machine.address, 53))

    def start_directory(self, people):
        """One OpenLDAP server has both host names."""
        with self.machine("ldap1").entered():
            return self.keep(Slapd(company_staff.entries(people), self.pki,
                                   suffix=company_staff.SUFFIX,
                                   hosts=(host("ldap1"), host("ldap2")))).start()

    def start_haproxy(self, name, config, address, port):
        machine = self.machine(name)
        file = machine.folder / f"haproxy-{port}.cfg"
        file.write_text(config)
        machine.path("/etc/haproxy").mkdir(exist_ok=True)
        shutil.copy(self.ca, machine.path("/etc/haproxy/inside-ca.pem"))
        with machine.entered():
            return self.keep(Haproxy(file, address, port))

    def start_web_server(self, nodes_by_domain):
        """Serves https://DOMAIN by forwarding to the nodes, for host-meta (XEP-0156)."""
        lines = ["defaults", "timeout connect 3s", "timeout client 1m", "timeout server 1m",
                 "option redispatch 1", "frontend domains", "bind :443",
                 "tcp-request inspect-delay 5s",
                 "tcp-request content accept if { req.ssl_hello_type 1 }",
                 "use_backend %[req.ssl_sni]"]
        for domain, nodes in nodes_by_domain.items():
            lines += [f"backend {domain}", *(f"server {n} {ADDRESSES[n]}:5443" for n in nodes)]
        self.start_haproxy("www", "\n".join(lines) + "\n", ADDRESSES["www"], 443)
        self.publish(a_record(domain, ADDRESSES["www"]) for domain in nodes_by_domain)
