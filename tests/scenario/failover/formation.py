#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Unattended formation: nodes with one list of seeds and a shared secret, and no administrator.

What must always hold: the nodes make one cluster, in whatever order they start and crash; no empty
node founds a second one; and only a node with the current secret, and not removed, gets in.
"""
import json
import os
import random
import signal
import subprocess
import sys
import time
from contextlib import closing
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))

import cases
from cases import case, expect, wait_for
from server import DOMAIN, START_LIMIT_S, Cluster

SECRET = "0123456789abcdef" * 4
SEED = int(os.environ.get("PRESENCED_SEED", "56"))


class Fleet(Cluster):
    """Nodes that share all of their node file but its paths; the environment names them."""

    def __init__(self, *names):
        super().__init__(0)
        for name in names:
            self.fresh(name, role="witness" if name == "a-witness" else "full")
        self.seeds = [node.address for node in self.nodes]
        for node in self.nodes:
            self.configure(node)

    def configure(self, node, seeds=None):
        (node.folder / "secret").write_text(SECRET + "\n")
        node.write_config(f"seeds: {json.dumps(seeds or self.seeds)}\n"
                          f"formation: {{secret_file: {node.folder}/secret}}\n")
        lines = node.config.read_text().splitlines(keepends=True)
        node.config.write_text("".join(s for s in lines if not s.startswith(("name", "addr"))))
        node.environment.update(PRESENCED_NODE_NAME=f"{node.name}.{DOMAIN}",
                                PRESENCED_NODE_ADDRESSES=node.address)
        node.is_formed = True

    def wait_formed(self, nodes=None):
        """Until all are well in one cluster of just these nodes; returns their IDs by name."""
        nodes = nodes or self.nodes

        def formed():
            if not all(node.has_socket() for node in nodes):
                return None
            answers = [n.ctl("cluster", "status", "-o", "json", may_fail=True) for n in nodes]
            if any(answer.returncode for answer in answers):
                return None
            views = {(status["clusterId"], *sorted(n["name"] for n in status["nodes"]))
                     for status in (json.loads(answer.stdout) for answer in answers)}
            return len(views) == 1 and list(views.pop()[1:]) == sorted(n.name for n in nodes)
        wait_for("one cluster", formed, 2 * START_LIMIT_S)
        return {node.name: (node.folder / "data/node-id").read_text() for node in nodes}

    def start_all(self):
        for node in self.nodes:
            node.spawn()
        return self.wait_formed()


def wait_says(node, text):
    def says():
        answer = node.ctl("cluster", "status", may_fail=True)
        return text in " ".join((answer.stdout + answer.stderr).split())
    wait_for(f"{node.name} to say '{text}'", says, START_LIMIT_S)


def expect_empty(fleet, node):
    expect(not fleet.status(node).get("isInitialised"), node.name, "has a cluster")


def wipe(node):
    node.kill()
    node.forget_all()


def replace_secret(node, secret):
    (node.folder / "secret").write_bytes(secret)
    count = node.log.read_text().count("formation secret loaded")
    node.process.send_signal(signal.SIGHUP)
    wait_for("the new secret",
             lambda: node.log.read_text().count("formation secret loaded") > count)


def start_in_random_order(chance):
    names = chance.choice([["n1"], ["n1", "n2"], ["n1", "n2", "a-witness"], ["n1", "n2", "n3"],
                           ["n1", "n2", "n3"], ["n1", "n2", "n3", "n4", "a-witness"]])
    with closing(Fleet(*names)) as fleet:
        order = chance.sample(fleet.nodes, len(names))
        for node in order:
            fleet.configure(node, chance.sample(fleet.seeds, len(names)))
            node.spawn()
            time.sleep(chance.choice([0, 0, 0.05, 0.4]))
        for _ in range(chance.choice([0, 1, 3])):
            time.sleep(chance.random() * 0.5)
            victim = chance.choice(order)
            victim.kill()
            victim.spawn()
        fleet.wait_formed()
        founders = [n.name for n in order if "founding the cluster" in n.log.read_text()]
        expect(founders == ["n1"], "founders:", founders)


@case
def nodes_in_any_order_form_one_cluster():
    for number in range(3):
        start_in_random_order(random.Random(f"{SEED}.{number}"))


@case
def fifty_starts_each_give_one_cluster():
    for number in range(50):
        print(f"# start {number} of seed {SEED}", flush=True)
        start_in_random_order(random.Random(f"{SEED}.{number}"))


@case
def no_cluster_is_founded_until_all_seeds_agree():
    with closing(Fleet("n1", "n2", "n3")) as fleet:
        n1, n2, n3 = fleet.nodes
        n1.spawn()
        n2.spawn()
        wait_says(n1, f"the seed {n3.address}:7500 has not answered: connection refused")
        (n3.folder / "secret").write_text("x" * 32)
        n3.spawn()
        wait_says(n1, "it has another formation secret, or none")
        n3.kill()
        fleet.configure(n3, fleet.seeds[1:])
        n3.spawn()
        wait_says(n1, f"the seed {n3.address}:7500 has another list of seeds")
        wait_says(n3, f"the seed {n2.address}:7500 has another list of seeds")
        for node in fleet.nodes:
            expect_empty(fleet, node)
        n3.kill()
        fleet.configure(n3)
        n3.spawn()
        fleet.wait_formed()


@case
def a_node_that_returns_empty_gets_a_new_id():
    with closing(Fleet("n1", "n2", "n3")) as fleet:
        n1, n2, n3 = fleet.nodes
        before = fleet.start_all()
        n1.wait_clients().add_users("alice")
        wait_for("three voters", lambda: all(
            n.get("vote") == "voter" for n in fleet.status(n1)["nodes"]), START_LIMIT_S)
        fleet.wait_well()

        # The founder is empty, and one of the others is down: no quorum can replace it.
        n3.process.send_signal(signal.SIGSTOP)
        wipe(n1)
        early = n1.start_blank().ctl("cluster", "init", "--domain", DOMAIN, may_fail=True)
        expect(early.returncode != 0 and "seed" in early.stderr, early)
        n3.kill()
        wait_says(n1, "quorum")
        refusal = n1.ctl("cluster", "init", "--domain", DOMAIN, may_fail=True).stderr
        expect("would create a second one" in refusal, refusal)
        expect("cluster init" not in n1.ctl("check", "raft", may_fail=True).stdout)
        expect_empty(fleet, n1)
        n3.spawn()
        after = fleet.wait_formed()
        expect(after["n1"] != before["n1"] and after["n2"] == before["n2"], before, after)
        n1.ctl("user", "show", "alice")
        expect(n1.log.read_text().count("founding the cluster") == 1, n1.tail())


@case
def an_old_secret_and_a_removed_name_stay_outside():
    with closing(Fleet("n1", "n2")) as fleet:
        n1, n2 = fleet.nodes
        fleet.start_all()
        for method in ("Probe", "Enroll"):
            answer = subprocess.run(
                ["curl", "-ksi", "--noproxy", "*", "--http2", "--data-binary", "@-",
                 "-H", "content-type: application/grpc", "-H", "te: trailers",
                 f"https://{n1.address}:7500/presenced.link.v1.FormationService/{method}"],
                input=bytes(5), capture_output=True, timeout=START_LIMIT_S, check=False).stdout
            expect(b"grpc-status: 16" in answer, "without a secret:", answer)
        n3 = fleet.fresh("n3")
        fleet.configure(n3)
        replace_secret(n1, b"y" * 32)
        replace_secret(n2, b"y" * 32)
        n3.spawn()
        wait_says(n3, "it has another formation secret, or none")
        replace_secret(n3, b"\xef\xbb\xbf" + b"y" * 32 + b"\r\n")
        fleet.wait_formed()
        found = n1.ctl("check", "raft", may_fail=True).stdout
        expect("only 2 of the 3 nodes are seeds" in found, found)

        n1.insist("node", "remove", "n3", "--yes")
        n3.process.expect_end(3)
        wipe(n3)
        n3.spawn()
        wait_says(n3, "an administrator has removed the node of this name")
        fleet.wait_formed([n1, n2])

        # Neither does a cluster that is restored from a backup.
        key = n1.folder / "passphrase"
        key.write_text("a passphrase of some length")
        n1.ctl("cluster", "backup", n1.folder / "backup", "--passphrase-file", key)
        for node in fleet.nodes:
            wipe(node)
        n2.start_blank().insist("cluster", "restore", n1.folder / "backup", "--passphrase-file",
                                key)
        n1.spawn()
        n3.spawn()
        wait_says(n3, "an administrator has removed the node of this name")
        fleet.wait_formed([n1, n2])
        token = n1.insist("node", "token").stdout.strip()
        wait_for("the join by token", lambda: n3.ctl(
            "node", "join", n1.address, "--token", "-", stdin=token, may_fail=True).returncode == 0)
        fleet.wait_formed()


@case
def a_bad_secret_stops_the_start():
    with closing(Fleet("n1")) as fleet:
        node = fleet.nodes[0]
        for content, cause in ((b"short\n", "32 to 1024 characters"),
                               (SECRET.encode("utf-16"), "not UTF-16"), (None, "No such file")):
            (node.folder / "secret").unlink()
            if content:
                (node.folder / "secret").write_bytes(content)
            done = subprocess.run([node.build / "presenced", "--config", node.config], text=True,
                                  env={**os.environ, **node.environment}, capture_output=True,
                                  timeout=START_LIMIT_S, check=False)
            expect(done.returncode != 0 and "formation.secret_file" in done.stderr
                   and cause in done.stderr, done)


if __name__ == "__main__":
    sys.exit(cases.main())
