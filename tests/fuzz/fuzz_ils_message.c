/* SPDX-License-Identifier: Apache-2.0 */
/* The messages of another ILS cluster are validated and merged. Whatever a snapshot says, this
 * cluster's own row is never taken, and what is passed on is valid again. */
#include <stdlib.h>

#include "base/util/cleanup.h"
#include "cluster/services/ils/ils_merge.h"
#include "cluster/services/ils/ils_message.h"

static Peering__IlsCluster *fuzz_hub(const char *name, bool is_own, struct arena *arena)
{
    Peering__IlsMember member = PEERING__ILS_MEMBER__INIT;

    member.cluster_id = member.instance = arena_text(arena, span_text(name));
    member.role = arena_text(arena, SPAN("hub"));
    Peering__IlsCluster *row = ils_store_with_member(NULL, &member, arena);
    if (!is_own)
        row->via = row->name;
    return row;
}

static void fuzz_merge(const Peering__IlsSnapshot *snapshot, struct arena *arena)
{
    Peering__IlsCluster *rows[ILS_STORE_CLUSTERS_MAX] = {fuzz_hub("own", true, arena),
                                                         fuzz_hub("other", false, arena)};
    struct ils_network network = {.own = rows[0], .rows = rows, .count = 2};

    for (size_t i = 0; i < snapshot->n_clusters; i++) {
        const Peering__IlsCluster *entry = snapshot->clusters[i];
        if (ils_merge_action(&network, rows[1], entry->member) != ILS_MERGE_TAKE)
            continue;
        Peering__IlsCluster *row = ils_merge_row(&network, rows[1], entry, arena);
        const Peering__IlsCluster *stored = ils_store_find(&network, row->name);
        if (stored == network.own || !row->via[0])
            abort();
        rows[stored ? 1 : network.count++] = row;
    }
    if (ils_merge_withdrawn(&network, rows[1], snapshot) ||
        ils_message_snapshot_fault(ils_merge_snapshot(&network, false, arena)))
        abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct span packed = span_of(data, size);
    Peering__IlsSnapshot *snapshot =
        ils_message_unpack(&peering__ils_snapshot__descriptor, packed, &arena);

    (void)ils_message_hello_fault(
        ils_message_unpack(&peering__ils_hello__descriptor, packed, &arena));
    (void)ils_message_pages_fault(
        ils_message_unpack(&peering__ils_pages__descriptor, packed, &arena));
    if (!ils_message_snapshot_fault(snapshot))
        fuzz_merge(snapshot, &arena);
    return 0;
}
