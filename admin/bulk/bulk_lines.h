/* SPDX-License-Identifier: Apache-2.0 */
/* The bulk job that adds lines, or replaces the users and devices of existing ones. A row is
 * one line; a cell lists its users or devices, separated by spaces. Admin loop only. */
#pragma once

#include "cluster/services/jobs/job_run.h"
#include "presenced/admin/v1/job.pb-c.h"
#include "proto/rpc/rpc_call.h"

extern const struct job_type bulk_lines_type;

/* BulkService/ImportLines. */
void bulk_lines_submit(struct rpc_call *call, const Admin__BulkRowsRequest *request);
