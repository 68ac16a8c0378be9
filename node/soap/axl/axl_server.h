/* SPDX-License-Identifier: Apache-2.0 */
/* The cluster's nodes and their users, for the AXL operations on servers and groups.
 *
 * Threads: the services loop. */
#pragma once

#include "cluster/services/directory/topology.h"
#include "node/soap/axl/axl_record.h"

/* The call->state of these operations. */
struct axl_servers {
    struct topology topology;
    struct placement placement;
    uint64_t user_counts[PLACEMENT_NODES_MAX]; /* by position in the topology */
    struct axl_list *list;
};

/* Reads the nodes into call->state. NULL after failing the call. */
struct axl_servers *axl_server_load(struct axl_call *call);

/* Fills user_counts, then calls done. */
void axl_server_count_users(struct axl_call *call, void (*done)(struct axl_call *call));

/* The node that a tag names by name, address or uuid attribute. NULL after failing the call. */
const struct topology_node *axl_server_resolve(struct axl_call *call,
                                               const struct xml_node *tag);

/* Adds a reference to a node, or an empty tag for NULL. */
void axl_server_add_reference(struct arena *arena, struct xml_node *record, const char *tag,
                              const struct topology_node *node);

extern const struct axl_operation axl_server_operations[];
