/* SPDX-License-Identifier: Apache-2.0 */
/* The invariants of every run, checked against what the nodes and clients see:
 *
 * - Election Safety: there is at most one leader in a term, and no node votes for two.
 * - A leader commits by counting replicas only for entries of its own term. A membership change
 *   affects at most one voter, and a new voter has the committed entries. At the end, all nodes
 *   have the same configuration.
 * - States are equal at equal indexes, by their hash chains (Log Matching, State Machine
 *   Safety, and the applier's determinism).
 * - The state goes back only through a crash, and never runs ahead of the log. Terms never
 *   decrease along the log on disk.
 * - An operation that begins after another has ended follows it in the log. As all states are
 *   equal, the log's order proves that the history is linearizable. The values that reads
 *   return are checked separately, from the clients' view alone (tests/blackbox/judge.h).
 * - One node's proposals complete in the order in which they were made.
 * - A proposal takes effect at most once: permanently if it was acknowledged, and never if it
 *   was refused.
 *
 * The first violation is kept as a message. Single-threaded plain data; ready when zeroed. */
#pragma once

#include <stdint.h>

#include "base/util/strbuf.h"

struct statedb;

enum sim_history_message {
    SIM_HISTORY_UNKNOWN, /* may or may not be stored */
    SIM_HISTORY_ACKNOWLEDGED,
    SIM_HISTORY_REFUSED,
};

struct sim_history_vote {
    uint64_t term, candidate;
};

struct sim_history {
    uint64_t *leaders; /* by term */
    size_t term_count;
    struct sim_history_vote *votes; /* by voter: the last one */
    size_t voter_count;
    uint64_t *hashes; /* by index; 0: not seen */
    size_t index_count;
    uint64_t completed; /* highest index of an operation that has ended */
    uint8_t *messages;  /* by number: enum sim_history_message */
    size_t message_count;
    bool is_forked; /* a pair's disk was set back, so nodes are no longer compared */
    struct strbuf violation;
};

void sim_history_done(struct sim_history *h);

/* Records a violation. Only the first is kept. */
void sim_history_broken(struct sim_history *h, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

void sim_history_leader(struct sim_history *h, uint64_t term, uint64_t node);

/* Records a vote seen on the network. A RequestVote counts as the candidate's vote for
 * itself. */
void sim_history_voted(struct sim_history *h, uint64_t voter, uint64_t term,
                       uint64_t candidate);

/* Records a node's state hash after a batch of entries. */
void sim_history_applied(struct sim_history *h, uint64_t index, uint64_t hash);

/* An operation has ended at this index. began: the value of `completed` when it began. */
void sim_history_ended(struct sim_history *h, uint64_t began, uint64_t index);

/* Records the outcome that a message's sender saw. Numbers start at 0. */
void sim_history_message(struct sim_history *h, size_t number, enum sim_history_message what);

/* Checks the stored messages, whose ids are their numbers as text. None may be stored twice,
 * acknowledged ones must be present, and refused ones absent. */
void sim_history_check_messages(struct sim_history *h, const struct statedb *state,
                                uint64_t node);
