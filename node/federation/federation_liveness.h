/* SPDX-License-Identifier: Apache-2.0 */
/* Withdraws the presence of contacts whose server has died without sending unavailable
 * presence.
 *
 * The leader knows the available resources of its users' contacts (federation_pep.h), and keeps
 * a route to their servers alive. When a server has been unreachable for 40 s, all nodes get
 * unavailable presence in its name. After any broken stream, the contacts are probed once the
 * server is back, and the resources that it does not report again are withdrawn too.
 *
 * Threads: the service's worker. */
#pragma once

#include "node/federation/federation_pep.h"
#include "node/federation/federation_route.h"

enum {
    FEDERATION_LIVENESS_SCAN_MS = 5000,
    FEDERATION_LIVENESS_PING_MS = 10000,   /* of silence before a ping */
    FEDERATION_LIVENESS_DEAD_MS = 40000,   /* of silence before the contacts go offline */
    FEDERATION_LIVENESS_ANSWER_MS = 10000, /* for the answers to a probe */
    FEDERATION_LIVENESS_RETRY_MS = 24 * 3600 * 1000, /* then a dead server is not tried again */
};

/* Initialize pep, route and arg; zero the rest. */
struct federation_liveness {
    struct federation_pep *pep;
    /* Finds or makes a route; NULL if the domain is not permitted. */
    struct federation_route *(*route)(void *arg, struct federation_pair pair);
    void *arg;
    struct hashmap doubts; /* by the keys of pep->contacts; no larger than its limit */
    uint64_t scanned_ms;
};

/* Call before federation_pep_presence(). A probe of an offline contact is answered from the
 * bare JID (RFC 6121, 4.3.2), which many clients do not apply to the resources that they hold.
 */
void federation_liveness_presence(struct federation_liveness *l,
                                  const Peering__Presence *presence);

/* Call about once a second. */
void federation_liveness_tick(struct federation_liveness *l);
/* It can be used again. */
void federation_liveness_done(struct federation_liveness *l);
