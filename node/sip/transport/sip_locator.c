/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/transport/sip_locator.h"

#include <stdio.h>

#include "base/event/pool.h"
#include "base/net/dns_lookup.h"
#include "base/sys/entropy.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/hashmap.h"
#include "base/util/list.h"
#include "base/util/mem.h"
#include "cluster/services/config/cluster_settings.h"
#include "proto/sip/sip_text.h"

enum {
    LOCATOR_THREADS = 2,
    LOCATOR_ENTRIES_MAX = 1024,
    LOCATOR_FOUND_MS = 30000, /* cache lifetime of a result */
    LOCATOR_FAILED_MS = 2000,
    LOCATOR_WORK_MS = 4000, /* after this, a lookup starts no further query */
    LOCATOR_PORT = 5060,
    LOCATOR_TLS_PORT = 5061,
};

/* The key of an entry; without padding. */
struct locator_request {
    char host[DNS_LOOKUP_NAME_SIZE], servers[CLUSTER_SETTINGS_URL_SIZE];
    struct sip_hop hop; /* transport and port, for address records */
    bool has_port, has_transport, unused[2];
};

struct locator_entry {
    struct pool_job job;
    struct sip_locator *locator; /* NULL once that is freed */
    struct locator_request request;
    struct sip_hop hops[SIP_LOCATOR_HOPS_MAX];
    size_t count;
    bool is_running; /* the pool owns hops and count */
    LIST_HEAD(, sip_locator_query) queries;
    struct wheel_timer answer, expiry;
};

struct sip_locator_query {
    LIST_ENTRY(sip_locator_query) entry;
    sip_locator_done_fn done;
    void *arg;
};

struct sip_locator {
    struct sip_context *context;
    struct pool *pool; /* created for the first lookup */
    struct hashmap entries;
    struct locator_entry overflow; /* answers at once, with no hop */
};

bool sip_locator_read(const struct sip_msg_uri *uri, bool is_secure, struct sip_hop *ret_hop)
{
    const struct span transport = sip_text_param(uri->params, "transport");
    *ret_hop =
        (struct sip_hop){.transport = sip_text_is(transport, "tcp") ? SIP_HOP_TCP : SIP_HOP_UDP,
                         .port = LOCATOR_PORT};
    if (is_secure || uri->scheme == SIP_MSG_SIPS || sip_text_is(transport, "tls"))
        *ret_hop = (struct sip_hop){.transport = SIP_HOP_TLS, .port = LOCATOR_TLS_PORT};
    if (uri->port)
        ret_hop->port = uri->port;
    return sip_hop_set_address(ret_hop, uri->host);
}

/* ---- On a pool thread ------------------------------------------------------------------- */

static void locator_add_host(struct locator_entry *e, const char *host, struct sip_hop hop)
{
    struct dns_lookup_addresses addresses;
    if (e->count == SIP_LOCATOR_HOPS_MAX ||
        dns_lookup_host(e->request.servers, host, &addresses) < 0)
        return;
    for (size_t i = 0; i < addresses.count && e->count < SIP_LOCATOR_HOPS_MAX; i++)
        if (sip_hop_set_address(&hop, span_text(addresses.texts[i])))
            e->hops[e->count++] = hop;
}

/* Removes and returns one of the records with the lowest priority, chosen by weight (RFC
 * 2782). */
static struct dns_lookup_srv locator_draw(struct dns_lookup_services *services)
{
    struct dns_lookup_srv *records = services->records;
    uint32_t sum = 1, draw = 0;
    size_t at = 0;
    for (size_t i = 0; i < services->count && records[i].priority == records[0].priority; i++)
        sum += records[i].weight;
    entropy_fill(&draw, sizeof(draw));
    for (draw %= sum; draw > records[at].weight; at++)
        draw -= records[at].weight;
    const struct dns_lookup_srv drawn = records[at];
    memmove(records + at, records + at + 1, (--services->count - at) * sizeof(*records));
    return drawn;
}

static void locator_work(struct pool_job *job)
{
    static const char *const names[] = {"_sip._udp", "_sip._tcp", "_sips._tcp"};
    struct locator_entry *e = CONTAINER_OF(job, struct locator_entry, job);
    const struct locator_request *q = &e->request;
    const uint64_t deadline_ms = monoclock_ms() + LOCATOR_WORK_MS;
    struct dns_lookup_services services;
    for (uint16_t over = 0; over <= SIP_HOP_TLS && !q->has_port; over++) {
        if (q->has_transport && over != q->hop.transport)
            continue;
        const int rc = dns_lookup_service(q->servers, names[over], q->host, &services);
        if (rc == ERR_NOT_FOUND)
            continue;
        if (rc < 0)
            break;
        while (services.count > 0 && monoclock_ms() < deadline_ms) {
            const struct dns_lookup_srv record = locator_draw(&services);
            if (record.target[0])
                locator_add_host(e, record.target,
                                 (struct sip_hop){.port = record.port, .transport = over});
        }
        return;
    }
    locator_add_host(e, q->host, q->hop);
}

/* ---- On the SIP thread ------------------------------------------------------------------ */

void sip_locator_cancel(struct sip_locator_query *query)
{
    if (!query)
        return;
    LIST_REMOVE(query, entry);
    free(query);
}

static void locator_answer(struct wheel_timer *timer, void *arg)
{
    struct locator_entry *e = arg;
    (void)timer;
    while (!LIST_EMPTY(&e->queries)) {
        const struct sip_locator_query query = *LIST_FIRST(&e->queries);
        sip_locator_cancel(LIST_FIRST(&e->queries));
        query.done(e->hops, e->count, query.arg);
    }
}

static void locator_expired(struct wheel_timer *timer, void *arg)
{
    struct locator_entry *e = arg;
    hashmap_remove(&e->locator->entries, span_of(&e->request, sizeof(e->request)));
    wheel_cancel(loop_wheel(e->locator->context->loop), &e->answer);
    locator_answer(timer, e);
    free(e);
}

static void locator_discarded(struct message *self)
{
    free(CONTAINER_OF(self, struct locator_entry, job.done));
}

static void locator_worked(struct message *self, void *owner)
{
    struct locator_entry *e = CONTAINER_OF(self, struct locator_entry, job.done);
    (void)owner;
    if (!e->locator) {
        free(e);
        return;
    }
    struct loop *loop = e->locator->context->loop;
    e->is_running = false;
    loop_timer_after(loop, &e->expiry, e->count ? LOCATOR_FOUND_MS : LOCATOR_FAILED_MS);
    locator_answer(NULL, e);
}

static struct locator_entry *locator_start(struct sip_locator *locator,
                                           const struct locator_request *request)
{
    if (hashmap_count(&locator->entries) >= LOCATOR_ENTRIES_MAX ||
        (!locator->pool && pool_new(LOCATOR_THREADS, LOCATOR_ENTRIES_MAX, &locator->pool) < 0))
        return &locator->overflow;
    CLEANUP(mem_release) struct locator_entry *e = mem_zeroed(1, sizeof(*e));
    e->job =
        (struct pool_job){.done = {.deliver = locator_worked, .discard = locator_discarded},
                          .work = locator_work,
                          .home = locator->context->loop};
    e->locator = locator;
    e->request = *request;
    e->is_running = true;
    e->answer = (struct wheel_timer){.expired = locator_answer, .arg = e};
    e->expiry = (struct wheel_timer){.expired = locator_expired, .arg = e};
    if (pool_submit(locator->pool, &e->job) < 0)
        return &locator->overflow;
    hashmap_set(&locator->entries, span_of(request, sizeof(*request)), e);
    return STEAL(e);
}

struct sip_locator_query *sip_locator_find(struct sip_locator *locator,
                                           const struct sip_msg_uri *uri, bool is_secure,
                                           sip_locator_done_fn done, void *arg)
{
    struct locator_request request = {.has_port = uri->port != 0};
    sip_locator_read(uri, is_secure, &request.hop);
    request.has_transport =
        request.hop.transport != SIP_HOP_UDP || sip_text_param(uri->params, "transport").ptr;
    (void)snprintf(request.host, sizeof(request.host), "%.*s", SPAN_ARG(uri->host));
    (void)snprintf(request.servers, sizeof(request.servers), "%s",
                   locator->context->settings->dns_servers);
    struct locator_entry *e =
        hashmap_find(&locator->entries, span_of(&request, sizeof(request)));
    if (!e)
        e = locator_start(locator, &request);
    struct sip_locator_query *query = mem_zeroed(1, sizeof(*query));
    *query = (struct sip_locator_query){.done = done, .arg = arg};
    LIST_INSERT_HEAD(&e->queries, query, entry);
    if (!e->is_running)
        wheel_set(loop_wheel(locator->context->loop), &e->answer, 0);
    return query;
}

struct sip_locator *sip_locator_new(struct sip_context *context)
{
    struct sip_locator *locator = mem_zeroed(1, sizeof(*locator));
    locator->context = context;
    locator->overflow.answer =
        (struct wheel_timer){.expired = locator_answer, .arg = &locator->overflow};
    return locator;
}

void sip_locator_free(struct sip_locator *locator)
{
    struct wheel *wheel = loop_wheel(locator->context->loop);
    void *each = NULL;
    wheel_cancel(wheel, &locator->overflow.answer);
    for (size_t at = 0; hashmap_next(&locator->entries, &at, NULL, &each);) {
        struct locator_entry *e = each;
        wheel_cancel(wheel, &e->answer);
        wheel_cancel(wheel, &e->expiry);
        e->locator = NULL;
        if (!e->is_running)
            free(e);
    }
    pool_free(locator->pool);
    hashmap_done(&locator->entries);
    free(locator);
}
