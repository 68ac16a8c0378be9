/* SPDX-License-Identifier: Apache-2.0 */
#include "node/auth/register_limit.h"

#include "base/net/cidr.h"
#include "base/util/hashmap.h"

bool register_limit_take(struct register_limit *n, const struct sockaddr_storage *peer,
                         uint32_t most, uint64_t now_ms)
{
    uint8_t address[CIDR_ADDRESS_SIZE];
    cidr_address(peer, address);
    cidr_client_network(address);
    const uint64_t hash = hashmap_hash(span_of(address, sizeof(address)));
    struct register_limit_row *row = &n->rows[hash % REGISTER_LIMIT_SLOTS];

    if (atomic_cell_get(&row->count) == 0 ||
        now_ms - atomic_cell_get(&row->since_ms) >= REGISTER_LIMIT_HOUR_MS) {
        atomic_cell_set(&row->since_ms, now_ms);
        atomic_cell_set(&row->count, 0);
    }
    return atomic_cell_raise(&row->count, 1) <= most;
}
