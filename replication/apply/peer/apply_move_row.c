/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/peer/apply_move_row.h"

#include "replication/apply/peer/apply_outbox.h"
#include "replication/read/read_move.h"
#include "replication/read/read_object.h"

Store__PeerMoveRow *apply_move_row_get(struct apply *a, struct span user)
{
    read_peer_key(&a->key, KEYSPACE_PEER_MOVE, 0, user);
    return APPLY_GET(a, KEYSPACE_MENTIONS, store__peer_move_row);
}

void apply_move_row_put(struct apply *a, struct span user, const Store__PeerMoveRow *row)
{
    read_peer_key(&a->key, KEYSPACE_PEER_MOVE, 0, user);
    apply_put(a, KEYSPACE_MENTIONS, &row->base);
}

void apply_move_row_delete(struct apply *a, struct span user)
{
    read_peer_key(&a->key, KEYSPACE_PEER_MOVE, 0, user);
    apply_delete(a, KEYSPACE_MENTIONS);
}

void apply_move_row_set(struct apply *a, const char *user, Store__PeerMoveRow *row,
                        Store__PeerMoveRow__State state, const char *reason)
{
    row->state = state;
    row->reason = apply_text(a, span_text(reason));
    apply_move_row_put(a, span_text(user), row);
    if (!row->started_us)
        return;
    read_peer_key(&a->key, KEYSPACE_PEER_PENDING_MOVE, row->peer_id, span_text(user));
    if (read_move_is_pending(row))
        apply_put_bytes(a, KEYSPACE_MENTIONS, SPAN(""));
    else
        apply_delete(a, KEYSPACE_MENTIONS);
}

void apply_move_row_signal(struct apply *a, uint64_t peer, const char *user, uint64_t move_id,
                           Peering__MovePart__Kind kind, const char *reason)
{
    Peering__MovePart part = PEERING__MOVE_PART__INIT;

    part.kind = kind;
    part.user = UNCONST(user);
    part.reason = UNCONST(reason);
    part.move_id = move_id;
    (void)apply_outbox_add(a, peer, &part);
}

void apply_move_row_renamed(struct apply *a, struct span from, struct span to)
{
    const Store__PeerMoveRow *row = apply_move_row_get(a, from);

    if (!row || !row->is_incoming || row->state != APPLY_MOVE_ROW_STATE(DONE) ||
        apply_move_row_get(a, to))
        return;
    apply_move_row_put(a, to, row);
}

/* Messages that were copied already would outlast the erasure. A gap in the numbers ends the
 * move. */
void apply_move_row_erased(struct apply *a, struct span user)
{
    read_peer_key(&a->key, KEYSPACE_PEER_PENDING_MOVE, 0, SPAN_NONE);
    const size_t offset = a->key.size + sizeof(uint64_t);
    const struct apply_list rows = apply_list_prefix(a, KEYSPACE_MENTIONS, SIZE_MAX);

    for (size_t i = 0; i < rows.count; i++) {
        const struct span moving = span_text(rows.rows[i].key.ptr + offset);
        /* NOLINTNEXTLINE(readability-suspicious-call-argument): the moving user's archive */
        keyspace_mention(&a->key, a->group, user, KEYSPACE_MENTION_ARCHIVE, moving);
        Store__PeerMoveRow *row =
            apply_has(a, KEYSPACE_MENTIONS) ? apply_move_row_get(a, moving) : NULL;
        if (!row || row->state != APPLY_MOVE_ROW_STATE(COPYING) || !row->move_id)
            continue;
        row->number++;
        apply_move_row_put(a, moving, row);
    }
}

/* An account without IM takes along the messages that have come so far. The gap in the numbers
 * ends the move. */
void apply_move_row_account_removed(struct apply *a, struct span user)
{
    Store__PeerMoveRow *row = apply_move_row_get(a, user);

    if (!row || row->state != APPLY_MOVE_ROW_STATE(INCOMING) || !row->move_id)
        return;
    row->number++;
    apply_move_row_put(a, user, row);
}

void apply_move_row_await(struct apply *a, Store__PeerMoveRow *row)
{
    const Store__PeerQueueRow *queue = apply_outbox_queue(a, row->peer_id);

    if (queue && row->started_us)
        row->position = queue->last;
}

Store__ObjectRow *apply_move_row_entry(struct apply *a, const char *user)
{
    read_object_key_begin(&a->key, a->group, KEYSPACE_OBJECT_ROW);
    read_object_key_add(&a->key, READ_OBJECT_USER, span_text(user));
    return APPLY_GET(a, KEYSPACE_MENTIONS, store__object_row);
}
