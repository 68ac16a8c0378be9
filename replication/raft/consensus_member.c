/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/raft/consensus_member.h"

#include "base/util/cleanup.h"
#include "base/util/err.h"

/* Fences b, c and d (libraft workarounds). Raft dissertation, 4.1: only one membership change
 * at a time, and only after the leader has committed an entry of its term. */
static int member_can_change(const struct consensus *c)
{
    if (raft_state((struct raft *)&c->raft) != RAFT_LEADER || raft_transferee(&c->raft) != 0)
        return ERR_NOT_LEADER;
    if (!consensus_is_settled(c) || c->raft.configuration_uncommitted_index != 0 ||
        c->raft.leader_state.promotee_id != 0)
        return ERR_FULL;
    return 0;
}

int consensus_member_set(struct consensus *c, const struct consensus_event *in)
{
    int rc = member_can_change(c);
    if (rc < 0)
        return rc;
    const struct membership before = *consensus_membership(c);
    struct membership after = before;
    if (in->type == CONSENSUS_MEMBER_REMOVED) {
        rc = membership_remove(&after, in->member);
    } else {
        if (in->role == MEMBERSHIP_VOTER && !consensus_is_caught_up(c, in->member))
            return ERR_INVALID;
        rc = in->member ? membership_set(&after, in->member, in->role) : ERR_INVALID;
    }
    if (rc < 0)
        return rc;
    if (!membership_is_one_step(&before, &after))
        return ERR_EXISTS;
    if (membership_voter_count(&after) == 0)
        return ERR_INVALID;

    CLEANUP(strbuf_done) struct strbuf bytes = {0};
    membership_format(&after, &bytes);
    void *block = consensus_block_new(bytes.size);
    memcpy(block, bytes.data, bytes.size);
    struct raft_entry entry = {.term = raft_current_term(&c->raft),
                               .type = RAFT_CHANGE,
                               .buf = {block, bytes.size},
                               .batch = block};
    return consensus_core_submit(c, &entry, 1);
}

int consensus_member_catch_up(struct consensus *c, uint64_t member)
{
    const int rc = member_can_change(c);
    if (rc < 0)
        return rc;
    const struct membership_member *m = membership_find(consensus_membership(c), member);
    if (!m)
        return ERR_NOT_FOUND;
    if (m->role == MEMBERSHIP_VOTER || member == c->config.id)
        return ERR_EXISTS; /* fence g: only a non-voter can catch up */
    struct raft_event event = consensus_core_event(c, RAFT_CATCH_UP);
    event.catch_up.server_id = member;
    /* The core ends a catch-up round only when the member acknowledges a new entry. An idle
     * cluster has none, so append a barrier. */
    const int stepped = consensus_core_step(c, &event);
    return stepped < 0 ? stepped : consensus_core_barrier(c);
}
