/* SPDX-License-Identifier: Apache-2.0 */
/* UserService handlers (admin_api.h) for single accounts. */
#pragma once

#include "admin/core/admin_password.h"
#include "presenced/store/v1/store.pb-c.h"
#include "proto/rpc/rpc_call.h"

void admin_users_create(struct rpc_call *call, const ProtobufCMessage *request);
void admin_users_set_password(struct rpc_call *call, const ProtobufCMessage *request);
void admin_users_list(struct rpc_call *call, const ProtobufCMessage *request);
void admin_users_get(struct rpc_call *call, const ProtobufCMessage *request);
void admin_users_remove(struct rpc_call *call, const ProtobufCMessage *request);
void admin_users_switch(struct rpc_call *call, const ProtobufCMessage *request);
void admin_users_set_role(struct rpc_call *call, const ProtobufCMessage *request);

/* Deletes an account and completes the call with reply (NULL: a RemoveUserResponse). */
void admin_users_remove_account(struct rpc_call *call, const char *user,
                                const ProtobufCMessage *reply);

/* Builds a UserPut with derived credentials, entirely in the arena. */
Store__UserPut *admin_users_row(struct arena *arena, Store__UserPut__Mode mode,
                                const char *user, const struct admin_password *password);
