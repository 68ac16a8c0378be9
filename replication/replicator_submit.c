/* SPDX-License-Identifier: Apache-2.0 */
#include "base/util/backoff.h"
#include "base/util/err.h"
#include "replication/raft/command.h"
#include "replication/raft/level.h"
#include "replication/raft/raft_rpc.h"
#include "replication/read/read.h"
#include "replication/read/read_node.h"
#include "replication/replicator_core.h"
#include "replication/state/statedb.h"

enum {
    SUBMIT_RUN_MAX = 1024,       /* entries per batch */
    SUBMIT_LEADERLESS_MS = 2000, /* long enough to hide a typical election */
    SUBMIT_UP_MS = 500,          /* interval between NodeUp proposals */
    SUBMIT_TIMEOUT_MS = 500,     /* initial resend timeout; it doubles each time */
    SUBMIT_TIMEOUT_MAX_MS = 8000,
};

/* ---- Accepting proposals on the leader --------------------------------------------------- */

/* A leader accepts proposals once it has applied the first entry of its term, because it then
 * knows the last timestamp in the log. A witness accepts none: it is leader only until a
 * full node has caught up. */
bool replicator_submit_can_take(const struct replicator *r)
{
    const uint64_t own = consensus_own_index(r->consensus);
    return own > 0 && r->run.applied >= own && !r->config->is_witness;
}

/* Whether to append the entry now. A node may submit only its own proposals, and entries
 * without a proposer such as NodeUp. */
static bool submit_accepts(struct replicator *r, uint64_t from, struct span entry)
{
    struct command_header header;
    return entry.size <= COMMAND_HEADER_SIZE + COMMAND_SIZE_MAX &&
           command_parse_header(entry, &header) >= 0 &&
           (header.proposer_node == 0 || header.proposer_node == from) &&
           proposal_dedupe_take(&r->filter, consensus_term(r->consensus), &header);
}

/* A leader with a full disk would refuse every node's writes, so it transfers leadership.
 * Returns whether the disk is full. */
static bool submit_hand_over(struct replicator *r)
{
    const struct consensus_event event = {.type = CONSENSUS_TRANSFER,
                                          .now_ms = r->io.now_ms(r->io.arg)};
    if (r->io.check_space(r->io.arg) >= 0)
        return false;
    (void)replicator_step(r, &event);
    return true;
}

void replicator_submit_take(struct replicator *r, uint64_t from, const struct span *entries,
                            size_t count)
{
    if (!replicator_submit_can_take(r) || count == 0 ||
        (from != r->config->node_id && submit_hand_over(r)))
        return; /* the proposer resends them */
    for (size_t i = 0; i < count; i++)
        if (submit_accepts(r, from, entries[i]))
            replicator_group_add(r, entries[i]);
}

/* ---- This node's proposals --------------------------------------------------------------- */

static void submit_send(struct replicator *r, uint64_t leader, const struct span *entries,
                        size_t count)
{
    if (leader == r->config->node_id) {
        replicator_submit_take(r, leader, entries, count);
        return;
    }
    const struct raft_rpc m = {.kind = RAFT_RPC_PROPOSE,
                               .group = r->config->group,
                               .entries = entries,
                               .entry_count = count};
    strbuf_clear(&r->wire);
    raft_rpc_format(&m, &r->wire);
    r->io.send(leader, strbuf_span(&r->wire), r->io.arg);
}

/* This node's next epoch is known once all committed entries are applied. */
static bool submit_can_go_up(const struct replicator *r)
{
    return r->run.applied >= consensus_commit(r->consensus);
}

/* Whether this program supports the cluster's command level. If not, the store fails: an older
 * version must not rejoin. */
static bool submit_supports_level(struct replicator *r)
{
    uint32_t level = 0;
    const int rc = read_node_level(statedb_view(r->statedb), &level);
    if (rc < 0)
        replicator_fail_state(r, rc, "cannot read the nodes from the state database");
    else if (level > COMMAND_LEVEL)
        replicator_fail(r, ERR_FOREIGN, "all nodes have run a newer version of presenced");
    return rc >= 0 && !r->is_failed;
}

/* The level to announce. A deferred upgrade holds the floor, never less, and a new member takes
 * the cluster's level. A node's own row cannot be outdated, because NodeUp names its epoch. */
static uint32_t submit_level(const struct replicator *r, const Store__NodeRow *row)
{
    uint32_t level = 0;
    if (!r->config->defers_upgrade || !row)
        return COMMAND_LEVEL;
    if (row->epoch > 0)
        level = row->level;
    else if (read_node_level(statedb_view(r->statedb), &level) < 0 || level == 0)
        return COMMAND_LEVEL;
    return level > LEVEL_FLOOR ? COMMAND_LEVEL : LEVEL_FLOOR;
}

/* Each incarnation first proposes NodeUp with the next epoch. From then on, proposals of
 * earlier incarnations that are not in the log yet are refused. */
static void submit_up(struct replicator *r, uint64_t leader, uint64_t now_ms)
{
    READ_OWNED Store__NodeRow *row = NULL;
    struct proposal up = {.rc = 0};
    if (!submit_can_go_up(r) || (r->up_asked_ms && now_ms - r->up_asked_ms < SUBMIT_UP_MS) ||
        !submit_supports_level(r))
        return;
    const int rc = read_node(statedb_view(r->statedb), r->config->node_id, &row);
    if (rc < 0) {
        replicator_fail_state(r, rc, "cannot read this node's row from the state database");
        return;
    }
    r->up_asked_ms = now_ms;
    if (!row && r->config->defers_upgrade && leader != r->config->node_id)
        return; /* its state does not have the cluster's level yet */
    proposal_fill_node_up(&up, r->config->node_id, r->config->node_name,
                          (row ? row->epoch : 0) + 1, r->boot_id, submit_level(r, row));
    const struct span entry = strbuf_span(&up.command);
    submit_send(r, leader, &entry, 1);
    proposal_release(&up);
}

void replicator_submit_look_up(struct replicator *r)
{
    READ_OWNED Store__NodeRow *row = NULL;
    if (r->is_up || read_node(statedb_view(r->statedb), r->config->node_id, &row) != 1)
        return;
    if (row->boot_id == r->boot_id) {
        r->is_up = true;
        r->own.epoch = row->epoch;
        r->io.changed(r->io.arg);
    }
}

/* A follower's commit takes two round trips. */
static uint32_t submit_first_timeout_ms(const struct replicator *r)
{
    return SUBMIT_TIMEOUT_MS + 3 * (uint32_t)r->time.round_trip_ms;
}

static uint64_t submit_leaderless_ms(const struct replicator *r)
{
    return SUBMIT_LEADERLESS_MS + ROUND_TRIP_PER_ELECTION * r->time.round_trip_ms;
}

void replicator_submit_moved(struct replicator *r)
{
    r->moved_ms = r->io.now_ms(r->io.arg);
    r->progress.answer_wait_ms = 0;
    r->timeout_ms = submit_first_timeout_ms(r);
}

/* Resends all proposals in flight in three cases: the leader has changed and may lack them; the
 * leader has committed the first entry of its term, before which it drops proposals; or the
 * timeout has expired, because a message may be lost. */
static void submit_again(struct replicator *r, uint64_t leader, uint64_t now_ms)
{
    const uint64_t term = consensus_term(r->consensus);
    const bool is_taken = statedb_get_applied(r->statedb)->term == term;
    const bool is_new =
        leader != r->sent_leader || term != r->sent_term || is_taken != r->is_sent_taken;
    if (is_new)
        r->timeout_ms = submit_first_timeout_ms(r);
    else if (r->own.in_flight.head && now_ms - r->moved_ms >= r->timeout_ms)
        r->timeout_ms = backoff_next(r->timeout_ms, SUBMIT_TIMEOUT_MS, SUBMIT_TIMEOUT_MAX_MS);
    else
        return;
    r->sent_leader = leader;
    r->sent_term = term;
    r->is_sent_taken = is_taken;
    r->moved_ms = now_ms;
    proposer_resend(&r->own);
}

/* Refuses the waiting proposals for which the disk has no space. */
static void submit_check_space(struct replicator *r)
{
    const int rc = r->io.check_space(r->io.arg);
    struct proposal_queue refused = {0};
    for (uint64_t left = rc == 0 ? 0 : r->own.waiting.count; left > 0; left--) {
        struct proposal *p = proposal_queue_pop(&r->own.waiting);
        proposal_queue_push(rc < 0 || p->is_user_data ? &refused : &r->own.waiting, p);
    }
    replicator_answer_all(r, &refused, rc < 0 ? rc : ERR_NO_SPACE);
}

/* Below the floor, refuses the waiting proposals that do not concern the cluster itself. They
 * were made for rules that are not in force yet. */
static void submit_check_floor(struct replicator *r)
{
    struct proposal_queue refused = {0};

    r->has_floor = r->has_floor || read_node_has_level(statedb_view(r->statedb), LEVEL_FLOOR);
    for (uint64_t left = r->has_floor ? 0 : r->own.waiting.count; left > 0; left--) {
        struct proposal *p = proposal_queue_pop(&r->own.waiting);
        proposal_queue_push(replicator_concerns_cluster(r, p) ? &r->own.waiting : &refused, p);
    }
    replicator_answer_all(r, &refused, ERR_NOT_LEADER);
}

void replicator_submit_turn(struct replicator *r)
{
    const uint64_t now_ms = r->io.now_ms(r->io.arg);
    const uint64_t leader = consensus_leader(r->consensus);
    if (leader == 0) {
        if (now_ms - r->leader_seen_ms >= submit_leaderless_ms(r)) {
            replicator_answer_all(r, &r->own.waiting, ERR_NOT_LEADER);
            replicator_peer_refuse_reads(r, ERR_NOT_LEADER);
        }
        return;
    }
    r->leader_seen_ms = now_ms;
    if (r->progress.is_stuck) {
        replicator_answer_all(r, &r->own.waiting, ERR_NOT_LEADER);
        replicator_peer_refuse_reads(r, ERR_NOT_LEADER);
    }
    if (leader == r->config->node_id && !replicator_submit_can_take(r))
        return;
    if (!r->is_up) {
        submit_up(r, leader, now_ms);
        return;
    }
    submit_again(r, leader, now_ms);
    if (r->own.waiting.head && now_ms >= r->submit_by_ms) {
        submit_check_space(r);
        submit_check_floor(r);
        if (!r->own.in_flight.head)
            r->moved_ms = now_ms;
        proposer_number(&r->own);
    }
    struct span run[SUBMIT_RUN_MAX];
    size_t count = 0;
    while (!r->is_failed && (count = proposer_next_run(&r->own, RAFT_RPC_PROPOSE_SIZE_MAX, run,
                                                       SUBMIT_RUN_MAX)) > 0)
        submit_send(r, leader, run, count);
}

uint64_t replicator_submit_wake_ms(const struct replicator *r)
{
    const uint64_t leader = consensus_leader(r->consensus);
    if (leader == 0)
        return r->own.waiting.head || r->reads.first
                   ? r->leader_seen_ms + submit_leaderless_ms(r)
                   : UINT64_MAX;
    if (leader == r->config->node_id && !replicator_submit_can_take(r))
        return UINT64_MAX; /* until the next apply */
    if (!r->is_up)
        return submit_can_go_up(r) ? r->up_asked_ms + SUBMIT_UP_MS : UINT64_MAX;
    const uint64_t resend_ms = r->own.in_flight.head ? r->moved_ms + r->timeout_ms : UINT64_MAX;
    const bool is_waiting = r->own.waiting.head && r->submit_by_ms;
    return is_waiting && r->submit_by_ms < resend_ms ? r->submit_by_ms : resend_ms;
}
