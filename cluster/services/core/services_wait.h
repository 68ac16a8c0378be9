/* SPDX-License-Identifier: Apache-2.0 */
/* Polls on behalf of an RPC for a condition that the cluster will soon reach by itself, such as
 * its first leader or its CA. Threads: the admin loop only. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/event/wheel.h"
#include "proto/rpc/rpc_call.h"

enum { SERVICES_WAIT_MS = 10000 };

/* Must be the first member of the struct that call->user points to. */
struct services_wait {
    struct wheel_timer timer;
    struct rpc_call *call;
    uint64_t give_up_ms;
    bool (*look)(struct rpc_call *call); /* true: the condition holds and the call continues */
    const char *missing;                 /* error text after SERVICES_WAIT_MS */
};

/* Checks at once, then periodically. Ends the call on timeout or if its client is gone. */
void services_wait_start(struct rpc_call *call, bool (*look)(struct rpc_call *call),
                         const char *missing);
