/* SPDX-License-Identifier: Apache-2.0 */
/* The table of a bulk job: stored in chunks as it is uploaded, then read back row by row.
 * Admin loop only. */
#pragma once

#include "cluster/services/jobs/job_run.h"
#include "proto/rpc/rpc_call.h"

enum {
    BULK_ROWS_PART_MAX = 500,         /* rows per request */
    BULK_ROWS_PART_SIZE = 512 * 1024, /* bytes per request */
    BULK_ROWS_MAX = 10000000,         /* rows per job */
};

/* Checks the limits and that each column is known and appears once. On error, fails the call
 * and returns false. */
bool bulk_rows_check(struct rpc_call *call, bool (*is_column)(const char *name));
/* The same for the columns alone. */
bool bulk_rows_check_columns(struct rpc_call *call, bool (*is_column)(const char *name));

/* Stores the rows of the call's BulkRowsRequest, and answers with the job. */
void bulk_rows_store(struct rpc_call *call, const struct job_type *type);

/* Adds a warning to a row of the call's request. A job reports each text once, with its first
 * line. The text is a constant. */
void bulk_rows_warn(struct rpc_call *call, Admin__BulkRow *row, const char *text);

/* The index of a column, or count if it is missing. */
size_t bulk_rows_column(char *const *columns, size_t count, const char *name);

/* One step of a job: calls `each` for the next rows, and ends the job after the last. */
typedef void (*bulk_rows_fn)(struct job_run *run, const Admin__JobChunk *chunk,
                             const Admin__BulkRow *row, void *arg);
void bulk_rows_step(struct job_run *run, uint32_t row_max, bulk_rows_fn each, void *arg);

/* The same without ending the job. Returns false after the last row. */
bool bulk_rows_read(struct job_run *run, uint32_t row_max, bulk_rows_fn each, void *arg);
