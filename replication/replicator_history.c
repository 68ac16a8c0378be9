/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the generations of this node's log, and compares it with each member's (history.h). */
#include "base/util/cleanup.h"
#include "replication/log/crc32c.h"
#include "replication/raft/command.h"
#include "replication/raft/level_past.h"
#include "replication/read/read_generations.h"
#include "replication/read/read_node.h"
#include "replication/replicator_core.h"
#include "replication/state/statedb.h"

/* ---- This node's log --------------------------------------------------------------------- */

/* The payload is in memory, or in the buffer. */
static bool history_read_entry(const struct replicator *r, uint64_t index,
                               struct strbuf *buffer, struct consensus_entry *ret_entry)
{
    struct log_record record;
    if (consensus_entry(r->consensus, index, ret_entry))
        return true;
    if (index < MAX(r->first_index, 1) || index > consensus_durable(r->consensus) ||
        replicator_install_is_under_way(r))
        return false;
    if (raftdb_read(r->raftdb, index, buffer, &record) < 0)
        return false;
    *ret_entry = (struct consensus_entry){record.term, (enum consensus_entry_type)record.type,
                                          record.payload};
    return true;
}

/* A list with a gap would give wrong answers, so it is dropped after a failed read. */
static void history_add_entries(struct replicator *r, uint64_t from, uint64_t to)
{
    struct generations *g = &r->history.generations;
    CLEANUP(strbuf_done) struct strbuf buffer = {0};
    generations_truncate(g, from);
    for (uint64_t index = from; g->count > 0 && index <= to; index++) {
        struct consensus_entry e;
        if (!history_read_entry(r, index, &buffer, &e))
            generations_done(g);
        else if (generations_begins(g, &e))
            generations_add(g, index, &e);
    }
}

void replicator_history_load(struct replicator *r)
{
    r->run.has_first_generation = false;
    (void)read_generations(statedb_view(r->statedb), &r->history.generations);
    history_add_entries(r, r->run.applied + 1, consensus_last(r->consensus));
}

void replicator_history_update(struct replicator *r, const struct consensus_update *u)
{
    struct replicator_history *h = &r->history;
    if (u->truncate_from)
        r->positions.committed = MIN(r->positions.committed, u->truncate_from - 1);
    if (u->must_install)
        generations_done(&h->generations);
    if (u->append_count > 0)
        history_add_entries(r, u->append_from, u->append_from + u->append_count - 1);
    if (u->append_count > 0 || u->must_install)
        h->digest_index = 0;
    if (consensus_commit(r->consensus) > r->positions.committed) {
        r->positions.committed = consensus_commit(r->consensus);
        if (r->positions.count > 0 && !replicator_pair_is_only_voter(r))
            r->positions.is_changed = true;
    }
}

/* A command's header has its time, its proposer and its sequence number. */
uint32_t replicator_history_digest(const struct replicator *r, uint64_t index)
{
    CLEANUP(strbuf_done) struct strbuf buffer = {0};
    struct consensus_entry e;
    if (!history_read_entry(r, index, &buffer, &e))
        return 0;
    const struct span header = span_of(e.payload.ptr, MIN(e.payload.size, COMMAND_HEADER_SIZE));
    return crc32c_add(0, header) | 1; /* 0 means unknown */
}

static enum history_role history_role(const struct replicator *r)
{
    const struct membership *members = consensus_membership(r->consensus);
    if (members->count > 2 || !membership_find(members, r->config->node_id))
        return HISTORY_NO_PAIR;
    if (members->count == 1)
        return HISTORY_SINGLE;
    if (!membership_is_voter(members, r->config->node_id))
        return HISTORY_STANDBY;
    if (membership_voter_count(members) == 1)
        return HISTORY_ONLY_VOTER;
    return r->pair.is_marked ? HISTORY_OFFERED : HISTORY_VOTER;
}

/* An empty list of generations proves nothing, because a failed read leaves that too. */
static uint64_t history_early_index(const struct replicator *r)
{
    if (r->history.generations.count > 0 || replicator_install_is_under_way(r) ||
        replicator_repair_is_needed(r))
        return 0;
    return read_node_lacks_level(statedb_view(r->statedb), LEVEL_GENERATIONS)
               ? statedb_get_applied(r->statedb)->index
               : 0;
}

struct history_report replicator_history_own(const struct replicator *r)
{
    const struct generations *g = &r->history.generations;
    const uint64_t last = consensus_last(r->consensus);
    const enum history_role role = history_role(r);
    const uint64_t known = MAX(consensus_commit(r->consensus), r->positions.committed);
    /* The only voter has synced each entry that its partner has. */
    const uint64_t commit = role == HISTORY_STANDBY ? last : MIN(known, last);
    const struct generation *members = generations_at(g, r->run.configuration_index);
    return (struct history_report){.members_term = members ? members->term : 0,
                                   .stamp = (r->boot_id >> 1) + r->io.now_ms(r->io.arg),
                                   .commit_index = commit,
                                   .commit_generation = generations_number_at(g, commit),
                                   .last_index = last,
                                   .last_term = consensus_last_term(r->consensus),
                                   .last_generation = generations_number_at(g, last),
                                   .role = role};
}

/* ---- Other members ----------------------------------------------------------------------- */

/* The log may have caught up since the member's report. */
static enum history_verdict history_verdict_now(const struct replicator *r,
                                                const struct history_member *m)
{
    const uint64_t last = consensus_last(r->consensus);
    const struct history_report *theirs = &m->report;

    if (m->verdict != HISTORY_AGREES)
        return m->verdict;
    const bool is_too_short = history_has_identity(theirs) && theirs->commit_index > last;
    const bool has_other_entry =
        generations_compare(&r->history.generations, last, theirs->commit_index,
                            theirs->commit_generation) == GENERATIONS_OTHER;
    return is_too_short || has_other_entry ? HISTORY_LAGS : HISTORY_AGREES;
}

struct history_report replicator_history_report(struct replicator *r,
                                                const struct history_member *member)
{
    struct replicator_history *h = &r->history;
    struct history_report own = replicator_history_own(r);
    const bool states_digest = own.role == HISTORY_ONLY_VOTER ||
                               (own.role != HISTORY_NO_PAIR && own.last_generation != 0);
    if (states_digest) {
        if (h->digest_index != own.last_index)
            h->digest = replicator_history_digest(r, own.last_index);
        h->digest_index = own.last_index;
        own.last_digest = h->digest;
    }
    if (!member)
        return own;
    own.heard = member->report.stamp;
    own.verdict = history_verdict_now(r, member);
    return own;
}

/* Whether a follower has committed an entry of this leader's term that the leader has not. */
static bool history_is_outrun(const struct replicator *r, const struct positions_report *p)
{
    const struct history_report *theirs = &p->history;
    const uint64_t term = consensus_term(r->consensus);
    if (consensus_role(r->consensus) != CONSENSUS_LEADER || theirs->last_generation == 0 ||
        theirs->role == HISTORY_STANDBY)
        return false;
    const bool follows_this_term = p->now.term == term && theirs->last_term == term;
    return follows_this_term && theirs->commit_index >= consensus_own_index(r->consensus) &&
           theirs->commit_index > consensus_commit(r->consensus);
}

static enum history_verdict history_decide(struct replicator *r,
                                           const struct history_report *own,
                                           const struct positions_report *p)
{
    const struct history_report *theirs = &p->history;
    const bool has_only_voter =
        own->role == HISTORY_ONLY_VOTER || theirs->role == HISTORY_ONLY_VOTER;
    const uint32_t digest = has_only_voter && theirs->last_digest != 0
                                ? replicator_history_digest(r, theirs->last_index)
                                : 0;
    const bool is_marked =
        positions_is_behind(&r->positions, p, consensus_term(r->consensus), own->last_index);
    const enum history_verdict verdict =
        history_compare(&r->history.generations, own, theirs, digest, is_marked);

    if (verdict == HISTORY_AGREES && !has_only_voter && history_is_outrun(r, p))
        return HISTORY_SET_BACK;
    return verdict;
}

/* Stores the report, and this node's verdict on it. */
static void history_note_report(struct replicator *r, struct history_member *m,
                                const struct history_report *own,
                                const struct positions_report *p)
{
    if (m->boot_id != p->start.boot_id)
        m->diverged_ms = 0;
    m->boot_id = p->start.boot_id;
    m->report = p->history;
    m->verdict = history_decide(r, own, p);
}

/* Whether nobody else depends on the entries that the member has lost. */
static bool history_may_forgive(const struct history_report *own,
                                const struct history_report *theirs)
{
    return (history_is_pair(own, theirs) || history_votes_alone(theirs)) &&
           !history_is_ahead(own, theirs);
}

enum history_verdict replicator_history_received(struct replicator *r,
                                                 struct positions_member *member,
                                                 const struct positions_report *p,
                                                 enum history_verdict *ret_own,
                                                 enum history_verdict *ret_theirs)
{
    const struct history_report *theirs = &p->history;
    struct history_report own = replicator_history_own(r);
    struct history_member *m = &member->history;

    if (history_has_identity(theirs))
        own.early_index = history_early_index(r);
    history_note_report(r, m, &own, p);
    const bool is_current = history_take_verdict(m, r->history.first_stamp, own.stamp);
    const enum history_verdict their_verdict = is_current ? theirs->verdict : HISTORY_NONE;
    if (m->verdict == HISTORY_DIVERGED || their_verdict == HISTORY_DIVERGED) {
        m->diverged_ms = MAX(r->io.now_ms(r->io.arg), 1);
        return HISTORY_DIVERGED;
    }
    *ret_own = history_verdict_now(r, m);
    *ret_theirs = their_verdict;
    if (!history_has_identity(&own) && !history_has_identity(theirs))
        return m->verdict;
    if (!is_current)
        return HISTORY_NONE;
    if (m->verdict != HISTORY_AGREES)
        return m->verdict;
    if (their_verdict != HISTORY_AGREES && their_verdict != HISTORY_LAGS)
        return HISTORY_NONE;
    if (history_may_forgive(&own, theirs))
        positions_forgive(&r->positions, member, p);
    return their_verdict;
}
