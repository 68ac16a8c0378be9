/* SPDX-License-Identifier: Apache-2.0 */
#include "node/auth/newcomers.h"

#include "base/net/network.h"
#include "base/util/hashmap.h"

bool newcomers_take(struct newcomers *n, const struct sockaddr_storage *peer, uint32_t most,
                    uint64_t now_ms)
{
    uint8_t address[NETWORK_ADDRESS_SIZE];
    network_address(peer, address);
    network_customer(address);
    const uint64_t hash = hashmap_hash(span_of(address, sizeof(address)));
    struct newcomers_row *row = &n->rows[hash % NEWCOMERS_SLOTS];

    if (cell_get(&row->count) == 0 || now_ms - cell_get(&row->since_ms) >= NEWCOMERS_HOUR_MS) {
        cell_set(&row->since_ms, now_ms);
        cell_set(&row->count, 0);
    }
    return cell_raise(&row->count, 1) <= most;
}
