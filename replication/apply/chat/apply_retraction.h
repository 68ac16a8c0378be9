/* SPDX-License-Identifier: Apache-2.0 */
/* Retractions (XEP-0424): replaces the archived message, and its corrections, with a tombstone.
 * Under a hold, the row also keeps what was sent (read_archive_as_sent()). */
#pragma once

#include "base/util/span.h"
#include "presenced/store/v1/store.pb-c.h"
#include "replication/apply/refusal.h"

struct apply;

/* A conversation has no index of message IDs, so it is searched from its end. These are the
 * limits of one log entry. From level 4, a search that reaches one continues in steps that the
 * leader proposes. */
enum { APPLY_RETRACTION_LOOKS_MAX = 200, APPLY_RETRACTION_BYTES_MAX = 512 * 1024 };
enum { APPLY_RETRACTION_PENDING_MAX = 200 }; /* unfinished searches of one sender */

/* Call it when a message is stored. It does nothing unless that retracts one of the same
 * sender. room, groupchat: SPAN_NONE and NULL for a message between users. */
void apply_retraction_message(struct apply *a, const Store__MessagePut *c, struct span room,
                              const Store__RoomMessage *groupchat);

/* From level 3, the reason to refuse a retraction whose message is beyond that search, or none.
 * From level 4, it is refused only while the sender has too many unfinished searches.
 * groupchat: of a private message in a room, else NULL. */
enum refusal apply_retraction_refusal(struct apply *a, const Store__MessagePut *c,
                                      const Store__RoomMessage *groupchat);

/* Stores the message of that index with the tombstone as its body. */
void apply_retraction_replace(struct apply *a, Store__MessageRow *m, uint64_t index,
                              struct span tombstone);

/* The same only in the archive of a user who is moving here. */
void apply_retraction_moved(struct apply *a, const Store__MessagePut *c, struct span user,
                            struct span with);

void apply_retraction_step(struct apply *a, const Store__RetractionStep *c);

/* Deletes the message of that index. If it is a tombstone, a digest remains. */
void apply_retraction_delete(struct apply *a, const Store__MessageRow *m, uint64_t index);
