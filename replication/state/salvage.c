/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/state/salvage.h"

#include <inttypes.h>

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/utc_time.h"
#include "presenced/store/v1/compliance_store.pb-c.h"
#include "presenced/store/v1/row.pb-c.h"
#include "replication/log/wal_check.h"
#include "replication/state/statedb_disk.h"

enum {
    SALVAGE_BATCH_SIZE = 4 << 20,
    SALVAGE_KEY_MIN = 16,  /* bytes to which a key is padded for probing */
    SALVAGE_KEY_MAX = 256, /* the bytes after these are not probed */
};

/* What an administrator loses with a family's rows. The families that are not listed hold
 * sessions and other bookkeeping. */
static const struct {
    const char *what;
    bool has_name; /* keys begin with an address or a name */
} salvage_families[KEYSPACE_CF_COUNT] = {
    [KEYSPACE_CLUSTER] = {"nodes, groups, teams and keys of the cluster", false},
    [KEYSPACE_SETTINGS] = {"settings", true},
    [KEYSPACE_USERS] = {"user accounts", true},
    [KEYSPACE_COUNTERS] = {"quota counters of users", true},
    [KEYSPACE_ROSTER] = {"contacts of users", true},
    [KEYSPACE_BLOCKS] = {"block lists of users", true},
    [KEYSPACE_PREFS] = {"archive preferences of users", true},
    [KEYSPACE_MENTIONS] = {"configuration objects and indexes", false},
    [KEYSPACE_MESSAGES] = {"messages", false},
    [KEYSPACE_ARCHIVE] = {"archive entries of users and rooms", true},
    [KEYSPACE_ARCHIVE_BOTH] = {"conversation indexes of users", true},
    [KEYSPACE_ARCHIVE_WITH] = {"conversation indexes of users", true},
    [KEYSPACE_INBOX] = {"offline messages of users", true},
    [KEYSPACE_TOKENS] = {"login tokens of users", true},
    [KEYSPACE_ITEMS] = {"profiles, bookmarks and other published items of users", true},
    [KEYSPACE_ROOMS] = {"rooms and their members", false},
    [KEYSPACE_COMPLIANCE] = {"compliance records", false},
};

const char *salvage_content(enum keyspace_cf cf)
{
    return salvage_families[cf].what;
}

struct salvage {
    struct statedb_disk *from, *to;
    struct salvage_report *report;
    enum keyspace_cf cf;
    rocksdb_readoptions_t *reading; /* for that family */
    rocksdb_writebatch_t *batch;
    size_t batch_size;
    int rc;
    struct strbuf *why;
};

/* A row next to a gap. An empty key is the start or the end of the family. */
struct salvage_edge {
    struct strbuf key, value;
};

static void salvage_edge_done(struct salvage_edge *edge)
{
    strbuf_done(&edge->key);
    strbuf_done(&edge->value);
}

static void salvage_done(struct salvage *s)
{
    rocksdb_writebatch_destroy(s->batch);
    statedb_disk_close(s->from);
    statedb_disk_close(s->to);
}

/* ---- Copying ----------------------------------------------------------------------------- */

static void salvage_write(struct salvage *s)
{
    char *error = NULL;
    if (s->rc == 0)
        rocksdb_write(s->to->rocks.db, s->to->writing, s->batch, &error);
    if (error)
        s->rc = rocks_error(NULL, error, s->why);
    rocksdb_writebatch_clear(s->batch);
    s->batch_size = 0;
}

static struct span salvage_key(const rocksdb_iterator_t *it)
{
    struct span key;
    key.ptr = rocksdb_iter_key(it, &key.size);
    return key;
}

static void salvage_take(struct salvage *s, const rocksdb_iterator_t *it,
                         struct salvage_edge *edge)
{
    struct span value;
    value.ptr = rocksdb_iter_value(it, &value.size);
    strbuf_clear(&edge->key);
    strbuf_add(&edge->key, salvage_key(it));
    strbuf_clear(&edge->value);
    strbuf_add(&edge->value, value);
    rocksdb_writebatch_put_cf(s->batch, statedb_disk_family(s->to, s->cf), edge->key.data,
                              edge->key.size, value.ptr, value.size);
    s->report->row_count++;
    s->batch_size += edge->key.size + value.size;
    if (s->batch_size >= SALVAGE_BATCH_SIZE)
        salvage_write(s);
}

static rocksdb_iterator_t *salvage_iterator(const struct salvage *s)
{
    return rocksdb_create_iterator_cf(s->from->rocks.db, s->reading,
                                      statedb_disk_family(s->from, s->cf));
}

/* Destroys the iterator, and returns whether it has failed. A missing file counts. */
static bool salvage_has_failed(rocksdb_iterator_t *it)
{
    char *error = NULL;
    rocksdb_iter_get_error(it, &error);
    rocksdb_iter_destroy(it);
    return rocks_error(NULL, error, NULL) < 0;
}

/* Copies the rows after `last` and moves it along. Returns whether an error ended that. */
static bool salvage_forward(struct salvage *s, struct salvage_edge *last)
{
    rocksdb_iterator_t *it = salvage_iterator(s);
    rocksdb_iter_seek(it, strbuf_span(&last->key).ptr, last->key.size);
    for (; s->rc == 0 && rocksdb_iter_valid(it); rocksdb_iter_next(it))
        if (!span_equal(salvage_key(it), strbuf_span(&last->key)))
            salvage_take(s, it, last);
    return salvage_has_failed(it);
}

/* Copies the rows between `low` and `first`, from the top, and moves `first` along. */
static void salvage_backward(struct salvage *s, struct span low, struct salvage_edge *first)
{
    rocksdb_iterator_t *it = salvage_iterator(s);
    if (first->key.size > 0)
        rocksdb_iter_seek(it, first->key.data, first->key.size);
    else
        rocksdb_iter_seek_to_last(it);
    for (; s->rc == 0 && rocksdb_iter_valid(it) && span_compare(salvage_key(it), low) > 0;
         rocksdb_iter_prev(it))
        if (!span_equal(salvage_key(it), strbuf_span(&first->key)))
            salvage_take(s, it, first);
    (void)salvage_has_failed(it);
}

/* Raises the key's last byte until a seek to it succeeds. False if none does. An iterator keeps
 * its error, so each seek needs a new one. */
static bool salvage_raise(const struct salvage *s, uint8_t *key, size_t size)
{
    while (key[size - 1] < UINT8_MAX) {
        rocksdb_iterator_t *it = salvage_iterator(s);
        key[size - 1]++;
        rocksdb_iter_seek(it, (const char *)key, size);
        if (!salvage_has_failed(it))
            return true;
    }
    return false;
}

/* Finds and copies the first readable row after the damage that follows `low`. Tries ever
 * shorter prefixes of that key until one leads past the damage, then ever longer keys to come
 * closer. */
static bool salvage_probe(struct salvage *s, struct span low, struct salvage_edge *ret_row)
{
    uint8_t key[SALVAGE_KEY_MAX] = {0};
    size_t size = MIN(low.size, sizeof(key));
    memcpy(key, low.ptr, size);
    size = MAX(size, (size_t)SALVAGE_KEY_MIN);
    while (size > 0 && !salvage_raise(s, key, size))
        size--;
    for (; size > 0 && size < sizeof(key); size++) {
        key[size - 1]--;
        key[size] = 0;
        if (!salvage_raise(s, key, size + 1)) {
            key[size - 1]++;
            break;
        }
    }
    rocksdb_iterator_t *it = salvage_iterator(s);
    if (size > 0)
        rocksdb_iter_seek(it, (const char *)key, size);
    const bool is_found = rocksdb_iter_valid(it) && span_compare(salvage_key(it), low) > 0;
    if (is_found)
        salvage_take(s, it, ret_row);
    rocksdb_iter_destroy(it);
    return is_found;
}

/* ---- Gaps -------------------------------------------------------------------------------- */

static uint64_t salvage_stamp_us(enum keyspace_cf cf, struct span value)
{
    ProtobufCMessage *row =
        protobuf_c_message_unpack(cf == KEYSPACE_MESSAGES ? &store__message_row__descriptor
                                                          : &store__compliance_row__descriptor,
                                  NULL, value.size, (const uint8_t *)value.ptr);
    if (!row)
        return 0;
    const uint64_t stamp_us = cf == KEYSPACE_MESSAGES ? ((Store__MessageRow *)row)->stamp_us
                                                      : ((Store__ComplianceRow *)row)->stamp_us;
    protobuf_c_message_free_unpacked(row, NULL);
    return stamp_us;
}

static void salvage_add_edge(const struct salvage *s, const char *word,
                             const struct salvage_edge *edge)
{
    char time[UTC_TIME_SIZE];
    const struct span key = strbuf_span(&edge->key);
    if (key.size == 0)
        return;
    if (s->cf == KEYSPACE_MESSAGES || s->cf == KEYSPACE_COMPLIANCE)
        strbuf_printf(&s->report->gaps, " %s %s", word,
                      utc_time_format(salvage_stamp_us(s->cf, strbuf_span(&edge->value)),
                                      UTC_TIME_RFC3339_MS, time));
    else if (salvage_families[s->cf].has_name)
        strbuf_printf(&s->report->gaps, " %s %.*s", word, SPAN_ARG(keyspace_text_at(key, 0)));
}

static void salvage_add_gap(const struct salvage *s, const struct salvage_edge *low,
                            const struct salvage_edge *high)
{
    const char *what = salvage_content(s->cf);
    s->report->gap_count++;
    if (what)
        strbuf_add_text(&s->report->gaps, what);
    else
        strbuf_printf(&s->report->gaps, "temporary records (%s)", keyspace_name(s->cf));
    salvage_add_edge(s, "from", low);
    salvage_add_edge(s, "up to", high);
    strbuf_add_byte(&s->report->gaps, '\n');
}

/* A probe may land far behind the damage, so the rows before it are read backwards. */
static void salvage_family(struct salvage *s)
{
    CLEANUP(salvage_edge_done) struct salvage_edge last = {0};
    while (salvage_forward(s, &last) && s->rc == 0) {
        CLEANUP(salvage_edge_done) struct salvage_edge next = {0}, first = {0};
        const bool is_found = salvage_probe(s, strbuf_span(&last.key), &next);
        strbuf_add(&first.key, strbuf_span(&next.key));
        strbuf_add(&first.value, strbuf_span(&next.value));
        salvage_backward(s, strbuf_span(&last.key), &first);
        salvage_add_gap(s, &last, &first);
        if (!is_found)
            return;
        const struct salvage_edge former = last;
        last = next;
        next = former;
    }
}

static void salvage_finish(struct salvage *s)
{
    CLEANUP(strbuf_done) struct strbuf row = {0};
    char *error = NULL;
    statedb_disk_format_applied(&s->from->applied, &row);
    rocksdb_writebatch_put_cf(s->batch, s->to->rocks.families[0], STATEDB_DISK_APPLIED_KEY,
                              strlen(STATEDB_DISK_APPLIED_KEY), row.data, row.size);
    salvage_write(s);
    if (s->rc < 0)
        return;
    rocksdb_flush_wal(s->to->rocks.db, 1, &error);
    s->rc = rocks_error(NULL, error, s->why);
}

/* Checks for the losses that no scan meets. */
static int salvage_check_changes(const struct salvage *s, uint64_t snapshot_index)
{
    CLEANUP(strbuf_done) struct strbuf fault = {0};
    if (s->from->applied.index < snapshot_index) {
        strbuf_printf(s->why,
                      "entries %" PRIu64 " to %" PRIu64 " are neither in the state nor in the "
                      "Raft log, as after damage to the state's write-ahead log",
                      s->from->applied.index + 1, snapshot_index);
        return ERR_CORRUPT;
    }
    if (wal_check_directory(s->from->path, &fault) < 0) {
        s->report->gap_count++;
        strbuf_add_text(&s->report->gaps,
                        "recent changes of any kind, in the damaged write-ahead log\n");
    }
    return 0;
}

int salvage_copy(const char *from, const char *to, uint64_t snapshot_index,
                 struct salvage_report *report, struct strbuf *why)
{
    CLEANUP(salvage_done)
    struct salvage s = {.report = report, .why = why, .batch = rocksdb_writebatch_create()};
    s.rc = statedb_disk_open_damaged(from, &s.from, why);
    if (s.rc == 0)
        s.rc = salvage_check_changes(&s, snapshot_index);
    if (s.rc == 0)
        s.rc = statedb_disk_open(to, true, &s.to, why);
    if (s.rc == 0 && statedb_disk_has_family(s.from, KEYSPACE_COMPLIANCE))
        s.rc = rocks_add_family(&s.to->rocks, keyspace_name(KEYSPACE_COMPLIANCE));
    for (s.cf = 0; s.rc == 0 && statedb_disk_has_family(s.from, s.cf); s.cf++) {
        s.reading = statedb_disk_scan_options(s.from, s.cf);
        salvage_family(&s);
        rocksdb_readoptions_destroy(s.reading);
    }
    if (s.rc == 0)
        salvage_finish(&s);
    return s.rc;
}
