/* SPDX-License-Identifier: Apache-2.0 */
/* RoomService handlers (services_context.h): inspect and manage rooms. */
#pragma once

#include "proto/rpc/rpc_call.h"

void admin_room_create(struct rpc_call *call, const ProtobufCMessage *request);
void admin_room_list(struct rpc_call *call, const ProtobufCMessage *request);
void admin_room_get(struct rpc_call *call, const ProtobufCMessage *request);
void admin_room_affiliate(struct rpc_call *call, const ProtobufCMessage *request);
void admin_room_destroy(struct rpc_call *call, const ProtobufCMessage *request);
