/* SPDX-License-Identifier: Apache-2.0 */
#include "node/soap/pws/pws_callback.h"

#include "base/event/loop.h"
#include "base/sys/log.h"
#include "base/sys/metric.h"
#include "base/sys/monoclock.h"
#include "base/util/backoff.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "cluster/services/http/http_client.h"

enum {
    PWS_CALLBACK_CONNECTIONS = 8, /* per endpoint; only one while it is failing */
    PWS_CALLBACK_TIMEOUT_MS = 5000,
    PWS_CALLBACK_RESPONSE_MAX = 64 << 10,
    PWS_CALLBACK_RETRY_MS = 500, /* doubled after each failure */
    PWS_CALLBACK_DOUBLINGS = 6,
    PWS_CALLBACK_REMIND_MS = 60000,
    PWS_CALLBACK_FAILURE_MS = 300000, /* lifetime of a failure record */
};

/* A request in flight. Its subscription and endpoint may end meanwhile. */
struct pws_delivery {
    struct pws_service *service;
    uint32_t subscription, endpoint;
    char *subscription_uid, *endpoint_uid;
    uint64_t started_us;
};

static void pws_callback_delivered(const struct http_client_response *response, void *arg);

bool pws_callback_is_notifier(const struct pws_entry *subscription)
{
    const struct pws_service *service = subscription->service;
    const struct pws_entry *e = pws_store_find(service, PWS_NOTIFIER, subscription->id, NULL);
    return e && record_table_is_owner(service->table, e->record);
}

void pws_callback_take_over(const struct pws_entry *subscription)
{
    const Live__PwsRecord value = LIVE__PWS_RECORD__INIT;
    (void)pws_store_put(subscription->service, PWS_NOTIFIER, subscription->id, &value,
                        pws_store_left_ms(subscription));
}

static bool pws_callback_is_due(const struct pws_entry *s)
{
    return s->watch && s->watch->changed_count > 0 && s->watch->unknown_count == 0 &&
           !s->is_sending && !s->is_announced && pws_callback_is_notifier(s);
}

/* ---- An endpoint's queue ---------------------------------------------------------------- */

static void pws_callback_send(struct pws_entry *endpoint, struct pws_entry *s)
{
    struct pws_service *service = s->service;
    const struct cluster_settings *settings = &service->settings;
    struct pws_delivery *d = mem_zeroed(1, sizeof(*d));
    CLEANUP(strbuf_done) struct strbuf url = {0};
    *d = (struct pws_delivery){
        .service = service,
        .subscription = s->id,
        .endpoint = endpoint->id,
        .subscription_uid = mem_text(s->value->uid, strlen(s->value->uid)),
        .endpoint_uid = mem_text(endpoint->value->uid, strlen(endpoint->value->uid)),
        .started_us = monoclock_us()};
    strbuf_printf(&url, "%s%cid=%u&eventType=PRESENCE_NOTIFICATION", endpoint->value->url,
                  strchr(endpoint->value->url, '?') ? '&' : '?', s->id);
    const struct http_client_request request = {
        .url = url.data,
        .ca_file = settings->pws_callback_ca_file[0] ? settings->pws_callback_ca_file : NULL,
        .networks = settings->pws_callback_networks,
        .allows_http = true,
        .timeout_ms = PWS_CALLBACK_TIMEOUT_MS,
        .response_max = PWS_CALLBACK_RESPONSE_MAX};
    s->is_sending = s->is_announced = true;
    endpoint->sending_count++;
    http_client_send(service->client, &request, pws_callback_delivered, d);
}

static void pws_callback_pump(struct pws_entry *endpoint)
{
    const unsigned max = endpoint->failure_count ? 1 : PWS_CALLBACK_CONNECTIONS;
    size_t taken = 0;
    if (!endpoint->service->client || wheel_is_set(&endpoint->timer))
        return;
    for (uint32_t id = 0; taken < endpoint->queue.size && endpoint->sending_count < max;) {
        memcpy(&id, endpoint->queue.data + taken, sizeof(id));
        taken += sizeof(id);
        struct pws_entry *s = pws_store_find(endpoint->service, PWS_SUBSCRIPTION, id, NULL);
        if (!s || strcmp(s->value->endpoint_uid, endpoint->value->uid) != 0)
            continue;
        s->is_queued = false;
        if (pws_callback_is_due(s))
            pws_callback_send(endpoint, s);
    }
    if (taken)
        strbuf_consume(&endpoint->queue, taken);
}

static void pws_callback_consider(void *subscription)
{
    struct pws_entry *s = subscription;
    if (s->is_queued || !pws_callback_is_due(s))
        return;
    struct pws_entry *endpoint =
        pws_store_find(s->service, PWS_ENDPOINT, s->value->endpoint, s->value->endpoint_uid);
    if (!endpoint)
        return;
    s->is_queued = true;
    strbuf_add(&endpoint->queue, span_of(&s->id, sizeof(s->id)));
    pws_callback_pump(endpoint);
}

/* ---- Results ---------------------------------------------------------------------------- */

static void pws_callback_timer_expired(struct wheel_timer *timer, void *arg)
{
    struct pws_entry *e = arg;
    (void)timer;
    e->is_announced = false;
    if (e->kind == PWS_ENDPOINT)
        pws_callback_pump(e);
    else
        pws_callback_consider(e);
}

static void pws_callback_wait(struct pws_entry *e, uint64_t delay_ms)
{
    struct loop *loop = e->service->web.loop;
    e->timer.expired = pws_callback_timer_expired;
    e->timer.arg = e;
    loop_timer_after(loop, &e->timer, delay_ms);
}

static void pws_callback_back_off(struct pws_entry *e)
{
    pws_callback_wait(e,
                      backoff_delay(e->failure_count, PWS_CALLBACK_RETRY_MS, BACKOFF_NO_MAX));
    e->failure_count += e->failure_count < PWS_CALLBACK_DOUBLINGS;
}

/* Updates the endpoint's failure record, which every node can show. */
static void pws_callback_report(const struct pws_entry *endpoint, bool is_accepted,
                                const struct http_client_response *response)
{
    CLEANUP(strbuf_done) struct strbuf error = {0};
    Live__PwsRecord value = LIVE__PWS_RECORD__INIT;
    struct pws_entry *former =
        pws_store_find(endpoint->service, PWS_FAILURE, endpoint->id, endpoint->value->uid);
    if (is_accepted && former) {
        log_info("pws: endpoint accepts callbacks again", LOG_U64("endpoint", endpoint->id),
                 LOG_STR("application", endpoint->value->application));
        pws_store_remove(former);
    }
    if (is_accepted)
        return;
    if (response->outcome == HTTP_CLIENT_ANSWERED)
        strbuf_printf(&error, "the endpoint answers HTTP %d", response->status);
    else
        strbuf_add_text(&error, response->error);
    if (!former)
        log_warn("pws: callback failed, retrying", LOG_U64("endpoint", endpoint->id),
                 LOG_STR("application", endpoint->value->application),
                 LOG_STR("why", error.data));
    else if (pws_store_left_ms(former) > PWS_CALLBACK_FAILURE_MS / 2 &&
             strcmp(former->value->error, error.data) == 0)
        return;
    value.uid = endpoint->value->uid;
    value.error = error.data;
    (void)pws_store_put(endpoint->service, PWS_FAILURE, endpoint->id, &value,
                        PWS_CALLBACK_FAILURE_MS);
}

static void pws_callback_delivered(const struct http_client_response *response, void *arg)
{
    struct pws_delivery *d = arg;
    struct pws_service *service = d->service;
    struct pws_entry *endpoint =
        pws_store_find(service, PWS_ENDPOINT, d->endpoint, d->endpoint_uid);
    struct pws_entry *s =
        pws_store_find(service, PWS_SUBSCRIPTION, d->subscription, d->subscription_uid);
    const bool is_accepted = response->status >= 200 && response->status < 300;
    /* Any other error may concern one subscription only, and must not delay the others. */
    const bool is_down =
        response->status == 0 || response->status == 429 || response->status >= 502;
    if (is_accepted)
        metric_observe(service->metrics.callback_seconds,
                       (double)(monoclock_us() - d->started_us) / 1e6);
    free(d->subscription_uid);
    free(d->endpoint_uid);
    free(d);
    if (response->outcome == HTTP_CLIENT_CANCELLED)
        return;
    metric_add(service->metrics.callbacks[!is_accepted], 1);
    if (endpoint) {
        endpoint->sending_count--;
        if (!is_down) {
            endpoint->failure_count = 0;
            wheel_cancel(loop_wheel(service->web.loop), &endpoint->timer);
        } else if (!wheel_is_set(&endpoint->timer)) { /* concurrent failures count once */
            pws_callback_back_off(endpoint);
        }
        pws_callback_report(endpoint, is_accepted, response);
        pws_callback_pump(endpoint);
    }
    if (!s)
        return;
    s->is_sending = false;
    s->is_announced = s->is_announced && !is_down;
    if (s->is_announced && is_accepted)
        pws_callback_wait(s, PWS_CALLBACK_REMIND_MS);
    else if (s->is_announced)
        pws_callback_back_off(s);
    pws_callback_consider(s);
}

/* ---- A subscription --------------------------------------------------------------------- */

void pws_callback_watch(struct pws_entry *subscription, bool asks)
{
    struct pws_entry *s = subscription;
    CLEANUP(arena_done) struct arena arena = {0};
    if (!s->watch)
        s->watch =
            pws_watch_new(s->service->hub, s->value->user,
                          s->service->settings.roster_auto_accept, pws_callback_consider, s);
    pws_watch_set(s->watch, pws_store_contacts(s->value, &arena), s->value->n_contacts, asks);
}

void pws_callback_update(struct pws_entry *subscription, bool asks)
{
    if (!subscription->watch && !pws_callback_is_notifier(subscription))
        return;
    pws_callback_watch(subscription, asks);
    subscription->is_queued = false; /* its endpoint may have changed */
    pws_callback_consider(subscription);
}

void pws_callback_fetched(struct pws_entry *subscription)
{
    subscription->is_announced = false;
    subscription->failure_count = 0;
    wheel_cancel(loop_wheel(subscription->service->web.loop), &subscription->timer);
}
