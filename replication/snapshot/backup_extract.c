/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/snapshot/backup_extract.h"

#include "base/util/cleanup.h"
#include "replication/read/read_archive.h"
#include "replication/read/read_generations.h"
#include "replication/read/read_identity.h"
#include "replication/snapshot/backup_rows.h"
#include "replication/state/keyspace.h"
#include "replication/state/statedb_scan.h"

struct extract_pass {
    enum keyspace_cf cf;
    void (*take)(struct extract_step *s, struct span key,
                 struct span value); /* NULL: the end */
};

/* The passes are the archive's periods, or all messages and the record; and then the uploads.
 */
static struct extract_pass extract_pass_of(const struct backup_extract *x,
                                           struct strbuf *ret_prefix)
{
    const size_t last = span_is_none(x->owner) ? 2 : x->periods.count;

    if (x->pass >= last) {
        keyspace_text(ret_prefix, KEYSPACE_GROUP, SPAN(""));
        strbuf_add_byte(ret_prefix, KEYSPACE_MENTION_UPLOAD);
        return (struct extract_pass){KEYSPACE_MENTIONS,
                                     x->pass == last ? backup_rows_upload : NULL};
    }
    if (!span_is_none(x->owner)) {
        keyspace_text(ret_prefix, KEYSPACE_GROUP, x->periods.list[x->pass].address);
        return (struct extract_pass){KEYSPACE_ARCHIVE, backup_rows_archive};
    }
    strbuf_add_u32be(ret_prefix, KEYSPACE_GROUP);
    return x->pass == 0 ? (struct extract_pass){KEYSPACE_MESSAGES, backup_rows_message}
                        : (struct extract_pass){KEYSPACE_COMPLIANCE, backup_rows_record};
}

int backup_extract_next(struct backup_extract *x, struct arena *arena,
                        Store__HistoryRestore *ret_command)
{
    CLEANUP(strbuf_done) struct strbuf bound = {0};
    const struct extract_pass pass = extract_pass_of(x, &bound);
    Store__HistoryRestore *c = ret_command;
    struct extract_step s = {.x = x, .arena = arena, .command = c};
    struct statedb_scan *scan = NULL;
    struct span key, value;

    store__history_restore__init(c);
    strbuf_clear(&x->new_files);
    x->import_count = 0;
    if (!pass.take)
        return 0;
    c->messages = arena_zeroed(arena, EXTRACT_ROWS_MAX * sizeof(void *));
    c->records = arena_zeroed(arena, EXTRACT_ROWS_MAX * sizeof(void *));
    x->imports = arena_zeroed(arena, EXTRACT_ROWS_MAX * sizeof(void *));
    c->uploads = arena_zeroed(arena, EXTRACT_ROWS_MAX * sizeof(void *));
    if (x->cursor.size == 0)
        strbuf_add(&x->cursor, strbuf_span(&bound));
    keyspace_after_prefix(&bound);
    s.rc = statedb_scan_open(x->backup, pass.cf, strbuf_span(&x->cursor), strbuf_span(&bound),
                             false, &scan);
    strbuf_clear(&x->cursor);
    for (size_t looks = 0;
         s.rc == 0 && x->cursor.size == 0 && statedb_scan_next(scan, &key, &value); looks++) {
        if (looks == EXTRACT_LOOKS_MAX || s.size + x->new_files.size >= EXTRACT_BYTES_MAX ||
            c->n_messages + c->n_records + c->n_uploads + x->import_count == EXTRACT_ROWS_MAX)
            strbuf_add(&x->cursor, key);
        else
            pass.take(&s, key, value);
    }
    x->pass += x->cursor.size == 0;
    const int closed = statedb_scan_close(scan);
    s.rc = MIN(s.rc, closed);
    strbuf_done(&s.key);
    strbuf_done(&s.value);
    return s.rc < 0 ? s.rc : 1;
}

/* Without generations, the backup counts as an earlier state of the same log. */
static int extract_find_shared(struct backup_extract *x)
{
    CLEANUP(generations_done) struct generations backup = {0}, live = {0};
    int rc = read_generations(x->backup, &backup);

    if (rc == 0)
        rc = read_generations(x->live, &live);
    x->shared_index = generations_last_shared(&backup, x->last_index, &live,
                                              x->live_index ? x->live_index : UINT64_MAX);
    return rc;
}

int backup_extract_begin(struct backup_extract *x, uint64_t last_index)
{
    const struct read_archive_query all = {.with = SPAN_NONE, .shows_hidden = true};

    x->last_index = last_index;
    x->total = 2 * last_index;
    int rc = extract_find_shared(x);
    if (rc < 0 || span_is_none(x->owner))
        return rc;
    rc = read_address_own(x->backup, x->owner, &x->arena, &x->periods);
    if (rc >= 0)
        rc = read_identity(x->backup, x->owner, &x->arena, &x->account);
    return rc < 0 ? rc : read_archive_count(x->backup, x->owner, &all, UINT64_MAX, &x->total);
}

void backup_extract_done(struct backup_extract *x)
{
    hashmap_done(&x->files);
    strbuf_done(&x->new_files);
    strbuf_done(&x->cursor);
    arena_done(&x->arena);
}
