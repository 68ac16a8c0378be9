/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/core/sip_sources.h"

#include <stdio.h>

#include "base/sys/log.h"
#include "base/util/cleanup.h"
#include "base/util/hashmap.h"
#include "base/util/mem.h"
#include "cluster/services/config/cluster_settings.h"
#include "node/sip/core/sip_admission.h"
#include "node/sip/core/sip_client.h"

enum {
    SOURCES_MAX = 4096, /* further ones that are not gateways are not watched */
    SOURCES_PROBES_PER_TIMEOUT = 6,
    SOURCES_SERVER_MS = 2000, /* between probes of a server, so that a restart is noticed */
};

/* A gateway, or one server that has published a call. */
struct source {
    struct sip_sources *all;
    uint64_t server;        /* 0: a gateway */
    uint64_t answerer;      /* of a gateway: the server that last answered */
    struct strbuf next_hop; /* empty: not in use */
    struct sip_hop flow;    /* of a server */
    struct sip_client_call *call;
    struct wheel_timer timer;
    uint64_t sent_ms;        /* of the call */
    uint64_t calls_until_ms; /* when the last of its calls expires */
    uint64_t heard_ms;       /* or when it was last reported as dead */
    bool is_known, is_up, has_answered, is_dead, republishes;
    char error[120];
    char name[];
};

/* A server whose publications have not all expired. */
struct source_publisher {
    struct sip_hop flow;
    uint64_t until_ms;
};

struct sip_sources {
    struct sip_context *context;
    struct hashmap by_key;     /* the server's number, then the name */
    struct hashmap publishers; /* struct source_publisher, by the same key */
    uint64_t trust_version;    /* for sip_admission_poll_trust() */
    sip_sources_dead_fn dead;
    void *arg;
};

uint64_t sip_sources_interval_ms(const struct sip_context *context)
{
    return context->settings->sip_phone_source_timeout_ms / SOURCES_PROBES_PER_TIMEOUT;
}

uint32_t sip_sources_call_lifetime(const struct sip_context *context, uint32_t wanted_s)
{
    const uint32_t max_s = (uint32_t)(context->settings->sip_call_expires_max_ms / 1000);
    return max_s ? MIN(wanted_s, max_s) : wanted_s;
}

/* Even, and so distinct from the numbers of devices (sip_device.h). */
static uint64_t sources_server_of(const struct sip_hop *hop)
{
    uint64_t number = 0;
    for (size_t i = 0; i < sizeof(hop->address); i++)
        number = number * 257 + hop->address[i] + 1;
    return number << 1;
}

static struct span sources_key(struct span name, uint64_t server, struct strbuf *key)
{
    strbuf_add(key, span_of(&server, sizeof(server)));
    strbuf_add(key, name);
    return strbuf_span(key);
}

static struct source *sources_find(const struct sip_sources *all, struct span name,
                                   uint64_t server)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    return hashmap_find(&all->by_key, sources_key(name, server, &key));
}

/* The gateway of a server, if that answers at the server's address; else NULL. */
static struct source *sources_sponsor(const struct source *source)
{
    struct source *gateway = sources_find(source->all, span_text(source->name), 0);
    return gateway && gateway->is_up && gateway->answerer == source->server ? gateway : NULL;
}

/* ---- Probes ----------------------------------------------------------------------------- */

static void source_heard(struct source *source)
{
    source->heard_ms = loop_now_ms(source->all->context->loop);
    source->is_dead = false;
}

static void source_die(struct source *source)
{
    if (!source->is_dead)
        log_warn("phone: a source of line state is dead; its calls are ended",
                 LOG_STR("source", source->name), LOG_STR("at", source->next_hop.data));
    source_heard(source);
    source->is_dead = true;
    source->all->dead(source->all->arg, span_text(source->name), source->server,
                      SIP_SOURCES_DEAD);
}

/* error: NULL after a response. */
static void probe_finish(struct source *source, const char *error)
{
    if (!source->server && error && (source->is_up || !source->is_known))
        log_warn("phone: a gateway does not answer OPTIONS", LOG_STR("gateway", source->name),
                 LOG_STR("why", error));
    else if (!source->server && !error && !source->is_up)
        log_info("phone: a gateway answers", LOG_STR("gateway", source->name));
    source->is_known = true;
    source->is_up = !error;
    if (error) {
        (void)snprintf(source->error, sizeof(source->error), "OPTIONS: %s", error);
        return;
    }
    source->has_answered = true;
    source_heard(source);
}

static void probe_soon(struct source *source)
{
    loop_timer_after(source->all->context->loop, &source->timer, 0);
}

/* Nothing listens at a server's hop. If its gateway is at another port of that address, the
 * gateway's probe decides. */
static void probe_refused(struct source *server)
{
    if (!server || !server->next_hop.size || !server->has_answered || server->is_up ||
        server->is_dead || server->republishes)
        return;
    struct source *gateway = sources_sponsor(server);
    if (gateway)
        probe_soon(gateway);
    else
        source_die(server);
}

static void probe_responded(const struct sip_client_result *result, void *arg)
{
    struct source *source = arg;

    source->call = NULL;
    probe_finish(source, result->response ? NULL : result->error);
    if (result->response)
        source->answerer = sources_server_of(&result->hop);
    else if (result->is_refused && source->has_answered)
        probe_refused(source->server ? source
                                     : sources_find(source->all, span_text(source->name),
                                                    source->answerer));
}

static void probe_stop(struct source *source)
{
    wheel_cancel(loop_wheel(source->all->context->loop), &source->timer);
    sip_client_cancel(STEAL(source->call));
    strbuf_done(&source->next_hop);
    source->is_known = source->is_up = false;
    source->error[0] = '\0';
}

static void probe_send(struct wheel_timer *timer, void *arg)
{
    CLEANUP(strbuf_done) struct strbuf from = {0};
    struct source *source = arg;
    struct sip_context *context = source->all->context;
    const uint64_t now_ms = loop_now_ms(context->loop);
    const uint64_t interval_ms = sip_sources_interval_ms(context);

    if (source->server && now_ms > source->calls_until_ms) {
        probe_stop(source);
        return;
    }
    loop_timer_after(context->loop, timer,
                     source->server ? MIN(interval_ms, SOURCES_SERVER_MS) : interval_ms);
    if (source->call && now_ms - source->sent_ms < interval_ms)
        return;
    if (source->call) {
        sip_client_cancel(source->call);
        probe_finish(source, "no answer");
    }
    strbuf_printf(&from, "sip:presenced@%s", context->domain);
    const struct sip_client_request request = {.method = SIP_MSG_OPTIONS,
                                               .uri = strbuf_span(&source->next_hop),
                                               .from = strbuf_span(&from),
                                               .flow = source->server ? &source->flow : NULL};
    source->sent_ms = now_ms;
    source->call = sip_client_send(context, &request, probe_responded, source);
}

/* ---- Sources ---------------------------------------------------------------------------- */

static struct source *source_new(struct sip_sources *all, struct span name, uint64_t server)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    struct source *source = mem_zeroed(1, sizeof(*source) + name.size + 1);

    source->all = all;
    source->server = server;
    source->timer = (struct wheel_timer){.expired = probe_send, .arg = source};
    memcpy(source->name, name.ptr, name.size);
    (void)hashmap_set(&all->by_key, sources_key(name, server, &key), source);
    return source;
}

static void source_set_flow(struct source *source, const struct sip_incoming *request)
{
    /* The source port of a connection is not one on which the peer listens. */
    struct sip_hop hop = source->flow = request->source;
    if (hop.transport != SIP_HOP_UDP)
        hop.port = request->message->via.port     ? request->message->via.port
                   : hop.transport == SIP_HOP_TLS ? 5061
                                                  : 5060;
    if (source->next_hop.size == 0)
        probe_soon(source);
    strbuf_clear(&source->next_hop);
    strbuf_add_text(&source->next_hop, "sip:");
    sip_hop_format(&source->next_hop, &hop);
    strbuf_printf(&source->next_hop, ";transport=%s",
                  sip_hop_transport_name((enum sip_hop_transport)hop.transport));
}

static void sources_note_publisher(struct sip_sources *all, const struct sip_incoming *request,
                                   uint32_t lifetime_s)
{
    CLEANUP(strbuf_done) struct strbuf storage = {0};
    const struct span key =
        sources_key(request->trunk, sources_server_of(&request->source), &storage);
    struct source_publisher *publisher = hashmap_find(&all->publishers, key);

    if (!publisher && hashmap_count(&all->publishers) >= SOURCES_MAX)
        return;
    if (!publisher) {
        publisher = mem_zeroed(1, sizeof(*publisher));
        (void)hashmap_set(&all->publishers, key, publisher);
    }
    publisher->flow = request->source;
    publisher->until_ms =
        MAX(publisher->until_ms, loop_now_ms(all->context->loop) + lifetime_s * UINT64_C(1000));
}

uint64_t sip_sources_heard(const struct sip_incoming *request, uint32_t lifetime_s,
                           bool is_call, bool republishes)
{
    const uint32_t call_s = is_call ? lifetime_s : 0;
    struct sip_sources *all = request->context->sources;
    const uint64_t server = sources_server_of(&request->source);
    struct source *source = sources_find(all, request->trunk, server);
    struct source *gateway = sources_find(all, request->trunk, 0);

    sources_note_publisher(all, request, lifetime_s);
    if (gateway && !(source && source->has_answered))
        source_heard(gateway);
    if (!source && call_s && hashmap_count(&all->by_key) < SOURCES_MAX)
        source = source_new(all, request->trunk, server);
    if (!source)
        return server;
    source_heard(source);
    source->republishes = republishes;
    source->calls_until_ms =
        MAX(source->calls_until_ms, source->heard_ms + call_s * UINT64_C(1000));
    if (call_s && (!source->next_hop.size ||
                   memcmp(&source->flow, &request->source, sizeof(source->flow)) != 0))
        source_set_flow(source, request);
    return server;
}

bool sip_sources_is_watched(const struct sip_context *context, struct span name,
                            uint64_t server)
{
    const struct source *source = server ? sources_find(context->sources, name, server) : NULL;
    return source && source->next_hop.size && source->has_answered;
}

void sip_sources_set_gateway(struct sip_context *context, struct span name,
                             struct span next_hop)
{
    struct source *source = sources_find(context->sources, name, 0);

    source = source ? source : source_new(context->sources, name, 0);
    probe_stop(source);
    if (next_hop.size == 0)
        return;
    strbuf_add(&source->next_hop, next_hop);
    probe_soon(source);
}

struct sip_sources_status sip_sources_gateway_status(const struct sip_context *context,
                                                     struct span name)
{
    const struct source *source = sources_find(context->sources, name, 0);

    return source ? (struct sip_sources_status){source->is_known, source->is_up, source->error}
                  : (struct sip_sources_status){.error = ""};
}

void sip_sources_observe(struct sip_context *context, sip_sources_dead_fn dead, void *arg)
{
    context->sources->dead = dead;
    context->sources->arg = arg;
}

/* ---- The module ------------------------------------------------------------------------- */

/* Reports the publishers that are no longer trusted, and forgets one that has nothing left. */
static void sources_check_publishers(struct sip_sources *all, uint64_t now_ms)
{
    CLEANUP(strbuf_done) struct strbuf unused = {0};
    const bool has_changed = sip_admission_poll_trust(all->context, &all->trust_version);
    struct span key;
    void *value = NULL;

    for (size_t at = 0; hashmap_next(&all->publishers, &at, &key, &value);) {
        struct source_publisher *publisher = value;
        if (has_changed && !sip_admission_still_trusts(all->context, &publisher->flow)) {
            all->dead(all->arg, span_from(key, sizeof(uint64_t)),
                      sources_server_of(&publisher->flow), SIP_SOURCES_UNTRUSTED);
            publisher->until_ms = 0;
        }
        if (publisher->until_ms < now_ms && unused.size == 0)
            strbuf_add(&unused, key);
    }
    if (unused.size > 0)
        free(hashmap_remove(&all->publishers, strbuf_span(&unused)));
}

static void sources_tick(void *state)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    struct sip_sources *all = state;
    const uint64_t now_ms = loop_now_ms(all->context->loop);
    const struct source *unused = NULL;
    void *value = NULL;

    sources_check_publishers(all, now_ms);
    for (size_t at = 0; hashmap_next(&all->by_key, &at, NULL, &value);) {
        struct source *source = value;
        if (!source->next_hop.size)
            unused = source;
        else if (source->has_answered && !source->is_up &&
                 now_ms - source->heard_ms >=
                     all->context->settings->sip_phone_source_timeout_ms &&
                 !sources_sponsor(source))
            source_die(source);
    }
    if (unused)
        free(hashmap_remove(&all->by_key,
                            sources_key(span_text(unused->name), unused->server, &key)));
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
    void *source = NULL;

    for (size_t at = 0; hashmap_next(&all->by_key, &at, NULL, &source);) {
        probe_stop(source);
        free(source);
    }
    hashmap_done(&all->by_key);
    for (size_t at = 0; hashmap_next(&all->publishers, &at, NULL, &source);)
        free(source);
    hashmap_done(&all->publishers);
    free(all);
}

const struct sip_module sip_sources_module = {
    .open = sources_open, .tick = sources_tick, .close = sources_close};
