#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""SFTP with OpenSSH's algorithms, host keys and formats of private keys."""

import contextlib
import functools
import pathlib
import re
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from backup import sshd
from cases import case, expect
from server import Server

started = contextlib.ExitStack()
OLD_ALGORITHMS = """Ciphers aes128-cbc
MACs hmac-sha1
KexAlgorithms diffie-hellman-group14-sha1
HostKeyAlgorithms ssh-rsa"""
SERVERS = [
    ("Ciphers aes256-ctr\nMACs hmac-sha2-512-etm@openssh.com", ["ed25519"]),
    ("Ciphers aes128-gcm@openssh.com", ["ecdsa"]),
    (
        "Ciphers chacha20-poly1305@openssh.com\nKexAlgorithms curve25519-sha256",
        ["ed25519"],
    ),
    ("HostKeyAlgorithms rsa-sha2-512", ["rsa"]),
    ("", ["rsa", "ecdsa", "ed25519"]),
    (OLD_ALGORITHMS, ["rsa"]),
]


@functools.cache
def node():
    return started.enter_context(contextlib.closing(Server())).start()


def back_up(server, fingerprint, key=None):
    """Takes a backup and verifies it. Returns the error, or None."""
    passphrase = node().folder / "passphrase"
    passphrase.write_text("a long passphrase")
    target = ("--target", server.url("/~"), "--host-key", fingerprint)
    secrets = ("--private-key-file", key or server.key, "--passphrase-file", passphrase)
    node().ctl(
        "backupschedule", "add", "remote", *target, *secrets, "--enabled", "false"
    )
    try:
        for verb in ("run", "verify"):
            if (done := node().ctl("backup", verb, may_fail=True)).returncode:
                return done.stderr
        return None
    finally:
        node().ctl("backupschedule", "remove", "remote", "--yes")


@case
def hardened_and_old_servers_work_with_any_of_their_host_keys():
    for settings, key_types in SERVERS:
        with contextlib.closing(sshd.Sshd(settings, key_types)) as server:
            for fingerprint in server.fingerprints:
                error = back_up(server, fingerprint)
                expect(error is None, settings, key_types, error)


@case
def every_file_and_folder_is_synced():
    logging = "ForceCommand /usr/lib/openssh/sftp-server -e -l VERBOSE 2>>sftp.log"
    with contextlib.closing(sshd.Sshd(logging)) as server:
        expect(back_up(server, server.fingerprint) is None)
        log = (server.home / "sftp.log").read_text()
        calls = re.findall(r'^(fsync|rename) (?:old )?"(.*?)"(?: new "(.*)")?', log, re.MULTILINE)
        renames = [at for at, call in enumerate(calls) if call[0] == "rename"]
        expect(len(renames) > 3, log)
        for at in renames:
            _, old, new = calls[at]
            wanted = [old, new.rpartition("/")[0] + "/"]
            expect([calls[at - 1][1], calls[at + 1][1]] == wanted, calls[at - 1 : at + 2])
    with contextlib.closing(sshd.Sshd("ForceCommand internal-sftp -P fsync")) as server:
        expect(back_up(server, server.fingerprint) is None, "a server without fsync")


@case
def no_login_is_tried_unless_a_host_key_matches():
    with contextlib.closing(
        sshd.Sshd("LogLevel DEBUG", ["ecdsa", "ed25519", "rsa"])
    ) as server:
        error = back_up(server, "SHA256:" + "A" * 43)
        expect(error and "has changed" in error and server.fingerprint in error, error)
        expect("userauth-request" not in (server.folder / "log").read_text())


@case
def a_failed_negotiation_names_the_algorithms():
    settings = "Ciphers aes256-ctr\nMACs umac-128-etm@openssh.com"
    with contextlib.closing(sshd.Sshd(settings)) as server:
        error = back_up(server, server.fingerprint)
        for words in ("no algorithm in common", "umac-128-etm", "hmac-sha2-256"):
            expect(error and words in error and "unreachable" not in error, error)


@case
def every_format_of_a_private_key_logs_in():
    with contextlib.closing(sshd.Sshd()) as server:
        for kind, form in (
            ("rsa", "RFC4716"),
            ("rsa", "PEM"),
            ("ecdsa", "PEM"),
            ("ecdsa", "PKCS8"),
        ):
            key = server.folder / f"{kind}-{form}"
            size = "2048" if kind == "rsa" else "384"
            sshd.run(
                "ssh-keygen",
                "-q",
                "-t",
                kind,
                "-b",
                size,
                "-m",
                form,
                "-N",
                "",
                "-f",
                key,
            )
            server.key.with_suffix(".pub").write_text(
                key.with_suffix(".pub").read_text()
            )
            error = back_up(server, server.fingerprint, key)
            expect(error is None, kind, form, error)


if __name__ == "__main__":
    sys.exit(cases.main(started.close))
