/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/presence/pubsub_notify.h"

#include "node/im/core/im_worker.h"
#include "node/im/core/packet.h"
#include "node/im/core/session_state.h"
#include "node/im/core/user.h"
#include "node/im/presence/item_event.h"
#include "node/im/stream/session_output.h"
#include "replication/read/read_item.h"
#include "replication/read/read_wall.h"

bool pubsub_notify_is_for(const Store__FeedRow *row)
{
    return !strchr(row->user, '@');
}

/* Whether the subscription at this position is the first one that covers the session. */
static bool pubsub_notify_is_first(const Store__ItemOptions *o, size_t position,
                                   const struct session *s)
{
    for (size_t i = 0; i <= position; i++)
        if (strcmp(o->subscribers[i], s->live.address) == 0 ||
            (s->live.is_available && span_is(s->live.bare, o->subscribers[i])))
            return i == position;
    return false;
}

/* Whether a wall separates the user from the publisher of a new or retracted item. */
static bool pubsub_notify_is_walled(const struct user *u, const Store__FeedRow *row)
{
    const struct statedb_view *view = im_view(u->worker->im);
    const struct read_wall_sides sides = read_wall_sides(view, user_name(u));
    READ_OWNED Store__ItemRow *item = NULL;

    if (row->publisher[0])
        return read_wall_separates(view, user_name(u), span_text(row->publisher));
    return read_wall_has_side(&sides) && row->step == STORE__ITEM_STEP__KIND__PUBLISH &&
           read_item_at(view, span_text(row->user), span_text(row->contact), row->item_number,
                        &item) == 1 &&
           read_wall_separates(view, user_name(u), span_text(item->publisher));
}

/* only: the one session to notify, with a delay element; NULL for all of this worker. */
static void pubsub_notify_send(struct im_worker *w, const Store__FeedRow *row,
                               const Store__ItemOptions *o, const struct session *only)
{
    struct packet *p = NULL;

    for (size_t i = 0; i < o->n_subscribers; i++) {
        struct user *u = user_find(w, address_bare_of(span_text(o->subscribers[i])));
        if (!u || !u->sessions || user_blocks(u, READ_PRIVACY_MESSAGE, span_text(row->user)) ||
            pubsub_notify_is_walled(u, row))
            continue;
        if (!p)
            p = item_event_of_change(im_view(w->im), row, o);
        for (struct session *s = u->sessions; p && s; s = s->next)
            if ((!only || s == only) && pubsub_notify_is_first(o, i, s) &&
                !user_filters(u, &s->live, READ_PRIVACY_MESSAGE, span_text(row->user)))
                session_output_event(s, p, only != NULL);
    }
    packet_unref(p);
}

static void pubsub_notify_row(struct im_worker *w, const Store__FeedRow *row,
                              const struct session *only)
{
    READ_OWNED Store__ItemNodeRow *node = NULL;

    if (row->options) /* the node was deleted */
        pubsub_notify_send(w, row, row->options, only);
    else if (read_item_node(im_view(w->im), span_text(row->user), span_text(row->contact),
                            &node) == 1)
        pubsub_notify_send(w, row, node->options, only);
}

void pubsub_notify_changed(struct im_worker *w, const Store__FeedRow *row)
{
    pubsub_notify_row(w, row, NULL);
}

static void pubsub_notify_replay(const Store__FeedRow *row, void *arg)
{
    struct session *s = arg;

    if (pubsub_notify_is_for(row) &&
        !live_session_has_event(&s->live, row->item_number, s->outbound.acked_seq))
        pubsub_notify_row(s->worker, row, s);
}

void pubsub_notify_take_over(struct session *s, uint64_t after_index)
{
    (void)recent_changes_each_item(&s->worker->recent, after_index, pubsub_notify_replay, s);
}
