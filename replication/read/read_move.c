/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/read/read_move.h"

#include "base/util/cleanup.h"
#include "replication/read/read.h"
#include "replication/state/keyspace.h"
#include "replication/state/statedb_scan.h"

static void moves_scan(const struct statedb_view *view, enum read_peer_tag tag, uint64_t peer,
                       struct span after, read_move_fn each, void *arg)
{
    CLEANUP(strbuf_done) struct strbuf from = {0}, upper = {0};
    CLEANUP(arena_done) struct arena arena = {0};
    struct statedb_scan *scan = NULL;
    struct span key, value;

    read_peer_key(&upper, tag, peer, SPAN_NONE);
    const size_t offset = upper.size;
    keyspace_after_prefix(&upper);
    read_peer_key(&from, tag, peer, after);
    strbuf_add_byte(&from, '\0');
    (void)statedb_scan_open(view, KEYSPACE_MENTIONS, strbuf_span(&from), strbuf_span(&upper),
                            false, &scan);
    while (scan && statedb_scan_next(scan, &key, &value)) {
        const struct span user = span_from(span_first(key, key.size - 1), offset);
        arena_reset(&arena);
        const Store__PeerMoveRow *row = read_peer_move(view, user, &arena);
        if (row && !each(user, row, arg))
            break;
    }
    (void)statedb_scan_close(scan);
}

void read_move_all(const struct statedb_view *view, struct span after, read_move_fn each,
                   void *arg)
{
    moves_scan(view, READ_PEER_MOVE, 0, after, each, arg);
}

void read_move_pending(const struct statedb_view *view, uint64_t peer, struct span after,
                       read_move_fn each, void *arg)
{
    moves_scan(view, READ_PEER_PENDING_MOVE, peer, after, each, arg);
}

static const char *moves_awaited(const Store__PeerMoveRow *row)
{
    switch (row->state) {
    case STORE__PEER_MOVE_ROW__STATE__OFFERED:
        return "to accept the user";
    case STORE__PEER_MOVE_ROW__STATE__COPYING:
        return "to store the user's messages";
    case STORE__PEER_MOVE_ROW__STATE__SENT:
        return "to confirm that it has the account";
    case STORE__PEER_MOVE_ROW__STATE__INCOMING:
        return "to send the user's data";
    default:
        return NULL;
    }
}

bool read_move_is_pending(const Store__PeerMoveRow *row)
{
    return moves_awaited(row) != NULL;
}

bool read_move_is_lost(const struct statedb_view *view, struct span user,
                       const Store__PeerMoveRow *row)
{
    Store__UserRow *account = NULL;

    if (row->state != STORE__PEER_MOVE_ROW__STATE__LOST || read_peer_home(view, user))
        return false;
    const bool is_here = read_user(view, user, &account) == 1 && !account->is_im_disabled;
    store__user_row__free_unpacked(account, NULL);
    return !is_here;
}

uint64_t read_move_destination(const struct statedb_view *view, struct span user,
                               struct arena *arena)
{
    const Store__PeerMoveRow *row = read_peer_move(view, user, arena);
    return row && row->account && read_peer_home(view, user) == row->peer_id ? row->peer_id : 0;
}

char *read_move_waits_for(const struct statedb_view *view, const Store__PeerMoveRow *row,
                          struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    const Store__PeerRow *peer = read_peer(view, row->peer_id, arena);

    if (peer && moves_awaited(row))
        strbuf_printf(&text, "peer %s %s%s%s", peer->name, moves_awaited(row),
                      peer->error[0] ? "; the link is down: " : "", peer->error);
    return arena_text(arena, strbuf_span(&text));
}
