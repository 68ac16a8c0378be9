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
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for, wait_ready
from release.released import PREVIOUS, RELEASES, released_build
from release.stored_site import (LIMIT_S, SAVED_S, applied_index, cluster_at, contents, log_in,
                                 passphrase_options, read_archive, set_clocks, unpack)
from server import ROOT, Server
from telephony.provisioning import web_session
from wire import CLIENT

DEFER = "defer_upgrade: true\n"
OPENED_S = SAVED_S + 24 * 3600
HEADER = ROOT / "replication/raft/command.h"
LEVEL = int(re.search(r"COMMAND_LEVEL = (\d+)", HEADER.read_text())[1])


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


def expect_held_back(node, *members):
    """Below the previous release's level, a node serves only administrators."""

    def named_after(words, text):
        found = re.search(words + r" (n\d(, n\d)*)", text)
        return found and tuple(sorted(found[1].split(", ")))

    reason = "it takes no clients, because the command level is held back by"
    wait_for(reason, lambda: named_after(reason, json.dumps(node.status())) == members, LIMIT_S)
    expect(not node.serves() and not node.answers(), node.name, "takes clients")
    with web_session(node) as session:
        answer = session.get(f"https://{node.address}:8443/cucm-uds/servers", timeout=LIMIT_S)
    expect(answer.status_code == 503, node.name, "serves UDS", answer.text)
    expect(reason in node.status()["reason"], node.status())
    refused = node.ctl("team", "join", "night", "alice", may_fail=True)
    expect(named_after("not upgraded yet:", refused.stderr) == members, refused)
    expect(node.ctl("cluster", "wait", "--timeout", 1, may_fail=True).returncode != 0)
    backup = (node.folder / "held.backup", *passphrase_options(node))
    written = node.ctl("cluster", "backup", *backup, may_fail=True)  # it warns of a lost member
    expect("1 uploaded files" in written.stdout, written)
    # Not by ctl(): it starts presenced, whose jemalloc hangs under the node's libfaketime.
    verify = (node.build / "presencectl", "cluster", "verify", *backup)
    expect(b"verified" in subprocess.run(verify, capture_output=True, timeout=LIMIT_S).stdout)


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
        if not has_n2:
            expect_held_back(n1, "n2")
            n1.insist("node", "remove", "n2", "--yes")
        for node in nodes:
            node.wait_clients()
        wait_for("the last message", lambda: later[-1] in texts_of(n1), LIMIT_S)
        expect_equal_states(cluster)
        expect("snapshot" not in n1.log.read_text(), "n1 has not replayed its log", n1.tail())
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
    for release in RELEASES:
        open_saved(release, check)


@case
def directories_of_every_release():
    open_every_release(check_directories)


@case
def backups_of_every_release():
    open_every_release(check_backup)


@case
def directories_of_an_upgrade_deferred_at_level_3():
    open_saved("0.5.0-deferred", check_directories)


@case
def directories_of_an_upgrade_deferred_at_level_4():
    open_saved("0.6.0-deferred", check_directories)


@case
def directories_that_a_lost_member_holds_at_level_2():
    open_saved("0.6.0-lost-member", check_directories)


def check_forgotten_trial(files, facts):
    def restart(node, build, extra=""):
        node.stop()
        node.build = build
        node.write_config(extra)
        node.start_blank()

    with cluster_at(facts["number"], OPENED_S) as cluster:
        n1, n2, n3 = cluster.nodes
        new, old = n1.build, released_build(PREVIOUS)
        for node in cluster.nodes:
            unpack(files, f"{node.name}/", node.folder / "data")
            node.build = old
            node.write_config(DEFER)
            node.spawn()
        later = facts["last"] + facts["spooled"]
        wait_for("the last message", lambda: later[-1] in texts_of(n2.wait_clients()), LIMIT_S)
        restart(n1, new, DEFER)
        wait_for("the reason at n2", lambda: "held back by" in json.dumps(n2.status()), LIMIT_S)
        expect_held_back(n1, "n2", "n3")
        expect(n2.ctl("cluster", "wait", "--timeout", 1, may_fail=True).returncode != 0)
        expect_contents(n2, facts, later)
        n2.insist("team", "join", "night", "alice")
        for node in (n2, n3):
            restart(node, old)
            node.wait_clients()
        expect_contents(n1.wait_clients(), facts, later)
        cluster.wait_well()
        expect(n1.status()["commandLevel"] == LEVEL - 1, "the trial has not stayed at the floor")
        expect_equal_states(cluster)


@case
def a_node_waits_for_the_end_of_a_forgotten_trial():
    """The others run the previous release, which defers its own upgrade, and keep serving."""
    open_saved("0.6.0-deferred", check_forgotten_trial)


if __name__ == "__main__":
    sys.exit(cases.main())
