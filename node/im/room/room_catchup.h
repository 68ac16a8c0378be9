/* SPDX-License-Identifier: Apache-2.0 */
/* Room catch-up for a session that resumes on this node (takeover.h). Each missed message is
 * sent exactly once, identified by its log index. Occupant and room changes are replayed from
 * the earliest point the client may have missed; duplicates are harmless. The store has no rows
 * for departed occupants, so recent departures are kept here in memory.
 *
 * Threads: the owning worker. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "presenced/store/v1/store.pb-c.h"

struct im_worker;
struct session;
struct takeover_sent;

/* Beyond these limits the oldest departures are dropped; clients may see stale occupants. */
enum { ROOM_CATCHUP_DEPARTURES_MAX = 16384, ROOM_CATCHUP_SIZE_MAX = 16 << 20 };

struct room_catchup_departure {
    uint64_t index;
    uint8_t *row; /* packed Store__FeedRow */
    size_t size;
};

struct room_catchup_log {
    struct room_catchup_departure *departures; /* NULL before the first departure */
    size_t count, forgotten_count; /* totals; the newest is at (count - 1) % DEPARTURES_MAX */
    size_t size;                   /* bytes of the retained rows */
};
void room_catchup_log_done(struct room_catchup_log *log);
/* Handles a room row from the change feed. */
void room_catchup_note(struct im_worker *w, uint64_t index, const Store__FeedRow *row);

struct room_catchup {
    struct session *session;
    const struct takeover_sent *sent;
    uint64_t *messages; /* log indexes, in order */
    size_t count, capacity, shown_count;
};

/* Finds the session's rooms and the messages that its client lacks. If the client may have
 * missed its own join, it is sent the departures after changes_after and then the join sequence
 * again. */
void room_catchup_open(struct room_catchup *a, struct session *s,
                       const struct takeover_sent *sent, uint64_t changes_after);
/* Queues the messages before a log index. */
void room_catchup_show(struct room_catchup *a, uint64_t before);
/* Queues the remaining messages. */
void room_catchup_close(struct room_catchup *a);

/* Sends the occupant joins, changes and departures after a log index. */
void room_catchup_changes(struct session *s, uint64_t after);

/* Resynchronizes all local occupants after the feed was trimmed past the worker's position. */
void room_catchup_resync(struct im_worker *w);
