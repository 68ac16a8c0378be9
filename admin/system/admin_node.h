/* SPDX-License-Identifier: Apache-2.0 */
/* NodeService handlers (services_context.h): list, join and remove cluster nodes. */
#pragma once

#include "proto/rpc/rpc_call.h"

void admin_node_create_token(struct rpc_call *call, const ProtobufCMessage *request);
void admin_node_join(struct rpc_call *call, const ProtobufCMessage *request);
void admin_node_list(struct rpc_call *call, const ProtobufCMessage *request);
void admin_node_remove(struct rpc_call *call, const ProtobufCMessage *request);
