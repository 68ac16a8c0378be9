/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/rpc/object/kinds_phone.h"

#include "proto/rpc/object/kinds_telephony.h"

#define PHONE_ADMIN_ONLY .read_role = RPC_ROLE_VIEWER, .write_role = RPC_ROLE_ADMIN

/* ---- Gateways and their admission ------------------------------------------------------- */

static const struct object_field gateway_fields[] = {
    {"address", "FQDN, host name or IP address of the telephony system.",
     .flags = OBJECT_REQUIRED | OBJECT_COLUMN | OBJECT_UNIQUE | OBJECT_DESTINATION,
     .format = OBJECT_FORMAT_HOST, .section = "Connection"},
    {"other_addresses", "Another node of the system: a host, or a network such as 10.1.0.0/24.",
     .count_max = 32, .option = "other-address"},
    {"domains", "A further host or domain in the URIs by which it names users and lines.",
     .format = OBJECT_FORMAT_DOMAIN, .option = "domain"},
    {"port", "Its SIP port; 0: 5060, or 5061 with TLS.", .max = 65535},
    {"transport", "The transport to it; with tls, it is admitted only over TLS.",
     .flags = OBJECT_COLUMN, .choices = "udp|tcp|tls", .fallback = "tls"},
    {"telephony_cluster", "Its telephony cluster; by default the one with the same address.",
     .flags = OBJECT_COLUMN, .refers = KINDS_TELEPHONY_CLUSTER},
    {"tls_context", "The TLS context that admits it; empty: the default one.",
     .refers = KINDS_PHONE_CONTEXT},
    {"subscribe", "Whether to subscribe to the phone state of users who are logged in.",
     .fallback = "true", .section = "Phone presence"},
    {"subscribe_by", "Whether subscriptions name the user ID, or each of the user's numbers.",
     .choices = "user|number", .fallback = "user"},
    {"event", "The event package of the subscriptions.", .choices = "presence|dialog",
     .fallback = "presence"},
    {"username", "The account with which subscriptions answer a digest challenge.",
     .max = OBJECT_TEXT_MAX},
    {"password", "The password of that account.", .flags = OBJECT_SECRET, .max = 1024,
     .needed_with = "username"},
    {"mirror_dnd", "Whether Do Not Disturb in a client is passed on to the user's phones.",
     .fallback = "true"},
    {"status", "Up; Down if it does not answer OPTIONS; Failing if subscriptions fail.",
     .flags = OBJECT_READ_ONLY | OBJECT_COLUMN, .section = "Status"},
    {"last_error", "Why it is down or failing.", .flags = OBJECT_READ_ONLY | OBJECT_COLUMN},
    {"description", "A note for administrators.", .flags = OBJECT_COLUMN,
     .section = "Connection"},
};

const struct object_kind kinds_phone_gateway = {
    .id = KINDS_PHONE_GATEWAY,
    .noun = "gateway",
    .clusters = OBJECT_ON_CENTRAL,
    .title = "presence gateway",
    OBJECT_MESSAGES(kinds_phone_gateway, PresenceGateway, presence_gateway),
    PHONE_ADMIN_ONLY,
    OBJECT_FIELDS(gateway_fields),
};

static const struct object_field acl_fields[] = {
    {"address",
     "A host name, an IP address, or a network such as 10.1.0.0/24; by default NAME.",
     .flags = OBJECT_COLUMN | OBJECT_UNIQUE},
    {"description", "A note for administrators.", .flags = OBJECT_COLUMN},
};

const struct object_kind kinds_phone_acl = {
    .id = KINDS_PHONE_ACL,
    .noun = "acl",
    .title = "incoming ACL",
    OBJECT_MESSAGES(kinds_phone_acl, IncomingAcl, incoming_acl),
    PHONE_ADMIN_ONLY,
    OBJECT_FIELDS(acl_fields),
};

static const struct object_field subject_fields[] = {
    {"name", "The FQDN or IP address in the peer's certificate.", .format = OBJECT_FORMAT_HOST},
    {"ca_certificate", "The CA of that certificate, in PEM; by default the system's CAs.",
     .flags = OBJECT_FILE, .max = 65536},
    {"follows_cluster", "Use the CA and all nodes of the telephony cluster with this address.",
     .flags = OBJECT_COLUMN},
    {"description", "A note for administrators.", .flags = OBJECT_COLUMN},
};

const struct object_kind kinds_phone_subject = {
    .id = KINDS_PHONE_SUBJECT,
    .noun = "tlspeer",
    .title = "TLS peer subject",
    OBJECT_MESSAGES(kinds_phone_subject, TlsPeerSubject, tls_peer_subject),
    PHONE_ADMIN_ONLY,
    OBJECT_FIELDS(subject_fields),
};

static const struct object_field context_fields[] = {
    {"peer_subjects", "A TLS peer subject that the context accepts.", .flags = OBJECT_COLUMN,
     .count_max = 64, .refers = KINDS_PHONE_SUBJECT, .option = "peer-subject"},
    {"description", "A note for administrators.", .flags = OBJECT_COLUMN},
};

const struct object_kind kinds_phone_context = {
    .id = KINDS_PHONE_CONTEXT,
    .noun = "tlscontext",
    .title = "TLS context",
    OBJECT_MESSAGES(kinds_phone_context, TlsContext, tls_context),
    PHONE_ADMIN_ONLY,
    OBJECT_FIELDS(context_fields),
};

/* ---- Trunks and lines ------------------------------------------------------------------- */

static const struct object_field trunk_fields[] = {
    {"destinations", "A central node, HOST or HOST:PORT, in order of preference.",
     .flags = OBJECT_REQUIRED | OBJECT_COLUMN, .option = "destination",
     .section = "Connection"},
    {"transport", "The transport; the default port is 5060, or 5061 with tls.",
     .flags = OBJECT_COLUMN, .choices = "udp|tcp|tls", .fallback = "tls"},
    {"ca_certificate", "The CA of the central nodes, in PEM; by default the system's CAs.",
     .flags = OBJECT_FILE, .max = 65536},
    {"is_publish_trunk", "Whether it is the IM and Presence Publish Trunk.",
     .flags = OBJECT_COLUMN, .option = "publish", .section = "Publishing"},
    {"expires", "The seconds that a publication lasts without a refresh.", .min = 2,
     .max = 86400, .fallback = "3600"},
    {"status", "Whether a destination accepts its publications.",
     .flags = OBJECT_READ_ONLY | OBJECT_COLUMN, .section = "Status"},
    {"reason", "The destination in use, or why none works.",
     .flags = OBJECT_READ_ONLY | OBJECT_COLUMN},
    {"description", "A note for administrators.", .flags = OBJECT_COLUMN,
     .section = "Connection"},
};

const struct object_kind kinds_phone_trunk = {
    .id = KINDS_PHONE_TRUNK,
    .noun = "trunk",
    .clusters = OBJECT_ON_TELEPHONY,
    .title = "SIP trunk",
    OBJECT_MESSAGES(kinds_phone_trunk, SipTrunk, sip_trunk),
    PHONE_ADMIN_ONLY,
    OBJECT_FIELDS(trunk_fields),
};

static const struct object_field line_fields[] = {
    {"number", "The directory number; by default NAME.",
     .flags = OBJECT_COLUMN | OBJECT_INDEXED, .max = 50, .section = "Line"},
    {"partition", "The route partition; a number is unique within it.", .max = 50},
    {"partition_known",
     "False for a line of an earlier release: AXL finds it in any partition.",
     .flags = OBJECT_READ_ONLY},
    {"devices", "A device with this line: its name or its MAC address.",
     .flags = OBJECT_COLUMN | OBJECT_INDEXED, .max = 50, .count_max = 32, .option = "device"},
    {"users", "A user whose presence shows this line.", .flags = OBJECT_COLUMN | OBJECT_INDEXED,
     .max = 1023, .option = "user"},
    {"gateway", "On a central cluster: the presence gateway that has this line.",
     .refers = KINDS_PHONE_GATEWAY},
    {"state", "The call state.", .flags = OBJECT_READ_ONLY | OBJECT_COLUMN,
     .section = "Status"},
    {"dnd", "Whether Do Not Disturb is set.", .flags = OBJECT_READ_ONLY | OBJECT_COLUMN},
    {"description", "A note for administrators.", .flags = OBJECT_COLUMN, .section = "Line"},
};

const struct object_kind kinds_phone_line = {
    .id = KINDS_PHONE_LINE,
    .noun = "line",
    .title = "line",
    OBJECT_MESSAGES(kinds_phone_line, Line, line),
    .read_role = RPC_ROLE_VIEWER,
    .write_role = RPC_ROLE_OPERATOR,
    OBJECT_FIELDS(line_fields),
};

const struct object_kind kinds_phone_resolved_host = {
    .id = KINDS_PHONE_RESOLVED_HOST,
    .title = "resolved host",
    OBJECT_TYPE(kinds_phone_resolved_host, admin__resolved_host),
};

const struct object_kind kinds_phone_line_state = {
    .id = KINDS_PHONE_LINE_STATE,
    .title = "line state",
    OBJECT_TYPE(kinds_phone_line_state, admin__line_state),
};

const struct object_kind kinds_phone_trunk_status = {
    .id = KINDS_PHONE_TRUNK_STATUS,
    .title = "trunk status",
    OBJECT_TYPE(kinds_phone_trunk_status, admin__trunk_status),
};

static const struct object_kind *const phone_kinds[] = {
    &kinds_phone_gateway,       &kinds_phone_acl,        &kinds_phone_subject,
    &kinds_phone_context,       &kinds_phone_trunk,      &kinds_phone_line,
    &kinds_phone_resolved_host, &kinds_phone_line_state, &kinds_phone_trunk_status,
};

const struct object_kind_table kinds_phone_table = OBJECT_KINDS(phone_kinds);
