#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""ILS between telephony clusters, and a central cluster that learns them from a hub."""

import concurrent.futures
import contextlib
import functools
import pathlib
import socket
import sys
import types

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
from cases import case, expect, wait_for
from console.console_page import act
from login import tokens
from server import PASSWORD, Server, free_address, make_certificate
from telephony.ils_site import (ILS_PASSWORD, LIMIT_S, add_user, clusters, expect_refusal, home_of,
                                join, name_cluster, update, wait_home, wait_up_to_date)
from telephony.provisioning import Telephony, add_app_user, ctl_json, findings, uds_url, web_session
from web.browser import Browser
from wire import stream_error

started = contextlib.ExitStack()
HOMES = {"hub1": "erin", "hub2": "frank", "spoke1": "gina", "spoke2": "hank"}


def new_cluster(stack, name, pki=None):
    return ready(stack.enter_context(contextlib.closing(Telephony(name, pki=pki))))


def ready(node):
    node.start().insist("setting", "set", "auth.trusted_networks", "127.0.0.0/8")
    return name_cluster(node)


@functools.cache
def site():
    """Two hubs with a spoke and one user each. The central cluster n1 knows only hub1."""
    central = started.enter_context(contextlib.closing(Server()))
    nodes = [
        started.enter_context(contextlib.closing(Telephony(name, pki=central.pki)))
        for name in HOMES
    ]

    def prepare(node):
        user = HOMES[ready(node).name]
        add_user(node, user, "--im-enabled=false", "--mail", f"{user}@mail.example")
        tokens.enable(node)

    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(prepare, nodes))
    s = types.SimpleNamespace(central=central.start(), nodes=nodes, **{n.name: n for n in nodes})
    central.add_users(*HOMES.values())
    join(s.hub1, "hub")
    join(s.spoke1, "spoke", s.hub1)
    join(s.hub2, "hub", s.hub1)
    join(s.spoke2, "spoke", s.hub2)
    wait_up_to_date(*nodes)
    add_entry(central, s.hub1)
    wait_learned(central, *HOMES)
    return s


@functools.cache
def newcomer():
    """A standalone cluster."""
    return new_cluster(started, "extra", site().central.pki)


def add_entry(central, node):
    add_app_user(node, "axl", "axl-read-only")
    central.ctl(
        *("telephony", "add", node.name, "--address", node.address, "--axl-user", "axl"),
        *("--ca-certificate", central.pki / "ca.pem", "--axl-password-stdin"),
        stdin=PASSWORD.format("axl"),
    )


def entries(central):
    return {e["name"]: e for e in ctl_json(central, "telephony", "list")["objects"]}


def wait_learned(central, *names):
    def synchronized():
        central.ctl("telephony", "sync", names[0], may_fail=True)
        statuses = {name: entry["status"] for name, entry in entries(central).items()}
        return statuses == dict.fromkeys(names, "Synchronized")

    wait_for(f"keys of {names}", synchronized, LIMIT_S)


def logs_in(s, asked, user):
    """A client's login: the home cluster from one UDS server, a token there, XMPP at n1."""
    address, _ = home_of(asked, username=user)
    (home,) = (node for node in s.nodes if node.address == address)
    token = tokens.get_tokens(home, user)["access_token"]
    return tokens.attempt(s.central, tokens.oauthbearer(token)) == "success"


def metric(node, line):
    with web_session(node) as session:
        return line in session.get(f"https://{node.address}:9443/metrics", timeout=60).text


@case
def t10_cluster_ids():
    s, node = site(), newcomer()
    for cluster_id, role, words in (
        ("StandAloneCluster", "hub", "still StandAloneCluster"),
        ("two words", "hub", "only letters"),
        ("hub1", "spoke", "has the cluster ID hub1"),
        ("SPOKE2", "spoke", "has the cluster ID spoke2"),
        ("hub2", "hub", "has the cluster ID hub2"),
    ):
        node.ctl("setting", "set", "cluster.id", cluster_id)
        expect_refusal(join(node, role, s.hub1, may_fail=True), words)
        expect(clusters(node) == {})
    node.ctl("setting", "set", "cluster.id", "StandAloneCluster")
    expect("StandAloneCluster" in node.ctl("ils", "status").stdout)
    name_cluster(node)
    expect_refusal(
        s.spoke1.ctl("setting", "set", "cluster.id", "other", may_fail=True), "while ILS is active"
    )
    expect(set(clusters(s.hub1)) == set(HOMES))


@case
def t11_topology():
    s, node = site(), newcomer()
    expect_refusal(join(node, "spoke", may_fail=True), "set up a hub first")
    no_hub = ("--role", "spoke", "--registration-server", free_address())
    expect_refusal(update(node, *no_hub, may_fail=True), "connection refused")
    expect_refusal(join(node, "spoke", s.spoke1, may_fail=True), "spoke1 is a spoke")
    expect_refusal(join(s.hub1, "hub", s.hub1, may_fail=True), "cannot register at itself")
    expect_refusal(join(s.hub2, "spoke", s.hub1, may_fail=True), "hub of the spoke spoke2")
    with socket.create_server((node.address, 7400)):
        expect_refusal(join(node, "hub", may_fail=True), "port 7400, which is taken")
    wait_up_to_date(*s.nodes)
    for asked in s.nodes:
        hubs = {name: c.get("hub", "") for name, c in clusters(asked).items()}
        expect(hubs == {"hub1": "", "hub2": "", "spoke1": "hub1", "spoke2": "hub2"}, hubs)
        expect(findings(asked, "ils") == {})
    s.spoke1.ctl("ils", "sync")
    wait_up_to_date(*s.nodes)


@case
def t12_authentication():
    """The spoke's certificate is from another CA, which the hub trusts only in the end."""
    with contextlib.ExitStack() as stack:
        hub, spoke = new_cluster(stack, "hub"), new_cluster(stack, "spoke")
        ours, theirs, both = hub.pki / "ca.pem", spoke.pki / "ca.pem", hub.folder / "both.pem"
        both.write_text(ours.read_text() + theirs.read_text())

        def methods(ca, password):
            tls = ("--use-tls", "--ca-certificate", ca) if ca else ("--use-tls=false",)
            return *tls, *(() if password else ("--use-password=false",))

        def attempt(ca, password):
            options = methods(ca, password)
            return join(spoke, "spoke", hub, *options, password=password, may_fail=True)

        expect_refusal(join(hub, "hub", password=None, may_fail=True), "needs authentication")
        expect_refusal(join(hub, "hub", password="short", may_fail=True), "12 characters")
        wrong = "another long password"
        for hub_ca, hub_password, ca, password, words in (
            (None, ILS_PASSWORD, None, wrong, "password is wrong"),
            (None, ILS_PASSWORD, both, None, "password authentication is required, but TLS"),
            (ours, None, theirs, None, "its certificate is not trusted here"),
            (ours, None, both, None, "certificate is not trusted there"),
            (both, ILS_PASSWORD, both, None, "TLS and password authentication is required"),
            (both, ILS_PASSWORD, both, wrong, "password is wrong"),
        ):
            join(hub, "hub", None, *methods(hub_ca, hub_password), password=hub_password)
            expect_refusal(attempt(ca, password), words)
            expect(list(clusters(hub)) == ["hub"] and clusters(spoke) == {}, "a partial join")
        pinned = hub.folder / "pinned.pem"
        pinned.write_text("".join((n.pki / f"{n.name}.pem").read_text() for n in (hub, spoke)))
        for n, (ca, password) in enumerate(((both, ILS_PASSWORD), (pinned, None), (None, wrong))):
            join(hub, "hub", None, *methods(ca, password), password=password)
            done = attempt(ca, password)
            expect(done.returncode == 0, done.stderr)
            add_user(spoke, f"user{n}")
            wait_home(hub, spoke, username=f"user{n}")
        shown = hub.ctl("ils", "show", "-o", "json").stdout + hub.ctl("config", "export").stdout
        expect(wrong not in shown + hub.log.read_text())


@case
def t13_hub_down():
    s = site()
    s.hub1.kill()
    try:
        for asked in (s.spoke1, s.spoke2):
            wait_for("alarm", lambda a=asked: "ils.cluster" in findings(a, "ils"), LIMIT_S)
            expect(clusters(asked)["hub1"]["status"] == "Unreachable")
            expect(asked.ctl("ils", "status", may_fail=True).returncode == 4)
        expect("through hub1" in clusters(s.spoke1)["spoke2"]["reason"])
        gauge = 'presenced_ils_clusters{status="unreachable"} 3'
        wait_for("metric", lambda: metric(s.spoke1, gauge), LIMIT_S)
        s.central.ctl("telephony", "sync", "spoke1", may_fail=True)
        expect("Unreachable" in findings(s.central, "telephony")["telephony.status"])
        for user in ("frank", "gina", "hank"):
            expect(logs_in(s, s.spoke1, user), user)
        add_user(s.spoke2, "late")
    finally:
        s.hub1.start()
    wait_home(s.spoke1, s.spoke2, username="late")
    wait_up_to_date(*s.nodes)
    wait_learned(s.central, *HOMES)


@case
def t14_not_on_a_central_cluster():
    central = site().central
    central.ctl("setting", "set", "cluster.id", "central")
    expect_refusal(join(central, "hub", may_fail=True), "this is a central cluster")
    expect_refusal(join(central, "spoke", site().hub1, may_fail=True), "this is a central cluster")
    expect("central cluster" in central.ctl("ils", "status").stdout)


@case
def uds_finds_home_clusters():
    s = site()
    for asked in s.nodes:
        for home in s.nodes:
            user = HOMES[home.name]
            wait_home(asked, home, username=user)
            for query in (
                {"username": user.upper()},
                {"email": f"{user}@MAIL.example"},
                {"useridentifier": f"{user}@mail.example"},
            ):
                found = home_of(asked, **query)
                expect(found == (home.address, uds_url(home, f"user/{user}")), query, found)
    for query in ({"username": "han"}, {"email": "hank"}, {"username": "hank\thank"}):
        expect(home_of(s.spoke1, **query) is None, query)


@case
def uds_follows_changes():
    s = site()
    add_user(s.spoke2, "Ivy Ö", "--directory-uri", "ivy@uri.example")
    wait_home(s.spoke1, s.spoke2, username="ivy ö")
    wait_home(s.spoke1, s.spoke2, email="ivy@uri.example")
    s.spoke2.ctl("user", "update", "Ivy Ö", "--user-principal-name", "e17@corp.example")
    wait_home(s.hub1, s.spoke2, useridentifier="E17@corp.example")
    add_user(s.hub1, "Ivy Ö")
    s.spoke2.ctl("user", "update", "Ivy Ö", "--home-cluster=false")
    wait_home(s.spoke2, s.hub1, username="ivy ö")
    wait_home(s.spoke1, None, email="ivy@uri.example")
    s.spoke2.add_users("jon")  # an account without a directory entry
    wait_home(s.hub2, s.spoke2, username="jon")
    s.spoke2.ctl("user", "disable", "jon")
    wait_home(s.hub2, None, username="jon")


@case
def a_user_with_two_home_clusters_is_reported():
    s = site()
    add_user(s.spoke1, "twice", "--mail", "twice@mail.example")
    add_user(s.spoke2, "Twice")
    add_user(s.hub1, "ivy", "--directory-uri", "twice@mail.example")

    def reported(node):
        return sorted(
            f["seen"] for f in ctl_json(node, "check", "ils")["findings"] if f["id"] == "ils.home"
        )

    wanted = [
        "the mail address, directory URI or UPN twice@mail.example is at home in both hub1 and "
        "spoke1",
        "the user twice is at home in both spoke1 and spoke2",
    ]
    for node in (s.spoke1, s.hub2):
        wait_for("both findings", lambda node=node: reported(node) == wanted, LIMIT_S)
    s.spoke1.ctl("user", "update", "twice", "--home-cluster=false")
    for node in s.nodes:
        wait_for("no finding", lambda node=node: not reported(node), LIMIT_S)
    for node, name in ((s.spoke1, "twice"), (s.spoke2, "Twice"), (s.hub1, "ivy")):
        node.ctl("user", "remove", name, "--yes")
    wait_home(s.hub1, None, username="twice")


@case
def central_learns_clusters_and_keys():
    s = site()
    learned = entries(s.central)["spoke2"]
    expect((learned["learnedFrom"], learned["address"]) == ("hub1", s.spoke2.address), learned)
    expect(learned["servers"] == [s.spoke2.address], learned)
    for user in HOMES.values():
        expect(logs_in(s, s.hub1, user), user)
    s.spoke2.ctl("setting", "set", "web.public_url", "https://Login.im.test/")

    def public_url():
        s.central.ctl("telephony", "sync", "hub1")
        return entries(s.central)["spoke2"].get("publicUrl")

    expect(wait_for("the public URL", public_url, LIMIT_S) == "https://login.im.test")
    s.spoke2.ctl("oauth", "rotate")
    wait_for("login with the new key", lambda: logs_in(s, s.hub1, "hank"), LIMIT_S)
    expect(findings(s.central, "ils") == {})
    expect_refusal(
        s.central.ctl("telephony", "remove", "spoke1", "--yes", may_fail=True), "ILS hub hub1"
    )
    expect("spoke1" not in s.central.ctl("config", "export").stdout)
    records = [line.split() for line in s.central.ctl("dns").stdout.splitlines()]
    order = {r[7].split(".")[0]: r[4] for r in records if r and r[0].startswith("_cisco-uds")}
    expect(order == {"hub1": "10", "hub2": "20", "spoke1": "20", "spoke2": "20"}, order)


@case
def every_revocation_of_a_mass_departure_reaches_the_central_cluster():
    """From the hub that it asks, and from a spoke two hops behind it. The key document has the
    newest 500, and the users with a token are the first and the 600th of 1,200."""
    s = site()
    for node in (s.hub1, s.spoke2):
        names = [f"{node.name}-{number:04}" for number in range(1200)]
        holders = [names.pop(600), names.pop(0)]
        s.central.add_users(*holders)
        for cluster in (s.central, node):
            cluster.ctl("bulk", "insert", "-", stdin="\n".join(["USER ID", *names]))
        for name in holders:
            add_user(node, name, "--im-enabled=false")
        granted = [tokens.get_tokens(node, name)["access_token"] for name in holders]
        wires = [tokens.token_login(s.central, token) for token in granted]
        node.ctl("bulk", "update", "--where", f"name={node.name}-*", "--disabled")

        def are_refused(granted=granted):
            s.central.ctl("telephony", "sync", "hub1")
            results = {tokens.attempt(s.central, tokens.oauthbearer(token)) for token in granted}
            return results == {"not-authorized"}

        wait_for(f"the revocations of {node.name}", are_refused, LIMIT_S)
        for wire in wires:  # as for every user who has left
            expect(stream_error(wire) != "nothing", wire.jid)
    for node in s.nodes:
        expect(findings(node, "ils") == {}, node.name)


@case
def remote_clusters_without_ils():
    s, node = site(), newcomer()
    add_user(node, "kim")
    for asking, asked in ((s.hub1, node), (node, s.hub1)):
        asking.ctl(
            *("remotecluster", "add", asked.name, "--address", asked.address),
            *("--ca-certificate", node.pki / "ca.pem"),
        )
    node.ctl("remotecluster", "add", "down", "--address", free_address())
    expect(home_of(s.hub1, username="kim") == (node.address, uds_url(node, "user/kim")))
    wait_home(node, s.spoke2, email="hank@mail.example")
    answer = tokens.http(node, "GET", "/cucm-uds/clusterUser?username=nobody")
    expect(answer.status_code == 503 and "down is unreachable" in answer.text, answer.text)
    node.ctl("remotecluster", "remove", "down", "--yes")
    expect(home_of(node, username="nobody") is None)
    answer = tokens.http(s.hub1, "GET", "/cucm-uds/user/hank", auth=("hank@mail.example", "any"))
    expect(answer.status_code == 401 and s.spoke2.address in answer.text, answer.text)
    s.hub1.ctl("remotecluster", "update", "extra", "--uds=false")
    expect(home_of(s.hub1, username="kim") is None)


@case
def a_cluster_moves_and_leaves():
    s, node = site(), newcomer()
    add_user(node, "lee")
    s.central.add_users("lee")
    tokens.enable(node)
    exchange = tokens.oauthbearer(tokens.get_tokens(node, "lee")["access_token"])
    for role, hub in (("spoke", s.hub1), ("spoke", s.hub2), ("hub", s.hub2), ("spoke", s.hub1)):
        join(node, role, hub)
        wanted = (role, hub.name if role == "spoke" else "")
        for asked in s.nodes:

            def place(asked=asked):
                entry = clusters(asked).get("extra", {})
                return entry.get("role"), entry.get("hub", "")

            wait_for(f"{wanted} at {asked.name}", lambda p=place, w=wanted: p() == w, LIMIT_S)
        wait_up_to_date(*s.nodes, node)
        wait_home(s.spoke2, node, username="lee")
    wait_learned(s.central, *HOMES, "extra")
    expect(tokens.attempt(s.central, exchange) == "success")
    expect_refusal(s.hub1.ctl("ils", "remove", "extra", "--yes", may_fail=True), "is reachable")
    node.ctl("ils", "update", "--role", "standalone")
    wait_up_to_date(*s.nodes)
    wait_home(s.spoke2, None, username="lee")
    wait_learned(s.central, *HOMES)
    expect(tokens.attempt(s.central, exchange) != "success", "the keys outlive their cluster")


@case
def a_lost_hub_is_removed():
    s = site()
    with contextlib.ExitStack() as stack:
        hub, spoke = (new_cluster(stack, name, s.central.pki) for name in ("hub3", "spoke3"))
        add_user(spoke, "max")
        join(hub, "hub", s.hub2)
        join(spoke, "spoke", hub)
        wait_up_to_date(*s.nodes, hub, spoke)
        hub.kill()
        spoke.kill()
        for asked in (s.hub1, s.hub2):

            def removed(asked=asked):
                return asked.ctl("ils", "remove", "hub3", "--yes", may_fail=True).returncode == 0

            wait_for(f"removal at {asked.name}", removed, LIMIT_S)
    wait_up_to_date(*s.nodes)
    wait_home(s.spoke1, None, username="max")


@case
def central_checks_and_takes_over_entries():
    s = site()
    with contextlib.ExitStack() as stack:
        central = stack.enter_context(contextlib.closing(Server(name="c2", pki=s.central.pki)))
        add_entry(central.start(), s.spoke1)
        add_entry(central, newcomer())
        expect(set(findings(central, "ils")) == {"ils.hub", "ils.missing"})
        central.ctl("telephony", "remove", "extra", "--yes")
        add_entry(central, s.hub2)
        wait_learned(central, "hub2", "hub1", "spoke1", "spoke2")
        expect(not entries(central)["spoke1"].get("learnedFrom"))
        expect(findings(central, "ils") == {})
        central.ctl("telephony", "remove", "hub2", "--yes")
        expect(list(entries(central)) == ["spoke1"])
        sources = {key.get("telephonyCluster", "") for key in tokens.keys(central)}
        expect(sources <= {"", "spoke1"}, sources)


@case
def a_hub_survives_its_leader_and_a_spoke_changes_its_address():
    with contextlib.ExitStack() as stack:
        first = new_cluster(stack, "hub")
        others = [
            stack.enter_context(contextlib.closing(Telephony(name, pki=first.pki))).join(first)
            for name in ("second", "third")
        ]
        spoke = new_cluster(stack, "spoke", first.pki)
        join(first, "hub")
        join(spoke, "spoke", first)
        wait_for("three addresses", lambda: len(clusters(spoke)["hub"]["addresses"]) == 3, LIMIT_S)
        wait_for(
            "three voters",
            lambda: " standby " not in first.ctl("cluster", "status", may_fail=True).stdout,
            LIMIT_S,
        )
        first.kill()
        add_user(others[0], "nina")
        wait_home(spoke, others[0], username="nina")
        add_user(spoke, "omar")
        wait_home(others[1], spoke, username="omar")

        spoke.stop()
        address = free_address()
        make_certificate(spoke.pki, "spoke", "/CN=spoke", f"subjectAltName=IP:{address}")
        moved = "".join(f'  {key}:\n    address: "{address}"\n' for key in ("services", "peering"))
        spoke.write_config(f"kind: telephony\nlisteners:\n{moved}")
        spoke.start().address = address
        add_user(spoke, "pia")
        wait_home(others[1], spoke, username="pia")


@case
def the_console_joins_and_shows_a_network():
    with contextlib.ExitStack() as stack:
        hub = new_cluster(stack, "hub")
        spoke = new_cluster(stack, "spoke", hub.pki)
        join(hub, "hub")
        page = stack.enter_context(stack.enter_context(contextlib.closing(Browser())).open(spoke))
        page.go("ils")
        page.press("section[aria-label='ILS configuration']", "Edit")
        values = {"Role": "spoke", "Registration server": hub.address, "Use password": True}
        page.fill("dialog", {**values, "Password": ILS_PASSWORD})
        expect(not (problem := page.submit()), problem)
        page.see("section[aria-label='ILS clusters'] .badge.good", "Up to Date")
        expect(not (violations := page.axe()), violations)
        act(page, "main", "Sync")
        hub.kill()
        page.see("section[aria-label='ILS clusters'] .badge.bad", "Unreachable")
        spoke.ctl("ils", "update", "--role", "hub", "--registration-server", "")
        act(page, "section[aria-label='ILS clusters']", "Remove")
        page.gone(".badge.bad", "Unreachable")


if __name__ == "__main__":
    sys.exit(cases.main(started.close))
