/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/stream/order_barrier.h"

#include <stdlib.h>

#include "base/event/loop.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/hashmap.h"
#include "base/util/mem.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/live_session.h"
#include "node/im/core/user.h"
#include "node/im/remote/remote_domain.h"
#include "node/im/sync/live_send.h"

/* ---- Recent transient stanzas ----------------------------------------------------------- */

static size_t order_barrier_slot(struct span to)
{
    return (hashmap_hash(to) >> 32) % ORDER_BARRIER_SLOTS;
}

void order_barrier_record(struct order_barrier_log *log, const struct im_worker *w,
                          struct span to, bool is_shown)
{
    const uint32_t now_ms = (uint32_t)im_worker_now_ms(w) | 1;
    log->sent_ms[order_barrier_slot(to)] = now_ms;
    if (is_shown)
        log->shown_ms = now_ms;
}

static bool order_barrier_is_fresh(uint32_t sent_ms, const struct im_worker *w)
{
    return sent_ms && (uint32_t)im_worker_now_ms(w) - (sent_ms & ~1U) < ORDER_BARRIER_MS;
}

/* ---- The barrier request ---------------------------------------------------------------- */

/* Owned by the worker that it is currently at, except for the fields of the originating worker,
 * `home`. */
struct order_barrier {
    struct message message;
    struct im_worker *home, *worker;
    char *own, *to;             /* own: set while waiting for the sender's carbons, on `home` */
    bool is_local_only;         /* do not wait for other nodes */
    uint64_t last_post;         /* the worker's last batch when the request arrived */
    struct live_send_wait wait; /* for a batch up to last_post */
    /* Only `home` uses these. */
    struct wheel_timer timer;
    void (*over)(void *arg); /* NULL: no longer awaited */
    void *arg;
};

static void order_barrier_free(struct message *m)
{
    struct order_barrier *p = CONTAINER_OF(m, struct order_barrier, message);
    free(p->own);
    free(p->to);
    free(p);
}

/* Detaches the waiter and cancels the timeout. */
static void order_barrier_release(struct order_barrier *p)
{
    p->over = NULL;
    wheel_cancel(loop_wheel(p->home->loop), &p->timer);
}

static void order_barrier_end(struct order_barrier *p)
{
    void (*over)(void *arg) = p->over;
    order_barrier_release(p);
    if (over)
        over(p->arg);
}

static void order_barrier_overdue(struct wheel_timer *t, void *arg)
{
    (void)t;
    order_barrier_end(arg);
}

static void order_barrier_returned(struct message *m, void *owner)
{
    (void)owner;
    struct order_barrier *p = CONTAINER_OF(m, struct order_barrier, message);
    struct im_worker *home = p->home;
    order_barrier_end(p);
    order_barrier_free(m);
    home->pending--;
    im_worker_settled(home);
}

static void order_barrier_return(struct message *m)
{
    m->deliver = order_barrier_returned;
    m->discard = order_barrier_free;
    loop_reply(CONTAINER_OF(m, struct order_barrier, message)->home->loop, m);
}

/* Whether a node that serves the JID has yet to acknowledge a batch. If so, starts waiting for
 * it. */
static bool order_barrier_is_under_way(struct order_barrier *p)
{
    struct im_worker *w = p->worker;
    const struct span address = span_text(p->own ? p->own : p->to);
    if (!w->is_open || p->is_local_only)
        return false;
    if (!im_is_local(w->im, address))
        return live_send_wait(&w->live_send, remote_domain_where(w, address), p->last_post,
                              &p->wait);
    const struct user *u = user_find(w, address);
    for (const struct live_session *l = u ? u->live_sessions : NULL; l; l = l->next)
        if (!l->session && (l->has_carbons || !p->own) &&
            live_send_wait(&w->live_send, l->node_id, p->last_post, &p->wait))
            return true;
    return false;
}

static void order_barrier_arrived(struct message *m, void *owner)
{
    (void)owner;
    struct order_barrier *p = CONTAINER_OF(m, struct order_barrier, message);
    p->last_post = p->worker->live_send.post_count;
    p->wait.taken(&p->wait);
}

/* Sends the request after the transient stanza, to the recipient's worker. */
static void order_barrier_leave(struct order_barrier *p)
{
    struct im *im = p->home->im;
    free(STEAL(p->own));
    p->worker = im_worker_for(im, span_text(p->to));
    p->message.deliver = order_barrier_arrived;
    p->message.discard = order_barrier_return;
    loop_reply(p->worker->loop, &p->message);
}

static void order_barrier_look(struct live_send_wait *wait)
{
    struct order_barrier *p = CONTAINER_OF(wait, struct order_barrier, wait);
    if (order_barrier_is_under_way(p))
        return;
    if (p->own)
        order_barrier_leave(p);
    else
        order_barrier_return(&p->message);
}

/* ---- Waiters ---------------------------------------------------------------------------- */

static void order_barrier_over(void *arg)
{
    struct order_barrier_wait *wait = arg;
    wait->out = NULL;
    wait->is_over = true;
    wait->over(wait);
}

bool order_barrier_holds(struct order_barrier_wait *wait, const struct order_barrier_log *log,
                         struct im_worker *w, struct span own, struct span to)
{
    if (wait->is_over || wait->out)
        return !wait->is_over;
    const bool is_local_only =
        w->peer_count == 0 || !order_barrier_is_fresh(log->sent_ms[order_barrier_slot(to)], w);
    if (is_local_only && !im_peer_of(w->im, to))
        return false;
    struct order_barrier *p = mem_zeroed(1, sizeof(*p));
    *p = (struct order_barrier){.home = w,
                                .worker = w,
                                .to = mem_text(to.ptr, to.size),
                                .is_local_only = is_local_only,
                                .last_post = w->live_send.post_count,
                                .wait = {.taken = order_barrier_look},
                                .timer = {.expired = order_barrier_overdue, .arg = p},
                                .over = order_barrier_over,
                                .arg = wait};
    wait->out = p;
    w->pending++;
    loop_timer_after(w->loop, &p->timer, ORDER_BARRIER_MS);
    if (!is_local_only && order_barrier_is_fresh(log->shown_ms, w)) {
        p->own = mem_text(own.ptr, own.size);
        order_barrier_look(&p->wait);
    } else {
        order_barrier_leave(p);
    }
    return true;
}

void order_barrier_forget(struct order_barrier_wait *wait)
{
    if (wait->out)
        order_barrier_release(wait->out);
    wait->out = NULL;
}
