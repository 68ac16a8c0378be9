#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The trial of docs/start/jabber.md, with a client in another network namespace."""

import contextlib
import json
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import Skip, case, expect
from login import jabber
from network import Network
from server import ROOT
from tools.folder_lock import locked_folder
from tools.manual import commands

HOST, PAGE = "trial.example.com", "start/jabber.md#"


class Trial:
    def __init__(self, network, pki):
        self.network, self.pki, self.address = network, pki, network.join("trial")

    def connect(self, port, limit_s):
        return self.network.connect(self.address, port, limit_s)

    def shell(self, command, code=0):
        done = subprocess.run(
            [*self.network.inside(self.address), "bash", "-c", command],
            cwd=ROOT, text=True, capture_output=True, timeout=1200, check=False,
        )  # fmt: skip
        expect(done.returncode == code, command, done.returncode, done.stdout, done.stderr)
        return done.stdout + done.stderr


def try_login(trial, printed):
    def offered(label):
        return re.search(rf"(?m)^  {label} +(.*)", printed)[1]

    passwords = dict(re.findall(rf"(\w+)@{HOST} +(\w{{16}})", printed))
    expect(len(set(passwords.values())) == 3, printed)
    shutil.copy(re.search(r"trusted root: +(\S+)", printed)[1], trial.pki / "ca.pem")
    trial.shell(offered("Before"))
    jabber.log_in(trial, HOST, "alice", passwords["alice"]).leave()
    summary = trial.shell(offered("After"))
    expect(all(f"{protocol} {name}:" in summary for protocol, name in jabber.UNKNOWN), summary)
    shown = json.loads(trial.shell("./deploy/demo ctl capture show -o json"))
    expect(jabber.problems(shown) == jabber.UNKNOWN and shown["steps"][-1] == jabber.LAST_STEP)
    path = trial.pki / "capture.jsonl"
    trial.shell(offered("To send").replace("capture.jsonl", str(path)))
    replayed = subprocess.run([ROOT / "tests/replay", path], capture_output=True, check=False)
    expect(replayed.returncode == 0 and b", 0 with another" in replayed.stdout, replayed)
    return passwords


def expect_named_ports(trial, printed):
    """The node listens beyond loopback on exactly the ports that the instructions name."""
    named = set(re.findall(r"\d+", re.search("on the TCP ports (.*)", printed)[1]))
    addresses = [line.split()[4] for line in trial.shell("ss -Hltun").splitlines()]
    opened = {a.rpartition(":")[2] for a in addresses if not a.startswith(("127.", "[::1]"))}
    checked = re.search(r"trial\) echo ([\d ]+) ;;", (ROOT / "deploy/demo").read_text())[1]
    expect(named == opened == set(checked.split()), named, opened, checked)


def try_oauth(trial, password):
    """Jabber's request has no redirect URI."""
    enable, add = (command for _, command in commands(PAGE + "OAuth"))
    request = "GET /ssosp/oauth/authorize?response_type=token&client_id=C41eb"
    trial.shell(enable)
    expect(jabber.fetch(trial, HOST, 8443, request).status == 400)
    expect("client_id=C41eb" in trial.shell("./deploy/demo ctl login list --failed"))
    trial.shell(add.replace("CLIENT-ID", "C41eb").replace("URI", "https://localhost/done"))
    login = {"Authorization": jabber.basic("alice", password)}
    expect("access_token=" in jabber.fetch(trial, HOST, 8443, request, login).headers["location"])


@case
def another_computer_logs_in_and_is_captured():
    if (ROOT / "build/demo/trial").exists() or list((ROOT / "build/demo").glob("*/pid")):
        raise Skip("a demo is in use here: ./deploy/demo reset")
    with contextlib.closing(Network()) as network, tempfile.TemporaryDirectory() as folder:
        trial = Trial(network, pathlib.Path(folder))
        command = commands(PAGE + "Start the trial")[0][1]
        expect("not a host name" in trial.shell("./deploy/demo --host 192.0.2.1", 1))
        try:
            printed = trial.shell(command)
            expect_named_ports(trial, printed)
            passwords = try_login(trial, printed)
            expect("_cisco-uds" in trial.shell(commands(PAGE + "Discovery")[0][1]))
            try_oauth(trial, passwords["alice"])
            expect("first run ./deploy/demo down" in trial.shell("./deploy/demo", 1))
            trial.shell("./deploy/demo down")
            expect(HOST in trial.shell("./deploy/demo --host other.example.com", 1))
            expect(passwords["bob"] in trial.shell(command))
            jabber.log_in(trial, HOST, "bob", passwords["bob"]).leave()
        finally:
            trial.shell("./deploy/demo down && rm -rf build/demo/trial")


if __name__ == "__main__":
    with locked_folder(ROOT / "build/tests/demo"):  # the scenario demo uses the same demo
        sys.exit(cases.main())
