/* SPDX-License-Identifier: Apache-2.0 */
/* Failure detector, evaluated by the leader. A node's report renews its lease if it is healthy:
 * it is from the current incarnation, no critical thread is stalled, and committed entries are
 * applied in time. An expired lease is logged (NodeDown), and so is the return of a node with
 * the same epoch after a partition.
 *
 * A killed process is detected at the next connection attempt: its port refuses it, and it has
 * no links. One observer may be wrong, so all live nodes must agree.
 *
 * A new leader does not restart the leases, because every node receives all reports. It only
 * waits briefly for reports in transit, and longer for nodes to which it has a link. The same
 * applies to a leader that was suspended.
 *
 * Leases affect only timing; data safety depends on the log alone. The clock counts suspended
 * time (base/sys/monoclock.h).
 *
 * A pure state machine; plain data, zeroed is ready. */
#pragma once

#include <stddef.h>
#include <stdint.h>

enum {
    LIVENESS_NODES_MAX = 64, /* maximum rows of the node table */
    LIVENESS_GONE_MAX = 8,   /* more than a cluster's current nodes */

    LIVENESS_LEASE_MS = 4000,        /* eight reports */
    LIVENESS_LEADER_GRACE_MS = 1500, /* a new leader waits for reports in transit */
    LIVENESS_STALL_MS = 5000,        /* a thread without progress this long is stalled */
    LIVENESS_LATE_MS = 5000,         /* maximum apply lag of a healthy node */
    LIVENESS_BACK_MS = 1000,         /* of healthy reports before a node is up again */
    LIVENESS_AGAIN_MS = 1000,        /* retry interval for logging a verdict */
};

/* A node's report. */
struct liveness_node_report {
    uint64_t epoch;         /* 0: it is not up yet */
    uint64_t applied_index; /* of the log */
    uint64_t stall_ms;      /* longest stall of any of its threads */
    bool is_releasing;      /* it cannot serve, and sends its clients away */
    const uint64_t *gone;   /* nodes it considers dead; borrowed for the call */
    size_t gone_count;
};

/* Observations of one node, in addition to its row. */
struct liveness_sighting {
    uint64_t id;
    uint64_t row_epoch, since_ms; /* the epoch in its row, and since when */
    uint64_t epoch;               /* of its last healthy report */
    uint64_t healthy_ms;          /* when that arrived; 0: never */
    uint64_t healthy_since_ms;    /* start of its unbroken healthy reports */
    uint64_t mark_index, mark_ms; /* a commit index it has not applied, and when */
    uint64_t commit_index;        /* at its last report */
    uint64_t proposed_ms;         /* when a verdict was last proposed; 0: never */
    bool is_refused;              /* the last connection attempt was refused */
    uint64_t gone[LIVENESS_GONE_MAX];
    size_t gone_count;
};

struct liveness {
    struct liveness_sighting sightings[LIVENESS_NODES_MAX];
    size_t count;
    uint64_t term, elected_ms; /* the term this node leads, and since when */
    uint64_t looked_ms;
};

/* One row of the node table, with the state of this node's links. */
struct liveness_node {
    uint64_t id, epoch;
    bool is_removed;
    bool is_down;    /* according to the log */
    bool is_linked;  /* our link to it is up */
    bool is_calling; /* it has a link to us */
};

/* Records a report, including this node's own. commit_index: our commit index. Returns whether
 * the report lists more dead nodes than before. */
bool liveness_report(struct liveness *l, uint64_t id, const struct liveness_node_report *report,
                     uint64_t commit_index, uint64_t now_ms);

/* Our link to a node came up or failed to connect; is_refused: connection refused. Returns
 * whether that is a change. */
bool liveness_link(struct liveness *l, uint64_t id, bool is_refused);

enum liveness_action { LIVENESS_DOWN, LIVENESS_UP };

struct liveness_verdict {
    enum liveness_action action;
    uint64_t id, epoch;
};

/* Returns the verdicts to log now. Call it at least twice a second on every node. term: the
 * term this node leads; 0 if it is not the leader, and nothing is returned. */
size_t liveness_judge(struct liveness *l, const struct liveness_node *nodes, size_t count,
                      uint64_t self, uint64_t term, uint64_t now_ms,
                      struct liveness_verdict ret_verdicts[LIVENESS_NODES_MAX]);

/* The nodes that this node considers dead, for its report; at most LIVENESS_GONE_MAX. */
size_t liveness_gone(const struct liveness *l, const struct liveness_node *nodes, size_t count,
                     uint64_t ret_gone[LIVENESS_GONE_MAX]);

/* A lower bound on the node's apply lag. */
uint64_t liveness_late_ms(const struct liveness *l, uint64_t id, uint64_t now_ms);

/* Whether the node sent a healthy report within the lease time. */
bool liveness_is_healthy(const struct liveness *l, uint64_t id, uint64_t now_ms);
