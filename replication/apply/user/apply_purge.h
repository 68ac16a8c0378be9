/* SPDX-License-Identifier: Apache-2.0 */
/* Erases the messages of a removed user in bounded steps, so that a large archive does not hold
 * up the log.
 *
 * The removal stores a purge row with its log index and a cursor. Readers skip the archive up
 * to that index (read_purge.h) and steps erase nothing after it, so the name can be used again
 * at once. A user who was renamed has one purge for each address (read_address.h).
 *
 * Unless the history is kept, the other side of a conversation loses a message when a step
 * reaches it. An archive on hold loses nothing. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"
#include "replication/read/read_address.h"

struct apply;

/* Keeps later imports from bringing back the messages of these addresses. */
void apply_purge_note_erased(struct apply *a, struct read_address_periods periods);

/* Empties the user's inbox. Does the first step, unless this entry has begun a grace period. */
void apply_purge_begin(struct apply *a, struct span user, uint32_t rows_max,
                       bool keeps_history);

/* Level 3. Begins to delete these periods of a user's or, from level 4, a room's archive; and
 * the same for a whole account that is at home at a peer, with its inbox. Colleagues keep their
 * side. Readers do not skip those rows, so the purge must be finished before an account gets
 * the address. */
void apply_purge_archive(struct apply *a, struct read_address_periods periods);
void apply_purge_moved(struct apply *a, struct span user);
void apply_purge_finish_archive(struct apply *a, struct span user);

/* Begins to erase what colleagues have kept of the removed users of an address. Returns false
 * if there are none. */
bool apply_purge_erase_removed(struct apply *a, struct span user, uint32_t rows_max);

/* Erases at most rows_max messages, and sets has_more. NOT_FOUND: no purge is pending. */
void apply_purge_step(struct apply *a, struct span user, uint32_t rows_max);

/* The index up to which the user's archive rows are those of a removed user; 0: none. */
uint64_t apply_purge_index(struct apply *a, struct span user);

/* Whether a colleague's hold would keep some of the user's messages. From command level 3, the
 * address then remembers the user as after a removal that keeps the history. */
bool apply_purge_meets_hold(struct apply *a, struct span user);
bool apply_purge_periods_meet_hold(struct apply *a, struct read_address_periods periods);

/* Whether messages under the address of one of these periods are still being erased. */
bool apply_purge_is_pending(struct apply *a, struct read_address_periods periods);
