/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/chat/apply_file.h"

#include "base/util/cleanup.h"
#include "proto/rpc/rpc_message.h"
#include "replication/apply/apply.h"
#include "replication/apply/apply_time.h"
#include "replication/apply/user/apply_address.h"
#include "replication/raft/level.h"
#include "replication/raft/level_past.h"
#include "replication/read/read_compliance.h"
#include "replication/read/read_expiry.h"
#include "replication/read/read_peer.h"
#include "replication/read/read_upload.h"
#include "replication/read/read_wall_room.h"

/* ---- Rows ------------------------------------------------------------------------------- */

static Store__UploadRow *file_row(struct apply *a, const char *id)
{
    keyspace_mention(&a->key, a->group, SPAN(""), KEYSPACE_MENTION_UPLOAD, span_text(id));
    return APPLY_GET(a, KEYSPACE_MENTIONS, store__upload_row);
}

/* Also lists the file while it waits for its erasure. */
static void file_put(struct apply *a, const char *id, const Store__UploadRow *row)
{
    keyspace_mention(&a->key, a->group, SPAN(""), KEYSPACE_MENTION_UPLOAD, span_text(id));
    apply_put(a, KEYSPACE_MENTIONS, &row->base);
    keyspace_mention(&a->key, a->group, SPAN(""), KEYSPACE_MENTION_WITHDRAWN, span_text(id));
    if (row->removal && !row->removal->erased_index)
        apply_put_bytes(a, KEYSPACE_MENTIONS, SPAN(""));
    else if (apply_has(a, KEYSPACE_MENTIONS))
        apply_delete(a, KEYSPACE_MENTIONS);
}

static struct read_grace file_grace(struct apply *a)
{
    const struct read_grace grace = read_grace(a->view);

    (void)apply_checked(a, grace.rc);
    return grace;
}

void apply_file_note_erasure(struct apply *a)
{
    keyspace_mention(&a->key, a->group, SPAN(""), KEYSPACE_MENTION_UPLOADER, SPAN(""));
    apply_put_number(a, KEYSPACE_MENTIONS, a->index);
}

static void file_mark(struct apply *a, Store__UploadRow *row, Store__UploadRemoval__Cause cause)
{
    row->removal = RPC_MESSAGE_NEW(a->arena, store__upload_removal);
    row->removal->cause = cause;
    row->removal->removed_us = a->stamp_us;
    row->removal->since_us = file_grace(a).now_us;
}

static void file_erase(struct apply *a, const char *id, Store__UploadRow *row)
{
    row->removal->erased_index = a->index;
    file_put(a, id, row);
    apply_file_note_erasure(a);
}

static void file_follow(struct apply *a, const char *id, Store__UploadRow *row,
                        Store__UploadRemoval__Cause cause)
{
    if (row->removal || !read_upload_follows(a->view))
        return;
    file_mark(a, row, cause);
    file_put(a, id, row);
}

/* ---- Commands --------------------------------------------------------------------------- */

static void file_remove(struct apply *a, const char *id, Store__UploadChange__Action action)
{
    Store__UploadRow fresh = STORE__UPLOAD_ROW__INIT, *row = file_row(a, id);
    const bool is_refused = action == STORE__UPLOAD_CHANGE__ACTION__REFUSE;

    fresh.stamp_us = a->stamp_us;
    row = row ? row : &fresh;
    if (!row->removal)
        file_mark(a, row,
                  is_refused ? STORE__UPLOAD_REMOVAL__CAUSE__REFUSED
                             : STORE__UPLOAD_REMOVAL__CAUSE__COMMAND);
    else if (row->removal->cause == STORE__UPLOAD_REMOVAL__CAUSE__DELETED)
        row->removal->cause = STORE__UPLOAD_REMOVAL__CAUSE__COMMAND;
    if (is_refused) /* there is nothing to delete */
        row->removal->erased_index = a->index;
    if (!row->removal->erased_index &&
        (action == STORE__UPLOAD_CHANGE__ACTION__ERASE || file_grace(a).period_us == 0))
        file_erase(a, id, row);
    else
        file_put(a, id, row);
}

static void file_restore(struct apply *a, const char *id)
{
    Store__UploadRow *row = file_row(a, id);

    if (read_upload_state_of(a->view, row) != READ_UPLOAD_REMOVED ||
        read_upload_is_due(row->removal, file_grace(a))) {
        apply_outcome(a, STORE__RESULT__OUTCOME__NOT_FOUND);
        return;
    }
    row->removal = NULL;
    file_put(a, id, row);
}

/* Whether the file has expired by its age, and has had its grace period. */
static bool file_is_outdated(struct apply *a, const Store__UploadRow *row)
{
    uint32_t keep_days = 0, archive_days = 0;

    if (!read_upload_is_own(row) || !apply_has_level(a, LEVEL_PEER_EXPIRY))
        return false;
    (void)apply_checked(a, read_grace_days(a->view, "upload.keep_days", &keep_days));
    (void)apply_checked(a, read_grace_days(a->view, "archive.days", &archive_days));
    const uint64_t expired_us = read_expiry_before_us(
        apply_time_earliest_us(a), read_upload_days(a->view, row, keep_days, archive_days));
    return row->stamp_us <
           read_expiry_erasable_us(
               a->view, keep_days ? READ_EXPIRY_FILES : READ_EXPIRY_ARCHIVES, expired_us);
}

static void file_finish(struct apply *a, const Store__UploadChange *c)
{
    const struct read_grace grace = file_grace(a);

    for (size_t i = 0; i < c->n_ids; i++) {
        Store__UploadRow *row = file_row(a, c->ids[i]);
        if (row && !row->removal && file_is_outdated(a, row))
            file_mark(a, row, STORE__UPLOAD_REMOVAL__CAUSE__DELETED);
        if (!row || !row->removal || row->removal->erased_index ||
            !read_upload_is_due(row->removal, grace))
            continue;
        file_erase(a, c->ids[i], row);
        a->result->number++;
    }
}

static bool file_is_good_change(const Store__UploadChange *c)
{
    for (size_t i = 0; i < c->n_ids; i++)
        if (!read_compliance_is_file_id(span_text(c->ids[i])))
            return false;
    return c->action == STORE__UPLOAD_CHANGE__ACTION__FINISH
               ? c->n_ids <= APPLY_FILE_FINISH_MAX
               : c->n_ids == 1 && (unsigned)c->action < STORE__UPLOAD_CHANGE__ACTION__FINISH;
}

void apply_file_change(struct apply *a, const Store__UploadChange *c)
{
    if (!file_is_good_change(c))
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
    else if (c->action == STORE__UPLOAD_CHANGE__ACTION__FINISH)
        file_finish(a, c);
    else if (c->action == STORE__UPLOAD_CHANGE__ACTION__RESTORE)
        file_restore(a, c->ids[0]);
    else
        file_remove(a, c->ids[0], c->action);
}

/* ---- Messages --------------------------------------------------------------------------- */

struct apply_file_links apply_file_links(struct apply *a, ProtobufCBinaryData body)
{
    struct span text = span_of(body.data, body.len), id = read_compliance_next_file(&text);
    struct apply_file_links links = {.count = 0};

    if (span_is_none(id) || !apply_has_level(a, LEVEL_FILE_CONTROLS))
        return links;
    links.ids = arena_zeroed(a->arena, APPLY_FILE_LINKS_MAX * sizeof(char *));
    for (; !span_is_none(id) && links.count < APPLY_FILE_LINKS_MAX;
         id = read_compliance_next_file(&text))
        if (links.count == 0 || !span_is(id, links.ids[links.count - 1]))
            links.ids[links.count++] = apply_text(a, id);
    return links;
}

static bool file_is_of(struct apply *a, const Store__UploadRow *row, struct span user)
{
    return row && row->account[0] && apply_is_local(a, user) &&
           strcmp(row->account, apply_address_account(a, user)) == 0;
}

static void file_bind(struct apply *a, const Store__MessagePut *c,
                      const Store__UploadRow *place)
{
    const struct apply_file_links links = apply_file_links(a, c->body);

    for (size_t i = 0; i < links.count && !c->past_of[0]; i++) {
        Store__UploadRow *row = file_row(a, links.ids[i]);
        /* A row without a size is from below level 5, which did not note the first message. */
        if (!file_is_of(a, row, address_bare_of(span_text(c->from))) || !row->size ||
            row->message || row->peer_room[0])
            continue;
        row->message = place->message;
        row->is_archived = place->is_archived;
        row->peer_room = place->peer_room;
        row->message_id = place->message_id;
        file_put(a, links.ids[i], row);
    }
}

void apply_file_stored(struct apply *a, const Store__MessagePut *c, bool is_archived)
{
    Store__UploadRow place = STORE__UPLOAD_ROW__INIT;

    place.message = a->index;
    place.is_archived = is_archived;
    file_bind(a, c, &place);
}

void apply_file_posted_to_guests(struct apply *a, const Store__MessagePut *c)
{
    const struct apply_file_links links = apply_file_links(a, c->body);
    Store__UploadPost post = STORE__UPLOAD_POST__INIT;

    post.room = c->room;
    post.stamp_us = a->stamp_us;
    for (size_t i = 0; i < links.count; i++) {
        Store__UploadRow fresh = STORE__UPLOAD_ROW__INIT, *row = file_row(a, links.ids[i]);
        Store__UploadPost *posts[APPLY_FILE_GUEST_POSTS_MAX] = {&post};
        size_t count = 1;
        if (read_wall_room_withholds_file(a->view, row, address_bare_of(span_text(c->from))))
            continue;
        fresh.stamp_us = a->stamp_us;
        row = row ? row : &fresh;
        for (size_t k = 0; k < row->n_guest_posts && count < COUNT_OF(posts); k++)
            if (strcmp(row->guest_posts[k]->room, c->room) != 0)
                posts[count++] = row->guest_posts[k];
        Store__UploadRow posted = *row;
        posted.guest_posts = posts;
        posted.n_guest_posts = count;
        file_put(a, links.ids[i], &posted);
    }
}

void apply_file_sent_to_peer(struct apply *a, const Store__MessagePut *c)
{
    Store__UploadRow place = STORE__UPLOAD_ROW__INIT;

    place.peer_room = c->room;
    place.message_id = c->id;
    file_bind(a, c, &place);
}

void apply_file_retracted(struct apply *a, const Store__MessageRow *m, uint64_t index)
{
    const struct apply_file_links links = apply_file_links(a, m->body);

    for (size_t i = 0; i < links.count; i++) {
        Store__UploadRow *row = file_row(a, links.ids[i]);
        if (row && row->message == index)
            file_follow(a, links.ids[i], row, STORE__UPLOAD_REMOVAL__CAUSE__RETRACTED);
    }
}

void apply_file_retracted_at_peer(struct apply *a, const Peering__RetractedFiles *retracted)
{
    if (!apply_has_level(a, LEVEL_FILE_CONTROLS) || !retracted->room[0] ||
        !apply_is_bare(span_text(retracted->user)) ||
        apply_peer_of(a, span_text(retracted->room)) != a->peer)
        return;
    for (size_t i = 0; i < MIN(retracted->n_files, APPLY_FILE_LINKS_MAX); i++) {
        const char *id = retracted->files[i];
        Store__UploadRow *row =
            read_compliance_is_file_id(span_text(id)) ? file_row(a, id) : NULL;
        if (file_is_of(a, row, span_text(retracted->user)) &&
            strcmp(row->peer_room, retracted->room) == 0 &&
            strcmp(row->message_id, retracted->message_id) == 0)
            file_follow(a, id, row, STORE__UPLOAD_REMOVAL__CAUSE__RETRACTED);
    }
}

/* A user who moves to a peer takes the archive along, and the files stay here. */
static bool file_has_moved(struct apply *a, const Store__MessageRow *m, uint64_t index)
{
    const struct span from = apply_address_now(a, address_bare_of(span_text(m->from)), index);
    const struct span to = apply_address_now(a, address_bare_of(span_text(m->to)), index);

    return !m->room && (apply_peer_of(a, from) || read_peer_move(a->view, from, a->arena) ||
                        read_peer_move(a->view, to, a->arena));
}

void apply_file_deleted(struct apply *a, const Store__MessageRow *m, uint64_t index)
{
    const struct apply_file_links links = apply_file_links(a, m->body);

    for (size_t i = 0; i < links.count; i++) {
        Store__UploadRow *row = file_row(a, links.ids[i]);
        if (row && row->message == index && row->is_archived && !file_has_moved(a, m, index))
            file_follow(a, links.ids[i], row, STORE__UPLOAD_REMOVAL__CAUSE__DELETED);
    }
}

void apply_file_restored(struct apply *a, const Store__MessageRow *m, uint64_t index)
{
    const struct apply_file_links links = apply_file_links(a, m->body);

    for (size_t i = 0; i < links.count; i++) {
        Store__UploadRow *row = file_row(a, links.ids[i]);
        if (!row || row->message != index || !row->removal ||
            row->removal->cause != STORE__UPLOAD_REMOVAL__CAUSE__DELETED)
            continue;
        row->removal = NULL;
        file_put(a, links.ids[i], row);
    }
}

/* ---- Files that were left behind ----------------------------------------------------------
 */

/* If its uploader has moved, a message that is gone may be in an archive of a peer. After a
 * move back, it is here under another index. */
static bool file_uploader_has_stayed(struct apply *a, const Store__UploadRow *row)
{
    const struct span uploader = span_text(read_upload_uploader(a->view, row, a->arena));
    const Store__UserRow *user = file_is_of(a, row, uploader) ? apply_user(a, uploader) : NULL;

    return user && user->created_us <= row->stamp_us;
}

static void file_catch_up(struct apply *a, const char *id, Store__UploadRow *row)
{
    keyspace_number(&a->key, a->group, row->message);
    const Store__MessageRow *m = APPLY_GET(a, KEYSPACE_MESSAGES, store__message_row);
    if (m && m->is_retracted)
        file_follow(a, id, row, STORE__UPLOAD_REMOVAL__CAUSE__RETRACTED);
    else if (!m && row->is_archived && file_uploader_has_stayed(a, row))
        file_follow(a, id, row, STORE__UPLOAD_REMOVAL__CAUSE__DELETED);
}

/* Looks at the rows from the key in a->key on, and notes where to continue. */
static void file_scan(struct apply *a, uint64_t before_index, size_t count)
{
    CLEANUP(strbuf_done) struct strbuf upper = {0}, next = {0};

    keyspace_mention(&upper, a->group, SPAN(""), KEYSPACE_MENTION_UPLOAD, SPAN("\xff"));
    const struct apply_list found =
        apply_list_range(a, KEYSPACE_MENTIONS, strbuf_span(&upper), count + 1);
    for (size_t i = 0; i < MIN(found.count, count); i++) {
        Store__UploadRow *row = APPLY_UNPACK(a, found.rows[i].value, store__upload_row);
        if (row && row->message && row->index < before_index)
            file_catch_up(
                a, apply_text(a, span_from(keyspace_text_at(found.rows[i].key, 1), 1)), row);
    }
    keyspace_cluster(&a->key, a->group, KEYSPACE_CLUSTER_FILE_SCAN);
    if (found.count <= count) {
        apply_delete(a, KEYSPACE_CLUSTER);
        return;
    }
    strbuf_add(&next, found.rows[count].key);
    strbuf_add_u64be(&next, before_index);
    apply_put_bytes(a, KEYSPACE_CLUSTER, strbuf_span(&next));
}

void apply_file_begin_scan(struct apply *a, uint64_t before_index)
{
    keyspace_mention(&a->key, a->group, SPAN(""), KEYSPACE_MENTION_UPLOAD, SPAN(""));
    file_scan(a, before_index, APPLY_FILE_SCAN_FIRST);
}

void apply_file_scan_step(struct apply *a)
{
    keyspace_cluster(&a->key, a->group, KEYSPACE_CLUSTER_FILE_SCAN);
    if (!apply_has(a, KEYSPACE_CLUSTER))
        return;
    const struct span next = strbuf_span(&a->value);
    strbuf_clear(&a->key);
    strbuf_add(&a->key, span_first(next, next.size - sizeof(uint64_t)));
    file_scan(a, keyspace_tail_u64(next, sizeof(uint64_t)), APPLY_FILE_SCAN_STEP);
}
