/* SPDX-License-Identifier: Apache-2.0 */
/* SettingService and LogService handlers (admin_api.h): the replicated settings, and this
 * node's log levels. */
#pragma once

#include "proto/rpc/rpc_call.h"

struct admin_api;

void admin_setting_list(struct rpc_call *call, const ProtobufCMessage *request);
void admin_setting_get(struct rpc_call *call, const ProtobufCMessage *request);
void admin_setting_set(struct rpc_call *call, const ProtobufCMessage *request);
/* Applies the cluster's log.level, or node.yaml's if it is unset. Call at start and whenever
 * the setting may have changed. */
void admin_setting_apply_log(const struct admin_api *api);

void admin_setting_log_level(struct rpc_call *call, const ProtobufCMessage *request);
