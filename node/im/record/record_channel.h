/* SPDX-License-Identifier: Apache-2.0 */
/* The send side of a record table: batches its notes for each loop iteration, and completes the
 * waits for another node's acknowledgement and for a round trip to all nodes.
 *
 * Threads: the table's loop. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/event/mailbox.h"
#include "base/util/list.h"
#include "base/util/span.h"
#include "node/im/record/record_peers.h"
#include "node/im/record/record_table.h"
#include "presenced/live/v1/live.pb-c.h"

struct im;
struct loop;
struct record_channel_batch;
struct record_channel_ping;

/* The Note.user of the tables that are not sharded by user. */
#define RECORD_CHANNEL_UNSHARDED "-"

/* Zeroed, with the first part set, is ready. */
struct record_channel {
    struct im *im;
    struct loop *loop;
    enum record_table_kind kind;
    bool is_sharded; /* a key is a bare JID, a NUL and more; the JID selects the worker */
    struct record_peers peers;

    struct record_channel_batch *open;
    SLIST_HEAD(, record_channel_ping) pings;
    struct record_table_wait *ready, *last_ready; /* complete at the end of the iteration */
    struct message turn;
    uint64_t ping_count;
    size_t flight_count, flight_size;
    bool is_turn_asked;
    void (*closed)(void *arg);
    void *closed_arg;
};

/* Queues a note for one node, or with to = 0 for all. Sets m->kind. */
void record_channel_send(struct record_channel *c, uint64_t to, Live__Record *m);

/* See record_table_sync() and record_table_catch_up(). */
void record_channel_sync(struct record_channel *c, struct record_table_wait *wait);
void record_channel_ping(struct record_channel *c, struct span key,
                         struct record_table_wait *wait);

/* A node answered the ping with that id; or with id 0, it will answer none. */
void record_channel_pong(struct record_channel *c, uint64_t node, uint64_t id);

/* Completes all waits, and calls closed() asynchronously once no batch is in flight. */
void record_channel_close(struct record_channel *c, void (*closed)(void *arg), void *arg);
