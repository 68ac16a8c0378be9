/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/core/sip_keepalive.h"

#include "base/sys/metric.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "cluster/services/config/cluster_settings.h"
#include "node/sip/core/sip_client.h"
#include "node/sip/transport/sip_connection.h"
#include "node/sip/transport/sip_flow.h"

struct sip_keepalives {
    struct sip_context *context;
    struct hashmap flows; /* struct keepalive by hop */
    struct metric *gauge, *failures;
};

struct keepalive {
    struct sip_keepalives *all;
    struct sip_hop hop;
    struct wheel_timer timer;
    struct sip_client_call *call;
    uint64_t until_ms;
    char *contact;
};

static void keepalive_free(struct keepalive *k)
{
    wheel_cancel(loop_wheel(k->all->context->loop), &k->timer);
    sip_client_cancel(k->call);
    metric_add(k->all->gauge, -1);
    free(k->contact);
    free(k);
}

static void keepalive_stop(struct keepalive *k)
{
    keepalive_free(hashmap_remove(&k->all->flows, span_of(&k->hop, sizeof(k->hop))));
}

static void keepalive_wait(struct keepalive *k)
{
    const struct sip_context *context = k->all->context;
    loop_timer_after(context->loop, &k->timer, context->settings->sip_keepalive_interval_ms);
}

static void keepalive_answered(const struct sip_client_result *result, void *arg)
{
    struct keepalive *k = arg;
    const bool is_alive = result->response != NULL;
    k->call = NULL;
    metric_add(k->all->failures, !is_alive);
    if (sip_flow_report(k->all->context->transport, &k->hop, is_alive) || is_alive)
        keepalive_wait(k);
    else
        keepalive_stop(k);
}

static void keepalive_send(struct wheel_timer *timer, void *arg)
{
    CLEANUP(strbuf_done) struct strbuf from = {0};
    struct keepalive *k = arg;
    struct sip_context *context = k->all->context;
    (void)timer;
    if (loop_now_ms(context->loop) >= k->until_ms ||
        context->settings->sip_keepalive == CLUSTER_SETTINGS_KEEPALIVE_OFF) {
        keepalive_stop(k);
        return;
    }
    strbuf_printf(&from, "sip:keepalive@%s",
                  sip_transport_sent_by(context->transport, &k->hop, SIP_HOP_UDP));
    const struct sip_client_request request = {.method = SIP_MSG_OPTIONS,
                                               .uri = span_text(k->contact),
                                               .from = strbuf_span(&from),
                                               .flow = &k->hop,
                                               .is_flow_only = true};
    k->call = sip_client_send(context, &request, keepalive_answered, k);
}

/* At least the lifetime that the request was granted. */
static uint64_t keepalive_lifetime_ms(const struct sip_incoming *request)
{
    const struct sip_msg *m = request->message;
    const uint64_t max_ms = request->context->settings->sip_expires_max_ms;
    uint64_t asked_ms = m->has_expires ? m->expires * 1000ULL : max_ms;
    if (m->method == SIP_MSG_REGISTER && m->contacts[0].has_expires)
        asked_ms = m->contacts[0].expires * 1000ULL;
    return MIN(asked_ms, max_ms);
}

static void keepalive_extend(struct sip_keepalives *all, const struct sip_incoming *request,
                             uint64_t until_ms)
{
    const struct span key = span_of(&request->source, sizeof(request->source));
    const struct span contact = request->message->contacts[0].uri.text;
    struct keepalive *k = hashmap_find(&all->flows, key);
    if (!k && hashmap_count(&all->flows) >= SIP_KEEPALIVE_FLOWS_MAX)
        return;
    if (!k) {
        k = mem_zeroed(1, sizeof(*k));
        *k = (struct keepalive){.all = all,
                                .hop = request->source,
                                .timer = {.expired = keepalive_send, .arg = k},
                                .contact = mem_text(contact.ptr, contact.size)};
        hashmap_set(&all->flows, key, k);
        metric_add(all->gauge, 1);
    }
    k->until_ms = MAX(until_ms, k->until_ms);
    sip_client_cancel(STEAL(k->call)); /* the request shows that the client is alive */
    keepalive_wait(k);
}

void sip_keepalive_start(struct sip_keepalives *keepalives, const struct sip_incoming *request)
{
    const struct sip_context *context = keepalives->context;
    const uint32_t mode = context->settings->sip_keepalive;
    if (mode == CLUSTER_SETTINGS_KEEPALIVE_OFF || request->message->contact_count == 0 ||
        keepalive_lifetime_ms(request) == 0 ||
        (mode == CLUSTER_SETTINGS_KEEPALIVE_NAT &&
         !sip_flow_is_behind_nat(request->message, &request->source)))
        return;
    if (request->source.transport == SIP_HOP_UDP) {
        keepalive_extend(keepalives, request,
                         loop_now_ms(context->loop) + keepalive_lifetime_ms(request));
        return;
    }
    struct sip_connection *connection =
        sip_connection_find(context->transport, &request->source);
    if (connection)
        sip_connection_keep_alive(connection, context->settings->sip_keepalive_interval_ms);
}

struct sip_keepalives *sip_keepalive_new(struct sip_context *context)
{
    struct sip_keepalives *all = mem_zeroed(1, sizeof(*all));
    all->context = context;
    all->gauge =
        metric_gauge("sip_keepalive_flows", "SIP clients that get keepalives over UDP.");
    all->failures = metric_counter("sip_keepalive_failures_total",
                                   "SIP keepalives over UDP that got no response.");
    return all;
}

void sip_keepalive_free(struct sip_keepalives *keepalives)
{
    void *k = NULL;
    for (size_t at = 0; hashmap_next(&keepalives->flows, &at, NULL, &k);)
        keepalive_free(k);
    hashmap_done(&keepalives->flows);
    free(keepalives);
}
