/* SPDX-License-Identifier: Apache-2.0 */
/* The simulated links that carry transient messages, in place of cluster/link/links.h. A link
 * is one node's connection to another. It is ordered and lossless until it breaks. A short
 * partition delays it; a long one, or the end of either process, breaks it. Partitions come
 * from sim_net.h, so they affect Raft messages and transient messages together.
 *
 * Single-threaded. */
#pragma once

#include <stddef.h>

#include "tests/sim/service/service_cluster.h"
#include "tests/sim/sim_net.h"

struct service_links;

/* Returns the cluster context of the process on a machine, or NULL if none runs. */
typedef struct service_cluster *(*service_links_of)(size_t node, void *arg);

/* ids: the current ID of each node. All arguments are borrowed. */
struct service_links *service_links_new(struct sim_net *net, const uint64_t *ids, uint64_t seed,
                                        service_links_of cluster_of, void *arg);
void service_links_free(struct service_links *all);

/* One node's end, for service_cluster_open(). */
struct links **service_links_end(struct service_links *all, size_t node);

/* Breaks the links to a node. Call it before the node's ID changes. */
void service_links_break(struct service_links *all, size_t node);

/* Resets a machine's links when its process dies or starts. */
void service_links_forget(struct service_links *all, size_t node);
