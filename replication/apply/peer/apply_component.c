/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/peer/apply_component.h"

#include <openssl/sha.h>

#include "base/util/cursor.h"
#include "replication/apply/apply.h"
#include "replication/raft/level_past.h"

bool apply_component_is(struct apply *a, struct span address)
{
    return apply_realm(a, address) == ROUTING_COMPONENT &&
           apply_has_level(a, LEVEL_COMPONENT_ROOMS);
}

uint64_t apply_component_queue(struct span domain)
{
    unsigned char hash[SHA256_DIGEST_LENGTH];

    (void)SHA256((const unsigned char *)domain.ptr, domain.size, hash);
    struct cursor c = cursor_of(hash, sizeof(hash));
    return cursor_u64be(&c);
}

uint64_t apply_component_queue_for(struct apply *a, uint64_t peer, const char *address)
{
    return peer == ROUTING_FEDERATION && apply_component_is(a, span_text(address))
               ? apply_component_queue(routing_domain(span_text(address)))
               : peer;
}
