/* SPDX-License-Identifier: Apache-2.0 */
/* BulkService.ImportContacts: adds a contact to a user's list for each row, and subscribes the
 * user to the contact's presence. Existing contacts and their groups stay. A
 * contact elsewhere gets a request, and one without an account is subscribed to later. */
#pragma once

#include "cluster/services/jobs/job_run.h"
#include "presenced/admin/v1/job.pb-c.h"
#include "proto/rpc/rpc_call.h"

/* In the State column: the contact is listed without a presence subscription. */
#define BULK_CONTACTS_UNSUBSCRIBED "100"

extern const struct job_type bulk_contacts_type;

void bulk_contacts_submit(struct rpc_call *call, const Admin__BulkRowsRequest *request);
