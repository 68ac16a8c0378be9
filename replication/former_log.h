/* SPDX-License-Identifier: Apache-2.0 */
/* Decides whether the databases that a node has left to join again may be deleted.
 *
 * Threads: any; it blocks on the disk. */
#pragma once

#include <stdint.h>

struct statedb_view;

/* Whether they may have a committed entry that the cluster lacks. A node cannot know that the
 * end of its log was never committed, so each proposal there counts. dir: has raftdb/ and
 * statedb/ of that node. live: the cluster's state at live_index. */
bool former_log_is_needed(const char *dir, uint64_t node_id, const char *node_name,
                          const struct statedb_view *live, uint64_t live_index);
