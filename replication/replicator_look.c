/* SPDX-License-Identifier: Apache-2.0 */
/* This node's view of its Raft group. */
#include "replication/replicator_core.h"
#include "replication/state/statedb.h"

enum { LOOK_DIVERGED_MS = 1500 };

static struct pair_history look_history(const struct replicator *r)
{
    const struct membership *members = consensus_membership(r->consensus);
    const struct history_report own = replicator_history_own(r);
    struct pair_history history = {.commit_index = own.commit_index,
                                   .generation = own.commit_generation,
                                   .is_waiting = consensus_is_held(r->consensus),
                                   .index = consensus_commit(r->consensus),
                                   .term = statedb_get_applied(r->statedb)->term,
                                   .is_voter = membership_is_voter(members, r->config->node_id),
                                   .partner = pair_partner(members, r->config->node_id)};
    if (members->count == 2 && (own.commit_generation || history.is_waiting))
        history.digest = replicator_history_digest(r, own.commit_index);
    /* A crash loses the commit index, but not what the others have reported as applied. */
    for (size_t i = 0; i < r->positions.count; i++)
        history.index = MAX(history.index, r->positions.members[i].highest.index);
    return history;
}

void replicator_look(const struct replicator *r, struct replica_group *group)
{
    const struct membership *members = consensus_membership(r->consensus);
    const uint64_t commit = consensus_commit(r->consensus);
    group->term = consensus_term(r->consensus);
    group->leader = consensus_leader(r->consensus);
    group->is_leader = consensus_role(r->consensus) == CONSENSUS_LEADER;
    group->is_changing = consensus_is_changing(r->consensus);
    group->is_committed = consensus_are_members_committed(r->consensus);
    group->history = look_history(r);
    group->state_index = r->config->is_witness ? 0 : statedb_get_applied(r->statedb)->index;
    group->state_hash = statedb_get_applied(r->statedb)->hash;
    group->boot_id = r->boot_id;
    group->diverged_count = 0;
    for (size_t i = 0; i < r->positions.count; i++) {
        const struct positions_member *m = &r->positions.members[i];
        if (m->history.diverged_ms &&
            r->io.now_ms(r->io.arg) - m->history.diverged_ms < LOOK_DIVERGED_MS)
            group->diverged[group->diverged_count++] =
                (struct replica_process){m->id, m->history.boot_id};
    }
    group->member_count = members->count;
    for (size_t i = 0; i < members->count; i++) {
        const struct membership_member *m = &members->members[i];
        group->members[i] = (struct replica_member){
            .id = m->id,
            .role = m->role,
            .is_caught_up =
                m->role == MEMBERSHIP_VOTER
                    ? consensus_match(r->consensus, m->id) >= commit
                    : consensus_is_caught_up(r->consensus, m->id) && m->id != r->pair.outdated,
            .is_stopping = replicator_pair_is_stopping(r, m->id)};
    }
}
