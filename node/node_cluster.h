/* SPDX-License-Identifier: Apache-2.0 */
/* Sets up this node's cluster links (cluster/cluster.h) from node.yaml. */
#pragma once

#include <stdint.h>

struct cluster;
struct cluster_limits;
struct cluster_report;
struct cluster_formation;
struct node_config;

struct node_cluster_events {
    void (*look)(struct cluster_report *report, void *arg); /* as in struct cluster_config */
    void (*read_limits)(struct cluster_limits *ret_limits, void *arg);
    void (*replaced)(const char *why, void *arg);
    void (*closed)(void *arg);
    void *arg;
};

/* Returns 0 and the cluster, which is NULL if the link listener is disabled; or an error. */
int node_cluster_new(const struct node_config *node, uint64_t node_id, const char *version,
                     const struct node_cluster_events *events, struct cluster **ret_cluster);

/* Copies the seeds and what else unattended formation needs. */
void node_cluster_formation(const struct node_config *node, struct cluster_formation *f);
