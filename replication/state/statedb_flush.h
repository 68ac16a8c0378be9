/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the committed in-memory rows to the database, in one write with the matching applied
 * row. Another thread may do the write while batches continue.
 *
 * Errors: ERR_STORAGE, ERR_CORRUPT; the state then accepts no more batches. */
#pragma once

#include <stddef.h>

struct statedb;
struct statedb_flush;

/* Owning thread: the bytes that a flush would write now. */
size_t statedb_flush_size(const struct statedb *db);

/* Owning thread: whether a flush is in progress. */
bool statedb_flush_is_busy(const struct statedb *db);

/* Owning thread: allows flushes (the default), or forbids them while the state has entries that
 * the log on disk lacks. Returns whether one was refused since the last call. */
bool statedb_flush_set_allowed(struct statedb *db, bool is_allowed);

/* Owning thread, no batch open: freezes the committed rows for writing. NULL if there are none,
 * another flush is running, or flushes are forbidden. */
struct statedb_flush *statedb_flush_begin(struct statedb *db);

/* The same even if there is nothing to write: an active flush prevents statedb_exchange(). */
struct statedb_flush *statedb_flush_hold(struct statedb *db);

/* Release cache memory. _forget() drops the row cache, on the owning thread; _cool() flushes
 * and drops RocksDB's caches, on any other thread, and blocks. */
void statedb_flush_forget(struct statedb *db);
void statedb_flush_cool(const struct statedb *db);

/* Writes the rows. Any thread, but only one. */
void statedb_flush_write(struct statedb_flush *flush);

/* Owning thread: completes the flush, so the written rows are read from the database. Returns 0
 * or the write error. */
int statedb_flush_end(struct statedb_flush *flush);

/* Any thread, after statedb_flush_end(): frees the flush and its rows, which is slow. */
void statedb_flush_free(struct statedb_flush *flush);

/* Owning thread, no flush in progress: returns when everything committed so far would survive a
 * power cut. While flushes are forbidden, it only syncs. */
int statedb_flush_all(struct statedb *db);

/* The same for the rows flushed earlier; other threads may be writing. */
int statedb_flush_sync(struct statedb *db);

/* Moves the flushed rows from the write-ahead log to table files. Blocks. */
void statedb_flush_tables(const struct statedb *db);
