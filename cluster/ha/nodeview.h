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
#include "cluster/live/livemesh.h"
#include "presenced/store/v1/store.pb-c.h"

struct statedb_view;

/* Observations of a node, in addition to its row. */
struct nodeview_sighting {
    uint64_t id;
    bool is_up; /* our link to it */
    char why[CLUSTER_TEXT_SIZE];
    uint64_t heard_ms; /* last report; 0: none */
    int64_t clock_ahead_ms;
    struct cluster_report report;
};

struct nodeview {
    uint64_t self;
    Store__NodeRow *rows[CLUSTER_NODES_MAX];
    size_t row_count;
    Store__GroupRow *groups[CLUSTER_NODES_MAX];
    size_t group_count;
    struct nodeview_sighting sightings[CLUSTER_NODES_MAX];
    size_t sighting_count;
};

void nodeview_done(struct nodeview *v);

/* Reloads the node table: current nodes, this node, and removed nodes that are still in the
 * Raft group. Other removed nodes are skipped, since their number is unbounded. */
void nodeview_read(struct nodeview *v, const struct statedb_view *view,
                   const struct replica_group *group);
const Store__NodeRow *nodeview_find(const struct nodeview *v, uint64_t id); /* NULL: none */
const Store__GroupRow *nodeview_group(const struct nodeview *v,
                                      uint64_t node_id); /* the same */
/* Whether the node was removed and its vote is no longer needed. */
bool nodeview_has_left(const struct nodeview *v, const struct statedb_view *view, uint64_t id);

/* Records a link's state; true if it changed. */
bool nodeview_link(struct nodeview *v, uint64_t id, bool is_up, const char *why);

/* Records a node's report. */
void nodeview_report(struct nodeview *v, uint64_t id, const struct cluster_report *report,
                     int64_t clock_ahead_ms, uint64_t now_ms);

/* The last log entry that all other nodes report as applied; 0 while one is not reporting,
 * UINT64_MAX if there are no others. */
uint64_t nodeview_known_index(const struct nodeview *v);

/* The observations of a node, or NULL. */
const struct nodeview_sighting *nodeview_sighting(const struct nodeview *v, uint64_t id);

/* The commit index that a node last reported; 0: none. */
uint64_t nodeview_commit_index(const struct nodeview *v, uint64_t id);

/* Whether the node was declared lost (ClusterRecover). */
bool nodeview_is_lost(const struct statedb_view *view, uint64_t id);

/* The nodes to connect to, including removed ones still in the Raft group, whose votes may be
 * needed. Returns the count; borrowed from the view. */
size_t nodeview_peers(const struct nodeview *v, struct links_peer ret_peers[CLUSTER_NODES_MAX]);

/* The nodes that take part in live messages, including this one. */
size_t nodeview_live(const struct nodeview *v,
                     struct livemesh_node ret_nodes[CLUSTER_NODES_MAX]);
/* Ids of the nodes that we have a link to. */
size_t nodeview_reached(const struct nodeview *v, uint64_t ret_ids[CLUSTER_NODES_MAX]);

size_t nodeview_voters(const struct nodeview *v,
                       struct voters_node ret_nodes[CLUSTER_NODES_MAX]);

/* The state hashes that the nodes report. */
size_t nodeview_checks(const struct nodeview *v, const struct replica_group *group,
                       struct divergence_report ret_reports[CLUSTER_NODES_MAX]);

/* Builds a new status, with one reference. */
struct cluster_nodes *nodeview_picture(const struct nodeview *v,
                                       const struct replica_group *group, uint64_t now_ms);
