/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/state/scrub.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>
#include <uv.h>

#include "base/event/thread_nice.h"
#include "base/sys/log.h"
#include "base/sys/metric.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "replication/state/statedb_core.h"

enum {
    SCRUB_NICENESS = 15,
    SCRUB_CHUNK = 2 << 20, /* the page cache evicts only whole folios, of up to this size */
    SCRUB_PAGE_MIN = 4096,
    SCRUB_LOOK_MS = 1000,
    SCRUB_FIRST_MS = 600000, /* after a start, which has other work for the disk */
};
#define SCRUB_PERIOD_US (UINT64_C(86400) * 1000000)

/* The content of DATA_DIR/scrub. */
struct scrub_position {
    uint64_t next, last; /* file numbers; the pass is over if last is 0 */
    uint64_t began_us, finished_us;
};

struct scrub {
    const struct statedb_view *state;
    struct strbuf path;
    uv_thread_t thread;
    uv_mutex_t mutex;
    uv_cond_t wakeup;
    struct atomic_cell is_closing, rate, asked_count, started_count;
    struct atomic_cell is_running, size, verified_size, finished_us;
    struct metric *read_bytes;
    struct scrub_position at; /* the thread's */
};

struct scrub_table {
    uint64_t number, size;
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
static void scrub_save(struct scrub *s)
{
    CLEANUP(cleanup_close)
    const int fd = open(s->path.data, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (fd >= 0)
        (void)dprintf(fd, "%" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 "\n", s->at.next,
                      s->at.last, s->at.began_us, s->at.finished_us);
}

static bool scrub_is_asked(const struct scrub *s)
{
    return atomic_cell_get(&s->asked_count) != atomic_cell_get(&s->started_count);
}

/* Returns false if the current pass must stop. */
static bool scrub_sleep(struct scrub *s, uint64_t us)
{
    uv_mutex_lock(&s->mutex);
    if (!atomic_cell_get(&s->is_closing) && !scrub_is_asked(s))
        (void)uv_cond_timedwait(&s->wakeup, &s->mutex, us * 1000);
    uv_mutex_unlock(&s->mutex);
    return !atomic_cell_get(&s->is_closing) && !scrub_is_asked(s);
}

static void scrub_signal(struct scrub *s, struct atomic_cell *cell, uint64_t value)
{
    uv_mutex_lock(&s->mutex);
    atomic_cell_set(cell, value);
    uv_cond_signal(&s->wakeup);
    uv_mutex_unlock(&s->mutex);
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
 * read again, at the rate. Chunks that were not cached before are dropped afterwards. */
static bool scrub_file(struct scrub *s, const struct scrub_table *table)
{
    CLEANUP(strbuf_done) struct strbuf path = {0}, was_cached = {0};
    CLEANUP(mem_release) char *buffer = mem_resized(NULL, SCRUB_CHUNK, 1);
    struct statedb_disk *base = statedb_core_enter(s->state->db);
    strbuf_printf(&path, "%s/%06" PRIu64 ".sst", base->path, table->number);
    reader_count_leave(&base->readers);
    CLEANUP(cleanup_close) const int fd = open(path.data, O_RDONLY | O_CLOEXEC);
    (void)posix_fadvise(fd, 0, 0, POSIX_FADV_RANDOM); /* no read-ahead */
    for (uint64_t offset = 0; fd >= 0 && offset < table->size; offset += SCRUB_CHUNK) {
        const size_t size = MIN(table->size - offset, (uint64_t)SCRUB_CHUNK);
        const uint64_t due_us = monoclock_us() + size * 1000000 / atomic_cell_get(&s->rate);
        strbuf_add_byte(&was_cached, scrub_is_cached(fd, offset, size));
        (void)posix_fadvise(fd, (off_t)offset, SCRUB_CHUNK, POSIX_FADV_DONTNEED);
        if (pread(fd, buffer, size, (off_t)offset) <= 0)
            break; /* the verification reports it */
        (void)atomic_cell_raise(&s->verified_size, size);
        metric_add(s->read_bytes, (int64_t)size);
        const uint64_t now_us = monoclock_us();
        if (!scrub_sleep(s, due_us > now_us ? due_us - now_us : 0))
            return false;
    }
    base = statedb_core_enter(s->state->db);
    (void)rocks_verify_table(&base->rocks, strrchr(path.data, '/') + 1);
    reader_count_leave(&base->readers);
    for (size_t i = 0; i < was_cached.size; i++)
        if (!was_cached.data[i])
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
static size_t scrub_list(const struct scrub *s, struct scrub_table **ret_tables)
{
    struct statedb_disk *base = statedb_core_enter(s->state->db);
    const rocksdb_livefiles_t *live = rocksdb_livefiles(base->rocks.db);
    const size_t count = (size_t)rocksdb_livefiles_count(live);
    struct scrub_table *tables = *ret_tables = mem_zeroed(count + 1, sizeof(*tables));
    for (size_t i = 0; i < count; i++) {
        const char *name = rocksdb_livefiles_name(live, (int)i); /* "/000123.sst" */
        tables[i] = (struct scrub_table){.number = strtoull(name + strspn(name, "/"), NULL, 10),
                                         .size = rocksdb_livefiles_size(live, (int)i)};
    }
    rocksdb_livefiles_destroy(live);
    (void)rocks_verify_manifest(&base->rocks, base->path);
    reader_count_leave(&base->readers);
    qsort(tables, count, sizeof(*tables), scrub_by_number);
    return count;
}

/* Files that are written during a pass belong to the next one. */
static void scrub_pass(struct scrub *s, bool is_new)
{
    CLEANUP(mem_release) struct scrub_table *tables = NULL;
    size_t count = scrub_list(s, &tables), first = 0;
    uint64_t size = 0, verified_size = 0;
    if (is_new)
        s->at = (struct scrub_position){.last = count ? tables[count - 1].number : 0,
                                        .began_us = monoclock_wall_us(),
                                        .finished_us = s->at.finished_us};
    while (count > 0 && tables[count - 1].number > s->at.last)
        count--;
    for (size_t i = 0; i < count; i++)
        size += tables[i].size;
    for (; first < count && tables[first].number < s->at.next; first++)
        verified_size += tables[first].size;
    atomic_cell_set(&s->size, size);
    atomic_cell_set(&s->verified_size, verified_size);
    for (size_t i = first; i < count; i++) {
        s->at.next = tables[i].number;
        scrub_save(s);
        if (!scrub_file(s, &tables[i]))
            return;
        verified_size += tables[i].size;
        atomic_cell_set(&s->verified_size, verified_size);
    }
    s->at.last = 0;
    s->at.finished_us = monoclock_wall_us();
    scrub_save(s);
    atomic_cell_set(&s->finished_us, s->at.finished_us);
    log_info("store: scrub finished", LOG_U64("bytes", size));
}

static void scrub_run(void *arg)
{
    struct scrub *s = arg;
    const uint64_t opened_ms = monoclock_ms();
    thread_nice_thread(SCRUB_NICENESS);
    while (!atomic_cell_get(&s->is_closing)) {
        /* The difference wraps around if the clock has gone back. */
        const bool is_new = scrub_is_asked(s) ||
                            (s->at.last == 0 && monoclock_ms() - opened_ms >= SCRUB_FIRST_MS &&
                             monoclock_wall_us() - s->at.began_us >= SCRUB_PERIOD_US);
        atomic_cell_set(&s->is_running, is_new || s->at.last > 0);
        atomic_cell_set(&s->started_count, is_new ? atomic_cell_get(&s->asked_count)
                                                  : atomic_cell_get(&s->started_count));
        if (atomic_cell_get(&s->is_running))
            scrub_pass(s, is_new);
        else
            (void)scrub_sleep(s, SCRUB_LOOK_MS * UINT64_C(1000));
    }
}

/* ---- Public functions -------------------------------------------------------------------- */

static void scrub_free(struct scrub *s)
{
    uv_cond_destroy(&s->wakeup);
    uv_mutex_destroy(&s->mutex);
    strbuf_done(&s->path);
    free(s);
}

int scrub_open(const struct statedb_view *state, const char *data_dir, uint64_t rate,
               struct scrub **ret_scrub)
{
    struct scrub *s = mem_zeroed(1, sizeof(*s));
    s->state = state;
    s->read_bytes = metric_counter("scrub_read_bytes_total", "Bytes that the scrub has read.");
    strbuf_printf(&s->path, "%s/scrub", data_dir);
    scrub_load(s);
    atomic_cell_set(&s->rate, rate);
    atomic_cell_set(&s->finished_us, s->at.finished_us);
    atomic_cell_set(&s->is_running, s->at.last > 0);
    if (uv_mutex_init(&s->mutex) < 0 || uv_cond_init(&s->wakeup) < 0)
        abort(); /* out of memory */
    const int rc = uv_thread_create(&s->thread, scrub_run, s);
    if (rc < 0)
        scrub_free(s);
    else
        *ret_scrub = s;
    return rc;
}

void scrub_close(struct scrub *s)
{
    if (!s)
        return;
    scrub_signal(s, &s->is_closing, true);
    (void)uv_thread_join(&s->thread);
    scrub_free(s);
}

void scrub_set_rate(struct scrub *s, uint64_t rate)
{
    if (rate != atomic_cell_get(&s->rate))
        scrub_signal(s, &s->rate, rate);
}

void scrub_start(struct scrub *s)
{
    scrub_signal(s, &s->asked_count, atomic_cell_get(&s->asked_count) + 1);
}

void scrub_get_status(const struct scrub *s, struct scrub_status *ret_status)
{
    const bool is_asked = scrub_is_asked(s);
    *ret_status =
        (struct scrub_status){.is_running = is_asked || atomic_cell_get(&s->is_running)};
    ret_status->size = atomic_cell_get(&s->size);
    ret_status->verified_size = is_asked ? 0 : atomic_cell_get(&s->verified_size);
    ret_status->finished_us = atomic_cell_get(&s->finished_us);
}
