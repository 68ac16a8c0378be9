/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps a running node in the cluster while it has the only copy of an uploaded file or of a
 * spooled message. The files are copied to another node, for some seconds in each call.
 * A copy that another node knows to be damaged does not count.
 * Nothing can be known of a node that is down, so it passes.
 *
 * Threads: the admin loop. */
#pragma once

#include "proto/rpc/rpc_call.h"

struct cluster_node;

/* Calls passed(), perhaps at once, or fails the call: with ABORTED if more time may help. Uses
 * call->user until then. */
void removal_guard_check(struct rpc_call *call, const struct cluster_node *node,
                         void (*passed)(struct rpc_call *call));
