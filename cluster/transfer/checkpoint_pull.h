/* SPDX-License-Identifier: Apache-2.0 */
/* Fetches another node's snapshot in chunks when the replica needs one (replica_events.wanted).
 *
 *   wanted -> open at a node -> manifest to the replica -> chunk -> to the replica -> ... done
 *
 * Chunks are requested ahead (read_ahead.h), at no more than the cluster's copy rate.
 *
 * It tries the leader first, then the other nodes. After a failed request or a restart of
 * either node it resumes where it stopped. Changing the source starts over, because each node's
 * files differ, so a source is waited for in proportion to what it has delivered.
 *
 * Threads: the cluster thread. */
#pragma once

#include <stdint.h>

#include "base/event/wheel.h"
#include "cluster/transfer/read_ahead.h"

struct cluster_report;
struct links;
struct loop;
struct metric;
struct replica;
struct node_view;

enum {
    CHECKPOINT_PULL_RATE = 32 << 20, /* bytes per second, unless the source names a rate */
    CHECKPOINT_PULL_TIMEOUT_MAX_MS = 30 * 60000, /* for a source that does not answer */
    CHECKPOINT_PULL_TRIES = 3,                   /* per node, without receiving a chunk */
    CHECKPOINT_PULL_PAUSE_MS = 500,              /* before another try */
    CHECKPOINT_PULL_OPEN_MS = 600000,            /* an old release first hashes all its files */
    CHECKPOINT_PULL_CHUNK_MS = 20000,
};

struct checkpoint_pull {
    struct loop *loop;
    struct links *const *links; /* points to NULL once closed */
    struct replica *replica;
    const struct node_view *view; /* other possible sources */
    bool is_witness;

    bool is_active;
    uint64_t index;  /* the minimum log index needed */
    uint64_t source; /* the node being fetched from */
    uint64_t id;     /* of its checkpoint; 0: not open */
    uint32_t file;   /* position of the next chunk */
    uint64_t offset;
    bool is_stream;         /* the source offered a reference, so there is only one file */
    uint64_t size, missing; /* bytes; size 0: not known yet */
    uint64_t kept;          /* bytes from this source that are here */
    unsigned tries;         /* failed since the last chunk */
    size_t sources_tried;
    uint64_t heard_ms;  /* when the source last delivered, or was chosen */
    uint64_t abandoned; /* a source that was given up, although its files are here */

    struct read_ahead window; /* its rate is the limit */
    uint64_t due_us;          /* earliest time for the next request */
    uint64_t speed;           /* recent bytes per second */
    uint64_t sample_ms, sample_size;
    bool has_sample;

    int unusable_rc;
    unsigned unusable_count; /* consecutive snapshots that could not be opened */
    uint64_t not_before_ms;  /* earliest retry after such a snapshot */
    struct wheel_timer pause, pace;
    struct metric *received_bytes, *received_count, *remaining_bytes, *remaining_seconds;
};

/* The caller fills in the first five fields and zeroes the rest. */
void checkpoint_pull_init(struct checkpoint_pull *p);

/* Starts fetching a snapshot at this index or later, unless a fetch is running. */
void checkpoint_pull_want(struct checkpoint_pull *p, uint64_t index, uint64_t from);

/* Call before the links are closed. */
void checkpoint_pull_close(struct checkpoint_pull *p);

/* Notes the running fetch in the node's report and in the metrics. */
void checkpoint_pull_report(const struct checkpoint_pull *p, struct cluster_report *report);
