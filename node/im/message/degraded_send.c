/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/message/degraded_send.h"

#include "base/util/err.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/core/user.h"
#include "node/im/message/delivery.h"
#include "node/im/spool/spool.h"
#include "node/im/spool/spool_send.h"
#include "node/im/stream/pending_op.h"
#include "node/im/stream/session_input.h"
#include "node/im/stream/session_output.h"
#include "replication/replica.h"

enum { DEGRADED_SEND_AGAIN_MS = 1000 };

/* The log will refuse the others. */
static bool degraded_send_may_send(const struct pending_op *work)
{
    const struct session *s = work->session;
    return im_is_local(s->worker->im, work->target) && span_is_none(work->packet->room) &&
           !user_blocks(s->user, work->packet->to) &&
           !span_equal(work->target, s->live.bare); /* notes to oneself can wait */
}

static void degraded_send_send(struct pending_op *work)
{
    struct session *s = work->session;
    struct actor_msg *note = actor_msg_new(ACTOR_MSG_PACKET);
    const struct pending_op *former = work->previous;
    while (former && !(former->packet && span_equal(former->target, work->target)))
        former = former->previous;
    actor_msg_add_user(note, work->target);
    note->packet = packet_new(work->packet);
    note->packet->former_n = former ? former->n : 0;
    note->packet->bound_index = s->live.epoch ? s->live.bound_index : 0;
    note->after_index = s->live.last_put;
    actor_msg_send(s->worker, note);
}

static void degraded_send_early_copies(struct session *s)
{
    const uint64_t now_ms = im_worker_now_ms(s->worker);
    for (struct pending_op *work = s->works; work; work = work->next) {
        if (!work->packet || work->is_early_taken || work->is_spooling ||
            now_ms < work->early_ms || !degraded_send_may_send(work))
            continue;
        work->early_ms =
            now_ms + DEGRADED_SEND_AGAIN_MS; /* nobody may have been there to take it */
        degraded_send_send(work);
    }
}

/* ---- To the spool ----------------------------------------------------------------------- */

static bool degraded_send_is_spoolable(const struct pending_op *work)
{
    return work->packet && span_is_none(work->packet->room);
}

bool degraded_send_is_acknowledged(const struct session *s)
{
    const struct im_worker *w = s->worker;
    return w->has_spool && w->outage.is_on && (w->outage.is_total || s->live.epoch == 0);
}

/* Completes a work that will not be proposed, or whose proposal nobody waits for any more. */
static void degraded_send_complete(struct pending_op *work)
{
    struct session *s = work->session;
    const uint64_t n = work->n;
    inbound_seq_finish(&s->inbound, n);
    session_input_settle(work);
}

static void degraded_send_bounce(struct pending_op *work, const char *reason)
{
    struct session *s = work->session;
    if (work->packet->kind != PACKET_FAULT) /* nothing answers an error */
        session_output_bounce(s, work->packet, reason, 0);
    inbound_seq_note_refusal(&s->inbound, work->n);
}

static void degraded_send_spooled(void *arg, const char *refusal, uint64_t sequence)
{
    struct pending_op *work = arg;
    struct session *s = work->session;

    if (refusal)
        degraded_send_bounce(work, refusal);
    if (sequence)
        s->spool_sequence = sequence;
    if (sequence && !span_equal(work->target, s->live.bare)) {
        struct packet *carbon = packet_new(work->packet);
        carbon->n = 0; /* not an early copy: no stored carbon follows */
        delivery_carbons(s->user, session_info_id(s), carbon);
        packet_unref(carbon);
    }
    degraded_send_complete(work);
    session_input_go_on(s);
}

static void degraded_send_spool(struct pending_op *work)
{
    struct session *s = work->session;
    const bool may_move = s->is_resumable && !s->worker->outage.is_total;
    const struct spool_send_options options = {
        .session_epoch = may_move ? s->live.epoch : 0,
        .was_proposed = work->epoch != 0,
        .may_be_resent = s->may_resend && s->outbound.has_acks &&
                         im_worker_now_ms(s->worker) - s->front_ms < DEGRADED_SEND_RESEND_MS};
    const char *refusal = spool_send_refusal(s->worker, work->packet);

    if (refusal) {
        degraded_send_bounce(work, refusal);
        degraded_send_complete(work);
        return;
    }
    work->is_spooling = true;
    spool_send_message(s->worker, work->packet, options, degraded_send_spooled, work);
}

bool degraded_send_awaits_commit(const struct session *s)
{
    const struct im_worker *w = s->worker;
    struct replica_status status;

    if (s->spool_sequence == 0 || !s->is_resumable || s->safe_local > s->safe_stored ||
        s->spool_sequence <= spool_committed(w->im->config.spool))
        return false;
    replica_status(im_replica(w->im), &status);
    return !status.is_needed;
}

bool degraded_send_holds(const struct pending_op *work)
{
    const struct session *s = work->session;
    const struct spool *spool = s->worker->im->config.spool;

    if (!spool || !degraded_send_is_spoolable(work))
        return degraded_send_awaits_commit(s);
    for (const struct pending_op *at = s->works; at != work; at = at->next)
        if (at->is_spooling)
            return true;
    return s->spool_sequence > spool_committed(spool);
}

/* ---- Refusals --------------------------------------------------------------------------- */

/* A proposal in flight may still be committed, so its error is a timeout. */
static void degraded_send_refuse(struct pending_op *work)
{
    if (work->packet) {
        degraded_send_bounce(work,
                             work->is_flying ? "remote-server-timeout" : "resource-constraint");
    } else {
        inbound_seq_note_refusal(&work->session->inbound, work->n);
        session_input_refuse(work, work->is_flying ? ERR_UNKNOWN : ERR_NOT_LEADER);
    }
    degraded_send_complete(work);
}

/* Whether this message or an earlier one of its session has an unanswered proposal. */
static bool degraded_send_is_in_flight(const struct pending_op *work)
{
    for (; work; work = work->previous)
        if (work->is_flying && !work->is_withdrawn && degraded_send_is_spoolable(work))
            return true;
    return false;
}

static bool degraded_send_must_divert(const struct pending_op *work, bool is_spool_required)
{
    const struct im_worker *w = work->session->worker;

    if (work->is_withdrawn || (!work->packet && !work->command))
        return false;
    if (degraded_send_is_spoolable(work))
        return is_spool_required && (w->outage.is_on || !degraded_send_is_in_flight(work));
    if (work->is_flying)
        return w->has_spool && w->outage.is_lasting;
    return w->outage.is_on && (work->packet || !pending_op_waits(work));
}

void degraded_send_divert(struct session *s)
{
    const struct im_worker *w = s->worker;
    /* The log takes nothing from a provisional session, and its claim may never be made. */
    const bool is_spool_required =
        spool_send_is_required(w) || (w->has_spool && s->live.epoch == 0);

    if ((!is_spool_required && !w->outage.is_on) || s->is_diverting || s->is_fenced ||
        s->is_dropped)
        return;
    s->is_diverting = true;
    /* Completing a work may free others, so the search starts anew each time. */
    for (struct pending_op *work = s->works; work;) {
        if (!degraded_send_must_divert(work, is_spool_required)) {
            work = work->next;
            continue;
        }
        work->is_withdrawn = true;
        inbound_seq_withdraw(&s->inbound, work->n);
        if (degraded_send_is_spoolable(work))
            degraded_send_spool(work);
        else
            degraded_send_refuse(work);
        work = s->works;
    }
    s->is_diverting = false;
}

void degraded_send_session(struct session *s)
{
    const struct im_worker *w = s->worker;

    if (!w->has_spool)
        degraded_send_early_copies(s);
    degraded_send_divert(s);
    if (w->has_spool && w->outage.is_lasting && outbound_queue_waive_marks(&s->outbound))
        session_output_pump(s);
    session_input_moved(s);
}

void degraded_send_taken(struct session *s, uint64_t n, const struct sendmarks_mark *by)
{
    struct pending_op *work = s->works;
    while (work && !(work->packet && work->n == n))
        work = work->next;
    if (!work)
        return;
    work->is_early_taken = true;
    if (by->seq && work->taker_count < PENDING_OP_TAKERS_MAX)
        work->takers[work->taker_count++] = *by;
}
