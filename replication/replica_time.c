/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/replica_time.h"

#include <stdlib.h>

#include "base/event/loop.h"
#include "base/sys/log.h"
#include "base/sys/monoclock.h"
#include "base/util/mem.h"
#include "replication/replica_core.h"

enum { REPLICA_TIME_JITTER_US = 1000 }; /* between two readings of the clocks */

static void replica_time_warn(struct replica *r, const struct replica_time *time)
{
    const int64_t error_us =
        (int64_t)(monoclock_system_us() - monoclock_us()) - time->offset_us;
    const bool is_doubted =
        time->basis < TRUSTED_TIME_RESUMED || !trusted_time_agree(error_us, 0);
    if (is_doubted && !r->time.is_doubted)
        log_warn("time: this node's clock is not trusted; see presencectl cluster time",
                 LOG_INT("clock_ahead_s", error_us / 1000000));
    else if (!is_doubted && r->time.is_doubted)
        log_info("time: this node's clock is trusted again");
    r->time.is_doubted = is_doubted;
}

void replica_time_updated(const struct replica_time *time, void *arg)
{
    struct replica *r = arg;
    const int64_t former_us = r->time.offset_us;
    const int64_t moved_us = former_us ? time->offset_us - former_us : 0;
    if (!former_us || llabs(moved_us) > REPLICA_TIME_JITTER_US)
        r->time.offset_us = time->offset_us;
    if (!trusted_time_agree(moved_us, 0))
        log_warn("time: the trusted time has changed", LOG_INT("by_s", moved_us / 1000000));
    replica_time_warn(r, time);
    monoclock_set_wall(r->time.offset_us, time->earliest_offset_us == time->offset_us
                                              ? r->time.offset_us
                                              : time->earliest_offset_us);
    if (r->time.offset_us != former_us ||
        llabs(time->earliest_offset_us - r->time.earliest_offset_us) > REPLICA_TIME_JITTER_US) {
        r->time.earliest_offset_us = time->earliest_offset_us;
        config_watch_hub_notify(&r->config_hub, CONFIG_WATCH_CLUSTER);
    }
    atomic_cell_set(&r->time.basis, time->basis);
    atomic_cell_set(&r->time.has_majority, time->has_majority);
    atomic_cell_set(&r->time.log_us, time->log_us);
}

void replica_time_get(struct replica *r, struct replica_time *ret_time)
{
    const uint64_t steady_us = monoclock_us();
    *ret_time = (struct replica_time){
        .offset_us = (int64_t)(monoclock_wall_us() - steady_us),
        .earliest_offset_us = (int64_t)(monoclock_earliest_us() - steady_us),
        .log_us = atomic_cell_get(&r->time.log_us),
        .basis = r->config.keeps_time ? (enum trusted_time_basis)atomic_cell_get(&r->time.basis)
                                      : TRUSTED_TIME_RESUMED,
        .has_majority = atomic_cell_get(&r->time.has_majority)};
}

uint64_t replica_time_round_trip_ms(struct replica *r)
{
    return atomic_cell_get(&r->shared.round_trip_ms);
}

static void replica_time_discarded(struct message *self)
{
    free(self);
}

static void replica_time_confirmed(struct message *self, void *owner)
{
    replicator_time_confirm(((struct replica *)owner)->replicator);
    free(self);
}

void replica_time_confirm(struct replica *r)
{
    struct message *m = mem_zeroed(1, sizeof(*m));
    m->deliver = replica_time_confirmed;
    m->discard = replica_time_discarded;
    loop_reply(r->loop, m);
}
