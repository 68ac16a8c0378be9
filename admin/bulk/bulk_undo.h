/* SPDX-License-Identifier: Apache-2.0 */
/* JobService.Undo: a job that reads the journal of another one (job_journal.h) backwards. Each
 * change is taken back only if it is still there, so an undo can be repeated. It has a journal
 * too, unless it undoes an import of contacts. */
#pragma once

#include "cluster/services/jobs/job_run.h"
#include "presenced/admin/v1/object.pb-c.h"
#include "proto/rpc/rpc_call.h"

extern const struct job_type bulk_undo_type;

void bulk_undo_submit(struct rpc_call *call, const Admin__ObjectRequest *request);
