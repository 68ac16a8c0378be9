/* SPDX-License-Identifier: Apache-2.0 */
/* Merges the findings of several nodes into one report. Pure. */
#pragma once

#include "base/util/arena.h"
#include "presenced/admin/v1/admin.pb-c.h"

/* Sorts the findings by family, and reports once, marked as cluster-wide:
 *
 *   - a finding that every node which ran its family has, in the same words;
 *   - a finding about the cluster, such as the quorum. It is taken from the first node that
 *     has it; a later node's is added only if it is worse.
 *
 * The result is in the arena and borrows the findings, which it changes. */
Admin__RunChecksResponse check_merge_nodes(Admin__RunChecksResponse *const *nodes, size_t count,
                                           struct arena *arena);
