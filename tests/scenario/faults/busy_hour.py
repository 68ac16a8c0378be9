#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Everybody at once: overload slows its source, and loses or refuses nothing.
How long other users wait is measured by tests/bench/workday.py."""

import contextlib
import os
import pathlib
import sys
import threading
import time

sys.path[:0] = [str(pathlib.Path(__file__).resolve().parents[2] / n) for n in ("support", "bench")]
import cases
import workday_bursts
from cases import case, expect, wait_for
from chat_load import make_load
from nodes import Nodes
from sip.sip_site import metric

GROUP, USERS = 30, 120


def three_nodes():
    return contextlib.closing(Nodes(3, make_load, USERS + GROUP, has_rosters=True, group=GROUP))


def total(cluster, series):
    return sum(metric(node, series) for node in cluster.nodes)


@case
def every_burst_ends_with_the_right_presence_and_rooms():
    with three_nodes() as cluster:
        workday_bursts.prepare(cluster, USERS, GROUP)
        with contextlib.closing(workday_bursts.Crowd(cluster, USERS, GROUP)) as crowd:
            for name, number in workday_bursts.BURSTS.items():
                figures = crowd.burst(name, number)
                expect(figures["operations"] > 0 and figures["faults"] == 0, name, figures)
        expect(total(cluster, "work_probe_seconds_count") > 0, "no work has waited")


def is_idle(cluster):
    before = cluster.cpu_us()
    time.sleep(4)
    return cluster.cpu_us() - before < 160_000


@contextlib.contextmanager
def starved(cluster):
    """The nodes share a tenth of a core, and need half of that when idle."""
    top = pathlib.Path("/sys/fs/cgroup")
    top = top / "cpu" if (top / "cpu").is_dir() else top
    group = top / f"presenced-test-{os.getpid()}"
    with contextlib.ExitStack() as stack:
        try:
            group.mkdir()
            stack.callback(group.rmdir)
            (group / ("cpu.cfs_quota_us" if top.name == "cpu" else "cpu.max")).write_text("10000")
        except OSError as error:
            raise cases.Unsupported("it needs root, and the cpu controller of cgroups") from error
        for pid in map(str, cluster.pids()):
            (group / "cgroup.procs").write_text(pid)
            stack.callback((top / "cgroup.procs").write_text, pid)
        yield


@case
def a_flood_on_very_little_cpu_impairs_no_node():
    """Six clients keep 500 messages each under way."""
    with three_nodes() as cluster:
        wait_for("the end of the nodes' first jobs", lambda: is_idle(cluster), 120)
        logged, bystanders = [node.log.stat().st_size for node in cluster.nodes], {}
        load = {"users": 6, "sm": "on", "window": 500, "seconds": 35, "warmup": 0}
        flood = {}
        thread = threading.Thread(
            target=lambda: flood.update(cluster.load.run(cluster, "chat", load, 300))
        )
        with workday_bursts.watched(cluster, USERS, bystanders, rate=2), starved(cluster):
            thread.start()
            time.sleep(30)
        thread.join()
        print(f"# the bystanders: {bystanders}")
        for node, size in zip(cluster.nodes, logged, strict=True):
            log = node.log.read_text()[size:]
            expect("degraded mode" not in log and "impaired" not in log, log)
        expect(flood["code"] == bystanders["bystander_faults"] == 0, flood, bystanders)
        expect(total(cluster, 'work_wait_seconds_sum{class="flood"}') > 0, "nobody was slowed")


if __name__ == "__main__":
    sys.exit(cases.main())
