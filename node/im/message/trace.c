/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/message/trace.h"

#include <stdio.h>
#include <stdlib.h>

#include "admin/core/admin_hooks.h"
#include "base/event/loop.h"
#include "base/sys/monoclock.h"
#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/list.h"
#include "base/util/mem.h"
#include "base/util/utf8.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/packet.h"
#include "node/im/sync/live_send.h"
#include "proto/rpc/rpc_message.h"

static void trace_copy(char *buffer, size_t size, struct span text)
{
    (void)snprintf(buffer, size, "%.*s",
                   SPAN_ARG(span_is_none(text) ? SPAN("") : utf8_cut(text, size - 1)));
}

void trace_open(struct trace *t)
{
    t->entries = mem_zeroed(TRACE_MAX, sizeof(*t->entries));
}

static void trace_put(struct trace *t, enum trace_what what, const struct packet *p,
                      struct span resource)
{
    struct trace_entry *e = t->entries ? &t->entries[t->count++ % TRACE_MAX] : NULL;
    if (!e)
        return;
    e->time_us = monoclock_wall_us();
    e->index = p->index;
    e->what = what;
    e->has_from_left = e->has_to_left = false;
    trace_copy(e->from, sizeof(e->from), p->from);
    trace_copy(e->to, sizeof(e->to), p->to);
    trace_copy(e->resource, sizeof(e->resource), resource);
}

void trace_add(struct im_worker *w, enum trace_what what, const struct packet *p,
               struct span resource)
{
    if (packet_is_message(p))
        trace_put(&w->trace, what, p, resource);
}

void trace_acknowledged(struct im_worker *w, uint64_t index, struct span user,
                        struct span resource)
{
    trace_put(&w->trace, TRACE_ACKNOWLEDGED, &(struct packet){.index = index, .to = user},
              resource);
}

static bool trace_names(const char *address, struct span user)
{
    return user.size > 0 && strncmp(address, user.ptr, user.size) == 0 &&
           (address[user.size] == '\0' || address[user.size] == '/');
}

void trace_forget(struct im_worker *w, struct span user)
{
    for (uint64_t i = 0; i < MIN(w->trace.count, TRACE_MAX); i++) {
        struct trace_entry *e = &w->trace.entries[i];
        e->has_from_left = e->has_from_left || trace_names(e->from, user);
        e->has_to_left = e->has_to_left || trace_names(e->to, user);
    }
}

/* ---- Collecting a user's entries -------------------------------------------------------- */

static bool trace_is_about(const struct trace_entry *e, struct span user)
{
    return (!e->has_from_left && trace_names(e->from, user)) ||
           (!e->has_to_left && trace_names(e->to, user));
}

/* Collects the user's entries, newest first. The steps are allocated in the arena and borrow
 * the ring's strings. */
static void trace_gather(const struct im_worker *w, struct span user, struct arena *arena,
                         Live__Trace *out)
{
    const struct trace *t = &w->trace;
    const uint64_t first = t->count > TRACE_MAX ? t->count - TRACE_MAX : 0;
    out->steps = arena_zeroed(arena, ADMIN_HOOKS_STEPS_MAX * sizeof(void *));
    for (uint64_t i = t->count; i > first && out->n_steps < ADMIN_HOOKS_STEPS_MAX; i--) {
        struct trace_entry *e = &t->entries[(i - 1) % TRACE_MAX];
        if (!trace_is_about(e, user))
            continue;
        Live__TraceStep *step = RPC_MESSAGE_NEW(arena, live__trace_step);
        step->time_us = e->time_us;
        step->index = e->index;
        step->from = e->from;
        step->to = e->to;
        step->what = (uint32_t)e->what;
        step->resource = e->resource;
        step->node_id = w->im->config.node_id;
        out->steps[out->n_steps++] = step;
    }
}

/* ---- Requests --------------------------------------------------------------------------- */

struct trace_pending {
    struct message message; /* posted to the worker */
    struct im *im;
    struct admin_hooks_trace *ask;
    SLIST_ENTRY(trace_pending) entry;
    struct im_worker *worker;
    struct wheel_timer timer;
    uint64_t ticket;
    size_t missing_count;
};

static const char *const trace_sentences[TRACE_WHATS] = {
    [TRACE_KEPT] = "sent, to be stored and archived",
    [TRACE_QUEUED] = "sent, to be stored until delivered",
    [TRACE_PASSED] = "sent, not to be stored",
    [TRACE_REFUSED] = "refused, bounced to the sender",
    [TRACE_GIVEN] = "passed to the client",
    [TRACE_HELD] = "held until the client is active",
    [TRACE_CARBON] = "copied to another client",
    [TRACE_OTHER_NODE] = "forwarded to the client's node",
    [TRACE_WAITS] = "recipient offline, queued",
    [TRACE_UNDELIVERED] = "recipient offline, not stored",
    [TRACE_ACKNOWLEDGED] = "delivered to the client",
};

static void trace_take(struct admin_hooks_trace *ask, const Live__Trace *answer)
{
    for (size_t i = 0; i < answer->n_steps; i++) {
        const Live__TraceStep *from = answer->steps[i];
        if (ask->step_count == ADMIN_HOOKS_STEPS_MAX || from->what >= TRACE_WHATS ||
            !trace_sentences[from->what])
            continue;
        struct admin_hooks_step *step = &ask->steps[ask->step_count++];
        step->time_us = from->time_us;
        step->index = from->index;
        step->node_id = from->node_id;
        step->what = trace_sentences[from->what];
        trace_copy(step->from, sizeof(step->from), span_text(from->from));
        trace_copy(step->to, sizeof(step->to), span_text(from->to));
        trace_copy(step->resource, sizeof(step->resource), span_text(from->resource));
    }
}

/* Answers and frees a request that is already unlinked. */
static void trace_close(struct trace_pending *q)
{
    wheel_cancel(loop_wheel(q->worker->loop), &q->timer);
    q->ask->silent_count = q->missing_count;
    admin_hooks_trace_answer(q->ask);
    free(q);
}

static void trace_finish(struct trace_pending *q)
{
    SLIST_REMOVE(&q->worker->trace.queries, q, trace_pending, entry);
    trace_close(q);
}

static void trace_overdue(struct wheel_timer *timer, void *arg)
{
    (void)timer;
    trace_finish(arg);
}

/* Sends to one node, or to all if `to` is 0. */
static void trace_send(struct im_worker *w, uint64_t to, struct span user, Live__Trace *trace)
{
    Live__Note note = LIVE__NOTE__INIT;
    note.body_case = LIVE__NOTE__BODY_TRACE;
    note.trace = trace;
    live_send_note(w, to, user, &note);
}

static void trace_answer_node(struct im_worker *w, uint64_t to, const Live__Note *note)
{
    CLEANUP(arena_done) struct arena arena = {0};
    Live__Trace answer = LIVE__TRACE__INIT;
    answer.ticket = note->trace->ticket;
    answer.is_answer = true;
    trace_gather(w, span_text(note->user), &arena, &answer);
    trace_send(w, to, span_text(note->user), &answer);
}

void trace_receive(struct im_worker *w, uint64_t from, const Live__Note *note)
{
    struct trace_pending *q = SLIST_FIRST(&w->trace.queries);
    if (!note->trace->is_answer) {
        trace_answer_node(w, from, note);
        return;
    }
    while (q && q->ticket != note->trace->ticket)
        q = SLIST_NEXT(q, entry);
    if (!q)
        return;
    trace_take(q->ask, note->trace);
    if (--q->missing_count == 0)
        trace_finish(q);
}

/* Runs on the user's worker. */
static void trace_begin(struct message *message, void *owner)
{
    struct trace_pending *q = CONTAINER_OF(message, struct trace_pending, message);
    struct im_worker *w = im_worker_of(q->im, span_text(q->ask->user));
    CLEANUP(arena_done) struct arena arena = {0};
    Live__Trace own = LIVE__TRACE__INIT, query = LIVE__TRACE__INIT;
    (void)owner;
    q->worker = w;
    q->ticket = query.ticket = ++w->trace.last_ticket;
    q->missing_count = w->is_open && !w->is_closing ? w->peer_count : 0;
    SLIST_INSERT_HEAD(&w->trace.queries, q, entry);
    trace_gather(w, span_text(q->ask->user), &arena, &own);
    trace_take(q->ask, &own);
    if (q->missing_count == 0) {
        trace_finish(q);
        return;
    }
    q->timer = (struct wheel_timer){.expired = trace_overdue, .arg = q};
    loop_timer_after(w->loop, &q->timer, TRACE_ANSWER_MS);
    trace_send(w, 0, span_text(q->ask->user), &query);
}

/* Called if the worker's loop has ended. */
static void trace_dropped(struct message *message)
{
    struct trace_pending *q = CONTAINER_OF(message, struct trace_pending, message);
    admin_hooks_trace_answer(q->ask);
    free(q);
}

int trace_ask(struct im *im, struct admin_hooks_trace *ask)
{
    struct trace_pending *q = mem_zeroed(1, sizeof(*q));
    *q = (struct trace_pending){
        .message = {.deliver = trace_begin, .discard = trace_dropped}, .im = im, .ask = ask};
    const int rc = loop_post(im_loop_of(im, span_text(ask->user)), &q->message);
    if (rc < 0)
        free(q);
    return rc;
}

void trace_done(struct im_worker *w)
{
    struct trace_pending *q;
    while ((q = SLIST_FIRST(&w->trace.queries))) {
        SLIST_REMOVE_HEAD(&w->trace.queries, entry);
        trace_close(q);
    }
    free(w->trace.entries);
    w->trace = (struct trace){0}; /* a request may still arrive */
}
