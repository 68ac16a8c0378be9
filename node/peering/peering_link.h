/* SPDX-License-Identifier: Apache-2.0 */
/* The outbound link to one peer cluster: a Deliver stream to any of its nodes.
 *
 * Only the Raft leader has links. A new stream starts at the first item that the store does not
 * know to be acknowledged, and the peer drops what it already has. While the stream works, the
 * link is the peer's connection (remote_domain.h), so all nodes route transient stanzas to it.
 * It also trims the queue, paces bulk data (peering_pace.h) and records its state.
 *
 * Threads: the worker that the peer's key selects. */
#pragma once

#include "node/peering/peering_context.h"

struct peering_link;

struct peering_link *peering_link_new(struct peering_context *context, uint64_t peer);

/* Call several times a second. */
void peering_link_tick(struct peering_link *l, const Store__PeerRow *row);

/* The store has changed. */
void peering_link_wake(struct peering_link *l);

/* The link is freed asynchronously. */
void peering_link_close(struct peering_link *l);
