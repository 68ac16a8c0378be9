/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/sync/suspension.h"

#include "node/im/core/actor_msg.h"
#include "node/im/core/im_commit.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/core/user.h"
#include "node/im/presence/availability.h"
#include "node/im/room/room_status.h"
#include "node/im/session/takeover_check.h"
#include "replication/raft/command.h"
#include "replication/read/read.h"

enum { SUSPENSION_ENDED_MAX = 256 };

/* The payload of directed presence is not kept, so it returns without one. */
static void suspension_send_directed(struct user *u, const struct live_session *l)
{
    struct presence fields = {.kind =
                                  l->is_suspended ? PRESENCE_UNAVAILABLE : PRESENCE_AVAILABLE,
                              .from = span_text(l->address)};
    for (size_t position = 0; hashmap_next(&l->directed, &position, &fields.to, NULL);) {
        const bool has_broadcast =
            l->shown && user_has_subscriber(u, address_bare_of(fields.to));
        if (has_broadcast || !im_is_local(u->worker->im, fields.to) ||
            user_hides_from(u, l, fields.to, !l->is_suspended))
            continue;
        struct actor_msg *msg = actor_msg_new(ACTOR_MSG_PRESENCE);
        actor_msg_add_user(msg, address_bare_of(fields.to));
        msg->presence = presence_new(&fields);
        msg->is_directed = true;
        actor_msg_send(u->worker, msg);
    }
}

void suspension_set(struct user *u, struct live_session *l, bool is_suspended)
{
    if (l->is_suspended == is_suspended)
        return;
    availability_suspend(u, l, is_suspended);
    if (!l->is_hidden)
        suspension_send_directed(u, l);
    room_status_set_absent(u, l, is_suspended);
}

/* The end of a former session could delete a temporary room that the user is about to join. */
static bool suspension_is_rejoining(const struct user *u)
{
    for (const struct session *s = u->sessions; s; s = s->next)
        if (s->inbound.aside_count)
            return true;
    return false;
}

/* <enable/> goes to the log at once, but to the mirrors only with the session's next update. */
static bool suspension_is_resumable(const struct im_worker *w, const struct live_session *l)
{
    READ_OWNED Store__SessionRow *row = NULL;
    return l->has_marks ||
           (read_session(im_view(w->im), span_of(l->id, SESSION_ID_SIZE), &row) == 1 &&
            row->is_resumable);
}

/* Proposes the session's end if its process is gone and no node will resume it. */
static bool suspension_end(struct im_worker *w, const struct live_session *l, bool is_expired)
{
    READ_OWNED Store__NodeRow *node = NULL;
    READ_OWNED Store__SessionRow *row = NULL;
    Store__SessionEnd end = STORE__SESSION_END__INIT;
    if (read_node(im_view(w->im), l->node_id, &node) < 1 ||
        (node->epoch <= l->node_epoch && !node->is_removed) ||
        read_session(im_view(w->im), span_of(l->id, SESSION_ID_SIZE), &row) < 1 ||
        row->epoch != l->epoch)
        return false;
    if (row->is_resumable && !is_expired && !takeover_check_is_count_lost(w, row, l))
        return false;
    end.session_id = row->session_id;
    end.epoch = row->epoch;
    im_commit(w, STORE_COMMAND(SESSION_END, session_end, &end), NULL, NULL);
    return true;
}

void suspension_sweep(struct im_worker *w, struct live_session *l, size_t *ended_count)
{
    struct user *u = user_find(w, l->bare);
    if (im_worker_has_peer(w, l->node_id, l->node_epoch)) {
        suspension_set(u, l, false);
        return;
    }
    const uint64_t lost_ms = im_worker_peer_lost_ms(w, l->node_id, l->node_epoch);
    const uint64_t away_ms = lost_ms ? im_worker_now_ms(w) - lost_ms : 0;
    const bool is_expired = away_ms > w->settings.resume_window_ms;
    if (away_ms < SUSPENSION_AFTER_MS &&
        !(is_expired && (w->degraded.is_total || l->is_suspended)))
        return;
    if (!l->is_suspended &&
        (!l->epoch || w->degraded.is_lasting || !suspension_is_resumable(w, l)))
        suspension_set(u, l, true);
    /* A node does not know when its own former incarnation ended. */
    if (!w->degraded.is_on && l->node_id != w->im->config.node_id &&
        *ended_count < SUSPENSION_ENDED_MAX && !suspension_is_rejoining(u))
        *ended_count += suspension_end(w, l, is_expired && l->is_suspended);
}
