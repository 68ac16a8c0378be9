/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/live/live_route.h"

#include <string.h>

static struct live_route_node *route_find(struct live_route *r, uint64_t id)
{
    for (size_t i = 0; i < r->count; i++)
        if (r->nodes[i].id == id)
            return &r->nodes[i];
    return NULL;
}

static struct live_route_node *route_see(struct live_route *r, uint64_t id)
{
    struct live_route_node *node = route_find(r, id);
    if (!node && r->count < CLUSTER_NODES_MAX) {
        node = &r->nodes[r->count++];
        *node = (struct live_route_node){.id = id};
    }
    return node;
}

void live_route_set_link(struct live_route *r, uint64_t node, bool is_up, uint64_t now_ms)
{
    struct live_route_node *n = route_see(r, node);
    if (!n)
        return;
    n->is_failed = !is_up;
    if (n->is_up == is_up)
        return;
    n->is_up = is_up;
    n->since_ms = now_ms;
}

void live_route_set_reached(struct live_route *r, uint64_t node, const uint64_t *reached,
                            size_t count)
{
    struct live_route_node *n = route_see(r, node);
    if (!n)
        return;
    n->reached_count = MIN(count, CLUSTER_NODES_MAX);
    memcpy(n->reached, reached, n->reached_count * sizeof(*reached));
}

void live_route_forget(struct live_route *r, uint64_t node)
{
    struct live_route_node *n = route_find(r, node);
    if (n)
        *n = r->nodes[--r->count];
}

static bool route_passes(const struct live_route_node *via, uint64_t target)
{
    bool is_reached = via->id == target;
    for (size_t i = 0; i < via->reached_count && !is_reached; i++)
        is_reached = via->reached[i] == target;
    return via->is_up && is_reached;
}

bool live_route_leads(const struct live_route *r, uint64_t via, uint64_t target)
{
    for (size_t i = 0; i < r->count; i++)
        if (r->nodes[i].id == via)
            return route_passes(&r->nodes[i], target);
    return false;
}

/* Chooses a relay round-robin: the next node id after `failed`, wrapping around. */
static uint64_t route_third(const struct live_route *r, uint64_t target, uint64_t failed)
{
    uint64_t best = 0;
    for (size_t i = 0; i < r->count; i++) {
        const struct live_route_node *n = &r->nodes[i];
        if (n->id != target && route_passes(n, target) &&
            (best == 0 || n->id - failed - 1 < best - failed - 1))
            best = n->id;
    }
    return best;
}

uint64_t live_route_choose(const struct live_route *r, uint64_t target, uint64_t present,
                           uint64_t failed, uint64_t now_ms)
{
    const bool is_present = present != 0 && live_route_leads(r, present, target);
    const struct live_route_node *link = NULL;
    for (size_t i = 0; i < r->count && !link; i++)
        if (r->nodes[i].id == target)
            link = &r->nodes[i];
    if (link && link->is_up && (!is_present || now_ms - link->since_ms >= LIVE_ROUTE_STEADY_MS))
        return target;
    if (is_present)
        return present;
    return link && link->is_failed ? route_third(r, target, failed) : 0;
}
