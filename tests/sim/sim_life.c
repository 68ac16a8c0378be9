/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/sim_life.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/util/err.h"
#include "base/util/mem.h"
#include "replication/log/raftdb.h"
#include "replication/raft/raft_rpc.h"
#include "replication/state/statedb.h"
#include "tests/sim/sim_life_core.h"
#include "tests/sim/sim_rocksdb.h"

enum {
    DISK_FAULTS_MAX = 4, /* restart attempts: two for each database */
    LEADER_S = 5,        /* virtual time after the faults end, until a commit */
    HEALING_S = 60,      /* the same, until full recovery */
    /* Protobuf tags of RequestVote and its result (fields 6 and 7 of a Raft message). */
    PEER_VOTE_TAG = 6 << 3 | 2,
    PEER_RESULT_TAG = 7 << 3 | 2,
};

uint64_t sim_life_below(struct sim_life *l, uint64_t bound)
{
    return prng_below(&l->prng, bound);
}

bool sim_life_may(const struct sim_life *l, enum sim_life_fault fault)
{
    return !l->is_healing && (l->faults & (uint32_t)fault);
}

/* Adds an event to the trace hash, which must be equal for two runs of one seed. */
static void life_trace(struct sim_life *l, uint64_t number)
{
    l->report->trace.hash =
        (l->report->trace.hash ^ number ^ l->clock.now_us) * 0x9e3779b97f4a7c15ULL;
    l->report->trace.hash ^= l->report->trace.hash >> 32;
}

/* ---- Callbacks from nodes ---------------------------------------------------------------- */

/* A leader may commit by counting replicas only for entries of its own term. A later leader may
 * lack an older entry even though a majority has it (Raft paper, section 5.4.2). */
static void life_check_commit(struct sim_life *l, const struct sim_node *node)
{
    const struct sim_life_machine *m = &l->machines[sim_node_number(node)];
    const struct replicator_shared *s = sim_node_shared(node);
    const uint64_t term = atomic_cell_get(&s->term), commit = atomic_cell_get(&s->commit_index);
    struct log_record record = {.term = 0};
    if (atomic_cell_get(&s->is_leader) && m->led_term == term && commit > m->led_from &&
        raftdb_read(sim_node_log(node), commit, &l->entry, &record) == 0 && record.term != term)
        sim_history_broken(&l->history,
                           "node %" PRIu64 " is leader of term %" PRIu64 " and commits %" PRIu64
                           " of term %" PRIu64,
                           l->ids[sim_node_number(node)], term, commit, record.term);
}

static void life_applied(struct sim_node *node, void *arg)
{
    struct sim_life *l = arg;
    const struct statedb_applied *applied = statedb_get_applied(sim_node_state(node));
    life_trace(l, applied->index ^ applied->hash);
    life_check_commit(l, node);
    if (!l->machines[sim_node_number(node)].is_witness)
        sim_history_applied(&l->history, applied->index, applied->hash);
    /* Check against the log on disk. Entries that are not durable yet may be applied, but not
     * flushed. */
    if (applied->index > replicator_durable(sim_node_replicator(node)))
        applied = statedb_get_flushed(sim_node_state(node));
    if (applied->index < atomic_cell_get(&sim_node_shared(node)->first_index))
        return; /* nothing yet, or an installed snapshot */
    struct log_record record = {.term = 0};
    uint64_t taken_over = 0; /* index of a staged snapshot; the log starts after it */
    if (raftdb_get_aside(sim_node_log(node), &taken_over) == 0 && taken_over == applied->index)
        return;
    if (raftdb_read(sim_node_log(node), applied->index, &l->entry, &record) < 0 ||
        record.term != applied->term)
        sim_history_broken(&l->history,
                           "node %" PRIu64 " applied %" PRIu64 ", which is not on its disk",
                           l->ids[sim_node_number(node)], applied->index);
    else if (raftdb_read(sim_node_log(node), applied->index + 1, &l->entry, &record) == 0 &&
             record.term < applied->term)
        sim_history_broken(&l->history,
                           "node %" PRIu64 " has an entry of an older term after %" PRIu64
                           " on its disk",
                           l->ids[sim_node_number(node)], applied->index);
}

static void life_changed(struct sim_node *node, void *arg)
{
    struct sim_life *l = arg;
    const struct replicator_shared *s = sim_node_shared(node);
    struct sim_life_machine *m = &l->machines[sim_node_number(node)];
    const uint64_t term = atomic_cell_get(&s->term);
    if (term < m->term)
        sim_history_broken(&l->history,
                           "node %" PRIu64 " has forgotten term %" PRIu64 " and is in %" PRIu64,
                           l->ids[sim_node_number(node)], m->term, term);
    if (term > m->term && l->restart.happens)
        sim_life_fault_elected(l, sim_node_number(node));
    m->term = term;
    if (!atomic_cell_get(&s->is_leader))
        return;
    sim_history_leader(&l->history, term, l->ids[sim_node_number(node)]);
    if (m->led_term != term)
        m->led_from = atomic_cell_get(&s->commit_index);
    m->led_term = term;
}

/* Records the votes on the network. Size and tag tests avoid parsing most other messages. */
static void life_watch_votes(struct sim_life *l, uint64_t from, uint64_t to,
                             struct span message)
{
    enum { VOTE_SIZE_MAX = 192 };
    struct raft_rpc m;
    if (message.size > VOTE_SIZE_MAX || (!memchr(message.ptr, PEER_VOTE_TAG, message.size) &&
                                         !memchr(message.ptr, PEER_RESULT_TAG, message.size)))
        return;
    arena_reset(&l->arena);
    if (raft_rpc_parse(message, &l->arena, &m) < 0 || m.kind != RAFT_RPC_CONSENSUS ||
        m.consensus.is_pre_vote)
        return;
    if (m.consensus.type == CONSENSUS_VOTE)
        sim_history_voted(&l->history, from, m.consensus.term, from);
    else if (m.consensus.type == CONSENSUS_VOTE_RESULT && m.consensus.is_granted)
        sim_history_voted(&l->history, from, m.consensus.term, to);
}

static void life_arrived(size_t from, size_t to, enum sim_net_connection connection,
                         struct span message, void *arg)
{
    struct sim_life *l = arg;
    life_trace(l, from << 48 ^ to << 40 ^ message.size);
    if (connection == SIM_NET_OWN)
        life_watch_votes(l, l->ids[from], l->ids[to], message);
    sim_node_received(l->machines[to].node, from, connection, message);
}

/* ---- Machines --------------------------------------------------------------------------- */

void sim_life_crash(struct sim_life *l, size_t machine, bool is_power_cut)
{
    struct sim_life_machine *m = &l->machines[machine];
    if (!sim_node_is_running(m->node))
        return;
    SIM_LIFE_TRACE(l, "n%" PRIu64 " %s", l->ids[machine],
                   is_power_cut ? "loses power" : "is killed");
    l->report->crashes++;
    m->stop_us = 0;
    sim_node_crash(m->node, is_power_cut);
    sim_life_client_forget(l, machine);
}

void sim_life_start(struct sim_life *l, size_t machine)
{
    struct sim_life_machine *m = &l->machines[machine];
    struct strbuf why = {0};
    if (sim_node_is_running(m->node) || m->has_lost_log ||
        (l->copy.stage == SIM_LIFE_COPY_FOUND && l->copy.id == l->ids[machine]))
        return;
    SIM_LIFE_TRACE(l, "n%" PRIu64 " starts", l->ids[machine]);
    sim_rocksdb_limit_space(m->dir, UINT64_MAX); /* the operator has freed disk space */
    int rc = sim_node_start(m->node, &why);
    for (int tries = 0; rc == ERR_STORAGE && tries < DISK_FAULTS_MAX; tries++) {
        strbuf_clear(&why); /* an injected sync failure was still pending */
        rc = sim_node_start(m->node, &why);
    }
    if (rc < 0)
        sim_history_broken(&l->history, "node %" PRIu64 " does not start: %s", l->ids[machine],
                           why.data);
    strbuf_done(&why);
}

/* Installs a node with a new id. Only the very first node bootstraps the cluster. */
static void life_install(struct sim_life *l, size_t machine)
{
    struct sim_life_machine *m = &l->machines[machine];
    const bool is_small = l->faults & SIM_LIFE_SMALL_LOGS;
    l->ids[machine] = ++l->last_id;
    m->term = m->led_term = 0;
    m->has_lost_log = false;
    const struct sim_node_config config = {.dir = m->dir,
                                           .number = machine,
                                           .ids = l->ids,
                                           .is_founder = l->last_id == 1,
                                           .is_witness = m->is_witness,
                                           .clock = &l->clock,
                                           .net = &l->net,
                                           .prng = &l->prng,
                                           .flush_size = is_small ? 4 << 10 : 64 << 10,
                                           .keep_entries = is_small ? 20 : 100000,
                                           .compact_after = is_small ? 20 : 100000,
                                           .fetched_count = &l->report->fetched,
                                           .applied = life_applied,
                                           .changed = life_changed,
                                           .answered = sim_life_client_answered,
                                           .timed = sim_life_time_updated,
                                           .read_ready = sim_life_client_read_ready,
                                           .arg = l};
    m->node = sim_node_new(&config);
    sim_life_start(l, machine);
}

void sim_life_replace(struct sim_life *l, size_t machine)
{
    SIM_LIFE_TRACE(l, "n%" PRIu64 " is removed permanently", l->ids[machine]);
    sim_life_crash(l, machine, false);
    sim_net_forget_node(&l->net, machine); /* a connection is to one node ID */
    sim_node_free(l->machines[machine].node);
    sim_rocksdb_wipe(l->machines[machine].dir);
    life_install(l, machine);
}

size_t sim_life_leader(const struct sim_life *l)
{
    size_t leader = l->machine_count;
    uint64_t term = 0;
    for (size_t i = 0; i < l->machine_count; i++) {
        const struct sim_node *node = l->machines[i].node;
        const struct replicator_shared *s = sim_node_shared(node);
        if (sim_node_is_running(node) && atomic_cell_get(&s->is_leader) &&
            atomic_cell_get(&s->term) > term) {
            leader = i;
            term = atomic_cell_get(&s->term);
        }
    }
    return leader;
}

/* ---- The phases of a run ----------------------------------------------------------------- */

static void life_begin(struct sim_life *l)
{
    const struct sim_net_weather rough = {.epoch_min_us = SIM_LIFE_SECOND_US / 20,
                                          .epoch_max_us = 3 * SIM_LIFE_SECOND_US,
                                          .delay_min_us = 50,
                                          .delay_max_us =
                                              50 + sim_life_below(l, 30ULL * SIM_CLOCK_MS),
                                          .loss_max = 200,
                                          .doubling_max = 100,
                                          .cut_chance = 100,
                                          .split_chance = 200};
    const struct sim_net_weather calm = {.delay_min_us = 50, .delay_max_us = 500};
    sim_net_init(&l->net, &l->clock, prng_next(&l->prng), l->machine_count,
                 l->faults & SIM_LIFE_WEATHER ? &rough : &calm, life_arrived, l);
    for (size_t i = 0; i < l->machine_count; i++) {
        (void)snprintf(l->machines[i].dir, SIM_LIFE_PATH_SIZE, "%s/m%zu", l->config->dir,
                       i + 1);
        l->machines[i].is_witness = i + 1 == l->machine_count && (l->faults & SIM_LIFE_WITNESS);
        life_install(l, i);
    }
    sim_life_client_begin(l);
    sim_life_plan_begin(l);
    sim_life_fault_begin(l);
    sim_life_damage_begin(l);
    sim_life_grey_begin(l);
    sim_life_time_begin(l);
    sim_life_pair_begin(l);
}

/* Advances the simulation. Returns false if an invariant was violated. */
static bool life_run(struct sim_life *l, uint64_t duration_us)
{
    const uint64_t until_us = l->clock.now_us + duration_us;
    while (l->history.violation.size == 0 && l->clock.now_us < until_us) {
        l->report->trace.steps++;
        if (!sim_clock_step(&l->clock))
            break;
    }
    return l->history.violation.size == 0;
}

/* Whether all nodes are members and have applied the whole log, and no operation is pending. */
static bool life_is_settled(const struct sim_life *l)
{
    const size_t leader = sim_life_leader(l);
    if (l->history.is_forked && sim_life_pair_has_diverged(l))
        return true;
    if (l->setup_done < SIM_LIFE_SETUPS || l->has_damage || sim_life_grey_is_pending(l) ||
        !sim_life_plan_is_settled(l))
        return false;
    const uint64_t last =
        atomic_cell_get(&sim_node_shared(l->machines[leader].node)->last_index);
    for (size_t i = 0; i < l->machine_count; i++)
        if (l->machines[i].open_count > 0 || l->machines[i].has_lost_log ||
            statedb_index(sim_node_state(l->machines[i].node)) != last)
            return false;
    return true;
}

static void life_trace_nodes(const struct sim_life *l)
{
    for (size_t i = 0; i < l->machine_count; i++) {
        const struct sim_life_machine *m = &l->machines[i];
        const struct replicator_shared *s = sim_node_shared(m->node);
        SIM_LIFE_TRACE(l,
                       "n%" PRIu64 ": term %" PRIu64 ", leader %" PRIu64 ", commit %" PRIu64
                       ", last %" PRIu64 ", applied %" PRIu64 ", %zu open",
                       l->ids[i], atomic_cell_get(&s->term), atomic_cell_get(&s->leader_id),
                       atomic_cell_get(&s->commit_index), atomic_cell_get(&s->last_index),
                       sim_node_is_running(m->node) ? statedb_index(sim_node_state(m->node))
                                                    : 0,
                       m->open_count);
    }
}

/* Ends all faults. The cluster must soon commit again, every node must catch up, and every
 * operation must end. */
static void life_heal(struct sim_life *l)
{
    const struct sim_node_weather calm = {
        .sync_max_us = 300, .flush_max_us = 5000, .clock_rate = SIM_NET_ALWAYS};
    SIM_LIFE_TRACE(l, "the faults end");
    l->is_healing = true;
    sim_clock_cancel(&l->clock, &l->nemesis);
    sim_clock_cancel(&l->clock, &l->restart);
    sim_clock_cancel(&l->clock, &l->rejoin);
    sim_net_heal(&l->net, true);
    for (size_t i = 0; i < l->machine_count; i++) {
        sim_life_start(l, i);
        sim_node_set_weather(l->machines[i].node, &calm);
        sim_node_hang_disk(l->machines[i].node, 0);
        sim_rocksdb_limit_space(l->machines[i].dir, UINT64_MAX);
    }
    const uint64_t committed = l->report->committed;
    if (!life_run(l, LEADER_S * SIM_LIFE_SECOND_US))
        return;
    if (l->report->committed == committed && !l->history.is_forked)
        sim_history_broken(&l->history, "nothing was committed for %d s after the faults ended",
                           LEADER_S);
    sim_clock_cancel(&l->clock, &l->work);
    const uint64_t deadline_us = l->clock.now_us + HEALING_S * SIM_LIFE_SECOND_US;
    while (!life_is_settled(l) && l->clock.now_us < deadline_us)
        if (!life_run(l, SIM_LIFE_SECOND_US / 10))
            return;
    if (!life_is_settled(l))
        sim_history_broken(&l->history, "not settled %d s after the faults ended", HEALING_S);
    else if (!l->history.is_forked)
        sim_life_plan_check_members(l);
}

static void life_end(struct sim_life *l)
{
    if (l->history.violation.size == 0)
        (l->history.is_forked ? sim_life_revert_check : sim_life_client_check)(l);
    if (l->history.violation.size == 0)
        sim_life_damage_check(l);
    if (l->history.violation.size > 0) {
        SIM_LIFE_TRACE(l, "%s", l->history.violation.data);
        life_trace_nodes(l);
    }
    for (size_t i = 0; i < l->machine_count; i++) {
        sim_life_client_forget(l, i);
        sim_node_free(l->machines[i].node);
    }
    for (size_t i = 0; i < SIM_LIFE_REGISTERS; i++)
        judge_done(&l->registers[i]);
    strbuf_done(&l->revert.elsewhere);
    strbuf_done(&l->entry);
    arena_done(&l->arena);
    sim_net_done(&l->net);
    sim_clock_done(&l->clock);
    sim_rocksdb_reset();
}

int sim_life_run(const struct sim_config *config, struct sim_life_report *ret_report,
                 struct strbuf *why)
{
    struct sim_life *l = mem_zeroed(1, sizeof(*l));
    l->config = config;
    l->report = ret_report;
    *ret_report = (struct sim_life_report){0};
    prng_seed(&l->prng, config->seed);
    const uint64_t bits = prng_next(&l->prng);
    l->faults = config->faults & (uint32_t)bits;
    const size_t drawn = 3 + sim_life_below(l, SIM_LIFE_NODES_MAX - 2);
    l->machine_count = config->node_count ? config->node_count : drawn;
    if (!config->node_count && (l->faults & SIM_LIFE_PAIR) && (bits >> 32) % 3 == 0)
        l->machine_count = 2;
    if (l->machine_count == 2)
        l->faults = (l->faults | (config->faults & SIM_LIFE_PAIR)) &
                    ~(uint32_t)(SIM_LIFE_WITNESS | SIM_LIFE_MEMBERS);
    else
        l->faults &= ~(uint32_t)SIM_LIFE_PAIR;
    /* Some runs outlast the time after which a node gives up on its leader. */
    const bool is_long =
        (l->faults & (SIM_LIFE_HUNG_DISKS | SIM_LIFE_ONE_WAY)) && sim_life_below(l, 4) == 0;
    const uint64_t seconds =
        config->seconds ? config->seconds : (is_long ? 14 : 3) + sim_life_below(l, 12);
    SIM_LIFE_TRACE(l, "seed %" PRIu64 ": %zu nodes, faults %#x, %" PRIu64 " s", config->seed,
                   l->machine_count, l->faults, seconds);
    life_begin(l);
    if (life_run(l, seconds * SIM_LIFE_SECOND_US))
        life_heal(l);
    life_end(l);
    const int rc = l->history.violation.size > 0 ? ERR_CORRUPT : 0;
    strbuf_add(why, strbuf_span(&l->history.violation));
    sim_history_done(&l->history);
    free(l);
    return rc;
}
