/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/core/sip_sources.h"

#include <stdio.h>

#include "base/sys/log.h"
#include "base/util/cleanup.h"
#include "base/util/hashmap.h"
#include "base/util/mem.h"
#include "cluster/services/config/cluster_settings.h"
#include "node/sip/core/sip_client.h"

enum {
    SOURCES_MAX = 4096, /* further ones that are not gateways are not watched */
    SOURCES_PROBES_PER_TIMEOUT = 6,
};

struct probe {
    struct source *source;
    struct strbuf next_hop; /* empty: not in use */
    struct sip_client_call *call;
    struct wheel_timer timer;
    bool is_known, is_up;
    char error[120];
};

struct source {
    struct sip_sources *all;
    struct probe gateway, publisher;
    struct sip_hop flow;     /* of the publisher */
    uint64_t calls_until_ms; /* when the last of its calls expires */
    uint64_t heard_ms;       /* or when it was last reported as dead */
    bool has_answered, is_dead;
    char name[];
};

struct sip_sources {
    struct sip_context *context;
    struct hashmap by_name;
    void (*dead)(void *arg, struct span name);
    void *arg;
};

uint64_t sip_sources_interval_ms(const struct sip_context *context)
{
    return context->settings->sip_phone_source_timeout_ms / SOURCES_PROBES_PER_TIMEOUT;
}

/* ---- Probes ----------------------------------------------------------------------------- */

static void source_heard(struct source *source)
{
    source->heard_ms = loop_now_ms(source->all->context->loop);
    source->is_dead = false;
}

/* error: NULL after a response. */
static void probe_finish(struct probe *probe, const char *error)
{
    struct source *source = probe->source;

    if (probe == &source->gateway && error && (probe->is_up || !probe->is_known))
        log_warn("phone: a gateway does not answer OPTIONS", LOG_STR("gateway", source->name),
                 LOG_STR("why", error));
    else if (probe == &source->gateway && !error && !probe->is_up)
        log_info("phone: a gateway answers", LOG_STR("gateway", source->name));
    probe->is_known = true;
    probe->is_up = !error;
    if (error) {
        (void)snprintf(probe->error, sizeof(probe->error), "OPTIONS: %s", error);
        return;
    }
    source->has_answered = true;
    source_heard(source);
}

static void probe_responded(const struct sip_client_result *result, void *arg)
{
    struct probe *probe = arg;

    probe->call = NULL;
    probe_finish(probe, result->response ? NULL : result->error);
}

static void probe_stop(struct probe *probe)
{
    wheel_cancel(loop_wheel(probe->source->all->context->loop), &probe->timer);
    sip_client_cancel(STEAL(probe->call));
    strbuf_done(&probe->next_hop);
    *probe = (struct probe){.source = probe->source, .timer = probe->timer};
}

static void probe_send(struct wheel_timer *timer, void *arg)
{
    CLEANUP(strbuf_done) struct strbuf from = {0};
    struct probe *probe = arg;
    struct source *source = probe->source;
    struct sip_context *context = source->all->context;
    const bool is_publisher = probe == &source->publisher;

    if (is_publisher && loop_now_ms(context->loop) > source->calls_until_ms) {
        probe_stop(probe);
        return;
    }
    if (probe->call) {
        sip_client_cancel(probe->call);
        probe_finish(probe, "no answer");
    }
    strbuf_printf(&from, "sip:presenced@%s", context->domain);
    const struct sip_client_request request = {.method = SIP_MSG_OPTIONS,
                                               .uri = strbuf_span(&probe->next_hop),
                                               .from = strbuf_span(&from),
                                               .flow = is_publisher ? &source->flow : NULL};
    probe->call = sip_client_send(context, &request, probe_responded, probe);
    loop_timer_after(context->loop, timer, sip_sources_interval_ms(context));
}

static void probe_soon(struct probe *probe)
{
    struct loop *loop = probe->source->all->context->loop;
    loop_timer_after(loop, &probe->timer, 0);
}

/* ---- Sources ---------------------------------------------------------------------------- */

static struct source *source_new(struct sip_sources *all, struct span name)
{
    struct source *source = mem_zeroed(1, sizeof(*source) + name.size + 1);

    source->all = all;
    source->gateway = (struct probe){.source = source,
                                     .timer = {.expired = probe_send, .arg = &source->gateway}};
    source->publisher = (struct probe){
        .source = source, .timer = {.expired = probe_send, .arg = &source->publisher}};
    memcpy(source->name, name.ptr, name.size);
    (void)hashmap_set(&all->by_name, name, source);
    return source;
}

void sip_sources_heard(const struct sip_incoming *request, uint32_t call_s)
{
    struct sip_sources *all = request->context->sources;
    struct source *source = hashmap_find(&all->by_name, request->trunk);

    if (!source && call_s && hashmap_count(&all->by_name) < SOURCES_MAX)
        source = source_new(all, request->trunk);
    if (!source)
        return;
    source_heard(source);
    const uint64_t until_ms = source->heard_ms + call_s * UINT64_C(1000);
    if (until_ms > source->calls_until_ms)
        source->calls_until_ms = until_ms;
    struct probe *probe = &source->publisher;
    if (!call_s || (probe->next_hop.size &&
                    memcmp(&source->flow, &request->source, sizeof(source->flow)) == 0))
        return;
    /* The source port of a connection is not one on which the peer listens. */
    struct sip_hop hop = source->flow = request->source;
    if (hop.transport != SIP_HOP_UDP)
        hop.port = request->message->via.port     ? request->message->via.port
                   : hop.transport == SIP_HOP_TLS ? 5061
                                                  : 5060;
    if (probe->next_hop.size == 0)
        probe_soon(probe);
    strbuf_clear(&probe->next_hop);
    strbuf_add_text(&probe->next_hop, "sip:");
    sip_hop_format(&probe->next_hop, &hop);
    strbuf_printf(&probe->next_hop, ";transport=%s",
                  sip_hop_transport_name((enum sip_hop_transport)hop.transport));
}

void sip_sources_set_gateway(struct sip_context *context, struct span name,
                             struct span next_hop)
{
    struct source *source = hashmap_find(&context->sources->by_name, name);

    source = source ? source : source_new(context->sources, name);
    probe_stop(&source->gateway);
    if (next_hop.size == 0)
        return;
    strbuf_add(&source->gateway.next_hop, next_hop);
    probe_soon(&source->gateway);
}

struct sip_sources_status sip_sources_gateway_status(const struct sip_context *context,
                                                     struct span name)
{
    const struct source *source = hashmap_find(&context->sources->by_name, name);

    return source ? (struct sip_sources_status){source->gateway.is_known, source->gateway.is_up,
                                                source->gateway.error}
                  : (struct sip_sources_status){.error = ""};
}

void sip_sources_observe(struct sip_context *context, void (*dead)(void *arg, struct span name),
                         void *arg)
{
    context->sources->dead = dead;
    context->sources->arg = arg;
}

/* ---- The module ------------------------------------------------------------------------- */

static void sources_tick(void *state)
{
    struct sip_sources *all = state;
    const uint64_t now_ms = loop_now_ms(all->context->loop);
    struct source *unused = NULL;
    void *value = NULL;

    for (size_t at = 0; hashmap_next(&all->by_name, &at, NULL, &value);) {
        struct source *source = value;
        if (!source->gateway.next_hop.size && !source->publisher.next_hop.size) {
            unused = source;
        } else if (source->has_answered && !source->gateway.is_up && !source->publisher.is_up &&
                   now_ms - source->heard_ms >=
                       all->context->settings->sip_phone_source_timeout_ms) {
            if (!source->is_dead)
                log_warn("phone: a source of line state is dead; its calls are ended",
                         LOG_STR("source", source->name));
            source->is_dead = true;
            source->heard_ms = now_ms;
            all->dead(all->arg, span_text(source->name));
        }
    }
    if (unused)
        free(hashmap_remove(&all->by_name, span_text(unused->name)));
}

static void *sources_open(struct sip_context *context)
{
    context->sources = mem_zeroed(1, sizeof(*context->sources));
    context->sources->context = context;
    return context->sources;
}

static void sources_close(void *state)
{
    struct sip_sources *all = state;
    void *value = NULL;

    for (size_t at = 0; hashmap_next(&all->by_name, &at, NULL, &value);) {
        struct source *source = value;
        probe_stop(&source->gateway);
        probe_stop(&source->publisher);
        free(source);
    }
    hashmap_done(&all->by_name);
    free(all);
}

const struct sip_module sip_sources_module = {
    .open = sources_open, .tick = sources_tick, .close = sources_close};
