/* SPDX-License-Identifier: Apache-2.0 */
/* One database of the imaginary disk: column families, and what a power cut would take.
 *
 * Memory holds the newest state. Of each batch that was not synced the store keeps what it
 * replaced, so a crash undoes the last ones, batch by batch over all families: what stays is
 * a prefix, as point-in-time recovery gives it. A sync forgets what could be undone.
 *
 * Errors are constant texts in RocksDB's words; NULL is success. The first failed write or
 * sync is the answer to all that follow, until the database is opened again.
 *
 * Threads: one at a time (sim_rocksdb.c has the lock). */
#pragma once

#include "base/sys/prng.h"
#include "base/util/strbuf.h"
#include "tests/sim/sim_table.h"

struct sim_store_family {
    char *name;
    struct sim_table *rows;
    uint64_t flushed_size;   /* bytes of rows when they were last written as tables */
    uint64_t unflushed_size; /* bytes put since */
    bool is_dropped;         /* its place is not used again: batches name it by position */
};

/* One row changed by a batch that is not synced. */
struct sim_store_change {
    struct sim_table_row *before, *after; /* NULL: was not there, is not there */
    uint32_t family;
    bool is_first; /* of its batch */
};

struct sim_store {
    struct sim_store_family *families; /* the first is "default" */
    uint32_t family_count;

    struct sim_store_change *changes;
    size_t change_count, change_capacity;
    size_t batch_count;  /* that are not synced and changed something */
    struct strbuf limbo; /* batch whose sync failed: the next opening may find it or not */

    const char *failure; /* what all further writes say; NULL: none */
    uint64_t space_left; /* bytes; UINT64_MAX: no limit */
    bool is_sync_failing, is_sync_lying;
};

enum sim_store_kind { SIM_STORE_PUT, SIM_STORE_DELETE, SIM_STORE_DELETE_RANGE };

/* Adds an operation to a batch. value: for a range the key behind its last. */
void sim_store_add(struct strbuf *batch, enum sim_store_kind kind, uint32_t family,
                   struct span key, struct span value);

void sim_store_init(struct sim_store *s);
void sim_store_done(struct sim_store *s);

/* The state as it is, synced, without faults; ret_copy: not initialised. */
void sim_store_copy(const struct sim_store *s, struct sim_store *ret_copy);

/* Returns the family's position, or family_count. */
uint32_t sim_store_find_family(const struct sim_store *s, const char *name);
void sim_store_add_family(struct sim_store *s, const char *name);

/* What opening does: takes the log in, and what was recovered is on the disk. */
const char *sim_store_recover(struct sim_store *s);

const char *sim_store_write(struct sim_store *s, const struct strbuf *batch, bool is_synced);
const char *sim_store_sync(struct sim_store *s);

/* Writes the family as tables, which syncs the log first. */
const char *sim_store_flush(struct sim_store *s, uint32_t family);

/* A power cut: a random prefix of what was not synced stays. prng NULL: only the process
 * died, and all that was written stays, unsynced as it was. */
void sim_store_crash(struct sim_store *s, struct prng *prng);
