/* SPDX-License-Identifier: Apache-2.0 */
/* Serves this node's state to other nodes as a checkpoint (checkpoint.h).
 *
 *   request -> flush -> checkpoint (hard links) -> files hashed -> read in chunks
 *
 * All requesters share one checkpoint. While it is being read, the log after it is retained so
 * that the reader can continue from there (replicator_pin()). It is deleted after
 * CHECKPOINT_SOURCE_KEPT_MS without a request. Its directory is DATA_DIR/checkpoint-INDEX-N;
 * the next start removes what a crash leaves (statedb_dir.h).
 *
 * Files are read on a single-thread pool, so a removal runs after all earlier reads.
 *
 * Threads: the replication thread; requests arrive through replica_give(). */
#pragma once

#include <stdint.h>

#include "base/event/pool.h"
#include "base/util/strbuf.h"

struct checkpoint_source;
struct replicator;
struct statewriter;

enum {
    CHECKPOINT_SOURCE_KEPT_MS = 60000, /* without a request */
    /* Idle time before it may be replaced. Active readers send requests more often. */
    CHECKPOINT_SOURCE_IDLE_MS = 5000,
    CHECKPOINT_SOURCE_WAITING_MAX = 64,
};

/* A request, embedded by the caller. Like a proposal, it returns with its answer. */
struct checkpoint_source_request {
    struct pool_job job; /* must be first; the caller sets only job.home */
    void (*answered)(struct checkpoint_source_request *q, void *owner); /* on job.home */
    void (*dropped)(struct checkpoint_source_request *q); /* job.home closed; free q */

    uint64_t id;    /* 0: requests the manifest of a checkpoint */
    uint64_t index; /* manifest: lowest acceptable log index */
    uint32_t file;  /* chunk: the file to read, at offset */
    uint64_t offset;

    /* 0; ERR_NOT_FOUND: index not reached, or the checkpoint is gone; ERR_FULL: retry later;
     * ERR_INVALID, ERR_CLOSED, ERR_STORAGE. */
    int rc;
    struct strbuf bytes; /* manifest or chunk; the caller releases it */
    uint32_t crc;        /* of a chunk */

    const struct checkpoint_source_files *files; /* private */
};

struct checkpoint_source_config {
    const char *data_dir; /* all pointers are borrowed */
    struct loop *loop;
    struct pool *pool;
    struct statewriter *writer;
    struct replicator *replicator;
};

struct checkpoint_source *checkpoint_source_new(const struct checkpoint_source_config *config);
void checkpoint_source_ask(struct checkpoint_source *d, struct checkpoint_source_request *q);
/* Answers pending requests. Call before the state writer is closed. */
void checkpoint_source_close(struct checkpoint_source *d);
/* Call after the pool is freed. NULL is fine. */
void checkpoint_source_free(struct checkpoint_source *d);

/* Returns a request to its originating loop. Any thread. */
void checkpoint_source_answer(struct checkpoint_source_request *q, int rc);
