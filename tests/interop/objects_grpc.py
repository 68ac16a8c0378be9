#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""grpcio against the generic methods of configuration objects (object.proto)."""
import pathlib
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
import grpc
from cases import case, expect
from google.protobuf import descriptor_pb2, descriptor_pool
from google.protobuf.message_factory import GetMessageClass
from server import ROOT, Server, make_certificate

CODE = grpc.StatusCode
POOL = descriptor_pool.DescriptorPool()
servers, services, channels = [], [], {}


def start():
    servers.append(Server().start())
    root = ROOT / "proto/rpc"
    with tempfile.NamedTemporaryFile() as out:
        subprocess.run(["protoc", f"--descriptor_set_out={out.name}", "--include_imports", "-I.",
                        *(p.relative_to(root) for p in root.glob("presenced/admin/v1/*.proto"))],
                       cwd=root, check=True)
        for file in descriptor_pb2.FileDescriptorSet.FromString(out.read()).file:
            POOL.Add(file)
            services.extend(service.name for service in file.service)


def channel(role):
    if not servers:
        start()
    if role not in channels:
        pki = servers[0].pki
        make_certificate(pki, role, f"/CN=test/OU={role}", "extendedKeyUsage=clientAuth")
        credentials = grpc.ssl_channel_credentials(
            *((pki / name).read_bytes() for name in ("ca.pem", f"{role}.key", f"{role}.pem")))
        channels[role] = grpc.secure_channel(f"{servers[0].address}:9443", credentials,
                                             [("grpc.enable_http_proxy", 0)])
    return channels[role]


def call(service, method, role="admin", **fields):
    """The reply, or the status code."""
    line = channel(role)
    described = POOL.FindServiceByName(f"presenced.admin.v1.{service}").FindMethodByName(method)
    request = GetMessageClass(described.input_type)(**fields)
    try:
        reply = line.unary_unary(f"/presenced.admin.v1.{service}/{method}")(
            request.SerializeToString(), timeout=60)
    except grpc.RpcError as error:
        return error.code()
    return GetMessageClass(described.output_type).FromString(reply)


def user(method, **fields):
    return call("EndUserService", method, **fields)


def create_user(name, role="admin", **values):
    """A request without `fields` is ambiguous."""
    return user("Create", role=role, name=name, object=values, fields=[*values] or ["title"])


@case
def create_applies_defaults_to_fields_not_named():
    expect(user("Create", object={"name": "plain"}) == CODE.INVALID_ARGUMENT)
    plain = user("Create", object={"name": "plain"}, fields=["im_enabled"])
    expect(not plain.im_enabled and plain.address == "plain@im.test" and plain.uuid, plain)
    masked = user("Create", name="masked", object={"title": "x", "password": "4 owls fly"},
                  fields=["title", "password"])
    expect(masked.im_enabled and masked.title == "x" and not masked.password, masked)
    expect(create_user("MASKED") == CODE.ALREADY_EXISTS)
    expect(create_user("") == CODE.INVALID_ARGUMENT)


@case
def update_changes_the_named_fields_and_checks_the_version():
    first = create_user("una", title="a", department="d")
    second = user("Update", name="una", object={"title": "b", "version": first.version},
                  fields=["title"])
    expect((second.title, second.department, second.uuid) == ("b", "d", first.uuid), second)
    expect(user("Update", name="una", object={"version": first.version}, fields=["title"]) ==
           CODE.ABORTED)
    for fields in ([], ["ldap_id"], ["uuid"], ["nonsense"]):
        expect(user("Update", name="una", fields=fields) == CODE.INVALID_ARGUMENT, fields)


@case
def concurrent_updates_lose_nothing():
    create_user("busy")
    fields = ("title", "department", "first_name", "last_name")
    with ThreadPoolExecutor(len(fields)) as pool:
        list(pool.map(lambda f: user("Update", name="busy", object={f: f}, fields=[f]), fields))
    busy = user("Get", name="busy")
    expect(all(getattr(busy, field) == field for field in fields), busy)


@case
def lists_come_in_pages():
    names = [f"Template {n}" for n in range(5)]
    for name in names:
        call("FeatureGroupTemplateService", "Create", name=name, fields=["description"])
    found, token = [], ""
    for _ in range(3):
        page = call("FeatureGroupTemplateService", "List", page_size=2, page_token=token)
        found, token = found + [o.name for o in page.objects], page.next_page_token
    expect(found == names and not token, found, token)


@case
def roles_are_enforced():
    create_user("boss")
    servers[0].ctl("user", "role", "boss", "admin")
    expect(create_user("v", "viewer") == CODE.PERMISSION_DENIED)
    expect(create_user("h", "helpdesk").name == "h")
    expect(user("Delete", role="helpdesk", name="h") == CODE.PERMISSION_DENIED)
    expect(user("Update", role="operator", name="boss", object={"password": "mine"},
                fields=["password"]) == CODE.PERMISSION_DENIED)
    expect(call("AppUserService", "Create", "operator", name="a") == CODE.PERMISSION_DENIED)
    expect(user("Delete", role="operator", name="h").name == "h")


@case
def every_declared_object_method_is_served():
    channel("admin")
    tried = 0
    for service in services:
        methods = POOL.FindServiceByName(f"presenced.admin.v1.{service}").methods_by_name
        if "Get" in methods and methods["Get"].input_type.name == "ObjectRequest":
            for method in methods:
                tried += 1
                expect(call(service, method) != CODE.UNIMPLEMENTED, service, method)
    expect(tried >= 50, tried)


if __name__ == "__main__":
    sys.exit(cases.main(lambda: [server.close() for server in servers]))
