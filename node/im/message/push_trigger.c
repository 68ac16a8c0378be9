/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/message/push_trigger.h"

#include <string.h>

#include "base/event/loop.h"
#include "base/sys/log.h"
#include "base/sys/metric.h"
#include "base/sys/monoclock.h"
#include "node/im/core/im_worker.h"
#include "replication/commit_interest.h"
#include "replication/config_watch.h"
#include "replication/read/read.h"
#include "replication/read/read_feed.h"
#include "replication/replica.h"

static uint64_t push_trigger_slot_ms(const struct push_trigger *u)
{
    const uint64_t ms = u->worker->settings.unreached_after_ms / PUSH_TRIGGER_SLOTS;
    return ms ? ms : 1;
}

static bool push_trigger_is_ours(const struct push_trigger *u, const Store__FeedRow *row,
                                 const Store__MessageRow *message)
{
    struct span user = SPAN_NONE;

    if (row->kind == STORE__FEED_ROW__KIND__ROOM_MESSAGE)
        return message != NULL;
    if ((row->kind == STORE__FEED_ROW__KIND__MESSAGE && message && !message->is_delivered) ||
        (row->kind == STORE__FEED_ROW__KIND__SUBSCRIPTION &&
         row->subscription == STORE__SUBSCRIBE_KIND__SUBSCRIBE_ASK))
        user = span_text(row->user);
    else if (row->kind == STORE__FEED_ROW__KIND__ROOM_OCCUPANT && row->room &&
             row->room->occupant)
        user = address_bare_of(span_text(row->room->occupant->address));
    return user.size && im_worker_of(u->worker->im, user) == u->worker &&
           im_is_local(u->worker->im, user);
}

/* age: in slots. */
static void push_trigger_put(struct push_trigger *u, uint64_t index, struct span user,
                             uint64_t age)
{
    struct strbuf *slot =
        &u->slots[(u->now + PUSH_TRIGGER_SLOTS + 1 - age) % (PUSH_TRIGGER_SLOTS + 1)];

    if (slot->size > PUSH_TRIGGER_SIZE_MAX)
        return;
    strbuf_add(slot, span_of(&index, sizeof(index)));
    strbuf_add(slot, user);
    strbuf_add_byte(slot, '\0');
    if (u->is_asleep)
        loop_timer_after(u->worker->loop, &u->timer, push_trigger_slot_ms(u));
    u->is_asleep = false;
}

static void push_trigger_handle(struct push_trigger *u, const struct push_trigger_event *event)
{
    const uint64_t age = event->age_ms / push_trigger_slot_ms(u);

    if (event->row->kind == STORE__FEED_ROW__KIND__MESSAGE &&
        event->message->class_ == STORE__MESSAGE_CLASS__KEEP &&
        event->age_ms < u->worker->settings.unreached_after_ms + PUSH_TRIGGER_GAP_MS)
        push_trigger_put(u, event->index, span_text(event->row->user),
                         MIN(age, PUSH_TRIGGER_SLOTS));
    if (u->notify)
        u->notify(u->arg, event);
}

void push_trigger_row(struct push_trigger *u, uint64_t index, const Store__FeedRow *row,
                      const Store__MessageRow *message)
{
    if (u->is_leading && push_trigger_is_ours(u, row, message))
        push_trigger_handle(
            u, &(struct push_trigger_event){.index = index, .row = row, .message = message});
}

static void push_trigger_look(const struct push_trigger *u, uint64_t index, struct span user)
{
    if (read_inbox_has(im_view(u->worker->im), user, index) != 1)
        return;
    metric_add(u->count, 1);
    log_debug("im: no client has acknowledged a message", LOG_SPAN("user", user),
              LOG_U64("message", index));
}

static void push_trigger_look_at_all(const struct push_trigger *u, const struct strbuf *slot)
{
    struct span rest = strbuf_span(slot);

    while (rest.size) {
        uint64_t index = 0;
        memcpy(&index, rest.ptr, sizeof(index));
        rest = span_from(rest, sizeof(index));
        const struct span user = span_first(rest, span_index(rest, '\0'));
        rest = span_from(rest, user.size + 1);
        push_trigger_look(u, index, user);
    }
}

void push_trigger_set_push(struct push_trigger *u, bool is_on)
{
    u->is_push_on = is_on;
    if (u->is_interested == (is_on && u->is_leading))
        return;
    u->is_interested = !u->is_interested;
    commit_interest_set_recipients(replica_interest(im_replica(u->worker->im)),
                                   u->is_interested);
}

/* ---- Leader changes --------------------------------------------------------------------- */

static bool push_trigger_take_row(uint64_t index, const Store__FeedRow *row,
                                  const Store__MessageRow *message, void *arg)
{
    struct push_trigger *u = arg;
    const uint64_t now_us = wallclock_us();
    struct push_trigger_event event = {.index = index, .row = row, .message = message};

    if (index > u->worker->feed.position)
        return false;
    if (message && now_us > message->stamp_us)
        event.age_ms = (now_us - message->stamp_us) / 1000;
    if (push_trigger_is_ours(u, row, message) &&
        event.age_ms < u->worker->settings.unreached_after_ms + PUSH_TRIGGER_REPEAT_MS)
        push_trigger_handle(u, &event);
    return true;
}

static void push_trigger_take_over(struct push_trigger *u)
{
    const struct im_worker *w = u->worker;
    const uint64_t back_ms = w->settings.unreached_after_ms + PUSH_TRIGGER_REPEAT_MS;
    const uint64_t now_ms = im_worker_now_ms(w);
    const uint64_t position = w->feed.position;
    const uint64_t most =
        position > PUSH_TRIGGER_ENTRIES_MAX ? position - PUSH_TRIGGER_ENTRIES_MAX : 0;
    const uint64_t from =
        recent_changes_index(&w->recent, now_ms > back_ms ? now_ms - back_ms : 0);

    if (read_feed(im_view(w->im), MAX(from, most), push_trigger_take_row, u) < 0)
        log_error("im: change feed cannot be read");
}

static void push_trigger_follow_leader(struct push_trigger *u)
{
    const bool was_leading = u->is_leading;
    struct replica_status status;

    replica_status(im_replica(u->worker->im), &status);
    u->is_leading = status.is_leader;
    push_trigger_set_push(u, u->is_push_on);
    if (u->is_leading && !was_leading)
        push_trigger_take_over(u);
    for (int i = 0; was_leading && !u->is_leading && i <= PUSH_TRIGGER_SLOTS; i++)
        strbuf_done(&u->slots[i]);
}

static void push_trigger_due(struct wheel_timer *t, void *arg)
{
    struct push_trigger *u = arg;

    u->is_asleep = false;
    push_trigger_follow_leader(u);
    u->now = (u->now + 1) % (PUSH_TRIGGER_SLOTS + 1);
    push_trigger_look_at_all(u, &u->slots[u->now]);
    strbuf_done(&u->slots[u->now]);
    u->is_asleep = true;
    for (int i = 0; i <= PUSH_TRIGGER_SLOTS; i++)
        u->is_asleep &= u->slots[i].size == 0;
    if (u->is_asleep)
        config_watch_await(u->worker->config_watch, t, CONFIG_WATCH_FOREVER);
    else
        loop_timer_after(u->worker->loop, t, push_trigger_slot_ms(u));
}

void push_trigger_open(struct push_trigger *u, struct im_worker *w)
{
    u->worker = w;
    u->count = metric_counter("messages_unreached_total",
                              "Messages that no client acknowledged in time.");
    u->timer.expired = push_trigger_due;
    u->timer.arg = u;
    push_trigger_due(&u->timer, u);
}

void push_trigger_attach(struct push_trigger *u, push_trigger_fn notify, void *arg)
{
    u->notify = notify;
    u->arg = arg;
}

void push_trigger_close(struct push_trigger *u)
{
    if (!u->worker)
        return;
    wheel_cancel(loop_wheel(u->worker->loop), &u->timer);
    u->is_asleep = false;
    u->is_leading = false; /* the feed may still be read once more */
    push_trigger_set_push(u, false);
    for (int i = 0; i <= PUSH_TRIGGER_SLOTS; i++)
        strbuf_done(&u->slots[i]);
}
