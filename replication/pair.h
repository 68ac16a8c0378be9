/* SPDX-License-Identifier: Apache-2.0 */
/* The two ways in which one node of a pair becomes the only voter.
 *
 * Handover. A node that stops syncs a mark, and then offers its vote in every Raft message. The
 * leader makes it a standby by an ordinary membership change. The NodeUp of its next process
 * voids the offer. The node deletes the mark once it has applied and synced that entry, and a
 * configuration in which it votes.
 *
 * Takeover. A commit needs both voters, so the log of a voter without the mark has every
 * committed entry. At an operator's command it appends the entries of a recovery (recovery.h).
 * Its partner must then join again under a new id, unless it has diverged.
 *
 * A node that starts as the only voter may be an old copy. It commits nothing until its
 * partner's log has proved to be no newer (history.h), or until a takeover. From command level
 * 5 on, a partner that is ahead of it may take over without a vote.
 *
 * replicator_pair.c does all this. The functions here are pure. */
#pragma once

#include <stdint.h>

#include "presenced/store/v1/row.pb-c.h"
#include "replication/raft/generations.h"
#include "replication/raft/membership.h"

/* The answer to the command to take over. */
enum pair_takeover {
    PAIR_TAKEOVER_PENDING, /* no answer yet */
    PAIR_TAKEOVER_BEGUN,
    PAIR_TAKEOVER_ALONE,    /* this node is the only voter already */
    PAIR_TAKEOVER_NO_PAIR,  /* the group has more members, or this node was removed */
    PAIR_TAKEOVER_NO_VOTE,  /* the partner may have committed alone */
    PAIR_TAKEOVER_NO_STATE, /* a witness, or a store that is damaged, incomplete or closing */
    PAIR_TAKEOVER_OLD_LEVEL,
};

/* Why a pair has no leader although its voters may run. */
enum pair_wait {
    PAIR_WAIT_NONE,
    PAIR_WAIT_PARTNER, /* this only voter has not heard from its partner since it started */
    PAIR_WAIT_BEHIND,  /* this node was set back, and its partner has newer data */
    PAIR_WAIT_AHEAD,   /* the reverse */
};

/* What a node may have committed. */
struct pair_history {
    uint64_t index, term; /* the highest of the entries that it knows to be committed */
    bool is_voter;
    uint64_t partner;                  /* pair_partner() */
    uint64_t commit_index, generation; /* as in history_report */
    uint32_t digest;                   /* of the entry at commit_index; 0: not known */
    bool is_waiting;                   /* it is the only voter, and commits nothing */
};

/* The other voter, if this node is one of exactly two. Otherwise 0. */
uint64_t pair_partner(const struct membership *members, uint64_t self);

/* Whether a node may have committed an entry that the survivor of a takeover lacks.
 * survivor: the generations of its log. Without them, terms and indexes decide.
 * digest: of its entry at history->commit_index; 0: not known. */
bool pair_has_diverged(const struct pair_history *history, const Store__PairTakeover *takeover,
                       const struct generations *survivor, uint32_t digest);
