/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/pgfeed/pgfeed_module.h"

#include <inttypes.h>
#include <openssl/err.h>

#include "base/event/loop.h"
#include "base/net/tls_pem.h"
#include "base/sys/metric.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_watch.h"
#include "cluster/services/object/object_edit.h"
#include "cluster/services/pgfeed/pgfeed_probe.h"
#include "cluster/services/pgfeed/pgfeed_runner.h"
#include "cluster/services/pgfeed/pgfeed_state.h"
#include "presenced/admin/v1/feed.rpc.h"
#include "replication/read/read_compliance.h"
#include "replication/replica.h"

enum {
    PGFEED_COUNT_MAX = 4,
    PGFEED_POLL_MS = 100,
    PGFEED_PUBLISH_MS = 1000, /* without feeds; also between updates of the metrics */
    PGFEED_LATE_S = 300,
    PGFEED_REWOUND_S = 86400, /* how long the check reports it */
};

#define INVALID(edit, ...)                                                                     \
    object_value_fail(&(edit)->error, RPC_STATUS_INVALID_ARGUMENT, NULL, __VA_ARGS__)
#define PGFEED_RECORD_HINT                                                                     \
    "presencectl setting set " READ_COMPLIANCE_SETTING                                         \
    " true, or presencectl archive keep hold USER"

typedef Admin__Feed feed_config;

struct pgfeed_service {
    struct services_context *services;
    struct pgfeed_runner *runner;
    struct wheel_timer timer;
    uint64_t publish_ms;
    size_t feed_count;
    struct metric *lag, *stopped;
};

/* ---- The object ------------------------------------------------------------------------- */

static bool pgfeed_check_certificates(struct object_edit *edit, feed_config *feed)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    const bool has_own = feed->client_certificate[0];

    if (!has_own)
        object_value_clear(feed, "client_key");
    else if (!feed->client_key[0])
        return INVALID(edit, "client_certificate needs a client_key");
    const struct tls_pem pem = {
        .cert = has_own ? span_text(feed->client_certificate) : SPAN_NONE,
        .key = span_text(feed->client_key),
        .ca = feed->ca_certificate[0] ? span_text(feed->ca_certificate) : SPAN_NONE};
    SSL_CTX *ctx = SSL_CTX_new(TLS_client_method());
    if (!ctx)
        abort(); /* out of memory */
    const int rc = tls_pem_load(&pem, true, ctx, &why);
    SSL_CTX_free(ctx);
    ERR_clear_error();
    return rc == 0 ||
           INVALID(edit, "ca_certificate, client_certificate or client_key is not usable: %s",
                   strbuf_span(&why).ptr);
}

/* The role decides on the schema. */
static bool pgfeed_has_same_tables(const feed_config *a, const feed_config *b)
{
    return strcmp(a->host, b->host) == 0 && a->port == b->port &&
           strcmp(a->database, b->database) == 0 && strcmp(a->user, b->user) == 0;
}

static bool pgfeed_stage(struct object_edit *edit)
{
    const feed_config *former = edit->former;
    feed_config *feed = edit->object, **all = NULL;

    if (feed && !former &&
        pgfeed_state_feeds(edit->view, edit->arena, &all) >= PGFEED_COUNT_MAX)
        return object_value_fail(&edit->error, RPC_STATUS_FAILED_PRECONDITION,
                                 "presencectl feed list", "a cluster has at most %d feeds",
                                 PGFEED_COUNT_MAX);
    if ((feed && !pgfeed_check_certificates(edit, feed)) || !object_edit_put(edit))
        return false;
    if (!feed) {
        object_batch_delete(edit->batch, &kinds_feed_state, span_text(former->name))
            ->is_required = false;
        return true;
    }
    if (!former || !pgfeed_has_same_tables(former, feed)) {
        Admin__FeedState state = ADMIN__FEED_STATE__INIT;
        state.name = feed->name;
        (void)object_batch_put(edit->batch, &kinds_feed_state, &state, OBJECT_BATCH_PUT);
    }
    if (!read_compliance_is_on(edit->view))
        edit->notice = OBJECT_EDIT_EFFECT(edit, NOTE, PGFEED_RECORD_HINT, "nobody is recorded");
    return true;
}

static void pgfeed_complete(struct services_context *services, void *object,
                            struct arena *arena)
{
    const struct statedb_view *view = replica_view(services->replica);
    feed_config *feed = object;
    const struct pgfeed_state_status status = pgfeed_state_status(view, feed, arena);
    const bool is_idle = !status.problem[0] && !read_compliance_is_on(view);

    feed->state = arena_text(arena, span_text(pgfeed_state_name(status.phase)));
    feed->lag_seconds = status.lag_s;
    feed->problem =
        arena_text(arena, span_text(is_idle ? PGFEED_STATE_NOBODY : status.problem));
}

/* ---- The check -------------------------------------------------------------------------- */

static void pgfeed_check_one(struct check_report *report, const feed_config *feed,
                             const struct pgfeed_state_status *status)
{
    CLEANUP(strbuf_done) struct strbuf fix = {0};
    const bool is_late = status->lag_s >= PGFEED_LATE_S;
    const bool is_stopped = status->phase == PGFEED_STATE_STOPPED;
    const uint64_t now_us = wallclock_us();

    if (status->phase == PGFEED_STATE_STANDBY)
        strbuf_add_text(&fix, "presencectl cluster restore-status");
    else if (status->phase == PGFEED_STATE_DISABLED)
        strbuf_printf(&fix,
                      "retention waits for it; remove it, or: presencectl feed update %s "
                      "--enabled true",
                      feed->name);
    else
        strbuf_printf(&fix, "presencectl feed test %s", feed->name);
    check_report_add(report, "feed.state",
                     is_stopped ? CHECK_REPORT_FAIL
                     : is_late  ? CHECK_REPORT_WARN
                                : CHECK_REPORT_PASS,
                     is_stopped || is_late ? fix.data : NULL,
                     "feed %s is %s%s, %" PRIu64 " s behind%s%s", feed->name,
                     status->phase == PGFEED_STATE_STANDBY ? "on " : "",
                     pgfeed_state_name(status->phase), status->lag_s,
                     status->problem[0] ? ": " : "", status->problem);
    if (status->rewound_us + PGFEED_REWOUND_S * UINT64_C(1000000) > now_us)
        check_report_add(report, "feed.rewound", CHECK_REPORT_WARN,
                         "rows that retention had deleted by then are only in the database's "
                         "own backups",
                         "in the last day, the database of feed %s lost rows; those in the "
                         "compliance record are sent again",
                         feed->name);
}

static void pgfeed_check(struct check_report *report)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    const struct statedb_view *view = replica_view(report->services->replica);
    feed_config **feeds = NULL;
    const size_t count = pgfeed_state_feeds(view, &arena, &feeds);

    for (size_t i = 0; i < count; i++) {
        const struct pgfeed_state_status status = pgfeed_state_status(view, feeds[i], &arena);
        pgfeed_check_one(report, feeds[i], &status);
    }
    if (count == 0)
        check_report_add(report, "feed.state", CHECK_REPORT_PASS, NULL, "there is no feed");
    else if (!read_compliance_is_on(view))
        check_report_add(report, "feed.record", CHECK_REPORT_WARN, PGFEED_RECORD_HINT,
                         PGFEED_STATE_NOBODY ", so the feeds get no new rows");
}

/* ---- Metrics and polling ---------------------------------------------------------------- */

static void pgfeed_publish(struct pgfeed_service *s)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    const struct statedb_view *view = replica_view(s->services->replica);
    feed_config **feeds = NULL;
    uint64_t lag_s = 0;
    unsigned stopped = 0;

    s->feed_count = pgfeed_state_feeds(view, &arena, &feeds);
    for (size_t i = 0; i < s->feed_count; i++) {
        const struct pgfeed_state_status status = pgfeed_state_status(view, feeds[i], &arena);
        stopped += status.phase == PGFEED_STATE_STOPPED;
        if (feeds[i]->enabled && status.lag_s > lag_s)
            lag_s = status.lag_s;
    }
    metric_set(s->lag, (double)lag_s);
    metric_set(s->stopped, stopped);
}

static void pgfeed_poll(struct wheel_timer *timer, void *arg)
{
    struct pgfeed_service *s = arg;
    const uint64_t now_ms = loop_now_ms(s->services->loop);

    if (now_ms >= s->publish_ms || s->feed_count == 0) {
        s->publish_ms = now_ms + PGFEED_PUBLISH_MS;
        pgfeed_publish(s);
    }
    if (pgfeed_runner_poll(s->runner) || s->feed_count > 0)
        loop_timer_after(s->services->loop, timer, PGFEED_POLL_MS);
    else
        services_watch_await(s->services, timer, CONFIG_WATCH_FOREVER);
}

static void *pgfeed_open(struct services_context *services)
{
    struct pgfeed_service *s = mem_zeroed(1, sizeof(*s));

    *s = (struct pgfeed_service){
        .services = services,
        .runner = pgfeed_runner_new(services),
        .timer = {.expired = pgfeed_poll, .arg = s},
        .lag = metric_gauge("feed_lag_seconds",
                            "Age of the oldest row that an enabled feed has not sent."),
        .stopped = metric_gauge("feed_stopped_feeds", "Feeds whose last attempt failed.")};
    if (services->node->role == NODE_CONFIG_FULL)
        loop_timer_after(services->loop, &s->timer, PGFEED_POLL_MS);
    return s;
}

static void pgfeed_close(void *state)
{
    struct pgfeed_service *s = state;
    wheel_cancel(loop_wheel(s->services->loop), &s->timer);
    pgfeed_runner_close(s->runner);
}

static void pgfeed_free(void *state)
{
    struct pgfeed_service *s = state;
    pgfeed_runner_free(s->runner);
    free(s);
}

static const struct rpc_method pgfeed_methods[] = {
    ADMIN_METHOD(FeedService_Test, ADMIN, pgfeed_probe_test)};

static const struct object_hooks pgfeed_hooks[] = {
    {.kind = &kinds_feed, .stage = pgfeed_stage, .complete = pgfeed_complete}};

static const struct check_report_family pgfeed_checks[] = {
    {.name = "feed", .run = pgfeed_check, .is_on_loop = true}};

const struct services_module pgfeed_module = {
    SERVICES_METHODS(pgfeed_methods),
    SERVICES_HOOKS(pgfeed_hooks),
    SERVICES_CHECKS(pgfeed_checks),
    .open = pgfeed_open,
    .close = pgfeed_close,
    .free = pgfeed_free,
};
