# SPDX-License-Identifier: Apache-2.0
"""Real SIP clients for tests: a program with a home folder and a log, and baresip."""

import json
import os
import pathlib
import shutil
import socket
import subprocess
import tempfile

from cases import wait_for
from server import DOMAIN, free_address
from sip.agent import SIP_PASSWORD

LIMIT_S = 40


class Client:
    """A program with a home folder and a log. address: its own."""

    def __init__(
        self, user, contact, first_hop, transport, *, password=None, domain=DOMAIN, address=None
    ):
        self.password, self.domain = password or SIP_PASSWORD.format(user), domain
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="sip-client-"))
        self.address, self.contact = address or free_address(), f"sip:{contact}@{domain}"
        port = 5061 if transport == "tls" else 5060
        command = self.configure(user, f"sip:{first_hop}:{port};transport={transport}", transport)
        with open(self.folder / "log", "wb") as log:
            self.process = subprocess.Popen(
                ["stdbuf", "-oL", *command],
                stdin=subprocess.PIPE,
                stdout=log,
                stderr=log,
                env={**os.environ, "HOME": str(self.folder)},
            )

    def output(self):
        return (self.folder / "log").read_text(errors="replace")

    def expect(self, what, condition):
        try:
            return wait_for(what, condition, LIMIT_S)
        except AssertionError as failure:
            raise AssertionError(f"{failure}\n{self.output()[-3000:]}") from None

    def has_message(self, text):
        return text in self.output()

    def close(self):
        self.process.kill()
        self.process.wait()
        shutil.rmtree(self.folder)


class Baresip(Client):
    def configure(self, user, outbound, _):
        modules = (
            "module stdio",
            "module g711",
            "module_tmp account",
            "module_app contact",
            "module_app menu",
            "module_app presence",
            "module_app ctrl_tcp",
        )
        (self.folder / "config").write_text(
            f"sip_listen {self.address}:5080\nctrl_tcp_listen {self.address}:4444\n"
            f"dns_server {self.address}:5353\nmodule_path /usr/lib/baresip/modules\n"
            + "".join(f"{module}.so\n" for module in modules)
        )
        (self.folder / "accounts").write_text(
            f'<sip:{user}@{self.domain}>;auth_pass={self.password};outbound="{outbound}";'
            "pubint=600\n"
        )
        (self.folder / "contacts").write_text(f"<{self.contact}>;presence=p2p\n")
        return ["baresip", "-4", "-f", self.folder]

    def command(self, name, parameter=""):
        """JSON in a netstring."""
        request = json.dumps({"command": name, "params": parameter}).encode()
        with (
            socket.create_connection((self.address, 4444), LIMIT_S) as line,
            line.makefile("rb") as lines,
        ):
            line.sendall(b"%d:%s," % (len(request), request))
            while True:
                size = b"".join(iter(lambda: lines.read(1) or b":", b":"))
                answer = json.loads(lines.read(int(size) + 1)[:-1])
                if answer.get("response"):
                    return answer["data"]

    def go_online(self):
        self.expect("registration", lambda: "200 OK" in self.output())
        self.command("presence_online")

    def sees_online(self):
        return "Online" in self.command("contacts")

    def say(self, text):
        self.command("message", text)

    def quit(self):
        self.process.terminate()
