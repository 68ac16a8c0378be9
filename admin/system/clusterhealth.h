/* SPDX-License-Identifier: Apache-2.0 */
/* Cluster health assessment from the node states (cluster/cluster.h): each node's health with a
 * reason, the worst problem with a suggested action, and notes on the limitations of the
 * topology. Pure. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster/cluster.h"

enum {
    CLUSTERHEALTH_SILENT_MS = 5000,   /* each node reports once a second */
    CLUSTERHEALTH_CLOCK_MS = 2000,    /* more clock skew puts messages out of order */
    CLUSTERHEALTH_BEHIND_MAX = 20000, /* log entries; a few seconds on a busy cluster */
    CLUSTERHEALTH_TEXT_SIZE = 400,
    CLUSTERHEALTH_NOTES_MAX = 3,
};

#define CLUSTERHEALTH_PAIR_TEXT                                                                \
    "two nodes: failover is not automatic for changes; when one is down, the other serves "    \
    "logins, "                                                                                 \
    "presence and one-to-one chat, but no rooms or changes"

/* The values are those of NodeStatus.Health in admin.proto. */
enum clusterhealth_state {
    CLUSTERHEALTH_OK = 1,
    CLUSTERHEALTH_DEGRADED = 2,
    CLUSTERHEALTH_DOWN = 3,
};

/* A sentence without a final period, and a suggested action. Either may be "". */
struct clusterhealth_word {
    char text[CLUSTERHEALTH_TEXT_SIZE];
    char hint[CLUSTERHEALTH_TEXT_SIZE];
};

struct clusterhealth_node {
    enum clusterhealth_state state;
    uint64_t trails_by; /* committed entries that it has not applied */
    struct clusterhealth_word why;
};

struct clusterhealth {
    struct clusterhealth_node nodes[CLUSTER_NODES_MAX]; /* in input order */
    size_t voter_count, voters_up;
    bool is_degraded, is_quorum_lost;
    char restart_blocker[CLUSTERHEALTH_TEXT_SIZE]; /* why no node should be restarted, or "" */
    struct clusterhealth_word worst;
    struct clusterhealth_word ungrouped; /* a node that is missing from a group; also a note */
    struct clusterhealth_word notes[CLUSTERHEALTH_NOTES_MAX];
    size_t note_count;
};

/* has_leader: as seen by this node. ret_health is overwritten. */
void clusterhealth_judge(const struct cluster_node *nodes, size_t count, bool has_leader,
                         struct clusterhealth *ret_health);

/* Whether the cluster would keep its quorum without the named node. */
bool clusterhealth_can_spare(const struct cluster_node *nodes, size_t count, const char *name);

/* "joining", "standby", "voter" or "leaving". */
const char *clusterhealth_vote(const struct cluster_node *node);
