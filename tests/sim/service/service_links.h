/* SPDX-License-Identifier: Apache-2.0 */
/* The links between simulated nodes that carry live messages: what cluster/link/links.h is for
 * the real cluster. A link is one node's connection to another: in order, nothing lost, until
 * it breaks. A cut delays it; a long one, and the end of either process, breaks it. What is cut
 * says sim_net.h, so that both kinds of messages suffer together.
 *
 * Single-threaded. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "tests/sim/service/service_cluster.h"
#include "tests/sim/sim_net.h"

struct service_links;

/* Which process runs on a machine; NULL: none. */
typedef struct service_cluster *(*service_links_of)(size_t node, void *arg);

/* Node i has the id i + 1. All is borrowed. */
struct service_links *service_links_new(struct sim_net *net, uint64_t seed,
                                        service_links_of cluster_of, void *arg);
void service_links_free(struct service_links *all);

/* One node's end, for service_cluster_open(). */
struct links **service_links_end(struct service_links *all, size_t node);

/* The process on that machine has died, or begins. */
void service_links_forget(struct service_links *all, size_t node);
