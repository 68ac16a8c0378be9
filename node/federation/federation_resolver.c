/* SPDX-License-Identifier: Apache-2.0 */
#include "node/federation/federation_resolver.h"

#include <stdlib.h>

#include "base/event/pool.h"
#include "base/sys/entropy.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "proto/auth/address.h"

enum { RESOLVER_THREADS = 4, RESOLVER_QUEUE_MAX = 4096, RESOLVER_DEFAULT_PORT = 5269 };

struct federation_lookup {
    struct pool_job job;
    char servers[CLUSTER_SETTINGS_URL_SIZE];
    char domain[DNS_LOOKUP_NAME_SIZE];
    struct federation_targets targets;
    federation_resolver_fn done; /* NULL: cancelled */
    void *arg;
};

struct resolver_records {
    struct resolver_record {
        struct dns_lookup_srv srv;
        bool is_direct_tls;
    } list[2 * DNS_LOOKUP_RECORDS_MAX];
    size_t count;
};

static void resolver_add_service(struct federation_lookup *lookup, bool is_direct_tls,
                                 struct resolver_records *records)
{
    struct dns_lookup_services found = {.count = 0};
    const int rc = dns_lookup_service(
        lookup->servers, is_direct_tls ? "_xmpps-server._tcp" : "_xmpp-server._tcp",
        lookup->domain, &found);

    lookup->targets.is_unanswered |= rc == ERR_TIMEOUT;
    for (size_t i = 0; rc == 0 && i < found.count; i++)
        records->list[records->count++] =
            (struct resolver_record){found.records[i], is_direct_tls};
}

/* Removes the next record in the order of RFC 2782: lowest priority, then drawn by weight. */
static struct resolver_record resolver_draw(struct resolver_records *records)
{
    size_t chosen = 0;
    uint32_t total = 0, random = 0;

    for (size_t i = 0; i < records->count; i++) {
        const struct dns_lookup_srv *srv = &records->list[i].srv;
        if (srv->priority > records->list[chosen].srv.priority)
            continue;
        if (srv->priority < records->list[chosen].srv.priority)
            total = 0;
        total += srv->weight + 1U;
        entropy_fill(&random, sizeof(random));
        if (random % total <= srv->weight)
            chosen = i;
    }
    const struct resolver_record record = records->list[chosen];
    records->list[chosen] = records->list[--records->count];
    return record;
}

static void resolver_add_host(struct federation_lookup *lookup, const char *host, uint16_t port,
                              bool is_direct_tls)
{
    struct federation_targets *targets = &lookup->targets;
    struct dns_lookup_addresses found = {.count = 0};
    const int rc = dns_lookup_host(lookup->servers, host, &found);

    targets->is_unanswered |= rc == ERR_TIMEOUT;
    for (size_t i = 0;
         rc == 0 && i < found.count && targets->count < FEDERATION_RESOLVER_TARGETS_MAX; i++) {
        struct federation_target *target = &targets->list[targets->count++];
        *target = (struct federation_target){.port = port, .is_direct_tls = is_direct_tls};
        memcpy(target->address, found.texts[i], sizeof(target->address));
    }
}

static void resolver_work(struct pool_job *job)
{
    enum { HOSTS_MAX = 8 };
    struct federation_lookup *lookup = CONTAINER_OF(job, struct federation_lookup, job);
    struct resolver_records *records = mem_zeroed(1, sizeof(*records));

    resolver_add_service(lookup, true, records);
    resolver_add_service(lookup, false, records);
    if (records->count == 0)
        resolver_add_host(lookup, lookup->domain, RESOLVER_DEFAULT_PORT, false);
    for (int n = 0; records->count > 0 && n < HOSTS_MAX; n++) {
        const struct resolver_record record = resolver_draw(records);
        if (record.srv.target[0] && strcmp(record.srv.target, ".") != 0) /* "no such service" */
            resolver_add_host(lookup, record.srv.target, record.srv.port, record.is_direct_tls);
    }
    free(records);
}

static void resolver_discarded(struct message *m)
{
    free(CONTAINER_OF(m, struct federation_lookup, job.done));
}

static void resolver_worked(struct message *m, void *owner)
{
    struct federation_lookup *lookup = CONTAINER_OF(m, struct federation_lookup, job.done);
    (void)owner;
    if (lookup->done)
        lookup->done(&lookup->targets, lookup->arg);
    free(lookup);
}

struct federation_lookup *federation_resolver_start(struct federation_context *c,
                                                    struct span domain,
                                                    federation_resolver_fn done, void *arg)
{
    CLEANUP(strbuf_done) struct strbuf host = {0};

    if (c->is_closing ||
        (!c->resolver && pool_new(RESOLVER_THREADS, RESOLVER_QUEUE_MAX, &c->resolver) < 0))
        return NULL;
    struct federation_lookup *lookup = mem_zeroed(1, sizeof(*lookup));
    lookup->job =
        (struct pool_job){.done = {.deliver = resolver_worked, .discard = resolver_discarded},
                          .work = resolver_work,
                          .home = c->loop};
    lookup->done = done;
    lookup->arg = arg;
    memcpy(lookup->servers, c->dns_servers, sizeof(lookup->servers));
    address_add_ascii_domain(&host, domain);
    if (host.size && host.size < sizeof(lookup->domain))
        memcpy(lookup->domain, host.data, host.size);
    if (pool_submit(c->resolver, &lookup->job) == 0)
        return lookup;
    free(lookup);
    return NULL;
}

void federation_resolver_cancel(struct federation_lookup *lookup)
{
    if (lookup)
        lookup->done = NULL;
}
