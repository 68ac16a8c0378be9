/* SPDX-License-Identifier: Apache-2.0 */
/* Shares a node's event streams of one kind among their callers. A caller may hold as many as
 * are still free, so one caller takes at most half, and never the last one beyond its first.
 * Pure. */
#pragma once

#include <string.h>

#include "proto/rpc/rpc_call.h"

enum { STREAM_SHARE_MAX = 128 };

struct stream_share {
    size_t all, own;
};

/* Counts an open stream for the admission of `call`. */
static inline void stream_share_count(struct stream_share *share, const struct rpc_call *call,
                                      const struct rpc_call *open)
{
    share->all++;
    share->own += strcmp(open->caller.name, call->caller.name) == 0;
}

/* If it returns false, it has failed the call. */
static inline bool stream_share_admit(struct stream_share share, struct rpc_call *call)
{
    if (share.all + share.own < STREAM_SHARE_MAX)
        return true;
    rpc_call_fail(call, RPC_STATUS_RESOURCE_EXHAUSTED, "close a stream, or ask another node",
                  "this node already serves %zu event streams, %zu of them to this caller",
                  share.all, share.own);
    return false;
}
