/* SPDX-License-Identifier: Apache-2.0 */
/* Compares all that this cluster shares with a peer, and repairs the copies (command level 3).
 *
 * Each cluster walks the items that it owns, with one row of a table for each kind. It sends
 * the digest of a range, a list of its items if the digest differs, and then the items that the
 * holder asks for. The messages (Comparison in peering.proto) use the durable queue. So they
 * are in order with the changes, the holder compares at the owner's position, and a comparison
 * resumes by itself after a failure. One range is under way in each direction.
 *
 * apply_compare_state_due() requests a comparison. */
#pragma once

#include "replication/apply/apply.h"

/* The step SCAN: queues about `size` bytes (0: the default). */
void apply_compare_step(struct apply *a, const Store__PeerRow *peer, size_t size);

/* A message from a->peer. */
void apply_compare_receive(struct apply *a, const Peering__Comparison *message,
                           const Store__PeerLimits *limits);

/* A stream from the peer begins, and this cluster has acknowledged its items up to there. */
void apply_compare_resume(struct apply *a, uint64_t peer, uint64_t acknowledged);
