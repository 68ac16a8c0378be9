/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/read/read_move.h"

#include "base/util/cleanup.h"
#include "replication/read/read.h"
#include "replication/read/read_identity.h"
#include "replication/state/keyspace.h"
#include "replication/state/statedb.h"
#include "replication/state/statedb_scan.h"

static void moves_scan(const struct statedb_view *view, enum keyspace_peer tag, uint64_t peer,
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
    moves_scan(view, KEYSPACE_PEER_MOVE, 0, after, each, arg);
}

void read_move_pending(const struct statedb_view *view, uint64_t peer, struct span after,
                       read_move_fn each, void *arg)
{
    moves_scan(view, KEYSPACE_PEER_PENDING_MOVE, peer, after, each, arg);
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

char *read_move_find_account(const struct statedb_view *view, uint64_t peer, const char *id,
                             struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf key = {0}, value = {0};

    read_peer_key(&key, KEYSPACE_PEER_ACCOUNT, peer, span_text(id));
    return statedb_get(view, KEYSPACE_MENTIONS, strbuf_span(&key), &value) == 1
               ? arena_text(arena, strbuf_span(&value))
               : NULL;
}

/* If the peer has or had an earlier release, the address must do in place of the ID. */
static bool moves_has_home(const struct statedb_view *view, struct span user,
                           const Store__PeerMoveRow *row, struct arena *arena)
{
    const char *id = row->account_id;
    const struct read_peer_list peers = read_peer_all(view, arena);
    const uint64_t home = read_peer_home(view, user);
    char *address = arena_text(arena, user);
    READ_OWNED Store__UserRow *account = NULL;

    for (size_t i = 0; i < peers.count; i++)
        if (read_move_find_account(view, peers.rows[i]->id, id, arena) ||
            (peers.rows[i]->id == home &&
             (!row->move_id || !read_peer_is_current(peers.rows[i]))))
            return true;
    return read_identity_follow(view, id, arena, &address) == 1 &&
           read_user(view, span_text(address), &account) == 1 && !account->is_im_disabled;
}

bool read_move_is_lost(const struct statedb_view *view, struct span user,
                       const Store__PeerMoveRow *row)
{
    CLEANUP(arena_done) struct arena arena = {0};

    if (!row->account || read_move_is_pending(row) ||
        read_move_find_account(view, row->peer_id, row->account_id, &arena))
        return false;
    const Store__PeerRow *peer = read_peer(view, row->peer_id, &arena);
    return peer && !peer->is_removing &&
           (row->state == STORE__PEER_MOVE_ROW__STATE__LOST ||
            !read_peer_is_syncing(view, peer)) &&
           !moves_has_home(view, user, row, &arena);
}

bool read_move_is_sent(const struct statedb_view *view, struct span user)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const Store__PeerMoveRow *row = read_peer_move(view, user, &arena);

    return row && row->account && row->state == STORE__PEER_MOVE_ROW__STATE__SENT;
}

uint64_t read_move_destination(const struct statedb_view *view, struct span user,
                               struct arena *arena)
{
    const Store__PeerMoveRow *row = read_peer_move(view, user, arena);
    return row && row->account && row->state != STORE__PEER_MOVE_ROW__STATE__LOST &&
                   read_peer_home(view, user) == row->peer_id
               ? row->peer_id
               : 0;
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
