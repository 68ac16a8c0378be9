# SPDX-License-Identifier: Apache-2.0
"""Bursts that other servers cause: a peer cluster, a PBX and a federated server."""

import contextlib
import signal
import time
from collections.abc import Callable
from typing import Any

import machine
from accounts import DOMAIN, keys_file, portable
from nodes import EXTRA, SETTINGS
from peering.federated import CallingServer, certify
from peering.peers import peer, peers_of
from server import Server
from sip.sip_site import metric
from sipp_load import PIDF, SOURCE, Sipp, request
from workday_bursts import Crowd, Figures, watched

PEER_SHARE = 78  # of each group of 101 contacts; the others are local
SIP_CONCURRENT = 500
PARTNER, ROOM_OCCUPANTS, ROOM_VISITORS = "partner.test", 5000, 5
QUIET_S, LIMIT_S = 2, 600


def presence_count(cluster: Any) -> float:
    series = 'stanzas_total{kind="presence",dir="out"}'
    return float(sum(metric(node, series) for node in cluster.nodes))


def await_deliveries(cluster: Any, least: float) -> None:
    """Until the nodes have sent so many presence stanzas in all."""
    deadline = time.monotonic() + LIMIT_S
    while (count := presence_count(cluster)) < least:
        if time.monotonic() > deadline:
            raise machine.Failed(f"{least - count:.0f} presence stanzas are missing")
        time.sleep(0.5)


def measure(cluster: Any, bystanders: int, cause: Callable[[], object], least: int) -> Figures:
    """The burst has ended when the clients have got at least so many presence stanzas."""
    figures: Figures = {}
    machine.wait_quiet(30, 0.15)
    before = presence_count(cluster)
    with watched(cluster, bystanders, figures):
        begun = time.monotonic()
        cause()
        await_deliveries(cluster, before + least)
        figures["seconds"] = time.monotonic() - begun
    figures["faults"] = figures["bystander_faults"]
    print("#", *(f"{name}={value:.4g}" for name, value in figures.items()), flush=True)
    return figures


def pbx(crowd: Crowd, group: int) -> Figures:
    """A trunk publishes a call for the line of every client."""
    cluster, user = crowd.cluster, f"u[field0]@{DOMAIN}"
    node = cluster.nodes[0]
    node.ctl("acl", "add", SOURCE)
    body = PIDF.format(user=user, number=0, activity="<rpid:on-the-phone/>")
    headers = "Expires: 3600\nContent-Type: application/pidf+xml"
    steps = [request("PUBLISH", user, user, 1, headers, body), '<recv response="200"/>']
    lines = node.folder / "lines.csv"
    lines.write_text("SEQUENTIAL\n" + "".join(f"{n}\n" for n in range(crowd.users)))

    def publish() -> None:
        Sipp(node.address, steps, crowd.users, SIP_CONCURRENT, extra=("-inf", lines)).wait()

    return measure(cluster, crowd.users, publish, crowd.users * group)


def federated_room(crowd: Crowd) -> Figures:
    """Another server sends the occupant list of a large room to several clients."""
    cluster = crowd.cluster
    node = cluster.nodes[0]
    certify(node.pki, PARTNER, PARTNER)
    node.ctl("setting", "set", "federation.ca_file", node.pki / "ca.pem")
    node.ctl("setting", "set", "federation.enabled", "true")
    occupant = (
        "<presence from='town-hall@{partner}/guest{number}' to='u{user}@{domain}/r0'>"
        "<x xmlns='http://jabber.org/protocol/muc#user'>"
        "<item affiliation='none' role='participant'/></x></presence>"
    )
    lists = "".join(
        occupant.format(partner=PARTNER, number=number, user=user, domain=DOMAIN)
        for user in range(ROOM_VISITORS)
        for number in range(ROOM_OCCUPANTS)
    )
    time.sleep(QUIET_S)  # the node opens its ports
    partner = CallingServer(node, node.pki, PARTNER, PARTNER)
    with partner.socket:
        if not partner.authenticate(PARTNER):
            raise machine.Failed("the partner's stream was refused")
        partner.socket.settimeout(LIMIT_S)
        count = ROOM_VISITORS * ROOM_OCCUPANTS
        return measure(cluster, crowd.users, lambda: partner.send(lists), count)


def add_accounts(node: Any, numbers: list[int], group: int) -> None:
    file = node.folder / "accounts.xml"
    for first in range(0, len(numbers), 500):
        file.write_text(portable(numbers[first : first + 500], group))
        node.ctl("user", "import", file, "--format", "xep0227")


def peer_link(cluster: Any, remote_users: int, group: int) -> dict[str, Figures]:
    """The link to a peer fails and returns. The cluster has only the bystanders' group so far."""
    local_share, groups = group - PEER_SHARE, -(-remote_users // PEER_SHARE)
    numbers, node = range(group, (groups + 1) * group), cluster.nodes[0]
    homes = "".join(str(n % 3) for n in range(local_share)) + "3" * PEER_SHARE
    (cluster.load.place.folder / "presenced.keys").write_text(keys_file(numbers.stop))
    with contextlib.closing(Server(name="peer", pki=node.pki, extra=EXTRA)) as other:
        other.build = node.build
        other.start()
        for name, value in SETTINGS.items():
            other.ctl("setting", "set", name, value)
        add_accounts(node, [n for n in numbers if n % group < local_share], group)
        add_accounts(other, [n for n in numbers if n % group >= local_share], group)
        peer(node, other)
        load = {"first": group, "address": f"{cluster.address},{other.address}", "homes": homes}
        with contextlib.closing(Crowd(cluster, len(numbers), group, rooms=0, **load)) as crowd:
            crowd.ask("prepare")
            crowd.ask("login 0")
            count = groups * local_share * PEER_SHARE
            lost = measure(cluster, 0, lambda: other.process.send_signal(signal.SIGSTOP), count)
            if peers_of(node)[other.name]["state"] == "up":
                raise machine.Failed("the link is still up")
            figures = measure(cluster, 0, lambda: other.process.send_signal(signal.SIGCONT), count)
            figures["faults"] += crowd.ask("settle")["wrong"]
            return {"outage": lost, "peer": figures}
