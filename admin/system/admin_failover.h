/* SPDX-License-Identifier: Apache-2.0 */
/* NodeService handlers (services_context.h): manual failover, fallback, recovery and drain, and
 * the list of recent node events. */
#pragma once

#include "proto/rpc/rpc_call.h"

void admin_failover_node(struct rpc_call *call, const ProtobufCMessage *request);
void admin_failover_list_events(struct rpc_call *call, const ProtobufCMessage *request);
