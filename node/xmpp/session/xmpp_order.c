/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/session/xmpp_order.h"

#include <stdlib.h>

#include "base/event/loop.h"
#include "base/event/mailbox.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "node/im/core/im.h"
#include "node/im/room/rooms.h"
#include "node/im/stream/input_order.h"
#include "node/im/sync/feed.h"
#include "node/xmpp/core/xmpp_session_state.h"
#include "proto/xml/xml_node.h"
#include "proto/xmpp/core/xmpp_ns.h"

/* Defers the end of a wait until the IM core has returned to the loop. */
struct xmpp_order_wakeup {
    struct message message;
    struct xmpp_session *xmpp; /* NULL: cancelled */
    uint64_t index;            /* of the newest finished change */
};

static void order_release(struct xmpp_session *f)
{
    struct xmpp_order *order = &f->order;

    order->released_n = order->newest_n;
    wheel_cancel(loop_wheel(im_worker_loop(f->worker)), &order->deadline);
    order->released(f);
}

static void order_expired(struct wheel_timer *timer, void *arg)
{
    (void)timer;
    order_release(arg);
}

static void order_wakeup_free(struct message *message)
{
    struct xmpp_order_wakeup *wakeup = CONTAINER_OF(message, struct xmpp_order_wakeup, message);

    if (wakeup->xmpp)
        wakeup->xmpp->order.wakeup = NULL;
    free(wakeup);
}

static void order_woken(struct message *message, void *owner)
{
    const struct xmpp_order_wakeup *wakeup =
        CONTAINER_OF(message, struct xmpp_order_wakeup, message);
    struct xmpp_session *f = wakeup->xmpp;
    const uint64_t index = wakeup->index;
    (void)owner;

    order_wakeup_free(message);
    if (f && f->session)
        feed_follow(f->worker, index); /* may end the session */
    if (f && !(f->session && input_order_pending(f->session, f->order.released_n)))
        order_release(f);
}

void xmpp_order_change_finished(void *arg, uint64_t index)
{
    struct xmpp_session *f = arg;
    struct xmpp_order *order = &f->order;

    if (!order->wakeup) {
        order->wakeup = mem_zeroed(1, sizeof(*order->wakeup));
        order->wakeup->message.deliver = order_woken;
        order->wakeup->message.discard = order_wakeup_free;
        order->wakeup->xmpp = f;
        loop_later(im_worker_loop(f->worker), &order->wakeup->message);
    }
    if (index > order->wakeup->index)
        order->wakeup->index = index;
}

void xmpp_order_taken(struct xmpp_session *f)
{
    struct xmpp_order *order = &f->order;
    const uint64_t n = f->session ? input_order_pending(f->session, order->newest_n) : 0;
    struct loop *loop = im_worker_loop(f->worker);

    if (n == 0)
        return;
    order->newest_n = n;
    loop_timer_after(loop, &order->deadline, XMPP_ORDER_WAIT_MS);
}

/* Roster sets and subscription stanzas read no state before their commit, and the log keeps
 * their order. A client can therefore have many of them committed at once. */
static bool order_is_kept_by_log(const struct xml_node *element)
{
    const struct span type = xml_node_attr(element, "type");

    if (span_is(element->name, "presence"))
        return span_has_prefix(type, SPAN("subscribe")) ||
               span_has_prefix(type, SPAN("unsubscribe"));
    return span_is(element->name, "iq") && span_is(type, "set") &&
           span_is_none(xml_node_attr(element, "to")) &&
           xml_node_child(element, "query", XMPP_NS_ROSTER);
}

/* The same holds for joins among themselves. */
static bool order_is_further_join(const struct xmpp_session *f, const struct xml_node *element)
{
    const struct span to = xml_node_attr(element, "to");

    return span_is(element->name, "presence") && span_is_none(xml_node_attr(element, "type")) &&
           to.size && xml_node_child(element, "x", XMPP_NS_MUC) && rooms_is(f->im, to) &&
           input_order_has_only_joins(f->session);
}

bool xmpp_order_holds(const struct xmpp_session *f, const struct xml_node *element)
{
    return f->session && f->order.released_n != f->order.newest_n &&
           !span_is(element->ns, XMPP_NS_SM) && !order_is_kept_by_log(element) &&
           !order_is_further_join(f, element);
}

void xmpp_order_open(struct xmpp_session *f, void (*released)(struct xmpp_session *f))
{
    f->order.released = released;
    f->order.deadline = (struct wheel_timer){.expired = order_expired, .arg = f};
}

void xmpp_order_done(struct xmpp_session *f)
{
    if (f->order.wakeup)
        f->order.wakeup->xmpp = NULL;
    if (f->worker)
        wheel_cancel(loop_wheel(im_worker_loop(f->worker)), &f->order.deadline);
}
