#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The admin API over HTTP/JSON with curl and requests, and gRPC reflection with grpcio."""

import functools
import graphlib
import json
import pathlib
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import cases
import grpc
import requests
from cases import case, expect, wait_for
from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory
from server import DOMAIN, ROOT, Server, make_certificate

servers = []


@functools.cache
def node():
    servers.append(Server().start())
    make_certificate(servers[0].pki, "viewer", "/CN=test/OU=viewer", "extendedKeyUsage=clientAuth")
    return servers[0]


def call(verb, path, body=None, status=200, role="admin", **options):
    pki = node().pki
    session = requests.Session()
    session.trust_env = False
    response = session.request(
        verb,
        f"https://{node().address}:9443{path}",
        json=body,
        verify=pki / "ca.pem",
        timeout=60,
        cert=role and (pki / f"{role}.pem", pki / f"{role}.key"),
        **options,
    )
    if response.status_code != status:
        raise AssertionError(f"{verb} {path} gave {response.status_code} {response.text}")
    if status != 200:
        expect(
            response.headers["content-type"] == "application/problem+json"
            and response.json()["status"] == status,
            "not a problem document:",
            response.text,
        )
    return response


def curl(*arguments):
    return subprocess.run(
        ["curl", "-sS", "--unix-socket", f"{node().folder}/run/admin.sock", *arguments],
        capture_output=True,
        text=True,
        timeout=60,
        check=True,
    ).stdout


@case
def users_by_curl():
    dora = '{"user": "dora", "password": "4 owls fly"}'
    made = json.loads(curl("-d", dora, "http://localhost/v1/users"))
    expect(made["user"] == f"dora@{DOMAIN}", made)
    curl(
        "--http2-prior-knowledge",
        "-d",
        '{"is_disabled": true}',
        "http://localhost/v1/users/dora:setDisabled",
    )
    expect(call("GET", f"/v1/users/dora%40{DOMAIN}").json()["isDisabled"], "not disabled")
    listed = call("GET", "/v1/users?isDisabled=true&pageSize=5&consistent=true").json()
    expect([user["user"] for user in listed["users"]] == [f"dora@{DOMAIN}"], listed)
    call("DELETE", "/v1/users/dora")
    expect(call("GET", "/v1/users/dora", status=404).json()["code"] == "NOT_FOUND", "wrong code")


@case
def an_object_can_be_sent_back_as_it_was_read():
    app = {"name": "app", "password": "a rather long one", "roles": ["axl"]}
    made = call("POST", "/v1/appUsers", app)
    expect(
        "password" not in made.json() and made.headers["etag"] == f'"{made.json()["version"]}"',
        made.text,
        made.headers,
    )
    changed = call("PATCH", "/v1/appUsers/app", {**made.json(), "description": "<b>한</b>"}).json()
    expect(changed["description"] == "<b>한</b>" and changed["roles"] == ["axl"], changed)
    for stale in (
        {"body": {**made.json(), "description": "x"}},
        {"body": {"description": "x"}, "headers": {"If-Match": made.headers["etag"]}},
    ):
        problem = call("PATCH", "/v1/appUsers/app", status=409, **stale).json()
        expect("version" in problem["detail"], problem)
    expect(call("GET", "/v1/appUsers").json()["objects"] == [changed], "it was changed")


@case
def bad_input_is_named_and_changes_nothing():
    rows = [
        ("POST", "/v1/users", '{"user": "x", "password": hunter2}', 400, "line 1, column"),
        ("POST", "/v1/users", '{"user": "x", "user": "y"}', 400, "duplicate"),
        ("POST", "/v1/users", '{"user": "x", "colour": "y"}', 400, "colour is not a field"),
        ("POST", "/v1/users", '{"user": 7}', 400, "user must be a string"),
        ("POST", "/v1/users", '{"user": "x\\u0000"}', 400, "U+0000"),
        ("POST", "/v1/users", "[]", 400, "JSON object"),
        ("POST", "/v1/users", "[" * 100000, 400, "not valid JSON"),
        ("POST", "/v1/users:import", '{"rows": [{}, {"line": -1}]}', 400, "rows[1].line is out"),
        ("POST", "/v1/users/a:setRole", '{"user": "b"}', 400, "user is given twice"),
        ("POST", "/v1/nodes/n1:order", '{"order": "x"}', 400, "FAILOVER"),
        ("POST", "/v1/domains", '{"name": "a.test", "colour": 1}', 400, "colour is not a field"),
        ("GET", "/v1/users?limit=3", None, 400, "limit is not a parameter"),
        ("GET", "/v1/users?pageSize=many", None, 400, "must be an integer"),
        ("GET", "/v1/users/%ff", None, 400, "UTF-8"),
        ("GET", "/v1/people", None, 404, "no route"),
        ("PUT", "/v1/users", "{}", 405, "POST, GET"),
        ("DELETE", "/v1/teams/" + "x" * 513, None, 400, "too long"),
        ("TRACE", "/v1/users", None, 405, "POST, GET"),
    ]
    for verb, path, text, status, cause in rows:
        detail = call(verb, path, status=status, data=text).json()["detail"]
        expect(cause in detail and "hunter2" not in detail, verb, path, "gave:", detail)
    call("POST", "/v1/users", status=415, data="<a/>", headers={"Content-Type": "text/xml"})
    call(
        "POST",
        "/v1/users",
        {"user": "x", "password": "y"},
        403,
        headers={"Origin": "https://a.test"},
    )
    expect(
        not call("GET", "/v1/users").json()["users"]
        and not call("GET", "/v1/domains").json()["objects"],
        "something was created",
    )


@case
def roles_come_before_the_request():
    call("GET", "/v1/cluster", role="viewer")
    call("POST", "/v1/users", status=403, role="viewer", data="{")
    call("GET", "/v1/cluster", status=401, role=None)


@case
def a_list_without_pages_gets_them():
    whole, pages, token = call("GET", "/v1/settings").json()["settings"], [], ""
    while token or not pages:
        page = call("GET", "/v1/settings", params={"pageSize": 25, "pageToken": token}).json()
        pages.append(page["settings"])
        token = page["nextPageToken"]
    expect(len(pages[0]) == 25 and [row for page in pages for row in page] == whole, "pages differ")


@case
def a_stream_sends_each_message_at_once():
    for accept, line in (
        ("*/*", b'{"status":"SERVING"}'),
        ("text/event-stream", b'data: {"status":"SERVING"}'),
    ):
        with call("GET", "/v1/health:watch", stream=True, headers={"Accept": accept}) as response:
            expect(next(response.iter_lines(chunk_size=None)) == line, "another first line")


@functools.cache
def reflected(version="v1"):
    """The services, and a pool with what the node says about them."""
    root = ROOT / "proto/rpc"
    own = descriptor_pool.DescriptorPool()
    own.Add(
        descriptor_pb2.FileDescriptorSet.FromString(
            subprocess.check_output(
                ["protoc", "-o/dev/stdout", "grpc/reflection/v1/reflection.proto"], cwd=root
            )
        ).file[0]
    )
    request, response = (
        message_factory.GetMessageClass(
            own.FindMessageTypeByName(f"grpc.reflection.v1.ServerReflection{name}")
        )
        for name in ("Request", "Response")
    )
    with grpc.insecure_channel(
        f"unix:{node().folder}/run/admin.sock", [("grpc.default_authority", "localhost")]
    ) as channel:
        ask = channel.stream_stream(
            f"/grpc.reflection.{version}.ServerReflection/ServerReflectionInfo",
            request.SerializeToString,
            response.FromString,
        )
        listed, unknown = ask(iter([request(list_services="*"), request(file_by_filename="x")]))
        expect(unknown.error_response.error_code == 5, unknown)
        names = [service.name for service in listed.list_services_response.service]
        files = {
            data
            for answer in ask(request(file_containing_symbol=name) for name in names)
            for data in answer.file_descriptor_response.file_descriptor_proto
        }
    pool = descriptor_pool.DescriptorPool()
    by_name = {
        file.name: file for file in map(descriptor_pb2.FileDescriptorProto.FromString, files)
    }
    for name in graphlib.TopologicalSorter(
        {n: f.dependency for n, f in by_name.items()}
    ).static_order():
        pool.Add(by_name[name])
    return [pool.FindServiceByName(name) for name in names], pool


@case
def every_role_may_use_reflection():
    def answers(*metadata):
        tls = grpc.ssl_channel_credentials((node().pki / "ca.pem").read_bytes())
        options = [("grpc.enable_http_proxy", 0)]
        with grpc.secure_channel(f"{node().address}:9443", tls, options) as channel:
            ask = channel.stream_stream("/grpc.reflection.v1.ServerReflection/ServerReflectionInfo")
            try:
                return b"PresenceService" in next(ask(iter([b"\x3a\x01*"]), metadata=metadata))
            except grpc.RpcError as error:
                return error.code()

    for role in ("presence", "sender", "viewer"):
        token = max(node().ctl("apitoken", "add", role, "--role", role).stdout.split(), key=len)
        expect(answers(("authorization", f"Bearer {token}")) is True, role)
    expect(answers() == grpc.StatusCode.UNAUTHENTICATED, answers())


@case
def replies_can_be_written_back():
    def state(reply):
        return {key: reply[key] for key in reply.keys() - {"version", "notice", "warning"}}

    node().add_users("olga")
    node().ctl("room", "add", "ops", "olga", "--subject", "Hi", "--password-stdin", stdin="pw\n")
    node().ctl("team", "join", "crew", "olga")
    node().ctl("group", "add", "pair", node().name, "--ha", "off")
    node().ctl("webhook", "add", "CI", "--room", "ops")
    wait_for("the node's state", lambda: "Not Enabled" in call("GET", "/v1/groups").text)
    for path, read in (
        ("/v1/rooms/ops", None),
        (f"/v1/rooms/ops@conference.{DOMAIN}", None),
        ("/v1/settings/archive.days", None),
        ("/v1/settings/block.max", None),
        ("/v1/webhooks/CI", None),
        ("/v1/teams/crew", lambda: call("GET", "/v1/teams").json()["teams"][0]),
        ("/v1/groups/pair", lambda: call("GET", "/v1/groups").json()["groups"][0]),
    ):
        get = read or (lambda path=path: call("GET", path).json())
        before = get()
        call("PATCH", path, before)
        expect(state(get()) == state(before), path, before, get())
    room = call("GET", "/v1/rooms/ops").json()
    room["options"]["name"] = "Operations"
    changed = call("PATCH", "/v1/rooms/ops", room).json()
    expect(changed["name"] == "Operations" and changed["hasPassword"], changed)
    call("PATCH", "/v1/rooms/ops", room, 409)
    call("PATCH", "/v1/rooms/op", changed, 400)
    ban = {"user": "bob", "affiliation": "outcast"}
    for domain in ("another.domain", "conference.another.domain", DOMAIN):
        call("PATCH", "/v1/rooms/ops", {**changed, "room": f"ops@{domain}"}, 400)
        call("POST", "/v1/rooms/ops:affiliate", {"room": f"ops@{domain}", **ban}, 400)
    call("PATCH", "/v1/rooms/ops", {**changed, "colour": "red"}, 400)


@case
def a_user_id_in_mail_form_gets_a_warning():
    made = call("POST", "/v1/endUsers", {"name": f"ann@{DOMAIN}"}).json()
    expect(made["address"] in made["notice"] and "set the field address" in made["notice"], made)
    ben = f"ben@{DOMAIN}"
    made = call("POST", "/v1/endUsers", {"name": ben, "address": ben}).json()
    expect(not made["notice"], made)
    table = node().folder / "users.csv"
    table.write_text(f"USER ID\ncat@{DOMAIN}\ndan\n")
    report = node().ctl("bulk", "insert", table, may_fail=True)
    expect((report.stdout + report.stderr).count("set the field address") == 1, report)


@case
def every_method_has_a_route_and_a_role():
    document = call("GET", "/openapi.json", role=None).json()
    roles = {
        operation["x-grpc-method"]: operation.get("x-role")
        for verbs in document["paths"].values()
        for operation in verbs.values()
    }
    declared = sum(
        path.read_text().count("\n  rpc ")
        for pattern in ("presenced/admin", "grpc/health")
        for path in (ROOT / "proto/rpc" / pattern).rglob("*.proto")
    )
    methods = [
        f"/{service.full_name}/{method.name}"
        for service in reflected("v1alpha")[0]
        for method in service.methods
    ]
    expect(len(methods) == declared, len(methods), "methods are listed of", declared)
    expect(all(roles.get(name) for name in methods), [n for n in methods if not roles.get(n)])


@case
def protobuf_reads_every_answer():
    """Google's parser refuses whatever is not the proto3 JSON mapping."""
    pool, count = reflected()[1], 0
    for path, verbs in call("GET", "/openapi.json").json()["paths"].items():
        name = verbs.get("get", {}).get("x-grpc-method", "")[1:].replace("/", ".")
        if (
            "{" in path
            or not name.endswith((".List", ".GetStatus"))
            or "roster" in path
            or "devicePasswords" in path  # like a roster, they are one user's
            or ("Probe" in name)
        ):
            continue
        answer = call("GET", path).json()
        kind = pool.FindMethodByName(name).output_type
        if "next_page_token" not in kind.fields_by_name:
            answer.pop("nextPageToken", None)
        json_format.ParseDict(answer, message_factory.GetMessageClass(kind)())
        count += 1
    expect(count > 20, "only", count, "lists were read")


@case
def a_grpc_error_is_one_frame():
    """Clients retry only such an answer (gRFC A6)."""
    pki = node().pki
    trace = subprocess.run(
        [
            "nghttp",
            "-v",
            "-d",
            "/dev/null",
            "-H",
            "te: trailers",
            "-H",
            "content-type: application/grpc",
            f"--cert={pki}/admin.pem",
            f"--key={pki}/admin.key",
            f"https://{node().address}:9443/a.B/C",
        ],
        capture_output=True,
        text=True,
        timeout=60,
        check=True,
    ).stdout
    expect(trace.count("recv HEADERS frame") == 1 and "grpc-status: 12" in trace, trace)


def close():
    for server in servers:
        expect(server.close() == 0, "the node crashed")


if __name__ == "__main__":
    sys.exit(cases.main(close))
