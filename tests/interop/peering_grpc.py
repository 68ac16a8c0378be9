#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""grpcio as a peer cluster, written from peering.proto and docs/deploy/peering.md
alone."""

import functools
import hashlib
import itertools
import pathlib
import queue
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
import grpc
from cases import case, expect
from peering.peers import peers_of
from peering.stock_peer import SERVICE, call, channel, join, make_identity, message_type, server_ca
from people import bare, bodies, presence_of, roster, sync
from server import DOMAIN, Server
from wire import signed_in

CODE = grpc.StatusCode
positions = itertools.count(1)
servers = []


def deliver(*frames, has_certificate=True):
    """The last acknowledgement of a stream of frames (fields, or bytes), or the status code."""
    packed = [
        f
        if isinstance(f, bytes)
        else message_type("Frame")(**{"version": 1, **f}).SerializeToString()
        for f in frames
    ]
    try:
        line = channel(servers[0], has_certificate)
        acks = list(line.stream_stream(SERVICE + "Deliver")(iter(packed), timeout=60))
    except grpc.RpcError as error:
        return error.code()
    return message_type("Ack").FromString(acks[-1])


def chat(text, sender="zed", body=None):
    stanza = {
        "from": f"{bare(sender)}/r",
        "to": bare("alice"),
        "kind": 1,
        "is_archived": True,
        "body": (body or f"<body>{text}</body>").encode(),
    }
    return {"position": next(positions), "stanza": stanza}


@functools.cache
def node():
    servers.append(Server().start())
    server = servers[0]
    server.add_users("alice", "bob")
    make_identity(server)
    info = message_type("ClusterInfo").FromString(
        join(server, server.ctl("peer", "token").stdout.strip())
    )
    expect(DOMAIN in info.domains, info)
    entries = [{"address": bare(name)} for name in ("zed", "bob")]
    deliver(
        {"items": [{"position": next(positions), "directory": {"entries": entries}}]}
    )
    return server


def close():
    for server in servers:
        server.close()


@case
def a_token_admits_a_stock_client():
    server = node()
    expect(peers_of(server)["stock"]["userCount"] == 2)
    info = message_type("ClusterInfo").FromString(
        call(channel(server), SERVICE + "Describe", None)
    )
    expect(info.authority.encode() == server_ca(server, 7400), info)
    expect(join(server, "pj1" + "0" * 84) == CODE.PERMISSION_DENIED)
    expect(
        join(server, server.ctl("peer", "token").stdout.strip(), 2)
        == CODE.FAILED_PRECONDITION
    )
    expect(
        call(channel(server, False), SERVICE + "Describe", None) == CODE.UNAUTHENTICATED
    )
    expect(deliver({}, has_certificate=False) == CODE.UNAUTHENTICATED)


@case
def a_peer_certificate_opens_no_other_port():
    server = node()
    admin = channel(server, port=9443, ca=(server.pki / "ca.pem").read_bytes())
    for line, path in (
        (admin, "/presenced.admin.v1.PeerService/List"),
        (channel(server, port=7500), "/presenced.link.v1.LinkService/Greet"),
    ):
        answer = call(line, path, None)
        expect(answer in (CODE.UNAUTHENTICATED, CODE.UNAVAILABLE), path, answer)
    expect(
        call(channel(server), "/presenced.admin.v1.PeerService/List", None)
        == CODE.UNIMPLEMENTED
    )


@case
def a_repeated_item_takes_effect_once():
    alice = signed_in(node(), "alice")
    items = [chat("one"), chat("two"), chat("three")]
    deliver({"items": items[:2]})
    ack = deliver({"items": items[:1]}, {"items": items[1:]})
    expect(
        (ack.frames, ack.position, ack.refused) == (2, items[-1]["position"], 0), ack
    )
    seen = []
    alice.until(lambda e: seen.append(e) or "three" in bodies(seen))
    expect(bodies(seen) == ["one", "two", "three"], bodies(seen))
    alice.leave()


@case
def a_peer_speaks_only_for_its_own_users():
    alice = signed_in(node(), "alice")
    refused = [
        chat("a local user", sender="bob"),
        chat("nobody", sender="stranger"),
        chat("", body="</message><message from='bob@im.test'><body>injected</body>"),
        chat("", body="<body>open"),
        chat("unprepared", sender="ZED"),
        {"presence": {"from": f"{bare('bob')}/r", "to": [bare("alice")]}},
        {
            "position": next(positions),
            "move": {"kind": "CONTACT", "user": bare("alice"), "contact": bare("zed")},
        },
        {
            "position": next(positions),
            "room_update": {"room": f"r@conference.{DOMAIN}"},
        },
    ]
    shown = {"presence": {"from": f"{bare('zed')}/r", "to": [bare("alice")]}}
    ack = deliver({"items": [*refused, shown]})
    expect(ack.refused == len(refused), ack)
    seen = []
    alice.until(lambda e: seen.append(e) or e.get("from") == f"{bare('zed')}/r")
    expect(len(seen + sync(alice)) == 1, [e.attrib for e in seen])
    alice.leave()


@case
def a_bad_comparison_changes_nothing_and_is_reported():
    def compare(run, *steps):
        steps = [{"is_first": True}, *steps]
        items = [
            {"position": next(positions), "comparison": {"run": run, **step}} for step in steps
        ]
        deliver({"items": items})
        return peers_of(node())["stock"].get("fault", "")

    def listed(*names):
        return [{"key": "".join(f"{bare(name)}\0" for name in names).encode(), "hash": 2}]

    item = listed("zed")[0]
    digest = hashlib.sha256(item["key"] + item["hash"].to_bytes(8, "big")).digest()
    good = {"step": "LIST", "compared": [item], "digest": int.from_bytes(digest[:8], "big")}
    grant = {"step": "REPAIR", "kind": "SUBSCRIPTIONS", "compared": listed("yan", "alice")}
    rows = [
        (good, ""),
        ({**good, "digest": 1}, "a digest that does not match its items"),
        ({"kind": 99}, "an invalid or unknown item"),
        (grant, "a subscription that is not its user's"),
    ]
    for run, (step, fault) in enumerate(rows, 1):
        expect(compare(run, step) == fault, step, peers_of(node()))
    alice = signed_in(node(), "alice")
    expect(roster(alice) == {} and peers_of(node())["stock"]["userCount"] == 2)
    alice.leave()
    expect(fault in node().ctl("check", "peers", may_fail=True).stdout)


@case
def a_bad_frame_ends_only_its_stream():
    alice = signed_in(node(), "alice")
    frames = queue.SimpleQueue()
    acks = channel(node()).stream_stream(SERVICE + "Deliver")(
        iter(frames.get, None), timeout=120
    )
    expect(deliver(b"\xff\xff\xff") == CODE.INVALID_ARGUMENT)
    expect(deliver(bytes((2 << 20) + 1)) == CODE.RESOURCE_EXHAUSTED)
    expect(deliver({"version": 2}) == CODE.FAILED_PRECONDITION)
    expect(deliver({"cluster": {"authority": "none"}}) == CODE.INVALID_ARGUMENT)
    shown = {"presence": {"from": f"{bare('zed')}/later", "to": [bare("alice")]}}
    frames.put(message_type("Frame")(version=1, items=[shown]).SerializeToString())
    expect(message_type("Ack").FromString(next(acks)).frames == 1)
    presence_of(alice, f"{bare('zed')}/later")
    node().ctl("peer", "remove", "stock", "--yes")
    frames.put(None)
    expect(deliver({}) == CODE.UNAUTHENTICATED)


if __name__ == "__main__":
    sys.exit(cases.main(close))
