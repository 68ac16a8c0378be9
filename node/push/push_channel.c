/* SPDX-License-Identifier: Apache-2.0 */
#include "node/push/push_channel.h"

#include "base/event/loop.h"
#include "base/sys/entropy.h"
#include "base/sys/log.h"
#include "base/sys/monoclock.h"
#include "base/util/backoff.h"
#include "base/util/cleanup.h"
#include "base/util/utf8.h"
#include "cluster/services/object/object_batch.h"
#include "cluster/services/object/object_store.h"
#include "cluster/services/object/outbound_proxy.h"
#include "node/im/core/im_commit.h"
#include "node/im/core/im_worker.h"

enum {
    PUSH_CHANNEL_BACKOFF_MIN_MS = 1000,
    PUSH_CHANNEL_BACKOFF_MAX_MS = 5 * 60 * 1000,
    PUSH_CHANNEL_FAILURES_MS = 60 * 1000, /* failures further apart are unrelated */
};

uint64_t push_channel_next_backoff(uint64_t backoff_ms)
{
    return backoff_next(backoff_ms, PUSH_CHANNEL_BACKOFF_MIN_MS, PUSH_CHANNEL_BACKOFF_MAX_MS);
}

static void push_channel_reported(int rc, const Store__Result *result, void *arg)
{
    (void)rc, (void)result;
    ((struct push_channel *)arg)->is_reporting = false;
}

static void push_channel_report(struct push_channel *c, const char *error)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    const struct statedb_view *view = im_view(c->worker->im);
    Admin__PushAppStatus status = ADMIN__PUSH_APP_STATUS__INIT;
    Admin__PushAppStatus *stored = &status;
    Admin__PushApp *app = NULL;

    if (c->is_reporting ||
        OBJECT_READ(view, kinds_push_app, strbuf_span(&c->name), &arena, &app) != 1 ||
        app->version != c->version)
        return;
    const struct span name = push_provider_status_name(app, c->host.data, &arena);
    if (OBJECT_READ(view, kinds_push_status, name, &arena, &stored) != 1)
        stored = &status;
    if (strcmp(stored->error, error) == 0)
        return;
    if (error[0])
        log_warn("push: a notification failed", LOG_STR("app", app->name),
                 LOG_STR("why", error));
    status.name = arena_text(&arena, name);
    status.error = arena_text(&arena, span_text(error));
    utf8_repair(status.error);
    (void)object_batch_put(&batch, &kinds_push_status, &status, OBJECT_BATCH_PUT);
    c->is_reporting = true;
    im_commit(c->worker, object_batch_command(&batch), push_channel_reported, c);
}

/* Requests that fail together count as one failure. */
static void push_channel_back_off(struct push_channel *c, uint32_t wait_s)
{
    const uint64_t now_ms = im_worker_now_ms(c->worker);
    const uint64_t asked_ms = MIN(wait_s, PUSH_CHANNEL_WAIT_MAX_S) * 1000ULL;
    uint16_t jitter = 0;

    entropy_fill(&jitter, sizeof(jitter));
    if (now_ms >= c->blocked_ms) {
        c->backoff_ms = push_channel_next_backoff(c->backoff_ms);
        c->blocked_ms = now_ms + c->backoff_ms + jitter % (c->backoff_ms / 4);
    }
    if (c->blocked_ms < now_ms + asked_ms)
        c->blocked_ms = now_ms + asked_ms;
}

/* Counts a device's failure. Returns whether the cause appears to be the app's. */
static bool push_channel_count_failure(struct push_channel *c)
{
    const uint64_t now_ms = im_worker_now_ms(c->worker);

    if (now_ms - c->failed_ms > PUSH_CHANNEL_FAILURES_MS + c->backoff_ms)
        c->failure_count = 0;
    c->failed_ms = now_ms;
    return ++c->failure_count >= PUSH_CHANNEL_FAILURES_MAX;
}

void push_channel_judge_token(struct push_channel *c, struct push_provider_result *result)
{
    /* A stale client's responses may belong to the app's former configuration. */
    if (result->verdict == PUSH_PROVIDER_SENT && !c->is_client_stale)
        c->token_credit = PUSH_CHANNEL_FAILURES_MAX - 1;
    if (!result->is_token_doubtful)
        return;
    if (c->token_credit > 0) {
        c->token_credit--;
        return;
    }
    result->verdict = PUSH_PROVIDER_REFUSED;
    result->error =
        "HTTP 400 BadDeviceToken: the app may be set to the wrong APNs environment; "
        "--sandbox is only for development builds. The registrations are kept";
}

void push_channel_note(struct push_channel *c, const struct push_provider_result *result,
                       uint64_t sent_ms, bool was_healthy)
{
    const enum push_provider_verdict verdict = result->verdict;
    bool is_of_app =
        verdict == PUSH_PROVIDER_RETRY_APP || verdict == PUSH_PROVIDER_RENEW_BEARER;

    if (verdict == PUSH_PROVIDER_RENEW_BEARER && sent_ms >= c->bearer_ms)
        c->expires_ms = 0;
    c->is_client_stale = c->is_client_stale || is_of_app;
    if (verdict == PUSH_PROVIDER_RETRY && was_healthy)
        is_of_app = push_channel_count_failure(c);
    if (is_of_app)
        push_channel_back_off(c, result->wait_s);
    if (verdict <= PUSH_PROVIDER_REFUSED) {
        c->backoff_ms = 0;
        c->failure_count = 0;
    }
    if (is_of_app || (verdict != PUSH_PROVIDER_DEAD_TOKEN &&
                      verdict != PUSH_PROVIDER_RETRY_DEVICE && !result->is_over_quota))
        push_channel_report(c, result->error);
}

static void push_channel_keep_bearer(struct push_channel *c, const char *bearer,
                                     uint64_t valid_ms)
{
    strbuf_wipe(&c->bearer);
    strbuf_add_text(&c->bearer, bearer);
    c->bearer_ms = im_worker_now_ms(c->worker);
    c->expires_ms = c->bearer_ms + valid_ms;
}

static void push_channel_logged_in(const struct http_client_response *response, void *arg)
{
    enum { USED_MS_PER_S = 900 }; /* renewed after 90% of its lifetime */
    CLEANUP(arena_wipe) struct arena arena = {0};
    struct push_channel *c = arg;

    c->is_logging_in = false;
    if (response->outcome == HTTP_CLIENT_CANCELLED)
        return;
    const struct push_provider_result result = push_provider_read_login(response, &arena);
    if (result.bearer)
        push_channel_keep_bearer(c, result.bearer, (uint64_t)result.valid_s * USED_MS_PER_S);
    else
        push_channel_note(c, &result, 0, true);
    c->changed(c);
}

static void push_channel_unblocked(struct wheel_timer *timer, void *arg)
{
    struct push_channel *c = arg;
    (void)timer;
    if (c->is_client_stale && c->requests == 0 && !c->is_logging_in) {
        http_client_free(STEAL(c->client));
        c->is_client_stale = false;
    }
    c->changed(c);
}

static void push_channel_wake_at(struct push_channel *c, uint64_t due_ms)
{
    c->timer.expired = push_channel_unblocked;
    c->timer.arg = c;
    wheel_set(loop_wheel(c->worker->loop), &c->timer, due_ms);
}

static void push_channel_log_in(struct push_channel *c, const Admin__PushApp *app)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    struct http_client_request request;
    const char *bearer = push_provider_log_in(app, strbuf_span(&c->origin).ptr,
                                              wallclock_us() / 1000000, &arena, &request);

    if (bearer) {
        push_channel_keep_bearer(c, bearer,
                                 c->origin.size ? PUSH_PROVIDER_WEB_TOKEN_S * 1000ULL
                                                : PUSH_PROVIDER_APNS_TOKEN_S * 1000ULL);
    } else if (request.url) {
        c->is_logging_in = true;
        request.proxy = outbound_proxy_read(im_view(c->worker->im), &arena);
        http_client_send(c->client, &request, push_channel_logged_in, c);
    } else {
        push_channel_report(c, "the key cannot sign");
        push_channel_back_off(c, 0);
    }
}

const char *push_channel_acquire(struct push_channel *c, const Admin__PushApp *app,
                                 const char *origin)
{
    const uint64_t now_ms = im_worker_now_ms(c->worker);

    if (c->is_logging_in || c->requests >= PUSH_CHANNEL_REQUESTS_MAX)
        return NULL;
    if (c->version != app->version) {
        c->expires_ms = c->blocked_ms = c->backoff_ms = 0;
        c->token_credit = 0;
        c->is_client_stale = c->client != NULL;
    }
    c->version = app->version;
    if (!span_is(strbuf_span(&c->origin), origin)) {
        strbuf_clear(&c->origin);
        strbuf_add_text(&c->origin, origin);
        c->expires_ms = 0;
    }
    if (c->is_client_stale) { /* a client cannot be freed inside its callback */
        push_channel_wake_at(c, c->requests ? now_ms + PUSH_CHANNEL_BACKOFF_MIN_MS : now_ms);
        return NULL;
    }
    if (!c->client) {
        c->client = http_client_new(c->worker->loop);
        http_client_limit_connections(c->client, PUSH_CHANNEL_CONNECTIONS_MAX);
    }
    if (now_ms >= c->blocked_ms && now_ms >= c->expires_ms)
        push_channel_log_in(c, app);
    if (now_ms < c->blocked_ms) /* poll every second, in case the app is changed */
        push_channel_wake_at(c, MIN(c->blocked_ms, now_ms + PUSH_CHANNEL_BACKOFF_MIN_MS));
    return now_ms >= c->blocked_ms && now_ms < c->expires_ms ? c->bearer.data : NULL;
}
