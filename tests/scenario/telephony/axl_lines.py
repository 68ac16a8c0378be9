#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Lines of a telephony cluster through AXL: partitions, users and Do Not Disturb."""

import contextlib
import functools
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect
from server import DOMAIN
from telephony.provisioning import Axl, Telephony, add_app_user, ctl_json, expect_fault

started = contextlib.ExitStack()


@functools.cache
def telephony():
    node = started.enter_context(contextlib.closing(Telephony())).start()
    add_app_user(node, "axl", "axl")
    return node


@case
def lines_have_partitions_and_users_by_axl():
    def line(name):
        return ctl_json(telephony(), "line", "show", name)

    def associate(flag, partition):
        item = {"laapAssociate": flag, "laapDeviceName": "CSFpat", "laapDirectory": pattern,
                "laapPartition": partition}
        axl.updateUser(userid="pat", **{appearances: {appearances[:-1]: item}})

    axl, pattern = Axl(telephony()), r"\+8225550101"
    appearances = "lineAppearanceAssociationForPresences"
    seoul, busan = ({"pattern": pattern, "routePartitionName": p} for p in ("Seoul", "Busan"))
    axl.addLine(line=seoul)
    for key in (busan, {"pattern": pattern}):
        expect(expect_fault('partition "Seoul"', axl.removeLine, **key).code == 5007)
        expect_fault("not found", axl.updateLine, description="x", **key)
    axl.addLine(line=busan)
    expect(expect_fault("", axl.addLine, line=busan).code == -239)
    found = axl.listLine(searchCriteria={"pattern": r"\+82%", "routePartitionName": "B%"})
    expect([r.findtext("pattern") for r in found] == [pattern])

    axl.addUser(user={"userid": "pat"})
    expect_fault("has no line", axl.doChangeDNDStatus, userID="pat", dndStatus=True)
    expect_fault("not found", associate, "t", "Daegu")
    associate("t", "Busan")
    expect(line("+8225550101@Busan")["users"] == [f"pat@{DOMAIN}"])
    expect(ctl_json(telephony(), "user", "show", "--entry", "pat")["publishPhonePresence"])
    expect(axl.getUser(userid="pat").findtext(f"user/{appearances}/*/laapDeviceName") == "CSFpat")
    axl.doChangeDNDStatus(userID="pat", dndStatus=True)
    expect(line("+8225550101@Busan")["dnd"] and not line("+8225550101@Seoul")["dnd"])
    associate("f", "Busan")
    expect(not line("+8225550101@Busan")["users"])

    axl.removeLine(**busan)
    axl.updateLine(newPattern="5000", newRoutePartitionName="Daegu", **seoul)
    expect(line("5000@Daegu")["number"] == "5000")
    axl.removeLine(pattern="5000", routePartitionName="Daegu")


if __name__ == "__main__":
    sys.exit(cases.main(started.close))
