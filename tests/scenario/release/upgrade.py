#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A deployment of the previous release is upgraded node by node while users write."""
import contextlib
import functools
import json
import pathlib
import re
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from admin.jobs import document
from cases import case, expect, wait_for
from clusterwork import OK, REFUSED, Writer, says
from release.released import PREVIOUS, released_build
from release.upgrade_data import UpgradeData
from release.upgrade_site import UpgradeSite, admin_call
from server import DOMAIN, PASSWORD, Cluster, Server
from telephony import epas
from telephony.provisioning import findings
from wire import CLIENT, Wire, show, signed_in

MESSAGES = 150  # of each writer
STORE_DAMAGED = 3  # exit status of presenced


def restart(cluster, node, build):
    expect(node.stop() == 0, node.tail())
    node.build = build
    node.start()
    cluster.wait_well()


def backup(node, name, *options):
    passphrase = node.pki / "passphrase"
    passphrase.write_text("a long enough passphrase\n")
    arguments = [str(node.pki / name), "--passphrase-file", str(passphrase)]
    node.ctl("cluster", "backup", *arguments, *options)
    return arguments


def restored(cluster, name, arguments):
    node = Server(name=name, pki=cluster.nodes[0].pki)
    try:
        node.start_blank().ctl("cluster", "restore", *arguments)
        node.wait_clients()
        signed_in(node, "alice").leave()
        return json.loads(node.ctl("user", "show", "--entry", "alice", "-o", "json").stdout)
    finally:
        node.close()


@contextlib.contextmanager
def cluster_of(release):
    """Three nodes of that release, its build and this tree's."""
    old = released_build(release)
    with contextlib.closing(Cluster(0)) as cluster:
        for _ in range(3):
            node = cluster.fresh()
            new, node.build = node.build, old
            node.join(cluster.nodes[0]) if node is not cluster.nodes[0] else node.start()
        cluster.nodes[0].add_users("alice", "bob", "carol", "dave")
        cluster.nodes[0].ctl("user", "link", "alice", "carol")
        cluster.wait_well()
        yield cluster, old, new


@functools.cache
def version_of(build):
    return subprocess.run([build / "presenced", "--version"], capture_output=True, text=True,
                          check=True).stdout.split()[1]


def check_versions(cluster):
    """Every node shows each node's version, and warns exactly while they differ."""
    wanted = {node.name: version_of(node.build) for node in cluster.nodes}
    is_mixed = len({node.build for node in cluster.nodes}) > 1
    for node in cluster.nodes:
        wait_for(f"status with {wanted} at {node.name}", lambda node=node: wanted == {
            n["name"]: n["version"] for n in cluster.status(node)["nodes"]}, 60)
        warning = findings(node, "node").get("node.versions", "")
        expect(bool(warning) == is_mixed, node.name, wanted, warning)
        if is_mixed:
            expect(all(version in warning for version in wanted.values()), warning)
        metrics = admin_call(node, "/metrics").text
        expect(f'presenced_build_info{{version="{wanted[node.name]}"}} 1' in metrics, node.name)


def check_clients_get_no_commit(node):
    release = version_of(node.build).partition("+")[0]
    alice = signed_in(node, "alice", has_presence=False)
    answer = alice.ask("<query xmlns='jabber:iq:version'/>", to=DOMAIN)
    alice.leave()
    expect(answer.findtext("*/{jabber:iq:version}version") == release, show(answer))
    answer = epas.post(node, epas.envelope("login", "<username>nobody</username>"))
    expect(answer.get("cup-version") == "14.0.1", show(answer))


def change_in_mixed_cluster(node):
    node.ctl("team", "join", "crew", "bob")
    node.ctl("room", "add", "deck", "alice", "--members-only")
    node.ctl("room", "update", "deck", "--name", "Deck")


def upgrade(cluster, old, new, after_restart):
    """Upgrades the nodes under load. Returns a backup from before."""
    n1, n2, n3 = cluster.nodes
    old_backup = backup(n1, "old.backup")

    # Each step has a writer on a node that stays up. n1 goes back once: that works until the end.
    steps = [(n1, new, n2, "alice"), (n1, old, n3, "bob"), (n1, new, n2, "dave"),
             (n2, new, n1, "alice"), (n3, new, n2, "bob")]
    for number, (node, build, other, user) in enumerate(steps):
        if node is n3:
            mixed = backup(n1, "mixed.backup", "--without-uploads")  # older programs read none
            says(n3.ctl("cluster", "verify", *mixed, may_fail=True), OK)
            expect(document(n1, "user", "show", "--entry", "bob")["imEnabled"],
                   "an existing user is not enabled for IM")
        writer = Writer(other, user, MESSAGES, padding=f" step {number}")
        restart(cluster, node, build)
        writer.finish(120)
        check_versions(cluster)
        after_restart(node)

    carol = signed_in(n3, "carol", has_presence=False)
    carol.enable(is_resumable=False)
    carol.send("<presence/>")
    bodies = [carol.until(lambda e: e.findtext(CLIENT + "body")).findtext(CLIENT + "body")
              for _ in range(MESSAGES * len(steps))]
    expect(bodies == [f"{step[3]} {n} step {number}" for number, step in enumerate(steps)
                      for n in range(1, MESSAGES + 1)], "messages are missing or out of order")
    expect(f"alice@{DOMAIN}" in n3.ctl("user", "roster", "carol").stdout, "the roster is gone")
    carol.leave()
    check_clients_get_no_commit(n1)
    return old_backup


def change_and_restore(cluster, old_backup):
    """Changes objects with the new version, and restores both versions' backups. Returns the new
    backup."""
    n1, n2, _ = cluster.nodes
    n1.insist("domain", "add", "corp.test")
    n2.insist("user", "update", "alice", "--title", "Engineer")
    n2.insist("room", "update", "deck", "--team", "crew")
    cluster.wait_well()
    for options in (n1.folder / "data").rglob("OPTIONS-*"):
        expect(set(re.findall(r"format_version=(\d+)", options.read_text())) == {"5"}, options)
    new_backup = backup(n2, "new.backup")
    expect(restored(cluster, "r1", old_backup)["imEnabled"], "the old backup")
    expect(restored(cluster, "r2", new_backup)["title"] == "Engineer", "the new backup")
    return new_backup


def check_rename(node):
    """A rename takes along what the release has stored."""
    def archive_of(name):
        wire = Wire(node, True)
        wire.login(name, PASSWORD.format("carol"))
        wire.bind()
        rows = [(number, message.findtext(CLIENT + "body")) for number, message in wire.archive()]
        wire.leave()
        return rows

    before = archive_of("carol")
    node.insist("user", "rename", "carol", "caro")
    expect(len(before) >= MESSAGES and archive_of("caro") == before, "the archive has changed")
    expect(f"caro@{DOMAIN}" in node.ctl("user", "roster", "alice").stdout, "the contact is gone")


def check_no_downgrade(cluster, node, old, new, new_backup, why):
    """Once every node is upgraded, the release refuses the data and says why."""
    node.stop()
    node.build = old
    says(node.ctl("cluster", "verify", *new_backup, may_fail=True), REFUSED, why)
    node.spawn()
    node.process.expect_end(STORE_DAMAGED, 60)
    expect(why in node.tail(), node.tail())
    node.build = new
    node.start()
    cluster.wait_well()


def upgrade_site(site, old, new, after_restart):
    """Upgrades all clusters of the site. Returns the central cluster's backup from before."""
    cluster = site.cluster
    site.check_central(site.n1)
    site.check_telephony()
    restart(cluster, site.t1, new)  # a new hub, with an old spoke and central cluster
    site.check_telephony()

    def check(node):
        site.check_central(node)
        after_restart(node)
    old_backup = upgrade(cluster, old, new, check)
    site.check_telephony()
    for node in (site.p1, site.t2):
        restart(cluster, node, new)
    site.check_peer(site.n1)
    site.check_telephony()
    return old_backup


@case
def from_the_previous_release():
    with cluster_of(PREVIOUS) as (cluster, old, new):
        n1, n2, n3 = cluster.nodes
        with UpgradeSite(cluster) as site:
            site.populate()
            site.add_idle_objects()
            data = UpgradeData(site)
            site.record_contents()

            def after_restart(node):
                data.check(node)
                if node is n2:
                    change_in_mixed_cluster(n1)
            old_backup = upgrade_site(site, old, new, after_restart)
            data.check_after_upgrade()
            site.check_every_kind_has_a_sample()
        check_rename(n1)
        new_backup = change_and_restore(cluster, old_backup)
        check_no_downgrade(cluster, n3, old, new, new_backup, "newer version")


if __name__ == "__main__":
    sys.exit(cases.main())
