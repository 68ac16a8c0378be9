/* SPDX-License-Identifier: Apache-2.0 */
/* The rules by which clusters pass on what they know.
 *
 * A spoke advertises itself, and takes everything from its hub. A hub advertises everything to
 * its spokes, and only first-hand data (ils_store_source()) to other hubs, so that nothing
 * circulates. It takes second-hand data only while it has no other. A lower serial never
 * replaces a higher one.
 *
 * Results live in the arena. Pure. The network's ILS is on. */
#pragma once

#include "cluster/services/ils/ils_store.h"

/* What a caller of this role may see. Only hubs get keys. */
Peering__IlsSnapshot *ils_merge_snapshot(const struct ils_network *network, bool is_for_hub,
                                         struct arena *arena);

enum ils_merge_action {
    ILS_MERGE_IGNORE,
    ILS_MERGE_TAKE,
    ILS_MERGE_DROP,     /* the neighbour has become a spoke of an unknown hub */
    ILS_MERGE_CONFLICT, /* the cluster ID belongs to another cluster here */
};

/* What to do with a member in the snapshot of the neighbour `from`. */
enum ils_merge_action ils_merge_action(const struct ils_network *network,
                                       const Peering__IlsCluster *from,
                                       const Peering__IlsMember *member);

/* The row for an accepted entry, with the digests of the pages stored so far. */
Peering__IlsCluster *ils_merge_row(const struct ils_network *network,
                                   const Peering__IlsCluster *from,
                                   const Peering__IlsCluster *entry, struct arena *arena);

/* A row that was learned from this neighbour and that its snapshot lacks, or NULL. */
const Peering__IlsCluster *ils_merge_withdrawn(const struct ils_network *network,
                                               const Peering__IlsCluster *from,
                                               const Peering__IlsSnapshot *snapshot);
