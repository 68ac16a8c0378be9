#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A backup has the uploads of all nodes, or says that it does not."""

import contextlib
import json
import os
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from clusterwork import DEGRADED, REFUSED, says
from faults.damage import flip_bit
from messages.uploads import expect_downloads, stored, upload
from release.released import PREVIOUS, released_build
from server import DOMAIN, Cluster, Server
from wire import signed_in


def share(node, user, *sizes):
    """Returns the content of each URL."""
    wire, files = signed_in(node, user), {}
    for data in map(os.urandom, sizes):
        url = upload(node, wire, data)
        wire.message(f"{user}@{DOMAIN}", url)
        wire.wait_message(url)
        files[url] = data
    wire.leave()
    return files


def file_of(node, name):
    (node.folder / "passphrase").write_text("correct horse battery staple\n")
    return node.folder / name, "--passphrase-file", node.folder / "passphrase"


def is_counted(node):
    found = json.loads(node.ctl("check", "backup", "-o", "json", may_fail=True).stdout)
    return {one["state"] for one in found["findings"] if one["id"] == "backup.exists"} == {"PASS"}


@contextlib.contextmanager
def blank():
    with contextlib.closing(Server(name="fresh")) as node:
        node.start_blank()
        yield node


def restore(node, source):
    done = node.ctl("cluster", "restore", *source)
    node.wait_clients()
    return done


@case
def the_files_of_all_nodes_come_back():
    with contextlib.closing(Cluster(3)) as made, blank() as fresh:
        first, second, last = made.nodes
        first.add_users("alice", "bob")
        made.wait_well()
        alices, bobs = share(first, "alice", 1, 1_300_000), share(first, "bob", 600_000)
        files = alices | bobs
        for url in files:
            expect_downloads(second, {url: files[url]})  # which gives that node a copy
            stored(last, url).unlink(missing_ok=True)
        flip_bit(stored(first, max(alices, key=lambda url: len(alices[url]))), 0.9)
        source = file_of(last, "backup")
        says(last.ctl("cluster", "backup", *source), 0, "3 uploaded files")
        wait_for("the record", lambda: is_counted(last))
        says(last.ctl("cluster", "verify", *source), 0, "3 uploaded files")

        broken = file_of(last, "broken")
        broken[0].write_bytes(source[0].read_bytes()[:-1000])
        for verb in ("verify", "restore"):
            says(fresh.ctl("cluster", verb, *broken, may_fail=True), REFUSED, "truncated")
        says(restore(fresh, source), 0, "3 uploaded files")
        expect_downloads(fresh, files)

        for url in files:
            stored(fresh, url).unlink()
        done = fresh.ctl("backup", "restore", *source, "--user", "alice")
        expect("does not contain" not in done.stderr, done.stderr)
        expect_downloads(fresh, alices)
        expect(not any(stored(fresh, url).exists() for url in bobs), "bob's file is back")
        fresh.ctl("backup", "restore", *source, "--since", "1d")
        expect_downloads(fresh, files)


@case
def a_backup_that_lacks_files_is_no_success():
    with contextlib.closing(Cluster(3)) as made, blank() as fresh:
        first, _, last = made.nodes
        first.add_users("alice")
        made.wait_well()
        files = share(first, "alice", 1000)
        (lost,) = share(first, "alice", 600_000)
        for node in made.nodes:
            if stored(node, lost).exists():
                flip_bit(stored(node, lost), 0.95)
        bare = file_of(first, "bare")
        first.ctl("cluster", "backup", *bare, "--without-uploads")
        says(first.ctl("cluster", "verify", *bare), 0, "without the uploaded files")
        last.kill()
        source = file_of(first, "backup")
        words = ("may lack", f"no answer from {last.name}", "no readable copy of 1")
        for verb in ("backup", "verify"):
            says(first.ctl("cluster", verb, *source, may_fail=True), DEGRADED, *words)
        expect(not is_counted(first), "check counts the backup")
        says(restore(fresh, source), 0, "1 uploaded files", *words)
        expect_downloads(fresh, files)
        expect(not stored(fresh, lost).exists(), "a part of the file is stored")


@case
def a_scheduled_backup_that_lacks_files_is_no_success():
    def status():
        return json.loads(first.ctl("backup", "status", "-o", "json").stdout)["schedules"][0]

    with contextlib.closing(Cluster(3)) as made, blank() as fresh:
        first, _, last = made.nodes
        first.add_users("alice")
        made.wait_well()
        source = file_of(first, "target")
        source[0].mkdir()
        first.ctl("backupschedule", "add", "nightly", "--target", *source,
                  "--preferred-node", first.name)
        last.kill()
        first.insist("backup", "run")  # the cluster has had no upload yet
        before = status()
        files = share(first, "alice", 1000)
        words = ("may lack", f"no answer from {last.name}")
        says(first.ctl("backup", "run", may_fail=True), DEGRADED, *words)
        says(first.ctl("cluster", "verify", *source, may_fail=True), DEGRADED, *words)
        after = status()
        expect(after["lastSuccessUs"] == before["lastSuccessUs"], "it is counted", after)
        expect(after["nextUs"] == before["nextUs"], "a retry would push out older backups", after)
        found = json.loads(first.ctl("check", "backup", "-o", "json", may_fail=True).stdout)
        states = {one["state"] for one in found["findings"] if one["id"] == "backup.run"}
        expect(states == {"FAIL"}, found)
        says(restore(fresh, source), 0, *words)
        expect_downloads(fresh, files)


@case
def a_trial_upgrade_can_be_restored_into_release_0_6_0():
    with contextlib.closing(Server()) as node, contextlib.closing(Server(name="old")) as old:
        new = node.build
        node.build = old.build = released_build(PREVIOUS)
        node.start().add_users("alice")
        files = share(node, "alice", 600_000)
        node.build = new  # only presencectl, so far
        early = node.ctl("cluster", "backup", *file_of(node, "early"), may_fail=True)
        says(early, DEGRADED, "release cannot send them", "copy uploads/")
        node.stop()
        node.write_config("defer_upgrade: true\n")
        source, bare = file_of(node.start(), "backup"), file_of(node, "bare")
        node.ctl("cluster", "backup", *source)
        node.ctl("cluster", "backup", *bare, "--without-uploads")
        old.start_blank().ctl("cluster", "verify", *bare)
        says(old.ctl("cluster", "restore", *source, may_fail=True), REFUSED, "update presencectl")
        old.build = new
        restore(old, source)
        expect_downloads(old, files)


if __name__ == "__main__":
    sys.exit(cases.main())
