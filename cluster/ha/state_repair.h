/* SPDX-License-Identifier: Apache-2.0 */
/* Decides when a node with a damaged state repairs it, and from which node
 * (replication/replica_repair.h). Nodes take turns, so that the others go on applying entries
 * and one source serves one copy at a time.
 *
 * Plain data of the cluster thread; zeroed is ready. */
#pragma once

#include "cluster/ha/cluster_status.h"
#include "presenced/store/v1/row.pb-c.h"

struct node_view;
struct replica;
struct replica_group;

enum { STATE_REPAIR_TIMEOUT_MS = 5000 }; /* for a source or a report that is missing */

/* The trouble of a node that joins again while every other state is damaged. */
#define STATE_REPAIR_NO_SOURCE                                                                 \
    "it cannot finish joining again: no node with an intact state is up"

/* Another member that reports to this node. */
struct state_repair_node {
    uint64_t id, applied_index;
    enum cluster_integrity integrity;
    bool has_state; /* a full node that has started */
};

struct state_repair {
    uint64_t source;  /* of the running repair; 0: none */
    uint64_t seen_ms; /* when that node was last usable */
    bool is_damaged;
    bool is_backing_off;  /* set by the owner: the copy has failed, and waits to try again */
    uint64_t impaired_ms; /* when the node was taken out of service; 0: it is not */
};

/* Whether a node is a full node that has started. row: NULL if it cannot be read. Pure. */
bool state_repair_has_state(const Store__NodeRow *row, const struct cluster_report *report);

/* The best source, or 0. Pure. */
uint64_t state_repair_source(const struct state_repair_node *others, size_t count);

/* Sets r->source for a node whose state is damaged. Pure. */
void state_repair_plan(struct state_repair *r, uint64_t self,
                       const struct state_repair_node *others, size_t count, uint64_t now_ms);

/* The periodic check: drives the replica, and adds to this node's report. Returns whether the
 * state is too old or incomplete for decisions about other nodes. */
bool state_repair_look(struct state_repair *r, const struct node_view *view,
                       const struct replica_group *group, struct replica *replica,
                       struct cluster_report *report, uint64_t now_ms);

/* Describes the damage in the report's trouble and hint. False if there is none. Any thread. */
bool state_repair_describe(struct replica *replica, struct cluster_report *report);
