/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/log/table_checksum.h"

#include <cstdlib>
#include <cstring>
#include <rocksdb/cache.h>
#include <rocksdb/convenience.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/table.h>

static rocksdb::Status table_checksum_run(const char *path)
{
    /* RocksDB reads the partitions of a filter only to pin them in a cache. */
    rocksdb::BlockBasedTableOptions table;
    table.filter_policy.reset(rocksdb::NewBloomFilterPolicy(10));
    table.block_cache = rocksdb::NewLRUCache(1 << 20, 0);
    table.metadata_cache_options.partition_pinning = rocksdb::PinningTier::kAll;
    rocksdb::Options options;
    options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
    rocksdb::ReadOptions reading;
    reading.readahead_size = 1 << 20;
    return rocksdb::VerifySstFileChecksum(options, rocksdb::EnvOptions(), reading, path);
}

char *table_checksum_verify(const char *path)
{
    rocksdb::Status status;
    try {
        status = table_checksum_run(path);
    } catch (const std::exception &) { /* the footer, with its sizes, has no checksum */
        status = rocksdb::Status::Corruption("impossible block size", path);
    }
    char *text = status.ok() ? nullptr : strdup(status.ToString().c_str());
    if (!status.ok() && text == nullptr)
        abort(); /* out of memory */
    return text;
}
