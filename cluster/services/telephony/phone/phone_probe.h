/* SPDX-License-Identifier: Apache-2.0 */
/* Tests a new presence gateway with one SIP request over TLS: whether this cluster admits the
 * gateway, and whether the gateway trusts this node. Threads: the admin loop. */
#pragma once

#include "proto/rpc/object/kinds_phone.h"
#include "proto/rpc/rpc_call.h"

/* fault: the cause, or NULL if both sides trust each other. */
typedef void (*phone_probe_done_fn)(const char *fault, void *arg);

/* done is called exactly once, possibly before this returns. The call's arena holds the work.
 */
void phone_probe_run(struct rpc_call *call, const Admin__PresenceGateway *gateway,
                     phone_probe_done_fn done, void *arg);
