#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""./deploy/demo, the contract that other people's checks run: every verb, twice where it
must not matter. Needs 127.0.1.1; leaves a demo that was running before alone."""
import contextlib
import itertools
import json
import os
import pathlib
import re
import socket
import subprocess
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import requests

import cases
from cases import Skip, case, expect, wait_for
from login import simplesaml
from messages import inbox
from messages.uploads import expect_downloads, upload
from server import DOMAIN, PORTS, ROOT, Server, make_authority, make_certificate
from sip.agent import Agent
from tools.folder_lock import locked_folder
from web import web_client as web
from web.browser import Browser
from wire import CLIENT, Wire


ADDRESSES = ("127.0.1.1", "127.0.1.2", "127.0.1.3")
BALANCER = "127.0.3.1"


class DemoServer:
    """What wire.py wants to know of a server."""
    pki = ROOT / "build/demo/pki"

    def __init__(self, address="127.0.1.1"):
        self.address = address

    def connect(self, port, limit_s):
        return socket.create_connection((self.address, port), limit_s)


def demo(*arguments, code=0):
    done = subprocess.run([str(ROOT / "deploy/demo"), *arguments], text=True, timeout=400,
                          capture_output=True, check=False)
    expect(done.returncode == code, "demo", *arguments, "ended with", done.returncode,
           done.stdout[-2000:], done.stderr[-2000:])
    return done.stdout + done.stderr


def environment():
    return dict(re.findall(r"export (\w+)=(\S*)", demo("env")))


def sign_in(user, address="127.0.1.1", domain="demo.example"):
    wire = Wire(DemoServer(address), is_direct=True, domain=domain)
    wire.login(user, "demo")
    wire.bind()
    wire.send("<presence/>")
    return wire


class Chat:
    """`demo chat` as a person has it, who talks to another user. It ends after a minute."""

    def __init__(self, user, other="carol"):
        command = ["timeout", "60", str(ROOT / "deploy/demo"), "chat", user, other]
        self.process = subprocess.Popen(command, text=True, stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE)

    def wait(self, pattern):
        for line in self.process.stdout:
            if re.search(pattern, line):
                return
        raise AssertionError(f"chat ended before it said {pattern}")

    def say(self, text):
        self.process.stdin.write(text + "\n")
        self.process.stdin.flush()


def need_free_address():
    for address, port in itertools.product(ADDRESSES, PORTS):
        with socket.socket() as probe:
            probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            try:
                probe.bind((address, port))
            except OSError:
                raise Skip(f"port {port} of {address} is in use: ./deploy/demo down") from None


@case
def contract():
    need_free_address()
    try:
        demo("reset")  # a stopped demo may have left its state
        walk()
    finally:
        demo("reset")


def walk():
    text = demo("up", "--nodes", "1")
    expect("alice@demo.example" in text and "[7/7]" in text, text)
    expect("DEMO_N2" not in environment(), "more than one node")
    expect("DEMO_LDAP" not in environment(), "another server")
    expect("Console   https://127.0.1.1:9443/" in text, text)
    expect(f"Web chat  {web.url('127.0.1.1')}" in text, text)
    expect("Login succeeded: alice@demo.example" in demo("login", "alice"), "no login")
    for _ in range(2):  # grows to three nodes, then has nothing to do
        text = demo()
        expect("checks passed" in text, text)
        expect("3 nodes" in text and all(a in text for a in ADDRESSES), text)
    folder = ROOT / "build/demo"
    expect(folder.stat().st_mode & 0o777 == 0o700, "state is not private")
    expect(f"Web chat  {web.url(BALANCER)}" in text, text)
    authority = subprocess.check_output(["openssl", "x509", "-text", "-in", folder / "pki/ca.pem"])
    expect(b"Name Constraints: critical" in authority and not (folder / "pki/ca.key").exists(),
           "the CA can sign for other sites")

    shown = environment()
    expect(shown["DEMO_DOMAIN"] == "demo.example", shown)
    expect(tuple(shown[f"DEMO_N{i}"] for i in (1, 2, 3)) == ADDRESSES, shown)
    expect(all(os.path.exists(f"/proc/{shown[f'DEMO_PID_N{i}']}") for i in (1, 2, 3)), shown)
    pid = shown["DEMO_PID_N1"]
    status = subprocess.run([str(ROOT / "build/release/presencectl"), "cluster", "status"],
                            env={**os.environ, **shown}, text=True, capture_output=True,
                            check=False)
    expect(status.returncode == 0 and "n1" in status.stdout, status.stdout, status.stderr)
    expect("n1" in demo("status"), "no n1 in status")

    alice, bob = sign_in("alice"), sign_in("bob")
    alice.until(lambda e: e.tag == CLIENT + "presence" and e.get("from") == bob.jid)
    roster = alice.ask("<query xmlns='jabber:iq:roster'/>")
    both = {i.get("jid") for i in roster.iter("{jabber:iq:roster}item")
            if i.get("subscription") == "both"}
    expect(both == {"bob@demo.example", "carol@demo.example"}, both)
    alice.message("carol@demo.example", "for later")
    alice.ask("<ping xmlns='urn:xmpp:ping'/>", to="demo.example")

    expect((shown["DEMO_T1"], shown["DEMO_LDAP"], shown["DEMO_DNS"]) ==
           ("127.0.2.1", "ldap://127.0.3.1:1389", "127.0.3.1:1053"), shown)
    text = demo("login", "erin")
    for step in ("_cisco-uds._tcp.demo.example", "erin is at 127.0.2.1", "PKCE at 127.0.2.1",
                 "primary 127.0.1.1, secondary 127.0.1.2", "OAUTHBEARER at 127.0.1.1",
                 "contacts: frank@eu.demo.example", "Login succeeded: erin@corp.demo.example"):
        expect(step in text, step, text)
    uds_tokens = (ROOT / "build/release/presencectl", "telephony", "update", "t1", "--uds-tokens")
    for value in ("true", "false"):  # the token then needs the user's name
        subprocess.run([*uds_tokens, value], env={**os.environ, **shown}, check=True,
                       capture_output=True)
        expect("Login succeeded" in demo("login", "erin"), value)
    expect("succeeded: frank@eu.demo.example" in demo("login", "frank@eu.demo.example"), "frank")
    expect("no cluster is the home of mallory" in demo("login", "mallory", code=1), "mallory")

    expect("signed out" in demo("call", "erin", "on"), "no word about the hidden state")
    frank = sign_in("frank", domain="eu.demo.example")
    erin = sign_in("erin", domain="corp.demo.example")
    waiting = inbox.unread(erin)
    expect(waiting == {"lounge@conference.demo.example": 1, "frank@eu.demo.example": 1}, waiting)
    phone = frank.until(lambda e: e.findtext(CLIENT + "status") == "On the phone").get("from")
    expect(phone.startswith("erin@corp.demo.example"), phone)
    terminal = Chat("frank", "erin")
    terminal.wait("erin: On the phone")
    terminal.process.communicate(timeout=30)
    expect("signed out" not in demo("call", "erin", "off"), "erin is signed in")
    frank.until(lambda e: e.get("from") == phone and e.find(CLIENT + "status") is None)
    erin.leave()
    frank.leave()
    expect("no line" in demo("call", "alice", "on", code=1), "alice has a phone")
    with Agent(DemoServer(), "alice@demo.example", password="demo", address="127.0.0.1") as agent:
        agent.request("REGISTER", "sip:demo.example", {"To": "<sip:alice@demo.example>"},
                      status=200)
        expect(agent.challenge, "127.0.0.1 is a trusted trunk")

    chat = Chat("alice")
    chat.wait("logged in at n1")
    text = demo("kill", "n1")
    expect("SIGKILL" in text and re.search(r"n[23] is the leader", text), text)
    expect(not os.path.exists(f"/proc/{pid}"), "still alive")
    text = demo("login", "erin")
    expect("127.0.1.1 does not answer" in text and
           "Login succeeded: erin@corp.demo.example at 127.0.1.2" in text, text)
    page = requests.get(web.url(BALANCER) + "site.json", verify=DemoServer.pki / "ca.pem", timeout=30)
    hosts = page.json()["nodes"] + page.json()["telephony"]
    expect([one["host"] for one in hosts] == [BALANCER] * 2, "another certificate:", page.text)
    carol = sign_in("carol", "127.0.1.2")
    carol.wait_message("for later")
    chat.wait("stream resumed at n[23] after")
    chat.say("still here")
    carol.wait_message("still here")
    chat.process.communicate(timeout=10)
    expect("127.0.1.2" in environment()["PRESENCECTL_NODE"], "env names a dead node")
    demo("start", "n1")
    sign_in("carol").leave()
    for name in ("t1", "ldap", "dns", "lb"):
        demo("kill", name)
        demo("start", name)
        expect(demo("logs", name), "no log of", name)
    expect(demo("logs", "n1"), "no log")
    demo("kill", "n9", code=1)
    demo("nonsense", code=2)
    demo("down")
    shown = environment()
    expect(all(shown[f"DEMO_PID_N{i}"] in ("", "''") for i in (1, 2, 3)), "a pid after down", shown)
    demo("up", "--peer")  # all of it comes back
    expect(environment()["DEMO_P1"] == "127.0.4.1", "no peer cluster")
    alice, grace = sign_in("alice", "127.0.1.3"), sign_in("grace", "127.0.4.1")
    alice.until(lambda e: e.tag == CLIENT + "presence" and e.get("from") == grace.jid, 60)
    alice.message("grace@demo.example", "across")
    grace.wait_message("across", 60)
    demo("login", "erin")


def archives(server):
    """Every message of the demo's local users."""
    found = {}
    for user in ("alice", "bob", "carol"):
        wire = Wire(server, is_direct=True, domain="demo.example")
        wire.login(user, "demo")
        wire.bind()
        found[user] = [(key, m.findtext(CLIENT + "body")) for key, m in wire.archive()]
        wire.leave()
    return found


def fill_demo():
    """Each user writes and uploads at another node. Returns the files."""
    files = {}
    for user, other, address in zip(("alice", "bob", "carol"), ("bob", "carol", "alice"),
                                    ADDRESSES, strict=True):
        wire = sign_in(user, address)
        for number in range(20):
            data = os.urandom(1 + number * 40_000)
            url = upload(DemoServer(address), wire, data)
            files[url] = data
            wire.message(f"{other}@demo.example", url)
        wire.leave()
    return files


@case
def restored_from_a_scheduled_backup():
    """The whole demo is lost, and a new node has every message and file."""
    need_free_address()
    with tempfile.TemporaryDirectory() as target, contextlib.closing(Server()) as fresh:
        secret = fresh.folder / "passphrase"
        secret.write_text("correct horse\n")

        def ctl(*arguments):
            return subprocess.run([ROOT / "build/release/presencectl", *arguments], text=True,
                                  env={**os.environ, **shown}, capture_output=True,
                                  check=True).stdout

        try:
            demo("reset")
            demo("up")
            shown = environment()
            files = fill_demo()
            wait_for("messages", lambda: all(
                sum(text in files for _, text in one) == 40
                for one in archives(DemoServer()).values()))
            messages, users = archives(DemoServer()), ctl("user", "list", "--entry")
            ctl("backupschedule", "add", "often", "--target", target, "--passphrase-file", secret,
                "--interval-seconds", "3")
            wait_for("a backup", lambda: json.loads(ctl("backup", "list", "-o", "json"))["backups"],
                     60)
        finally:
            demo("reset")
        make_certificate(fresh.pki, fresh.name, "/CN=demo.example",
                         f"subjectAltName=DNS:demo.example,DNS:{DOMAIN},IP:{fresh.address}")
        fresh.config.write_text(fresh.config.read_text().replace(DOMAIN, "demo.example"))
        fresh.start_blank().ctl("cluster", "restore", target, "--passphrase-file", secret,
                                "--isolated")
        fresh.wait_clients()
        expect(archives(fresh) == messages, "the archives differ")
        expect(fresh.ctl("user", "list", "--entry").stdout == users, "the users differ")
        expect_downloads(fresh, files)


class DemoTelephony(DemoServer):
    """What simplesaml.py needs of t1."""
    folder = ROOT / "build/demo"
    pki = folder / "idp-pki"  # the demo deletes the key of its own CA

    def ctl(self, *arguments):
        variables = {**os.environ, **environment(), "PRESENCECTL_NODE": "127.0.2.1:9443"}
        return subprocess.run([ROOT / "build/release/presencectl", *arguments], text=True,
                              env=variables, capture_output=True, check=True)


def use_web_client(erin, frank):
    web.create_room(erin, "launch")
    web.open_room(frank, "launch")
    web.open_chat(erin, "frank@eu.demo.example")
    web.open_chat(frank, "erin@corp.demo.example")
    texts = ["Good morning, Frank. Here is the plan for Monday.", "Thanks! Do you have a minute?",
             "After this call, yes."]
    plan = ROOT / "build/demo/plan.txt"
    plan.write_text("launch")
    web.say(erin, texts[0])
    web.send_file(erin, plan)
    expect(web.download(frank, "plan.txt") == "launch", "another file")
    demo("call", "erin", "on")
    web.sees_state(frank, "erin@corp.demo.example", "On the phone")
    began = time.monotonic()
    demo("kill", "n1")
    web.say(frank, texts[1])
    web.has_once(erin, texts[:2])
    seconds = time.monotonic() - began
    print(f"# a message arrived {seconds:.1f} s after the kill")
    web.say(erin, texts[2])
    web.has_once(frank, texts)
    web.sees_state(frank, "erin@corp.demo.example", "On the phone")
    web.send_file(frank, plan.rename(plan.with_name("reply.txt")))
    expect(web.download(erin, "reply.txt") == "launch", "another file")
    for page in (erin, frank):
        web.open_room(page, "launch")
    web.say(erin, "<i>still</i> here")
    web.has_once(frank, ["<i>still</i> here"])
    demo("call", "erin", "off")
    web.sees_state(frank, "erin@corp.demo.example", "Available")


@case
def web_client_with_ldap_and_single_sign_on():
    need_free_address()
    with contextlib.ExitStack() as started:
        started.callback(demo, "reset")
        demo("reset")
        url = re.search(r"Web chat +(\S+)", demo("up"))[1]
        browser = started.enter_context(contextlib.closing(Browser()))
        erin, frank = (started.enter_context(browser.open_url(url)) for _ in range(2))
        web.log_in(erin, "erin@corp.demo.example", "demo")
        t1 = DemoTelephony()
        make_authority(t1.pki)
        started.enter_context(simplesaml.SimpleSaml(t1, {"frank": {"uid": ["frank"]}}))
        t1.ctl("sso", "update", "--provider", "simplesaml")
        frank.enter("#address", "frank@eu.demo.example")
        simplesaml.log_in(frank, "frank")
        use_web_client(erin, frank)


@case
def port_taken():
    """Names the process that holds a port, and touches nothing."""
    need_free_address()
    with socket.create_server(("127.0.1.1", 5222)):
        text = demo("up", code=1)
        expect("5222" in text and f"pid={os.getpid()}" in text, text)
    demo("reset")


if __name__ == "__main__":
    with locked_folder(ROOT / "build/tests/demo"):  # reachable_trial uses the same demo
        sys.exit(cases.main())
