/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the trusted time (trusted_time.h): exchanges clock readings with the other members, and
 * on the leader stamps the entries and records changes of the time and the running time
 * (running_time.h) in the log. */
#include "base/util/cleanup.h"
#include "replication/raft/command.h"
#include "replication/raft/level_past.h"
#include "replication/raft/raft_rpc.h"
#include "replication/read/read_node.h"
#include "replication/read/read_time.h"
#include "replication/replica_time.h"
#include "replication/replicator_core.h"
#include "replication/state/statedb.h"

enum {
    TIME_UPDATE_MS = 500,
    TIME_ASK_MS = 5000,
    TIME_ASK_SOON_MS = 1000,      /* without a majority */
    TIME_ASK_NOW_MS = 100,        /* while the leader waits */
    TIME_WAIT_MS = 10000,         /* for the clocks of a quorum */
    TIME_WAIT_MIXED_MS = 1000,    /* nodes of command level 2 never answer */
    TIME_TRANSFER_MS = 5000,      /* between attempts */
    TIME_ROUND_TRIP_US = 2000000, /* a slower answer says too little */
};
/* Keeps sums of times from overflowing. */
static constexpr uint64_t TIME_MAX_US = UINT64_C(1) << 60;

static struct trusted_time_facts time_facts(const struct replicator *r)
{
    const struct membership *all = consensus_membership(r->consensus);
    const struct membership_member *self = membership_find(all, r->config->node_id);
    const int64_t steady_us = (int64_t)r->io.steady_us(r->io.arg);
    return (struct trusted_time_facts){
        .steady_us = steady_us,
        .clock_us = (int64_t)r->io.now_us(r->io.arg),
        .log_us = (int64_t)MIN(r->run.stamp_us, TIME_MAX_US),
        .doubt_us = (int64_t)MIN(r->time.doubt_us, TIME_MAX_US),
        .is_recorded = r->time.is_recorded,
        .is_only_voter = r->time.running.record.stamp_us && self &&
                         self->role == MEMBERSHIP_VOTER && membership_voter_count(all) == 1,
        .earliest_us = steady_us + r->time.running.earliest_offset_us,
        .members = all};
}

static uint64_t time_now_us(const struct replicator *r)
{
    return r->io.steady_us ? r->io.steady_us(r->io.arg) + (uint64_t)r->time.trusted.offset_us
                           : r->io.now_us(r->io.arg);
}

static void time_read_row(struct replicator *r)
{
    READ_OWNED Store__TimeRow *row = NULL;
    if (!r->run.has_new_time || read_time(statedb_view(r->statedb), &row) < 0)
        return;
    r->run.has_new_time = false;
    r->time.is_recorded = row != NULL;
    r->time.doubt_us = row ? row->doubt_us : 0;
    if (!row)
        return;
    const struct running_time_record record = {
        .running_us = (int64_t)MIN(row->running_us, TIME_MAX_US),
        .stamp_us = (int64_t)MIN(row->recorded_us, TIME_MAX_US),
        .jumps_us = (int64_t)MIN(read_time_jumps_us(row), TIME_MAX_US)};
    running_time_read(&r->time.running, &record, (int64_t)r->io.steady_us(r->io.arg),
                      !r->time.was_up);
    r->time.is_redating = row->n_periods > 0 && row->periods[0]->is_behind;
}

/* Without the running time in its state, a node trusts an unconfirmed clock only after a short
 * gap, and once it is up: its state may be older than the log, or empty. */
static int64_t time_earliest_offset(struct replicator *r, int64_t steady_us)
{
    const struct trusted_time *t = &r->time.trusted;
    if (r->time.running.record.stamp_us || t->basis == TRUSTED_TIME_CONFIRMED ||
        (t->basis == TRUSTED_TIME_RESUMED && r->is_up))
        return running_time_earliest(&r->time.running, steady_us, t->offset_us);
    const int64_t floor_us = MAX(t->floor_us, TRUSTED_TIME_MIN_US - steady_us);
    return MIN(floor_us, t->offset_us);
}

static void time_update(struct replicator *r)
{
    struct trusted_time *t = &r->time.trusted;
    time_read_row(r);
    const struct trusted_time_facts facts = time_facts(r);
    trusted_time_update(t, &facts);
    r->time.is_decided |= t->has_heard && facts.log_us > 0;
    const struct replica_time time = {.offset_us = t->offset_us,
                                      .earliest_offset_us =
                                          time_earliest_offset(r, facts.steady_us),
                                      .log_us = r->run.stamp_us,
                                      .basis = t->basis,
                                      .has_majority = t->has_majority};
    if (r->io.timed)
        r->io.timed(&time, r->io.arg);
}

void replicator_time_open(struct replicator *r)
{
    if (r->io.steady_us)
        time_update(r);
}

/* ---- Comparing clocks -------------------------------------------------------------------- */

static void time_send(struct replicator *r, uint64_t to, uint64_t echo_us, bool is_asking)
{
    const struct raft_rpc m = {.kind = RAFT_RPC_CLOCK,
                               .group = r->config->group,
                               .clock = {.ask_us = is_asking ? r->io.steady_us(r->io.arg) : 0,
                                         .echo_us = echo_us,
                                         .clock_us = r->io.now_us(r->io.arg),
                                         .time_us = time_now_us(r),
                                         .decision = r->time.trusted.decision,
                                         .basis = r->time.trusted.basis,
                                         .is_witness = r->config->is_witness}};
    strbuf_clear(&r->wire);
    raft_rpc_format(&m, &r->wire);
    r->io.send(to, strbuf_span(&r->wire), r->io.arg);
}

static void time_ask_all(struct replicator *r, uint64_t now_ms)
{
    const struct membership *all = consensus_membership(r->consensus);
    for (size_t i = 0; i < all->count; i++)
        if (all->members[i].id != r->config->node_id)
            time_send(r, all->members[i].id, 0, true);
    r->time.ask_ms = now_ms + (replicator_time_is_awaited(r)  ? TIME_ASK_NOW_MS
                               : r->time.trusted.has_majority ? TIME_ASK_MS
                                                              : TIME_ASK_SOON_MS);
}

static void time_note_round_trip(struct replicator *r, uint64_t from, bool is_witness,
                                 uint64_t sample_us)
{
    const struct membership *all = consensus_membership(r->consensus);
    struct replicator_time *t = &r->time;
    round_trip_add(&t->round_trips, all, from, is_witness, sample_us / 1000);
    t->round_trip_ms = round_trip_longest_ms(&t->round_trips, all, true);
    atomic_cell_set(&r->shared->round_trip_ms,
                    round_trip_longest_ms(&t->round_trips, all, false));
    atomic_cell_set(&r->shared->election_extra_ms, ROUND_TRIP_PER_ELECTION * t->round_trip_ms);
    consensus_set_round_trip(r->consensus, (unsigned)t->round_trip_ms);
}

/* A question, an answer that asks back, and its answer give both nodes a sample. */
void replicator_time_received(struct replicator *r, uint64_t from,
                              const struct raft_rpc_clock *m)
{
    if (!r->io.steady_us || m->clock_us > TIME_MAX_US || m->time_us > TIME_MAX_US ||
        m->basis > TRUSTED_TIME_CONFIRMED)
        return;
    const uint64_t steady_us = r->io.steady_us(r->io.arg);
    if (m->ask_us)
        time_send(r, from, m->ask_us, m->echo_us == 0);
    if (m->echo_us == 0 || m->echo_us > steady_us ||
        steady_us - m->echo_us > TIME_ROUND_TRIP_US)
        return;
    time_note_round_trip(r, from, m->is_witness, steady_us - m->echo_us);
    trusted_time_hear(&r->time.trusted,
                      &(struct trusted_time_sample){
                          .node = from,
                          .steady_us = (int64_t)(m->echo_us + (steady_us - m->echo_us) / 2),
                          .clock_us = (int64_t)m->clock_us,
                          .time_us = (int64_t)m->time_us,
                          .basis = (enum trusted_time_basis)m->basis,
                          .decision = m->decision,
                          .is_witness = m->is_witness});
    r->time.due_ms = 0;
}

void replicator_time_confirm(struct replicator *r)
{
    if (!r->io.steady_us || r->is_failed)
        return;
    r->time.is_confirming = true;
    r->time.due_ms = r->time.ask_ms = 0;
    replicator_ask_turn(r);
}

/* ---- The leader -------------------------------------------------------------------------- */

bool replicator_time_is_awaited(const struct replicator *r)
{
    return r->time.wait_ms && !r->time.is_decided;
}

static struct replicator_time_end *time_end(struct replicator *r)
{
    if (r->time.end.term != consensus_term(r->consensus))
        r->time.end = (struct replicator_time_end){.term = consensus_term(r->consensus),
                                                   .stamp_us = r->run.stamp_us,
                                                   .doubt_us = r->time.doubt_us,
                                                   .is_recorded = r->time.is_recorded};
    return &r->time.end;
}

uint64_t replicator_time_stamp(struct replicator *r)
{
    struct replicator_time_end *end = time_end(r);
    const uint64_t now_us = time_now_us(r);
    if (!end->is_held)
        end->stamp_us = MAX(end->stamp_us, now_us);
    return end->stamp_us;
}

static char *time_format(const struct replicator *r, Store__TimeSet *set, uint64_t stamp_us,
                         struct span *entry)
{
    CLEANUP(strbuf_done) struct strbuf bytes = {0};
    const struct command_header header = {.level =
                                              set->running_us ? LEVEL_RUNNING_TIME : LEVEL_TIME,
                                          .group = r->config->group,
                                          .stamp_us = stamp_us};
    (void)command_format(&bytes, &header, STORE_COMMAND(TIME_SET, time_set, set));
    char *block = consensus_block_new(bytes.size);
    memcpy(block, bytes.data, bytes.size);
    *entry = span_of(block, bytes.size);
    return block;
}

/* A TimeSet is due if the time has gone back, has become a guess or stopped being one, or has
 * not been in the log for long. With the running time, it is also due after any jump. */
char *replicator_time_record(struct replicator *r, struct span *entry,
                             struct replicator_time_end *next)
{
    const struct trusted_time *t = &r->time.trusted;
    struct replicator_time_end *end = time_end(r);
    const uint64_t now_us = time_now_us(r);
    const int64_t passed_us = (int64_t)(now_us - end->stamp_us);
    const bool is_back = passed_us < -TRUSTED_TIME_TOLERANCE_US;
    Store__TimeSet set = STORE__TIME_SET__INIT;

    /* The idle time since the last entry is part of the error. */
    set.previous_us =
        is_back && end->offset_us
            ? MAX(end->stamp_us, now_us + (uint64_t)(end->offset_us - t->offset_us))
            : end->stamp_us;
    if (!is_back)
        end->offset_us = t->offset_us;
    set.doubt_us = t->basis == TRUSTED_TIME_GUESSED     ? (uint64_t)(t->offset_us - t->floor_us)
                   : t->basis == TRUSTED_TIME_ESTIMATED ? end->doubt_us
                                                        : 0;
    const uint64_t steady_us = r->io.steady_us(r->io.arg);
    if (r->time.running.record.stamp_us ||
        read_node_has_level(statedb_view(r->statedb), LEVEL_RUNNING_TIME))
        set.running_us = (uint64_t)running_time_now_us(&r->time.running, (int64_t)steady_us);
    const bool is_running_due =
        set.running_us && (steady_us >= end->running_due_us || r->time.is_redating ||
                           !trusted_time_agree(t->offset_us, end->running_offset_us));
    r->time.is_redating = false;
    end->is_held = false;
    if (is_back && t->basis == TRUSTED_TIME_ESTIMATED)
        return NULL;
    if (end->is_recorded && !is_back && !is_running_due && passed_us < TRUSTED_TIME_RECORD_US &&
        trusted_time_agree((int64_t)set.doubt_us, (int64_t)end->doubt_us))
        return NULL;
    *next = (struct replicator_time_end){
        .term = end->term,
        .stamp_us = is_back ? now_us : MAX(now_us, end->stamp_us),
        .doubt_us = set.doubt_us,
        .offset_us = t->offset_us,
        .running_due_us = set.running_us ? steady_us + RUNNING_TIME_RECORD_US : 0,
        .running_offset_us = t->offset_us,
        .is_recorded = true};
    /* Until the entry is appended, as before the first NodeUp of a restored cluster. */
    end->is_held = end->is_recorded && set.doubt_us > end->doubt_us;
    return read_node_has_level(statedb_view(r->statedb),
                               set.running_us ? LEVEL_RUNNING_TIME : LEVEL_TIME)
               ? time_format(r, &set, next->stamp_us, entry)
               : NULL;
}

uint64_t replicator_time_hand_over(struct replicator *r)
{
    const struct trusted_time *t = &r->time.trusted;
    const uint64_t now_ms = r->io.now_ms(r->io.arg);
    if (!t->has_majority || trusted_time_agree(t->error_us, 0) || now_ms < r->time.transfer_ms)
        return 0;
    for (size_t i = 0; i < t->sample_count; i++) {
        const uint64_t node = t->samples[i].node;
        const struct membership_member *m =
            membership_find(consensus_membership(r->consensus), node);
        if (m && m->role == MEMBERSHIP_VOTER && trusted_time_may_lead(t, &t->samples[i]) &&
            consensus_match(r->consensus, node) >= consensus_commit(r->consensus)) {
            r->time.transfer_ms = now_ms + TIME_TRANSFER_MS;
            return node;
        }
    }
    return 0;
}

bool replicator_time_turn(struct replicator *r, bool is_leading)
{
    struct replicator_time *t = &r->time;
    const uint64_t now_ms = r->io.now_ms(r->io.arg);
    const uint64_t leader = consensus_leader(r->consensus);
    const bool is_new_term = is_leading && t->end.term != consensus_term(r->consensus);
    if (!r->io.steady_us || (now_ms < t->due_ms && leader == t->leader && !is_new_term &&
                             r->is_up == t->was_up && !r->run.has_new_time))
        return false;

    const struct trusted_time before = t->trusted;
    if (t->is_confirming) {
        const struct trusted_time_facts facts = time_facts(r);
        trusted_time_confirm(&t->trusted, &facts);
        running_time_confirm(&t->running);
    }
    time_update(r);
    if (!is_leading)
        t->wait_ms = 0;
    else if (!t->is_decided && !t->wait_ms && r->run.stamp_us)
        t->wait_ms =
            (t->ask_ms = now_ms) + (t->is_recorded ? TIME_WAIT_MS : TIME_WAIT_MIXED_MS);
    t->is_decided |= t->wait_ms && now_ms >= t->wait_ms;
    if (now_ms >= t->ask_ms || leader != t->leader || t->trusted.decision != before.decision ||
        !trusted_time_agree(t->trusted.error_us, before.error_us))
        time_ask_all(r, now_ms);
    t->due_ms = MIN(now_ms + TIME_UPDATE_MS, t->ask_ms);
    t->leader = leader;
    t->was_up = r->is_up;
    t->is_confirming = false;
    return is_leading && !replicator_time_is_awaited(r);
}

uint64_t replicator_time_wake_ms(const struct replicator *r)
{
    return r->io.steady_us ? r->time.due_ms : UINT64_MAX;
}
