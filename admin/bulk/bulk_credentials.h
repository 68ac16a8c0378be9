/* SPDX-License-Identifier: Apache-2.0 */
/* The bulk job that sets the SIP passwords of existing users. Passwords are hashed while they
 * are uploaded, so the stored input of a job never holds one. Admin loop only. */
#pragma once

#include "cluster/services/jobs/job_run.h"
#include "presenced/admin/v1/job.pb-c.h"
#include "proto/rpc/rpc_call.h"

#define BULK_CREDENTIALS_COLUMN "sip_password"

extern const struct job_type bulk_credentials_type;

/* BulkService/SetSipCredentials. */
void bulk_credentials_submit(struct rpc_call *call, const Admin__BulkRowsRequest *request);

/* Replaces each SIP password in the call's BulkRowsRequest by its digests, or gives the row an
 * error. is_new: the rows describe users to create. */
void bulk_credentials_hash(struct rpc_call *call, bool is_new);

/* Stores the digests from such a cell as the user's SIP credentials. */
void bulk_credentials_apply(Admin__EndUser *user, char *cell);
