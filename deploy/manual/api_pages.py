# SPDX-License-Identifier: Apache-2.0
"""The pages of the admin API's operations and messages, from its OpenAPI document."""
import json
import re
from collections.abc import Iterator
from typing import Any

from page_markup import code, page, prose, table

Json = dict[str, Any]

# The services of the admin API by task, without the suffix "Service".
API_TASKS = {
    "Users and contacts": "EndUser User Person Team Roster ContactGroup Domain "
                          "FeatureGroupTemplate ScimSource Bulk Job Migration",
    "Presence and events": "Presence NamedEvent Event Session Pws Calendar CalendarServer",
    "Rooms and messages": "Room Guest Message Webhook Announcement PushSettings PushApp "
                          "PushDevice",
    "LDAP directories": "LdapSystem LdapDirectory LdapFilter LdapAuthentication Ldap",
    "Logins and credentials": "Auth ApiToken SecondFactor AdminCertificate AppUser Login Oauth "
                              "OauthClient SingleSignOn IdentityProvider Sso DevicePassword",
    "Archives and compliance": "Archive Hold Retention SharedFile Wall Compliance Feed "
                               "Crossing ContentRule RuleTrial Review AuditRecord AuditSyslog",
    "Backup and restore": "BackupSchedule ScheduledBackup Backup Restore PartialRestore Deletion",
    "Nodes and settings": "Cluster Node Group GroupDescription Setting Authority Time "
                          "OutboundProxy Branding Configuration",
    "Monitoring": "Health Check Diag Capture Log",
    "Client configuration": "UcService ServiceProfile CentralProfile JabberConfig RemoteAccess",
    "Telephony": "TelephonyCluster PhonePresence Line SipTrunk PresenceGateway Sip IncomingAcl "
                 "TlsContext TlsPeerSubject",
    "Other clusters and servers": "Peer Federation IlsConfig IlsCluster RemoteCluster",
}
API_TEST_SERVICE = "ProbeService"


def api_type(schema: Json, place: str = "") -> str:
    """A link to a message, or the name of a scalar type. place: the page of the messages."""
    if "$ref" in schema:
        name = schema["$ref"].rpartition("/")[2]
        return f"[{name}]({place}#{name.lower().replace('.', '')})"
    if "items" in schema:
        return "list of " + api_type(schema["items"], place)
    return str(schema.get("format", schema["type"])).replace("byte", "base64")


def api_operation(verb: str, path: str, operation: Json) -> tuple[str, ...]:
    place = "api-messages.md"
    query = [p for p in operation["parameters"] if p["in"] == "query"]
    required = [p["name"] for p in query if p.get("required")]
    facts = []
    if "requestBody" in operation:
        body = operation["requestBody"]["content"]["application/json"]["schema"]
        required += body.get("required", [])
        facts.append(f"Body: {api_type(body, place)}.")
    if query:
        names = ", ".join(code(p["name"]) for p in query)
        facts.append(f"Query: {names}.")
    if required:
        facts.append(f"**Required:** {', '.join(map(code, required))}.")
    replies = operation["responses"]["200"]["content"]
    form = "Reply:" if "application/json" in replies else "Reply: a stream of"
    facts.append(f"{form} {api_type(next(iter(replies.values()))['schema'], place)}.")
    more, _, role = operation["description"].rpartition("Role: ")
    method = operation["operationId"].partition("_")[2]
    return (f"`{verb.upper()} {path}`<br>{method}({api_type(operation['x-request'], place)})",
            role.rstrip("."),
            prose(f"{operation['summary']} {more.strip()}".strip()) + "<br>" + " ".join(facts))


def documented_api(text: str) -> Json:
    """The OpenAPI document without the test methods, and with one schema for each object."""
    for name, schema in json.loads(text)["components"]["schemas"].items():
        if "x-update-of" in schema:
            text = text.replace(f'/schemas/{name}"', f'/schemas/{schema["x-update-of"]}"')
    api: Json = json.loads(text)
    api["paths"] = {path: verbs for path, verbs in api["paths"].items()
                    if all(API_TEST_SERVICE not in one["tags"] for one in verbs.values())}
    return api


def api_sections(api: Json) -> Iterator[str]:
    rows: dict[str, list[tuple[str, ...]]] = {}
    grpc_names = {}
    for path, verbs in api["paths"].items():
        for verb, operation in verbs.items():
            name = operation["tags"][0].removesuffix("Service")
            rows.setdefault(name, []).append(api_operation(verb, path, operation))
            grpc_names[name] = operation["x-grpc-method"].split("/")[1]
    if wrong := rows.keys() ^ " ".join(API_TASKS.values()).split():
        raise RuntimeError(f"API_TASKS and the API differ in {sorted(wrong)}")
    tags = {tag["name"].removesuffix("Service"): tag for tag in api["tags"]}
    yield table(("Task", "Services"), [
        (task, ", ".join(f"[{name}](#{tags[name]['name'].lower()})" for name in names.split()))
        for task, names in API_TASKS.items()])
    for task, names in API_TASKS.items():
        yield f"## {task}"
        for name in names.split():
            yield (f"### {tags[name]['name']}\ngRPC: `{grpc_names[name]}`. "
                   + prose(tags[name]["description"])).strip()
            yield table(("Route and gRPC method", "Role", "Description"), rows[name])


def api_page(api: Json) -> str:
    return page(
        "Admin API operations",
        "[The admin API](../integrate/http-api.md) explains logins, JSON, lists and errors. Each\n"
        "operation has its HTTP route, its gRPC method, and the lowest\n"
        "[role](../operate/administration.md#roles) that may call it. A request is refused\n"
        "without a required field. Other fields may be needed with certain values, as\n"
        "[their descriptions](api-messages.md) and the error say.\n"
        "[Provisioning with a generated client](../integrate/provisioning.md) is an example.",
        *api_sections(api))


def api_field(name: str, field: Json) -> tuple[str, ...]:
    marks = {"x-required": "required", "readOnly": "read-only", "writeOnly": "never returned",
             "x-create-only": "only at creation"}
    facts = [text for key, text in marks.items()
             if field.get(key) and not (key == "x-required" and "default" in field)]
    if "x-choices" in field:
        facts.append("one of " + ", ".join(map(code, field["x-choices"])))
    if "default" in field:
        facts.append("default " + code(json.dumps(field["default"])))
    return code(name), "; ".join([api_type(field), *facts]), prose(field.get("description", ""))


def api_messages_page(api: Json) -> str:
    schemas = api["components"]["schemas"]
    used, found = {"Problem"}, api["paths"]
    while new := set(re.findall(r'/schemas/([\w.]+)"', json.dumps(found))) - used:
        used |= new
        found = [schemas[name] for name in new]
    parts = []
    for name in sorted(used):
        schema = schemas[name]
        parts.append(f"## {name}\n{prose(schema.get('description', ''))}".strip())
        if "enum" in schema:
            parts.append(f"One of {', '.join(map(code, schema['enum']))}.")
        elif schema["properties"]:
            parts.append(table(("Field", "Type", "Description"),
                               [api_field(*field) for field in schema["properties"].items()]))
        else:
            parts.append("No fields.")
    return page(
        "Admin API messages",
        "The requests and replies of the [operations](api.md), which name the required fields.\n"
        "In JSON, `int64` and `uint64` are strings. A name that ends in `Us` is a time in\n"
        "microseconds since 1970. In gRPC, `firstName` is spelled `first_name`. Defaults apply\n"
        "only to a creation, so OpenAPI has a schema without them for each object's update,\n"
        "such as `EndUserUpdate`.", *parts)
