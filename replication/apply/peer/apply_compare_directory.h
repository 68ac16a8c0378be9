/* SPDX-License-Identifier: Apache-2.0 */
/* The directory's users and rooms as kinds of the comparison (apply_compare_range.h). The home
 * cluster owns an entry, and its hash is the entry's version (apply_own_entry.h). */
#pragma once

#include "replication/apply/peer/apply_compare_range.h"

void apply_compare_directory_list_users(struct apply *a, struct apply_compare_range *range);
void apply_compare_directory_list_rooms(struct apply *a, struct apply_compare_range *range);
void apply_compare_directory_list_peer_users(struct apply *a,
                                             struct apply_compare_range *range);
void apply_compare_directory_list_peer_rooms(struct apply *a,
                                             struct apply_compare_range *range);

size_t apply_compare_directory_repair(struct apply *a, uint64_t peer,
                                      const Peering__ComparedItem *held,
                                      Peering__Comparison *repair);
void apply_compare_directory_accept(struct apply *a, const Peering__Comparison *repair,
                                    const Store__PeerLimits *limits);
