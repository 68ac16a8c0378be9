/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/raft/history.h"

#include "base/util/macros.h"

enum { HISTORY_REORDER_MS = 1000 }; /* by which messages may overtake each other */

bool history_is_ahead(const struct history_report *a, const struct history_report *b)
{
    return a->last_term != b->last_term ? a->last_term > b->last_term
                                        : a->last_index > b->last_index;
}

static bool history_has_partner(const struct history_report *report)
{
    return report->role != HISTORY_NO_PAIR && report->role != HISTORY_SINGLE;
}

bool history_votes_alone(const struct history_report *report)
{
    return (report->role == HISTORY_ONLY_VOTER || report->role == HISTORY_SINGLE) &&
           report->commit_generation;
}

bool history_is_pair(const struct history_report *a, const struct history_report *b)
{
    return history_has_partner(a) && history_has_partner(b) &&
           (a->commit_generation || b->commit_generation);
}

/* Only the node that has committed more can find different committed entries. Without a disk
 * that was set back, a term has one leader, so its entries are the same in every log. */
static bool history_has_diverged(const struct generations *g, const struct history_report *own,
                                 const struct history_report *theirs, uint32_t digest)
{
    const struct generation *at = generations_at(g, theirs->last_index);
    if (theirs->commit_index <= own->commit_index &&
        generations_compare(g, own->last_index, theirs->commit_index,
                            theirs->commit_generation) == GENERATIONS_OTHER)
        return true;
    if (!at || theirs->last_generation == 0 || theirs->last_index > own->last_index ||
        at->term != theirs->last_term)
        return false;
    return at->number != theirs->last_generation ||
           (digest && theirs->last_digest && digest != theirs->last_digest);
}

/* The same for a log without generations. Its node can tell once it has applied as many entries
 * as the other has committed. Until then the other can, if those entries are an only voter's,
 * because they count as committed. */
static bool history_has_diverged_early(const struct history_report *own,
                                       const struct history_report *theirs, uint32_t digest)
{
    if (theirs->commit_generation)
        return own->early_index >= theirs->commit_index;
    return own->commit_generation && theirs->role == HISTORY_ONLY_VOTER &&
           theirs->last_index <= own->commit_index &&
           (history_is_ahead(theirs, own) ||
            (digest && theirs->last_digest && digest != theirs->last_digest));
}

/* Since its term as the only voter began, every entry of the pair has come from this node,
 * which syncs it first. So a voter with another such entry knows a history that this node has
 * lost, although it may have forgotten that the entry is committed. */
static bool history_has_lost_vote(const struct generations *g, const struct history_report *own,
                                  const struct history_report *theirs)
{
    const struct generation *at = generations_at(g, theirs->last_index);
    return own->role == HISTORY_ONLY_VOTER && history_is_pair(own, theirs) &&
           own->members_term && theirs->last_term >= own->members_term &&
           !history_is_ahead(theirs, own) && at &&
           (theirs->last_index > own->last_index || at->term != theirs->last_term);
}

enum history_verdict history_compare(const struct generations *g,
                                     const struct history_report *own,
                                     const struct history_report *theirs, uint32_t digest,
                                     bool is_marked)
{
    const bool is_behind = history_is_ahead(theirs, own);
    if (history_has_diverged(g, own, theirs, digest) ||
        history_has_diverged_early(own, theirs, digest) ||
        history_has_lost_vote(g, own, theirs))
        return HISTORY_DIVERGED;
    /* The only voter sends no entry before it is synced, so no log is ahead of its own. */
    const bool has_identity = own->commit_generation || theirs->commit_generation;
    const bool is_outdated =
        is_behind && ((own->role == HISTORY_ONLY_VOTER && has_identity) ||
                      (history_is_pair(own, theirs) && theirs->role == HISTORY_STANDBY));
    if (!history_is_pair(own, theirs))
        return (is_marked && !history_votes_alone(own)) || is_outdated ? HISTORY_SET_BACK
                                                                       : HISTORY_AGREES;
    /* What a log has lost matters in a pair only if the partner has it. */
    if (!is_outdated && !(is_behind && is_marked))
        return HISTORY_AGREES;
    if (theirs->role == HISTORY_ONLY_VOTER)
        return HISTORY_SET_BACK;
    return own->role == HISTORY_ONLY_VOTER || theirs->role != HISTORY_VOTER ? HISTORY_BEHIND
                                                                            : HISTORY_SET_BACK;
}

bool history_take_verdict(struct history_member *member, uint64_t first, uint64_t now)
{
    const uint64_t heard = member->report.heard;
    if (heard < first || heard > now || heard + HISTORY_REORDER_MS < member->heard)
        return false;
    member->heard = MAX(member->heard, heard);
    return true;
}
