#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What has expired is hidden, comes back with the corrected value, and is erased later."""

import contextlib
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from faults.machine_faults import resize_disk
from faults.node_time import pass_time
from messages import inbox, uploads
from server import Server
from telephony.provisioning import ctl_json, findings
from terminal import Terminal
from wire import signed_in

LIMIT_S, DATA = 150, b"a term sheet"
SIZES = {"archive.days": "6 messages in 2 archives", "upload.keep_days": "1 file",
         "compliance.days": "entries of the compliance record"}


@contextlib.contextmanager
def with_yesterdays_chat(**options):
    """Yields the node, and the URL of a file."""
    with contextlib.closing(Server(passes_time=True, **options)) as node:
        node.start()
        node.add_users("alice", "bob")
        node.ctl("setting", "set", "compliance.record_all", "true")
        alice, bob = signed_in(node, "alice"), signed_in(node, "bob")
        for number in range(3):
            alice.message(bob.jid, f"offer {number}")
            bob.wait_message(f"offer {number}")
        url = uploads.upload(node, alice, DATA)
        alice.leave()
        bob.leave()
        pass_time([node], 25 * 3600)
        yield node, url


def seen(node):
    """Bob's messages and conversations, and the auditor's messages."""
    bob = signed_in(node, "bob")
    counts = len(bob.archive()), len(inbox.entries(bob))
    bob.leave()
    return *counts, node.ctl("compliance", "search", "offer").stdout.count("offer ")


def expire_all(node):
    for name, size in SIZES.items():
        warning = node.insist("setting", "set", name, 1, "--yes").stderr
        expect(size in warning and "7 days" in warning, warning)


def expect_erased(node, url):
    wait_for("the audit records", lambda: all(
        text in node.ctl("audit", "--method", "Retention/").stdout
        for text in ("erased 6 expired messages", "erased 1 files")), LIMIT_S)
    expect("erased expired messages" in node.log.read_text(), node.tail())
    for name in SIZES:
        node.ctl("setting", "set", name, 0)
    expect(seen(node) == (0, 0, 0) and not uploads.stored(node, url).exists(), seen(node))


@case
def a_wrong_retention_is_undone():
    with with_yesterdays_chat() as (node, url):
        expire_all(node)
        pass_time([node], 6 * 86400)
        expect(seen(node) == (0, 0, 0), seen(node))
        expect(uploads.transfer(node, "GET", url)[0] == 404, "the file is served")
        expect(SIZES["archive.days"] in node.ctl("deleted", "list").stdout, "not listed")
        expect(not node.ctl("setting", "set", "archive.days", 365).stderr, "a needless warning")
        expect(seen(node) == (3, 1, 3), seen(node))
        node.ctl("setting", "set", "upload.keep_days", "--default")
        uploads.expect_downloads(node, {url: DATA})

        node.ctl("archive", "purge", "bob", "--yes")
        expect(seen(node) == (0, 0, 3), seen(node))
        expect(len(ctl_json(node, "deleted", "list")["expired"]["purged"]) == 1, "not listed")
        node.ctl("deleted", "restore", "archive", "bob")
        expect(seen(node) == (3, 1, 3), seen(node))
        for verb, name in (("restore", "bob"), ("restore", "nobody"), ("erase --yes", "bob")):
            refused = node.ctl("deleted", *verb.split(), "archive", name, may_fail=True)
            expect(refused.returncode == 1 and name in refused.stderr, refused.stderr)
        node.ctl("team", "join", "interns", "bob")
        warning = node.ctl("archive", "keep", 1, "@interns", "--yes").stderr
        expect("3 messages in 1 archive" in warning and seen(node) == (0, 0, 3), warning)
        expect("3 messages in 1 archive" in node.ctl("deleted", "list").stdout, "not listed")


@case
def a_terminal_asks_first():
    with with_yesterdays_chat() as (node, _), contextlib.closing(
            Terminal(node.folder, "sh")) as terminal:
        for command in ("setting set archive.days 1", "archive keep 1 bob"):
            script = node.ctl(*command.split(), stdin="y\n", may_fail=True)
            expect(script.returncode == 2 and "add --yes" in script.stderr, script.stderr)
        expect(seen(node) == (3, 1, 3), seen(node))
        for count, (answer, outcome, value) in enumerate(
                (("", "nothing was done", "0"), ("y", "archive.days is 1", "1")), 1):
            terminal.type(f"{node.build}/presencectl --socket {node.folder}/run/admin.sock "
                          "setting set archive.days 1")
            terminal.wait("[y/N]", count=count)
            terminal.type(answer)
            terminal.wait(outcome)
            expect(node.ctl("setting", "get", "archive.days").stdout.strip() == value, answer)


@case
def a_full_disk_says_what_waits():
    with with_yesterdays_chat(disk_mib=4096) as (node, url):
        resize_disk(node, 900 << 20)
        expire_all(node)
        waiting = wait_for("the finding", lambda: findings(node, "disk").get("disk.waiting"),
                           LIMIT_S)
        expect(SIZES["archive.days"] in waiting, waiting)
        node.ctl("deleted", "erase", "--all", "--yes")
        expect_erased(node, url)


if __name__ == "__main__":
    sys.exit(cases.main())
