/* SPDX-License-Identifier: Apache-2.0 */
/* Serves the routes under /v1/ by calling their gRPC methods in process, so roles, limits and
 * the audit trail are the same for both.
 *
 * A streaming method answers with one JSON document a line, or with server-sent events if the
 * client accepts text/event-stream.
 *
 * Threads: the admin loop. */
#pragma once

#include "proto/rpc/rpc_call.h"

bool rest_call_has_path(const struct http_msg *m);

/* The response may be complete before this returns. */
void rest_call_begin(const struct rpc_host *host, const struct rpc_caller *caller,
                     struct http_exchange *x);

/* Call from http_msg_events.cancelled. */
void rest_call_cancelled(struct http_exchange *x);
