#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""An audited call is answered only when its record is on a quorum or on the node's disk."""

import contextlib
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from faults import disk_faults
from server import DOMAIN, PASSWORD, Cluster, Server
from telephony.provisioning import Axl, add_app_user, ctl_json, findings, login_of, web_session
from wire import signed_in

COMMANDS = "http://jabber.org/protocol/commands"


def records(node, *criteria):
    return ctl_json(node, "audit", "--limit", "1000", *criteria).get("records", [])


def post(node, path, token, body):
    return web_session(node).post(
        f"https://{node.address}:9443{path}",
        json=body,
        headers={"Authorization": f"Bearer {token}"},
        timeout=60,
    )


def gap(node):
    return findings(node, "audit").get("audit.stored", "")


def end_quorum(node, partner):
    partner.kill()
    wait_for("its loss", lambda: ctl_json(node, "cluster", "status")["isQuorumLost"], 60)


def add_token(node, role):
    return node.ctl("apitoken", "add", role, "--role", role).stdout.strip()


@case
def without_a_quorum_every_interface_answers_after_the_disk():
    with contextlib.closing(Cluster(2)) as pair:
        node, partner = pair.nodes
        node.add_users("alice")
        node.ctl("user", "role", "alice", "admin")
        add_app_user(node, "axl", "axl")
        viewer, operator = add_token(node, "viewer"), add_token(node, "operator")
        alice = signed_in(node, "alice")
        pair.wait_well()
        end_quorum(node, partner)
        login = {"user": "alice", "password": PASSWORD.format("alice")}
        command = (
            f"<command xmlns='{COMMANDS}' node='http://jabber.org/protocol/admin#delete-user'>"
            "<x xmlns='jabber:x:data' type='submit'><field var='accountjids'>"
            f"<value>by-adhoc@{DOMAIN}</value></field></x></command>"
        )
        web = web_session(node)
        calls = {
            "LogService/SetLevel": lambda: node.ctl("log", "set", "info"),
            "by-http": lambda: web.delete(
                f"https://{node.address}:9443/v1/users/by-http",
                headers={"Authorization": f"Bearer {operator}"},
                timeout=60,
            ),
            "PERMISSION_DENIED": lambda: post(node, "/v1/domains", viewer, {"name": "x.test"}),
            "AuthService/Login": lambda: web.post(
                f"https://{node.address}:9443/v1/auth:login", json=login, timeout=60
            ),
            "AXL/executeSQLQuery": lambda: Axl(node).rows("select * from rosters"),
            "OAuth/revoke": lambda: web.post(
                f"https://{node.address}:8443/ssosp/token/revoke?user_id=nobody",
                auth=login_of("axl"),
                timeout=60,
            ),
            "by-adhoc": lambda: alice.ask(command, "set", DOMAIN),
        }
        file = node.folder / "data/cluster/audit"
        for mark, call in calls.items():
            answer = call()
            expect(file.exists() and mark.encode() in file.read_bytes(), mark, answer)
        expect(not gap(node), gap(node))
        node.kill()
        partner.start_blank()
        node.start()
        wait_for("the records", lambda: all(records(node, mark) for mark in calls), 60)


@case
def a_crash_after_the_answer_loses_no_record():
    with contextlib.closing(Server()) as node:
        node.start().add_users("alice")
        token = add_token(node, "admin")
        part = {"rows": [{"user": "imported", "password": PASSWORD.format("x")}], "more": True}
        change = (
            "<query xmlns='jabber:iq:register'><username>alice</username>"
            "<password>a long and entirely different phrase</password></query>"
        )

        def codes(method):
            return [r["code"] for r in records(node, method) if r["address"]]

        for method, call in {
            "DomainService/Create": lambda: post(node, "/v1/domains", token, {"name": "a.test"}),
            "UserService/Import": lambda: post(node, "/v1/users:import", token, part),
            "XMPP/changePassword": lambda: signed_in(node, "alice").ask(change, "set"),
        }.items():
            call()
            node.kill()
            node.start()
            wait_for(method, lambda method=method: codes(method), 60)
            expect(codes(method) == ["OK"], records(node, method))


@case
def check_reports_records_that_nothing_stores():
    with contextlib.closing(Cluster(0)) as pair:
        node = disk_faults.prepare_hang(pair.fresh()).start()
        partner = pair.add()
        pair.wait_well()
        end_quorum(node, partner)

        def expect_gap():
            node.ctl("log", "set", "info")
            expect("only in memory" in gap(node))

        disk_faults.hang(node, "cluster/audit")
        expect_gap()
        disk_faults.end_hang(node)
        wait_for("the file", lambda: not gap(node), 60)
        obstacle = node.folder / "data/cluster/audit.new"
        obstacle.mkdir()
        expect_gap()
        partner.start()
        wait_for("the quorum", lambda: not gap(node), 60)
        obstacle.rmdir()
        wait_for("both records", lambda: len(records(node, "LogService/SetLevel")) == 2, 60)


@case
def check_reports_the_records_of_a_damaged_file():
    with contextlib.closing(Server()) as node:
        node.start()
        expect("audit.lost" not in findings(node, "audit"))
        node.stop()
        (node.folder / "data/cluster").mkdir(exist_ok=True)  # a new node may not have it yet
        (node.folder / "data/cluster/audit").write_bytes(b"\xff" * 16)
        node.start()
        expect("lacks at least 1 " in findings(node, "audit")["audit.lost"])
        node.ctl("log", "set", "info")
        expect(records(node, "LogService/SetLevel"))


if __name__ == "__main__":
    sys.exit(cases.main())
