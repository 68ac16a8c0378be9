/* SPDX-License-Identifier: Apache-2.0 */
/* The handover of a vote, and the takeover (pair.h). */
#include "base/util/cleanup.h"
#include "base/util/cursor.h"
#include "replication/log/damage.h"
#include "replication/log/raftdb.h"
#include "replication/raft/command.h"
#include "replication/raft/level.h"
#include "replication/read/read.h"
#include "replication/read/read_node.h"
#include "replication/recovery.h"
#include "replication/replicator_core.h"
#include "replication/state/statedb.h"

enum { PAIR_HELD_SIZE_MAX = 4 << 20 }; /* bytes; further messages are lost, and Raft resends */

/* The other member, if there are two and both vote. With a third member, the partner could have
 * promoted that one, and committed without this node. */
static uint64_t pair_other(const struct replicator *r)
{
    const struct membership *members = consensus_membership(r->consensus);
    return members->count == 2 ? pair_partner(members, r->config->node_id) : 0;
}

/* Whether this node's store can be the only copy. */
static bool pair_is_intact(const struct replicator *r)
{
    return !r->config->is_witness && !r->is_failed && !r->is_closing &&
           r->install.stage == INSTALL_NONE && !replicator_repair_is_needed(r) &&
           !replicator_repair_is_halted(r) && !damage_is_found(raftdb_damage(r->raftdb), NULL);
}

/* What the entries that are not applied yet hold. */
struct pair_tail {
    uint64_t term, stamp_us; /* of the log's end */
    bool has_node_up, has_own_removal;
};

static int pair_read_tail(struct replicator *r, struct pair_tail *tail)
{
    *tail = (struct pair_tail){.term = statedb_get_applied(r->statedb)->term,
                               .stamp_us = r->run.stamp_us};
    for (uint64_t index = r->run.applied + 1; index <= consensus_last(r->consensus); index++) {
        CLEANUP(arena_done) struct arena arena = {0};
        struct consensus_entry e;
        struct command_header header;
        Store__Command *c = NULL;
        const int rc = consensus_entry(r->consensus, index, &e)
                           ? 0
                           : commit_batch_read_back(index, &e, &r->run);
        if (rc < 0)
            return rc;
        tail->term = e.term;
        if (e.type != CONSENSUS_COMMAND || command_parse(e.payload, &arena, &header, &c) < 0)
            continue;
        if (header.stamp_us)
            tail->stamp_us = header.stamp_us;
        tail->has_node_up |= c->body_case == STORE__COMMAND__BODY_NODE_UP;
        tail->has_own_removal |= c->body_case == STORE__COMMAND__BODY_NODE_REMOVE &&
                                 (c->node_remove->node_id == r->config->node_id ||
                                  strcmp(c->node_remove->node_name, r->config->node_name) == 0);
    }
    return 0;
}

/* ---- Membership changes ------------------------------------------------------------------ */

void replicator_pair_stepped(struct replicator *r, const struct consensus_event *event)
{
    const bool is_change =
        event->type == CONSENSUS_MEMBER_SET || event->type == CONSENSUS_MEMBER_REMOVED;
    if (is_change && consensus_membership(r->consensus)->count == 2) {
        r->pair.change_index = consensus_last(r->consensus);
        r->pair.change_term = consensus_term(r->consensus);
    }
    if (event->type == CONSENSUS_CATCH_UP && event->member == r->pair.outdated)
        r->pair.outdated = 0;
    /* A node that starts without a quorum applies nothing, but must know its partner's row. */
    if (event->type == CONSENSUS_CHANGED && pair_other(r))
        r->unwritten.is_flush_wanted = true;
}

/* The partner must not have a configuration that this node can lose in a crash. After a lost
 * demotion it would neither campaign nor vote for the shorter log. After a lost promotion it
 * would count as a voter, while this node commits alone. */
void replicator_pair_send(struct replicator *r, uint64_t to, struct span message)
{
    struct replicator_pair *p = &r->pair;
    if (p->change_index == 0) {
        r->io.send(to, message, r->io.arg);
    } else if (p->held.size == 0 || (to == p->held_to && p->held.size < PAIR_HELD_SIZE_MAX)) {
        p->held_to = to;
        strbuf_add_u32be(&p->held, (uint32_t)message.size);
        strbuf_add(&p->held, message);
    }
}

static void pair_release_held(struct replicator *r)
{
    struct replicator_pair *p = &r->pair;
    const bool is_current = p->change_term == consensus_term(r->consensus);
    if (consensus_durable(r->consensus) < MIN(p->change_index, consensus_last(r->consensus)))
        return;
    struct cursor held = cursor_of(p->held.data, p->held.size);
    while (is_current && cursor_left(&held) > 0) {
        const uint32_t size = cursor_u32be(&held);
        r->io.send(p->held_to, span_of(cursor_take(&held, size), size), r->io.arg);
    }
    strbuf_done(&p->held);
    p->held = (struct strbuf){0};
    p->change_index = 0;
}

/* ---- Handover ---------------------------------------------------------------------------- */

static void pair_set_mark(struct replicator *r, bool is_marked)
{
    const int rc = raftdb_write_index(r->raftdb, RAFTDB_OFFERED,
                                      is_marked ? consensus_last(r->consensus) : 0);
    if (rc < 0)
        replicator_fail(r, rc, "cannot write to the log database");
    else
        r->pair.is_marked = r->pair.is_offering = is_marked;
}

void replicator_pair_hand_over(struct replicator *r)
{
    const uint64_t partner = pair_other(r), leader = consensus_leader(r->consensus);
    if (partner == 0 || r->is_failed || !r->is_up)
        return;
    if (leader == r->config->node_id)
        replicator_change(r, CONSENSUS_TRANSFER, partner, MEMBERSHIP_VOTER);
    else if (leader == partner && !r->pair.is_offering)
        pair_set_mark(r, true);
    replicator_ask_turn(r);
}

static bool pair_is_process(const struct replicator *r, uint64_t node, uint64_t boot_id)
{
    READ_OWNED Store__NodeRow *row = NULL;
    return boot_id != 0 && read_node(statedb_view(r->statedb), node, &row) == 1 &&
           row->boot_id == boot_id;
}

/* The demotion must not follow a later NodeUp of that member in the log. So the entries that
 * wait for a group commit are not appended first, as replicator_change() would do. */
void replicator_pair_offered(struct replicator *r, uint64_t from, uint64_t boot_id)
{
    struct pair_tail tail;
    if (from != pair_other(r) || r->pair.is_offering || !pair_is_intact(r) ||
        !replicator_submit_can_take(r) || r->io.check_space(r->io.arg) != 0 ||
        !pair_is_process(r, from, boot_id) || pair_read_tail(r, &tail) < 0 || tail.has_node_up)
        return;
    const struct consensus_event demotion = {.type = CONSENSUS_MEMBER_SET,
                                             .now_ms = r->io.now_ms(r->io.arg),
                                             .member = from,
                                             .role = MEMBERSHIP_STANDBY};
    if (replicator_step(r, &demotion) < 0)
        return; /* the next message repeats the offer */
    r->pair.stopping_boot_id = boot_id;
    r->pair.outdated = from;
}

bool replicator_pair_is_stopping(const struct replicator *r, uint64_t member)
{
    return pair_is_process(r, member, r->pair.stopping_boot_id);
}

static void pair_void_offer(struct replicator *r)
{
    if (!r->is_up || !consensus_are_members_committed(r->consensus) ||
        !membership_is_voter(consensus_membership(r->consensus), r->config->node_id) ||
        r->install.stage != INSTALL_NONE)
        return;
    if (replicator_log_is_behind(r))
        r->unwritten.is_flush_wanted = true; /* applying then waits for the disk */
    else
        pair_set_mark(r, false);
}

void replicator_pair_turn(struct replicator *r)
{
    if (r->is_failed)
        return;
    if (r->pair.change_index)
        pair_release_held(r);
    if (r->pair.is_marked && !r->pair.is_offering)
        pair_void_offer(r);
}

/* ---- Takeover ---------------------------------------------------------------------------- */

static enum pair_takeover pair_check_takeover(struct replicator *r, struct pair_tail *tail)
{
    const struct membership *members = consensus_membership(r->consensus);
    const bool is_voter = membership_is_voter(members, r->config->node_id);
    READ_OWNED Store__NodeRow *self = NULL;
    if (is_voter && membership_voter_count(members) == 1)
        return PAIR_TAKEOVER_ALONE;
    if (members->count != 2)
        return PAIR_TAKEOVER_NO_PAIR;
    if (!is_voter || r->pair.is_marked)
        return PAIR_TAKEOVER_NO_VOTE;
    if (!pair_is_intact(r) || pair_read_tail(r, tail) < 0 ||
        read_node(statedb_view(r->statedb), r->config->node_id, &self) != 1)
        return PAIR_TAKEOVER_NO_STATE;
    if (self->is_removed || tail->has_own_removal)
        return PAIR_TAKEOVER_NO_PAIR;
    return read_node_has_level(statedb_view(r->statedb), LEVEL_PAIR) ? PAIR_TAKEOVER_BEGUN
                                                                     : PAIR_TAKEOVER_OLD_LEVEL;
}

/* The entries take a follower's path into the log, in one write. Nobody can lead their term,
 * because this node has not voted in it. */
enum pair_takeover replicator_pair_take_over(struct replicator *r)
{
    CLEANUP(strbuf_done) struct strbuf command = {0}, members = {0};
    Store__PairTakeover takeover = STORE__PAIR_TAKEOVER__INIT;
    struct pair_tail tail = {0};
    const enum pair_takeover answer = pair_check_takeover(r, &tail);
    if (answer != PAIR_TAKEOVER_BEGUN)
        return answer;
    takeover.last_index = consensus_last(r->consensus);
    takeover.last_term = tail.term;
    takeover.survivor_id = r->config->node_id;
    recovery_format(r->config->node_id, tail.stamp_us, &takeover, &command, &members);
    const uint64_t term = consensus_term(r->consensus) + 1;
    const struct consensus_entry entries[] = {{term, CONSENSUS_COMMAND, strbuf_span(&command)},
                                              {term, CONSENSUS_CHANGE, strbuf_span(&members)}};
    const struct consensus_message append = {.type = CONSENSUS_APPEND,
                                             .from = pair_other(r),
                                             .to = r->config->node_id,
                                             .term = term,
                                             .prev_log_index = takeover.last_index,
                                             .prev_log_term = takeover.last_term,
                                             .entries = entries,
                                             .entry_count = COUNT_OF(entries)};
    const struct consensus_event event = {
        .type = CONSENSUS_FORCED, .now_ms = r->io.now_ms(r->io.arg), .message = &append};
    const int rc = replicator_step(r, &event);
    replicator_ask_turn(r);
    return rc < 0 || r->is_failed ? PAIR_TAKEOVER_NO_STATE : PAIR_TAKEOVER_BEGUN;
}

bool replicator_pair_is_excluded(const struct replicator *r, uint64_t node)
{
    const struct membership *members = consensus_membership(r->consensus);
    READ_OWNED Store__NodeRow *row = NULL;
    if (membership_find(members, node))
        return false;
    if (members->count == 1 && members->members[0].id == r->config->node_id &&
        !consensus_are_members_committed(r->consensus))
        return true; /* the state does not have the takeover yet */
    return read_node(statedb_view(r->statedb), node, &row) == 1 && row->takeover;
}

/* ---- A leader that was set back ---------------------------------------------------------- */

/* Whether a log with this entry cannot have the last applied one. Terms never fall in a log. */
static bool pair_contradicts_applied(const struct replicator *r, uint64_t index, uint64_t term)
{
    const uint64_t own_index = statedb_get_applied(r->statedb)->index;
    const uint64_t own_term = statedb_get_applied(r->statedb)->term;
    return (index <= own_index && term > own_term) || (index >= own_index && term < own_term);
}

bool replicator_pair_is_conflict(const struct replicator *r, const struct consensus_message *m)
{
    const struct consensus *core = r->consensus;
    if (consensus_membership(core)->count != 2 || m->term < consensus_term(core))
        return false;
    /* Raft paper, 5.4: a leader has every committed entry. */
    if (m->type == CONSENSUS_APPEND)
        return pair_contradicts_applied(r, m->prev_log_index, m->prev_log_term) &&
               pair_is_intact(r);
    /* So does a voter without the mark (pair.h). */
    return m->type == CONSENSUS_INSTALL && m->snapshot.index > consensus_last(core) &&
           pair_other(r) && !r->pair.is_marked && consensus_are_members_committed(core) &&
           pair_is_intact(r);
}
