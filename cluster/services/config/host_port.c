/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/config/host_port.h"

#include "base/net/name_lookup.h"
#include "base/util/decimal.h"
#include "base/util/strbuf.h"
#include "proto/rpc/rpc_message.h"

#define HOST_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-:"

bool host_port_is_host(const char *host)
{
    const size_t size = strlen(host);
    return size <= HOST_PORT_HOST_MAX && strspn(host, HOST_CHARACTERS) == size;
}

Peering__Endpoint *host_port_parse(const char *text, struct arena *arena)
{
    const char *colon = strrchr(text, ':'), *bracket = strchr(text, ']');
    struct span host = span_text(text);
    uint64_t port = HOST_PORT_DEFAULT;

    if (colon && (bracket ? colon == bracket + 1 : colon == strchr(text, ':'))) {
        if (decimal_u64(span_text(colon + 1), &port) < 0)
            return NULL;
        host = span_first(host, (size_t)(colon - text));
    }
    if (host.size > 2 && text[0] == '[' && host.ptr[host.size - 1] == ']')
        host = span_of(text + 1, host.size - 2);
    Peering__Endpoint *endpoint = RPC_MESSAGE_NEW(arena, peering__endpoint);
    endpoint->host = arena_text(arena, host);
    endpoint->port = (uint32_t)port;
    return host.size > 0 && host_port_is_host(endpoint->host) && port > 0 && port <= UINT16_MAX
               ? endpoint
               : NULL;
}

size_t host_port_candidates(const Peering__Endpoint *endpoint, const char *ret_hosts[2])
{
    ret_hosts[0] = endpoint->host;
    ret_hosts[1] = endpoint->client_host;
    const bool has_name = ret_hosts[1][0] && !name_lookup_is_literal(ret_hosts[1]);
    return has_name && name_lookup_is_literal(ret_hosts[0]) ? 2 : 1;
}

char *host_port_format(const char *host, uint32_t port, struct arena *arena)
{
    return arena_printf(arena, strchr(host, ':') ? "[%s]:%u" : "%s:%u", host, (unsigned)port);
}
