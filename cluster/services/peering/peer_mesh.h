/* SPDX-License-Identifier: Apache-2.0 */
/* The mesh of peer clusters. Each cluster tells its peers which peers it has, so every cluster
 * can name a link that is missing. Clusters are recognized by their CAs, because each
 * administrator chooses the names.
 *
 * Results live in the arena. Threads: any. */
#pragma once

#include "base/util/arena.h"
#include "presenced/admin/v1/peering_admin.pb-c.h"
#include "presenced/store/v1/store.pb-c.h"

struct check_report;
struct statedb_view;

enum { PEER_MESH_CLUSTERS_MAX = 128 };

/* Whether the links in both directions work. */
bool peer_mesh_is_up(const Store__PeerRow *row);

/* What this cluster tells its peers. */
Peering__Mesh *peer_mesh_own(const struct statedb_view *view, struct arena *arena);

/* A copy of a peer's list without invalid entries and unknown fields. Accepts NULL. */
Peering__Mesh *peer_mesh_accept(const Peering__Mesh *given, struct arena *arena);

/* identity and peers: this cluster's rows. name: its own, unless a peer has given it one. */
Admin__PeerMesh *peer_mesh_of(const Store__PeeringRow *identity, const char *name,
                              Store__PeerRow *const *peers, size_t count, struct arena *arena);
Admin__PeerMesh *peer_mesh_read(const struct statedb_view *view, struct arena *arena);

/* A warning for a user who moves to a peer that lacks a link to another peer; "" if none. */
char *peer_mesh_move_warning(const struct statedb_view *view, const Store__PeerRow *to,
                             struct arena *arena);

void peer_mesh_check(struct check_report *c);
