# SPDX-License-Identifier: Apache-2.0
"""A peer cluster made of grpcio. Its CA and certificate are in a folder of the server,
under the peer's name."""

import functools
import re
import subprocess
import tempfile

import grpc
from cases import wait_for
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory
from server import DOMAIN, ROOT, make_authority, make_certificate

SERVICE = "/presenced.peering.v1.PeeringService/"
CROCKFORD = "0123456789abcdefghjkmnpqrstvwxyz"


@functools.cache
def descriptors():
    pool = descriptor_pool.DescriptorPool()
    with tempfile.NamedTemporaryFile() as out:
        command = [
            "protoc",
            f"-o{out.name}",
            "--include_imports",
            "-I.",
            "-I/usr/include",
        ]
        subprocess.run(
            [*command, "presenced/peering/v1/peering.proto"],
            cwd=ROOT / "proto/rpc",
            check=True,
        )
        for file in descriptor_pb2.FileDescriptorSet.FromString(out.read()).file:
            pool.Add(file)
    return pool


def make_identity(server, name="stock"):
    make_authority(server.folder / name)
    make_certificate(
        server.folder / name,
        "own",
        f"/CN={name}/OU=admin",
        "extendedKeyUsage=clientAuth",
    )


def message_type(name):
    return message_factory.GetMessageClass(
        descriptors().FindMessageTypeByName(f"presenced.peering.v1.{name}")
    )


def secret_of(token):
    bits = "".join(f"{CROCKFORD.index(letter):05b}" for letter in token.lower()[3:])
    return int(bits[256:384], 2).to_bytes(16, "big")


def server_ca(server, port):
    """The last certificate of the port's chain."""
    command = [
        "openssl",
        "s_client",
        "-showcerts",
        "-connect",
        f"{server.address}:{port}",
    ]
    text = subprocess.run(command, input=b"", capture_output=True, check=False).stdout
    found = re.findall(rb"-----BEGIN CERT.*?END CERTIFICATE-----\n", text, re.DOTALL)
    return found[-1] if found else None


def channel(server, has_certificate=True, port=7400, ca=None, name="stock"):
    own = [(server.folder / name / n).read_bytes() for n in ("own.key", "own.pem")]
    credentials = grpc.ssl_channel_credentials(
        ca or wait_for("open port", lambda: server_ca(server, port)),
        *(own if has_certificate else ()),
    )
    options = [("grpc.enable_http_proxy", 0), ("grpc.use_local_subchannel_pool", 1)]
    return grpc.secure_channel(f"{server.address}:{port}", credentials, options)


def call(line, path, request):
    """The packed reply, or the status code."""
    try:
        return line.unary_unary(path)(
            request.SerializeToString() if request else b"", timeout=60
        )
    except grpc.RpcError as error:
        return error.code()


def join(server, token, version=1, name="stock"):
    cluster = {
        "name": name,
        "authority": (server.folder / name / "ca.pem").read_text(),
        "domains": [DOMAIN],
    }
    request = message_type("JoinRequest")(
        version=version, secret=secret_of(token), cluster=cluster
    )
    return call(channel(server, False, name=name), SERVICE + "Join", request)
