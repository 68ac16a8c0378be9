/* SPDX-License-Identifier: Apache-2.0 */
/* TeamService handlers (services_context.h): teams, which are groups of users with a shared
 * policy. */
#pragma once

#include "presenced/admin/v1/admin.pb-c.h"
#include "proto/rpc/rpc_call.h"

void directory_team_rpc_change(struct rpc_call *call, const ProtobufCMessage *request);
void directory_team_rpc_link(struct rpc_call *call, const ProtobufCMessage *request);
void directory_team_rpc_unlink(struct rpc_call *call, const ProtobufCMessage *request);
void directory_team_rpc_set_role(struct rpc_call *call, const ProtobufCMessage *request);
void directory_team_rpc_list(struct rpc_call *call, const ProtobufCMessage *request);
void directory_team_rpc_list_users(struct rpc_call *call, const ProtobufCMessage *request);
void directory_team_rpc_remove(struct rpc_call *call, const ProtobufCMessage *request);

/* Fills in the user's teams and the resulting archive policy. */
void directory_team_rpc_fill(struct rpc_call *call, Admin__User *user);
