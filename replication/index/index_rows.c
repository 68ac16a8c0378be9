/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/index/index_rows.h"

#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "base/util/err.h"
#include "base/util/macros.h"
#include "presenced/store/v1/store.pb-c.h"
#include "proto/archive/message_content.h"
#include "proto/archive/message_terms.h"
#include "proto/archive/stored_payload.h"
#include "proto/auth/address.h"
#include "proto/auth/text_fold.h"
#include "proto/auth/upload_slot.h"
#include "replication/state/statedb_scan.h"

enum { ROWS_PAYLOADS_MAX = 3 }; /* the message's, its original and the record's */

/* The entry of one position. Its buffers serve the next one too. */
struct rows_entry {
    const struct statedb_view *view;
    struct arena arena;
    struct strbuf terms, folded;
    struct index_segment_message message;
    uint32_t referred[2 * ROWS_PAYLOADS_MAX];
};

static void rows_entry_done(struct rows_entry *e)
{
    arena_done(&e->arena);
    strbuf_done(&e->terms);
    strbuf_done(&e->folded);
}

static void *rows_unpack(const ProtobufCMessageDescriptor *type, struct span value,
                         struct arena *arena)
{
    ProtobufCAllocator allocator = {arena_on_allocate, arena_on_free, arena};
    return protobuf_c_message_unpack(type, &allocator, value.size, (const uint8_t *)value.ptr);
}

static struct span rows_bytes(ProtobufCBinaryData bytes)
{
    return span_of(bytes.data, bytes.len);
}

/* ---- Terms ------------------------------------------------------------------------------- */

static void rows_add_text(struct rows_entry *e, struct span text)
{
    strbuf_clear(&e->folded);
    text_fold(text, &e->folded);
    index_terms_add_text(&e->terms, strbuf_span(&e->folded));
}

static void rows_add_address(struct rows_entry *e, enum index_terms_kind kind, const char *jid)
{
    if (jid[0])
        index_terms_add(&e->terms, kind, address_bare_of(span_text(jid)));
}

/* An import names a room as its former server did, and a migration keeps only that part. */
static void rows_add_room_name(struct rows_entry *e, const char *room)
{
    index_terms_add(&e->terms, INDEX_TERMS_ROOM_NAME, span_of(room, strcspn(room, "@/")));
}

static void rows_add_time(struct rows_entry *e, uint64_t us)
{
    e->message.earliest_us = MIN(e->message.earliest_us, us);
    e->message.latest_us = MAX(e->message.latest_us, us);
    index_terms_add_time(&e->terms, us);
}

static void rows_add_referred(struct rows_entry *e, struct span id)
{
    const uint32_t referred = index_terms_hash(INDEX_TERMS_REFERS, id);

    e->referred[e->message.referred_count++] = referred;
    index_terms_add_hash(&e->terms, referred);
}

/* Returns the ID of the message that it replies to, or an empty one. */
static struct span rows_add_payload(struct rows_entry *e, struct span payload)
{
    struct message_terms terms;

    message_terms_read(payload, &e->arena, &terms);
    rows_add_text(e, terms.text);
    rows_add_text(e, terms.unseen);
    for (size_t i = 0; i < terms.mention_key_count; i++)
        index_terms_add(&e->terms, INDEX_TERMS_MENTION, terms.mention_keys[i]);
    if (terms.has_file || (payload.size && memmem(payload.ptr, payload.size, UPLOAD_SLOT_PATH,
                                                  strlen(UPLOAD_SLOT_PATH))))
        index_terms_add(&e->terms, INDEX_TERMS_FILE, SPAN(""));
    if (terms.change != MESSAGE_TERMS_NO_CHANGE)
        rows_add_referred(e, terms.changes);
    /* A review must find a correction that also changes another message. */
    struct message_content content = {0};
    if (stored_payload_names_correction(payload))
        message_content_read(payload, &e->arena, &content);
    if (content.corrects.size > 0 && !span_equal(content.corrects, terms.changes))
        rows_add_referred(e, content.corrects);
    return terms.replies_to;
}

/* A reply in a room mentions the sender of the original, which a restore may yet put back. */
static int rows_add_reply(struct rows_entry *e, struct span id)
{
    CLEANUP(strbuf_done) struct strbuf key = {0}, value = {0};
    uint64_t position = 0;

    if (decimal_u64(id, &position) < 0)
        return 0;
    keyspace_number(&key, KEYSPACE_GROUP, position);
    const int rc = statedb_get(e->view, KEYSPACE_MESSAGES, strbuf_span(&key), &value);
    const Store__MessageRow *original =
        rc == 1 ? rows_unpack(&store__message_row__descriptor, strbuf_span(&value), &e->arena)
                : NULL;
    index_terms_add(&e->terms, INDEX_TERMS_REPLIES_TO,
                    original ? address_bare_of(span_text(original->from)) : SPAN(""));
    return MIN(rc, 0);
}

static int rows_add_message(struct rows_entry *e, const Store__MessageRow *m)
{
    const enum index_terms_kind owner =
        m->is_placed ? INDEX_TERMS_PLACED_OWNER : INDEX_TERMS_OWNER;

    e->message.placed_us = m->is_placed ? m->stamp_us : 0;
    rows_add_time(e, m->stamp_us);
    rows_add_address(e, INDEX_TERMS_SENDER, m->from);
    rows_add_address(e, owner, m->to);
    if (!m->room || m->room->only_user[0])
        rows_add_address(e, owner, m->from);
    if (m->id[0])
        index_terms_add(&e->terms, INDEX_TERMS_ID, span_text(m->id));
    if (m->origin_id[0])
        index_terms_add(&e->terms, INDEX_TERMS_ID, span_text(m->origin_id));
    if (m->original.len)
        (void)rows_add_payload(e, rows_bytes(m->original));
    const struct span replies_to = rows_add_payload(e, rows_bytes(m->body));
    if (!m->room)
        return 0;
    if (m->room->only_user[0]) { /* who sees the room as the sender */
        rows_add_address(e, owner, m->room->only_user);
        rows_add_address(e, INDEX_TERMS_SENDER, m->to);
    }
    index_terms_add(&e->terms, INDEX_TERMS_NICK, span_text(m->room->nick));
    if (m->room->host_index)
        index_terms_add(&e->terms, INDEX_TERMS_ID,
                        decimal_text(&e->arena, m->room->host_index));
    if (m->is_past)
        rows_add_room_name(e, m->to);
    return rows_add_reply(e, replies_to);
}

/* known: a payload whose terms the entry has. */
static void rows_add_record(struct rows_entry *e, const Store__ComplianceRow *row,
                            struct span known)
{
    rows_add_time(e, row->sent_us ? row->sent_us : row->stamp_us);
    rows_add_address(e, INDEX_TERMS_SENDER, row->from);
    rows_add_address(e, INDEX_TERMS_RECORDED, row->to);
    rows_add_address(e, INDEX_TERMS_RECORDED, row->room);
    if (row->room[0] && row->sent_us)
        rows_add_room_name(e, row->room);
    for (size_t i = 0; row->room[0] && i < row->n_users; i++)
        rows_add_address(e, INDEX_TERMS_RECORDED, row->users[i]);
    if (row->kind != STORE__COMPLIANCE_ROW__KIND__MESSAGE && row->n_files > 0) {
        rows_add_address(e, INDEX_TERMS_RECORDED, row->files[0]->uploader);
        rows_add_text(e, span_text(row->files[0]->name));
    }
    if (row->body.len && !span_equal(rows_bytes(row->body), known))
        (void)rows_add_payload(e, rows_bytes(row->body));
}

/* ---- Reading ----------------------------------------------------------------------------- */

/* The rows of a family whose keys are log positions. */
struct rows_source {
    struct statedb_scan *scan;
    uint64_t position; /* of the current row; UINT64_MAX at the end */
    struct span value;
};

static void rows_source_done(struct rows_source *s)
{
    (void)statedb_scan_close(s->scan);
}

static int rows_source_next(struct rows_source *s)
{
    struct span key;
    const bool has_row = statedb_scan_next(s->scan, &key, &s->value);

    s->position = has_row ? keyspace_head_u64(key) : UINT64_MAX;
    return has_row ? 0 : statedb_scan_close(STEAL(s->scan));
}

static int rows_source_open(struct rows_source *s, const struct statedb_view *view,
                            enum keyspace_cf cf, uint64_t first, uint64_t end)
{
    CLEANUP(strbuf_done) struct strbuf lower = {0}, upper = {0};

    keyspace_number(&lower, KEYSPACE_GROUP, first);
    keyspace_number(&upper, KEYSPACE_GROUP, end);
    const int rc =
        statedb_scan_open(view, cf, strbuf_span(&lower), strbuf_span(&upper), false, &s->scan);
    return rc < 0 ? rc : rows_source_next(s);
}

/* Makes the entry of the earlier of the two sources' positions, and passes it. */
static int rows_take(struct rows_entry *e, struct rows_source *messages,
                     struct rows_source *record)
{
    const uint64_t position = MIN(messages->position, record->position);
    const Store__MessageRow *m = NULL;
    int rc = 0;

    arena_reset(&e->arena);
    strbuf_clear(&e->terms);
    e->message =
        (struct index_segment_message){.position = position, .earliest_us = UINT64_MAX};
    if (messages->position == position) {
        m = rows_unpack(&store__message_row__descriptor, messages->value, &e->arena);
        rc = m ? rows_add_message(e, m) : ERR_CORRUPT;
        if (rc == 0)
            rc = rows_source_next(messages);
    }
    if (rc < 0 || record->position != position)
        return rc;
    const Store__ComplianceRow *row =
        rows_unpack(&store__compliance_row__descriptor, record->value, &e->arena);
    if (!row)
        return ERR_CORRUPT;
    rows_add_record(e, row, m ? rows_bytes(m->body) : SPAN(""));
    return rows_source_next(record);
}

static void rows_keep(struct index_rows *rows, const struct rows_entry *e)
{
    struct index_segment_message *m = &rows->messages[rows->count++];

    *m = e->message;
    m->terms = arena_copy(&rows->arena, strbuf_span(&e->terms));
    if (m->referred_count > 0)
        m->referred = memcpy(arena_zeroed(&rows->arena, sizeof(e->referred)), e->referred,
                             sizeof(e->referred));
    rows->size += m->terms.size;
}

int index_rows_read(struct index_rows *rows, const struct statedb_view *view, uint64_t *next,
                    uint64_t end, size_t most)
{
    CLEANUP(rows_source_done) struct rows_source messages = {0}, record = {0};
    CLEANUP(rows_entry_done) struct rows_entry entry = {.view = view};

    if (!rows->messages)
        rows->messages = arena_zeroed(&rows->arena, most * sizeof(*rows->messages));
    int rc = rows_source_open(&messages, view, KEYSPACE_MESSAGES, *next, end);
    if (rc == 0)
        rc = rows_source_open(&record, view, KEYSPACE_COMPLIANCE, *next, end);
    while (rc == 0) {
        *next = MIN(end, MIN(messages.position, record.position));
        if (*next == end || rows->count == most || rows->size >= INDEX_ROWS_SIZE_MAX)
            break;
        rc = rows_take(&entry, &messages, &record);
        if (rc == 0)
            rows_keep(rows, &entry);
    }
    return rc;
}

void index_rows_done(struct index_rows *rows)
{
    arena_done(&rows->arena);
    *rows = (struct index_rows){0};
}

int index_rows_placed(const struct statedb_view *view, uint64_t low, uint64_t high,
                      void (*each)(struct index_segment_at at, void *arg), void *arg)
{
    CLEANUP(rows_source_done) struct rows_source messages = {0};
    CLEANUP(arena_done) struct arena arena = {0};
    int rc = rows_source_open(&messages, view, KEYSPACE_MESSAGES, low, high + 1);

    for (; rc == 0 && messages.scan; rc = rows_source_next(&messages)) {
        arena_reset(&arena);
        const Store__MessageRow *m =
            rows_unpack(&store__message_row__descriptor, messages.value, &arena);
        if (!m)
            return ERR_CORRUPT;
        if (m->is_placed)
            each((struct index_segment_at){m->stamp_us, messages.position}, arg);
    }
    return rc;
}
