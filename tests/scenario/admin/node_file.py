#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Node files and certificates as administrators write them, and a log reader that stalls."""
import contextlib
import json
import os
import random
import socket
import ssl
import subprocess
import sys
import threading
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from server import DOMAIN, Server, free_address, make_certificate, openssl
from wire import signed_in


def check(node, text, verb="--check-config"):
    file = node.folder / "other.yaml"
    file.write_text(text)
    done = subprocess.run([node.build / "presenced", verb, file], capture_output=True, text=True,
                          check=False, timeout=20)
    return done.returncode, done.stdout + done.stderr


@case
def check_config_names_what_cannot_start():
    with contextlib.closing(Server()) as node, socket.create_server((node.address, 0)) as taken:
        good, pki, port = node.config.read_text(), node.pki, taken.getsockname()[1]
        openssl("genpkey", "-algorithm", "ed25519", "-out", pki / "other.key")
        openssl("pkey", "-in", pki / "n1.key", "-aes256", "-passout", "pass:x",
                "-out", pki / "enc.key")
        openssl("pkcs12", "-export", "-in", pki / "n1.pem", "-inkey", pki / "n1.key", "-passout",
                "pass:x", "-out", pki / "n1.pfx")
        openssl("x509", "-in", pki / "n1.pem", "-outform", "DER", "-out", pki / "n1.der")
        for old, new, cause in (("n1.key", "other.key", "does not match"),
                                ("n1.key", "enc.key", "the key is encrypted"),
                                ("n1.pem", "n1.pfx", "openssl pkcs12"),
                                ("n1.pem", "n1.der", "DER"),
                                ("n1.pem", "none.pem", "No such file"),
                                ("n1.pem", "n1.key", "no certificate"),
                                ("ca.pem", "none.pem", "none.pem"),
                                (node.address, "0.0.0.0", "wildcard"),
                                (node.address, "10.0.0.256", "not an IP address")):
            for verb in ("--check-config", "--config"):
                status, said = check(node, good.replace(old, new), verb)
                expect(status == 2 and cause in said, verb, new, status, said)
        for text, cause in (
                (good.replace(node.address, "192.0.2.1"), "not an address of this machine"),
                (good.replace("/data", "/node.yaml/data"), "Not a directory"),
                (good.replace("/run", "/" + "r" * 100), "longer than 107"),
                (good + "listeners: {xmpp: {port: 5223}}", "both use port 5223"),
                (good + f"listeners: {{web: {{port: {port}}}}}", "already in use"),
                (good.partition("tls:")[0].replace("full", "witness"), "admin listener")):
            status, said = check(node, text)
            expect(status == 2 and cause in said, cause, status, said)


@case
def chains_in_any_order_and_a_missing_intermediate():
    with contextlib.closing(Server()) as node:
        pki, issuer = node.pki, node.folder / "issuer"
        make_certificate(pki, "middle", "/CN=middle",
                         "basicConstraints=critical,CA:TRUE\nkeyUsage=critical,keyCertSign")
        issuer.mkdir()
        for suffix in ("pem", "key"):
            (issuer / f"ca.{suffix}").write_bytes((pki / f"middle.{suffix}").read_bytes())
        make_certificate(issuer, "n1", "/CN=n1", f"subjectAltName=DNS:{DOMAIN}")
        (pki / "n1.key").write_bytes((issuer / "n1.key").read_bytes())
        (pki / "n1.pem").write_text("".join(
            path.read_text() for path in (pki / "ca.pem", pki / "middle.pem", issuer / "n1.pem")))
        node.start()
        expect(check(node, node.config.read_text())[0] == 0, "its own ports are refused")
        node.add_users("ann")
        signed_in(node, "ann", "שלום 2").leave()
        said = node.ctl("check", "certs", may_fail=True).stdout
        expect("0 failed" in said and "intermediate" not in said, said)
        (pki / "n1.pem").write_text((issuer / "n1.pem").read_text())
        said = node.ctl("check", "certs", may_fail=True).stdout
        expect("intermediate" not in said, "an unknown issuer may be a private root:", said)
        make_certificate(issuer, "n1", "/CN=n1",
                         f"subjectAltName=DNS:{DOMAIN}\ncertificatePolicies=2.23.140.1.2.1")
        for name in ("n1.pem", "n1.key"):
            (pki / name).write_text((issuer / name).read_text())
        said = node.ctl("check", "certs", may_fail=True).stdout
        expect("an intermediate may be missing" in said, said)
        bundle = node.folder / "bundle.pem"
        node.stop()
        node.environment["SSL_CERT_FILE"] = str(bundle)
        make_certificate(issuer, "n1", "/CN=n1", f"subjectAltName=DNS:{DOMAIN}")
        for name in ("n1.pem", "n1.key"):
            (pki / name).write_text((issuer / name).read_text())
        node.start_blank()
        for names, is_known in ((["ca"], False), (["ca", "middle"], True)):
            bundle.write_text("".join((pki / f"{name}.pem").read_text() for name in names))
            said = node.ctl("check", "certs", may_fail=True).stdout
            expect(("an intermediate may be missing" in said) == is_known, names, said)


@case
def host_name_and_dual_stack():
    """The ports are random, because 127.0.0.1 and ::1 are shared with other tests."""
    try:
        socket.create_server(("::1", 0), family=socket.AF_INET6).close()
    except OSError as error:
        raise cases.Unsupported("it needs the IPv6 loopback address") from error
    with contextlib.closing(Server()) as node:
        port = random.randint(20000, 30000)
        off = "".join(f"{name}: {{enabled: false}}, " for name in (
            "xmpps", "web", "component", "admin", "services", "profiles", "sip", "sips"))
        node.config.write_text(
            node.config.read_text().replace(f'"{node.address}"', 'localhost, "::1"')
            .replace("name: n1", "name: n1.corp.example")
            + f"listeners: {{{off}link: {{address: {node.address}}}, xmpp: {{port: {port}}}}}\n")
        printed = check(node, node.config.read_text(), "--print-config")[1]
        expect(check(node, printed, "--print-config")[1] == printed, printed)
        node.start_blank()
        node.ctl("cluster", "init", "--domain", DOMAIN)
        zone = node.ctl("dns").stdout
        wait_for("service", node.serves)
        for address in ("127.0.0.1", "::1"):
            def answers(address=address):
                with contextlib.suppress(ConnectionError), \
                        socket.create_connection((address, port), 10) as client:
                    client.sendall(f"<stream:stream to='{DOMAIN}' version='1.0' "
                                   "xmlns='jabber:client' "
                                   "xmlns:stream='http://etherx.jabber.org/streams'>".encode())
                    return b"stream" in client.recv(1000)
                return False
            wait_for(f"stream at {address}", answers)
        expect(f"localhost.{DOMAIN}. 3600 IN AAAA ::1" in zone, "right after init:", zone)
        expect("IN A localhost" not in zone, "a name in an A record")
        expect(node.ctl("dns").stdout == zone, "the records have changed since init:", zone)


@case
def session_tickets_last_a_day_and_are_renewed():
    def session_after(former):
        with context.wrap_socket(node.connect(5443, 10), server_hostname=DOMAIN,
                                 session=former) as stream:
            stream.sendall(b"GET / HTTP/1.1\r\nHost: x\r\n\r\n")
            stream.recv(1000)
            return stream.session if stream.session_reused == bool(former) else None

    with contextlib.closing(Server()) as node:
        node.start()
        context = ssl.create_default_context(cafile=str(node.pki / "ca.pem"))
        expect(session_after(None).ticket_lifetime_hint == 86400, "the ticket's lifetime")

        def renewed():  # the cluster's ticket key replaces the node's own soon after the start
            first = session_after(None)
            second = session_after(first)
            return second and second.id != first.id and session_after(second)
        wait_for("new ticket for a resumed session", renewed)


@case
def a_stalled_log_reader_does_not_stop_the_node():
    """The pipe is full from the start; its lines arrive once it is read."""
    with contextlib.closing(Server()) as node:
        log, node.log = node.log, node.folder / "pipe"
        os.mkfifo(node.log)
        reader = os.open(node.log, os.O_RDONLY | os.O_NONBLOCK)
        filler = os.open(node.log, os.O_WRONLY | os.O_NONBLOCK)
        with contextlib.suppress(BlockingIOError):
            while True:
                os.write(filler, b"\n" * 4096)
        os.close(filler)
        node.spawn()
        node.log = log
        wait_for("admin socket",
                 lambda: node.ctl("cluster", "status", may_fail=True).returncode != 3, 60)
        node.ctl("cluster", "init", "--domain", DOMAIN)
        node.wait_clients()
        node.add_users("ann")
        signed_in(node, "ann").leave()
        os.set_blocking(reader, True)
        lines = []
        with open(reader, encoding="utf-8") as pipe:
            thread = threading.Thread(target=lambda: lines.extend(pipe))
            thread.start()
            node.stop()
            thread.join()
        messages = [json.loads(line)["msg"] for line in lines if line.strip()]
        expect("started" in messages, messages)


@case
def a_damaged_table_file_is_not_a_lock_conflict():
    with contextlib.closing(Server()) as node:
        node.start()
        status, said = check(node, node.config.read_text().replace(node.address, free_address()),
                             "--config")
        expect(status == 1 and "open in another process" in said, status, said)
        node.stop()
        node.start().stop()  # a start turns the write-ahead log into table files
        tables = list(node.folder.glob("data/**/*.sst"))
        expect(tables, "no table files")
        for table in tables:
            content = bytearray(table.read_bytes())
            for at in (-70, -400):
                content[at] ^= 1
            table.write_bytes(content)
        status, said = check(node, node.config.read_text(), "--config")
        expect(status == 3 and "Corruption" in said and "another process" not in said, status, said)


if __name__ == "__main__":
    sys.exit(cases.main())
