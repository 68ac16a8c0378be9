/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/chat/apply_backup.h"

#include "replication/apply/chat/apply_file.h"
#include "replication/apply/compliance/apply_holds.h"
#include "replication/apply/compliance/apply_kept_file.h"
#include "replication/raft/level_past.h"
#include "replication/read/read_backup.h"
#include "replication/read/read_compliance.h"
#include "replication/read/read_history.h"

static void backup_list_placed(struct apply *a, enum keyspace_history list, uint64_t placed_us,
                               uint64_t index)
{
    read_history_key(&a->key, a->group, list, placed_us);
    strbuf_add_u64be(&a->key, index);
    apply_put_bytes(a, KEYSPACE_ARCHIVE_WITH, SPAN(""));
}

/* A conversation has one row for a message that both users keep. */
static void backup_put_conversation(struct apply *a, const Store__RestoredMessage *m,
                                    const Store__RestoredSide *side)
{
    const struct span owner = span_text(side->owner), other = span_text(side->row->with);
    const uint64_t placed_us = read_history_placed_us(m->row);

    keyspace_archive_with(&a->key, a->group, other, owner, m->index);
    read_history_place(&a->key, placed_us);
    const bool is_shared = apply_has(a, KEYSPACE_ARCHIVE_WITH);
    if (is_shared) {
        apply_delete(a, KEYSPACE_ARCHIVE_WITH);
        keyspace_archive_both(&a->key, a->group, owner, other, m->index);
    } else {
        keyspace_archive_with(&a->key, a->group, owner, other, m->index);
    }
    read_history_place(&a->key, placed_us);
    apply_put_number(a, is_shared ? KEYSPACE_ARCHIVE_BOTH : KEYSPACE_ARCHIVE_WITH,
                     side->row->stamp_us);
    keyspace_mention(&a->key, a->group, other, KEYSPACE_MENTION_ARCHIVE, owner);
    if (!apply_has(a, KEYSPACE_MENTIONS))
        apply_put_bytes(a, KEYSPACE_MENTIONS, SPAN(""));
}

static bool backup_is_party(const Store__MessageRow *m, struct span owner)
{
    const bool is_sender = span_equal(owner, address_bare_of(span_text(m->from)));

    if (m->room && m->room->only_user[0])
        return is_sender || span_is(owner, m->room->only_user);
    return (is_sender && !m->room) || span_equal(owner, address_bare_of(span_text(m->to)));
}

static bool backup_put_side(struct apply *a, const Store__RestoredMessage *m,
                            const Store__RestoredSide *side)
{
    const struct span owner = span_text(side->owner);
    struct span now = owner;

    if (!side->row || !backup_is_party(m->row, owner) ||
        apply_checked(a, read_history_is_deleted(a->view, KEYSPACE_DELETION_PURGED, owner,
                                                 side->row->stamp_us)) != 0 ||
        apply_checked(a, read_backup_owner(a->view, m->index, a->arena, &now)) != 1)
        return false;
    keyspace_user_number(&a->key, a->group, owner, m->index);
    read_history_place(&a->key, read_history_placed_us(m->row));
    if (apply_has(a, KEYSPACE_ARCHIVE))
        return false;
    apply_put(a, KEYSPACE_ARCHIVE, &side->row->base);
    apply_feed_of_remove(a, owner, m->index, side->row->is_sent);
    if (side->row->with[0])
        backup_put_conversation(a, m, side);
    return true;
}

/* Makes retention examine the message again. */
static void backup_rewind_trim(struct apply *a, const Store__RestoredMessage *m)
{
    keyspace_cluster(&a->key, a->group, KEYSPACE_CLUSTER_ARCHIVE_TRIM);
    if (m->row->is_placed)
        backup_list_placed(a, KEYSPACE_HISTORY_ARCHIVED, m->row->stamp_us, m->index);
    else if (apply_get_number(a, KEYSPACE_CLUSTER) >= m->index)
        apply_put_number(a, KEYSPACE_CLUSTER, m->index - 1);
}

/* A message that another archive has kept stays as it is, because it may be a tombstone now. */
static bool backup_put_message(struct apply *a, Store__RestoredMessage m)
{
    bool is_added = false;

    if (!m.row || m.index == 0 || m.index >= a->index ||
        apply_checked(a, read_backup_is_withdrawn(a->view, m.row, m.index)) != 0)
        return false;
    Store__MessageRow row = *m.row;
    keyspace_number(&a->key, a->group, m.index);
    Store__MessageRow *stored = APPLY_GET(a, KEYSPACE_MESSAGES, store__message_row);
    if (stored && (strcmp(stored->from, row.from) != 0 || strcmp(stored->id, row.id) != 0))
        return false;
    m.row = stored ? stored : &row;
    for (size_t i = 0; i < m.n_sides; i++)
        is_added |= backup_put_side(a, &m, m.sides[i]);
    if (!is_added)
        return false;
    row.is_delivered = true; /* without early copies, that keeps it out of the change feed */
    if (apply_has_level(a, LEVEL_SPOOLED_RECIPIENTS))
        row.n_early = 0;
    keyspace_number(&a->key, a->group, m.index);
    if (!stored) {
        apply_put(a, KEYSPACE_MESSAGES, &row.base);
        apply_file_restored(a, &row, m.index);
    }
    backup_rewind_trim(a, &m);
    return true;
}

static bool backup_put_record(struct apply *a, const Store__RestoredRecord *r)
{
    Store__ComplianceState state;

    keyspace_number(&a->key, a->group, r->index);
    if (!r->row || r->index == 0 || r->index >= a->index || apply_has(a, KEYSPACE_COMPLIANCE))
        return false;
    Store__ComplianceRow marked = *r->row;
    marked.is_restored = true;
    apply_put(a, KEYSPACE_COMPLIANCE, &marked.base);
    if (r->row->is_imported)
        backup_list_placed(a, KEYSPACE_HISTORY_RECORDED, r->row->sent_us, r->index);
    for (size_t i = 0;
         r->row->kind != STORE__COMPLIANCE_ROW__KIND__DOWNLOAD && i < r->row->n_files; i++) {
        Store__ComplianceFile file = *r->row->files[i];
        const uint64_t index = a->index;
        a->index = r->index; /* the uploader's address is that of the record */
        apply_kept_file_keep(a, &file);
        a->index = index;
    }
    (void)apply_holds_state(a, &state);
    if (state.first_index == 0 || state.first_index > r->index) {
        state.first_index = r->index;
        apply_holds_put(a, &state);
    }
    return true;
}

/* A later erasure of the account finds the file by this row. */
static void backup_put_upload(struct apply *a, const Store__RestoredUpload *u)
{
    keyspace_mention(&a->key, a->group, SPAN(""), KEYSPACE_MENTION_UPLOAD, span_text(u->id));
    if (u->row && read_compliance_is_file_id(span_text(u->id)) &&
        !apply_has(a, KEYSPACE_MENTIONS))
        apply_put(a, KEYSPACE_MENTIONS, &u->row->base);
}

void apply_backup_restore(struct apply *a, const Store__HistoryRestore *c)
{
    for (size_t i = 0; i < c->n_messages; i++)
        a->result->number += backup_put_message(a, *c->messages[i]);
    for (size_t i = 0; i < c->n_records; i++)
        a->result->number += backup_put_record(a, c->records[i]);
    for (size_t i = 0; i < c->n_uploads; i++)
        backup_put_upload(a, c->uploads[i]);
}
