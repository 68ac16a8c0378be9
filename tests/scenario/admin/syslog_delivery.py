#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Audit records stay queued until the syslog server has confirmed them."""

import contextlib
import pathlib
import socket
import ssl
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect
from server import Server

LIMIT_S = 60


@case
def a_server_that_closes_first_gets_the_records_again():
    with contextlib.closing(Server()) as node, socket.create_server((node.address, 6514)) as server:
        tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
        tls.load_cert_chain(node.pki / "n1.pem", node.pki / "n1.key")
        tls.maximum_version = ssl.TLSVersion.TLSv1_2  # the server then ends the handshake
        server.settimeout(LIMIT_S)
        node.start().ctl(
            "syslog", "update", "--host", node.address, "--ca-certificate", node.pki / "ca.pem"
        )
        connection = server.accept()[0]
        # With the cork, the FIN leaves together with the end of the handshake.
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_CORK, 1)
        with tls.wrap_socket(connection, server_side=True) as first:
            first.shutdown(socket.SHUT_WR)
            with tls.wrap_socket(server.accept()[0], server_side=True) as second:
                records = second.recv(65536)
        expect(b"AuditSyslogService/Update" in records, records)


if __name__ == "__main__":
    sys.exit(cases.main())
