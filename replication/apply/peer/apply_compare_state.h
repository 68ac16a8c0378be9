/* SPDX-License-Identifier: Apache-2.0 */
/* The stored state of the comparison with a peer (apply_compare.h): whether one is due, and
 * what it reports. These functions have no effect below command level 3, or for XMPP
 * federation. */
#pragma once

#include "replication/apply/apply.h"

enum { APPLY_COMPARE_STATE_EXAMPLES = 5 };

/* Never NULL. The functions below change the stored row, not this copy. */
Store__PeerComparisonRow *apply_compare_state_get(struct apply *a, uint64_t peer);
void apply_compare_state_put(struct apply *a, uint64_t peer,
                             const Store__PeerComparisonRow *row);

/* Either side may have missed something. A comparison that is under way begins again. */
void apply_compare_state_due(struct apply *a, uint64_t peer);

/* Subscriptions may have been missed. A comparison that has not reached them yet suffices. */
void apply_compare_state_due_after_users(struct apply *a, uint64_t peer);

/* Counts an item whose copy here was wrong. */
void apply_compare_state_corrected(struct apply *a, uint64_t peer,
                                   Peering__Comparison__Kind kind, struct span name);

/* This cluster has lost the peer's items with positions in this period. */
void apply_compare_state_lost(struct apply *a, uint64_t peer, uint64_t from_us,
                              uint64_t until_us);

/* Records a bad item for `presencectl check`. what: completes "the peer has sent". */
void apply_compare_state_fault(struct apply *a, uint64_t peer, const char *what);
