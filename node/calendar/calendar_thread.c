/* SPDX-License-Identifier: Apache-2.0 */
#include "node/calendar/calendar_thread.h"

#include "admin/features/calendar_admin.h"
#include "base/sys/metric.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "node/calendar/calendar_directory.h"
#include "node/calendar/calendar_poller.h"
#include "node/calendar/calendar_report.h"
#include "node/calendar/calendar_user.h"
#include "node/im/hub/im_hub.h"
#include "node/thread/loop_call.h"
#include "node/thread/service_thread.h"
#include "proto/presence/presence_state.h"
#include "replication/config_watch.h"

enum { CALENDAR_MAILBOX_MAX = 65536, CALENDAR_TICK_MS = 100, CALENDAR_FIRST_TICK_MS = 500 };

struct calendar_thread {
    struct service_thread base;
    struct calendar_context context;
    struct config_watch *watch;
    struct wheel_timer tick;
    struct im *im;
};

/* ---- On the calendar thread ------------------------------------------------------------- */

static void calendar_thread_tick(struct wheel_timer *timer, void *arg)
{
    struct calendar_context *context = arg;
    const bool is_postponed = monoclock_ms() < context->next_scan_ms;

    calendar_directory_sync(context, false);
    for (struct calendar_source *source = context->sources; source; source = source->next)
        calendar_poller_run(source);
    if (context->sources || is_postponed || monoclock_ms() < context->next_scan_ms)
        loop_timer_after(context->loop, timer, CALENDAR_TICK_MS);
    else
        config_watch_await(CONTAINER_OF(timer, struct calendar_thread, tick)->watch, timer,
                           CONFIG_WATCH_FOREVER);
}

static void calendar_thread_record_changed(void *arg, struct record *r)
{
    const struct calendar_context *context = arg;
    struct calendar_user *user = hashmap_find(&context->users, r->key);

    if (user)
        calendar_user_update(user);
}

static void calendar_thread_record_removed(void *arg, struct record *r, bool is_expired)
{
    (void)is_expired;
    calendar_thread_record_changed(arg, r);
}

static void calendar_thread_nodes_changed(void *arg)
{
    ((struct calendar_context *)arg)->has_nodes_changed = true;
}

static void calendar_thread_begin(void *arg)
{
    struct calendar_thread *thread = arg;
    struct calendar_context *context = &thread->context;
    const struct record_table_config table = {.kind = RECORD_TABLE_CALENDARS,
                                              .changed = calendar_thread_record_changed,
                                              .removed = calendar_thread_record_removed,
                                              .arg = context};
    const struct im_hub_observer observer = {.nodes_changed = calendar_thread_nodes_changed,
                                             .arg = context};

    context->hub = im_hub_open(thread->im, context->loop);
    context->records = im_hub_open_table(context->hub, &table);
    im_hub_observe(context->hub, &observer);
    thread->watch = config_watch_open(context->replica, context->loop, CONFIG_WATCH_CLUSTER);
    /* The first tick leaves time for the other nodes' records to arrive. */
    loop_timer_after(context->loop, &thread->tick, CALENDAR_FIRST_TICK_MS);
}

static void calendar_thread_refuse(struct message *self)
{
    calendar_admin_answer(CONTAINER_OF(self, struct calendar_admin_query, message), ERR_CLOSED);
}

static void calendar_thread_queried(struct message *self, void *owner)
{
    struct calendar_admin_query *query =
        CONTAINER_OF(self, struct calendar_admin_query, message);
    struct calendar_context *context = &((struct calendar_thread *)owner)->context;

    if (!context->hub) {
        calendar_thread_refuse(self);
        return;
    }
    calendar_directory_sync(context, true);
    struct calendar_user *user =
        query->is_refresh ? hashmap_find(&context->users, span_text(query->address)) : NULL;
    if (user && user->source)
        calendar_poller_refresh(user, query);
    else
        calendar_report_answer(context, query);
}

static void calendar_thread_hub_closed(void *arg)
{
    struct calendar_thread *thread = arg;

    service_thread_closed(&thread->base);
}

static void calendar_thread_end(void *arg)
{
    struct calendar_thread *thread = arg;
    struct calendar_context *context = &thread->context;
    void *user = NULL;

    if (!context->hub) {
        calendar_thread_hub_closed(thread);
        return;
    }
    wheel_cancel(loop_wheel(context->loop), &thread->tick);
    config_watch_close(STEAL(thread->watch));
    for (struct calendar_source *s = STEAL(context->sources), *next = NULL; s; s = next) {
        next = s->next;
        calendar_poller_close(s);
    }
    /* Completes the users' publish calls, so it comes before they are freed. */
    im_hub_close(STEAL(context->hub), calendar_thread_hub_closed, thread);
    for (size_t at = 0; hashmap_next(&context->users, &at, NULL, &user);)
        calendar_user_free(user);
    hashmap_done(&context->users);
    context->users = (struct hashmap){0};
}

/* ---- On other threads ------------------------------------------------------------------- */

int calendar_thread_open(struct replica *replica, struct service_thread_set *threads,
                         struct calendar_thread **ret_thread)
{
    struct calendar_thread *thread = *ret_thread = mem_zeroed(1, sizeof(*thread));
    struct calendar_context *context = &thread->context;
    const struct presence_state_tuple tuple = {.id = SPAN("calendar"), .is_open = true};
    const struct presence_state meeting = {
        .activities = PRESENCE_STATE_MEETING, .tuples = &tuple, .tuple_count = 1};

    context->replica = replica;
    context->away =
        presence_state_new(&(struct presence_state){.activities = PRESENCE_STATE_AWAY,
                                                    .note = SPAN("Out of office"),
                                                    .tuples = &tuple,
                                                    .tuple_count = 1});
    context->meeting = presence_state_new(&meeting);
    for (size_t i = 0; i < CALENDAR_STATES; i++)
        context->gauges[i] =
            metric_gauge("calendar_users", "Users whose calendars this node polls.", "state",
                         calendar_user_state_names[i]);
    calendar_poller_register_metrics(context);
    thread->tick = (struct wheel_timer){.expired = calendar_thread_tick, .arg = context};
    thread->base = (struct service_thread){.close = calendar_thread_end, .arg = thread};
    const int rc =
        service_thread_init(&thread->base, threads, "calendar", CALENDAR_MAILBOX_MAX);
    context->loop = thread->base.loop;
    return rc < 0 ? rc : service_thread_start(&thread->base);
}

void calendar_thread_serve(struct calendar_thread *thread, struct im *im)
{
    thread->im = im;
    loop_call_send(thread->context.loop, calendar_thread_begin, thread);
}

int calendar_thread_ask(struct calendar_thread *thread, struct calendar_admin_query *query)
{
    query->message =
        (struct message){.deliver = calendar_thread_queried, .discard = calendar_thread_refuse};
    return loop_post(thread->context.loop, &query->message);
}

void calendar_thread_free(struct calendar_thread *thread)
{
    if (!thread)
        return;
    presence_state_unref(thread->context.meeting);
    presence_state_unref(thread->context.away);
    free(thread);
}
