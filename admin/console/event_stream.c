/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/console/event_stream.h"

#include <inttypes.h>
#include <stdio.h>

#include "admin/core/stream_share.h"
#include "admin/system/admin_status.h"
#include "base/event/loop.h"
#include "base/sys/failed_read.h"
#include "base/sys/metric.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "base/util/mem.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/object/object_store.h"
#include "presenced/admin/v1/event.rpc.h"
#include "replication/read/read.h"
#include "replication/replica.h"
#include "replication/state/statedb_memo.h"

enum {
    EVENT_INTERVAL_MS = 1000,
    EVENT_HISTORY = 600,    /* samples */
    EVENT_SECONDS_MAX = 60, /* maximum duration of a stream */
    EVENT_QUEUED_MAX =
        64 << 10, /* bytes that wait for one client before events are held back */
};

struct event_watcher {
    struct rpc_call *call; /* NULL: a free slot */
    uint64_t tick;         /* the last tick sent to it */
    uint64_t last_tick;
};

/* A kind of object, or the settings. */
struct event_topic {
    const char *name;
    uint64_t version;
    uint64_t changed_tick;
};

struct event_totals {
    double seconds, commits, stanzas, logins, cpu_seconds;
};

struct event_stream {
    struct services_context *services;
    struct wheel_timer timer;
    uint64_t tick; /* samples taken; sample n is at n % EVENT_HISTORY */
    Admin__MetricSample samples[EVENT_HISTORY];
    struct event_totals totals;
    struct event_topic *topics; /* one for each kind, then the settings */
    size_t kind_count;
    struct strbuf settings;  /* as last seen */
    uint64_t config_version; /* likewise */
    struct event_watcher watchers[STREAM_SHARE_MAX];
};

/* ---- Sampling --------------------------------------------------------------------------- */

static struct event_totals event_read_totals(void)
{
    return (struct event_totals){.seconds = (double)monoclock_us() / 1e6,
                                 .commits = metric_sum("presenced_raft_applied_entries_total"),
                                 .stanzas = metric_sum("presenced_stanzas_total"),
                                 .logins = metric_sum("presenced_session_logins_total"),
                                 .cpu_seconds = metric_sum("process_cpu_seconds_total")};
}

static void event_take_sample(struct event_stream *s, const Admin__ClusterStatus *status)
{
    Admin__MetricSample *sample = &s->samples[s->tick++ % EVENT_HISTORY];
    const struct event_totals before = s->totals, now = event_read_totals();
    const double seconds = now.seconds - before.seconds;
    s->totals = now;
    admin__metric_sample__init(sample);
    sample->time_us = status->now_us;
    for (size_t i = 0; i < status->n_nodes; i++)
        if (status->nodes[i]->health != ADMIN__NODE_STATUS__HEALTH__DOWN)
            sample->sessions += status->nodes[i]->sessions;
    sample->commit_rate = (now.commits - before.commits) / seconds;
    sample->stanza_rate = (now.stanzas - before.stanzas) / seconds;
    sample->login_rate = (now.logins - before.logins) / seconds;
    sample->cpu_percent = 100 * (now.cpu_seconds - before.cpu_seconds) / seconds;
    sample->resident_bytes = metric_sum("process_resident_memory_bytes");
}

static void event_find_changes(struct event_stream *s)
{
    const struct statedb_view *view = replica_view(s->services->replica);
    const uint64_t config_version = statedb_memo_config_version(view);
    if (s->tick > 1 && config_version == s->config_version)
        return;
    for (size_t n = 0; n < s->kind_count; n++) {
        const uint64_t version = object_store_version(view, object_kind_at(n));
        if (version != s->topics[n].version)
            s->topics[n].changed_tick = s->tick;
        s->topics[n].version = version;
    }
    struct strbuf settings = {0};
    READ_EACH (read_settings, it, view, NULL)
        strbuf_printf(&settings, "%.*s=%s\n", SPAN_ARG(it.name), it.row->value);
    if (!span_equal(strbuf_span(&settings), strbuf_span(&s->settings)))
        s->topics[s->kind_count].changed_tick = s->tick;
    strbuf_done(&s->settings);
    s->settings = settings;
    if (!failed_read_is_noted())
        s->config_version = config_version;
}

/* ---- Streams ---------------------------------------------------------------------------- */

/* Sends the samples from number `first` on, and the changes since the watcher's last event. */
static void event_send(struct event_stream *s, struct event_watcher *w, uint64_t first,
                       Admin__ClusterStatus *status)
{
    CLEANUP(arena_done) struct arena arena = {0};
    Admin__Event event = ADMIN__EVENT__INIT;
    const bool is_telephony = s->services->node->kind == NODE_CONFIG_TELEPHONY;
    char id[24];
    (void)snprintf(id, sizeof(id), "%" PRIu64, status->now_us);
    event.event_id = id;
    event.status = status;
    event.cluster_kind = arena_text(&arena, span_text(is_telephony ? "telephony" : "central"));
    event.samples = arena_zeroed(&arena, (s->tick - first + 1) * sizeof(void *));
    for (uint64_t n = first; n < s->tick; n++)
        event.samples[event.n_samples++] = &s->samples[n % EVENT_HISTORY];
    event.changed = arena_zeroed(&arena, (s->kind_count + 1) * sizeof(void *));
    for (size_t n = 0; n <= s->kind_count; n++)
        if (s->topics[n].changed_tick > w->tick)
            event.changed[event.n_changed++] = arena_text(&arena, span_text(s->topics[n].name));
    w->tick = s->tick;
    rpc_call_send(w->call, &event.base);
}

static void event_end(struct rpc_call *call)
{
    struct event_watcher *w = call->user;
    w->call = NULL;
    rpc_call_finish(call, NULL);
}

static void event_tick(struct wheel_timer *timer, void *arg)
{
    struct event_stream *s = arg;
    CLEANUP(arena_done) struct arena arena = {0};
    Admin__ClusterStatus *status = admin_status_describe(s->services, &arena);
    event_take_sample(s, status);
    event_find_changes(s);
    for (struct event_watcher *w = s->watchers; w < s->watchers + STREAM_SHARE_MAX; w++) {
        if (w->call && !rpc_call_is_authorized(w->call))
            event_end(w->call);
        if (w->call && http_msg_queued(w->call->exchange) <= EVENT_QUEUED_MAX)
            event_send(s, w, w->tick, status);
        if (w->call && s->tick >= w->last_tick)
            event_end(w->call);
    }
    loop_timer_next(s->services->loop, timer, EVENT_INTERVAL_MS);
}

static void event_watch(struct rpc_call *call, const Admin__WatchEventsRequest *request)
{
    struct event_stream *s =
        services_module_state(services_context_of(call), &event_stream_module);
    if (!call->exchange) { /* the client left during a consistent read */
        rpc_call_finish(call, NULL);
        return;
    }
    const struct span last_id = http_msg_find(&call->exchange->request, "last-event-id");
    uint64_t after = request->after, first = s->tick;
    if (last_id.size && decimal_u64(last_id, &after) < 0) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL, "Last-Event-ID is not a number");
        return;
    }
    struct stream_share share = {0};
    struct event_watcher *w = NULL;
    for (struct event_watcher *each = s->watchers; each < s->watchers + STREAM_SHARE_MAX;
         each++)
        if (each->call)
            stream_share_count(&share, call, each->call);
        else
            w = each;
    if (!stream_share_admit(share, call) || !w)
        return;
    while (first > 0 && s->tick - first < EVENT_HISTORY &&
           s->samples[(first - 1) % EVENT_HISTORY].time_us > after)
        first--;
    const bool is_short = request->seconds > 0 && request->seconds < EVENT_SECONDS_MAX;
    *w = (struct event_watcher){.call = call,
                                .tick = after ? first : s->tick,
                                .last_tick = s->tick +
                                             (is_short ? request->seconds : EVENT_SECONDS_MAX)};
    call->user = w;
    call->gone = event_end;
    CLEANUP(arena_done) struct arena arena = {0};
    event_send(s, w, first, admin_status_describe(s->services, &arena));
}

/* ---- The module ------------------------------------------------------------------------- */

static void *event_open(struct services_context *services)
{
    struct event_stream *s = mem_zeroed(1, sizeof(*s));
    s->services = services;
    while (object_kind_at(s->kind_count))
        s->kind_count++;
    s->topics = mem_zeroed(s->kind_count + 1, sizeof(*s->topics));
    for (size_t n = 0; n < s->kind_count; n++)
        s->topics[n].name = object_kind_at(n)->type->short_name;
    s->topics[s->kind_count].name = "Setting";
    s->totals = event_read_totals();
    s->timer = (struct wheel_timer){.expired = event_tick, .arg = s};
    loop_timer_after(services->loop, &s->timer, EVENT_INTERVAL_MS);
    return s;
}

/* The streams end with their connections. */
static void event_close(void *state)
{
    struct event_stream *s = state;
    wheel_cancel(loop_wheel(s->services->loop), &s->timer);
}

static void event_free(void *state)
{
    struct event_stream *s = state;
    strbuf_done(&s->settings);
    free(s->topics);
    free(s);
}

static const struct rpc_method event_methods[] = {
    ADMIN_METHOD(EventService_Watch, VIEWER, event_watch),
};

const struct services_module event_stream_module = {SERVICES_METHODS(event_methods),
                                                    .open = event_open, .close = event_close,
                                                    .free = event_free};
