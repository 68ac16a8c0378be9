/* SPDX-License-Identifier: Apache-2.0 */
/* This node's view of all nodes: the node table, link states and each node's last report. From
 * these it builds the status for other threads (struct cluster_nodes), the list of nodes to
 * connect to and the input of voters.h.
 *
 * Plain data of the cluster thread; zeroed is ready. */
#pragma once

#include "cluster/ha/cluster_status.h"
#include "cluster/ha/divergence.h"
#include "cluster/ha/voters.h"
#include "cluster/link/links.h"
#include "cluster/live/live_mesh.h"
#include "presenced/store/v1/store.pb-c.h"

struct statedb_view;

/* Observations of a node, in addition to its row. */
struct node_view_sighting {
    uint64_t id;
    bool is_up;                /* our link to it */
    bool has_diverged;         /* from this node (replication/raft/history.h) */
    uint64_t diverged_boot_id; /* the process that is refused for that; 0: not known */
    uint64_t diverged_ms;      /* when that was last found, or the node was last refused */
    bool has_other_state; /* its state had another hash than this node's at the same entry */
    char why[CLUSTER_TEXT_SIZE];
    uint64_t heard_ms; /* last report; 0: none */
    int64_t clock_ahead_ms;
    struct cluster_report report;
};

struct node_view {
    uint64_t self;
    Store__NodeRow *rows[CLUSTER_NODES_MAX];
    size_t row_count;
    Store__GroupRow *groups[CLUSTER_NODES_MAX];
    size_t group_count;
    struct node_view_sighting sightings[CLUSTER_NODES_MAX];
    size_t sighting_count;
};

void node_view_done(struct node_view *v);

/* Reloads the node table: current nodes, this node, and removed nodes that are still in the
 * Raft group. Other removed nodes are skipped, since their number is unbounded. */
void node_view_read(struct node_view *v, const struct statedb_view *view,
                    const struct replica_group *group);
const Store__NodeRow *node_view_find(const struct node_view *v, uint64_t id); /* NULL: none */
const Store__GroupRow *node_view_group(const struct node_view *v,
                                       uint64_t node_id); /* the same */
/* Whether the node was removed and its vote is no longer needed. */
bool node_view_has_left(const struct node_view *v, const struct statedb_view *view,
                        uint64_t id);

/* Records a link's state; true if it changed. */
bool node_view_link(struct node_view *v, uint64_t id, bool is_up, const char *why);

/* Records that the node has diverged; true if that is new. Without a boot id, the record ends
 * when a link to the node comes up. */
bool node_view_diverged(struct node_view *v, uint64_t id, uint64_t boot_id, uint64_t now_ms);
/* Ends that record, because the node has restarted. */
void node_view_forget_diverged(struct node_view *v, uint64_t id);

/* Records a node's report. */
void node_view_report(struct node_view *v, uint64_t id, const struct cluster_report *report,
                      int64_t clock_ahead_ms, uint64_t now_ms);

/* The lowest authority_index of the other nodes; 0 while one has not reported, UINT64_MAX if
 * there are no others. */
uint64_t node_view_authority_index(const struct node_view *v);

/* The observations of a node, or NULL. */
const struct node_view_sighting *node_view_sighting(const struct node_view *v, uint64_t id);

/* The commit index that a node last reported; 0: none. */
uint64_t node_view_commit_index(const struct node_view *v, uint64_t id);

/* The id under which the node has joined again (NodeJoin.former_id), or 0. */
uint64_t node_view_replaced_by(const struct statedb_view *view, uint64_t id);

/* The nodes to connect to, including removed ones still in the Raft group, whose votes may be
 * needed. Returns the count; borrowed from the view. */
size_t node_view_peers(const struct node_view *v,
                       struct links_peer ret_peers[CLUSTER_NODES_MAX]);

/* The nodes that take part in live messages, including this one. */
size_t node_view_live(const struct node_view *v,
                      struct live_mesh_node ret_nodes[CLUSTER_NODES_MAX]);
/* Ids of the nodes that we have a link to. */
size_t node_view_reached(const struct node_view *v, uint64_t ret_ids[CLUSTER_NODES_MAX]);

size_t node_view_voters(const struct node_view *v,
                        struct voters_node ret_nodes[CLUSTER_NODES_MAX]);

/* The state hashes that the nodes report. */
size_t node_view_checks(const struct node_view *v, const struct replica_group *group,
                        struct divergence_report ret_reports[CLUSTER_NODES_MAX]);

/* Builds a new status, with one reference. */
struct cluster_nodes *node_view_picture(const struct node_view *v,
                                        const struct replica_group *group, uint64_t now_ms);
