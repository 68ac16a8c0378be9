/* SPDX-License-Identifier: Apache-2.0 */
/* What the DNS should say of the cluster, so that clients find a node, and another one when it
 * is gone (RFC 6120, 3.2.1; XEP-0368): its home first, where one node of a group is active and
 * the other stands by. Handler of NodeService (admin_api.h). */
#pragma once

#include <stddef.h>

#include "proto/rpc/rpc_call.h"

struct admin_api;
struct signpost;

enum {
    ADMIN_DNS_FIRST = 10,  /* priority of nodes that are somebody's home … */
    ADMIN_DNS_SECOND = 20, /* … of a standby … */
    ADMIN_DNS_LAST = 30,   /* … and of one that is nobody's home and in nobody's group */
};

/* The SRV priority of a node. */
unsigned admin_dns_priority(const struct signpost *s, uint64_t id);

void admin_dns_list(struct rpc_call *call, const ProtobufCMessage *request);

/* The servers that _cisco-uds._tcp should name: the telephony clusters of a central cluster,
 * else this cluster's full nodes. None while the cluster has no telephony cluster, no service
 * profile and no OAuth, and so no client that uses UDS. In the arena; threads: any. */
struct admin_dns_uds {
    const char **names, **hosts; /* of the cluster or node; its host name or address */
    size_t count;
    bool is_remote;
};
struct admin_dns_uds admin_dns_uds_hosts(const struct admin_api *api, struct arena *arena);
