/* SPDX-License-Identifier: Apache-2.0 */
/* Compares client sessions with what the nodes are sized for. Each XMPP session, connected or
 * awaiting resumption, and each SIP registration counts. Witnesses and nodes that are down have
 * neither sessions nor capacity, and a drained node has no capacity. Pure. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "admin/system/cluster_health.h"

enum capacity_scope {
    CAPACITY_NODE,
    CAPACITY_FAILOVER, /* the nodes that take over when one fails */
    CAPACITY_CLUSTER,
    CAPACITY_SCOPES,
};

struct capacity_usage {
    uint64_t used, total;
};

struct capacity_alarm {
    enum capacity_scope scope;
    struct cluster_health_word word;
};

struct capacity {
    uint32_t node_sessions, alarm_percent;          /* the settings; set by the caller */
    struct capacity_usage nodes[CLUSTER_NODES_MAX]; /* in input order */
    struct capacity_usage worst[CAPACITY_SCOPES];   /* the fullest per scope; 0 of 0 if none */
    struct capacity_alarm alarms[2 * CLUSTER_NODES_MAX + 2];
    size_t alarm_count;
};

/* Fills in an assessment that is zeroed except for its settings. In a redundancy pair, the
 * surviving node must hold the sessions of both. A node whose partner is missing or down fails
 * over to all other nodes. */
void capacity_assess(struct capacity *c, const struct cluster_node *nodes, size_t count);

/* used / total; 0 without capacity. */
double capacity_ratio(struct capacity_usage usage);
