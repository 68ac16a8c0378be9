/* SPDX-License-Identifier: Apache-2.0 */
/* SessionService handlers (services_context.h): list and end sessions.
 *
 * Live sessions come from the node's workers; other sessions in the store are waiting to be
 * resumed. The other nodes add the connections of their own sessions. Ending covers both: the
 * workers close the streams, and commands then end whatever remains in the store, so that
 * nothing can be resumed. */
#pragma once

#include "cluster/services/core/services_module.h"
#include "proto/rpc/rpc_call.h"

struct admin_hooks_ask;

extern const struct services_module admin_sessions_module;

/* Counts online users. counted() gets the borrowed answer and must complete the call. If the
 * workers cannot be queried, the call fails instead. */
void admin_sessions_count(struct rpc_call *call,
                          void (*counted)(struct rpc_call *call,
                                          const struct admin_hooks_ask *ask));
