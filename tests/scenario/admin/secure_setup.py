#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""`setup`, the safe defaults and the notes of `check` about weaker values, HSTS, and the bounds on
callers that have no login or only a sender token."""

import contextlib
import functools
import pathlib
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from company.company_machine import NodeMachine
from company.company_site import Site, a_record
from messages import uploads
from server import ADMIN_PORT, DOMAIN, PASSWORD, Server, make_certificate
from telephony.provisioning import ctl_json, findings, web_session
from wire import signed_in

WEAK = {"password.length_min": 0, "password.admin_length_min": 0, "password.reject_name": "false",
        "password.reject_common": "false", "uds.require_authentication": "false",
        "directory.override_vcard": "false", "messages.sender_per_minute": 0,
        "auth.home_lookups_max": 0}
NOTES = {"passwords.length", "passwords.admin_length", "passwords.name", "passwords.common",
         "security.directory", "security.vcard", "security.senders", "security.homes"}
BEHIND_NAT = "im1.cloud.example.com"
to_close = contextlib.ExitStack()


@functools.cache
def node():
    return to_close.enter_context(contextlib.closing(Server())).start()


def request(method, port, path, token=None, **options):
    with web_session(node()) as session:
        return session.request(
            method, f"https://{node().address}:{port}{path}", timeout=60,
            headers={"Authorization": f"Bearer {token}"} if token else {}, **options)


@contextlib.contextmanager
def new_machine(host):
    """Yields it, and the beginning of its setup command."""
    with contextlib.ExitStack() as stack:
        site = Site(stack)
        site.publish([a_record(BEHIND_NAT, "192.0.2.1")])
        make_certificate(site.pki, "im1", "/CN=im1", f"subjectAltName=DNS:{host}")
        yield (site.machine("im1", NodeMachine),
               f"presencectl setup {host} --cert {site.pki}/im1.pem --key {site.pki}/im1.key")


def prints(machine, command, status, *texts, password="fifteen-letters"):
    output = machine.run(command, password, [status])
    expect(all(text in output for text in texts), texts, "is not all in", output)


@case
def setup_behind_nat_needs_a_listen_address():
    with new_machine(BEHIND_NAT) as (im1, setup):
        setup += f" --domain {DOMAIN} --admin alice"
        prints(im1, setup, 1, "192.0.2.1 is not an address of this machine", "setup --listen")
        prints(im1, f"{setup} --listen nowhere", 2, "--listen is not an IP address")
        prints(im1, f"{setup} --listen 0.0.0.0", 0, "log in as alice")
        prints(im1, "grep admin /etc/presenced/im1.yaml", 0, "{public: true}")
        prints(im1, "ss -Hlnt", 0, "0.0.0.0:5222", "0.0.0.0:9443", "127.0.0.1:5275")


@case
def setup_opens_and_sets_the_public_url():
    host = "im1.dc.example.com"
    with new_machine(host) as (im1, setup):
        setup += f" --domain {DOMAIN} --admin alice --public-url https://{host}"
        prints(im1, f"{setup}/chat", 2, "--public-url must be https://HOST")
        prints(im1, setup, 0, f"Web chat: https://{host}/chat/")
        im1.run(f"curl -sf --cacert ca.pem --retry 30 --retry-all-errors https://{host}/readyz")
        prints(im1, "presencectl check endpoints -o wide", 0, f"{host} port 443 answers")


@case
def file_links_name_a_node_only_until_there_is_a_public_url():
    with contextlib.closing(Server()) as new:
        make_certificate(new.pki, "n1", "/CN=n1", f"subjectAltName=DNS:{DOMAIN},IP:{new.address}")
        new.start_blank()
        new.ctl("setup", new.address, "--name", "n1", "--running", "--cert", new.pki / "n1.pem",
                "--key", new.pki / "n1.key", "--domain", DOMAIN, "--admin", "alice",
                "--password-stdin", stdin=PASSWORD.format("alice"))
        wait_for("open ports", lambda: new.ctl("check", "ports", may_fail=True).returncode == 0)
        expect(new.address not in new.ctl("setting", "list").stdout, "a setting names the node")
        expect("certs.upload" not in findings(new, "certs"))
        alice, own = signed_in(new, "alice"), f"https://{new.address}:5443"
        expect(uploads.upload(new, alice, b"a").startswith(f"{own}/upload/"))
        new.ctl("setting", "set", "web.public_url", "https://localhost:8")
        expect(uploads.upload(new, alice, b"a").startswith("https://localhost:8/upload/"))
        expect("endpoints.public_url" not in findings(new, "endpoints"))
        new.ctl("setting", "set", "upload.url", own)
        expect("not the public URL" in findings(new, "endpoints")["endpoints.upload"])
        alice.leave()


@case
def plain_setup_gives_a_new_cluster_safe_values():
    with new_machine("im1.dc.example.com") as (im1, setup):
        empty = f"{setup} --site east --for-restore"
        setup += f" --site east --domain {DOMAIN} --admin alice"
        prints(im1, empty, 0, "im1 is running and empty")
        prints(im1, "presencectl cluster status", 4, "not initialised")
        prints(im1, setup, 1, "at least 15 characters", password="fourteen-chars")
        prints(im1, setup, 0, "log in as alice")
        prints(im1, f"{setup} --secure --recommended", 0, "keeps its password")
        prints(im1, empty, 1, "already has a cluster")
        prints(im1, "presencectl check passwords security --strict", 0, "checks passed")
        prints(im1, "presencectl setting get presence.temporary", 0, "true")
        prints(im1, "presencectl user add bob", 1, "at least 8 characters", password="short")
        prints(im1, "presencectl user add bob", 1, "too common", password="password")
        im1.ctl("setting", "set", "password.length_min", 6)
        prints(im1, setup, 0, "keeps its password", password="x")
        prints(im1, "presencectl check passwords --strict", 4, "fewer than 8")
        prints(im1, "curl -s -o /dev/null -w '%{http_code}' --cacert ca.pem --retry 30 "
               "--retry-all-errors https://im1.dc.example.com:8443/cucm-uds/users", 0, "401")
        ports = im1.run("ss -Hlntu")
        expect(":5061 " in ports and ":5060 " not in ports, ports)
        wait_for("site", lambda: "east" in im1.ctl("cluster", "status", may_fail=True).stdout, 60)


@case
def setup_can_open_plain_sip_and_keep_the_former_values():
    with new_machine("im1.dc.example.com") as (im1, setup):
        setup += f" --domain {DOMAIN} --admin alice"
        prints(im1, f"{setup} --secure=perhaps", 2, "--secure is true or false")
        prints(im1, f"{setup} --secure=false --recommended=false", 0, "log in as alice")
        wait_for("port 5060", lambda: ":5060 " in im1.run("ss -Hlnu"), 60)
        prints(im1, "presencectl check passwords security --strict", 4, "without TLS", "values: 1,")
        changes = ctl_json(im1, "setting", "recommend")["changes"]
        expect([change["name"] for change in changes] ==
               ["presence.temporary", "roster.auto_accept", "rooms.default_non_anonymous"], changes)
        expect(not ctl_json(im1, "setting", "get", "roster.auto_accept").get("isSet"))


@case
def setup_works_without_systemd():
    with new_machine("im1.dc.example.com") as (im1, setup):
        setup += f" --domain {DOMAIN} --admin alice --public-url https://im1.dc.example.com"
        im1.run("rm -r /run/systemd /run/presenced /var/lib/presenced\n"
                "mkdir log && mount -n --bind log /var/log")
        output = im1.run(setup, "fifteen-letters")
        pid = output.partition("runs as process ")[2].partition(",")[0]
        try:
            expect("log in as alice" in output and "runuser -u presenced --" in output, output)
            prints(im1, f"stat -c %U /proc/{pid}/task", 0, "presenced")
            im1.run("curl -sf --cacert ca.pem --retry 30 --retry-all-errors "
                    "https://im1.dc.example.com/readyz")
            expect("runs as process" not in im1.run(setup, "fifteen-letters"), "it started twice")
        finally:
            im1.run(f"kill {pid}; while [ -S /run/presenced/im1/admin.sock ]; do sleep 0.1; done")


@case
def setup_of_a_running_node_changes_only_a_cluster_without_users():
    with contextlib.closing(Server()) as new:
        def setup(admin, password, *more):
            return new.ctl("setup", new.address, "--name", "n1", "--running", "--cert",
                           new.pki / "n1.pem", "--key", new.pki / "n1.key", "--domain", DOMAIN,
                           "--admin", admin, "--password-stdin", *more, stdin=password,
                           may_fail=True)

        def role(user):
            return ctl_json(new, "user", "show", user).get("role")

        new.start_blank()
        expect(setup("alice", "fifteen-letters", "--site", "east").returncode == 2)
        expect("at least 15" in setup("alice", "short").stderr)
        new.ctl("user", "add", "alice", "--password-stdin", stdin="an interrupted run")
        expect("log in as alice" in setup("alice", "fifteen-letters").stdout)
        expect(role("alice") == "admin", role("alice"))
        expect("nothing was changed" in setup("alice", "fifteen-letters").stdout)
        expect("nothing was changed" in setup("bob", "fifteen-letters").stdout)
        new.ctl("user", "add", "bob", "--password-stdin", stdin=PASSWORD.format("bob"))
        expect("nothing was changed" in setup("bob", "fifteen-letters").stdout)
        expect(not role("bob"), role("bob"))


def notes():
    found = ctl_json(node(), "check", "passwords", "security")["findings"]
    expect(all(f["state"] == "PASS" for f in found), found)
    return {f["id"]: f["fix"] for f in found if f["isNote"]}


@case
def check_notes_each_weak_value_with_its_fix():
    expect(not notes(), notes())
    for name, value in WEAK.items():
        node().ctl("setting", "set", name, value)
    expect(set(notes()) == NOTES, notes())
    shown = node().ctl("check", "passwords", "security").stdout
    expect(shown.count(" note ") == shown.count("fix: ") == len(NOTES), shown)
    expect(node().ctl("check", "passwords", "--strict", may_fail=True).returncode == 4)
    for fix in notes().values():
        node().ctl(*fix.split()[1:])
    node().ctl("check", "passwords", "security", "--strict")


@case
def recommend_secure_resets_weak_values_and_keeps_longer_minimums():
    with contextlib.closing(Server(settings=WEAK | {"password.length_min": 12})) as weak:
        def recommend(*options):
            changes = ctl_json(weak, "setting", "recommend", *options)["changes"]
            return {change["name"] for change in changes}

        weak.start()
        expect(not recommend())
        wanted = WEAK.keys() - {"password.length_min"}
        expect(recommend("--secure", "--dry-run") == wanted == recommend("--secure"), wanted)
        expect(not recommend("--secure"))
        expect(weak.ctl("setting", "get", "password.length_min").stdout == "12\n")


@case
def a_teams_room_is_for_members_only():
    def room(*command):
        options = ctl_json(new, "room", *command)["options"]
        return {name for name in ("nonAnonymous", "membersOnly") if options.get(name)}

    with contextlib.closing(Server()) as new:
        new.start().add_users("alice")
        new.ctl("team", "join", "sales", "alice")
        expect(room("add", "plain", "alice") == {"nonAnonymous"})
        expect(room("add", "team", "alice", "--team", "sales") == {"nonAnonymous", "membersOnly"})
        expect(room("add", "open", "alice", "--team", "sales", "--members-only=false")
               == {"nonAnonymous"})
        noted = [f["seen"] for f in ctl_json(new, "check", "rooms")["findings"] if f["isNote"]]
        expect(len(noted) == 1 and noted[0].endswith(f"history: open@conference.{DOMAIN}"), noted)


@case
def https_listeners_send_hsts():
    places = ((ADMIN_PORT, "/"), (ADMIN_PORT, "/v1/users"), (5443, "/chat/"), (5443, "/absent"),
              (8443, "/cucm-uds/version"), (6972, "/absent"))
    for port, path in places:
        header = request("GET", port, path).headers.get("strict-transport-security")
        expect(header == "max-age=31536000", port, path, header)
    over_h2 = subprocess.run(
        ["curl", "-si", "--http2", "--noproxy", "*", "--cacert", node().pki / "ca.pem",
         f"https://{node().address}:{ADMIN_PORT}/livez"], capture_output=True, text=True,
        check=True).stdout
    expect(over_h2.startswith("HTTP/2") and "max-age=31536000" in over_h2, over_h2)
    node().stop()
    node().write_config("  hsts: 0s\n")
    node().start()
    for port, path in places:
        expect("strict-transport-security" not in request("GET", port, path).headers, port, path)


@case
def a_large_login_is_not_parsed():
    for size, status in ((16 * 1024, 400), (16 * 1024 + 1, 413), (900_000, 413)):
        answer = request("POST", ADMIN_PORT, "/v1/auth:login", data=("[" + "{}," * size)[:size])
        expect(answer.status_code == status, size, answer.status_code, answer.text)


@case
def a_looping_sender_is_bounded():
    node().add_users("alice", "bob", "carol")
    looping, other, desk = (
        ctl_json(node(), "apitoken", "add", holder, "--role", role)["token"]
        for holder, role in (("looping", "sender"), ("other", "sender"), ("desk", "helpdesk")))

    def send(token, user):
        return request("POST", ADMIN_PORT, "/v1/messages", token,
                       json={"user": user, "text": "alert"})

    node().ctl("setting", "set", "inbox.max", "4")
    node().ctl("setting", "set", "messages.sender_per_minute", "0")
    expect(all(send(other, "carol").ok for _ in range(4)), "the limit is still on")
    node().ctl("setting", "set", "messages.sender_per_minute", "--default")
    answers = [send(other, "bob") for _ in range(4)]
    expect([a.ok for a in answers] == [True, True, False, False] and "half" in answers[2].text)
    alice = signed_in(node(), "alice")
    alice.message(f"bob@{DOMAIN}", "from a colleague")
    wait_for("the message", lambda: int(
        ctl_json(node(), "user", "show", "bob")["waitingMessages"]) == 3, 60)
    alice.leave()

    node().ctl("setting", "set", "inbox.max", "--default")
    node().ctl("setting", "set", "messages.sender_per_minute", "1")
    answers = [send(token, "alice") for token in (looping, looping, other, desk, desk)]
    expect([a.status_code for a in answers] == [200, 429, 200, 200, 200], answers)
    expect("messages.sender_per_minute" in answers[1].text, answers[1].text)
    node().ctl("setting", "set", "messages.sender_per_minute", "600")
    wait_for("a new allowance", lambda: send(looping, "alice").ok, 60)


if __name__ == "__main__":
    sys.exit(cases.main(to_close.close))
