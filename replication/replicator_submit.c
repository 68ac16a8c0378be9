/* SPDX-License-Identifier: Apache-2.0 */
#include "base/util/err.h"
#include "replication/raft/command.h"
#include "replication/raft/peermessage.h"
#include "replication/read/read.h"
#include "replication/read/read_node.h"
#include "replication/replicator_core.h"
#include "replication/state/statedb.h"

enum {
    SUBMIT_RUN_MAX = 1024,       /* entries of one run */
    SUBMIT_LEADERLESS_MS = 2000, /* an election at its median must not show as an error */
    SUBMIT_UP_MS = 500,          /* between two proposals of NodeUp */
    SUBMIT_PATIENCE_MS = 500,    /* until what nobody answers is sent again; doubles up to: */
    SUBMIT_PATIENCE_MAX_MS = 8000,
};

/* ---- Into the log ----------------------------------------------------------------------- */

/* A leader that has applied the first entry of its term knows all stamps of the log. A witness
 * leads only until a full node has what it has. */
static bool submit_can_take(const struct replicator *r)
{
    const uint64_t own = consensus_own_index(r->consensus);
    return own > 0 && r->run.applied >= own && !r->config->is_witness;
}

/* Whether the entry goes into the log now. A node speaks for itself: NodeUp is nobody's, all
 * else has its name. */
static bool submit_accepts(struct replicator *r, uint64_t from, struct span entry)
{
    struct command_header header;
    return entry.size <= COMMAND_HEADER_SIZE + COMMAND_SIZE_MAX &&
           command_parse_header(entry, &header) >= 0 &&
           (header.proposer_node == 0 || header.proposer_node == from) &&
           proposal_dedupe_take(&r->filter, consensus_term(r->consensus), &header);
}

/* A leader whose disk is full would refuse for all: it hands over to one that has room. */
static bool submit_hand_over(struct replicator *r)
{
    const struct consensus_event event = {.type = CONSENSUS_TRANSFER,
                                          .now_ms = r->io.now_ms(r->io.arg)};
    if (r->io.check_space(r->io.arg) == 0)
        return false;
    (void)replicator_step(r, &event);
    return true;
}

void replicator_submit_take(struct replicator *r, uint64_t from, const struct span *entries,
                            size_t count)
{
    if (!submit_can_take(r) || count == 0 ||
        (from != r->config->node_id && submit_hand_over(r)))
        return; /* they come again */
    for (size_t i = 0; i < count; i++)
        if (submit_accepts(r, from, entries[i]))
            replicator_group_add(r, entries[i]);
}

/* ---- The node's own --------------------------------------------------------------------- */

static void submit_send(struct replicator *r, uint64_t leader, const struct span *entries,
                        size_t count)
{
    if (leader == r->config->node_id) {
        replicator_submit_take(r, leader, entries, count);
        return;
    }
    const struct peermessage m = {.kind = PEERMESSAGE_PROPOSE,
                                  .group = r->config->group,
                                  .entries = entries,
                                  .entry_count = count};
    strbuf_clear(&r->wire);
    peermessage_format(&m, &r->wire);
    r->io.send(leader, strbuf_span(&r->wire), r->io.arg);
}

/* The next epoch is known when the state has all that is committed. */
static bool submit_can_go_up(const struct replicator *r)
{
    return r->run.applied >= consensus_commit(r->consensus);
}

/* Whether this program knows what the others write; an older one must not come back to them. */
static bool submit_is_of_today(struct replicator *r)
{
    uint32_t level = 0;
    const int rc = read_node_level(statedb_view(r->statedb), &level);
    if (rc < 0)
        replicator_fail(r, rc, "cannot read the nodes from the state database");
    else if (level > COMMAND_LEVEL)
        replicator_fail(r, ERR_FOREIGN, "all nodes have run a newer version of presenced");
    return !r->is_failed;
}

/* A process's life begins with NodeUp of the next epoch: what earlier lives proposed and never
 * got into the log is refused from then on. */
static void submit_up(struct replicator *r, uint64_t leader, uint64_t now_ms)
{
    Store__NodeRow *row = NULL;
    struct proposal up = {.rc = 0};
    if (!submit_can_go_up(r) || (r->up_asked_ms && now_ms - r->up_asked_ms < SUBMIT_UP_MS) ||
        !submit_is_of_today(r))
        return;
    const int rc = read_node(statedb_view(r->statedb), r->config->node_id, &row);
    if (rc < 0) {
        replicator_fail(r, rc, "cannot read this node's row from the state database");
        return;
    }
    r->up_asked_ms = now_ms;
    proposal_fill_node_up(&up, r->config->node_id, r->config->node_name,
                          (row ? row->epoch : 0) + 1, r->boot_id);
    if (row)
        store__node_row__free_unpacked(row, NULL);
    const struct span entry = strbuf_span(&up.command);
    submit_send(r, leader, &entry, 1);
    proposal_release(&up);
}

void replicator_submit_look_up(struct replicator *r)
{
    Store__NodeRow *row = NULL;
    if (r->is_up || read_node(statedb_view(r->statedb), r->config->node_id, &row) != 1)
        return;
    if (row->boot_id == r->boot_id) {
        r->is_up = true;
        r->own.epoch = row->epoch;
        r->io.changed(r->io.arg);
    }
    store__node_row__free_unpacked(row, NULL);
}

void replicator_submit_moved(struct replicator *r)
{
    r->moved_ms = r->io.now_ms(r->io.arg);
    r->patience_ms = SUBMIT_PATIENCE_MS;
}

/* Another leader has none of what is in flight, or has it by chance. Until it has committed an
 * entry of its term it takes nothing, so it is sent all again when that is known. And a message
 * may have been lost. */
static void submit_again(struct replicator *r, uint64_t leader, uint64_t now_ms)
{
    const uint64_t term = consensus_term(r->consensus);
    const bool is_taken = statedb_get_applied(r->statedb)->term == term;
    const bool is_new =
        leader != r->sent_leader || term != r->sent_term || is_taken != r->is_sent_taken;
    if (is_new)
        r->patience_ms = SUBMIT_PATIENCE_MS;
    else if (r->own.in_flight.head && now_ms - r->moved_ms >= r->patience_ms)
        r->patience_ms = r->patience_ms < SUBMIT_PATIENCE_MAX_MS / 2 ? r->patience_ms * 2
                                                                     : SUBMIT_PATIENCE_MAX_MS;
    else
        return;
    r->sent_leader = leader;
    r->sent_term = term;
    r->is_sent_taken = is_taken;
    r->moved_ms = now_ms;
    proposer_resend(&r->own);
}

void replicator_submit_turn(struct replicator *r)
{
    const uint64_t now_ms = r->io.now_ms(r->io.arg);
    const uint64_t leader = consensus_leader(r->consensus);
    if (leader == 0) {
        if (now_ms - r->leader_seen_ms >= SUBMIT_LEADERLESS_MS) {
            replicator_answer_all(r, &r->own.waiting, ERR_NOT_LEADER);
            replicator_peer_refuse_reads(r, ERR_NOT_LEADER);
        }
        return;
    }
    r->leader_seen_ms = now_ms;
    if (leader == r->config->node_id && !submit_can_take(r))
        return;
    if (!r->is_up) {
        submit_up(r, leader, now_ms);
        return;
    }
    submit_again(r, leader, now_ms);
    if (r->own.waiting.head && now_ms >= r->submit_by_ms) {
        const int rc = r->io.check_space(r->io.arg);
        if (rc < 0)
            replicator_answer_all(r, &r->own.waiting, rc);
        if (!r->own.in_flight.head)
            r->moved_ms = now_ms;
        proposer_number(&r->own);
    }
    struct span run[SUBMIT_RUN_MAX];
    size_t count = 0;
    while (!r->is_failed && (count = proposer_next_run(&r->own, PEERMESSAGE_PROPOSE_SIZE_MAX,
                                                       run, SUBMIT_RUN_MAX)) > 0)
        submit_send(r, leader, run, count);
}

uint64_t replicator_submit_wake_ms(const struct replicator *r)
{
    const uint64_t leader = consensus_leader(r->consensus);
    if (leader == 0)
        return r->own.waiting.head || r->reads.first ? r->leader_seen_ms + SUBMIT_LEADERLESS_MS
                                                     : UINT64_MAX;
    if (leader == r->config->node_id && !submit_can_take(r))
        return UINT64_MAX; /* until the next apply */
    if (!r->is_up)
        return submit_can_go_up(r) ? r->up_asked_ms + SUBMIT_UP_MS : UINT64_MAX;
    const uint64_t resend_ms =
        r->own.in_flight.head ? r->moved_ms + r->patience_ms : UINT64_MAX;
    const bool is_waiting = r->own.waiting.head && r->submit_by_ms;
    return is_waiting && r->submit_by_ms < resend_ms ? r->submit_by_ms : resend_ms;
}
