/* SPDX-License-Identifier: Apache-2.0 */
/* Cluster health assessment from the node states (cluster/cluster.h): each node's health with a
 * reason, the worst problem with a suggested action, and notes on the limitations of the
 * topology. Pure. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "cluster/cluster.h"

enum {
    CLUSTER_HEALTH_SILENT_MS = 5000,   /* each node reports once a second */
    CLUSTER_HEALTH_CLOCK_MS = 2000,    /* more clock skew puts messages out of order */
    CLUSTER_HEALTH_BEHIND_MAX = 20000, /* log entries; a few seconds on a busy cluster */
    CLUSTER_HEALTH_TEXT_SIZE = 480,
    CLUSTER_HEALTH_NOTES_MAX = 4,
};

#define CLUSTER_HEALTH_PAIR_TEXT                                                               \
    "two nodes: failover is not automatic for changes; when one is down, the other serves "    \
    "logins, "                                                                                 \
    "presence and one-to-one chat, but no rooms or changes"

/* The values are those of NodeStatus.Health in admin.proto. */
enum cluster_health_state {
    CLUSTER_HEALTH_OK = 1,
    CLUSTER_HEALTH_DEGRADED = 2,
    CLUSTER_HEALTH_DOWN = 3,
};

/* A sentence without a final period, and a suggested action. Either may be "". */
struct cluster_health_word {
    char text[CLUSTER_HEALTH_TEXT_SIZE];
    char hint[CLUSTER_HEALTH_TEXT_SIZE];
};

struct cluster_health_node {
    enum cluster_health_state state;
    uint64_t trails_by; /* committed entries that it has not applied */
    bool can_take_over; /* this node may take over from it, and has no quorum otherwise */
    struct cluster_health_word why;
};

struct cluster_health {
    struct cluster_health_node nodes[CLUSTER_NODES_MAX]; /* in input order */
    size_t voter_count, voters_up;
    bool is_degraded, is_quorum_lost;
    char restart_blocker[CLUSTER_HEALTH_TEXT_SIZE]; /* why no node should be restarted, or "" */
    struct cluster_health_word worst;
    struct cluster_health_word ungrouped; /* a node that is missing from a group; also a note */
    struct cluster_health_word one_copy;  /* a pair has one voter; also a note */
    struct cluster_health_word notes[CLUSTER_HEALTH_NOTES_MAX];
    size_t note_count;
};

/* has_leader: as seen by this node. ret_health is overwritten. */
void cluster_health_judge(const struct cluster_node *nodes, size_t count, bool has_leader,
                          struct cluster_health *ret_health);

/* Whether the cluster would keep its quorum without the named node. */
bool cluster_health_can_spare(const struct cluster_node *nodes, size_t count, const char *name);

/* "joining", "standby", "voter" or "leaving". */
const char *cluster_health_vote(const struct cluster_node *node);
