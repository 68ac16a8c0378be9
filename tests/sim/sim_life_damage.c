/* SPDX-License-Identifier: Apache-2.0 */
/* Damages one state at a time, and plays the scrub and the cluster thread's part in the repair.
 */
#include <inttypes.h>

#include "base/util/cleanup.h"
#include "replication/state/statedb_core.h"
#include "replication/state/statedb_damage.h"
#include "replication/state/statedb_scan.h"
#include "tests/sim/sim_life_core.h"
#include "tests/sim/sim_rocksdb.h"

enum { DAMAGE_LOOK_US = 100 * SIM_CLOCK_MS, DAMAGE_SECTOR_ROWS = 20 };

static const enum keyspace_cf damage_families[] = {
    KEYSPACE_CLUSTER,  KEYSPACE_SETTINGS, KEYSPACE_USERS,     KEYSPACE_COUNTERS,
    KEYSPACE_MESSAGES, KEYSPACE_INBOX,    KEYSPACE_PROPOSERS, KEYSPACE_PROPOSALS};

/* Reads the rows on the disk, like a scrub. If `is_recorded`, the node learns of damage. */
static bool damage_read_all(const struct statedb *state, bool is_recorded)
{
    const struct statedb_disk *base = state->base;
    bool is_damaged = false;
    for (size_t i = 0; i < COUNT_OF(damage_families); i++) {
        char *error = NULL;
        rocksdb_iterator_t *it = rocksdb_create_iterator_cf(
            base->rocks.db, base->reading, statedb_disk_family(base, damage_families[i]));
        for (rocksdb_iter_seek(it, "", 0); rocksdb_iter_valid(it); rocksdb_iter_next(it))
            continue;
        rocksdb_iter_get_error(it, &error);
        rocksdb_iter_destroy(it);
        is_damaged |= rocks_error(is_recorded ? &base->rocks : NULL, error, NULL) < 0;
    }
    return is_damaged;
}

/* A flipped bit hits one row, and a lost sector several. Returns whether one was on the disk.
 */
static bool damage_rows(struct sim_life *l, const struct statedb *state)
{
    const enum keyspace_cf cf = damage_families[sim_life_below(l, COUNT_OF(damage_families))];
    uint64_t left = sim_life_below(l, 2) ? 1 : DAMAGE_SECTOR_ROWS;
    struct statedb_scan *scan = NULL;
    struct span key;
    bool is_hit = false;
    (void)statedb_scan_open(statedb_view(state), cf, SPAN(""), SPAN_NONE, false, &scan);
    while (left > 0 && statedb_scan_next(scan, &key, NULL)) {
        if (is_hit || sim_life_below(l, 3) == 0)
            is_hit |= sim_rocksdb_damage(state->base->path, keyspace_name(cf), key, true);
        left -= is_hit;
    }
    (void)statedb_scan_close(scan);
    return is_hit;
}

/* The database no longer opens. */
static void damage_current(struct sim_life *l, size_t machine, const struct statedb *state)
{
    CLEANUP(strbuf_done) struct strbuf path = {0};
    strbuf_printf(&path, "%s/CURRENT", state->base->path);
    sim_life_crash(l, machine, false);
    FILE *file = fopen(path.data, "we");
    if (!file || fclose(file) != 0)
        abort();
}

static void damage_follow(struct sim_life *l, size_t machine)
{
    SIM_LIFE_TRACE(l, "the state of n%" PRIu64 " is damaged", l->ids[machine]);
    l->has_damage = true;
    l->was_damage_found = false;
    l->damaged = machine;
    l->repair = (struct state_repair){0};
}

/* A write can hide a damaged row, and a power cut can undo that write. */
static void damage_find_returned(struct sim_life *l)
{
    for (size_t i = 0; i < l->machine_count && !l->has_damage; i++) {
        const struct sim_node *node = l->machines[i].node;
        if (sim_node_is_running(node) &&
            statedb_damage_is_found(statedb_view(sim_node_state(node)), NULL))
            damage_follow(l, i);
    }
}

/* Damage that a write has hidden can return, and then needs the only other full node. */
static bool damage_is_last_source(const struct sim_life *l, size_t machine)
{
    return l->is_damage_hidden && machine != l->damaged && l->machine_count == 3 &&
           (l->faults & SIM_LIFE_WITNESS);
}

static void damage_inject(struct sim_life *l)
{
    const size_t machine = sim_life_below(l, l->machine_count);
    const struct sim_node *node = l->machines[machine].node;
    if (sim_life_grey_is_pending(l) || damage_is_last_source(l, machine) ||
        l->setup_done < SIM_LIFE_SETUPS || !sim_life_plan_is_settled(l) ||
        !sim_node_is_running(node) ||
        membership_voter_count(replicator_membership(sim_node_replicator(node))) < 3)
        return;
    /* A node starts without its state only if the log on its disk names other members. */
    const bool is_durable = replicator_durable(sim_node_replicator(node)) >=
                            atomic_cell_get(&sim_node_shared(node)->last_index);
    if (sim_life_may(l, SIM_LIFE_CRASHES) && sim_life_below(l, 4) == 0 && is_durable)
        damage_current(l, machine, sim_node_state(node));
    else if (!damage_rows(l, sim_node_state(node)))
        return;
    damage_follow(l, machine);
}

static void damage_drive_repair(struct sim_life *l, const struct sim_node *node)
{
    struct state_repair_node others[SIM_LIFE_NODES_MAX];
    size_t count = 0;
    for (size_t i = 0; i < l->machine_count; i++) {
        const struct sim_life_machine *m = &l->machines[i];
        if (i != l->damaged && sim_node_is_running(m->node))
            others[count++] = (struct state_repair_node){
                .id = l->ids[i],
                .applied_index = statedb_index(sim_node_state(m->node)),
                .integrity = CLUSTER_INTEGRITY_INTACT,
                .has_state = !m->is_witness};
    }
    state_repair_plan(&l->repair, l->ids[l->damaged], others, count,
                      l->clock.now_us / SIM_CLOCK_MS);
    statedb_damage_set_replaceable(statedb_view(sim_node_state(node)), l->repair.source != 0);
    replicator_repair(sim_node_replicator(node), l->repair.source);
}

static void damage_happens(struct sim_clock_event *event, void *arg)
{
    struct sim_life *l = arg;
    damage_find_returned(l);
    const struct sim_node *node = l->machines[l->damaged].node;
    sim_clock_set(&l->clock, event, l->clock.now_us + DAMAGE_LOOK_US);
    if (!l->has_damage && sim_life_may(l, SIM_LIFE_DAMAGE) && sim_life_below(l, 5) == 0) {
        damage_inject(l);
    } else if (!l->has_damage || !sim_node_is_running(node)) {
        return;
    } else if (statedb_damage_is_found(statedb_view(sim_node_state(node)), NULL)) {
        l->was_damage_found = true;
        damage_drive_repair(l, node);
    } else if (!damage_read_all(sim_node_state(node), sim_life_below(l, 10) == 0)) {
        SIM_LIFE_TRACE(l, "the state of n%" PRIu64 " is intact", l->ids[l->damaged]);
        l->report->repaired += l->was_damage_found;
        l->is_damage_hidden = !l->was_damage_found;
        l->has_damage = false;
    }
}

void sim_life_damage_begin(struct sim_life *l)
{
    l->damage = (struct sim_clock_event){.happens = damage_happens, .arg = l};
    if ((l->faults & SIM_LIFE_DAMAGE) && !sim_life_may_have_last_copy(l))
        sim_clock_set(&l->clock, &l->damage, SIM_LIFE_SECOND_US);
}

void sim_life_damage_check(struct sim_life *l)
{
    for (size_t i = 0; (l->faults & SIM_LIFE_DAMAGE) && i < l->machine_count; i++)
        if (damage_read_all(sim_node_state(l->machines[i].node), false))
            sim_history_broken(&l->history, "node %" PRIu64 " has a copy of the damage",
                               l->ids[i]);
}
