/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the servers of a remote domain: the SRV records _xmpps-server (XEP-0368) and
 * _xmpp-server, or else the domain's own addresses and port 5269 (RFC 6120, 3.2).
 *
 * Threads: the service's worker; the lookups run in a thread pool. */
#pragma once

#include "base/net/dns_lookup.h"
#include "node/federation/federation_context.h"

enum { FEDERATION_RESOLVER_TARGETS_MAX = 16 };

struct federation_targets {
    struct federation_target {
        char address[DNS_LOOKUP_ADDRESS_SIZE];
        uint16_t port;
        bool is_direct_tls;
    } list[FEDERATION_RESOLVER_TARGETS_MAX]; /* in the order to try */
    size_t count;
    bool is_unanswered; /* a DNS query timed out, so an empty list is not final */
};

struct federation_lookup; /* opaque */
typedef void (*federation_resolver_fn)(const struct federation_targets *targets, void *arg);

/* done is called once, asynchronously, unless the lookup is cancelled. NULL: too many lookups
 * are running. */
struct federation_lookup *federation_resolver_start(struct federation_context *c,
                                                    struct span domain,
                                                    federation_resolver_fn done, void *arg);
void federation_resolver_cancel(struct federation_lookup *lookup); /* accepts NULL */
