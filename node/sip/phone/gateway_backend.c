/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/phone/gateway_backend.h"

#include <stdio.h>

#include "base/sys/log.h"
#include "base/sys/metric.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "base/util/utf8.h"
#include "cluster/services/telephony/phone/phone_state.h"
#include "node/im/hub/hub_publish.h"
#include "node/sip/core/sip_sources.h"
#include "node/sip/core/sip_subscriber.h"
#include "node/sip/phone/phone_document.h"
#include "proto/presence/call_state.h"
#include "proto/sip/body/dialog_info.h"
#include "proto/sip/body/pidf_calls.h"
#include "proto/sip/sip_address.h"

enum {
    /* Lifetimes in seconds. They bound how long state outlives a failed node. */
    BACKEND_EXPIRES = 600,
    BACKEND_STATE_LIFETIME = BACKEND_EXPIRES + 60,
};

struct subscription {
    struct gateway_backend *backend;
    struct span target;
    struct sip_subscriber *subscriber; /* NULL: the gateway refused it */
    struct presence_state *state;      /* as published; NULL: none */
    /* Refreshes the subscription during a call, which finds a gateway that restarted. */
    struct wheel_timer call_check;
    bool is_active;
    bool has_withdrawn; /* no state is published, not even by a node that subscribed before */
};

struct gateway_backend {
    struct gateway_backend_shared *shared;
    char *address;
    struct strbuf targets;
    size_t count;
    struct subscription subscriptions[];
};

static bool backend_is_by_number(const struct gateway_backend_shared *shared)
{
    return strcmp(shared->gateway->subscribe_by, "number") == 0;
}

static bool backend_is_dialog(const struct gateway_backend_shared *shared)
{
    return strcmp(shared->gateway->event, "dialog") == 0;
}

/* ---- State ------------------------------------------------------------------------------ */

static void subscription_plan_check(struct subscription *s)
{
    const struct sip_context *context = s->backend->shared->context;

    if (s->state && (s->state->activities & (PRESENCE_STATE_ON_THE_PHONE | PRESENCE_STATE_BUSY |
                                             PRESENCE_STATE_ALERTING)))
        loop_timer_after(context->loop, &s->call_check, 2 * sip_sources_interval_ms(context));
    else
        wheel_cancel(loop_wheel(context->loop), &s->call_check);
}

static void subscription_check(struct wheel_timer *timer, void *arg)
{
    struct subscription *s = arg;

    (void)timer;
    if (s->subscriber)
        sip_subscriber_refresh(s->subscriber);
    subscription_plan_check(s);
}

/* Takes the reference; NULL withdraws the state. The source is the same on every node, so a
 * takeover replaces it. */
static void subscription_publish(struct subscription *s, struct presence_state *state)
{
    CLEANUP(strbuf_done) struct strbuf source = {0};
    const struct gateway_backend_shared *shared = s->backend->shared;
    const bool is_by_number = backend_is_by_number(shared);

    strbuf_printf(&source, "%s (subscription%s%s)", shared->gateway->name,
                  is_by_number ? " " : "", is_by_number ? s->target.ptr : "");
    const struct publication_request request = {
        .user = span_text(s->backend->address),
        .origin = COMPOSITION_PHONE,
        .source = strbuf_span(&source),
        /* It has all the user's lines, like what a telephony cluster publishes. */
        .key = is_by_number ? SPAN_NONE : span_text(shared->gateway->name),
        .is_untagged = true,
        .state = state,
        .lifetime_s = state ? BACKEND_STATE_LIFETIME : 0};
    if (state || !s->has_withdrawn)
        hub_publish(shared->context->hub, &request, NULL, NULL);
    s->has_withdrawn = !state;
    presence_state_unref(s->state);
    s->state = state;
    subscription_plan_check(s);
}

/* Returns NULL, or why the body is ignored. It lives in the arena. */
static const char *subscription_notified(struct subscription *s, struct span body,
                                         struct arena *arena)
{
    const struct gateway_backend_shared *shared = s->backend->shared;
    const struct span line = backend_is_by_number(shared) ? s->target : SPAN_NONE;
    struct pidf_document pidf;
    struct dialog_info info;

    if (body.size == 0) {
        subscription_publish(s, NULL);
    } else if (!backend_is_dialog(shared)) {
        if (pidf_calls_parse(shared->context->xml, body, arena, &pidf) < 0)
            return pidf.error;
        subscription_publish(s, presence_state_new(&pidf.fields));
    } else {
        if (dialog_info_parse(shared->context->xml, body, line, arena, &info) < 0)
            return info.error;
        struct presence_state *update = call_state_new(info.dialogs, info.count);
        subscription_publish(s, call_state_apply(s->state, update, info.is_partial));
        presence_state_unref(update);
    }
    return NULL;
}

/* ---- Subscriptions ---------------------------------------------------------------------- */

/* why: NULL after a success. */
static void subscription_report(const struct subscription *s, const char *what, const char *why)
{
    struct gateway_backend_shared *shared = s->backend->shared;
    char error[sizeof(shared->error)] = "";

    if (why)
        (void)snprintf(error, sizeof(error), "%s: %.*s", what,
                       SPAN_ARG(utf8_cut(span_text(why), 120)));
    if (shared->has_result && strcmp(error, shared->error) == 0)
        return;
    if (why)
        log_warn("phone: a subscription to a gateway failed",
                 LOG_STR("gateway", shared->gateway->name), LOG_SPAN("target", s->target),
                 LOG_STR("why", error));
    memcpy(shared->error, error, sizeof(error));
    shared->has_news = shared->has_result = true;
}

static void subscription_set_active(struct subscription *s, bool is_active)
{
    metric_add(s->backend->shared->active_count, (int)is_active - (int)s->is_active);
    s->is_active = is_active;
}

/* Whether a failure concerns the gateway, and not one user whom it does not know or publish, or
 * one dialog that it has lost. */
static bool subscription_is_error(const struct sip_subscriber_news *news)
{
    const long status = news->why ? strtol(news->why, NULL, 10) : 0;

    if (news->state == SIP_SUBSCRIBER_REFUSED)
        return status == 405 || status == 489;
    return news->state == SIP_SUBSCRIBER_RETRYING && !news->notify && status != 481;
}

static void subscription_updated(const struct sip_subscriber_news *news, void *arg)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct subscription *s = arg;

    subscription_set_active(s, news->state == SIP_SUBSCRIBER_ACTIVE);
    if (!s->is_active)
        subscription_publish(s, NULL);
    else if (news->notify)
        subscription_report(s, "NOTIFY", subscription_notified(s, news->notify->body, &arena));
    if (subscription_is_error(news))
        subscription_report(s, "SUBSCRIBE", news->why);
    if (news->state == SIP_SUBSCRIBER_REFUSED)
        sip_subscriber_close(STEAL(s->subscriber));
}

static void subscription_open(struct subscription *s)
{
    CLEANUP(strbuf_done) struct strbuf uri = {0}, from = {0};
    const struct gateway_backend_shared *shared = s->backend->shared;
    const Admin__PresenceGateway *gateway = shared->gateway;
    const bool is_dialog = backend_is_dialog(shared);

    phone_document_user_uri(&uri, s->target.ptr, gateway->address);
    if (gateway->username[0]) /* a PBX finds the account by From */
        phone_document_user_uri(&from, gateway->username, gateway->address);
    else
        sip_address_to_uri(&from, span_text(s->backend->address));
    const struct sip_subscriber_config config = {
        .request = {.uri = strbuf_span(&uri),
                    .from = strbuf_span(&from),
                    .headers = SPAN(PHONE_STATE_SCOPE_HEADER ": user\r\n"),
                    .next_hop = shared->next_hop},
        .event = is_dialog ? "dialog" : "presence",
        .accept = is_dialog ? DIALOG_INFO_TYPE : PIDF_TYPE ", " PIDF_CPIM_TYPE,
        .expires = BACKEND_EXPIRES,
        .username = span_text(gateway->username),
        .password = span_text(gateway->password),
        .changed = subscription_updated,
        .arg = s};
    s->subscriber = sip_subscriber_open(shared->context, &config);
}

struct gateway_backend *gateway_backend_open(struct gateway_backend_shared *shared,
                                             const char *address, struct span targets)
{
    size_t count = 0;

    for (size_t i = 0; i < targets.size; i++)
        count += targets.ptr[i] == '\0';
    struct gateway_backend *backend =
        mem_zeroed(1, sizeof(*backend) + count * sizeof(*backend->subscriptions));
    backend->shared = shared;
    backend->address = mem_text(address, strlen(address));
    strbuf_add(&backend->targets, targets);
    for (const char *target = backend->targets.data; backend->count < count;
         target += strlen(target) + 1) {
        struct subscription *s = &backend->subscriptions[backend->count++];
        *s = (struct subscription){.backend = backend,
                                   .target = span_text(target),
                                   .call_check = {.expired = subscription_check, .arg = s}};
        subscription_open(s);
    }
    return backend;
}

void gateway_backend_free(struct gateway_backend *backend, bool withdraws)
{
    for (size_t i = 0; i < backend->count; i++) {
        struct subscription *s = &backend->subscriptions[i];
        if (withdraws)
            subscription_publish(s, NULL);
        subscription_set_active(s, false);
        sip_subscriber_close(s->subscriber);
        wheel_cancel(loop_wheel(backend->shared->context->loop), &s->call_check);
        presence_state_unref(s->state);
    }
    strbuf_done(&backend->targets);
    free(backend->address);
    free(backend);
}

bool gateway_backend_has_targets(const struct gateway_backend *backend, struct span targets)
{
    return span_equal(strbuf_span(&backend->targets), targets);
}

void gateway_backend_retry(struct gateway_backend *backend, bool is_all)
{
    for (size_t i = 0; i < backend->count; i++) {
        struct subscription *s = &backend->subscriptions[i];
        if (!s->subscriber)
            subscription_open(s);
        else if (is_all)
            sip_subscriber_refresh(s->subscriber);
    }
}
