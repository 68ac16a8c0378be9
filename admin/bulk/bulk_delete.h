/* SPDX-License-Identifier: Apache-2.0 */
/* BulkService.DeleteUsers: removes the user of each row, as UserService.Remove does. */
#pragma once

#include "cluster/services/jobs/job_run.h"
#include "presenced/admin/v1/job.pb-c.h"
#include "proto/rpc/rpc_call.h"

extern const struct job_type bulk_delete_type;

void bulk_delete_submit(struct rpc_call *call, const Admin__BulkRowsRequest *request);

/* For a job that removes users. Each step first calls bulk_delete_continue(), and is done if
 * that returns true. Otherwise it may begin one removal. bulk_delete_follow() is the job type's
 * `cancelled`. These use the job's cursor, and count `deleted`. */
bool bulk_delete_continue(struct job_run *run);
void bulk_delete_begin(struct job_run *run, struct job_item item, Admin__EndUser *user);
void bulk_delete_follow(struct job_run *run);

/* Ends the job, with a message that says whether its removals are final. */
void bulk_delete_finish(struct job_run *run);
