#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Phone presence: gateways and their admission, the publish trunk, back-end subscriptions, DND."""

import contextlib
import functools
import pathlib
import re
import signal
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from server import DOMAIN, PASSWORD, Cluster, free_address, make_authority, make_certificate
from sip.agent import Agent
from sip.phone_peer import LIMIT_S, PhonePeer, dialog_info, pidf
from telephony.provisioning import Axl, Telephony, add_app_user, ctl_json, expect_fault, findings
from tools.dnsmasq import Dnsmasq
from wire import CLIENT, signed_in

AXL_SECRET = PASSWORD.format("axl")
USERS = ("erin", "frank", "hank", "ivy", "judy", "kim")
ERIN_DESK, ERIN_HOME, SHARED_DESK = "SEP0000000000E1", "SEP0000000000E2", "SEP0000000000A1"
IN_A_CALL = pidf("closed", "e:busy")  # as Unified CM says it
started = contextlib.ExitStack()


@functools.cache
def site():
    """Three central nodes and t1, where erin and frank have lines. grace watches everybody."""
    cluster = started.enter_context(contextlib.closing(Cluster(3)))
    node = cluster.nodes[0]
    remote = started.enter_context(contextlib.closing(Telephony(pki=node.pki))).start()
    node.add_users("grace", *USERS)
    for user in USERS:
        node.ctl("user", "link", "grace", user)
    for user in ("erin", "frank"):
        remote.ctl("user", "add", "--entry", user, "--im-enabled=false", "--publish-phone-presence")
    remote.ctl("line", "add", 1001, "--user", "erin", "--device", ERIN_DESK, "--device", ERIN_HOME)
    remote.ctl("line", "add", 1002, "--user", "frank")
    remote.ctl("line", "add", 2000, "--user", "erin", "--device", "00:00:00:00:00:a1")
    add_app_user(remote, "axl", "axl")
    added = add_telephony(node, "t1", remote.address, "--phone-presence")
    expect("set up on both clusters" in added.stdout + added.stderr, added)
    cluster.wait_well()
    return cluster, remote


def central():
    return site()[0].living()[0]


def telephony():
    return site()[1]


def add_telephony(node, name, address, *options, may_fail=False):
    login = ("--axl-user", "axl", "--axl-password-stdin", "--ca-certificate", node.pki / "ca.pem")
    return node.ctl("telephony", "add", name, "--address", address, *login, *options,
                    stdin=AXL_SECRET, may_fail=may_fail)


def refused(node, words, *arguments):
    done = node.ctl(*arguments, may_fail=True)
    expect(done.returncode != 0 and words in done.stderr, *arguments, "gave", done)


@contextlib.contextmanager
def added(node, noun, name, *options):
    node.ctl(noun, "add", name, *options)
    try:
        yield
    finally:
        node.ctl(noun, "remove", name, "--yes")


@contextlib.contextmanager
def gateway(name, *options):
    """An emulated Unified CM that every central node admits over UDP."""
    with (
        PhonePeer() as peer,
        added(central(), "acl", peer.address),
        added(central(), "gateway", name, "--address", peer.address, "--transport=udp", *options),
    ):
        site()[0].wait_well()
        yield peer


@contextlib.contextmanager
def online(user, node=None):
    wire = signed_in(node or central(), user)
    try:
        yield wire
    finally:
        wire.leave()


class Watcher:
    """grace's XMPP client."""

    def __init__(self, node=None):
        self.wire = signed_in(node or site()[0].living()[-1], "grace", has_presence=False)
        self.wire.send("<presence/>")
        self.resources = {}

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.wire.leave()

    def state(self, user):
        shown = {state for jid, state in self.resources.items() if jid.startswith(user + "@")}
        return next((s for s in ("dnd", "On the phone", "available") if s in shown), "offline")

    def sees(self, user, state):
        while self.state(user) != state:
            try:
                stanza = self.wire.until(lambda e: e.tag == CLIENT + "presence", LIMIT_S)
            except TimeoutError:
                raise AssertionError(f"{user} is {self.state(user)}, not {state}") from None
            self.resources[stanza.get("from")] = (
                stanza.get("type")
                or stanza.findtext(CLIENT + "status")
                or stanza.findtext(CLIENT + "show", "available")
            )


def set_line(line, state):
    telephony().ctl("line", "state", line, state)


def wait_trunk(status, words=""):
    def is_there():
        trunk = ctl_json(telephony(), "trunk", "show", "IM-and-Presence")
        return trunk["status"] == status and words in trunk["reason"] and trunk

    return wait_for(f"trunk that is {status}", is_there, LIMIT_S)


def update_trunk(*options):
    telephony().ctl("trunk", "update", "IM-and-Presence", *options)


def point_trunk(transport, *peers):
    update_trunk("--transport", transport, *(f"--destination={peer.address}" for peer in peers))


@case
def one_step_sets_up_both_clusters():
    address = telephony().address
    expect(ctl_json(central(), "gateway", "show", "t1")["telephonyCluster"] == "t1")
    expect(ctl_json(central(), "acl", "show", "t1")["address"] == address)
    expect(ctl_json(central(), "tlscontext", "show", "default")["peerSubjects"] == [address])
    wait_trunk("Up", "transport=tls")
    expect(findings(central(), "phone") == findings(telephony(), "phone") == {})
    central().ctl("telephony", "update", "t1", "--phone-presence")  # may be repeated
    expect(len(ctl_json(telephony(), "trunk", "list")["objects"]) == 1)
    zone = central().ctl("dns").stdout
    for service, port in (("_sip._udp", 5060), ("_sip._tcp", 5060), ("_sips._tcp", 5061)):
        expect(re.search(rf"{service}.{DOMAIN}. .* {port} n3.{DOMAIN}", zone), zone)


@case
def t15_gateway_order():
    node, old, new = central(), free_address(), free_address()
    result = add_telephony(node, "t9", old, "--phone-presence", may_fail=True)
    expect(result.returncode == 4 and "but not the publish trunk" in result.stderr, result)
    refused(node, "in use by presence gateway t9", "telephony", "remove", "t9", "--yes")
    refused(node, "telephony readdress t9", "telephony", "update", "t9", "--address", new)
    refused(node, "already has this address", "telephony", "readdress", "t9", telephony().address)
    readdress = ("telephony", "readdress", "--password-stdin", "t9")
    result = node.ctl(*readdress, "not a host", stdin=AXL_SECRET, may_fail=True)
    expect(result.returncode != 0 and "must be a host name" in result.stderr, result)
    expect(len(node.ctl(*readdress, new, stdin=AXL_SECRET).stdout.splitlines()) == 4)
    for noun in ("telephony", "gateway", "acl", "tlspeer", "tlscontext"):
        listing = node.ctl(noun, "list").stdout.replace(",", " ").split()
        expect(new in listing and old not in listing, listing)
    refused(node, "in use by TLS context", "tlspeer", "remove", new, "--yes")
    node.ctl("gateway", "remove", "t9", "--yes")
    update = ("telephony", "update", "t9", "--address", old)
    node.ctl(*update, "--axl-password-stdin", stdin=AXL_SECRET)
    node.ctl("telephony", "remove", "t9", "--yes")
    node.ctl("tlscontext", "update", "default", "--peer-subject", telephony().address)
    node.ctl("tlspeer", "remove", new, "--yes")
    node.ctl("acl", "remove", "t9", "--yes")


@case
def t16_t17_admission_applies_without_a_restart():
    node, name = central(), "cucm.phones.test"
    make_authority(node.pki / "other")
    for folder in (node.pki, node.pki / "other"):
        make_certificate(folder, "cucm", f"/CN={name}", "extendedKeyUsage=serverAuth")
    with contextlib.ExitStack() as stack:
        peer, watcher = stack.enter_context(PhonePeer()), stack.enter_context(Watcher())
        stack.enter_context(online("hank"))
        watcher.sees("hank", "available")
        dns = stack.enter_context(Dnsmasq([f"{name}. 3600 IN A {peer.address}"]))
        node.ctl("setting", "set", "dns.servers", dns.server)

        def publish(certificate="cucm"):
            with Agent(node, "hank", "tls", "", peer.address, certificate=certificate) as agent:
                return agent.publish(IN_A_CALL, status=None).status

        expect(publish() == 401 and peer.ask(node, "PUBLISH", "hank", IN_A_CALL).status == 401)
        options = ("--address", name, "--transport=tls", "--subscribe=false")
        stack.enter_context(added(node, "gateway", "cucm", *options))
        expect(publish() == 403 and "phone.acl" in findings(node, "phone"))
        stack.enter_context(added(node, "acl", name))
        expect(publish() == 403)
        stack.enter_context(added(node, "tlspeer", name, "--ca-certificate", node.pki / "ca.pem"))
        expect(publish() == 403)
        expected = ["phone.tls", "phone.status"]  # the peer has no TLS port, so OPTIONS fails
        wait_for("the findings", lambda: list(findings(node, "phone")) == expected, 30)
        select = ("tlscontext", "update", "default", "--peer-subject", telephony().address)
        stack.callback(node.ctl, *select)
        node.ctl(*select, "--peer-subject", name)
        expect(publish() == 200)
        watcher.sees("hank", "On the phone")  # both clients kept their connections
        expect(publish(None) == 403 and publish("other/cucm") == 403)
        expect(peer.ask(node, "PUBLISH", "hank", IN_A_CALL).status == 403, "admitted without TLS")
        node.ctl(*select)
        expect(publish() == 403)
    expect(len(site()[0].living()) == 3)


@case
def acl_patterns():
    node = central()
    with PhonePeer() as peer:
        network = peer.address.rpartition(".")[0] + ".0/24"
        for pattern, status in ((network, 200), (f"::ffff:{peer.address}", 200), ("::1", 401)):
            with added(node, "acl", "pattern", "--address", pattern):
                answer = peer.ask(node, "PUBLISH", "hank", pidf())
                expect(answer.status == status, pattern, answer)
    refused(node, "not a host name, an IP address or a network", "acl", "add", "10.0.0.0/33")
    refused(node, "only a telephony cluster", "trunk", "add", "x", "--destination", "a")
    refused(node, "cannot be removed", "tlscontext", "remove", "default", "--yes")
    refused(telephony(), "not HOST or HOST:PORT", "trunk", "add", "x", "--destination", "a:0")
    refused(telephony(), "already has", "trunk", "add", "x", "--destination", "a", "--publish")
    refused(telephony(), "there is no user", "line", "add", 3000, "--user", "nobody")
    refused(telephony(), "already has the number", "line", "add", "x", "--number", 1001)
    refused(telephony(), "idle, ringing, busy", "line", "state", 1001, "asleep")


@case
def t18_several_gateways():
    node, quiet = central(), ("--subscribe=false", "--mirror-dnd=false")
    with contextlib.ExitStack() as stack:
        east = stack.enter_context(gateway("east", *quiet))
        west = stack.enter_context(gateway("west", *quiet))
        watcher = stack.enter_context(Watcher())
        for user, name in (("ivy", "east"), ("judy", "west")):  # one number in both clusters
            node.ctl("user", "update", user, "--presence-gateway", name, "--telephone-number=77")
            stack.callback(node.ctl, "user", "update", user, "--presence-gateway", "")
            stack.enter_context(online(user))
        line = ("--number", 5000, "--gateway", "west", "--user", "judy", "--device", ERIN_HOME)
        stack.enter_context(added(node, "line", "west-5000", *line))

        expect(east.ask(node, "PUBLISH", "77", IN_A_CALL).status == 200)
        watcher.sees("ivy", "On the phone")
        watcher.sees("judy", "available")
        for target in ("judy", "5000", ERIN_HOME):
            expect(east.ask(node, "PUBLISH", target, IN_A_CALL).status == 404, target)
        for target in ("judy", "77", "5000", ERIN_HOME[3:].lower()):
            etag = ""
            for body, state in ((IN_A_CALL, "On the phone"), (pidf(), "available")):
                answer = west.ask(node, "PUBLISH", target, body, {"SIP-If-Match": etag})
                expect(answer.status == 200, target)
                etag = answer["SIP-ETag"]
                watcher.sees("judy", state)
        expect(watcher.state("ivy") == "On the phone")


@case
def t19_phone_state_needs_the_flag_and_a_signed_in_user():
    with Watcher() as watcher, online("frank"):
        set_line("erin", "busy")
        set_line("frank", "busy")
        watcher.sees("frank", "On the phone")
        expect(watcher.state("erin") == "offline")
        with online("erin"):
            watcher.sees("erin", "On the phone")
        watcher.sees("erin", "offline")
        set_line("erin", "idle")
        update = functools.partial(telephony().ctl, "user", "update", "frank")
        update("--publish-phone-presence=false", "--im-enabled")
        watcher.sees("frank", "available")
        update("--publish-phone-presence", "--im-enabled=false")
        watcher.sees("frank", "On the phone")
        set_line(1002, "idle")
        watcher.sees("frank", "available")


@case
def t20_dnd_reaches_every_device():
    devices, remote = (ERIN_DESK, ERIN_HOME, SHARED_DESK), telephony()

    def all_show(is_dnd):
        for device in devices:
            phones.wait_state(device, lambda body: ("<ce:dnd/>" in body) == is_dnd)

    with PhonePeer() as phones, Watcher() as watcher, online("erin") as erin:
        expect(phones.subscribe(remote, ERIN_DESK).status == 403)
        with added(remote, "acl", phones.address):
            for device in devices:
                answer = phones.subscribe(remote, device, {"Accept": "application/cpim-pidf+xml"})
                expect(answer.status == 200, answer)
            all_show(False)
            erin.send("<presence><show>dnd</show></presence>")
            all_show(True)
            watcher.sees("erin", "dnd")
            expect(ctl_json(remote, "line", "show", 2000)["dnd"])
            erin.send("<presence/>")
            all_show(False)
            watcher.sees("erin", "available")  # it was not published back

            for key, state in (("ce:dnd", "dnd"), ("ce:available", "available")):
                expect(phones.ask(remote, "PUBLISH", ERIN_DESK, pidf(activity=key)).status == 200)
                watcher.sees("erin", state)
                phones.wait_state(ERIN_HOME, lambda body, key=key: f"<{key}/>" in body)
            all_show(False)


@case
def back_end_subscription_lasts_while_signed_in():
    with gateway("cucm") as peer, Watcher() as watcher:
        with online("kim") as kim:
            subscribe = peer.wait("SUBSCRIBE", "kim")
            for body, state in ((IN_A_CALL, "On the phone"), (pidf(activity="ce:dnd"), "dnd")):
                peer.notify(subscribe, body)
                watcher.sees("kim", state)
            peer.notify(subscribe, pidf())
            watcher.sees("kim", "available")
            expect(not any(r.method == "PUBLISH" for r in peer.requests), "the DND came back")
            kim.send("<presence><show>dnd</show></presence>")
            peer.wait("PUBLISH", "kim", lambda r: "<ce:dnd/>" in r.body)
        peer.wait("PUBLISH", "kim", lambda r: "<ce:available/>" in r.body)
        wait_for(
            "end of the subscription",
            lambda: any(
                r["Call-ID"] == subscribe["Call-ID"] and r["Expires"] == "0" for r in peer.requests
            ),
            LIMIT_S,
        )


@case
def telephony_cluster_answers_back_end_subscriptions():
    with Watcher() as watcher, online("frank"):
        update_trunk("--publish=false")
        try:
            for state, shown in (("busy", "On the phone"), ("idle", "available")) * 2:
                set_line("frank", state)
                watcher.sees("frank", shown)
        finally:
            update_trunk("--publish")


@case
def line_state_from_the_dialog_events_of_a_pbx():
    remote = telephony()
    event = {"Event": "dialog", "Content-Type": "application/dialog-info+xml", "Expires": 600}

    def publish(body, **more):
        headers = event | {name.replace("_", "-"): value for name, value in more.items()}
        return pbx.ask(remote, "PUBLISH", 1002, body, headers)

    with PhonePeer() as pbx, added(remote, "acl", pbx.address), Watcher() as w, online("frank"):
        answers = iter([(503, {})])  # the subscription outlives one failed NOTIFY
        pbx.decide = lambda _: next(answers, (200, {}))
        expect(pbx.subscribe(remote, "1002", {"Event": "dialog"}).status == 200)
        ringing = publish(dialog_info("early"))
        pbx.wait_state("1002", lambda body: "early" in body)
        expect(ctl_json(remote, "line", "show", 1002)["state"] == "ringing")
        talking = publish(dialog_info("confirmed"), SIP_If_Match=ringing["SIP-ETag"])
        w.sees("frank", "On the phone")
        expect(publish("", SIP_If_Match=ringing["SIP-ETag"]).status == 412)
        expect(publish("").status == publish("<dialog-info").status == 400)
        expect(pbx.ask(remote, "PUBLISH", 9999, dialog_info("early"), event).status == 404)
        expect(publish("", SIP_If_Match=talking["SIP-ETag"], Expires=1).status == 200)
        w.sees("frank", "available")  # it expired
        pbx.wait_state("1002", lambda body: "terminated" in body and "confirmed" not in body)


@case
def trunk_refreshes_fails_over_and_republishes():
    try:
        with PhonePeer() as first, PhonePeer() as second:
            first.decide = lambda r: (
                (423, {"Min-Expires": 7200})
                if r["Expires"] != "7200"
                else (200, {"SIP-ETag": "tag-" + r.user, "Expires": 2})
            )
            point_trunk("udp", first, second)
            for user in ("erin", "frank"):
                first.wait("PUBLISH", user, lambda r: r["SIP-If-Match"] and not r.body)
            first.decide = lambda r: (503, {})
            second.wait("PUBLISH", "erin", lambda r: r["SIP-If-Match"] == "tag-erin")
            second.wait("PUBLISH", "frank")
            start = len(second.requests)
            second.decide = lambda r: (412, {}) if r["SIP-If-Match"] else second.accept(r)
            set_line("frank", "ringing")
            second.wait("PUBLISH", "erin", lambda r: r.body and not r["SIP-If-Match"], start)
            second.decide = lambda r: (403, {})
            set_line("frank", "idle")
            wait_trunk("Down")
            expect("phone.trunk" in findings(telephony(), "phone"))
    finally:
        point_trunk("tls", *site()[0].nodes)
    wait_trunk("Up", "transport=tls")


def register(username, password):
    """Whether the digest is accepted."""
    with Agent(central(), username.partition("@")[0], password=password) as agent:
        agent.username = username
        return agent.register(expires=0, status=None).status == 200


@case
def sip_credentials_by_cli_axl_and_bulk_job():
    node, table = central(), central().folder / "sip.csv"
    add_app_user(node, "axl", "axl")
    node.ctl("user", "update", "hank", "--sip-password-stdin", stdin="sip-cli")
    expect(register("hank", "sip-cli") and register(f"hank@{DOMAIN}", "sip-cli"))
    node.ctl("user", "disable", "hank")
    expect(not register("hank", "sip-cli"))
    node.ctl("user", "enable", "hank")
    Axl(node).updateUser(userid="hank", digestCredentials="sip-axl")
    expect(register("hank", "sip-axl"))
    table.write_text("USER ID,DIGEST CREDENTIALS\nhank,sip-bulk\nnobody,sip-bulk\n")
    report = node.ctl("bulk", "sip-credentials", table, may_fail=True)
    expect("there is no user nobody" in report.stdout + report.stderr, report)
    expect(register("hank", "sip-bulk"))
    table.write_text("USER ID,DIGEST CREDENTIALS\nlee,sip-insert\n")
    node.ctl("bulk", "insert", table)
    expect(register("lee", "sip-insert"))
    shown = ctl_json(node, "user", "show", "--entry", "lee")
    expect(shown["hasSipPassword"] and not shown.get("sipDigests"), shown)
    node.ctl("user", "remove", "lee", "--yes")
    node.ctl("user", "add", "--entry", "lee")
    expect(not register("lee", "sip-insert"))
    node.ctl("user", "update", "hank", "--has-sip-password=false")
    expect(not register("hank", "sip-bulk"))
    for path in (node.log, *(node.folder / "data").rglob("*.log")):
        with contextlib.suppress(FileNotFoundError):
            expect(not re.search(rb"sip-(cli|axl|bulk|insert)", path.read_bytes()), path)


@case
def lines_and_trunks_by_axl():
    axl = Axl(telephony())
    members = {"associatedDevices": {"device": ["CSFhank"]}, "associatedUsers": {"user": "frank"}}
    axl.addLine(line={"pattern": "+4930123", "usage": "Device"} | members)
    expect(axl.getLine(pattern="+4930123").findtext("line/associatedDevices/device") == "CSFhank")
    expect(ctl_json(telephony(), "line", "show", "+4930123")["users"] == [f"frank@{DOMAIN}"])
    axl.removeLine(pattern="+4930123")
    expect_fault("directory number", axl.addLine, line={"pattern": "desk"})
    destinations = [
        {"addressIpv6": "::1", "port": 5070, "sortOrder": 2},
        {"addressIpv4": "127.0.0.9", "sortOrder": 1},
    ]
    axl.addSipTrunk(sipTrunk={"name": "x", "destinations": {"destination": destinations}})
    shown = ctl_json(telephony(), "trunk", "show", "x")["destinations"]
    expect(shown == ["127.0.0.9", "[::1]:5070"], shown)
    expect(axl.getSipTrunk(name="x").findtext(".//destination[2]/port") == "5070")
    trunk = axl.resetSipTrunk(name="x").text.strip("{}").lower()
    where = {"name": "SIPPublishTrunk", "service": "Cisco CallManager"}
    former = axl.getServiceParameter(**where).findtext("*/value")
    axl.updateServiceParameter(value=trunk, **where)
    expect(ctl_json(telephony(), "trunk", "show", "x")["isPublishTrunk"])
    expect_fault("not found", axl.updateServiceParameter, value="absent", **where)
    expect(axl.getServiceParameter(**where).findtext("*/value") == trunk)
    axl.updateServiceParameter(value=former, **where)
    axl.removeSipTrunk(name="x")


@case
def lines_by_bulk_job():
    remote, table = telephony(), telephony().folder / "lines.csv"
    table.write_text(
        "DIRECTORY NUMBER,USER ID,MAC ADDRESS\n"
        "4001,erin frank,0000000000b1 CSFerin\n4002,nobody,\n1002,,0000000000b2\n"
    )
    report = remote.ctl("bulk", "import-lines", table, may_fail=True)
    expect("there is no user nobody" in report.stdout + report.stderr, report)
    shared, changed = (ctl_json(remote, "line", "show", number) for number in (4001, 1002))
    expect(len(shared["users"]) == 2 and shared["devices"] == ["SEP0000000000B1", "CSFerin"])
    expect((changed["users"], changed["devices"]) == ([f"frank@{DOMAIN}"], ["SEP0000000000B2"]))
    remote.ctl("line", "remove", 4001, "--yes")


@case
def another_node_takes_over_subscription_and_dnd():
    cluster = site()[0]

    def sent_by_other(request):
        return request.source[0] != responsible.address

    with gateway("cucm") as peer:
        with online("kim"):
            source = peer.wait("SUBSCRIBE", "kim").source[0]
        responsible, other, _ = sorted(cluster.nodes, key=lambda node: node.address != source)
        with online("kim", other) as kim:
            kim.send("<presence><show>dnd</show></presence>")
            peer.wait("PUBLISH", "kim")
            responsible.kill()
            peer.wait("SUBSCRIBE", "kim", sent_by_other)
            peer.wait("PUBLISH", "kim", lambda r: sent_by_other(r) and "<ce:dnd/>" in r.body)
        peer.wait("PUBLISH", "kim", lambda r: sent_by_other(r) and "<ce:available/>" in r.body)
        responsible.start()
        cluster.wait_well()


@case
def dnd_that_ends_during_a_takeover_is_cleared():
    cluster = site()[0]
    with gateway("cucm") as peer:
        with online("kim"):
            source = peer.wait("SUBSCRIBE", "kim").source[0]
        responsible, other, third = sorted(cluster.nodes, key=lambda node: node.address != source)
        with online("kim", other) as kim:
            kim.send("<presence><show>dnd</show></presence>")
            peer.wait("PUBLISH", "kim")
            with Watcher(third) as watcher:
                watcher.sees("kim", "dnd")
            responsible.process.send_signal(signal.SIGSTOP)
            try:
                kim.send("<presence/>")
                peer.wait("PUBLISH", "kim", lambda request: "<ce:available/>" in request.body)
            finally:
                responsible.kill()
        responsible.start()
        cluster.wait_well()


@case
def phone_state_survives_failures():
    """Only the trunk carries state here."""
    cluster, remote = site()
    central().ctl("gateway", "update", "t1", "--subscribe=false", "--transport=tcp")
    point_trunk("tcp", *cluster.nodes)
    hop = wait_trunk("Up", "transport=tcp")["reason"]
    in_use, _, other = sorted(cluster.nodes, key=lambda node: f":{node.address};" not in hop)
    with Watcher(other) as watcher, online("frank", other):
        set_line("frank", "busy")
        watcher.sees("frank", "On the phone")
        in_use.kill()
        set_line("frank", "idle")
        watcher.sees("frank", "available")
        set_line("frank", "busy")
        watcher.sees("frank", "On the phone")
        remote.kill()
        remote.start()
        expect(ctl_json(remote, "line", "show", 1002)["state"] == "busy")
        remote.insist("line", "state", "frank", "idle")
        watcher.sees("frank", "available")
        set_line("frank", "busy")
        watcher.sees("frank", "On the phone")
    for node in cluster.living():  # publications are lost with the last node
        node.kill()
    for node in cluster.nodes:
        node.spawn()
    for node in cluster.nodes:
        node.wait_clients()
    with Watcher() as watcher, online("frank"):
        watcher.sees("frank", "On the phone")


@case
def a_new_telephony_leader_publishes():
    cluster, first = site()
    others = [
        started.enter_context(contextlib.closing(Telephony(name, pki=first.pki)))
        for name in ("t2", "t3")
    ]
    for node in others:
        node.join(first)
        central().insist("acl", "add", node.address)
    sources = (f"--other-address={node.address}" for node in others)
    central().ctl("gateway", "update", "t1", "--subscribe=false", "--transport=udp", *sources)
    point_trunk("udp", *cluster.nodes)
    nodes = Cluster(0)
    nodes.nodes = [first, *others]
    nodes.wait_well()
    wait_for("three voters", lambda: " standby " not in first.ctl("cluster", "status").stdout, 60)
    with Watcher() as watcher, online("frank"):
        others[0].insist("line", "state", "frank", "busy")
        watcher.sees("frank", "On the phone")
        nodes.leader().kill()
        nodes.leader().insist("line", "state", "frank", "idle")
        watcher.sees("frank", "available")


if __name__ == "__main__":
    sys.exit(cases.main(started.close))
