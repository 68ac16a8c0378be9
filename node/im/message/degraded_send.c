/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/message/degraded_send.h"

#include <string.h>

#include "base/util/err.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/core/user.h"
#include "node/im/message/delivery.h"
#include "node/im/message/inbox.h"
#include "node/im/message/set_aside.h"
#include "node/im/session/session_teardown.h"
#include "node/im/spool/spool.h"
#include "node/im/spool/spool_send.h"
#include "node/im/stream/pending_op.h"
#include "node/im/stream/session_input.h"
#include "node/im/stream/session_output.h"
#include "replication/read/read_compliance.h"
#include "replication/read/read_spool.h"
#include "replication/replica.h"

/* ---- Spooling --------------------------------------------------------------------------- */

bool degraded_send_spools_transient(const struct im_worker *w, const struct packet *p)
{
    return w->degraded.is_on && span_is_none(p->room) &&
           read_compliance_is_content(packet_stored_kind(p)) &&
           read_compliance_is_on(im_view(w->im)) && w->has_spool;
}

static bool degraded_send_is_spoolable(const struct pending_op *op)
{
    return op->packet && span_is_none(op->packet->room) &&
           (!pending_op_is_transient(op) || op->session->worker->has_spool);
}

bool degraded_send_is_acknowledged(const struct session *s)
{
    const struct im_worker *w = s->worker;
    return w->has_spool && w->degraded.is_on && (w->degraded.is_total || s->live.epoch == 0);
}

/* Completes an operation that will not be proposed, or whose proposal is no longer awaited. */
static void degraded_send_complete(struct pending_op *op)
{
    struct session *s = op->session;
    const uint64_t n = op->n;
    inbound_seq_finish(&s->inbound, n);
    session_input_settle(op);
}

static void degraded_send_bounce(struct pending_op *op, const char *reason)
{
    struct session *s = op->session;
    pending_op_will_refuse(op);
    inbound_seq_refused(&s->inbound, op->n);
    if (op->packet->kind != PACKET_ERROR) /* never reply to an error */
        session_output_refusal(s, op->packet, reason, op->n);
}

static void degraded_send_spooled(void *arg, const char *refusal, uint64_t sequence)
{
    struct pending_op *op = arg;
    struct session *s = op->session;

    if (refusal)
        degraded_send_bounce(op, refusal);
    if (sequence)
        s->spool_sequence = sequence;
    if (pending_op_is_transient(op)) {
        op->is_recorded = !refusal;
    } else if (sequence && !span_equal(op->target, s->live.bare)) {
        struct packet *carbon = packet_new(op->packet);
        carbon->n = 0; /* not an early copy: no stored carbon follows */
        delivery_carbons(s->user, session_info_id(s), carbon);
        packet_unref(carbon);
    }
    degraded_send_complete(op);
    session_input_continue(s);
}

/* Whether the session has just begun after a resumption that this node or the store refused. */
static bool degraded_send_may_be_resent(const struct session *s)
{
    const struct im_worker *w = s->worker;

    if (!s->outbound.has_acks ||
        im_worker_now_ms(w) - s->attached_ms >= DEGRADED_SEND_RESEND_MS)
        return false;
    if (s->may_resend)
        return true;
    const uint64_t refused_us = read_spool_refused_us(im_view(w->im), s->live.bare);
    return refused_us &&
           s->live.bound_us < refused_us + (uint64_t)DEGRADED_SEND_RESEND_MS * 1000;
}

/* Whether an earlier stanza awaits the log or another node. A resumption's h can then be below
 * this message, and the client resends it. */
static bool degraded_send_may_be_uncounted(const struct pending_op *op)
{
    const struct session *s = op->session;

    for (const struct pending_op *at = TAILQ_FIRST(&s->ops); at != op;
         at = TAILQ_NEXT(at, entry))
        if (!at->is_withdrawn && !at->is_set_aside)
            return true;
    return false;
}

static void degraded_send_spool(struct pending_op *op)
{
    struct session *s = op->session;
    const bool may_move = s->is_resumable && !s->worker->degraded.is_total;
    /* Also in a pair, a client that has left may have a claim in flight at the other node. */
    const bool may_be_claimed =
        may_move || (s->is_resumable && (!s->frontend || degraded_send_may_be_uncounted(op)));
    const char *refusal = spool_send_refusal(s->worker, op->packet);
    const struct spool_send_options options = {
        .session_epoch = may_be_claimed ? s->live.epoch : 0,
        .was_proposed = op->epoch != 0,
        .has_no_copy = refusal && op->epoch != 0 && !pending_op_is_transient(op),
        .may_be_resent = !pending_op_is_transient(op) && degraded_send_may_be_resent(s)};

    /* An unanswered proposal may still be committed, so only the store can refuse it. */
    if (refusal && !options.has_no_copy &&
        !(pending_op_is_transient(op) &&
          im_realm(s->worker->im, op->packet->to) == ROUTING_ELSEWHERE)) {
        degraded_send_bounce(op, refusal);
        degraded_send_complete(op);
        return;
    }
    if (!may_move)
        s->live.local_n = MAX(s->live.local_n, op->n);
    op->is_spooling = true;
    struct packet spooled = *op->packet; /* a transient one has no identity yet */
    memcpy(spooled.sender_id, s->live.id, PACKET_SENDER_SIZE);
    spooled.n = op->n;
    spool_send_message(s->worker, &spooled, options, degraded_send_spooled, op);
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

bool degraded_send_has_pending(struct im_worker *w, struct span user)
{
    const struct spool *spool = w->im->config.spool;
    const struct user *u = user_find(w, user);

    for (const struct session *s = u ? u->sessions : NULL; s; s = s->next)
        if (s->is_resumable && s->outbound.has_acks &&
            s->live.local_n > MAX(s->safe_applied, s->live.safe))
            return true;
    return w->degraded.is_on || (spool && spool_is_catching_up(spool));
}

bool degraded_send_holds(const struct pending_op *op)
{
    const struct session *s = op->session;
    const struct spool *spool = s->worker->im->config.spool;

    if (!spool || !degraded_send_is_spoolable(op))
        return degraded_send_awaits_commit(s);
    for (const struct pending_op *at = TAILQ_FIRST(&s->ops); at != op;
         at = TAILQ_NEXT(at, entry))
        if (at->is_spooling)
            return true;
    return s->spool_sequence > spool_committed(spool);
}

/* ---- Refusals --------------------------------------------------------------------------- */

/* A proposal in flight may still be committed, so its error is a timeout. */
static void degraded_send_refuse(struct pending_op *op)
{
    if (op->packet) {
        degraded_send_bounce(op,
                             op->is_proposed ? "remote-server-timeout" : "resource-constraint");
    } else {
        session_input_refuse(op, op->is_proposed ? ERR_UNKNOWN : ERR_NOT_LEADER);
    }
    degraded_send_complete(op);
}

/* Whether this message or an earlier one of its session has an unanswered proposal. */
static bool degraded_send_is_in_flight(const struct pending_op *op)
{
    for (; op; op = TAILQ_BEFORE(&op->session->ops, op, entry))
        if (op->is_proposed && !op->is_withdrawn && degraded_send_is_spoolable(op))
            return true;
    return false;
}

static bool degraded_send_must_divert(const struct pending_op *op, bool is_spool_required)
{
    const struct im_worker *w = op->session->worker;

    if (op->is_withdrawn || !pending_op_is_durable(op) || pending_op_room(op))
        return false;
    if (degraded_send_is_spoolable(op))
        return is_spool_required && (w->degraded.is_on || !degraded_send_is_in_flight(op));
    if (op->is_proposed)
        return w->has_spool && w->degraded.is_lasting;
    return w->degraded.is_on;
}

void degraded_send_divert(struct session *s)
{
    const struct im_worker *w = s->worker;
    /* The log accepts no commands from a provisional session, and its claim may never
     * commit. A worker that stops does not wait until earlier messages have left the spool. */
    const bool is_spool_required = spool_send_is_required(w) ||
                                   (w->has_spool && s->live.epoch == 0) ||
                                   (w->is_closing && s->spool_sequence &&
                                    s->spool_sequence > spool_committed(w->im->config.spool));

    if ((!is_spool_required && !w->degraded.is_on) || s->is_diverting || s->is_fenced ||
        s->is_dropped)
        return;
    s->is_diverting = true;
    if (w->degraded.is_on)
        set_aside_session(s);
    /* Completing an operation may free others, so the search restarts each time. */
    for (struct pending_op *op = TAILQ_FIRST(&s->ops); op;) {
        /* Once a later message is spooled, a refused one that is resent counts as a duplicate.
         * So it waits until the client has confirmed the error, or is refused too if the
         * session would stop reading and miss the confirmation. */
        const bool is_behind =
            degraded_send_is_spoolable(op) && inbound_seq_follows_refusal(&s->inbound, op->n);
        if (!degraded_send_must_divert(op, is_spool_required) ||
            (is_behind && !inbound_seq_is_half_full(&s->inbound))) {
            op = TAILQ_NEXT(op, entry);
            continue;
        }
        op->is_withdrawn = true;
        inbound_seq_withdraw(&s->inbound, op->n);
        if (degraded_send_is_spoolable(op) && !is_behind)
            degraded_send_spool(op);
        else
            degraded_send_refuse(op);
        op = TAILQ_FIRST(&s->ops);
    }
    s->is_diverting = false;
}

void degraded_send_session(struct session *s)
{
    const struct im_worker *w = s->worker;

    if (!send_marks_degrade(s) && s->frontend)
        session_teardown_disconnect(s);
    if (s->live.epoch == 0 && !s->is_ending && !s->flushed_to &&
        live_session_takes_messages(&s->live))
        inbox_flush(s);
    degraded_send_divert(s);
    if (w->has_spool && w->degraded.is_lasting && outbound_queue_waive_marks(&s->outbound))
        session_output_pump(s);
    session_input_moved(s);
}
