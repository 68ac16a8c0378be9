# SPDX-License-Identifier: Apache-2.0
"""The push stage of workday.py: messages to users who are offline and have phones registered with
a stand-in for APNs."""

import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from messages.push_providers import KEY_ID, TEAM, TOPIC, Providers
from occupant import create, entered, form, say
from server import DOMAIN
from wire import signed_in

USERS, DEVICES = 100, 10  # in the room, and of each
DIRECT_COUNT, ROOM_COUNT = 200, 5
LIMIT_S = 60


def register(wire: Any, token: str) -> None:
    options = form({"FORM_TYPE": "http://jabber.org/protocol/pubsub#publish-options", "app": "ios"})
    wire.ask(
        f"<enable xmlns='urn:xmpp:push:0' jid='{DOMAIN}' node='{token}'>{options}</enable>", "set"
    )


def measure(
    cluster: Any, providers: Any, send: Callable[[int], object], count: int, pushes: int
) -> tuple[float, float]:
    """The median time in ms until a message's last notification, and the CPU of a message in µs."""

    def accepted() -> int:
        return sum(map(len, list(providers.accepted.values())))

    times, cpu_us = [], cluster.cpu_us()
    for number in range(count):
        wanted, began = accepted() + pushes, time.monotonic()
        send(number)
        while accepted() < wanted:
            if time.monotonic() - began > LIMIT_S:
                raise TimeoutError(f"{wanted - accepted()} notifications are missing")
            time.sleep(0.001)
        times.append(1000 * (time.monotonic() - began))
    return sorted(times)[count // 2], (cluster.cpu_us() - cpu_us) / count


def run(cluster: Any) -> dict[str, float]:
    node = cluster.nodes[0]
    providers = Providers(node.pki)
    (node.folder / "key").write_text(providers.apns_key_file())
    node.ctl(
        *("push-app", "add", "ios", "--type", "apns", "--key-file", node.folder / "key"),
        *("--key-id", KEY_ID, "--team-id", TEAM, "--topic", TOPIC, "--url", providers.url),
        *("--ca-certificate", node.pki / "ca.pem"),
    )
    node.ctl("push", "update", "--enabled", "true")
    members, others = ([f"{kind}{i}" for i in range(USERS)] for kind in ("member", "other"))
    node.add_users("sender", *members, *others)
    sender = signed_in(node, "sender")
    room = create(sender)
    for number, name in enumerate(members + others):
        wire = signed_in(node, name, "phone")
        for device in range(DEVICES if name in members else 1):
            register(wire, f"{number:032x}{device:032x}")
        if name in members:
            entered(wire, room, name)
        wire.leave()
    figures = {}
    figures["push_direct_p50_ms"], figures["push_direct_cpu_us"] = measure(
        cluster,
        providers,
        lambda number: sender.message(f"{others[number % USERS]}@{DOMAIN}", "Are you there?"),
        DIRECT_COUNT,
        1,
    )
    figures["push_room_p50_ms"], figures["push_room_cpu_us"] = measure(
        cluster, providers, lambda _: say(sender, room, "Good morning"), ROOM_COUNT, USERS * DEVICES
    )
    return figures
