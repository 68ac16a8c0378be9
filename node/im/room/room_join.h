/* SPDX-License-Identifier: Apache-2.0 */
/* Room join sequence (XEP-0045, 7.1): occupant list, self-presence, history, then the subject.
 * The subject's send mark covers the whole sequence, since a client that has the subject
 * has all of it.
 *
 * Threads: the owning worker. */
#pragma once

#include "presenced/store/v1/store.pb-c.h"

struct occupancy;
struct takeover_sent;

enum { ROOM_JOIN_HISTORY_SIZE_MAX = 1 << 20 }; /* payload bytes, whatever the client requests */

/* event: the join from the change feed, which continues after it. */
void room_join_show(const struct occupancy *at, const Store__RoomEvent *event);
/* Repeats the sequence for a client that may have missed it on another node: the current
 * occupants, and the history that it lacks. */
void room_join_again(const struct occupancy *at, const struct takeover_sent *sent);

/* Sends the room's own presence, which has the hash of its avatar. */
void room_join_avatar(const struct occupancy *at);
