/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/compliance/file_list.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "base/util/err.h"
#include "base/util/hashmap.h"
#include "base/util/utc_time.h"
#include "base/util/utf8.h"
#include "cluster/services/config/cluster_settings.h"
#include "proto/archive/index_terms.h"
#include "proto/auth/upload_slot.h"
#include "proto/rpc/object/object_value.h"
#include "proto/rpc/rpc_message.h"
#include "replication/apply/chat/apply_file.h"
#include "replication/read/read.h"
#include "replication/read/read_archive.h"
#include "replication/read/read_compliance.h"
#include "replication/read/read_upload.h"
#include "replication/state/statedb_summary.h"

/* ---- One file --------------------------------------------------------------------------- */

static void list_take_message(Admin__SharedFile *file, const Store__MessageRow *m,
                              struct arena *arena)
{
    struct span text = span_of(m->body.data, m->body.len), id;

    file->sent_to = arena_text(arena, span_first(span_text(m->to), strcspn(m->to, "/")));
    while (!span_is_none(id = read_compliance_next_file(&text)) && !span_is(id, file->id))
        continue;
    if (span_is_none(id))
        return;
    const size_t start = strlen(UPLOAD_SLOT_PATH);
    struct span path = span_of(id.ptr - start, start + text.size - 1);
    for (size_t i = start; i < path.size; i++)
        if (strchr("<>'\"?# \r\n", path.ptr[i]))
            path.size = i;
    file->name =
        arena_text(arena, utf8_cut(upload_slot_name(path, arena), UPLOAD_SLOT_NAME_MAX));
    utf8_repair(file->name);
}

static const char *list_state(const struct statedb_view *view, const Store__UploadRow *row)
{
    struct cluster_settings settings;

    if (row && row->removal && row->removal->cause == STORE__UPLOAD_REMOVAL__CAUSE__REFUSED)
        return "refused";
    switch (read_upload_state_of(view, row)) {
    case READ_UPLOAD_HIDDEN:
        return "hidden";
    case READ_UPLOAD_REMOVED:
        return row && row->removal && read_upload_is_due(row->removal, read_grace(view))
                   ? "erased"
                   : "removed";
    case READ_UPLOAD_ERASED:
        return "erased";
    case READ_UPLOAD_VALID:
    case READ_UPLOAD_REVOKED:
        break;
    }
    if (!row || !read_upload_is_own(row))
        return "unknown";
    cluster_settings_get(&settings, view);
    const uint32_t days =
        read_upload_days(view, row, settings.upload_keep_days, settings.archive_days);
    return days > 0 && row->stamp_us + days * UTC_TIME_DAY_US < monoclock_earliest_us()
               ? "expired"
               : "available";
}

Admin__SharedFile *file_list_describe(const struct statedb_view *view, struct span id,
                                      struct arena *arena)
{
    Admin__SharedFile *file = RPC_MESSAGE_NEW(arena, admin__shared_file);
    READ_OWNED Store__UploadRow *row = NULL;
    READ_OWNED Store__MessageRow *m = NULL;

    (void)read_upload(view, id, &row);
    file->id = arena_text(arena, id);
    file->state = UNCONST(list_state(view, row));
    if (!row)
        return file;
    if (strcmp(file->state, "removed") == 0)
        file->seconds_left =
            read_grace_left_us(read_grace(view), row->removal->since_us) / 1000000;
    file->uploader = read_upload_uploader(view, row, arena);
    file->size = row->size;
    file->uploaded_us = read_upload_is_own(row) ? row->stamp_us : 0;
    file->sent_to = arena_text(arena, span_text(row->peer_room));
    if (row->message && strcmp(file->state, "hidden") != 0 &&
        read_message(view, row->message, &m) == 1)
        list_take_message(file, m, arena);
    return file;
}

/* ---- Lists ------------------------------------------------------------------------------ */

bool file_list_take_token(struct file_list_query *query, const char *token)
{
    const struct span text = span_text(token), first = span_first(text, span_index(text, '.'));

    return !token[0] || (decimal_u64(first, &query->before) == 0 &&
                         decimal_u64(span_from(text, first.size + 1), &query->before_us) == 0);
}

static char *list_token(uint64_t before, uint64_t before_us, struct arena *arena)
{
    return arena_printf(arena, "%" PRIu64 ".%" PRIu64, before, before_us);
}

struct list_entry {
    uint64_t time_us, index;
    char id[UPLOAD_SLOT_ID_SIZE];
};

static int list_newer_first(const void *left, const void *right)
{
    const struct list_entry *a = left, *b = right;

    if (a->time_us != b->time_us)
        return a->time_us > b->time_us ? -1 : 1;
    return (a->index < b->index) - (a->index > b->index);
}

/* The rows are in the order of their random IDs. This keeps the newest ones that follow the
 * token. */
struct list_newest {
    struct list_entry token;
    struct list_entry *entries; /* room for twice `wanted` */
    size_t count, wanted;
    bool is_cut; /* entries[wanted - 1] is a bound */
};

static void list_cut(struct list_newest *newest)
{
    qsort(newest->entries, newest->count, sizeof(struct list_entry), list_newer_first);
    newest->is_cut = newest->count >= newest->wanted;
    newest->count = MIN(newest->count, newest->wanted);
}

static void list_offer(struct list_newest *newest, struct span id, uint64_t time_us,
                       uint64_t index)
{
    struct list_entry entry = {.time_us = time_us, .index = index};

    if (id.size != sizeof(entry.id) ||
        (newest->token.time_us && list_newer_first(&entry, &newest->token) <= 0) ||
        (newest->is_cut && list_newer_first(&entry, &newest->entries[newest->wanted - 1]) > 0))
        return;
    memcpy(entry.id, id.ptr, sizeof(entry.id));
    newest->entries[newest->count++] = entry;
    if (newest->count == 2 * newest->wanted)
        list_cut(newest);
}

struct list_summary {
    uint64_t time_us, index;
    uint64_t account; /* its keyed hash */
};

static void list_prefix(struct strbuf *key)
{
    keyspace_text(key, KEYSPACE_GROUP, SPAN(""));
    strbuf_add_byte(key, KEYSPACE_MENTION_UPLOAD);
}

static int list_summarize(struct span key, struct span value, struct strbuf *out)
{
    READ_OWNED Store__UploadRow *row =
        read_cursor_unpack_in(NULL, value, &store__upload_row__descriptor);
    (void)key;

    if (!row)
        return ERR_CORRUPT;
    const struct list_summary summary = {row->stamp_us, row->index,
                                         hashmap_hash(span_text(row->account))};
    strbuf_add(out, span_of(&summary, sizeof(summary)));
    return read_upload_is_own(row) || row->removal;
}

static int list_offer_rows(const struct file_list_query *query, struct list_newest *newest)
{
    static const struct statedb_summary_kind kind = {
        .cf = KEYSPACE_MENTIONS, .prefix = list_prefix, .summarize = list_summarize};
    const uint64_t account = query->account ? hashmap_hash(span_text(query->account)) : 0;
    int rc = 0;

    if (query->is_removed) {
        READ_EACH (read_upload_rows, it, query->view, true, &rc)
            if (read_upload_is_own(it.row) || it.row->removal)
                list_offer(newest, it.id, it.row->stamp_us, it.row->index);
        return rc;
    }
    STATEDB_SUMMARY_EACH (it, query->view, &kind, SPAN(""), &rc) {
        const struct list_summary *file = (const void *)it.value.ptr;
        if (!query->account || file->account == account)
            list_offer(newest, statedb_summary_take_text(&it.key), file->time_us, file->index);
    }
    return rc;
}

static int list_read_rows(const struct file_list_query *query, struct arena *arena,
                          Admin__SharedFileList *list)
{
    struct list_entry *entries = arena_zeroed(arena, 2 * (query->max + 1) * sizeof(*entries));
    struct list_newest newest = {.token = {.time_us = query->before_us, .index = query->before},
                                 .entries = entries,
                                 .wanted = query->max + 1};
    const int rc = list_offer_rows(query, &newest);

    list_cut(&newest);
    for (size_t i = 0; i < MIN(newest.count, query->max); i++)
        list->files[list->n_files++] =
            file_list_describe(query->view, span_of(entries[i].id, UPLOAD_SLOT_ID_SIZE), arena);
    if (newest.count > query->max)
        list->next_page_token =
            list_token(entries[query->max - 1].index, entries[query->max - 1].time_us, arena);
    return rc;
}

struct list_walk {
    const struct file_list_query *query;
    struct arena *arena;
    Admin__SharedFileList *list;
};

/* A page ends with a whole message. */
static bool list_found_message(const struct read_archive_row *row, void *arg)
{
    const struct list_walk *walk = arg;
    Admin__SharedFileList *list = walk->list;
    struct span text = span_of(row->message->body.data, row->message->body.len), id;
    const size_t first = list->n_files;

    while (!span_is_none(id = read_compliance_next_file(&text)) &&
           list->n_files - first < APPLY_FILE_LINKS_MAX) {
        size_t same = first;
        while (same < list->n_files && !span_is(id, list->files[same]->id))
            same++;
        if (same < list->n_files)
            continue;
        Admin__SharedFile *file = file_list_describe(walk->query->view, id, walk->arena);
        list_take_message(file, row->message, walk->arena);
        list->files[list->n_files++] = file;
    }
    if (list->n_files < walk->query->max)
        return true;
    list->next_page_token = list_token(row->index, row->placed_us, walk->arena);
    return false;
}

int file_list_read(const struct file_list_query *query, struct arena *arena,
                   Admin__SharedFileList *list)
{
    CLEANUP(index_terms_query_done) struct index_terms_query files = {0};
    const struct read_archive_query archive = {.with = SPAN_NONE,
                                               .narrow = &files,
                                               .before = query->before,
                                               .before_us = query->before_us,
                                               .max = UINT32_MAX - 1,
                                               .is_backwards = true};
    bool is_complete = false;

    list->files = arena_zeroed(arena, (query->max + APPLY_FILE_LINKS_MAX) * sizeof(void *));
    if (query->id) {
        list->files[list->n_files++] =
            file_list_describe(query->view, span_text(query->id), arena);
        return 0;
    }
    if (!query->room)
        return list_read_rows(query, arena, list);
    index_terms_require(&files, INDEX_TERMS_FILE, SPAN(""));
    return read_archive(query->view, span_text(query->room), &archive, list_found_message,
                        &(struct list_walk){query, arena, list}, &is_complete);
}
