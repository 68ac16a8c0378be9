/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/c2s/redirect_guard.h"

#include "base/net/cidr.h"
#include "base/util/hashmap.h"

bool redirect_guard_take(struct redirect_guard *d, const struct sockaddr_storage *peer,
                         uint64_t now_ms)
{
    uint8_t address[CIDR_ADDRESS_SIZE];
    cidr_address(peer, address);
    const uint64_t hash = hashmap_hash(span_of(address, sizeof(address)));
    struct atomic_cell *redirected = &d->redirected_ms[hash % REDIRECT_GUARD_SLOTS];
    const uint64_t redirected_ms = atomic_cell_get(redirected);
    const bool is_back = redirected_ms != 0 && now_ms - redirected_ms < REDIRECT_GUARD_BACK_MS;
    atomic_cell_set(redirected, is_back ? 0 : now_ms);
    return !is_back;
}
