/* SPDX-License-Identifier: Apache-2.0 */
/* State database: the result of the applied log entries. The newest rows are in memory, the
 * rest in RocksDB.
 *
 * One writer, the replication thread, uses batches; any thread reads through views (scans:
 * statedb_scan.h). A committed batch is only in memory: the Raft log makes it durable.
 * Periodically all committed rows are flushed (statedb_flush.h) in one write with the `applied`
 * row, so a crash leaves a consistent prefix onto which the log replays. Rows created and
 * deleted between two flushes are never written.
 *
 * Column families are those of keyspace.h, plus one for the `applied` row {index, term,
 * configuration index, chained hash}. The hash chains every put and delete in order, regardless
 * of batch boundaries: equal indexes with equal hashes mean equal states.
 *
 * Threads: statedb_index(), and get and scan on statedb_view(), from any; everything else,
 * including a batch's view, on the owning thread only.
 *
 * Errors: ERR_STORAGE on a disk error (fail-stop: nothing more may be acknowledged),
 * ERR_CORRUPT if stored data is damaged. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/util/span.h"
#include "base/util/strbuf.h"
#include "replication/state/keyspace.h"

struct statedb_disk;
struct statedb;
struct statedb_batch;
/* Where reads come from: the state as it is, or with the batch being filled on top. */
struct statedb_view;

struct statedb_applied {
    uint64_t index; /* of the last entry applied; 0 in an empty database */
    uint64_t term;
    uint64_t configuration_index; /* of the last membership entry applied */
    uint64_t hash;
};

/* Opens the database at path, creating what is missing of it if may_create. On failure a
 * sentence is added to why: ERR_STORAGE (also: locked by another process), ERR_CORRUPT,
 * ERR_NOT_FOUND (not there and may not be created). */
int statedb_open(const char *path, bool may_create, struct statedb **ret_db,
                 struct strbuf *why);

/* Close all scans and batches first. Unflushed rows are replayed from the log. NULL is fine. */
void statedb_close(struct statedb *db);

const struct statedb_applied *statedb_get_applied(const struct statedb *db);

/* The last applied index, from any thread. It is at least that of any row already seen in a
 * view, and views show all rows up to it. */
uint64_t statedb_index(const struct statedb *db);

/* What a crash now would leave: the last flush. */
const struct statedb_applied *statedb_get_flushed(const struct statedb *db);

/* ---- Reading -------------------------------------------------------------------------- */

/* The state as it is at each call; lives as long as the database. */
const struct statedb_view *statedb_view(const struct statedb *db);

/* Sets ret_value to the value of a key. Returns 1 found, 0 not there (ret_value is empty),
 * or a negative error. */
int statedb_get(const struct statedb_view *view, enum keyspace_cf cf, struct span key,
                struct strbuf *ret_value);

/* ---- Writing -------------------------------------------------------------------------- */

/* Begins the one batch that may be open. */
struct statedb_batch *statedb_batch_begin(struct statedb *db);

/* Reads its own writes; lives as long as the batch. An error of a read through it is kept
 * and makes the commit fail. */
const struct statedb_view *statedb_batch_view(const struct statedb_batch *b);

void statedb_put(struct statedb_batch *b, enum keyspace_cf cf, struct span key,
                 struct span value);
/* For a key that is not in the state; if deleted before a flush, it needs no tombstone. */
void statedb_put_new(struct statedb_batch *b, enum keyspace_cf cf, struct span key,
                     struct span value);
void statedb_delete(struct statedb_batch *b, enum keyspace_cf cf, struct span key);
/* Deletes the keys lower <= key < upper that are there now, one by one. */
void statedb_delete_range(struct statedb_batch *b, enum keyspace_cf cf, struct span lower,
                          struct span upper);

/* Notes that the entry at index, within this batch, changed the membership. */
void statedb_batch_configuration(struct statedb_batch *b, uint64_t index);

/* The hash of the state with the batch as it is now. */
uint64_t statedb_batch_hash(const struct statedb_batch *b);

/* Bytes the batch has grown to. */
size_t statedb_batch_size(const struct statedb_batch *b);

/* Commits the batch to the state and frees it. Fails if a read through the batch or a flush
 * failed; none of it is then visible, and the state accepts no more batches. */
int statedb_batch_commit(struct statedb_batch *b, uint64_t index, uint64_t term);

/* Forgets the batch. NULL is fine. */
void statedb_batch_abandon(struct statedb_batch *b);

/* ---- On disk -------------------------------------------------------------------------- */

/* A consistent copy of what is flushed at path (hard links; must not exist, same file
 * system). Any thread. */
int statedb_checkpoint(const struct statedb *db, const char *path);

/* Bytes on disk, an estimate. Any thread. */
uint64_t statedb_size(const struct statedb *db);

/* Atomically replaces the state with another node's (statedb_disk.h). A running scan either
 * finishes on the old state or continues in the new one after its last row. No batch or flush
 * may be active. Returns the old database, which may be closed after its last reader. */
struct statedb_disk *statedb_exchange(struct statedb *db, struct statedb_disk *base);
