/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/rpc/object/kinds_access.h"

/* NOLINTNEXTLINE(bugprone-macro-parentheses): a designated initializer */
const struct object_kind kinds_access_token = {
    .id = 140, .title = "API token", OBJECT_TYPE(kinds_access_token, admin__admin_credential)};
const struct object_kind kinds_access_certificate = {
    .id = 141,
    .title = "administrator certificate",
    OBJECT_TYPE(kinds_access_certificate, admin__admin_credential)};
const struct object_kind kinds_access_logout = {
    .id = 142, .title = "logout", OBJECT_TYPE(kinds_access_logout, admin__admin_credential)};
const struct object_kind kinds_access_audit = {
    .id = 143, .title = "audit record", OBJECT_TYPE(kinds_access_audit, admin__audit_record)};
const struct object_kind kinds_access_restore = {
    .id = 144,
    .title = "restore record",
    OBJECT_TYPE(kinds_access_restore, store__restore_record)};

const struct object_kind kinds_access_unsent = {
    .id = 145,
    .title = "unsent audit record",
    OBJECT_TYPE(kinds_access_unsent, admin__audit_record)};

static const struct object_field syslog_fields[] = {
    {"host", "The syslog server, as its certificate names it; empty: nothing is sent.",
     .format = OBJECT_FORMAT_HOST, .section = "Server"},
    {"port", "Its port for syslog over TLS.", .min = 1, .max = 65535, .fallback = "6514"},
    {"facility", "The facility of the messages: 13 is log audit, 16 to 23 local0 to local7.",
     .min = 1, .max = 23, .fallback = "13"},
    {"pending", "The records that wait to be sent.", .flags = OBJECT_READ_ONLY},
    {"ca_certificate", "The server's CA, in PEM; by default the system's.",
     .flags = OBJECT_FILE, .max = 65536, .section = "Certificates"},
    {"client_certificate", "A certificate with its chain, in PEM, if the server wants one.",
     .flags = OBJECT_FILE, .max = 65536},
    {"client_key", "The private key of that certificate, in PEM.",
     .flags = OBJECT_FILE | OBJECT_SECRET, .max = 16384, .needed_with = "client_certificate"},
};

const struct object_kind kinds_access_syslog = {
    .id = 146,
    .noun = "syslog",
    .title = "syslog server for the audit trail",
    OBJECT_SINGLETON_MESSAGES(kinds_access_syslog, AuditSyslog, audit_syslog),
    .read_role = RPC_ROLE_VIEWER,
    .write_role = RPC_ROLE_ADMIN,
    OBJECT_FIELDS(syslog_fields),
};

static const struct object_kind *const access_kinds[] = {
    &kinds_access_token,   &kinds_access_certificate, &kinds_access_logout, &kinds_access_audit,
    &kinds_access_restore, &kinds_access_unsent,      &kinds_access_syslog};

const struct object_kind_table kinds_access_table = OBJECT_KINDS(access_kinds);
