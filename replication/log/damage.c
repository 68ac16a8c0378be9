/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/log/damage.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "base/event/atomic_cell.h"
#include "base/event/rwlock.h"
#include "base/sys/log.h"
#include "base/sys/metric.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "base/util/strbuf.h"

enum { DAMAGE_FILES_MAX = 32 }; /* further files are not logged */

struct damage {
    struct strbuf directory, marker;
    struct atomic_cell is_found;
    struct metric *found_files;
    struct rwlock lock; /* guards the rest */
    char files[DAMAGE_FILES_MAX][DAMAGE_NAME_SIZE];
    size_t count;
};

struct damage *damage_new(const char *directory)
{
    struct damage *d = mem_zeroed(1, sizeof(*d));
    strbuf_add_text(&d->directory, directory);
    strbuf_printf(&d->marker, "%s/DAMAGED", directory);
    rwlock_init(&d->lock);
    d->found_files =
        metric_counter("store_damaged_files_total",
                       "Damaged database files and uploads that this node has found.");
    return d;
}

void damage_free(struct damage *d)
{
    if (!d)
        return;
    strbuf_done(&d->directory);
    strbuf_done(&d->marker);
    rwlock_done(&d->lock);
    free(d);
}

bool damage_is_reported(const char *text)
{
    return span_has_prefix(span_text(text), SPAN("Corruption")) ||
           (strstr(text, "While pread") &&
            (strstr(text, strerror(EIO)) || strstr(text, strerror(EBADMSG))));
}

struct span damage_file_in(const char *text)
{
    struct span found = SPAN("");
    for (const char *at = text; (at = strchr(at, '/')) != NULL;) {
        const struct span rest = span_text(++at);
        const size_t prefix =
            span_has_prefix(rest, SPAN("MANIFEST-")) ? strlen("MANIFEST-") : 0;
        const size_t digits = strspn(at + prefix, "0123456789");
        const bool is_table = !prefix && span_has_prefix(span_from(rest, digits), SPAN(".sst"));
        const size_t size = digits + (is_table ? strlen(".sst") : prefix);
        if (digits > 0 && (prefix || is_table) && size < DAMAGE_NAME_SIZE)
            found = span_first(rest, size);
    }
    return found;
}

/* Best effort: without the marker, the damage is found again by a read or by the scrub. */
static void damage_write_marker(const struct damage *d, struct span file)
{
    CLEANUP(cleanup_close)
    const int fd = open(d->marker.data, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (fd >= 0)
        (void)dprintf(fd, "/%.*s\n", SPAN_ARG(file));
}

void damage_note(struct damage *d, const char *text)
{
    const struct span file = damage_file_in(text);
    size_t at = 0;
    rwlock_write(&d->lock);
    while (at < d->count && !span_is(file, d->files[at]))
        at++;
    const bool is_new = at == d->count && at < DAMAGE_FILES_MAX;
    if (is_new)
        memcpy(d->files[d->count++], file.ptr, file.size);
    rwlock_leave(&d->lock);
    atomic_cell_set(&d->is_found, true);
    if (!is_new)
        return;
    metric_add(d->found_files, 1);
    log_error("store: a database file is damaged", LOG_STR("database", d->directory.data),
              LOG_SPAN("file", file), LOG_STR("why", text));
    if (at == 0 && file.size > 0)
        damage_write_marker(d, file);
}

bool damage_is_found(struct damage *d, char ret_file[DAMAGE_NAME_SIZE])
{
    const bool is_found = atomic_cell_get(&d->is_found);
    if (ret_file) /* the first name never changes once the flag is set */
        (void)snprintf(ret_file, DAMAGE_NAME_SIZE, "%s", is_found ? d->files[0] : "");
    return is_found;
}

bool damage_take_earlier(const struct damage *d, char ret_file[DAMAGE_NAME_SIZE])
{
    char text[DAMAGE_NAME_SIZE + 2] = "";
    CLEANUP(cleanup_close) const int fd = open(d->marker.data, O_RDONLY | O_CLOEXEC);
    if (fd < 0 || read(fd, text, sizeof(text) - 1) < 0)
        return false;
    (void)unlink(d->marker.data);
    const struct span file = damage_file_in(text);
    (void)snprintf(ret_file, DAMAGE_NAME_SIZE, "%.*s", SPAN_ARG(file));
    return file.size > 0;
}
