/* SPDX-License-Identifier: Apache-2.0 */
/* The on-disk database under a state (statedb.h). It can be opened separately and swapped in,
 * so a node can install a snapshot while its old state is being read.
 *
 * Threads: open and close block on the disk and may run on any thread; an open base belongs to
 * the statedb it was given to. Errors as in statedb.h. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/event/readers.h"
#include "base/util/strbuf.h"
#include "replication/log/rocks.h"
#include "replication/state/keyspace.h"
#include "replication/state/statedb.h"

#define STATEBASE_APPLIED_KEY "applied" /* in family 0, RocksDB's own "default" */

struct statebase {
    struct rocks rocks;
    rocksdb_writeoptions_t *writing;
    rocksdb_readoptions_t *reading;
    char *path;
    struct statedb_applied applied;             /* when it was opened */
    struct strbuf last_keys[KEYSPACE_CF_COUNT]; /* it holds no key above them */
    struct readers readers;                     /* outside of the statedb's lock */
};

/* As statedb_open(). */
int statebase_open(const char *path, bool may_create, struct statebase **ret_base,
                   struct strbuf *why);

/* Deletes what a witness does not keep (applier_concerns_cluster()); before it is in use. */
int statebase_reduce(struct statebase *base);

/* Nobody reads it any more. NULL is fine. */
void statebase_close(struct statebase *base);

static inline rocksdb_column_family_handle_t *statebase_family(const struct statebase *base,
                                                               enum keyspace_cf cf)
{
    return base->rocks.families[(size_t)cf + 1];
}
