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

bool history_has_identity(const struct history_report *report)
{
    return report->commit_generation != 0;
}

bool history_votes_alone(const struct history_report *report)
{
    return (report->role == HISTORY_ONLY_VOTER || report->role == HISTORY_SINGLE) &&
           history_has_identity(report);
}

bool history_is_pair(const struct history_report *a, const struct history_report *b)
{
    return history_has_partner(a) && history_has_partner(b) &&
           (history_has_identity(a) || history_has_identity(b));
}

/* ---- Divergence ------------------------------------------------------------------------- */

/* digest: of the own entry at theirs->last_index. A digest of 0 is unknown. */
static bool history_digests_differ(const struct history_report *theirs, uint32_t digest)
{
    return digest != 0 && theirs->last_digest != 0 && digest != theirs->last_digest;
}

/* Only the node that has committed more can find different committed entries. */
static bool history_commits_differ(const struct generations *g,
                                   const struct history_report *own,
                                   const struct history_report *theirs)
{
    return theirs->commit_index <= own->commit_index &&
           generations_compare(g, own->last_index, theirs->commit_index,
                               theirs->commit_generation) == GENERATIONS_OTHER;
}

/* Without a disk that was set back, a term has one leader, so its entries are the same in every
 * log. */
static bool history_last_entries_differ(const struct generations *g,
                                        const struct history_report *own,
                                        const struct history_report *theirs, uint32_t digest)
{
    const struct generation *at = generations_at(g, theirs->last_index);
    const bool has_their_entry =
        at && theirs->last_index <= own->last_index && at->term == theirs->last_term;

    if (!has_their_entry || theirs->last_generation == 0)
        return false;
    return at->number != theirs->last_generation || history_digests_differ(theirs, digest);
}

/* For a log without generations. Its node can tell once it has applied as many entries as the
 * other has committed. Until then the other can, if those entries are an only voter's, because
 * they count as committed. */
static bool history_has_diverged_early(const struct history_report *own,
                                       const struct history_report *theirs, uint32_t digest)
{
    if (history_has_identity(theirs))
        return own->early_index >= theirs->commit_index;
    if (!history_has_identity(own) || theirs->role != HISTORY_ONLY_VOTER ||
        theirs->last_index > own->commit_index)
        return false;
    return history_is_ahead(theirs, own) || history_digests_differ(theirs, digest);
}

/* Since its term as the only voter began, every entry of the pair has come from this node,
 * which syncs it first. So a voter with another such entry knows a history that this node has
 * lost, although it may have forgotten that the entry is committed. */
static bool history_has_lost_vote(const struct generations *g, const struct history_report *own,
                                  const struct history_report *theirs)
{
    const struct generation *at = generations_at(g, theirs->last_index);

    if (own->role != HISTORY_ONLY_VOTER || !history_is_pair(own, theirs) || !at)
        return false;
    const bool is_from_this_node =
        own->members_term != 0 && theirs->last_term >= own->members_term;
    const bool is_missing_here =
        theirs->last_index > own->last_index || at->term != theirs->last_term;
    return is_from_this_node && is_missing_here && !history_is_ahead(theirs, own);
}

/* ---- Verdicts --------------------------------------------------------------------------- */

/* The only voter sends no entry before it is synced, so no log is ahead of its own. Nor is a
 * standby's ahead of its partner's. */
static bool history_is_outdated(const struct history_report *own,
                                const struct history_report *theirs)
{
    if (!history_is_ahead(theirs, own))
        return false;
    if (own->role == HISTORY_ONLY_VOTER &&
        (history_has_identity(own) || history_has_identity(theirs)))
        return true;
    return history_is_pair(own, theirs) && theirs->role == HISTORY_STANDBY;
}

static enum history_verdict history_compare_pair(const struct history_report *own,
                                                 const struct history_report *theirs,
                                                 bool is_marked)
{
    /* What a log has lost matters in a pair only if the partner has it. */
    const bool partner_has_more = is_marked && history_is_ahead(theirs, own);

    if (!partner_has_more && !history_is_outdated(own, theirs))
        return HISTORY_AGREES;
    const bool partner_holds_vote =
        theirs->role == HISTORY_ONLY_VOTER ||
        (theirs->role == HISTORY_VOTER && own->role != HISTORY_ONLY_VOTER);
    return partner_holds_vote ? HISTORY_SET_BACK : HISTORY_BEHIND;
}

enum history_verdict history_compare(const struct generations *g,
                                     const struct history_report *own,
                                     const struct history_report *theirs, uint32_t digest,
                                     bool is_marked)
{
    if (history_commits_differ(g, own, theirs) ||
        history_last_entries_differ(g, own, theirs, digest) ||
        history_has_diverged_early(own, theirs, digest) ||
        history_has_lost_vote(g, own, theirs))
        return HISTORY_DIVERGED;
    if (history_is_pair(own, theirs))
        return history_compare_pair(own, theirs, is_marked);
    const bool has_broken_promise = is_marked && !history_votes_alone(own);
    return has_broken_promise || history_is_outdated(own, theirs) ? HISTORY_SET_BACK
                                                                  : HISTORY_AGREES;
}

bool history_take_verdict(struct history_member *member, uint64_t first, uint64_t now)
{
    const uint64_t heard = member->report.heard;
    const bool is_about_this_process = heard >= first && heard <= now;
    const bool is_step_back = heard + HISTORY_REORDER_MS < member->heard;

    if (!is_about_this_process || is_step_back)
        return false;
    member->heard = MAX(member->heard, heard);
    return true;
}
