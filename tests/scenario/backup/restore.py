#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A restored cluster and the systems around it: it replaces a dead original, takes nothing from
one that runs, and contacts nothing when it is isolated."""

import contextlib
import functools
import pathlib
import select
import socket
import sys
import threading

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from clusterwork import DEGRADED, OK, REFUSED, says
from messages.push_providers import KEY_ID, TEAM, TOPIC, Providers
from network import Network
from peering.peers import back_up, peer, peers_of, wait_drained, wait_state
from people import bare, bodies, condition, fence
from release.released import PREVIOUS, released_build
from release.upgrade_site import DEVICE, UpgradeSite, admin_call
from server import DOMAIN, PASSWORD, Cluster, Server, free_address
from sip.sip_site import metric
from telephony import ils_site
from telephony.provisioning import Telephony, add_app_user, ctl_json, findings
from wire import can_sign_in, signed_in

LIMIT_S = 60


class Site(contextlib.ExitStack):
    """The servers of one case, with one PKI."""

    pki = network = None

    def node(self, name, kind=Server, build=None, **options):
        node = kind(name=name, pki=self.pki, network=self.network, **options)
        self.pki = node.pki
        node.build = build or node.build
        self.callback(lambda: expect(node.close() in (0, -9), name, "ended badly"))
        return node

    def peered(self):
        """The original with alice, and its peer with pat."""
        n1, p1 = self.node("n1").start(), self.node("p1").start()
        for node, user in ((n1, "alice"), (p1, "pat")):
            node.ctl("setting", "set", "peering.outage_after", "3s")
            node.add_users(user)
        peer(n1, p1)
        for node in (n1, p1):
            wait_drained(node)
        return n1, p1


def with_site(function):
    @functools.wraps(function)
    def run():
        with Site() as site:
            function(site)

    return case(run)


def restore(node, backup, *options):
    """Returns the report."""
    report = ctl_json(node.start_blank(), "cluster", "restore", *backup, *options)
    expect(report["domain"] == DOMAIN, report)
    node.is_formed = True
    node.wait_clients()
    return report["restore"]


def state_of(node):
    return ctl_json(node, "cluster", "restore-status")["state"]


def chat(one, other, users=("alice", "pat")):
    """Waits for the links. A message then arrives in each direction, once."""
    wait_state(one, "p1", "up")
    wait_state(other, "n1", "up")
    first, second = signed_in(one, users[0]), signed_in(other, users[1])
    for sender, receiver in ((first, second), (second, first)):
        fence(sender, receiver, LIMIT_S)
        sender.message(receiver.jid, "once")
        came = bodies(fence(sender, receiver, LIMIT_S))
        expect(came == ["once"], came)
    first.leave()
    second.leave()


def expect_untouched(n1, p1, copy):
    shown = p1.ctl("peer", "show", "n1").stdout
    expect(n1.address in shown and copy.address not in shown, shown)
    chat(n1, p1)


@with_site
def a_copy_waits_until_the_original_is_stopped(site):
    n1, p1 = site.peered()
    p1.ctl("setting", "set", "roster.auto_accept", "false")
    token = ctl_json(n1, "apitoken", "add", "script", "--role", "viewer")
    n1.ctl("group", "add", "solo", "n1", "--fallback", "77s")
    backup = back_up(n1)
    n1.ctl("apitoken", "remove", token["name"])
    says(n1.ctl("cluster", "takeover", may_fail=True), REFUSED, "not restored")

    copy = site.node("spare")
    report = restore(copy, backup)
    expect(report["state"] == "standby" and "node n1 of the original" in report["text"], report)
    entries = metric(copy, "raft_applied_entries_total")  # the console's commit rate
    expect(0 < entries < 1000 < metric(copy, "raft_applied_index"), entries)
    listed = {kind["kind"]: kind for kind in report["credentials"]}
    expect(listed["api_token"]["names"] == [f"{token['name']} (script, viewer)"], listed)
    expect(int(listed["password"]["count"]) == 1, listed)
    says(copy.ctl("cluster", "restore-status"), OK, token["name"], "apitoken remove ID", "solo")
    says(copy.ctl("cluster", "status"), OK, "on standby", "cluster takeover")
    says(copy.ctl("check", "restore", may_fail=True), DEGRADED, "on standby", "group solo")
    says(copy.ctl("cluster", "takeover", may_fail=True), REFUSED, "node n1 of the original")

    alice = signed_in(copy, "alice")
    alice.send(f"<presence to='{bare('pat')}' type='subscribe'/>")
    alice.message(bare("pat"), "from the copy")
    wait_for("queued message", lambda: int(peers_of(copy)["p1"].get("queueDepth", 0)) > 1)
    metrics = admin_call(copy, "/metrics", token=token["token"]).text
    expect("presenced_restore_standby 1" in metrics, "the standby is not reported")
    p1.add_users("late")
    expect_untouched(n1, p1, copy)  # with later positions than that message's
    n1.kill()
    expect(state_of(copy) == "standby", "it has taken over by itself")
    wait_for("takeover, which is refused until p1 has lost its link",
             lambda: copy.ctl("cluster", "takeover", may_fail=True).returncode == OK, LIMIT_S)
    expect(state_of(copy) == "final", state_of(copy))
    bounce = alice.until(lambda e: e.get("type") == "error", LIMIT_S)
    expect(condition(bounce) == "remote-server-timeout", condition(bounce))
    alice.leave()
    pat = signed_in(p1, "pat", has_presence=False)
    pat.send("<presence/>")
    pat.until(lambda e: e.get("type") == "subscribe" and e.get("from") == bare("alice"), LIMIT_S)
    pat.leave()
    chat(copy, p1, ("alice", "late"))

    site.node("n1").join(copy)
    groups = wait_for("group", lambda: ctl_json(copy, "group", "list").get("groups"))
    expect([(g["name"], int(g["fallbackSeconds"])) for g in groups] == [("solo", 77)], groups)
    wait_for("clean check", lambda: not findings(copy, "restore"))
    expect(admin_call(copy, "/v1/users", token=token["token"]).status_code == 200, "the token")


@with_site
def a_dead_cluster_is_replaced_at_its_addresses(site):
    """With a clock that is half an hour behind, so that the peer has used its next positions."""
    n1, p1 = site.peered()
    n2 = site.node("n2").join(n1)
    n1.ctl("group", "add", "pair", "n2", "n1", "--mode", "active-standby")
    n1.add_users("mover")
    before = ctl_json(n1, "group", "list")["groups"][0]
    backup = back_up(n1)
    p1.add_users("late")
    n1.ctl("user", "move", "mover", "p1")
    chat(n1, p1)
    for node in (n1, n2):
        node.kill()
        node.forget_all()
        node.give_clock()
        node.turn_clock(-1800)
    n2.start_blank()
    expect(restore(n1, backup)["state"] == "provisional", n1.tail())
    chat(n1, p1, ("alice", "late"))
    says(n1.ctl("peer", "duplicates", may_fail=True), OK, bare("mover"))
    n2.stop()
    n2.join(n1)
    group = wait_for("group", lambda: ctl_json(n1, "group", "list").get("groups"))[0]
    expect(group["mode"] == before["mode"] and group["nodes"][0]["name"] == "n2", group)
    chat(n2, p1)
    expect(state_of(n2) == "provisional", "its own nodes count as the original")


@with_site
def a_copy_gives_way_when_the_original_returns(site):
    n1, p1 = site.peered()
    backup = back_up(n1)
    n1.add_users("late")
    wait_for("new user at the peer", lambda: peers_of(p1)["n1"]["userCount"] == 2)
    n1.stop()
    copy = site.node("spare")
    expect(restore(copy, backup)["state"] == "provisional", copy.tail())
    chat(copy, p1)
    wait_for("copy's directory at the peer", lambda: peers_of(p1)["n1"]["userCount"] == 1)
    n1.start()
    wait_for("standby", lambda: state_of(copy) == "standby")
    wait_for("original at the peer", lambda: n1.address in p1.ctl("peer", "show", "n1").stdout)
    expect_untouched(n1, p1, copy)
    wait_for("original's directory", lambda: peers_of(p1)["n1"]["userCount"] == 2, LIMIT_S)
    chat(n1, p1, ("late", "pat"))
    copy.kill()
    expect(state_of(copy.start()) == "standby", "a restart ends the standby")
    says(copy.ctl("cluster", "takeover", "--force"), OK, "final")


@with_site
def another_cluster_has_the_address_and_the_peer_is_down(site):
    n1, p1 = site.peered()
    backup = back_up(n1)
    p1.stop()
    n1.kill()
    n1.forget_all()
    n1.is_formed = False
    n1.start().ctl("node", "token")  # waits for its CA
    copy = site.node("spare")
    report = restore(copy, backup)
    expect(report["state"] == "standby" and "another CA" in report["text"], report)
    says(copy.ctl("cluster", "takeover", "--force"), OK, "final", "peer p1 is not linked yet")
    alice = signed_in(copy, "alice")
    alice.message(bare("pat"), "queued")
    alice.leave()
    pat = signed_in(p1.start(), "pat", has_presence=False)
    pat.send("<presence/>")
    pat.wait_message("queued", LIMIT_S)
    pat.leave()
    chat(copy, p1)


def unreachable_original(site):
    site.network = site.enter_context(contextlib.closing(Network()))
    n1, p1 = site.peered()
    copy = site.node("spare")
    site.network.cut(n1.address, copy.address)
    return n1, p1, copy, back_up(n1)


@with_site
def only_the_peer_reaches_the_original(site):
    n1, p1, copy, backup = unreachable_original(site)
    report = restore(copy, backup)
    expect(report["state"] == "standby" and "peer p1 still heard" in report["text"], report)
    expect_untouched(n1, p1, copy)
    n1.stop()
    copy.kill()
    copy.forget_all()
    expect(restore(copy, backup)["state"] == "provisional", copy.tail())
    chat(copy, p1)
    n1.start()
    wait_for("standby", lambda: state_of(copy) == "standby", LIMIT_S)
    wait_for("original at the peer", lambda: n1.address in p1.ctl("peer", "show", "n1").stdout)
    expect_untouched(n1, p1, copy)


def log_in_during_a_drill(copy, backup):
    restore(copy, backup, "--isolated")
    expect(not can_sign_in(copy, "erin", PASSWORD.format("erin")), "it has asked LDAP")
    copy.ctl("ldapauth", "update", "--enabled=false")
    copy.ctl("sso", "update", "--provider", "")
    copy.ctl("user", "passwd", "erin", "--password-stdin", stdin="for the drill")
    expect(can_sign_in(copy, "erin", "for the drill"), "a local password")


@case
def the_deployment_survives_two_restores():
    """A backup of the previous release, at the same address: every feature still works."""
    with contextlib.closing(Cluster(0)) as cluster:
        n1 = cluster.fresh()
        current, n1.build = n1.build, released_build(PREVIOUS)
        n1.start()
        with UpgradeSite(cluster) as site:
            site.populate()
            profiles = ctl_json(site.t1, "centralprofile", "list")
            for _ in range(2):
                backup = back_up(n1)
                n1.kill()
                n1.forget_all()
                n1.build = current
                report = restore(n1, backup)
                expect(report["state"] == "provisional", report)
                kinds = {kind["kind"] for kind in report["credentials"]}
                expect(len(kinds) == 16, kinds)
                expect(n1.ctl("sso", "metadata").stdout == site.saml_metadata, "SAML metadata")
                expect(can_sign_in(n1, "erin", PASSWORD.format("erin")), "an LDAP password")
                site.grants.check_access(n1)
                site.check_peer(n1)
                site.check_push_and_calendar(n1)
                site.check_telephony()
                expect(ctl_json(site.t1, "centralprofile", "list") == profiles, "a new profile")
            log_in_during_a_drill(cluster.fresh("drill"), back_up(n1))


# ---- Isolation


class Tripwire:
    """Takes the place of another system, and counts TCP connections and UDP datagrams."""

    def __init__(self, site, port, address=None):
        self.host, self.port, self.count = address or free_address(), port, 0
        self.address = f"{self.host}:{port}"
        self.tcp = site.enter_context(socket.create_server((self.host, port)))
        self.udp = site.enter_context(socket.socket(type=socket.SOCK_DGRAM))
        self.udp.bind((self.host, port))
        threading.Thread(target=self.run, daemon=True).start()

    def run(self):
        with contextlib.suppress(OSError, ValueError):  # closed
            while True:
                for ready in select.select([self.tcp, self.udp], [], [], 1)[0]:
                    self.tcp.accept()[0].close() if ready is self.tcp else self.udp.recv(2048)
                    self.count += 1


def add_outside_systems(site, n1):
    """Returns the tripwires by name."""
    ports = {"ldap": 1636, "idp": 8443, "push": 8443, "calendar": 8443, "dns": 5353}
    ports.update({"udp": 5060, "tcp": 5060, "sftp": 2222, "feed": 5432})
    wires = {name: Tripwire(site, port) for name, port in ports.items()}
    n1.add_users("pia")
    n1.ctl("ldap", "add", "corp", "--server", f"ldaps://{wires['ldap'].address}",
           "--search-base", "dc=test")  # fmt: skip
    n1.ctl("idp", "add", "corp", "--issuer", f"https://{wires['idp'].address}", "--client-id", "x")
    n1.ctl("sso", "update", "--provider", "corp")
    (n1.folder / "secret").write_text("secret\n")
    n1.ctl("backupschedule", "add", "remote", "--target", f"sftp://x@{wires['sftp'].address}/x",
           "--passphrase-file", n1.folder / "secret", "--sftp-password-file", n1.folder / "secret",
           "--interval-seconds", 1)  # fmt: skip
    n1.ctl("feed", "add", "archiver", "--host", wires["feed"].host, "--database", "im",
           "--user", "im")  # fmt: skip
    n1.ctl("setting", "set", "dns.servers", wires["dns"].address)
    n1.ctl("setting", "set", "federation.enabled", "true")
    for transport in ("udp", "tcp"):
        n1.ctl("gateway", "add", transport, "--address", wires[transport].host,
               "--transport", transport)  # fmt: skip
    n1.ctl("calendar", "add", "exchange", "--type", "ews", "--url",
           f"https://{wires['calendar'].address}/ews", "--user", "x", "--password-stdin",
           "--poll-seconds", 1, stdin="secret")  # fmt: skip
    n1.ctl("user", "update", "alice", "--mail", bare("alice"), "--calendar-presence")
    (n1.folder / "apns.p8").write_text(Providers(n1.pki).apns_key_file())
    n1.ctl("push-app", "add", "ios", "--type", "apns", "--key-file", n1.folder / "apns.p8",
           "--key-id", KEY_ID, "--team-id", TEAM, "--topic", TOPIC,
           "--url", f"https://{wires['push'].address}")  # fmt: skip
    n1.ctl("push", "update", "--enabled", "true")
    pia = signed_in(n1, "pia")
    answer = pia.ask(
        f"<enable xmlns='urn:xmpp:push:0' jid='{DOMAIN}' node='{DEVICE}'>"
        "<x xmlns='jabber:x:data' type='submit'><field var='FORM_TYPE'><value>"
        "http://jabber.org/protocol/pubsub#publish-options</value></field>"
        "<field var='app'><value>ios</value></field></x></enable>",
        "set",
    )
    expect(answer.get("type") == "result", "push is not enabled")
    pia.leave()
    return wires


def use_every_feature(node):
    """Returns a client, which keeps the gateways and the calendar in use."""
    alice = signed_in(node, "alice")
    for to in (bare("pat"), bare("pia"), "someone@other.test"):
        alice.message(to, "hello")
    node.ctl("backup", "run", "--no-wait", may_fail=True)
    for command in (("ldap", "sync", "corp"), ("telephony", "sync", "t1"), ("check",)):
        node.ctl(*command, may_fail=True)
    return alice


@with_site
def an_isolated_copy_contacts_nothing(site):
    """The same backups without --isolated show that each tripwire works."""
    n1, p1 = site.peered()
    t1, t2 = (ils_site.name_cluster(site.node(name, Telephony).start()) for name in ("t1", "t2"))
    ils_site.join(t1, "hub")
    ils_site.join(t2, "spoke", t1)
    ils_site.wait_up_to_date(t1, t2)
    add_app_user(t1, "axl", "axl")
    n1.ctl("telephony", "add", "t1", "--address", t1.address, "--axl-user", "axl",
           "--axl-password-stdin", "--ca-certificate", n1.pki / "ca.pem",
           stdin=PASSWORD.format("axl"))  # fmt: skip
    wires = add_outside_systems(site, n1)
    central, spoke = back_up(n1), back_up(t2)
    for node in (n1, p1, t1, t2):
        node.stop()
    for name, node, port in (("original", n1, 7500), ("peer", p1, 7400), ("ILS", t1, 7400),
                             ("key sync", t1, 8443)):  # fmt: skip
        wires[name] = Tripwire(site, port, node.address)
    for wire in wires.values():
        wire.count = 0

    copy, spoke_copy = site.node("copy"), site.node("spoke", Telephony)
    for node, backup in ((copy, central), (spoke_copy, spoke)):
        expect(restore(node, backup, "--isolated")["state"] == "isolated", node.name)
    use_every_feature(copy).leave()
    says(copy.ctl("cluster", "takeover", "--force", may_fail=True), REFUSED, "isolated")
    says(copy.ctl("ldap", "sync", "corp", may_fail=True), REFUSED, "isolated copy")
    copy.kill()
    nodes = [copy.start(), site.node("second").join(copy)]
    clients = [use_every_feature(node) for node in nodes]
    says(nodes[1].ctl("cluster", "status"), OK, "isolated copy")
    wait_for("link error", lambda: "isolated" in peers_of(copy)["p1"].get("error", ""))
    contacted = [name for name, wire in wires.items() if wire.count]
    expect(not contacted, "it has contacted", contacted)

    control = site.node("control")
    restore(control, central)
    restore(site.node("spoke2", Telephony), spoke)
    clients.append(use_every_feature(control))
    for name, wire in wires.items():
        wait_for(f"connection to {name}", lambda wire=wire: wire.count, LIMIT_S)
    for client in clients:
        client.leave()


if __name__ == "__main__":
    sys.exit(cases.main())
