/* SPDX-License-Identifier: Apache-2.0 */
/* The leader's filter for proposals.
 *
 * A node numbers its proposals and sends them in batches. Messages may be lost, and after a
 * leader change or a timeout it resends all unanswered ones. The filter passes each proposer's
 * entries once per term and without gaps, so their first copies are in sequence order in the
 * log. Entries older than the oldest unanswered one are already in the log and leave no gap.
 * The applier drops duplicates from earlier terms.
 *
 * Plain data of one thread; zeroed is ready. */
#pragma once

#include <stddef.h>

#include "replication/raft/command.h"
#include "replication/raft/membership.h"

struct proposal_dedupe_proposer {
    uint64_t node, epoch, next; /* next: the expected sequence */
};

struct proposal_dedupe {
    uint64_t term;
    struct proposal_dedupe_proposer proposers[MEMBERSHIP_MAX];
    size_t count, replaced; /* replaced: number of evictions */
};

/* Whether the entry with this header is appended in this term. A proposer's first entry in a
 * term must be its oldest unanswered one. */
bool proposal_dedupe_take(struct proposal_dedupe *f, uint64_t term,
                          const struct command_header *header);

/* Resets all proposers when accepted entries did not reach the log. */
void proposal_dedupe_reset(struct proposal_dedupe *f);
