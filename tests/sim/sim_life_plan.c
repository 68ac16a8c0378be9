/* SPDX-License-Identifier: Apache-2.0 */
/* Cluster membership. In the simulation the node table is outside the store, but the leader
 * plans its changes with cluster/voter_plan, as in a real cluster. */
#include <inttypes.h>

#include "replication/state/statedb.h"
#include "tests/sim/sim_life_core.h"

enum { PLAN_US = 50000, GRACE_MS = 1500, SETTLE_MS = 300 };

static const struct {
    enum consensus_event_type event;
    enum membership_role role;
    const char *name;
} steps[] = {
    [VOTER_PLAN_NOTHING] = {CONSENSUS_TICK, MEMBERSHIP_SPARE, "nothing"},
    [VOTER_PLAN_ADD] = {CONSENSUS_MEMBER_SET, MEMBERSHIP_STANDBY, "add"},
    [VOTER_PLAN_CATCH_UP] = {CONSENSUS_CATCH_UP, MEMBERSHIP_VOTER, "catch up"},
    [VOTER_PLAN_PROMOTE] = {CONSENSUS_MEMBER_SET, MEMBERSHIP_VOTER, "promote"},
    [VOTER_PLAN_DEMOTE] = {CONSENSUS_MEMBER_SET, MEMBERSHIP_STANDBY, "demote"},
    [VOTER_PLAN_REMOVE] = {CONSENSUS_MEMBER_REMOVED, MEMBERSHIP_SPARE, "remove"},
    [VOTER_PLAN_TRANSFER] = {CONSENSUS_TRANSFER, MEMBERSHIP_VOTER, "hand over to"},
};

static uint64_t last_index(const struct sim_life *l, size_t machine)
{
    return atomic_cell_get(&sim_node_shared(l->machines[machine].node)->last_index);
}

/* Updates the leader's view of each node: whether it is reachable, since when, and whether it
 * has caught up. */
static void plan_look(struct sim_life *l, size_t leader, const struct replica_group *group)
{
    for (size_t i = 0; i < l->machine_count; i++) {
        struct voter_plan_node *row = &l->table[i];
        const bool is_alive =
            i == leader || (sim_node_is_running(l->machines[i].node) &&
                            !l->net.links[leader][i].is_cut && !l->net.links[i][leader].is_cut);
        if (row->id != l->ids[i])
            *row = (struct voter_plan_node){.id = l->ids[i],
                                            .group = "",
                                            .is_witness = l->machines[i].is_witness,
                                            .is_alive = is_alive};
        else if (row->is_alive != is_alive)
            row->since_ms = l->clock.now_us / SIM_CLOCK_MS;
        row->is_alive = is_alive;
        const struct replica_member *member = replica_group_member(group, row->id);
        row->is_caught_up = member && member->is_caught_up;
        row->is_stopping = member && member->is_stopping;
    }
}

/* Replaces a removed node once its removal is committed, that is, once the leader has applied
 * the log that it had when its configuration no longer held that member. */
static void plan_replace_removed(struct sim_life *l, size_t leader,
                                 const struct membership *members)
{
    const struct sim_life_machine *m = &l->machines[leader];
    const uint64_t term = atomic_cell_get(&sim_node_shared(m->node)->term);
    for (size_t i = 0; i < l->machine_count; i++) {
        if (!l->table[i].is_removed || i == leader)
            continue;
        if (membership_find(members, l->ids[i])) {
            l->removed_term = 0;
        } else if (l->removed_term != term) {
            l->removed_term = term;
            l->removed_index = last_index(l, leader);
        } else if (statedb_index(sim_node_state(m->node)) >= l->removed_index) {
            l->removed_term = 0;
            sim_life_replace(l, i);
        }
        return; /* one at a time */
    }
}

/* Checks that a promoted node has every entry that was committed when it was last added or told
 * to catch up. Otherwise a majority might lack committed entries. */
static void plan_check_vote(struct sim_life *l, size_t leader,
                            const struct voter_plan_step *step)
{
    const struct sim_node *node = l->machines[leader].node;
    size_t i = 0;
    while (i < l->machine_count && l->ids[i] != step->node)
        i++;
    /* No leader can know that a node was set back since its last message. */
    if (i == l->machine_count || l->history.is_forked ||
        (sim_life_grey_is_pending(l) && i == l->copy.machine))
        return;
    if (step->action == VOTER_PLAN_ADD || step->action == VOTER_PLAN_CATCH_UP)
        l->wanted[i] = atomic_cell_get(&sim_node_shared(node)->commit_index);
    const struct membership_member *m =
        membership_find(replicator_membership(sim_node_replicator(node)), step->node);
    if (step->action == VOTER_PLAN_PROMOTE && m && m->role == MEMBERSHIP_VOTER &&
        sim_node_is_running(l->machines[i].node) &&
        replicator_durable(sim_node_replicator(l->machines[i].node)) < l->wanted[i])
        sim_history_broken(&l->history, "node %" PRIu64 " is a voter but lacks entry %" PRIu64,
                           step->node, l->wanted[i]);
}

/* Checks that at most one voter was added or removed, so that the old and new majorities
 * overlap. */
static void plan_check_overlap(struct sim_life *l, const struct membership *from,
                               const struct membership *to)
{
    size_t changed = 0;
    for (size_t i = 0; i < l->machine_count; i++) {
        const struct membership_member *before = membership_find(from, l->ids[i]);
        const struct membership_member *after = membership_find(to, l->ids[i]);
        changed += (before && before->role == MEMBERSHIP_VOTER) !=
                   (after && after->role == MEMBERSHIP_VOTER);
    }
    if (changed > 1)
        sim_history_broken(&l->history, "one step changes the votes of %zu nodes", changed);
}

/* ---- The periodic step ------------------------------------------------------------------- */

/* Restarts nodes that failed by themselves, as a supervisor would. */
static void plan_restart_failed(struct sim_life *l)
{
    for (size_t i = 0; i < l->machine_count; i++)
        if (sim_node_is_running(l->machines[i].node) &&
            sim_node_has_failed(l->machines[i].node)) {
            if (sim_node_was_set_back(l->machines[i].node) && l->history.is_forked)
                l->machines[i].has_lost_log = true;
            else if (sim_node_was_set_back(l->machines[i].node))
                sim_life_grey_found(l, i);
            sim_life_crash(l, i, false);
            sim_life_start(l, i);
        }
}

static void plan_happens(struct sim_clock_event *event, void *arg)
{
    struct sim_life *l = arg;
    sim_clock_set(&l->clock, event, l->clock.now_us + PLAN_US);
    plan_restart_failed(l);
    const size_t leader = sim_life_leader(l);
    if (leader == l->machine_count)
        return;
    if (l->machine_count == 2 && sim_life_pair_is_replaceable(l, 1 - leader))
        return; /* only its new id can be added */
    struct replicator *r = sim_node_replicator(l->machines[leader].node);
    const struct membership members = *replicator_membership(r);
    struct replica_group group;
    replicator_look(r, &group);
    plan_look(l, leader, &group);
    const struct voter_plan plan = {.nodes = l->table,
                                    .node_count = l->machine_count,
                                    .members = &members,
                                    .leader = l->ids[leader],
                                    .is_changing = group.is_changing,
                                    .now_ms = l->clock.now_us / SIM_CLOCK_MS,
                                    .grace_ms = GRACE_MS,
                                    .settle_ms = SETTLE_MS};
    const struct voter_plan_step step = voter_plan_next(&plan);
    if (step.action != VOTER_PLAN_NOTHING) {
        SIM_LIFE_TRACE(l, "n%" PRIu64 " plans: %s n%" PRIu64, l->ids[leader],
                       steps[step.action].name, step.node);
        replicator_change(r, steps[step.action].event, step.node, steps[step.action].role);
        plan_check_vote(l, leader, &step);
        plan_check_overlap(l, &members, replicator_membership(r));
    }
    plan_replace_removed(l, leader, &members);
}

void sim_life_plan_begin(struct sim_life *l)
{
    l->plan = (struct sim_clock_event){.happens = plan_happens, .arg = l};
    sim_clock_set(&l->clock, &l->plan, 0);
}

void sim_life_plan_remove(struct sim_life *l, size_t machine)
{
    if (l->has_damage || sim_life_grey_is_pending(l) || l->setup_done < SIM_LIFE_SETUPS ||
        l->table[machine].id != l->ids[machine])
        return;
    for (size_t i = 0; i < l->machine_count; i++)
        if (l->table[i].is_removed)
            return;
    SIM_LIFE_TRACE(l, "n%" PRIu64 " is being removed", l->ids[machine]);
    l->table[machine].is_removed = true;
}

bool sim_life_plan_is_settled(const struct sim_life *l)
{
    const size_t leader = sim_life_leader(l);
    if (leader == l->machine_count)
        return false;
    const struct membership *members =
        replicator_membership(sim_node_replicator(l->machines[leader].node));
    for (size_t i = 0; i < l->machine_count; i++)
        if (l->table[i].is_removed || !membership_find(members, l->ids[i]))
            return false;
    return members->count == l->machine_count;
}

void sim_life_plan_check_members(struct sim_life *l)
{
    const struct membership members =
        *replicator_membership(sim_node_replicator(l->machines[sim_life_leader(l)].node));
    for (size_t i = 0; i < l->machine_count; i++) {
        const struct membership *known =
            replicator_membership(sim_node_replicator(l->machines[i].node));
        bool is_same = known->count == members.count;
        for (size_t k = 0; k < members.count; k++) {
            const struct membership_member *m = membership_find(known, members.members[k].id);
            is_same = is_same && m && m->role == members.members[k].role;
        }
        if (!is_same)
            sim_history_broken(&l->history,
                               "node %" PRIu64 " has a different configuration from the leader",
                               l->ids[i]);
    }
}
