/* SPDX-License-Identifier: Apache-2.0 */
/* GroupService handlers (services_context.h): redundancy groups. */
#pragma once

#include "proto/rpc/rpc_call.h"

void admin_group_create(struct rpc_call *call, const ProtobufCMessage *request);
void admin_group_change(struct rpc_call *call, const ProtobufCMessage *request);
void admin_group_list(struct rpc_call *call, const ProtobufCMessage *request);
void admin_group_remove(struct rpc_call *call, const ProtobufCMessage *request);
