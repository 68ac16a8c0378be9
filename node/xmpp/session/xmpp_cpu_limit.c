/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/session/xmpp_cpu_limit.h"

#include <stdlib.h>

#include "base/event/loop.h"
#include "base/sys/monoclock.h"
#include "base/util/mem.h"
#include "node/im/core/im.h"
#include "node/xmpp/core/stream_channel.h"
#include "node/xmpp/core/xmpp_session_state.h"
#include "node/xmpp/session/xmpp_order.h"
#include "node/xmpp/session/xmpp_sm.h"
#include "proto/xml/xml_node.h"
#include "proto/xmpp/core/xmpp_ns.h"

/* The burst is one second's limit divided by this. It bounds how long other clients wait. */
enum { SHARE_BURST_PART = 5 };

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
    const bool is_paused = share->is_window_closed || share_is_ahead(share) || share->first;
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
    const uint32_t rate = im_worker_settings(f->worker)->work_ms * 1000;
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
    if (item)
        share->first = item->next;
    return item;
}

static void share_item_free(struct xmpp_cpu_limit_item *item)
{
    arena_done(&item->arena);
    free(item);
}

void xmpp_cpu_limit_resume(struct xmpp_session *f)
{
    while (f->share.first && !share_is_ahead(&f->share) &&
           !xmpp_order_holds(f, f->share.first->node)) {
        struct xmpp_cpu_limit_item *item = share_next(&f->share);
        share_take(f, &item->arena, item->node);
        share_item_free(item);
    }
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
    if (!share->first && !share_is_ahead(share) && !xmpp_order_holds(f, node)) {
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
    if (xml_node_is(node, "r", XMPP_NS_SM) && !share_is_ahead(share))
        xmpp_sm_request_queued(f);
    share_notify(f);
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

bool xmpp_cpu_limit_flush(struct xmpp_session *f, bool is_orderly)
{
    while (f->share.first) {
        struct xmpp_cpu_limit_item *item = f->share.first;
        const bool is_taken = (is_orderly || !f->flow.is_on) && !share_is_iq_get(item->node);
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
    if (f->worker)
        wheel_cancel(loop_wheel(im_worker_loop(f->worker)), &f->share.timer);
    while ((item = share_next(&f->share)))
        share_item_free(item);
}
