#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What each release has stored opens whole: a killed cluster's directories, and its backup.

n3 has the state that the release computed, and a spool. n2 has entries that it has not applied.
n1 loses its state, so it replays the release's whole log. The state's hash covers every write,
so equal hashes prove that this tree applies old entries exactly as that release did.
"""

import contextlib
import json
import pathlib
import re
import shutil
import sys
import tarfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for, wait_ready
from release.released import RELEASES
from release.stored_site import (FOLDER, LIMIT_S, SAVED_S, applied_index, cluster_at, contents,
                                 log_in, passphrase_options, set_clocks)
from server import ROOT, Server
from wire import CLIENT

OPENED_S = SAVED_S + 24 * 3600
HEADER = ROOT / "replication/raft/command.h"
LEVEL = int(re.search(r"COMMAND_LEVEL = (\d+)", HEADER.read_text())[1])


def read_archive(name):
    with tarfile.open(FOLDER / f"{name}.tar.xz") as archive:
        return {member.name: archive.extractfile(member).read() for member in archive}


def unpack(files, prefix, folder):
    for name, content in files.items():
        if name.startswith(prefix):
            path = folder / name.removeprefix(prefix)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.touch(0o600)
            path.write_bytes(content)


def expect_contents(node, facts, later):
    """later: the texts that alice has sent to carol since the release showed its contents."""
    stored = facts["contents"]
    found = contents(node, stored["uploads"])
    for user in ("alice", "carol"):
        archive, count = found[user]["archive"], len(stored[user]["archive"])
        expect([row[2] for row in archive[count:]] == later, node.name, user, archive[count:])
        del archive[count:]
    for key, value in stored.items():
        expect(found[key] == value, node.name, key, "is", found[key], "and not", value)


def expect_offline_messages(node, texts):
    carol = log_in(node, "carol")
    carol.send("<presence/>")
    for text in texts:
        body = carol.until(lambda e: e.findtext(CLIENT + "body")).findtext(CLIENT + "body")
        expect(body == text, "carol gets", body, "and not", text)
    carol.leave()


def expect_equal_states(cluster):
    """Nodes compare their hashes when a report has the entry that they have applied last."""
    nodes = cluster.living()
    names = {node.name for node in nodes}

    def is_compared():
        rows = [row for node in nodes for row in node.status()["nodes"] if row["name"] in names]
        return len({row.get("appliedIndex") for row in rows}) == 1

    wait_ready("reports of the same entry", is_compared, LIMIT_S)
    for node in nodes:
        status = node.ctl("cluster", "status", may_fail=True)
        expect("diverged" not in status.stderr, node.name, status.stderr)


def check_directories(files, facts):
    later = facts["last"] + facts["spooled"]
    with cluster_at(facts["number"], OPENED_S) as cluster:
        n1, n2, n3 = cluster.nodes
        has_n2 = "n2/node-id" in files
        nodes = cluster.nodes if has_n2 else [n1, n3]
        for node in nodes:
            unpack(files, f"{node.name}/", node.folder / "data")
        shutil.rmtree(n1.folder / "data/statedb")
        if has_n2:
            expect(applied_index(n2.start_blank()) < facts["applied"], "n2 has applied its log")
            n2.kill()
        expect(applied_index(n3.start_blank()) == facts["applied"], "n3 lacks the release's state")
        for node in nodes[:-1]:
            node.spawn()
        for node in nodes:
            node.wait_clients()
        wait_for("the last message", lambda: later[-1] in texts_of(n1), LIMIT_S)
        expect_equal_states(cluster)
        expect("snapshot" not in n1.log.read_text(), "n1 has not replayed its log", n1.tail())
        if not has_n2:
            expect_contents(n1, facts, later)
            n1.insist("node", "remove", "n2", "--yes")
        wait_for("this command level", lambda: n1.status()["commandLevel"] == LEVEL, LIMIT_S)
        cluster.wait_well()
        for node in nodes:
            expect_contents(node, facts, later)
        expect_offline_messages(n1, facts["early"] + later)
        expect_equal_states(cluster)


def texts_of(node):
    carol = log_in(node, "carol")
    texts = [message.findtext(CLIENT + "body") for _, message in carol.archive()]
    carol.leave()
    return texts


def check_backup(files, facts):
    """These backup files have no uploads, so they are copied."""
    with contextlib.closing(Server(name="restored", has_clock=True)) as node:
        set_clocks([node], OPENED_S)
        backup = node.folder / "backup"
        backup.write_bytes(files["backup"])
        node.start_blank().ctl("cluster", "restore", backup, *passphrase_options(node))
        unpack(files, "n3/uploads/", node.folder / "data/uploads")
        node.wait_clients()
        wait_for("this command level", lambda: node.status()["commandLevel"] == LEVEL, LIMIT_S)
        expect_contents(node, facts, [])
        expect_offline_messages(node, facts["early"])


def open_saved(name, check):
    print(f"# {name}", flush=True)
    files = read_archive(name)
    check(files, json.loads(files["facts.json"]))


def open_every_release(check):
    for minor in range(1, len(RELEASES) + 1):
        open_saved(f"0.{minor}.0", check)


@case
def directories_of_every_release():
    open_every_release(check_directories)


@case
def backups_of_every_release():
    open_every_release(check_backup)


@case
def directories_of_an_upgrade_deferred_at_level_4():
    open_saved("0.6.0-deferred", check_directories)


@case
def directories_that_a_lost_member_holds_at_level_2():
    open_saved("0.6.0-lost-member", check_directories)


if __name__ == "__main__":
    sys.exit(cases.main())
