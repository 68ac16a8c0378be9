/* SPDX-License-Identifier: Apache-2.0 */
/* What a cluster tells its peers about itself as a home of users (HomeInfo), and what a peer
 * lacks to serve a user who moves there. A peer of an earlier release tells nothing, and counts
 * as lacking nothing.
 *
 * Results live in the arena. Threads: any. */
#pragma once

#include "base/util/strbuf.h"
#include "cluster/services/directory/directory_user.h"
#include "proto/rpc/object/kinds_telephony.h"

/* NULL before the first peering command. */
Peering__HomeInfo *peer_home_own(const struct statedb_view *view, struct arena *arena);

/* HOST:PORT for XMPP at the peer's edge proxy. NULL if there is none, or if it is this
 * cluster's too. direct_port: the peer's port for direct TLS, or 0 for STARTTLS. */
const char *peer_home_edge(const struct statedb_view *view, const Store__PeerRow *peer,
                           uint16_t direct_port, struct arena *arena);

bool peer_home_lacks_cluster(const Store__PeerRow *peer,
                             const Admin__TelephonyCluster *cluster);

/* The names of the telephony clusters, or of the presence gateways, that this cluster has and
 * the peer lacks; or "". only: the one gateway to consider, or "". */
const char *peer_home_missing_clusters(const struct statedb_view *view,
                                       const Store__PeerRow *peer, struct arena *arena);
const char *peer_home_missing_gateways(const struct statedb_view *view,
                                       const Store__PeerRow *peer, const char *only,
                                       struct arena *arena);

/* Appends a line for each thing that a move of the user leaves to do. */
void peer_home_advise(const struct statedb_view *view, const Store__PeerRow *peer,
                      const Admin__EndUser *user, struct strbuf *out);
