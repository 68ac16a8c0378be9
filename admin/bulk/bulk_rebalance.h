/* SPDX-License-Identifier: Apache-2.0 */
/* BulkService.RebalanceUsers: a job that reassigns users to home nodes by their groups' modes.
 *
 * Automatic assignment (placement.h) is always balanced, so the job only has to undo explicit
 * assignments. It keeps assignments to groups with the mode "none". Sessions are not moved. */
#pragma once

#include "cluster/services/jobs/job_run.h"
#include "presenced/admin/v1/job.pb-c.h"
#include "proto/rpc/rpc_call.h"

extern const struct job_type bulk_rebalance_type;

void bulk_rebalance_submit(struct rpc_call *call, const Admin__RebalanceRequest *request);
