#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The whole centralized deployment at size, on loopback. See tests/bench/README.md.

Six central nodes and a telephony node sync their users from slapd. Every user gets a token from
the telephony node and logs in with it over SOAP and XMPP. A SIP trunk reports every phone as busy,
and one central node is killed. The report is build/bench/deployment.md and deployment.json.
"""
import argparse
import contextlib
import json
import os
import shutil
import signal
import sys
import tempfile
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import machine
import web_logins
from accounts import DOMAIN, PASSWORD, names
from admin.jobs import add_directory, document, ended
from bench_report import machine_text, number
from cases import expect, wait_for
from cluster import Room
from crowd import ACTIVE, NODES, Crowd, parts, summary
from load_run import GROUPS, Load
from login import tokens
from nodes import GROUP, Nodes, kept_folder
from server import ROOT
from sipp_load import PIDF, SOURCE, Sipp, request
from telephony.provisioning import Telephony, add_app_user, login_of
from users.slapd import Slapd, person
from xmpp import OUT, say, version

TITLE = "The whole deployment"
STATUS = "On the phone"
SIP_CONCURRENT = 32


def finished(node, name):
    def ended_job():
        time.sleep(0.2)
        job = document(node, "job", "show", name)
        return job.get("state") not in ("queued", "running") and job
    return wait_for("the end of the sync", ended_job, 1200)


class Deployment:
    def __init__(self, stack, folder, build, clients, accounts):
        self.stack, self.clients = stack, clients
        self.users = sum(parts(clients))
        self.tokens = folder / "tokens"
        self.steps, self.figures = [], {}

        def make_load(nodes):
            return Load(Room(folder, build, nodes.nodes[0].pki / "ca.pem"), machine.CORES)
        self.nodes = self.own(Nodes(NODES, make_load, self.users + ACTIVE, has_rosters=True,
                                    kept=kept_folder(accounts, self.users + ACTIVE)))
        self.central = self.nodes.nodes[0]
        self.telephony = self.own(Telephony(pki=self.central.pki)).start()
        self.slapd = self.own(Slapd(
            (person(name, f"{name}@{DOMAIN}", userPassword=PASSWORD) for name in names(self.users)),
            pki=self.central.pki)).start()

    def own(self, server):
        return self.stack.enter_context(contextlib.closing(server))

    @contextlib.contextmanager
    def step(self, title):
        """Records the time of a step, and the CPU and memory of the nodes that survive it."""
        before = {node: node.cpu_seconds() for node in (*self.nodes.living(), self.telephony)}
        begun = time.monotonic()
        yield
        used = {node: node.cpu_seconds() - before[node]
                for node in (*self.nodes.living(), self.telephony)}
        self.steps.append({
            "step": title, "seconds": time.monotonic() - begun,
            "telephony_cpu_s": used.pop(self.telephony), "central_cpu_s": sum(used.values()),
            "central_mb": self.nodes.pss_kb() / 1024,
            "telephony_mb": machine.pss_kb([self.telephony.process.pid]) / 1024})
        say(f"{title}: {self.steps[-1]['seconds']:.1f} s")

    def sync_users(self):
        """The central cluster has the users already, with their contacts; the sync adopts them."""
        for node, is_central in ((self.central, True), (self.telephony, False)):
            node.ctl("template", "add", "staff", "--home-cluster",
                     f"--im-enabled={str(is_central).lower()}")
            add_directory(node, "corp", self.slapd, "--template", "staff")
            job = document(node, "ldap", "sync", "corp", "--no-wait")
            count = "updated" if is_central else "created"
            ended(finished(node, job["name"]), **{count: self.users})
            node.ctl("ldapauth", "update", "--enabled")
        self.nodes.wait_well()

    def connect_clusters(self):
        tokens.enable(self.telephony)
        for node in (self.central, self.telephony):
            node.ctl("setting", "set", "auth.trusted_networks", "127.0.0.0/8")
        self.telephony.ctl("setting", "set", "oauth.access_token_lifetime", "1d")
        add_app_user(self.telephony, "axl", "axl")
        self.central.ctl("telephony", "add", "t1", "--address", self.telephony.address,
                         "--ca-certificate", self.central.pki / "ca.pem", "--axl-user", "axl",
                         "--axl-password-stdin", stdin=login_of("axl")[1])
        self.central.ctl("telephony", "sync", "t1")
        self.central.ctl("acl", "add", SOURCE)
        self.nodes.wait_well()

    def publish_calls(self, node):
        user = f"u[field0]@{DOMAIN}"
        body = PIDF.format(user=user, number=0, activity="<rpid:on-the-phone/>")
        steps = [request("PUBLISH", user, user, 1,
                         "Expires: 3600\nContent-Type: application/pidf+xml",
                         body.replace("<note>state 0</note>", "")), '<recv response="200"/>']
        accounts = node.folder / "accounts.csv"
        accounts.write_text("SEQUENTIAL\n" + "".join(f"{n}\n" for n in range(self.users)))
        sipp = Sipp(node.address, steps, self.users, SIP_CONCURRENT, extra=("-inf", accounts))
        self.stack.callback(sipp.close)
        sipp.wait()

    def run(self):
        with self.step("LDAP sync into both clusters"):
            self.sync_users()
        self.connect_clusters()
        with self.step("OAuth code grant with an LDAP bind"):
            granted = web_logins.grant_all(self.telephony, self.users)
        self.tokens.write_text("".join(f"{token}\n" for token in granted))
        with self.step("SOAP login with the token, and configuration"):
            web_logins.soap_login_all(self.nodes.living(), granted)
        crowd = Crowd(self.nodes, self.clients, 0, has_memory=False,
                      options={"tokens": self.tokens, "status": STATUS, "group": GROUP})
        self.stack.callback(crowd.close)
        with self.step("XMPP login with the token, roster and presence"):
            phases = crowd.sign_in()
        with self.step("The trunk publishes a call of each user, and all contacts see it"):
            self.publish_calls(crowd.victim)
            crowd.wait_phase("status", phases, 120)
        with self.step("The trunk's node is killed; its clients reconnect while others write"):
            seen = crowd.kill(phases)
        self.figures = {**summary(seen[1:]), "status_seen": sum(s["status_seen"] for s in seen),
                        "home": seen[0]}

    def checks(self):
        """[(what, measured, expected)]"""
        f, home = self.figures, self.figures["home"]
        return [("Clients of the killed node that resumed", f["resumed"], f["killed_clients"]),
                *((f"Messages {title}", f[key] + home[key], 0) for key, title in
                  (("lost", "lost"), ("doubled", "duplicated"), ("reordered", "reordered"))),
                ("Failed sessions and refused stanzas", f["failed"] + home["failed"], 0),
                (f"Contacts that still show \"{STATUS}\" after the kill", f["status_seen"],
                 self.users * (GROUP - 1))]


def markdown(deployment, about):
    columns = {"s": "seconds", "CPU s, central": "central_cpu_s",
               "CPU s, telephony": "telephony_cpu_s", "MB, central": "central_mb",
               "MB, telephony": "telephony_mb"}
    f = deployment.figures
    tables = (
        [("step", *columns), ("---",) * (len(columns) + 1),
         *((step["step"], *(number(step[key]) for key in columns.values()))
           for step in deployment.steps)],
        [("", "measured", "expected"), ("---",) * 3,
         *((what, f"{got:,}", f"{wanted:,}") for what, got, wanted in deployment.checks())])
    return "\n\n".join((
        machine_text(about, "all servers and the load share all cores"),
        f"{deployment.users:,} users on {NODES} nodes. The last of {f['killed_clients']:,} clients "
        f"was back {f['max_ms'] / 1000:.1f} s after the kill. Of {f['messages']:,} messages, those "
        f"sent to other users meanwhile had a p99 of {number(f['storm_p99_ms'])} ms.",
        *("\n".join(f"| {' | '.join(row)} |" for row in table) for table in tables))) + "\n"


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--clients", type=int,
                        default=int(os.environ.get("PRESENCED_BENCH_USERS", "75000")))
    parser.add_argument("--accounts", help="keeps accounts and rosters there, as cluster.py does")
    parser.add_argument("--build", type=Path, default=ROOT / "build/release")
    parser.add_argument("--folder", default="/var/tmp", help="where the servers keep their data")
    parser.add_argument("--list", action="store_true")
    arguments = parser.parse_args()
    if arguments.list:
        print("deployment")
        return 0
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    machine.take_files()
    os.environ["PRESENCED_BUILD"] = str(arguments.build)
    begun = time.monotonic()
    with contextlib.ExitStack() as stack:
        folder = Path(tempfile.mkdtemp(prefix="bench-", dir=arguments.folder))
        stack.callback(shutil.rmtree, folder, ignore_errors=True)
        tempfile.tempdir = str(folder)
        about = {**machine.describe(("slapd", "sip-tester", "libssl3")),
                 "load_before": os.getloadavg(), "presenced": version(arguments.build),
                 "sync_ms": machine.sync_ms(folder)}
        deployment = Deployment(stack, folder, arguments.build, arguments.clients,
                                arguments.accounts or folder)
        deployment.run()
    expect(deployment.figures["killed_clients"] and deployment.figures["messages"],
           "the kill affected no client, or nobody wrote")
    about.update(load_after=os.getloadavg(), took_s=time.monotonic() - begun,
                 tls_groups=sorted(GROUPS))
    OUT.mkdir(parents=True, exist_ok=True)
    (OUT / "deployment.md").write_text(f"# {TITLE}\n\n{markdown(deployment, about)}")
    (OUT / "deployment.json").write_text(json.dumps(
        {"machine": about, "steps": deployment.steps, "kill": deployment.figures}, indent=1))
    checks = deployment.checks()
    for count, (what, got, wanted) in enumerate(checks, 1):
        print(f"{'ok' if got == wanted else 'not ok'} {count} - {what}: {got}, expected {wanted}")
    print(f"1..{len(checks)}")
    return int(any(got != wanted for _, got, wanted in checks))


if __name__ == "__main__":
    sys.exit(main())
