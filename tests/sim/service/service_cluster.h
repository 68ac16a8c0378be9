/* SPDX-License-Identifier: Apache-2.0 */
/* What a node's cluster thread does for node/im, over simulated links: live messages, and the
 * leases by which the log learns who is down. The parts are the real ones of cluster/; here
 * they are put together as in cluster.c, without credentials and elections of voters.
 *
 * Everything on the cluster's own loop. */
#pragma once

#include "cluster/cluster.h"
#include "cluster/ha/leases.h"
#include "cluster/ha/nodeview.h"
#include "cluster/live/livelink.h"
#include "tests/sim/sim_node.h"

struct service_cluster {
    uint64_t self;
    struct loop *loop;
    struct links **links;
    struct replica *replica;
    struct sim_node *node;
    struct livelink live;
    struct nodeview view;
    struct leases leases;
    struct replica_group group;
    uint64_t commit_index;
    struct wheel_timer look;
    bool is_closed;
};

/* self, loop, links, replica and node are set. */
void service_cluster_open(struct service_cluster *c);
void service_cluster_close(struct service_cluster *c);

void service_cluster_set_live(struct service_cluster *c, const struct cluster_live *live);

/* Any loop. */
void service_cluster_post(struct service_cluster *c, struct cluster_post *post);

/* From the links. */
void service_cluster_received(struct service_cluster *c, uint64_t from,
                              enum link_batch_channel channel, struct span message);
void service_cluster_link_changed(struct service_cluster *c, uint64_t peer, bool is_up,
                                  bool is_refused);
