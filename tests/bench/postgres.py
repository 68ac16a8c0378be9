# SPDX-License-Identifier: Apache-2.0
"""A PostgreSQL cluster of our own for a peer; the package's service is left alone."""
import os
import shutil
import subprocess
from pathlib import Path

from machine import Failed, free_address, wait_until

PORT = 5432
USER = "postgres"


def programs():
    found = sorted(Path("/usr/lib/postgresql").glob("*/bin"))
    if not found:
        raise Failed("PostgreSQL is not installed: ./deploy/packages bench")
    return found[-1]


def identity():
    """It refuses root; otherwise it runs as who we are."""
    return {"user": USER, "group": USER, "extra_groups": []} if os.geteuid() == 0 else {}


def call(program, *arguments, text=None):
    done = subprocess.run([programs() / program, *map(str, arguments)], input=text, text=True,
                          capture_output=True, timeout=300, check=False, cwd="/", **identity())
    if done.returncode != 0:
        raise Failed(f"{program}: {done.stderr[-400:]}")
    return done.stdout


class Postgres:
    """Belongs to a server under test, among whose daemons it runs."""

    def __init__(self, owner):
        self.owner = owner
        self.address = free_address((PORT,), 9)

    def create(self, folder):
        folder.mkdir(mode=0o700)
        if os.geteuid() == 0:
            shutil.chown(folder, USER, USER)
        call("initdb", "-D", folder, "--auth=trust", "-U", USER, "-E", "UTF8", "--locale=C",
             "--no-sync")

    def start(self, folder, is_synchronous):
        """Durable in any case; is_synchronous: a commit also waits for the disk."""
        settings = {"listen_addresses": self.address, "port": PORT,
                    "unix_socket_directories": "", "max_connections": 60,
                    "shared_buffers": "256MB", "max_wal_size": "4GB", "jit": "off",
                    "log_min_messages": "error",
                    "synchronous_commit": "on" if is_synchronous else "off"}
        options = [word for key, value in settings.items() for word in ("-c", f"{key}={value}")]
        daemon = self.owner.daemon([programs() / "postgres", "-D", folder, *options],
                                   user=USER if os.geteuid() == 0 else None, folder="/")
        wait_until("postgres answers", self.is_ready, daemon)

    def is_ready(self):
        """The port opens before the database accepts connections."""
        return subprocess.run([programs() / "pg_isready", "-q", "-h", self.address, "-p", str(PORT),
                               "-U", USER], check=False).returncode == 0

    def sql(self, text, database="postgres"):
        return call("psql", "-q", "-h", self.address, "-p", PORT, "-U", USER, "-d", database,
                    "-v", "ON_ERROR_STOP=1", "-f", "-", text=text)
