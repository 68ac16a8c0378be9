/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/telephony/phone/phone_host.h"

#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "proto/rpc/object/object_rules.h"

bool phone_host_is_name(const char *host)
{
    struct cidr network;
    return cidr_parse(span_text(host), &network) < 0;
}

struct phone_host_addresses phone_host_addresses(const struct statedb_view *view,
                                                 const char *host, struct arena *arena)
{
    const Admin__ResolvedHost *resolved = NULL;

    if (!phone_host_is_name(host)) {
        char **texts = arena_zeroed(arena, sizeof(*texts));
        texts[0] = arena_text(arena, span_text(host));
        return (struct phone_host_addresses){texts, 1};
    }
    if (OBJECT_READ(view, kinds_phone_resolved_host,
                    span_text(object_rules_fold(span_text(host), arena)), arena,
                    &resolved) != 1)
        return (struct phone_host_addresses){0};
    return (struct phone_host_addresses){resolved->addresses, resolved->n_addresses};
}

void phone_host_networks(const struct statedb_view *view, const char *host,
                         struct strbuf *networks)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct phone_host_addresses addresses = phone_host_addresses(view, host, &arena);
    struct cidr network;

    for (size_t i = 0; i < addresses.count; i++)
        if (cidr_parse(span_text(addresses.texts[i]), &network) == 0)
            strbuf_add(networks, span_of(&network, sizeof(network)));
}

char *phone_host_split(const char *destination, struct arena *arena, uint16_t *ret_port)
{
    struct span host = span_text(destination);
    const char *colon = strrchr(destination, ':');
    uint32_t port = 0;

    if (colon && colon > destination &&
        (colon == strchr(destination, ':') || colon[-1] == ']')) {
        if (decimal_u32(span_text(colon + 1), &port) < 0 || port == 0 || port > UINT16_MAX)
            return NULL;
        host.size = (size_t)(colon - destination);
    }
    if (host.size > 2 && host.ptr[0] == '[' && host.ptr[host.size - 1] == ']')
        host = span_of(host.ptr + 1, host.size - 2);
    *ret_port = (uint16_t)port;
    return arena_text(arena, host);
}

const Admin__TelephonyCluster *phone_host_cluster(const struct statedb_view *view,
                                                  const Admin__TlsPeerSubject *subject,
                                                  struct arena *arena)
{
    const Admin__TelephonyCluster *cluster = NULL;

    if (!subject->follows_cluster ||
        OBJECT_FIND(view, kinds_telephony_cluster, "address", span_text(subject->name), arena,
                    &cluster) != 1)
        return NULL;
    return cluster->learned_from[0] ? NULL : cluster; /* a learned entry has no CA */
}
