/* SPDX-License-Identifier: Apache-2.0 */
/* A search as a job. It scans on the leader, and stores only the positions of the messages that
 * it finds, so any node can read them. Threads: the admin loop. */
#pragma once

#include "admin/compliance/compliance_query.h"
#include "cluster/services/jobs/job_run.h"

#define COMPLIANCE_JOB_TYPE   "search-messages"
#define COMPLIANCE_JOB_RESULT "result" /* the part of its chunks */

enum { COMPLIANCE_JOB_FOUND_MAX = 10000 };

extern const struct job_type compliance_job_type;

/* Submits a job that scans from a position, and answers the call with it. */
void compliance_job_submit(struct rpc_call *call, const struct compliance_query *query,
                           uint64_t first);

/* The criteria of such a job, in the arena; NULL for another job. */
Admin__MessageCriteria *compliance_job_criteria(const Admin__Job *job, struct arena *arena);
