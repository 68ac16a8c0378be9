/* SPDX-License-Identifier: Apache-2.0 */
/* What must hold in every life of a cluster, held against what its nodes and clients see:
 *
 * - one leader a term, and no node votes for two (election safety);
 * - a leader counts copies of what it has begun itself only; one step moves one vote at most,
 *   and who gets one has what was committed; in the end all count the same members;
 * - equal states at equal indexes (log matching, state machine safety, the applier's
 *   determinism), by the state's hash chain;
 * - the state never goes back, but for what a crash took, and never runs ahead of the log,
 *   whose terms never fall on the disk;
 * - an operation that begins after another has ended comes behind it in the log: all states
 *   being equal, the log's order is a witness that the history is linearizable. What a read
 *   really saw is held against that of the clients alone (tests/blackbox/judge.h);
 * - one node's proposals are answered in the order of their calls;
 * - each proposal has its effect once; for good when it was acknowledged, never when refused.
 *
 * The first breach is kept as a sentence. Single-threaded, plain data; zeroed is ready. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/util/strbuf.h"

struct statedb;

enum sim_history_message {
    SIM_HISTORY_UNKNOWN, /* there or not */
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
    struct strbuf breach;
};

void sim_history_done(struct sim_history *h);

/* Notes a breach; only the first is kept. */
void sim_history_broken(struct sim_history *h, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

void sim_history_leader(struct sim_history *h, uint64_t term, uint64_t node);

/* Somebody was told that this node has voted so; a candidate votes for itself. */
void sim_history_voted(struct sim_history *h, uint64_t voter, uint64_t term,
                       uint64_t candidate);

/* A node's state after a run of entries. */
void sim_history_applied(struct sim_history *h, uint64_t index, uint64_t hash);

/* An operation that began when `completed` stood at began has ended at this index. */
void sim_history_ended(struct sim_history *h, uint64_t began, uint64_t index);

/* How a message ended for its sender. Numbers from 0. */
void sim_history_message(struct sim_history *h, size_t number, enum sim_history_message what);

/* Messages are rows whose id is their number as text: each is there at most once, the
 * acknowledged ones are, the refused ones are not. */
void sim_history_check_messages(struct sim_history *h, const struct statedb *state,
                                uint64_t node);
