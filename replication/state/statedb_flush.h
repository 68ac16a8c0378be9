/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the committed in-memory rows to the database, in one write with the matching applied
 * row. Another thread may do the write while batches continue.
 *
 * Errors: ERR_STORAGE, ERR_CORRUPT; the state then accepts no more batches. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

struct statedb;
struct statedb_flush;

/* Owning thread: bytes in memory that a flush would write. */
size_t statedb_flush_size(const struct statedb *db);

/* Owning thread: whether one is under way. */
bool statedb_flush_is_busy(const struct statedb *db);

/* Owning thread: allows flushes, as at first, or forbids them while the state has entries that
 * the log on disk lacks. Returns whether one was refused since the last call. */
bool statedb_flush_set_allowed(struct statedb *db, bool is_allowed);

/* Owning thread, no batch open: seals the committed rows for writing. NULL if there are none,
 * another flush is running, or flushes are forbidden. */
struct statedb_flush *statedb_flush_begin(struct statedb *db);

/* The same even if there is nothing to write: an active flush prevents statedb_exchange(). */
struct statedb_flush *statedb_flush_hold(struct statedb *db);

/* Release cache memory. _forget() drops the row cache, on the owning thread; _cool() flushes
 * and drops RocksDB's caches, on any other thread, and blocks. */
void statedb_flush_forget(struct statedb *db);
void statedb_flush_cool(const struct statedb *db);

/* Any one thread. */
void statedb_flush_write(struct statedb_flush *flush);

/* Owning thread: completes the flush, so the written rows are read from the database. Returns 0
 * or the write error. */
int statedb_flush_end(struct statedb_flush *flush);

/* Any thread, after the end: frees the flush, and the rows, which takes a while. */
void statedb_flush_free(struct statedb_flush *flush);

/* Owning thread: returns when everything committed so far would survive a power cut. None is
 * under way. While flushes are forbidden, it only syncs. */
int statedb_flush_all(struct statedb *db);

/* The same for what was flushed before; other threads may be writing. */
int statedb_flush_sync(struct statedb *db);
