/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/read/read_archive.h"

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "replication/read/read.h"
#include "replication/read/read_address.h"
#include "replication/read/read_room.h"
#include "replication/state/keyspace.h"
#include "replication/state/statedb.h"
#include "replication/state/statedb_scan.h"

enum { ARCHIVE_SKIM_ROWS = 128 };

/* The rows of a query that are stored under one address, or one pair of addresses. */
struct archive_part {
    struct span user, with;
    uint64_t low, high;
};

/* The rows of a query: a whole archive, or one conversation in it. In all families the key ends
 * with the log index. */
struct archive_range {
    const struct statedb_view *view;
    const struct read_archive_query *query;
    struct span user, with;     /* with: bare, or SPAN_NONE */
    uint64_t low, high;         /* indexes: low <= index <= high */
    struct archive_part *parts; /* several if the user or the contact was renamed */
    size_t part_count;
};

/* ---- Scanning in index order ------------------------------------------------------------- */

struct archive_source {
    struct statedb_scan *scan; /* NULL: no rows */
    struct span value;         /* of the current row */
    uint64_t index;            /* 0: at the end */
};

struct archive_scan {
    struct archive_source *sources;
    size_t count;
    uint64_t shown; /* index of the row that was returned last; 0: none yet */
    bool is_backwards;
};

static void archive_key(const struct archive_part *r, enum keyspace_cf cf, uint64_t index,
                        struct strbuf *ret_key)
{
    if (cf == KEYSPACE_ARCHIVE)
        keyspace_user_number(ret_key, KEYSPACE_GROUP, r->user, index);
    else if (cf == KEYSPACE_ARCHIVE_BOTH)
        keyspace_archive_both(ret_key, KEYSPACE_GROUP, r->user, r->with, index);
    else
        keyspace_archive_with(ret_key, KEYSPACE_GROUP, r->user, r->with, index);
}

static void archive_source_next(struct archive_source *source)
{
    struct span key;

    source->index = source->scan && statedb_scan_next(source->scan, &key, &source->value)
                        ? keyspace_tail_u64(key, sizeof(uint64_t))
                        : 0;
}

/* Adds a source for the rows of a part that are in the range. */
static int archive_source_open(const struct archive_range *r, const struct archive_part *part,
                               enum keyspace_cf cf, struct archive_scan *scan)
{
    CLEANUP(strbuf_done) struct strbuf lower = {0}, upper = {0};
    const uint64_t low = MAX(part->low, r->low);
    const uint64_t high = MIN(part->high, r->high);

    if (low > high)
        return 0;
    struct archive_source *source = &scan->sources[scan->count++];
    archive_key(part, cf, low, &lower);
    archive_key(part, cf, high, &upper);
    strbuf_add_byte(&upper, '\0'); /* the first key after high */
    const int rc = statedb_scan_open(r->view, cf, strbuf_span(&lower), strbuf_span(&upper),
                                     scan->is_backwards, &source->scan);
    if (rc == 0)
        archive_source_next(source);
    return rc;
}

/* Returns rc, or the error that ended the scan. */
static int archive_scan_close(struct archive_scan *scan, int rc)
{
    for (size_t i = 0; i < scan->count; i++) {
        const int closed = statedb_scan_close(scan->sources[i].scan);
        if (rc >= 0 && closed < 0)
            rc = closed;
    }
    free(scan->sources);
    return rc;
}

/* A conversation is stored in two families: messages that both sides archive, and those that
 * only the user does. */
static int archive_scan_open(const struct archive_range *r, bool is_backwards,
                             struct archive_scan *ret_scan)
{
    const bool is_whole = span_is_none(r->with);
    int rc = 0;

    *ret_scan = (struct archive_scan){
        .sources = mem_zeroed(2 * r->part_count + 1, sizeof(*ret_scan->sources)),
        .is_backwards = is_backwards};
    for (size_t i = 0; rc == 0 && i < r->part_count; i++) {
        rc = archive_source_open(r, &r->parts[i],
                                 is_whole ? KEYSPACE_ARCHIVE : KEYSPACE_ARCHIVE_BOTH, ret_scan);
        if (rc == 0 && !is_whole)
            rc = archive_source_open(r, &r->parts[i], KEYSPACE_ARCHIVE_WITH, ret_scan);
    }
    return rc < 0 ? archive_scan_close(ret_scan, rc) : 0;
}

/* The next row's index, 0 at the end; its value is borrowed until the next call. A row that a
 * concurrent trim moves may appear in two sources. */
static uint64_t archive_scan_next(struct archive_scan *scan, struct span *ret_value)
{
    const struct archive_source *next = &scan->sources[0];

    for (size_t i = 0; i < scan->count; i++) {
        struct archive_source *source = &scan->sources[i];
        if (scan->shown != 0 && source->index == scan->shown)
            archive_source_next(source);
        if (next->index == 0 ||
            (source->index != 0 && (source->index < next->index) != scan->is_backwards))
            next = source;
    }
    *ret_value = next->value;
    return scan->shown = next->index;
}

/* Extracts the timestamp from a row's value. */
static int archive_stamp(const struct archive_range *r, struct span value, uint64_t *ret_us)
{
    if (!span_is_none(r->with)) {
        *ret_us = keyspace_tail_u64(value, sizeof(uint64_t));
        return 0;
    }
    Store__ArchiveRow *row =
        store__archive_row__unpack(NULL, value.size, (const uint8_t *)value.ptr);
    if (!row)
        return ERR_CORRUPT;
    *ret_us = row->stamp_us;
    store__archive_row__free_unpacked(row, NULL);
    return 0;
}

/* ---- Bounds -------------------------------------------------------------------------------
 */

/* Finds the first (or last) row of a range. Returns 1 with its index and timestamp, or 0 if the
 * range is empty. */
static int archive_edge(const struct archive_range *r, bool is_last, uint64_t *ret_index,
                        uint64_t *ret_us)
{
    struct archive_scan scan;
    struct span value;

    if (r->low > r->high)
        return 0;
    int rc = archive_scan_open(r, is_last, &scan);
    if (rc < 0)
        return rc;
    const uint64_t index = archive_scan_next(&scan, &value);
    if (index != 0) {
        *ret_index = index;
        rc = archive_stamp(r, value, ret_us);
    }
    rc = archive_scan_close(&scan, rc);
    return rc < 0 ? rc : index != 0;
}

/* Narrows the bounds of a binary search in a conversation by reading its first rows. Most
 * conversations are short, and a probe costs as much as all of these rows. */
static int archive_skim(const struct archive_range *r, uint64_t us, uint64_t *from,
                        uint64_t *to)
{
    struct archive_scan scan;
    struct span value;

    const int rc = archive_scan_open(r, false, &scan);
    if (rc < 0)
        return rc;
    for (unsigned i = 0; i < ARCHIVE_SKIM_ROWS && *from < *to; i++) {
        const uint64_t index = archive_scan_next(&scan, &value);
        if (index == 0 || keyspace_tail_u64(value, sizeof(uint64_t)) >= us)
            *to = *from;
        else
            *from = index + 1;
    }
    return archive_scan_close(&scan, 0);
}

/* Binary search for the lowest index from which on no row is older than `us`. Timestamps grow
 * with the index. */
static int archive_bisect(const struct archive_range *r, uint64_t us, uint64_t *ret_index)
{
    struct archive_range part = *r;
    uint64_t from = r->low, to = r->high + 1;

    const int skimmed = span_is_none(r->with) ? 0 : archive_skim(r, us, &from, &to);
    if (skimmed < 0)
        return skimmed;
    while (from < to) {
        uint64_t index = 0, stamp_us = 0;
        part.low = from + (to - from) / 2;
        const int rc = archive_edge(&part, false, &index, &stamp_us);
        if (rc < 0)
            return rc;
        if (rc == 0 || stamp_us >= us)
            to = part.low;
        else
            from = index + 1;
    }
    *ret_index = from;
    return 0;
}

/* The periods of a user's or a room's archive. They leave out the rows of a removed one of that
 * name, which are still being erased. */
static int archive_periods(const struct statedb_view *view, struct span user,
                           struct arena *arena, struct read_address_periods *ret_periods)
{
    CLEANUP(strbuf_done) struct strbuf key = {0}, value = {0};

    int rc = read_address_own(view, user, arena, ret_periods);
    keyspace_room_gone(&key, KEYSPACE_GROUP, user);
    if (rc >= 0)
        rc = statedb_get(view, KEYSPACE_CLUSTER, strbuf_span(&key), &value);
    if (rc == 1)
        ret_periods->list[0].after = keyspace_tail_u64(strbuf_span(&value), sizeof(uint64_t));
    return rc < 0 ? rc : 0;
}

/* Intersects the user's periods with the contact's. */
static int archive_find_parts(struct archive_range *r, struct arena *arena)
{
    struct read_address_period anybody = {SPAN_NONE, 0, UINT64_MAX};
    struct read_address_periods own, with = {&anybody, 1};

    int rc = archive_periods(r->view, r->user, arena, &own);
    if (rc == 0 && !span_is_none(r->with))
        rc = read_address_known_as(r->view, r->with, arena, &with);
    if (rc < 0)
        return rc;
    r->parts = arena_zeroed(arena, own.count * with.count * sizeof(*r->parts));
    for (size_t i = 0; i < own.count * with.count; i++) {
        const struct read_address_period *one = &own.list[i / with.count];
        const struct read_address_period *other = &with.list[i % with.count];
        const uint64_t after = MAX(one->after, other->after);
        const uint64_t until = MIN(one->until, other->until);
        if (after < until)
            r->parts[r->part_count++] =
                (struct archive_part){one->address, other->address, after + 1, until};
    }
    return 0;
}

/* Converts the bounds of a query to a range of indexes. Returns 0 if it is empty, else 1. */
static int archive_bound(struct archive_range *r, struct arena *arena)
{
    const struct read_archive_query *q = r->query;
    uint64_t stamp_us = 0, index = 0;

    if (q->after == UINT64_MAX || q->before == 1)
        return 0;
    int rc = archive_find_parts(r, arena);
    if (rc < 0)
        return rc;
    r->low = q->after + 1;
    r->high = q->before ? q->before - 1 : UINT64_MAX - 1;
    /* Starting from the last existing row shortens the binary search. */
    rc = archive_edge(r, true, &index, &stamp_us);
    if (rc <= 0)
        return rc;
    r->high = index;
    if (q->start_us > 0) {
        rc = archive_bisect(r, q->start_us, &r->low);
        if (rc < 0)
            return rc;
    }
    if (q->end_us > 0 && q->end_us < UINT64_MAX) {
        rc = archive_bisect(r, q->end_us + 1, &index);
        if (rc < 0)
            return rc;
        r->high = index - 1; /* index >= low >= 1 */
    }
    return r->low <= r->high;
}

static struct archive_range archive_range_of(const struct statedb_view *view, struct span user,
                                             const struct read_archive_query *query)
{
    struct archive_range r = {.view = view, .query = query, .user = user};

    if (!span_is_none(query->with))
        r.with = span_first(query->with, span_index(query->with, '/'));
    return r;
}

/* ---- Pages --------------------------------------------------------------------------------
 */

static struct span archive_bare(const char *address)
{
    const struct span text = span_text(address);
    return span_first(text, span_index(text, '/'));
}

/* Fills in a message's row from the user's point of view. Returns false if the query has a full
 * JID that does not match. */
static bool archive_describe(const struct archive_range *r, uint64_t index,
                             const Store__MessageRow *m, struct read_archive_row *ret_row)
{
    const bool is_sent = span_equal(archive_bare(m->from), r->user);
    const struct span with = r->query->with;

    *ret_row = (struct read_archive_row){.index = index,
                                         .with = archive_bare(is_sent ? m->to : m->from),
                                         .stamp_us = m->stamp_us,
                                         .is_sent = is_sent,
                                         .message = m};
    if (span_is_none(with) || with.size == r->with.size)
        return true;
    return span_is(with, is_sent ? m->to : m->from) || /* to oneself: either JID may match */
           (span_equal(r->with, r->user) && span_is(with, m->from));
}

/* Called for each row of a range until it returns 0 or an error. */
typedef int (*archive_each_fn)(const struct read_archive_row *row, void *arg);

static int archive_walk(const struct archive_range *r, bool is_backwards, archive_each_fn each,
                        void *arg)
{
    struct archive_scan scan;
    struct span value;
    uint64_t index = 0;
    int going = 1;

    int rc = archive_scan_open(r, is_backwards, &scan);
    if (rc < 0)
        return rc;
    while (going == 1 && (index = archive_scan_next(&scan, &value)) != 0) {
        Store__MessageRow *m = NULL;
        struct read_archive_row row;
        rc = read_message(r->view, index, &m);
        if (rc < 0)
            going = rc;
        if (rc != 1)
            continue; /* trimmed since the scan began */
        CLEANUP(arena_done) struct arena arena = {0};
        if (archive_describe(r, index, read_room_private_for(m, r->user, &arena), &row))
            going = each(&row, arg);
        store__message_row__free_unpacked(m, NULL);
    }
    rc = archive_scan_close(&scan, 0);
    return going < 0 ? going : rc;
}

struct archive_page {
    read_archive_fn each;
    void *arg;
    uint64_t left;
    bool has_more;
};

static int archive_page_found(const struct read_archive_row *row, void *arg)
{
    struct archive_page *page = arg;

    if (page->left == 0) {
        page->has_more = true;
        return 0;
    }
    page->left--;
    if (page->each(row, page->arg))
        return 1;
    page->has_more = true;
    return 0;
}

int read_archive(const struct statedb_view *view, struct span user,
                 const struct read_archive_query *query, read_archive_fn each, void *arg,
                 bool *ret_is_complete)
{
    struct archive_range r = archive_range_of(view, user, query);
    struct archive_page page = {.each = each, .arg = arg, .left = query->max};
    CLEANUP(arena_done) struct arena arena = {0};

    int rc = archive_bound(&r, &arena);
    if (rc == 1)
        rc = archive_walk(&r, query->is_backwards, archive_page_found, &page);
    if (rc < 0)
        return rc;
    *ret_is_complete = !page.has_more;
    return 0;
}

int read_archive_end(const struct statedb_view *view, struct span user, uint64_t *ret_us)
{
    struct archive_range r = {.view = view, .user = user, .low = 1, .high = UINT64_MAX - 1};
    CLEANUP(arena_done) struct arena arena = {0};
    uint64_t index = 0;

    const int rc = archive_find_parts(&r, &arena);
    return rc < 0 ? rc : archive_edge(&r, true, &index, ret_us);
}

int read_archive_has(const struct statedb_view *view, struct span user, uint64_t index)
{
    CLEANUP(strbuf_done) struct strbuf key = {0}, value = {0};
    CLEANUP(arena_done) struct arena arena = {0};
    struct read_address_periods own;

    const int rc = archive_periods(view, user, &arena, &own);
    for (size_t i = 0; rc == 0 && i < own.count; i++) {
        if (index <= own.list[i].after || index > own.list[i].until)
            continue;
        keyspace_user_number(&key, KEYSPACE_GROUP, own.list[i].address, index);
        return statedb_get(view, KEYSPACE_ARCHIVE, strbuf_span(&key), &value);
    }
    return rc;
}

static int archive_count_found(const struct read_archive_row *row, void *arg)
{
    struct archive_page *page = arg;

    (void)row;
    page->left--;
    return page->left > 0;
}

/* Counts the rows of a range without reading their messages. */
static int archive_count_keys(const struct archive_range *r, uint64_t most, uint64_t *ret_count)
{
    struct archive_scan scan;
    struct span value;
    uint64_t count = 0;

    int rc = archive_scan_open(r, false, &scan);
    if (rc < 0)
        return rc;
    while (count < most && archive_scan_next(&scan, &value) != 0)
        count++;
    rc = archive_scan_close(&scan, 0);
    if (rc < 0)
        return rc;
    *ret_count = count;
    return 0;
}

int read_archive_count(const struct statedb_view *view, struct span user,
                       const struct read_archive_query *query, uint64_t most,
                       uint64_t *ret_count)
{
    struct archive_range r = archive_range_of(view, user, query);
    struct archive_page page = {.left = most};
    CLEANUP(arena_done) struct arena arena = {0};

    int rc = archive_bound(&r, &arena);
    if (rc < 0)
        return rc;
    if (rc == 0 || most == 0) {
        *ret_count = 0;
        return 0;
    }
    if (span_is_none(query->with) || query->with.size == r.with.size)
        return archive_count_keys(&r, most, ret_count);
    rc = archive_walk(&r, false, archive_count_found, &page);
    if (rc < 0)
        return rc;
    *ret_count = most - page.left;
    return 0;
}
