#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""baresip and linphone register, publish, watch and chat with an XMPP user, directly and through
Kamailio as a proxy. linphone also watches its contacts as a list on the server."""

import contextlib
import functools
import json
import os
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
from cases import case, expect
from server import DOMAIN, Server
from sip.agent import set_password
from sip.kamailio import proxy_to
from sip.occupations import CALL, MEETING, Occupations
from sip.sip_site import sip_users
from sip.softphone import LIMIT_S, Baresip, Client
from tools import manual
from wire import CLIENT, signed_in

to_close, numbers = contextlib.ExitStack(), iter(range(100))


@functools.cache
def node():
    server = to_close.enter_context(contextlib.closing(Server())).start()
    server.add_users(*(f"{kind}{n}" for kind in "sx" for n in range(5)))
    return server


@functools.cache
def proxy():
    return to_close.enter_context(contextlib.closing(proxy_to(node())))


class Linphone(Client):
    list_setting = ""

    def friends(self):
        return ""

    def configure(self, user, outbound, transport):
        (self.folder / ".local/share/linphone").mkdir(parents=True)
        (self.folder / "rc").write_text(f"""[sip]
bind_address={self.address}
sip_port={5080 if transport == "udp" else 0}
sip_tcp_port={5080 if transport == "tcp" else 0}
sip_tls_port=0
use_ipv6=0
default_proxy=0
ping_with_options=0
{self.list_setting}
[net]
dns_srv_enabled=0
[misc]
version_check_url_root=
[proxy_0]
reg_proxy=<{outbound}>
reg_route=<{outbound};lr>
reg_identity=sip:{user}@{DOMAIN}
reg_expires=600
reg_sendregister=1
publish=1
[auth_info_0]
username={user}
passwd={self.password}
domain={DOMAIN}
{self.friends()}""")
        return ["linphonec", "-c", self.folder / "rc"]

    def command(self, line):
        self.process.stdin.write(line.encode() + b"\n")
        self.process.stdin.flush()

    def go_online(self):
        self.expect(
            "registration",
            lambda: self.command("status register") or "registered, identity" in self.output(),
        )
        self.command(f"friend add contact {self.contact}")

    def sees(self, state):
        return self.output().rpartition("Friend ")[2].partition("\n")[0].endswith(state)

    def sees_online(self):
        return self.sees("Online")

    def say(self, text):
        self.command(f"chat {self.contact} {text}")

    def quit(self):
        self.command("quit")


class LinphoneWithList(Linphone):
    """It sends its three contacts in one compressed SUBSCRIBE (RFC 5367)."""

    list_setting = f"rls_uri=sip:rls@{DOMAIN}"

    def friends(self):
        urls = (self.contact, f"sip:nobody@{DOMAIN}", "sip:zoe@elsewhere.example")
        return "".join(
            f"[friend_{n}]\nurl=<{url}>\npol=accept\nsubscribe=1\n" for n, url in enumerate(urls)
        )


def talk(kind, first_hop, transport):
    number = next(numbers)
    user, other = f"s{number}", f"x{number}"
    set_password(node(), user)
    node().ctl("user", "link", user, other)
    wire = signed_in(node(), other)
    wire.message(f"{user}@{DOMAIN}", "while you were away")

    def publications():
        listed = node().ctl("sip", "publications", user, "-o", "json").stdout
        return len(json.loads(listed)["records"])

    def presence(wanted):
        wire.until(
            lambda e: (
                e.tag == CLIENT + "presence"
                and e.get("type") == wanted
                and e.get("from") == f"{user}@{DOMAIN}/published"
            ),
            LIMIT_S,
        )

    with contextlib.closing(kind(user, other, first_hop.address, transport)) as client:
        client.go_online()
        presence(None)
        client.expect("offline message", lambda: client.has_message("while you were away"))
        client.expect("contact online", client.sees_online)
        client.say("hello from SIP")
        wire.wait_message("hello from SIP", LIMIT_S)
        wire.message(f"{user}@{DOMAIN}", "hello from XMPP")
        client.expect("message", lambda: client.has_message("hello from XMPP"))
        wire.send("<presence type='unavailable'/>")
        client.expect("contact offline", lambda: not client.sees_online())
        wire.send("<presence/>")
        presence(None)
        # At its start baresip can send a second initial PUBLISH before the first is answered.
        # It forgets one entity tag then, and that publication stays until it expires.
        count = publications()
        client.quit()
        client.expect("unpublished presence", lambda: publications() < count)
        if count == 1:
            presence("unavailable")
    expect(len(wire.archive(f"{user}@{DOMAIN}")) == 3, "the archive lacks a message")


@case
def baresip_over_tcp():
    talk(Baresip, node(), "tcp")


@case
def baresip_through_kamailio():
    talk(Baresip, proxy(), "udp")


@case
def linphone_over_udp():
    talk(Linphone, node(), "udp")


@case
def linphone_through_kamailio():
    talk(Linphone, proxy(), "tcp")


@case
def linphone_with_list_on_the_server():
    number = next(numbers)
    user, other = f"s{number}", f"x{number}"
    set_password(node(), user)
    node().ctl("user", "link", user, other)
    wire = signed_in(node(), other)
    with contextlib.closing(LinphoneWithList(user, other, node().address, "tcp")) as client:
        client.expect("contact online", client.sees_online)
        listed = json.loads(node().ctl("sip", "subscriptions", user, "-o", "json").stdout)
        expect({row["event"] for row in listed["records"]} == {"list"}, listed)
        wire.send("<presence type='unavailable'/>")
        client.expect("contact offline", lambda: not client.sees_online())


@case
def linphone_shows_a_call_and_a_meeting():
    user, other = sip_users(node(), "s", "x")
    node().ctl("user", "link", user, other)
    wire = signed_in(node(), other)
    shown = {CALL: "On the phone", MEETING: "Do not disturb", None: "Online"}
    with (
        contextlib.closing(Linphone(user, other, node().address, "tcp")) as client,
        Occupations(node()) as occupations,
    ):
        client.go_online()
        client.expect("contact online", client.sees_online)
        for text in occupations.each(other):
            client.expect(shown[text], functools.partial(client.sees, shown[text]))
    wire.leave()


@case
def baresip_with_the_manuals_settings_is_reached_after_a_restart():
    """Its default is to register for an hour, and it does not notice a lost connection."""
    with contextlib.closing(Server()) as own:
        own.start().add_users("alice", "bob")
        manual.run(own, manual.commands("deploy/sip.md#Connect a client"), "s3cret")
        with contextlib.closing(
            Baresip("alice", "bob", own.address, "tcp", password="s3cret")
        ) as client:
            client.go_online()
            own.kill()
            signed_in(own.start(), "bob").message(f"alice@{DOMAIN}", "after the restart")
            cases.wait_for("the message", lambda: client.has_message("after the restart"), 120)


def isolate():
    """Restarts the script in a network namespace, where a client's default servers are out of
    reach. The clients want an interface with a route besides loopback."""
    if os.environ.get("PRESENCED_ISOLATED") or "--list" in sys.argv:
        return
    setup = (
        "ip link set lo up && ip link add v0 type veth peer name v1 && ip link set v0 up && "
        "ip link set v1 up && ip address add 192.0.2.1/24 dev v0 && "
        'ip route add default via 192.0.2.2 && exec "$@"'
    )
    user = [] if os.geteuid() == 0 else ["--map-root-user"]
    os.execvpe(
        "unshare",
        ["unshare", "--net", *user, "sh", "-c", setup, "sh", sys.executable, "-B", *sys.argv],
        {**os.environ, "PRESENCED_ISOLATED": "1"},
    )


if __name__ == "__main__":
    isolate()
    sys.exit(cases.main(to_close.close))
