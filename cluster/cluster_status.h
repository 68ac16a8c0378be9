/* SPDX-License-Identifier: Apache-2.0 */
/* The health of the nodes: what each reports to the others, and this node's view of all. */
#pragma once

#include "base/published.h"
#include "cluster/cluster_types.h"
#include "cluster/failover.h"
#include "cluster/liveness.h"

/* How a node is; each tells the others twice a second, which renews its lease (liveness.h). */
struct cluster_report {
    uint64_t applied_index, commit_index, term, leader_id, epoch;
    uint64_t behind; /* entries not applied that who has this knew to be committed */
    bool is_ready;
    uint64_t session_count, client_count; /* of these, those with a client */
    uint64_t store_size, disk_free, disk_size, up_seconds;
    uint64_t reached[CLUSTER_NODES_MAX]; /* ids of the nodes that it has a link to */
    size_t reached_count;
    uint64_t check_index, check_hash; /* replication/statecheck.h */
    uint64_t still_ms;                /* a thread it cannot do without has not turned so long */
    uint64_t gone[LIVENESS_GONE_MAX]; /* nodes that it finds gone */
    size_t gone_count;
    bool is_leaving; /* it stops in order: its last word */
    char version[CLUSTER_NAME_SIZE];
    char trouble[CLUSTER_TEXT_SIZE], hint[CLUSTER_TEXT_SIZE]; /* "": all is well */
};

struct cluster_node {
    uint64_t id;
    char name[CLUSTER_NAME_SIZE];
    char address[CLUSTER_ADDRESS_SIZE]; /* the first */
    char group[CLUSTER_GROUP_SIZE];
    bool is_witness, is_self;
    bool is_removed;           /* by name; the log still counts it */
    bool is_member, is_voter;  /* of the Raft group, as this node knows it */
    bool is_up;                /* it is this one, or has a link to it */
    bool is_down;              /* the log says so: its users are served elsewhere */
    enum failover_state state; /* what the leader has made of that, and why */
    enum failover_reason state_reason;
    uint64_t state_us;            /* stamp of its last change */
    uint64_t late_ms;             /* what was committed before that is not all applied */
    uint64_t silent_ms;           /* since its last report; UINT64_MAX: none ever */
    int64_t clock_ahead_ms;       /* its wall clock against ours, about */
    char why[CLUSTER_TEXT_SIZE];  /* there is no link */
    struct cluster_report report; /* the last */
};

/* Immutable; a removed node is in it until it has left the Raft group. */
struct cluster_nodes {
    struct published_value value;
    bool is_joined; /* this node has credentials of a cluster, whose table may yet come */
    size_t count;
    struct cluster_node nodes[CLUSTER_NODES_MAX];
};
