/* SPDX-License-Identifier: Apache-2.0 */
/* Sends the audit trail to a syslog server.
 *
 * A record is stored together with a copy in a replicated queue. The leader sends the oldest
 * copies and deletes them once they are delivered (syslog_client.h), so each record arrives at
 * least once, whichever node leads. A copy expires after AUDIT_SYSLOG_KEEP_DAYS.
 *
 * Threads: the admin loop. */
#pragma once

#include "cluster/services/core/services_module.h"
#include "presenced/admin/v1/access.pb-c.h"

struct object_batch;
struct statedb_view;

enum { AUDIT_SYSLOG_KEEP_DAYS = 7 };

extern const struct services_module audit_syslog_module;

bool audit_syslog_is_enabled(const struct statedb_view *view);

/* Adds the record's copy to the batch that stores the record. */
void audit_syslog_stage(struct object_batch *batch, const Admin__AuditRecord *record);
