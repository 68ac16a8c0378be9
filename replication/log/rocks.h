/* SPDX-License-Identifier: Apache-2.0 */
/* RocksDB helpers for both databases: opening with options tuned for a small node, and error
 * translation, which notices all damage (damage.h). Threads: any. */
#pragma once

#include <rocksdb/c.h>
#include <stdint.h>

#include "base/event/atomic_cell.h"
#include "base/util/strbuf.h"
#include "replication/log/damage.h"

enum { ROCKS_TABLE_FORMAT = 5 };

/* How a family's files are kept (docs/internals/adr/0021-the-archive-stays-in-rocksdb.md). All
 * but the first two are for families that grow for years. */
enum rocks_layout {
    ROCKS_PLAIN,     /* uncompressed, in levels */
    ROCKS_TIERED,    /* the same, but compressed below the first level */
    ROCKS_ASCENDING, /* new keys are above all others: compressed, in levels */
    ROCKS_SCATTERED, /* new keys are anywhere: compressed, in sorted runs of growing size */
    ROCKS_LAYOUT_COUNT,
};

struct rocks {
    rocksdb_t *db;
    char *path;
    struct damage *damage;
    rocksdb_options_t *options[ROCKS_LAYOUT_COUNT];
    rocksdb_cache_t *cache;
    rocksdb_column_family_handle_t **families; /* in the order of rocks_config.families */
    const enum rocks_layout *layouts;          /* as in the config */
    struct atomic_cell family_count;           /* of those that are open */
    struct atomic_cell is_converted; /* no file of an earlier release has another layout */
};

struct rocks_config {
    const char *path;
    const char *const *families;      /* the first is "default" */
    const enum rocks_layout *layouts; /* of each family, static; NULL: all are plain */
    size_t family_count;
    const char *const *retired; /* obsolete families to drop; NULL-terminated, or NULL */
    /* The last family is not created until rocks_add_family(). Until then, a release that does
     * not know it can open the database and its checkpoints. */
    bool is_last_optional;
    bool may_create;
    bool is_salvage;     /* read-only, and opens even if table files are damaged or missing */
    bool has_read_cache; /* for lookups by key: adds a block cache and filters */
    size_t write_buffer_size, db_write_buffer_size; /* bytes */
};

/* Returns 0 and an open database; or ERR_NOT_FOUND, ERR_STORAGE, ERR_CORRUPT with a
 * sentence added to why. */
int rocks_open(const struct rocks_config *config, struct rocks *ret_rocks, struct strbuf *why);

static inline size_t rocks_family_count(const struct rocks *r)
{
    return (size_t)atomic_cell_get(&r->family_count);
}

/* Creates the optional family. Only one thread may call it; others may read meanwhile. */
int rocks_add_family(struct rocks *r, const char *name);

/* Accepts a zeroed struct. */
void rocks_close(struct rocks *r);

/* Bytes of all table files. Any thread. */
uint64_t rocks_size(const struct rocks *r);

/* The capacity of the block cache for table files of these sizes, in bytes. The indexes and
 * filters of plain files take up to 3 % and must fit, or each lookup reads a whole index from
 * disk. Those of the others are read in small parts, so their share has a low limit. */
size_t rocks_cache_size(uint64_t plain_size, uint64_t other_size);

/* Adjusts the block cache to the table files; call it as they grow. Any thread. */
void rocks_fit_cache(const struct rocks *r);

/* Releases memory: flushes the memtables if they are large and drops the caches. Errors appear
 * at the next write. Any thread; blocks. */
void rocks_cool(const struct rocks *r);

/* Writes the memtables to table files, so that no write-ahead log is needed. Blocks. */
void rocks_flush(const struct rocks *r);

/* Translates and frees an error text: 0 for NULL. Damage is ERR_CORRUPT, and is recorded for
 * the database that returned it. r and why may be NULL. */
int rocks_error(const struct rocks *r, char *error, struct strbuf *why);

/* Records the damage that a background flush or compaction has met. Blocks. */
void rocks_poll_errors(const struct rocks *r);

/* Whether RocksDB gives this name to table files. */
bool rocks_is_table(const char *name);

/* Verifies the checksums of a table file that belongs to no open database. Returns 0;
 * ERR_CORRUPT or ERR_STORAGE, and adds to why, which may be NULL. Blocks. */
int rocks_verify_file(const char *path, struct strbuf *why);

/* The same for one of the database's files, by name; records damage. A file that has been
 * deleted passes. */
int rocks_verify_table(const struct rocks *r, const char *name);

/* The same for the MANIFEST in a directory: the database's own, or a checkpoint's. */
int rocks_verify_manifest(const struct rocks *r, const char *directory);
