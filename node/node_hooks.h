/* SPDX-License-Identifier: Apache-2.0 */
/* Answers the queries of the admin and cluster layers about the running node. Threads: see
 * admin_hooks.h. */
#pragma once

#include "admin/core/admin_hooks.h"

struct cluster_limits;
struct cluster_report;
struct presence_node;

/* All hooks but cluster_initialised. node is borrowed. */
struct admin_hooks node_hooks_make(struct presence_node *node);

/* For struct node_cluster_events; arg is the node. */
void node_hooks_look(struct cluster_report *report, void *arg);
void node_hooks_read_limits(struct cluster_limits *ret_limits, void *arg);

/* Closes the hub that the hooks use, and then the workers. Call it on the main thread. */
void node_hooks_close_workers(struct presence_node *node);
