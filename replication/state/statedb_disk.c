/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/state/statedb_disk.h"

#include "base/sys/dir_tree.h"
#include "base/util/cleanup.h"
#include "base/util/cursor.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "replication/state/read_cache.h"

/* Family 0 is RocksDB's own "default", which holds no replicated rows. */
enum { FAMILY_COUNT = KEYSPACE_CF_COUNT + 1, APPLIED_SIZE = 32 };
enum { WRITE_BUFFER_SIZE = 4 << 20, WRITE_BUFFERS_SIZE = 32 << 20 };

static const enum rocks_layout layouts[FAMILY_COUNT] = {
    [KEYSPACE_MESSAGES + 1] = ROCKS_ASCENDING,
    [KEYSPACE_COMPLIANCE + 1] = ROCKS_ASCENDING,
    [KEYSPACE_MENTIONS + 1] = ROCKS_TIERED, /* with the directories of peers */
    [KEYSPACE_ARCHIVE + 1] = ROCKS_SCATTERED,
    [KEYSPACE_ARCHIVE_BOTH + 1] = ROCKS_SCATTERED,
    [KEYSPACE_ARCHIVE_WITH + 1] = ROCKS_SCATTERED,
};

static const bool is_kept_by_witness[KEYSPACE_CF_COUNT] = {[KEYSPACE_CLUSTER] = true,
                                                           [KEYSPACE_SETTINGS] = true,
                                                           [KEYSPACE_PROPOSERS] = true,
                                                           [KEYSPACE_PROPOSALS] = true};

/* Sorts after all keys, because they start with a group id. */
static const char behind_all[] = "\xff\xff\xff\xff\xff";

enum rocks_layout statedb_disk_layout(enum keyspace_cf cf)
{
    return layouts[cf + 1];
}

void statedb_disk_format_applied(const struct statedb_applied *applied, struct strbuf *row)
{
    strbuf_add_u64be(row, applied->index);
    strbuf_add_u64be(row, applied->term);
    strbuf_add_u64be(row, applied->configuration_index);
    strbuf_add_u64be(row, applied->hash);
}

static int load_applied(struct statedb_disk *base, struct strbuf *why)
{
    size_t size = 0;
    char *error = NULL;
    char *value = rocksdb_get_cf(base->rocks.db, base->reading, base->rocks.families[0],
                                 STATEDB_DISK_APPLIED_KEY, strlen(STATEDB_DISK_APPLIED_KEY),
                                 &size, &error);
    if (error)
        return rocks_error(&base->rocks, error, why);
    if (!value)
        return 0;
    struct cursor c = cursor_of(value, size);
    base->applied.index = cursor_u64be(&c);
    base->applied.term = cursor_u64be(&c);
    base->applied.configuration_index = cursor_u64be(&c);
    base->applied.hash = cursor_u64be(&c);
    rocksdb_free(value);
    if (size != APPLIED_SIZE) {
        strbuf_add_text(why, "the applied row of the state database is damaged");
        return ERR_CORRUPT;
    }
    return 0;
}

/* An iterator of RocksDB 7.8 that looks for range deletions loses the error of a file whose
 * first block it cannot read. It skips the rest of that level, and reports success. */
rocksdb_readoptions_t *statedb_disk_scan_options(const struct statedb_disk *base,
                                                 enum keyspace_cf cf)
{
    rocksdb_readoptions_t *options = rocksdb_readoptions_create();
    rocksdb_readoptions_set_ignore_range_deletions(options,
                                                   !base->is_reduced || is_kept_by_witness[cf]);
    return options;
}

/* Whether a range deletion covers this row, which a scan has found. */
static bool is_hidden(const struct statedb_disk *base, enum keyspace_cf cf, struct span key)
{
    size_t size = 0;
    char *error = NULL;
    char *value = rocksdb_get_cf(base->rocks.db, base->reading, statedb_disk_family(base, cf),
                                 key.ptr, key.size, &size, &error);
    const bool is_missing = !value && !error;
    rocksdb_free(value);
    rocksdb_free(error);
    return is_missing;
}

/* Loads the family's highest key. Lookups of higher keys can then skip RocksDB. Returns
 * RocksDB's error text, or NULL. */
static char *load_last_key(struct statedb_disk *base, enum keyspace_cf cf)
{
    rocksdb_readoptions_t *options = statedb_disk_scan_options(base, cf);
    rocksdb_iterator_t *it =
        rocksdb_create_iterator_cf(base->rocks.db, options, statedb_disk_family(base, cf));
    rocksdb_iter_seek_to_last(it);
    if (rocksdb_iter_valid(it)) {
        struct span key;
        key.ptr = rocksdb_iter_key(it, &key.size);
        strbuf_add(&base->last_keys[cf], key);
        base->is_reduced |= is_hidden(base, cf, key);
    }
    char *error = NULL;
    rocksdb_iter_get_error(it, &error);
    rocksdb_iter_destroy(it);
    rocksdb_readoptions_destroy(options);
    return error;
}

static int load_last_keys(struct statedb_disk *base, bool is_salvage, struct strbuf *why)
{
    for (enum keyspace_cf cf = 0; statedb_disk_has_family(base, cf); cf++) {
        char *error = load_last_key(base, cf);
        const int rc = rocks_error(is_salvage ? NULL : &base->rocks, error, NULL);
        if (rc == ERR_CORRUPT) { /* the other rows may be readable */
            strbuf_add_text(&base->last_keys[cf], behind_all);
        } else if (rc < 0 && !is_salvage) {
            strbuf_printf(why, "%s cannot be read", base->path);
            return rc;
        }
    }
    return 0;
}

static void free_statebase(struct statedb_disk **base)
{
    statedb_disk_close(*base);
}

static int open_base(const char *path, bool may_create, bool is_salvage,
                     struct statedb_disk **ret_base, struct strbuf *why)
{
    const char *families[FAMILY_COUNT] = {"default"};
    for (int cf = 0; cf < KEYSPACE_CF_COUNT; cf++)
        families[cf + 1] = keyspace_name((enum keyspace_cf)cf);
    const struct rocks_config config = {.path = path,
                                        .families = families,
                                        .layouts = layouts,
                                        .family_count = FAMILY_COUNT,
                                        .retired = keyspace_retired(),
                                        .is_last_optional = true,
                                        .may_create = may_create,
                                        .is_salvage = is_salvage,
                                        .has_read_cache = true,
                                        .write_buffer_size = WRITE_BUFFER_SIZE,
                                        .db_write_buffer_size = WRITE_BUFFERS_SIZE};

    CLEANUP(free_statebase) struct statedb_disk *base = mem_zeroed(1, sizeof(*base));
    int rc = rocks_open(&config, &base->rocks, why);
    if (rc < 0)
        return rc;
    base->path = mem_text(path, strlen(path));
    base->cache = read_cache_new();
    base->writing = rocksdb_writeoptions_create();
    base->reading = rocksdb_readoptions_create();
    rc = load_applied(base, why);
    if (rc == 0)
        rc = load_last_keys(base, is_salvage, why);
    if (rc < 0)
        return rc;
    *ret_base = STEAL(base);
    return 0;
}

int statedb_disk_open(const char *path, bool may_create, struct statedb_disk **ret_base,
                      struct strbuf *why)
{
    return open_base(path, may_create, false, ret_base, why);
}

int statedb_disk_open_damaged(const char *path, struct statedb_disk **ret_base,
                              struct strbuf *why)
{
    return open_base(path, false, true, ret_base, why);
}

int statedb_disk_reduce(struct statedb_disk *base)
{
    char *error = NULL;
    rocksdb_writebatch_t *batch = rocksdb_writebatch_create();
    for (int cf = 0; statedb_disk_has_family(base, (enum keyspace_cf)cf); cf++) {
        if (is_kept_by_witness[cf])
            continue;
        rocksdb_writebatch_delete_range_cf(batch,
                                           statedb_disk_family(base, (enum keyspace_cf)cf), "",
                                           0, behind_all, strlen(behind_all));
        strbuf_clear(&base->last_keys[cf]);
    }
    base->is_reduced = true;
    rocksdb_write(base->rocks.db, base->writing, batch, &error);
    rocksdb_writebatch_destroy(batch);
    if (!error) /* sync, or a power cut would restore the rows permanently */
        rocksdb_flush_wal(base->rocks.db, 1, &error);
    return rocks_error(&base->rocks, error, NULL);
}

/* Drops the other families. The next open creates them empty. */
int statedb_disk_reduce_files(const char *path)
{
    const char *kept[FAMILY_COUNT] = {"default"}, *dropped[FAMILY_COUNT] = {0};
    size_t kept_count = 1, dropped_count = 0;
    for (enum keyspace_cf cf = 0; cf < KEYSPACE_CF_COUNT; cf++)
        *(is_kept_by_witness[cf] ? &kept[kept_count++] : &dropped[dropped_count++]) =
            keyspace_name(cf);
    const struct rocks_config config = {.path = path,
                                        .families = kept,
                                        .family_count = kept_count,
                                        .retired = dropped,
                                        .write_buffer_size = WRITE_BUFFER_SIZE};
    CLEANUP(strbuf_done) struct strbuf why = {0};
    CLEANUP(rocks_close) struct rocks rocks = {0};
    return rocks_open(&config, &rocks, &why) < 0 ? ERR_STORAGE : 0;
}

void statedb_disk_close(struct statedb_disk *base)
{
    if (!base)
        return;
    if (base->reading)
        rocksdb_readoptions_destroy(base->reading);
    if (base->writing)
        rocksdb_writeoptions_destroy(base->writing);
    rocks_close(&base->rocks);
    read_cache_free(base->cache);
    for (int cf = 0; cf < KEYSPACE_CF_COUNT; cf++)
        strbuf_done(&base->last_keys[cf]);
    free(base->path);
    free(base->damaged_path);
    free(base->damaged_why);
    free(base);
}

/* Best effort: the next start removes leftovers. */
void statedb_disk_remove(struct statedb_disk *base)
{
    CLEANUP(mem_release) char *path = STEAL(base->path);
    if (base->damaged_path)
        (void)dir_tree_remove(base->damaged_path);
    statedb_disk_close(base);
    (void)dir_tree_remove(path);
}
