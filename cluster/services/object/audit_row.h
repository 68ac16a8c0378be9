/* SPDX-License-Identifier: Apache-2.0 */
/* Stages the rows of an audit record: the record, and while a syslog server is set, a copy in
 * the queue for that server. A change and its record can thus share a log entry. Threads: any.
 */
#pragma once

#include "cluster/services/object/object_batch.h"
#include "presenced/admin/v1/access.pb-c.h"

struct loop;
struct replica;
struct statedb_view;

enum {
    AUDIT_ROW_NAME_SIZE = 96,
    AUDIT_ROW_COPY_DAYS = 7,
    AUDIT_ROW_COPY_DIGITS = 16, /* a copy's name: its time in hexadecimal, then the record's */
};

struct audit_row_options {
    uint64_t retention_us;
    bool has_syslog;
};

struct audit_row_options audit_row_options(const struct statedb_view *view);

/* NULL if no syslog server is set. */
const Admin__AuditSyslog *audit_row_syslog(const struct statedb_view *view,
                                           struct arena *arena);

/* Names sort from the newest to the oldest. An origin, such as a node, uses each time once. */
char *audit_row_name(uint64_t time_us, const char *origin, struct arena *arena);

void audit_row_stage(struct object_batch *batch, const Admin__AuditRecord *record,
                     struct audit_row_options options);

/* Proposes the record of something that a node has done by itself. request is JSON. */
void audit_row_send(struct replica *replica, struct loop *loop, const char *node,
                    const char *operation, const char *request);
