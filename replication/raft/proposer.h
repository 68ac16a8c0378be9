/* SPDX-License-Identifier: Apache-2.0 */
/* This node's proposals from arrival to answer.
 *
 *     arrive -> waiting --number--> in flight --applied here--> answered
 *
 * A waiting proposal was never sent and may be refused. One in flight may be in the log: it is
 * resent to each new leader with the same sequence number until it is applied, and takes effect
 * once (proposal_dedupe.h, applier.h). Plain data of one thread; zero it and set node. */
#pragma once

#include "replication/raft/command.h"
#include "replication/raft/proposal_queue.h"

struct proposer {
    uint64_t node, epoch; /* epoch 0: the node is not up and cannot number proposals */
    uint64_t sequence;    /* last one assigned */
    struct proposal_queue waiting, in_flight;
    struct proposal *unsent; /* first in flight not sent to the current leader */
};

/* Numbers the waiting proposals and puts them in flight. */
void proposer_number(struct proposer *p);

/* Marks all proposals in flight as unsent. */
void proposer_resend(struct proposer *p);

/* Returns the next batch of unsent entries, oldest first, and marks them sent: at most max,
 * ending with the one that reaches size_max bytes. The spans are valid until their proposals
 * are answered or the next call. Returns the count. */
size_t proposer_next_run(struct proposer *p, size_t size_max, struct span *ret_entries,
                         size_t max);

/* Removes and returns the proposal whose entry is being applied; NULL if it is not ours, or a
 * duplicate of an answered one. */
struct proposal *proposer_applied(struct proposer *p, const struct command_header *header);
