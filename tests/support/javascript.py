# SPDX-License-Identifier: Apache-2.0
"""Clients in JavaScript: a library from npm, kept in build/tests, and a program around it that writes
what happens as lines of JSON and obeys words."""
import json
import os
import shutil
import subprocess
import threading

from cases import Skip, expect, wait_for
from server import DOMAIN, PASSWORD, ROOT
from tools.folder_lock import locked_folder


def library(name, *packages):
    """The folder with these packages; installed when they are not there in these versions."""
    folder = ROOT / "build/tests" / name
    if not shutil.which("npm"):
        raise Skip("install Node.js: ./deploy/packages test")
    with locked_folder(folder):
        stamp, wanted = folder / "installed", " ".join(packages)
        if not stamp.exists() or stamp.read_text() != wanted:
            (folder / "package.json").write_text("{}")
            done = subprocess.run(["npm", "install", "--no-audit", "--no-fund", *packages],
                                  cwd=folder, text=True, capture_output=True, timeout=300,
                                  check=False)
            if done.returncode:
                raise Skip(f"npm install {packages[0]}: {done.stderr.strip().splitlines()[-1:]}")
            stamp.write_text(wanted)
    return folder


def page_url(server, scheme, path=None):
    """Where web pages talk to it: by BOSH (https), or over a WebSocket (wss)."""
    paths = {"https": "/http-bind", "wss": "/xmpp-websocket"}
    return f"{scheme}://{server.address}:5443{path or paths[scheme]}"


class Program:
    """One client. service: the address it is given; name: as the library wants it."""

    def __init__(self, script, folder, server, service, user, name=None):
        self.user, self.seen = user, []
        self.process = subprocess.Popen(
            ["node", str(script), str(folder), service, DOMAIN,
             name or user, PASSWORD.format(user)], text=True, stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            env={**os.environ, "NODE_EXTRA_CA_CERTS": str(server.pki / "ca.pem")})
        threading.Thread(target=self.read, daemon=True).start()

    def read(self):
        for line in self.process.stdout:
            if line.startswith('["'):  # else it is the library's own talk
                self.seen.append(tuple(json.loads(line)))

    def tell(self, *words):
        self.process.stdin.write(" ".join(words) + "\n")
        self.process.stdin.flush()

    def wait(self, what, limit_s=60):
        """The text of the next event of a kind; it is taken out."""
        row = wait_for(f"{what} in {self.seen}",
                       lambda: next((r for r in self.seen if r[0] == what), None), limit_s)
        self.seen.remove(row)
        return row[1]

    def close(self):
        self.tell("stop")
        expect(self.process.wait(20) == 0, "it ended with", self.process.returncode)
