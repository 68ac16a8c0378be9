/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/directory/topology.h"

#include <stdlib.h>

#include "replication/read/read_group.h"
#include "replication/read/read_node.h"

struct topology_reading {
    struct topology *topology;
    struct arena *arena;
};

static bool topology_add_node(const Store__NodeRow *row, void *arg)
{
    const struct topology_reading *r = arg;
    const char *address = row->client_address[0] ? row->client_address
                          : row->n_addresses > 0 ? row->addresses[0]
                                                 : "";
    if (!row->is_removed && row->role == STORE__NODE_ROLE__NODE_FULL)
        r->topology->nodes[r->topology->count++] =
            (struct topology_node){.id = row->node_id,
                                   .joined_us = row->joined_us,
                                   .name = arena_text(r->arena, span_text(row->name)),
                                   .address = arena_text(r->arena, span_text(address)),
                                   .group = "",
                                   .is_down = row->is_down};
    return r->topology->count < PLACEMENT_NODES_MAX;
}

static bool topology_add_group(const Store__GroupRow *row, void *arg)
{
    const struct topology_reading *r = arg;
    for (size_t i = 0; i < r->topology->count; i++)
        for (size_t k = 0; k < row->n_node_ids; k++)
            if (r->topology->nodes[i].id == row->node_ids[k])
                r->topology->nodes[i].group = arena_text(r->arena, span_text(row->name));
    return true;
}

static int topology_compare(const void *left, const void *right)
{
    const struct topology_node *a = left, *b = right;
    if (a->joined_us != b->joined_us)
        return a->joined_us < b->joined_us ? -1 : 1;
    return strcmp(a->name, b->name);
}

int topology_read(const struct statedb_view *view, struct arena *arena,
                  struct topology *ret_topology)
{
    struct topology_reading reading = {ret_topology, arena};
    ret_topology->count = 0;
    const int rc = read_node_table(view, topology_add_node, &reading);
    qsort(ret_topology->nodes, ret_topology->count, sizeof(struct topology_node),
          topology_compare);
    return rc < 0 ? rc : read_group_table(view, topology_add_group, &reading);
}

const struct topology_node *topology_find(const struct topology *topology, uint64_t id)
{
    for (size_t i = 0; i < topology->count; i++)
        if (topology->nodes[i].id == id)
            return &topology->nodes[i];
    return NULL;
}
