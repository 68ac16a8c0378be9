/* SPDX-License-Identifier: Apache-2.0 */
/* Checkpoint pull: carries the state of another node to this one's replica, when that asks for
 * it (replica_events.wanted), one chunk after the other.
 *
 *     wanted -> open at a node -> manifest to the replica -> chunk -> to the replica -> ...
 * over
 *
 * The leader is asked first, then whoever else there is. A node that does not answer is asked
 * again, and the pull goes on where it stood, as it does after a restart of this node; another
 * node's files are others, so with it all begins anew.
 *
 * Threads: the cluster's. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/wheel.h"

struct cluster_report;
struct links;
struct loop;
struct replica;
struct replica_group;

enum {
    /* Bytes a second. A gigabyte takes half a minute, and the source reads, encrypts and sends
     * with a small part of one core and of its disk, so that what it commits meanwhile waits no
     * longer than twice as long. */
    CHECKPOINTPULL_RATE = 32 << 20,
    CHECKPOINTPULL_TRIES = 3,        /* of one node, without a chunk from it */
    CHECKPOINTPULL_PAUSE_MS = 500,   /* before another try */
    CHECKPOINTPULL_OPEN_MS = 600000, /* it hashes all its files first */
    CHECKPOINTPULL_CHUNK_MS = 20000,
};

struct checkpointpull {
    struct loop *loop;
    struct links *const *links; /* NULL in it: closed */
    struct replica *replica;
    const struct replica_group *group; /* whom else to ask */

    bool is_active;
    uint64_t index;  /* wanted */
    uint64_t source; /* the node that is asked */
    uint64_t id;     /* of its checkpoint; 0: not open */
    uint32_t file;   /* the chunk that is next */
    uint64_t offset;
    uint64_t received, size; /* bytes */
    unsigned tries;          /* in vain */
    size_t sources_tried;
    uint64_t asked_ms;
    unsigned unusable_count; /* whole states received in a row that could not be opened */
    uint64_t not_before_ms;  /* of the next pull after such a state */
    struct wheel_timer pause;
};

/* The first four are filled in; the rest is zero. */
void checkpointpull_init(struct checkpointpull *p);

/* The replica needs a state at this index or later. Nothing happens while it is being got. */
void checkpointpull_want(struct checkpointpull *p, uint64_t index, uint64_t from);

/* Before the links are closed. */
void checkpointpull_close(struct checkpointpull *p);

/* Says in the node's report that it is under way, if nothing worse is there. */
void checkpointpull_report(const struct checkpointpull *p, struct cluster_report *report);
