/* SPDX-License-Identifier: Apache-2.0 */
/* BulkService.DeleteUsers: removes the user of each row, as UserService.Remove does. */
#pragma once

#include "cluster/services/jobs/job_run.h"
#include "presenced/admin/v1/job.pb-c.h"
#include "proto/rpc/rpc_call.h"

extern const struct job_type bulk_delete_type;

void bulk_delete_submit(struct rpc_call *call, const Admin__BulkRowsRequest *request);
