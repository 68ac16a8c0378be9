/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/session/xmpp_cpu_limit.h"

#include <stdlib.h>

#include "base/event/loop.h"
#include "base/sys/monoclock.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "node/im/core/im.h"
#include "node/im/core/session_state.h"
#include "node/im/presence/detached_status.h"
#include "node/im/session/session.h"
#include "node/xmpp/core/stream_channel.h"
#include "node/xmpp/core/xmpp_session_state.h"
#include "node/xmpp/session/xmpp_order.h"
#include "node/xmpp/session/xmpp_priority.h"
#include "node/xmpp/session/xmpp_sm.h"
#include "proto/xml/xml_node.h"
#include "proto/xmpp/core/xmpp_ns.h"

/* The burst is one second's limit divided by this. It bounds how long other clients wait. */
enum { SHARE_BURST_PART = 5 };

enum {
    SHARE_TURN_MAX = 16, /* bulk elements in one turn: a login, or a status for all rooms */
    /* While a client waits for the scheduler, it is read this far. A message may follow. */
    SHARE_AHEAD_COUNT = 64,
    SHARE_AHEAD_SIZE = 256 << 10,
};

struct xmpp_cpu_limit_item {
    struct xmpp_cpu_limit_item *next;
    struct arena arena;
    struct xml_node *node;
};

static bool share_is_ahead(const struct xmpp_share *share)
{
    return share->is_working || wheel_is_set(&share->timer);
}

static void share_notify(struct xmpp_session *f)
{
    struct xmpp_share *share = &f->share;
    const bool reads_ahead = share->task.is_waiting && share->count < SHARE_AHEAD_COUNT &&
                             share->size < SHARE_AHEAD_SIZE;
    const bool is_paused =
        share->is_window_closed || share_is_ahead(share) || (share->first && !reads_ahead);
    if (is_paused == share->is_paused || f->is_shut || f->is_gone)
        return;
    share->is_paused = is_paused;
    stream_channel_pause(f->channel, is_paused);
}

static void share_over(struct wheel_timer *timer, void *arg);

static void share_charge(struct xmpp_session *f, uint64_t took_us)
{
    struct xmpp_share *share = &f->share;
    struct loop *loop = im_worker_loop(f->worker);
    const uint32_t rate = im_worker_settings(f->worker)->cpu_ms_per_second * 1000;
    const uint64_t wait_ms = token_bucket_charge(&share->bucket, rate, rate / SHARE_BURST_PART,
                                                 took_us, loop_now_ms(loop));
    if (wait_ms == 0 || !f->session)
        return;
    wheel_cancel(loop_wheel(loop), &share->timer);
    share->timer = (struct wheel_timer){.expired = share_over, .arg = f};
    loop_timer_after(loop, &share->timer, wait_ms);
}

static void share_worked(struct xmpp_session *f, uint64_t took_us)
{
    f->share.is_working = false;
    share_charge(f, took_us);
    share_over(NULL, f);
}

static void share_take(struct xmpp_session *f, struct arena *arena, struct xml_node *node)
{
    const uint64_t began_us = monoclock_us();
    f->share.worked = share_worked;
    xmpp_session_take(f, arena, node);
    xmpp_order_taken(f);
    share_charge(f, monoclock_us() - began_us);
}

/* Dequeues the first item; the caller frees it. */
static struct xmpp_cpu_limit_item *share_next(struct xmpp_share *share)
{
    struct xmpp_cpu_limit_item *item = share->first;
    if (!item)
        return NULL;
    share->first = item->next;
    share->count--;
    share->size -= arena_size(&item->arena);
    return item;
}

static void share_item_free(struct xmpp_cpu_limit_item *item)
{
    arena_done(&item->arena);
    free(item);
}

static struct xmpp_priority share_priority(const struct xmpp_session *f,
                                           const struct xml_node *node)
{
    return f->session ? xmpp_priority_of(
                            node, session_unfinished(f->session, XMPP_PRIORITY_FLOOD_COUNT))
                      : (struct xmpp_priority){0};
}

static bool share_has_next(const struct xmpp_session *f)
{
    return f->share.first && !share_is_ahead(&f->share) &&
           !xmpp_order_holds(f, f->share.first->node);
}

/* The highest priority among the first queued elements. */
static enum scheduler_class share_class(const struct xmpp_session *f)
{
    enum scheduler_class class = SCHEDULER_BACKGROUND;
    const struct xmpp_cpu_limit_item *item = f->share.first;
    for (size_t i = 0; item && i < SHARE_AHEAD_COUNT; item = item->next, i++) {
        const struct xmpp_priority priority = share_priority(f, item->node);
        class = MIN(class, priority.class);
    }
    return class;
}

/* Takes queued elements, among them bulk ones until the turn has had `most`. */
static void share_take_queued(struct xmpp_session *f, unsigned most)
{
    while (share_has_next(f)) {
        const bool is_bulk = share_priority(f, f->share.first->node).is_bulk;
        if (is_bulk && f->share.turn_count >= most)
            return;
        f->share.turn_count += is_bulk;
        struct xmpp_cpu_limit_item *item = share_next(&f->share);
        share_take(f, &item->arena, item->node);
        share_item_free(item);
        if (is_bulk && scheduler_should_yield(f->worker))
            f->share.turn_count = SHARE_TURN_MAX;
    }
}

static void share_turn(struct scheduler_task *task)
{
    struct xmpp_session *f = CONTAINER_OF(task, struct xmpp_session, share.task);
    f->share.turn_ms = loop_now_ms(im_worker_loop(f->worker));
    share_take_queued(f, SHARE_TURN_MAX);
    if (share_has_next(f)) {
        f->share.turn_count = 0;
        scheduler_queue(f->worker, task, share_class(f));
    }
    share_notify(f);
}

void xmpp_cpu_limit_resume(struct xmpp_session *f)
{
    struct xmpp_share *share = &f->share;
    if (!share->task.is_waiting)
        share_take_queued(f, 0);
    if (share->task.is_waiting || !share_has_next(f)) {
        share_notify(f);
        return;
    }
    share->task.run = share_turn;
    /* The elements of one read arrive one by one, and share a turn. */
    if (share->turn_ms == loop_now_ms(im_worker_loop(f->worker)) &&
        share->turn_count < SHARE_TURN_MAX) {
        scheduler_run(f->worker, &share->task, share_class(f));
        return;
    }
    share->turn_count = 0;
    scheduler_submit(f->worker, &share->task, share_class(f));
    share_notify(f);
}

static void share_over(struct wheel_timer *timer, void *arg)
{
    struct xmpp_session *f = arg;
    (void)timer;
    if (!f->is_gone)
        xmpp_cpu_limit_resume(f);
}

void xmpp_cpu_limit_element(struct xmpp_session *f, struct arena *arena, struct xml_node *node)
{
    struct xmpp_share *share = &f->share;
    const struct xmpp_priority priority = share_priority(f, node);
    const bool is_next = !share->first && !share_is_ahead(share) && !xmpp_order_holds(f, node);
    /* An acknowledgement does not depend on the client's earlier stanzas. */
    if (is_next ? !priority.is_bulk : f->flow.is_on && xml_node_is(node, "a", XMPP_NS_SM)) {
        share_take(f, arena, node);
        if (share_is_ahead(share))
            share_notify(f);
        return;
    }
    struct xmpp_cpu_limit_item *item = mem_zeroed(1, sizeof(*item));
    *item = (struct xmpp_cpu_limit_item){.arena = *arena, .node = node};
    *arena = (struct arena){0};
    if (!share->first)
        share->rest = &share->first;
    *share->rest = item;
    share->rest = &item->next;
    share->count++;
    share->size += arena_size(&item->arena);
    if (xml_node_is(node, "r", XMPP_NS_SM) && !share_is_ahead(share))
        xmpp_sm_request_queued(f);
    if (share->task.is_waiting && share->count <= SHARE_AHEAD_COUNT)
        scheduler_queue(f->worker, &share->task, priority.class);
    xmpp_cpu_limit_resume(f);
}

void xmpp_cpu_limit_window(struct xmpp_session *f, bool is_open)
{
    f->share.is_window_closed = !is_open;
    share_notify(f);
}

/* Whether the element is an IQ get, which is pointless once the client has disconnected. */
static bool share_is_iq_get(const struct xml_node *node)
{
    return span_is(node->name, "iq") && span_is(xml_node_attr(node, "type"), "get");
}

/* A page that has sent <closing/> will not resume its session. */
static bool share_may_resume(const struct xmpp_session *f)
{
    for (const struct xmpp_cpu_limit_item *item = f->share.first; item; item = item->next)
        if (xml_node_child(item->node, "closing", DETACHED_STATUS_NS))
            return false;
    return f->flow.is_on && f->flow.is_resumable && !(f->session && f->session->is_page_closed);
}

bool xmpp_cpu_limit_flush(struct xmpp_session *f, bool is_orderly)
{
    const bool is_resent = !is_orderly && share_may_resume(f);

    while (f->share.first) {
        struct xmpp_cpu_limit_item *item = f->share.first;
        const bool is_taken = !is_resent && !share_is_iq_get(item->node);
        if (is_taken && xmpp_order_holds(f, item->node))
            return false;
        (void)share_next(&f->share);
        if (is_taken) {
            xmpp_session_take(f, &item->arena, item->node);
            xmpp_order_taken(f);
        }
        share_item_free(item);
    }
    return true;
}

void xmpp_cpu_limit_done(struct xmpp_session *f)
{
    struct xmpp_cpu_limit_item *item = NULL;
    scheduler_cancel(f->worker, &f->share.task);
    if (f->worker)
        wheel_cancel(loop_wheel(im_worker_loop(f->worker)), &f->share.timer);
    while ((item = share_next(&f->share)))
        share_item_free(item);
}
