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
 * replicator_pair.c does both. The functions here are pure. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "presenced/store/v1/row.pb-c.h"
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

/* What a node may have committed. */
struct pair_history {
    uint64_t index, term; /* the highest of the entries that it knows to be committed */
    bool is_voter;
    uint64_t partner; /* pair_partner() */
};

/* The other voter, if this node is one of exactly two. Otherwise 0. */
uint64_t pair_partner(const struct membership *members, uint64_t self);

/* Whether a node may have committed an entry that the survivor of a takeover lacks. */
bool pair_has_diverged(const struct pair_history *history, const Store__PairTakeover *takeover);
