/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/record/record_peers.h"

#include "base/util/fnv.h"

static size_t record_peers_position(const struct record_peers *p, uint64_t id)
{
    size_t i = 0;
    while (i < p->count && p->nodes[i].id != id)
        i++;
    return i;
}

void record_peers_update(struct record_peers *p, struct record_peers_node node)
{
    const size_t i = record_peers_position(p, node.id);
    if (node.is_reachable && i < RECORD_PEERS_MAX) {
        p->nodes[i] = node;
        p->count += i == p->count;
    } else if (i < p->count) {
        p->nodes[i].is_reachable = false;
    }
}

uint64_t record_peers_reachable(const struct record_peers *p)
{
    uint64_t bits = 0;
    for (size_t i = 0; i < p->count; i++)
        bits |= (uint64_t)p->nodes[i].is_reachable << i;
    return bits;
}

uint64_t record_peers_bit(const struct record_peers *p, uint64_t id)
{
    const size_t i = record_peers_position(p, id);
    return i < p->count ? UINT64_C(1) << i : 0;
}

bool record_peers_has_failed(const struct record_peers *p, uint64_t id, uint64_t epoch)
{
    if (id == p->self.id)
        return epoch < p->self.epoch;
    const size_t i = record_peers_position(p, id);
    return i < p->count && (epoch < p->nodes[i].epoch ||
                            (epoch == p->nodes[i].epoch && !p->nodes[i].is_reachable));
}

bool record_peers_has_unreachable(const struct record_peers *p)
{
    for (size_t i = 0; i < p->count; i++)
        if (!p->nodes[i].is_reachable)
            return true;
    return false;
}

/* FNV-1a and the finalizer of SplitMix64. Every node must compute the same number. */
static uint64_t record_peers_weight(struct span key, uint64_t id)
{
    uint64_t x = fnv_64_add(FNV_64_START, key);
    x += id * UINT64_C(0x9e3779b97f4a7c15);
    x = (x ^ (x >> 30)) * UINT64_C(0xbf58476d1ce4e5b9);
    x = (x ^ (x >> 27)) * UINT64_C(0x94d049bb133111eb);
    return x ^ (x >> 31);
}

bool record_peers_is_first(const struct record_peers *p, struct span key)
{
    const uint64_t own = record_peers_weight(key, p->self.id);
    for (size_t i = 0; i < p->count; i++)
        if (p->nodes[i].is_reachable && record_peers_weight(key, p->nodes[i].id) > own)
            return false;
    return true;
}
