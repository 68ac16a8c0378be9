/* SPDX-License-Identifier: Apache-2.0 */
/* Serves this node's state to other nodes and to backups as a checkpoint (checkpoint.h).
 *
 *   request -> flush -> checkpoint (hard links) -> files listed -> read in chunks
 *
 * A node keeps several checkpoints, so that readers do not disturb each other. Each is deleted
 * after CHECKPOINT_SOURCE_KEPT_MS without a request. Its directory is DATA_DIR/checkpoint-N;
 * the next start removes what a crash leaves (statedb_dir.h). A checkpoint does not hold the
 * log: see replica_retain().
 *
 * Each table file is verified before it is first read. A damaged state gives no checkpoint.
 * Files are read on a single-thread pool, so a removal runs after all earlier reads.
 *
 * Threads: the replication thread; requests arrive through replica_give(). */
#pragma once

#include <stdint.h>

#include "base/event/pool.h"
#include "base/util/strbuf.h"

struct checkpoint_source;
struct replicator;
struct state_writer;
struct statedb_view;

enum {
    CHECKPOINT_SOURCE_KEPT_MS = 60000, /* without a request */
    CHECKPOINT_SOURCE_COUNT_MAX = 8,
    /* Idle time before a checkpoint may make room for a new one. Active readers send requests
     * more often. */
    CHECKPOINT_SOURCE_IDLE_MS = 5000,
    CHECKPOINT_SOURCE_WAITING_MAX = 64, /* requests, for each checkpoint */
};

/* What a request for a checkpoint is answered with (checkpoint.h). */
enum checkpoint_source_form {
    CHECKPOINT_SOURCE_MANIFEST,
    CHECKPOINT_SOURCE_REFERENCE,
};

/* A request, embedded by the caller. Like a proposal, it returns with its answer. */
struct checkpoint_source_request {
    struct pool_job job; /* the caller sets only job.home */
    void (*answered)(struct checkpoint_source_request *q, void *owner); /* on job.home */
    void (*dropped)(struct checkpoint_source_request *q); /* job.home closed; free q */

    uint64_t id;    /* 0: requests a checkpoint; else a chunk of the one with that id */
    uint64_t index; /* checkpoint: lowest acceptable log index */
    enum checkpoint_source_form form;
    bool is_for_witness; /* checkpoint: only what a witness keeps */
    bool wants_tail;     /* checkpoint: also the unapplied entries (checkpoint_tail.h) */
    /* Checkpoint: if not NULL, a new directory to make it in, which then belongs to the caller.
     * The answer is a manifest without files. */
    const char *copy_to;
    uint32_t file; /* chunk: the file to read, at offset */
    uint64_t offset;
    size_t size_max; /* of a chunk; 0: the limit of checkpoint.h */

    /* 0; ERR_NOT_FOUND: index not reached, or the checkpoint is gone; ERR_FULL: retry later;
     * ERR_CORRUPT: the state is damaged; ERR_INVALID, ERR_CLOSED, ERR_STORAGE. */
    int rc;
    struct strbuf bytes; /* manifest or chunk; the caller releases it */
    uint32_t crc;        /* of a chunk */
    uint64_t checkpoint_index;
    uint32_t tail_level; /* the command level after those entries; 0 if there were none */

    const struct checkpoint_source_files *files; /* private */
};

struct checkpoint_source_config {
    const char *data_dir; /* all pointers are borrowed */
    uint64_t node_id;
    struct loop *loop;
    struct pool *pool;
    struct state_writer *writer;
    struct replicator *replicator;
    const struct statedb_view *state;
};

struct checkpoint_source *checkpoint_source_new(const struct checkpoint_source_config *config);
void checkpoint_source_ask(struct checkpoint_source *d, struct checkpoint_source_request *q);
/* Answers pending requests. Call before the state writer is closed. */
void checkpoint_source_close(struct checkpoint_source *d);
/* Call after the pool is freed. NULL is fine. */
void checkpoint_source_free(struct checkpoint_source *d);

/* Returns a request to its originating loop. Any thread. */
void checkpoint_source_answer(struct checkpoint_source_request *q, int rc);
