/* SPDX-License-Identifier: Apache-2.0 */
/* One RPC to another node, with its answer or error.
 *
 * Threads: the loop's own thread only. */
#pragma once

#include <protobuf-c/protobuf-c.h>
#include <stdint.h>

#include "base/event/loop.h"
#include "proto/rpc/rpc_status.h"

struct node_client;

enum { NODE_CALL_ANSWER_MAX = 16 * 1024 * 1024 }; /* bytes; fits a snapshot chunk */

/* Borrowed for the callback. */
struct node_call_answer {
    enum rpc_status status;
    struct span body;    /* when OK: the message, packed */
    struct span message; /* otherwise: the error message */
    struct span hint;    /* and a hint to fix it, or SPAN_NONE */
};
typedef void (*node_call_done_fn)(const struct node_call_answer *answer, void *arg);

struct node_call; /* opaque */

/* Prepares a call; path is a static string. done is called exactly once, at the latest
 * deadline_ms after the start or when the connection ends. */
struct node_call *node_call_new(struct loop *loop, const char *path,
                                const ProtobufCMessage *request, uint32_t deadline_ms,
                                node_call_done_fn done, void *arg);

/* Starts the call on an open connection. If client is NULL or accepts no more calls, the result
 * is UNAVAILABLE. done is never called synchronously. */
void node_call_start(struct node_call *c, struct node_client *client);

/* Instead of starting the call, ends it now as UNAVAILABLE. */
void node_call_fail(struct node_call *c, struct span message);
