/* SPDX-License-Identifier: Apache-2.0 */
/* Clean stops and takeovers in a pair (replication/pair.h). The operator is careless: a
 * takeover comes at any moment, also while the partner runs. Only the replicator's refusals
 * keep committed entries from being lost. */
#include <inttypes.h>

#include "replication/read/read.h"
#include "replication/state/statedb.h"
#include "tests/sim/sim_life_core.h"

enum {
    PAIR_LOOK_US = 20 * SIM_CLOCK_MS,
    /* Looks between two such events, on average. */
    PAIR_STOP_LOOKS = 60,
    PAIR_SLOW_LOOKS = 3,
    PAIR_START_LOOKS = 25,
    PAIR_TAKEOVER_LOOKS = 150,
    PAIR_OUTAGE_LOOKS = 15, /* for a takeover by a node without a leader */
};

static bool pair_draws(struct sim_life *l, uint64_t looks)
{
    return sim_life_may(l, SIM_LIFE_PAIR) && l->setup_done == SIM_LIFE_SETUPS &&
           sim_life_below(l, looks) == 0;
}

/* The machine's row in its partner's state, or NULL. */
static Store__NodeRow *pair_read_row(const struct sim_life *l, size_t machine)
{
    const struct sim_node *partner = l->machines[1 - machine].node;
    Store__NodeRow *row = NULL;
    if (sim_node_is_running(partner))
        (void)read_node(statedb_view(sim_node_state(partner)), l->ids[machine], &row);
    return row;
}

bool sim_life_pair_is_replaceable(const struct sim_life *l, size_t machine)
{
    const struct replicator *partner = sim_node_replicator(l->machines[1 - machine].node);
    return l->ids[machine] == l->excluded_id && partner &&
           !membership_find(replicator_membership(partner), l->excluded_id);
}

/* Some stops end early, as at a second signal. */
static void pair_stop(struct sim_life *l, size_t machine)
{
    struct sim_life_machine *m = &l->machines[machine];
    struct replicator *r = sim_node_replicator(m->node);
    const bool is_voter = membership_is_voter(replicator_membership(r), l->ids[machine]);
    if (m->stop_us == 0 && is_voter && pair_draws(l, PAIR_STOP_LOOKS)) {
        SIM_LIFE_TRACE(l, "n%" PRIu64 " begins to stop", l->ids[machine]);
        m->stop_us =
            l->clock.now_us + 1 + sim_life_below(l, SIM_LIFE_SECOND_US >> sim_life_below(l, 6));
    }
    if (m->stop_us == 0)
        return;
    if (is_voter && pair_draws(l, PAIR_SLOW_LOOKS)) /* its log then lacks the demotion */
        sim_node_hang_disk(m->node, m->stop_us);
    if (is_voter && l->clock.now_us < m->stop_us && !l->is_healing) {
        replicator_pair_hand_over(r);
        return;
    }
    l->report->handovers += !is_voter;
    sim_life_crash(l, machine, sim_life_may(l, SIM_LIFE_POWER_CUTS));
}

static void pair_take_over(struct sim_life *l, size_t machine)
{
    const struct sim_node *node = l->machines[machine].node;
    const bool has_leader = atomic_cell_get(&sim_node_shared(node)->leader_id) != 0;
    /* If both nodes took over, there would be two histories. */
    if (l->ids[machine] == l->excluded_id ||
        !pair_draws(l, has_leader ? PAIR_TAKEOVER_LOOKS : PAIR_OUTAGE_LOOKS))
        return;
    READ_OWNED Store__NodeRow *partner = pair_read_row(l, 1 - machine);
    if (!partner) /* the command names it */
        return;
    const enum pair_takeover answer = replicator_pair_take_over(sim_node_replicator(node));
    SIM_LIFE_TRACE(l, "n%" PRIu64 " is told to take over: answer %d", l->ids[machine],
                   (int)answer);
    l->report->refused_takeovers += answer == PAIR_TAKEOVER_NO_VOTE;
    if (answer != PAIR_TAKEOVER_BEGUN)
        return;
    l->report->takeovers++;
    l->excluded_id = l->ids[1 - machine];
}

/* The excluded node reaches the survivor, which compares their histories. */
static void pair_rejoin(struct sim_life *l, size_t machine)
{
    READ_OWNED Store__NodeRow *row = pair_read_row(l, machine);
    struct replica_group group, survivor;
    replicator_look(sim_node_replicator(l->machines[machine].node), &group);
    replicator_look(sim_node_replicator(l->machines[1 - machine].node), &survivor);
    if (!survivor.is_committed || !(l->is_healing || pair_draws(l, PAIR_START_LOOKS)))
        return;
    if (!row || !row->takeover)
        sim_history_broken(&l->history, "the takeover from node %" PRIu64 " is not recorded",
                           l->ids[machine]);
    else if (pair_has_diverged(&group.history, row->takeover))
        sim_history_broken(&l->history,
                           "node %" PRIu64 " has committed %" PRIu64
                           ", and has diverged from a takeover at %" PRIu64,
                           l->ids[machine], group.history.index, row->takeover->last_index);
    sim_life_replace(l, machine);
}

static void pair_happens(struct sim_clock_event *event, void *arg)
{
    struct sim_life *l = arg;
    sim_clock_set(&l->clock, event, l->clock.now_us + sim_life_below(l, 2ULL * PAIR_LOOK_US));
    for (size_t i = 0; i < l->machine_count; i++) {
        if (!sim_node_is_running(l->machines[i].node)) {
            if (l->is_healing || pair_draws(l, PAIR_START_LOOKS))
                sim_life_start(l, i);
        } else if (sim_life_pair_is_replaceable(l, i)) {
            pair_rejoin(l, i);
        } else {
            pair_take_over(l, i);
            pair_stop(l, i);
        }
    }
}

void sim_life_pair_begin(struct sim_life *l)
{
    l->pair = (struct sim_clock_event){.happens = pair_happens, .arg = l};
    if (l->faults & SIM_LIFE_PAIR)
        sim_clock_set(&l->clock, &l->pair, SIM_LIFE_SECOND_US);
}
