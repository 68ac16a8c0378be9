/* SPDX-License-Identifier: Apache-2.0 */
/* SettingService and LogService handlers (services_context.h): the replicated settings, and
 * this node's log levels. */
#pragma once

#include "proto/rpc/rpc_call.h"

struct services_context;

void admin_setting_list(struct rpc_call *call, const ProtobufCMessage *request);
void admin_setting_get(struct rpc_call *call, const ProtobufCMessage *request);
void admin_setting_set(struct rpc_call *call, const ProtobufCMessage *request);
/* Applies the cluster's log.level, or node.yaml's if it is unset. Call at start and whenever
 * the setting may have changed. */
void admin_setting_apply_log(const struct services_context *services);

void admin_setting_log_level(struct rpc_call *call, const ProtobufCMessage *request);
