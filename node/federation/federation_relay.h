/* SPDX-License-Identifier: Apache-2.0 */
/* Peer clusters federate as one (federation.with_peers). Each sends on its own streams, but
 * another server sends to whichever cluster it finds in DNS. That cluster relays the stanza
 * unchanged to the recipient's home, which treats it like one from its own streams.
 *
 * A stanza that the home will commit takes the peer's durable queue; any other is transient.
 * The home takes only stanzas from a permitted remote domain for its own addresses, and never
 * relays them again. */
#pragma once

#include "node/federation/federation_input.h"

/* Relays or refuses a stanza for a peer. Returns false if this cluster has to take it.
 * Threads: the service's worker. */
bool federation_relay_pass(struct federation_input *in, bool is_by_dialback);

/* A peering_context_relay_fn. Threads: the given worker. */
struct peering_context_relayed *
federation_relay_convert(struct im_worker *w, const Peering__Item *item, struct arena *arena);
