/* SPDX-License-Identifier: Apache-2.0 */
/* Salvage: the last resort for a damaged state of which no other copy exists. Copies the
 * readable rows to a new database, seeks past each error, and describes the gaps. RocksDB's own
 * repair would drop a whole table file for one bad block, and bring back deleted rows.
 *
 * Threads: any; blocks on the disk. */
#pragma once

#include <stdint.h>

#include "base/util/strbuf.h"
#include "replication/state/keyspace.h"

struct salvage_report {
    uint64_t row_count, gap_count;
    struct strbuf gaps; /* one line for each; the caller releases it */
};

/* What an administrator loses with a family's rows; NULL if they are only temporary records. */
const char *salvage_content(enum keyspace_cf cf);

/* Reads the database at `from` without changing it, and creates one at `to`, synced. On failure
 * a sentence is added to why: ERR_CORRUPT (it cannot be opened at all, or it ends before the
 * Raft log's snapshot, so that no node could start from it), ERR_STORAGE. */
int salvage_copy(const char *from, const char *to, uint64_t snapshot_index,
                 struct salvage_report *report, struct strbuf *why);
