/* SPDX-License-Identifier: Apache-2.0 */
/* Ends the wait of sessions that are entering a peer's room (apply_room_entry.h), and checks
 * what a peer's users write to our rooms.
 *
 * Threads: the context's worker. */
#pragma once

#include "node/peering/peering_context.h"

/* On the leader, about once a second: fails the entries that have waited for
 * peering.outage_after. */
void peering_rooms_expire(struct peering_context *c, uint64_t peer);

/* A valid presence from the peer. If it refuses an entry, that gets no second error later. */
void peering_rooms_note(struct peering_context *c, uint64_t peer,
                        const Peering__Presence *presence);

/* Whether a valid item is a message to a room's occupants that may correct an earlier one. */
bool peering_rooms_is_correction(const Peering__Item *item);

/* Applies muc_earlier.h to a valid item. The peer may not know of a guest or an insider yet, or
 * may run a release that has none. Returns false if it has bounced the item. */
bool peering_rooms_admit(struct peering_context *c, Peering__Item *item, struct arena *arena);
