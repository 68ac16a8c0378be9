/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/events/event_api.h"

#include <stdlib.h>

#include "admin/core/stream_share.h"
#include "admin/events/event_reader.h"
#include "admin/events/presence_api.h"
#include "base/event/loop.h"
#include "base/sys/entropy.h"
#include "base/util/mem.h"
#include "cluster/services/core/services_context.h"
#include "presenced/admin/v1/presence.rpc.h"

enum {
    EVENT_API_SECONDS_MAX = 60,
    EVENT_API_TICK_MS = 200,
    EVENT_API_BUSY_TICK_MS = 10, /* while a reader catches up */
    EVENT_API_CHECK_MS = 800,    /* of the credentials */
    EVENT_API_HEARTBEAT_MS = 5000,
    EVENT_API_LINGER_MS = 5000,       /* the table waits this long for a reader to reconnect */
    EVENT_API_QUEUED_MAX = 256 << 10, /* bytes; beyond them a reader gets no events */
    EVENT_API_STALL_MS = 10000,       /* and after this time it is dropped */
};
static_assert(EVENT_API_SECONDS_MAX * 1000 < PRESENCE_SOURCE_WATCH_MS,
              "a watch outlasts its stream");

/* In the call's arena. */
struct event_api_stream {
    struct event_reader reader;
    uint64_t end_ms, heartbeat_ms, check_ms, served_ms;
    LIST_ENTRY(event_api_stream) entry;
};

struct event_api {
    struct services_context *services;
    struct wheel_timer timer;
    LIST_HEAD(, event_api_stream) streams;
    size_t stream_count;
    struct presence_table table;
    uint64_t table_id; /* random; 0: presence is not followed */
    uint64_t table_used_ms;
};

/* Returns the stream's call, which the caller ends. */
static struct rpc_call *event_api_remove(struct event_api *api, struct event_api_stream *s)
{
    LIST_REMOVE(s, entry);
    api->stream_count--;
    hashmap_done(&s->reader.users);
    return s->reader.call;
}

/* May end the stream. Returns whether more events are waiting. */
static bool event_api_serve(struct event_api *api, struct event_api_stream *s, uint64_t now_ms)
{
    struct http_exchange *exchange = s->reader.call->exchange;
    int rc = 0;

    if (now_ms >= s->check_ms) {
        s->check_ms = now_ms + EVENT_API_CHECK_MS;
        exchange = rpc_call_is_authorized(s->reader.call) ? exchange : NULL;
    }
    if (s->reader.kinds & EVENT_READER_PRESENCE)
        api->table_used_ms = now_ms;
    if (exchange && http_msg_queued(exchange) <= EVENT_API_QUEUED_MAX) {
        s->served_ms = now_ms;
        rc = event_reader_step(&s->reader, &api->table);
        if (now_ms >= s->heartbeat_ms) {
            s->heartbeat_ms = now_ms + EVENT_API_HEARTBEAT_MS;
            event_reader_heartbeat(&s->reader);
        }
    }
    if (rc < 0)
        rpc_call_fail(event_api_remove(api, s), RPC_STATUS_INTERNAL, "ask another node",
                      "cannot read the change feed");
    else if (now_ms - s->served_ms >= EVENT_API_STALL_MS)
        rpc_call_fail(event_api_remove(api, s), RPC_STATUS_RESOURCE_EXHAUSTED,
                      "reconnect with the last event's ID", "the reader is too slow");
    else if (!exchange || now_ms >= s->end_ms)
        rpc_call_finish(event_api_remove(api, s), NULL);
    return rc > 0;
}

static void event_api_close(void *state)
{
    struct event_api *api = state;

    wheel_cancel(loop_wheel(api->services->loop), &api->timer);
    LIST_EACH_SAFE (s, &api->streams, entry)
        presence_api_fail_unavailable(event_api_remove(api, s));
}

static void event_api_tick(struct wheel_timer *timer, void *arg)
{
    struct event_api *api = arg;
    struct presence_source *source = presence_api_source(api->services);
    const uint64_t now_ms = loop_now_ms(api->services->loop);
    bool is_busy = false;

    if (!source) {
        event_api_close(api);
        return;
    }
    LIST_EACH_SAFE (s, &api->streams, entry)
        is_busy = event_api_serve(api, s, now_ms) || is_busy;
    if (api->table_id && now_ms - api->table_used_ms >= EVENT_API_LINGER_MS) {
        source->follow(source, NULL, NULL);
        presence_table_clear(&api->table);
        api->table_id = 0;
    }
    if (api->stream_count || api->table_id)
        loop_timer_after(api->services->loop, timer,
                         is_busy ? EVENT_API_BUSY_TICK_MS : EVENT_API_TICK_MS);
}

static void event_api_follow(struct event_api *api, struct presence_source *source,
                             const struct hashmap *users)
{
    struct span user;

    if (!api->table_id) {
        entropy_fill(&api->table_id, sizeof(api->table_id));
        api->table_id |= 1;
        source->follow(source, presence_table_set, &api->table);
    }
    for (size_t at = 0; hashmap_next(users, &at, &user, NULL);)
        source->watch(source, user);
}

static void event_api_watch(struct rpc_call *call,
                            const Admin__WatchNamedEventsRequest *request)
{
    struct event_api *api = services_module_state(services_context_of(call), &event_api_module);

    if (!services_context_has_directory(call))
        return;
    struct presence_source *source = presence_api_source(api->services);
    if (!source || !call->exchange) {
        presence_api_fail_unavailable(call);
        return;
    }
    struct stream_share share = {0};
    for (const struct event_api_stream *open = LIST_FIRST(&api->streams); open;
         open = LIST_NEXT(open, entry))
        stream_share_count(&share, call, open->reader.call);
    if (!stream_share_admit(share, call))
        return;
    struct event_api_stream *s = arena_zeroed(&call->arena, sizeof(*s));
    if (!event_reader_open(&s->reader, call, request))
        return;
    const bool is_short = request->seconds > 0 && request->seconds < EVENT_API_SECONDS_MAX;
    s->served_ms = loop_now_ms(api->services->loop);
    s->end_ms =
        s->served_ms + UINT64_C(1000) * (is_short ? request->seconds : EVENT_API_SECONDS_MAX);
    LIST_INSERT_HEAD(&api->streams, s, entry);
    api->stream_count++;
    if (s->reader.kinds & EVENT_READER_PRESENCE)
        event_api_follow(api, source, &s->reader.users);
    event_reader_begin(&s->reader, api->table_id);
    if (!wheel_is_set(&api->timer))
        loop_timer_after(api->services->loop, &api->timer, EVENT_API_BUSY_TICK_MS);
}

static void *event_api_open(struct services_context *services)
{
    struct event_api *api = mem_zeroed(1, sizeof(*api));

    api->services = services;
    api->timer = (struct wheel_timer){.expired = event_api_tick, .arg = api};
    return api;
}

static void event_api_free(void *state)
{
    struct event_api *api = state;

    presence_table_clear(&api->table);
    free(api);
}

static const struct rpc_method event_api_methods[] = {
    ADMIN_METHOD(NamedEventService_Watch, PRESENCE, event_api_watch),
};

const struct services_module event_api_module = {
    SERVICES_METHODS(event_api_methods), .open = event_api_open, .close = event_api_close,
    .free = event_api_free};
