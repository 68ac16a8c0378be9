#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""`presencectl dns` and the checks of _cisco-uds._tcp against a real DNS server."""
import json
import pathlib
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect
from clusterwork import DEGRADED, OK, UNREACHABLE, USAGE, says
from server import DOMAIN, Server
from tools.dnsmasq import Dnsmasq

UDS = f"_cisco-uds._tcp.{DOMAIN}."
servers = []


def node():
    if not servers:
        servers.append(Server().start())
    return servers[0]


def on_node(records):
    with Dnsmasq(records) as dns:
        node().ctl("setting", "set", "dns.servers", dns.server)
        return node().ctl("check", "dns", "-o", "wide", may_fail=True)


def on_client(*arguments):
    """Without any node."""
    return subprocess.run([node().build / "presencectl", "dns", "check", *arguments], text=True,
                          capture_output=True, env={}, check=False)


@case
def a_cluster_without_uds_clients_needs_no_record():
    expect("_cisco-uds" not in node().ctl("dns").stdout)
    says(on_node([]), OK)


@case
def t22_srv_check():
    node().ctl("setting", "set", "oauth.enabled", "true")
    zone = node().ctl("dns").stdout.splitlines()
    expect(f"{UDS} 3600 IN SRV 10 10 8443 n1.{DOMAIN}." in zone, zone)
    says(on_node(zone), OK, f"n1.{DOMAIN} (priority 10, weight 10)")
    hosts = [f"n1.{DOMAIN}. 0 IN A {node().address}", f"other.{DOMAIN}. 0 IN A 127.0.0.9"]
    for record, warning in (
            (f"_cisco_uds._tcp.{DOMAIN}. 0 IN SRV 10 10 8443 n1.{DOMAIN}.", "with a hyphen"),
            (f"{UDS} 0 IN SRV 10 10 443 n1.{DOMAIN}.", "names port 443"),
            (f"{UDS} 0 IN SRV 10 10 8443 {node().address}", "an IP address"),
            (f"{UDS} 0 IN SRV 10 10 8443 gone.{DOMAIN}.", "has no address"),
            (f"{UDS} 0 IN SRV 10 10 8443 other.{DOMAIN}.", "not a node of this cluster")):
        says(on_node([*hosts, record]), DEGRADED, "WARN", warning)


@case
def t22_a_central_cluster_points_to_its_telephony_clusters():
    before = node().ctl("dns").stdout.splitlines()
    telephony = Server(name="t1", pki=node().pki)  # only its address is used
    try:
        node().ctl("domain", "add", "corp.test")
        node().ctl("telephony", "add", "Hub 1", "--address", telephony.address, "--axl-user", "axl",
                   "--axl-password-stdin", stdin="secret\n", may_fail=True)
        zone = node().ctl("dns").stdout.splitlines()
        for line in (f"_cisco-uds._tcp.corp.test. 3600 IN SRV 10 10 8443 hub-1.{DOMAIN}.",
                     f"hub-1.{DOMAIN}. 3600 IN A {telephony.address}"):
            expect(line in zone, line, zone)
        says(on_node(zone), OK)
        says(on_node(before), DEGRADED, "not a telephony cluster", "corp.test does not exist")
    finally:
        telephony.close()


@case
def t22_from_a_client_machine():
    with Dnsmasq([f"{UDS} 0 IN SRV 20 90 8443 b.{DOMAIN}.", f"{UDS} 0 IN SRV 10 0 8443 a.{DOMAIN}.",
                  f"a.{DOMAIN}. 0 IN A 127.0.0.8", f"b.{DOMAIN}. 0 IN AAAA ::1"]) as dns:
        says(on_client(DOMAIN, "--server", dns.server), OK,
             f"a.{DOMAIN} (priority 10, weight 0), then b.{DOMAIN}", "lowest priority first")
        says(on_client(DOMAIN, "--server", dns.server, "--expect", "0:0::1"), OK)
        wrong = on_client(DOMAIN, "--server", dns.server, "--expect", "127.0.0.7", "-o", "json")
        expect(wrong.returncode == DEGRADED and
               json.loads(wrong.stdout)["findings"][0]["state"] == "WARN", wrong.stdout)
    says(on_client(DOMAIN, "--server", dns.server), UNREACHABLE, "no DNS server answers")
    says(on_client(DOMAIN, "--server", "nonsense"), USAGE, "malformed")


if __name__ == "__main__":
    sys.exit(cases.main(lambda: [server.close() for server in servers]))
