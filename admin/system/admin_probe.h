/* SPDX-License-Identifier: Apache-2.0 */
/* ProbeService handlers (services_context.h): store operations for benchmarks and tests
 * (probe.proto). Refused unless enabled in node.yaml. */
#pragma once

#include "proto/rpc/rpc_call.h"

void admin_probe_put(struct rpc_call *call, const ProtobufCMessage *request);
void admin_probe_swap(struct rpc_call *call, const ProtobufCMessage *request);
void admin_probe_get(struct rpc_call *call, const ProtobufCMessage *request);
void admin_probe_append(struct rpc_call *call, const ProtobufCMessage *request);
void admin_probe_list(struct rpc_call *call, const ProtobufCMessage *request);
void admin_probe_add(struct rpc_call *call, const ProtobufCMessage *request);
void admin_probe_count(struct rpc_call *call, const ProtobufCMessage *request);
void admin_probe_remove(struct rpc_call *call, const ProtobufCMessage *request);
