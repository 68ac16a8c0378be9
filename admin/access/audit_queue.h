/* SPDX-License-Identifier: Apache-2.0 */
/* The audit records of this node that are not committed yet. A full node proposes them, and a
 * witness sends them to a full node. A retried record keeps its name, so it is stored once.
 *
 * Records that wait, for example without a quorum, are also kept in DATA_DIR/cluster/audit, as
 * a packed AuditRecordList. So they outlast a restart or a crash.
 *
 * Threads: the admin loop. The life cycle is that of a services_module. */
#pragma once

#include <stdbool.h>

#include "presenced/admin/v1/access.pb-c.h"

struct services_context;

enum { AUDIT_QUEUE_RECORDS_MAX = 10000, AUDIT_QUEUE_BYTES_MAX = 60 << 20 };

struct audit_queue *audit_queue_open(struct services_context *services);
void audit_queue_close(struct audit_queue *q);
void audit_queue_free(struct audit_queue *q);

/* Copies the record. Returns false if the queue is full. */
bool audit_queue_add(struct audit_queue *q, const Admin__AuditRecord *record);
