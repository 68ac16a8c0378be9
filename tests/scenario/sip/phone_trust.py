#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A presence gateway's trust follows the entry of its telephony cluster."""

import contextlib
import functools
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from clusterwork import DEGRADED, OK
from server import PASSWORD, Server, free_address, make_authority, make_certificate
from sip.agent import Agent
from telephony.provisioning import Telephony, add_app_user, ctl_json

REMOVED = 3  # the exit code of a removed node
stack = contextlib.ExitStack()


def keep(node):
    return stack.enter_context(contextlib.closing(node))


@functools.cache
def site():
    node = keep(Server()).start()
    t1 = keep(Telephony(pki=node.pki)).start()
    add_app_user(t1, "axl", "axl")
    node.ctl("telephony", "add", "t1", "--address", t1.address, "--axl-user", "axl",
             "--axl-password-stdin", "--ca-certificate", node.pki / "ca.pem", "--phone-presence",
             stdin=PASSWORD.format("axl"))
    return node, t1


def set_up():
    done = site()[0].ctl("telephony", "update", "t1", "--phone-presence", may_fail=True)
    expect(done.returncode == (OK if "set up on both" in done.stdout else DEGRADED), done)
    return done.stdout + done.stderr


def publish_status(source, certified):
    """An admitted source gets 404, because the user does not exist."""
    node = site()[0]
    make_certificate(node.pki, "pbx", "/CN=pbx", f"subjectAltName=IP:{certified}")
    with Agent(node, "pbx", "tls", "", source, certificate="pbx") as pbx:
        return pbx.publish(user="nobody", status=None).status


@case
def the_ca_follows_the_entry_and_a_failure_is_named():
    node, t1 = site()
    make_authority(node.pki / "other")
    right, wrong = (("--ca-certificate", node.pki / name) for name in ("ca.pem", "other/ca.pem"))
    for ca, status in ((wrong, 403), (right, 404)):
        node.ctl("telephony", "update", "t1", *ca)
        expect(publish_status(t1.address, t1.address) == status, ca)
    t1.ctl("trunk", "update", "IM-and-Presence", *wrong)
    expect("does not work yet, because its trunk does not admit" in set_up())
    t1.ctl("trunk", "update", "IM-and-Presence", *right)
    node.ctl("tlspeer", "update", t1.address, *wrong)
    expect("does not work yet, because this cluster does not admit it" in set_up())
    node.ctl("tlspeer", "update", t1.address, "--follows-cluster")
    expect("set up on both clusters" in set_up())


@case
def a_replaced_destination_is_named():
    other = free_address()
    site()[1].ctl("trunk", "update", "IM-and-Presence", "--destination", other)
    expect(f"no longer leads to {other}" in set_up())
    expect("no longer" not in set_up())


@case
def a_new_node_of_the_telephony_cluster_is_admitted():
    def is_listed():
        node.ctl("telephony", "sync", "t1", may_fail=True)
        return second.address in ctl_json(node, "telephony", "show", "t1")["servers"]

    node, t1 = site()
    second = keep(Telephony(name="t1b", pki=node.pki))
    expect(publish_status(second.address, second.address) == 401)
    second.join(t1)
    wait_for("the node in the entry", is_listed, 60)
    expect(publish_status(second.address, second.address) == 404)
    expect(publish_status(free_address(), second.address) == 401)
    expect(publish_status(second.address, free_address()) == 401)


@case
def the_trunks_follow_the_central_nodes():
    node, t1 = site()
    other = free_address()
    t1.ctl("trunk", "add", "manual", "--destination", other, "--destination", node.address)
    t1.ctl("trunk", "add", "foreign", "--destination", other)

    def leads_to(*later):
        node.ctl("telephony", "sync", "t1", may_fail=True)
        return {one["name"]: one["destinations"]
                for one in ctl_json(t1, "trunk", "list")["objects"]} == {
            "IM-and-Presence": [f"{host}:5061" for host in (node.address, *later)],
            "manual": [other, node.address, *later], "foreign": [other]}

    second = keep(Server(name="n2", pki=node.pki)).join(node)
    wait_for("the new node in the trunks", lambda: leads_to(second.address), 60)
    node.ctl("node", "remove", "n2", "--yes")
    second.process.expect_end(REMOVED)
    wait_for("the trunks without it", leads_to, 60)


if __name__ == "__main__":
    sys.exit(cases.main(stack.close))
