/* SPDX-License-Identifier: Apache-2.0 */
/* The kinds for administrators' credentials and the audit trail (access.proto), and for the
 * record of a restore (restore_store.proto). */
#pragma once

#include "presenced/admin/v1/access.pb-c.h"
#include "presenced/store/v1/restore_store.pb-c.h"
#include "proto/rpc/object/object_kind.h"

OBJECT_KIND_DECLARE(kinds_access_token, Admin__AdminCredential);
OBJECT_KIND_DECLARE(kinds_access_certificate, Admin__AdminCredential);
OBJECT_KIND_DECLARE(kinds_access_logout,
                    Admin__AdminCredential); /* named by the ended session's nonce */
OBJECT_KIND_DECLARE(kinds_access_audit, Admin__AuditRecord);
OBJECT_KIND_DECLARE(kinds_access_syslog, Admin__AuditSyslog);
OBJECT_KIND_DECLARE(kinds_access_unsent,
                    Admin__AuditRecord); /* audit records that wait for syslog */
OBJECT_KIND_DECLARE(kinds_access_restore,
                    Store__RestoreRecord); /* one, named OBJECT_SINGLETON_NAME */
extern const struct object_kind_table kinds_access_table;
