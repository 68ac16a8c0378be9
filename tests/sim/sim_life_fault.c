/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/sim_life_core.h"
#include "tests/sim/sim_rocksdb.h"

enum { RESTART_US = 20 * SIM_CLOCK_MS };

static void fault_kill(struct sim_life *l, size_t machine)
{
    const bool is_power_cut = sim_life_may(l, SIM_LIFE_POWER_CUTS) &&
                              (!sim_life_may(l, SIM_LIFE_CRASHES) || sim_life_below(l, 2));
    if (is_power_cut || sim_life_may(l, SIM_LIFE_CRASHES))
        sim_life_crash(l, machine, is_power_cut);
}

/* Partitions the leader, alone or with one follower. These are the cases in which a deposed
 * leader does most harm. */
static void fault_isolate(struct sim_life *l, size_t leader)
{
    uint32_t side = 1U << leader;
    if (sim_life_below(l, 2))
        side |= 1U << sim_life_below(l, l->machine_count);
    SIM_LIFE_TRACE(l, "the leader m%zu is cut off with %#x", leader + 1, side);
    sim_net_split(&l->net, side);
    if (!sim_life_may(l, SIM_LIFE_DISKS) || sim_life_below(l, 2))
        return;
    /* The node then rejoins under a new leader, which truncates its log while the slow disk is
     * still writing the old entries. */
    const struct sim_node_weather slow = {.sync_max_us = 4 * SIM_LIFE_SECOND_US,
                                          .flush_max_us = 5000,
                                          .clock_rate = SIM_NET_ALWAYS};
    sim_node_set_weather(l->machines[leader].node, &slow);
    sim_clock_set(&l->clock, &l->rejoin,
                  l->clock.now_us + SIM_LIFE_SECOND_US + sim_life_below(l, SIM_LIFE_SECOND_US));
}

static void fault_rejoins(struct sim_clock_event *event, void *arg)
{
    (void)event;
    sim_net_heal(&((struct sim_life *)arg)->net, false);
}

/* Slow and full disks, failing syncs, and clock drift and jumps. */
static void fault_weather(struct sim_life *l, size_t machine)
{
    struct sim_life_machine *m = &l->machines[machine];
    struct sim_node_weather weather = {
        .sync_max_us = 300, .flush_max_us = 5000, .clock_rate = SIM_NET_ALWAYS};
    if (sim_life_may(l, SIM_LIFE_CLOCKS)) {
        weather.clock_rate = (uint32_t)(950 + sim_life_below(l, 101));
        weather.wall_offset_us = (int64_t)sim_life_below(l, 4 * SIM_LIFE_SECOND_US);
    }
    if (sim_life_may(l, SIM_LIFE_DISKS)) {
        static const uint64_t slow_us[] = {2000, 20000, 200000, 2000000};
        weather.sync_max_us = slow_us[sim_life_below(l, 4)];
        weather.flush_max_us = 1 + sim_life_below(l, 200ULL * SIM_CLOCK_MS);
    }
    if (sim_life_may(l, SIM_LIFE_FULL_DISKS) && sim_life_below(l, 3) == 0) {
        SIM_LIFE_TRACE(l, "m%zu is almost out of disk space", machine + 1);
        weather.is_full = true;
        if (sim_life_below(l, 3) == 0) /* other programs use up the rest */
            sim_rocksdb_limit_space(m->dir, sim_life_below(l, 4096));
    }
    sim_node_set_weather(m->node, &weather);
    if (sim_life_may(l, SIM_LIFE_DISKS) && sim_life_below(l, 8) == 0) {
        SIM_LIFE_TRACE(l, "m%zu: the next sync fails", machine + 1);
        sim_rocksdb_fail_sync(m->dir);
    }
}

static void fault_leader(struct sim_life *l, size_t leader)
{
    switch (sim_life_below(l, 4)) {
    case 0:
        fault_kill(l, leader);
        break;
    case 1:
        sim_net_heal(&l->net, false);
        break;
    default:
        fault_isolate(l, leader);
        break;
    }
}

static void fault_happens(struct sim_clock_event *event, void *arg)
{
    struct sim_life *l = arg;
    const size_t machine = sim_life_below(l, l->machine_count);
    const size_t leader = sim_life_leader(l);
    const bool is_led = leader < l->machine_count;
    sim_clock_set(&l->clock, event, l->clock.now_us + sim_life_below(l, SIM_LIFE_SECOND_US));
    switch (sim_life_below(l, 9)) {
    case 0:
        fault_kill(l, machine);
        break;
    case 1:
    case 2:
    case 3:
        if (is_led && sim_life_may(l, SIM_LIFE_LEADERS))
            fault_leader(l, leader);
        break;
    case 4:
        fault_weather(l, machine);
        break;
    case 5:
        if (is_led && sim_life_may(l, SIM_LIFE_TRANSFERS))
            replicator_change(sim_node_replicator(l->machines[leader].node), CONSENSUS_TRANSFER,
                              sim_life_below(l, 2) ? l->ids[machine] : 0, MEMBERSHIP_VOTER);
        break;
    case 6:
        if (sim_life_may(l, SIM_LIFE_MEMBERS) && sim_life_below(l, 2))
            sim_life_plan_remove(l, machine);
        break;
    default:
        sim_life_start(l, machine);
        break;
    }
}

/* Sometimes restarts a node just after its term changes. A restart does most harm then, because
 * votes have just been cast and logs truncated. */
void sim_life_fault_elected(struct sim_life *l, size_t machine)
{
    if (l->restart.place || sim_life_below(l, 8) > 0)
        return;
    l->restarting = machine;
    sim_clock_set(&l->clock, &l->restart, l->clock.now_us + sim_life_below(l, RESTART_US));
}

static void fault_restarts(struct sim_clock_event *event, void *arg)
{
    (void)event;
    struct sim_life *l = arg;
    fault_kill(l, l->restarting);
    sim_life_start(l, l->restarting);
}

void sim_life_fault_begin(struct sim_life *l)
{
    l->restart = (struct sim_clock_event){.happens = fault_restarts, .arg = l};
    l->rejoin = (struct sim_clock_event){.happens = fault_rejoins, .arg = l};
    l->nemesis = (struct sim_clock_event){.happens = fault_happens, .arg = l};
    if (l->faults)
        sim_clock_set(&l->clock, &l->nemesis, SIM_LIFE_SECOND_US);
}
