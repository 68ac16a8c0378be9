/* SPDX-License-Identifier: Apache-2.0 */
/* What peer clusters know of each other: identity, name, domains and addresses.
 *
 * Each cluster has a CA only for peering, so its certificates open no other port, and replacing
 * the cluster's own CA breaks no peering. A peer's id is derived from the CA that it had when
 * it was added.
 *
 * Results live in the arena. Threads: any. */
#pragma once

#include "base/util/arena.h"
#include "base/util/strbuf.h"
#include "presenced/store/v1/store.pb-c.h"

struct node_config;
struct statedb_view;

#define PEER_INFO_SERVICE    "/presenced.peering.v1.PeeringService/"
#define PEER_INFO_LINK_STATE "/presenced.peering.v1.LinkStateService/Get"

enum { PEER_INFO_VERSION = 1, PEER_INFO_NAME_MAX = 63 };

/* This cluster. NULL: it has no peering CA yet. */
Peering__ClusterInfo *peer_info_own(const struct statedb_view *view, struct arena *arena);

/* Where peers reach this node, and where its users log in. */
Peering__Endpoint *peer_info_endpoint(const struct node_config *node, struct arena *arena);
/* Its other ports for clients. */
Peering__ClientPorts *peer_info_ports(const struct node_config *node,
                                      const Peering__Endpoint *endpoint, struct arena *arena);

/* Appends a new key for this node, and its certificate followed by the peering CA's. Returns 0,
 * or an error and why. */
int peer_info_certificate(const Store__PeeringRow *identity, const struct node_config *node,
                          uint64_t node_id, struct strbuf *ret_certificate,
                          struct strbuf *ret_key, struct strbuf *why);

/* Tells this cluster from others with its peering CA (link_state.proto). */
uint32_t peer_info_sender(const struct statedb_view *view);

/* Returns 0 if it is not a certificate. */
uint64_t peer_info_id(const char *authority);

/* The id of the peer that has this CA, or else the id that it would get. 0: a peer has replaced
 * this CA, so its key may be in other hands. */
uint64_t peer_info_find(const struct statedb_view *view, const char *authority,
                        struct arena *arena);

/* Appends the CAs of which a peer's certificates may be. */
void peer_info_add_trusted(const Store__PeerRow *row, struct strbuf *out);

/* What this cluster tells its peers about CAs. NULL: it has no peering identity. */
Peering__Authorities *peer_info_authorities(const struct statedb_view *view,
                                            struct arena *arena);
/* Validates a peer's. Returns NULL or an error text. */
const char *peer_info_authorities_fault(const Peering__Authorities *authorities);

/* Makes a peering CA in the arena, which the caller wipes. */
void peer_info_new_authority(struct arena *arena, char **ret_certificate, char **ret_key);

/* Validates a peer's description. Returns NULL or an error text. */
const char *peer_info_fault(const Peering__ClusterInfo *info);

bool peer_info_is_name(const char *name);
/* The name under which a cluster is added if the administrator gives none. */
char *peer_info_name(const struct statedb_view *view, const Peering__ClusterInfo *info,
                     struct arena *arena);

/* A command that borrows the change. */
Store__Command peer_info_command(Store__PeerChange *change);
