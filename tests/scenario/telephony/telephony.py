#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A central cluster and a telephony cluster: key sync, its statuses, and the user check."""

import base64
import concurrent.futures
import contextlib
import functools
import http.server
import json
import pathlib
import re
import socket
import ssl
import sys
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from login import tokens
from server import PASSWORD, Cluster, free_address, make_certificate
from telephony.provisioning import (SOAP_NS, Telephony, add_app_user, ctl_json, findings,
                                    im_servers, web_session)
from wire import can_sign_in, signed_in

started = contextlib.ExitStack()

AXL_SECRET = PASSWORD.format("axl")

@functools.cache
def site():
    """Central nodes n1 and n2, and t1, whose default profile points to them. erin is in both."""
    cluster = started.enter_context(contextlib.closing(Cluster(2)))
    remote = started.enter_context(contextlib.closing(Telephony(pki=cluster.nodes[0].pki))).start()
    cluster.nodes[0].add_users("erin", "frank")
    add_user(remote, "erin", "--im-enabled", "false")
    add_app_user(remote, "axl", "axl-read-only")
    tokens.enable(remote)
    for node in cluster.nodes:
        remote.ctl("ucservice", "add", node.name, "--host", node.address)
    remote.ctl(
        "profile", "add", "central", "--im-primary", "n1", "--im-secondary", "n2", "--default"
    )
    cluster.wait_well()
    return cluster, remote


def central():
    return site()[0].nodes[0]


def add_user(node, name, *options):
    node.ctl("user", "add", "--entry", name, *options, "--password-stdin",
             stdin=PASSWORD.format(name))


def save(verb, *options, password=AXL_SECRET):
    """Adds or updates the entry t1; returns its status and reason."""
    central().ctl("telephony", verb, "t1", *options, "--axl-password-stdin", stdin=password)
    entry = ctl_json(central(), "telephony", "show", "t1")
    return entry["status"], entry["reason"]


@contextlib.contextmanager
def entry_for(address, *options):
    try:
        yield save(
            "add",
            "--address",
            address,
            "--axl-user",
            "axl",
            "--ca-certificate",
            central().pki / "ca.pem",
            *options,
        )
    finally:
        central().ctl("telephony", "remove", "t1", "--yes")


def token_works(node, token):
    return tokens.attempt(node, tokens.oauthbearer(token)) == "success"


def new_token():
    return tokens.get_tokens(site()[1], "erin")["access_token"]


def free_port(address, family=socket.AF_INET):
    with socket.create_server((address, 0), family=family) as probe:
        return probe.getsockname()[1]


@case
def t4_save_and_synchronize():
    remote, token = site()[1], new_token()
    expect(not token_works(central(), token))
    with entry_for(remote.address) as result:
        expect(result == ("Synchronized", ""), result)
        expect(token_works(central(), token))
        listing = central().ctl("telephony", "list").stdout
        expect(re.search(rf"t1 +{remote.address} +Synchronized +[1-9]", listing), listing)
        expect(
            central().ctl("telephony", "sync", "t1").stdout
            == "telephony cluster t1: Synchronized\n"
        )
        shown = central().ctl("telephony", "list", "-o", "json").stdout + central().log.read_text()
        expect(AXL_SECRET not in shown)
    expect(not token_works(central(), token), "the keys outlive their cluster")


@case
def t4_three_statuses():
    remote, token = site()[1], new_token()
    add_app_user(remote, "app", "presence-api")
    with entry_for(remote.address):
        for options, password, status, words in (
            ((), "wrong", "Refused", "password is wrong"),
            (("--axl-user", "app"), PASSWORD.format("app"), "Refused", "no AXL role"),
            (
                ("--axl-user", "axl", "--port", free_port(remote.address)),
                AXL_SECRET,
                "Unreachable",
                "connect",
            ),
            (("--port", 6972), AXL_SECRET, "Not synchronized", "unsupported"),
            (("--port", 8443, "--ca-certificate", ""), AXL_SECRET, "Unreachable", "not trusted"),
        ):
            result = save("update", *options, password=password)
            expect(result[0] == status and words in result[1], options, result)
            expect(token_works(central(), token), "the stored keys were lost")
        expect(central().ctl("telephony", "sync", "t1", may_fail=True).returncode == 4)
        expect("Unreachable" in findings(central(), "telephony")["telephony.status"])


@case
def t4_forms_of_address():
    pki = central().pki
    forms = [
        ("127.0.0.1", socket.AF_INET, ("127.0.0.1", "localhost", "t2.localhost")),
        ("::1", socket.AF_INET6, ("::1",)),
    ]
    with contextlib.closing(Telephony("t2", pki=pki)) as remote:
        make_certificate(
            pki, "t2", "/CN=t2", "subjectAltName=DNS:localhost,DNS:t2.localhost,IP:127.0.0.1,IP:::1"
        )
        for listen, family, addresses in forms:
            try:
                port = free_port(listen, family)
            except OSError as error:
                raise cases.Unsupported("it needs the IPv6 loopback address") from error
            remote.write_config(
                f'kind: telephony\nlisteners:\n  services:\n    address: "{listen}"\n'
                f"    port: {port}\n"
            )
            is_new = not remote.is_formed
            remote.start()
            if is_new:
                add_app_user(remote, "axl", "axl")
                tokens.enable(remote)
            for address in addresses:
                with entry_for(address, "--port", port) as result:
                    expect(result[0] == "Synchronized", address, result)
            remote.stop()


@case
def bad_entries_are_refused():
    remote = site()[1]
    for node, options, words in (
        (central(), ("--address", "https://t1.example/"), "address"),
        (
            central(),
            ("--address", remote.address, "--ca-certificate", remote.config),
            "no PEM certificate",
        ),
        (remote, ("--address", central().address), "only a central cluster"),
    ):
        done = node.ctl(
            "telephony",
            "add",
            "bad",
            "--axl-user",
            "axl",
            "--axl-password-stdin",
            *options,
            stdin="x",
            may_fail=True,
        )
        expect(done.returncode == 1 and words in done.stderr, done.stderr)
    expect(
        "no telephony cluster bad"
        in central().ctl("telephony", "sync", "bad", may_fail=True).stderr
    )


class OlderCluster(http.server.BaseHTTPRequestHandler):
    """An AXL server that does not know getTokenKeys."""

    def do_POST(self):
        self.rfile.read(int(self.headers["content-length"]))
        body = (
            f'<e:Envelope xmlns:e="{SOAP_NS}"><e:Body><e:Fault><faultcode>e:Client</faultcode>'
            "<faultstring>No method\nfound</faultstring></e:Fault></e:Body></e:Envelope>"
        ).encode()
        self.send_response(500)
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


@case
def t5_a_cluster_without_keys():
    pki, address = central().pki, free_address()
    make_certificate(pki, "older", "/CN=older", f"subjectAltName=IP:{address}")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(pki / "older.pem", pki / "older.key")
    with http.server.HTTPServer((address, 8443), OlderCluster) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        with entry_for(address) as (status, reason):
            expect(
                status == "Not synchronized" and re.match("unsupported.*No method found", reason),
                reason,
            )
            expect(can_sign_in(central(), "erin", PASSWORD.format("erin")))
        server.shutdown()


@case
def keys_arrive_without_a_manual_step():
    """The guide's order: the entry is added before OAuth is enabled on the telephony cluster."""
    cluster, remote = site()
    remote.ctl("setting", "set", "oauth.enabled", "false")
    with entry_for(remote.address) as (status, reason):
        remote.ctl("setting", "set", "oauth.enabled", "true")
        expect(status == "Not synchronized" and "oauth.enabled" in reason, reason)
        for node in cluster.nodes:
            token = new_token()
            wait_for("token login", functools.partial(token_works, node, token), 30)
            remote.ctl("oauth", "rotate")
        expect(
            ctl_json(central(), "telephony", "show", "t1", "--consistent")["status"]
            == "Synchronized"
        )


def sync_count(node):
    with web_session(node) as session:
        metrics = session.get(f"https://{node.address}:9443/metrics", timeout=60).text
    return sum(map(int, re.findall(r"telephony_key_syncs_total\{.*\} (\d+)", metrics)))


@case
def unknown_keys_cause_few_syncs():
    header, _, rest = new_token().partition(".")
    fields = json.loads(base64.urlsafe_b64decode(header + "=="))
    fields["kid"] = fields["kid"][:-8] + "0" * 8
    forged = base64.urlsafe_b64encode(json.dumps(fields).encode()).decode().rstrip("=") + "." + rest
    with entry_for(site()[1].address), concurrent.futures.ThreadPoolExecutor(20) as pool:
        before, began = sync_count(central()), time.monotonic()
        expect(not any(pool.map(token_works, [central()] * 20, [forged] * 20)))
        wait_for("sync", lambda: sync_count(central()) > before, 60)
        count = sync_count(central()) - before
        expect(count <= time.monotonic() - began + 2, count, "syncs")


@case
def the_leader_syncs_periodically():
    remote = site()[1]
    with entry_for(remote.address):
        for flag, status in (("false", "Not synchronized"), ("true", "Synchronized")):
            remote.ctl("setting", "set", "oauth.enabled", flag)
            wait_for(
                status,
                lambda status=status: (
                    ctl_json(central(), "telephony", "show", "t1")["status"] == status
                ),
                150,
            )


@case
def a_hung_cluster_delays_no_chat_and_no_token_login():
    remote, token = site()[1], new_token()
    frank = signed_in(central(), "frank")

    def chat_during_a_sync():
        """False if the sync reached its deadline first, as it may on a busy machine."""
        with socket.create_server((remote.address, 0)) as hung:
            hung.settimeout(60)
            sync = pool.submit(save, "update", "--port", hung.getsockname()[1])
            with hung.accept()[0]:
                tokens.token_login(central(), token).message("frank@im.test", "still here")
                frank.wait_message("still here")
                central().ctl("user", "list")
                was_waiting = not sync.done()
                if cases.is_long:
                    expect(
                        "timeout" in sync.result()[1].replace("timed out", "timeout"), sync.result()
                    )
        expect(sync.result()[0] == "Unreachable", sync.result())
        return was_waiting

    with entry_for(remote.address), concurrent.futures.ThreadPoolExecutor() as pool:
        wait_for("chat while a sync hangs", chat_during_a_sync, 60)


@case
def t6_the_profile_names_publisher_and_subscriber():
    cluster, remote = site()
    expect(im_servers(remote, "erin") == [node.address for node in cluster.nodes])


@case
def t6_the_default_of_the_central_cluster_comes_last():
    cluster, remote = site()
    central().ctl("ucservice", "add", "vip", "--host", "im.example")
    central().ctl("profile", "add", "everyone", "--im-primary", "vip", "--default")
    add_app_user(remote, "writer", "axl")
    with entry_for(remote.address):
        expect(not ctl_json(central(), "telephony", "show", "t1")["getsProfile"], "read-only")
        save("update", "--axl-user", "writer", password=PASSWORD.format("writer"))
        wait_for("central profile", lambda: ctl_json(remote, "centralprofile", "list")["objects"])
        expect(im_servers(remote, "erin") == [node.address for node in cluster.nodes])
        remote.ctl("profile", "update", "central", "--default", "false")
        expect(im_servers(remote, "erin") == ["im.example"])
        expect(findings(central(), "telephony") == findings(remote, "telephony") == {})
        remote.ctl("profile", "update", "central", "--default")
        central().ctl("profile", "remove", "everyone", "--yes")
        central().ctl("telephony", "sync", "t1")
        wait_for("removal", lambda: not ctl_json(remote, "centralprofile", "list")["objects"])


@case
def t7_users_in_the_wrong_cluster():
    remote = site()[1]
    with entry_for(remote.address):
        expect(findings(central(), "telephony") == findings(remote, "telephony") == {})
        add_user(remote, "frank", "--im-enabled", "true")
        add_user(remote, "missing", "--im-enabled", "false")
        add_user(remote, "visitor", "--im-enabled", "false", "--home-cluster", "false")
        add_user(remote, "off", "--im-enabled", "false")
        add_user(central(), "off", "--im-enabled", "false")
        remote.ctl("user", "update", "erin", "--directory-uri", "erin@other.test")
        seen = findings(central(), "telephony")
        names = {key: text.rpartition(": ")[2] for key, text in seen.items()}
        expect(
            names
            == {
                "telephony.im_enabled": "frank",
                "telephony.missing": "missing",
                "telephony.not_enabled": "off",
                "telephony.directory_uri": "erin",
            },
            seen,
        )
        expect(findings(remote, "telephony")["telephony.im_enabled"].endswith(": frank"))

        remote.ctl("profile", "remove", "central", "--yes")
        for name in ("n1", "n2"):
            remote.ctl("ucservice", "update", name, "--host", remote.address)
        seen = findings(central(), "telephony")
        expect("4 users" in seen["telephony.profile"] and "telephony.service" in seen, seen)
        expect("4 users" in findings(remote, "telephony")["telephony.profile"])


if __name__ == "__main__":
    sys.exit(cases.main(started.close))
