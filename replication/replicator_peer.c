/* SPDX-License-Identifier: Apache-2.0 */
#include <inttypes.h>

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "replication/log/raftdb.h"
#include "replication/raft/raft_rpc.h"
#include "replication/replicator_core.h"

enum {
    PEER_TIMEOUT_MS = 500,  /* retry timeout of ReadIndex and term requests */
    PEER_POSITION_MS = 500, /* the longest time without a message to a member */
};

void replicator_peer_send_wire(struct replicator *r, uint64_t to, struct strbuf *wire)
{
    const struct consensus *core = r->consensus;
    const size_t size = wire->size;
    struct positions_member *member =
        positions_member(&r->positions, to, consensus_membership(core));
    const struct positions_report position = {
        .start = r->positions.start,
        .now = {.term = consensus_term(core),
                .index = MIN(r->run.applied, consensus_durable(core))},
        .yours = member ? member->highest : (struct positions_mark){0},
        .acknowledged = MIN(consensus_match(core, to), consensus_commit(core)),
        .offers_vote = r->pair.is_offering,
        .history = replicator_history_report(r, member ? &member->history : NULL)};
    if (member)
        member->sent_ms = r->io.now_ms(r->io.arg);
    raft_rpc_add_position(&position, wire);
    if (!replicator_pair_is_excluded(r, to))
        r->io.send(to, strbuf_span(wire), r->io.arg);
    wire->size = size;
}

/* Sends r->wire, which has this message or one of another kind. */
static void peer_send_formatted(struct replicator *r, uint64_t to,
                                const struct consensus_message *m)
{
    if (m->entry_count == 0 ||
        !replicator_pair_hold(r, to, m->prev_log_index + m->entry_count, strbuf_span(&r->wire)))
        replicator_peer_send_wire(r, to, &r->wire);
}

static void peer_send(struct replicator *r, uint64_t to, const struct raft_rpc *m)
{
    strbuf_clear(&r->wire);
    raft_rpc_format(m, &r->wire);
    peer_send_formatted(r, to, &m->consensus);
}

static void peer_send_position(struct replicator *r, uint64_t to)
{
    peer_send(r, to, &(struct raft_rpc){.kind = RAFT_RPC_POSITION, .group = r->config->group});
}

static void peer_answer_position(struct replicator *r, uint64_t to)
{
    const struct positions_member *member =
        positions_member(&r->positions, to, consensus_membership(r->consensus));
    if (member && r->io.now_ms(r->io.arg) - member->sent_ms >= PEER_POSITION_MS / 2)
        peer_send_position(r, to);
}

/* Followers send each other nothing else, but one of them may be the next leader. */
static void peer_spread_position(struct replicator *r)
{
    const uint64_t now_ms = r->io.now_ms(r->io.arg);
    if (now_ms - r->spread_ms < PEER_POSITION_MS / 2)
        return;
    const struct membership members = *consensus_membership(r->consensus);
    r->spread_ms = now_ms;
    for (const struct membership_member *m = members.members;
         m < members.members + members.count; m++)
        if (m->id != r->config->node_id &&
            now_ms - positions_member(&r->positions, m->id, &members)->sent_ms >=
                PEER_POSITION_MS / 2)
            peer_send_position(r, m->id);
}

/* Whether two AppendEntries messages have the same encoding, so that it can be reused. */
static bool peer_is_same(const struct consensus_message *a, const struct consensus_message *b)
{
    return a->type == CONSENSUS_APPEND && b->type == CONSENSUS_APPEND && a->term == b->term &&
           a->prev_log_index == b->prev_log_index && a->entry_count == b->entry_count &&
           a->leader_commit == b->leader_commit && a->is_deferrable == b->is_deferrable &&
           a->may_compress == b->may_compress;
}

void replicator_peer_send(struct replicator *r, const struct consensus_update *u)
{
    const struct consensus_message *former = NULL;
    for (size_t i = 0; i < u->message_count; i++) {
        const struct consensus_message *m = &u->messages[i];
        if (former && peer_is_same(former, m)) {
            peer_send_formatted(r, m->to, m);
            continue;
        }
        const struct raft_rpc message = {
            .kind = RAFT_RPC_CONSENSUS, .group = r->config->group, .consensus = *m};
        peer_send(r, m->to, &message);
        former = m;
    }
}

/* ---- Reads ------------------------------------------------------------------------------ */

static void peer_answer_read(struct replicator *r, struct read_index_read *read, int rc)
{
    read->rc = rc;
    r->io.answer_read(read, r->io.arg);
}

void replicator_peer_refuse_reads(struct replicator *r, int rc)
{
    struct read_index_read *read;
    while ((read = read_index_drop(&r->reads)) != NULL)
        peer_answer_read(r, read, rc);
}

void replicator_peer_read(struct replicator *r, struct read_index_read *read)
{
    if (r->is_closing || r->is_failed) {
        peer_answer_read(r, read, ERR_CLOSED);
        return;
    }
    const int rc = read_index_add(&r->reads, read);
    if (rc < 0)
        peer_answer_read(r, read, rc);
    else
        replicator_ask_turn(r);
}

/* A majority has confirmed the term: sends the read index to the requesters (Raft dissertation,
 * 6.4). */
static void peer_send_index(struct replicator *r)
{
    for (size_t i = 0; i < r->reads.asking_count; i++) {
        const struct read_index_requester *requester = &r->reads.asking[i];
        const struct raft_rpc answer = {.kind = RAFT_RPC_READ_ANSWER,
                                        .group = r->config->group,
                                        .round = requester->round,
                                        .index = r->reads.index};
        if (requester->node == r->config->node_id)
            read_index_answered(&r->reads, requester->round, r->reads.index);
        else
            peer_send(r, requester->node, &answer);
    }
    read_index_end(&r->reads);
}

static void peer_agreed(struct replicator *r, uint64_t node, uint64_t round, uint64_t term)
{
    if (consensus_role(r->consensus) == CONSENSUS_LEADER &&
        read_index_agreed(&r->reads, node, round, term, consensus_membership(r->consensus),
                          r->config->node_id))
        peer_send_index(r);
}

static void peer_ask_terms(struct replicator *r)
{
    const struct membership members = *consensus_membership(r->consensus);
    const struct raft_rpc ask = {.kind = RAFT_RPC_TERM_ASK,
                                 .group = r->config->group,
                                 .term = consensus_term(r->consensus),
                                 .round = r->reads.term_round};
    r->asked_ms = r->io.now_ms(r->io.arg);
    for (size_t i = 0; i < members.count; i++)
        if (members.members[i].id != r->config->node_id &&
            members.members[i].role == MEMBERSHIP_VOTER)
            peer_send(r, members.members[i].id, &ask);
    peer_agreed(r, r->config->node_id, ask.round, ask.term); /* a sole voter is a majority */
}

static void peer_ask_index(struct replicator *r, uint64_t leader)
{
    const struct raft_rpc ask = {
        .kind = RAFT_RPC_READ_ASK, .group = r->config->group, .round = r->reads.round};
    r->asked_ms = r->io.now_ms(r->io.arg);
    if (leader == r->config->node_id)
        (void)read_index_asked(&r->reads, leader, ask.round);
    else
        peer_send(r, leader, &ask);
}

static uint64_t peer_timeout_ms(const struct replicator *r)
{
    return PEER_TIMEOUT_MS + 3 * r->time.round_trip_ms;
}

/* Retries after a timeout, because a message may be lost, and after a leader change, because
 * the new leader has none of the requests. */
static void peer_ask_again(struct replicator *r, uint64_t leader, bool is_settled)
{
    if (leader == r->asked_leader && r->io.now_ms(r->io.arg) - r->asked_ms < peer_timeout_ms(r))
        return;
    r->asked_leader = leader;
    read_index_again(&r->reads);
    if (is_settled && r->reads.asking_count > 0)
        peer_ask_terms(r);
}

void replicator_peer_turn(struct replicator *r)
{
    const uint64_t leader = consensus_leader(r->consensus);
    const bool is_settled = consensus_is_settled(r->consensus);
    if (!r->is_failed)
        peer_spread_position(r);
    peer_ask_again(r, leader, is_settled);
    if (leader && read_index_ask(&r->reads))
        peer_ask_index(r, leader);
    if (is_settled && read_index_begin(&r->reads, consensus_term(r->consensus),
                                       consensus_commit(r->consensus)))
        peer_ask_terms(r);
    struct read_index_read *read;
    while ((read = read_index_pop(&r->reads, r->run.applied)) != NULL)
        peer_answer_read(r, read, 0);
}

uint64_t replicator_peer_wake_ms(const struct replicator *r)
{
    const bool is_waiting = (r->reads.is_asked && r->reads.first) ||
                            (r->reads.asking_count > 0 && consensus_is_settled(r->consensus));
    return is_waiting ? r->asked_ms + peer_timeout_ms(r) : UINT64_MAX;
}

/* ---- Incoming messages ------------------------------------------------------------------- */

/* Once a committed entry has a generation, every member runs a release that sends reports. An
 * only voter that has that entry applies it without this node. */
static bool peer_lacks_committed(const struct replicator *r,
                                 const struct history_report *theirs)
{
    if (theirs->verdict == HISTORY_LAGS)
        return true;
    return !theirs->commit_generation &&
           (!theirs->stamp || theirs->role == HISTORY_ONLY_VOTER) &&
           generations_at(&r->history.generations, r->run.applied);
}

static void peer_consensus(struct replicator *r, uint64_t from, struct consensus_message *m,
                           const struct history_report *theirs)
{
    /* Raft paper, 5.4: a leader has every committed entry, unless its voters were set back. */
    if ((m->type == CONSENSUS_APPEND || m->type == CONSENSUS_INSTALL) &&
        m->term >= consensus_term(r->consensus) && peer_lacks_committed(r, theirs))
        return;
    if ((!theirs->commit_generation || r->history.generations.count == 0) &&
        replicator_pair_is_conflict(r, m)) {
        replicator_fail(r, ERR_CORRUPT,
                        "this node and its partner have diverged: the partner has run alone on "
                        "an old copy of its data_dir; save this node's data_dir before you "
                        "start it again");
        return;
    }
    /* The leader sends them again, as after a lost message. During a repair it may need this
     * node for its quorum. */
    if (m->type == CONSENSUS_APPEND && m->entry_count > 0 && !replicator_repair_is_halted(r) &&
        consensus_commit(r->consensus) > r->run.applied + r->config->unapplied_max)
        return;
    m->from = from;
    m->to = r->config->node_id;
    const struct consensus_event event = {
        .type = CONSENSUS_RECEIVED, .now_ms = r->io.now_ms(r->io.arg), .message = m};
    (void)replicator_step(r, &event); /* an invalid message is dropped */
}

static void peer_fail_set_back(struct replicator *r, const struct positions_report *position)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    strbuf_printf(&why,
                  "the log was set back: this node started with term %" PRIu64
                  " and entry %" PRIu64 ", but another has seen it at term %" PRIu64
                  " and entry %" PRIu64,
                  r->positions.start.term, r->positions.start.index, position->yours.term,
                  MAX(position->yours.index, position->acknowledged));
    raftdb_note_lost(r->raftdb);
    replicator_fail(r, ERR_CORRUPT, why.data);
}

/* Returns whether the message may pass. If not, the sender may need this node's position. */
static bool peer_compare_positions(struct replicator *r, uint64_t from,
                                   const struct raft_rpc *m)
{
    const struct positions_report *position = &m->position;
    struct positions_member *member =
        positions_member(&r->positions, from, consensus_membership(r->consensus));
    if (!position->start.boot_id)
        return !member || member->history.diverged_ms == 0;
    const bool is_first =
        member && member->history.boot_id != position->start.boot_id && position->history.stamp;
    enum history_verdict verdict = HISTORY_AGREES;
    if (member && position->history.stamp) {
        enum history_verdict own = HISTORY_NONE, theirs = HISTORY_NONE;
        verdict = replicator_history_received(r, member, position, &own, &theirs);
        if (verdict != HISTORY_DIVERGED)
            replicator_pair_compared(r, member->id, own, theirs);
    } else if (positions_is_behind(&r->positions, position, consensus_term(r->consensus),
                                   consensus_last(r->consensus))) {
        verdict = HISTORY_SET_BACK;
    } else if (member && r->history.generations.count == 0) {
        replicator_pair_compared(r, member->id, HISTORY_AGREES, HISTORY_NONE);
    }
    if (verdict == HISTORY_SET_BACK) {
        peer_fail_set_back(r, position);
        return false;
    }
    if (!member || ((verdict == HISTORY_AGREES || verdict == HISTORY_LAGS) &&
                    positions_take(&r->positions, member, position)))
        return true;
    /* Two nodes that refuse each other must not answer each other's answers. */
    const bool is_urgent = m->kind != RAFT_RPC_POSITION || is_first;
    if (r->io.now_ms(r->io.arg) - member->sent_ms >= (is_urgent ? 1 : PEER_POSITION_MS / 4))
        peer_send_position(r, from);
    replicator_ask_turn(r);
    return false;
}

void replicator_peer_received(struct replicator *r, uint64_t from, struct span message)
{
    struct raft_rpc m;
    arena_reset(&r->arena);
    if (r->is_failed || raft_rpc_parse(message, &r->arena, &m) < 0 ||
        m.group != r->config->group || replicator_pair_is_excluded(r, from))
        return;
    if (!peer_compare_positions(r, from, &m))
        return;
    switch (m.kind) {
    case RAFT_RPC_POSITION:
        /* It may be waiting for this node, whose log is too short to name it. */
        if (m.position.history.role == HISTORY_ONLY_VOTER &&
            !membership_find(consensus_membership(r->consensus), from))
            peer_answer_position(r, from);
        break;
    case RAFT_RPC_CONSENSUS:
        peer_consensus(r, from, &m.consensus, &m.position.history);
        break;
    case RAFT_RPC_PROPOSE:
        replicator_submit_take(r, from, m.entries, m.entry_count);
        break;
    case RAFT_RPC_READ_ASK:
        (void)read_index_asked(&r->reads, from, m.round);
        break;
    case RAFT_RPC_READ_ANSWER:
        if (from == consensus_leader(r->consensus)) /* ignore a former leader */
            read_index_answered(&r->reads, m.round, m.index);
        break;
    case RAFT_RPC_TERM_ASK: {
        const struct raft_rpc answer = {.kind = RAFT_RPC_TERM_ANSWER,
                                        .group = r->config->group,
                                        .term = consensus_term(r->consensus),
                                        .round = m.round};
        peer_send(r, from, &answer);
        break;
    }
    case RAFT_RPC_CLOCK:
        replicator_time_received(r, from, &m.clock);
        break;
    case RAFT_RPC_TERM_ANSWER:
        peer_agreed(r, from, m.round, m.term);
        break;
    }
    if (m.position.offers_vote)
        replicator_pair_offered(r, from, m.position.start.boot_id);
    replicator_ask_turn(r);
}
