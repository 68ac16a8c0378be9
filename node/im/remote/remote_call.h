/* SPDX-License-Identifier: Apache-2.0 */
/* A unary call to a peer cluster from any worker. One worker of the node has the connections
 * (node/peering/peering_calls.h), and the call travels there and back as a message.
 *
 * Threads: the caller's worker, unless stated. */
#pragma once

#include <protobuf-c/protobuf-c.h>

#include "base/event/mailbox.h"
#include "base/util/strbuf.h"

struct im_worker;
struct loop;

/* Where a worker's calls go. Zeroed, they all fail. */
struct remote_call_route {
    struct loop *loop;
    void (*deliver)(struct message *call, void *owner);
};

/* Fill in the first part, and zero the rest. The call and its request stay valid and unchanged
 * until done() is called, which happens exactly once and never synchronously. */
struct remote_call {
    uint64_t peer;
    const char *path; /* static */
    const ProtobufCMessage *request;
    const ProtobufCMessageDescriptor *answer_type; /* an answer is validated like an item */
    uint32_t deadline_ms;                          /* for each node of the peer that is tried */
    void (*done)(struct remote_call *call, struct span answer); /* SPAN_NONE: it failed */

    struct message message;
    struct im_worker *worker;
    struct strbuf answer;
    bool is_answered;
};

/* The worker stays open until the call has ended. */
void remote_call_start(struct im_worker *w, struct remote_call *call);

/* Ends a call with a copy of the packed answer, or SPAN_NONE. Any thread. */
void remote_call_end(struct remote_call *call, struct span answer);
