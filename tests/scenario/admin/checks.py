#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""`check` tries the servers that clients are given and the backup targets; `login test`."""

import contextlib
import functools
import json
import pathlib
import shutil
import socket
import subprocess
import sys
import tempfile
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from clusterwork import DEGRADED, OK, REFUSED, USAGE, says
from login import tokens
from server import ADMIN_PORT, DOMAIN, Server, free_address
from telephony.provisioning import (Telephony, add_app_user, ctl_json, findings, login_of,
                                    web_session)
from tools.dnsmasq import Dnsmasq

started = contextlib.ExitStack()


@functools.cache
def site():
    """A central node and its telephony cluster, with a DNS server that has their records."""
    n1 = started.enter_context(contextlib.closing(Server())).start()
    t1 = started.enter_context(contextlib.closing(Telephony(pki=n1.pki))).start()
    for node in (n1, t1):
        node.add_users("alice", "bob")
    n1.ctl("user", "link", "alice", "bob")
    t1.ctl("ucservice", "add", "imp", "--host", n1.address)
    t1.ctl("profile", "add", "central", "--im-primary", "imp", "--default")
    tokens.enable(t1)
    add_app_user(t1, "axl", "axl")
    n1.ctl("telephony", "add", "t1", "--address", t1.address, "--axl-user", "axl",
           "--axl-password-stdin", "--ca-certificate", n1.pki / "ca.pem", stdin=login_of("axl")[1])
    tokens.wait_for_keys(n1)
    zone = [line for line in n1.ctl("dns").stdout.splitlines() if " IN " in line]
    dns = started.enter_context(Dnsmasq(zone))
    for node in (n1, t1):
        node.ctl("setting", "set", "dns.servers", dns.server)
    return n1, t1, dns


@contextlib.contextmanager
def setting(node, name, value):
    before = ctl_json(node, "setting", "get", name).get("value")
    node.ctl("setting", "set", name, value)
    try:
        yield
    finally:
        node.ctl("setting", "set", name, before or "--default")


@contextlib.contextmanager
def im_server(host):
    n1, t1, _ = site()
    t1.ctl("ucservice", "update", "imp", "--host", host)
    try:
        yield
    finally:
        t1.ctl("ucservice", "update", "imp", "--host", n1.address)


def check(node, *families):
    return node.ctl("check", *families, "-o", "wide", may_fail=True)


def login(*options, user="alice", password=None):
    n1 = site()[0]
    return subprocess.run(
        [n1.build / "presencectl", "login", "test", user, "--password-stdin", *options],
        input=login_of(user)[1] if password is None else password,
        text=True, capture_output=True, env={}, check=False)


def usual():
    n1, _, dns = site()
    return "--ca", n1.pki / "ca.pem", "--dns-server", dns.server, "--domain", DOMAIN


OAUTH = ("--client-id", tokens.CLIENT_ID, "--redirect-uri", tokens.REDIRECT_URI)


@case
def a_working_deployment_passes():
    n1, t1, _ = site()
    says(check(n1, "endpoints", "dns"), OK, f"n1.{DOMAIN} port 5443 answers",
         f"upload.{DOMAIN} port 5443 answers", f"_cisco-uds._tcp.{DOMAIN}: t1.{DOMAIN} port 8443")
    says(check(t1, "endpoints"), OK, f"profile central: {n1.address} port 8443 answers")


@case
def a_profile_without_a_working_server_fails_on_both_clusters():
    n1, t1, _ = site()
    for host, problem in ((f"gone.{DOMAIN}", "has no address"), (free_address(), "does not")):
        with im_server(host):
            says(check(t1, "endpoints"), DEGRADED, "FAIL", f"{host} port 8443 {problem}")
            expect(problem in findings(n1, "telephony")["telephony.endpoint"], host)
            with setting(t1, "check.ignored_hosts", host):
                says(check(t1, "endpoints"), OK)


@case
def a_silent_backup_server_or_other_service_is_a_warning():
    _, t1, _ = site()
    gone = free_address()
    t1.ctl("ucservice", "add", "second", "--host", gone)
    t1.ctl("ucservice", "add", "phones", "--host", gone, "--service-type", "CTI")
    t1.ctl("profile", "add", "other", "--im-primary", "imp", "--im-secondary", "second",
           "--cti", "phones")
    done = check(t1, "endpoints")
    t1.ctl("profile", "remove", "other", "--yes")
    for name in ("second", "phones"):
        t1.ctl("ucservice", "remove", name, "--yes")
    says(done, DEGRADED, f"{gone} port 8443 does not", f"{gone} port 2748 does not", "0 failed")


def answer_stun(server):
    request, client = server.recvfrom(100)
    server.sendto(b"\x01\x01" + request[2:], client)


@case
def urls_and_call_servers_are_contacted_at_once():
    n1, address = site()[0], free_address()
    with setting(n1, "upload.url", f"https://{address}:8444/files"):
        expect(f"{address} port 8444 does not" in findings(n1, "endpoints")["endpoints.upload"])
    with contextlib.ExitStack() as stack:
        servers = [stack.enter_context(socket.socket(type=socket.SOCK_DGRAM)) for _ in range(13)]
        for number, server in enumerate(servers):
            server.bind((address, 3478 + number))
        threading.Thread(target=answer_stun, args=servers[:1], daemon=True).start()
        uris = " ".join(f"stun:{address}:{3478 + number}" for number in range(13))
        with setting(n1, "calls.services", uris):
            done = check(n1, "endpoints")
    says(done, DEGRADED, "port 3478 answers", "12 warnings")
    expect(done.stdout.count("timed out") == 12, done.stdout)


@case
def the_public_url_must_lead_to_this_cluster():
    n1 = site()[0]

    def problem(url):
        with setting(n1, "web.public_url", url):
            return findings(n1, "endpoints").get("endpoints.public_url")

    expect(not problem(f"https://{n1.address}:5443"))
    expect("status 421" in problem(f"https://{n1.address}:8443"))
    expect("port 5223" in problem(f"https://{n1.address}:5223"))
    with contextlib.closing(Server()) as other:
        url = f"https://{other.address}:5443"
        other.start().ctl("setting", "set", "web.public_url", url)
        wait_for("finding", lambda: "is not this cluster" in problem(url))


@case
def a_stale_srv_record_is_found():
    n1, gone = site()[0], free_address()
    records = [f"_xmpp-client._tcp.{DOMAIN}. 0 IN SRV 10 10 5222 old.{DOMAIN}.",
               f"old.{DOMAIN}. 0 IN A {gone}"]
    with Dnsmasq(records) as dns, setting(n1, "dns.servers", dns.server):
        found = findings(n1, "endpoints")
    expect(f"does not answer at {gone}" in found["endpoints.srv"], found)
    expect(f"n1.{DOMAIN} port 5443 has no address" in found["endpoints.node"], found)


@case
def what_cannot_be_tried_is_a_warning():
    n1 = site()[0]
    for servers, reason in (("--default", "is reserved"), (f"{free_address()}:5353", "answer")):
        with setting(n1, "dns.servers", servers):
            expect(reason in findings(n1, "dns")["dns.clients"], servers)
            found = findings(n1, "endpoints")["endpoints.upload"]
            expect("was not tried" in found and reason in found, found)


@case
def a_login_shows_each_step():
    n1, t1, _ = site()
    trust = usual()[:2]
    says(login(*trust, "--server", t1.address, *OAUTH), OK, "PKCE", f"primary {n1.address}",
         f"OAUTHBEARER at {n1.address}", f"contacts: bob@{DOMAIN}", "Login succeeded")
    result = json.loads(login(*trust, "--server", free_address(), "--server", t1.address,
                              "-o", "json").stdout)
    expect(result["succeeded"] and result["address"] == f"alice@{DOMAIN}", result)
    expect([(step["step"], step["state"]) for step in result["steps"]] == [
        ("DNS", "skipped"), ("home cluster", "warning"), ("home cluster", "ok"),
        ("OAuth", "skipped"), ("service profile", "ok"), ("SOAP", "ok"), ("XMPP", "ok")], result)


@case
def a_login_names_the_step_that_fails():
    n1, t1, _ = site()
    direct = (*usual()[:2], "--server", t1.address)

    def fails(step, text, *options, **who):
        done = login(*options, "-o", "json", **who)
        says(done, REFUSED, f"step {step}", text)
        expect(json.loads(done.stdout)["failed_step"] == step, done.stdout)

    fails("DNS", "no such record", *usual()[:4], user=f"alice@other.{DOMAIN}")
    fails("home cluster", "no cluster is the home of mallory", *direct, user="mallory")
    fails("home cluster", "certificate is refused", "--server", t1.address)
    fails("OAuth", "HTTP 401", *direct, *OAUTH, user="bob", password="wrong")
    with im_server(free_address()):
        fails("SOAP", "no server answers", *direct, *OAUTH)
    with setting(n1, "auth.plain", "false"):
        fails("XMPP", "mechanism", *direct)
    says(login(), USAGE, "--domain")
    says(login(*direct, password=""), USAGE, "no password")


@case
def a_login_fails_if_a_server_in_dns_does_not_know_the_user():
    n1, t1, _ = site()
    t1.add_users("carol")
    zone = [f"{node.name}.{DOMAIN}. 60 IN A {node.address}" for node in (n1, t1)]
    zone += [f"_cisco-uds._tcp.{DOMAIN}. 60 IN SRV 10 10 8443 {name}.{DOMAIN}."
             for name in ("n1", "t1")]
    with Dnsmasq(zone) as dns:
        done = login(*usual()[:2], "--dns-server", dns.server, "--domain", DOMAIN, user="carol")
    t1.ctl("user", "remove", "carol", "--yes")
    says(done, REFUSED, "step home cluster", f"asks n1.{DOMAIN}", "remotecluster add")


def newest_backup(node):
    text = web_session(node).get(f"https://{node.address}:{ADMIN_PORT}/metrics", timeout=60).text
    return next(float(line.split()[1]) for line in text.splitlines()
                if line.startswith("presenced_backup_newest_timestamp_seconds"))


def passphrase(node):
    (node.folder / "passphrase").write_text("a long passphrase")
    return "--passphrase-file", node.folder / "passphrase"


@case
def a_cluster_without_a_backup_is_a_warning():
    with contextlib.closing(Server()) as node:
        node.give_clock()
        node.start()
        says(check(node, "backup"), DEGRADED, "WARN", "the cluster has no backup")
        expect(newest_backup(node) == 0, "the metric has a time")
        with setting(node, "backup.warning_days", "0"):
            says(check(node, "backup"), OK)
        node.ctl("cluster", "backup", node.folder / "backup", *passphrase(node))
        says(check(node, "backup"), OK, "was taken 0 d 0 h ago")
        wait_for("the metric", lambda: abs(newest_backup(node) - time.time()) < 600, 60)
        node.stop()
        node.turn_clock(8 * 86400)
        node.start_blank()
        wait_for("the warning", lambda: "WARN" in (said := check(node, "backup").stdout)
                 and "was taken 8 d" in said, 60)


@case
def an_isolated_copy_tries_nothing():
    t1 = site()[1]
    t1.ctl("cluster", "backup", t1.folder / "backup", *passphrase(t1))
    with contextlib.closing(Telephony(name="copy")) as copy:
        copy.start_blank()
        copy.ctl("cluster", "restore", t1.folder / "backup", *passphrase(t1), "--isolated")
        found = wait_for("findings", lambda: findings(copy, "endpoints"), 60)
        expect("was not tried" in found["endpoints.profile"], found)
        says(check(copy, "endpoints"), DEGRADED, " 0 passed")


@case
def the_backup_target_is_looked_at():
    node = site()[0]
    inside, link = node.folder / "data/inside", node.folder / "link"
    inside.mkdir()
    link.symlink_to(inside)
    node.ctl("backupschedule", "add", "t", "--target", link, *passphrase(node))
    expect("inside data_dir" in findings(node, "backup")["backup.location"])
    for parent, risks in (("/dev/shm", ["tmpfs"]), ("/var/tmp", ["PrivateTmp", "tmpfs"])):
        with tempfile.TemporaryDirectory(dir=parent) as target:
            pathlib.Path(target).chmod(0o777)
            node.ctl("backupschedule", "update", "t", "--target", target, *passphrase(node))
            found = findings(node, "backup")
            expect(any(risk in found["backup.location"] for risk in risks), found)
            expect("backup.exists" in found, found)
            node.ctl("backup", "run")
            with setting(node, "backup.warning_days", "0"):
                says(check(node, "backup"), OK, "has 1 backups")
                expect("missing" not in node.ctl("backup", "list").stdout)
                shutil.rmtree(next(pathlib.Path(target).iterdir()))
                says(check(node, "backup"), DEGRADED, "FAIL", "1 of the 1 backups")
                says(node.ctl("backup", "list"), OK, "missing from the target")
        says(check(node, "backup"), DEGRADED, "FAIL", "does not exist")
        says(node.ctl("backup", "list"), OK, "the target cannot be read")
    node.ctl("backupschedule", "remove", "t", "--yes")


if __name__ == "__main__":
    sys.exit(cases.main(started.close))
