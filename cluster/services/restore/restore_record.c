/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/restore/restore_record.h"

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "cluster/services/object/object_store.h"
#include "proto/rpc/object/kinds_access.h"
#include "replication/read/read.h"
#include "replication/read/read_peer.h"

#define RECORD_UNREADABLE "the store cannot be read"

static int record_find(const struct statedb_view *view, struct arena *arena,
                       Store__RestoreRecord **ret_record)
{
    return OBJECT_READ(view, kinds_access_restore, SPAN(OBJECT_SINGLETON_NAME), arena,
                       ret_record);
}

Store__RestoreRecord *restore_record_read(const struct statedb_view *view, struct arena *arena)
{
    Store__RestoreRecord *record = NULL;
    return record_find(view, arena, &record) == 1 ? record : NULL;
}

struct span restore_record_deployment_id(const struct statedb_view *view, struct arena *arena)
{
    const Store__RestoreRecord *record = restore_record_read(view, arena);
    READ_OWNED Store__ClusterRow *cluster = NULL;

    if (record)
        return span_of(record->deployment_id.data, record->deployment_id.len);
    if (read_cluster(view, &cluster) != 1)
        return SPAN("");
    const struct span id =
        arena_copy(arena, span_of(cluster->cluster_id.data, cluster->cluster_id.len));
    return id;
}

static const char *record_refusal(const Store__RestoreRecord *record, enum egress_kind kind)
{
    if (record->state == RESTORE_RECORD_ISOLATED)
        return "this cluster is an isolated copy";
    if (kind == EGRESS_LOOKUP || record->state == RESTORE_RECORD_PROVISIONAL ||
        record->state == RESTORE_RECORD_FINAL)
        return NULL;
    return record->state == RESTORE_RECORD_CHECKING
               ? "this restored cluster is checking whether the original runs"
               : "this restored cluster is on standby";
}

const char *restore_record_refusal(const struct statedb_view *view, enum egress_kind kind)
{
    CLEANUP(arena_done) struct arena arena = {0};
    Store__RestoreRecord *record = NULL;
    const int rc = record_find(view, &arena, &record);

    return rc < 0 ? RECORD_UNREADABLE : rc == 1 ? record_refusal(record, kind) : NULL;
}

bool restore_record_is_waiting(const Store__RestoreRecord *record, uint64_t peer)
{
    for (size_t i = 0; i < record->n_waiting_peers; i++)
        if (record->waiting_peers[i] == peer)
            return true;
    return false;
}

const char *restore_record_peer_refusal(const struct statedb_view *view, uint64_t peer)
{
    CLEANUP(arena_done) struct arena arena = {0};
    Store__RestoreRecord *record = NULL;
    const int rc = record_find(view, &arena, &record);

    if (rc != 1)
        return rc < 0 ? RECORD_UNREADABLE : NULL;
    const char *refusal = record_refusal(record, EGRESS_ACT);
    if (refusal || !restore_record_is_waiting(record, peer))
        return refusal;
    return "this restored cluster waits for the peer to confirm that the original is gone";
}

void restore_record_enter(Store__RestoreRecord *record, Store__RestoreRecord__State state,
                          const struct statedb_view *view, struct arena *arena)
{
    record->state = state;
    record->changed_us = wallclock_us();
    record->reason = arena_text(arena, SPAN(""));
    if (state != RESTORE_RECORD_STANDBY)
        return;
    const struct read_peer_list all = read_peer_all(view, arena);
    record->is_confirmed = false;
    record->waiting_peers = arena_zeroed(arena, (all.count + 1) * sizeof(uint64_t));
    record->n_waiting_peers = all.count;
    for (size_t i = 0; i < all.count; i++)
        record->waiting_peers[i] = all.rows[i]->id;
}
