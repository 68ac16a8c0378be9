/* SPDX-License-Identifier: Apache-2.0 */
/* The ordered output to one peer: the durable queue in the store, merged with transient items
 * in memory. A transient item follows the durable items that were queued before it. Presence
 * and events for several watchers become one item.
 *
 * Threads: the link's worker. */
#pragma once

#include "base/util/arena.h"
#include "node/peering/peering_context.h"

struct packet;
struct presence;

enum { PEERING_OUTBOUND_SIZE_MAX = 64 << 20 }; /* bytes of transient items */

/* Initialize context and peer; zero the rest. */
struct peering_outbound {
    struct peering_context *context;
    uint64_t peer;
    uint64_t sent; /* position of the last durable item in a frame */
    /* Newest position in the store, and the log index when it was read. */
    uint64_t queued, read_at;
    struct outbound_transient *first, *last;
    size_t size;
    size_t bulk_size, bulk_count; /* bytes and items of bulk data in the last frame */
};

/* Return false if the queue is over its limit. reason: NULL, or why the packet bounces. */
bool peering_outbound_packet(struct peering_outbound *o, const struct packet *p,
                             const char *reason);
bool peering_outbound_presence(struct peering_outbound *o, const struct presence *p);

/* Takes the next items for a frame, in the arena. */
void peering_outbound_fill(struct peering_outbound *o, Peering__Frame *frame,
                           struct arena *arena);

/* Drops the transient items. */
void peering_outbound_clear(struct peering_outbound *o);
