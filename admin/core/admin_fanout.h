/* SPDX-License-Identifier: Apache-2.0 */
/* Asks the other nodes, so that a unary admin method can answer for the whole cluster.
 *
 * The handler's own method is called on each node over the links, with the caller's role. It
 * needs no quorum. There the call is marked as forwarded: it is not audited, and asks no
 * further nodes. So one handler serves both cases: it calls admin_fanout_ask(), and merges
 * whatever answers it gets with its own.
 *
 * Threads: the admin loop. */
#pragma once

#include "presenced/admin/v1/fanout.pb-c.h"
#include "proto/rpc/rpc_call.h"

enum { ADMIN_FANOUT_DEADLINE_MS = 3000 };

enum admin_fanout_outcome {
    ADMIN_FANOUT_ANSWERED,
    ADMIN_FANOUT_DOWN,    /* no link, or it is starting or stopping */
    ADMIN_FANOUT_TIMEOUT, /* no answer within the deadline */
    ADMIN_FANOUT_TOO_OLD, /* its version cannot answer */
    ADMIN_FANOUT_FAILED,  /* its handler failed the call */
};

/* In the call's arena. */
struct admin_fanout_answer {
    uint64_t node_id;
    const char *node; /* its name */
    enum admin_fanout_outcome outcome;
    void *response; /* of the method's response type, at most 16 MiB; NULL unless it answered */
    const char *why; /* otherwise a phrase: "there is no link to the node" */
};

struct admin_fanout_answers {
    struct admin_fanout_answer *nodes; /* sorted by name; without this node */
    size_t count;
};

struct admin_fanout {
    const ProtobufCMessage *request; /* NULL: the call's own; copied */
    const char *node;                /* NULL or "": all; otherwise only the one of this name */
    bool with_witnesses;
    /* 0: ADMIN_FANOUT_DEADLINE_MS. Cut to three quarters of the caller's own timeout, so that
     * the caller still gets the answers of the other nodes. */
    uint32_t deadline_ms;
    /* Called once, also if the caller has gone; synchronously if there is no node to ask. */
    void (*done)(struct rpc_call *call, struct admin_fanout_answers answers);
};

/* The call must stay open until done(). */
void admin_fanout_ask(struct rpc_call *call, const struct admin_fanout *fanout);

/* Whether another node forwarded this call, which then answers for this node only. */
bool admin_fanout_is_forwarded(const struct rpc_call *call);

/* For a request's field that selects one node. Fails the call if name is neither "" nor that
 * of a node. *ret_is_here: whether this node is among the selected ones. */
bool admin_fanout_select(struct rpc_call *call, const char *name, bool *ret_is_here);

/* The nodes that did not answer, for a response's `repeated SilentNode`. Returns their count.
 */
size_t admin_fanout_silent(struct rpc_call *call, struct admin_fanout_answers answers,
                           Admin__SilentNode ***ret_nodes);

/* The response inside a packed ForwardedAnswer, or NULL if it cannot be read. */
void *admin_fanout_unpack(const ProtobufCMessageDescriptor *type, struct span bytes,
                          struct arena *arena);
