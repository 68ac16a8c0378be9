/* SPDX-License-Identifier: Apache-2.0 */
/* FeedService.Test: logs in, and prepares the tables in a transaction that is rolled back.
 *
 * Threads: the admin loop; the work is done on the check pool. */
#pragma once

#include "presenced/admin/v1/feed.pb-c.h"
#include "proto/rpc/rpc_call.h"

void pgfeed_probe_test(struct rpc_call *call, const Admin__FeedRequest *request);
