/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/chat/apply_import.h"

#include "replication/apply/chat/apply_message.h"
#include "replication/apply/chat/apply_room_row.h"
#include "replication/apply/compliance/apply_compliance.h"
#include "replication/apply/peer/apply_move_row.h"
#include "replication/apply/refusal.h"
#include "replication/read/read_history.h"

/* Returns where the message is still missing, and notes that it is stored there now. */
static Store__Imported imported_claim(struct apply *a, const Store__MessagePut *c)
{
    const uint64_t fingerprint = read_history_fingerprint(c);
    Store__ImportedRow first = STORE__IMPORTED_ROW__INIT, *row = NULL;
    Store__Imported to = *c->imported;

    do {
        read_history_import_key(&a->key, a->group, c->original_us, fingerprint, to.ordinal++);
        row = APPLY_GET(a, KEYSPACE_ARCHIVE_WITH, store__imported_row);
    } while (row && to.is_restored &&
             ((to.for_sender && row->sender) || (to.for_recipient && row->recipient)));
    first.is_outbound = to.is_outbound;
    row = row ? row : &first;
    to.for_sender = to.for_sender && !row->sender;
    to.for_recipient = to.for_recipient && !row->recipient;
    to.for_record = to.for_record && !row->record;
    row->sender = to.for_sender ? a->index : row->sender;
    row->recipient = to.for_recipient ? a->index : row->recipient;
    row->record = to.for_record ? a->index : row->record;
    apply_put(a, KEYSPACE_ARCHIVE_WITH, &row->base);
    return to;
}

static void imported_list(struct apply *a, enum keyspace_history list)
{
    read_history_key(&a->key, a->group, list, a->placed_us);
    strbuf_add_u64be(&a->key, a->index);
    apply_put_bytes(a, KEYSPACE_ARCHIVE_WITH, SPAN(""));
}

static void imported_archive(struct apply *a, const Store__MessagePut *c,
                             const Store__Imported *to)
{
    Store__RoomMessage groupchat = STORE__ROOM_MESSAGE__INIT;
    Store__MessagePut put = *c;

    imported_list(a, KEYSPACE_HISTORY_ARCHIVED);
    if (!c->room[0]) {
        apply_message_put_past(a, c, to->for_sender, to->for_recipient);
        return;
    }
    groupchat.nick = apply_text(a, span_from(span_text(c->to), strlen(c->room) + 1));
    put.to = c->room;
    apply_message_put_past_in_room(a, &put, &groupchat);
}

void apply_import_store(struct apply *a, const Store__MessagePut *c)
{
    const Store__Imported to = imported_claim(a, c);
    const uint64_t now_us = a->stamp_us;

    a->stamp_us = a->placed_us = MIN(c->original_us, now_us);
    if (to.for_sender || to.for_recipient)
        imported_archive(a, c, &to);
    if (to.for_record) {
        apply_compliance_imported(a, c);
        imported_list(a, KEYSPACE_HISTORY_RECORDED);
    }
    if (!to.for_sender && !to.for_recipient && !to.for_record)
        apply_outcome(a, STORE__RESULT__OUTCOME__DUPLICATE);
    a->stamp_us = now_us;
    a->placed_us = 0;
}

/* The move may have passed the message's time. */
static bool imported_is_moving(struct apply *a, struct span user)
{
    const Store__PeerMoveRow *move = apply_peers(a)->n_ids ? apply_move_row_get(a, user) : NULL;
    return move && !move->is_incoming &&
           (move->state == APPLY_MOVE_ROW_STATE(COPYING) ||
            move->state == APPLY_MOVE_ROW_STATE(SENT));
}

/* An import that creates the account undoes its erasure, so that a merge can finish it. */
static void imported_restore(struct apply *a, const Store__MessagePut *c)
{
    read_history_deleted_key(
        &a->key, a->group, KEYSPACE_DELETION_ERASED,
        address_bare_of(span_text(c->imported->for_sender ? c->from : c->to)));
    if (apply_has(a, KEYSPACE_MENTIONS))
        apply_delete(a, KEYSPACE_MENTIONS);
}

void apply_import_put(struct apply *a, const Store__MessagePut *c)
{
    const struct span sender = address_bare_of(span_text(c->from));
    const struct span recipient = address_bare_of(span_text(c->to));
    const Store__Imported *to = c->imported;
    struct apply_room_row room;

    if (a->session || c->spooled || c->original_us == 0 ||
        c->class_ != STORE__MESSAGE_CLASS__KEEP || !apply_is_address(span_text(c->from)) ||
        !apply_is_address(span_text(c->to)) ||
        (c->room[0] ? to->for_sender || !span_is(recipient, c->room)
                    : to->for_recipient && span_equal(sender, recipient)))
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
    else if (c->room[0] && (!apply_room_row_find(a, recipient, &room) || room.row->host_peer))
        apply_refuse(a, REFUSAL_NO_SUCH_ROOM);
    else if ((to->for_sender && !apply_has_user(a, sender)) ||
             (to->for_recipient && !c->room[0] && !apply_has_user(a, recipient)))
        apply_outcome(a, STORE__RESULT__OUTCOME__NOT_FOUND);
    else if ((to->for_sender && imported_is_moving(a, sender)) ||
             (to->for_recipient && imported_is_moving(a, recipient)))
        apply_refuse(a, REFUSAL_USER_IS_MOVING);
    else
        apply_import_store(a, c);
    if (to->is_restored && a->result->outcome == STORE__RESULT__OUTCOME__DONE)
        imported_restore(a, c);
}
