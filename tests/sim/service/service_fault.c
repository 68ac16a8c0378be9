/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/replicator.h"
#include "tests/sim/service/service_core.h"

enum { MOVES_LOOK_US = 10 * SIM_CLOCK_MS };

static bool may(const struct service *s, enum service_fault fault)
{
    return s->faults & (uint32_t)fault;
}

/* Picks the node for a fault: the leader, a node that serves a device, or any node. */
static size_t fault_target(struct service *s)
{
    const size_t leader = service_node_leader(s);
    const struct service_device *d = &s->devices[service_below(s, SERVICE_DEVICES)];
    const uint64_t choice = service_below(s, 3);
    if (choice == 0 && leader < s->node_count)
        return leader;
    if (choice == 1 && d->stream)
        return service_stream_node(d->stream);
    return service_below(s, s->node_count);
}

static void fault_kill(struct service *s, size_t node)
{
    const bool is_power_cut = may(s, SERVICE_FAULT_POWER_CUTS) &&
                              (!may(s, SERVICE_FAULT_CRASHES) || service_below(s, 2));
    if (s->report->crashes >= s->crashes_max ||
        !(is_power_cut || may(s, SERVICE_FAULT_CRASHES)))
        return;
    service_node_crash(&s->nodes[node], is_power_cut);
    for (size_t i = 0; i < SERVICE_DEVICES; i++)
        s->devices[i].handed_move = 0;
}

static void fault_cut(struct service *s, size_t node)
{
    const size_t other = service_below(s, s->node_count);
    if (!may(s, SERVICE_FAULT_CUTS))
        return;
    s->is_partitioned = true;
    if (service_below(s, 2) == 0) {
        SERVICE_TRACE(s, "n%zu is cut off", node + 1);
        sim_net_split(&s->net, 1U << node);
    } else if (other != node) {
        SERVICE_TRACE(s, "n%zu and n%zu are cut off from each other", node + 1, other + 1);
        sim_net_cut(&s->net, node, other, true);
        sim_net_cut(&s->net, other, node, true);
    }
}

static void fault_heal(struct service *s, bool is_lasting)
{
    sim_net_heal(&s->net, is_lasting);
    if (s->is_partitioned && s->partitioned_us < s->clock.now_us)
        s->partitioned_us = s->clock.now_us;
    s->is_partitioned = false;
}

static void fault_slow(struct service *s, size_t node)
{
    static const uint64_t slow_us[] = {300, 5000, 50000, 500000};
    const struct sim_node_weather weather = {.sync_max_us = slow_us[service_below(s, 4)],
                                             .flush_max_us =
                                                 1 + service_below(s, 200ULL * SIM_CLOCK_MS),
                                             .clock_rate = SIM_NET_ALWAYS};
    if (may(s, SERVICE_FAULT_DISKS)) {
        sim_node_set_weather(s->nodes[node].node, &weather);
        s->nodes[node].disk.sync_max_us = weather.sync_max_us;
    }
    if (!may(s, SERVICE_FAULT_HUNG_DISKS))
        return;
    const uint64_t until_us = s->clock.now_us + service_below(s, 14 * SERVICE_SECOND_US);
    SERVICE_TRACE(s, "the disk of n%zu hangs", node + 1);
    sim_node_hang_disk(s->nodes[node].node, until_us);
    s->nodes[node].disk.hung_until_us = until_us;
    s->partitioned_us = MAX(s->partitioned_us, until_us);
}

static void fault_pause(struct service *s, size_t node)
{
    const uint64_t pause_us = service_below(s, 4 * SERVICE_SECOND_US);
    if (!may(s, SERVICE_FAULT_PAUSES))
        return;
    SERVICE_TRACE(s, "n%zu pauses for %d ms", node + 1, (int)(pause_us / SIM_CLOCK_MS));
    service_node_pause(&s->nodes[node], s->clock.now_us + pause_us);
    for (struct service_device *d = s->devices; d < s->devices + SERVICE_DEVICES; d++)
        if (d->stream && service_stream_node(d->stream) == node &&
            s->clock.now_us < d->stale_until_us)
            d->stale_until_us += pause_us;
    if (s->partitioned_us < s->clock.now_us + pause_us)
        s->partitioned_us = s->clock.now_us + pause_us;
}

/* Stalls only the cluster thread: the log continues, but the node sends no transient messages
 * or reports. The watchdog may kill the process for that. */
static void fault_hang(struct service *s, size_t node)
{
    const uint64_t hang_us = 1 + service_below(s, SERVICE_SECOND_US);
    SERVICE_TRACE(s, "the cluster thread of n%zu hangs for %d ms", node + 1,
                  (int)(hang_us / SIM_CLOCK_MS));
    service_node_hang(&s->nodes[node], s->clock.now_us + hang_us);
    s->hanging = node;
    if (s->hung_until_us < s->clock.now_us)
        s->hung_since_us = s->clock.now_us;
    if (s->hung_until_us < s->clock.now_us + hang_us)
        s->hung_until_us = s->clock.now_us + hang_us;
    if (!s->watchdog.place && service_below(s, 2))
        sim_clock_set(&s->clock, &s->watchdog, s->clock.now_us + service_below(s, hang_us));
}

static void fault_watchdog_fires(struct sim_clock_event *event, void *arg)
{
    struct service *s = arg;
    (void)event;
    fault_kill(s, s->hanging);
}

static void fault_transfer(struct service *s, size_t node)
{
    const size_t leader = service_node_leader(s);
    if (may(s, SERVICE_FAULT_TRANSFERS) && leader < s->node_count)
        replicator_change(sim_node_replicator(s->nodes[leader].node), CONSENSUS_TRANSFER,
                          node == leader ? 0 : s->ids[node], MEMBERSHIP_VOTER);
}

static void fault_happens(struct sim_clock_event *event, void *arg)
{
    struct service *s = arg;
    const size_t node = fault_target(s);
    sim_clock_set(&s->clock, event, s->clock.now_us + service_below(s, SERVICE_SECOND_US));
    switch (service_below(s, 12)) {
    case 0:
    case 1:
        fault_kill(s, node);
        break;
    case 2:
    case 3:
        fault_cut(s, node);
        break;
    case 4:
        fault_slow(s, node);
        break;
    case 5:
        fault_pause(s, node);
        break;
    case 6:
        fault_transfer(s, node);
        break;
    case 7:
        if (may(s, SERVICE_FAULT_HANGS))
            fault_hang(s, node);
        else
            fault_heal(s, false);
        break;
    case 8:
        fault_heal(s, false);
        break;
    default:
        service_node_start(&s->nodes[service_below(s, s->node_count)]);
        break;
    }
}

/* Moves the clients of a node that has a quorum again, and has yet to commit its spool. */
static void fault_moves_look(struct sim_clock_event *event, void *arg)
{
    struct service *s = arg;
    const bool has_quorum = !s->is_partitioned && service_node_leader(s) < s->node_count;
    if (s->is_quiet)
        return;
    sim_clock_set(&s->clock, event, s->clock.now_us + MOVES_LOOK_US);
    if (has_quorum && !s->had_quorum)
        for (struct service_device *d = s->devices; d < s->devices + SERVICE_DEVICES; d++)
            if (d->state == SERVICE_ONLINE &&
                service_disk_count(&s->nodes[service_stream_node(d->stream)].disk) > 0 &&
                service_below(s, 2))
                service_device_move(d);
    s->had_quorum = has_quorum;
}

void service_fault_begin(struct service *s)
{
    s->nemesis = (struct sim_clock_event){.happens = fault_happens, .arg = s};
    s->watchdog = (struct sim_clock_event){.happens = fault_watchdog_fires, .arg = s};
    s->moves = (struct sim_clock_event){.happens = fault_moves_look, .arg = s};
    if (may(s, SERVICE_FAULT_MOVES))
        sim_clock_set(&s->clock, &s->moves, s->clock.now_us + SERVICE_SECOND_US);
    if (s->faults)
        sim_clock_set(&s->clock, &s->nemesis, s->clock.now_us + SERVICE_SECOND_US);
}

void service_fault_end(struct service *s)
{
    const struct sim_node_weather calm = {
        .sync_max_us = 300, .flush_max_us = 5000, .clock_rate = SIM_NET_ALWAYS};
    sim_clock_cancel(&s->clock, &s->nemesis);
    sim_clock_cancel(&s->clock, &s->watchdog);
    fault_heal(s, true);
    for (size_t i = 0; i < s->node_count; i++) {
        service_node_start(&s->nodes[i]);
        sim_node_set_weather(s->nodes[i].node, &calm);
        sim_node_hang_disk(s->nodes[i].node, 0);
        s->nodes[i].disk.sync_max_us = calm.sync_max_us;
        s->nodes[i].disk.hung_until_us = 0;
    }
}
