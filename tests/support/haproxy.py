# SPDX-License-Identifier: Apache-2.0
"""A private HAProxy on a loopback address."""

import shutil
import socket
import subprocess

from cases import expect, wait_for
from server import make_certificate


def make_bundle(pki, name, names):
    """A certificate and its key in one file, as HAProxy wants them."""
    make_certificate(pki, name, f"/CN={name}", f"subjectAltName={names}")
    bundle = pki / f"{name}-bundle.pem"
    bundle.write_text((pki / f"{name}.pem").read_text() + (pki / f"{name}.key").read_text())
    return bundle


class Haproxy:
    def __init__(self, config_file, address, port):
        program = shutil.which("haproxy") or shutil.which("haproxy", path="/usr/sbin")
        expect(program, "no HAProxy: run ./deploy/packages test")
        self.log = config_file.with_suffix(".log")
        with open(self.log, "w") as log:
            self.process = subprocess.Popen(
                [program, "-db", "-f", config_file], stdout=log, stderr=log
            )
        wait_for("HAProxy", lambda: self.listens(address, port), 60)

    def listens(self, address, port):
        expect(self.process.poll() is None, "HAProxy ended:", self.log.read_text())
        with socket.socket() as probe:
            return probe.connect_ex((address, port)) == 0

    def close(self):
        self.process.terminate()
        self.process.wait()
