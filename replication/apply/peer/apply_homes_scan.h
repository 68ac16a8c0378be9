/* SPDX-License-Identifier: Apache-2.0 */
/* The full sync of the directory (apply_homes.h) for a peer of an earlier release. It walks the
 * local users and then the rooms in pages. The caller stores the peer's row. */
#pragma once

#include "replication/apply/apply.h"

enum { APPLY_HOMES_SCAN_PAGE = 200, APPLY_HOMES_SCAN_PAGE_SIZE = 128 << 10 };

void apply_homes_scan_begin(Store__PeerRow *peer);

/* Queues the next page, if a sync is under way. */
void apply_homes_scan(struct apply *a, Store__PeerRow *peer, uint32_t bulk_size);
