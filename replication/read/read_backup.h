/* SPDX-License-Identifier: Apache-2.0 */
/* The rules by which a message of a backup may return to this state, under its own log index.
 * The node that reads the backup and the applier both follow them.
 *
 * Functions return 1, 0 or an error of read.h. Threads: any. */
#pragma once

#include "base/util/arena.h"
#include "presenced/store/v1/store.pb-c.h"

struct statedb_view;

/* The format number of a backup that is one checkpoint stream. Call it after the checkpoint is
 * taken, so that it is never too low. tail_level: see checkpoint_source.h. */
uint32_t read_backup_format(const struct statedb_view *view, uint32_t tail_level);

/* Whether a backup of this format may come from before the store recorded erasures. */
bool read_backup_lacks_erasures(uint32_t format);

/* Whether one of its users or its room was erased since, or it was retracted or moderated and
 * has left no tombstone. */
int read_backup_is_withdrawn(const struct statedb_view *view, const Store__MessageRow *m,
                             uint64_t index);

/* Whether the user or the room that had an address at a log index still exists. If so, replaces
 * the address with the present one. */
int read_backup_owner(const struct statedb_view *view, uint64_t index, struct arena *arena,
                      struct span *address);
