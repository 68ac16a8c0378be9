# SPDX-License-Identifier: Apache-2.0
"""A private dnsmasq, by default on a loopback address, which forwards nothing."""
import shutil
import subprocess

import dns.exception
import dns.message
import dns.query
from cases import Skip, wait_for
from server import free_address

PORT = 5353


class Dnsmasq:
    """records: lines of a zone as `presencectl dns` prints them."""

    def __init__(self, records, address=None, port=PORT):
        program = shutil.which("dnsmasq") or shutil.which("dnsmasq", path="/usr/sbin")
        if not program:
            raise Skip("apt install dnsmasq-base")
        self.address, self.port = address or free_address(), port
        self.server = f"{self.address}:{port}"
        options = []
        for name, _, _, kind, *value in (line.split() for line in records):
            if kind == "SRV":
                options.append(f"--srv-host={name},{value[3]},{value[2]},{value[0]},{value[1]}")
            else:
                options.append(f"--host-record={name},{value[0]}")
        self.process = subprocess.Popen(
            [program, "--keep-in-foreground", "--conf-file=/dev/null", "--no-resolv", "--no-hosts",
             "--pid-file=", "--local=/#/", "--bind-interfaces", f"--port={port}",
             f"--listen-address={self.address}", *options])
        wait_for("dnsmasq", self.answers, 60)

    def answers(self):
        try:
            return dns.query.udp(dns.message.make_query("test", "A"), self.address, 0.1, self.port)
        except (dns.exception.Timeout, OSError):
            return None

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def close(self):
        self.process.terminate()
        self.process.wait()
