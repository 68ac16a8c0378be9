/* SPDX-License-Identifier: Apache-2.0 */
/* Presence subscriptions between the users of two clusters, as a kind of the comparison
 * (apply_compare_range.h). Each direction is an item, and the cluster of the user who grants
 * the presence owns it. A repair changes the subscriber's side, so it grants nothing. If the
 * owner has missed a request or a cancellation, that is sent again. */
#pragma once

#include "replication/apply/peer/apply_compare_range.h"

void apply_compare_subscriptions_list_granted(struct apply *a,
                                              struct apply_compare_range *range);
void apply_compare_subscriptions_list_received(struct apply *a,
                                               struct apply_compare_range *range);

size_t apply_compare_subscriptions_repair(struct apply *a, uint64_t peer,
                                          const Peering__ComparedItem *held,
                                          Peering__Comparison *repair);
void apply_compare_subscriptions_accept(struct apply *a, const Peering__Comparison *repair,
                                        const Store__PeerLimits *limits);

/* A user has moved here, or was taken back. The subscriptions with local users will not be
 * compared again, so this corrects them by the same rules. */
void apply_compare_subscriptions_align(struct apply *a, struct span user);
