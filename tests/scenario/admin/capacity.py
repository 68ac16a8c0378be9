#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The capacity alarm, the disk forecast, `group rebalance`, and the background erasure of a removed
user's messages, on one pair of nodes."""
import functools
import json
import math
import re
import shutil
import ssl
import struct
import sys
import time
import urllib.request
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
from admin.jobs import document, ended, report, user
from cases import case, expect, main, wait_for
from server import ADMIN_PORT, DOMAIN, Cluster
from sip.agent import Agent, set_password
from sip.sip_site import metric
from wire import signed_in

LIMIT_S = 60
USERS = [f"user{n}" for n in range(40)]
clusters = []


@functools.cache
def pair():
    clusters.append(Cluster(2))
    n1, n2 = clusters[0].nodes
    n1.ctl("setting", "set", "auth.iterations", "4096")
    n1.add_users(*USERS)
    n1.ctl("group", "add", "pair1", "n1", "n2")
    clusters[0].wait_well()
    return n1, n2


def findings(node):
    return {found["id"]: found for found in document(node, "check", "capacity")["findings"]}


def homes(job):
    """{node: (users before, after)}"""
    return {name: (int(before), int(after))
            for name, before, after in re.findall(r"(\w+) (\d+) -> (\d+)", job["message"])}


@case
def alarm_counts_clients_and_warns_before_a_failover():
    n1, n2 = pair()
    expect(findings(n1)["capacity.cluster"]["state"] == "PASS", findings(n1))
    n1.ctl("setting", "set", "capacity.node_sessions", "3")
    set_password(n1, "user0")
    clusters[0].wait_well()
    wires = [signed_in(n1, "user0", "desk"), signed_in(n1, "user0", "phone"),
             signed_in(n2, "user0", "tablet")]
    with Agent(n2, "user0") as phone:
        phone.register()
        wait_for("four clients", lambda: clusters[0].status(n1)["capacity"] ==
                 {"used": "4", "total": "6"}, LIMIT_S)
        status = clusters[0].status(n1)
        expect([node["capacity"]["used"] for node in status["nodes"]] == ["2", "2"], status)
        found = findings(n1)
        expect(list(found) == ["capacity.failover"], found)
        expect(found["capacity.failover"]["state"] == "WARN", found)
        shown = n1.ctl("cluster", "status").stdout
        expect(re.search(r" 2 +3 ", shown), shown)
        expect("capacity alarm: after a failover in group pair1, the remaining node would have 4 "
               "client sessions, 133% of the capacity of 3" in shown, shown)
        wait_for("alarm in the metrics and the log", lambda: metric(
            n1, 'capacity_alarm{scope="failover"}') == 1 and
            "alarm raised" in n1.log.read_text(), LIMIT_S)
        phone.register(expires=0)
    for wire in wires:
        wire.leave()
    wait_for("no clients", lambda: not int(clusters[0].status(n1)["capacity"].get("used", 0)),
             LIMIT_S)
    expect(findings(n1)["capacity.cluster"]["state"] == "PASS", findings(n1))


@case
def rebalance_undoes_explicit_assignments():
    n1, _ = pair()
    n1.ctl("bulk", "update", "--all", "--presence-server", "n1")
    n1.ctl("user", "update", "user1", "--presence-server", "none")
    preview = ended(document(n1, "group", "rebalance", "--dry-run"), updated=39)
    moved = report(preview, "move")
    expect(moved and set(moved.values()) == {"from n1 to n2"}, preview)
    expect(homes(preview) == {"n1": (39, 39 - len(moved)), "n2": (0, len(moved))}, preview)
    expect(user(n1, "user2")["presenceServer"] == "n1", "the dry run changed a user")

    context = ssl.create_default_context(cafile=n1.pki / "ca.pem")
    context.load_cert_chain(n1.pki / "admin.pem", n1.pki / "admin.key")
    request = urllib.request.Request(f"https://{n1.address}:{ADMIN_PORT}/v1/groups:rebalance",
                                     b"{}", {"Content-Type": "application/json"})
    with urllib.request.urlopen(request, context=context, timeout=LIMIT_S) as answer:
        job = ended(document(n1, "job", "wait", json.load(answer)["name"]), updated=39)
    expect(homes(job) == homes(preview), job)
    expect([user(n1, name).get("presenceServer", "") for name in ("user1", "user2")] ==
           ["none", ""])
    wait_for("audit record", lambda: "Rebalance" in n1.ctl("audit", "-o", "json").stdout)


@case
def rebalance_of_one_group_keeps_its_users():
    n1, _ = pair()
    n1.ctl("group", "set", "pair1", "n1")
    n1.ctl("group", "add", "pair2", "n2", "--mode", "manual")
    n1.ctl("bulk", "update", "--all", "--presence-server", "n2")
    for name, words in (("pair2", "has the mode manual"), ("pair3", "there is no group pair3")):
        refused = n1.ctl("group", "rebalance", name, may_fail=True)
        expect(refused.returncode and words in refused.stderr, refused)
    ended(document(n1, "group", "rebalance"), unchanged=40)
    n1.ctl("group", "set", "pair2", "--mode", "balanced")
    n1.ctl("user", "update", "user1", "--presence-server", "none")
    job = document(n1, "group", "rebalance", "pair2", "--include-unassigned")
    expect(homes(job) == {"n2": (39, 40), "unassigned": (1, 0)}, job)


@case
def removed_users_messages_are_erased_in_the_background():
    n1, n2 = pair()
    sender, receiver = signed_in(n1, "user3"), signed_in(n2, "user4")
    for number in range(200):  # more than one step; the rest fits one page of the archive
        sender.message(f"user4@{DOMAIN}", str(number))
    receiver.wait_message("199", LIMIT_S)
    n1.ctl("user", "remove", "user3", "--erase", "--yes")
    sender.cut()
    n1.add_users("user3")
    successor = signed_in(n1, "user3")
    expect(successor.archive() == [], "the new user sees the former user's archive")
    successor.message(f"user4@{DOMAIN}", "new")
    receiver.wait_message("new", LIMIT_S)
    wait_for("erasure", lambda: len(receiver.archive()) == 1, LIMIT_S)
    expect(len(successor.archive()) == 1, "the new user's message is gone")
    successor.leave()
    receiver.leave()


@case
def the_disk_forecast_uses_the_stored_history():
    node = pair()[1]
    history = node.folder / "data/disk-history"
    wait_for("history", history.exists)
    expect(metric(node, "store_disk_full_seconds") == math.inf, "a forecast on the first day")
    node.stop()
    disk = shutil.disk_usage(node.folder)
    growth = (disk.free - max((disk.used + disk.free) // 20, 10**9)) // 20
    used = disk.used
    # The past days end above today's use, so that they are positive on any disk.
    history.write_bytes(struct.pack(">I6Q", int(time.time()) // 86400 - 1,
                                    *(used + day * growth for day in range(6))))
    node.start()
    days = metric(node, "store_disk_full_seconds") / 86400
    expect(15 < days < 25, days)
    checked = node.ctl("check", "disk", may_fail=True)
    expect(checked.returncode == 4 and "the disk is full in" in checked.stdout, checked.stdout)
    expect("disk.compaction" in node.ctl("check", "disk", "-o", "json", may_fail=True).stdout)


if __name__ == "__main__":
    sys.exit(main(lambda: [cluster.close() for cluster in clusters]))
