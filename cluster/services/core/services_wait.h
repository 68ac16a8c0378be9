/* SPDX-License-Identifier: Apache-2.0 */
/* Polls on behalf of an RPC for a condition that the cluster will soon reach by itself, such as
 * its first leader or its CA. Threads: the admin loop only. */
#pragma once

#include "proto/rpc/rpc_call.h"

enum { SERVICES_WAIT_MS = 10000 };

/* Calls look() at once, then periodically, until it returns true: the condition holds and the
 * call continues. Ends the call if its client is gone, or after SERVICES_WAIT_MS with the error
 * text `missing`. Between the calls of look(), call->user belongs to the wait. */
void services_wait_start(struct rpc_call *call, bool (*look)(struct rpc_call *call),
                         const char *missing);
