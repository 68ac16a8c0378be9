/* SPDX-License-Identifier: Apache-2.0 */
/* JobService (job.proto), and what other services need to submit a job. Admin loop only. */
#pragma once

#include "cluster/services/jobs/job_store.h"
#include "presenced/admin/v1/job.pb-c.h"
#include "presenced/admin/v1/object.pb-c.h"
#include "proto/rpc/rpc_call.h"

void job_api_get(struct rpc_call *call, const Admin__ObjectRequest *request);
void job_api_list(struct rpc_call *call, const Admin__ListObjectsRequest *request);
void job_api_get_report(struct rpc_call *call, const Admin__JobReportRequest *request);
void job_api_cancel(struct rpc_call *call, const Admin__ObjectRequest *request);

/* The local replica. On a witness or before `cluster init`, fails the call and returns NULL. */
const struct statedb_view *job_api_view(struct rpc_call *call);

/* Reads a job into the call's arena, or fails the call and returns NULL. */
Admin__Job *job_api_read(struct rpc_call *call, const char *id);

/* Proposes a batch that writes a job, and answers with the job. Replaces call->user. */
void job_api_submit(struct rpc_call *call, struct object_batch *batch, const char *id);

/* Cancels a job and answers with it. */
void job_api_cancel_job(struct rpc_call *call, Admin__Job *job);

/* Prepares a job for a reply. */
void job_api_present(struct rpc_call *call, Admin__Job *job);
