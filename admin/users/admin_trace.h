/* SPDX-License-Identifier: Apache-2.0 */
/* UserService.Trace handler (services_context.h): traces a user's messages, from the store and
 * from the nodes' recent routing decisions. */
#pragma once

#include "proto/rpc/rpc_call.h"

void admin_trace_find(struct rpc_call *call, const ProtobufCMessage *request);
