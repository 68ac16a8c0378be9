/* SPDX-License-Identifier: Apache-2.0 */
/* Clean stops and takeovers in a pair (replication/pair.h). The operator is careless: a
 * takeover comes at any moment, also while the partner runs. Only the replicator's refusals
 * keep committed entries from being lost. */
#include <inttypes.h>

#include "base/util/cleanup.h"
#include "replication/read/read.h"
#include "replication/read/read_generations.h"
#include "replication/recovery.h"
#include "replication/state/statedb.h"
#include "tests/sim/sim_life_core.h"

enum {
    PAIR_LOOK_US = 20 * SIM_CLOCK_MS,
    /* Looks between two such events, on average. */
    PAIR_STOP_LOOKS = 60,
    PAIR_SLOW_LOOKS = 3,
    PAIR_START_LOOKS = 25,
    PAIR_TAKEOVER_LOOKS = 150,
    PAIR_OUTAGE_LOOKS = 15,    /* for a takeover by a node without a leader */
    PAIR_OPERATOR_LOOKS = 200, /* until the operator acts, after the faults have ended */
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
    const struct sim_life_machine *m = &l->machines[machine];
    const struct sim_node *partner = l->machines[1 - machine].node;
    if (!sim_node_is_running(partner) || !atomic_cell_get(&sim_node_shared(partner)->is_leader))
        return false;
    const struct membership *members = replicator_membership(sim_node_replicator(partner));
    if (m->has_lost_log)
        return !membership_is_voter(members, l->ids[machine]);
    return !membership_find(members, l->ids[machine]) &&
           (l->ids[machine] == l->excluded_id ||
            (l->history.is_forked &&
             atomic_cell_get(&sim_node_shared(m->node)->last_index) > 0));
}

/* Whether the partner has taken over, and refuses this running node's Hello. */
static bool pair_is_refused(const struct sim_life *l, size_t machine)
{
    CLEANUP(generations_done) struct generations generations = {0};
    READ_OWNED Store__NodeRow *row = pair_read_row(l, machine);
    struct replica_group group;
    if (!row || !row->takeover)
        return false;
    replicator_look(sim_node_replicator(l->machines[machine].node), &group);
    (void)read_generations(statedb_view(sim_node_state(l->machines[1 - machine].node)),
                           &generations);
    return pair_has_diverged(
        &group.history, row->takeover, &generations,
        replicator_history_digest(sim_node_replicator(l->machines[1 - machine].node),
                                  group.history.commit_index));
}

bool sim_life_pair_has_diverged(const struct sim_life *l)
{
    size_t report_count = 0;
    for (size_t i = 0; i < 2; i++) {
        struct replica_group group;
        if (!sim_node_is_running(l->machines[i].node))
            return false;
        replicator_look(sim_node_replicator(l->machines[i].node), &group);
        report_count += group.diverged_count > 0;
    }
    return report_count == 2 || pair_is_refused(l, 0) || pair_is_refused(l, 1);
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

static bool pair_take_over(struct sim_life *l, size_t machine)
{
    const enum pair_takeover answer =
        replicator_pair_take_over(sim_node_replicator(l->machines[machine].node));
    SIM_LIFE_TRACE(l, "n%" PRIu64 " is told to take over: answer %d", l->ids[machine],
                   (int)answer);
    l->report->refused_takeovers += answer == PAIR_TAKEOVER_NO_VOTE;
    if (answer != PAIR_TAKEOVER_BEGUN)
        return false;
    l->report->takeovers++;
    l->excluded_id = l->ids[1 - machine];
    return true;
}

static void pair_draw_takeover(struct sim_life *l, size_t machine)
{
    const struct replicator_shared *s = sim_node_shared(l->machines[machine].node);
    /* If both nodes took over, there would be two histories. */
    if ((l->ids[machine] == l->excluded_id && !l->history.is_forked) || l->is_careful ||
        !pair_draws(l,
                    atomic_cell_get(&s->leader_id) ? PAIR_TAKEOVER_LOOKS : PAIR_OUTAGE_LOOKS))
        return;
    READ_OWNED Store__NodeRow *partner = pair_read_row(l, 1 - machine);
    if (partner) /* the command names it */
        (void)pair_take_over(l, machine);
}

/* The excluded node reaches the survivor, which compares their histories. A clone gets no
 * confirmation. */
static void pair_rejoin(struct sim_life *l, size_t machine)
{
    READ_OWNED Store__NodeRow *row = pair_read_row(l, machine);
    struct replica_group survivor;
    replicator_look(sim_node_replicator(l->machines[1 - machine].node), &survivor);
    if (!survivor.is_committed || sim_life_revert_is_clone(l, machine) ||
        !(l->is_healing || pair_draws(l, PAIR_START_LOOKS)))
        return;
    const bool has_diverged = sim_life_pair_has_diverged(l);
    const bool is_taken_over = row && row->takeover;
    if (!l->history.is_forked && (has_diverged || !is_taken_over))
        sim_history_broken(&l->history, "node %" PRIu64 " cannot join again: %s",
                           l->ids[machine],
                           has_diverged ? "it has diverged" : "no takeover is recorded");
    /* A node that its partner does not know is emptied by hand, if it reports nothing. */
    if (has_diverged || !(is_taken_over || l->machines[machine].has_lost_log ||
                          l->idle_looks > PAIR_OPERATOR_LOOKS))
        return;
    sim_life_revert_leave(l, machine);
    sim_life_replace(l, machine);
    l->idle_looks = 0;
}

static bool pair_recover(struct sim_life *l, size_t machine)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    const struct replica_config config = {
        .data_dir = l->machines[machine].dir, .node_name = "n", .node_id = l->ids[machine]};
    struct recovery *recovery = NULL;
    sim_life_crash(l, machine, false);
    int rc = recovery_open(&config, 0, &recovery, &why);
    if (rc == 0)
        rc = recovery_commit(recovery, &why);
    recovery_close(recovery);
    SIM_LIFE_TRACE(l, "n%" PRIu64 " is recovered: %d", l->ids[machine], rc);
    if (rc < 0)
        return false;
    l->report->recoveries++;
    l->machines[machine].has_lost_log = false;
    l->machines[1 - machine].has_lost_log = true;
    sim_life_crash(l, 1 - machine, false);
    return true;
}

/* After old copies, a pair may need its operator, who does what the status says. */
static void pair_operate(struct sim_life *l)
{
    if (++l->idle_looks % PAIR_OPERATOR_LOOKS != 0 || sim_life_leader(l) < 2 ||
        sim_life_pair_has_diverged(l))
        return;
    for (size_t i = 0; i < 2; i++)
        if (sim_node_is_running(l->machines[i].node) &&
            atomic_cell_get(&sim_node_shared(l->machines[i].node)->pair_wait) !=
                PAIR_WAIT_BEHIND &&
            pair_take_over(l, i))
            return;
    const size_t first = l->machines[0].has_lost_log;
    if (!pair_recover(l, first))
        (void)pair_recover(l, 1 - first);
}

static void pair_happens(struct sim_clock_event *event, void *arg)
{
    struct sim_life *l = arg;
    sim_clock_set(&l->clock, event, l->clock.now_us + sim_life_below(l, 2ULL * PAIR_LOOK_US));
    sim_life_revert_look(l);
    if (l->is_healing && l->history.is_forked)
        pair_operate(l);
    for (size_t i = 0; i < l->machine_count; i++) {
        if (!sim_node_is_running(l->machines[i].node) && !l->machines[i].has_lost_log) {
            if (l->is_healing || pair_draws(l, PAIR_START_LOOKS))
                sim_life_start(l, i);
        } else if (sim_life_pair_is_replaceable(l, i)) {
            pair_rejoin(l, i);
        } else if (!l->machines[i].has_lost_log) {
            pair_draw_takeover(l, i);
            pair_stop(l, i);
        }
    }
}

void sim_life_pair_begin(struct sim_life *l)
{
    l->pair = (struct sim_clock_event){.happens = pair_happens, .arg = l};
    l->is_careful =
        (l->faults & SIM_LIFE_PAIR) && (l->faults & SIM_LIFE_OLD_DATA) && sim_life_below(l, 2);
    if (l->faults & SIM_LIFE_PAIR)
        sim_clock_set(&l->clock, &l->pair, SIM_LIFE_SECOND_US);
}
