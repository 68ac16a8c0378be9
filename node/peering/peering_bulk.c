/* SPDX-License-Identifier: Apache-2.0 */
#include "node/peering/peering_bulk.h"

#include "base/event/loop.h"
#include "node/im/core/im.h"
#include "replication/read/read_move.h"
#include "replication/read/read_peer.h"
#include "replication/read/read_upload.h"

enum { BULK_REPEAT_MS = 10000, BULK_IDLE_MS = 50 };

struct bulk_choice {
    struct peering_bulk *bulk;
    const struct statedb_view *view;
    const Store__PeerRow *peer;
    const Store__PeerQueueRow *queue;
    struct span domain; /* the default one */
    uint64_t now_ms;
    struct arena *arena;
    Store__PeerChange *change;
};

static bool bulk_next_scan(struct bulk_choice *c)
{
    c->change->step = STORE__PEER_CHANGE__STEP__SCAN;
    return read_peer_can_scan(c->view, c->peer);
}

static bool bulk_next_erasure(struct bulk_choice *c)
{
    c->change->step = STORE__PEER_CHANGE__STEP__SCAN;
    c->change->is_erasure_scan = true;
    return read_peer_has_features(c->peer) &&
           (read_peer_serves(c->peer, c->domain) || read_peer_has_private_files(c->peer)) &&
           read_peer_comparison(c->view, c->peer->id, c->arena)->erased !=
               read_upload_erasure(c->view);
}

/* A restore of the peer may have lost a part that it had acknowledged, or the whole move. */
static bool bulk_consider_move(struct span user, const Store__PeerMoveRow *row, void *arg)
{
    const struct bulk_choice *c = arg;
    const bool is_repeated =
        c->bulk->is_repeating && row->move_id && row->position <= c->queue->trimmed;

    if (row->position && !is_repeated)
        return true;
    c->change->name = arena_text(c->arena, user);
    return false;
}

static bool bulk_next_move(struct bulk_choice *c)
{
    struct peering_bulk *b = c->bulk;

    if (c->now_ms < b->moves_resume_ms)
        return false;
    if (b->keeps_turn)
        c->change->name = arena_text(c->arena, strbuf_span(&b->user));
    else if (b->user.size > 0)
        read_move_pending(c->view, c->peer->id, strbuf_span(&b->user), bulk_consider_move, c);
    b->keeps_turn = false;
    if (!c->change->name[0]) {
        b->is_repeating = c->now_ms >= b->repeat_ms && !c->peer->silence;
        b->repeat_ms = b->is_repeating ? c->now_ms + BULK_REPEAT_MS : b->repeat_ms;
        read_move_pending(c->view, c->peer->id, SPAN(""), bulk_consider_move, c);
    }
    strbuf_clear(&b->user);
    strbuf_add_text(&b->user, c->change->name);
    c->change->step = STORE__PEER_CHANGE__STEP__MOVE;
    c->change->move_action = STORE__PEER_CHANGE__MOVE_ACTION__CONTINUE;
    if (b->user.size == 0)
        b->moves_resume_ms = c->now_ms + BULK_IDLE_MS;
    return b->user.size > 0;
}

/* Each returns whether it has a step. */
static bool (*const bulk_sources[])(struct bulk_choice *c) = {
    bulk_next_scan,
    bulk_next_move,
    bulk_next_erasure,
};

bool peering_bulk_next(struct peering_bulk *b, const struct peering_context *context,
                       uint64_t peer, struct arena *arena, Store__PeerChange *change)
{
    struct bulk_choice c = {.bulk = b,
                            .view = context->view,
                            .peer = read_peer(context->view, peer, arena),
                            .queue = read_peer_queue(context->view, peer, arena),
                            .domain = im_domain(context->im),
                            .now_ms = loop_now_ms(context->loop),
                            .arena = arena,
                            .change = change};

    for (size_t i = 0; c.peer && c.queue && i < COUNT_OF(bulk_sources); i++) {
        store__peer_change__init(change);
        if (bulk_sources[b->turn++ % COUNT_OF(bulk_sources)](&c)) {
            b->is_move_step = change->step == STORE__PEER_CHANGE__STEP__MOVE;
            return true;
        }
    }
    return false;
}

void peering_bulk_stepped(struct peering_bulk *b, const Store__Result *result, uint64_t now_ms)
{
    if (!b->is_move_step || result->number == 0)
        return;
    b->moves_resume_ms = now_ms + result->number;
    b->keeps_turn = true;
}

void peering_bulk_done(struct peering_bulk *b)
{
    strbuf_done(&b->user);
}
