/* SPDX-License-Identifier: Apache-2.0 */
/* Old copies in a pair. At any moment a disk is copied, or set back to its copy. Or the copy
 * runs as a clone while the original is off, and the original then returns.
 *
 * Raft's guarantees end with the first such fault. Three others remain:
 * - The nodes end with equal states, or both report that they have diverged.
 * - Every acknowledged message is on some disk, unless a revert has erased its last copy.
 * - One revert without a takeover causes no divergence. */
#include <inttypes.h>
#include <stdlib.h>

#include "base/sys/dir_tree.h"
#include "base/util/cleanup.h"
#include "replication/former_log.h"
#include "replication/log/raftdb.h"
#include "replication/raft/command.h"
#include "replication/read/read.h"
#include "replication/state/statedb.h"
#include "replication/state/statedb_dir.h"
#include "replication/state/statedb_scan.h"
#include "tests/sim/sim_life_core.h"
#include "tests/sim/sim_rocksdb.h"

enum {
    /* Calls between two such events, on average. */
    REVERT_COPY_LOOKS = 40,
    REVERT_LOOKS = 120,
    REVERT_CLONE_S = 3, /* the longest time for which a clone runs */
};

/* ---- The messages on a disk -------------------------------------------------------------- */

/* A set has one byte for each message number. */
static void revert_add(struct strbuf *set, size_t number)
{
    while (set->size <= number)
        strbuf_add_byte(set, 0);
    set->data[number] = 1;
}

static bool revert_has(const struct strbuf *set, size_t number)
{
    return number < set->size && set->data[number];
}

static void revert_add_entry(uint64_t index, const struct log_record *record, void *set)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct command_header header;
    Store__Command *command = NULL;
    (void)index;
    if (record->type == CONSENSUS_COMMAND &&
        command_parse(record->payload, &arena, &header, &command) == 0 &&
        command->body_case == STORE__COMMAND__BODY_MESSAGE_PUT)
        revert_add(set, strtoull(command->message_put->id, NULL, 10));
}

static void revert_add_rows(const struct statedb *state, struct strbuf *set)
{
    struct statedb_scan *scan = NULL;
    struct span value;
    (void)statedb_scan_open(statedb_view(state), KEYSPACE_MESSAGES, SPAN(""), SPAN_NONE, false,
                            &scan);
    while (statedb_scan_next(scan, NULL, &value)) {
        Store__MessageRow *row =
            store__message_row__unpack(NULL, value.size, (const uint8_t *)value.ptr);
        revert_add(set, strtoull(row->id, NULL, 10));
        store__message_row__free_unpacked(row, NULL);
    }
    (void)statedb_scan_close(scan);
}

static void revert_copy_disk(const struct sim_life *l, size_t machine, const char *name,
                             struct strbuf *ret_path)
{
    strbuf_printf(ret_path, "%s/%s%zu", l->config->dir, name, machine);
    sim_rocksdb_wipe(ret_path->data);
    (void)dir_tree_remove(ret_path->data);
    sim_rocksdb_copy(l->machines[machine].dir, ret_path->data);
}

/* Reads a copy, so that the node may run and its disk may have faults. */
static void revert_add_disk(struct sim_life *l, size_t machine, struct strbuf *set)
{
    CLEANUP(strbuf_done) struct strbuf dir = {0}, path = {0}, why = {0};
    struct raftdb *log = NULL;
    struct statedb *state = NULL;
    struct raftdb_boot boot;
    revert_copy_disk(l, machine, "read", &dir);
    strbuf_printf(&path, "%s/raftdb", dir.data);
    const struct raftdb_config config = {
        .path = path.data, .node_id = l->ids[machine], .node_name = "n"};
    if (raftdb_open(&config, &log, &why) == 0 &&
        statedb_dir_open(dir.data, log, &state, &why) == 0 &&
        raftdb_load(log, revert_add_entry, set, &boot, &why) == 0)
        revert_add_rows(state, set);
    else
        sim_history_broken(&l->history, "the disk of m%zu cannot be read: %s", machine + 1,
                           why.data);
    statedb_close(state);
    raftdb_close(log);
}

/* ---- Faults ------------------------------------------------------------------------------ */

static void revert_put_back(struct sim_life *l, size_t machine, const char *name, uint64_t id)
{
    CLEANUP(strbuf_done) struct strbuf path = {0};
    struct sim_life_machine *m = &l->machines[machine];
    strbuf_printf(&path, "%s/%s%zu", l->config->dir, name, machine);
    sim_net_forget_node(&l->net, machine);
    sim_rocksdb_wipe(m->dir);
    if (dir_tree_remove(m->dir) < 0 || rename(path.data, m->dir) < 0)
        abort();
    l->ids[machine] = id;
    l->history.is_forked = true;
    m->term = m->led_term = 0;
    m->has_lost_log = false;
    sim_life_start(l, machine);
}

static void revert_disk(struct sim_life *l, size_t machine)
{
    CLEANUP(strbuf_done) struct strbuf before = {0}, after = {0};
    SIM_LIFE_TRACE(l, "m%zu is set back to its copy", machine + 1);
    l->report->reverts++;
    sim_life_crash(l, machine, false);
    revert_add_disk(l, machine, &before);
    revert_put_back(l, machine, "copy", l->machines[machine].copy_id);
    revert_add_disk(l, 0, &after);
    revert_add_disk(l, 1, &after);
    for (size_t number = 0; number < before.size; number++)
        if (revert_has(&before, number) && !revert_has(&after, number))
            revert_add(&l->revert.elsewhere, number);
}

static void revert_begin_clone(struct sim_life *l, size_t machine)
{
    CLEANUP(strbuf_done) struct strbuf path = {0};
    SIM_LIFE_TRACE(l, "a clone of m%zu runs in its place", machine + 1);
    l->report->clones++;
    sim_life_crash(l, machine, false);
    revert_copy_disk(l, machine, "original", &path);
    l->revert.clone = machine;
    l->revert.original_id = l->ids[machine];
    l->revert.clone_until_us =
        l->clock.now_us + 1 + sim_life_below(l, REVERT_CLONE_S * SIM_LIFE_SECOND_US);
    revert_put_back(l, machine, "copy", l->machines[machine].copy_id);
}

static void revert_end_clone(struct sim_life *l)
{
    const size_t machine = l->revert.clone;
    SIM_LIFE_TRACE(l, "the original of m%zu returns", machine + 1);
    sim_life_crash(l, machine, false);
    revert_add_disk(l, machine, &l->revert.elsewhere);
    l->revert.clone_until_us = 0;
    revert_put_back(l, machine, "original", l->revert.original_id);
}

bool sim_life_revert_is_clone(const struct sim_life *l, size_t machine)
{
    return l->revert.clone_until_us != 0 && l->revert.clone == machine;
}

/* A copy from before the pair was formed runs alone, as a single node does. */
static bool revert_knows_partner(const struct sim_life *l, size_t machine)
{
    const struct sim_node *node = l->machines[machine].node;
    READ_OWNED Store__NodeRow *row = NULL;
    return sim_node_is_running(node) &&
           read_node(statedb_view(sim_node_state(node)), l->ids[1 - machine], &row) == 1;
}

/* Runs with a careful operator favor one revert, to a copy of the only voter. */
static uint64_t revert_copy_looks(const struct sim_life *l, size_t machine)
{
    const struct replicator *r = sim_node_replicator(l->machines[machine].node);
    if (!l->is_careful)
        return REVERT_COPY_LOOKS;
    const bool is_only_voter = r && membership_voter_count(replicator_membership(r)) == 1 &&
                               membership_is_voter(replicator_membership(r), l->ids[machine]);
    return is_only_voter ? 2 : 4 * REVERT_COPY_LOOKS;
}

void sim_life_revert_look(struct sim_life *l)
{
    CLEANUP(strbuf_done) struct strbuf path = {0};
    if (l->revert.clone_until_us &&
        (l->is_healing || l->clock.now_us >= l->revert.clone_until_us))
        revert_end_clone(l);
    l->revert.is_formed |= revert_knows_partner(l, 0) && revert_knows_partner(l, 1);
    if (!sim_life_may(l, SIM_LIFE_OLD_DATA) || l->setup_done < SIM_LIFE_SETUPS ||
        l->revert.clone_until_us || !l->revert.is_formed)
        return;
    const size_t machine = sim_life_below(l, 2);
    struct sim_life_machine *m = &l->machines[machine];
    /* Two copies of nodes that are still joining could leave no disk with the cluster. */
    const struct replicator_shared *s = sim_node_shared(m->node);
    if (sim_node_is_running(m->node) && atomic_cell_get(&s->is_ready) &&
        replicator_durable(sim_node_replicator(m->node)) >= atomic_cell_get(&s->commit_index))
        m->joined_id = l->ids[machine];
    if (m->copy_id == 0 && !m->has_lost_log && m->joined_id == l->ids[machine] &&
        sim_life_below(l, revert_copy_looks(l, machine)) == 0) {
        SIM_LIFE_TRACE(l, "the disk of m%zu is copied", machine + 1);
        revert_copy_disk(l, machine, "copy", &path);
        m->copy_id = l->ids[machine];
    } else if (m->copy_id != 0 &&
               sim_life_below(l, (uint64_t)REVERT_LOOKS
                                     << (2 * (l->is_careful && l->history.is_forked))) == 0) {
        const uint64_t kind = sim_life_below(l, 4);
        (kind == 0 && !m->has_lost_log ? revert_begin_clone : revert_disk)(l, machine);
        m->copy_id = 0;
        if (kind == 1 && l->machines[1 - machine].copy_id != 0) {
            revert_disk(l, 1 - machine);
            l->machines[1 - machine].copy_id = 0;
        }
    }
}

/* ---- Checks ------------------------------------------------------------------------------ */

void sim_life_revert_leave(struct sim_life *l, size_t machine)
{
    CLEANUP(strbuf_done) struct strbuf path = {0};
    const struct statedb *live = sim_node_state(l->machines[1 - machine].node);
    sim_life_crash(l, machine, false);
    if (!(l->faults & SIM_LIFE_OLD_DATA))
        return;
    revert_copy_disk(l, machine, "former", &path);
    if (!former_log_is_needed(path.data, l->ids[machine], "n", statedb_view(live),
                              statedb_index(live)))
        return;
    SIM_LIFE_TRACE(l, "n%" PRIu64 " keeps its old files", l->ids[machine]);
    l->report->kept_files++;
    revert_add_disk(l, machine, &l->revert.elsewhere);
}

static void revert_check_states(struct sim_life *l)
{
    CLEANUP(strbuf_done) struct strbuf one = {0}, other = {0};
    const struct statedb *a = sim_node_state(l->machines[0].node);
    const struct statedb *b = sim_node_state(l->machines[1].node);
    revert_add_rows(a, &one);
    revert_add_rows(b, &other);
    if (statedb_get_applied(a)->hash != statedb_get_applied(b)->hash ||
        !span_equal(strbuf_span(&one), strbuf_span(&other)))
        sim_history_broken(&l->history, "the states differ, and no node reports that");
}

void sim_life_revert_check(struct sim_life *l)
{
    struct strbuf *stored = &l->revert.elsewhere;
    const struct sim_life_report *report = l->report;
    if (!sim_life_pair_has_diverged(l))
        revert_check_states(l);
    else if (report->reverts == 1 &&
             report->clones + report->takeovers + report->recoveries == 0)
        sim_history_broken(&l->history, "one old copy has made the pair diverge");
    else
        l->report->divergences++;
    revert_add_disk(l, 0, stored);
    revert_add_disk(l, 1, stored);
    for (size_t number = 0; number < l->history.message_count; number++)
        if (l->history.messages[number] == SIM_HISTORY_ACKNOWLEDGED &&
            !revert_has(stored, number))
            sim_history_broken(&l->history, "message %zu was acknowledged, and is on no disk",
                               number);
}
