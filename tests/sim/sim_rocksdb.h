/* SPDX-License-Identifier: Apache-2.0 */
/* RocksDB in memory, for the simulator. A program that links sim_rocksdb*.c runs the real
 * storage code on a simulated disk that can crash, fill up, fail, and ignore syncs. It
 * implements the rocksdb_*() functions that replication/ calls, as <rocksdb/c.h> defines them.
 * This header declares the functions that the simulator itself calls.
 *
 * A database has a real directory with one small file, CURRENT, which identifies the rows in
 * memory. So a database moves with its directory, and disappears when that is removed. A
 * checkpoint's one file can be read, sent to another node in the same process and opened there.
 * The files are invalid in another process and after sim_rocksdb_reset(), so start each run
 * with empty directories.
 *
 * A `path` below is the directory in which a database was last opened, or a parent such as a
 * node's directory. A parent selects every database below it, in order of creation.
 *
 * Thread-safe, with one global lock. Nothing here reads a clock or has its own random
 * numbers. */
#pragma once

#include <stdint.h>

#include "base/sys/prng.h"
#include "base/util/span.h"

/* Simulates a power cut: a random prefix of the unsynced batches survives, each atomic over all
 * column families. With a NULL prng only the process dies, and all written data survives. Open
 * handles fail from now on. They must still be closed, before or after the databases are
 * reopened. */
void sim_rocksdb_crash(const char *path, struct prng *prng);

/* Simulates the loss of the disk: empties the databases, but keeps their directories. */
void sim_rocksdb_wipe(const char *path);

/* Copies the databases that are in the directory `path` now into the new directory `to`. */
void sim_rocksdb_copy(const char *path, const char *to);

/* Forgets every database and checkpoint. None may be open. */
void sim_rocksdb_reset(void);

/* ---- Faults --------------------------------------------------------------------------- */
/* These affect only existing databases. One that is created later has no faults. */

/* The next sync fails, and so does every later write until the database is reopened. The failed
 * batch may or may not be present then. */
void sim_rocksdb_fail_sync(const char *path);

/* Lets each database write `size` more bytes; UINT64_MAX: no limit. The first write beyond that
 * fails, and so does every later one until the database is reopened. */
void sim_rocksdb_limit_space(const char *path, uint64_t size);

/* While is_lying is set, syncs succeed but make nothing durable. */
void sim_rocksdb_lie(const char *path, bool is_lying);

/* Corrupts a row in place. If is_noticed, RocksDB's checksum detects it and reading the row
 * fails. Otherwise the last byte of the value changes silently. Returns false if there is no
 * such row or, in the silent case, its value is empty. */
bool sim_rocksdb_damage(const char *path, const char *family, struct span key, bool is_noticed);
