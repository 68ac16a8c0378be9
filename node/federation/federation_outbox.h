/* SPDX-License-Identifier: Apache-2.0 */
/* Sends to other servers. It runs on the Raft leader, reads the replicated queue, takes the
 * transient stanzas of all nodes, and distributes both to one route per pair of domains. A new
 * leader starts at the head of the queue, repeats the users' presence and probes their
 * contacts.
 *
 * Threads: the service's worker. */
#pragma once

#include "base/util/hashmap.h"
#include "node/federation/federation_liveness.h"
#include "node/federation/federation_pep.h"
#include "node/federation/federation_route.h"

enum { FEDERATION_OUTBOX_ROUTES_MAX = 4096, FEDERATION_OUTBOX_REPORTED_MAX = 1000 };

/* Initialize owner.context; zero the rest. */
struct federation_outbox {
    struct federation_route_owner owner;
    struct remote_domain *remote; /* NULL while it is stopped */
    struct wakeup *wakeup;
    struct hashmap routes;      /* keyed by "local remote" */
    uint64_t position, read_at; /* the last item read, and the log index at that time */
    struct strbuf delivered;    /* positions that have not been proposed yet */
    struct strbuf failed;       /* the same with their errors */
    struct federation_pep pep;
    struct federation_liveness liveness;
    struct wheel_timer flush;
    size_t proposals;
    bool is_reporting;
};

/* Call several times a second on the leader. Starts the outbox, and keeps the replicated switch
 * and the status of the routes up to date. */
void federation_outbox_tick(struct federation_outbox *outbox, bool is_slow_tick);

/* The settings have changed. */
void federation_outbox_reconsider(struct federation_outbox *outbox);

/* This node is no longer the leader, or is stopping. */
void federation_outbox_stop(struct federation_outbox *outbox);
