/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/core/im.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/sys/metric.h"
#include "base/sys/monoclock.h"
#include "base/util/err.h"
#include "base/util/hashmap.h"
#include "base/util/mem.h"
#include "node/im/core/im_worker.h"
#include "node/im/presence/pep_cache.h"
#include "replication/replica.h"

int im_new(const struct im_config *config, struct im **ret_im)
{
    if (config->worker_count == 0 || !config->replica)
        return ERR_INVALID;
    struct im *im = mem_zeroed(1, sizeof(*im));
    im->config = *config;
    im->started_ms = monoclock_ms();
    im->pep_cache = pep_cache_new(PEP_CACHE_SIZE_MAX);
    im->domain = mem_text(config->domain, strlen(config->domain));
    im->config.domain = im->domain;
    im->loops = (struct loop **)mem_zeroed(config->worker_count, sizeof(void *));
    im->workers = (struct im_worker **)mem_zeroed(config->worker_count, sizeof(void *));
    for (unsigned i = 0; i < config->worker_count; i++) {
        im->loops[i] = config->loops[i];
        im->workers[i] = mem_zeroed(1, sizeof(struct im_worker));
        im->workers[i]->im = im;
        im->workers[i]->index = i;
        im->workers[i]->loop = im->loops[i];
        room_table_init(&im->workers[i]->statuses);
    }
    *ret_im = im;
    return 0;
}

struct im_worker *im_worker_of(struct im *im, struct span user)
{
    return im->workers[hashmap_hash(user) % im->config.worker_count];
}

struct loop *im_loop_of(struct im *im, struct span user)
{
    return im_worker_of(im, user)->loop;
}

struct im_worker *im_worker_at(const struct im *im, unsigned index)
{
    return im->workers[index];
}

struct loop *im_worker_loop(const struct im_worker *w)
{
    return w->loop;
}

struct im *im_worker_im(const struct im_worker *w)
{
    return w->im;
}

const struct cluster_settings *im_worker_settings(const struct im_worker *w)
{
    return &w->settings;
}

struct replica *im_replica(const struct im *im)
{
    return im->config.replica;
}

const struct statedb_view *im_view(const struct im *im)
{
    return replica_view(im->config.replica);
}

struct span im_domain(const struct im *im)
{
    return span_text(im->domain);
}

struct span im_resource(struct span address)
{
    const size_t slash = span_index(address, '/');
    return slash < address.size ? span_from(address, slash + 1) : SPAN_NONE;
}

bool im_is_local(const struct im *im, struct span address)
{
    return routing_serves(im_view(im), im_domain(im), routing_domain(address)) == 1 &&
           !im_peer_of(im, address);
}

uint64_t im_peer_of(const struct im *im, struct span address)
{
    if (!atomic_cell_get(&im->is_peered))
        return 0;
    const struct span domain = routing_domain(address), prefix = SPAN(IM_PEER_KEY_PREFIX);
    char digits[IM_PEER_KEY_SIZE];
    if (domain.ptr == address.ptr || !span_has_prefix(domain, prefix))
        return routing_peer(im_view(im), im_domain(im), address);
    (void)snprintf(digits, sizeof(digits), "%.*s", SPAN_ARG(span_from(domain, prefix.size)));
    return strtoull(digits, NULL, 16);
}

bool im_is_peered(const struct im *im)
{
    return atomic_cell_get(&im->is_peered) != 0;
}

void im_set_peered(struct im *im)
{
    atomic_cell_set(&im->is_peered, 1);
}

struct span im_peer_key(uint64_t peer, char key[IM_PEER_KEY_SIZE])
{
    (void)snprintf(key, IM_PEER_KEY_SIZE, IM_PEER_KEY_PREFIX "%llx", (unsigned long long)peer);
    return span_text(key);
}

enum routing im_realm(const struct im *im, struct span address)
{
    if (im_peer_of(im, address))
        return ROUTING_PEER;
    const int rc = routing_of(im_view(im), im_domain(im), address);
    return rc < 0 ? ROUTING_ELSEWHERE : (enum routing)rc;
}

struct span im_actor(const struct im *im, struct span address, char key[IM_PEER_KEY_SIZE])
{
    const struct span domain = routing_domain(address);
    const uint64_t peer = im_peer_of(im, address);

    if (peer)
        return span_has_prefix(address, SPAN(IM_PEER_KEY_PREFIX)) ? address
                                                                  : im_peer_key(peer, key);
    return routing_serves(im_view(im), im_domain(im), domain) == 1 ? address_bare_of(address)
                                                                   : domain;
}

struct im_worker *im_worker_for(struct im *im, struct span address)
{
    char key[IM_PEER_KEY_SIZE];
    return im_worker_of(im, im_actor(im, address, key));
}

struct metric *im_gauge(enum im_gauge which)
{
    switch (which) {
    case IM_GAUGE_USERS:
        return metric_gauge("users_online", "Users with at least one session.");
    case IM_GAUGE_SESSIONS:
        return metric_gauge("sessions_bound", "Sessions, including disconnected ones.");
    case IM_GAUGE_DETACHED:
        return metric_gauge("sessions_detached", "Disconnected sessions awaiting resumption.");
    }
    return NULL;
}

void im_counts(const struct im *im, struct im_counts *ret_counts)
{
    (void)im;
    *ret_counts = (struct im_counts){
        .users = (uint64_t)metric_value(im_gauge(IM_GAUGE_USERS)),
        .sessions = (uint64_t)metric_value(im_gauge(IM_GAUGE_SESSIONS)),
        .detached = (uint64_t)metric_value(im_gauge(IM_GAUGE_DETACHED)),
    };
}
