#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""grpcio as a caller of a hub's ILS port, written from ils.proto and
docs/deploy/ils.md."""

import contextlib
import functools
import pathlib
import subprocess
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
import grpc
from cases import case, expect
from google.protobuf import descriptor_pb2, descriptor_pool
from google.protobuf.message_factory import GetMessageClass
from server import ROOT, make_certificate
from telephony.ils_site import add_user, clusters, join, name_cluster
from telephony.provisioning import Telephony

CODE = grpc.StatusCode
POOL = descriptor_pool.DescriptorPool()
METHODS = {
    "Hello": ("IlsHello", "IlsHello"),
    "Watch": ("IlsWatchRequest", "IlsSnapshot"),
    "Fetch": ("IlsFetchRequest", "IlsPages"),
}
started = contextlib.ExitStack()


@functools.cache
def hub():
    node = name_cluster(started.enter_context(contextlib.closing(Telephony("hub"))).start())
    join(node, "hub", None, "--use-tls", "--ca-certificate", node.pki / "ca.pem", password=None)
    make_certificate(node.pki, "stock", "/CN=stock", "extendedKeyUsage=serverAuth")
    with tempfile.NamedTemporaryFile() as out:
        command = ["protoc", f"-o{out.name}", "--include_imports", "-I.", "-I/usr/include"]
        subprocess.run(
            [*command, "presenced/peering/v1/ils.proto"], cwd=ROOT / "proto/rpc", check=True
        )
        for file in descriptor_pb2.FileDescriptorSet.FromString(out.read()).file:
            POOL.Add(file)
    return node


def connect(has_certificate=True):
    own = [(hub().pki / f"stock.{suffix}").read_bytes() for suffix in ("key", "pem")]
    credentials = grpc.ssl_channel_credentials(
        (hub().pki / "ca.pem").read_bytes(), *(own if has_certificate else ())
    )
    options = [("grpc.enable_http_proxy", 0), ("grpc.use_local_subchannel_pool", 1)]
    return grpc.secure_channel(f"{hub().address}:7400", credentials, options)


def call(channel, method, **fields):
    """The answer, or the status code."""
    request, answer = (
        GetMessageClass(POOL.FindMessageTypeByName(f"presenced.peering.v1.{name}"))
        for name in METHODS[method]
    )
    send = channel.unary_unary(f"/presenced.peering.v1.IlsService/{method}")
    try:
        return answer.FromString(send(request(**fields).SerializeToString(), timeout=60))
    except grpc.RpcError as error:
        return error.code()


def hello(channel, version=1, **changes):
    member = {"cluster_id": "stock", "instance": "1", "role": "spoke", "serial": 1, **changes}
    return call(channel, "Hello", version=version, member=member, uses_tls=True, is_join=True)


@case
def nothing_is_served_without_a_valid_hello():
    for has_certificate, changes in (
        (False, {}),
        (True, {"version": 2}),
        (True, {"cluster_id": "StandAloneCluster"}),
        (True, {"cluster_id": "a/b"}),
        (True, {"role": "root"}),
        (True, {"digests": [1]}),
        (True, {"endpoints": [{"host": "two words"}]}),
    ):
        with connect(has_certificate) as channel:
            expect(hello(channel, **changes) == CODE.UNAUTHENTICATED, changes)
            expect(call(channel, "Watch") == CODE.UNAUTHENTICATED)
            expect(call(channel, "Fetch", cluster_id="hub", pages=[0]) == CODE.UNAUTHENTICATED)
            expect(hello(channel) == CODE.UNAUTHENTICATED, "a second attempt")
    expect(list(clusters(hub())) == ["hub"])


@case
def a_spoke_registers_reads_the_directory_and_leaves():
    with connect() as channel:
        expect(hello(channel).member.cluster_id == "hub")
        expect(clusters(hub())["stock"]["hub"] == "hub")
        snapshot = call(channel, "Watch")
        add_user(hub(), "Erin")
        while not any((own := snapshot.clusters[0].member).digests):
            snapshot = call(channel, "Watch", digest=snapshot.digest, wait_seconds=600)
        expect(own.keys == "" and own.user_count == 1, own)
        numbers = [n for n, digest in enumerate(own.digests) if digest]
        pages = call(channel, "Fetch", cluster_id="hub", pages=numbers).pages
        expect([page.entries for page in pages] == ["\nuerin\tErin"], pages)
        expect(call(channel, "Fetch", cluster_id="hub", pages=range(257)) == CODE.INVALID_ARGUMENT)
    with connect() as channel:
        expect(hello(channel, instance="2") == CODE.FAILED_PRECONDITION)
    with connect() as channel:
        hello(channel, role="standalone")
    expect(list(clusters(hub())) == ["hub"])


if __name__ == "__main__":
    sys.exit(cases.main(started.close))
