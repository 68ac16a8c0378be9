/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/log/rocks.h"

#include <string.h>
#include <unistd.h>

#include "base/event/thread_nice.h"
#include "base/sys/fd_budget.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "replication/log/table_checksum.h"

enum {
    READ_CACHE_MIN = 16 << 20,
    READ_CACHE_MAX = 1 << 30,
    READ_CACHE_SHARE = 16, /* the cache grows by 1/16 of the table files' size */
    READ_CACHE_OTHER_MAX = 16 << 20,
    OPEN_FILES_MAX = 1024,
    /* Three indexes of the archive may each take hours. A database uses more than one thread
     * only while files pile up, and leaves one for the other database. */
    COMPACTION_THREADS = 6,
    WAL_SIZE_MAX = 64 << 20, /* total WAL size that forces a flush of idle families */
    /* Sync incrementally. Otherwise the next sync of the Raft log, which shares the file
     * system's journal, waits for all dirty bytes. */
    BYTES_PER_SYNC = 512 << 10,
    INFO_LOG_SIZE_MAX = 1 << 20,
    INFO_LOGS_KEPT = 2,
    WARN_LEVEL = 2,
    BLOOM_BITS = 10,
    TABLE_DIGITS_MIN = 6,
    COOL_CACHE_SIZE = 256 << 10,  /* cache size left by rocks_cool() */
    COOL_MEMTABLES_MAX = 1 << 20, /* smaller memtables are not worth flushing */
};

#define MEMTABLE_FILTER_SHARE 0.01 /* of its size; most lookups are for keys in the files */
#define SIZE_PROPERTY         "rocksdb.live-sst-files-size"

/* Nice values of RocksDB's threads, which all databases of the process share, so that they do
 * not delay client requests. Flushes must not starve under full CPU load, because applying
 * would then stop. Compactions can wait. */
enum { FLUSHES_NICENESS = 4, COMPACTIONS_NICENESS = 15 };

/* Stalls come late, because the threads above wait while the CPU is busy. The ttl, 30 days,
 * bounds how long an erased row stays in a file. */
#define ROCKS_LARGE_OPTIONS                                                                    \
    "compression=kZSTD;compression_opts={level=1};target_file_size_base=256M;"                 \
    "ttl=2592000;"                                                                             \
    "max_compaction_bytes=1G;level0_slowdown_writes_trigger=48;level0_stop_writes_trigger=64;" \
    "block_based_table_factory={index_type=kTwoLevelIndexSearch;partition_filters=true};"

static const char *const layout_options[ROCKS_LAYOUT_COUNT] = {
    [ROCKS_TIERED] = "max_bytes_for_level_base=64M;level_compaction_dynamic_level_bytes=false;"
                     "compression_per_level=kNoCompression:kNoCompression:kZSTD;"
                     "compression_opts={level=1};target_file_size_base=16M",
    /* Lookups are for keys that exist, so a filter would save nothing. */
    [ROCKS_ASCENDING] = ROCKS_LARGE_OPTIONS
    "max_bytes_for_level_base=8M;level_compaction_dynamic_level_bytes=false;"
    "block_based_table_factory={block_size=16K;filter_policy=nullptr}",
    [ROCKS_SCATTERED] = ROCKS_LARGE_OPTIONS
    "compaction_style=kCompactionStyleUniversal;level0_file_num_compaction_trigger=8;"
    "block_based_table_factory={block_size=8K}",
};

static void rocks_start_flushes(void *env)
{
    rocksdb_env_set_high_priority_background_threads(env, 1);
}

static void rocks_start_compactions(void *env)
{
    rocksdb_env_set_background_threads(env, COMPACTION_THREADS);
}

/* Starts the threads that RocksDB would start later, at a lower priority. */
static void rocks_start_threads(void)
{
    static bool has_flushes, has_compactions;
    rocksdb_env_t *env = rocksdb_create_default_env();
    thread_nice_start(&has_flushes, FLUSHES_NICENESS, rocks_start_flushes, env);
    thread_nice_start(&has_compactions, COMPACTIONS_NICENESS, rocks_start_compactions, env);
    rocksdb_env_destroy(env);
}

int rocks_error(const struct rocks *r, char *error, struct strbuf *why)
{
    if (!error)
        return 0;
    const int rc = damage_is_reported(error) ? ERR_CORRUPT : ERR_STORAGE;
    if (r && rc == ERR_CORRUPT)
        damage_note(r->damage, error);
    if (why)
        strbuf_add_text(why, error);
    rocksdb_free(error);
    return rc;
}

/* Only a write returns the text of a background error. */
void rocks_poll_errors(const struct rocks *r)
{
    uint64_t count = 0;
    char *error = NULL;
    (void)rocksdb_property_int_cf(r->db, r->families[0], "rocksdb.background-errors", &count);
    if (count == 0)
        return;
    rocksdb_writeoptions_t *options = rocksdb_writeoptions_create();
    rocksdb_writebatch_t *empty = rocksdb_writebatch_create();
    rocksdb_write(r->db, options, empty, &error);
    rocksdb_writebatch_destroy(empty);
    rocksdb_writeoptions_destroy(options);
    (void)rocks_error(r, error, NULL);
}

bool rocks_is_table(const char *name)
{
    const size_t digits = strspn(name, "0123456789");
    return digits >= TABLE_DIGITS_MIN && strcmp(name + digits, ".sst") == 0;
}

int rocks_verify_file(const char *path, struct strbuf *why)
{
    return rocks_error(NULL, table_checksum_verify(path), why);
}

int rocks_verify_table(const struct rocks *r, const char *name)
{
    CLEANUP(strbuf_done) struct strbuf path = {0}, why = {0};
    strbuf_printf(&path, "%s/%s", r->path, name);
    const int rc = rocks_verify_file(path.data, &why);
    if (rc == 0 || access(path.data, F_OK) != 0)
        return 0;
    if (damage_file_in(why.data).size == 0)
        strbuf_printf(&why, " in %s", path.data);
    if (rc == ERR_CORRUPT)
        damage_note(r->damage, why.data);
    return rc;
}

int rocks_verify_manifest(const struct rocks *r, const char *directory)
{
    size_t count = 0;
    char *error = NULL;
    char **names =
        rocksdb_list_column_families(r->options[ROCKS_PLAIN], directory, &count, &error);
    rocksdb_list_column_families_destroy(names, count);
    return rocks_error(r, error, NULL);
}

/* Uses one shard: with many, the filter of a large table would fit in none. */
static rocksdb_cache_t *rocks_cache(void)
{
    rocksdb_lru_cache_options_t *options = rocksdb_lru_cache_options_create();
    rocksdb_lru_cache_options_set_capacity(options, READ_CACHE_MIN);
    rocksdb_lru_cache_options_set_num_shard_bits(options, 0);
    rocksdb_cache_t *cache = rocksdb_cache_create_lru_opts(options);
    rocksdb_lru_cache_options_destroy(options);
    return cache;
}

/* Point-in-time recovery keeps the synced writes when the WAL's tail is torn.
 * track_and_verify_wals_in_manifest, which has no C setter, detects a lost WAL file, except the
 * current one. The callers' own checks detect the rest (replication/log/raftdb.h). */
static int rocks_make_options(const struct rocks_config *config, struct rocks *r,
                              struct strbuf *why)
{
    rocksdb_options_t *plain = rocksdb_options_create();
    for (size_t i = 0; i < ROCKS_LAYOUT_COUNT; i++)
        r->options[i] = rocksdb_options_create();
    rocksdb_options_t *o = r->options[ROCKS_PLAIN];
    char *error = NULL;
    rocksdb_get_options_from_string(plain,
                                    "track_and_verify_wals_in_manifest=true;"
                                    "wal_recovery_mode=kPointInTimeRecovery;"
                                    "memtable_whole_key_filtering=true",
                                    o, &error);
    rocksdb_options_destroy(plain);
    if (error)
        return rocks_error(NULL, error, why);

    rocksdb_options_set_paranoid_checks(o, !config->is_salvage);
    rocksdb_options_set_create_if_missing(o, config->may_create);
    rocksdb_options_set_create_missing_column_families(o, 1);
    rocksdb_options_set_write_buffer_size(o, config->write_buffer_size);
    rocksdb_options_set_max_write_buffer_number(o, 2);
    rocksdb_options_set_db_write_buffer_size(o, config->db_write_buffer_size);
    rocksdb_options_set_max_open_files(
        o, (int)MIN(fd_budget_store() * 2 / 5, (unsigned)OPEN_FILES_MAX));
    /* With that limit, files are opened on demand. The default would still start 15 threads for
     * each column family. */
    rocksdb_options_set_max_file_opening_threads(o, 1);
    rocksdb_options_set_max_background_flushes(o, 1);
    rocksdb_options_set_max_background_compactions(o, COMPACTION_THREADS - 1);
    rocksdb_options_set_max_total_wal_size(o, WAL_SIZE_MAX);
    rocksdb_options_set_max_log_file_size(o, INFO_LOG_SIZE_MAX);
    rocksdb_options_set_keep_log_file_num(o, INFO_LOGS_KEPT);
    rocksdb_options_set_info_log_level(o, WARN_LEVEL);
    rocksdb_options_set_stats_dump_period_sec(o, 0);
    rocksdb_options_set_compression(o, rocksdb_no_compression);
    rocksdb_options_set_bytes_per_sync(o, BYTES_PER_SYNC);
    rocksdb_options_set_wal_bytes_per_sync(o, BYTES_PER_SYNC);
    rocks_start_threads();

    rocksdb_block_based_table_options_t *table = rocksdb_block_based_options_create();
    /* Table files are copied to other nodes and into backups. RocksDB 9 would write format 6,
     * which 7.8 cannot read. */
    rocksdb_block_based_options_set_format_version(table, ROCKS_TABLE_FORMAT);
    if (config->has_read_cache) {
        r->cache = rocks_cache();
        rocksdb_options_set_memtable_prefix_bloom_size_ratio(o, MEMTABLE_FILTER_SHARE);
        rocksdb_block_based_options_set_block_cache(table, r->cache);
        rocksdb_block_based_options_set_cache_index_and_filter_blocks(table, 1);
        rocksdb_block_based_options_set_filter_policy(
            table, rocksdb_filterpolicy_create_bloom_full(BLOOM_BITS));
    } else {
        rocksdb_block_based_options_set_no_block_cache(table, 1);
    }
    rocksdb_options_set_block_based_table_factory(o, table);
    rocksdb_block_based_options_destroy(table);
    for (size_t i = ROCKS_PLAIN + 1; config->layouts && !error && i < ROCKS_LAYOUT_COUNT; i++)
        rocksdb_get_options_from_string(o, layout_options[i], r->options[i], &error);
    return rocks_error(NULL, error, why);
}

static enum rocks_layout rocks_layout_of(const struct rocks *r, size_t family)
{
    return r->layouts ? r->layouts[family] : ROCKS_PLAIN;
}

static bool rocks_is_retired(const struct rocks_config *config, const char *name)
{
    for (const char *const *retired = config->retired; retired && *retired; retired++)
        if (strcmp(name, *retired) == 0)
            return true;
    return false;
}

/* Opens all existing families, as RocksDB requires, and drops the obsolete ones. */
static void rocks_drop_retired(const struct rocks_config *config, const struct rocks *r,
                               char **names, size_t count)
{
    rocksdb_column_family_handle_t **families =
        mem_zeroed(count, sizeof(rocksdb_column_family_handle_t *));
    const rocksdb_options_t **options = mem_zeroed(count, sizeof(const rocksdb_options_t *));
    for (size_t i = 0; i < count; i++)
        options[i] = r->options[ROCKS_PLAIN];
    char *error = NULL;
    rocksdb_t *db =
        rocksdb_open_column_families(r->options[ROCKS_PLAIN], config->path, (int)count,
                                     (const char *const *)names, options, families, &error);
    for (size_t i = 0; db && i < count; i++) {
        if (!error && rocks_is_retired(config, names[i]))
            rocksdb_drop_column_family(db, families[i], &error);
        rocksdb_column_family_handle_destroy(families[i]);
    }
    if (db)
        rocksdb_close(db);
    if (error)
        rocksdb_free(error); /* rocks_open() reports the error */
    free(families);
    free(options);
}

/* Sets the number of families to open. An unknown family was created by a newer version of the
 * program. */
static int rocks_check_families(const struct rocks_config *config, const struct rocks *r,
                                size_t *ret_count, struct strbuf *why)
{
    *ret_count = config->family_count - config->is_last_optional;
    bool has_retired = false;
    size_t count = 0;
    char *error = NULL;
    char **names =
        rocksdb_list_column_families(r->options[ROCKS_PLAIN], config->path, &count, &error);
    if (error) {
        rocksdb_free(error); /* no database yet, or rocks_open() reports the error */
        rocksdb_list_column_families_destroy(names, count);
        return 0;
    }
    int rc = 0;
    for (size_t i = 0; i < count; i++) {
        bool is_known = rocks_is_retired(config, names[i]);
        has_retired |= is_known;
        for (size_t k = 0; k < config->family_count; k++)
            is_known |= strcmp(names[i], config->families[k]) == 0;
        if (strcmp(names[i], config->families[config->family_count - 1]) == 0)
            *ret_count = config->family_count;
        if (!is_known) {
            strbuf_printf(why, "%s: column family %s is from a newer version of presenced",
                          config->path, names[i]);
            rc = ERR_FOREIGN;
            break;
        }
    }
    if (rc == 0 && has_retired && !config->is_salvage)
        rocks_drop_retired(config, r, names, count);
    rocksdb_list_column_families_destroy(names, count);
    return rc;
}

static int rocks_explain(const struct rocks_config *config, char *error, struct strbuf *why)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    const int rc = rocks_error(NULL, error, &text);
    if (rc != ERR_CORRUPT && strstr(strbuf_span(&text).ptr, "/LOCK: ") &&
        !strstr(text.data, "While open")) { /* locked, rather than unable to open LOCK */
        strbuf_printf(why, "%s is open in another process (%s)", config->path, text.data);
        return ERR_STORAGE;
    }
    if (strstr(strbuf_span(&text).ptr, "does not exist (create_if_missing is false)")) {
        strbuf_printf(why, "%s: there is no database", config->path);
        return ERR_NOT_FOUND;
    }
    strbuf_printf(why, "%s: %s", config->path, text.data);
    return rc;
}

int rocks_open(const struct rocks_config *config, struct rocks *ret_rocks, struct strbuf *why)
{
    CLEANUP(rocks_close) struct rocks r = {.layouts = config->layouts};
    size_t count = 0;
    int rc = rocks_make_options(config, &r, why);
    if (rc == 0)
        rc = rocks_check_families(config, &r, &count, why);
    if (rc < 0)
        return rc;

    r.families = mem_zeroed(config->family_count, sizeof(rocksdb_column_family_handle_t *));
    const rocksdb_options_t **options =
        mem_zeroed(config->family_count, sizeof(const rocksdb_options_t *));
    for (size_t i = 0; i < count; i++)
        options[i] = r.options[rocks_layout_of(&r, i)];
    char *error = NULL;
    r.db = config->is_salvage
               ? rocksdb_open_for_read_only_column_families(
                     r.options[ROCKS_PLAIN], config->path, (int)count, config->families,
                     options, r.families, false, &error)
               : rocksdb_open_column_families(r.options[ROCKS_PLAIN], config->path, (int)count,
                                              config->families, options, r.families, &error);
    free(options);
    if (error) {
        /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): rocks_close() frees the array */
        return rocks_explain(config, error, why);
    }
    atomic_cell_set(&r.family_count, count);
    rocks_fit_cache(&r);
    r.path = mem_text(config->path, strlen(config->path));
    r.damage = damage_new(config->path);
    char file[DAMAGE_NAME_SIZE];
    if (!config->is_salvage && damage_take_earlier(r.damage, file) && rocks_is_table(file))
        (void)rocks_verify_table(&r, file);
    *ret_rocks = r;
    r = (struct rocks){0};
    return 0;
}

int rocks_add_family(struct rocks *r, const char *name)
{
    const size_t count = rocks_family_count(r);
    char *error = NULL;
    rocksdb_column_family_handle_t *family = rocksdb_create_column_family(
        r->db, r->options[rocks_layout_of(r, count)], name, &error);
    if (error)
        return rocks_error(r, error, NULL);
    r->families[count] = family;
    atomic_cell_set(&r->family_count, count + 1);
    return 0;
}

void rocks_close(struct rocks *r)
{
    for (size_t i = 0; i < rocks_family_count(r); i++)
        rocksdb_column_family_handle_destroy(r->families[i]);
    free(r->families);
    if (r->db)
        rocksdb_close(r->db);
    for (size_t i = 0; i < ROCKS_LAYOUT_COUNT && r->options[i]; i++)
        rocksdb_options_destroy(r->options[i]);
    if (r->cache)
        rocksdb_cache_destroy(r->cache);
    damage_free(r->damage);
    free(r->path);
    *r = (struct rocks){0};
}

static uint64_t rocks_property(const struct rocks *r, size_t family, const char *property)
{
    uint64_t value = 0;
    (void)rocksdb_property_int_cf(r->db, r->families[family], property, &value);
    return value;
}

/* The sum of a property over all families. */
static uint64_t rocks_total(const struct rocks *r, const char *property)
{
    uint64_t all = 0;
    for (size_t i = 0; i < rocks_family_count(r); i++)
        all += rocks_property(r, i, property);
    return all;
}

uint64_t rocks_size(const struct rocks *r)
{
    return rocks_total(r, SIZE_PROPERTY);
}

size_t rocks_cache_size(uint64_t plain_size, uint64_t other_size)
{
    const uint64_t other = other_size / READ_CACHE_SHARE;
    const uint64_t size =
        READ_CACHE_MIN + plain_size / READ_CACHE_SHARE + MIN(other, READ_CACHE_OTHER_MAX);
    return MIN(size, READ_CACHE_MAX);
}

void rocks_fit_cache(const struct rocks *r)
{
    const bool is_converted = atomic_cell_get(&r->is_converted);
    uint64_t plain_size = 0, other_size = 0;
    if (!r->cache)
        return;
    for (size_t i = 0; i < rocks_family_count(r); i++) {
        const bool is_plain = !is_converted || rocks_layout_of(r, i) <= ROCKS_TIERED;
        *(is_plain ? &plain_size : &other_size) += rocks_property(r, i, SIZE_PROPERTY);
    }
    rocksdb_cache_set_capacity(r->cache, rocks_cache_size(plain_size, other_size));
}

void rocks_cool(const struct rocks *r)
{
    if (r->cache) {
        rocksdb_cache_set_capacity(r->cache, COOL_CACHE_SIZE);
        rocks_fit_cache(r);
    }
    if (rocks_total(r, "rocksdb.cur-size-all-mem-tables") > COOL_MEMTABLES_MAX)
        rocks_flush(r);
}

void rocks_flush(const struct rocks *r)
{
    rocksdb_flushoptions_t *options = rocksdb_flushoptions_create();
    rocksdb_flushoptions_set_wait(options, 1);
    for (size_t i = 0; i < rocks_family_count(r); i++) {
        char *error = NULL;
        rocksdb_flush_cf(r->db, options, r->families[i], &error);
        (void)rocks_error(r, error, NULL);
    }
    rocksdb_flushoptions_destroy(options);
}
