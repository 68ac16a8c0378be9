/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/replicator.h"

#include <inttypes.h>

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "replication/apply/applier.h"
#include "replication/log/log_writer.h"
#include "replication/log/raftdb.h"
#include "replication/log/raftdb_error.h"
#include "replication/replicator_core.h"
#include "replication/snapshot/checkpoint.h"
#include "replication/state/statedb.h"
#include "replication/state/statedb_disk.h"
#include "replication/state/statedb_flush.h"

enum {
    HELD_SIZE_MAX = 64 << 20, /* log bytes cached in memory for followers */
    /* The batches of a loop iteration and their time, so that heartbeats are not delayed. */
    RUNS_MAX = 8,
    RUNS_MAX_US = 50 * 1000,
    CLOSING_MS = 5000,
};

static void answer_one(struct replicator *r, struct proposal *p, int rc)
{
    p->rc = rc;
    r->io.answer(p, r->io.arg);
}

void replicator_answer_all(struct replicator *r, struct proposal_queue *q, int rc)
{
    while (q->head)
        answer_one(r, proposal_queue_pop(q), rc);
}

/* Fails this node's open proposals. Waiting ones never entered the log (ERR_CLOSED); those in
 * flight may have (ERR_UNKNOWN). */
static void give_up_own(struct replicator *r)
{
    r->own.unsent = NULL;
    replicator_answer_all(r, &r->own.in_flight, ERR_UNKNOWN);
    replicator_answer_all(r, &r->own.waiting, ERR_CLOSED);
}

void replicator_fail(struct replicator *r, int rc, const char *why)
{
    if (r->is_failed)
        return;
    r->is_failed = true;
    atomic_cell_set(&r->shared->is_ready, false);
    atomic_cell_set(&r->shared->is_failed, true);
    if (r->is_open)
        r->io.failed(rc, why, r->io.arg);
    give_up_own(r);
    replicator_peer_refuse_reads(r, ERR_CLOSED);
}

void replicator_fail_state(struct replicator *r, int rc, const char *what)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    if (!replicator_repair_is_needed(r))
        replicator_fail(r, rc, what);
    else if (!replicator_repair_await(r, what, &why))
        replicator_fail(r, ERR_CORRUPT, why.data);
}

static void share(struct replicator *r)
{
    struct replicator_shared *s = r->shared;
    const struct membership *all = consensus_membership(r->consensus);
    const uint64_t leader = r->progress.is_stuck ? 0 : consensus_leader(r->consensus);
    atomic_cell_set(&s->is_leader, leader && consensus_role(r->consensus) == CONSENSUS_LEADER);
    const bool is_halted = replicator_repair_is_halted(r);
    atomic_cell_set(&s->is_halted, is_halted);
    atomic_cell_set(&s->is_ready, r->is_up && !r->is_failed && !is_halted && leader != 0);
    atomic_cell_set(&s->is_stuck, leader != consensus_leader(r->consensus));
    atomic_cell_set(&s->is_needed, membership_is_voter(all, r->config->node_id) &&
                                       membership_voter_count(all) <= 2 && !r->pair.is_marked);
    atomic_cell_set(&s->is_in_pair, membership_voter_count(all) == 2 || all->count == 2);
    atomic_cell_set(&s->pair_wait, replicator_pair_wait(r));
    atomic_cell_set(&s->epoch, r->own.epoch);
    atomic_cell_set(&s->leader_id, leader);
    atomic_cell_set(&s->term, consensus_term(r->consensus));
    atomic_cell_set(&s->first_index, r->first_index);
    atomic_cell_set(&s->last_index, consensus_last(r->consensus));
    atomic_cell_set(&s->commit_index, consensus_commit(r->consensus));
    atomic_cell_set(&s->check_hash, r->run.check.last.hash);
    atomic_cell_set(&s->check_index, r->config->is_witness ? 0 : r->run.check.last.index);
    atomic_cell_set(&s->in_flight_count, r->own.in_flight.count + r->own.waiting.count);
    atomic_cell_set(&s->in_flight_size, r->own.in_flight.size + r->own.waiting.size);
}

/* ---- Executing an update ----------------------------------------------------------------- */

void replicator_carry_out(struct replicator *r, const struct consensus_update *u)
{
    /* Raft paper, 5.4: a leader has every committed entry, unless its voters were set back. */
    if (u->truncate_from > 0 && u->truncate_from <= r->run.applied) {
        replicator_fail(r, ERR_CORRUPT,
                        "this node and the leader have diverged: the leader has run on an old "
                        "copy of its data_dir; save this node's data_dir before you start it "
                        "again");
        return;
    }
    if (u->has_vote) {
        const struct log_record_vote vote = {.term = u->term, .voted_for = u->voted_for};
        const int rc = raftdb_write_vote(r->raftdb, &vote);
        if (rc < 0) {
            replicator_fail(r, rc, "cannot write term and vote to the log database");
            return;
        }
    }
    replicator_history_update(r, u);
    replicator_log_append(r, u);
    if (u->must_install)
        replicator_install_log(r, u);
    if (u->has_wanted && !r->is_up)
        r->progress.commit_wait_ms = 0;
    r->repair.is_log_behind |= u->has_wanted && r->repair.is_staged;
    if (u->has_wanted && r->install.stage == INSTALL_NONE && !r->is_closing)
        r->io.fetch(u->wanted.index, u->wanted_from, r->io.arg);
    replicator_peer_send(r, u);
    if (u->apply_to > r->apply_to)
        r->apply_to = u->apply_to;
    if (u->has_role_change) {
        share(r);
        r->io.changed(r->io.arg);
    }
}

int replicator_step(struct replicator *r, const struct consensus_event *event)
{
    struct consensus_update update;
    const int rc = consensus_step(r->consensus, event, &update);
    if (rc == ERR_CORRUPT) {
        replicator_fail(r, rc, "the consensus core has failed");
        return rc;
    }
    if (rc == 0)
        replicator_pair_stepped(r, event);
    replicator_carry_out(r, &update);
    return rc;
}

/* ---- Applying --------------------------------------------------------------------------- */

static void finish_run(struct replicator *r, struct proposal_queue *done)
{
    if (r->run.has_first_generation) {
        replicator_history_load(r);
        r->unwritten.is_flush_wanted = true; /* the next start must know it */
    }
    if (done->head)
        replicator_submit_moved(r);
    replicator_answer_all(r, done, 0);
    r->io.applied(r->run.applied, r->io.arg);
    r->run.news.is_chat_only = false;
    r->run.news.entry_count = 0;
    replicator_submit_look_up(r);
    if (consensus_membership(r->consensus)->count <= 1 ||
        consensus_held_size(r->consensus) > HELD_SIZE_MAX)
        consensus_release(r->consensus, r->run.applied);
    /* A node that catches up may receive entries faster than it applies them. */
    if (consensus_held_size(r->consensus) > HELD_SIZE_MAX)
        consensus_release(r->consensus, r->apply_to);
}

static bool can_apply(const struct replicator *r)
{
    return !r->is_failed && r->run.applied < replicator_log_apply_to(r) &&
           !replicator_compact_is_behind(r) && !replicator_install_is_under_way(r) &&
           !replicator_repair_is_halted(r);
}

static const char *apply_fault(int rc)
{
    if (rc == ERR_FOREIGN)
        return "the log has an entry that needs a newer version of presenced";
    return rc == ERR_CORRUPT ? "the state is damaged"
                             : "cannot read or write the state database";
}

/* Divergence is recorded in the log database. Otherwise a restart would serve the same wrong
 * rows undetected. */
static void apply_failed(struct replicator *r, int rc)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    if (r->run.diverged_index == 0) {
        if (r->run.failed_index > 0)
            strbuf_printf(&why,
                          "log entry %" PRIu64 " (%s) cannot be applied: ", r->run.failed_index,
                          r->run.failed_kind);
        strbuf_add_text(&why, apply_fault(rc));
        replicator_fail_state(r, rc, why.data);
        return;
    }
    (void)raftdb_mark_diverged(r->raftdb, r->run.diverged_index);
    replicator_fail(r, rc,
                    "the state of this node diverged from the others: remove it from the "
                    "cluster, empty its data_dir and join it again");
}

static void apply_ready(struct replicator *r)
{
    if (!can_apply(r))
        return;
    r->run.steady_us = r->io.steady_us;
    r->run.clock_arg = r->io.arg;
    r->run.until_us = r->io.steady_us ? r->io.steady_us(r->io.arg) + RUNS_MAX_US : 0;
    for (int runs = 0;
         runs < RUNS_MAX && can_apply(r) && (runs == 0 || !commit_batch_is_overdue(&r->run));
         runs++) {
        struct proposal_queue done = {0};
        const int rc = commit_batch_step(&r->run, replicator_log_apply_to(r), &done);
        if (rc < 0) {
            replicator_answer_all(r, &done, ERR_UNKNOWN);
            apply_failed(r, rc);
            return;
        }
        const struct consensus_event event = {.type = CONSENSUS_CHANGED,
                                              .now_ms = r->io.now_ms(r->io.arg),
                                              .index = r->run.configuration_index,
                                              .payload = strbuf_span(&r->run.configuration)};
        if (rc > 0 && replicator_step(r, &event) < 0)
            replicator_fail(r, ERR_CORRUPT,
                            "the consensus core refused a committed membership");
        finish_run(r, &done);
    }
}

/* ---- Loop iteration ---------------------------------------------------------------------- */

static void wake_in_time(struct replicator *r)
{
    const bool is_halted = replicator_repair_is_halted(r);
    const uint64_t times_ms[] = {consensus_wake_at_ms(r->consensus),
                                 is_halted ? UINT64_MAX : replicator_submit_wake_ms(r),
                                 replicator_peer_wake_ms(r),
                                 replicator_log_wake_ms(r),
                                 replicator_group_wake_ms(r),
                                 is_halted ? UINT64_MAX : replicator_time_wake_ms(r),
                                 r->is_closing ? r->close_by_ms : UINT64_MAX,
                                 can_apply(r) ? r->io.now_ms(r->io.arg) : UINT64_MAX};
    uint64_t due_ms = UINT64_MAX;
    for (size_t i = 0; i < COUNT_OF(times_ms); i++)
        if (times_ms[i] < due_ms)
            due_ms = MAX(times_ms[i], 1); /* a wake_ms of 0 means that no timer is set */
    if (due_ms != r->wake_ms)
        r->io.wake(due_ms, r->io.arg);
    r->wake_ms = due_ms;
}

static void close_if_drained(struct replicator *r)
{
    if (!r->is_closing || r->is_closed)
        return;
    if (r->io.now_ms(r->io.arg) >= r->close_by_ms)
        give_up_own(r);
    else if (!r->is_failed && replicator_log_is_behind(r))
        return;
    if (r->own.in_flight.head || r->own.waiting.head)
        return;
    r->is_closed = r->is_failed = true;
    r->io.closed(r->io.arg);
}

static void halted_turn(struct replicator *r)
{
    struct consensus_event transfer;
    if (replicator_repair_hand_over(r, &transfer))
        (void)replicator_step(r, &transfer);
    consensus_release(r->consensus, r->apply_to);
    if (!replicator_repair_is_overdue(r))
        return;
    replicator_answer_all(r, &r->own.waiting, ERR_NOT_LEADER);
    replicator_peer_refuse_reads(r, ERR_NOT_LEADER);
}

static void time_turn(struct replicator *r)
{
    if (!replicator_time_turn(r, replicator_submit_can_take(r) && !r->is_closing))
        return;
    struct replicator_time_end end;
    struct span entry;
    struct consensus_event event = {.type = CONSENSUS_PROPOSED,
                                    .now_ms = r->io.now_ms(r->io.arg),
                                    .payloads = &entry,
                                    .payload_count = 1};
    event.block = replicator_time_record(r, &entry, &end);
    if (event.block && replicator_step(r, &event) == 0)
        r->time.end = end;
    const uint64_t successor = replicator_time_hand_over(r);
    if (successor != 0)
        replicator_change(r, CONSENSUS_TRANSFER, successor, MEMBERSHIP_VOTER);
}

static void settle(struct replicator *r)
{
    if (!r->is_failed) {
        replicator_install_turn(r);
        apply_ready(r);
        if (!replicator_repair_is_halted(r))
            replicator_compact_turn(r);
        replicator_pair_turn(r);
        replicator_log_turn(r);
        const bool is_news = replicator_progress_turn(r);
        if (replicator_repair_is_halted(r))
            halted_turn(r);
        else
            time_turn(r);
        replicator_submit_turn(r);
        replicator_group_turn(r);
        replicator_peer_turn(r);
        wake_in_time(r);
        share(r);
        if (is_news)
            r->io.changed(r->io.arg);
    }
    close_if_drained(r);
}

void replicator_turn(struct replicator *r)
{
    r->is_turn_asked = false;
    settle(r);
}

void replicator_tick(struct replicator *r)
{
    if (r->is_failed)
        return;
    r->wake_ms = 0;
    const struct consensus_event event = {.type = CONSENSUS_TICK,
                                          .now_ms = r->io.now_ms(r->io.arg)};
    (void)replicator_step(r, &event);
    settle(r);
}

void replicator_written(struct replicator *r, int rc, uint64_t generation, uint64_t index)
{
    if (rc < 0)
        replicator_fail(r, rc, "cannot write to the log database");
    const struct consensus_event event = {.type = CONSENSUS_DURABLE,
                                          .now_ms = r->io.now_ms(r->io.arg),
                                          .generation = generation,
                                          .index = index};
    if (!r->is_failed) {
        replicator_install_logged(r, generation);
        (void)replicator_step(r, &event);
    }
    settle(r);
}

void replicator_flushed(struct replicator *r, int rc)
{
    if (rc < 0)
        replicator_fail_state(r, rc, "cannot write to the state database");
    replicator_compact_compact(r);
    settle(r);
}

void replicator_fetched(struct replicator *r, Store__Checkpoint *about,
                        struct statedb_disk *base)
{
    if (r->install.stage != INSTALL_NONE || r->is_failed || r->is_closing) {
        r->io.retire(base, r->io.arg);
        checkpoint_free(about);
        return;
    }
    r->install =
        (struct replicator_install){.stage = INSTALL_READY, .base = base, .about = about};
    replicator_ask_turn(r);
}

void replicator_received(struct replicator *r, uint64_t from, struct span message)
{
    replicator_peer_received(r, from, message);
}

/* ---- Snapshots for other nodes ----------------------------------------------------------- */

void replicator_describe_state(const struct replicator *r, Store__Checkpoint *ret_about)
{
    commit_batch_describe(&r->run, ret_about);
}

void replicator_pin(struct replicator *r, uint64_t index)
{
    r->pinned_index = index;
    if (!r->is_closing && !statedb_flush_is_busy(r->statedb))
        replicator_compact_compact(r);
    atomic_cell_set(&r->shared->first_index, r->first_index);
}

/* ---- Requests ---------------------------------------------------------------------------- */

bool replicator_concerns_cluster(struct replicator *r, const struct proposal *p)
{
    struct command_header header;
    Store__Command *command = NULL;
    arena_reset(&r->arena);
    return command_parse(strbuf_span(&p->command), &r->arena, &header, &command) == 0 &&
           applier_concerns_cluster(command);
}

void replicator_propose(struct replicator *r, struct proposal *p)
{
    const struct proposer *own = &r->own;
    if (r->is_closing || r->is_failed) {
        answer_one(r, p, ERR_CLOSED);
        return;
    }
    /* A witness applies only cluster commands, so it cannot report the result of any other. */
    if (r->config->is_witness && !replicator_concerns_cluster(r, p)) {
        answer_one(r, p, ERR_DENIED);
        return;
    }
    if (own->waiting.count + own->in_flight.count >= r->config->in_flight_max ||
        own->waiting.size + own->in_flight.size + p->command.size >
            r->config->in_flight_size_max) {
        answer_one(r, p, ERR_FULL);
        return;
    }
    if (!p->may_wait)
        r->submit_by_ms = 0;
    else if (!own->waiting.head)
        r->submit_by_ms = r->io.now_ms(r->io.arg) + PROPOSAL_WAIT_MS;
    proposal_queue_push(&r->own.waiting, p);
    replicator_ask_turn(r);
}

void replicator_read(struct replicator *r, struct read_index_read *read)
{
    replicator_peer_read(r, read);
}

void replicator_append_unowned(struct replicator *r, struct span entry)
{
    if (r->is_failed || r->is_closing || consensus_role(r->consensus) != CONSENSUS_LEADER)
        return;
    replicator_submit_take(r, r->config->node_id, &entry, 1);
    replicator_ask_turn(r);
}

void replicator_change(struct replicator *r, enum consensus_event_type type, uint64_t member,
                       enum membership_role role)
{
    const struct consensus_event event = {
        .type = type, .now_ms = r->io.now_ms(r->io.arg), .member = member, .role = role};
    if (r->is_failed)
        return;
    /* Append the batched entries now; a leadership transfer would refuse them. */
    r->group.due_ms = 0;
    replicator_group_turn(r);
    (void)replicator_step(r, &event);
    replicator_ask_turn(r);
}

const struct membership *replicator_membership(const struct replicator *r)
{
    return consensus_membership(r->consensus);
}

bool replicator_is_caught_up(const struct replicator *r, uint64_t member)
{
    return consensus_is_caught_up(r->consensus, member);
}

const struct commit_news *replicator_news(const struct replicator *r)
{
    return &r->run.news;
}

uint64_t replicator_durable(const struct replicator *r)
{
    return consensus_durable(r->consensus);
}

void replicator_close(struct replicator *r)
{
    if (!r->is_closing)
        r->close_by_ms = r->io.now_ms(r->io.arg) + CLOSING_MS;
    r->is_closing = true;
    r->submit_by_ms = 0;
    atomic_cell_set(&r->shared->is_ready, false);
    if (!r->is_failed && (consensus_leader(r->consensus) == 0 || r->progress.is_stuck))
        give_up_own(r);
    replicator_peer_refuse_reads(r, ERR_CLOSED);
    settle(r);
}

/* ---- Bootstrap and shutdown -------------------------------------------------------------- */

int replicator_found(struct replicator *r)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    if (r->is_failed || consensus_last(r->consensus) > 0)
        return r->is_failed ? ERR_CLOSED : ERR_EXISTS;
    const int rc = replicator_boot_found(r, &why);
    if (rc < 0)
        replicator_fail(r, rc, why.data);
    return rc;
}

void replicator_exclude(struct replicator *r, bool is_lost)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    const uint64_t mark = is_lost ? RAFTDB_LOST : RAFTDB_REMOVED;
    if (r->is_failed)
        return;
    (void)raftdb_mark_diverged(r->raftdb, mark);
    const int rc = raftdb_error_of_mark(mark, &why);
    replicator_fail(r, rc, why.data);
}

void replicator_bootstrap_restored(struct replicator *r, Store__Checkpoint *about,
                                   struct statedb_disk *base)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    const bool is_blank = !r->is_failed && !r->is_closing && r->install.stage == INSTALL_NONE &&
                          consensus_last(r->consensus) == 0 &&
                          !statedb_flush_is_busy(r->statedb);
    const int rc = is_blank ? replicator_boot_behind(r, about, base, &why) : 0;
    if (!is_blank)
        r->io.retire(base, r->io.arg);
    else if (rc < 0)
        replicator_fail(r, rc, why.data);
    else
        r->io.applied(r->run.applied, r->io.arg);
    checkpoint_free(about);
}

/* ---- Lifecycle --------------------------------------------------------------------------- */

static void free_replicator(struct replicator **r)
{
    replicator_free(*r);
}

int replicator_new(const struct replica_config *config, const struct replicator_io *io,
                   uint64_t boot_id, struct raftdb *raftdb, struct statedb *statedb,
                   struct replicator_shared *shared, struct replicator **ret_replicator,
                   struct strbuf *why)
{
    CLEANUP(free_replicator) struct replicator *r = mem_zeroed(1, sizeof(*r));
    r->config = config;
    r->io = *io;
    r->boot_id = boot_id;
    r->history.first_stamp = (boot_id >> 1) + io->now_ms(io->arg);
    r->pinned_index = config->is_log_retained ? 0 : UINT64_MAX;
    r->raftdb = raftdb;
    r->statedb = statedb;
    r->shared = shared;
    r->own.node = config->node_id;
    /* Random start, so that answers to an earlier incarnation do not match. */
    r->reads.round = boot_id >> 1;
    r->run.raftdb = raftdb;
    r->run.statedb = statedb;
    r->run.own = &r->own;
    r->run.is_witness = config->is_witness;
    int rc = replicator_boot(r, why);
    if (rc == 0)
        rc = replicator_repair_start(r, why);
    if (rc < 0)
        return rc;
    r->leader_seen_ms = io->now_ms(io->arg);
    (void)io->check_space(io->arg); /* the status needs it before the first proposal */
    replicator_time_open(r);
    r->is_open = true;
    *ret_replicator = STEAL(r);
    return 0;
}

void replicator_free(struct replicator *r)
{
    if (!r)
        return;
    if (r->unwritten.request)
        log_writer_request_free(r->unwritten.request);
    replicator_group_done(r);
    consensus_free(r->consensus);
    statedb_disk_close(r->install.base);
    checkpoint_free(r->install.about);
    commit_batch_done(&r->run);
    generations_done(&r->history.generations);
    strbuf_done(&r->pair.held);
    strbuf_done(&r->wire);
    arena_done(&r->arena);
    free(r);
}
