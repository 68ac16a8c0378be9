/* SPDX-License-Identifier: Apache-2.0 */
/* Private messages between the occupants of a room (XEP-0045, 7.5).
 *
 * Such a message is delivered as one of its room. From level 3 on it is also in the archives of
 * its local users, as a conversation with the room, and waits in the recipient's inbox until a
 * client has it. It can therefore outlast the room. Users get it through
 * read_room_private_for(). */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/util/span.h"
#include "presenced/store/v1/store.pb-c.h"

struct apply;

/* Adds the archive and inbox rows for the entry's message, which is stored. */
void apply_private_keep(struct apply *a, const Store__MessagePut *c, struct span recipient);
/* Archives a message to a peer's room for its sender. */
void apply_private_keep_sent(struct apply *a, const Store__MessagePut *c);

/* Whether m may have such rows. If so, ret_users gets its sender and its recipient. */
bool apply_private_users(struct apply *a, const Store__MessageRow *m, struct span ret_users[2]);

/* A room no longer refers to one of its messages: erases it, unless a user still has it. */
void apply_private_leave_room(struct apply *a, uint64_t index);
