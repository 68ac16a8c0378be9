/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/session/binding.h"

#include <stdlib.h>
#include <string.h>

#include "base/event/loop.h"
#include "base/sys/entropy.h"
#include "base/sys/log.h"
#include "base/sys/monoclock.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/core/user.h"
#include "node/im/message/inbox.h"
#include "node/im/presence/availability.h"
#include "node/im/session/abandoned_session.h"
#include "node/im/session/claim.h"
#include "node/im/session/session_teardown.h"
#include "node/im/stream/session_input.h"
#include "node/im/stream/session_output.h"
#include "node/im/sync/live_send.h"
#include "node/im/sync/session_mirror.h"
#include "replication/apply/refusal.h"
#include "replication/read/read.h"

enum { MADE_RESOURCE_SIZE = 8 };

static void binding_grace_over(struct wheel_timer *t, void *arg)
{
    (void)t;
    struct session *s = arg;
    if (s->live.is_available)
        return;
    availability_gone(s->user, &s->live);
    live_send_update(s, 0, NULL);
    inbox_spread(s->user);
}

static struct session *binding_session(struct session_request *r, const Store__SessionRow *row)
{
    struct im_worker *w = r->worker;
    struct session *s = mem_zeroed(1, sizeof(*s));
    s->worker = w;
    s->user = r->user;
    s->user->pending++;
    w->pending++;
    memcpy(s->live.id, r->id, SESSION_ID_SIZE);
    live_session_set_address(&s->live, user_name(r->user), span_text(r->resource));
    s->live.session = s;
    s->live.epoch = row->epoch;
    s->live.node_id = row->node_id;
    s->live.node_epoch = row->node_epoch;
    s->live.has_client = true;
    s->live.last_put = row->claim_index; /* its presence must follow the claim */
    s->live.bound_us = wallclock_us();
    s->live.bound_index = row->claim_index;
    s->live.pushes.confirmed = row->claim_index;
    s->frontend = r->frontend;
    s->attached_ms = im_worker_now_ms(s->worker);
    s->arg = r->arg;
    s->may_resend = r->may_resend;
    early_delivery_inherit(s, &r->copies);
    return s;
}

/* Replaces the former session of the resource. The new one inherits its presence, so contacts
 * see no gap (M14). */
static void binding_succeed(struct session *s, struct live_session *former)
{
    struct im_worker *w = s->worker;
    if (user_has_active_list(s->user, former->resource))
        availability_gone(s->user, former);
    live_session_inherit(&s->live, former);
    if (former->session)
        session_teardown_replaced(former->session, s);
    else
        session_mirror_drop(w, former);
    if (s->live.shown) {
        s->timer.expired = binding_grace_over;
        s->timer.arg = s;
        loop_timer_after(w->loop, &s->timer, LIVE_SESSION_SUCCESSOR_MS);
    }
}

static int binding_refusal(const Store__Result *result)
{
    if (result->outcome == STORE__RESULT__OUTCOME__REFUSED)
        return refusal_of(result) == REFUSAL_DISABLED ? ERR_DENIED : ERR_NOT_FOUND;
    return ERR_CLOSED;
}

/* A new password or a revocation ends only the sessions that exist. A login that was checked
 * earlier may be claimed later, so this is asked again once the claim is applied. */
static bool binding_is_outdated(const struct session_request *r)
{
    return read_is_login_outdated(im_view(r->worker->im), span_text(r->user_name),
                                  r->login_index);
}

static void binding_add(struct session *s)
{
    struct im_worker *w = s->worker;
    user_add_session(s->user, s);
    hashmap_set(&w->sessions, session_info_id(s), s);
    im_worker_count(w, IM_GAUGE_SESSIONS, 1);
}

/* Whether the new session replaces `former` now. A cancelled bind does not displace a connected
 * client, unless the applied claim has already replaced that session. That is not assumed for a
 * local session, a provisional one, or one bound after the claim. */
static bool binding_takes_over(const struct session_request *r,
                               const struct live_session *former, const Store__SessionRow *row)
{
    return !r->is_cancelled || !former->has_client ||
           !(former->session || former->epoch == 0 || former->bound_index > row->claim_index);
}

static void binding_bound(struct session_request *r)
{
    struct im_worker *w = r->worker;
    READ_OWNED Store__SessionRow *row = claim_row(r);
    if (!row) {
        const int rc =
            r->proposal.rc < 0 ? r->proposal.rc : binding_refusal(r->proposal.result);
        claim_answer_bind(r, rc, NULL);
        return;
    }
    struct session *s = binding_session(r, row);
    struct live_session *former = user_live(r->user, s->live.resource);
    if (former && binding_takes_over(r, former, row))
        binding_succeed(s, former);
    /* Process the feed up to the claim before the session receives anything. */
    if (row->claim_index > w->feed.position)
        feed_follow(w, row->claim_index);
    binding_add(s);
    if (w->is_closing || binding_is_outdated(r)) {
        /* The other sessions have already ended, and this one was never announced. */
        s->frontend = NULL;
        im_worker_count(w, IM_GAUGE_DETACHED, 1);
        session_teardown_end(s, w->is_closing ? SESSION_END_SHUTDOWN : SESSION_END_REVOKED);
        claim_answer_bind(r, w->is_closing ? ERR_CLOSED : ERR_INVALID, NULL);
        return;
    }
    log_debug("im: session bound", LOG_SPAN("address", session_info_address(s)));
    live_send_update(s, 0, NULL);
    claim_answer_bind(r, 0, s);
}

/* ---- Provisional sessions --------------------------------------------------------------- */

static bool binding_has_provisional_messages(const struct session *s)
{
    return s->deferred_count > 0 ||
           outbound_queue_has_message_before(&s->outbound, s->live.bound_index);
}

void binding_acked(struct session *s)
{
    if (!s->live.has_provisional_messages || binding_has_provisional_messages(s))
        return;
    s->live.has_provisional_messages = false;
    live_send_update(s, 0, NULL);
}

/* The claim of a provisional session was applied: it becomes a regular session. */
static void binding_settle(struct session *s, const Store__SessionRow *row)
{
    struct im_worker *w = s->worker;
    user_remove_live(s->user, &s->live); /* so that the lookup finds the former session */
    struct live_session *former = user_live(s->user, s->live.resource);
    user_add_live(s->user, &s->live);
    s->live.epoch = row->epoch;
    s->live.node_epoch = row->node_epoch;
    s->live.bound_index = row->claim_index;
    if (row->claim_index > s->live.last_put)
        s->live.last_put = row->claim_index;
    /* The client may have logged in again since. That session's claim will replace this one. */
    if (former && (former->epoch || former->bound_us <= s->live.bound_us))
        binding_succeed(s, former);
    availability_reveal(s->user);
    if (row->claim_index > w->feed.position)
        feed_follow(w, row->claim_index);
    s->live.has_provisional_messages = binding_has_provisional_messages(s);
    send_marks_add_written(s);
    outbound_queue_ask_again(&s->outbound);
    if (live_session_takes_messages(&s->live))
        inbox_flush(s);
    live_send_update(s, 0, NULL);
    progress_flush_session(s);
    session_output_pump(s);
    session_input_pump(s);
    session_input_moved(s);
}

static void binding_confirmed(struct session_request *r)
{
    struct session *s = r->session;
    READ_OWNED Store__SessionRow *row = claim_row(r);
    s->claim_count--;
    s->is_resuming = false;
    if (!row)
        session_teardown_fence(s); /* for example, the user was removed */
    else if (s->is_ending)
        s->live.epoch = row->epoch;
    else
        binding_settle(s, row);
    if (row && binding_is_outdated(r))
        session_teardown_end(s, SESSION_END_REVOKED);
    claim_free(r);
    if (s->is_ending)
        session_teardown_settle(s);
}

static void binding_timed_out(struct wheel_timer *t, void *arg)
{
    struct session_request *r = arg;
    struct im_worker *w = r->worker;
    if (!w->degraded.is_on || w->is_closing || r->is_cancelled) {
        loop_timer_after(w->loop, t, DEGRADED_MODE_LOOK_MS);
        return;
    }
    const struct im_config *config = &w->im->config;
    Store__SessionRow row = STORE__SESSION_ROW__INIT;
    row.node_id = config->node_id;
    row.node_epoch = config->node_epoch;
    row.claim_index = w->feed.position;
    struct session *s = binding_session(r, &row);
    s->is_resuming = true; /* propose nothing before the claim */
    s->claim_count++;
    r->session = s;
    r->claimed = binding_confirmed;
    binding_add(s);
    live_send_update(s, 0, NULL);
    log_debug("im: provisional session bound without a quorum",
              LOG_SPAN("address", session_info_address(s)));
    r->bound(r->arg, 0, s);
}

/* ---- Bind ----------------------------------------------------------------------------- */

/* Ends the session that the client could not resume. Returns false if there is none. */
static bool binding_abandon(struct session_request *r, const struct session_options *options)
{
    char id[SESSION_ID_SIZE];
    if (options->abandoned_id.size == SESSION_ID_SIZE) {
        abandoned_session_end(r->user, options->abandoned_id, options->abandoned_h, &r->copies);
        return true;
    }
    const struct session *s = r->user->sessions;
    while (s && !(s->is_resume_refused && span_is(s->live.resource, r->resource)))
        s = s->next;
    if (!s)
        return false;
    memcpy(id, s->live.id, sizeof(id));
    abandoned_session_end(r->user, span_of(id, sizeof(id)), s->refused_h, &r->copies);
    return true;
}

void binding_bind(struct im_worker *w, const struct session_options *options,
                  const struct frontend *frontend, void *arg, session_bound_fn bound,
                  struct session_request **ret_request)
{
    struct session_request *r = claim_new(w, options->user, frontend, arg);
    *ret_request = r;
    r->bound = bound;
    entropy_fill(r->id, sizeof(r->id));
    r->is_resumable = options->is_resumable;
    r->login_index = options->login_index;
    r->device_password = options->device_password;
    if (options->resource.size && !span_is(options->resource, PRESENTITY_RESOURCE)) {
        r->resource = mem_text(options->resource.ptr, options->resource.size);
    } else {
        unsigned char random[MADE_RESOURCE_SIZE];
        struct strbuf made = {0};
        entropy_fill(random, sizeof(random));
        for (size_t i = 0; i < sizeof(random); i++)
            strbuf_printf(&made, "%02x", random[i]);
        r->resource = strbuf_steal(&made);
    }
    struct user *u = NULL;
    r->rc = w->is_open && !w->is_closing ? user_open(w, options->user, &u) : ERR_CLOSED;
    if (r->rc == 0) {
        claim_attach_user(r, u);
        r->rc = binding_is_outdated(r) ? ERR_INVALID : 0;
    }
    if (r->rc < 0) {
        claim_answer_later(r);
        return;
    }
    r->may_resend = binding_abandon(r, options);
    /* Flush the sessions' progress before the claim, because the store rejects the commands of
     * a replaced session. */
    for (struct session *s = u->sessions; s; s = s->next)
        if (s->is_in_progress)
            progress_flush_session(s);
    r->seen_index = w->feed.position;
    r->claimed = binding_bound;
    r->leader_wait = (struct wheel_timer){.expired = binding_timed_out, .arg = r};
    loop_timer_after(w->loop, &r->leader_wait, w->degraded.is_on ? 0 : DEGRADED_MODE_LOOK_MS);
    claim_send(r);
}

void binding_cancel(struct session_request *r)
{
    r->is_cancelled = true;
}
