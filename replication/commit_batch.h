/* SPDX-License-Identifier: Apache-2.0 */
/* Applies committed log entries to the state database: all ready entries in one batch, with one
 * applied row. Matches them with this node's proposals.
 *
 * Plain data on the thread that owns the state; core may be set later than the rest. */
#pragma once

#include <stdint.h>

#include "base/util/arena.h"
#include "base/util/strbuf.h"
#include "presenced/store/v1/checkpoint.pb-c.h"
#include "replication/commit_watch.h"
#include "replication/log/raftdb.h"
#include "replication/raft/consensus.h"
#include "replication/raft/proposer.h"
#include "replication/state/state_check.h"

struct statedb;

enum {
    COMMIT_BATCH_ENTRIES_MAX = 1024, /* per batch */
    COMMIT_BATCH_SIZE_MAX = 4 << 20, /* bytes; a batch ends once it reaches this size */
};

struct commit_batch {
    struct consensus *core;
    struct raftdb *raftdb;
    /* If not NULL, it replaces those two: the entries from given_index on. */
    const struct consensus_entry *given;
    uint64_t given_index;
    struct statedb *statedb;
    struct proposer *own;
    bool is_witness; /* applies only cluster commands */
    /* A batch also ends once this clock has passed until_us. NULL: time does not count. */
    uint64_t (*steady_us)(void *arg);
    void *clock_arg;
    uint64_t until_us;

    uint64_t applied;
    struct commit_news news; /* users affected by the last batch */
    struct state_check check;
    uint64_t diverged_index;     /* index at which the state diverged; 0: none */
    uint64_t failed_index;       /* of the entry that could not be applied; 0: none */
    const char *failed_kind;     /* its applying_kind() */
    uint64_t stamp_us;           /* timestamp of the last entry */
    bool has_new_time;           /* the TimeRow may have changed; its reader clears this */
    bool has_first_generation;   /* the state has got it; its reader clears this */
    struct strbuf configuration; /* of the last CHANGE applied */
    uint64_t configuration_index;
    struct arena arena;    /* command and result of one entry */
    struct strbuf fetched; /* an entry read back from disk */
    uint64_t fetched_index;
    struct raftdb_run ahead; /* committed entries that followed it */
};

void commit_batch_done(struct commit_batch *a);

/* Records the membership in force at index. */
void commit_batch_note(struct commit_batch *a, uint64_t index, struct span configuration);

/* Describes the state for a manifest, without files. It borrows the configuration. */
void commit_batch_describe(const struct commit_batch *a, Store__Checkpoint *ret_about);

/* For consensus_config.read_entry; arg is the commit_batch. */
int commit_batch_read_back(uint64_t index, struct consensus_entry *ret_entry, void *arg);

bool commit_batch_is_overdue(const struct commit_batch *a);

/* Applies entries up to apply_to (above applied). Stops early at a limit, or at a CHANGE, which
 * the core must see before any later entry. Adds the applied proposals to done with rc set; the
 * caller answers them. Returns 0; 1 if the last entry applied is a CHANGE; or ERR_STORAGE,
 * ERR_CORRUPT (also: the state diverged) or ERR_FOREIGN (an entry needs a newer version). On
 * error nothing was applied and the outcome of the proposals in done is unknown. */
int commit_batch_step(struct commit_batch *a, uint64_t apply_to, struct proposal_queue *done);
