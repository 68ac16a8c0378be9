/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses the compactions of the archive that RocksDB would not start by itself
 * (docs/internals/adr/0021-the-archive-stays-in-rocksdb.md): compressing the files of earlier
 * releases, dropping deleted rows, and merging small files. Pure. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/util/span.h"

/* A table file of one column family. */
struct compaction_plan_file {
    struct span first, last; /* its keys */
    uint64_t size;           /* bytes */
    uint64_t rows,
        deletions; /* rows include the deletions; both 0 if RocksDB has not read them */
    int level;
    bool is_uncompressed; /* written by an earlier release */
};

/* The keys to compact, both included. Borrowed from the files. */
struct compaction_plan {
    struct span first, last;
};

/* For a family whose keys ascend. Sorts the files. Returns false if there is nothing to do. */
bool compaction_plan_messages(struct compaction_plan_file *files, size_t count,
                              struct compaction_plan *ret_plan);

/* Whether a family that can only be compacted as a whole should be, given so many bytes of
 * disk for the result. */
bool compaction_plan_is_index_due(const struct compaction_plan_file *files, size_t count,
                                  uint64_t capacity);
