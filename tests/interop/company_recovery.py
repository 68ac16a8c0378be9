#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""An administrator of a pair follows high-availability.md, pair.md and backup.md."""

import contextlib
import functools
import pathlib
import shlex
import shutil
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect, wait_for
from company.company_machine import LIMIT_S
from company.deployment import DOMAIN, INSTALL, Company, token_in
from release.released import PREVIOUS, released_build
from telephony.provisioning import ctl_json
from tools.manual import adapted, blocks, commands

FAILOVER, PAIR, BACKUP = ("operate/high-availability.md#", "operate/pair.md#",
                          "operate/backup.md#")
TARGET = "/var/backups/presenced"
PASSPHRASE = {"/root/passphrase": "ldap.secret"}  # the machines share /root with the test
REMOVED = 3  # exit status of presenced
started = contextlib.ExitStack()


class Pair(Company):
    """Only the central nodes, with local users. They share the directory of the backups."""

    def install(self):
        self.telephony = []
        for name in self.central:
            self.certify(name)
        self.follow(commands(INSTALL + "3."))
        self.join(commands(INSTALL + "4."))
        self.follow(commands(FAILOVER + "Create a redundancy group"), "im1")
        shared = shlex.quote(f"{self['im1'].folder}/root{TARGET}")
        self["im2"].run(f"mount -n --bind {shared} {TARGET}")
        self.wait_healthy(*self.central)

    def join(self, lines):
        """Runs the commands. Types the token that one of them prints, and confirms im2."""
        token = None
        for line in lines:
            output = self.follow([line], secret=token, answer="im2")
            if line[1].endswith("node token"):
                token = token_in(output)

    def rejoin(self, lines):
        self.join(lines)
        self.wait_healthy(*self.central)
        expect(groups(self["im2"]) == {"im1": "pair1", "im2": "pair1"}, groups(self["im2"]))


class Trial(Pair):
    """im1 has run a lower level's release, and defers the upgrade. im2 has only a certificate."""

    def install(self):
        for name in self.central:
            self.certify(name)
        im1 = self["im1"]
        im1.program = [shutil.copy(released_build(PREVIOUS) / "presenced", im1.folder)]
        self.follow(commands(BACKUP + "Restore a backup")[:1], "im1")  # an empty node
        im1.ctl("cluster", "init", "--domain", DOMAIN)
        im1.program = ["presenced"]
        self.restart_with("echo 'defer_upgrade: true' >>/etc/presenced/im1.yaml")

    def restart_with(self, change):
        self["im1"].stop()
        self["im1"].run(change)
        self.bring_back("im1")


def groups(node):
    return {n["name"]: n.get("group") for n in ctl_json(node, "cluster", "status")["nodes"]}


def states(node):
    return [n["state"] for n in ctl_json(node, "cluster", "status")["nodes"]]


def votes(node):
    return [n["vote"] for n in ctl_json(node, "cluster", "status")["nodes"]]


def expect_room(node, name):
    expect(name in node.ctl("room", "list", "--consistent").stdout, node.name, "lacks", name)


def archive(node, name):
    file = node.folder / "archive.xml"
    file.unlink(missing_ok=True)
    node.ctl("archive", "export", file, name)
    return file.read_text()


def lose_quorum(node, partner):
    partner.kill()
    wait_for("its loss", lambda: ctl_json(node, "cluster", "status").get("isQuorumLost"), LIMIT_S)


@functools.cache
def shared_pair():
    return started.enter_context(Pair())


def pair():
    company = shared_pair()
    return company, company["im1"], company["im2"]


@case
def setup_adds_a_node_to_a_trial_upgrade():
    """This is the first case, because a process can have one company at a time."""
    with Trial() as company:
        level = ctl_json(company["im1"], "cluster", "status")["commandLevel"]
        get_token, (name, setup) = commands(INSTALL + "4.")
        company.join([get_token, (name, f"{setup} --defer-upgrade")])
        company.wait_healthy("im2")
        company.restart_with("sed -i /defer_upgrade/d /etc/presenced/im1.yaml")
        status = ctl_json(company["im1"], "cluster", "status")
        expect(status["isUpgradeDeferred"] and status["commandLevel"] == level, status)
        expect(any("deferred by im2" in note["text"] for note in status["notes"]), status)


@case
def users_are_rebalanced_and_moved():
    company, im1, im2 = pair()
    im1.ctl("user", "update", "bob", "--presence-server", "im2")
    dry_run, rebalance = commands(FAILOVER + "Rebalance users")
    for line, home in ((dry_run, "im2"), (rebalance, "im1")):
        company.follow([line], "im1")
        shown = im1.ctl("user", "show", "bob").stdout
        expect(home in shown and (home == "im2" or "im2" not in shown), line, shown)
    *ways_out, fallback = commands(FAILOVER + "Manual failover and maintenance")
    for line in ways_out:
        company.follow([line], "im2")
        wait_for("the move", lambda: ctl_json(im2, "cluster", "status")["nodes"][0].get("isAway"))
        company.follow([fallback], "im2")
        wait_for("the fallback", lambda: states(im2) == ["Normal"] * 2, LIMIT_S)


@case
def one_node_serves_after_a_handover_and_after_a_takeover():
    company, im1, im2 = pair()
    im2.stop()
    im1.ctl("room", "add", "handover", "alice")
    company.bring_back("im2")
    expect_room(im2, "handover")

    lose_quorum(im1, im2)
    company.follow(blocks(PAIR + "Take over")[0], answer="im2")
    im1.ctl("room", "add", "takeover", "alice")
    company.bring_back("im2")
    expect_room(im2, "takeover")


@case
def a_node_is_replaced():
    company, im1, im2 = pair()
    steps, (keeps_spool,) = blocks(BACKUP + "Replace a node")
    im1.ctl("room", "add", "replaced", "alice")
    for lines in (steps, [keeps_spool if " rm " in line[1] else line for line in steps]):
        former_id = im2.path("/var/lib/presenced/im2/node-id").read_text()
        im2.process.allow(REMOVED)
        company.rejoin(lines)
        expect(im2.path("/var/lib/presenced/im2/node-id").read_text() != former_id)
        expect_room(im2, "replaced")


@case
def the_survivor_recovers_from_a_lost_quorum():
    company, im1, im2 = pair()
    im1.ctl("room", "add", "before", "alice")
    lose_quorum(im1, im2)
    company.follow(commands(BACKUP + "Recover from a lost quorum"), "im1", answer=DOMAIN)
    im1.ctl("room", "add", "after", "alice")
    remove, *join = blocks(BACKUP + "Replace a node")[0]
    expect("node remove" in remove[1], remove)
    company.rejoin(join)
    for name in ("before", "after"):
        expect_room(im2, name)


@case
def a_witness_on_its_own_machine_keeps_the_quorum():
    company, im1, im2 = pair()
    company.certify("w1")
    company.join([commands(INSTALL + "4.")[0], *commands(FAILOVER + "Add a witness")])
    wait_for("three voters", lambda: votes(im1) == ["voter"] * 3, LIMIT_S)
    im2.kill()
    add = ("room", "add", "witnessed", "alice")
    wait_for("a change", lambda: im1.ctl(*add, may_fail=True).returncode == 0, LIMIT_S)
    company.bring_back("im2")
    company["w1"].stop()
    im1.ctl("node", "remove", "w1", "--yes")
    company.wait_healthy(*company.central)


@case
def backups_are_taken_verified_and_restored():
    """This is the last case, because the drill ends the pair."""
    company, im1, im2 = pair()
    files = {**PASSPHRASE, "/backup/monday": "monday"}
    im1.ctl("user", "add", "uma", "--password-stdin", stdin="a long and rather unusual phrase")
    im1.ctl("room", "add", "desk", "alice")
    for to in ("uma", "bob"):
        im1.ctl("message", "send", f"hello {to}", "--user", to)
    company.follow(adapted(commands(BACKUP + "Schedule backups"), PASSPHRASE), "im1")
    verify = adapted(commands(BACKUP + "Verify a backup"), {**PASSPHRASE, "TARGET": TARGET})
    company.follow(verify, "im1")
    company.follow(adapted(commands(BACKUP + "Back up to one file"), files), "im1")

    im1.ctl("user", "remove", "uma", "--yes")
    im1.ctl("room", "remove", "desk", "--yes")
    im1.ctl("archive", "purge", "bob", "--yes")
    im1.ctl("deleted", "erase", "--all", "--yes")
    wait_for("the erasure", lambda: DOMAIN not in im1.ctl("deleted", "list").stdout, LIMIT_S)
    expect("hello" not in archive(im1, "bob"))
    im1.ctl("room", "add", "desk", "bob")  # another room has the name now
    span = {"2027-01-01": "2020-01-01", "2027-03-01": "2100-01-01"}
    for line in adapted(commands(BACKUP + "Restore a user, a room"), files | span):
        company.follow([line], "im1")
    expect_room(im2, "old-desk")
    for name in ("uma", "bob"):
        expect(f"hello {name}" in archive(im1, name), name)

    im2.stop()
    restore = adapted(commands(BACKUP + "Restore a backup"), PASSPHRASE)
    for option, state in (("", "provisional"), (" --isolated", "isolated")):
        im1.run("sudo systemctl stop presenced@im1; sudo rm -r /var/lib/presenced/im1")
        company.follow([restore[0], ("", restore[1][1] + option)], "im1")
        expect(state in im1.ctl("cluster", "restore-status", may_fail=True).stdout, state)
        expect("hello uma" in archive(im1, "uma"))
    company.follow(commands(BACKUP + "A drill"), "im1", secret="a passphrase for the drill")


if __name__ == "__main__":
    sys.exit(cases.main(started.close))
