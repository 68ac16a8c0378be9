/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/snapshot/backup_extract.h"

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "proto/archive/message_text.h"
#include "proto/auth/address.h"
#include "replication/read/read.h"
#include "replication/read/read_archive.h"
#include "replication/read/read_backup.h"
#include "replication/read/read_compliance.h"
#include "replication/read/read_expiry.h"
#include "replication/read/read_generations.h"
#include "replication/read/read_history.h"
#include "replication/read/read_identity.h"
#include "replication/read/read_peer.h"
#include "replication/read/read_room.h"
#include "replication/read/read_upload.h"
#include "replication/read/row_type.h"
#include "replication/state/statedb_scan.h"

/* The limits of one call. Its command delays all later log entries. */
enum { EXTRACT_LOOKS_MAX = 2000, EXTRACT_ROWS_MAX = 250, EXTRACT_BYTES_MAX = 128 * 1024 };

/* One call. A read error is stored in `rc`, and counts as "not found" until the call ends. */
struct extract_step {
    struct backup_extract *x;
    struct arena *arena;
    Store__HistoryRestore *command;
    size_t size; /* bytes of the command */
    struct strbuf key, value;
    int rc;
};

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
int backup_extract_follow(const struct backup_extract *x, uint64_t index, struct arena *arena,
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
        extract_is(s, backup_extract_follow(x, index, s->arena, &holder)))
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

static void extract_upload(struct extract_step *s, struct span key, struct span value)
{
    const struct backup_extract *x = s->x;
    const struct span id = span_from(keyspace_text_at(key, 1), 1);
    Store__RestoredUpload *u = arena_zeroed(s->arena, sizeof(*u));

    store__restored_upload__init(u);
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

static void extract_side(struct extract_step *s, struct extract_message *e, struct span owner)
{
    struct backup_extract *x = s->x;
    Store__RestoredMessage *m = e->restored;
    struct read_expiry_rule rule = {0};
    struct span now = owner;

    keyspace_user_number(&s->key, KEYSPACE_GROUP, owner, m->index);
    read_history_place(&s->key, read_history_placed_us(m->row));
    if (!extract_has(s, x->backup, KEYSPACE_ARCHIVE))
        return;
    e->was_archived = true;
    if (!extract_is(s, backup_extract_follow(x, m->index, s->arena, &now)))
        return;
    (void)extract_is(s, read_expiry_rule(x->live, now, &rule));
    e->is_expiring |=
        m->row->stamp_us <
        read_expiry_before_us(x->now_us, read_expiry_days(&rule, x->archive_days));
    Store__RestoredSide *side = arena_zeroed(s->arena, sizeof(*side));
    store__restored_side__init(side);
    side->owner = arena_text(s->arena, owner);
    side->row = EXTRACT_UNPACK(s, strbuf_span(&s->value), store__archive_row);
    const bool is_hidden = side->row && side->row->stamp_us < rule.purged_us;
    if (!is_hidden &&
        (extract_has(s, x->live, KEYSPACE_ARCHIVE) || extract_was_imported(s, m->row, now))) {
        e->is_present = true;
    } else if ((side->row &&
                extract_is(s, read_history_is_deleted(x->live, KEYSPACE_DELETION_PURGED, owner,
                                                      side->row->stamp_us))) ||
               (is_hidden && extract_is_withdrawn(s, m->row, m->index))) {
        e->is_purged = true;
    } else if (!is_hidden) {
        m->sides[m->n_sides++] = side;
    } else {
        e->is_hidden = true;
        x->hidden_in = x->hidden_in ? x->hidden_in : arena_text(&x->arena, now);
    }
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
    Store__MessagePut *put = arena_zeroed(s->arena, sizeof(*put));

    store__message_put__init(put);
    put->imported = arena_zeroed(s->arena, sizeof(*put->imported));
    store__imported__init(put->imported);
    put->imported->ordinal = (uint32_t)index; /* the same in a repeated restore */
    put->class_ = STORE__MESSAGE_CLASS__KEEP;
    put->original_us = us;
    s->x->imports[s->x->import_count++] = put;
    return put;
}

/* A machine that was set back with its memory diverges within a generation. */
static bool extract_is_unshared(struct extract_step *s, uint64_t index,
                                const Store__MessageRow *m)
{
    READ_OWNED Store__MessageRow *stored = NULL;

    return index > s->x->shared_index ||
           (extract_is(s, read_message(s->x->live, index, &stored)) &&
            (strcmp(stored->from, m->from) != 0 || strcmp(stored->id, m->id) != 0));
}

/* Whether that party's archive should get the message. If so, replaces its address with the
 * present one. An account that only the backup's side has made is found by its address. */
static bool extract_import_side(struct extract_step *s, const Store__MessageRow *m,
                                uint64_t index, struct span only, char **party)
{
    const struct backup_extract *x = s->x;
    const struct span owner = address_bare_of(span_text(*party));
    const uint64_t at = MIN(index, x->shared_index);
    READ_OWNED Store__UserRow *user = NULL;
    READ_OWNED Store__RoomRow *room = NULL;
    CLEANUP(strbuf_done) struct strbuf address = {0};
    struct span former = owner, now = owner;

    keyspace_user_number(&s->key, KEYSPACE_GROUP, owner, index);
    read_history_place(&s->key, read_history_placed_us(m));
    if (!(span_is_none(only) || span_equal(only, owner)) ||
        !extract_has(s, x->backup, KEYSPACE_ARCHIVE))
        return false;
    if (extract_is(s, read_backup_owner(x->backup, at, s->arena, &former)) &&
        !extract_is(s, backup_extract_follow(x, at, s->arena, &now)))
        return false;
    if (!(extract_is(s, read_user(x->live, now, &user)) ||
          (extract_is(s, read_room(x->live, now, &room)) && !room->host_peer)))
        return false;
    strbuf_printf(&address, "%.*s%s", SPAN_ARG(now), *party + owner.size);
    *party = arena_text(s->arena, strbuf_span(&address));
    return true;
}

static void extract_import_message(struct extract_step *s, Store__MessageRow *m, uint64_t index,
                                   struct span only)
{
    struct backup_extract *x = s->x;
    CLEANUP(strbuf_done) struct strbuf occupant = {0};
    char *from = m->from, *to = m->to;
    const bool is_to_self =
        span_equal(address_bare_of(span_text(from)), address_bare_of(span_text(to)));
    const bool for_sender = !m->room && extract_import_side(s, m, index, only, &from);
    const bool for_recipient =
        !is_to_self && !read_room_is_private(m) && extract_import_side(s, m, index, only, &to);

    if (!for_sender && !for_recipient) {
        x->ownerless += !m->is_bounced;
        return;
    }
    if (m->is_retracted || extract_is_withdrawn(s, m, MIN(index, x->shared_index))) {
        x->withdrawn++;
        return;
    }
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
        strbuf_printf(&occupant, "%s/%s", put->room, m->room->nick);
        put->to = arena_text(s->arena, strbuf_span(&occupant));
    }
    s->size += m->body.len;
    extract_files_of(s, &(Store__RestoredMessage){.row = m});
}

/* The record's rows of uploads and downloads cannot be imported. */
static void extract_import_record(struct extract_step *s, const Store__ComplianceRow *row,
                                  uint64_t index)
{
    if (row->kind != STORE__COMPLIANCE_ROW__KIND__MESSAGE) {
        s->x->ownerless++;
        return;
    }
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
    Store__RestoredMessage *m = arena_zeroed(s->arena, sizeof(*m));
    struct extract_message e = {.restored = m};
    store__restored_message__init(m);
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

static void extract_any_message(struct extract_step *s, struct span key, struct span value)
{
    s->x->done = keyspace_head_u64(key);
    extract_message(s, keyspace_head_u64(key), value, SPAN_NONE);
}

static void extract_archive_row(struct extract_step *s, struct span key, struct span value)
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
static void extract_record(struct extract_step *s, struct span key, struct span value)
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
    if (keyspace_head_u64(key) > x->shared_index) {
        extract_import_record(s, row, keyspace_head_u64(key));
        return;
    }
    if (extract_is(s, statedb_get(x->live, KEYSPACE_COMPLIANCE, key, &s->value))) {
        x->present++;
        return;
    }
    Store__RestoredRecord *r = arena_zeroed(s->arena, sizeof(*r));
    store__restored_record__init(r);
    r->index = keyspace_head_u64(key);
    r->row = row;
    s->command->records[s->command->n_records++] = r;
    s->size += value.size;
}

/* ---- Passes ----------------------------------------------------------------------------- */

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
                                     x->pass == last ? extract_upload : NULL};
    }
    if (!span_is_none(x->owner)) {
        keyspace_text(ret_prefix, KEYSPACE_GROUP, x->periods.list[x->pass].address);
        return (struct extract_pass){KEYSPACE_ARCHIVE, extract_archive_row};
    }
    strbuf_add_u32be(ret_prefix, KEYSPACE_GROUP);
    return x->pass == 0 ? (struct extract_pass){KEYSPACE_MESSAGES, extract_any_message}
                        : (struct extract_pass){KEYSPACE_COMPLIANCE, extract_record};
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
    (void)extract_is(&s, statedb_scan_close(scan));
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
