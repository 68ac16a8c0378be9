#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""/openapi.json explains every operation, and its roles and required fields are the server's."""

import contextlib
import functools
import pathlib
import re
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import cases
import requests
from admin.api_clients import used_schemas
from cases import case, expect
from server import ADMIN_PORT, DOMAIN, ROOT, Server, free_address, make_certificate

NOBODY = free_address()  # nothing listens there
ROLES = ("anyone", "sender", "presence", "viewer", "auditor", "compliance", "helpdesk", "operator",
         "admin")
# The value of a required field or of the path's variable, by its name or by SERVICE.name.
VALUES = {
    "isOff": True,
    "isDisabled": False,
    "Configuration_Compare.update": "AAAA",
    "Setting_Set.value": "",
    "address": NOBODY,
    "addresses": [NOBODY],
    "affiliation": "member",
    "asOfUs": "1",
    "columns": ["name"],
    "contact": "bob",
    "destinations": [NOBODY],
    "domain": DOMAIN,
    "dryRun": True,
    "fields": ["department"],
    "filter": "(cn=a)",
    "format": 1,
    "host": NOBODY,
    "level": "info",
    "manifest": "eA==",
    "clusterId": "eA==",
    "nodes": ["n1"],
    "order": "FALLBACK",
    "options": {"name": "x"},
    "owner": "alice",
    "password": "quartz-lantern-meadow",
    "policy": "forever",
    "redirectUris": ["https://localhost/"],
    "role": "viewer",
    "searchBase": "dc=a",
    "servers": [f"ldap://{NOBODY}"],
    "subject": "alice",
    "takenUs": "1",
    "target": "/nonexistent",
    "toDomain": "a.test",
    "url": f"https://{NOBODY}/{{user}}",
    "user": "alice",
    "users": ["alice"],
    "values": {"department": "x"},
    "Authority.name": "peering",
    "Backup.id": "1",
    "Backup_ReadUpload.id": "0" * 32,
    "Backup_ReadUpload.node": "n1",
    "Bulk_ReadFile.data": "eA==",
    "Bulk_ReadFile.method": "DeleteUsers",
    "Bulk_RenameUsers.columns": ["name", "address"],
    "Bulk_SetSipCredentials.columns": ["name", "sip_password"],
    "CalendarServer.type": "caldav",
    "ContentRule.words": ["x"],
    "Crossing.id": "1",
    "Crossing.untilUs": str(int(time.time() + 86400) * 10**6),
    "Deletion.kind": "user",
    "CentralProfile.servers": [NOBODY],
    "Domain.name": "a.test",
    "JabberConfig.content": "<config/>",
    "JabberConfig.name": "a.xml",
    "Line.name": "1000",
    "Node.name": "n1",
    "PartialRestore.backup": {"format": 1},
    "PartialRestore.id": "1",
    "PushApp.type": "fcm",
    "Review.id": "1",
    "ScheduledBackup.id": "0" * 32,
    "Setting.name": "block.max",
    "SharedFile.link": "0" * 32,
    "Team.other": "x",
    "Team_Link.team": "y",
    "Wall.domains": ["*"],
    "Wall.from": "alice",
    "Wall.to": "alice",
    "User_Create.user": "carol",
}
# One of several ways to complete a request. None of these fields is always required.
CHOSEN = {
    "DevicePassword_Revoke": ["id"],
    "Deletion_Erase": ["kind", "name"],
    "Capture_Start": ["user"],
    "Announcement_Send": ["text"],
    "Archive_Keep": ["users"],
    "Bulk_ConvertAddresses": ["toDomain", "dryRun"],
    "CalendarServer_Create": ["url", "user", "password"],
    "ContentRule_Create": ["words"],
    "Hold_Place": ["users"],
    "Hold_Release": ["users"],
    "Message_Send": ["user"],
    "Retention_Preview": ["policy"],
    "Retention_Shorten": ["users"],
    "Room_Update": ["options"],
    "Wall_Add": ["domains"],
    "Wall_Preview": ["domains"],
    "Webhook_Create": ["user"],
}
# The refusal of a complete request, where this test lacks the state or the value that it needs.
UNREACHED = {
    "Backup_BeginRestore": "does not match the backup's manifest",
    "Backup_ContinueRestore": "call BeginRestore first",
    "Compliance_ReadExport": "no such export",
    "Configuration_Compare": "the update is malformed",
    "IdentityProvider_Create": "either metadata (SAML) or issuer",
    "PartialRestore_Begin": "the backup is damaged or incomplete",
    "Peer_GetMovePreview": "there is no peer",
    "Peer_MoveUser": "there is no peer",
    "PushApp_Create": "key is not a service account's",
    "Pws_Logout": "no such session",
    "Restore_BeginIsolated": "does not match the backup's manifest",
    "SecondFactor_Enable": "only a user who has logged in",
}
FOR_A_NEW_NODE = ("Begin", "ContinueRestore", "RestoreUpload", "Node_Join", "Cluster_Initialize")
started = contextlib.ExitStack()


@functools.cache
def node():
    made = started.enter_context(contextlib.closing(Server(extra="probe: {enabled: true}")))
    made.start().add_users("alice", "bob")
    make_certificate(made.pki, "other", "/CN=other/OU=viewer", "extendedKeyUsage=clientAuth")
    VALUES["certificate"] = (made.pki / "other.pem").read_text()
    VALUES["token"] = made.ctl("node", "token").stdout.strip()
    return made


@functools.cache
def session():
    made = started.enter_context(requests.Session())
    made.trust_env, made.verify = False, str(node().pki / "ca.pem")
    made.cert = (str(node().pki / "admin.pem"), str(node().pki / "admin.key"))
    return made


@functools.cache
def operations():
    """By names such as User_Create."""
    url = f"https://{node().address}:{ADMIN_PORT}/openapi.json"
    return {
        operation["operationId"].replace("Service_", "_"): {**operation, "at": (verb, path)}
        for path, verbs in session().get(url, timeout=60).json()["paths"].items()
        for verb, operation in verbs.items()
    }


def is_explained(operation):
    role = operation.get("x-role")
    return (
        re.fullmatch(r"[A-Z][a-z]+s,? .{3,180}\.", operation.get("summary", ""))
        and role in ROLES
        and f"Role: {role}" in operation["description"]
    )


@case
def every_operation_has_a_sentence_and_its_role():
    lacking = [name for name, operation in operations().items() if not is_explained(operation)]
    expect(len(operations()) > 290 and not lacking, "begin their comments with a verb:", *lacking)
    whole = operations()["User_Create"]
    for fault in ({"summary": ""}, {"summary": "helpdesk"}, {"x-role": None}):
        expect(not is_explained({**whole, **fault}), "not found:", fault)


@case
def every_field_of_a_request_is_described():
    url = f"https://{node().address}:{ADMIN_PORT}/openapi.json"
    types = [one["x-request"] for one in operations().values() if one["tags"] != ["ProbeService"]]
    schemas = used_schemas(session().get(url, timeout=60).json(), types)
    lacking = [
        f"{name}.{key}"
        for name, schema in schemas.items()
        for key, field in schema.get("properties", {}).items()
        if not field.get("description")
    ]
    expect(len(schemas) > 150 and not lacking, "give them a comment:", *lacking)


@case
def sending_messages_names_its_other_roles():
    send = operations()["Message_Send"]
    expect(send["x-other-role"] == "helpdesk", send)
    expect(send["description"].endswith("Role: sender, or at least helpdesk."), send)


@case
def the_proto_files_name_the_servers_roles():
    named = {
        f"{service}_{method}": role
        for path in (ROOT / "proto/rpc/presenced/admin").rglob("*.proto")
        for service, body in re.findall(r"(?ms)^service (\w+)Service \{(.*?)^\}", path.read_text())
        for method, role in re.findall(r"rpc (\w+).*;  // (.*)", body)
    }
    wrong = [name for name, role in named.items() if operations()[name]["x-role"] != role]
    expect(len(named) > 150 and not wrong, *wrong)


def value_of(name, field):
    keys = (f"{name}.{field}", f"{name.partition('_')[0]}.{field}", field)
    return next((VALUES[key] for key in keys if key in VALUES), "x")


def required_fields(operation):
    body = operation.get("requestBody", {}).get("content", {}).get("application/json", {})
    query = [p["name"] for p in operation["parameters"] if p["in"] == "query" and p.get("required")]
    return query + body.get("schema", {}).get("required", [])


def refusal(server, name, fields):
    """None if the request succeeds, or else its gRPC status and the reason."""
    verb, path = operations()[name]["at"]
    path = re.sub(r"\{(\w+)\}", lambda variable: value_of(name, variable[1]), path)
    values = {field: value_of(name, field) for field in [*fields, *CHOSEN.get(name, ())]}
    answer = session().request(
        verb,
        f"https://{server.address}:{ADMIN_PORT}{path}",
        timeout=60,
        **{"json" if verb in ("post", "patch") else "params": values},
    )
    return None if answer.ok else "{code}: {detail}".format(**answer.json())


@case
def required_fields_are_needed_and_are_enough():
    """Without one, a request fails for a reason of its own. With all, it is not invalid."""
    blank = started.enter_context(contextlib.closing(Server(name="n2", pki=node().pki)))
    blank.start_blank()
    faults = []
    # Creating comes first; removing, and forming the new node's cluster, last.
    names = sorted(operations(), key=lambda n: ("_Create" not in n, n == "Cluster_Initialize"))
    names.sort(key=lambda name: operations()[name]["at"][0] == "delete")
    for name in names:
        if name.endswith(("_Watch", "_Run", "_Test")) or name == "Node_Remove":
            continue
        server = blank if any(part in name for part in FOR_A_NEW_NODE) else node()
        required = required_fields(operations()[name])
        without = {f: refusal(server, name, set(required) - {f}) for f in required}
        complete = refusal(server, name, required)
        for field, reason in without.items():
            if reason is None or (reason == complete and name not in UNREACHED):
                faults.append(f"\n{name} does not need {field}: {reason}")
        excuse = UNREACHED.get(name, "no field to change was named")
        if complete and complete.startswith("INVALID_ARGUMENT") and excuse not in complete:
            faults.append(f"\n{name} needs more than {required}: {complete}")
    expect(not faults, *faults)


@case
def linking_an_unknown_team_is_refused():
    url = f"https://{node().address}:{ADMIN_PORT}/v1/teams/y:link"
    answer = session().post(url, json={"other": "unknown"}, timeout=60)
    expect(answer.status_code == 404 and node().ctl("cluster", "status", may_fail=True).stdout)


if __name__ == "__main__":
    sys.exit(cases.main(started.close))
