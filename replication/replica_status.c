/* SPDX-License-Identifier: Apache-2.0 */
/* What other threads can read of a replica without waiting for it, or for its disk. */
#include "base/sys/monoclock.h"
#include "replication/log/free_space.h"
#include "replication/log/raftdb.h"
#include "replication/replica_core.h"
#include "replication/replica_repair.h"
#include "replication/state/statedb.h"

static_assert(sizeof(struct impairment_verdict) == sizeof(uint64_t), "it fits one cell");

enum { STATUS_SIZE_MS = 2000 }; /* the databases' size costs far more than the disk's */

static void status_set_and_notify(struct replica *r, struct atomic_cell *cell, uint64_t value)
{
    if (atomic_cell_get(cell) == value)
        return;
    atomic_cell_set(cell, value);
    config_watch_hub_notify(&r->config_hub, CONFIG_WATCH_CLUSTER);
}

static void replica_status_read_disk(struct replica *r)
{
    const uint64_t now_ms = monoclock_ms();

    (void)free_space_check(r->data_dir, 0, &r->shared.disk_free, &r->shared.disk_size);
    if (atomic_cell_get(&r->is_measured) &&
        now_ms - atomic_cell_get(&r->sized_ms) < STATUS_SIZE_MS)
        return;
    atomic_cell_set(&r->sized_ms, now_ms);
    atomic_cell_set(&r->store_size, statedb_size(r->statedb) + raftdb_size(r->raftdb));
}

void replica_status_measure(struct replica *r)
{
    struct replica_repair_status damage;

    replica_status_read_disk(r);
    atomic_cell_set(&r->is_measured, true);
    replica_repair_status(r, &damage);
    status_set_and_notify(r, &r->damage, 2U * damage.is_state_damaged + damage.is_log_damaged);
}

struct config_watch_hub *replica_status_config_hub(struct replica *r)
{
    return &r->config_hub;
}

void replica_status_impair(struct replica *r, enum impairment reason, bool is_present)
{
    atomic_cell_set(&r->impairments[reason], is_present);
}

void replica_status_set_health(struct replica *r, const struct impairment_verdict *verdict)
{
    uint64_t packed = 0;
    memcpy(&packed, verdict, sizeof(packed));
    status_set_and_notify(r, &r->health, packed);
}

void replica_status(struct replica *r, struct replica_status *ret_status)
{
    const struct replicator_shared *s = &r->shared;
    const uint64_t health = atomic_cell_get(&r->health);
    if (!atomic_cell_get(&r->is_measured))
        replica_status_read_disk(r);
    const uint64_t disk_size = atomic_cell_get(&s->disk_size);
    *ret_status = (struct replica_status){
        .is_leader = atomic_cell_get(&s->is_leader),
        .is_ready = atomic_cell_get(&s->is_ready),
        .is_failed = atomic_cell_get(&s->is_failed),
        .is_in_pair = atomic_cell_get(&s->is_in_pair),
        .is_needed = atomic_cell_get(&s->is_needed),
        .is_stuck = atomic_cell_get(&s->is_stuck),
        .pair_wait = (enum pair_wait)atomic_cell_get(&s->pair_wait),
        .node_id = r->config.node_id,
        .epoch = atomic_cell_get(&s->epoch),
        .leader_id = atomic_cell_get(&s->leader_id),
        .term = atomic_cell_get(&s->term),
        .first_index = atomic_cell_get(&s->first_index),
        .last_index = atomic_cell_get(&s->last_index),
        .commit_index = atomic_cell_get(&s->commit_index),
        .applied_index = statedb_index(r->statedb),
        .election_extra_ms = atomic_cell_get(&s->election_extra_ms),
        .in_flight_count = atomic_cell_get(&s->in_flight_count),
        .check_index = atomic_cell_get(&s->check_index),
        .check_hash = atomic_cell_get(&s->check_hash),
        .in_flight_size = atomic_cell_get(&s->in_flight_size),
        .disk_free = atomic_cell_get(&s->disk_free),
        .disk_size = disk_size,
        .free_space_min =
            r->config.free_space_min ? r->config.free_space_min : free_space_reserve(disk_size),
        .store_size = atomic_cell_get(&r->store_size),
        .index = index_service_status(r->index),
    };
    memcpy(&ret_status->health, &health, sizeof(health));
    for (unsigned reason = 0; reason < IMPAIRMENTS; reason++)
        if (atomic_cell_get(&r->impairments[reason]))
            ret_status->impairments |= IMPAIRMENT_BIT(reason);
    if (ret_status->health.is_replica_stalled) {
        ret_status->is_leader = ret_status->is_ready = false;
        ret_status->is_stuck = true;
        ret_status->leader_id = 0;
    }
}
