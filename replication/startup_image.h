/* SPDX-License-Identifier: Apache-2.0 */
/* Loads the log and the state at startup and checks them against each other. The state is never
 * ahead of the synced log, so a state that is ahead reveals a lost log tail. A log that starts
 * after the state's last entry cannot be replayed onto it. */
#pragma once

#include <stdint.h>

#include "base/util/arena.h"
#include "base/util/strbuf.h"
#include "replication/raft/consensus.h"

struct raftdb;
struct statedb;

struct startup_image {
    struct consensus_boot boot;
    uint64_t stamp_us;            /* timestamp of the last entry */
    struct span configuration;    /* of the last membership applied; may be empty */
    uint64_t configuration_index; /* 0: none was applied */

    struct consensus_entry *entries; /* storage for boot.entries */
    size_t entry_count, entry_capacity;
    struct consensus_term_run *older; /* storage for boot.older */
    uint64_t term_at_applied;
    struct arena arena;
};

/* Fills a zeroed image. Returns ERR_CORRUPT or ERR_STORAGE with a sentence added to why. The
 * caller must release the image after a failure too. */
int startup_image_load(struct raftdb *raftdb, const struct statedb *statedb,
                       struct startup_image *image, struct strbuf *why);
void startup_image_done(struct startup_image *image);
