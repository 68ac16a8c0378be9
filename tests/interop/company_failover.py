#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Stock clients chat behind the example company's load balancer through faults in random order.
PRESENCED_SEED repeats a run's choices, and PRESENCED_COUNT is how often each fault occurs."""

import contextlib
import os
import pathlib
import random
import re
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect, wait_for
from company.company_chat import WITHOUT_COUNTS, Chat, session_number
from company.deployment import Company
from company.stock_client import COMMANDS, LIMIT_S
from failover.outage import frozen
from telephony.provisioning import ctl_json

# A run without arguments, as in CI, has a fixed seed.
SEED = int(os.environ.get("PRESENCED_SEED", random.randrange(1 << 32) if sys.argv[1:] else 1))
COUNT = int(os.environ.get("PRESENCED_COUNT", "2"))
# How long a fault lasts. The short ones end in the middle of the failover.
UNTIL_BACK, LONG_S = None, 45
DURATIONS_S = (0, 3, 6, 10, UNTIL_BACK, UNTIL_BACK, LONG_S)


# ---- Faults: each lasts for the `with` block, and leaves the node running


@contextlib.contextmanager
def kill(_company, node):
    node.kill()
    yield
    node.start()


@contextlib.contextmanager
def drain(_company, node):
    done = node.ctl("node", "drain", node.name)
    expect("has not resumed" not in done.stderr, done.stderr)
    yield


@contextlib.contextmanager
def restart(company, node):
    """One node's turn in a rolling restart."""
    with drain(company, node):
        node.stop()
        yield
        node.start()


@contextlib.contextmanager
def reboot(_company, node):
    """A stop without a drain."""
    node.stop()
    yield
    node.start()


def hang(_company, node):
    return frozen(node)


@contextlib.contextmanager
def power_loss(company, node):
    """No connection is closed. The disk keeps its unsynced writes, unlike a real one."""
    network = company.site.network
    network.isolate(node.address, [company[name].address for name in ("edge", *voters(company))])
    with kill(company, node):
        yield
        network.heal()


@contextlib.contextmanager
def partition(company, node):
    """Only the load balancer still reaches the node."""
    company.site.network.isolate(node.address, [company[name].address for name in voters(company)])
    yield
    company.site.network.heal()


FAULTS = (kill, drain, restart, hang, power_loss)
PLANNED = (drain, restart, reboot)


def voters(company):
    return company.central + company.names_for(witness="w1")


def wait_healthy(company):
    def is_balanced():
        states = re.findall(r"central_tcp/(\w+) is (UP|DOWN)", company.balancer.log.read_text())
        return "DOWN" not in dict(states).values()

    company.wait_healthy(*company.central)
    wait_for("all nodes at the load balancer", is_balanced, LIMIT_S)


def node_of(company, client):
    return ctl_json(company["im1"], "session", "list", client.address)["sessions"][0]["node"]


def has_quorum(node):
    return not node.problems("raft").get("raft.leader")


def suffer(company, chat, fault, name, duration_s):
    length = "until all are back" if duration_s is UNTIL_BACK else f"{duration_s} s"
    print(f"# {time.strftime('%X')} {fault.__name__} of {name}, {length}", flush=True)
    chat.change_states()
    sessions = {client: session_number(client) for client in chat.clients}
    cut_off = {one for one in chat.clients if fault is partition and node_of(company, one) == name}
    began = time.monotonic()
    with fault(company, company[name]):
        in_force = time.monotonic()
        if duration_s in (UNTIL_BACK, LONG_S):
            chat.expect_disconnected(cut_off, in_force)
            chat.expect_back(began)
            if fault in PLANNED or len(voters(company)) > 2:
                chat.expect_in_room(in_force)
        time.sleep(max(0, in_force + (duration_s or 0) - time.monotonic()))
    wait_for("a quorum", lambda: has_quorum(company[name]), LIMIT_S)
    quorum_time = time.monotonic()
    longest_s, slowest = chat.expect_back(began)
    chat.expect_in_room(quorum_time)
    wait_healthy(company)
    chat.note_partition(cut_off, began)
    chat.expect_delivered()
    renewed = {one.library for one in chat.clients if session_number(one) != sessions[one]}
    expect(fault not in PLANNED or renewed <= WITHOUT_COUNTS, "lost their sessions:", renewed)
    print(f"#   {slowest} took {longest_s:.1f} s from its retry; new sessions: {sorted(renewed)}",
          flush=True)


def run(parts, faults, libraries=tuple(COMMANDS), durations_s=DURATIONS_S):
    print(f"# PRESENCED_SEED={SEED}", flush=True)
    choices = random.Random(SEED)
    with Company("balancer", *parts) as company:
        wait_healthy(company)
        chat = company.site.keep(Chat(company, libraries, SEED))
        for fault in choices.sample(faults, len(faults)):
            occupied = node_of(company, choices.choice(chat.clients))
            for name in company.central if fault in (restart, reboot) else [occupied]:
                suffer(company, chat, fault, name, choices.choice(durations_s))
        chat.expect_archived()
        print(f"# {len(chat.archived)} acknowledged messages", flush=True)
        return chat.clients


@case
def a_kill_a_drain_and_a_hung_node():
    libraries = [name for name in COMMANDS if name != "smack"]
    run(["witness"], (kill, drain, hang), libraries, [UNTIL_BACK])


@case
def both_nodes_of_a_pair_reboot_in_turn():
    libraries = [name for name in COMMANDS if name not in {"smack", *WITHOUT_COUNTS}]
    for client in run([], (reboot,), libraries, [UNTIL_BACK]):
        expect(session_number(client) == 1 and client.found("resumed"), client.library)


@case
def two_nodes():
    run([], FAULTS * COUNT)


@case
def a_pair_with_a_witness():
    run(["witness"], (*FAULTS, partition) * COUNT)


@case
def three_nodes():
    run(["im3"], (*FAULTS, partition) * COUNT)


if __name__ == "__main__":
    sys.exit(cases.main())
