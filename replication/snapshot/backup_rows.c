/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/snapshot/backup_rows.h"

#include "base/util/err.h"
#include "proto/archive/message_text.h"
#include "proto/auth/address.h"
#include "proto/rpc/rpc_message.h"
#include "replication/read/read.h"
#include "replication/read/read_archive.h"
#include "replication/read/read_backup.h"
#include "replication/read/read_compliance.h"
#include "replication/read/read_expiry.h"
#include "replication/read/read_history.h"
#include "replication/read/read_identity.h"
#include "replication/read/read_peer.h"
#include "replication/read/read_room.h"
#include "replication/read/read_upload.h"
#include "replication/read/row_type.h"
#include "replication/state/keyspace.h"
#include "replication/state/statedb.h"

/* By this much, the times of two copies of a message may differ. */
static constexpr uint64_t EXTRACT_RESENT_US = 600ULL * 1000 * 1000;

static bool extract_is(struct extract_step *s, int rc)
{
    s->rc = MIN(s->rc, rc);
    return rc == 1;
}

static bool extract_has(struct extract_step *s, const struct statedb_view *view,
                        enum keyspace_cf cf)
{
    return extract_is(s, statedb_get(view, cf, strbuf_span(&s->key), &s->value));
}

#define EXTRACT_UNPACK(s, bytes, message) ROW_TYPE_CALL(message, extract_unpack, s, bytes)
static void *extract_unpack(struct extract_step *s, struct span bytes,
                            const ProtobufCMessageDescriptor *type)
{
    ProtobufCAllocator allocator = {arena_on_allocate, arena_on_free, s->arena};
    void *row =
        protobuf_c_message_unpack(type, &allocator, bytes.size, (const uint8_t *)bytes.ptr);

    s->rc = row ? s->rc : ERR_CORRUPT;
    return row;
}

static bool extract_is_in_span(const struct backup_extract *x, uint64_t us)
{
    return us >= x->since_us && us < x->until_us;
}

/* ---- Owners ----------------------------------------------------------------------------- */

/* An erasure may leave no periods, so the address alone does not exclude a namesake. */
int backup_rows_follow(const struct backup_extract *x, uint64_t index, struct arena *arena,
                       struct span *address)
{
    READ_OWNED Store__UserRow *before = NULL;
    READ_OWNED Store__UserRow *now = NULL;
    struct span former = *address;
    char *former_id = NULL, *id = NULL;

    int rc = read_backup_owner(x->backup, index, arena, &former);
    if (rc == 1)
        rc = read_backup_owner(x->live, index, arena, address);
    if (rc != 1)
        return rc;
    rc = read_user(x->backup, former, &before);
    if (rc == 0)
        return 1; /* a room, whose row says since when it exists */
    if (rc == 1)
        rc = read_user(x->live, *address, &now);
    if (rc == 1 && before->arrived_us != now->arrived_us)
        return 0; /* a move has given the messages other indexes */
    if (rc != 1 || before->created_us == now->created_us)
        return rc;
    rc = read_identity(x->backup, former, arena, &former_id);
    if (rc == 1)
        rc = read_identity(x->live, *address, arena, &id);
    return rc == 1 ? strcmp(former_id, id) == 0 : rc;
}

/* Before command level 3, an erasure shows only in that nothing is left of the user. */
static bool extract_has_vanished(struct extract_step *s, const char *party, uint64_t index)
{
    const struct backup_extract *x = s->x;
    struct span former = address_bare_of(span_text(party)), holder = former, now = former;
    Store__AddressRow *row = NULL;

    if (!extract_is(s, read_backup_owner(x->backup, index, s->arena, &former)) ||
        extract_is(s, backup_rows_follow(x, index, s->arena, &holder)))
        return false;
    (void)extract_is(s, read_address_now(x->live, index, s->arena, &now));
    (void)extract_is(s, read_address(x->live, now, s->arena, &row));
    for (size_t i = 0; i < row->n_former; i++)
        if (index > row->former[i]->after && index <= row->former[i]->until)
            return false;
    return !read_peer_home(x->live, now);
}

static bool extract_is_withdrawn(struct extract_step *s, const Store__MessageRow *m,
                                 uint64_t index)
{
    return extract_is(s, read_backup_is_withdrawn(s->x->live, m, index)) ||
           (s->x->lacks_erasures && !m->room &&
            (extract_has_vanished(s, m->from, index) || extract_has_vanished(s, m->to, index)));
}

/* ---- Files ------------------------------------------------------------------------------ */

static bool extract_is_file_erased(struct extract_step *s, struct span id)
{
    READ_OWNED Store__UploadRow *now = NULL;

    if (extract_is(s, read_upload(s->x->live, id, &now)) && now->removal &&
        now->removal->erased_index &&
        now->removal->cause != STORE__UPLOAD_REMOVAL__CAUSE__DELETED)
        return true;
    keyspace_mention(&s->key, KEYSPACE_GROUP, SPAN(""), KEYSPACE_MENTION_UPLOAD, id);
    const Store__UploadRow *row =
        extract_has(s, s->x->backup, KEYSPACE_MENTIONS)
            ? EXTRACT_UNPACK(s, strbuf_span(&s->value), store__upload_row)
            : NULL;
    if (!row)
        return read_upload_state(s->x->live, id) == READ_UPLOAD_ERASED;
    keyspace_mention(&s->key, KEYSPACE_GROUP, SPAN(""), KEYSPACE_MENTION_UPLOADER,
                     span_text(row->account));
    const Store__UploaderRow *owner =
        extract_has(s, s->x->live, KEYSPACE_MENTIONS)
            ? EXTRACT_UNPACK(s, strbuf_span(&s->value), store__uploader_row)
            : NULL;
    return owner && owner->is_erased;
}

/* time_us: about when it was uploaded; UINT64_MAX if the record keeps it. */
static void extract_add_file(struct extract_step *s, struct span id, uint64_t time_us)
{
    struct backup_extract *x = s->x;

    if (!read_compliance_is_file_id(id) || hashmap_find(&x->files, id) ||
        extract_is_file_erased(s, id))
        return;
    (void)hashmap_set(&x->files, id, x);
    strbuf_add(&x->new_files, id);
    x->expiring_files += time_us < read_expiry_before_us(x->now_us, x->file_days);
}

void backup_rows_upload(struct extract_step *s, struct span key, struct span value)
{
    const struct backup_extract *x = s->x;
    const struct span id = span_from(keyspace_text_at(key, 1), 1);
    Store__RestoredUpload *u = RPC_MESSAGE_NEW(s->arena, store__restored_upload);

    u->row = EXTRACT_UNPACK(s, value, store__upload_row);
    if (u->row && extract_is_in_span(x, u->row->stamp_us) &&
        (!x->account || strcmp(x->account, u->row->account) == 0))
        extract_add_file(s, id, u->row->stamp_us);
    if (!hashmap_find(&x->files, id) ||
        extract_is(s, statedb_get(x->live, KEYSPACE_MENTIONS, key, &s->value)))
        return;
    u->id = arena_text(s->arena, id);
    s->command->uploads[s->command->n_uploads++] = u;
}

/* ---- Messages and records --------------------------------------------------------------- */

struct extract_copy {
    const struct extract_step *step;
    const Store__MessageRow *wanted;
    bool is_found;
};

static struct span extract_text(const struct extract_step *s, const Store__MessageRow *m)
{
    return message_text_read(span_of(m->body.data, m->body.len), s->arena).body;
}

static bool extract_find_copy(const struct read_archive_row *row, void *arg)
{
    struct extract_copy *c = arg;

    c->is_found =
        row->index > c->step->x->last_index && strcmp(row->message->id, c->wanted->id) == 0 &&
        (c->wanted->id[0] ||
         span_equal(extract_text(c->step, row->message), extract_text(c->step, c->wanted)));
    return !c->is_found;
}

/* Whether an import has brought the message back since the backup, under another index. */
static bool extract_was_imported(struct extract_step *s, const Store__MessageRow *m,
                                 struct span owner)
{
    const uint64_t us = m->sent_us ? m->sent_us : m->stamp_us;
    const struct read_archive_query query = {.with = SPAN_NONE,
                                             .start_us = us,
                                             .end_us = us,
                                             .is_placed_only = true,
                                             .shows_hidden = true,
                                             .max = EXTRACT_ROWS_MAX};
    struct extract_copy copy = {.step = s, .wanted = m};
    bool is_complete = false;

    (void)extract_is(
        s, read_archive(s->x->live, owner, &query, extract_find_copy, &copy, &is_complete));
    return copy.is_found;
}

struct extract_message {
    Store__RestoredMessage *restored;
    bool was_archived, is_present, is_expiring, is_purged, is_hidden;
};

/* The backup's row of the message in that archive, or NULL. Leaves its key in s->key. */
static Store__ArchiveRow *extract_archive_row_of(struct extract_step *s,
                                                 struct extract_message *e, struct span owner)
{
    keyspace_user_number(&s->key, KEYSPACE_GROUP, owner, e->restored->index);
    read_history_place(&s->key, read_history_placed_us(e->restored->row));
    if (!extract_has(s, s->x->backup, KEYSPACE_ARCHIVE))
        return NULL;
    e->was_archived = true;
    return EXTRACT_UNPACK(s, strbuf_span(&s->value), store__archive_row);
}

/* Whether the message may return to one archive. If not, notes why. now: its owner's present
 * address. is_stored: that archive has the message, although a purge may hide it. */
static bool extract_may_return(struct extract_step *s, struct extract_message *e,
                               const Store__ArchiveRow *side, struct span owner,
                               struct span now, bool is_stored)
{
    struct backup_extract *x = s->x;
    const Store__RestoredMessage *m = e->restored;
    struct read_expiry_rule rule = {0};

    (void)extract_is(s, read_expiry_rule(x->live, now, &rule));
    e->is_expiring |=
        m->row->stamp_us <
        read_expiry_before_us(x->now_us, read_expiry_days(&rule, x->archive_days));
    const bool is_hidden = side->stamp_us < rule.purged_us;
    if (!is_hidden && is_stored) {
        e->is_present = true;
    } else if (extract_is(s, read_history_is_deleted(x->live, KEYSPACE_DELETION_PURGED, owner,
                                                     side->stamp_us)) ||
               (is_hidden && extract_is_withdrawn(s, m->row, MIN(m->index, x->shared_index)))) {
        e->is_purged = true;
    } else if (is_hidden) {
        e->is_hidden = true;
        x->hidden_in = x->hidden_in ? x->hidden_in : arena_text(&x->arena, now);
    } else {
        return true;
    }
    return false;
}

static void extract_side(struct extract_step *s, struct extract_message *e, struct span owner)
{
    Store__RestoredMessage *m = e->restored;
    Store__ArchiveRow *row = extract_archive_row_of(s, e, owner);
    struct span now = owner;

    if (!row || !extract_is(s, backup_rows_follow(s->x, m->index, s->arena, &now)) ||
        !extract_may_return(s, e, row, owner, now,
                            extract_has(s, s->x->live, KEYSPACE_ARCHIVE) ||
                                extract_was_imported(s, m->row, now)))
        return;
    Store__RestoredSide *side = RPC_MESSAGE_NEW(s->arena, store__restored_side);
    side->owner = arena_text(s->arena, owner);
    side->row = row;
    m->sides[m->n_sides++] = side;
}

/* A tombstone has no files. */
static void extract_files_of(struct extract_step *s, const Store__RestoredMessage *m)
{
    READ_OWNED Store__MessageRow *stored = NULL;
    struct span text = span_of(m->row->body.data, m->row->body.len);
    struct span id = read_compliance_next_file(&text);

    if (span_is_none(id) ||
        (extract_is(s, read_message(s->x->live, m->index, &stored)) && stored->is_retracted))
        return;
    for (; !span_is_none(id); id = read_compliance_next_file(&text))
        extract_add_file(s, id, m->row->stamp_us);
}

/* ---- The other side of a divergence ----------------------------------------------------- */

static Store__MessagePut *extract_import(struct extract_step *s, uint64_t index, uint64_t us)
{
    Store__MessagePut *put = RPC_MESSAGE_NEW(s->arena, store__message_put);

    put->imported = RPC_MESSAGE_NEW(s->arena, store__imported);
    put->imported->ordinal = (uint32_t)index; /* the same in a repeated restore */
    put->class_ = STORE__MESSAGE_CLASS__KEEP;
    put->original_us = us;
    s->x->imports[s->x->import_count++] = put;
    return put;
}

static bool extract_is_same_bytes(ProtobufCBinaryData a, ProtobufCBinaryData b)
{
    return span_equal(span_of(a.data, a.len), span_of(b.data, b.len));
}

/* A machine that was set back with its memory diverges within a generation. A row with the
 * same time is the same entry, although a removal or a restore may have changed its addresses.
 */
static bool extract_is_unshared(struct extract_step *s, uint64_t index,
                                const Store__MessageRow *m)
{
    READ_OWNED Store__MessageRow *stored = NULL;

    return index > s->x->shared_index ||
           (extract_is(s, read_message(s->x->live, index, &stored)) &&
            stored->stamp_us != m->stamp_us &&
            (strcmp(stored->from, m->from) != 0 || strcmp(stored->to, m->to) != 0 ||
             strcmp(stored->id, m->id) != 0 ||
             (!stored->is_retracted && !m->is_retracted &&
              !extract_is_same_bytes(stored->body, m->body))));
}

static bool extract_find_twin(const struct read_archive_row *row, void *arg)
{
    struct extract_copy *c = arg;

    c->is_found =
        strcmp(row->message->id, c->wanted->id) == 0 &&
        strcmp(row->message->from, c->wanted->from) == 0 &&
        span_equal(extract_text(c->step, row->message), extract_text(c->step, c->wanted));
    return !c->is_found;
}

/* Both sides can store one message, from a copy of the spool or because its client resent it.
 */
static bool extract_has_twin(struct extract_step *s, const Store__MessageRow *m,
                             struct span owner, const Store__ArchiveRow *side)
{
    const uint64_t us = m->sent_us ? m->sent_us : m->stamp_us;
    const struct read_archive_query query = {
        .with = side->with[0] && !m->room ? span_text(side->with) : SPAN_NONE,
        .start_us = us - MIN(us, EXTRACT_RESENT_US),
        .end_us = us + EXTRACT_RESENT_US,
        .after = s->x->shared_index,
        .is_live_only = true,
        .shows_hidden = true,
        .max = EXTRACT_LOOKS_MAX};
    struct extract_copy copy = {.step = s, .wanted = m};
    bool is_complete = false;

    if (m->id[0])
        (void)extract_is(
            s, read_archive(s->x->live, owner, &query, extract_find_twin, &copy, &is_complete));
    return copy.is_found;
}

static bool extract_has_archive(struct extract_step *s, struct span address)
{
    READ_OWNED Store__UserRow *user = NULL;
    READ_OWNED Store__RoomRow *room = NULL;

    return extract_is(s, read_user(s->x->live, address, &user)) ||
           (extract_is(s, read_room(s->x->live, address, &room)) && !room->host_peer);
}

/* Whether the backup's user or room with that address existed at this index. */
static bool extract_existed(struct extract_step *s, struct span address, uint64_t index)
{
    READ_OWNED Store__UserRow *user = NULL;

    if (!extract_is(s, read_backup_owner(s->x->backup, index, s->arena, &address)))
        return false;
    return !extract_is(s, read_user(s->x->backup, address, &user)) ||
           user->created_index <= index;
}

/* Replaces an address in the backup's message with that of the archive here, if there is one.
 * An account that only the backup's side has made has another ID here. It is found by the last
 * address that it had there, or else by the one in the message. */
static bool extract_find_owner(struct extract_step *s, uint64_t index, struct span *address)
{
    const uint64_t at = MIN(index, s->x->shared_index);
    struct span last = *address;

    if (extract_existed(s, *address, at))
        return extract_is(s, backup_rows_follow(s->x, at, s->arena, address)) &&
               extract_has_archive(s, *address);
    (void)extract_is(s, read_address_now(s->x->backup, index, s->arena, &last));
    if (!extract_has_archive(s, last))
        return extract_has_archive(s, *address);
    *address = last;
    return true;
}

/* Whether that party's archive should get the message. If so, replaces its address with the
 * present one. */
static bool extract_import_side(struct extract_step *s, struct extract_message *e,
                                struct span only, char **party)
{
    const Store__MessageRow *m = e->restored->row;
    const struct span owner = address_bare_of(span_text(*party));
    struct span now = owner;

    const Store__ArchiveRow *side = span_is_none(only) || span_equal(only, owner)
                                        ? extract_archive_row_of(s, e, owner)
                                        : NULL;
    if (!side || !extract_find_owner(s, e->restored->index, &now))
        return false;
    if (!extract_may_return(s, e, side, owner, now, extract_has_twin(s, m, now, side)))
        return false;
    *party = arena_printf(s->arena, "%.*s%s", SPAN_ARG(now), *party + owner.size);
    return true;
}

static void extract_import_message(struct extract_step *s, Store__MessageRow *m, uint64_t index,
                                   struct span only)
{
    struct backup_extract *x = s->x;
    struct extract_message e = {.restored =
                                    &(Store__RestoredMessage){.index = index, .row = m}};
    char *from = m->from, *to = m->to;
    const bool is_to_self =
        span_equal(address_bare_of(span_text(from)), address_bare_of(span_text(to)));
    const bool for_sender = !m->room && extract_import_side(s, &e, only, &from);
    const bool for_recipient =
        !is_to_self && !read_room_is_private(m) && extract_import_side(s, &e, only, &to);

    x->hidden += e.is_hidden;
    if (!for_sender && !for_recipient) {
        if (!e.is_hidden)
            *(e.is_present  ? &x->present
              : e.is_purged ? &x->withdrawn
                            : &x->ownerless) += e.was_archived;
        return;
    }
    if (m->is_retracted || extract_is_withdrawn(s, m, MIN(index, x->shared_index))) {
        x->withdrawn++;
        return;
    }
    x->expiring += e.is_expiring;
    Store__MessagePut *put = extract_import(s, index, m->sent_us ? m->sent_us : m->stamp_us);
    put->from = from;
    put->to = to;
    put->kind = m->kind;
    put->body = m->body;
    put->id = m->id;
    put->origin_id = m->origin_id;
    put->lang = m->lang;
    put->imported->for_sender = for_sender;
    put->imported->for_recipient = for_recipient;
    if (m->room) {
        put->room = arena_text(s->arena, address_bare_of(span_text(to)));
        put->to = arena_printf(s->arena, "%s/%s", put->room, m->room->nick);
    }
    s->size += m->body.len;
    extract_files_of(s, &(Store__RestoredMessage){.row = m});
}

/* The record's rows of uploads and downloads cannot be imported. */
static void extract_import_record(struct extract_step *s, const Store__ComplianceRow *row,
                                  uint64_t index)
{
    if (row->kind != STORE__COMPLIANCE_ROW__KIND__MESSAGE)
        return;
    Store__MessagePut *put =
        extract_import(s, index, row->sent_us ? row->sent_us : row->stamp_us);
    put->from = row->from;
    put->to = row->to;
    put->kind = row->type;
    put->body = row->body;
    put->id = row->id;
    put->lang = row->lang;
    put->imported->for_record = true;
    put->imported->former_room = row->room;
    s->size += row->body.len;
}

/* ---- Rows ------------------------------------------------------------------------------- */

/* only: the one archive that is restored, or SPAN_NONE. */
static void extract_message(struct extract_step *s, uint64_t index, struct span value,
                            struct span only)
{
    struct backup_extract *x = s->x;
    Store__MessageRow *row = EXTRACT_UNPACK(s, value, store__message_row);

    if (!row || !extract_is_in_span(x, row->stamp_us))
        return;
    if (extract_is_unshared(s, index, row)) {
        extract_import_message(s, row, index, only);
        return;
    }
    const struct span from = address_bare_of(span_text(row->from));
    const struct span to =
        address_bare_of(span_text(read_room_is_private(row) ? row->room->only_user : row->to));
    Store__RestoredMessage *m = RPC_MESSAGE_NEW(s->arena, store__restored_message);
    struct extract_message e = {.restored = m};
    m->index = index;
    m->row = row;
    m->sides = arena_zeroed(s->arena, 2 * sizeof(void *));
    extract_side(s, &e, span_is_none(only) ? to : only);
    if (span_is_none(only) && !span_equal(from, to))
        extract_side(s, &e, from);
    x->hidden += e.is_hidden;
    if (m->n_sides == 0 && e.is_hidden)
        return;
    if (m->n_sides == 0 && !e.is_present) {
        *(e.is_purged ? &x->withdrawn : &x->ownerless) += e.was_archived;
        return;
    }
    if (m->n_sides > 0 && extract_is_withdrawn(s, row, index)) {
        x->withdrawn++;
        return;
    }
    extract_files_of(s, m);
    x->expiring += e.is_expiring;
    x->present += m->n_sides == 0;
    if (m->n_sides == 0)
        return;
    s->command->messages[s->command->n_messages++] = m;
    s->size += store__restored_message__get_packed_size(m);
}

void backup_rows_message(struct extract_step *s, struct span key, struct span value)
{
    s->x->done = keyspace_head_u64(key);
    extract_message(s, keyspace_head_u64(key), value, SPAN_NONE);
}

void backup_rows_archive(struct extract_step *s, struct span key, struct span value)
{
    const struct read_address_period *period = &s->x->periods.list[s->x->pass];
    const uint64_t index = keyspace_tail_u64(key, sizeof(index));
    (void)value;

    keyspace_number(&s->key, KEYSPACE_GROUP, index);
    if (index <= period->after || index > period->until ||
        !extract_has(s, s->x->backup, KEYSPACE_MESSAGES))
        return;
    s->x->done++;
    extract_message(s, index, strbuf_span(&s->value), period->address);
}

/* Neither an erasure nor a retraction changes the record. */
void backup_rows_record(struct extract_step *s, struct span key, struct span value)
{
    struct backup_extract *x = s->x;
    Store__ComplianceRow *row = EXTRACT_UNPACK(s, value, store__compliance_row);
    const uint64_t us = !row ? 0 : row->is_imported ? row->sent_us : row->stamp_us;

    x->done = x->total / 2 + keyspace_head_u64(key);
    if (!row || !extract_is_in_span(x, us))
        return;
    for (size_t i = 0; row->kind != STORE__COMPLIANCE_ROW__KIND__DOWNLOAD && i < row->n_files;
         i++)
        extract_add_file(s, span_text(row->files[i]->id), UINT64_MAX);
    x->expiring += us < read_expiry_before_us(x->now_us, x->record_days);
    const Store__ComplianceRow *stored =
        extract_is(s, statedb_get(x->live, KEYSPACE_COMPLIANCE, key, &s->value))
            ? EXTRACT_UNPACK(s, strbuf_span(&s->value), store__compliance_row)
            : NULL;
    if (keyspace_head_u64(key) > x->shared_index ||
        (stored && (strcmp(stored->from, row->from) != 0 ||
                    !extract_is_same_bytes(stored->body, row->body)))) {
        extract_import_record(s, row, keyspace_head_u64(key));
        return;
    }
    if (stored) {
        x->present++;
        return;
    }
    Store__RestoredRecord *r = RPC_MESSAGE_NEW(s->arena, store__restored_record);
    r->index = keyspace_head_u64(key);
    r->row = row;
    s->command->records[s->command->n_records++] = r;
    s->size += value.size;
}
