#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Kamailio's presence server as a presence gateway, and as the destination of a publish trunk."""

import contextlib
import functools
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case
from server import Server
from sip.agent import LIMIT_S, Agent, pidf
from sip.kamailio import Kamailio
from telephony.provisioning import Telephony
from wire import CLIENT, signed_in

PRESENCE_SERVER = """
modparam("presence", "db_url", "")
modparam("presence", "publ_cache", 2)
modparam("presence", "subs_db_mode", 0)
modparam("presence_xml", "db_url", "")
modparam("presence_xml", "force_active", 1)
request_route {
    if (!mf_process_maxfwd_header("10")) { sl_send_reply("483", "Too Many Hops"); exit; }
    if (!t_newtran()) { exit; }
    if (is_method("PUBLISH")) { handle_publish(); } else { handle_subscribe(); }
    t_release();
}
"""
started = contextlib.ExitStack()


@functools.cache
def kamailio():
    server = Kamailio(PRESENCE_SERVER, ("presence", "presence_xml"), children=1)
    return started.enter_context(contextlib.closing(server))


def phone_of(user):
    return Agent(kamailio(), f"{user}@{kamailio().address}", password="")


@case
def as_presence_gateway():
    with contextlib.closing(Server()) as node, phone_of("erin") as phone:
        node.start().add_users("erin", "frank")
        node.ctl("user", "link", "erin", "frank")
        node.ctl("acl", "add", kamailio().address)
        node.ctl("gateway", "add", "pbx", "--address", kamailio().address, "--transport=tcp")
        frank, erin = signed_in(node, "frank"), signed_in(node, "erin")
        phone.publish(pidf(phone.user, activity="on-the-phone"))
        frank.until(lambda e: e.findtext(CLIENT + "status") == "On the phone", LIMIT_S)
        lamp = phone.subscribe(phone.user, status=None)
        erin.send("<presence><show>dnd</show></presence>")
        lamp.until(lambda notify: "dnd/>" in notify.body)
        erin.send("<presence/>")
        lamp.until(lambda notify: "available/>" in notify.body and "dnd/>" not in notify.body)


@case
def as_destination_of_the_trunk():
    with contextlib.closing(Telephony()) as node, phone_of("frank") as phone:
        node.start().ctl("user", "add", "--entry", "frank", "--publish-phone-presence")
        node.ctl("line", "add", 1002, "--user", "frank")
        kamailio()
        lamp = phone.subscribe(phone.user, status=None)
        lamp.next()  # Kamailio can send a later NOTIFY before the first
        node.ctl("trunk", "add", "out", "--destination", kamailio().address, "--publish",
                 "--transport=tcp")
        node.ctl("line", "state", "frank", "busy")
        lamp.until(lambda notify: "on-the-phone" in notify.body)
        node.ctl("line", "state", "frank", "idle")
        lamp.until(lambda notify: "available/>" in notify.body)


if __name__ == "__main__":
    sys.exit(cases.main(started.close))
