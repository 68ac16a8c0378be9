/* SPDX-License-Identifier: Apache-2.0 */
/* Options, caches, filters and thread pools. Most are for tuning, and are ignored. Those that
 * change what a call does are stored (sim_rocksdb_core.h). */
#include "base/util/mem.h"
#include "tests/sim/sim_rocksdb_core.h"

rocksdb_block_based_table_options_t *rocksdb_block_based_options_create(void)
{
    return mem_zeroed(1, 1);
}

void rocksdb_block_based_options_destroy(rocksdb_block_based_table_options_t *options)
{
    free(options);
}

void rocksdb_block_based_options_set_filter_policy(rocksdb_block_based_table_options_t *options,
                                                   rocksdb_filterpolicy_t *filter_policy)
{
    (void)options;
    free(filter_policy); /* the options take ownership of it */
}

void rocksdb_block_based_options_set_no_block_cache(
    rocksdb_block_based_table_options_t *options, unsigned char no_block_cache)
{
    (void)options, (void)no_block_cache;
}

void rocksdb_block_based_options_set_format_version(
    rocksdb_block_based_table_options_t *options, int version)
{
    (void)options, (void)version;
}

void rocksdb_block_based_options_set_block_cache(rocksdb_block_based_table_options_t *options,
                                                 rocksdb_cache_t *block_cache)
{
    (void)options, (void)block_cache;
}

void rocksdb_block_based_options_set_cache_index_and_filter_blocks(
    rocksdb_block_based_table_options_t *options, unsigned char value)
{
    (void)options, (void)value;
}

void rocksdb_options_set_block_based_table_factory(
    rocksdb_options_t *opt, rocksdb_block_based_table_options_t *table_options)
{
    (void)opt, (void)table_options;
}

rocksdb_options_t *rocksdb_options_create(void)
{
    return mem_zeroed(1, sizeof(rocksdb_options_t));
}

void rocksdb_options_destroy(rocksdb_options_t *options)
{
    free(options);
}

void rocksdb_options_set_create_if_missing(rocksdb_options_t *options, unsigned char value)
{
    options->may_create = value;
}

void rocksdb_options_set_create_missing_column_families(rocksdb_options_t *options,
                                                        unsigned char value)
{
    options->may_create_families = value;
}

void rocksdb_options_set_info_log_level(rocksdb_options_t *options, int value)
{
    (void)options, (void)value;
}

void rocksdb_options_set_write_buffer_size(rocksdb_options_t *options, size_t value)
{
    (void)options, (void)value;
}

void rocksdb_options_set_db_write_buffer_size(rocksdb_options_t *options, size_t value)
{
    (void)options, (void)value;
}

void rocksdb_options_set_max_file_opening_threads(rocksdb_options_t *options, int value)
{
    (void)options, (void)value;
}

void rocksdb_options_set_max_open_files(rocksdb_options_t *options, int value)
{
    (void)options, (void)value;
}

void rocksdb_options_set_max_total_wal_size(rocksdb_options_t *opt, uint64_t n)
{
    (void)opt, (void)n;
}

void rocksdb_options_set_max_write_buffer_number(rocksdb_options_t *options, int value)
{
    (void)options, (void)value;
}

void rocksdb_options_set_max_background_compactions(rocksdb_options_t *options, int value)
{
    (void)options, (void)value;
}

void rocksdb_options_set_max_background_flushes(rocksdb_options_t *options, int value)
{
    (void)options, (void)value;
}

void rocksdb_options_set_memtable_prefix_bloom_size_ratio(rocksdb_options_t *options,
                                                          double ratio)
{
    (void)options, (void)ratio;
}

void rocksdb_options_set_max_log_file_size(rocksdb_options_t *options, size_t value)
{
    (void)options, (void)value;
}

void rocksdb_options_set_keep_log_file_num(rocksdb_options_t *options, size_t value)
{
    (void)options, (void)value;
}

void rocksdb_options_set_stats_dump_period_sec(rocksdb_options_t *options, unsigned int value)
{
    (void)options, (void)value;
}

void rocksdb_options_set_bytes_per_sync(rocksdb_options_t *options, uint64_t value)
{
    (void)options, (void)value;
}

void rocksdb_options_set_wal_bytes_per_sync(rocksdb_options_t *options, uint64_t value)
{
    (void)options, (void)value;
}

void rocksdb_options_set_compression(rocksdb_options_t *options, int value)
{
    (void)options, (void)value;
}

rocksdb_filterpolicy_t *rocksdb_filterpolicy_create_bloom_full(double bits_per_key)
{
    (void)bits_per_key;
    return mem_zeroed(1, 1);
}

rocksdb_readoptions_t *rocksdb_readoptions_create(void)
{
    return mem_zeroed(1, sizeof(rocksdb_readoptions_t));
}

void rocksdb_readoptions_destroy(rocksdb_readoptions_t *options)
{
    free(options);
}

/* A range deletion here removes its rows at once. */
void rocksdb_readoptions_set_ignore_range_deletions(rocksdb_readoptions_t *options,
                                                    unsigned char is_ignored)
{
    (void)options, (void)is_ignored;
}

void rocksdb_readoptions_set_iterate_upper_bound(rocksdb_readoptions_t *options,
                                                 const char *key, size_t keylen)
{
    options->upper = span_of(key, keylen);
}

void rocksdb_readoptions_set_iterate_lower_bound(rocksdb_readoptions_t *options,
                                                 const char *key, size_t keylen)
{
    options->lower = span_of(key, keylen);
}

rocksdb_writeoptions_t *rocksdb_writeoptions_create(void)
{
    return mem_zeroed(1, sizeof(rocksdb_writeoptions_t));
}

void rocksdb_writeoptions_destroy(rocksdb_writeoptions_t *options)
{
    free(options);
}

void rocksdb_writeoptions_set_sync(rocksdb_writeoptions_t *options, unsigned char value)
{
    options->is_synced = value;
}

rocksdb_flushoptions_t *rocksdb_flushoptions_create(void)
{
    return mem_zeroed(1, 1);
}

void rocksdb_flushoptions_destroy(rocksdb_flushoptions_t *options)
{
    free(options);
}

void rocksdb_flushoptions_set_wait(rocksdb_flushoptions_t *options, unsigned char value)
{
    (void)options, (void)value;
}

rocksdb_lru_cache_options_t *rocksdb_lru_cache_options_create(void)
{
    return mem_zeroed(1, 1);
}

void rocksdb_lru_cache_options_destroy(rocksdb_lru_cache_options_t *options)
{
    free(options);
}

void rocksdb_lru_cache_options_set_capacity(rocksdb_lru_cache_options_t *options,
                                            size_t capacity)
{
    (void)options, (void)capacity;
}

void rocksdb_lru_cache_options_set_num_shard_bits(rocksdb_lru_cache_options_t *options,
                                                  int num_shard_bits)
{
    (void)options, (void)num_shard_bits;
}

/* Defined under another C name, because only newer headers declare the parameter const. */
rocksdb_cache_t *sim_rocksdb_options_new_cache(
    const rocksdb_lru_cache_options_t *options) __asm__("rocksdb_cache_create_lru_opts");

rocksdb_cache_t *sim_rocksdb_options_new_cache(const rocksdb_lru_cache_options_t *options)
{
    (void)options;
    return mem_zeroed(1, 1);
}

void rocksdb_cache_destroy(rocksdb_cache_t *cache)
{
    free(cache);
}

void rocksdb_cache_set_capacity(rocksdb_cache_t *cache, size_t capacity)
{
    (void)cache, (void)capacity;
}

rocksdb_env_t *rocksdb_create_default_env(void)
{
    return mem_zeroed(1, 1);
}

void rocksdb_env_set_background_threads(rocksdb_env_t *env, int n)
{
    (void)env;
    (void)n;
}

void rocksdb_env_set_high_priority_background_threads(rocksdb_env_t *env, int n)
{
    (void)env;
    (void)n;
}

void rocksdb_env_destroy(rocksdb_env_t *options)
{
    free(options);
}

void rocksdb_get_options_from_string(const rocksdb_options_t *base_options,
                                     const char *opts_str, rocksdb_options_t *new_options,
                                     char **errptr)
{
    (void)opts_str, (void)errptr;
    *new_options = *base_options;
}

void rocksdb_free(void *ptr)
{
    free(ptr);
}

void rocksdb_options_set_paranoid_checks(rocksdb_options_t *options, unsigned char value)
{
    (void)options, (void)value;
}
