/* SPDX-License-Identifier: Apache-2.0 */
/* What the handlers of the methods on port 7500 get. Threads: the cluster's. */
#pragma once

#include "proto/rpc/rpc_call.h"

struct fileservice;
struct loop;
struct replica;

/* All borrowed. */
struct link_context {
    struct loop *loop;
    struct replica *replica;
    struct fileservice *files;
    const char *kind; /* of this node; may be NULL */
};

static inline const struct link_context *link_context_of(const struct rpc_call *call)
{
    return call->host->context;
}
