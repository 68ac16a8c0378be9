#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""How long AXL, UDS and the user check take with 75,000 users in both clusters, one node each.

PRESENCED_BENCH_USERS=N measures another number of users.
"""

import contextlib
import os
import pathlib
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect
from server import PASSWORD, Server
from telephony.provisioning import (Axl, Telephony, add_app_user, ctl_json, get_xml, uds_url,
                                    web_session)

USERS = int(os.environ.get("PRESENCED_BENCH_USERS", "75000"))


def insert_users(node, im_flag):
    path = node.folder / "users.csv"
    rows = (f"user{n},First{n % 997},Last{n},t,{im_flag}\n" for n in range(USERS))
    path.write_text(
        "USER ID,FIRST NAME,LAST NAME,HOME CLUSTER,"
        "ENABLE USER FOR UNIFIED CM IM AND PRESENCE\n" + "".join(rows)
    )
    node.ctl("bulk", "insert", path)


def timed(what, function, *arguments, **options):
    began = time.monotonic()
    result = function(*arguments, **options)
    print(f"# {what}: {(time.monotonic() - began) * 1000:.0f} ms", flush=True)
    return result


@case
def a_large_directory():
    with contextlib.ExitStack() as stack:
        central = stack.enter_context(contextlib.closing(Server())).start()
        remote = stack.enter_context(contextlib.closing(Telephony(pki=central.pki))).start()
        insert_users(central, "t")
        insert_users(remote, "f")
        add_app_user(remote, "axl", "axl")
        central.ctl(
            "telephony",
            "add",
            "t1",
            "--address",
            remote.address,
            "--axl-user",
            "axl",
            "--ca-certificate",
            central.pki / "ca.pem",
            "--axl-password-stdin",
            stdin=PASSWORD.format("axl"),
        )
        axl, session = Axl(remote), stack.enter_context(web_session(remote))
        axl.getCCMVersion()
        get_xml(session, uds_url(remote, "version"))

        timed("getUser", axl.getUser, userid="user7")
        users = timed("listUser, all user IDs", axl.listUser, returnedTags={"userid": ""})
        expect(len(users) == USERS, len(users))
        rows = timed("SQL count of enduser", axl.rows, "select count(*) from enduser")
        expect(rows == [{"count": str(USERS)}], rows)
        timed("clusterUser", get_xml, session, uds_url(remote, "clusterUser?username=user7"))
        found = timed("UDS search", get_xml, session, uds_url(remote, "users?name=last7+first7"))
        expect(int(found.get("totalCount")) > 0)
        report = timed("check telephony", ctl_json, central, "check", "telephony")
        expect(f"{USERS} users without a service profile" in str(report), report)


if __name__ == "__main__":
    sys.exit(cases.main())
