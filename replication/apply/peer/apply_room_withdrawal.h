/* SPDX-License-Identifier: Apache-2.0 */
/* Carries moderations and purges from a room's host to its mirrors (level 5).
 *
 * A withdrawal is a numbered update. So a peer that misses one sees a gap, and closes its
 * mirror with all its messages. A mirror's archive is only a cache for the history on entry, so
 * the mirror looks at its latest messages, and in doubt hides all older ones. It hides them
 * like a purge does, under its own grace period. */
#pragma once

#include "base/util/span.h"
#include "presenced/store/v1/store.pb-c.h"

struct apply;

/* At the host: replaces the message of that index with the tombstone, here and at the mirrors.
 */
void apply_room_withdrawal_moderate(struct apply *a, struct span room, Store__MessageRow *m,
                                    uint64_t index, ProtobufCBinaryData tombstone);

/* After a purge. It does nothing unless the address is a room with mirrors. */
void apply_room_withdrawal_purged(struct apply *a, struct span room, uint64_t before_us);

/* Before a room's message gets its tombstone. The host tells the sender's cluster which files
 * it links, because that cluster may have no mirror any more. */
void apply_room_withdrawal_files(struct apply *a, const Store__MessageRow *m, uint64_t index);

/* At a mirror. */
void apply_room_withdrawal_receive(struct apply *a, struct span room,
                                   const Peering__RoomWithdrawal *withdrawal);
