/* SPDX-License-Identifier: Apache-2.0 */
/* The effects of a block list change (XEP-0191, 3.3 and 3.4) on what clients already hold.
 * After a block, each side gets unavailable presence for the other's resources. After an
 * unblock, each gets the other's presence and last PEP items, as when a subscription begins.
 *
 * Each node does this for the sessions that it serves.
 *
 * Threads: the user's worker. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"
#include "presenced/store/v1/store.pb-c.h"

struct actor_msg;
struct im_worker;
struct user;

/* The user's cache already holds the new list. index: of the change. */
void block_change_apply(struct user *u, const Store__FeedRow *row, uint64_t index);

/* Handles ACTOR_MSG_BLOCKED, ACTOR_MSG_UNBLOCKED and ACTOR_MSG_HIDDEN. */
void block_change_receive(struct im_worker *w, struct span user, const struct actor_msg *n);
