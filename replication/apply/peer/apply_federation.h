/* SPDX-License-Identifier: Apache-2.0 */
/* XMPP federation in the store: the FEDERATION steps of PeerChange.
 *
 * All federated domains count as one peer, ROUTING_FEDERATION, and share its durable queue
 * (apply_outbox.h). The domains progress independently, so items leave the queue one by one.
 *
 * A server whose stream broke may send messages again, and a node repeats a proposal whose
 * outcome it does not know. FEDERATION_RECEIVE therefore has a digest of its message in
 * `position`, or 0, and in `previous` the numbers of its stream (high half) and of its arrival.
 * From level 3, a message accepted in the last five to ten minutes has no second effect.
 *
 * FEDERATION_DONE with a `peer_id` is for the queue of a component (apply_component.h). It
 * removes the items up to `position`, or with an `error` drops the component. */
#pragma once

#include "presenced/store/v1/store.pb-c.h"

struct apply;

void apply_federation_change(struct apply *a, const Store__PeerChange *c);

/* Removes a component's occupants from all rooms, and closes its queue. Users' messages and
 * subscription stanzas stay in it, unless is_removed. */
void apply_federation_drop_component(struct apply *a, uint64_t id, bool is_removed);
