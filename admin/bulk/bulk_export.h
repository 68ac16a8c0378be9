/* SPDX-License-Identifier: Apache-2.0 */
/* BulkService.ExportContacts and ExportUsers: pages of the CSV files that the imports read. */
#pragma once

#include "presenced/admin/v1/job.pb-c.h"
#include "proto/rpc/rpc_call.h"

void bulk_export_contacts(struct rpc_call *call, const Admin__ExportContactsRequest *request);
void bulk_export_users(struct rpc_call *call, const Admin__ExportUsersRequest *request);
