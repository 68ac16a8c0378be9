/* SPDX-License-Identifier: Apache-2.0 */
/* Creates or updates, by AXL, a telephony cluster's publish trunk to the nodes of this cluster,
 * and tests it. If a peer cluster has the publish trunk, this cluster gets a trunk of its own,
 * which only admits its subscriptions.
 * Threads: the admin loop. */
#pragma once

#include "proto/rpc/object/kinds_telephony.h"
#include "proto/rpc/rpc_call.h"

/* notice: one sentence for the administrator, borrowed. */
typedef void (*phone_remote_trunk_done_fn)(bool is_working, const char *notice, void *arg);

/* done is called exactly once, possibly before this returns. The call's arena holds the work.
 */
void phone_remote_trunk_set_up(struct rpc_call *call, const Admin__TelephonyCluster *cluster,
                               phone_remote_trunk_done_fn done, void *arg);
