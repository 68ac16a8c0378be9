/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/crash/crash_disk.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/util/cleanup.h"
#include "base/util/mem.h"

enum { PAGE_SIZE = 4096 };

/* What a power cut does to the pages that were not synced. */
enum disk_loss {
    DISK_NOTHING_LOST,
    DISK_ALL_LOST,
    DISK_TORN,   /* kept up to a random page */
    DISK_ZEROED, /* the same, but zero-filled to the full size */
    DISK_MIXED,  /* each page is kept or lost at random */
    DISK_LOSSES,
};

/* ---- Directory entries ------------------------------------------------------------------- */

static struct crash_disk_name *names_find(const struct crash_disk_names *n, const char *path)
{
    for (size_t i = n->count; i > 0; i--)
        if (strcmp(n->names[i - 1].path, path) == 0)
            return &n->names[i - 1];
    return NULL;
}

static void names_add(struct crash_disk_names *n, const char *path, uint32_t file)
{
    if (n->count == n->capacity) {
        n->capacity = n->capacity ? n->capacity * 2 : 64;
        n->names = mem_resized(n->names, n->capacity, sizeof(*n->names));
    }
    n->names[n->count++] =
        (struct crash_disk_name){.path = mem_text(path, strlen(path)), .file = file};
}

static void names_drop(struct crash_disk_names *n, const char *path)
{
    struct crash_disk_name *found = names_find(n, path);
    if (!found)
        return;
    free(found->path);
    *found = n->names[--n->count];
}

/* Renames a path. Renaming a directory also renames everything below it. */
static void names_move(struct crash_disk_names *n, const char *path, const char *to)
{
    const size_t size = strlen(path);
    names_drop(n, to);
    for (size_t i = 0; i < n->count; i++) {
        char *old = n->names[i].path;
        if (strncmp(old, path, size) != 0 || (old[size] && old[size] != '/'))
            continue;
        struct strbuf moved = {0};
        strbuf_add_text(&moved, to);
        strbuf_add_text(&moved, old + size);
        free(old);
        n->names[i].path = strbuf_steal(&moved);
    }
}

static void names_take(struct crash_disk_names *n, const struct crash_journal_item *item)
{
    const struct crash_disk_name *found;
    switch (item->kind) {
    case CRASH_JOURNAL_MAKE:
        names_add(n, item->path, item->file);
        break;
    case CRASH_JOURNAL_LINK:
        found = names_find(n, item->path);
        if (found)
            names_add(n, item->to, found->file);
        break;
    case CRASH_JOURNAL_NAME:
        names_move(n, item->path, item->to);
        break;
    case CRASH_JOURNAL_DROP:
        names_drop(n, item->path);
        break;
    case CRASH_JOURNAL_WRITE:
    case CRASH_JOURNAL_SIZE:
    case CRASH_JOURNAL_SYNC:
        break;
    }
}

static void names_done(struct crash_disk_names *n)
{
    for (size_t i = 0; i < n->count; i++)
        free(n->names[i].path);
    free(n->names);
}

/* ---- Replaying the journal --------------------------------------------------------------- */

static struct crash_disk_file *disk_file(struct crash_disk *d, uint32_t number)
{
    if (number >= d->file_count) {
        const size_t count = (size_t)number * 2;
        d->files = mem_resized(d->files, count, sizeof(*d->files));
        memset(d->files + d->file_count, 0, (count - d->file_count) * sizeof(*d->files));
        d->file_count = count;
    }
    return &d->files[number];
}

static void resize(struct strbuf *b, uint64_t size)
{
    if (size > b->size)
        memset(strbuf_reserve(b, size - b->size), 0, size - b->size);
    b->size = size;
}

static void disk_commit(struct crash_disk *d)
{
    for (size_t i = 0; i < d->open_count; i++)
        names_take(&d->committed, &d->open[i]);
    d->open_count = 0;
    for (size_t i = 0; i < d->file_count; i++)
        d->files[i].is_named = false;
}

static void disk_sync(struct crash_disk *d, struct crash_disk_file *f)
{
    const uint64_t from = MIN(f->changed, f->synced.size);
    if (f->is_named || f->now.size != f->synced.size)
        disk_commit(d);
    if (f->changed != UINT64_MAX || f->now.size != f->synced.size) {
        f->synced.size = MIN(from, f->now.size);
        strbuf_add(&f->synced, span_from(strbuf_span(&f->now), f->synced.size));
    }
    f->changed = UINT64_MAX;
}

static void disk_change(struct crash_disk_file *f, const struct crash_journal_item *item)
{
    const uint64_t end = item->offset + item->bytes.size;
    if (item->kind == CRASH_JOURNAL_SIZE || end > f->now.size)
        resize(&f->now, end);
    if (item->bytes.size > 0)
        memcpy(f->now.data + item->offset, item->bytes.ptr, item->bytes.size);
    if (item->offset < f->changed)
        f->changed = item->offset;
}

void crash_disk_take(struct crash_disk *d, const struct crash_journal_item *item)
{
    struct crash_disk_file *file = item->file ? disk_file(d, item->file) : NULL;
    if (item->kind == CRASH_JOURNAL_SYNC) {
        if (file)
            disk_sync(d, file);
        else
            disk_commit(d);
        return;
    }
    if (item->kind == CRASH_JOURNAL_WRITE || item->kind == CRASH_JOURNAL_SIZE) {
        disk_change(file, item);
        return;
    }
    names_take(&d->now, item);
    const struct crash_disk_name *named = names_find(&d->now, item->to ? item->to : item->path);
    if (named && named->file)
        disk_file(d, named->file)->is_named = true;
    if (d->open_count == d->open_capacity) {
        d->open_capacity = d->open_capacity ? d->open_capacity * 2 : 64;
        d->open = mem_resized(d->open, d->open_capacity, sizeof(*d->open));
    }
    d->open[d->open_count++] = *item; /* the journal moves its items when it grows */
}

void crash_disk_settle(struct crash_disk *d)
{
    for (size_t i = 0; i < d->file_count; i++)
        disk_sync(d, &d->files[i]);
    disk_commit(d);
}

void crash_disk_done(struct crash_disk *d)
{
    for (size_t i = 0; i < d->file_count; i++) {
        strbuf_done(&d->files[i].now);
        strbuf_done(&d->files[i].synced);
    }
    free(d->files);
    free(d->open);
    names_done(&d->now);
    names_done(&d->committed);
    *d = (struct crash_disk){0};
}

/* ---- After a power cut ------------------------------------------------------------------ */

/* Whether the page reached the disk. torn_at: the first page that did not. */
static bool loss_spares(enum disk_loss loss, struct prng *prng, uint64_t page, uint64_t torn_at)
{
    return loss == DISK_MIXED ? prng_below(prng, 2) : page < torn_at;
}

static void disk_leave(const struct crash_disk_file *f, enum disk_loss loss, struct prng *prng,
                       struct strbuf *ret_bytes)
{
    const uint64_t size = f->now.size, first = f->changed / PAGE_SIZE;
    const uint64_t torn_at = first + prng_below(prng, size / PAGE_SIZE - first + 1);
    strbuf_add(ret_bytes, strbuf_span(&f->synced));
    uint64_t end = f->synced.size; /* end of the surviving data */
    for (uint64_t page = first; page * PAGE_SIZE < size; page++) {
        if (!loss_spares(loss, prng, page, torn_at))
            continue;
        const uint64_t at = page * PAGE_SIZE;
        const uint64_t to = MIN(at + PAGE_SIZE, size);
        if (to > ret_bytes->size)
            resize(ret_bytes, to);
        memcpy(ret_bytes->data + at, f->now.data + at, to - at);
        end = MAX(to, end);
    }
    const bool has_size = loss == DISK_ZEROED || (loss == DISK_MIXED && prng_below(prng, 2));
    resize(ret_bytes, has_size && size > end ? size : end);
}

static void disk_write(const struct crash_disk_file *f, enum disk_loss loss, struct prng *prng,
                       const char *path)
{
    CLEANUP(strbuf_done) struct strbuf left = {0};
    struct span bytes = strbuf_span(loss == DISK_NOTHING_LOST ? &f->now : &f->synced);
    if (f->changed < f->now.size && loss > DISK_ALL_LOST) {
        disk_leave(f, loss, prng, &left);
        bytes = strbuf_span(&left);
    }
    const int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (fd < 0 || write(fd, bytes.ptr, bytes.size) != (ssize_t)bytes.size || close(fd) != 0)
        abort();
}

/* Creates missing parents too, so the names may come in any order. */
static void disk_make_directory(const char *dir, const char *path)
{
    CLEANUP(strbuf_done) struct strbuf whole = {0};
    strbuf_printf(&whole, "%s/%s", dir, path);
    char *slash = whole.data + strlen(dir);
    do {
        *slash = '\0';
        if (mkdir(whole.data, 0700) != 0 && errno != EEXIST)
            abort();
        *slash = '/';
        slash = strchr(slash + 1, '/');
    } while (slash);
    if (mkdir(whole.data, 0700) != 0 && errno != EEXIST)
        abort();
}

void crash_disk_cut(const struct crash_disk *d, struct prng *prng, const char *dir)
{
    struct crash_disk_names names = {0};
    for (size_t i = 0; i < d->committed.count; i++)
        names_add(&names, d->committed.names[i].path, d->committed.names[i].file);
    const size_t kept = prng_below(prng, d->open_count + 1);
    for (size_t i = 0; i < kept; i++)
        names_take(&names, &d->open[i]);

    const enum disk_loss loss = (enum disk_loss)prng_below(prng, DISK_LOSSES);
    disk_make_directory(dir, "");
    for (size_t i = 0; i < names.count; i++)
        if (names.names[i].file == 0)
            disk_make_directory(dir, names.names[i].path);
    for (size_t i = 0; i < names.count; i++) {
        CLEANUP(strbuf_done) struct strbuf path = {0};
        strbuf_printf(&path, "%s/%s", dir, names.names[i].path);
        if (names.names[i].file)
            disk_write(&d->files[names.names[i].file], loss, prng, path.data);
    }
    names_done(&names);
}
