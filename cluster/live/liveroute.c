/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/live/liveroute.h"

#include <string.h>

static struct liveroute_node *route_find(struct liveroute *r, uint64_t id)
{
    for (size_t i = 0; i < r->count; i++)
        if (r->nodes[i].id == id)
            return &r->nodes[i];
    return NULL;
}

static struct liveroute_node *route_see(struct liveroute *r, uint64_t id)
{
    struct liveroute_node *node = route_find(r, id);
    if (!node && r->count < CLUSTER_NODES_MAX) {
        node = &r->nodes[r->count++];
        *node = (struct liveroute_node){.id = id};
    }
    return node;
}

void liveroute_set_link(struct liveroute *r, uint64_t node, bool is_up, uint64_t now_ms)
{
    struct liveroute_node *n = route_see(r, node);
    if (!n)
        return;
    n->is_failed = !is_up;
    if (n->is_up == is_up)
        return;
    n->is_up = is_up;
    n->since_ms = now_ms;
}

void liveroute_set_reached(struct liveroute *r, uint64_t node, const uint64_t *reached,
                           size_t count)
{
    struct liveroute_node *n = route_see(r, node);
    if (!n)
        return;
    n->reached_count = count < CLUSTER_NODES_MAX ? count : CLUSTER_NODES_MAX;
    memcpy(n->reached, reached, n->reached_count * sizeof(*reached));
}

void liveroute_forget(struct liveroute *r, uint64_t node)
{
    struct liveroute_node *n = route_find(r, node);
    if (n)
        *n = r->nodes[--r->count];
}

static bool route_passes(const struct liveroute_node *via, uint64_t target)
{
    bool is_reached = via->id == target;
    for (size_t i = 0; i < via->reached_count && !is_reached; i++)
        is_reached = via->reached[i] == target;
    return via->is_up && is_reached;
}

bool liveroute_leads(const struct liveroute *r, uint64_t via, uint64_t target)
{
    for (size_t i = 0; i < r->count; i++)
        if (r->nodes[i].id == via)
            return route_passes(&r->nodes[i], target);
    return false;
}

/* Chooses a relay round-robin: the next node id after `failed`, wrapping around. */
static uint64_t route_third(const struct liveroute *r, uint64_t target, uint64_t failed)
{
    uint64_t best = 0;
    for (size_t i = 0; i < r->count; i++) {
        const struct liveroute_node *n = &r->nodes[i];
        if (n->id != target && route_passes(n, target) &&
            (best == 0 || n->id - failed - 1 < best - failed - 1))
            best = n->id;
    }
    return best;
}

uint64_t liveroute_choose(const struct liveroute *r, uint64_t target, uint64_t present,
                          uint64_t failed, uint64_t now_ms)
{
    const bool is_present = present != 0 && liveroute_leads(r, present, target);
    const struct liveroute_node *link = NULL;
    for (size_t i = 0; i < r->count && !link; i++)
        if (r->nodes[i].id == target)
            link = &r->nodes[i];
    if (link && link->is_up && (!is_present || now_ms - link->since_ms >= LIVEROUTE_STEADY_MS))
        return target;
    if (is_present)
        return present;
    return link && link->is_failed ? route_third(r, target, failed) : 0;
}
