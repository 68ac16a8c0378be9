/* SPDX-License-Identifier: Apache-2.0 */
/* Components as federated servers (apply_federation.h). Their stanzas arrive as
 * FEDERATION_RECEIVE, and their occupants belong to ROUTING_FEDERATION.
 *
 * A component may be connected to any node, also while federation is off. So each has its own
 * queue, which the first item opens. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"

struct apply;

enum {
    APPLY_COMPONENT_QUEUE_MAX = 10000
}; /* messages; later ones bounce, and a room's are dropped */

/* Whether the address is a component's, and all nodes treat it as federated. */
bool apply_component_is(struct apply *a, struct span address);

/* The ID of a component's queue, in the place of a peer's. It is stored. Pure. */
uint64_t apply_component_queue(struct span domain);

/* The ID of the queue for an address of this peer. */
uint64_t apply_component_queue_for(struct apply *a, uint64_t peer, const char *address);
