/* SPDX-License-Identifier: Apache-2.0 */
/* Private to statedb*.c.
 *
 * Lookup order, newest first: the open batch (owning thread only), `rows` (committed), `sealed`
 * (being flushed), then the database. */
#pragma once

#include <stdint.h>

#include "base/event/atomic_cell.h"
#include "base/event/rwlock.h"
#include "base/util/hashmap.h"
#include "base/util/strbuf.h"
#include "replication/state/deleted_range.h"
#include "replication/state/row_cache.h"
#include "replication/state/row_table.h"
#include "replication/state/statedb.h"
#include "replication/state/statedb_disk.h"
#include "replication/state/statedb_memo.h"

struct statedb_view {
    struct statedb *db;
    struct statedb_batch *batch; /* NULL, or the batch that overlays the state */
};

struct statedb_batch {
    struct statedb *db;
    struct statedb_view view;
    struct row_table rows;
    struct deleted_range_set deleted; /* kept from one committed batch to the next */
    uint32_t level;                   /* likewise: see statedb_batch_level() */
    uint64_t hash;
    uint64_t configuration_index;
    size_t size;
    int rc; /* of the first read that failed */
    bool is_open;
};

struct statedb {
    struct statedb_view view;
    struct statedb_batch batch;
    struct row_cache cache; /* of the database, for reads through the batch */
    struct statedb_memo memo;
    struct statedb_memo_walls walls;

    /* Guards the eight fields below and the base's last keys. Only the owning thread changes
     * them, except for the row order, the observers and the summaries. The two cells are read
     * without the lock. A thread that reads the base after unlocking must be registered as its
     * reader. */
    struct rwlock lock;
    struct atomic_cell index;       /* of the last entry in rows */
    struct atomic_cell flush_count; /* flushes begun */
    struct row_table rows;
    struct row_table sealed; /* being flushed: older than rows, newer than the database */
    struct statedb_disk *base;
    struct statedb_observer *observers[STATEDB_OBSERVER_SLOTS];
    struct statedb_summary *summaries; /* a list (statedb_summary.h) */
    uint64_t settings_version;         /* statedb_memo_version() */
    /* Raised under the lock, and read without it. */
    struct atomic_cell user_versions[STATEDB_MEMO_USERS];
    struct atomic_cell config_version, accounts_version;

    struct statedb_applied applied; /* rows and database together */
    struct statedb_applied flushed; /* the database alone */
    struct statedb_flush *flush;    /* in progress, or NULL */
    bool is_flush_forbidden, was_flush_refused;
    bool is_failed;
    struct atomic_cell is_replaceable;
};

static inline struct atomic_cell *statedb_core_user_version(struct statedb *db,
                                                            struct span user)
{
    return &db->user_versions[hashmap_hash(user) % STATEDB_MEMO_USERS];
}

/* Whether the key is above all keys of its family on disk. Call it under the lock, or on the
 * owning thread. */
static inline bool statedb_core_is_beyond(const struct statedb *db, enum keyspace_cf cf,
                                          struct span key)
{
    const struct span last = strbuf_span(&db->base->last_keys[cf]);
    return last.size == 0 || span_compare(key, last) > 0;
}

/* Under the write lock: notes the rows of a commit, or has all summaries start over. */
void statedb_summary_note(struct statedb *db, const struct row_table *rows);
void statedb_summary_void_all(struct statedb *db);
void statedb_summary_free_all(struct statedb *db);

/* Notes a failed read for this thread and in the view's batch. Returns rc. */
int statedb_core_fail(const struct statedb_view *view, int rc);

/* Returns the current database and registers a reader, which must leave it. Any thread. */
struct statedb_disk *statedb_core_enter(const struct statedb *db);
