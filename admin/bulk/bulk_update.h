/* SPDX-License-Identifier: Apache-2.0 */
/* BulkService.UpdateUsers: sets the masked fields of every user that a query selects. */
#pragma once

#include "cluster/services/jobs/job_run.h"
#include "presenced/admin/v1/job.pb-c.h"
#include "proto/rpc/rpc_call.h"

extern const struct job_type bulk_update_type;

void bulk_update_submit(struct rpc_call *call, const Admin__UpdateUsersRequest *request);
