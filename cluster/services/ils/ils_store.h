/* SPDX-License-Identifier: Apache-2.0 */
/* The stored state of the Intercluster Lookup Service (docs/deploy/ils.md).
 *
 * Each cluster of the network, including this one, has an IlsCluster row and up to 256
 * directory pages. A row and its pages change in one command, so the row's digests always
 * describe the stored pages. A neighbour is a cluster that this one connects to: a spoke has
 * its hub, and a hub has its spokes and all other hubs.
 *
 * Results live in the arena. A row that cannot be read counts as absent. Threads: any. */
#pragma once

#include "cluster/services/object/object_batch.h"
#include "presenced/peering/v1/ils.pb-c.h"
#include "proto/rpc/object/kinds_ils.h"

struct statedb_view;

#define ILS_STORE_SERVICE "/presenced.peering.v1.IlsService/"

enum {
    ILS_STORE_VERSION = 1, /* of the protocol */
    ILS_STORE_CLUSTERS_MAX = 64,
    ILS_STORE_PAGES = 256,
    ILS_STORE_PAGE_SIZE_MAX = 256 << 10,
};

struct ils_network {
    Admin__IlsConfig *config;   /* never NULL */
    Peering__IlsCluster *own;   /* NULL while ILS is off */
    Peering__IlsCluster **rows; /* including own */
    size_t count;
};

struct ils_network ils_store_read(const struct statedb_view *view, struct arena *arena);
Admin__IlsConfig *ils_store_config(const struct statedb_view *view, struct arena *arena);

/* Whether a role is hub or spoke, and whether a member is a hub. */
bool ils_store_is_active(const char *role);
bool ils_store_is_hub(const Peering__IlsMember *member);

/* Cluster IDs compare without regard to case. The lookup returns NULL if there is none. */
bool ils_store_is_same(const char *id, const char *other);
Peering__IlsCluster *ils_store_find(const struct ils_network *network, const char *id);

bool ils_store_is_neighbour(const struct ils_network *network,
                            const Peering__IlsMember *member);

/* The cluster from which a hub gets first-hand data about a member: the member itself if it is
 * a hub or a spoke of this hub, otherwise the member's hub. */
const char *ils_store_source(const struct ils_network *network,
                             const Peering__IlsMember *member);

/* A copy without keys and digests. */
Peering__IlsMember *ils_store_identity(const Peering__IlsMember *member, struct arena *arena);

/* A copy of a row, or a new row if it is NULL, with another member. It keeps the digests of the
 * stored pages. */
Peering__IlsCluster *ils_store_with_member(const Peering__IlsCluster *row,
                                           const Peering__IlsMember *member,
                                           struct arena *arena);

/* The same for a member from a Hello; it also keeps the stored keys. */
Peering__IlsCluster *ils_store_with_identity(const Peering__IlsCluster *row,
                                             const Peering__IlsMember *identity,
                                             struct arena *arena);

/* Gives a changed member of this cluster a higher serial. */
void ils_store_advance(Peering__IlsMember *member);

/* Whether two messages have the same content. */
bool ils_store_is_equal(const void *message, const void *other);

/* Never 0, unless the text is empty. */
uint64_t ils_store_digest(struct span text);
uint64_t ils_store_page_digest(const Peering__IlsMember *member, size_t number);

/* The name prefix shared by all clusters' pages with this number, and the name of one such
 * page. */
char *ils_store_page_name(size_t number, const char *cluster, struct arena *arena);

/* Stages a row with new pages, and updates its digests. The batch is refused if the stored row
 * has changed since it was read. */
void ils_store_stage(struct object_batch *batch, Peering__IlsCluster *row,
                     Peering__IlsPage *const *pages, size_t count);

/* Stages the deletion of a row and its pages: at most 257 operations. */
void ils_store_stage_drop(struct object_batch *batch, const Peering__IlsCluster *row);
