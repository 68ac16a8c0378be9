/* SPDX-License-Identifier: Apache-2.0 */
/* State shared by the parts of the federation service (federation_service.h).
 *
 * Threads: the service's worker. */
#pragma once

#include <stdint.h>

#include "base/util/arena.h"
#include "cluster/services/config/cluster_settings.h"
#include "node/federation/federation_tls.h"
#include "node/im/core/im_commit.h"
#include "replication/read/read_peer.h"

struct im;
struct loop;
struct metric;
struct pool;
struct statedb_view;

struct federation_context {
    struct loop *loop;
    struct im *im;
    struct im_worker *worker;
    const struct statedb_view *view;
    struct cluster_settings_federation settings;
    char dns_servers[CLUSTER_SETTINGS_URL_SIZE];
    uint64_t stanza_max;
    struct federation_tls tls;
    struct pool *resolver; /* NULL until the first lookup */
    struct metric *sent, *received, *bounced, *refused;
    struct metric *incoming, *outgoing; /* gauges of streams */
    size_t holds;
    bool is_closing;
    void (*closed)(void *arg);
    void *closed_arg;
};

/* Streams and inbound proposals keep the service open. The last release calls closed(). */
void federation_context_hold(struct federation_context *c);
void federation_context_release(struct federation_context *c);

/* Whether this cluster serves a domain: a user domain or the MUC service, also of a peer that
 * it federates with. */
bool federation_context_serves(const struct federation_context *c, struct span domain);

/* Whether federation is on, the domain is remote, and the allow and deny lists permit it. */
bool federation_context_permits(const struct federation_context *c, struct span domain);

/* Whether these lists permit the domain. */
bool federation_context_lists_permit(const char *allow, const char *deny, struct span domain);

/* The peers that this cluster federates together with (federation_relay.h). */
struct read_peer_list federation_context_peers(const struct federation_context *c,
                                               struct arena *arena);

/* The cluster's dialback secret, in the arena; empty until federation was first enabled. */
struct span federation_context_secret(const struct federation_context *c, struct arena *arena);

/* done is called exactly once, asynchronously. */
void federation_context_propose(struct federation_context *c, Store__PeerChange *change,
                                commit_send_fn done, void *arg);
