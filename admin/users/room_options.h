/* SPDX-License-Identifier: Apache-2.0 */
/* Converts between a room's stored configuration and the RoomOptions of the admin API. Texts
 * live in the arena. Pure. */
#pragma once

#include "presenced/admin/v1/admin.pb-c.h"
#include "presenced/store/v1/store.pb-c.h"
#include "proto/rpc/object/object_value.h"

/* MessageRow.kind of the messages that the admin API stores: a chat or groupchat message that
 * is important and, for a chat, may be copied to other devices (node/im/core/packet.c). */
enum { ROOM_OPTIONS_KIND_CHAT = 0x601, ROOM_OPTIONS_KIND_GROUPCHAT = 0x403 };

/* Without the password. */
Admin__RoomOptions *room_options_of(const Store__RoomRow *row, struct arena *arena);

/* Applies the named fields of `options`, which may be NULL, to change->config, and sets
 * change->subject if that is named. Without names it takes the fields that are not empty. */
bool room_options_take(const Admin__RoomOptions *options, char *const *fields, size_t count,
                       struct arena *arena, Store__RoomChange *change,
                       struct object_error *ret_error);

/* A stored message's content: one element with this text. */
ProtobufCBinaryData room_options_element(const char *name, const char *text,
                                         struct arena *arena);

/* Without `fields`, proto3 cannot tell false from absent. The first option of a new room that
 * is false although its default is true; NULL if there is none. */
const char *room_options_unclear(const Admin__RoomOptions *given, Store__RoomConfig *config,
                                 struct arena *arena);
