/* SPDX-License-Identifier: Apache-2.0 */
/* The change feed as named events, such as "user.created", for programs that follow the
 * cluster.
 *
 * Some events are derived from the rows that notify clients. Each of the others has a row
 * without a kind (apply_event.h), which read_feed() skips. All nodes have the same events at
 * the same positions. Threads and errors as in read_cursor.h. */
#pragma once

#include <stdint.h>

#include "presenced/store/v1/store.pb-c.h"
#include "replication/read/read_cursor.h"

/* The next row to read: a log index, and the number of a row of that entry. */
struct read_event_position {
    uint64_t index, part;
};

/* The feed's rows from a position up to the entry `last`. Compare the position with
 * read_feed_trimmed() after the loop. */
struct read_event_rows {
    struct read_cursor cursor;
    struct read_event_position next;              /* after this row */
    const char *name;                             /* NULL: the row is not an event */
    const char *user, *former_user, *team, *room; /* "" unless they apply */
    const char *occupant, *reason;                /* the same */
    ProtobufCBinaryData session_id;               /* or empty */
    struct span node_event;                       /* a packed NodeEventRow, or empty */
};
struct read_event_rows read_event_rows_open(const struct statedb_view *view,
                                            struct read_event_position from, uint64_t last,
                                            int *ret_rc);
bool read_event_rows_next(struct read_event_rows *it);
