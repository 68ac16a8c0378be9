/* SPDX-License-Identifier: Apache-2.0 */
/* RocksDB in memory, for the simulator: a program that links sim_rocksdb.c and
 * sim_rocksdb_options.c runs the real storage code over an imaginary disk that can crash,
 * fill up, fail and lie. The rocksdb_*() functions that replication/ calls are there, with
 * the meaning <rocksdb/c.h> gives them; this header is what the simulator itself calls.
 *
 * Where a database is: its directory is a real one and holds one small file, CURRENT, which
 * names the rows in memory. So a database moves with its directory and goes when that is
 * removed; the one file of a checkpoint can be read, sent to another node of the same process
 * and opened there. The files mean nothing to another process, nor after sim_rocksdb_reset():
 * begin each life with empty directories.
 *
 * A `path` below is a database's directory as it was last opened, or one above it, a node's
 * say: then every database below is meant, in the order they were made.
 *
 * Threads: any, one lock for all. Nothing here reads a clock or draws numbers of its own. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/sys/prng.h"
#include "base/util/span.h"

/* The machine loses power: of what was not synced a random prefix stays, whole batches over
 * all families. prng NULL: only its process dies, and everything written stays. What has the
 * databases open keeps its handles, which fail from now on, and closes them as ever, before or
 * after they are opened again. */
void sim_rocksdb_crash(const char *path, struct prng *prng);

/* The disk is gone: the databases are blank, their directories stay. */
void sim_rocksdb_wipe(const char *path);

/* Forgets every database and checkpoint. None may be open. */
void sim_rocksdb_reset(void);

/* ---- Faults --------------------------------------------------------------------------- */
/* Of the databases that are there: one that is made later is sound. */

/* The next sync fails, and then every write until the database is opened again. Whether the
 * batch that failed is there then, is open. */
void sim_rocksdb_fail_sync(const char *path);

/* Each database may write so many bytes more; UINT64_MAX: no limit. The first write beyond
 * fails, and then every one until the database is opened again. */
void sim_rocksdb_limit_space(const char *path, uint64_t size);

/* While a disk lies, a sync succeeds and makes nothing durable. */
void sim_rocksdb_lie(const char *path, bool is_lying);

/* Damages the row's bytes where they lie. is_noticed: a checksum of RocksDB's finds it, and
 * reading the row fails; otherwise the last byte of the value has become another. Returns
 * false when there is no such row (or, unnoticed, no byte). */
bool sim_rocksdb_damage(const char *path, const char *family, struct span key, bool is_noticed);
