/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/pair.h"

uint64_t pair_partner(const struct membership *members, uint64_t self)
{
    if (membership_voter_count(members) != 2 || !membership_is_voter(members, self))
        return 0;
    const struct membership_member *m = members->members;
    while (m->id == self || m->role != MEMBERSHIP_VOTER)
        m++;
    return m->id;
}

bool pair_has_diverged(const struct pair_history *history, const Store__PairTakeover *takeover,
                       const struct generations *survivor, uint32_t digest)
{
    /* The takeover begins a generation. The partner has it only if a snapshot was on its way.
     */
    const enum generations_answer answer =
        generations_compare(survivor, UINT64_MAX, history->commit_index, history->generation);
    /* A node that commits alone diverges at any moment. */
    if ((digest && history->digest && digest != history->digest) ||
        (history->is_voter && history->partner == 0 && !history->is_waiting))
        return true;
    if (answer != GENERATIONS_UNKNOWN)
        return answer == GENERATIONS_OTHER;
    return (history->is_voter && history->partner &&
            history->partner != takeover->survivor_id) ||
           history->index > takeover->last_index || history->term > takeover->last_term;
}
