/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/service/service_disk.h"

#include <errno.h>
#include <stdlib.h>

#include "base/util/cleanup.h"
#include "base/util/list.h"
#include "base/util/macros.h"
#include "node/im/spool/spool.h"
#include "node/im/spool/spool_file.h"
#include "tests/sim/service/service_loop.h"

enum { HUNG_LOOK_US = 100 * SIM_CLOCK_MS };

static struct service_disk *open_disks; /* the newest first */

static struct service_disk *disk_of(const struct spool_file *f)
{
    struct service_disk *disk = open_disks;
    while (disk->file != f)
        disk = disk->next;
    return disk;
}

/* The spool syncs at the end of its loop's iteration. Returns the time until which that waits
 * for the disk. */
static uint64_t disk_blocks_until(void *arg)
{
    struct service_disk *disk = arg;
    const uint64_t now_us = disk->clock->now_us;
    if (disk->file->pending.size == 0)
        return 0;
    if (disk->sync_end_us == 0)
        disk->sync_end_us = now_us + 1 + prng_below(disk->prng, disk->sync_max_us);
    return now_us < disk->hung_until_us ? now_us + HUNG_LOOK_US : disk->sync_end_us;
}

struct spool *service_disk_open_spool(struct service_disk *disk, struct replica *replica)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    struct spool *spool = NULL;
    disk->next = open_disks;
    open_disks = disk;
    if (spool_open("", replica, &spool, &why) < 0)
        abort();
    service_loop_set_blocking(spool_loop(spool), disk_blocks_until, disk);
    return spool;
}

void service_disk_crash(struct service_disk *disk, bool is_power_cut)
{
    struct strbuf *left = &disk->survivor;
    strbuf_add(left, strbuf_span(&disk->bytes));
    if (disk->sync_end_us) {
        const struct span writing = strbuf_span(&disk->file->pending);
        const bool is_whole = prng_below(disk->prng, 2);
        strbuf_add(left, is_whole ? writing
                                  : span_first(writing, prng_below(disk->prng, writing.size)));
    }
    if (is_power_cut)
        left->size =
            disk->synced_size + prng_below(disk->prng, left->size - disk->synced_size + 1);
    disk->survivor_synced_size = is_power_cut ? left->size : disk->synced_size;
}

void service_disk_close_spool(struct service_disk *disk, struct spool *spool)
{
    spool_free(spool);
    CHAIN_REMOVE(&open_disks, disk, next);
    strbuf_done(&disk->bytes);
    disk->bytes = disk->survivor;
    disk->survivor = (struct strbuf){0};
    disk->synced_size = disk->survivor_synced_size;
    disk->sync_end_us = 0;
    disk->file = NULL;
}

static void disk_count_record(const struct spool_file_record *record, void *arg)
{
    size_t *count = arg;
    *count += record->type == SPOOL_FILE_MESSAGE;
}

size_t service_disk_count(const struct service_disk *disk)
{
    size_t count = 0;
    (void)spool_file_parse(strbuf_span(&disk->bytes), disk_count_record, &count);
    return count;
}

void service_disk_done(struct service_disk *disk)
{
    strbuf_done(&disk->bytes);
}

/* ---- node/im/spool/spool_file.h ---------------------------------------------------------- */

/* NOLINTBEGIN(readability-identifier-naming,bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp):
 * ld names them. */

int __wrap_spool_file_open(struct spool_file *f, const char *data_dir,
                           spool_file_record_fn each, void *arg, uint64_t *ret_damaged_size);
int __wrap_spool_file_open(struct spool_file *f, const char *data_dir,
                           spool_file_record_fn each, void *arg, uint64_t *ret_damaged_size)
{
    struct service_disk *disk = open_disks;
    const struct spool_file_scan scan = spool_file_parse(strbuf_span(&disk->bytes), each, arg);
    (void)data_dir;
    *f = (struct spool_file){.fd = -1, .size = scan.end};
    *ret_damaged_size = scan.damaged_size;
    disk->file = f;
    disk->bytes.size = scan.end;
    disk->synced_size = MIN(disk->synced_size, disk->bytes.size);
    return 0;
}

int __wrap_spool_file_sync(struct spool_file *f);
int __wrap_spool_file_sync(struct spool_file *f)
{
    struct service_disk *disk = disk_of(f);
    if (f->pending.size == 0)
        return 0;
    strbuf_add(&disk->bytes, strbuf_span(&f->pending));
    strbuf_clear(&f->pending);
    f->size = disk->synced_size = disk->bytes.size;
    disk->sync_end_us = 0;
    return 0;
}

int __wrap_spool_file_read(const struct spool_file *f, uint64_t offset, uint32_t size,
                           struct strbuf *out);
int __wrap_spool_file_read(const struct spool_file *f, uint64_t offset, uint32_t size,
                           struct strbuf *out)
{
    const struct service_disk *disk = disk_of(f);
    strbuf_clear(out);
    if (offset + size > disk->bytes.size)
        return -EIO;
    strbuf_add(out, span_of(disk->bytes.data + offset, size));
    return 0;
}

int __wrap_spool_file_reset(struct spool_file *f, uint64_t last_sequence);
int __wrap_spool_file_reset(struct spool_file *f, uint64_t last_sequence)
{
    strbuf_clear(&disk_of(f)->bytes);
    strbuf_clear(&f->pending);
    spool_file_add_number(f, SPOOL_FILE_BASE, last_sequence);
    return __wrap_spool_file_sync(f);
}

/* NOLINTEND(readability-identifier-naming,bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)
 */
