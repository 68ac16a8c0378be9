#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The commands of backup.md for remote targets, against OpenSSH and SeaweedFS."""

import contextlib
import pathlib
import shlex
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from backup import seaweedfs, sshd
from cases import case, expect
from server import Server
from tools.manual import adapted, commands


def back_up(heading, values, secrets, *options):
    """Adds the section's schedule with other values, and takes a backup."""
    with contextlib.closing(Server()) as node:
        node.start()
        for name, text in {"passphrase": "a long passphrase", **secrets}.items():
            (node.folder / name).write_text(text)
            values[f"/root/{name}"] = str(node.folder / name)
        ((_, command),) = adapted(commands(f"operate/backup.md#{heading}"), values)
        program, *arguments = shlex.split(command.replace("\\\n", " "))
        expect(program == "presencectl", command)
        node.ctl(*arguments, *options)
        for verb in ("run", "verify"):
            node.ctl("backup", verb)


@case
def an_sftp_server():
    with contextlib.closing(sshd.Sshd()) as server:
        values = {
            "sftp://backup@vault.example.com/srv/presenced": server.url("/~"),
            "SHA256:...": server.fingerprint,
            "id_ed25519": str(server.key),
        }
        back_up("An SFTP server", values, {})
        expect(any(server.home.iterdir()))


@case
def an_s3_bucket():
    with contextlib.closing(seaweedfs.SeaweedFs()) as server:
        server.shell("s3.bucket.create -name example-backups")
        values = {
            "s3.eu-central-1.amazonaws.com": f"{server.address}:{seaweedfs.HTTPS_PORT}",
            "AKIA...": seaweedfs.ACCESS_KEY,
        }
        secrets = {"s3-secret": seaweedfs.SECRET_KEY}
        back_up("An S3 bucket", values, secrets, "--ca-certificate", server.ca)
        expect(server.files("example-backups/presenced"))


if __name__ == "__main__":
    sys.exit(cases.main())
