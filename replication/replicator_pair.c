/* SPDX-License-Identifier: Apache-2.0 */
/* The handover of a vote, and the takeover (pair.h). */
#include "base/util/cleanup.h"
#include "base/util/cursor.h"
#include "replication/log/damage.h"
#include "replication/log/raftdb.h"
#include "replication/raft/command.h"
#include "replication/raft/level_past.h"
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

/* The same, whatever their votes. */
static uint64_t pair_other_member(const struct replicator *r)
{
    const struct membership *members = consensus_membership(r->consensus);
    const uint64_t self = r->config->node_id;
    return members->count == 2 && membership_find(members, self)
               ? members->members[members->members[0].id == self].id
               : 0;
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
    const struct membership *members = is_change ? consensus_membership(r->consensus) : NULL;
    if (members && (members->count == 2 || membership_voter_count(members) == 1))
        r->pair.change_index = consensus_last(r->consensus);
    if (event->type == CONSENSUS_CATCH_UP && event->member == r->pair.outdated)
        r->pair.outdated = 0;
    /* A node that starts without a quorum applies nothing, but must know its partner's row. */
    if (event->type == CONSENSUS_CHANGED && pair_other(r))
        r->unwritten.is_flush_wanted = true;
}

/* The partner must not have a configuration that this node can lose in a crash. After a lost
 * demotion it would neither campaign nor vote for the shorter log. After a lost promotion it
 * would count as a voter, while this node commits alone. Nor may it have any entry that the
 * only voter can lose, because a longer log tells that node that it was set back. */
bool replicator_pair_hold(struct replicator *r, uint64_t to, uint64_t last, struct span message)
{
    struct replicator_pair *p = &r->pair;
    const uint64_t needed =
        replicator_pair_is_only_voter(r) ? last : MIN(last, p->change_index);
    if (p->held.size == 0 && needed <= consensus_durable(r->consensus))
        return false;
    if (p->held.size == 0) {
        p->held_to = to;
        p->held_term = consensus_term(r->consensus);
    }
    if (to == p->held_to && p->held.size < PAIR_HELD_SIZE_MAX) {
        strbuf_add_u64be(&p->held, needed);
        strbuf_add_u32be(&p->held, (uint32_t)message.size);
        strbuf_add(&p->held, message);
    }
    return true;
}

static void pair_release_held(struct replicator *r)
{
    struct replicator_pair *p = &r->pair;
    struct span rest = strbuf_span(&p->held);
    if (p->held_term != consensus_term(r->consensus))
        rest.size = 0;
    while (rest.size > 0) {
        struct cursor held = cursor_of(rest.ptr, rest.size);
        const uint64_t high = cursor_u32be(&held);
        if ((high << 32 | cursor_u32be(&held)) > consensus_durable(r->consensus))
            break;
        const uint32_t size = cursor_u32be(&held);
        strbuf_clear(&r->wire);
        strbuf_add(&r->wire, span_of(cursor_take(&held, size), size));
        replicator_peer_send_wire(r, p->held_to, &r->wire);
        rest = span_from(rest, rest.size - cursor_left(&held));
    }
    memmove(p->held.data, rest.ptr, rest.size);
    p->held.size = rest.size;
}

/* ---- The only voter's wait --------------------------------------------------------------- */

enum pair_wait replicator_pair_wait(const struct replicator *r)
{
    if (r->pair.is_behind)
        return PAIR_WAIT_BEHIND;
    if (r->pair.ahead_index > 0 && r->pair.ahead_index == consensus_last(r->consensus))
        return PAIR_WAIT_AHEAD;
    return consensus_is_held(r->consensus) ? PAIR_WAIT_PARTNER : PAIR_WAIT_NONE;
}

static void pair_set_held(struct replicator *r, bool is_held)
{
    const struct consensus_event event = {.type = is_held ? CONSENSUS_HOLD : CONSENSUS_RELEASE,
                                          .now_ms = r->io.now_ms(r->io.arg)};
    if (is_held != consensus_is_held(r->consensus))
        (void)replicator_step(r, &event);
}

/* Whether a start has applied all that it can. Until then the state may lack the generations.
 */
static bool pair_has_replayed(const struct replicator *r)
{
    return r->run.applied >= consensus_commit(r->consensus) || replicator_repair_is_halted(r);
}

void replicator_pair_compared(struct replicator *r, uint64_t member, enum history_verdict own,
                              enum history_verdict theirs)
{
    const bool is_partner = member == pair_other_member(r);
    if (own == HISTORY_BEHIND || is_partner)
        r->pair.is_behind = own == HISTORY_BEHIND;
    if (is_partner && theirs != HISTORY_NONE)
        r->pair.ahead_index = theirs == HISTORY_BEHIND ? consensus_last(r->consensus) : 0;
    if ((own == HISTORY_BEHIND || own == HISTORY_SET_BACK) && replicator_pair_is_only_voter(r))
        pair_set_held(r, true);
    else if (own == HISTORY_AGREES && is_partner && pair_has_replayed(r))
        pair_set_held(r, false);
}

/* A partner that has never been up is still joining, and has had no vote to hand over. A copy
 * from before an upgrade waits too, as far back as a takeover can end the wait. */
static bool pair_must_wait(const struct replicator *r)
{
    READ_OWNED Store__NodeRow *row = NULL;
    if (!replicator_pair_is_only_voter(r))
        return false;
    if (r->pair.is_behind || !pair_has_replayed(r))
        return true;
    if (r->history.generations.count == 0 &&
        read_node_lacks_level(statedb_view(r->statedb), LEVEL_PAIR))
        return false;
    const int rc = read_node(statedb_view(r->statedb), pair_other_member(r), &row);
    return rc < 0 || (rc == 1 && row->epoch > 0 && !row->is_removed);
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
    if (r->pair.held.size > 0)
        pair_release_held(r);
    if (consensus_is_held(r->consensus) && !pair_must_wait(r))
        pair_set_held(r, false);
    if (r->pair.is_marked && !r->pair.is_offering)
        pair_void_offer(r);
}

/* ---- Takeover ---------------------------------------------------------------------------- */

static enum pair_takeover pair_check_takeover(struct replicator *r, struct pair_tail *tail)
{
    const struct membership *members = consensus_membership(r->consensus);
    const bool is_voter = membership_is_voter(members, r->config->node_id);
    READ_OWNED Store__NodeRow *self = NULL;
    const bool is_only_voter = is_voter && membership_voter_count(members) == 1;
    if (is_only_voter && !consensus_is_held(r->consensus))
        return PAIR_TAKEOVER_ALONE;
    if (pair_other_member(r) == 0)
        return PAIR_TAKEOVER_NO_PAIR;
    if ((!is_voter || r->pair.is_marked) && !is_only_voter &&
        replicator_pair_wait(r) != PAIR_WAIT_AHEAD)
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
                                             .from = pair_other_member(r),
                                             .to = r->config->node_id,
                                             .term = term,
                                             .prev_log_index = takeover.last_index,
                                             .prev_log_term = takeover.last_term,
                                             .entries = entries,
                                             .entry_count = COUNT_OF(entries)};
    const struct consensus_event event = {
        .type = CONSENSUS_FORCED, .now_ms = r->io.now_ms(r->io.arg), .message = &append};
    const int rc = replicator_step(r, &event);
    r->pair.is_behind = false;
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
    const int rc = read_node(statedb_view(r->statedb), node, &row);
    return rc < 0 || (rc == 1 && row->takeover);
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
