/* SPDX-License-Identifier: Apache-2.0 */
/* Restore: turns one cluster's state into that of a new single-node cluster. Users, rosters,
 * archives, rooms and settings are kept. The old cluster's nodes, groups, CA, tokens and
 * proposal records are removed; sessions end as if they were not resumed, and clients' tokens
 * and TLS tickets become invalid. What the new cluster needs of the old one is kept in a record
 * (backup_origin.h).
 *
 * The log continues at the next multiple of BACKUP_RESTORE_ERA. The old cluster may have run on
 * after the backup, and clients know its indexes as roster versions and archive ids. All of
 * those must be lower than any new index.
 *
 * Blocks on the disk; call it before the state is in use. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"
#include "base/util/strbuf.h"
#include "presenced/store/v1/checkpoint.pb-c.h"
#include "presenced/store/v1/store.pb-c.h"

struct statedb_disk;

/* More log entries than a cluster writes in ten years. */
static constexpr uint64_t BACKUP_RESTORE_ERA = 1000000000000;

/* Encodes the parameters of the new cluster. init: a ClusterInit for the state's domain. */
void backup_restore_founding(struct strbuf *ret_founding, const Store__Command *init,
                             uint64_t now_us, bool is_isolated);

/* founding: from backup_restore_founding(). Closes base; its files, and about, become the new
 * cluster's. Returns 0 and the database to use; or ERR_PROTOCOL (founding does not match the
 * state), ERR_CORRUPT or ERR_STORAGE, and why. After an error the files are unusable. */
int backup_restore_run(const char *data_dir, struct span founding, struct statedb_disk *base,
                       Store__Checkpoint *about, struct statedb_disk **ret_base,
                       struct strbuf *why);
