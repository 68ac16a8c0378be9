/* SPDX-License-Identifier: Apache-2.0 */
/* Adds the end of the log to a checkpoint, for a backup without a quorum.
 *
 * Such a node cannot learn which of its last entries are committed, so it does not apply them,
 * although clients may have been told about them. The checkpoint gets them all, as after a
 * forced recovery (recovery.h). The node's own state does not change.
 *
 * Errors as in commit_batch.h. */
#pragma once

#include <stdint.h>

#include "base/util/arena.h"
#include "base/util/strbuf.h"

struct consensus_entry;
struct replicator;

/* The entries after the last applied one. Zeroed is empty. */
struct checkpoint_tail {
    struct consensus_entry *entries;
    size_t count;
    uint32_t level; /* the command level after them, once they are applied */
    struct arena arena;
};

/* Copies them from the log. On the replication thread. */
int checkpoint_tail_read(struct checkpoint_tail *tail, struct replicator *r);

/* Applies them to the copy of the state at path, and releases them. manifest: that copy's,
 * without files; it is updated. Any thread; blocks on the disk. */
int checkpoint_tail_apply(struct checkpoint_tail *tail, const char *path,
                          struct strbuf *manifest);

void checkpoint_tail_done(struct checkpoint_tail *tail);
