/* SPDX-License-Identifier: Apache-2.0 */
/* The receiving side of one Deliver stream.
 *
 * Durable items are proposed in order, many at a time, and a frame is acknowledged when all its
 * items have taken effect. Transient items pass durable ones of other senders, but never those
 * of their own sender. Presence waits for the scheduler, and later items wait behind it. If a
 * proposal fails, the stream ends and the peer sends again.
 *
 * Threads: the worker of the server. */
#pragma once

#include "node/peering/peering_context.h"
#include "proto/rpc/rpc_call.h"

/* Takes ownership of the call. */
void peering_inbound_open(struct peering_context *context, struct rpc_call *call,
                          uint64_t peer);

/* rpc_method.received. */
void peering_inbound_received(struct rpc_call *call, struct span packed);
/* rpc_host.ended, for a call passed to peering_inbound_open(). */
void peering_inbound_ended(struct rpc_call *call);
