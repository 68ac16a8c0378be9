#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""A cluster of the released version is upgraded node by node while users write."""
import json
import pathlib
import re
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect, wait_for
from clusterwork import OK, REFUSED, Writer, says
from released import released_build
from server import DOMAIN, Cluster, Server
from wire import CLIENT, signed_in

MESSAGES = 150  # of each writer
STORE_DAMAGED = 3  # exit status of presenced


def restart(cluster, node, build):
    expect(node.stop() == 0, node.tail())
    node.build = build
    node.start()
    cluster.wait_well()


def backup(node, name):
    passphrase = node.pki / "passphrase"
    passphrase.write_text("a long enough passphrase\n")
    arguments = [str(node.pki / name), "--passphrase-file", str(passphrase)]
    node.ctl("cluster", "backup", *arguments)
    return arguments


def restored(cluster, name, arguments):
    node = Server(name=name, pki=cluster.nodes[0].pki)
    try:
        node.start_blank().ctl("cluster", "restore", *arguments)
        node.wait_clients()
        signed_in(node, "alice").leave()
        return json.loads(node.ctl("enduser", "show", "alice", "-o", "json").stdout)
    finally:
        node.close()


@case
def node_by_node_under_load():
    old = released_build()
    cluster = Cluster(0)
    try:
        for _ in range(3):
            node = cluster.fresh()
            new, node.build = node.build, old
            node.join(cluster.nodes[0]) if node is not cluster.nodes[0] else node.start()
        upgrade(cluster, old, new)
    finally:
        cluster.close()


def upgrade(cluster, old, new):
    n1, n2, n3 = cluster.nodes
    n1.add_users("alice", "bob", "carol", "dave")
    n1.ctl("user", "link", "alice", "carol")
    cluster.wait_well()
    old_backup = backup(n1, "old.backup")

    # Each step has a writer on a node that stays up. n1 goes back once: that works until the end.
    steps = [(n1, new, n2, "alice"), (n1, old, n3, "bob"), (n1, new, n2, "dave"),
             (n2, new, n1, "alice"), (n3, new, n2, "bob")]
    for number, (node, build, other, user) in enumerate(steps):
        if node is n3:
            says(n1.ctl("domain", "add", "corp.test", may_fail=True), REFUSED,
                 "not upgraded yet: n3")
            says(n3.ctl("cluster", "verify", *backup(n1, "mixed.backup"), may_fail=True), OK)
            expect(json.loads(n1.ctl("enduser", "show", "bob", "-o", "json").stdout)["imEnabled"],
                   "an existing user is not enabled for IM")
        writer = Writer(other, user, MESSAGES, padding=f" step {number}")
        restart(cluster, node, build)
        writer.finish(120)

    n1.insist("domain", "add", "corp.test")
    n2.insist("enduser", "update", "alice", "--title", "Engineer")
    cluster.wait_well()
    carol = signed_in(n3, "carol", has_presence=False)
    carol.enable(is_resumable=False)
    carol.send("<presence/>")
    bodies = [carol.until(lambda e: e.findtext(CLIENT + "body")).findtext(CLIENT + "body")
              for _ in range(MESSAGES * len(steps))]
    expect(bodies == [f"{step[3]} {n} step {number}" for number, step in enumerate(steps)
                      for n in range(1, MESSAGES + 1)], "messages are missing or out of order")
    expect(f"alice@{DOMAIN}" in n3.ctl("user", "roster", "carol").stdout, "the roster is gone")
    carol.leave()

    for options in (n1.folder / "data").rglob("OPTIONS-*"):
        expect(set(re.findall(r"format_version=(\d+)", options.read_text())) == {"5"}, options)
    new_backup = backup(n2, "new.backup")
    expect(restored(cluster, "r1", old_backup)["imEnabled"], "the old backup")
    expect(restored(cluster, "r2", new_backup)["title"] == "Engineer", "the new backup")

    # From here on the release refuses the data, and says why.
    n3.stop()
    n3.build = old
    says(n3.ctl("cluster", "verify", *new_backup, may_fail=True), REFUSED, "later version")
    n3.spawn()
    wait_for("end of the old program", lambda: n3.process.poll() is not None, 60)
    expect(n3.process.returncode == STORE_DAMAGED and "later version" in n3.tail(), n3.tail())
    n3.build = new
    n3.start()
    cluster.wait_well()


if __name__ == "__main__":
    sys.exit(cases.main())
