/* SPDX-License-Identifier: Apache-2.0 */
/* The change feed: the changes made by the entries after a log index, in order.
 *
 * MESSAGE, SENT and ROOM_MESSAGE rows are not stored but derived from the entry's message, as
 * long as it exists. A party that archives the message finds it through the archive; the others
 * have a feed_of row.
 *
 * Threads: any. A view may show entries applied during the read, so a consumer that tracks a
 * position must stop after it. Errors as in read.h. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"
#include "presenced/store/v1/store.pb-c.h"

struct statedb_view;

/* Rows are borrowed for the call. message: the entry's stored message for MESSAGE, SENT,
 * ROOM_MESSAGE and BOUNCE; NULL for other kinds, or if it has been erased. Returns false to end
 * the walk. */
typedef bool (*read_feed_fn)(uint64_t index, const Store__FeedRow *row,
                             const Store__MessageRow *message, void *arg);

/* Feed rows after a log index, in order. Returns 0; or 1 if some were trimmed before or during
 * the read, and the consumer must reload from the state. An index stays valid after a snapshot
 * is installed: the rows that the other node retained after it are returned. */
int read_feed(const struct statedb_view *view, uint64_t after, read_feed_fn each, void *arg);

/* Whether a consumer needs the MESSAGE and SENT rows of a message between these bare JIDs. */
typedef bool (*read_feed_wants_fn)(uint64_t index, struct span from, struct span to, void *arg);

/* Like read_feed(), but a one-to-one message that is not wanted is skipped without being
 * decoded. wants may be NULL. */
int read_feed_wanted(const struct statedb_view *view, uint64_t after, read_feed_wants_fn wants,
                     read_feed_fn each, void *arg);

/* Only the MESSAGE and SENT rows of one user, or the ROOM_MESSAGE rows of a room. Returns as
 * above. */
int read_feed_of(const struct statedb_view *view, struct span user, uint64_t after,
                 read_feed_fn each, void *arg);

/* Rows below this index were trimmed. */
int read_feed_trimmed(const struct statedb_view *view, uint64_t *ret_index);
