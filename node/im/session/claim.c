/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/session/claim.h"

#include <stdlib.h>

#include "base/event/loop.h"
#include "base/sys/log.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/core/user.h"
#include "node/im/session/session_teardown.h"
#include "replication/apply/refusal.h"
#include "replication/raft/command.h"
#include "replication/read/read.h"
#include "replication/replica.h"

enum {
    CLAIM_RETRY_MS = 100,
    CLAIM_OUTAGE_RETRY_MS = 1000, /* for a provisional session */
    CLAIM_TRIES_MAX = 100,        /* for 10 s */
    CLAIM_SUPERSEDED_MAX = 3,     /* retries of a provisional session that seems to be stale */
    CLAIM_DETACHED_MAX = 64,      /* session ids in one claim */
};

struct session_request *claim_new(struct im_worker *w, struct span user,
                                  const struct frontend *frontend, void *arg)
{
    struct session_request *r = mem_zeroed(1, sizeof(*r));
    r->worker = w;
    r->user_name = mem_text(user.ptr, user.size);
    r->frontend = frontend;
    r->arg = arg;
    w->pending++;
    return r;
}

void claim_attach_user(struct session_request *r, struct user *u)
{
    r->user = u;
    SLIST_INSERT_HEAD(&u->requests, r, entry);
}

/* A session that the log has replaced is left to a pending bind of its resource (feed.c). If
 * that bind fails or its client has left, the session must end nevertheless. */
static void claim_end_replaced(const struct user *u, struct span resource)
{
    if (user_is_binding(u, resource))
        return;
    for (struct session *s = u->sessions; s; s = s->next)
        if (s->is_fenced && span_equal(s->live.resource, resource))
            session_teardown_close_later(s, SESSION_END_REPLACED);
}

void claim_free(struct session_request *r)
{
    struct im_worker *w = r->worker;
    if (r->user) {
        SLIST_REMOVE(&r->user->requests, r, session_request, entry);
        if (r->bound)
            claim_end_replaced(r->user, span_text(r->resource));
        user_release(r->user);
    }
    wheel_cancel(loop_wheel(w->loop), &r->retry);
    wheel_cancel(loop_wheel(w->loop), &r->leader_wait);
    live_receive_forget(&w->live_receive, &r->live_barrier);
    proposal_release(&r->proposal);
    takeover_sent_done(&r->sent);
    early_delivery_free_all(&r->copies);
    free(r->user_name);
    free(r->resource);
    free(r);
    w->pending--;
    im_worker_settled(w);
}

/* Answers the request and frees it. Safe in any context. */
void claim_answer_bind(struct session_request *r, int rc, struct session *s)
{
    const session_bound_fn bound = r->bound;
    void *arg = r->arg;
    const bool is_cancelled = r->is_cancelled;
    claim_free(r);
    if (!is_cancelled)
        bound(arg, rc, s);
    else if (s)
        session_teardown_close(s);
}

/* The client may now log in on a new stream, which does not repeat its h. */
static void claim_remember_refusal(const struct session_request *r)
{
    struct session *s = hashmap_find(&r->worker->sessions, span_of(r->id, SESSION_ID_SIZE));
    if (!s || !span_is(s->live.bare, r->user_name) || !r->worker->degraded.is_on)
        return;
    s->is_resume_refused = true;
    s->refused_h = r->client_h;
}

void claim_answer_resume(struct session_request *r, enum session_resumed outcome,
                         struct session *s, uint64_t h)
{
    const session_resumed_fn resumed = r->resumed;
    if (outcome == SESSION_RESUME_BUSY)
        claim_remember_refusal(r);
    if (outcome == SESSION_RESUME_BUSY || outcome == SESSION_RESUME_OVERTAKEN)
        log_info("im: resumption refused, its claim was not committed",
                 LOG_STR("user", r->user_name), LOG_U64("degraded", r->worker->degraded.is_on));
    void *arg = r->arg;
    const bool is_cancelled = r->is_cancelled;
    claim_free(r);
    if (!is_cancelled)
        resumed(arg, outcome, s, h);
}

static void claim_later(struct message *m, void *owner)
{
    (void)owner;
    struct session_request *r = CONTAINER_OF(m, struct session_request, later);
    if (r->bound)
        claim_answer_bind(r, r->rc, NULL);
    else
        claim_answer_resume(r, r->outcome, NULL, r->failed_h);
}

static void claim_later_discard(struct message *m)
{
    claim_free(CONTAINER_OF(m, struct session_request, later));
}

void claim_answer_later(struct session_request *r)
{
    r->later.deliver = claim_later;
    r->later.discard = claim_later_discard;
    loop_later(r->worker->loop, &r->later);
}

/* ---- Proposing -------------------------------------------------------------------------- */

static void claim_retry(struct wheel_timer *t, void *arg)
{
    (void)t;
    claim_send(arg);
}

static void claim_retry_after(struct session_request *r, uint64_t delay_ms)
{
    r->retry.expired = claim_retry;
    r->retry.arg = r;
    loop_timer_after(r->worker->loop, &r->retry, delay_ms);
}

/* Whether to propose the claim again. That is safe after an unknown outcome: the session row
 * shows whether it committed. */
static bool claim_may_go_again(const struct proposal *p)
{
    return p->rc == ERR_UNKNOWN || p->rc == ERR_NOT_LEADER || p->rc == ERR_FULL;
}

/* Whether a client still waits for the claim. */
static bool claim_is_wanted(const struct session_request *r)
{
    return !r->is_cancelled &&
           (!r->session || (r->session->frontend && !r->session->is_ending));
}

/* Whether a bind was refused because the log has a newer session with its resource. It is
 * retried, so the client that has logged in last wins. */
static bool claim_is_contested(const struct proposal *p)
{
    return p->rc == 0 && p->result->outcome == STORE__RESULT__OUTCOME__REFUSED &&
           refusal_of(p->result) == REFUSAL_NEWER_SESSION;
}

/* Whether the log's session with the same resource began after this provisional one. That
 * session's claim may have been delayed too, so its own time counts if this node knows it. */
static bool claim_is_superseded(const struct session_request *r)
{
    READ_EACH (read_sessions_of, it, im_view(r->worker->im), span_text(r->user_name), NULL) {
        if (strcmp(it.row->resource, r->resource) != 0)
            continue;
        uint64_t bound_us = it.row->claimed_us;
        for (const struct live_session *l = r->user->live_sessions; l; l = l->next)
            if (memcmp(l->id, it.row->session_id.data, SESSION_ID_SIZE) == 0)
                bound_us = l->bound_us;
        return bound_us > r->session->live.bound_us;
    }
    return false;
}

static void claim_answered(struct proposal *p, void *owner)
{
    (void)owner;
    struct session_request *r = CONTAINER_OF(p, struct session_request, proposal);
    struct im_worker *w = r->worker;
    /* A resume in degraded mode fails fast, so that the client can log in again. */
    const bool is_urgent = r->resumed && w->degraded.is_on;
    /* The inbox rows that a client has confirmed can be deleted only under a claim. */
    const bool is_provisional =
        r->bound && r->session && (!r->session->is_ending || r->session->confirmed_count > 0);
    const bool may_wait = is_provisional || (!r->is_cancelled && r->tries < CLAIM_TRIES_MAX);
    if (claim_may_go_again(p) && r->is_claim && may_wait && !is_urgent && !w->is_closing) {
        const bool is_slow = is_provisional && w->degraded.is_on;
        r->tries = is_slow ? 1 : r->tries + 1;
        claim_retry_after(r, is_slow ? CLAIM_OUTAGE_RETRY_MS : CLAIM_RETRY_MS);
        return;
    }
    if (claim_is_contested(p) && claim_is_wanted(r) && r->tries < CLAIM_TRIES_MAX) {
        r->tries++;
        if (!r->session || !claim_is_superseded(r)) {
            r->seen_index = p->result->index;
            claim_send(r);
            return;
        }
        /* The other session may still end, or its mirror may show that it is older. */
        if (r->superseded_count++ < CLAIM_SUPERSEDED_MAX) {
            claim_retry_after(r, CLAIM_OUTAGE_RETRY_MS);
            return;
        }
    }
    r->claimed(r);
}

static void claim_refused(struct message *m, void *owner)
{
    claim_answered(&(CONTAINER_OF(m, struct session_request, later))->proposal, owner);
}

void claim_propose(struct session_request *r, const Store__Command *command)
{
    r->is_claim = command->body_case == STORE__COMMAND__BODY_SESSION_CLAIM;
    proposal_fill(&r->proposal, command);
    r->proposal.home = r->worker->loop;
    r->proposal.answered = claim_answered;
    int rc = r->proposal.rc;
    /* A bind is retried until the log has ended the sessions that its user has abandoned. */
    if (rc == 0 && r->bound && r->user->abandoned)
        rc = ERR_NOT_LEADER;
    if (rc == 0)
        rc = replica_propose(im_replica(r->worker->im), &r->proposal);
    if (rc == 0)
        return;
    r->proposal.rc = rc;
    r->later.deliver = claim_refused;
    r->later.discard = claim_later_discard;
    loop_later(r->worker->loop, &r->later);
}

/* Lists the user's detached sessions, which are ended first when the session limit is
 * exceeded. */
static size_t claim_detached(const struct session_request *r, ProtobufCBinaryData *ids,
                             size_t count_max)
{
    const struct user *u = user_find(r->worker, span_text(r->user_name));
    size_t count = 0;
    for (struct session *s = u ? u->sessions : NULL; s && count < count_max; s = s->next)
        if (!s->frontend)
            ids[count++] = (ProtobufCBinaryData){SESSION_ID_SIZE, (uint8_t *)s->live.id};
    return count;
}

/* A node that started without a quorum has only assumed its epoch. Use the epoch from the log
 * once it is known, or the leader would end the session as an orphan of an earlier
 * incarnation. */
static uint64_t claim_node_epoch(const struct im_worker *w)
{
    const struct im_config *config = &w->im->config;
    struct replica_status status = {.epoch = 0};
    if (config->is_epoch_assumed)
        replica_status(im_replica(w->im), &status);
    return status.epoch ? status.epoch : config->node_epoch;
}

void claim_send(struct session_request *r)
{
    const struct im_worker *w = r->worker;
    ProtobufCBinaryData detached[CLAIM_DETACHED_MAX];
    Store__SessionClaim claim = STORE__SESSION_CLAIM__INIT;
    claim.session_id.data = (uint8_t *)r->id;
    claim.session_id.len = SESSION_ID_SIZE;
    claim.user = r->user_name;
    claim.resource = r->resource;
    claim.node_id = w->im->config.node_id;
    claim.node_epoch = claim_node_epoch(w);
    claim.expected_epoch = r->epoch;
    claim.client_h = r->h;
    claim.safe = r->safe;
    claim.device_password = r->device_password;
    claim.is_resumable = r->epoch != 0 || r->is_resumable;
    claim.sessions_max = w->settings.resources_max;
    claim.seen_index = r->epoch ? 0 : r->seen_index;
    claim.detached = detached;
    claim.n_detached = r->epoch ? 0 : claim_detached(r, detached, CLAIM_DETACHED_MAX);
    claim_propose(r, STORE_COMMAND(SESSION_CLAIM, session_claim, &claim));
}

/* The session row if the claim succeeded, according to its result or, after a retry, according
 * to the store. */
Store__SessionRow *claim_row(struct session_request *r)
{
    Store__SessionRow *row = NULL;
    if (r->proposal.rc < 0)
        return NULL;
    const bool is_done = r->proposal.result->outcome == STORE__RESULT__OUTCOME__DONE;
    if (!is_done && r->tries == 0)
        return NULL;
    if (read_session(im_view(r->worker->im), span_of(r->id, SESSION_ID_SIZE), &row) < 1)
        return NULL;
    if (row->ended_us == 0 && row->epoch == r->epoch + 1 &&
        row->node_id == r->worker->im->config.node_id)
        return row;
    store__session_row__free_unpacked(row, NULL);
    return NULL;
}
