/* SPDX-License-Identifier: Apache-2.0 */
/* XMPP federation in the store: the FEDERATION steps of PeerChange.
 *
 * All federated domains count as one peer, ROUTING_FEDERATION, and share its durable queue
 * (apply_outbox.h). The domains progress independently, so items leave the queue one by one. */
#pragma once

#include "presenced/store/v1/store.pb-c.h"

struct apply;

void apply_federation_change(struct apply *a, const Store__PeerChange *c);
