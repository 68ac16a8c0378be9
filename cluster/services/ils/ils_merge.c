/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/ils/ils_merge.h"

#include "base/util/cleanup.h"
#include "proto/rpc/object/object_rules.h"
#include "proto/rpc/rpc_message.h"

static bool ils_merge_is_advertised(const struct ils_network *network,
                                    const Peering__IlsCluster *row, bool is_for_hub)
{
    if (!row->via[0] || !ils_store_is_hub(network->own->member))
        return row == network->own;
    return !is_for_hub || ils_store_is_same(row->via, ils_store_source(network, row->member));
}

Peering__IlsSnapshot *ils_merge_snapshot(const struct ils_network *network, bool is_for_hub,
                                         struct arena *arena)
{
    CLEANUP(strbuf_wipe) struct strbuf packed = {0};
    Peering__IlsSnapshot *snapshot = RPC_MESSAGE_NEW(arena, peering__ils_snapshot);

    snapshot->clusters = arena_zeroed(arena, network->count * sizeof(void *));
    for (size_t i = 0; i < network->count && snapshot->n_clusters < ILS_STORE_CLUSTERS_MAX;
         i++) {
        const Peering__IlsCluster *row = network->rows[i];
        if (!ils_merge_is_advertised(network, row, is_for_hub))
            continue;
        Peering__IlsCluster *entry = rpc_message_new(arena, kinds_ils_cluster.type);
        entry->member = object_value_clone(row->member, arena);
        if (!is_for_hub)
            entry->member->keys = arena_text(arena, SPAN(""));
        if (row != network->own)
            entry->error = row->error;
        entry->is_syncing = row->is_syncing;
        snapshot->clusters[snapshot->n_clusters++] = entry;
    }
    rpc_message_pack(&snapshot->base, &packed);
    snapshot->digest = ils_store_digest(strbuf_span(&packed));
    return snapshot;
}

/* Whether a hub may accept data about this member from this neighbour. */
static bool ils_merge_is_credible(const struct ils_network *network,
                                  const Peering__IlsCluster *from,
                                  const Peering__IlsMember *member)
{
    const Peering__IlsCluster *row = ils_store_find(network, member->cluster_id);

    if (row == from)
        return true;
    if (!ils_store_is_hub(from->member) || ils_store_is_same(member->hub, network->own->name))
        return false;
    return !row || ils_store_is_same(row->via, from->name) ||
           ils_store_is_same(member->hub, from->name);
}

enum ils_merge_action ils_merge_action(const struct ils_network *network,
                                       const Peering__IlsCluster *from,
                                       const Peering__IlsMember *member)
{
    const Peering__IlsCluster *row = ils_store_find(network, member->cluster_id);
    const bool is_hub = ils_store_is_hub(network->own->member);

    if (row && strcmp(row->member->instance, member->instance) != 0) {
        const bool is_replaced = row != from && row != network->own &&
                                 (!is_hub || ils_store_is_same(row->via, from->name));
        return is_replaced ? ILS_MERGE_TAKE : ILS_MERGE_CONFLICT;
    }
    if (row == network->own || (row && member->serial < row->member->serial) ||
        (!row && network->count >= ILS_STORE_CLUSTERS_MAX) ||
        (is_hub && !ils_merge_is_credible(network, from, member)))
        return ILS_MERGE_IGNORE;
    if (is_hub && row == from && !ils_store_is_neighbour(network, member) &&
        !ils_store_find(network, member->hub))
        return ILS_MERGE_DROP;
    return ILS_MERGE_TAKE;
}

Peering__IlsCluster *ils_merge_row(const struct ils_network *network,
                                   const Peering__IlsCluster *from,
                                   const Peering__IlsCluster *entry, struct arena *arena)
{
    const Peering__IlsCluster *stored = ils_store_find(network, entry->member->cluster_id);
    Peering__IlsCluster *row = ils_store_with_member(stored, entry->member, arena);
    const bool is_neighbour = ils_store_is_neighbour(network, row->member);

    row->via = from->name;
    if (stored == from && !is_neighbour) /* it has moved to another hub */
        row->via = object_rules_fold(span_text(row->member->hub), arena);
    if (!is_neighbour) /* otherwise its own link is authoritative */
        row->error = entry->error;
    row->is_syncing = entry->is_syncing;
    return row;
}

const Peering__IlsCluster *ils_merge_withdrawn(const struct ils_network *network,
                                               const Peering__IlsCluster *from,
                                               const Peering__IlsSnapshot *snapshot)
{
    const bool is_hub = ils_store_is_hub(network->own->member);

    for (size_t i = 0; i < network->count; i++) {
        const Peering__IlsCluster *row = network->rows[i];
        bool is_kept =
            row == from || !row->via[0] || (is_hub && !ils_store_is_same(row->via, from->name));
        for (size_t k = 0; k < snapshot->n_clusters && !is_kept; k++)
            is_kept = ils_store_is_same(snapshot->clusters[k]->member->cluster_id, row->name);
        if (!is_kept)
            return row;
    }
    return NULL;
}
