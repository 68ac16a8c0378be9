/* SPDX-License-Identifier: Apache-2.0 */
/* Recommended DNS SRV records (RFC 6120, 3.2.1; XEP-0368), with which clients find a node and
 * fail over to another. In an active/standby group the home node comes first. NodeService
 * handler (services_context.h). */
#pragma once

#include <stddef.h>

#include "cluster/services/core/services_module.h"

struct services_context;
struct redirect;

enum {
    ADMIN_DNS_FIRST = 10,  /* priority of a node that is home to users */
    ADMIN_DNS_SECOND = 20, /* of a standby */
    ADMIN_DNS_LAST = 30,   /* of a node in no group, or in one without automatic assignment */
};

/* The SRV priority of a node. */
unsigned admin_dns_priority(const struct redirect *s, uint64_t id);

extern const struct services_module admin_dns_module;

/* The servers that _cisco-uds._tcp should name: the telephony clusters of a central cluster,
 * else this cluster's full nodes. None while the cluster has no telephony cluster, no service
 * profile and no OAuth, and so no client that uses UDS. In the arena; threads: any. */
struct admin_dns_uds {
    const char **names, **hosts; /* cluster or node names; their host names or addresses */
    bool *is_fallback;           /* an ILS cluster that clients use while the hub is down */
    size_t count;
    bool is_remote;
};
struct admin_dns_uds admin_dns_uds_hosts(const struct services_context *services,
                                         struct arena *arena);
