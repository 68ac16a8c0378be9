/* SPDX-License-Identifier: Apache-2.0 */
/* One RPC to another node, with its answer or error.
 *
 * Threads: the loop's own thread only. */
#pragma once

#include <protobuf-c/protobuf-c.h>
#include <stdint.h>

#include "base/event/loop.h"
#include "proto/rpc/rpc_status.h"

struct nodeclient;

enum { NODECALL_ANSWER_MAX = 16 * 1024 * 1024 }; /* bytes; fits a snapshot chunk */

/* Borrowed for the callback. */
struct nodecall_answer {
    enum rpc_status status;
    struct span body;    /* when OK: the message, packed */
    struct span message; /* otherwise: the error message */
    struct span hint;    /* and a hint to fix it, or SPAN_NONE */
};
typedef void (*nodecall_done_fn)(const struct nodecall_answer *answer, void *arg);

struct nodecall; /* opaque */

/* Prepares a call; path is a static string. done is called exactly once, at the latest
 * deadline_ms after the start or when the connection ends. */
struct nodecall *nodecall_new(struct loop *loop, const char *path,
                              const ProtobufCMessage *request, uint32_t deadline_ms,
                              nodecall_done_fn done, void *arg);

/* Starts the call on an open connection. If client is NULL or accepts no more calls, the result
 * is UNAVAILABLE. done is never called synchronously. */
void nodecall_start(struct nodecall *c, struct nodeclient *client);

/* Instead of starting the call, ends it now as UNAVAILABLE. */
void nodecall_fail(struct nodecall *c, struct span message);
