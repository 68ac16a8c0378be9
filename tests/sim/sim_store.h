/* SPDX-License-Identifier: Apache-2.0 */
/* One database of the simulated disk: its column families, and what a power cut would lose.
 *
 * Memory holds the newest state, and an undo log holds what each unsynced batch replaced. A
 * crash undoes the last batches, each over all column families, so a prefix survives, as with
 * RocksDB's point-in-time recovery. A sync clears the undo log.
 *
 * Errors are constant strings in RocksDB's wording; NULL is success. After a write or sync
 * fails, all later ones return the same error until the database is reopened.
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
    bool is_dropped;         /* its slot is not reused: batches refer to it by position */
};

/* One row changed by a batch that is not synced. */
struct sim_store_change {
    struct sim_table_row *before, *after; /* NULL: the row is absent */
    uint32_t family;
    bool is_first; /* of its batch */
};

struct sim_store {
    struct sim_store_family *families; /* the first is "default" */
    uint32_t family_count;

    struct sim_store_change *changes;
    size_t change_count, change_capacity;
    size_t batch_count;  /* unsynced batches that changed something */
    struct strbuf limbo; /* batch whose sync failed; may be found on reopening */

    const char *failure; /* the error of all further writes, or NULL */
    uint64_t space_left; /* bytes; UINT64_MAX: no limit */
    bool is_sync_failing, is_sync_lying;
};

enum sim_store_kind { SIM_STORE_PUT, SIM_STORE_DELETE, SIM_STORE_DELETE_RANGE };

/* Adds an operation to a batch. For a range, value is the exclusive end key. */
void sim_store_add(struct strbuf *batch, enum sim_store_kind kind, uint32_t family,
                   struct span key, struct span value);

void sim_store_init(struct sim_store *s);
void sim_store_done(struct sim_store *s);

/* Copies the current state as synced and without faults. ret_copy need not be initialized. */
void sim_store_copy(const struct sim_store *s, struct sim_store *ret_copy);

/* Returns the family's position, or family_count. */
uint32_t sim_store_find_family(const struct sim_store *s, const char *name);
void sim_store_add_family(struct sim_store *s, const char *name);

/* Does what opening does: replays the write-ahead log and makes the result durable. */
const char *sim_store_recover(struct sim_store *s);

const char *sim_store_write(struct sim_store *s, const struct strbuf *batch, bool is_synced);
const char *sim_store_sync(struct sim_store *s);

/* Writes the family as tables, which syncs the log first. */
const char *sim_store_flush(struct sim_store *s, uint32_t family);

/* Simulates a power cut: a random prefix of the unsynced batches survives. With a NULL prng
 * only the process dies, and everything written survives, still unsynced. */
void sim_store_crash(struct sim_store *s, struct prng *prng);
