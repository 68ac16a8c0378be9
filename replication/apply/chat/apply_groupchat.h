/* SPDX-License-Identifier: Apache-2.0 */
/* Messages from occupants: groupchat, private messages, and messages sent through the room to a
 * non-occupant. Refusals are bounces, as for other messages; apply_room.h lists the reason
 * codes. */
#pragma once

#include "presenced/store/v1/store.pb-c.h"

struct apply;

/* Applies a MessagePut that has a room. */
void apply_groupchat_put(struct apply *a, const Store__MessagePut *c);
