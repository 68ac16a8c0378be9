/* SPDX-License-Identifier: Apache-2.0 */
/* The audit records of this node that are not committed yet. A full node proposes them, and a
 * witness sends them to a full node. A retried record keeps its name, so it is stored once.
 *
 * Records that wait, for example without a quorum, are also kept in DATA_DIR/cluster/audit, as
 * a packed AuditRecordList. So they outlast a restart or a crash.
 *
 * A record is safe once it is committed or in that file. Callers wait for that before they
 * answer.
 *
 * Threads: the admin loop. The life cycle is that of a services_module. */
#pragma once

#include <stdint.h>

#include "base/util/list.h"
#include "presenced/admin/v1/access.pb-c.h"

struct check_report;
struct services_context;

enum {
    AUDIT_QUEUE_RECORDS_MAX = 10000,
    AUDIT_QUEUE_BYTES_MAX = 60 << 20,
    AUDIT_QUEUE_WAIT_MS = 5000,
};

struct audit_queue *audit_queue_open(struct services_context *services);
void audit_queue_close(struct audit_queue *q);
void audit_queue_free(struct audit_queue *q);

/* Copies the record. Returns false if the queue is full. */
bool audit_queue_add(struct audit_queue *q, const Admin__AuditRecord *record);

/* Embed it, and set done(). */
struct audit_queue_waiter {
    void (*done)(struct audit_queue_waiter *waiter);

    TAILQ_ENTRY(audit_queue_waiter) entry;
    uint64_t number, due_ms;
};

/* Calls done() later, when the records so far are safe. It gives up when both the log and the
 * file have failed, or after AUDIT_QUEUE_WAIT_MS. Returns false, and never calls done(), if
 * there is nothing to wait for. */
bool audit_queue_wait(struct audit_queue *q, struct audit_queue_waiter *waiter);

/* Reports the records for which waiting was in vain, and those that were lost. */
void audit_queue_check(const struct audit_queue *q, struct check_report *report);
