/* SPDX-License-Identifier: Apache-2.0 */
/* RoomService handlers (services_context.h): inspect and manage rooms. */
#pragma once

#include "cluster/services/core/services_module.h"
#include "presenced/store/v1/store.pb-c.h"
#include "proto/rpc/rpc_call.h"

extern const struct services_module admin_room_module;

/* Converts NAME or NAME@conference.DOMAIN to a prepared bare JID. On error, fails the call and
 * returns NULL. */
char *admin_room_address(struct rpc_call *call, const char *text);

/* Whether a name that might be a user's is the whole address of a room. */
bool admin_room_is_address(struct rpc_call *call, const char *text);

/* Like admin_room_address(), but also fails the call if the room does not exist. */
char *admin_room_existing(struct rpc_call *call, const char *text);

/* Whether a RoomChange succeeded. If not, fails the call. */
bool admin_room_is_done(struct rpc_call *call, const char *room, const Store__Result *result);
