/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/session/resumption.h"

#include <stdlib.h>
#include <string.h>

#include "base/event/loop.h"
#include "base/sys/faults.h"
#include "base/sys/log.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/core/user.h"
#include "node/im/message/degraded_send.h"
#include "node/im/message/set_aside.h"
#include "node/im/session/binding.h"
#include "node/im/session/claim.h"
#include "node/im/session/session_teardown.h"
#include "node/im/session/takeover.h"
#include "node/im/session/takeover_check.h"
#include "node/im/spool/spool_backlog.h"
#include "node/im/stream/session_input.h"
#include "node/im/stream/session_output.h"
#include "node/im/sync/live_send.h"
#include "node/im/sync/session_mirror.h"
#include "replication/raft/command.h"
#include "replication/read/read.h"
#include "replication/replica.h"

enum {
    LOOK_MS = 50,
    LOOKS_MAX = 40, /* for 2 s */
    READS_MAX = 40, /* refused linearizable reads, also LOOK_MS apart */
    ASKS_MAX = 40,  /* questions to the other node of a pair, likewise */
};

/* ---- Resuming a local session ----------------------------------------------------------- */

/* Whether the claim that produced this row repeats the h of the previous claim. */
static bool resumption_may_be_abandoned(const Store__SessionRow *row)
{
    return row->n_former_claim_h > 0 && row->former_claim_h[0] == row->claim_h;
}

static void resumption_thaw(struct session *s)
{
    s->awaits_ack = false;
    outbound_queue_thaw(&s->outbound);
    session_output_pump(s);
    spool_backlog_flush(s->worker, s->live.bare);
}

void resumption_acked(struct session *s)
{
    if (s->awaits_ack)
        resumption_thaw(s);
}

static void resumption_complete(struct session *s)
{
    struct session_request *r = s->resume;
    s->resume = NULL;
    s->live.is_attaching = false;
    if (r->is_cancelled) {
        live_send_update(s, 0, NULL); /* this node owns the session anyway */
        session_teardown_wait(s);
        claim_free(r);
        return;
    }
    wheel_cancel(loop_wheel(s->worker->loop), &s->timer);
    scheduler_cancel(s->worker, &s->expiry);
    s->frontend = r->frontend;
    s->attached_ms = im_worker_now_ms(s->worker);
    s->arg = r->arg;
    s->live.has_client = true;
    live_send_update(s, 0, NULL);
    im_worker_count(s->worker, IM_GAUGE_DETACHED, -1);
    s->is_window_closed = false;
    s->safe_reported = session_info_safe(s);
    outbound_queue_set_active(&s->outbound, true); /* XEP-0352: not restored */
    claim_answer_resume(r, SESSION_RESUMED, s, s->safe_reported);
    if (s->frontend && s->frontend->request_ack && s->awaits_ack)
        s->frontend->request_ack(s->arg);
    else if (s->frontend)
        resumption_thaw(s);
}

/* The client lacks the error of a refused message, so h must stay below that message. As in a
 * takeover, the input after the safe count is discarded, and the client resends it. */
static void resumption_rewind(struct session *s)
{
    READ_OWNED Store__SessionRow *row = NULL;
    session_input_drop(s);
    if (!TAILQ_EMPTY(&s->ops)) /* in flight */
        return;
    if (read_session(im_view(s->worker->im), session_info_id(s), &row) < 1) {
        session_teardown_fence(s);
        return;
    }
    const uint64_t safe = MAX(s->inbound.safe, MAX(s->safe_local, row->safe));
    inbound_seq_done(&s->inbound);
    inbound_seq_restore(&s->inbound, safe, row->durable_n);
    outbound_queue_drop_refusals(&s->outbound, safe);
    s->is_dropped = false;
    s->safe_wanted = safe;
    progress_safe_moved(s);
}

void resumption_continue(struct session *s)
{
    if (!s->is_dropped && set_aside_has_acknowledged(s))
        return; /* the client will not resend those, so a rewind must not drop them */
    if (s->is_dropped || inbound_seq_awaits_confirmation(&s->inbound))
        resumption_rewind(s);
    if (s->resume && inbound_seq_is_quiet(&s->inbound) &&
        session_info_known(s) >= s->inbound.safe)
        resumption_complete(s);
}

/* The refusal is temporary, so that the next request or the bind stores the client's h. */
void resumption_failed(struct session *s)
{
    struct session_request *r = s->resume;
    s->resume = NULL;
    claim_answer_resume(r, SESSION_RESUME_BUSY, NULL, 0);
}

/* The claim was applied. It deleted the inbox rows of the send marks up to h, and dropped the
 * later marks. */
static void resumption_renumber(struct session *s, uint64_t h)
{
    send_marks_unreserve(s);
    struct outbound_queue_item *items = outbound_queue_resume(&s->outbound, h);
    while (items) {
        struct outbound_queue_item *item = items;
        items = item->next;
        if (item->refused_n)
            inbound_seq_confirm_refusals(&s->inbound, item->refused_n);
        if (item->message) {
            user_row_confirm(s->user, item->message);
            if (item->is_marked)
                user_row_forget(s->user, item->message);
            else
                progress_confirm(s, item->message, false);
        }
        early_delivery_confirmed(s, item);
        receipt_filter_confirmed(s, item);
        outbound_queue_item_free(item);
    }
    s->acked_stored = h;
    binding_acked(s);
}

static void resumption_claimed(struct session_request *r)
{
    struct session *s = r->session;
    READ_OWNED Store__SessionRow *row = claim_row(r);
    r->session = NULL;
    s->claim_count--;
    s->is_resuming = false;
    if (row) {
        s->live.epoch = row->epoch;
        s->live.is_attaching = true;
        live_session_confirm_marks(&s->live, r->h);
        live_session_drop_marks(&s->live);
        s->may_have_moved = s->is_resume_refused = false;
    }
    if (s->is_ending) {
        claim_answer_resume(r, SESSION_RESUME_BUSY, NULL, 0);
        session_teardown_settle(s);
        return;
    }
    if (!row) {
        if (r->proposal.rc < 0) {
            claim_answer_resume(r, SESSION_RESUME_BUSY, NULL, 0);
            session_teardown_wait(s);
            return;
        }
        session_teardown_moved(s); /* it was resumed on another node, or has ended */
        claim_answer_resume(r, SESSION_RESUME_BUSY, NULL, 0);
        return;
    }
    s->safe_applied = MAX(s->safe_applied, row->safe);
    s->safe_stored = s->safe_applied; /* the claim fences a Progress that is still on its way */
    s->awaits_ack = resumption_may_be_abandoned(row);
    resumption_renumber(s, r->h);
    s->resume = r;
    s->safe_wanted = s->inbound.last_n;
    session_teardown_wait(s);
    session_input_pump(s);
    progress_flush_session(s);
    session_input_moved(s);
}

/* ---- Takeover ------------------------------------------------------------------------- */

static void resumption_look(struct session_request *r);
static void resumption_taken_over(struct session_request *r);
static void resumption_end_row(struct session_request *r, const Store__SessionRow *row);

static void resumption_barrier_passed(void *arg)
{
    resumption_taken_over(arg);
}

/* Handles the answer to the claim of a session that another node served. */
static void resumption_taken_over(struct session_request *r)
{
    struct im_worker *w = r->worker;
    const struct span id = span_of(r->id, SESSION_ID_SIZE);
    Store__SessionRow *row = claim_row(r);
    if (row && w->is_closing) { /* shutting down: the client must resume elsewhere */
        store__session_row__free_unpacked(row, NULL);
        row = NULL;
    }
    /* Wait for the other nodes' mirrors, or presence may be stale. */
    if (row && !r->live_barrier.is_done) {
        r->live_barrier.done = resumption_barrier_passed;
        r->live_barrier.arg = r;
        store__session_row__free_unpacked(row, NULL);
        return;
    }
    if (!row) { /* no leader, or the session was claimed again or has ended */
        claim_answer_resume(r, SESSION_RESUME_BUSY, NULL, 0);
        return;
    }
    if (row->claim_index > w->feed.position)
        feed_follow(w, row->claim_index);
    live_receive_flush_session(&w->live_receive, id);
    const struct live_session *mirror = hashmap_find(&w->mirrors, id);
    if (mirror && (takeover_check_lacks_presence(row, mirror) ||
                   takeover_lacks_changes(r->user, row, mirror))) {
        resumption_end_row(r, row);
        store__session_row__free_unpacked(row, NULL);
        return;
    }
    struct live_session *copy = session_mirror_take(w, id);
    if (!copy) {
        r->epoch = row->epoch;
        store__session_row__free_unpacked(row, NULL);
        resumption_look(r);
        return;
    }
    const uint64_t since_ms = takeover_since(r->user, copy);
    takeover_merge_marks(copy, row, &r->sent);
    struct session *s = takeover_session(r->user, copy, row);
    log_info("im: session resumed on this node", LOG_SPAN("address", session_info_address(s)));
    takeover_catch_up(s, row, &r->sent, since_ms);
    s->awaits_ack = resumption_may_be_abandoned(row);
    store__session_row__free_unpacked(row, NULL);
    s->resume = r;
    session_teardown_wait(s);
    if (session_info_known(s) >= s->inbound.safe)
        resumption_complete(s);
    else /* the mirror has advanced since the claim */
        progress_flush_session(s);
}

/* The other nodes answer with their mirrors of the user's sessions. */
static void resumption_ask_peers(struct session_request *r)
{
    live_receive_forget(&r->worker->live_receive, &r->live_barrier);
    r->live_barrier.done = NULL;
    live_receive_ask(&r->worker->live_receive, span_text(r->user_name), &r->live_barrier);
}

static void resumption_take_over(struct session_request *r, const Store__SessionRow *row)
{
    struct user *u = NULL;
    if (user_open(r->worker, span_text(r->user_name), &u) < 0) {
        claim_answer_later(r); /* disabled or removed meanwhile */
        return;
    }
    if (!r->user)
        claim_attach_user(r, u);
    r->epoch = row->epoch;
    r->h = takeover_check_full_h(row->client_h, r->client_h);
    if (r->sent.position == 0) /* otherwise read before this request's earlier claim */
        takeover_read_sent(r->worker, row, r->h, &r->sent);
    free(r->resource);
    r->resource = mem_text(row->resource, strlen(row->resource));
    r->claimed = resumption_taken_over;
    const struct live_session *copy =
        hashmap_find(&r->worker->mirrors, span_of(r->id, SESSION_ID_SIZE));
    /* A count below durable_n stays, for takeover_check_lacks_presence(). */
    const bool is_ahead = copy->safe > row->safe && copy->safe >= row->durable_n;
    r->safe = copy->epoch >= row->epoch && is_ahead ? copy->safe : 0;
    resumption_ask_peers(r);
    claim_send(r);
}

static uint64_t resumption_final_h(const struct session_request *r,
                                   const Store__SessionRow *row)
{
    return inbound_seq_stored_h(final_count_of(&r->worker->final_counts, row));
}

static void resumption_ended(struct session_request *r)
{
    const Store__Result *result = r->proposal.result;
    if (r->proposal.rc < 0) {
        claim_answer_resume(r, SESSION_RESUME_BUSY, NULL, 0);
        return;
    }
    const uint64_t h = result->session ? resumption_final_h(r, result->session) : 0;
    claim_answer_resume(r, r->outcome, NULL, MAX(h, r->failed_h));
}

static void resumption_end_row(struct session_request *r, const Store__SessionRow *row)
{
    const struct live_session *copy =
        hashmap_find(&r->worker->mirrors, span_of(r->id, SESSION_ID_SIZE));
    Store__SessionEnd end = STORE__SESSION_END__INIT;
    end.session_id.data = (uint8_t *)r->id;
    end.session_id.len = SESSION_ID_SIZE;
    end.epoch = row->epoch;
    end.has_client_h = true;
    end.client_h = takeover_check_full_h(row->client_h, r->client_h);
    end.is_resume_failed = true;
    r->failed_h = resumption_final_h(r, row);
    r->outcome = takeover_check_knows_count(r->worker, row, copy) ? SESSION_RESUME_FAILED
                                                                  : SESSION_RESUME_UNCOUNTED;
    if (row->ended_us == 0 && row->is_resumable && !r->worker->is_alone)
        log_warn("im: a session cannot be resumed, because its latest state may be lost",
                 LOG_SPAN("user", span_text(row->user)));
    r->claimed = resumption_ended;
    claim_propose(r, STORE_COMMAND(SESSION_END, session_end, &end));
}

static void resumption_look_due(struct wheel_timer *t, void *arg)
{
    (void)t;
    resumption_look(arg);
}

/* Waits briefly for the mirror, which may be in flight or held only by other nodes. Returns
 * false to give up. */
static bool resumption_may_wait(struct session_request *r)
{
    struct im_worker *w = r->worker;
    if (w->is_alone || r->is_cancelled || r->look_count++ >= LOOKS_MAX)
        return false;
    if (r->look_count == 1)
        resumption_ask_peers(r);
    r->retry = (struct wheel_timer){.expired = resumption_look_due, .arg = r};
    loop_timer_after(w->loop, &r->retry, LOOK_MS);
    return true;
}

static void resumption_judge_pair(struct session_request *r, bool is_partner_settled)
{
    struct im_worker *w = r->worker;
    r->is_pair_checked =
        is_partner_settled && !degraded_send_has_pending(w, span_text(r->user_name));
    if (r->is_pair_checked) {
        resumption_look(r);
    } else if (++r->ask_count >= ASKS_MAX) {
        r->outcome = SESSION_RESUME_BUSY;
        claim_answer_later(r);
    } else {
        r->retry = (struct wheel_timer){.expired = resumption_look_due, .arg = r};
        loop_timer_after(w->loop, &r->retry, LOOK_MS);
    }
}

static void resumption_pair_answered(void *arg)
{
    struct session_request *r = arg;
    resumption_judge_pair(r, r->worker->peer_count > 0 && r->live_barrier.missing_count == 0 &&
                                 !r->live_barrier.has_pending);
}

/* Continues the request once neither node has stanzas that it accepted without a quorum. */
static void resumption_check_pair(struct session_request *r, const Store__SessionRow *row,
                                  const struct live_session *copy)
{
    if (!takeover_check_must_ask(r->worker, row, copy)) {
        resumption_judge_pair(r, true);
        return;
    }
    resumption_ask_peers(r);
    r->live_barrier.done = resumption_pair_answered;
    r->live_barrier.arg = r;
    if (r->live_barrier.is_done)
        resumption_pair_answered(r);
}

/* Whether the client has probably given up this request, and resumed elsewhere. A takeover
 * would then repeat messages that it has received. An h beyond that of the last claim proves
 * that this request is the newer one. */
static bool resumption_is_overtaken(const struct session_request *r,
                                    const Store__SessionRow *row)
{
    if (row->epoch == 1)
        return false;
    const bool is_behind = r->client_h - (uint32_t)row->client_h >= UINT32_MAX / 2;
    if (is_behind || r->epoch)
        return is_behind || r->epoch != row->epoch;
    return r->client_h == (uint32_t)row->claim_h && row->epoch > r->known_epoch;
}

/* Resumes a session that this node does not serve, from the newest mirror. If no node has a
 * mirror, the session ends, but the stanzas that were received still count. */
static void resumption_elsewhere(struct session_request *r)
{
    struct im_worker *w = r->worker;
    const struct span id = span_of(r->id, SESSION_ID_SIZE);
    const struct live_session *copy = hashmap_find(&w->mirrors, id);
    READ_OWNED Store__SessionRow *row = NULL;
    const int rc = read_session(im_view(w->im), id, &row);
    const bool is_mine = rc == 1 && strcmp(row->user, r->user_name) == 0;
    const bool is_living = is_mine && row->ended_us == 0;
    const bool may_resume = is_living && row->is_resumable && copy;
    const bool is_overtaken = is_living && resumption_is_overtaken(r, row);
    r->outcome = is_overtaken ? SESSION_RESUME_OVERTAKEN : SESSION_RESUME_UNKNOWN;
    if (is_living)
        r->epoch = row->epoch;
    const bool is_newest =
        may_resume && copy->epoch >= row->epoch && !takeover_check_has_pending(row, copy);
    const bool is_in_pair = takeover_check_is_in_pair(w);
    if (is_overtaken || !is_mine)
        claim_answer_later(r);
    else if (is_in_pair && !r->is_pair_checked)
        resumption_check_pair(r, row, copy);
    else if (is_living && !is_newest && resumption_may_wait(r))
        (void)0;
    else if (may_resume && !takeover_check_is_count_lost(w, row, copy))
        resumption_take_over(r, row);
    else
        resumption_end_row(r, row);
}

static void resumption_here(struct session_request *r, struct session *s)
{
    r->session = s;
    r->epoch = s->live.epoch;
    free(r->resource);
    r->resource = mem_text(s->live.resource.ptr, s->live.resource.size);
    if (!r->user)
        claim_attach_user(r, s->user);
    if (s->frontend) {
        const struct frontend *former = s->frontend;
        void *former_arg = s->arg;
        session_teardown_detach(s);
        former->ended(former_arg, SESSION_END_RESUMED);
    }
    wheel_cancel(loop_wheel(r->worker->loop), &s->timer);
    scheduler_cancel(s->worker, &s->expiry);
    progress_flush_session(s);
    s->is_resuming = true;
    s->claim_count++;
    r->claimed = resumption_claimed;
    claim_send(r);
}

/* Whether the store shows that another node has resumed the session. */
static bool resumption_has_moved(const struct session *s)
{
    READ_OWNED Store__SessionRow *row = NULL;
    if (s->is_resuming || read_session(im_view(s->worker->im), session_info_id(s), &row) < 1)
        return false;
    return row->ended_us == 0 && row->epoch > s->live.epoch;
}

/* Returns false if h is impossible. While awaits_ack is set, a higher h is not checked: it can
 * count stanzas of an earlier stream, and acknowledges nothing in this queue. */
static bool resumption_expand_h(struct session_request *r, struct session *s)
{
    if (s->awaits_ack)
        outbound_queue_skip(&s->outbound,
                            takeover_check_full_h(s->outbound.acked_seq, r->client_h));
    r->h = outbound_queue_full_count(&s->outbound, r->client_h);
    return r->h != UINT64_MAX;
}

static void resumption_look(struct session_request *r)
{
    struct session *s = hashmap_find(&r->worker->sessions, span_of(r->id, SESSION_ID_SIZE));
    if (r->is_cancelled) {
        claim_answer_later(r);
        return;
    }
    if (s && s->will_end)
        session_teardown_end(STEAL(s), SESSION_END_CLOSED);
    if (s && resumption_has_moved(s)) {
        session_teardown_moved(s);
        s = NULL;
    }
    if (!s) {
        resumption_elsewhere(r);
        return;
    }
    if (!span_is(s->live.bare, r->user_name) || !s->is_resumable) {
        r->outcome = SESSION_RESUME_UNKNOWN;
    } else if (s->is_resuming || s->resume) {
        r->outcome = SESSION_RESUME_BUSY;
    } else if (resumption_expand_h(r, s)) {
        resumption_here(r, s);
        return;
    } else {
        r->outcome = SESSION_RESUME_BAD_COUNT;
        r->failed_h = s->outbound.written_seq;
    }
    claim_answer_later(r);
}

static void resumption_inform(struct session_request *r);

static void resumption_inform_due(struct wheel_timer *t, void *arg)
{
    (void)t;
    resumption_inform(arg);
}

/* An overloaded node can briefly lose contact with the leader, or have a full mailbox, so the
 * read is retried. Only degraded mode is a reason to make the client give up its session. */
static void resumption_read_refused(struct session_request *r, int rc)
{
    struct im_worker *w = r->worker;
    if (rc == ERR_CLOSED || w->is_closing || r->is_cancelled || ++r->read_count >= READS_MAX) {
        claim_answer_later(r);
        return;
    }
    r->retry = (struct wheel_timer){.expired = resumption_inform_due, .arg = r};
    loop_timer_after(w->loop, &r->retry, LOOK_MS);
}

static void resumption_informed(struct read_index_read *read, void *owner)
{
    struct session_request *r = CONTAINER_OF(read, struct session_request, barrier);
    (void)owner;
    const int rc = FAULT("resumption.read") ? ERR_NOT_LEADER : read->rc;
    if (rc == 0)
        resumption_look(r);
    else
        resumption_read_refused(r, rc);
}

/* Starts with a linearizable read, because this node may lag. Its result may include the claim
 * of a more recent request of the client, which must win: see resumption_is_overtaken(). */
static void resumption_inform(struct session_request *r)
{
    r->barrier.home = r->worker->loop;
    r->barrier.ready = resumption_informed;
    r->outcome = SESSION_RESUME_BUSY;
    int rc = 0;
    if (r->worker->is_alone)
        resumption_look(r);
    else if (r->worker->degraded.is_on)
        claim_answer_later(r);
    else
        rc = replica_read(im_replica(r->worker->im), &r->barrier);
    if (rc < 0)
        resumption_read_refused(r, rc);
}

/* A claim that was in flight when the quorum went has no answer until it returns. The client is
 * refused meanwhile, so that it logs in again. */
static void resumption_timed_out(struct wheel_timer *t, void *arg)
{
    struct session_request *r = arg;
    if (r->is_cancelled)
        return;
    if (!r->worker->degraded.is_on) {
        loop_timer_after(r->worker->loop, t, DEGRADED_MODE_LOOK_MS);
        return;
    }
    r->is_cancelled = true;
    r->resumed(r->arg, SESSION_RESUME_BUSY, NULL, 0);
}

static uint64_t resumption_known_epoch(const struct im_worker *w, struct span id)
{
    const struct live_session *copy = hashmap_find(&w->mirrors, id);
    READ_OWNED Store__SessionRow *row = NULL;
    const uint64_t stored = read_session(im_view(w->im), id, &row) == 1 ? row->epoch : 0;
    return MAX(stored, copy ? copy->epoch : 0);
}

void resumption_start(struct im_worker *w, struct span user, struct span session_id,
                      uint32_t client_h, const struct frontend *frontend, void *arg,
                      session_resumed_fn resumed, struct session_request **ret_request)
{
    struct session_request *r = claim_new(w, user, frontend, arg);
    *ret_request = r;
    r->resumed = resumed;
    r->outcome = SESSION_RESUME_UNKNOWN;
    if (session_id.size != SESSION_ID_SIZE || !w->is_open || w->is_closing) {
        claim_answer_later(r);
        return;
    }
    memcpy(r->id, session_id.ptr, SESSION_ID_SIZE);
    r->client_h = client_h;
    r->known_epoch = resumption_known_epoch(w, session_id);
    r->leader_wait = (struct wheel_timer){.expired = resumption_timed_out, .arg = r};
    loop_timer_after(w->loop, &r->leader_wait, DEGRADED_MODE_LOOK_MS);
    resumption_inform(r);
}
