/* SPDX-License-Identifier: Apache-2.0 */
/* The part of a restore (backup_restore.h) that writes the RestoreRecord: the old cluster's ID,
 * nodes, CA certificates and groups. It is in the state before the new cluster starts, so no
 * node of that cluster ever runs without it.
 *
 * The backup may be of a restored cluster. Its deployment ID, ancestors and missing groups are
 * passed on. So are its original's nodes, unless it had replaced them permanently. */
#pragma once

#include <stdint.h>

struct statedb_batch;

enum { BACKUP_ORIGIN_MAX = 128 }; /* nodes, and groups, in a record */

struct backup_origin {
    uint64_t index; /* of the batch */
    uint64_t backup_us, restored_us;
    bool is_isolated;
};

/* Call it while the batch still shows the old cluster. It also marks the links to peers as
 * down, and voids the peering tokens. Returns 0, ERR_CORRUPT or ERR_STORAGE. */
int backup_origin_keep(struct statedb_batch *batch, const struct backup_origin *origin);
