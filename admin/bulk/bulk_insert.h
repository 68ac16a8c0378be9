/* SPDX-License-Identifier: Apache-2.0 */
/* BulkService.InsertUsers and UpdateListedUsers: create or change a user for each row.
 * Passwords are hashed during the upload, so they never reach the replicated log. */
#pragma once

#include "cluster/services/jobs/job_run.h"
#include "presenced/admin/v1/job.pb-c.h"
#include "proto/rpc/rpc_call.h"

extern const struct job_type bulk_insert_type, bulk_insert_update_type;

void bulk_insert_submit(struct rpc_call *call, const Admin__BulkRowsRequest *request);
void bulk_insert_submit_update(struct rpc_call *call, const Admin__BulkRowsRequest *request);
