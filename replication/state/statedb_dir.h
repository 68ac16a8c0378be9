/* SPDX-License-Identifier: Apache-2.0 */
/* Location of the state in the data directory.
 *
 *   statedb/              the state at startup
 *   statedb-INDEX/        staged: a snapshot at that index, installed while running
 *   statedb-0/            an empty placeholder, while statedb/ cannot be opened
 *   pull/                 being received (checkpoint_receive.h)
 *   checkpoint-INDEX-N/   made for another node (checkpoint_source.h)
 *
 * An open database cannot be moved, so an installed snapshot is used in place. The write that
 * empties the log, or a repair, records its location (raftdb.h), and the next start moves it:
 *
 *   log records "staged" -> statedb/ removed -> renamed -> record cleared
 *
 * A crash before the first step leaves the old state and log, plus an unreferenced directory
 * that is removed. The next start completes the sequence after any later crash.
 *
 * Threads: before the store is open, or any; blocks. */
#pragma once

#include <stdint.h>

#include "base/util/strbuf.h"

struct raftdb;
struct statedb;

#define STATEDB_DIR_PULL       "pull"
#define STATEDB_DIR_CHECKPOINT "checkpoint-"

/* The path of the staged state for a snapshot at index. */
void statedb_dir_aside(struct strbuf *ret_path, const char *data_dir, uint64_t index);

/* Call before opening the state: completes the sequence above and removes leftovers of earlier
 * runs. On failure (ERR_STORAGE, ERR_CORRUPT) a sentence is added to why. */
int statedb_dir_settle(const char *data_dir, struct raftdb *raftdb, struct strbuf *why);

/* Settles and opens the state for a running node. If the state is too damaged to start from,
 * leaves its files alone and opens a placeholder, which a repair replaces. Errors as
 * statedb_open(). */
int statedb_dir_open(const char *data_dir, struct raftdb *raftdb, struct statedb **ret_db,
                     struct strbuf *why);
