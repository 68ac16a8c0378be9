/* SPDX-License-Identifier: Apache-2.0 */
/* Receives another node's snapshot in chunks (checkpoint_receive.h) until it can replace our
 * state. The caller submits one chunk, and the answer names the next:
 *
 *   manifest -> chunk -> ... -> chunk -> opened, checked -> replicator_fetched()
 *                                     a backup: restored -> replicator_bootstrap_restored()
 *
 * Threads: files are accessed only on the pool's thread; chunks arrive through replica_take(),
 * from one caller at a time. */
#pragma once

#include <stdint.h>

#include "base/event/pool.h"
#include "base/util/strbuf.h"
#include "presenced/store/v1/checkpoint.pb-c.h"

struct statedb_disk;
struct checkpoint_install;

/* Embedded by the caller; returns with the position of the next chunk. */
struct checkpoint_install_piece {
    struct pool_job job; /* the caller sets only job.home */
    void (*taken)(struct checkpoint_install_piece *p, void *owner); /* on job.home */
    void (*dropped)(struct checkpoint_install_piece *p); /* job.home closed; free p */

    /* Only asks about an interrupted transfer; the answer is node_id and received. */
    bool is_query;
    bool is_manifest;    /* or a reference: starts a new checkpoint, or resumes one */
    struct strbuf bytes; /* the caller releases it */
    uint32_t crc;        /* of a chunk */
    /* With a manifest: the ClusterInit of the new cluster to restore into (backup_restore.h);
     * empty for a snapshot of our own cluster. The caller releases it. */
    struct strbuf founding;

    /* 0; ERR_CORRUPT: checksum mismatch, send it again. Fatal: ERR_NO_SPACE, ERR_PROTOCOL,
     * ERR_STORAGE, ERR_CLOSED, ERR_EXISTS (a state of that index is still in use), -EBADMSG
     * (the source's own copy of a table file is damaged). */
    int rc;
    bool is_over;  /* with rc 0: the replicator now owns the state */
    uint32_t file; /* position of the next chunk to send */
    uint64_t offset;
    uint64_t size, received, missing; /* see checkpoint_receive_size() */
    uint64_t node_id;

    struct checkpoint_install *taker; /* private */
};

struct checkpoint_install_config {
    const char *data_dir;
    uint64_t free_space_min;
    bool is_witness;   /* keeps only the cluster's own state */
    struct loop *loop; /* of the replication thread */
    struct pool *pool; /* must have one thread */
    /* Called on the loop; the callee takes ownership. */
    void (*fetched)(Store__Checkpoint *about, struct statedb_disk *base, void *owner);
    void (*restored)(Store__Checkpoint *about, struct statedb_disk *base, void *owner);
};

struct checkpoint_install *
checkpoint_install_new(const struct checkpoint_install_config *config);
/* Call after the pool is freed. NULL is fine. */
void checkpoint_install_free(struct checkpoint_install *t);

/* Returns 0, and a callback on p follows; or ERR_FULL, ERR_CLOSED. Any thread. */
int checkpoint_install_take(struct checkpoint_install *t, struct checkpoint_install_piece *p);

/* Closes an unreferenced database after its last reader and removes its files. On the loop's
 * thread. */
void checkpoint_install_retire(struct checkpoint_install *t, struct statedb_disk *base);
