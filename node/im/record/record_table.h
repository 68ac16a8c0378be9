/* SPDX-License-Identifier: Apache-2.0 */
/* Replicated soft state: a table of records with a lifetime, copied to every node over the live
 * streams. It never touches the Raft log, so it works without a quorum, and it is lost when all
 * nodes stop.
 *
 * Any node may put or remove any record, and the last writer wins. The writer becomes the
 * record's owner. When an owner is unreachable, one of the other nodes adopts the record.
 * During a partition a record can have an owner on each side.
 *
 * Threads: the loop that the table was opened on (im_hub_open_table()). Callbacks may use the
 * table, and are never called from within a call to it. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/event/wheel.h"
#include "base/util/span.h"

struct record_table;

/* One table for each kind. Nodes exchange these numbers: never renumber. */
enum record_table_kind {
    RECORD_TABLE_PUBLICATIONS = 1,
    RECORD_TABLE_SIP_REGISTRATIONS = 2,
    RECORD_TABLE_SIP_SUBSCRIPTIONS = 3, /* this cluster is the notifier */
    RECORD_TABLE_SIP_SUBSCRIBERS = 4,   /* this cluster is the subscriber */
    RECORD_TABLE_PHONE_LINES = 5,
    RECORD_TABLE_TRUNK_PUBLICATIONS = 6,
    RECORD_TABLE_WEB_SERVICE = 7, /* the Presence Web Service */
    RECORD_TABLE_CALENDARS = 8,
};
enum { RECORD_TABLE_KINDS = 16, RECORD_TABLE_SIZE_MAX = 256 << 10 /* key and value */ };

/* Its address is stable until it is removed. Read-only, except `data`. */
struct record {
    struct span key, value; /* until the next change of the record */
    uint64_t expires_ms;    /* loop_now_ms() */
    uint64_t owner_node, owner_epoch;
    void *data; /* for the table's user, on this node only; NULL at first */

    uint64_t version; /* at least the wall clock at the last put, in microseconds */

    /* Private to the table. */
    uint64_t changed_ms;
    struct wheel_timer timer;
    bool is_removed;
};

struct record_table_config {
    enum record_table_kind kind;
    /* Each may be NULL. None is called for this node's own put or remove. */
    /* Another node created or changed the record, and is its owner. */
    void (*changed)(void *arg, struct record *r);
    /* It expired (on each node separately) or another node removed it. The record is no longer
     * in the table, and is invalid after the call. */
    void (*removed)(void *arg, struct record *r, bool is_expired);
    /* Its owner is unreachable, and this node is now the owner. */
    void (*adopted)(void *arg, struct record *r);
    void *arg;
};

/* NULL if there is none. */
struct record *record_table_find(const struct record_table *t, struct span key);

/* Creates or replaces a record, which this node then owns. Copies key and value, which may
 * point into the record. The change is sent at the end of the loop iteration. */
struct record *record_table_put(struct record_table *t, struct span key, struct span value,
                                uint64_t lifetime_ms);
/* The record is invalid afterwards. */
void record_table_remove(struct record_table *t, struct record *r);

bool record_table_is_owner(const struct record_table *t, const struct record *r);
size_t record_table_count(const struct record_table *t);

/* Iterates in no order, from *position = 0; NULL at the end. Create no record meanwhile. */
struct record *record_table_next(const struct record_table *t, size_t *position);

/* Too many changes are in flight to other nodes: refuse new work. */
bool record_table_is_congested(const struct record_table *t);

/* Embed it and set `done`, which is called exactly once, asynchronously; at the latest when the
 * table closes. There is no way to cancel. */
struct record_table_wait {
    struct record_table_wait *next;
    void (*done)(struct record_table_wait *wait);
};

/* Waits until another node has all changes made so far, or none is reachable. Answer the client
 * only then. */
void record_table_sync(struct record_table *t, struct record_table_wait *wait);

/* Waits until this node has everything that the reachable nodes have changed so far, for at
 * most a second. Use it before reporting to a client that a record is unknown: the client may
 * be faster than the copy. */
void record_table_catch_up(struct record_table *t, struct span key,
                           struct record_table_wait *wait);
