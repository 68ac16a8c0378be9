/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/state/scrub.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/sys/log.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "replication/state/statedb_core.h"
#include "replication/state/statedb_damage.h"

enum {
    SCRUB_CHUNK = 2 << 20, /* the page cache evicts only whole folios, of up to this size */
    SCRUB_PAGE_MIN = 4096,
};

/* The content of DATA_DIR/scrub. */
struct scrub_position {
    uint64_t next, last; /* file numbers; the pass is over if last is 0 */
    uint64_t began_us, finished_us;
};

struct scrub_table {
    uint64_t number, size;
};

struct scrub {
    const struct statedb_view *state;
    struct strbuf path;
    struct scrub_position at;
    struct scrub_table *tables; /* of the pass */
    size_t count, done_count;
    uint64_t offset;          /* in the current table */
    struct strbuf was_cached; /* a flag for each of its chunks so far */
    uint64_t size, verified_size;
};

static void scrub_load(struct scrub *s)
{
    char text[128] = "";
    uint64_t *const fields[] = {&s->at.next, &s->at.last, &s->at.began_us, &s->at.finished_us};
    CLEANUP(cleanup_close) const int fd = open(s->path.data, O_RDONLY | O_CLOEXEC);
    if (fd < 0 || read(fd, text, sizeof(text) - 1) < 0)
        return;
    char *at = text;
    for (size_t i = 0; i < COUNT_OF(fields); i++)
        *fields[i] = strtoull(at, &at, 10);
}

/* Not synced: a lost position only repeats work. */
static void scrub_save(const struct scrub *s)
{
    CLEANUP(cleanup_close)
    const int fd = open(s->path.data, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (fd >= 0)
        (void)dprintf(fd, "%" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 "\n", s->at.next,
                      s->at.last, s->at.began_us, s->at.finished_us);
}

/* ---- One file ---------------------------------------------------------------------------- */

static bool scrub_is_cached(int fd, uint64_t offset, size_t size)
{
    unsigned char pages[SCRUB_CHUNK / SCRUB_PAGE_MIN] = {0};
    void *map = mmap(NULL, size, PROT_READ, MAP_SHARED, fd, (off_t)offset);
    if (map == MAP_FAILED)
        return true;
    (void)mincore(map, size, pages);
    (void)munmap(map, size);
    size_t at = 0;
    while (at < sizeof(pages) && !(pages[at] & 1))
        at++;
    return at < sizeof(pages);
}

/* RocksDB verifies a file in one go. So each chunk is first dropped from the page cache and
 * read again, one a step. Chunks that were not cached before are dropped after the
 * verification. Returns whether the table is finished, or has been deleted. */
static bool scrub_read(struct scrub *s, const struct scrub_table *table, size_t size)
{
    CLEANUP(strbuf_done) struct strbuf path = {0};
    CLEANUP(mem_release) char *buffer = mem_resized(NULL, size + 1, 1);
    struct statedb_disk *base = statedb_core_enter(s->state->db);
    strbuf_printf(&path, "%s/%06" PRIu64 ".sst", base->path, table->number);
    reader_count_leave(&base->readers);
    CLEANUP(cleanup_close) const int fd = open(path.data, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return true;
    (void)posix_fadvise(fd, 0, 0, POSIX_FADV_RANDOM); /* no read-ahead */
    strbuf_add_byte(&s->was_cached, (char)scrub_is_cached(fd, s->offset, size));
    (void)posix_fadvise(fd, (off_t)s->offset, SCRUB_CHUNK, POSIX_FADV_DONTNEED);
    if (pread(fd, buffer, size, (off_t)s->offset) > 0 && s->offset + size < table->size)
        return false; /* the verification reports a failed read */
    (void)statedb_damage_verify(s->state, strrchr(path.data, '/') + 1);
    for (size_t i = 0; i < s->was_cached.size; i++)
        if (!s->was_cached.data[i])
            (void)posix_fadvise(fd, (off_t)i * SCRUB_CHUNK, SCRUB_CHUNK, POSIX_FADV_DONTNEED);
    return true;
}

/* ---- One pass ---------------------------------------------------------------------------- */

static int scrub_by_number(const void *a, const void *b)
{
    const struct scrub_table *x = a, *y = b;
    return (x->number > y->number) - (x->number < y->number);
}

/* The directory would also list the files that are still being written. */
static struct scrub_table *scrub_list(const struct scrub *s, size_t *ret_count)
{
    struct statedb_disk *base = statedb_core_enter(s->state->db);
    const rocksdb_livefiles_t *live = rocksdb_livefiles(base->rocks.db);
    const size_t count = (size_t)rocksdb_livefiles_count(live);
    struct scrub_table *tables = mem_zeroed(count + 1, sizeof(*tables));
    for (size_t i = 0; i < count; i++) {
        const char *name = rocksdb_livefiles_name(live, (int)i); /* "/000123.sst" */
        tables[i] = (struct scrub_table){.number = strtoull(name + strspn(name, "/"), NULL, 10),
                                         .size = rocksdb_livefiles_size(live, (int)i)};
    }
    rocksdb_livefiles_destroy(live);
    (void)rocks_verify_manifest(&base->rocks, base->path);
    reader_count_leave(&base->readers);
    qsort(tables, count, sizeof(*tables), scrub_by_number);
    *ret_count = count;
    return tables;
}

/* Lists the tables of the pass, and finds the position among them. */
static void scrub_plan(struct scrub *s)
{
    size_t count = 0;
    free(s->tables);
    s->tables = scrub_list(s, &count);
    s->count = count;
    while (s->count > 0 && s->tables[s->count - 1].number > s->at.last)
        s->count--;
    s->done_count = s->offset = s->size = s->verified_size = 0;
    strbuf_clear(&s->was_cached);
    for (size_t i = 0; i < s->count; i++) {
        s->size += s->tables[i].size;
        s->verified_size += s->tables[i].number < s->at.next ? s->tables[i].size : 0;
        s->done_count += s->tables[i].number < s->at.next;
    }
}

void scrub_start(struct scrub *s)
{
    s->at = (struct scrub_position){
        .last = UINT64_MAX, .began_us = monoclock_wall_us(), .finished_us = s->at.finished_us};
    scrub_plan(s);
    s->at.last = s->count ? s->tables[s->count - 1].number : 1;
    scrub_save(s);
}

uint64_t scrub_step(struct scrub *s)
{
    if (s->done_count == s->count) {
        s->at.last = 0;
        s->at.finished_us = monoclock_wall_us();
        scrub_save(s);
        log_info("store: scrub finished", LOG_U64("bytes", s->size));
        return 0;
    }
    const struct scrub_table *table = &s->tables[s->done_count];
    const size_t size = MIN(table->size - s->offset, (uint64_t)SCRUB_CHUNK);
    if (!scrub_read(s, table, size)) {
        s->offset += size;
        return size;
    }
    s->verified_size += table->size;
    s->done_count++;
    s->offset = 0;
    strbuf_clear(&s->was_cached);
    s->at.next = table->number + 1;
    scrub_save(s);
    return size;
}

struct scrub_status scrub_get_status(const struct scrub *s)
{
    return (struct scrub_status){.is_running = s->at.last > 0,
                                 .size = s->size,
                                 .verified_size = s->verified_size + s->offset,
                                 .began_us = s->at.began_us,
                                 .finished_us = s->at.finished_us};
}

struct scrub *scrub_open(const struct statedb_view *state, const char *data_dir)
{
    struct scrub *s = mem_zeroed(1, sizeof(*s));
    s->state = state;
    strbuf_printf(&s->path, "%s/scrub", data_dir);
    scrub_load(s);
    if (s->at.last > 0)
        scrub_plan(s);
    return s;
}

void scrub_close(struct scrub *s)
{
    strbuf_done(&s->path);
    strbuf_done(&s->was_cached);
    free(s->tables);
    free(s);
}
