/* SPDX-License-Identifier: Apache-2.0 */
/* On the leader, executes the voter plan (voter_plan.h) one step at a time. At each periodic
 * check it reads the node table, the Raft group and node liveness.
 *
 * Plain data of the cluster thread; zeroed is ready. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "cluster/ha/voter_plan.h"

struct node_view;
struct replica;
struct replica_group;

enum {
    VOTERS_GRACE_MS = 5 * 60 * 1000, /* a failed voter keeps its vote: most return */
    VOTERS_SETTLE_MS = 10 * 1000,    /* uptime required of a returning node */
    VOTERS_HANDOVER_MS = 60 * 1000,  /* between one node's handovers to the preferred site */
    VOTERS_BEHIND_MAX = 1000,        /* log entries by which a healthy node may lag */
    VOTERS_LAG_MAX = 20000,          /* and a standby that gets a vote */
};

/* When a node last went up or down, as seen by this node. */
struct voters_sighting {
    uint64_t id;
    bool is_alive, was_alive;
    uint64_t since_ms;     /* 0: alive since the first check */
    uint64_t unhealthy_ms; /* when it was last not healthy, or first seen */
};

struct voters {
    struct voters_sighting sightings[VOTER_PLAN_NODES_MAX];
    size_t count;
    const char *leader_site; /* preferred, or NULL; borrowed, and set by the owner */
    uint64_t handover_ms;    /* no handover to that site before this time */
};

/* One row of the node table. */
struct voters_node {
    uint64_t id;
    const char *group, *site;
    bool is_witness, is_removed, is_alive, is_stopping;
    bool is_healthy; /* fit to lead */
    bool is_lagging; /* Raft remembers a catch-up for the whole term, also after an absence */
};

/* The next step, if any. Nodes beyond VOTER_PLAN_NODES_MAX are ignored. */
struct voter_plan_step voters_next(struct voters *v, const struct voters_node *nodes,
                                   size_t count, const struct replica_group *group,
                                   uint64_t self, uint64_t now_ms);

/* On the leader: asks the replica to take the next step. */
void voters_look(struct voters *v, const struct node_view *view,
                 const struct replica_group *group, struct replica *replica, uint64_t now_ms);
