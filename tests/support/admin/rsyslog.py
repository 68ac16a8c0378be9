# SPDX-License-Identifier: Apache-2.0
"""Debian's rsyslog with TLS, on a loopback address."""

import socket
import subprocess

from cases import wait_for
from server import free_address, make_certificate


class Rsyslog:
    """Takes only clients with a certificate of the test CA."""

    def __init__(self, pki, folder):
        self.address, self.folder, self.process = free_address(), folder, None
        make_certificate(
            pki, "syslog", "/CN=syslog", f"subjectAltName=IP:{self.address}"
        )
        make_certificate(pki, "sender", "/CN=sender", "extendedKeyUsage=clientAuth")
        (folder / "received").touch()
        (folder / "rsyslog.conf").write_text(f"""
            global(workDirectory="{folder}" defaultNetstreamDriverCAFile="{pki}/ca.pem"
                   defaultNetstreamDriverCertFile="{pki}/syslog.pem"
                   defaultNetstreamDriverKeyFile="{pki}/syslog.key")
            module(load="imtcp" streamDriver.name="ossl" streamDriver.mode="1"
                   streamDriver.authMode="x509/certvalid")
            input(type="imtcp" address="{self.address}" port="6514" ruleset="audit")
            template(name="fields" type="string"
                     string="%protocol-version% %pri% %hostname% %app-name% %msgid% %msg%\\n")
            ruleset(name="audit") {{
                action(type="omfile" file="{folder}/received" template="fields")
            }}
            action(type="omfile" file="{folder}/rsyslog.log")
            """)

    def start(self):
        self.process = subprocess.Popen(
            [
                "/usr/sbin/rsyslogd",
                "-n",
                "-f",
                self.folder / "rsyslog.conf",
                "-i",
                self.folder / "rsyslog.pid",
            ],
            stderr=subprocess.DEVNULL,
        )

        def listens():
            with socket.socket() as probe:
                return probe.connect_ex((self.address, 6514)) == 0

        wait_for("rsyslog", listens, 60)

    def received(self, text):
        return [
            line
            for line in (self.folder / "received").read_text().splitlines()
            if text in line
        ]

    def close(self):
        if self.process:
            self.process.kill()
            self.process.wait()
