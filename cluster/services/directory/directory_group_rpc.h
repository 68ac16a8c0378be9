/* SPDX-License-Identifier: Apache-2.0 */
/* ContactGroupService handlers (services_context.h): directory groups in contact lists. */
#pragma once

#include "proto/rpc/rpc_call.h"

void directory_group_rpc_list(struct rpc_call *call, const ProtobufCMessage *request);
void directory_group_rpc_assign(struct rpc_call *call, const ProtobufCMessage *request);
void directory_group_rpc_remove(struct rpc_call *call, const ProtobufCMessage *request);
