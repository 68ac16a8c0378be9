/* SPDX-License-Identifier: Apache-2.0 */
/* What the disk and RocksDB alone give: items of 200 bytes, so many in each synced write, one
 * thread. The store's rates are given relative to it (store.py). Prints JSON: items a second.
 *
 *     ninja -C build/release sync_bench && build/release/sync_bench NEW-FOLDER */
#include "tests/support/unit.h"

#include <rocksdb/c.h>
#include <stdio.h>

#include "base/sys/monoclock.h"

enum { ITEM_SIZE = 200, MEASURED_MS = 1000, KEY_SIZE = sizeof(uint64_t) };

struct sync_bench {
    rocksdb_t *db;
    rocksdb_writeoptions_t *synced;
    uint64_t item_count;
};

static void write_synced(struct sync_bench *b, int size)
{
    static const char value[ITEM_SIZE];
    rocksdb_writebatch_t *batch = rocksdb_writebatch_create();
    char *error = NULL;
    for (int i = 0; i < size; i++) {
        const uint64_t key = __builtin_bswap64(++b->item_count);
        rocksdb_writebatch_put(batch, (const char *)&key, KEY_SIZE, value, sizeof(value));
    }
    rocksdb_write(b->db, b->synced, batch, &error);
    assert_null(error);
    rocksdb_writebatch_destroy(batch);
}

static double items_a_second(struct sync_bench *b, int size)
{
    const uint64_t began_us = monoclock_us(), before = b->item_count;
    while (monoclock_us() - began_us < MEASURED_MS * 1000ULL)
        write_synced(b, size);
    return (double)(b->item_count - before) * 1e6 / (double)(monoclock_us() - began_us);
}

int main(int argc, char **argv)
{
    static const int sizes[] = {1, 32, 128};
    struct sync_bench b = {.synced = rocksdb_writeoptions_create()};
    rocksdb_options_t *options = rocksdb_options_create();
    char *error = NULL;
    if (argc != 2) {
        (void)fprintf(stderr, "usage: sync_bench NEW-FOLDER\n");
        return 2;
    }
    rocksdb_options_set_create_if_missing(options, 1);
    rocksdb_options_set_error_if_exists(options, 1);
    rocksdb_writeoptions_set_sync(b.synced, 1);
    b.db = rocksdb_open(options, argv[1], &error);
    assert_null(error);
    for (size_t i = 0; i < COUNT_OF(sizes); i++)
        (void)printf("%s\"%d\": %.0f", i ? ", " : "{", sizes[i], items_a_second(&b, sizes[i]));
    (void)printf("}\n");
    rocksdb_close(b.db);
    rocksdb_options_destroy(options);
    rocksdb_writeoptions_destroy(b.synced);
    return 0;
}
