/* SPDX-License-Identifier: Apache-2.0 */
/* The kinds for administrators' credentials and the audit trail (access.proto), and for the
 * record of a restore (restore_store.proto). */
#pragma once

#include "proto/rpc/object/object_kind.h"

extern const struct object_kind kinds_access_token, kinds_access_certificate;
extern const struct object_kind kinds_access_logout; /* named by the ended session's nonce */
extern const struct object_kind kinds_access_audit;
extern const struct object_kind kinds_access_syslog;
extern const struct object_kind kinds_access_unsent;  /* audit records that wait for syslog */
extern const struct object_kind kinds_access_restore; /* one, named OBJECT_SINGLETON_NAME */
extern const struct object_kind_table kinds_access_table;
