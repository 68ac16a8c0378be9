/* SPDX-License-Identifier: Apache-2.0 */
/* One reader of the stream of named events: its filter, its position, and the events that it
 * gets.
 *
 * An event's ID is the reader's whole position. The part in the change feed (read_event.h) is
 * valid on every node of the cluster. The part in the presence table is valid only for that
 * table and the same users. A part that is not valid causes its reset event.
 *
 * Threads: the admin loop. */
#pragma once

#include "admin/events/presence_table.h"
#include "presenced/admin/v1/presence.pb-c.h"
#include "proto/rpc/rpc_call.h"
#include "replication/read/read_event.h"

enum { EVENT_READER_PRESENCE = 1 }; /* a bit of `kinds`; the others are in the change feed */

struct event_reader {
    struct rpc_call *call;
    unsigned kinds;
    struct hashmap users; /* a set of addresses; empty: the local users */
    uint64_t cluster_id;
    struct read_event_position feed;
    uint64_t table_id, table_number;
};

/* Fills a zeroed reader from the request. On an error it fails the call and returns false.
 * Otherwise free `users` afterwards. */
bool event_reader_open(struct event_reader *r, struct rpc_call *call,
                       const Admin__WatchNamedEventsRequest *request);

/* Sends the reset events that the reader's position needs. */
void event_reader_begin(struct event_reader *r, uint64_t table_id);

/* Sends a limited number of events. Returns 1 if more are waiting, 0, or an error of the store.
 */
int event_reader_step(struct event_reader *r, const struct presence_table *table);

void event_reader_heartbeat(const struct event_reader *r);
