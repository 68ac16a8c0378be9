/* SPDX-License-Identifier: Apache-2.0 */
/* The rules by which a message of a backup may return to this state, under its own log index.
 * The node that reads the backup and the applier both follow them.
 *
 * Functions return 1, 0 or an error of read.h. Threads: any. */
#pragma once

#include "base/util/arena.h"
#include "presenced/store/v1/store.pb-c.h"

struct statedb_view;

/* Whether one of its users or its room was erased since, or it was retracted or moderated and
 * has left no tombstone. */
int read_backup_is_withdrawn(const struct statedb_view *view, const Store__MessageRow *m,
                             uint64_t index);

/* Whether the user or the room that had an address at a log index still exists. If so, replaces
 * the address with the present one. */
int read_backup_owner(const struct statedb_view *view, uint64_t index, struct arena *arena,
                      struct span *address);
