/* SPDX-License-Identifier: Apache-2.0 */
/* Ends the wait of sessions that are entering a peer's room (apply_room_entry.h).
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
