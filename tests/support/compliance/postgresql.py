# SPDX-License-Identifier: Apache-2.0
"""Debian's PostgreSQL for a test: a temporary folder, a loopback address, TLS and passwords."""

import contextlib
import json
import os
import shutil
import signal
import socket
import subprocess
import tempfile
import threading
from pathlib import Path

from cases import Skip, expect, wait_for
from server import free_address, make_certificate

PORT, ROLE, PASSWORD = 5432, "archiver", "it's a \\ secret"
SYSTEM_USER = "postgres"  # the server refuses to run as root
ACCESS = """local all all trust
local replication all trust
hostssl all certified all cert
host all all all scram-sha-256
"""


def program(name):
    found = sorted(Path("/usr/lib/postgresql").glob(f"*/bin/{name}"))
    if not found:
        raise Skip("./deploy/packages test")
    return found[-1]


def identity():
    is_root = os.geteuid() == 0
    return {"user": SYSTEM_USER, "group": SYSTEM_USER, "extra_groups": []} if is_root else {}


def give_away(path):
    if os.geteuid() == 0:
        shutil.chown(path, SYSTEM_USER, SYSTEM_USER)


class PostgreSQL:
    """Its certificate is from the authority in pki. settings: more of postgresql.conf. With a
    primary, it is a streaming standby of that."""

    def __init__(self, pki, primary=None, **settings):
        self.pki, self.address = pki, free_address()
        self.folder = Path(tempfile.mkdtemp(prefix="presenced-postgresql-"))
        self.data, self.process = self.folder / "data", None
        give_away(self.folder)
        initdb = [program("initdb"), "-D", self.data, "-Upostgres", "-EUTF8", "--locale=C", "-N"]
        if primary:
            initdb = [program("pg_basebackup"), "-D", self.data, "-Upostgres", "-RN", "-cfast"]
            initdb += ["-h", primary.folder]
        subprocess.run(initdb, check=True, capture_output=True, cwd="/", **identity())
        make_certificate(pki, "postgresql", "/CN=database", f"subjectAltName=IP:{self.address}")
        for name in ("postgresql.pem", "postgresql.key", "ca.pem"):
            give_away(shutil.copy(pki / name, self.folder))
        (self.data / "pg_hba.conf").write_text(ACCESS)
        self.settings = {
            "listen_addresses": self.address,
            "unix_socket_directories": self.folder,
            "ssl": "on",
            "ssl_cert_file": self.folder / "postgresql.pem",
            "ssl_key_file": self.folder / "postgresql.key",
            "ssl_ca_file": self.folder / "ca.pem",
            "timezone": "Asia/Seoul",  # rows must be in UTC all the same
            "fsync": "off",
            **settings,
        }
        self.start()
        if not primary:
            self.sql(f"CREATE ROLE {ROLE} LOGIN PASSWORD $${PASSWORD}$$")

    def start(self):
        options = [f"--{name}={value}" for name, value in self.settings.items()]
        with open(self.folder / "log", "ab") as log:
            self.process = subprocess.Popen(
                [program("postgres"), "-D", self.data, *options],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, cwd="/", **identity(),
            )  # fmt: skip

        def is_ready():
            expect(self.process.poll() is None, (self.folder / "log").read_text()[-600:])
            return self.psql("SELECT 1").returncode == 0

        wait_for("PostgreSQL", is_ready, 60)

    def stop(self, is_crash=False):
        if self.process and self.process.poll() is None:
            self.process.send_signal(signal.SIGQUIT if is_crash else signal.SIGINT)
            self.process.wait(60)

    def close(self):
        self.stop(is_crash=True)
        shutil.rmtree(self.folder, ignore_errors=True)

    def command(self, database="postgres", role="postgres"):
        options = ["-XqAt", "-v", "ON_ERROR_STOP=1", "-h", self.folder, "-U", role]
        return [program("psql"), *options, "-d", database]

    def psql(self, text, database="postgres", role="postgres"):
        return subprocess.run(
            self.command(database, role), input=text, capture_output=True, encoding="utf-8",
            timeout=120, check=False, env={**os.environ, "PGCLIENTENCODING": "UTF8"},
        )  # fmt: skip

    def sql(self, text, database="postgres", role="postgres"):
        done = self.psql(text, database, role)
        expect(done.returncode == 0, text[:200], done.stderr)
        return done.stdout.strip()

    def create(self, name, options=""):
        self.sql(f"CREATE DATABASE {name} OWNER {ROLE} {options}")
        return Database(self, name)


class Database:
    def __init__(self, server, name):
        self.server, self.name = server, name

    def sql(self, text, role=ROLE):
        return self.server.sql(text, self.name, role)

    def rows(self, query):
        """As dictionaries; none while the table is missing."""
        done = self.server.psql(f"SELECT json_agg(q) FROM ({query}) q", self.name)
        expect(done.returncode == 0 or "does not exist" in done.stderr, query, done.stderr)
        return json.loads(done.stdout.strip() or "[]")

    def feed(self, node, verb="add", *options, name=None, password=PASSWORD, may_fail=False):
        """`presencectl feed VERB` for this database. Later options replace the defaults."""
        defaults = {
            "--host": self.server.address,
            "--database": self.name,
            "--user": ROLE,
            "--ca-certificate": self.server.pki / "ca.pem",
        }
        words = [word for pair in defaults.items() if pair[0] not in options for word in pair]
        return node.ctl(
            "feed", verb, name or self.name, *words, "--password-stdin", *options,
            stdin=password, may_fail=may_fail,
        )  # fmt: skip


class Relay:
    """Passes a connection on. While `losses` is above 0, it drops the reply to the
    COMMIT of a batch. With is_frozen it reads nothing more."""

    def __init__(self, address):
        self.address, self.losses, self.is_frozen = address, 0, False
        self.listener = socket.create_server((free_address(), 0))
        host, port = self.listener.getsockname()
        self.place = ("--host", host, "--port", port)  # which the certificate does not name
        self.options = (*self.place, "--plaintext", "true")
        self.held = []
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                client = self.listener.accept()[0]
                server = socket.create_connection((self.address, PORT))
                for ends in ((client, server), (server, client)):
                    threading.Thread(target=self.copy, args=ends, daemon=True).start()

    def copy(self, one, other):
        has_copied = False
        with contextlib.suppress(OSError):
            while data := one.recv(65536):
                has_copied = has_copied or b"COPY " in data
                if self.is_frozen and has_copied:
                    self.held += [one, other]
                    return
                if self.losses and has_copied and data.startswith(b"C\0\0\0\x0bCOMMIT"):
                    self.losses -= 1
                    break
                other.sendall(data)
        for end in (one, other):
            with contextlib.suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)

    def close(self):
        for end in (self.listener, *self.held):
            end.close()
