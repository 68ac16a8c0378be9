/* SPDX-License-Identifier: Apache-2.0 */
/* The part of a node's cluster thread that node/im needs, over simulated links: transient
 * messages, and the leases that record failed nodes in the log. The components are the real
 * ones of cluster/, wired as in cluster.c, but without certificates or voter selection.
 *
 * Everything runs on the cluster's own loop. */
#pragma once

#include "cluster/cluster.h"
#include "cluster/ha/leases.h"
#include "cluster/ha/node_view.h"
#include "cluster/live/live_link.h"
#include "tests/sim/sim_node.h"

struct service_cluster {
    uint64_t self;
    struct loop *loop;
    struct links **links;
    struct replica *replica;
    struct sim_node *node;
    struct live_link live;
    struct node_view view;
    struct leases leases;
    struct replica_group group;
    uint64_t commit_index;
    struct wheel_timer look;
    bool is_closed;
};

/* The caller has set self, loop, links, replica and node. */
void service_cluster_open(struct service_cluster *c);
void service_cluster_close(struct service_cluster *c);

void service_cluster_set_live(struct service_cluster *c, const struct cluster_live *live);

/* May be called from any loop. */
void service_cluster_post(struct service_cluster *c, struct cluster_post *post);

/* Callbacks from the links. */
void service_cluster_received(struct service_cluster *c, uint64_t from,
                              enum link_batch_channel channel, struct span message);
void service_cluster_link_changed(struct service_cluster *c, uint64_t peer, bool is_up,
                                  bool is_refused);
