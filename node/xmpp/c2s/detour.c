/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/c2s/detour.h"

#include "base/net/network.h"
#include "base/util/hashmap.h"

bool detour_take(struct detour *d, const struct sockaddr_storage *peer, uint64_t now_ms)
{
    uint8_t address[NETWORK_ADDRESS_SIZE];
    network_address(peer, address);
    const uint64_t hash = hashmap_hash(span_of(address, sizeof(address)));
    struct cell *told = &d->told_ms[hash % DETOUR_SLOTS];
    const uint64_t told_ms = cell_get(told);
    const bool is_back = told_ms != 0 && now_ms - told_ms < DETOUR_BACK_MS;
    cell_set(told, is_back ? 0 : now_ms);
    return !is_back;
}
