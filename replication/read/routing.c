/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/read/routing.h"

#include <stdio.h>

#include "proto/auth/address.h"
#include "replication/read/read.h"
#include "replication/read/read_object.h"
#include "replication/read/read_peer.h"

struct span routing_domain(struct span address)
{
    const struct span bare = address_bare_of(address);
    const size_t at = span_index(bare, '@');
    return at < bare.size ? span_from(bare, at + 1) : bare;
}

int routing_serves(const struct statedb_view *view, struct span own, struct span domain)
{
    return span_equal(domain, own) ? 1 : read_object_exists(view, READ_OBJECT_DOMAIN, domain);
}

int routing_of(const struct statedb_view *view, struct span own, struct span address)
{
    char name[sizeof(ROUTING_SETTING) + ROUTING_DOMAIN_MAX];
    const struct span domain = routing_domain(address);
    READ_OWNED Store__SettingRow *row = NULL;

    const int served = routing_serves(view, own, domain);
    if (served != 0)
        return served < 0 ? served : ROUTING_OURS;
    if (domain.size == 0 || domain.size > ROUTING_DOMAIN_MAX)
        return ROUTING_ELSEWHERE;
    (void)snprintf(name, sizeof(name), ROUTING_SETTING "%.*s", SPAN_ARG(domain));
    const int rc = read_setting(view, name, &row);
    if (rc < 0)
        return rc;
    return rc == 1 ? ROUTING_COMPONENT : ROUTING_ELSEWHERE;
}

bool routing_is_service(struct span own, struct span domain)
{
    const size_t dot = span_index(domain, '.');
    const struct span label = span_first(domain, dot);

    return dot < domain.size && span_equal(span_from(domain, dot + 1), own) &&
           (span_is(label, "conference") || span_is(label, "upload") ||
            span_is(label, "pubsub"));
}

uint64_t routing_peer(const struct statedb_view *view, struct span own, struct span address)
{
    const struct span bare = address_bare_of(address);
    const struct span domain = routing_domain(bare);
    const uint64_t home = domain.size < bare.size ? read_peer_home(view, bare) : 0;

    if (home || routing_serves(view, own, domain) != 0)
        return home;
    const uint64_t peer = read_peer_home(view, domain);
    if (peer || domain.size == 0 || routing_is_service(own, domain))
        return peer;
    const uint64_t any = read_peer_home(view, SPAN(ROUTING_ANY_DOMAIN));
    return any && routing_of(view, own, domain) == ROUTING_ELSEWHERE ? any : 0;
}
