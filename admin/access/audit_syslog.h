/* SPDX-License-Identifier: Apache-2.0 */
/* Sends the audit trail to a syslog server.
 *
 * A record is stored together with a copy in a replicated queue (audit_row.h). The leader sends
 * the oldest copies and deletes them once they are delivered (syslog_client.h), so each record
 * arrives at least once, whichever node leads. A copy expires after AUDIT_ROW_COPY_DAYS.
 *
 * Threads: the admin loop. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module audit_syslog_module;
