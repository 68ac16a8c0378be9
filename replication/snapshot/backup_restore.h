/* SPDX-License-Identifier: Apache-2.0 */
/* Restore: turns one cluster's state into that of a new single-node cluster. Users, rosters,
 * archives, rooms and settings are kept. The old cluster's nodes, groups, CA, tokens and
 * proposal records are removed; sessions end as if they were not resumed, and clients' tokens
 * and TLS tickets become invalid.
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

struct statedb_disk;

/* More log entries than a cluster writes in ten years. */
#define BACKUP_RESTORE_ERA UINT64_C(1000000000000)

/* founding: a ClusterInit for the state's domain, with its timestamp, as a log entry
 * (command.h). Closes base; its files, and about, become the new cluster's. Returns 0 and the
 * database to use; or ERR_PROTOCOL (founding does not match the state), ERR_CORRUPT or
 * ERR_STORAGE, and why. After an error the files are unusable. */
int backup_restore_run(const char *data_dir, struct span founding, struct statedb_disk *base,
                       Store__Checkpoint *about, struct statedb_disk **ret_base,
                       struct strbuf *why);
