/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/directory/topology.h"

#include <stdlib.h>

#include "cluster/services/config/cluster_settings.h"
#include "replication/read/read_group.h"
#include "replication/read/read_node.h"

static void topology_add_group(struct topology *topology, struct arena *arena,
                               const Store__GroupRow *row)
{
    for (size_t i = 0; i < topology->count; i++)
        for (size_t k = 0; k < row->n_node_ids; k++)
            if (topology->nodes[i].id == row->node_ids[k])
                topology->nodes[i].group = arena_text(arena, span_text(row->name));
}

static int topology_compare(const void *left, const void *right)
{
    const struct topology_node *a = left, *b = right;
    if (a->joined_us != b->joined_us)
        return a->joined_us < b->joined_us ? -1 : 1;
    return strcmp(a->name, b->name);
}

bool topology_is_closed(const Store__NodeRow *row)
{
    return row->is_down || failover_is_taken_out((enum failover_state)row->condition);
}

int topology_read(const struct statedb_view *view, struct arena *arena,
                  struct topology *ret_topology)
{
    ret_topology->count = 0;
    int rc = 0;
    READ_EACH (read_node_table, it, view, &rc) {
        const char *address = it.row->client_address[0] ? it.row->client_address
                              : it.row->n_addresses > 0 ? it.row->addresses[0]
                                                        : "";
        if (!it.row->is_removed && it.row->role == STORE__NODE_ROLE__NODE_FULL)
            ret_topology->nodes[ret_topology->count++] =
                (struct topology_node){.id = it.row->node_id,
                                       .joined_us = it.row->joined_us,
                                       .name = arena_text(arena, span_text(it.row->name)),
                                       .address = arena_text(arena, span_text(address)),
                                       .group = "",
                                       .is_down = it.row->is_down,
                                       .is_closed = topology_is_closed(it.row)};
        if (ret_topology->count >= PLACEMENT_NODES_MAX)
            break;
    }
    qsort(ret_topology->nodes, ret_topology->count, sizeof(struct topology_node),
          topology_compare);
    if (rc < 0)
        return rc;
    READ_EACH (read_group_table, it, view, &rc)
        topology_add_group(ret_topology, arena, it.row);
    return rc;
}

const struct topology_node *topology_find(const struct topology *topology, uint64_t id)
{
    for (size_t i = 0; i < topology->count; i++)
        if (topology->nodes[i].id == id)
            return &topology->nodes[i];
    return NULL;
}
