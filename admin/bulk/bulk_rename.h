/* SPDX-License-Identifier: Apache-2.0 */
/* The bulk jobs that change IM addresses: from a table, and by an address scheme or a domain.
 * Admin loop only. */
#pragma once

#include "cluster/services/jobs/job_run.h"
#include "presenced/admin/v1/job.pb-c.h"
#include "proto/rpc/rpc_call.h"

extern const struct job_type bulk_rename_type, bulk_rename_convert_type;

/* BulkService/RenameUsers and ConvertAddresses. */
void bulk_rename_submit(struct rpc_call *call, const Admin__BulkRowsRequest *request);
void bulk_rename_submit_convert(struct rpc_call *call,
                                const Admin__ConvertAddressesRequest *request);
