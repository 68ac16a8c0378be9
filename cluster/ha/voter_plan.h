/* SPDX-License-Identifier: Apache-2.0 */
/* Decides which nodes vote, and the next single membership change towards that.
 *
 *   nodes       1  2  3  4  5  6  7
 *   voters      1  2  3  3  5  5  5
 *   standbys    0  0  0  1  0  1  2
 *
 * An even voter count would cost one more acknowledgement per write without tolerating more
 * failures. Standbys replicate everything but do not vote.
 *
 * - A voter that is down for grace_ms is replaced by a live standby. Without one it stays,
 *   since it may return and removing it gains nothing.
 * - A returning node is a standby. It is promoted only if a voter is needed and it has been up
 *   for settle_ms, so a flapping node changes nothing.
 * - A node that is stopping is not promoted. The second node of a pair need not settle, because
 *   new data has one copy until it votes.
 * - With five or more nodes no redundancy group has a majority of the votes, if enough nodes
 *   are alive.
 * - A witness votes when there are too few full nodes. It has the log but not the state, so it
 *   leads only until a full voter has caught up, and the last live full voter is kept.
 * - No step takes the majority away from the live voters. Without a quorum there is no step.
 *
 * With nodes in several sites, the sites take the place of the groups. Nodes that name no site
 * count as one.
 *
 * - The votes go to the sites in turn, so a witness in a third site votes. Full nodes come
 *   first in each round, and among them the preferred site. Witnesses get no majority of the
 *   votes while there are full nodes to take them.
 * - There are three voters instead of five if only that survives the loss of any site.
 * - After grace_ms the votes of a lost site go to the others, if three nodes remain: the
 *   cluster then survives one more failure. They return with the site.
 * - All new voters catch up before the first change. Of the possible steps, the next is the one
 *   after which the fewest sites are indispensable.
 * - The leader hands over to a voter of the preferred site that is_steady.
 *
 * The leader calls this after each change of the table, the group or liveness, and when a timer
 * expires. It executes the step as one event of replication/raft/consensus.h and calls again
 * when that is committed. Repeated calls are harmless. Pure; threads: any.
 *
 * A removed node stays a voter until this plan removes it. Its Raft messages must be served
 * until then, or removing one of three nodes while another is down would stop writes. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "replication/raft/membership.h"

enum { VOTER_PLAN_NODES_MAX = 32 };

/* A row of the node table, and what the leader knows of the node. */
struct voter_plan_node {
    uint64_t id;
    const char *group; /* redundancy group; "": none */
    const char *site;  /* "" or NULL: none */
    uint64_t since_ms; /* when it went down or came back; 0: neither was seen */
    bool is_witness;
    bool is_removed; /* needed here only while it is a member */
    bool is_alive;
    bool is_stopping;
    /* Standby: CONSENSUS_CATCH_UP has finished. Voter: it has all entries of the leader. */
    bool is_caught_up;
    bool is_steady; /* healthy and up to date for settle_ms */
};

struct voter_plan {
    const struct voter_plan_node *nodes; /* at most VOTER_PLAN_NODES_MAX */
    size_t node_count;
    const struct membership *members; /* of the Raft group; one without a node counts as down */
    uint64_t leader;                  /* the caller */
    const char *leader_site;          /* preferred; "" or NULL: none */
    bool is_changing;                 /* a change, a transfer or a catch-up is under way */
    uint64_t now_ms, grace_ms, settle_ms;
};

enum voter_plan_action {
    VOTER_PLAN_NOTHING,
    VOTER_PLAN_ADD,      /* CONSENSUS_MEMBER_SET, standby: it was no member, or a spare */
    VOTER_PLAN_CATCH_UP, /* CONSENSUS_CATCH_UP */
    VOTER_PLAN_PROMOTE,  /* CONSENSUS_MEMBER_SET, voter */
    VOTER_PLAN_DEMOTE,   /* CONSENSUS_MEMBER_SET, standby */
    VOTER_PLAN_REMOVE,   /* CONSENSUS_MEMBER_REMOVED */
    VOTER_PLAN_TRANSFER, /* CONSENSUS_TRANSFER */
};

struct voter_plan_step {
    enum voter_plan_action action;
    uint64_t node; /* 0: none */
};

struct voter_plan_step voter_plan_next(const struct voter_plan *plan);
