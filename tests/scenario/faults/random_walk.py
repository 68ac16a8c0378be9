#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Random admin and client operations with boundary values, on three nodes and a peer under ASan.

No node may stop, nothing may answer with an internal error, and the three replicas must end with
the same rows. Every kind of operation must succeed at least once.

The seed fixes the operations, but not the servers' timing. WALK_SEEDS (separated by spaces) and
WALK_ROUNDS replace those of a case, and WALK_TRACE=1 prints each step with its outcome.
"""

import collections
import os
import pathlib
import random
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect
from failover.state_rows import expect_equal_replicas
from faults import walk_admin, walk_client
from faults.walk_site import LIMIT_S, STREAM_ENDS, Refused, Site
from peering.peers import wait_drained

WEIGHTS = {**walk_admin.WEIGHTS, **walk_client.WEIGHTS}  # the steps of each kind in a round
OPENING = [walk_admin.user_add] * 8 + [walk_admin.room_add] * 2 + [walk_client.login] * 6
EXTRA_ROUNDS_MAX = 5
SUCCESS_SHARE_MIN = 0.6
DELIVERIES = (
    "message",
    "presence",
    "room message",
    "message between clusters",
    "presence between clusters",
)
FILLED_FAMILIES = ("users", "roster", "messages", "archive", "items", "rooms", "mentions")


class Walk:
    def __init__(self, site, seed):
        self.site, self.seed = site, seed
        self.tried, self.succeeded = collections.Counter(), collections.Counter()
        self.position = "the start"

    def generator(self):
        """Each step has its own, so that a different outcome changes few later choices."""
        return random.Random(f"{self.seed}/{self.tried.total()}")

    def step(self, operation):
        self.tried[operation] += 1
        self.position = f"step {self.tried.total()} ({operation.__name__})"
        outcome, begun = "done", time.monotonic()
        try:
            operation(self.site, self.generator())
            self.succeeded[operation] += 1
        except (Refused, *STREAM_ENDS) as refusal:
            outcome = repr(refusal)
        if os.environ.get("WALK_TRACE"):
            print(f"# {self.position}, {time.monotonic() - begun:.2f} s: {outcome[:200]}")
        self.site.poll()
        self.site.expect_running()

    def round(self):
        operations = [operation for operation, count in WEIGHTS.items() for _ in range(count)]
        self.generator().shuffle(operations)
        for operation in operations:
            self.step(operation)

    def missing(self):
        operations = [operation.__name__ for operation in WEIGHTS if not self.succeeded[operation]]
        return operations + [kind for kind in DELIVERIES if not self.site.deliveries[kind]]

    def run(self, rounds):
        for operation in OPENING:
            self.step(operation)
        for number in range(rounds + EXTRA_ROUNDS_MAX):
            if number < rounds or self.missing():
                self.round()
        self.position = "the end"
        counts = (f"{o.__name__} {self.succeeded[o]}/{self.tried[o]}" for o in WEIGHTS)
        print(f"# {self.succeeded.total()} of {self.tried.total()} succeeded:", ", ".join(counts))
        print("# delivered:", dict(self.site.deliveries))
        expect(not self.missing(), "these never succeeded:", self.missing())
        expect(self.succeeded.total() >= SUCCESS_SHARE_MIN * self.tried.total(), "too many refused")

    def finish(self):
        site = self.site
        for client in list(site.clients):
            site.drop(client)
        for node in (site.cluster.nodes[0], site.peer):  # no item may block a queue
            wait_drained(node, LIMIT_S)
        site.expect_running()
        expect(site.peer.stop() == 0, "the peer did not stop cleanly", site.peer.tail(60))
        state = expect_equal_replicas(site.cluster)
        print(f"# {sum(map(len, state.values()))} rows in {len(state)} families are equal")
        expect(all(state[family] for family in FILLED_FAMILIES), "a column family is empty")


def walk(name, seeds, rounds):
    rounds = int(os.environ.get("WALK_ROUNDS", rounds))
    for seed in os.environ.get("WALK_SEEDS", "").split() or seeds:
        print(f"# seed {seed}, {rounds} rounds", flush=True)
        with Site() as site:
            site.start()
            one = Walk(site, seed)
            try:
                one.run(rounds)
                one.finish()
            except Exception:
                for node in site.nodes():
                    lines = [x for x in node.tail(200).splitlines() if '"level":"info"' not in x]
                    print(f"# warnings of {node.name}:" + "\n# ".join(lines))
                print(
                    f"# failed at {one.position}; repeat it with: WALK_SEEDS={seed} "
                    f"WALK_ROUNDS={rounds} WALK_TRACE=1 tests/scenario/faults/random_walk.py {name}"
                )
                raise


@case
def short():
    walk("short", [1], 3)


@case
def long():
    """Two fixed seeds, and a new one in every run."""
    walk("long", [2, 3, random.randrange(1 << 32)], 15)


if __name__ == "__main__":
    sys.exit(cases.main())
