# SPDX-License-Identifier: Apache-2.0
"""A private HAProxy, on a loopback address or in a namespace of network.py."""

import contextlib
import re
import shutil
import socket
import subprocess

from cases import expect, wait_for
from server import ROOT, make_certificate


def make_bundle(pki, name, names):
    """A certificate and its key in one file, as HAProxy wants them."""
    make_certificate(pki, name, f"/CN={name}", f"subjectAltName={names}", days=90)
    bundle = pki / f"{name}-bundle.pem"
    bundle.write_text((pki / f"{name}.pem").read_text() + (pki / f"{name}.key").read_text())
    return bundle


def write_example(name, values, folder):
    """Copies a file of deploy/examples, with its example values replaced."""
    pattern = "|".join(map(re.escape, values))
    text = (ROOT / "deploy/examples" / name).read_text()
    (folder / name).write_text(re.sub(pattern, lambda match: str(values[match[0]]), text))
    return folder / name


class Haproxy:
    command = ("haproxy", "-db", "-f")

    def __init__(self, config_file, address, port, network=None):
        self.network = network
        place = network.inside(address) if network else []
        name, *options = self.command
        program = shutil.which(name) or shutil.which(name, path="/usr/sbin")
        expect(program, f"no {name}: run ./deploy/packages test")
        self.log = config_file.with_suffix(".log")
        with open(self.log, "w") as log:
            self.process = subprocess.Popen(
                [*place, program, *options, config_file], stdout=log, stderr=log
            )
        wait_for(name, lambda: self.listens(address, port), 60)

    def listens(self, address, port):
        expect(self.process.poll() is None, self.command[0], "ended:", self.log.read_text())
        with self.network.among_clients() if self.network else contextlib.nullcontext():
            probe = socket.socket()
        with probe:
            return probe.connect_ex((address, port)) == 0

    def close(self):
        self.process.terminate()
        self.process.wait()
