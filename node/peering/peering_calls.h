/* SPDX-License-Identifier: Apache-2.0 */
/* Unary calls to peer clusters from any node, beside the leader's links. The calls to one peer
 * share a connection to one of its nodes, which the peer closes when it is idle. If that node
 * fails, a call is repeated at the next, so methods must be idempotent.
 *
 * Threads: the context's worker. */
#pragma once

#include "base/util/list.h"
#include "cluster/link/node_call.h"
#include "node/peering/peering_context.h"

struct peering_calls_conn;

/* Initialize context; zero the rest. */
struct peering_calls {
    struct peering_context *context;
    SLIST_HEAD(, peering_calls_conn) conns;
};

/* done is called exactly once, never synchronously; with UNAVAILABLE if no node of the peer
 * answers. path: static. deadline_ms: of each attempt. */
void peering_calls_start(struct peering_calls *calls, uint64_t peer, const char *path,
                         const ProtobufCMessage *request, uint32_t deadline_ms,
                         node_call_done_fn done, void *arg);

/* Ends all calls. The context is closing, and stays open until they are answered. */
void peering_calls_close(struct peering_calls *calls);
