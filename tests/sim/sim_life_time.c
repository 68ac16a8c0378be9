/* SPDX-License-Identifier: Apache-2.0 */
/* Steps one machine's clock at a time, far in either direction. No entry may get its time, and
 * no node may delete by it. */
#include <inttypes.h>
#include <stdlib.h>

#include "replication/raft/running_time.h"
#include "replication/replica_time.h"
#include "tests/sim/sim_life_core.h"

/* An estimate lacks the time for which its node was off, at most the length of a run. */
#define TIME_ERROR_MAX_US (120 * TRUSTED_TIME_SECOND_US)

static int64_t time_true_us(const struct sim_life *l)
{
    return SIM_NODE_EPOCH_US + (int64_t)l->clock.now_us;
}

static void time_steps(struct sim_clock_event *event, void *arg)
{
    static const int64_t steps_s[] = {300, 1800, 86400, 366 * INT64_C(86400)};
    struct sim_life *l = arg;
    sim_node_step_clock(l->machines[l->stepped].node, 0);
    if (l->is_healing)
        return;
    sim_clock_set(&l->clock, event,
                  l->clock.now_us + sim_life_below(l, 6 * SIM_LIFE_SECOND_US));
    /* With fewer voters, nobody may be there to contradict a node that restarts. */
    const size_t leader = sim_life_leader(l);
    if (l->setup_done < SIM_LIFE_SETUPS || leader == l->machine_count ||
        membership_voter_count(
            replicator_membership(sim_node_replicator(l->machines[leader].node))) < 2)
        return;
    l->stepped = sim_life_below(l, 2) ? leader : sim_life_below(l, l->machine_count);
    /* No two steps agree, or an old sample and a new one could make a majority. */
    const int64_t step_s = steps_s[sim_life_below(l, COUNT_OF(steps_s))] + 20 * l->step_count++;
    const int64_t signed_s = sim_life_below(l, 2) ? step_s : -step_s;
    SIM_LIFE_TRACE(l, "m%zu's clock steps by %" PRId64 " s", l->stepped + 1, signed_s);
    sim_node_step_clock(l->machines[l->stepped].node, signed_s * TRUSTED_TIME_SECOND_US);
}

void sim_life_time_begin(struct sim_life *l)
{
    l->step = (struct sim_clock_event){.happens = time_steps, .arg = l};
    /* After a handover or a takeover, nobody contradicts the only voter. */
    if ((l->faults & SIM_LIFE_CLOCKS) && !(l->faults & SIM_LIFE_PAIR))
        sim_clock_set(&l->clock, &l->step, SIM_LIFE_SECOND_US);
}

void sim_life_time_check(struct sim_life *l, uint64_t stamp_us)
{
    const int64_t error_us = (int64_t)stamp_us - time_true_us(l);
    if (llabs(error_us) > TIME_ERROR_MAX_US)
        sim_history_broken(&l->history, "an entry is misdated by %" PRId64 " s",
                           error_us / TRUSTED_TIME_SECOND_US);
}

void sim_life_time_updated(const struct replica_time *time, uint64_t steady_us, void *arg)
{
    struct sim_life *l = arg;
    const int64_t error_us = (int64_t)steady_us + time->earliest_offset_us - time_true_us(l);
    if (error_us > TIME_ERROR_MAX_US + RUNNING_TIME_SLACK_US)
        sim_history_broken(&l->history, "a node would delete %" PRId64 " s early",
                           error_us / TRUSTED_TIME_SECOND_US);
}
