/* SPDX-License-Identifier: Apache-2.0 */
/* The occupants' statuses that are not in the log (room_status.h). Each worker has those of its
 * users' sessions, on whichever node they are. There is at most one entry for each occupant row
 * of the store. It replaces the row's body unless the row has a later stanza of the client.
 *
 * Threads: the owning worker, except where stated. */
#pragma once

#include <stdint.h>

#include "base/event/rwlock.h"
#include "base/util/hashmap.h"
#include "base/util/strbuf.h"
#include "presenced/live/v1/live.pb-c.h"

struct commit_interest;

struct room_table_entry {
    struct room_table_entry *next; /* of the same session */
    uint64_t epoch, version, n;    /* as in Live__RoomStatus */
    uint64_t after;                /* log index that precedes it */
    uint64_t position, changed_ms; /* the feed position and loop time of its arrival */
    struct span room, body, own;
};

struct room_table {
    struct rwlock lock;            /* the owner needs it only to write */
    struct hashmap sessions;       /* id to its first entry */
    struct commit_interest *rooms; /* the rooms with occupants on this worker; any thread */
};

/* While no worker runs. */
void room_table_init(struct room_table *t);
void room_table_done(struct room_table *t);

const struct room_table_entry *room_table_first(const struct room_table *t, struct span id);
/* Whether the row has a later stanza than stanza n of this epoch. The number alone does not
 * tell: after a resumption, a client that does not resend uses unacknowledged ones again. */
bool room_table_is_outdated(const Store__RoomOccupantRow *row, uint64_t epoch, uint64_t n);
/* The entry that replaces the body of this row, or NULL. */
const struct room_table_entry *room_table_find(const struct room_table *t, struct span room,
                                               const Store__RoomOccupantRow *row);
/* Any thread. Lets row->body point to a copy of that entry's body, and returns its position.
 * Returns 0 if there is none. */
uint64_t room_table_show(struct room_table *t, struct span room, Store__RoomOccupantRow *row,
                         struct strbuf *body);

/* Copies the entry. Returns false if the table has the same or a newer version. */
bool room_table_put(struct room_table *t, struct span id,
                    const struct room_table_entry *fields);
/* The occupant has left at this log index. */
void room_table_remove(struct room_table *t, struct span id, struct span room, uint64_t index);
/* Removes the entries of all occupants who have left by this log index. */
struct statedb_view;
void room_table_sweep(struct room_table *t, const struct statedb_view *view, uint64_t index);

/* The result borrows from its arguments. */
Live__RoomStatus room_table_note(struct span id, const struct room_table_entry *e);
