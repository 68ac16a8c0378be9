#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The node around its web services: ports, kinds of cluster, certificates, readiness for systemd,
and service without a quorum."""

import contextlib
import pathlib
import signal
import socket
import ssl
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from server import DOMAIN, Cluster, Server, make_certificate
from telephony.provisioning import (Axl, Telephony, add_app_user, findings, get_xml, im_servers,
                                    uds_url, web_session)
from tools.probe import listens


def wait_status(node, status):
    """Until the node has told systemd that it is ready, with this status."""
    notice = f"READY=1\nSTATUS={status}"
    wait_for(f"status {status!r}", lambda: notice in node.notified, 60)
    with node.notices_lock:
        del node.notified[: node.notified.index(notice) + 1]


@case
def ready_before_cluster_init():
    with contextlib.closing(Server()) as node, web_session(node) as session:
        node.spawn()
        wait_status(node, "waiting for presencectl cluster init or node join")
        expect(session.get(uds_url(node, "version"), timeout=60).status_code == 503)
        node.ctl("cluster", "init", "--domain", DOMAIN)  # at once: the admin socket listens
        wait_status(node, f"serving {DOMAIN}")
        expect(not listens(node.address, 6970), "plain HTTP is on by default")


@case
def ready_and_serving_without_a_quorum():
    with contextlib.closing(Cluster(3)) as cluster:
        first, *others = cluster.nodes
        first.add_users("erin")
        add_app_user(first, "axl", "axl")
        cluster.wait_well()
        for node in others:
            node.kill()
        wait_status(first, f"serving {DOMAIN}, no quorum")
        expect(im_servers(first, "erin") == [n.address for n in cluster.nodes])
        expect(Axl(first).getUser(userid="erin").findtext("user/userid") == "erin")
        first.kill()
        first.spawn()
        wait_status(first, "waiting for a quorum")
        for node in others:
            node.spawn()
        wait_status(first, f"serving {DOMAIN}")


@case
def a_taken_default_port_is_skipped():
    with contextlib.closing(Server()) as node, socket.create_server((node.address, 8443)):
        node.start()
        expect("port 8443 (listeners.services)" in findings(node, "ports")["ports.skipped"])
        expect("cannot open a default port" in node.log.read_text(), node.tail())
        node.stop()
        node.write_config("listeners:\n  services:\n    port: 8443\n")
        node.spawn()
        node.process.expect_end(1, 60)
        expect("port 8443" in node.tail(), node.tail())


@case
def a_telephony_node_serves_no_im():
    with (
        contextlib.closing(
            Telephony(extra="listeners:\n  profiles_http:\n    enabled: true\n")
        ) as node,
        contextlib.closing(Server(pki=node.pki)) as central,
        web_session(node) as session,
    ):
        node.start()
        ports = [p for p in (5222, 5223, 5275, 5443, 6970, 6972, 8443) if listens(node.address, p)]
        expect(ports == [6970, 6972, 8443], ports)
        soap = session.post(
            f"https://{node.address}:8443/EPASSoap/service", data="<a/>", timeout=60
        )
        expect(soap.status_code == 404, soap.status_code)
        node.ctl("ucservice", "add", "central", "--host", "im.example")
        node.ctl("profile", "add", "all", "--im-primary", "central", "--default")
        profile = get_xml(session, f"http://{node.address}:6970/SPDefault.cnf.xml")
        expect(profile.findtext("IMandPresence/Primary/Address") == "im.example")

        central.start_blank()
        token = node.insist("node", "token").stdout.strip()
        join = central.ctl("node", "join", node.address, "--token", "-", stdin=token, may_fail=True)
        expect(
            join.returncode == 1
            and "a central node cannot join a telephony cluster" in join.stderr,
            join.stderr,
        )
        with contextlib.closing(Telephony("t2", pki=node.pki)) as second:
            second.join(node)
            servers = get_xml(session, uds_url(second, "servers"))
            expect([s.text for s in servers] == [node.address, second.address])


@case
def certificates_are_reloaded():
    with contextlib.closing(Server().start()) as node:
        make_certificate(node.pki, node.name, "/CN=renewed", f"subjectAltName=IP:{node.address}")
        renewed = (node.pki / f"{node.name}.pem").read_text()
        node.process.send_signal(signal.SIGHUP)
        for port in (8443, 6972):
            wait_for(
                f"new certificate on {port}",
                lambda port=port: ssl.get_server_certificate((node.address, port)) == renewed,
                60,
            )


if __name__ == "__main__":
    sys.exit(cases.main())
