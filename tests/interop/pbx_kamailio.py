#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Kamailio as a PBX that publishes real calls with pua_dialoginfo, and as a proxy that
authenticates its clients."""

import contextlib
import functools
import pathlib
import re
import secrets
import shutil
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect
from server import DOMAIN, Server
from sip.agent import Agent, Message, pidf, uri
from sip.kamailio import Kamailio
from sip.sip_site import add_gateway, setting, sip_users

# The header Phone stands in for the location table.
PBX = """
alias="{domain}"
modparam("pua", "db_url", "text://{tables}")
modparam("pua", "outbound_proxy", "sip:{node}:5060")
modparam("pua", "update_period", 6)
modparam("pua_dialoginfo", "include_tags", 1)
request_route {{
    if (!mf_process_maxfwd_header("10")) {{ sl_send_reply("483", "Too Many Hops"); exit; }}
    if (is_method("OPTIONS") && $rU == $null) {{ sl_send_reply("200", "OK"); exit; }}
    if (has_totag() && loose_route()) {{ t_relay(); exit; }}
    if (is_method("CANCEL|ACK")) {{ if (t_check_trans()) {{ t_relay(); }} exit; }}
    record_route();
    dlg_manage();
    $du = $hdr(Phone);
    t_relay();
}}
"""
PROXY = """
request_route {{
    if (!mf_process_maxfwd_header("10")) {{ sl_send_reply("483", "Too Many Hops"); exit; }}
    if (src_ip != {node}) {{
        if (!pv_www_authenticate("{domain}", "secret-$fU", "0")) {{
            www_challenge("{domain}", "1");
            exit;
        }}
        consume_credentials();
    }}
    if (!loose_route() && src_ip != {node}) {{ $du = "sip:{node}:5060"; }}
    if (is_method("REGISTER")) {{ add_path(); }} else {{ record_route(); }}
    t_relay();
}}
"""
started = contextlib.ExitStack()


@functools.cache
def node():
    server = started.enter_context(contextlib.closing(Server())).start()
    server.ctl("setting", "set", "presence.show_offline_phones", "true")
    return server


@functools.cache
def pbx():
    tables = started.enter_context(tempfile.TemporaryDirectory())
    for name in ("pua", "version"):
        shutil.copy(f"/usr/share/kamailio/dbtext/kamailio/{name}", tables)
    modules = ("tmx", "db_text", "dialog", "pua", "pua_dialoginfo")
    script = PBX.format(tables=tables, node=node().address, domain=DOMAIN)
    server = Kamailio(script, modules, children=1)
    started.callback(server.close)
    node().ctl("acl", "add", server.address)
    add_gateway(node(), server.address)
    return server


class Phone:
    """A user's phone at the PBX, and the same user's busy lamp at presenced."""

    def __init__(self, user):
        self.agent = started.enter_context(Agent(pbx(), user, password=""))
        self.agent.status_for = lambda request: None if request.method in ("INVITE", "ACK") else 200
        self.lamp = started.enter_context(Agent(node(), user)).subscribe(user, "dialog")

    def shows(self, *states):
        """Waits until the user's current dialogs have these states."""

        def is_right(notify):
            found = re.findall(r"<state>(\w+)", notify.body)
            return found and sorted(s for s in found if s != "terminated") == sorted(states)

        self.lamp.until(is_right)


def phones(count):
    return [Phone(user) for user in sip_users(node(), *"abc"[:count])]


class Call:
    """A call that rings."""

    def __init__(self, caller, callee):
        self.caller, self.callee = caller.agent, callee.agent
        self.dialog = {"Call-ID": secrets.token_hex(8), "Contact": self.caller.contact}
        hop = {"Phone": f"sip:{self.callee.address}:{self.callee.port}"}
        self.sent = Message(self.caller.compose("INVITE", self.callee.user, self.dialog | hop))
        self.caller.send(self.sent.data)
        self.invite = self.callee.receive("INVITE", self.is_own)
        self.callee.answer(self.invite, 180, {"Contact": self.callee.contact})
        self.response(180)

    def is_own(self, message):
        return message["Call-ID"] == self.dialog["Call-ID"]

    def response(self, status):
        found = self.caller.wait(
            self.caller.responses, lambda m: self.is_own(m) and m.status == status
        )
        expect(found, "the caller got no", status)
        return found

    def answer(self):
        self.callee.answer(self.invite, 200, {"Contact": self.callee.contact})
        accepted = self.response(200)
        self.dialog |= {"To": accepted["To"], "Route": accepted["Record-Route"]}
        ack = self.dialog | {"CSeq": f"{self.sent.cseq} ACK"}
        self.caller.send(self.caller.compose("ACK", self.callee.contact.strip("<>"), ack))
        self.callee.receive("ACK", self.is_own)

    def send(self, method, headers=None):
        target = self.callee.contact.strip("<>")
        self.caller.send(self.caller.compose(method, target, self.dialog | (headers or {})))
        self.callee.receive(method, self.is_own)
        self.response(200)

    def cancel(self):
        same = {"Via": self.sent["Via"], "CSeq": f"{self.sent.cseq} CANCEL"}
        self.callee.answers.clear()  # a CANCEL has the Via of its INVITE
        self.caller.send(self.caller.compose("CANCEL", self.callee.user, self.dialog | same))
        self.callee.receive("CANCEL", self.is_own)
        self.callee.answer(self.invite, 487)


def answered(caller, callee):
    call = Call(caller, callee)
    callee.shows("early")
    call.answer()
    callee.shows("confirmed")
    return call


@case
def answered_call():
    alice, bob = phones(2)
    call = answered(alice, bob)
    alice.shows("confirmed")
    call.send("BYE")
    alice.shows()
    bob.shows()


@case
def a_call_outlasts_a_short_lifetime():
    alice, bob = phones(2)
    with setting(node(), "sip.call_expires_max", "10s"):
        call = answered(alice, bob)
        time.sleep(22)  # two lifetimes must pass
        Phone(bob.agent.user).shows("confirmed")
        call.send("BYE")
        bob.shows()


@case
def cancelled_call():
    alice, bob = phones(2)
    call = Call(alice, bob)
    alice.shows("early")
    bob.shows("early")
    call.cancel()
    alice.shows()
    bob.shows()


@case
def transferred_call():
    alice, bob, carol = phones(3)
    first = answered(alice, bob)
    first.send("REFER", {"Refer-To": f"<{uri(carol.agent.user)}>"})
    second = answered(bob, carol)
    bob.shows("confirmed", "confirmed")
    first.send("BYE")
    alice.shows()
    bob.shows("confirmed")
    second.send("BYE")
    bob.shows()
    carol.shows()


@case
def two_calls_at_once():
    alice, bob, carol = phones(3)
    first = answered(alice, bob)
    second = Call(carol, bob)
    bob.shows("confirmed", "early")
    second.answer()
    bob.shows("confirmed", "confirmed")
    second.send("BYE")
    bob.shows("confirmed")
    carol.shows()
    first.send("BYE")
    bob.shows()
    alice.shows()


@case
def clients_behind_an_authenticating_proxy():
    script = PROXY.format(node=node().address, domain=DOMAIN)
    proxy = started.enter_context(contextlib.closing(Kamailio(script, ("path", "auth"), 1)))
    node().ctl("acl", "add", proxy.address)
    node().ctl("setting", "set", "presence.show_offline_phones", "--default")
    alice, bob = sip_users(node(), "alice", "bob")
    node().ctl("user", "link", alice, bob)
    with Agent(proxy, alice, password=f"secret-{alice}") as client, Agent(node(), bob) as watcher:
        subscription = watcher.subscribe(alice)
        client.register()
        client.publish(pidf(alice, activity="busy"))
        body = subscription.until(lambda notify: "busy" in notify.body).body
        expect(">open<" in body and "on-the-phone" not in body, body)
    node().ctl("setting", "set", "presence.show_offline_phones", "true")


if __name__ == "__main__":
    sys.exit(cases.main(started.close))
