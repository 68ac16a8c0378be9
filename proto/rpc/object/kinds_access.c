/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/rpc/object/kinds_access.h"

#include "presenced/admin/v1/access.pb-c.h"
#include "presenced/store/v1/restore_store.pb-c.h"

/* NOLINTNEXTLINE(bugprone-macro-parentheses): a designated initializer */
#define CREDENTIAL .type = &presenced__admin__v1__admin_credential__descriptor

const struct object_kind kinds_access_token = {.id = 140, .title = "API token", CREDENTIAL};
const struct object_kind kinds_access_certificate = {
    .id = 141, .title = "administrator certificate", CREDENTIAL};
const struct object_kind kinds_access_logout = {.id = 142, .title = "logout", CREDENTIAL};
const struct object_kind kinds_access_audit = {
    .id = 143,
    .title = "audit record",
    .type = &presenced__admin__v1__audit_record__descriptor};
const struct object_kind kinds_access_restore = {
    .id = 144, .title = "restore record", .type = &store__restore_record__descriptor};

static const struct object_kind *const access_kinds[] = {
    &kinds_access_token, &kinds_access_certificate, &kinds_access_logout, &kinds_access_audit,
    &kinds_access_restore};

const struct object_kind_table kinds_access_table = OBJECT_KINDS(access_kinds);
