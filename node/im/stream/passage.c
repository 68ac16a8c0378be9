/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/stream/passage.h"

#include <stdlib.h>

#include "base/event/loop.h"
#include "base/util/cleanup.h"
#include "base/util/hashmap.h"
#include "base/util/mem.h"
#include "base/util/strbuf.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/live.h"
#include "node/im/core/user.h"
#include "node/im/remote/gates.h"
#include "node/im/sync/outlet.h"

/* ---- What was said ---------------------------------------------------------------------- */

static size_t passage_slot(struct span to)
{
    return (hashmap_hash(to) >> 32) % PASSAGE_SLOTS;
}

void passage_said(struct passage_log *log, const struct im_worker *w, struct span to,
                  bool is_shown)
{
    const uint32_t now_ms = (uint32_t)im_worker_now_ms(w) | 1;
    log->said_ms[passage_slot(to)] = now_ms;
    if (is_shown)
        log->shown_ms = now_ms;
}

static bool passage_is_fresh(uint32_t said_ms, const struct im_worker *w)
{
    return said_ms && (uint32_t)im_worker_now_ms(w) - (said_ms & ~1U) < PASSAGE_MS;
}

/* ---- The question ----------------------------------------------------------------------- */

/* It belongs to the worker where it is, but for what home alone touches. */
struct passage {
    struct message message; /* first: on its way */
    struct im_worker *home, *worker;
    char *own, *to;          /* own: until its other clients were looked after, at home */
    uint64_t last_post;      /* of the worker's outlet, when the question came there */
    struct outlet_wait wait; /* for one of these */
    /* Home's. */
    struct wheel_timer timer;
    void (*over)(void *arg); /* NULL: nobody waits any more */
    void *arg;
};

static void passage_free(struct message *m)
{
    struct passage *p = (struct passage *)m;
    free(p->own);
    free(p->to);
    free(p);
}

/* Nobody waits any more. */
static void passage_release(struct passage *p)
{
    p->over = NULL;
    wheel_cancel(loop_wheel(p->home->loop), &p->timer);
}

static void passage_end(struct passage *p)
{
    void (*over)(void *arg) = p->over;
    passage_release(p);
    if (over)
        over(p->arg);
}

static void passage_overdue(struct wheel_timer *t, void *arg)
{
    (void)t;
    passage_end(arg);
}

static void passage_came_home(struct message *m, void *owner)
{
    (void)owner;
    struct passage *p = (struct passage *)m;
    struct im_worker *home = p->home;
    passage_end(p);
    passage_free(m);
    home->pending--;
    im_worker_settled(home);
}

static void passage_go_home(struct message *m)
{
    m->deliver = passage_came_home;
    m->discard = passage_free;
    loop_reply(((struct passage *)m)->home->loop, m);
}

/* Whether a node that serves the address lacks something yet. */
static bool passage_is_under_way(struct passage *p)
{
    struct im_worker *w = p->worker;
    const struct span address = span_text(p->own ? p->own : p->to);
    if (!w->is_open)
        return false;
    if (!im_is_local(w->im, address))
        return outlet_wait(&w->outlet, gates_where(w, address), p->last_post, &p->wait);
    const struct user *u = user_find(w, address);
    for (const struct live *l = u ? u->lives : NULL; l; l = l->next)
        if (!l->session && (l->has_carbons || !p->own) &&
            outlet_wait(&w->outlet, l->node_id, p->last_post, &p->wait))
            return true;
    return false;
}

static void passage_came(struct message *m, void *owner)
{
    (void)owner;
    struct passage *p = (struct passage *)m;
    p->last_post = p->worker->outlet.post_count;
    p->wait.taken(&p->wait);
}

/* Behind the live stanza, to the worker that hands it out. */
static void passage_leave(struct passage *p)
{
    struct im *im = p->home->im;
    free(STEAL(p->own));
    p->worker = im_worker_of(im, im_actor(im, span_text(p->to)));
    p->message.deliver = passage_came;
    p->message.discard = passage_go_home;
    loop_reply(p->worker->loop, &p->message);
}

static void passage_look(struct outlet_wait *wait)
{
    struct passage *p = (struct passage *)((char *)wait - offsetof(struct passage, wait));
    if (passage_is_under_way(p))
        return;
    if (p->own)
        passage_leave(p);
    else
        passage_go_home(&p->message);
}

/* ---- Who waits -------------------------------------------------------------------------- */

static void passage_over(void *arg)
{
    struct passage_wait *wait = arg;
    wait->out = NULL;
    wait->is_over = true;
    wait->over(wait);
}

bool passage_holds(struct passage_wait *wait, const struct passage_log *log,
                   struct im_worker *w, struct span own, struct span to)
{
    if (wait->is_over || wait->out)
        return !wait->is_over;
    if (w->peer_count == 0 || !passage_is_fresh(log->said_ms[passage_slot(to)], w))
        return false;
    struct passage *p = mem_zeroed(1, sizeof(*p));
    *p = (struct passage){.home = w,
                          .worker = w,
                          .to = mem_text(to.ptr, to.size),
                          .last_post = w->outlet.post_count,
                          .wait = {.taken = passage_look},
                          .timer = {.expired = passage_overdue, .arg = p},
                          .over = passage_over,
                          .arg = wait};
    wait->out = p;
    w->pending++;
    wheel_set(loop_wheel(w->loop), &p->timer, im_worker_now_ms(w) + PASSAGE_MS);
    if (passage_is_fresh(log->shown_ms, w)) {
        p->own = mem_text(own.ptr, own.size);
        passage_look(&p->wait);
    } else {
        passage_leave(p);
    }
    return true;
}

void passage_forget(struct passage_wait *wait)
{
    if (wait->out)
        passage_release(wait->out);
    wait->out = NULL;
}
